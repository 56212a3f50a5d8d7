// The HTTP API: requests, the session's token, and the live tail.

import { clock } from './time.js';

const tokenKey = 'ledger.token';
let connected = () => {};

// onState registers who shows whether the server answers.
export function onState(f) {
  connected = f;
}

export class ApiError extends Error {
  constructor(problem, status) {
    super(problem.detail || problem.title || `HTTP ${status}`);
    this.status = status;
    this.code = problem.code;
    this.problem = problem;
  }
}

const headers = (more) => {
  const token = sessionStorage.getItem(tokenKey);
  return token ? { Authorization: `Bearer ${token}`, ...more } : { ...more };
};

async function request(path, options) {
  let res;
  try {
    res = await fetch(path, { cache: 'no-store', ...options, headers: headers(options.headers) });
  } catch (err) {
    if (err.name !== 'AbortError') connected(false);
    throw err;
  }
  connected(true);
  if (res.ok) return res;
  const problem = await res.json().catch(() => ({}));
  throw new ApiError(problem, res.status);
}

// signIn exchanges a token for that of a session. The token itself is not kept.
export async function signIn(token) {
  const res = await request('api/v1/session', {
    method: 'POST',
    headers: { Authorization: `Bearer ${token}` },
  });
  sessionStorage.setItem(tokenKey, (await res.json()).token);
}

const query = (params) => {
  const q = new URLSearchParams();
  for (const [name, value] of Object.entries(params))
    if (value !== undefined && value !== null && value !== '') q.set(name, value);
  const text = q.toString();
  return text ? `?${text}` : '';
};

// A server limits an answer only by its own memory, and a tab has far less.
const usualMiB = 64;

// readJSON parses an answer, or stops its download if it is too large.
async function readJSON(res, answerMiB) {
  const reader = res.body.getReader();
  const decoder = new TextDecoder();
  let [text, bytes] = ['', 0];
  for (;;) {
    const { value, done } = await reader.read();
    if (done) return JSON.parse(text);
    bytes += value.length;
    if (bytes > answerMiB * 2 ** 20) break;
    text += decoder.decode(value, { stream: true });
  }
  await reader.cancel();
  throw new RangeError(`The result is larger than ${answerMiB} MiB: ask for fewer rows, or use ledgerctl.`);
}

// get returns an answer in JSON: get('streams/fills/candles', {every: '1m'}).
export async function get(path, params = {}, signal, answerMiB = usualMiB) {
  // A screen shows its node's age, gaps and empty cells.
  const shown = path.startsWith('streams/') ? { max_staleness: 'any' } : {};
  if (/^streams\/[^/]+\/(records|candles)$/.test(path)) shown.gaps = 'skip';
  const ask = (more) => request(`api/v1/${path}${query({ ...shown, ...params, ...more })}`, { signal });
  const res = await ask().catch((err) => (err.code === 'undecided' ? ask({ partial: 1 }) : Promise.reject(err)));
  return { ...(await readJSON(res, answerMiB)), notes: [...notes(res), ...staleNotes(res)] };
}

const staleSeconds = 3; // as for the events of a tail
let behindAt; // kept until a fresh answer, so that a screen's requests share one note

// staleNote has its time, because nothing removes it from the screen when the node has caught up.
export function staleNote() {
  behindAt ??= new Date().toISOString();
  return `At ${clock(behindAt)} this node was behind its cluster, so the newest records may be missing.`;
}

function staleNotes(res) {
  const age = res.headers.get('Ledger-Staleness');
  if (Number(age) > staleSeconds) return [staleNote()];
  if (age !== null) behindAt = undefined;
  return [];
}

// notes decodes the Ledger-Note headers, which are string literals of Go.
function notes(res) {
  const decode = (_, code, plain) => (code ? String.fromCodePoint(parseInt(code.slice(1), 16)) : (plain ?? ' '));
  return [...(res.headers.get('Ledger-Note') ?? '').matchAll(/"((?:\\.|[^"\\])*)"/g)].map(([, text]) =>
    text.replace(/\\(?:(x\w{2}|u\w{4}|U\w{8})|(["\\])|.)/g, decode),
  );
}

export const streamPath = (name, rest = '') => `streams/${encodeURIComponent(name)}${rest && `/${rest}`}`;

// events yields the server-sent events of an answer: {name, id, data}.
async function* events(res) {
  const reader = res.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    const { value, done } = await reader.read();
    if (done) return;
    const list = (rest + value).split('\n\n');
    rest = list.pop();
    for (const text of list) {
      const e = { name: '', id: '', data: '' };
      for (const line of text.split('\n')) {
        const at = line.indexOf(': ');
        if (line.startsWith('event')) e.name = line.slice(at + 2);
        else if (line.startsWith('id')) e.id = line.slice(at + 2);
        else if (line.startsWith('data')) e.data = line.slice(at + 2);
      }
      if (e.name) yield e;
    }
  }
}

// verify proves a stream right; progress is called with bytes done and in all.
export async function verify(name, progress, signal) {
  const res = await request(`api/v1/${streamPath(name, 'verify')}`, {
    method: 'POST',
    headers: { Accept: 'text/event-stream' },
    signal,
  });
  for await (const e of events(res)) {
    const data = JSON.parse(e.data);
    if (e.name === 'report') return data;
    progress(data.done, data.total);
  }
  throw new Error('the verification was cut off');
}

// pause waits, or until the signal.
export const pause = (ms, signal) =>
  new Promise((done) => {
    const timer = setTimeout(done, ms);
    signal?.addEventListener(
      'abort',
      () => {
        clearTimeout(timer);
        done();
      },
      { once: true },
    );
  });

// tail calls on with each event of a live tail until the signal: start, records, gap, stale, error.
// After a break it goes on after the last event that came, without a start; where the
// stream is another one by then, it starts again.
export async function tail(name, params, on, signal) {
  let last = '';
  for (let wait = 500; !signal.aborted; wait = Math.min(wait * 2, 5000)) {
    try {
      const res = await request(`api/v1/${streamPath(name, 'tail')}${query(params)}`, {
        signal,
        headers: last ? { 'Last-Event-ID': last } : {},
      });
      wait = 500;
      for await (const e of events(res)) {
        if (e.id) last = e.id;
        on(e.name, JSON.parse(e.data));
      }
    } catch (err) {
      if (signal.aborted) return;
      if (err instanceof ApiError) {
        if ([400, 401, 403].includes(err.status)) throw err;
        if (err.status === 409) last = ''; // the stream was replaced, or has lost its end
      }
    }
    if (!signal.aborted) connected(false);
    await pause(wait, signal);
  }
}

// poll calls f now and then every period until the signal, and not while nobody
// looks at the page.
export async function poll(period, f, signal) {
  while (!signal.aborted) {
    if (!document.hidden) await f();
    await pause(period, signal);
  }
}
