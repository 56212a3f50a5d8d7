// The order of a table's rows, which a click on a column's name chooses.

import { amount } from './decimal.js';
import { h } from './dom.js';

const byText = new Intl.Collator('en', { numeric: true }).compare;
const byAmount = (x, y) => Number(x > y) - Number(x < y);

// sorted returns rows in an order, which is a column's key, after a minus for descending. Empty cells come last.
export function sorted(rows, columns, order) {
  const column = columns.find((c) => c.key === order?.replace(/^-/, ''));
  if (!column) return rows;
  const sign = order.startsWith('-') ? -1 : 1;
  const compare = column.num ? byAmount : byText;
  const keyed = rows.map((row) => ({ row, value: column.num ? amount(row[column.key]) : (row[column.key] ?? null) }));
  const present = keyed.filter((r) => r.value !== null).sort((x, y) => sign * compare(x.value, y.value));
  return [...present, ...keyed.filter((r) => r.value === null)].map((r) => r.row);
}

// offerSorting turns the names in a table's head into buttons, which call choose with an order.
export function offerSorting(element, columns, order, choose) {
  element.querySelectorAll('th').forEach((cell, at) => {
    const { key, name } = columns[at];
    if (order === key) cell.ariaSort = 'ascending';
    if (order === `-${key}`) cell.ariaSort = 'descending';
    const onclick = () => choose(order === key ? `-${key}` : key);
    cell.replaceChildren(h('button', { type: 'button', id: `sort-${key}`, onclick }, name));
  });
}
