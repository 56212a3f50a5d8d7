// A query's result as a table, a chart and a file. Values stay strings; only the chart's geometry is rounded.

import { flagNames, isText } from './codes.js';
import { csvLines, download, isNumber } from './csv.js';
import { trimmed } from './decimal.js';
import { h, notice } from './dom.js';
import { pagedTable } from './paged.js';
import { drawBars, drawLines } from './plot.js';
import { codesOf, fieldFor, hasStandardFlags, shownFor } from './roles.js';
import { full } from './time.js';

// pickedField returns the field of which a column holds one value, unless the column has an alias.
const pickedField = (column) => column.match(/^(?:first|last|earliest|latest|min|max)\((\w+)\)$/)?.[1];

// fieldOf returns the field of which a column holds single values, also under an alias.
function fieldOf(column, select, facts) {
  const picks = /\b(?:first|last|earliest|latest|min|max)\s*\(\s*(\w+)\s*\)(?:\s+as\s+(\w+))?/gi;
  const pick = [...select.matchAll(picks)].find(([text, , alias]) => column === (alias ?? text.replace(/\s/g, '')));
  return facts.schema.fields?.find((f) => f.name === (pick?.[1] ?? column));
}

const flagsText = (value) => (typeof value === 'number' ? flagNames(value).join(', ') || 'none' : value);

// showResult appends the rows of the query args. params name the page, and the column to draw. missing is that of
// download.
export async function showResult(output, rows, missing, { name, facts, args, params, signal }) {
  if (!rows.length) return output.append(notice('The query returned no rows.'));
  const names = Object.keys(rows[0]);
  const by = (args.by ?? '').split(',').map((key) => key.trim()).filter(Boolean);
  const symbol = fieldFor(facts, 'sym');
  if (names.includes(symbol) && !by.includes(symbol)) by.push(symbol); // the server keeps prices of symbols apart
  const keys = args.every ? ['ts', ...by] : by;
  const isCoded = (n) => codesOf(facts, pickedField(n));
  const numeric = names.filter((n) => !keys.includes(n) && !isCoded(n) && rows.every((r) => isNumber(r[n] ?? 0)));
  const columnOf = (n) => ({ name: n, mono: true, num: numeric.includes(n), time: args.every && n === 'ts' });
  const hasNotes = names.at(-1) === 'note' && !keys.includes('note') && !numeric.includes('note');
  const columns = names.map((n) => (hasNotes && n === 'note' ? { name: n, kind: 'note' } : columnOf(n)));
  const text = (r, n) => shownFor(facts, by.includes(n) ? n : pickedField(n), r[n]);
  const fields = names.map((n) => fieldOf(n, args.select, facts));
  const writerOf = ({ name: n, num, time }, at) => {
    if (time) return (r) => full(r.ts);
    if (fields[at]?.name === 'flags' && hasStandardFlags(facts)) return (r) => flagsText(r[n]);
    const write = num && !fields[at] ? trimmed(rows.map((r) => r[n])) : String;
    return (r) => write(text(r, n));
  };
  const writers = new Map(columns.map((column, at) => [column.name, writerOf(column, at)]));
  const cells = (r) => names.map((n) => writers.get(n)(r));
  const saved = (r) => names.map((n, i) => ({ value: text(r, n), isText: isText(fields[i], r[n]) }));
  const save = () => download(`${name}.csv`, names, [csvLines(rows.map(saved))], missing);
  const panes = h('div', { class: 'pair' }, pagedTable({ label: 'Result', columns, rows, cells, save, params }));
  output.append(panes);
  if (!keys.length || !numeric.length) return;

  const option = (n) => h('option', { value: n, selected: n === params.get('chart') }, n);
  const choice = h('select', { id: 'chart' }, numeric.map(option));
  const plot = h('div', { class: 'plot' });
  panes.append(h('div', {}, h('div', { class: 'tools' }, h('label', {}, 'Chart of ', choice)), plot));
  const label = (r) => by.map((key) => writers.get(key)?.(r)).join(', ');
  const noteOf = (r) => hasNotes && r.note;
  const placed = rows.filter((r) => !args.every || r.ts); // a doubt that concerns no interval has a row without a time
  let drawn;
  const draw = async () => {
    drawn?.abort();
    drawn = new AbortController();
    const trim = trimmed(rows.map((r) => r[choice.value]));
    const shown = (value) => (typeof value === 'string' ? trim(value) : value);
    const points = placed.map((r) => ({ ts: r.ts, label: label(r), value: shown(r[choice.value]), note: noteOf(r) }));
    if (args.every && !args.top) await drawLines(plot, choice.value, points, AbortSignal.any([signal, drawn.signal]));
    else drawBars(plot, points, (p) => (args.every ? `${full(p.ts)} ${p.label}` : p.label));
  };
  choice.addEventListener('change', () => {
    params.push({ ...params.only(...params.names), chart: choice.value });
    draw().catch((err) => signal.aborted || plot.replaceChildren(notice(err.message, true)));
  });
  await draw();
}
