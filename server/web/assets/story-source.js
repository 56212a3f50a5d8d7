// Reading an order's story. The server follows replacements and amendments. This file finds the stream that has the
// fills, and joins each event with its record, which has the symbol, the side and the account.

import { get, getWholeOrPart, streamPath } from './api.js';
import { isID, literal } from './codes.js';
import { orderFieldsOf } from './parties.js';
import { byRole, codesOf, fieldFor, holdsExecutions, holdsOf, roleOf } from './roles.js';

const seqsMax = 500; // in one request

const has = (stream, name) => stream.fields.some((f) => f.name === fieldFor(stream.facts, name));

// holdsOrders tells a stream of orders from one of fills.
export const holdsOrders = (stream) =>
  has(stream, 'order') && ['orders', 'events'].includes(holdsOf(stream.facts).what);

// fillFieldsOf returns the fields in which a stream of fills names orders. Another stream has none.
export function fillFieldsOf(stream) {
  const holdsFills = holdsExecutions(stream.facts) || !holdsOrders(stream);
  if (!holdsFills || !has(stream, 'px') || !has(stream, 'qty')) return [];
  const ofMatches = orderFieldsOf(stream.facts).map(([field]) => field);
  const ofOrders = [...new Set([fieldFor(stream.facts, 'order'), 'order_id'])];
  return ofMatches.length ? ofMatches : ofOrders.filter((name) => has(stream, name));
}

// joinedWith returns the parameters that join a stream of orders with one of fills. They name the fields only if the
// server would not find them, because the state that a stream keeps serves only the parameters of its own query.
export function joinedWith(ordersFacts, fills) {
  const orderField = (facts) => facts.schema.fields?.find((f) => f.name === fieldFor(facts, 'order'));
  const [ours, theirs] = [ordersFacts, fills.facts].map(orderField);
  const fields = fillFieldsOf(fills).join();
  const hasLikeField = fields === theirs?.name && theirs.kind === ours?.kind && !holdsExecutions(fills.facts);
  const areKnown = orderFieldsOf(fills.facts).length > 0 || hasLikeField;
  return { fills: fills.name, fill_field: areKnown ? '' : fields };
}

// holdsSeqs reports whether a stream states that a field names orders by the sequence numbers of their records.
export const holdsSeqs = (facts, field) => ['taker_seq', 'maker_seq'].includes(roleOf(facts, field));

// mayHoldSeqs is holdsSeqs that is also true where the shape fill leaves that open.
export function mayHoldSeqs(facts, field) {
  const isOpen = ['taker', 'maker'].includes(field) && roleOf(facts, field) === field;
  return holdsSeqs(facts, field) || (isOpen && orderFieldsOf(facts).some(([name]) => name === field));
}

export const isExecution = (e) => ['fill', 'execute', 'print'].includes(e.event);

export const isAmendment = (e) => ['bust', 'correct'].includes(e.event);

const placeOf = (e) => `${e.partition ?? ''}/${e.seq}`;

// addRecords gives each of a stream's events its record, and the facts of that stream.
async function addRecords({ name, facts, signal }, events) {
  const seqs = [...new Set(events.map((e) => e.seq))];
  const records = new Map();
  for (let at = 0; at < seqs.length; at += seqsMax) {
    const where = `seq in [${seqs.slice(at, at + seqsMax)}]`;
    const { rows } = await get(streamPath(name, 'records'), { where, amendments: 'ignore', limit: 2 ** 31 }, signal);
    for (const record of rows) records.set(placeOf(record), record).set(placeOf({ seq: record.seq }), record);
  }
  for (const e of events) Object.assign(e, { facts, record: byRole(facts, records.get(placeOf(e)) ?? {}) });
}

// read returns the story in a stream of orders, and perhaps one of fills. Each event that is a fill has net, which
// is what its busts and corrections have left of it.
async function read(orders, fills, id) {
  const path = streamPath(orders.name, `orders/${encodeURIComponent(id)}`);
  const params = { exec: holdsExecutions(orders.facts) ? 1 : '' };
  if (fills) Object.assign(params, joinedWith(orders.facts, fills));
  const { rows: events, gaps, notes } = await getWholeOrPart(path, { ...params, history: 1 }, orders.signal);
  for (const gap of gaps) gap.stream = gap.of_fills ? fills.name : orders.name;
  const isOfFills = (e) => Boolean(fills) && (e.event === 'fill' || isAmendment(e));
  await addRecords(orders, events.filter((e) => !isOfFills(e)));
  if (fills) await addRecords(fills, events.filter(isOfFills));

  const netEvents = events.some(isAmendment) ? (await getWholeOrPart(path, params, orders.signal)).rows : events;
  const isAllBusted = netEvents.some(isAmendment); // the server then repeats the history
  const net = new Map(netEvents.filter((e) => isExecution(e) && !isAllBusted).map((e) => [placeOf(e), e]));
  for (const e of events.filter(isExecution)) e.net = net.get(placeOf(e));
  return { events, gaps, notes, readStates: () => getWholeOrPart(path, { ...params, state: 1 }, orders.signal) };
}

// hasOwnFills reports whether a story has a fill of one of the order's symbols. An unrelated stream can have the ID.
function hasOwnFills({ events }) {
  const symbols = new Set(events.filter((e) => e.event !== 'fill').map((e) => e.record.sym));
  const fits = (sym) => sym === undefined || symbols.has(undefined) || symbols.has(sym);
  return events.some((e) => e.event === 'fill' && fits(e.record.sym));
}

// isJoinable reports whether the server can join two streams. It matches an ID only with an ID of the same kind.
function isJoinable(orders, fills) {
  const kindOf = (stream, name) => {
    const field = stream.fields.find((f) => f.name === name);
    return isID(field) ? field.kind : 'number';
  };
  const kind = kindOf(orders, fieldFor(orders.facts, 'order'));
  return fillFieldsOf(fills).every((name) => holdsSeqs(fills.facts, name) || kindOf(fills, name) === kind);
}

// namesAny reports whether a stream has a fill of one of some orders.
async function namesAny(fills, ids) {
  const fields = fillFieldsOf(fills).filter((field) => !holdsSeqs(fills.facts, field));
  if (!fields.length) return false;
  const named = fields.map((field) => `${field} in [${ids.map(literal)}]`).join(' || ');
  const onlyFills = holdsOf(fills.facts).fills;
  const where = onlyFills ? `(${named}) && ${onlyFills}` : named;
  try {
    return (await get(streamPath(fills.name, 'records'), { where, limit: 1 }, fills.signal)).rows.length > 0;
  } catch (err) {
    if (err.status !== 400) throw err;
    return false; // its fields cannot hold these IDs
  }
}

// namesInFills returns the values by which a stream's fills name the orders with an ID: the sequence numbers of their
// records, or the ID itself. The server decides which. The list is empty if no stream of orders has such fills.
export async function namesInFills(fills, others, id) {
  const names = new Set();
  for (const orders of others.filter((s) => s.name !== fills.name && holdsOrders(s) && isJoinable(s, fills))) {
    const story = await read(orders, fills, id).catch((err) => (err.status === 400 ? null : Promise.reject(err)));
    if (!story || !hasOwnFills(story)) continue;
    const idFields = fillFieldsOf(fills).filter((field) => !holdsSeqs(fills.facts, field));
    const hasID = (e) => idFields.some((field) => String(e.record[field]) === id);
    if (story.events.filter((e) => e.event === 'fill').every(hasID)) names.add(id);
    else for (const e of story.events.filter((event) => event.facts === orders.facts)) names.add(e.seq);
  }
  return [...names];
}

// lacksEntry reports whether the record with which an open order began is missing.
async function lacksEntry({ name, facts, signal }, state) {
  const where = `${fieldFor(facts, 'order')} == ${literal(state.order)}`;
  const params = { where, since: state.entry_ts, limit: 1, amendments: 'ignore' };
  const { rows, gaps } = await get(streamPath(name, 'records'), params, signal);
  return gaps.length > 0 && rows[0]?.ts !== state.entry_ts;
}

// readOpen returns the open orders that match a condition. After a drop they come from the state that their stream
// keeps. That state belongs to one stream of fills or to none, and the server refuses any other.
async function readOpen({ name, facts, signal }, allStreams, where) {
  const others = allStreams.filter((s) => s.name !== name && fillFieldsOf(s).length);
  for (const joined of [...others.map((fills) => joinedWith(facts, fills)), {}]) {
    try {
      return (await get(streamPath(name, 'orders'), { ...joined, open: 1, where }, signal)).rows;
    } catch (err) {
      if (!err.status || err.status >= 500 || signal.aborted) throw err;
    }
  }
  return [];
}

// readKept returns the newest open orders that match a condition and began in missing records, at most count of them.
export async function readKept(orders, allStreams, where, count) {
  if (!orders.facts.dropped_until) return []; // no state is in use, so the query would only cost time
  const kept = [];
  for (const state of (await readOpen(orders, allStreams, where)).toReversed()) {
    if (await lacksEntry(orders, state)) kept.unshift(state);
    if (kept.length === count) break;
  }
  return kept;
}

// withFills looks for the fills in the other streams. Two of them often have the same fills, so only one counts.
async function withFills(orders, others, id, alone) {
  const candidates = others.filter((s) => s.name !== orders.name && fillFieldsOf(s).length);
  const found = [];
  const searched = [];
  const unreadable = others.filter((s) => s.error).map((s) => s.name);
  for (const fills of candidates) {
    try {
      if (!isJoinable(orders, fills)) {
        if (await namesAny(fills, [id])) unreadable.push(fills.name);
        continue;
      }
      const story = await read(orders, fills, id);
      const isFound = hasOwnFills(story);
      const hasOtherFills = !isFound && story.events.some((e) => e.event === 'fill');
      if (isFound) found.push({ ...story, counted: [fills.name] });
      else if (hasOtherFills) unreadable.push(fills.name);
      else searched.push({ name: fills.name, ...story });
    } catch (err) {
      if (!err.status || orders.signal.aborted) throw err;
      unreadable.push(fills.name);
    }
  }
  const filled = (story) => Number(story.events.at(-1).filled);
  found.sort((x, y) => filled(y) - filled(x));
  if (found.length) return { ...found[0], uncounted: found.slice(1).flatMap((story) => story.counted) };
  const counted = [...(has(orders, 'trade') ? [orders.name] : []), ...searched.map((s) => s.name)];
  const { readStates } = searched[0] ?? alone;
  return { ...alone, readStates, gaps: [...alone.gaps, ...searched.flatMap((s) => s.gaps)], counted, unreadable };
}

// withNamesakes names the other streams with fills of an order of executions, which the server cannot merge with its
// own. Without own fills, the filled quantity is then unknown.
async function withNamesakes(orders, others, story) {
  const ids = [...new Set(story.events.map((e) => e.order).filter(Boolean))];
  const uncounted = [];
  for (const fills of others.filter((s) => ids.length && s.name !== orders.name && fillFieldsOf(s).length)) {
    try {
      if (await namesAny(fills, ids)) uncounted.push(fills.name);
    } catch (err) {
      if (!err.status || orders.signal.aborted) throw err;
      story.notes.push(`${fills.name} could not be searched for more fills.`);
    }
  }
  const isElsewhere = uncounted.length && !story.events.some(isExecution);
  return { ...story, uncounted, counted: isElsewhere ? [] : [orders.name] };
}

// successorOf returns the new ID that a venue has given an order in a replacement. Only executions are followed there.
async function successorOf(orders, id) {
  if (holdsExecutions(orders.facts) || !has(orders, 'prior') || !has(orders, 'kind')) return undefined;
  const [prior, order, kind] = ['prior', 'order', 'kind'].map((role) => fieldFor(orders.facts, role));
  const where = `${kind} == "replace" && ${prior} == ${literal(id)} && ${order} != ${literal(id)}`;
  const params = { where, limit: 1, amendments: 'ignore' };
  const { rows } = await get(streamPath(orders.name, 'records'), params, orders.signal);
  return rows[0]?.[order];
}

// readStory returns null if a stream of orders has no story for the ID. allStreams are the streams that may have
// the fills. Of those, the result names the counted, the uncounted that have fills too, and the unreadable.
export async function readStory(orders, allStreams, id) {
  const alone = await read(orders, null, id);
  const kinds = codesOf(orders.facts, fieldFor(orders.facts, 'kind'));
  const hasUnstatedStrings = kinds?.strings && !kinds.stated;
  if (!alone.events.length || hasUnstatedStrings) return null;
  const isReports = holdsExecutions(orders.facts);
  let story = alone;
  if (isReports) story = await withNamesakes(orders, allStreams, alone);
  else if (!alone.events.some(isExecution)) story = await withFills(orders, allStreams, id, alone);
  const successor = await successorOf(orders, id);
  const { rows: states } = await story.readStates();
  return { counted: [orders.name], uncounted: [], unreadable: [], ...story, successor, states };
}
