// The query screen's list of functions, and its example.

import { address } from './address.js';
import { isID } from './codes.js';
import { facts as list, h } from './dom.js';
import { fieldFor, holdsOf } from './roles.js';

const functions = [
  ['count()', 'The number of records'],
  ['sum(qty), avg(px)', 'The total and the average'],
  ['min(px), max(px)', 'The lowest and highest value'],
  ['first(px), last(px)', 'In the order of storage'],
  ['earliest(px), latest(px)', 'In the order of time'],
  ['vwap(px,qty)', 'The average, weighted by quantity'],
  ['twap(px)', 'The average, weighted by time'],
  ['notional(px,qty)', 'The total of price times quantity'],
  ['median(px), quantile(px,0.99)', 'Exact quantiles'],
  ['stddev(px)', 'The standard deviation'],
  ['distinct(sym)', 'The number of different values'],
  ['sum(abs(qty))', 'Without the sign'],
  ['round(avg(px),2)', 'Rounded to two decimals'],
  ['sum(if(qty > 100, qty, 0))', 'One of two values, by a condition'],
  ['max(px) - min(px) as spread', 'Arithmetic, and a column’s name'],
];

// exampleFor returns a query that uses only a stream's own fields.
function exampleFor(facts) {
  const fields = facts.schema.fields ?? [];
  const [px, qty, sym] = ['px', 'qty', 'sym'].map((role) => fieldFor(facts, role));
  const hasNumber = (name) => fields.some((f) => f.name === name && !isID(f));
  const by = fields.some((f) => f.name === sym) && { by: sym };
  const select = `count(), sum(${qty}), vwap(${px},${qty})`;
  const { what, fills } = holdsOf(facts);
  const hasAmounts = hasNumber(px) && hasNumber(qty);
  const holdsFills = hasAmounts && what === 'fills';
  if (hasAmounts && fills) return { select, where: fills, ...by };
  return { select: holdsFills ? select : 'count(), min(ts), max(ts)', ...by };
}

// functionHelp returns the list, with a link that runs an example on a stream.
export function functionHelp(name, facts) {
  const example = exampleFor(facts);
  const text = example.by ? `${example.select} by ${example.by}` : example.select;
  return h(
    'details',
    { id: 'functions', open: true },
    h('summary', {}, 'Functions'),
    h('p', {}, 'Run an example: ', h('a', { class: 'mono', href: address(name, 'query', example) }, text)),
    list(functions),
  );
}
