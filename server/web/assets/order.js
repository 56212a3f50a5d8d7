// The search for an ID: its order's story, or else the records that have it. The server follows replacements and
// amendments; this file only puts its events into words.

import { get, streamPath } from './api.js';
import { holdsExecutions, isID, literal, named } from './codes.js';
import { address, button, copyLink, exact, h, notice, table } from './dom.js';
import { warnings } from './form.js';
import { recordCell, recordColumns } from './records.js';
import { full } from './time.js';

const numberedIDs = ['order', 'trade', 'taker', 'maker', 'taker_order', 'maker_order'];
const storyColumns = [
  { name: 'Time', mono: true },
  { name: 'What happened' },
  { name: 'Price', num: true },
  { name: 'Quantity', num: true },
  { name: 'Filled so far', num: true },
];
const idTitles = { order: 'Order', client: 'Client order', exec: 'ExecID', partition: 'Partition', seq: 'Record' };

const short = (number) => String(number ?? '').replace(/(\.\d*?)0+$/, '$1').replace(/\.$/, '');

function inWords(e) {
  const terms = Number(e.px) ? `${short(e.qty)} at ${short(e.px)}` : short(e.qty);
  const fill = e.ref ? `Fill ${e.ref}` : 'A fill';
  const words = {
    new: `Accepted for ${terms}`,
    limit: `Placed for ${terms}`,
    pending: 'A request is pending',
    replace: e.prior ? `${e.prior} replaced by ${e.client}: ${terms}` : `Replaced: ${terms}`,
    execute: `Filled ${terms}`,
    print: `Filled ${terms}, hidden`,
    bust: `${fill} busted`,
    correct: `${fill} corrected to ${terms}`,
    reduce: `Reduced by ${short(e.qty)}`,
    cancel: 'Cancelled',
    reject: 'Rejected',
    expire: 'Expired',
  };
  return words[e.event] ?? e.event;
}

// whose describes the orders of some events by their side, symbol and account, which the events lack.
async function whose({ name, fields, signal }, events) {
  const firsts = [...new Map(events.toReversed().map((e) => [e.order, e])).values()].slice(0, 20);
  const ofEvent = (e) => `seq == ${e.seq}${e.order ? ` && order == ${literal(e.order)}` : ''}`;
  const where = firsts.map(ofEvent).join(' || ');
  const { rows } = await get(streamPath(name, 'records'), { where, amendments: 'ignore' }, signal);
  const keys = ['order', 'side', 'sym', 'account'].filter((key) => fields.some((f) => f.name === key));
  return rows
    .filter((r) => firsts.some((e) => e.seq === r.seq && (e.partition ?? r.partition) === r.partition))
    .map((r) => h('p', {}, keys.flatMap((key) => [` ${key} `, h('strong', {}, named(key, r[key]) || 'none')])));
}

async function story(stream, id) {
  const { name, fields, signal } = stream;
  const params = { history: 1, partial: 1, exec: holdsExecutions(fields) ? 1 : '' };
  const response = await get(streamPath(name, `orders/${encodeURIComponent(id)}`), params, signal);
  const events = response.rows;
  if (!events.length) return null;
  const ids = Object.keys(idTitles).filter((key) => key in events[0]);
  const columns = [...storyColumns, ...ids.map((key) => ({ name: idTitles[key], mono: true }))];
  const cells = (e) => [
    exact(e.ts, full(e.ts)),
    h('span', { class: ['bust', 'correct', 'reject'].includes(e.event) && 'down' }, inWords(e)),
    ...[e.px, e.qty, e.filled].map(short),
    ...ids.map((key) => e[key]),
  ];
  const about = await whose(stream, events);
  return [...about, ...warnings(response), table('Order', columns, events.map(cells), 'story').box];
}

// holders returns the fields that can hold an ID. The server decides, by a condition on an empty range.
async function holders({ name, fields, signal }, id) {
  const found = [];
  for (const field of fields.filter((f) => isID(f) || numberedIDs.includes(f.name) || /(^|_)id$/.test(f.name))) {
    const where = `${field.name} == ${literal(id)}`;
    try {
      await get(streamPath(name, 'records'), { where, limit: 1, until: '0ns', amendments: 'ignore' }, signal);
      found.push(field.name);
    } catch (err) {
      if (err.status !== 400) throw err;
    }
  }
  return found;
}

// search returns whether a stream has an ID, and the parts to show for it.
async function search(name, facts, id, signal) {
  const stream = { name, fields: facts.schema.fields ?? [], signal };
  const names = await holders(stream, id);
  if (!names.length) return { parts: [] };
  const hasStory = names.includes('order') && !/^\.\.?$/.test(id); // a path cannot hold those two
  const otherShape = (err) => (err.status === 400 && !holdsExecutions(stream.fields) ? null : Promise.reject(err));
  const told = hasStory && (await story(stream, id).catch(otherShape));
  if (told) return { found: true, parts: told };

  const where = names.map((field) => `${field} == ${literal(id)}`).join(' || ');
  const response = await get(streamPath(name, 'records'), { where, amendments: 'ignore' }, signal);
  const parts = warnings(response);
  if (!response.rows.length) return { parts };
  if (!response.complete) parts.push(notice(`Only the first ${response.rows.length} records are shown.`));
  const columns = recordColumns(facts);
  const rows = response.rows.map((r) => columns.map((column) => recordCell(name, r, column)));
  return { found: true, parts: [...parts, table('Records', columns, rows).box] };
}

async function allNames(signal) {
  const { streams, sets } = await get('streams', {}, signal);
  const isPartition = (name) => sets?.includes(name.split('@')[0]);
  return [...streams.map((s) => s.stream).filter((name) => !isPartition(name)), ...(sets ?? [])];
}

// show searches one stream, or all of them if it has no name.
export async function show(main, { name, facts, params, signal }) {
  const id = params.get('id') ?? '';
  const status = h('span', { id: 'found', role: 'status' }, id ? 'Searching…' : 'Enter an ID in the search box.');
  const everywhere = name && id && h('a', { href: address('', 'order', { id }) }, 'Search all streams');
  const tools = h('div', { class: 'tools' }, button('share', 'Copy link', copyLink), everywhere, status);
  main.replaceChildren(h('h1', {}, `ID ${id}`), tools);
  if (!id) return;
  let outcome = 'No record has this ID.';
  for (const stream of name ? [name] : await allNames(signal)) {
    const heading = h('h2', {}, h('a', { href: address(stream) }, stream));
    try {
      const { found, parts } = await search(stream, facts ?? (await get(streamPath(stream), {}, signal)), id, signal);
      if (signal.aborted) return;
      if (parts.length) main.append(h('section', {}, !name && heading, parts));
      if (found) outcome = '';
    } catch (err) {
      if (!err.status || err.status === 401) throw err;
      main.append(heading, notice(err.message, true));
      outcome &&= 'The search is incomplete.';
    }
  }
  status.textContent = outcome;
}
