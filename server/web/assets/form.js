// Inputs whose values are kept in the URL, and the errors and warnings that a request returns.

import { h, notice } from './dom.js';
import { missingLines } from './missing.js';
import { fromUTC, toUTC } from './time.js';
import { forScreen, messageOf } from './wording.js';

// input returns a text input with the value that the URL has for its name.
export const input = (name, params, placeholder) =>
  h('input', { id: name, name, value: params.get(name), placeholder, spellcheck: 'false', autocapitalize: 'off' });

// timeInput is input for a time. The URL has it in UTC, and the input in a zone, which is the page's by default.
export function timeInput(name, params, placeholder, timeZone) {
  const control = input(name, params, placeholder);
  control.value = fromUTC(control.value, timeZone);
  return control;
}

export const field = (label, control, size = '') => h('label', { class: size }, label, control);

// values returns the inputs of a form that are not blank.
export const values = (form) => Object.fromEntries([...new FormData(form)].filter(([, v]) => v.trim()));

// timeOf is toUTC for the text of an input. Its error names the input.
export function timeOf(name, text, near, timeZone) {
  try {
    return toUTC(text, near, timeZone);
  } catch (err) {
    throw Object.assign(err, { input: name });
  }
}

export const none = '-'; // in place of a stream's name

const choiceKey = (name, id) => `ledger.${id}.${name}`;

export const rememberChoice = (name, id, stream) => localStorage.setItem(choiceKey(name, id), stream);

// knownChoice returns the stream that the address names for a parameter, or else the one of some names that the user
// has last chosen for this stream. Without either, it returns null.
export function knownChoice({ name, params }, id, names) {
  const remembered = localStorage.getItem(choiceKey(name, id));
  return params.get(id) || ([none, ...names].includes(remembered) ? remembered : null);
}

// streamChoice offers other streams for a parameter. It selects the knownChoice, which the address then names. A choice
// applies at once.
export function streamChoice(context, id, names) {
  const { name, params } = context;
  const wanted = knownChoice(context, id, names) ?? none;
  params.update({ [id]: wanted });
  // A link may name a stream that is not offered, and the server then says why.
  const offered = [...new Set([none, ...names, wanted])];
  const option = (value) => h('option', { value, selected: value === wanted }, value === none ? 'none' : value);
  const onchange = ({ target }) => {
    rememberChoice(name, id, target.value);
    target.form.requestSubmit();
  };
  return h('select', { id, name: id, onchange }, offered.map(option));
}

// chosenStream returns the stream in a value of streamChoice, or ''.
export const chosenStream = (value) => (!value || value === none ? '' : value);

export function clearError(form) {
  for (const control of form.elements) control.removeAttribute('aria-invalid');
}

// explain returns a notice for an error, and marks the input and the position that the error names.
export function explain(err, form) {
  const isExplained = err.status || err instanceof RangeError;
  const message = messageOf(err);
  const box = notice(isExplained ? message : `Request failed: ${message}`, true);
  const [, name = err.input, column] = err.message.match(/^([a-z_]+): (?:column (\d+):)?/) ?? [];
  const control = name && form.elements.namedItem(name);
  if (!control) return box;
  control.setAttribute('aria-invalid', 'true');
  control.closest('details')?.setAttribute('open', '');
  control.focus();
  if (column) {
    const before = [...control.value].slice(0, column - 1).join(''); // the server counts code points
    const [, word, after] = control.value.slice(before.length).match(/^(\w+|.?)(.*)/su);
    control.setSelectionRange(before.length, before.length + word.length);
    box.append(h('pre', {}, before, h('mark', {}, word || ' '), after));
  }
  return box;
}

// runPeriodForm shows the result for a form with the times since and until, and puts later values in the address,
// beside the parameters that keeps names.
export async function runPeriodForm(form, output, { facts, params, signal, reload }, { keeps, result }) {
  const submit = (args) => {
    params.push({ ...args, ...params.only(...keeps) });
    reload();
  };
  const withArgs = async (action) => {
    try {
      const args = values(form);
      for (const end of ['since', 'until']) args[end] &&= timeOf(end, args[end], facts.max_ts);
      await action(args);
    } catch (err) {
      if (!signal.aborted) output.replaceChildren(explain(err, form));
    }
  };
  form.addEventListener('submit', (e) => {
    e.preventDefault();
    withArgs(submit);
  });
  await withArgs(async (args) => output.replaceChildren(...(await result(args))));
}

const warning = (text) => h('p', { class: 'warn' }, text);

// warnings returns notices for a response's missing records and notes.
export const warnings = (response) =>
  [...missingLines(response), ...(response.notes ?? []).map((note) => forScreen(note))].map(warning);

// A WarningList shows the warnings of a screen that makes several requests, each text once.
export class WarningList {
  box = h('div', { class: 'warnings', role: 'status' });
  #responses = new Map();
  #result;

  // result is an element with warnings of its own, which the list does not repeat.
  constructor(result) {
    this.#result = result;
  }

  // set replaces the warnings of one kind of request.
  set(request, { gaps = [], lacks, notes = [] }) {
    this.#responses.set(request, { gaps, notes: lacks ? [lacks, ...notes] : notes });
    const all = [...this.#responses.values()];
    const distinct = new Map(all.flatMap((r) => r.gaps).map((g) => [JSON.stringify(g), g]));
    const own = warnings({ gaps: [...distinct.values()], notes: [...new Set(all.flatMap((r) => r.notes))] });
    const ofResult = [...(this.#result?.querySelectorAll('.warn') ?? [])].map((line) => line.textContent);
    const lines = own.filter((line) => !ofResult.includes(line.textContent));
    // A screen reader would read the same texts again.
    if (lines.map((line) => line.textContent).join('') !== this.box.textContent) this.box.replaceChildren(...lines);
  }

  clear() {
    this.#responses.clear();
    this.box.replaceChildren();
  }
}
