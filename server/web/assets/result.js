// A query's result as a table, a chart and a file. Values stay strings; only the chart's geometry is rounded.

import { named } from './codes.js';
import { download, isNumber } from './csv.js';
import { button, group, h, notice, row, table } from './dom.js';
import { drawBars, drawLines } from './plot.js';
import { full } from './time.js';

const pageRows = 200;

// coded returns side or kind if a column holds one value of that field.
const coded = (column) => column.match(/^(?:first|last|earliest|latest|min|max)\((side|kind)\)$/)?.[1];

function pagedTable(columns, rows, text) {
  const { box, body } = table('Result', columns, [], 'rows');
  const position = h('span', { id: 'position', role: 'status' });
  const previous = button('previous', 'Previous', () => turn(-pageRows));
  const next = button('next', 'Next', () => turn(pageRows));
  const cells = (r) => columns.map((c) => (c.time ? full(r.ts) : text(r, c.name)));
  let first = 0;
  function turn(by) {
    first += by;
    const end = Math.min(first + pageRows, rows.length);
    body.replaceChildren(...rows.slice(first, end).map((r) => row(columns, cells(r))));
    box.scrollTop = 0;
    position.textContent = `Rows ${group(first + 1)}–${group(end)} of ${group(rows.length)}`;
    previous.disabled = first === 0;
    next.disabled = end === rows.length;
  }
  turn(0);
  return { box, pager: rows.length > pageRows ? [position, previous, next] : [position] };
}

async function copyLink({ target }) {
  try {
    await navigator.clipboard.writeText(location.href);
    target.textContent = 'Link copied';
  } catch {
    target.textContent = 'Copy the link from the address bar';
  }
}

// showResult appends the rows of the query args. chart names the column to draw; onChart reports a new choice.
export async function showResult(output, rows, { name, args, chart, onChart, signal }) {
  if (!rows.length) return output.append(notice('The query returned no rows.'));
  const names = Object.keys(rows[0]);
  const by = (args.by ?? '').split(',').map((key) => key.trim()).filter(Boolean);
  const keys = args.every ? ['ts', ...by] : by;
  const numeric = names.filter((n) => !keys.includes(n) && !coded(n) && rows.every((r) => isNumber(r[n] ?? 0)));
  const columns = names.map((n) => ({ name: n, mono: true, num: numeric.includes(n), time: args.every && n === 'ts' }));
  const text = (r, n) => named(by.includes(n) ? n : coded(n), r[n]);
  const { box, pager } = pagedTable(columns, rows, text);
  const save = () => download(`${name}.csv`, [names, ...rows.map((r) => names.map((n) => text(r, n)))]);
  const tools = [pager, button('csv', 'Download CSV', save), button('share', 'Copy link', copyLink)];
  const panes = h('div', { class: 'pair' }, h('div', {}, h('div', { class: 'tools' }, ...tools), box));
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
