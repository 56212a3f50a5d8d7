// Times come from the server as RFC 3339 in UTC with all their digits. The digits
// below the second are kept as text: a Date has milliseconds only.

import { h } from './dom.js';

const zones = [
  'UTC',
  'America/New_York',
  'America/Chicago',
  'Europe/London',
  'Europe/Berlin',
  'Asia/Hong_Kong',
  'Asia/Tokyo',
];
const local = Intl.DateTimeFormat().resolvedOptions().timeZone;
const formats = new Map();

// zone is that of the page. A tab begins with the one that the user has last chosen, and an address can name another.
export let zone = localStorage.getItem('ledger.zone') || 'UTC';

// useZone makes a zone that of the page, and shows it in the select.
export function useZone(name, select) {
  try {
    new Intl.DateTimeFormat('en', { timeZone: name });
  } catch {
    select.value = '';
    throw new RangeError(`This browser does not know the time zone ${name}. Choose another.`);
  }
  zone = name;
  if (![...select.options].some((o) => o.value === zone)) select.append(h('option', { value: zone }, zone));
  select.value = zone;
}

// zonePicker fills the select with zones, and calls changed with the one that the user chooses.
export function zonePicker(select, changed) {
  const label = (name) => (name === local && name !== 'UTC' ? `${name} (here)` : name);
  select.append(...[...new Set([...zones, local, zone])].map((name) => h('option', { value: name }, label(name))));
  select.value = zone;
  select.addEventListener('change', () => {
    localStorage.setItem('ledger.zone', select.value);
    changed(select.value);
  });
}

function parts(ms, fields, timeZone = zone) {
  const key = `${fields} ${timeZone}`;
  let f = formats.get(key);
  if (!f) {
    const o = { timeZone, hourCycle: 'h23', hour: '2-digit', minute: '2-digit', second: '2-digit' };
    if (fields === 'date') Object.assign(o, { year: 'numeric', month: '2-digit', day: '2-digit' });
    f = new Intl.DateTimeFormat('en-CA', o);
    formats.set(key, f);
  }
  const p = {};
  for (const { type, value } of f.formatToParts(ms)) p[type] = value;
  return p;
}

// clock shows the time of day of a server's time, with all digits that aren't zero.
export function clock(text) {
  const ms = Date.parse(text);
  if (Number.isNaN(ms)) return text; // outside of what RFC 3339 can write
  const p = parts(ms, 'time');
  return `${p.hour}:${p.minute}:${p.second}${fraction(text)}`;
}

// timeCell is clock for a table. A phone hides the digits after the millisecond, to have room for the prices.
export function timeCell(text) {
  const [, coarse, fine = ''] = clock(text).match(/^(.*?\.\d{3}|.*)(.*)$/);
  return h('data', { title: full(text), value: text }, coarse, h('span', { class: 'fine' }, fine));
}

// full shows date and time.
export function full(text) {
  if (!text) return '';
  const ms = Date.parse(text);
  if (Number.isNaN(ms)) return text;
  return `${day(ms)} ${clock(text)}`;
}

// stamp is full for a column: every time has its milliseconds and no more. A download has all digits.
export function stamp(text) {
  if (!text) return '';
  const shown = full(text).replace(/(:\d\d)(?:\.(\d{3})\d*)?$/, (_, second, ms = '000') => `${second}.${ms}`);
  return h('data', { title: full(text), value: text }, shown);
}

function day(ms, timeZone) {
  const p = parts(ms, 'date', timeZone);
  return `${p.year}-${p.month}-${p.day}`;
}

// fraction is what follows the second, in threes: .5 s is .500, and whole seconds
// have none.
function fraction(text) {
  let digits = (text.match(/\.(\d+)/) || ['', ''])[1];
  while (digits.endsWith('000')) digits = digits.slice(0, -3);
  return digits ? `.${digits}` : '';
}

// chartTime and chartTick are for charts, whose times are seconds since 1970.
export const chartTime = (s) => `${day(s * 1000)} ${chartClock(s)}`;
export const chartClock = (s) => {
  const p = parts(s * 1000, 'time');
  return `${p.hour}:${p.minute}${p.second === '00' ? '' : `:${p.second}`}`;
};

const dayTick = 2; // the library's kinds of tick up to this one begin a year, a month or a day, but those of UTC

export const chartTick = (s, kind) => {
  const [date, text] = [day(s * 1000).slice(5), chartClock(s)];
  if (text === '00:00') return date;
  return kind <= dayTick ? `${date} ${text}` : text;
};

const dayLength = 86_400_000;

// wallClock returns what a zone's clocks show at a time, as if that were UTC.
function wallClock(ms, timeZone) {
  const p = parts(ms, 'time', timeZone);
  return Date.parse(`${day(ms, timeZone)}T${p.hour}:${p.minute}:${p.second}Z`);
}

// toUTC converts a date, a time of day or both from a zone to RFC 3339. A time of day
// belongs to the day of the time near. Other forms, such as 10m, are left to the server.
export function toUTC(text, near, timeZone = zone) {
  const match = text.trim().match(/^(\d{4}-\d\d-\d\d)?[ T]?(?:(\d\d?:\d\d)(?:(:\d\d)(\.\d+)?)?)?$/);
  if (!match?.[1] && !match?.[2]) return text.trim();
  const nearDay = day(Date.parse(near) || Date.now(), timeZone);
  const [, date = nearDay, minute = '00:00', second = ':00', digits = ''] = match;
  const wall = Date.parse(`${date}T${minute.padStart(5, '0')}${second}Z`);
  // The offsets of the day before and the day after cover a clock change. The earlier time wins.
  const ms = (Number.isNaN(wall) ? [] : [wall - dayLength, wall + dayLength])
    .map((t) => wall - (wallClock(t, timeZone) - t))
    .find((t) => wallClock(t, timeZone) === wall && day(t, timeZone) === date);
  if (ms === undefined) throw new RangeError(`The time ${text} does not exist in ${timeZone}.`);
  return `${new Date(ms).toISOString().slice(0, 19)}${digits}Z`;
}

// fromUTC is the reverse of toUTC. It leaves other texts as they are, and a time that a clock change makes ambiguous.
export function fromUTC(text, timeZone = zone) {
  const ms = Date.parse(text);
  if (!text.endsWith('Z') || Number.isNaN(ms)) return text;
  try {
    const p = parts(ms, 'time', timeZone);
    const wall = `${day(ms, timeZone)} ${p.hour}:${p.minute}:${p.second}${fraction(text)}`;
    return Date.parse(toUTC(wall, text, timeZone)) === ms ? wall : text;
  } catch {
    return text; // the request says that the zone is unknown
  }
}

// startOfDay returns when the zone's day of a time begins, both in ms.
export function startOfDay(ms) {
  const step = 15 * 60_000; // every zone's offset is a multiple of it, and a clock change can skip midnight
  const date = day(ms);
  let start = Math.floor(ms / step) * step;
  while (day(start - 1) === date) start -= step;
  return start;
}

// newestDay returns the start of the day of a stream's newest record, if there are earlier days. They may be in an
// archive, which a screen reads only on request.
export function newestDay({ min_ts: oldest, max_ts: newest }) {
  const end = Date.parse(newest);
  if (Number.isNaN(end)) return undefined;
  const start = startOfDay(end);
  return Date.parse(oldest) >= start ? undefined : new Date(start).toISOString();
}
