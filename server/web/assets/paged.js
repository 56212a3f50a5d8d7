// A table that draws one page of its rows at a time.

import { button, copyLink, downloadButton, group, h, row, table } from './dom.js';

const pageRows = 200;

// pagedTable returns the table with its tools. cells makes the cells of a row, and save downloads all rows. The
// element's method setRows replaces the rows, and stays on the page unless it is told to restart.
export function pagedTable(label, columns, rows, cells, save, boxKind = '') {
  const { box, body } = table(label, columns, [], `rows ${boxKind}`, false);
  const position = h('span', { id: 'position', role: 'status' });
  const previous = button('previous', 'Previous', () => turn(first - pageRows));
  const next = button('next', 'Next', () => turn(first + pageRows));
  const share = button('share', 'Copy link', copyLink);
  const tools = h('div', { class: 'tools' }, position, downloadButton(save, 'csv'), share);
  let first = 0;
  function draw() {
    while (first > 0 && first >= rows.length) first -= pageRows;
    const lines = rows.slice(first, first + pageRows).map((r) => row(columns, cells(r)));
    // A line that stays keeps the focus and the selected text.
    lines.forEach((line, at) => {
      if (!body.rows[at]) body.append(line);
      else if (!body.rows[at].isEqualNode(line)) body.rows[at].replaceWith(line);
    });
    while (body.rows.length > lines.length) body.lastChild.remove();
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
