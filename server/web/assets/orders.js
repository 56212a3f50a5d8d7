// The blotter: the state of each order while it changes, with a link to its story.

import { address } from './address.js';
import { get, streamPath } from './api.js';
import { named } from './codes.js';
import { aligned, amount, averages, written } from './decimal.js';
import { badge, button, group, h, notice, saveRows } from './dom.js';
import {
  WarningList,
  chosenStream,
  field,
  input,
  knownChoice,
  none,
  rememberChoice,
  runPeriodForm,
  streamChoice,
  timeInput,
} from './form.js';
import { lacking, missingLines } from './missing.js';
import { describeAll } from './order.js';
import { pagedTable } from './paged.js';
import { formOf, hasRole, holdsExecutions } from './roles.js';
import { offerSorting, sorted } from './sorting.js';
import { fillFieldsOf, joinedWith } from './story-source.js';
import { stamp } from './time.js';
import { watch } from './watch.js';

// The screen holds all orders, because an order or a filter of only the first ones would mislead.
const answerMiB = 400;
const columnsOf = (titles, traits) => Object.entries(titles).map(([key, name]) => ({ key, name, ...traits }));
const allColumns = [
  ...columnsOf({ order: 'Order', client: 'Client order' }, { mono: true, kind: 'id' }),
  ...columnsOf({ status: 'Status', account: 'Account', sym: 'Symbol', side: 'Side' }),
  ...columnsOf({ px: 'Price', qty: 'Ordered', filled: 'Filled', open: 'Open', avg_px: 'Average price' }, { num: true }),
  ...columnsOf({ last_ts: 'Last event' }, { mono: true, time: true, kind: 'whole' }),
  ...columnsOf({ note: 'Note' }, { kind: 'note' }),
];
const newestFirst = '-last_ts';
const lacksOrders = 'The list may lack any order that was entered in the missing records, even if it is still open.';
const sideColours = { buy: 'up', sell: 'down' };
const statusColours = { open: 'live', partial: 'live', filled: 'up', rejected: 'down', unknown: 'warn' };

// writerOf returns a function that writes a column's cell. The first ID of an order leads to its story, whose link
// storyOf returns.
function writerOf({ key, num, time }, rows, storyOf) {
  if (num) {
    const write = (key === 'avg_px' ? averages : aligned)(rows.map((r) => r[key]));
    return (r) => write(r[key]);
  }
  if (time) return (r) => stamp(r[key]);
  if (key === 'status') return (r) => badge(r.status, statusColours[r.status] ?? 'faint');
  if (key === 'side') return (r) => h('span', { class: sideColours[named(key, r.side)] }, named(key, r.side));
  return (r) => {
    const text = named(key, r[key]);
    const isLink = text && key === (named('order', r.order) ? 'order' : 'client');
    return isLink ? h('a', { href: storyOf(text) }, text) : text;
  };
}

// A Blotter shows a list of orders with the status and in the order that the address names.
class Blotter {
  warned = new WarningList();
  #status = h('select', { id: 'status', onchange: () => this.#filter() });
  statusField = field('Status ', this.#status);
  #holder = h('div');
  parts = [this.warned.box, this.#holder];
  #all = [];
  #shown = [];
  #columns = [];
  #writers = [];
  #missing = [];
  #table;

  constructor({ name, params }, noneText) {
    Object.assign(this, { name, params, noneText });
  }

  set(response) {
    const { rows } = response;
    this.warned.set('orders', response);
    this.#missing = missingLines(response);
    this.#all = rows.toReversed(); // so that the later order comes first at equal times
    const isUsed = (column) => this.#columns.includes(column) || rows.some((r) => named(column.key, r[column.key]));
    const columns = allColumns.filter((column) => column.num || isUsed(column));
    if (columns.length !== this.#columns.length) this.#table = undefined;
    this.#columns = columns;
    const fills = chosenStream(this.params.get('fills')) || undefined; // so that the story counts the same fills
    const storyOf = (id) => address(this.name, 'order', { id, fills });
    this.#writers = columns.map((column) => writerOf(column, rows, storyOf));
    this.#listStatuses();
    this.#draw(false);
  }

  // listStatuses offers the statuses that occur. It keeps the options that it has, because the list may be open.
  #listStatuses() {
    const chosen = this.params.get('status') ?? '';
    const byStatus = Map.groupBy(this.#all, (r) => r.status);
    const offered = new Map([...this.#status.options].map((option) => [option.value, option]));
    for (const status of new Set(['', ...[...byStatus.keys()].sort(), chosen, ...offered.keys()])) {
      const option = offered.get(status) ?? this.#status.appendChild(h('option', { value: status }));
      const orders = status ? (byStatus.get(status) ?? []) : this.#all;
      option.text = `${status || 'any'} (${group(orders.length)})`;
    }
    this.#status.value = chosen;
  }

  #filter() {
    this.params.update({ status: this.#status.value || undefined, page: undefined });
    this.#draw(true);
  }

  #draw(restart) {
    const status = this.params.get('status');
    const matching = status ? this.#all.filter((r) => r.status === status) : this.#all;
    this.#shown = sorted(matching, this.#columns, this.params.get('sort'));
    if (!matching.length) {
      this.#table = undefined;
      this.#holder.replaceChildren(notice(this.#all.length ? 'None of these orders has that status.' : this.noneText));
      return;
    }
    if (this.#table) return this.#table.setRows(this.#shown, restart);
    const cells = (r) => this.#writers.map((write) => write(r));
    const [columns, rows, save] = [this.#columns, this.#shown, () => this.#save()];
    this.#table = pagedTable({ label: 'Orders', columns, rows, cells, save, params: this.params, boxKind: 'cards' });
    offerSorting(this.#table, this.#columns, this.params, () => this.#draw(true));
    this.#holder.replaceChildren(this.#table);
  }

  // save makes no elements, which would be slow for a long list.
  #save() {
    const cell = (r, { key, num }, at) => {
      if (key === 'avg_px') return amount(r[key]) === null ? '' : written(amount(r[key]));
      return num ? this.#writers[at](r) : named(key, r[key]);
    };
    const rows = this.#shown.map((r) => this.#columns.map((column, at) => cell(r, column, at)));
    saveRows('Orders', this.#columns, rows, this.#missing);
  }
}

async function orders(context, { show: shown, ...args }, candidates, form) {
  const { name, facts, signal } = context;
  const fills = candidates.find((s) => s.name === args.fills);
  const options = { ...args, fills: chosenStream(args.fills), open: shown === 'open' ? 1 : '', partial: 1 };
  if (fills) Object.assign(options, joinedWith(facts, fills));
  const read = async () => lacking(await get(streamPath(name, 'orders'), options, signal, { answerMiB }), lacksOrders);
  const blotter = new Blotter(context, shown === 'open' ? 'No order is known to be open.' : 'No order matches.');
  blotter.set(await read());
  watch(fills ? [facts, fills.facts] : [facts], async () => blotter.set(await read()), blotter.warned, signal);
  form.elements.apply.before(blotter.statusField);
  return blotter.parts;
}

// fillStreams returns the streams that may have the fills, unless this one has its own.
async function fillStreams({ name, facts, signal, onFailure }) {
  if (holdsExecutions(facts) || hasRole(facts, 'trade')) return [];
  const mayFit = (s) => s.name !== name && !holdsExecutions(s.facts) && fillFieldsOf(s).length;
  return (await describeAll(signal, onFailure)).filter(mayFit);
}

// fillsQuestion asks which of some streams has the fills. Requests alone do not tell which orders are still open.
function fillsQuestion({ name, params, reload }, names) {
  const choice = (text, fills) =>
    button(null, text, () => {
      rememberChoice(name, 'fills', fills);
      params.update({ fills });
      reload();
    });
  const question = h('strong', {}, 'Which stream has the fills of these orders?');
  return h('div', { class: 'tools' }, question, names.map((n) => choice(n, n)), choice('None of them', none));
}

export async function show(main, context) {
  const { facts, params } = context;
  const candidates = await fillStreams(context);
  const names = candidates.map((s) => s.name);
  if (facts.kept_fills && !params.has('fills')) params.update({ fills: facts.kept_fills });
  if (formOf(facts) === 'requests' && names.length && !knownChoice(context, 'fills', names))
    return main.replaceChildren(h('h1', {}, 'Orders'), fillsQuestion(context, names));
  if (!params.has('show')) params.update({ show: params.has('status') ? 'all' : 'open' });
  if (!params.has('sort')) params.update({ sort: newestFirst });
  const offersFills = candidates.length > 0 || Boolean(chosenStream(params.get('fills')));
  const shown = ['open', 'all'].map((text) => h('option', { selected: text === params.get('show') }, text));
  const form = h(
    'form',
    { class: 'tools period', 'aria-label': 'Orders to show' },
    field('Filter ', input('where', params, 'e.g. sym == "ACME"'), 'grow'),
    field('Since ', timeInput('since', params, 'e.g. 2026-10-12')),
    field('Until ', timeInput('until', params, 'e.g. 16:00')),
    field('Show ', h('select', { id: 'show', name: 'show', onchange: () => form.requestSubmit() }, shown)),
    offersFills && field('Fills in ', streamChoice(context, 'fills', names)),
    h('button', { id: 'apply' }, 'Apply'),
  );
  const output = h('div', { id: 'result', class: 'tall' }, h('p', { class: 'faint', role: 'status' }, 'Loading…'));
  main.replaceChildren(h('h1', {}, 'Orders'), form, output);
  await runPeriodForm(form, output, context, {
    keeps: ['status', 'sort'],
    result: (args) => orders(context, args, candidates, form),
  });
}
