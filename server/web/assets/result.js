// A query's result as a table, a chart and a file. Values stay strings; only the chart's geometry is rounded.

import { isText, named } from './codes.js';
import { download, isNumber } from './csv.js';
import { h, notice } from './dom.js';
import { pagedTable } from './paged.js';
import { drawBars, drawLines } from './plot.js';
import { full } from './time.js';

// coded returns side or kind if a column holds one value of that field.
const coded = (column) => column.match(/^(?:first|last|earliest|latest|min|max)\((side|kind)\)$/)?.[1];

// fieldOf returns the field of which a column holds single values, also under an alias.
function fieldOf(column, select, facts) {
  const picks = /\b(?:first|last|earliest|latest|min|max)\s*\(\s*(\w+)\s*\)(?:\s+as\s+(\w+))?/gi;
  const pick = [...select.matchAll(picks)].find(([text, , alias]) => column === (alias ?? text.replace(/\s/g, '')));
  return facts.schema.fields?.find((f) => f.name === (pick?.[1] ?? column));
}

// showResult appends the rows of the query args. chart names the column to draw; onChart reports a new choice.
export async function showResult(output, rows, { name, facts, args, chart, onChart, signal }) {
  if (!rows.length) return output.append(notice('The query returned no rows.'));
  const names = Object.keys(rows[0]);
  const by = (args.by ?? '').split(',').map((key) => key.trim()).filter(Boolean);
  const keys = args.every ? ['ts', ...by] : by;
  const numeric = names.filter((n) => !keys.includes(n) && !coded(n) && rows.every((r) => isNumber(r[n] ?? 0)));
  const columns = names.map((n) => ({ name: n, mono: true, num: numeric.includes(n), time: args.every && n === 'ts' }));
  const text = (r, n) => named(by.includes(n) ? n : coded(n), r[n]);
  const cells = (r) => columns.map((c) => (c.time ? full(r.ts) : text(r, c.name)));
  const fields = names.map((n) => fieldOf(n, args.select, facts));
  const saved = (r) => names.map((n, i) => ({ value: text(r, n), isText: isText(fields[i], r[n]) }));
  const save = () => download(`${name}.csv`, names, rows.map(saved));
  const panes = h('div', { class: 'pair' }, pagedTable('Result', columns, rows, cells, save));
  output.append(panes);
  if (!keys.length || !numeric.length) return;

  const choice = h('select', { id: 'chart' }, numeric.map((n) => h('option', { value: n, selected: n === chart }, n)));
  const plot = h('div', { class: 'plot' });
  panes.append(h('div', {}, h('div', { class: 'tools' }, h('label', {}, 'Chart of ', choice)), plot));
  const label = (r) => by.map((key) => text(r, key)).join(', ');
  let drawn;
  const draw = async () => {
    drawn?.abort();
    drawn = new AbortController();
    const points = rows.map((r) => ({ ts: r.ts, label: label(r), value: r[choice.value] }));
    if (args.every && !args.top) await drawLines(plot, choice.value, points, AbortSignal.any([signal, drawn.signal]));
    else drawBars(plot, points, (p) => (args.every ? `${full(p.ts)} ${p.label}` : p.label));
  };
  choice.addEventListener('change', () => {
    onChart(choice.value);
    draw();
  });
  await draw();
}
