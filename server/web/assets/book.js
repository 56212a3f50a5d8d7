// The order book at any number of the journal, and the life of an order.

import { get, streamPath } from './api.js';
import { named } from './codes.js';
import { address, appendCommand, empty, group, h, notice, partNote, row, saveRows, table } from './dom.js';
import { warnings, WarningList } from './form.js';
import { saveRecords } from './record-file.js';
import { amountCell } from './records.js';
import { byRole } from './roles.js';
import { listSymbols } from './symbols.js';
import { full, timeCell } from './time.js';

const before = 30; // records shown before the number
const depth = 15; // levels shown
const allLevels = 2 ** 31 - 1; // in HTTP, 0 stands for the default
const levels = [
  { name: 'Orders', num: true, kind: 'fine' },
  { name: 'Quantity', num: true },
  { name: 'Bid', num: true },
  { name: 'Ask', num: true },
  { name: 'Quantity', num: true },
  { name: 'Orders', num: true, kind: 'fine' },
];

export async function show(main, { name, facts, signal }) {
  if (!facts.records) {
    main.replaceChildren(
      h('h1', {}, 'Book'),
      empty('This journal has no orders yet:', appendCommand(name, facts, 'orders.csv')),
    );
    return;
  }
  const [first, end] = [Number(facts.first_seq) + 1, Number(facts.next_seq)];
  const slider = h('input', {
    type: 'range',
    min: first,
    max: end,
    value: end,
    id: 'at',
    'aria-label': 'Before record',
  });
  const number = h('input', {
    type: 'number',
    min: first,
    max: end,
    value: end,
    'aria-label': 'Record number',
  });
  const symbol = h('select', { id: 'symbol' });
  const time = h('span', { class: 'mono', role: 'status' });
  const book = h('div', { class: 'depth' });
  const warned = new WarningList();
  const requests = h('div');
  const life = h('div', { 'aria-live': 'polite' });
  main.replaceChildren(
    h('h1', {}, 'Order book'),
    h(
      'div',
      { class: 'tools' },
      h('label', { for: 'symbol' }, 'Symbol ', symbol),
      h('label', {}, 'Before record ', number),
      time,
    ),
    slider,
    warned.box,
    h('div', { class: 'market book' }, book, h('div', {}, requests, life)),
  );

  await listSymbols(symbol, { name, facts, signal }).catch(() => {}); // the stream may have no symbols
  symbol.parentElement.hidden = symbol.length === 0;

  // follow shows what happened to an order.
  const follow = async (order) => {
    const response = await get(streamPath(name, `orders/${encodeURIComponent(order)}`), { partial: 1 }, signal);
    const columns = [
      { name: 'Time', mono: true },
      { name: 'Event' },
      { name: 'Price', num: true },
      { name: 'Quantity', num: true },
      { name: 'Record', num: true },
    ];
    life.replaceChildren(
      h('h2', {}, `Order ${order}`),
      h('p', {}, h('a', { href: address(name, 'order', { id: order }) }, 'Its story, with the fills in other streams')),
      ...warnings(response),
      table(
        `Order ${order}`,
        columns,
        response.rows.map((e) => [timeCell(e.ts), e.event, ...[e.px, e.qty].map((n) => amountCell(e.event, n)), e.seq]),
      ).box,
    );
  };
  const failed = (err) => life.replaceChildren(notice(err.message, true));

  let latest = 0; // a slider moves faster than books are made: the last one counts
  const draw = async () => {
    const turn = ++latest;
    const at = Number(slider.value);
    const where = symbol.value;
    const selection = { to: at, where };
    const readBook = (count, stop) => get(streamPath(name, 'book'), { to: at, levels: count, where, partial: 1 }, stop);
    const saveBook = async ({ cancelled, say }) => {
      const all = await readBook(allLevels, AbortSignal.any([signal, cancelled]));
      saveRows('Levels', levels, all.rows.map(levelCells));
      say(...warnings({ gaps: all.gaps }));
    };
    try {
      const [b, r] = await Promise.all([
        readBook(depth, signal),
        get(streamPath(name, 'records'), { ...selection, last: before }, signal),
      ]);
      if (turn !== latest) return;
      drawBook(book, b.rows, saveBook);
      const lacking = b.gaps.length ? ['The book lacks the orders of the missing records.'] : [];
      warned.set('book', { gaps: b.gaps, notes: [...lacking, ...b.notes] });
      warned.set('records', r);
      const newest = r.rows.at(-1);
      time.textContent = newest ? full(newest.ts) : '';
      drawRequests(requests, r.rows, { name, facts, signal, selection }, (order) => follow(order).catch(failed));
    } catch (err) {
      if (turn !== latest || signal.aborted) return;
      warned.clear();
      book.replaceChildren(notice(err.message, true));
    }
  };
  slider.addEventListener('input', () => {
    number.value = slider.value;
  });
  slider.addEventListener('change', draw);
  number.addEventListener('change', () => {
    slider.value = number.value;
    draw();
  });
  symbol.addEventListener('change', draw);
  await draw();
}

const levelCells = (l) => [
  l.bid_orders,
  group(l.bid_qty ?? ''),
  h('span', { class: 'up' }, l.bid_px ?? ''),
  h('span', { class: 'down' }, l.ask_px ?? ''),
  group(l.ask_qty ?? ''),
  l.ask_orders,
];

// drawBook shows the levels with bars for their quantities.
function drawBook(box, rows, save) {
  const most = Math.max(...rows.flatMap((l) => [Number(l.bid_qty ?? 0), Number(l.ask_qty ?? 0)]), 1);
  const t = table('Levels, the best first', levels, [], '', save);
  for (const l of rows) {
    const line = row(levels, levelCells(l));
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
