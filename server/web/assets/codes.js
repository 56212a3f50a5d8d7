// The names of the codes in the fields side and kind, as package shapes defines them.

const sides = 'buy,sell,none';
const kinds = ',limit,reduce,cancel,ioc,print,market,halt,resume,replace,fok,post-only,execute,clear' +
  ',new,reject,expire,pending,memo';
const names = new Map([
  ['side', sides.split(',')],
  ['kind', kinds.split(',')],
]);

// named returns a value as text. Dictionary strings and unknown codes are unchanged.
export const named = (field, value) => (typeof value === 'number' && names.get(field)?.[value]) || String(value ?? '');

// isID reports whether a field of a schema holds IDs, which are text.
export const isID = (field) => field.kind === 'uuid' || field.kind.startsWith('char');

// executions selects the trades among order events. A print is the execution of a hidden order.
export const executions = 'kind in ["execute", "print"]';

// amends reports whether a record corrects or voids an earlier trade: FlagCorrect or FlagBust.
export const amends = (record) => (record.flags & 0x300) !== 0;
