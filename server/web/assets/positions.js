// Positions by account and symbol, and the net fills of one of them.

import { address } from './address.js';
import { accepts, get, streamPath } from './api.js';
import { aligned, amount, averages, quotient, sum, written } from './decimal.js';
import { group, h, noteColumns, notice, partNote, saveRows, table } from './dom.js';
import { chosenStream, field, input, none, runPeriodForm, streamChoice, timeInput, warnings } from './form.js';
import { earliestTime, lackingRecords } from './missing.js';
import { describeAll } from './order.js';
import { pagedTable } from './paged.js';
import { accountFieldsOf, forRecords, ofPositions, seenBy } from './parties.js';
import { saveRecords } from './record-file.js';
import { recordCell, recordColumns } from './records.js';
import { fieldFor, hasRole, holdsExecutions, holdsOf } from './roles.js';
import { offerSorting, sorted } from './sorting.js';
import { equalsFor } from './symbols.js';
import { stamp } from './time.js';
import { liveBox } from './watch.js';

const fillsMax = 10_000;
const columnsOf = (titles, num) => Object.entries(titles).map(([key, name]) => ({ key, name, num }));
const currency = { key: 'currency', name: 'Currency' };
const money = { cost: 'Cost', realised: 'Realised' };
const positionColumns = [
  ...columnsOf({ account: 'Account', sym: 'Symbol' }),
  ...columnsOf({ quantity: 'Quantity', ...money, bought: 'Bought', sold: 'Sold', trades: 'Fills' }, true),
];
const unrealised = { unrealised: 'Unrealised' };
const optionalColumns = [
  currency,
  ...columnsOf({ avg_px: 'Average price', mark: 'Mark', ...unrealised }, true),
  { key: 'mark_ts', name: 'Time of the mark', mono: true, time: true, kind: 'whole' },
  { key: 'mark_day', name: 'Day of the mark', mono: true, kind: 'whole' },
];

// writers returns a function for each column that writes its cell, with the decimals of all rows in line.
const writers = (columns, rows) =>
  columns.map(({ key, num, time }) => {
    if (time) return (r) => stamp(r[key]);
    if (!num) return (r) => r[key];
    const write = (key === 'avg_px' ? averages : aligned)(rows.map((r) => r[key]));
    const isLoss = (r) => key.endsWith('realised') && amount(r[key]) < 0n;
    return (r) => (isLoss(r) ? h('span', { class: 'down' }, write(r[key])) : write(r[key]));
  });

// fillsFor returns a function that writes the condition for the fills in the symbol of one of some positions.
async function fillsFor(stream, rows) {
  const { facts } = stream;
  const symbol = hasRole(facts, 'sym') && (await equalsFor(stream, fieldFor(facts, 'sym'), rows.map((p) => p.sym)));
  return (position) => [symbol && symbol(position.sym), holdsOf(facts).fills].filter(Boolean).join(' && ');
}

// ownedBy returns the condition for the fills of an account, or ''. The server refuses a name that a field has never
// had, as when an account was only ever the maker.
async function ownedBy(stream, account) {
  const conditions = [];
  const accepted = [];
  for (const [, field] of account === null ? [] : accountFieldsOf(stream.facts)) {
    const condition = (await equalsFor(stream, field, [account]))(account);
    conditions.push(condition);
    if (await accepts(stream, condition)) accepted.push(condition);
  }
  return (accepted.length ? accepted : conditions).join(' || ');
}

// totals adds up the amounts of each currency. A total is left empty if one of its positions lacks the amount.
function totals(rows) {
  const amounts = columnsOf('unrealised' in rows[0] ? { ...money, ...unrealised } : money, true);
  const totalColumns = [{ ...currency, name: 'Total in' }, ...amounts];
  const byCurrency = Map.groupBy(rows, (p) => p.currency || 'Unknown currency');
  const lines = [...byCurrency.keys()].sort().map((name) => {
    const total = (key) => {
      const cells = byCurrency.get(name).map((p) => String(p[key] ?? ''));
      const decimals = cells[0].split('.')[1]?.length;
      return cells.includes('') ? null : written(sum(cells.map(amount)), decimals);
    };
    return { currency: name, ...Object.fromEntries(amounts.map(({ key }) => [key, total(key)])) };
  });
  const write = writers(totalColumns, lines);
  const cells = lines.map((line) => write.map((cell) => cell(line) || 'unknown'));
  return table('Totals', totalColumns, cells, 'totals cards', false).box;
}

// positionTable shows positions in the order that the address names. target returns the link to a position's fills.
function positionTable(rows, params, target) {
  const columns = [...positionColumns, ...optionalColumns.filter(({ key }) => key in rows[0]), ...noteColumns(rows)];
  const write = writers(columns, rows);
  const isLink = (column) => ['account', 'sym', 'trades'].includes(column.key);
  const link = (p, text) => (text === '' ? '' : h('a', { href: target(p), title: 'Show the fills' }, text ?? 'none'));
  const cells = (p) => columns.map((column, at) => (isLink(column) ? link(p, write[at](p)) : write[at](p)));
  const ordered = () => sorted(rows, columns, params.get('sort'));
  const save = () => saveRows('Positions', columns, ordered().map((p) => columns.map((c) => p[c.key])));
  const list = pagedTable({ label: 'Positions', columns, rows: ordered(), cells, save, params, boxKind: 'cards' });
  offerSorting(list, columns, params, () => list.setRows(ordered(), true));
  return list;
}

// markStreams returns the streams that can give marks.
async function markStreams({ facts, signal, onFailure }) {
  const fits = (s) =>
    !s.error &&
    hasRole(s.facts, 'px') &&
    hasRole(s.facts, 'sym') === hasRole(facts, 'sym') &&
    holdsOf(s.facts).what !== 'orders';
  return (await describeAll(signal, onFailure)).filter(fits);
}

async function positions({ name, facts, params, signal }, args) {
  const marksFrom = chosenStream(args.marks_stream);
  const options = { ...args, carry: args.since && 1, marks_stream: marksFrom };
  const response = await get(streamPath(name, 'positions'), options, signal);
  // The server gives the average price only beside marks. With instruments, the cost is in other units.
  if (!args.instruments) for (const p of response.rows) p.avg_px ??= quotient(p.cost, p.quantity);
  if (!response.rows.length) return [...warnings(response), notice('There are no fills.')];
  const fillsOf = await fillsFor({ name, facts, signal }, response.rows);
  const target = (p) =>
    address(name, 'positions', { ...args, ...params.only('sort'), fills: fillsOf(p), account: p.account ?? '' });
  const units = args.instruments
    ? 'Cost and realised profit are in the currency of each instrument.'
    : 'Cost and realised profit are price times quantity. Without instruments, the total takes all as one currency.';
  const period = args.since ? ' Earlier positions are carried in, and Realised to Fills cover the period.' : '';
  let marks = marksFrom ? ` Marks are the last prices in ${marksFrom}.` : '';
  if (args.marks) marks = ' Marks are those under Own marks.';
  const meaning = h('p', { class: 'faint' }, units + period + marks);
  return [...warnings(response), totals(response.rows), positionTable(response.rows, params, target), meaning];
}

// fillColumns returns the columns of an account's fills. A match has the account's side, and not the taker's.
function fillColumns(facts, rows, account) {
  const columns = recordColumns(facts).map((column) => {
    if (!['px', 'qty'].includes(column.role)) return column;
    return { ...column, cell: writers([column], rows)[0] };
  });
  const parties = accountFieldsOf(facts);
  if (account === null || parties.length < 2) return columns;
  const roles = (r) => parties.filter(([, field]) => String(r[field] ?? '') === account).map(([role]) => role);
  return seenBy(columns, roles);
}

async function fills({ name, facts, params, signal }, args) {
  const owned = await ownedBy({ name, facts, signal }, params.get('account'));
  const conditions = [forRecords(facts, args.where), owned, params.get('fills')].filter(Boolean);
  const where = conditions.map((condition) => `(${condition})`).join(' && ');
  const { fields } = facts.schema;
  const amended = holdsExecutions(facts) || ['trade', 'flags'].every((key) => fields.some((f) => f.name === key));
  const selection = { where, since: args.since, until: args.until, amendments: amended ? 'apply' : '' };
  const firstPage = { ...selection, since: args.since || earliestTime, limit: fillsMax };
  const response = await get(streamPath(name, 'records'), firstPage, signal);
  const { rows } = response;
  const all = fillColumns(facts, rows, params.get('account'));
  const cell = (r, column) => recordCell(name, r, column);
  const cells = (r) => all.map((column) => cell(r, column));
  const save = (download) => saveRecords({ name, signal, selection, label: 'Fills', columns: all, cell }, download);
  const back = h('a', { href: address(name, 'positions', { ...args, ...params.only('sort') }) }, 'All positions');
  return [
    h('p', {}, back, ' · ', h('span', { class: 'mono' }, where)),
    ...warnings(lackingRecords(response)),
    response.complete ? '' : partNote(`the first ${group(fillsMax)} fills`),
    rows.length
      ? pagedTable({ label: 'Fills', columns: all, rows, cells, save, params, boxKind: 'cards' })
      : notice('There are no fills.'),
  ];
}

// followFilter moves from the fills of a position that the filter does not select to those of the position that it
// does. If that may be one of several, it moves to the list of positions.
async function followFilter({ name, facts, params, signal }, args) {
  const where = ofPositions(facts, args.where);
  if (!where || !params.has('fills') || !params.has('account')) return;
  const { rows } = await get(streamPath(name, 'positions'), { where }, signal);
  const fillsOf = await fillsFor({ name, facts, signal }, rows);
  const all = rows.map((p) => ({ fills: fillsOf(p), account: String(p.account ?? '') }));
  const sharing = (...keys) => all.filter((p) => keys.every((key) => p[key] === params.get(key)));
  const nearest = [sharing('fills', 'account'), sharing('fills'), sharing('account'), all].find((some) => some.length);
  params.update(nearest?.length === 1 ? nearest[0] : { fills: undefined, account: undefined });
}

// tableInput takes a table as text, so that a link can hold it.
function tableInput(params, name, title, placeholder) {
  const text = h('textarea', { id: name, name, rows: 3, placeholder }, params.get(name));
  const onchange = async ({ target }) => {
    text.value = (await target.files[0]?.text()) ?? text.value;
  };
  const file = h('input', { type: 'file', accept: '.csv,.txt', onchange });
  return h('details', {}, h('summary', {}, title), field('As CSV ', text), field('From a file ', file));
}

export async function show(main, context) {
  const { facts, params, signal } = context;
  if (!params.has('method')) params.update({ method: 'fifo' });
  const output = h('div', { id: 'result' }, h('p', { class: 'faint', role: 'status' }, 'Loading…'));
  const methods = ['fifo', 'average'].map((m) => h('option', { selected: m === params.get('method') }, m));
  // There is one source of marks: own marks replace a stream, and the choice of a stream replaces them.
  if (params.get('marks')) params.update({ marks_stream: none });
  const candidates = await markStreams(context);
  const marksStream = streamChoice(context, 'marks_stream', candidates.map((s) => s.name));
  marksStream.addEventListener('change', () => (form.elements.marks.value = ''), { capture: true });
  const form = h(
    'form',
    { class: 'tools period', 'aria-label': 'Fills to count' },
    field('Filter ', input('where', params, 'e.g. account == "alice"'), 'grow'),
    field('Since ', timeInput('since', params, 'e.g. 2026-10-12')),
    field('Until ', timeInput('until', params, 'e.g. 16:00')),
    field('Method ', h('select', { id: 'method', name: 'method', onchange: () => form.requestSubmit() }, methods)),
    field('Marks ', marksStream),
    h('button', { id: 'apply' }, 'Apply'),
    tableInput(params, 'instruments', 'Instruments', 'symbol,multiplier,currency\nESZ6,50,USD'),
    tableInput(params, 'marks', 'Own marks', 'symbol,price\nESZ6,5010'),
  );
  const title = () => (params.has('fills') ? 'Net fills' : 'Positions');
  const heading = h('h1', {}, title());
  main.replaceChildren(heading, form, output);

  const result = async (args) => {
    await followFilter(context, args);
    heading.textContent = title();
    const marks = candidates.filter((s) => s.name === args.marks_stream).map((s) => s.facts);
    const read = ([now]) => (params.has('fills') ? fills : positions)({ ...context, facts: now }, args);
    return liveBox([facts, ...marks], read, signal);
  };
  await runPeriodForm(form, output, context, { keeps: ['fills', 'account', 'sort'], result });
}
