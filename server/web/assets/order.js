// The search for an ID: its order's story, or else the records that have it.

import { address } from './address.js';
import { accepts, get, streamPath } from './api.js';
import { isID, literal, numberedIDs } from './codes.js';
import { button, copyLink, group, h, notice, partNote, table } from './dom.js';
import { chosenStream, forDesk, warnings } from './form.js';
import { rolesOf, seenBy } from './parties.js';
import { saveRecords } from './record-file.js';
import { recordCell, recordColumns } from './records.js';
import { fieldFor, holdsExecutions, roleOf } from './roles.js';
import { tell } from './story.js';
import { holdsOrders, readStory } from './story-source.js';

const clientOrdersMax = 3; // a sender may use its number for thousands of orders
const clientRecordsMax = 100; // in which they are sought

// holders returns the fields that can hold an ID. The server decides, by a condition on an empty range.
async function holders({ name, facts, fields, signal }, id) {
  const isNumbered = (f) => numberedIDs.includes(roleOf(facts, f.name)) || /(^|_)id$/.test(f.name);
  const found = [];
  for (const field of fields.filter((f) => isID(f) || isNumbered(f))) {
    if (await accepts({ name, signal }, `${field.name} == ${literal(id)}`)) found.push(field.name);
  }
  return found;
}

// storyOf returns the story of an ID in a stream of orders, or null.
async function storyOf(stream, allStreams, id) {
  const fitsPath = id !== '.' && id !== '..';
  if (!fitsPath || !holdsOrders(stream)) return null;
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

// stories returns the parts that tell the orders with an ID, and the IDs of those orders. names are the fields that can
// hold the ID. In executions, the server finds an order by each of its IDs.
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
  return { parts: parts.filter(Boolean), told };
}

// recordTable shows the records of a response that have an ID. Each leads to its order.
function recordTable({ name, facts, signal }, selection, { rows, complete }, id) {
  const roles = (r) => rolesOf(facts, r, new Set([id]));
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

// search returns whether a stream has an ID, whether it has its story, and the parts to show for it.
async function search(stream, allStreams, id) {
  const { name, facts, signal } = stream;
  const names = await holders(stream, id);
  const { parts, told } = await stories(stream, allStreams, id, names);
  const isStory = parts.length > 0;
  const order = fieldFor(facts, 'order');
  const untold = told.has(id) ? names.filter((field) => field !== order) : names;
  const isAllTold = isStory && holdsExecutions(stream.facts);
  if (!untold.length || isAllTold) return { found: isStory, isStory, parts };

  const where = untold.map((field) => `${field} == ${literal(id)}`).join(' || ');
  const selection = { where, amendments: 'ignore' };
  const response = await get(streamPath(name, 'records'), selection, signal);
  if (!isStory) parts.push(...warnings({ gaps: response.gaps, notes: response.notes.map(forDesk) }));
  const hasMore = !isStory || !response.complete || response.rows.some((r) => !told.has(String(r[order])));
  if (!response.rows.length || !hasMore) return { found: isStory, isStory, parts };
  if (isStory) parts.push(h('h2', {}, `All records with this ID in ${untold.join(' or ')}`));
  return { found: true, isStory, parts: [...parts, ...recordTable(stream, selection, response, id)] };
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

// show searches one stream, or all of them if it has no name. Stories come before plain records. The parameter
// fills names the only stream whose fills count, as the blotter does.
export async function show(main, { name, facts, params, signal }) {
  const id = params.get('id') ?? '';
  const status = h('span', { id: 'found', role: 'status' }, id ? 'Searching…' : 'Enter an ID in the search box.');
  const everywhere = name && id && h('a', { href: address('', 'order', { id }) }, 'Search all streams');
  const tools = h('div', { class: 'tools' }, status, button('share', 'Copy link', copyLink), everywhere);
  const [told, others] = [h('div'), h('div')];
  main.replaceChildren(h('h1', {}, `ID ${id}`), told, others, tools);
  if (!id) return;
  let described;
  const fills = name && chosenStream(params.get('fills'));
  const isWanted = (stream) => !fills || stream.name === fills;
  const allStreams = () => (described ??= describeAll(signal).then((streams) => streams.filter(isWanted)));
  let outcome = 'No record has this ID.';
  for (const stream of name ? [streamOf(name, facts, signal)] : await allStreams()) {
    const link = h('a', { href: address(stream.name) }, stream.name);
    try {
      if (stream.error) throw stream.error;
      const { found, isStory, parts } = await search(stream, allStreams, id);
      if (signal.aborted) return;
      if (isStory) told.append(h('section', {}, parts, !name && h('p', { class: 'faint' }, 'Found in ', link)));
      else if (parts.length) others.append(h('section', {}, !name && h('h2', {}, link), parts));
      if (found) outcome = '';
    } catch (err) {
      if (!err.status || signal.aborted) throw err;
      others.append(h('h2', {}, link), notice(forDesk(err.message), true));
      outcome &&= 'The search is incomplete.';
    }
  }
  status.textContent = outcome;
}
