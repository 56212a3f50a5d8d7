// The order book at any number of the journal, and the life of an order.

import { get, streamPath } from './api.js';
import { named } from './codes.js';
import { address, appendCommand, empty, group, h, notice, row, table } from './dom.js';
import { warnings, WarningList } from './form.js';
import { listSymbols } from './symbols.js';
import { full, timeCell } from './time.js';

const before = 30; // records shown before the number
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
        response.rows.map((e) => [timeCell(e.ts), e.event, e.px, e.qty, e.seq]),
      ).box,
    );
  };
  const failed = (err) => life.replaceChildren(notice(err.message, true));

  let latest = 0; // a slider moves faster than books are made: the last one counts
  const draw = async () => {
    const turn = ++latest;
    const at = Number(slider.value);
    try {
      const [b, r] = await Promise.all([
        get(streamPath(name, 'book'), { at, levels: 15, where: symbol.value, partial: 1 }, signal),
        get(streamPath(name, 'records'), { to: at, last: before, where: symbol.value }, signal),
      ]);
      if (turn !== latest) return;
      drawBook(book, b.rows);
      const lacking = b.gaps.length ? ['The book lacks the orders of the missing records.'] : [];
      warned.set('book', { gaps: b.gaps, notes: [...lacking, ...b.notes] });
      warned.set('records', r);
      const newest = r.rows.at(-1);
      time.textContent = newest ? full(newest.ts) : '';
      drawRequests(requests, r.rows, (order) => follow(order).catch(failed));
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

// drawBook shows the levels with bars for their quantities.
function drawBook(box, rows) {
  const most = Math.max(...rows.flatMap((l) => [Number(l.bid_qty ?? 0), Number(l.ask_qty ?? 0)]), 1);
  const t = table('Levels, the best first', levels, []);
  for (const l of rows) {
    const line = row(levels, [
      l.bid_orders,
      group(l.bid_qty ?? ''),
      h('span', { class: 'up' }, l.bid_px ?? ''),
      h('span', { class: 'down' }, l.ask_px ?? ''),
      group(l.ask_qty ?? ''),
      l.ask_orders,
    ]);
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
}

// drawRequests shows the journal's last records; an order's number shows its life.
function drawRequests(box, rows, follow) {
  const columns = [
    { name: 'Time', mono: true },
    { name: 'Price', num: true },
    { name: 'Quantity', num: true },
    { name: 'Side' },
    { name: 'Kind' },
    { name: 'Order', num: true },
    { name: 'Record', num: true },
  ];
  box.replaceChildren(
    h('h2', {}, 'Last records before it'),
    table(
      'Last records',
      columns,
      rows
        .toReversed()
        .map((r) => [
          timeCell(r.ts),
          r.px,
          r.qty,
          named('side', r.side),
          named('kind', r.kind),
          h(
            'button',
            { type: 'button', class: 'link', title: 'Show its life', onclick: () => follow(r.order) },
            String(r.order),
          ),
          r.seq,
        ]),
      'short',
    ).box,
  );
}
