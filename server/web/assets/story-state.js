// What the events of a story add up to: which orders they are, and how much of each is ordered, filled and open.

import { named } from './codes.js';
import { amount, averagePrice, sum } from './decimal.js';
import { orderFields, rolesOf, sideOf } from './parties.js';
import { isAmendment, isExecution } from './story-source.js';

const immediate = ['ioc', 'fok', 'market']; // nothing of these rests
const entries = ['new', 'order', 'limit', 'post-only', ...immediate];
const endings = new Map([['cancel', 'Cancelled'], ['reject', 'Rejected'], ['expire', 'Expired']]);
const understood = [...entries, ...endings.keys(), 'replace', 'reduce', 'pending', 'memo'];

const isRequest = (e) => !isExecution(e) && !isAmendment(e);

// A venue's feed can begin an order with the replacement of another.
const isRenumbered = (e) => e.event === 'replace' && !('exec' in e) && Number(e.record.prior) > 0;

// stated returns a symbol or an account, or '' for the code 0.
const stated = (value) => (value === '0' || value === 0 ? '' : String(value ?? ''));

// begins reports whether an event belongs to another order than those before it, because the ID was used again.
function begins(e, order) {
  const last = order.lastReport;
  const differs = (field) => field in e.record && field in last.record && e.record[field] !== last.record[field];
  if (e.event === 'fill' || isAmendment(e)) return false;
  if (differs('session') || differs('venue')) return true;
  const isEntry = entries.includes(e.event);
  if (!('exec' in e)) return isEntry && order.events.some((earlier) => entries.includes(earlier.event));
  if (e.prior) return false;
  const hasOtherID = Boolean(e.order && last.order) && e.order !== last.order;
  if (differs('day')) return hasOtherID || isEntry || ['pending', 'reject'].includes(e.event);
  return isEntry && hasOtherID && order.events.some((earlier) => earlier.event === 'new');
}

// partyOf returns the symbol, side and account of an event, as the order sees them. ids are the order's.
function partyOf(e, order, ids) {
  const { record } = e;
  const orderSide = named('side', order.request?.record.side);
  const roles = rolesOf(record, ids);
  const isMatch = Object.values(orderFields).flat().some((field) => field in record);
  let role = roles[0];
  if (isMatch && roles.length !== 1) role = sideOf(record) === orderSide ? 'taker' : 'maker';
  if (e.event === 'print') role = sideOf(record) === orderSide ? undefined : 'maker';
  const account = record[`${role}_acct`] ?? record.account;
  return { sym: stated(record.sym), side: sideOf(record, role), account: stated(account) };
}

// filledIn returns a party with its empty parts taken from another.
const filledIn = (party, other = {}) =>
  Object.fromEntries(Object.entries(party).map(([key, value]) => [key, value || (other[key] ?? '')]));

// split divides events into orders, and gives each event its party. A bust can come days later, and joins its fill.
function split(events, id) {
  const ids = new Set([id, ...events.filter(isRequest).map((e) => e.seq)]); // a match can name either
  const orders = [];
  const fills = new Map(); // by what an amendment names
  for (const e of events) {
    const amended = isAmendment(e) ? fills.get(e.ref ?? e.record.trade) : undefined;
    if (!orders.length || begins(e, orders.at(-1))) orders.push({ events: [], lastReport: e });
    const order = amended?.order ?? orders.at(-1);
    const own = partyOf(e, order, ids);
    if (amended && e.event === 'correct') amended.fill.netParty = filledIn({ ...own, side: '' }, amended.fill.netParty);
    e.party = amended ? amended.fill.netParty : filledIn(own, order.request?.party);
    if (isRequest(e)) order.request ??= e;
    if (isExecution(e)) e.netParty = e.party;
    if (!isRequest(e)) fills.set(e.exec ?? e.record.trade, amended ?? { order, fill: e });
    if (e.event !== 'fill' && !isAmendment(e)) order.lastReport = e;
    order.events.push(e);
  }
  return orders.map((order) => order.events);
}

// addChanges gives each event what it adds to the filled quantity. For an amendment, only the server knows that.
function addChanges(events) {
  events.forEach((e, at) => {
    if (isAmendment(e)) e.change = amount(e.filled) - amount(events[at - 1]?.filled ?? 0);
    else e.change = isExecution(e) ? amount(e.qty) : 0n;
  });
}

// follow goes through the events of one order. It gives each its total, and returns the ordered quantity or null,
// and the event that ended the order.
function follow(events) {
  const state = { ordered: null, filled: 0n, ending: null, entry: null };
  for (const e of events) {
    const quantity = amount(e.qty) || null;
    const isReport = 'exec' in e; // which has the order's whole quantity, where a request has what remains
    const refusesRequest = e.event === 'reject' && state.entry && (e.prior || e.client !== state.entry.client);
    if (entries.includes(e.event) || e.event === 'replace') {
      const before = e.event === 'replace' && !isReport ? state.filled : 0n;
      Object.assign(state, { ordered: quantity ? before + quantity : state.ordered, entry: e, ending: null });
    } else if (e.event === 'reduce' && state.ordered !== null) {
      state.ordered -= quantity ?? 0n;
    } else if (refusesRequest) {
      e.refusesRequest = true;
    } else if (endings.has(e.event)) {
      state.ending = e;
    } else if (isExecution(e) && state.ending?.event === 'expire' && e.record.day !== state.ending.record.day) {
      state.ending = null; // it was only done for the day
    }
    if (isReport && isRequest(e) && e.event !== 'memo') state.ordered ??= quantity;
    state.filled += e.change;
    e.total = state.filled;
  }
  return state;
}

// legsOf returns the net fills of an order by symbol, side and account.
function legsOf(events) {
  const legs = new Map();
  for (const e of events.filter(isExecution)) {
    const key = JSON.stringify(e.netParty);
    if (!legs.has(key)) legs.set(key, { party: e.netParty, fills: [] });
    if (e.net) legs.get(key).fills.push({ px: amount(e.net.px), qty: amount(e.net.qty) });
  }
  return [...legs.values()].map((leg) => ({ ...leg, ...totalOf(leg.fills) }));
}

const totalOf = (fills) => ({ filled: sum(fills.map((fill) => fill.qty)), price: averagePrice(fills) });

// statusOf returns the status and the open quantity. filled is null if it is unknown.
function statusOf({ ordered, ending, entry }, filled, events, successor) {
  const isUnderstood = events.every((e) => !isRequest(e) || understood.includes(e.event));
  if (filled !== null && ordered > 0n && filled >= ordered) return [filled > ordered ? 'Overfilled' : 'Filled', 0n];
  const afterFills = (status) => (filled ? `Partly filled, then ${status.toLowerCase()}` : status);
  if (ending) return [afterFills(endings.get(ending.event)), 0n];
  if (successor) return [afterFills('Replaced'), 0n];
  if (ordered === 0n) return ['Cancelled', 0n];
  if (filled === null || ordered === null || !isUnderstood) return ['Status unknown', null];
  if (immediate.includes(entry?.event)) return [afterFills('Cancelled'), 0n];
  if (filled) return ['Partly filled', ordered - filled];
  return [entry ? 'Open' : 'Pending', ordered];
}

// mayContinue reports whether the later of two orders may be the rest of the earlier one, in another session or on
// another day. That needs an earlier one that has not ended, and a later one that was not accepted by itself.
export function mayContinue(earlier, later) {
  if (earlier.open === 0n || later.events.some((e) => entries.includes(e.event))) return false;
  const agrees = (a, b) => !a || !b || a === b;
  const hasSameParty = Object.keys(earlier.party).every((key) => agrees(earlier.party[key], later.party[key]));
  return hasSameParty && agrees(earlier.events.at(-1).order, later.events[0].order);
}

// ordersOf returns the orders in a story. The quantities of one that has other symbols or sides among its fills, as
// a spread has, do not add up: then only its legs have a filled quantity and a price.
export function ordersOf({ events, counted, unreadable, successor }, id) {
  addChanges(events);
  const knowsFills = counted.length > 0 && !unreadable.length;
  return split(events, id).map((own, at, all) => {
    const state = follow(own);
    const legs = legsOf(own);
    const { party } = own.find(isRequest) ?? { party: legs[0]?.party ?? own[0].party };
    const hasLegs = legs.some((leg) => leg.party.sym !== party.sym || leg.party.side !== party.side);
    const total = knowsFills && !hasLegs ? totalOf(legs.flatMap((leg) => leg.fills)) : { filled: null, price: null };
    const [status, open] = statusOf(state, total.filled, own, at === all.length - 1 && successor);
    const hasStart = [...entries, 'pending', 'reject'].includes(own[0].event) || isRenumbered(own[0]);
    const { ordered } = state;
    return { events: own, party, legs: hasLegs ? legs : [], hasStart, ordered, ...total, status, open };
  });
}
