// A table that draws one page of its rows at a time.

import { button, copyLink, downloadButton, group, h, row, table, update } from './dom.js';

const pageRows = 200;

// pagedTable returns the table with its tools, on the page that params name. cells makes the cells of a row, and save
// downloads all rows. The element's method setRows replaces the rows, and stays on the page unless told to restart.
export function pagedTable({ label, columns, rows, cells, save, params, boxKind = '' }) {
  const { box, body } = table(label, columns, [], `rows ${boxKind}`, false);
  const position = h('span', { id: 'position', role: 'status' });
  const previous = button('previous', 'Previous', () => turn(first - pageRows));
  const next = button('next', 'Next', () => turn(first + pageRows));
  const share = button('share', 'Copy link', copyLink);
  const tools = h('div', { class: 'tools' }, position, downloadButton(save, 'csv'), share);
  let first = (Math.max(1, parseInt(params.get('page')) || 1) - 1) * pageRows;
  function draw() {
    first = Math.min(first, (Math.ceil(rows.length / pageRows) - 1) * pageRows);
    params.update({ page: first ? first / pageRows + 1 : undefined });
    const lines = rows.slice(first, first + pageRows).map((r) => row(columns, cells(r)));
    update(body, lines);
    const end = first + lines.length;
    const text = `Rows ${group(first + 1)}–${group(end)} of ${group(rows.length)}`;
    if (position.textContent !== text) position.textContent = text;
    if (rows.length > pageRows && !next.parentNode) position.after(previous, next);
    previous.disabled = first === 0;
    next.disabled = end === rows.length;
  }
  function turn(to) {
    first = to;
    draw();
    box.scrollTop = 0;
  }
  function setRows(newer, restart) {
    rows = newer;
    if (restart) turn(0);
    else draw();
  }
  draw();
  return Object.assign(h('div', {}, tools, box), { setRows });
}
