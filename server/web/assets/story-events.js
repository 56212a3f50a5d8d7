// Joins the events of a story with its orders, whose states the server computes, and labels each with its party.

import { named } from './codes.js';
import { amount, averagePrice, decimalsOf, rounded, sum, written } from './decimal.js';
import { orderFieldsOf, rolesOf, sideOf } from './parties.js';
import { holdsSeqs, isAmendment, isExecution, mayHoldSeqs } from './story-source.js';

const isRequest = (e) => !isExecution(e) && !isAmendment(e);

// stated returns a symbol or an account, or '' for the code 0.
const stated = (value) => (value === '0' || value === 0 ? '' : String(value ?? ''));

// partyOf returns the symbol, side and account of an event, as the order sees them.
function partyOf(e, order) {
  const { facts, record } = e;
  const orderSide = named('side', order.request?.record.side);
  const namesIn = (field) => [
    ...(holdsSeqs(facts, field) ? [] : [order.id]),
    ...(mayHoldSeqs(facts, field) ? order.seqs : []),
  ];
  const roles = rolesOf(facts, record, namesIn);
  const parties = orderFieldsOf(facts).map(([, party]) => party);
  let role = roles[0];
  const isUnclear = parties.length > 0 && roles.length !== 1;
  if (isUnclear) role = parties.find((party) => sideOf(record, party) === orderSide) ?? 'maker';
  if (e.event === 'print') role = sideOf(record) === orderSide ? undefined : 'maker';
  const account = record[facts.parties?.[role]] ?? record.account;
  return { sym: stated(record.sym), side: sideOf(record, role), account: stated(account) };
}

// filledIn returns a party with its empty parts taken from another.
const filledIn = (party, other = {}) =>
  Object.fromEntries(Object.entries(party).map(([key, value]) => [key, value || (other[key] ?? '')]));

// addParties gives each of an order's events its party. A bust has that of its fill.
function addParties(events, id) {
  const order = { id, seqs: events.filter(isRequest).map((e) => e.seq) };
  const fills = new Map(); // by what an amendment names
  for (const e of events) {
    const amended = isAmendment(e) ? fills.get(e.ref ?? e.record.trade) : undefined;
    const own = partyOf(e, order);
    if (amended && e.event === 'correct') amended.netParty = filledIn({ ...own, side: '' }, amended.netParty);
    e.party = amended ? amended.netParty : filledIn(own, order.request?.party);
    if (isRequest(e)) order.request ??= e;
    if (isExecution(e)) e.netParty = e.party;
    if (!isRequest(e)) fills.set(e.exec ?? e.record.trade, amended ?? e);
  }
}

// addChanges gives each event what it adds to the filled quantity. For an amendment, only the server knows that. The
// change is null where the server leaves the total empty.
function addChanges(events) {
  events.forEach((e, at) => {
    const [filled, before] = [e.filled, at ? events[at - 1].filled : 0].map(amount);
    if (e.note) e.change = null;
    else if (isAmendment(e)) e.change = before === null ? null : filled - before;
    else e.change = isExecution(e) ? amount(e.qty) : 0n;
  });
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

function totalOf(fills) {
  if (fills.some((fill) => fill.qty === null)) return { filled: null, price: null };
  const isPriced = fills.every((fill) => fill.px !== null);
  return { filled: sum(fills.map((fill) => fill.qty)), price: isPriced ? averagePrice(fills) : null };
}

// orderOf returns an order's state with its events.
function orderOf(state, story, id) {
  const events = String(state.events).split(' ').map((at) => story.events[at]).filter(Boolean);
  addParties(events, id);
  let total = 0n;
  for (const e of events) {
    total = total === null || e.change === null ? null : total + e.change;
    e.total = total;
  }
  const notes = state.note?.split('; ') ?? [];
  const legs = legsOf(events);
  const party = (events.find(isRequest) ?? legs[0] ?? events[0])?.party;
  const [ordered, filled, open, average] = [state.qty, state.filled, state.open, state.avg_px].map(amount);
  const decimals = Math.max(6, decimalsOf(events.map((e) => written(amount(e.px) ?? 0n))));
  const order = { id: state.order, events, party, notes, ordered, legs: notes.includes('filled in legs') ? legs : [] };
  const isUndecided = total === null && !order.legs.length;
  if (isUndecided) return { ...order, status: 'unknown', filled: null, open: null };
  if (story.counted.length && !story.unreadable.length) {
    return { ...order, status: state.status, filled, open, price: average && rounded(average, decimals) };
  }
  // Other streams may have fills that the server was not given.
  return { ...order, filled: null, status: open === 0n ? state.status : 'unknown', open: open === 0n ? open : null };
}

// ordersOf returns the orders in a story. One that began after its events were read is left out.
export function ordersOf(story, id) {
  addChanges(story.events);
  return story.states.map((state) => orderOf(state, story, id)).filter((order) => order.events.length);
}
