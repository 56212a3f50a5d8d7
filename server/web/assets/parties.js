// A match has two parties, and its record has the side of the taker. These functions show it as one party sees it.

import { wordFor } from './roles.js';

const opposites = new Map([['buy', 'sell'], ['sell', 'buy']]);

export const orderFields = { taker: ['taker', 'taker_order'], maker: ['maker', 'maker_order'] };

// sideOf returns the side of the taker or the maker of a match, or of a record with one party. See byRole.
export function sideOf(record, role) {
  const side = String(record.side ?? '');
  return role === 'maker' ? (opposites.get(side) ?? side) : side;
}

// rolesOf returns the roles in which a match names one of some orders.
export function rolesOf(record, orders) {
  const isNamed = (role) => orderFields[role].some((field) => field in record && orders.has(String(record[field])));
  return Object.keys(orderFields).filter(isNamed);
}

// seenBy returns the columns of a table of matches with the side of one party. roles returns that party's in a record.
export function seenBy(columns, roles) {
  const { key, facts } = columns.find((column) => column.role === 'side') ?? {};
  const sideFor = (r, role) => sideOf({ side: wordFor(facts, key, r[key]) }, role);
  const side = { name: 'Side', cell: (r) => roles(r).map((role) => sideFor(r, role)).join(' and ') };
  const role = { name: 'Role', cell: (r) => roles(r).join(' and ') };
  return columns.flatMap((column) => (column.role === 'side' ? [side, role] : column));
}
