// A match has two parties: a taker and a maker, where its record has the side of the taker, or a buyer and a seller.
// These functions show it as one party sees it.

import { fieldFor, hasRole, wordFor } from './roles.js';

const opposites = new Map([['buy', 'sell'], ['sell', 'buy']]);
const sides = { buyer: 'buy', seller: 'sell' };

// orderFieldsOf returns the fields in which a stream's matches name orders, each with its party.
export const orderFieldsOf = (facts) => Object.entries(facts?.order_fields ?? {});

// accountFieldsOf returns the parties of a stream, each with the field of its account. Fills with one account have only
// a taker.
export function accountFieldsOf(facts) {
  const parties = { ...facts.parties };
  const hasOwnAccount = hasRole(facts, 'account') && !parties.taker && !parties.buyer;
  if (hasOwnAccount) parties.taker = fieldFor(facts, 'account');
  return Object.entries(parties);
}

// sideOf returns the side of a party, or of a record with one party. See byRole.
export function sideOf(record, role) {
  const side = String(record.side ?? '');
  return sides[role] ?? (role === 'maker' ? (opposites.get(side) ?? side) : side);
}

// rolesOf returns the roles in which a match names an order. namesIn returns the order's names in a field.
export function rolesOf(facts, record, namesIn) {
  const naming = orderFieldsOf(facts).filter(([field]) => namesIn(field).includes(String(record[field])));
  return [...new Set(naming.map(([, role]) => role))];
}

// seenBy returns the columns of a table of matches with the side of one party. roles returns that party's in a record.
export function seenBy(columns, roles) {
  const stored = columns.find((column) => column.role === 'side');
  const storedSide = (r) => stored && wordFor(stored.facts, stored.key, r[stored.key]);
  const sidesIn = (r) => roles(r).map((role) => sideOf({ side: storedSide(r) }, role));
  const side = { name: 'Side', cell: (r) => sidesIn(r).join(' and ') };
  const role = { name: 'Role', cell: (r) => roles(r).join(' and ') };
  if (stored) return columns.flatMap((column) => (column === stored ? [side, role] : column));
  return columns.flatMap((column) => (column.role === 'qty' ? [column, side, role] : column));
}

// termsOf divides a condition at its outermost && or and. Each term is a list of tokens, spaces included.
function termsOf(where) {
  const tokens = where.match(/"[^"]*"|'[^']*'|\w+|&&|\|\||./gs) ?? [];
  const terms = [[]];
  let [depth, awaitsBound] = [0, false];
  for (const token of tokens) {
    if ('(['.includes(token)) depth++;
    if (')]'.includes(token)) depth--;
    const word = depth ? '' : token.toLowerCase();
    if (word === '||' || word === 'or') return [tokens];
    const divides = word === '&&' || (word === 'and' && !awaitsBound);
    if (word === 'between' || word === 'and') awaitsBound = word === 'between';
    if (divides) terms.push([]);
    else terms.at(-1).push(token);
  }
  return terms;
}

// forRecords returns the part of a filter of positions that tests records. Where a match has two accounts, the terms
// about account select whole positions instead.
export function forRecords(facts, where = '') {
  const hasField = facts.schema.fields.some((f) => f.name === 'account');
  if (hasField || accountFieldsOf(facts).length < 2) return where;
  const ofRecords = termsOf(where).filter((term) => !term.includes('account'));
  return ofRecords.map((term) => term.join('').trim()).join(' && ');
}

// ofPositions returns the part of a filter that selects whole positions by their accounts and symbols.
export function ofPositions(facts, where = '') {
  const names = ['account', 'sym', 'symbol', fieldFor(facts, 'account'), fieldFor(facts, 'sym')];
  const terms = termsOf(where).filter((term) => term.some((token) => names.includes(token)));
  return terms.map((term) => term.join('').trim()).join(' && ');
}
