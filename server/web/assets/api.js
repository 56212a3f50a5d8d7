// The HTTP API: requests, the session's token, and the live tail.

import { answersFor } from './address.js';
import { NoAnswer, poll, retrying } from './retry.js';
import { beginSession, forgetSession, sessionToken } from './session.js';
import { clock, zone } from './time.js';
import { forCell } from './wording.js';

let signedOut = () => {};

// onSignedOut registers who ends the screen and asks for a token. It gets the reason, or '' at a first visit.
export function onSignedOut(f) {
  signedOut = f;
}

export class ApiError extends Error {
  constructor(problem, status) {
    // The flag with which a message begins is the name of an input.
    const detail = problem.detail?.replace(/^--([a-z-]+):/, (_, flag) => `${flag.replaceAll('-', '_')}:`);
    super(detail || problem.title || `HTTP ${status}`);
    this.status = status;
    this.code = problem.code;
    this.problem = problem;
  }
}

function refusalOf(token, session) {
  if (token) return 'The server does not accept this token.';
  return session ? 'Your sign-in has ended: it is 12 hours old, or the server now has another token.' : '';
}

// request makes one try. Without a token, it sends that of the session.
async function request(path, { token, headers, ...options }) {
  const session = sessionToken();
  const bearer = token ?? session;
  const all = new Headers({ ...headers, 'Ledger-Wording': 'flags' });
  if (bearer) all.set('Authorization', `Bearer ${bearer}`);
  const res = await fetch(`api/v1/${path}`, { cache: 'no-store', ...options, headers: all }).catch(() => {
    options.signal?.throwIfAborted();
    throw new NoAnswer();
  });
  if (res.ok) return res;
  const problem = await res.json().catch(() => ({}));
  options.signal?.throwIfAborted();
  const isOfProxy = [502, 503, 504].includes(res.status) && !problem.code;
  if (isOfProxy || problem.code === 'closing') throw new NoAnswer();
  if (res.status === 401 && !token) forgetSession(session);
  if (res.status === 401) signedOut(refusalOf(token, session));
  throw new ApiError(problem, res.status);
}

// signIn exchanges a token for that of a session. The token itself is not kept.
export async function signIn(token, signal) {
  if (/[^ -~]/.test(token)) return signedOut(refusalOf(token)); // no header can carry it
  const res = await retrying(() => request('session', { method: 'POST', token, signal }), signal);
  beginSession((await res.json()).token);
}

// The parameters that a time zone applies to. The server refuses a zone without one of them.
const zoned = 'select every session since until where having asof_where marks marks_stream'.split(' ');

// query writes the parameters that have a value. Days and times are those of the page's zone, unless tz is given.
const query = (params) => {
  const q = new URLSearchParams();
  for (const [name, value] of Object.entries(params))
    if (value !== undefined && value !== null && value !== '') q.set(name, value);
  const needsZone = zone !== 'UTC' && zoned.some((name) => q.has(name));
  if (needsZone && !q.has('tz')) q.set('tz', zone);
  const text = q.toString();
  return text ? `?${text}` : '';
};

// A server limits an answer only by its own memory, and a tab has far less.
const usualMiB = 64;

// readJSON parses an answer, or stops its download if it is too large. It returns null if the answer breaks off.
async function readJSON(res, answerMiB) {
  const reader = res.body.getReader();
  const decoder = new TextDecoder();
  let [text, bytes] = ['', 0];
  for (;;) {
    const part = await reader.read().catch(() => null);
    if (!part) return null;
    if (part.done) return JSON.parse(text);
    bytes += part.value.length;
    if (bytes > answerMiB * 2 ** 20) break;
    text += decoder.decode(part.value, { stream: true });
  }
  await reader.cancel();
  throw new RangeError(`The result is larger than ${answerMiB} MiB: ask for fewer rows.`);
}

// The server also breaks an answer off if a query fails late, which no further try would change.
const breaksMax = 3;

// In other answers, note may be a field of the user's.
const hasOwnNotes = /^streams\/[^/]+\/(positions|orders|book|candles)(\/|$)/;

// The routes whose answers depend on the roles of a stream's fields.
const usesRoles = /^streams\/([^/]+)(?:$|\/(?:query|candles|positions|orders|book)(?:\/|$))/;

// get returns an answer in JSON: get('streams/fills/candles', {every: '1m'}). While the server does not answer, it
// tries again, and calls onFailure.
export function get(path, params = {}, signal, { answerMiB = usualMiB, onFailure } = {}) {
  // A screen shows its node's age, gaps and empty cells.
  const shown = path.startsWith('streams/') ? { max_staleness: 'any' } : {};
  if (/^streams\/[^/]+\/(records|candles)$/.test(path)) shown.gaps = 'skip';
  const [, stream] = path.match(usesRoles) ?? [];
  if (stream) Object.assign(shown, answersFor(decodeURIComponent(stream)));
  const ask = (more) => request(`${path}${query({ ...shown, ...params, ...more })}`, { signal });
  let breaks = 0;
  const read = async () => {
    const res = await ask().catch((err) => (err.code === 'undecided' ? ask({ empty_cells: 1 }) : Promise.reject(err)));
    const answer = await readJSON(res, answerMiB);
    signal?.throwIfAborted();
    if (answer && hasOwnNotes.test(path)) for (const row of answer.rows) row.note &&= forCell(row.note);
    if (answer?.gaps) answer.gaps = answer.gaps.filter((gap) => !gap.prefix); // the result does not lack those
    if (answer) return { ...answer, notes: [...notes(res), ...staleNotes(res)] };
    breaks++;
    throw breaks < breaksMax ? new NoAnswer() : new Error('The server broke off its answer. Its log has the cause.');
  };
  return retrying(read, signal, { onFailure });
}

// getWholeOrPart is get for a query that can accept missing records. It accepts them only once the server has refused
// the whole result, because the server then lists every gap, even if the result does not depend on it.
export function getWholeOrPart(path, params, signal) {
  return get(path, params, signal).catch((err) => {
    if (err.status !== 410) throw err;
    return get(path, { ...params, partial: 1 }, signal);
  });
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

// accepts reports whether a condition is valid for a stream. It reads no record.
export async function accepts({ name, signal }, where) {
  try {
    await get(streamPath(name, 'records'), { where, limit: 1, until: '0ns', amendments: 'ignore' }, signal);
    return true;
  } catch (err) {
    if (err.status !== 400) throw err;
    return false;
  }
}

// A tail sends something every 10 seconds. A connection that a network has lost may never end by itself.
const silenceMax = 30_000; // ms

// events yields the server-sent events of an answer, {name, id, data}, until the answer ends or breaks off.
async function* events(res) {
  const reader = res.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    const silence = setTimeout(() => reader.cancel(), silenceMax);
    const { value, done } = await reader.read().catch(() => ({ done: true }));
    clearTimeout(silence);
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

// verify checks a stream, whose route verification then has the result. progress is called with bytes done and in all.
export async function verify(name, progress, signal) {
  const options = { method: 'POST', headers: { Accept: 'text/event-stream' }, signal };
  const res = await retrying(() => request(streamPath(name, 'verify'), options), signal);
  for await (const e of events(res)) {
    if (e.name === 'report') return;
    const { done, total } = JSON.parse(e.data);
    progress(done, total);
  }
  throw new Error('The verification was cut off.');
}

const tailEvery = 500; // ms

// tail calls on with each event of a live tail until the signal: start, records, gap, stale, end, and error with
// an ApiError. It asks again and again, because a browser has only six connections to a server for all its tabs. Each
// request goes on after the last event that came, without a start; where the stream is another one by then, it starts
// again.
export function tail(name, params, on, signal) {
  let last = '';
  const path = `${streamPath(name, 'tail')}${query({ ...params, once: 1 })}`;
  const open = () => request(path, { signal, headers: last ? { 'Last-Event-ID': last } : {} });
  const when = (err) => ![400, 401, 403].includes(err.status); // a stream that is gone may be created again
  const onFailure = (err) => {
    if (err.status === 409) last = ''; // the stream was replaced, or has lost its end
    else if (err.status) on('error', err);
  };
  const read = async () => {
    const res = await retrying(open, signal, { when, onFailure });
    let hasEnded = false;
    for await (const e of events(res)) {
      if (e.id) last = e.id;
      hasEnded = e.name === 'end';
      const data = JSON.parse(e.data);
      on(e.name, e.name === 'error' ? new ApiError(data, data.status) : data);
    }
    return hasEnded;
  };
  return poll(tailEvery, read, signal);
}
