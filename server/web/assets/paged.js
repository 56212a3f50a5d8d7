// A table that draws one page of its rows at a time.

import { button, copyLink, downloadButton, group, h, row, table } from './dom.js';

const pageRows = 200;

// pagedTable returns the table with its tools. cells makes the cells of a row, and save downloads all rows.
export function pagedTable(label, columns, rows, cells, save, boxKind = '') {
  const { box, body } = table(label, columns, [], `rows ${boxKind}`, false);
  const position = h('span', { id: 'position', role: 'status' });
  const previous = button('previous', 'Previous', () => turn(-pageRows));
  const next = button('next', 'Next', () => turn(pageRows));
  const line = (r) => row(columns, cells(r));
  let first = 0;
  function turn(by) {
    first += by;
    const end = Math.min(first + pageRows, rows.length);
    body.replaceChildren(...rows.slice(first, end).map(line));
    box.scrollTop = 0;
    position.textContent = `Rows ${group(first + 1)}–${group(end)} of ${group(rows.length)}`;
    previous.disabled = first === 0;
    next.disabled = end === rows.length;
  }
  turn(0);
  const csv = downloadButton(save, 'csv');
  const tools = [position, rows.length > pageRows && [previous, next], csv, button('share', 'Copy link', copyLink)];
  return h('div', {}, h('div', { class: 'tools' }, ...tools), box);
}
