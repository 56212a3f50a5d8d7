// The query screen: a form for the parameters of the query route.

import { get, streamPath } from './api.js';
import { h } from './dom.js';
import { clearError, explain, field, input, timeOf, values, warnings } from './form.js';
import { functionHelp } from './functions.js';
import { showResult } from './result.js';
import { zone } from './time.js';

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

function queryForm(facts, params, ...tools) {
  const control = ([name, label, example, size]) => field(label, input(name, params, `e.g. ${example}`), size);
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
    const start = performance.now();
    try {
      const args = { select: 'count()', ...values(form) };
      const unknown = params.names.find((key) => !ofResult.includes(key) && !form.elements.namedItem(key));
      if (unknown && !submitted) throw new RangeError(`The link has a parameter that this screen lacks: ${unknown}`);
      for (const end of ['since', 'until']) args[end] &&= timeOf(end, args[end], facts.max_ts, args.tz);
      if (submitted) params.push({ ...args, ...params.only('chart') });
      const response = await get(streamPath(name, 'query'), args, turn);
      status.textContent = `${Math.round(performance.now() - start)} ms`;
      cancel.hidden = true;
      output.replaceChildren(...warnings(response));
      await showResult(output, response.rows, { name, facts, args, params, signal: turn });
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
