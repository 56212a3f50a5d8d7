// The query screen: a form for the parameters of the query route.

import { get, streamPath } from './api.js';
import { h } from './dom.js';
import { clearError, explain, field, input, timeInput, timeOf, values, WarningList, warnings } from './form.js';
import { functionHelp } from './functions.js';
import { lacking, missingLines } from './missing.js';
import { showResult } from './result.js';
import { lastRetry } from './retry.js';
import { zone } from './time.js';
import { redraw, watch } from './watch.js';

// Each input is a parameter, its label, an example and its size.
const basic = [
  ['select', 'Select', 'count(), sum(qty), vwap(px,qty)', 'wide'],
  ['where', 'Where', 'side == "buy" && qty > 100', 'wide'],
  ['by', 'By', 'sym'],
  ['every', 'Every', '5m'],
  ['having', 'Having', 'count() > 10'],
  ['top', 'Top', '10'],
  ['since', 'Since', '09:30'],
  ['until', 'Until', '2026-10-12 16:00'],
];
const advanced = [
  ['asof', 'As-of join', 'q=quotes'],
  ['on', 'Join on', 'sym'],
  ['tolerance', 'Tolerance', '1s'],
  ['asof_offset', 'As-of offset', '5s'],
  ['asof_where', 'As-of where', 'level == 0'],
  ['partial', 'Accept missing records', 'true'],
  ['asof_partial', 'Accept as-of gaps', 'true'],
  ['from', 'From sequence number', '0'],
  ['to', 'To (exclusive)', '1000'],
  ['tz', 'Other time zone than the page’s', 'America/New_York'],
  ['offset', 'Day starts after', '17h'],
  ['session', 'Session', '09:30-16:00'],
  ['null', 'Null value', 'px=0'],
  ['amendments', 'Busts and corrections', 'apply'],
];
const ofResult = ['chart', 'page']; // the parameters that the form does not have
const lacksRecords = 'The result does not count them, and lacks any row that only they would give.';
const repeatedMax = 10_000; // ms that a query may take, to be repeated without the user

function queryForm(facts, params, ...tools) {
  const control = ([name, label, example, size]) => {
    const make = ['since', 'until'].includes(name) ? timeInput : input;
    return field(label, make(name, params, `e.g. ${example}`, params.get('tz') ?? zone), size);
  };
  const names = ['seq', 'ts', ...(facts.schema.fields ?? []).map((f) => f.name)];
  return h(
    'form',
    { 'aria-label': 'Query' },
    h('p', { class: 'faint' }, 'Fields: ', h('span', { class: 'mono' }, names.join(', '))),
    h('div', { class: 'fields' }, basic.map(control)),
    h(
      'details',
      { open: advanced.some(([name]) => params.has(name)) },
      h('summary', {}, 'As-of join and more options'),
      h('div', { class: 'fields' }, advanced.map(control)),
    ),
    h('div', { class: 'tools' }, h('button', { id: 'run', class: 'primary' }, 'Run'), tools),
  );
}

// withZoneAdvice explains the refusal of an interval, such as 36h, that only UTC can have.
function withZoneAdvice(err) {
  if (zone === 'UTC' || !err.message.startsWith('intervals of ')) return err;
  const advice = 'Intervals of this length do not fit the days of a time zone. Enter UTC as the other time zone.';
  return Object.assign(new RangeError(advice), { input: 'tz' });
}

// joinedStreams returns the names of the streams in an as-of join, such as q=quotes.
const joinedStreams = (asof = '') => asof.split(',').map((join) => join.split('=').at(-1).trim()).filter(Boolean);

// showLive shows the result of a query in output until the signal, and repeats it when one of its streams has changed.
// It returns when the first result is shown. onAnswer gets the ms that the first answer has taken.
async function showLive(output, { name, params, signal }, args, onAnswer) {
  const describe = (stream) => get(streamPath(stream), {}, signal);
  const joined = joinedStreams(args.asof).map((stream) => describe(stream).catch(() => [])); // the query says why
  const known = (await Promise.all([describe(name), ...joined])).flat();
  const box = h('div');
  const warned = new WarningList(box);
  let took;
  let drawn;
  let drawnText;
  const refresh = async ([facts]) => {
    if (took > repeatedMax) throw new Error(`the query takes more than ${repeatedMax / 1000} seconds. Press Run.`);
    const start = performance.now();
    const response = lacking(await get(streamPath(name, 'query'), args, signal), lacksRecords);
    took = performance.now() - Math.max(start, lastRetry);
    if (!drawn) onAnswer(took);
    const text = JSON.stringify(response);
    if (text === drawnText) return; // the chart keeps its zoom, and the table its selected text
    const draw = () => {
      drawn?.abort();
      drawn = new AbortController();
      box.replaceChildren(...warnings(response));
      const shown = { name, facts, args, params, signal: AbortSignal.any([signal, drawn.signal]) };
      return showResult(box, response.rows, missingLines(response), shown);
    };
    await redraw(box, draw, signal);
    drawnText = text;
  };
  output.replaceChildren(warned.box, box);
  await refresh(known);
  watch(known, refresh, warned, signal);
}

export async function show(main, { name, facts, params, signal }) {
  const cancel = h('button', { type: 'button', id: 'cancel', hidden: true }, 'Cancel');
  const status = h('span', { class: 'faint', role: 'status' });
  const form = queryForm(facts, params, cancel, status);
  const output = h('div', { id: 'result' });
  main.replaceChildren(h('h1', {}, 'Query'), form, output, functionHelp(name, facts));
  form.elements.select.value ||= 'count()';
  let current = new AbortController();

  const reset = (text) => {
    current.abort();
    current = new AbortController();
    status.textContent = text;
    cancel.hidden = true;
    output.replaceChildren();
    clearError(form);
  };
  const run = async (submitted) => {
    reset('Running…');
    cancel.hidden = false;
    const turn = AbortSignal.any([signal, current.signal]);
    try {
      const args = { select: 'count()', ...values(form) };
      const unknown = params.names.find((key) => !ofResult.includes(key) && !form.elements.namedItem(key));
      if (unknown && !submitted) throw new RangeError(`The link has a parameter that this screen lacks: ${unknown}`);
      for (const end of ['since', 'until']) args[end] &&= timeOf(end, args[end], facts.max_ts, args.tz);
      if (submitted) params.push({ ...args, ...params.only('chart') });
      await showLive(output, { name, params, signal: turn }, args, (took) => {
        status.textContent = `${Math.round(took)} ms`;
        cancel.hidden = true;
      });
    } catch (err) {
      if (turn.aborted) return;
      reset('');
      output.append(explain(withZoneAdvice(err), form));
    }
  };
  cancel.addEventListener('click', () => reset('Cancelled'));
  form.addEventListener('submit', (e) => {
    e.preventDefault();
    run(true);
  });
  if (params.names.length) await run(false);
}
