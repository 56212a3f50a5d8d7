// What a stream's fields and values mean. The server finds that, and lists the fields by their standard names.

import { named } from './codes.js';

// fieldFor returns the field with a role. Any other name stands for itself.
export const fieldFor = (facts, role) => (Object.hasOwn(facts?.roles ?? {}, role) ? facts.roles[role] : role);

// roleOf returns the standard name of a field that has a role, and otherwise its own.
export const roleOf = (facts, field) => Object.entries(facts.roles ?? {}).find(([, f]) => f === field)?.[0] ?? field;

// hasRole reports whether a stream has a field with a role or a name.
export const hasRole = (facts, role) => (facts.schema.fields ?? []).some((f) => f.name === fieldFor(facts, role));

// codesOf returns what the values of a side, a kind or a status mean. Another field has no codes.
export function codesOf(facts, field) {
  const all = facts?.meanings?.codes ?? {};
  return Object.hasOwn(all, field) ? all[field] : undefined;
}

// wordFor returns the word of a stored value, such as buy, or else the value as text.
export function wordFor(facts, field, value) {
  const codes = codesOf(facts, field);
  if (Object.hasOwn(codes?.words ?? {}, value)) return codes.words[value];
  return codes?.standard && !codes.warning ? named(codes.role, value) : String(value ?? '');
}

// shownFor is wordFor for a table, where strings that nothing states stay as they are.
export function shownFor(facts, field, value) {
  const codes = codesOf(facts, field);
  return codes?.strings && !codes.stated ? String(value ?? '') : wordFor(facts, field, value);
}

// holdsOf returns what a stream's records are: what, stated, and perhaps fills, which is a condition for the fills.
export const holdsOf = (facts) => facts?.meanings?.holds ?? {};

// formOf returns the form of a stream: table, fills, quotes, events, executions, requests, states or reports.
export const formOf = (facts) => holdsOf(facts).form;

// holdsExecutions reports whether a stream has the shape execution.
export const holdsExecutions = (facts) => formOf(facts) === 'executions';

// hasStandardFlags reports whether a stream has a shape with flags. In other streams the bits are the user's.
export function hasStandardFlags(facts) {
  const has = (name) => facts.schema.fields.some((f) => f.name === name);
  const hasParties = has('taker') && has('maker');
  return formOf(facts) !== 'table' && (hasParties || has('trade') || has('venue_seq') || holdsExecutions(facts));
}

// byRole returns a record that also has its values under the standard names, with words for its side and kind.
export function byRole(facts, record) {
  const result = { ...record };
  for (const role of ['px', 'qty', 'sym', 'side', 'kind', 'account', 'order']) {
    const field = fieldFor(facts, role);
    if (field in record) result[role] = codesOf(facts, field) ? wordFor(facts, field, record[field]) : record[field];
  }
  return result;
}
