// The columns and cells of a table of records.

import { address } from './address.js';
import { amendment, flagNames, isID, isText, isUnstated, totalsInWords } from './codes.js';
import { badge, exact, h, shownAs } from './dom.js';
import { codesOf, fieldFor, hasStandardFlags, roleOf, shownFor, wordFor } from './roles.js';
import { full } from './time.js';

const firstNames = ['ts', 'px', 'qty', 'bid_px', 'ask_px', 'bid_qty', 'ask_qty', 'sym', 'side', 'kind', 'order'];
const lastNames = ['flags', 'venue_seq', 'venue_ts'];
const titles = new Map(
  Object.entries({ ts: 'Time', px: 'Price', qty: 'Quantity', sym: 'Symbol', side: 'Side', kind: 'Kind' }),
);

const words = new Map(Object.entries({ ts: 'time', px: 'price', qty: 'quantity', acct: 'account', id: 'ID' }));
const headings = new Map([...titles, ['seq', 'Record'], ['exec', 'ExecID']]);

// headingOf writes a field's name like the other headings: bid_px is Bid price. A download has the name itself.
function headingOf(key) {
  const text = key.split('_').map((word) => words.get(word) ?? word).join(' ');
  return headings.get(key) ?? text[0].toUpperCase() + text.slice(1);
}

// namesOf returns the roles or names of all columns. Prices come first, where a phone shows them without scrolling.
function namesOf(facts, market) {
  const fields = (facts.schema.fields ?? []).map((f) => roleOf(facts, f.name));
  const place = market ? [] : [...(facts.partitions ? ['partition'] : []), 'seq'];
  if (!fields.includes('px') && !fields.includes('bid_px')) return [...place, 'ts', ...fields];
  const own = fields.filter((name) => !firstNames.includes(name) && !lastNames.includes(name));
  const present = (name) => name === 'ts' || fields.includes(name);
  return [...firstNames.filter(present), ...own, ...lastNames.filter(present), ...place];
}

// recordColumns returns the columns of a table. With market, it leaves out the records' places in the stream.
export const recordColumns = (facts, market) =>
  namesOf(facts, market).map((role) => {
    const key = fieldFor(facts, role);
    const field = facts.schema.fields?.find((f) => f.name === key);
    const namesFlags = key === 'flags' && hasStandardFlags(facts);
    return {
      key,
      role,
      facts,
      namesFlags,
      heading: headingOf(key),
      field,
      name: titles.get(key) ?? key,
      num: role !== 'sym' && !codesOf(facts, key) && (key === 'seq' || (field && !isID(field))),
      mono: key === 'ts' || (field && isID(field)),
      kind: namesFlags ? 'words' : { sym: 'sym', ts: 'whole' }[role],
    };
  });

// amountCell shows the price or the quantity of a kind of event, or nothing if it has none.
export const amountCell = (kind, value) => (isUnstated(kind, value) ? shownAs(value) : value);

// flagsCell names a record's flags. Without a kind, it also has the badge of a bust or a correction.
function flagsCell(record) {
  const marked = 'kind' in record ? '' : amendment(record);
  const others = flagNames(record.flags).filter((name) => name !== marked).join(', ');
  return marked ? shownAs(marked, badge(marked, 'warn'), others && ` ${others}`) : shownAs(record.flags, others);
}

// kindOf returns the word for a record's kind, if its stream has kinds.
export function kindOf(facts, record) {
  const field = fieldFor(facts, 'kind');
  return field in record ? wordFor(facts, field, record[field]) : undefined;
}

// recordCell shows a value of a record in a stream. An ID leads to its order. A column can have its own cell.
export function recordCell(stream, record, { key, role, facts, field, cell, namesFlags }) {
  if (cell) return cell(record);
  const value = record[key];
  if (key === 'ts') return exact(value, full(value));
  if (namesFlags && typeof value === 'number') return flagsCell(record);
  const isAmount = role === 'px' || role === 'qty';
  if (isAmount && isUnstated(amendment(record) || (kindOf(facts, record) ?? ''), value)) return shownAs(value);
  if (amendment(record) && key === ('kind' in record ? 'kind' : 'flags')) return badge(amendment(record), 'warn');
  if (codesOf(facts, key)?.stated) return shownFor(facts, key, value);
  if (key === 'ref' && totalsInWords(value)) return shownAs(value, exact(value, totalsInWords(value)));
  if (value && field && isID(field)) return h('a', { href: address(stream, 'order', { id: value }) }, value);
  return isText(field, value) ? exact(value) : shownFor(facts, key, value);
}
