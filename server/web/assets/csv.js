// CSV files that are safe to open in a spreadsheet.

export const isNumber = (text) => /^-?(0|[1-9]\d*)(\.\d+)?$/.test(text);

// A spreadsheet keeps 15 digits of a number.
export const isLongInteger = (text) => /^-?\d{16,}$/.test(text);

// What a spreadsheet evaluates or converts: formulas, numbers and times in any notation, truth values, and dates with
// the name of a month in the usual European languages.
const converted = [
  /^\s|^'*[=+\-@#＝＋－＠]/,
  /^[($€£¥]*[\d.,][\d.,:/e%+\- $€£¥)]*([ap]m?)?$/i,
  /^(true|false)$/i,
  /^(?=.*\d)[\d ./-]*(jan|ene|gen|f[eé][bv]|m[aä][riyg]|mrz|a[pvb]r|ju[nli]|aug|ago|se[pt]|o[ckt]t|nov|d[eéi][cz])\p{L}*[\d ,./-]*$/iu,
];

// cell puts an apostrophe before text that a spreadsheet would not keep, such as =A1, 0700 or MAR-26.
function cell({ value, isText }) {
  if (value === '' || (!isText && isNumber(value))) return value;
  const mark = converted.some((pattern) => pattern.test(value)) ? "'" : '';
  return `"${mark}${value.replaceAll('"', '""')}"`;
}

// csvLines returns a part of a file for rows of {value, isText}. A browser can keep a blob on the disk.
export const csvLines = (rows) => new Blob([rows.map((r) => `${r.map(cell).join()}\r\n`).join('')]);

// download saves parts from csvLines. The byte order mark tells spreadsheets that the file is UTF-8. missing are
// sentences about rows that the file lacks. Each becomes a last row, because a file travels without its screen.
export function download(file, names, parts, missing = []) {
  const texts = (values) => names.map((_, at) => ({ value: values[at] ?? '', isText: true }));
  const header = csvLines([texts(names)]);
  const footer = csvLines(missing.map((sentence) => texts([`Incomplete: ${sentence}`])));
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob(['\ufeff', header, ...parts, footer], { type: 'text/csv' }));
  link.download = file;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
