// Exact arithmetic on the server's decimals. An amount is a BigInt in steps of 10^-40, which holds any product of two
// fields.

import { group } from './dom.js';

const places = 40;
const one = 10n ** BigInt(places);

// amount reads a decimal. It returns null for an empty cell.
export function amount(text) {
  const [, whole, fraction = ''] = String(text ?? '').match(/^(-?\d+)(?:\.(\d+))?$/) ?? [];
  return whole ? BigInt(whole + fraction.padEnd(places, '0').slice(0, places)) : null;
}

export const sum = (amounts) => amounts.reduce((total, n) => total + n, 0n);

// written writes an amount with all its decimals, and at least some.
export function written(n, decimals = 0) {
  const size = n < 0n ? -n : n;
  const fraction = String(size % one).padStart(places, '0').replace(/0+$/, '').padEnd(decimals, '0');
  return `${n < 0n ? '-' : ''}${size / one}${fraction && `.${fraction}`}`;
}

// grouped is written with groups of digits. It writes nothing for null.
export const grouped = (n, decimals) => (n === null ? '' : written(n, decimals).replace(/\d+/, group));

// decimalsOf returns the most places that one of some decimals has.
export const decimalsOf = (column) =>
  column.reduce((most, text) => Math.max(most, String(text ?? '').split('.')[1]?.length ?? 0), 0);

// rounded rounds halves away from zero.
export function rounded(n, decimals) {
  const step = 10n ** BigInt(places - decimals);
  const half = n < 0n ? -step / 2n : step / 2n;
  return ((n + half) / step) * step;
}

// trimmed returns a function that writes a column's decimals without final zeros after the second place. Spaces as wide
// as a digit keep the points in line.
export function trimmed(column) {
  const trim = (text) => String(text ?? '').replace(/(\.\d{2,}?)0+$/, '$1');
  const decimals = decimalsOf(column.map(trim));
  return (text) => trim(text).replace(/\.\d+$/, (fraction) => fraction.padEnd(decimals + 1, '\u2007'));
}

// aligned returns a function that writes each of a column's decimals with as many places as the longest has.
export function aligned(column) {
  const decimals = decimalsOf(column);
  return (text) => grouped(amount(text), decimals);
}

// averages returns a function that writes a column's average prices without final zeros. It rounds to six places, or
// to six digits if a price is smaller than 1. Spaces as wide as a digit keep the points in line.
export function averages(column) {
  const short = (text) => {
    const zeros = String(text).match(/^-?0\.(0*)[1-9]/)?.[1].length ?? 0;
    return amount(text) === null ? '' : grouped(rounded(amount(text), 6 + zeros));
  };
  const tail = (text) => text.match(/\.\d+$/)?.[0] ?? '';
  const widest = column.reduce((most, text) => Math.max(most, tail(short(text)).length), 0);
  return (text) => short(text) && short(text) + '\u2007'.repeat(widest - tail(short(text)).length);
}

// quotient divides two decimals. It returns null if one is empty, or the second is 0.
export const quotient = (a, b) => (amount(a) !== null && amount(b) ? written((amount(a) * one) / amount(b)) : null);

// averagePrice weights the prices of fills by their quantities, and rounds to six places, or to those
// of the prices if they have more.
export function averagePrice(fills) {
  const quantity = sum(fills.map((fill) => fill.qty));
  if (!quantity) return null;
  const decimals = Math.max(6, decimalsOf(fills.map((fill) => written(fill.px))));
  return rounded(sum(fills.map((fill) => fill.px * fill.qty)) / quantity, decimals);
}
