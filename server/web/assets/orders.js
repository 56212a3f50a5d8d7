// The state of each order, with a link to its story.

import { get, streamPath } from './api.js';
import { holdsExecutions, named } from './codes.js';
import { aligned, amount, written } from './decimal.js';
import { address, exact, group, h, notice, partNote, saveRows } from './dom.js';
import { field, forDesk, input, runPeriodForm, warnings } from './form.js';
import { describeAll } from './order.js';
import { pagedTable } from './paged.js';
import { hasRole } from './roles.js';
import { fillFieldsOf } from './story-source.js';
import { full } from './time.js';

const ordersMax = 10_000;
const columnsOf = (titles, traits) => Object.entries(titles).map(([key, name]) => ({ key, name, ...traits }));
const allColumns = [
  ...columnsOf({ order: 'Order', client: 'Client order' }, { mono: true }),
  ...columnsOf({ status: 'Status', account: 'Account', sym: 'Symbol', side: 'Side' }),
  ...columnsOf({ px: 'Price', qty: 'Ordered', filled: 'Filled', open: 'Open', avg_px: 'Average price' }, { num: true }),
  ...columnsOf({ last_ts: 'Last event' }, { mono: true, kind: 'whole' }),
  ...columnsOf({ note: 'Note' }),
];

// writerOf returns a function that writes a column's cell. The first ID of an order leads to its story.
function writerOf({ key, num }, rows, name) {
  if (num) {
    const write = aligned(rows.map((r) => (key === 'avg_px' ? written(amount(r[key]) ?? 0n) : r[key])));
    return (r) => write(r[key]);
  }
  if (key === 'last_ts') return (r) => exact(r[key], full(r[key]));
  return (r) => {
    const text = named(key, r[key]);
    const isLink = text && key === (named('order', r.order) ? 'order' : 'client');
    return isLink ? h('a', { href: address(name, 'order', { id: text }) }, text) : text;
  };
}

async function orders({ name, signal }, { show: shown, ...args }, candidates) {
  const fills = candidates.find((s) => s.name === args.fills);
  const options = { ...args, open: shown === 'open' ? 1 : '', partial: 1, limit: ordersMax + 1 };
  if (fills) options.fill_field = fillFieldsOf(fills).join();
  const response = await get(streamPath(name, 'orders'), options, signal);
  const parts = warnings({ gaps: response.gaps, notes: response.notes.map(forDesk) });
  const rows = response.rows.slice(0, ordersMax);
  if (!rows.length) return [...parts, notice(shown === 'open' ? 'No order is known to be open.' : 'No order matches.')];
  if (response.rows.length > ordersMax) parts.push(partNote(`the first ${group(ordersMax)} orders`));
  const columns = allColumns.filter(({ key, num }) => num || rows.some((r) => named(key, r[key])));
  const writers = columns.map((column) => writerOf(column, rows, name));
  const cells = (r) => writers.map((write) => write(r));
  const save = () => saveRows('Orders', columns, rows.map(cells));
  return [...parts, pagedTable('Orders', columns, rows, cells, save, 'cards')];
}

// fillStreams returns the streams that may have the fills, unless this one has its own.
async function fillStreams({ name, facts, signal }) {
  if (holdsExecutions(facts.schema.fields) || hasRole(facts, 'trade')) return [];
  const mayFit = (s) => s.name !== name && !holdsExecutions(s.fields) && fillFieldsOf(s).length;
  return (await describeAll(signal)).filter(mayFit);
}

export async function show(main, context) {
  const { name, params, reload } = context;
  const candidates = await fillStreams(context);
  const choice = (id, names) =>
    h('select', { id, name: id }, names.map((text) => h('option', { selected: text === params.get(id) }, text)));
  const form = h(
    'form',
    { class: 'tools period', 'aria-label': 'Orders to show' },
    field('Filter ', input('where', params, 'e.g. sym == "ACME"'), 'grow'),
    field('Since ', input('since', params, 'e.g. 2026-10-12')),
    field('Until ', input('until', params, 'e.g. 16:00')),
    field('Show ', choice('show', ['open', 'all'])),
    candidates.length > 0 && field('Fills in ', choice('fills', candidates.map((s) => s.name))),
    h('button', { id: 'apply' }, 'Apply'),
  );
  const output = h('div', { id: 'result' }, h('p', { class: 'faint', role: 'status' }, 'Loading…'));
  main.replaceChildren(h('h1', {}, 'Orders'), form, output);
  await runPeriodForm(form, output, context, {
    submit: (args) => reload(address(name, 'orders', args)),
    result: (args) => orders(context, args, candidates),
  });
}
