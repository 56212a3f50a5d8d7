// The search for an ID: its order's story, or else the records that have it.

import { address } from './address.js';
import { accepts, get, streamPath } from './api.js';
import { isID, literal, numberedIDs } from './codes.js';
import { button, copyLink, group, h, notice, partNote, table } from './dom.js';
import { chosenStream, warnings } from './form.js';
import { earliestTime, lackingRecords, missingLines } from './missing.js';
import { rolesOf, seenBy } from './parties.js';
import { saveRecords } from './record-file.js';
import { recordCell, recordColumns } from './records.js';
import { fieldFor, holdsExecutions, roleOf } from './roles.js';
import { tell, tellKept } from './story.js';
import {
  fillFieldsOf,
  holdsOrders,
  holdsSeqs,
  mayHoldSeqs,
  namesInFills,
  readKept,
  readStory,
} from './story-source.js';
import { liveBox } from './watch.js';
import { messageOf } from './wording.js';

const clientOrdersMax = 3; // a sender may use its number for thousands of orders
const clientRecordsMax = 100; // in which they are sought

const fitsPath = (id) => id !== '.' && id !== '..';

// holders returns the fields that can hold an ID, or its order's sequence number. The server decides, by a condition on
// an empty range.
async function holders({ name, facts, fields, signal }, id) {
  const isNumbered = (f) => numberedIDs.includes(roleOf(facts, f.name)) || /(^|_)id$/.test(f.name);
  const found = [];
  for (const field of fields.filter((f) => isID(f) || isNumbered(f))) {
    const where = `${field.name} == ${literal(id)}`;
    if (holdsSeqs(facts, field.name) || (await accepts({ name, signal }, where))) found.push(field.name);
  }
  return found;
}

// storyOf returns the story of an ID in a stream of orders, or null.
async function storyOf(stream, allStreams, id) {
  if (!fitsPath(id) || !holdsOrders(stream)) return null;
  const otherShape = (err) => (err.status === 400 && !holdsExecutions(stream.facts) ? null : Promise.reject(err));
  const story = await readStory(stream, allStreams, id).catch(otherShape);
  return story?.states.length ? story : null;
}

// ordersOfClient returns the IDs of the newest orders that a sender's own ID names.
async function ordersOfClient({ name, facts, signal }, id) {
  const [client, order] = ['client', 'order'].map((role) => fieldFor(facts, role));
  const params = { where: `${client} == ${literal(id)}`, last: clientRecordsMax, amendments: 'ignore' };
  const { rows } = await get(streamPath(name, 'records'), params, signal);
  const orders = rows.map((r) => String(r[order] ?? '')).filter((text) => !['', '0', id].includes(text));
  return [...new Set(orders.toReversed())].slice(0, clientOrdersMax);
}

// stories returns the parts that tell the orders with an ID, the IDs of those orders, and the streams that lack
// none of their records. names are the fields that can hold the ID. In executions, the server finds an order by each of
// its IDs.
async function stories(stream, allStreams, id, names) {
  const canHold = (role) => names.includes(fieldFor(stream.facts, role));
  const seeksClient = canHold('client') && holdsOrders(stream) && !holdsExecutions(stream.facts);
  const ofClient = seeksClient ? await ordersOfClient(stream, id) : [];
  const orders = canHold('order') ? [id, ...ofClient] : ofClient;
  const all = await Promise.all(orders.map((order) => storyOf(stream, allStreams, order)));
  const [parts, told] = [[], new Set()];
  for (const [at, order] of orders.entries()) {
    const story = all[at];
    if (!story || told.has(order)) continue;
    const title = order === id ? `Order ${id}` : `Order ${order}, which has the client order ID ${id}`;
    parts.push(ofClient.length > 0 && h('h2', {}, title), ...tell(stream.name, story, order));
    told.add(order);
    for (const e of story.events) told.add(String(e.record.order));
  }
  const found = all.filter(Boolean);
  const isWhole = found.every((story) => !story.gaps.length);
  const whole = isWhole ? found.flatMap((story) => [stream.name, ...story.counted]) : [];
  return { parts: parts.filter(Boolean), told, whole };
}

// keptStates returns the parts that tell the open orders with an ID whose first records are dropped.
async function keptStates(stream, allStreams, id, names) {
  const fields = ['order', 'client'].map((role) => fieldFor(stream.facts, role)).filter((f) => names.includes(f));
  if (!fields.length || !holdsOrders(stream)) return [];
  const where = fields.map((field) => `${field} == ${literal(id)}`).join(' || ');
  const states = await readKept(stream, allStreams, where, clientOrdersMax + 1);
  return states.flatMap(tellKept);
}

// soughtValues returns a function that gives the values to look for in a field, and notes about them. A fill may name
// its order by a sequence number, which is never compared with the ID.
async function soughtValues(stream, allStreams, id, names) {
  const { name, facts } = stream;
  const unclear = names.filter((field) => mayHoldSeqs(facts, field));
  const own = unclear.length && fitsPath(id) ? await namesInFills(stream, allStreams, id) : [];
  const unstated = own.length ? [] : unclear.filter((field) => !holdsSeqs(facts, field));
  const valuesOf = (field) => (unclear.includes(field) && !unstated.includes(field) ? own : [id]);
  const note = `${name} does not state whether ${unstated.join(' and ')} hold the IDs of orders or sequence numbers.`;
  return { valuesOf, notes: unstated.length ? [note] : [] };
}

// recordTable shows the records of a response that have an ID. Each leads to its order.
function recordTable({ name, facts, signal }, selection, { rows, complete }, valuesOf) {
  const roles = (r) => rolesOf(facts, r, valuesOf);
  const isParty = rows.some((r) => roles(r).length);
  const rolesOrTaker = (r) => (roles(r).length ? roles(r) : ['taker']);
  const columns = isParty ? seenBy(recordColumns(facts), rolesOrTaker) : recordColumns(facts);
  const cell = (r, column) => {
    const content = recordCell(name, r, column);
    const isOrderNumber = column.role === 'order' && column.num && Number(r[column.key]) > 0;
    return isOrderNumber ? h('a', { href: address(name, 'order', { id: r[column.key] }) }, content) : content;
  };
  const lines = rows.map((r) => columns.map((column) => cell(r, column)));
  const save = (download) => saveRecords({ name, signal, selection, label: 'Records', columns, cell }, download);
  const part = complete ? '' : partNote(`the first ${group(rows.length)} records`);
  return [part, table('Records', columns, lines, 'cards', save).box];
}

// search returns whether a stream has an ID, whether it has its story, and the parts to show for it. whole is that of
// stories. gaps are the records that could not be searched, and dropped are those of the parts that name the gaps.
async function search(stream, allStreams, id) {
  const { name, facts, signal } = stream;
  const names = await holders(stream, id);
  const kept = await keptStates(stream, allStreams, id, names);
  const { parts: ofRecords, told, whole } = await stories(stream, allStreams, id, names);
  const between = kept.length && ofRecords.length ? [h('h2', {}, 'What the remaining records show')] : [];
  const parts = [...kept, ...between, ...ofRecords];
  const isStory = parts.length > 0;
  const { valuesOf, notes } = await soughtValues(stream, allStreams, id, names);
  const order = fieldFor(facts, 'order');
  const untold = names.filter((field) => valuesOf(field).length && !(told.has(id) && field === order));
  const isAllTold = isStory && holdsExecutions(stream.facts);
  if (!untold.length || isAllTold) return { found: isStory, isStory, parts, whole };

  const where = untold.flatMap((field) => valuesOf(field).map((value) => `${field} == ${literal(value)}`)).join(' || ');
  const selection = { where, amendments: 'ignore' };
  const response = await get(streamPath(name, 'records'), { ...selection, since: earliestTime }, signal);
  const gaps = response.gaps.map((gap) => ({ ...gap, stream: name }));
  if (!isStory) parts.push(...warnings({ notes: response.notes }));
  const hasMore = !isStory || !response.complete || response.rows.some((r) => !told.has(String(r[order])));
  if (!response.rows.length || !hasMore) return { found: isStory, isStory, parts, whole, gaps };
  if (isStory) parts.push(h('h2', {}, `All records with this ID in ${untold.join(' or ')}`));
  const dropped = warnings(lackingRecords({ gaps }));
  parts.push(...dropped, ...warnings({ notes }), ...recordTable(stream, selection, response, valuesOf));
  return { found: true, isStory, parts, whole, dropped };
}

async function allNames(signal, onFailure) {
  const { streams, sets } = await get('streams', {}, signal, { onFailure });
  const isPartition = (name) => sets?.includes(name.split('@')[0]);
  return [...streams.map((s) => s.stream).filter((name) => !isPartition(name)), ...(sets ?? [])];
}

const streamOf = (name, facts, signal) => ({ name, facts, fields: facts.schema.fields ?? [], signal });

// describeAll returns all streams. One that cannot be opened has an error. onFailure is that of get.
export async function describeAll(signal, onFailure) {
  const describe = async (name) => {
    try {
      return streamOf(name, await get(streamPath(name), {}, signal, { onFailure }), signal);
    } catch (error) {
      if (!error.status || signal.aborted) throw error;
      return { name, fields: [], error };
    }
  };
  return Promise.all((await allNames(signal, onFailure)).map(describe));
}

function notFound(hasFailed, gaps) {
  if (hasFailed) return 'The search is incomplete.';
  if (!gaps.length) return 'No record has this ID.';
  return ['No remaining record has this ID', ...missingLines({ gaps })].join('. ');
}

// searchAll returns the parts for an ID in some streams, and a sentence if none has it. Stories come before plain
// records. namesStreams says whether each part names its stream.
async function searchAll(streams, allStreams, id, namesStreams) {
  const [told, others, wholeStreams] = [[], [], []];
  const droppedLines = new Map();
  const unsearched = [];
  let [isFound, hasFailed] = [false, false];
  for (const stream of streams) {
    const link = h('a', { href: address(stream.name) }, stream.name);
    try {
      if (stream.error) throw stream.error;
      const { found, isStory, parts, whole, gaps = [], dropped: lines } = await search(stream, allStreams, id);
      wholeStreams.push(...whole);
      unsearched.push(...gaps);
      droppedLines.set(stream.name, lines);
      if (isStory) told.push(h('section', {}, parts, namesStreams && h('p', { class: 'faint' }, 'Found in ', link)));
      else if (parts.length) others.push(h('section', {}, namesStreams && h('h2', {}, link), parts));
      isFound ||= found;
    } catch (err) {
      if (!err.status || stream.signal?.aborted) throw err;
      others.push(h('h2', {}, link), notice(messageOf(err), true));
      hasFailed = true;
    }
  }
  for (const line of wholeStreams.flatMap((name) => droppedLines.get(name) ?? [])) line.remove();
  return { parts: [...told, ...others], outcome: isFound ? '' : notFound(hasFailed, unsearched) };
}

// show searches one stream, or all of them if it has no name. The parameter fills names the only stream whose fills
// count, as the blotter does.
export async function show(main, { name, facts, params, signal }) {
  const id = params.get('id') ?? '';
  const status = h('span', { id: 'found', role: 'status' }, id ? 'Searching…' : 'Enter an ID in the search box.');
  const everywhere = name && id && h('a', { href: address('', 'order', { id }) }, 'Search all streams');
  const tools = h('div', { class: 'tools' }, status, button('share', 'Copy link', copyLink), everywhere);
  main.replaceChildren(h('h1', {}, `ID ${id}`), tools);
  if (!id) return;
  const fills = name && chosenStream(params.get('fills'));
  const joins = (stream) => Boolean(stream.error) || holdsOrders(stream) || fillFieldsOf(stream).length > 0;
  const isWanted = (stream) => !name || (stream.name !== name && (fills ? stream.name === fills : joins(stream)));
  const own = name ? [streamOf(name, facts, signal)] : [];
  const others = own.every(joins) ? (await describeAll(signal)).filter(isWanted) : [];
  const unreadable = others.filter((stream) => stream.error);
  const read = async (now) => {
    const all = [...now.map((f) => streamOf(f.stream, f, signal)), ...unreadable];
    const { parts, outcome } = await searchAll(name ? all.slice(0, 1) : all, all, id, !name);
    if (status.textContent !== outcome) status.textContent = outcome;
    return parts;
  };
  const known = [...own, ...others].filter((stream) => !stream.error).map((stream) => stream.facts);
  tools.before(...(await liveBox(known, read, signal)));
}
