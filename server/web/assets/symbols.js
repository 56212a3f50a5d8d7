// The choice of a symbol.

import { accepts, get, streamPath } from './api.js';
import { isID, literal } from './codes.js';
import { h } from './dom.js';
import { fieldFor } from './roles.js';
import { newestDay } from './time.js';

const symbolsMax = 5000; // in the list, which a browser opens slowly beyond that
const other = 'other';

const labelOf = (sym) => String(sym ?? 'none');

// equalsFor returns a function that writes the condition for one of a field's values in a result. There, "0" is no
// value unless the field has that string, in which case the server refuses a bare 0.
export async function equalsFor({ name, facts, signal }, field, values) {
  const mayBeBare = values.includes('0') && !facts.schema.fields.some((f) => f.name === field && isID(f));
  const bare = mayBeBare && (await accepts({ name, signal }, `${field} == 0`));
  return (value) => `${field} == ${bare && value === '0' ? 0 : literal(value)}`;
}

// listSymbols fills a select with conditions for the symbols of the newest day, those with most records first.
// If the stream may have more, the last option asks for a name.
export async function listSymbols(select, { name, facts, signal }) {
  const since = newestDay(facts);
  const by = fieldFor(facts, 'sym');
  const params = { select: 'count()', by, top: symbolsMax, since, amendments: 'ignore', partial: 1 };
  const { rows } = await get(streamPath(name, 'query'), params, signal).catch((err) => {
    if (err.code !== 'corrupt') throw err;
    return { rows: [] }; // the records on the screen may be intact
  });
  const equals = await equalsFor({ name, facts, signal }, by, rows.map((r) => r[by]));
  const option = (sym) => h('option', { value: equals(sym) }, labelOf(sym));
  select.append(...rows.map((r) => option(r[by])));
  if (!rows.length || (!since && rows.length < symbolsMax)) return;
  select.append(h('option', { value: other }, 'another…'));
  const ask = () => {
    if (select.value !== other) return;
    const sym = prompt('Symbol');
    if (sym) select.prepend(option(sym));
    select.selectedIndex = 0;
  };
  select.addEventListener('change', ask, { capture: true }); // before the screen reads the value
}

// addSymbols offers those of some symbols that a select lacks.
export async function addSymbols(select, stream, symbols) {
  const equals = await equalsFor(stream, fieldFor(stream.facts, 'sym'), symbols);
  const known = new Set([...select.options].map((option) => option.value));
  const added = symbols.filter((sym) => !known.has(equals(sym))).slice(0, Math.max(0, symbolsMax - known.size));
  const end = [...select.options].find((option) => [other, ''].includes(option.value));
  for (const sym of added) select.add(h('option', { value: equals(sym) }, labelOf(sym)), end);
}

// chooseSymbol selects a condition that an address has, even if the select does not offer it.
export function chooseSymbol(select, condition) {
  const isOffered = [...select.options].some((option) => option.value === condition);
  const label = condition.match(/^\w+ == "([^"]+)"$/)?.[1] ?? (condition || 'all');
  if (!isOffered) select.prepend(h('option', { value: condition }, label));
  select.value = condition;
}
