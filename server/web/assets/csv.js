// CSV files that are safe to open in a spreadsheet.

import { h } from './dom.js';

export const isNumber = (text) => /^-?(0|[1-9]\d*)(\.\d+)?$/.test(text);

// cell puts an apostrophe before text that a spreadsheet would evaluate or convert, such as =A1 or 0700.
function cell(text) {
  if (text === '' || isNumber(text)) return text;
  const converted = /^\s|^'*[=+\-@＝＋－＠]|^[\d.][\d.,:/e%+\- ]*$|^(true|false)$/i.test(text);
  return `"${converted ? "'" : ''}${text.replaceAll('"', '""')}"`;
}

// download saves rows of strings. The byte order mark tells spreadsheets that the file is UTF-8.
export function download(file, rows) {
  const text = rows.map((r) => `${r.map(cell).join()}\r\n`).join('');
  const href = URL.createObjectURL(new Blob(['\ufeff', text], { type: 'text/csv' }));
  h('a', { href, download: file }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
