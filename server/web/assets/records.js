// The columns and cells of a table of records.

import { amendment, isID, isText, named } from './codes.js';
import { address, badge, exact, h } from './dom.js';
import { full } from './time.js';

const firstNames = ['ts', 'px', 'qty', 'bid_px', 'ask_px', 'bid_qty', 'ask_qty', 'sym', 'side', 'kind', 'order'];
const lastNames = ['flags', 'venue_seq', 'venue_ts'];
const titles = new Map(
  Object.entries({ ts: 'Time', px: 'Price', qty: 'Quantity', sym: 'Symbol', side: 'Side', kind: 'Kind' }),
);

// namesOf returns the names of all columns. Prices come first, where even a phone shows them without scrolling.
function namesOf(facts, market) {
  const fields = (facts.schema.fields ?? []).map((f) => f.name);
  const place = market ? [] : [...(facts.partitions ? ['partition'] : []), 'seq'];
  if (!fields.includes('px') && !fields.includes('bid_px')) return [...place, 'ts', ...fields];
  const own = fields.filter((name) => !firstNames.includes(name) && !lastNames.includes(name));
  const present = (name) => name === 'ts' || fields.includes(name);
  return [...firstNames.filter(present), ...own, ...lastNames.filter(present), ...place];
}

// recordColumns returns the columns of a table. With market, it leaves out the records' places in the stream.
export const recordColumns = (facts, market) =>
  namesOf(facts, market).map((key) => {
    const field = facts.schema.fields?.find((f) => f.name === key);
    return {
      key,
      field,
      name: titles.get(key) ?? key,
      num: !['sym', 'side', 'kind'].includes(key) && (key === 'seq' || (field && !isID(field))),
      mono: key === 'ts' || (field && isID(field)),
      kind: { sym: 'sym', ts: 'whole' }[key],
    };
  });

// recordCell shows a value of a record in a stream. An ID leads to its order. A column can have its own cell.
export function recordCell(stream, record, { key, field, cell }) {
  if (cell) return cell(record);
  const value = record[key];
  if (key === 'ts') return exact(value, full(value));
  if (amendment(record) && key === ('kind' in record ? 'kind' : 'flags')) return badge(amendment(record), 'warn');
  if (value && field && isID(field)) return h('a', { href: address(stream, 'order', { id: value }) }, value);
  return isText(field, value) ? exact(value) : named(key, value);
}
