// A match has two parties, and its record has the side of the taker. These functions show it as one party sees it.

import { named } from './codes.js';

const opposites = new Map([['buy', 'sell'], ['sell', 'buy']]);

export const orderFields = { taker: ['taker', 'taker_order'], maker: ['maker', 'maker_order'] };

// sideOf returns the side of the taker or the maker of a match, or of a record with one party.
export function sideOf(record, role) {
  const side = named('side', record.side);
  return role === 'maker' ? (opposites.get(side) ?? side) : side;
}

// rolesOf returns the roles in which a match names one of some orders.
export function rolesOf(record, orders) {
  const isNamed = (role) => orderFields[role].some((field) => field in record && orders.has(String(record[field])));
  return Object.keys(orderFields).filter(isNamed);
}

// seenBy returns the columns of a table of matches with the side of one party. roles returns that party's in a record.
export function seenBy(columns, roles) {
  const key = columns.find((column) => column.role === 'side')?.key;
  const side = { name: 'Side', cell: (r) => roles(r).map((role) => sideOf({ side: r[key] }, role)).join(' and ') };
  const role = { name: 'Role', cell: (r) => roles(r).join(' and ') };
  return columns.flatMap((column) => (column.role === 'side' ? [side, role] : column));
}
