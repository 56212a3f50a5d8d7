// The order of a table's rows, which a click on a column's name chooses.

import { amount } from './decimal.js';
import { h } from './dom.js';

const byText = new Intl.Collator('en', { numeric: true }).compare;
const byValue = (x, y) => Number(x > y) - Number(x < y);

// sorted returns rows in an order, which is a column's key, after a minus for descending. Empty cells come last.
export function sorted(rows, columns, order) {
  const column = columns.find((c) => c.key === order?.replace(/^-/, ''));
  if (!column) return rows;
  const sign = order.startsWith('-') ? -1 : 1;
  const compare = column.num || column.time ? byValue : byText;
  const keyed = rows.map((row) => ({ row, value: column.num ? amount(row[column.key]) : (row[column.key] ?? null) }));
  const present = keyed.filter((r) => r.value !== null).sort((x, y) => sign * compare(x.value, y.value));
  return [...present, ...keyed.filter((r) => r.value === null)].map((r) => r.row);
}

// offerSorting turns the names in a table's head into buttons. They set the parameter sort, and then call redraw.
export function offerSorting(element, columns, params, redraw) {
  const heads = element.querySelectorAll('th');
  const mark = () =>
    columns.forEach(({ key }, at) => {
      heads[at].ariaSort = { [key]: 'ascending', [`-${key}`]: 'descending' }[params.get('sort')] ?? null;
    });
  columns.forEach(({ key, name }, at) => {
    const onclick = () => {
      params.update({ sort: params.get('sort') === key ? `-${key}` : key });
      mark();
      redraw();
    };
    heads[at].replaceChildren(h('button', { type: 'button', id: `sort-${key}`, onclick }, name));
  });
  mark();
}
