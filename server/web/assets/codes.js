// The names of the codes in the fields side, kind and flags, as package shapes defines them.

import { isLongInteger, isNumber } from './csv.js';

const sides = 'buy,sell,none';
const kinds = ',limit,reduce,cancel,ioc,print,market,halt,resume,replace,fok,post-only,execute,clear' +
  ',new,reject,expire,pending,memo';
const names = new Map([
  ['side', sides.split(',')],
  ['kind', kinds.split(',')],
]);

// named returns a standard code as text. Strings and unknown codes are unchanged. For stored values, see wordFor.
export const named = (field, value) => (typeof value === 'number' && names.get(field)?.[value]) || String(value ?? '');

const flags = 'synthetic,hidden,maker done,auction,block,implied,,,correction,bust,aggregate,replay,snapshot,more' +
  ',gap,odd lot';
const flagsByBit = flags.split(',');

// flagNames returns the names of the bits that are set in a number.
export function flagNames(value) {
  const set = [];
  for (let bit = 0; bit < 32; bit++) if (value & (1 << bit)) set.push(flagsByBit[bit] || `bit ${bit}`);
  return set;
}

const withoutAmounts = ['cancel', 'reduce', 'market', 'halt', 'resume', 'clear', 'reject', 'expire', 'pending', 'bust'];

// isUnstated reports whether the price or quantity of a kind of event is a zero that stands for none.
export const isUnstated = (kind, value) => Number(value) === 0 && withoutAmounts.includes(kind.toLowerCase());

// isTrade reports whether a record's price is that of a new trade. kind is its word, if the stream has kinds.
export const isTrade = (record, kind) => !amendment(record) && [undefined, 'execute', 'print'].includes(kind);

// numberedIDs are the roles and names of the fields that identify an order or a trade, also where they are numbers.
export const numberedIDs = [
  ...['order', 'client', 'trade', 'taker', 'maker'],
  ...['taker_order', 'maker_order', 'buyer_order', 'seller_order', 'taker_seq', 'maker_seq'],
];

// isID reports whether a field of a schema holds IDs, which are text.
export const isID = (field) => field.kind === 'uuid' || field.kind.startsWith('char');

// amendmentFlags are those of a record that corrects or voids an earlier trade: FlagCorrect and FlagBust.
export const amendmentFlags = 0x300;

const amends = (record) => (record.flags & amendmentFlags) !== 0;

// amendment names what a record does to an earlier trade. Only a stream with trade IDs has these flags.
export function amendment(record) {
  if (!amends(record) || !('trade' in record || 'ref' in record)) return '';
  return record.flags & 0x200 ? 'bust' : 'correction';
}

const keptTotals =
  /^(?:CumQty: |14=)([\d.]+)(?: 151=([\d.]+))?(?: 38=([\d.]+))?(?: 432=(\d{8})| 59=([01]))?(?: 115=(.+))?$/;

// totalsInWords writes the totals that a FIX import keeps in ref, as ledgerctl does. It returns '' for an ID.
export function totalsInWords(ref) {
  const [, filled, open, ordered, date, duration, route] = keptTotals.exec(ref) ?? [];
  const parts = [
    filled && `${filled} filled`,
    open && `${open} open`,
    ordered && `${ordered} ordered`,
    date && `until ${date.slice(0, 4)}-${date.slice(4, 6)}-${date.slice(6)}`,
    duration && (duration === '0' ? 'for the day' : 'beyond the day'),
    route && `via ${route}`,
  ];
  return parts.filter(Boolean).join(', ');
}

// isText reports whether a field's value is a name and not an amount. JSON has 64-bit numbers as strings too.
export function isText(field, value) {
  if (!field || field.scale || typeof value !== 'string') return false;
  return !/^[iu]64$/.test(field.kind) || !isNumber(value) || value.includes('.') || isLongInteger(value);
}

// literal writes a value for a condition. Strings have no escapes there, so an unusual one is written by its bytes.
export function literal(value) {
  if (typeof value === 'number') return String(value);
  if (!/["\p{Cc}]/u.test(value ?? '')) return `"${value ?? ''}"`;
  const digits = Array.from(new TextEncoder().encode(value), (byte) => byte.toString(16).padStart(2, '0'));
  return `x'${digits.join('')}'`;
}
