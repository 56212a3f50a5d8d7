// The order book at any number of the journal, and the life of an order.

import { address } from './address.js';
import { get, getWholeOrPart, streamPath } from './api.js';
import { named } from './codes.js';
import { appendCommand, empty, group, h, noteColumns, notice, partNote, row, saveRows, table } from './dom.js';
import { warnings, WarningList } from './form.js';
import { lacking, missingLines } from './missing.js';
import { saveRecords } from './record-file.js';
import { amountCell } from './records.js';
import { byRole, hasRole } from './roles.js';
import { addSymbols, chooseSymbol, listSymbols } from './symbols.js';
import { full, timeCell } from './time.js';
import { changesSince, redraw, watch } from './watch.js';
import { messageOf } from './wording.js';

const before = 30; // records shown before the number
const depth = 15; // levels shown
const allLevels = 2 ** 31 - 1; // in HTTP, 0 stands for the default
const lacksOrders = 'The book lacks the orders of the missing records, so its levels may be short or absent.';
const levels = [
  { name: 'Bid orders', heading: 'Orders', num: true, kind: 'fine' },
  { name: 'Bid quantity', heading: 'Quantity', num: true },
  { name: 'Bid', num: true },
  { name: 'Ask', num: true },
  { name: 'Ask quantity', heading: 'Quantity', num: true },
  { name: 'Ask orders', heading: 'Orders', num: true, kind: 'fine' },
];
const eventColumns = [
  { name: 'Time', mono: true },
  { name: 'Event' },
  { name: 'Price', num: true },
  { name: 'Quantity', num: true },
  { name: 'Record', num: true },
];

export async function show(main, context) {
  const { name, facts, params } = context;
  if (!facts.records && !facts.dropped_until) {
    const warned = new WarningList();
    main.replaceChildren(
      h('h1', {}, 'Book'),
      warned.box,
      empty('This journal has no orders yet:', appendCommand(name, facts, 'orders.csv')),
    );
    return watch([facts], context.reload, warned, context.signal);
  }
  const screen = new Screen(context);
  const { symbol } = screen;
  main.replaceChildren(h('h1', {}, 'Order book'), ...screen.parts);
  if (hasRole(facts, 'sym')) await listSymbols(symbol, context);
  if (params.has('symbol')) chooseSymbol(symbol, params.get('symbol'));
  symbol.parentElement.hidden = symbol.length === 0;
  await Promise.all([screen.draw(), params.has('order') && screen.follow(params.get('order'))]);
  await screen.keepUp(facts);
}

// A Screen shows the book of the symbol and before the record that the address names. Without a record, it shows the
// book at the stream's end.
class Screen {
  symbol = h('select', { id: 'symbol', onchange: () => this.#changeSymbol() });
  #slider = h('input', { type: 'range', id: 'at', 'aria-label': 'Before record' });
  #number = h('input', { type: 'number', id: 'before', 'aria-label': 'Record number' });
  #time = h('span', { class: 'mono', role: 'status' });
  #book = h('div', { class: 'depth' });
  #requests = h('div');
  #life = h('div', { 'aria-live': 'polite' });
  #warned = new WarningList();
  #turns = new Map();
  #isEdited = false; // the user has begun to choose another record

  constructor({ name, facts, params, signal }) {
    Object.assign(this, { name, facts, params, signal });
    this.#slider.addEventListener('input', () => (this.#number.value = this.#slider.value));
    for (const control of [this.#slider, this.#number]) {
      control.addEventListener('input', () => (this.#isEdited = true));
      control.addEventListener('change', () => {
        this.#isEdited = false;
        params.update({ before: control.value || undefined });
        this.draw();
      });
    }
    const tools = h(
      'div',
      { class: 'tools' },
      h('label', { for: 'symbol' }, 'Symbol ', this.symbol),
      h('label', {}, 'Before record ', this.#number),
      this.#time,
    );
    const panes = h('div', { class: 'market book' }, this.#book, h('div', {}, this.#requests, this.#life));
    this.parts = [tools, this.#slider, this.#warned.box, panes];
  }

  // turn ends the previous requests for a part of the screen, and returns the signal of the next. A slider moves
  // faster than books are made.
  #turn(part) {
    this.#turns.get(part)?.abort();
    this.#turns.set(part, new AbortController());
    return AbortSignal.any([this.signal, this.#turns.get(part).signal]);
  }

  #changeSymbol() {
    this.#turn(this.#life);
    this.#life.replaceChildren();
    this.params.update({ order: undefined });
    this.#clear();
    this.draw();
  }

  #clear() {
    this.#warned.clear();
    for (const part of [this.#book, this.#requests, this.#time]) part.replaceChildren();
  }

  // keepUp refreshes the screen until it is left. A book before a record changes only if records are dropped or lost.
  keepUp(known) {
    const { name, params, signal } = this;
    const changed = async ([facts], [earlier]) => {
      this.facts = facts;
      const { symbols, from } = await changesSince(earlier, facts, signal);
      if (hasRole(facts, 'sym')) await addSymbols(this.symbol, { name, facts, signal }, symbols);
      this.symbol.parentElement.hidden = this.symbol.length === 0;
      this.#slider.max = this.#number.max = facts.next_seq;
      if (!params.has('before') || from === -Infinity) await this.draw(true);
      if (params.has('order')) await this.follow(params.get('order'));
    };
    return watch([known], changed, this.#warned, signal);
  }

  // settle returns the record that the book ends before, and makes the controls and the address say so. A refresh
  // leaves a control alone while the user is changing it.
  async #settle(signal, options, isRefresh) {
    const asked = this.params.get('before');
    const wanted = Math.floor(parseFloat(asked));
    const needsFacts = !isRefresh && !(wanted <= Number(this.facts.next_seq)); // the stream may have grown
    if (needsFacts) this.facts = await get(streamPath(this.name), {}, signal, options);
    const max = Number(this.facts.next_seq);
    const min = Math.min(Number(this.facts.first_seq) + 1, max);
    const at = Number.isNaN(wanted) ? max : Math.min(Math.max(wanted, min), max);
    const isBeingChanged = isRefresh && this.#isEdited;
    for (const control of [this.#slider, this.#number]) Object.assign(control, { min, max });
    if (!isBeingChanged) this.#slider.value = this.#number.value = at;
    this.params.update({ before: Number.isNaN(wanted) ? undefined : at });
    const note = `There is no book before record ${asked}. This is the nearest, before record ${at}.`;
    this.#warned.set('range', { notes: wanted < min || wanted > max ? [note] : [] });
    return at;
  }

  // draw shows the book, or why it cannot. A refresh that fails keeps the previous book, and throws the error.
  async draw(isRefresh = false) {
    const signal = this.#turn(this.#book);
    // The previous book stays faintly for a moment, so that the screen does not jump with each step of the slider.
    const options = isRefresh ? {} : { onFailure: () => this.#clear() };
    if (!isRefresh) this.#book.ariaBusy = this.#requests.ariaBusy = true;
    this.params.update({ symbol: this.symbol.value || undefined });
    try {
      const selection = { to: await this.#settle(signal, options, isRefresh), where: this.symbol.value };
      await this.#drawAt(selection, signal, options);
    } catch (err) {
      if (signal.aborted) return;
      if (isRefresh) throw err;
      this.#clear();
      this.#book.replaceChildren(notice(messageOf(err), true));
    }
    this.#book.ariaBusy = this.#requests.ariaBusy = null;
  }

  async #drawAt(selection, signal, options) {
    const { name, facts } = this;
    const readBook = async (count, stop, more) => {
      const params = { ...selection, levels: count, partial: 1 };
      return lacking(await get(streamPath(name, 'book'), params, stop, more), lacksOrders);
    };
    const saveBook = async ({ cancelled, say }) => {
      const { rows, gaps, lacks } = await readBook(allLevels, AbortSignal.any([this.signal, cancelled]));
      const notes = noteColumns(rows);
      saveRows('Levels', [...levels, ...notes], rows.map((l) => levelCells(l, notes)), missingLines({ gaps, lacks }));
      say(...warnings({ gaps, lacks }));
    };
    const [b, r] = await Promise.all([
      readBook(depth, signal, options),
      get(streamPath(name, 'records'), { ...selection, last: before }, signal, options),
    ]);
    const source = { name, facts, signal: this.signal, selection };
    await redraw(this.#book, () => drawBook(this.#book, b.rows, saveBook), signal);
    await redraw(this.#requests, () => drawRequests(this.#requests, r.rows, source, (id) => this.follow(id)), signal);
    this.#warned.set('book', b);
    this.#warned.set('records', r);
    this.#time.textContent = full(r.rows.at(-1)?.ts);
  }

  // follow shows what happened to an order.
  async follow(order) {
    const signal = this.#turn(this.#life);
    const href = address(this.name, 'order', { id: order });
    const story = h('a', { href }, 'Its story, with the fills in other streams');
    const head = [h('h2', {}, `Order ${order}`), h('p', {}, story)];
    if (order !== this.params.get('order')) this.#life.replaceChildren(...head);
    this.params.update({ order });
    try {
      const path = streamPath(this.name, `orders/${encodeURIComponent(order)}`);
      const response = lacking(await getWholeOrPart(path, {}, signal), 'Events of this order may be among them.');
      const notes = noteColumns(response.rows);
      const amounts = (e) => [e.px, e.qty].map((n) => amountCell(e.event, n ?? ''));
      const cells = (e) => [timeCell(e.ts), e.event, ...amounts(e), e.seq, ...notes.map(() => e.note)];
      const rows = response.rows.map(cells);
      const [label, columns] = [`Order ${order}`, [...eventColumns, ...notes]];
      const events = table(label, columns, rows, '', () => saveRows(label, columns, rows, missingLines(response)));
      await redraw(this.#life, () => this.#life.replaceChildren(...head, ...warnings(response), events.box), signal);
    } catch (err) {
      if (!signal.aborted) this.#life.replaceChildren(...head, notice(messageOf(err), true));
    }
  }
}

// levelCells takes the result of noteColumns.
const levelCells = (l, notes) => [
  l.bid_orders,
  group(l.bid_qty ?? ''),
  h('span', { class: 'up' }, l.bid_px ?? ''),
  h('span', { class: 'down' }, l.ask_px ?? ''),
  group(l.ask_qty ?? ''),
  l.ask_orders,
  ...notes.map(() => l.note),
];

// drawBook shows the levels with bars for their quantities.
function drawBook(box, rows, save) {
  const most = Math.max(...rows.flatMap((l) => [Number(l.bid_qty ?? 0), Number(l.ask_qty ?? 0)]), 1);
  const notes = noteColumns(rows);
  const columns = [...levels, ...notes];
  const t = table('Levels, the best first', columns, [], '', save);
  for (const l of rows) {
    const line = row(columns, levelCells(l, notes));
    for (const [cell, qty, side] of [
      [1, l.bid_qty, 'left'],
      [4, l.ask_qty, 'right'],
    ]) {
      line.cells[cell].className += ` bar ${side}`;
      line.cells[cell].style.setProperty('--part', `${(Number(qty ?? 0) / most) * 100}%`);
    }
    t.body.append(line);
  }
  box.replaceChildren(rows.length ? t.box : notice('Nothing rests in this book.'));
  if (rows.length >= depth) box.append(partNote(`the best ${depth} levels`));
}

// drawRequests shows the journal's last records; an order's number shows its life.
function drawRequests(box, rows, source, follow) {
  const link = (r) =>
    h('button', { type: 'button', class: 'link', title: 'Show its life', onclick: () => follow(r.order) }, r.order);
  const kind = (r) => named('kind', r.kind);
  const columns = [
    { name: 'Time', key: 'ts', mono: true, cell: (r) => timeCell(r.ts) },
    { name: 'Price', num: true, cell: (r) => amountCell(kind(r), r.px) },
    { name: 'Quantity', num: true, cell: (r) => amountCell(kind(r), r.qty) },
    { name: 'Side', cell: (r) => named('side', r.side) },
    { name: 'Kind', cell: kind },
    { name: 'Order', num: true, cell: link },
    { name: 'Record', num: true, cell: (r) => r.seq },
  ];
  const label = 'Last records';
  const cell = (r, column) => column.cell(byRole(source.facts, r));
  const save = (download) => saveRecords({ ...source, label, columns, cell, newestFirst: true }, download);
  const lines = rows.toReversed().map((r) => columns.map((column) => cell(r, column)));
  box.replaceChildren(h('h2', {}, 'Last records before it'), table(label, columns, lines, 'short', save).box);
  if (rows.length >= before) box.append(partNote(`the last ${before} records`));
}
