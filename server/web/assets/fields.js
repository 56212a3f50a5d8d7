// Saying which field is which: the questions that a stream leaves open, and the screen Fields. The answers go into the
// address, and change nothing in the stream.

import { button, h } from './dom.js';
import { field } from './form.js';
import { fieldFor, hasRole, holdsOf } from './roles.js';

// The roles that the screen offers, by their standard names. word is the name in the parameter role. The server
// refuses to hear that no field has a role with isRequired.
const roles = {
  px: { word: 'price', isRequired: true },
  qty: { word: 'quantity' },
  side: { word: 'side' },
  sym: { word: 'symbol' },
  account: { word: 'account' },
  order: { word: 'order', noun: 'order ID', isRequired: true },
  kind: { word: 'kind', noun: 'kind of record' },
  tif: { word: 'tif', noun: 'time in force' },
};
const nounOf = (role) => roles[role].noun ?? roles[role].word;

// answersIn returns the fields that the address names, by the words of their roles. '' means that no field has a role.
const answersIn = (params) => new Map((params.get('role')?.split(',') ?? []).map((pair) => pair.split('=')));

// answer puts the field of a role into the address. undefined withdraws the answer.
function answer({ params, reload }, role, name) {
  const answers = answersIn(params);
  if (name === undefined) answers.delete(roles[role].word);
  else answers.set(roles[role].word, name);
  const changes = { role: [...answers].map((pair) => pair.join('=')).join() || undefined };
  if (role === 'kind') changes.holds = name === '' ? 'fills' : undefined; // records without a kind are all fills
  params.update(changes);
  reload();
}

// questionFor returns the first question about one of some roles that the server cannot decide, or null.
export function questionFor(context, needed) {
  const { spare, undecided = [] } = holdsOf(context.facts);
  const role = undecided.find((open) => needed.includes(open));
  if (!role) return null;
  const choice = (text, name) => button(null, text, () => answer(context, role, name));
  const isSingle = spare.length === 1;
  return h(
    'div',
    { class: 'tools' },
    h('strong', {}, isSingle ? `Is ${spare[0]} the ${nounOf(role)}?` : `Which field is the ${nounOf(role)}?`),
    spare.map((name) => choice(isSingle ? 'Yes' : name, name)),
    choice(isSingle ? 'No' : 'None of them', ''),
  );
}

function roleChoice(context, role) {
  const { facts, params } = context;
  const { word, isRequired } = roles[role];
  const given = answersIn(params).get(word);
  const isFound = given === undefined && hasRole(facts, role);
  const choices = [
    { text: isFound ? `automatic: ${fieldFor(facts, role)}` : 'automatic' },
    ...(isRequired ? [] : [{ text: 'no field', name: '' }]),
    ...(facts.schema.fields ?? []).map(({ name }) => ({ text: name, name })),
  ];
  const options = choices.map(({ text, name }) => h('option', { selected: name === given }, text));
  const onchange = ({ target }) => answer(context, role, choices[target.selectedIndex].name);
  return field(`The ${nounOf(role)} `, h('select', { id: `role-${word}`, onchange }, options));
}

export function show(main, context) {
  const needs =
    'The chart needs the price and the quantity of fills. Positions also needs their side or their account. ' +
    'Book and Orders need the order ID. Each screen appears when the stream has its fields.';
  main.replaceChildren(
    h('h1', {}, 'Fields'),
    h('p', {}, needs),
    h('div', { class: 'tools' }, Object.keys(roles).map((role) => roleChoice(context, role))),
    h('p', { class: 'faint' }, 'Your choices stay in the address of this page. They do not change the stream.'),
  );
}
