// Waiting and trying again. Every request goes through retrying, so the page tries again exactly while it says so.

const [firstWait, longestWait] = [500, 3000]; // ms

// NoAnswer means that a request has not reached the server, or that the connection broke.
export class NoAnswer extends Error {
  constructor() {
    super('The server does not answer.');
  }
}

// isPassing reports whether an error says nothing about the request, so that the same one may succeed later.
const isPassing = (err) => err instanceof NoAnswer || err.status === 429;

const waiting = new Map(); // the last error of each action that is being tried again
let tell = () => {};

// lastRetry is when an action was last tried again, in the time of performance.now.
export let lastRetry = 0;

// onWaiting registers who shows why the page waits. It gets an error, or undefined when nothing waits.
export function onWaiting(f) {
  tell = f;
}

const report = () => tell([...waiting.values()].find(isPassing));

// pause waits, or until the signal.
export const pause = (ms, signal) =>
  new Promise((done) => {
    const end = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      done();
    };
    const timer = setTimeout(end, ms);
    signal?.addEventListener('abort', end);
  });

// retrying calls action until it succeeds, fails for good, or the signal ends it. when says which errors are worth
// another try, and onFailure gets each of those.
export async function retrying(action, signal, { when = isPassing, onFailure } = {}) {
  const turn = Symbol();
  try {
    for (let wait = firstWait; ; wait = Math.min(wait * 2, longestWait)) {
      signal?.throwIfAborted();
      try {
        return await action();
      } catch (err) {
        signal?.throwIfAborted();
        if (!when(err)) throw err;
        waiting.set(turn, err);
        report();
        onFailure?.(err);
      }
      await pause(wait, signal);
      lastRetry = performance.now();
    }
  } finally {
    if (waiting.delete(turn)) report();
  }
}

const refreshTimes = new Set(); // for each poll, {at}: when its last successful call began, in ms

// refreshedAt returns the time of the oldest figures that a poll keeps up to date, or Infinity.
export const refreshedAt = () => Math.min(...[...refreshTimes].map(({ at }) => at));

// poll calls f now and then every period until the signal, and not while nobody looks at the page. f returns false if
// it has not brought its figures up to date.
export async function poll(period, f, signal) {
  const refreshed = { at: Date.now() };
  const forget = () => refreshTimes.delete(refreshed);
  refreshTimes.add(refreshed);
  signal.addEventListener('abort', forget);
  try {
    while (!signal.aborted) {
      const began = Date.now();
      if (!document.hidden && (await f()) !== false) refreshed.at = began;
      await pause(period, signal);
    }
  } finally {
    forget();
  }
}
