// An order's story in the words of a support desk: the answer first, then what it leaves out, then the events.

import { address } from './address.js';
import { isUnstated, named } from './codes.js';
import { aligned, amount, grouped } from './decimal.js';
import { exact, h, noteColumns, saveRows, shownAs, table } from './dom.js';
import { warnings } from './form.js';
import { lacking, missingLines } from './missing.js';
import { ordersOf } from './story-events.js';
import { full } from './time.js';
import { forScreen } from './wording.js';

const idTitles = { order: 'Order', client: 'Client order', exec: 'ExecID', partition: 'Partition', seq: 'Record' };
const partyTitles = { sym: 'Symbol', side: 'Side', account: 'Account' };
// The server's notes on what this screen shows by itself: several orders with one ID.
const settledNotes = /orders have this id|count as one order|several symbols|venues have records with this id/;

const lacksEvents = 'Events of this order may be among them.';

const number = (text) => grouped(amount(text));

function inWords(e, status) {
  const quantity = number(e.qty) || 'an unknown quantity';
  const terms = Number(e.px) ? `${quantity} at ${number(e.px)}` : quantity;
  const fill = e.ref ? `Fill ${e.ref}` : 'A fill';
  const words = {
    new: `Accepted for ${terms}`,
    order: `Placed for ${terms}`,
    limit: `Placed for ${terms}`,
    'post-only': `Placed for ${terms}, post only`,
    ioc: `Placed for ${terms}, immediate or cancel`,
    fok: `Placed for ${terms}, fill or kill`,
    market: `Placed for ${number(e.qty)} at market`,
    pending: 'A request is pending',
    replace: e.prior ? `${e.prior} replaced by ${e.client}: ${terms}` : `Replaced: ${terms}`,
    fill: `Filled ${terms}`,
    execute: `Filled ${terms}`,
    print: `Filled ${terms}, hidden`,
    bust: `${fill} busted`,
    correct: `${fill} corrected to ${terms}`,
    reduce: `Reduced by ${number(e.qty)}`,
    cancel: 'Cancelled',
    reject: status === 'rejected' ? 'Rejected' : 'A request was rejected',
    expire: 'Expired or done for the day',
    status: 'Status report',
    memo: 'Status report, not counted as a fill',
  };
  return words[e.event] ?? `Other event (${e.event})`;
}

const partyInWords = ({ side, sym, account }) =>
  [side !== 'none' && side, sym, account && `for account ${account}`].filter(Boolean).join(' ');

// figure is a name with its amount, which no line break separates.
const figure = (name, n) => [' · ', h('span', {}, `${name} `, h('strong', {}, n === null ? 'unknown' : grouped(n)))];

function fillFigures({ filled, price }, story) {
  const isUnpriced = story.notes.some((note) => note.includes('without a price'));
  return filled ? figure('average price', isUnpriced ? null : price) : [];
}

function statusInWords({ status, filled, notes }) {
  if (notes.includes('overfilled')) return 'Overfilled';
  if (filled && ['cancelled', 'rejected', 'expired'].includes(status)) return `Partly filled, then ${status}`;
  return { partial: 'Partly filled', unknown: 'Status unknown' }[status] ?? status[0].toUpperCase() + status.slice(1);
}

// twin is the number of another order that may be a part of this one, or 0.
function answer(order, story, twin) {
  let status = statusInWords(order);
  if (story.gaps.length) status += ', as far as the records remain';
  if (twin) status += `, unless order ${twin} is the same order`;
  const inLegs = order.legs.length > 0;
  const line = h(
    'p',
    { class: 'answer' },
    h('strong', { class: 'status' }, inLegs && order.open === null ? 'Filled in legs' : status),
    figure('ordered', order.ordered),
    !inLegs && figure('filled', order.filled),
    figure('open', order.open),
    fillFigures(order, story),
  );
  const leg = (l) =>
    h('p', { class: 'answer leg' }, partyInWords(l.party), figure('filled', l.filled), fillFigures(l, story));
  return [line, h('p', { class: 'party' }, partyInWords(order.party)), ...order.legs.map(leg)];
}

const namesake = 'same ID as another order';
const noteTexts = {
  'start missing': 'The start of this order is missing, so the story is not complete.',
  'some fills missing': 'Some fills are missing, so the filled quantity is the one that the broker states.',
  'CumQty not amended': 'The broker still counts a busted or corrected quantity, or a fill of that size is missing.',
  'filled in legs': 'The fills differ from the order in symbol or side, so each has its own total.',
  'reopened by amendment':
    'A bust or correction has reduced the fills. Ask the broker whether that quantity is working again.',
};
const toldElsewhere = [namesake, 'overfilled', 'fills missing', 'records dropped', 'price missing'];

// doubts says what the answer for one order cannot tell.
function doubts(order) {
  const notes = order.notes.filter((note) => !toldElsewhere.includes(note));
  return notes.map((note) => h('p', { class: 'warn' }, noteTexts[note] ?? `Note: ${note}.`));
}

// sources says which fills count, and what is missing.
function sources(name, story) {
  const { counted, uncounted, unreadable, successor, notes } = story;
  const lines = [];
  if (uncounted.length) lines.push(`Fills with this ID in ${uncounted.join(', ')} are not counted here.`);
  if (unreadable.length) lines.push(`Fills may be missing: those in ${unreadable.join(', ')} could not be matched.`);
  if (!lines.length && !counted.length) lines.push('The fills are missing: no stream that you can read has any.');
  const kept = notes.filter((note) => !settledNotes.test(note));
  const link = successor && h('a', { href: address(name, 'order', { id: successor }) }, successor);
  return [
    link && h('p', {}, 'It continues as order ', link, '.'),
    ...warnings({ ...lacking(story, lacksEvents), notes: [...lines, ...kept] }),
    counted.length > 0 && h('p', { class: 'faint' }, `Streams whose fills count: ${counted.join(', ')}`),
  ];
}

function eventTable({ events, filled, status }, story) {
  const ids = Object.keys(idTitles).filter((key) => key in events[0]);
  const parts = Object.keys(partyTitles).filter((key) => events.some((e) => e.party[key]));
  const happened = (e) =>
    h('span', { class: ['bust', 'correct', 'reject'].includes(e.event) && 'down' }, inWords(e, status));
  const price = aligned(events.map((e) => e.record.px)); // a record has the decimals of its symbol
  const amounts = (key, write) => (e) => shownAs(number(e[key]), isUnstated(e.event, e[key]) ? null : write(e[key]));
  const columns = [
    { name: 'Time', mono: true, kind: 'whole', cell: (e) => exact(e.ts, full(e.ts)) },
    { name: 'What happened', kind: 'whole', cell: happened },
    { name: 'Price', num: true, cell: amounts('px', price) },
    { name: 'Quantity', num: true, cell: amounts('qty', number) },
    ...(filled === null ? [] : [{ name: 'Filled so far', num: true, cell: (e) => grouped(e.total) }]),
    ...parts.map((key) => ({ name: partyTitles[key], cell: (e) => e.party[key] })),
    ...ids.map((key) => ({ name: idTitles[key], mono: true, cell: (e) => e[key] })),
    ...noteColumns(events).map((column) => ({ ...column, cell: (e) => e.note && forScreen(e.note) })),
  ];
  const rows = events.map((e) => columns.map((column) => column.cell(e)));
  const save = () => saveRows('Order', columns, rows, missingLines(lacking(story, lacksEvents)));
  return table('Order', columns, rows, 'story cards', save).box;
}

function twinOf(orders, at) {
  const isTwin = (other, i) => i !== at && other.id === orders[at].id && other.notes.includes(namesake);
  return orders[at].notes.includes(namesake) ? orders.findIndex(isTwin) + 1 : 0;
}

// tell returns the parts that show a story of the stream name.
export function tell(name, story, id) {
  const orders = ordersOf(story, id);
  const several = orders.length > 1;
  const parts = orders.flatMap((order, at) => [
    several && h('h2', {}, `Order ${at + 1} of ${orders.length} with this ID`),
    ...answer(order, story, twinOf(orders, at)),
    ...doubts(order),
    ...sources(name, at === orders.length - 1 ? story : { ...story, successor: undefined }),
    eventTable(order, story),
  ]);
  return parts.filter(Boolean);
}

// tellKept returns the parts that show a row of readKept. Such an order has its figures, but not its first events.
export function tellKept(state) {
  const [ordered, filled, open, price] = [state.qty, state.filled, state.open, state.avg_px].map(amount);
  const notes = state.note?.split('; ') ?? [];
  const party = { side: named('side', state.side), sym: state.sym, account: state.account };
  const order = { status: state.status, ordered, filled, open, price, notes, party, legs: [] };
  const terms = state.px ? ` at the price ${number(state.px)}` : '';
  const source = `Order ${state.order} was entered at ${full(state.entry_ts)}${terms}, and that record is missing.`;
  return [
    ...answer(order, { gaps: [], notes: [] }, 0),
    ...doubts(order),
    h('p', { class: 'warn' }, `${source} These figures continue the state that the stream has kept.`),
  ];
}
