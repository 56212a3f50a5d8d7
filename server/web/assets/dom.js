// Elements, and the few shapes that all screens share. Text is never parsed as HTML.

import { csvLines, download, isLongInteger } from './csv.js';
import { messageOf } from './wording.js';

// h makes an element: h('td', {class: 'num'}, text, child, …).
export function h(tag, props = {}, ...children) {
  const e = document.createElement(tag);
  for (const [name, value] of Object.entries(props)) {
    if (name.startsWith('on')) e.addEventListener(name.slice(2), value);
    else if (value === true) e.setAttribute(name, '');
    else if (value !== undefined && value !== null && value !== false) e.setAttribute(name, value);
  }
  e.append(...children.flat().filter((c) => c !== null && c !== undefined && c !== false));
  return e;
}

const kind = (c) => [c.num ? 'num' : c.mono && 'mono', c.kind].filter(Boolean).join(' ') || null;

// table makes a table in a box that scrolls, also by keyboard. Columns are
// {name, heading, key, num, mono, kind}, rows are lists of texts or elements. Its button downloads the rows that it has
// at the time, so a table that shows only a part must pass save, as for downloadButton. With false, it has no button.
export function table(label, columns, rows, boxKind = '', save) {
  const body = h(
    'tbody',
    {},
    rows.map((r) => row(columns, r)),
  );
  const head = h(
    'thead',
    {},
    h(
      'tr',
      {},
      columns.map((c) => h('th', { scope: 'col', class: kind(c), title: c.heading && c.key }, c.heading ?? c.name)),
    ),
  );
  const saveShown = () => saveRows(label, columns, Array.from(body.rows, (line) => [...line.cells]));
  const caption = save !== false && h('caption', {}, downloadButton(save ?? saveShown));
  const box = h(
    'div',
    { class: `scroll ${boxKind}`, role: 'region', 'aria-label': label, tabindex: 0 },
    h('table', {}, caption, head, body),
  );
  const hide = () => hideCutColumns(box, head, body);
  const observer = new ResizeObserver(hide);
  observer.observe(box);
  for (const cell of head.rows[0].cells) observer.observe(cell);
  box.addEventListener('scroll', hide, { passive: true });
  return { box, body };
}

const narrow = matchMedia('(max-width: 900px)');

// hideCutColumns hides the values of the columns that the edges of a box cut, where 150 could read as 15. Their names
// stay, as a sign that the table scrolls.
function hideCutColumns(box, head, body) {
  const slack = 5; // pixels of a cell's padding
  const scrolls = narrow.matches && box.scrollWidth > box.clientWidth;
  const columns = scrolls ? Array.from(head.rows[0].cells, (cell) => cell.getBoundingClientRect()) : [];
  const left = box.getBoundingClientRect().left + box.clientLeft;
  const right = left + box.clientWidth;
  const whole = columns.filter((c) => c.width && c.left + slack >= left && c.right - slack <= right);
  const neverFits = columns.some((c) => c.width > box.clientWidth);
  if (!whole.length || neverFits) return body.style.removeProperty('clip-path');
  const all = body.getBoundingClientRect();
  body.style.clipPath = `inset(0 ${all.right - whole.at(-1).right}px 0 ${whole[0].left - all.left}px)`;
}

// exact shows content that a download has as the text value, such as a time of day for a time with its date and zone.
export const exact = (value, content = value) => h('data', { value }, content);

// shownAs shows content in place of a cell's text, which a download keeps, such as names for the number of the flags.
export const shownAs = (text, ...content) => h('span', { 'data-saved': text, title: text }, ...content);

// savedRow returns the values that a file has for cells, which are texts or elements.
export function savedRow(columns, cells) {
  return cells.map((cell, i) => {
    const find = (selector) => (cell?.matches?.(selector) ? cell : cell?.querySelector?.(selector));
    const text = find('[data-saved]')?.dataset.saved ?? cell?.textContent ?? String(cell ?? '');
    const data = find('data');
    if (data || !columns[i].num) return { value: data?.value ?? text, isText: true };
    const value = text.replaceAll(',', '');
    return { value, isText: isLongInteger(value) };
  });
}

// saveFile downloads parts from csvLines under the name of a table. missing is that of download.
export const saveFile = (label, columns, parts, missing) =>
  download(`${label.split(',')[0]}.csv`, columns.map((c) => c.name), parts, missing);

// saveRows downloads lists of cells.
export const saveRows = (label, columns, rows, missing) =>
  saveFile(label, columns, [csvLines(rows.map((cells) => savedRow(columns, cells)))], missing);

// downloadButton returns a button and its status. It calls save with say, which sets the status, and the signal
// cancelled, which a second click raises.
export function downloadButton(save, id) {
  const status = h('div', { class: 'saved', role: 'status' });
  const say = (...parts) => status.replaceChildren(...parts);
  let running;
  const control = button(id, 'Download CSV', async ({ detail: clicks }) => {
    if (clicks > 1) return; // a double click must not cancel
    if (running) return running.abort();
    running = new AbortController();
    control.textContent = 'Cancel the download';
    control.classList.add('saving');
    say();
    try {
      await save({ say, cancelled: running.signal });
    } catch (err) {
      const reason = err.name === 'AbortError' ? 'the download was cancelled' : messageOf(err);
      say(h('p', { class: 'down' }, `Nothing was saved: ${reason}`));
    }
    running = undefined;
    control.classList.remove('saving');
    control.textContent = 'Download CSV';
  });
  return [control, status];
}

// partNote says which part of its rows a table shows.
export const partNote = (part) => h('p', { class: 'faint part' }, `The table shows ${part}. The download has all.`);

export async function copyLink({ target }) {
  try {
    await navigator.clipboard.writeText(location.href);
    target.textContent = 'Link copied';
  } catch {
    target.textContent = 'Copy the link from the address bar';
  }
}

export function row(columns, cells) {
  return h(
    'tr',
    {},
    cells.map((cell, i) =>
      h('td', { class: kind(columns[i]), 'data-label': columns[i].heading ?? columns[i].name }, cell ?? ''),
    ),
  );
}

// update gives an element new children. It keeps those that are the same, and the same cells of a row, and with them
// the focus and the selected text.
export function update(parent, children) {
  children.forEach((child, at) => {
    const old = parent.children[at];
    if (!old) parent.append(child);
    else if (old.tagName === 'TR') update(old, [...child.children]);
    else if (!old.isEqualNode(child)) old.replaceWith(child);
  });
  while (parent.children.length > children.length) parent.lastChild.remove();
}

// noteColumns returns the column that says why cells are empty, if some rows of a result have a note.
export const noteColumns = (rows) => (rows.some((r) => r.note) ? [{ key: 'note', name: 'Note', kind: 'note' }] : []);

export const button = (id, text, onclick) => h('button', { type: 'button', id, onclick }, text);

export const badge = (text, kind) => h('span', { class: `badge ${kind}` }, text);

// empty is what a screen shows that has no data: what that means, and the command
// that changes it.
export function empty(text, command) {
  return h('div', { class: 'empty' }, h('p', {}, text), command && h('pre', { tabindex: 0 }, command));
}

export const hasWriter = (facts) => [facts, ...(facts.partitions ?? [])].some((part) => part.writer);

// rootOf is where ledgerctl can write a stream. The page does not know the wire protocol's port, but its own port
// serves too, unless it is one node's of a cluster or the page is mounted in another program.
export function rootOf(facts) {
  if (facts.durability === 'replicated') return 'ledger://HOST:PORT';
  if (!hasWriter(facts)) return 'DIR';
  return location.pathname === '/' ? location.origin : 'ledger://HOST:PORT';
}

export const appendCommand = (name, facts, file) => `ledgerctl append ${rootOf(facts)}/${name} < ${file}`;

export const notice = (text, bad) =>
  h('div', { class: `notice${bad ? ' bad' : ''}`, role: bad ? 'alert' : null }, text);

// facts makes a list of names and values.
export const facts = (list) =>
  h(
    'dl',
    { class: 'facts' },
    list.map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, value))),
  );

// group puts separators into a whole number of any length.
export const group = (n) => String(n).replace(/\B(?=(\d{3})+(?!\d))/g, ',');

export function bytes(n) {
  if (n === null || n === undefined) return 'unknown';
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let i = 0;
  while (n >= 1024 && i < units.length - 1) {
    n /= 1024;
    i++;
  }
  return `${i === 0 || n >= 100 ? Math.round(n) : n.toPrecision(3)} ${units[i]}`;
}

// strip draws ranges of sequence numbers to scale: [{from, to, kind, title}].
export function strip(label, first, end, ranges) {
  const size = Number(end - first) || 1;
  const box = h('div', { class: 'strip', role: 'img', 'aria-label': label });
  for (const r of ranges) {
    const part = h('i', { class: r.kind, title: r.title });
    part.style.left = `${(Number(r.from - first) / size) * 100}%`;
    part.style.width = `${(Number(r.to - r.from) / size) * 100}%`;
    box.append(part);
  }
  return h(
    'div',
    {},
    box,
    h('div', { class: 'ends' }, h('span', {}, group(first)), h('span', {}, group(end))),
  );
}

// key explains the kinds of a strip.
export const key = (kinds) =>
  h(
    'ul',
    { class: 'key' },
    Object.entries(kinds).map(([kind, text]) =>
      h('li', {}, h('span', { class: 'strip' }, h('i', { class: kind })), text),
    ),
  );
