// The search for an ID: its order's story, or else the records that have it.

import { get, streamPath } from './api.js';
import { holdsExecutions, isID, literal } from './codes.js';
import { address, button, copyLink, group, h, notice, partNote, table } from './dom.js';
import { forDesk, warnings } from './form.js';
import { rolesOf, seenBy } from './parties.js';
import { saveRecords } from './record-file.js';
import { recordCell, recordColumns } from './records.js';
import { fieldFor, roleOf } from './roles.js';
import { tell } from './story.js';
import { holdsOrders, readStory } from './story-source.js';

const numberedIDs = ['order', 'trade', 'taker', 'maker', 'taker_order', 'maker_order'];

// holders returns the fields that can hold an ID. The server decides, by a condition on an empty range.
async function holders({ name, facts, fields, signal }, id) {
  const isNumbered = (f) => numberedIDs.includes(roleOf(facts, f.name)) || /(^|_)id$/.test(f.name);
  const found = [];
  for (const field of fields.filter((f) => isID(f) || isNumbered(f))) {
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

// search returns whether a stream has an ID, whether it has its story, and the parts to show for it.
async function search(stream, allStreams, id) {
  const { name, facts, signal } = stream;
  const names = await holders(stream, id);
  if (!names.length) return { parts: [] };
  const fitsPath = id !== '.' && id !== '..';
  const hasStory = names.includes(fieldFor(facts, 'order')) && holdsOrders(stream) && fitsPath;
  const otherShape = (err) => (err.status === 400 && !holdsExecutions(stream.fields) ? null : Promise.reject(err));
  const story = hasStory && (await readStory(stream, allStreams, id).catch(otherShape));
  if (story && story.states.length) return { found: true, isStory: true, parts: tell(name, story, id) };

  const where = names.map((field) => `${field} == ${literal(id)}`).join(' || ');
  const selection = { where, amendments: 'ignore' };
  const response = await get(streamPath(name, 'records'), selection, signal);
  const parts = warnings({ gaps: response.gaps, notes: response.notes.map(forDesk) });
  if (!response.rows.length) return { parts };
  if (!response.complete) parts.push(partNote(`the first ${group(response.rows.length)} records`));
  const roles = (r) => rolesOf(r, new Set([id]));
  const isParty = response.rows.some((r) => roles(r).length);
  const rolesOrTaker = (r) => (roles(r).length ? roles(r) : ['taker']);
  const columns = isParty ? seenBy(recordColumns(facts), rolesOrTaker) : recordColumns(facts);
  const cell = (r, column) => recordCell(name, r, column);
  const rows = response.rows.map((r) => columns.map((column) => cell(r, column)));
  const save = (download) => saveRecords({ name, signal, selection, label: 'Records', columns, cell }, download);
  return { found: true, parts: [...parts, table('Records', columns, rows, 'cards', save).box] };
}

async function allNames(signal) {
  const { streams, sets } = await get('streams', {}, signal);
  const isPartition = (name) => sets?.includes(name.split('@')[0]);
  return [...streams.map((s) => s.stream).filter((name) => !isPartition(name)), ...(sets ?? [])];
}

const streamOf = (name, facts, signal) => ({ name, facts, fields: facts.schema.fields ?? [], signal });

// describeAll returns all streams. One that cannot be opened has an error.
export async function describeAll(signal) {
  const describe = async (name) => {
    try {
      return streamOf(name, await get(streamPath(name), {}, signal), signal);
    } catch (error) {
      if (!error.status || error.status === 401) throw error;
      return { name, fields: [], error };
    }
  };
  return Promise.all((await allNames(signal)).map(describe));
}

// show searches one stream, or all of them if it has no name. Stories come before plain records.
export async function show(main, { name, facts, params, signal }) {
  const id = params.get('id') ?? '';
  const status = h('span', { id: 'found', role: 'status' }, id ? 'Searching…' : 'Enter an ID in the search box.');
  const everywhere = name && id && h('a', { href: address('', 'order', { id }) }, 'Search all streams');
  const tools = h('div', { class: 'tools' }, status, button('share', 'Copy link', copyLink), everywhere);
  const [stories, others] = [h('div'), h('div')];
  main.replaceChildren(h('h1', {}, `ID ${id}`), stories, others, tools);
  if (!id) return;
  let described;
  const allStreams = () => (described ??= describeAll(signal));
  let outcome = 'No record has this ID.';
  for (const stream of name ? [streamOf(name, facts, signal)] : await allStreams()) {
    const link = h('a', { href: address(stream.name) }, stream.name);
    try {
      if (stream.error) throw stream.error;
      const { found, isStory, parts } = await search(stream, allStreams, id);
      if (signal.aborted) return;
      if (isStory) stories.append(h('section', {}, parts, !name && h('p', { class: 'faint' }, 'Found in ', link)));
      else if (parts.length) others.append(h('section', {}, !name && h('h2', {}, link), parts));
      if (found) outcome = '';
    } catch (err) {
      if (!err.status || err.status === 401) throw err;
      others.append(h('h2', {}, link), notice(forDesk(err.message), true));
      outcome &&= 'The search is incomplete.';
    }
  }
  status.textContent = outcome;
}
