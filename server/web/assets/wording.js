// The server's messages in the words of the screens. The server names flags and commands, which a screen has under
// other names or not at all.

const toFields = '; say which field is which under “Fields”';

// A command that declares something, with the words that lead to it.
const declaration = (rest) => new RegExp(`(?::|, as in|, run| with) ledgerctl alter ${rest.source}`, 'g');

const phrases = [
  [/(?:ledgerctl )?orders --open lists/g, 'Orders lists'],
  [/name that too$/, 'choose it under “Fills in”'],
  [/; if (so|not), .*Config\.Meanings/, toFields],
  [/; (say which, as in|name the field with) --role \w+=\w+/, toFields],
  [/; --price and --quantity name the fields/, toFields],
  [/, or in Go with [^;]*/g, ''],
  [declaration(/(?!FILLS)\S+ --role (?:price|quantity|side|symbol|account|order|kind|tif)=\w*/), ' under “Fields”'],
  [declaration(/(?!FILLS)\S+ --holds fills/), ' under “Fields”, with “no field” as the kind of record'],
  // No screen can declare these, because the page changes no stream.
  [declaration(/\S+ --(?:values|role|holds)(?: '.*?}'| [\w=,]+)?/), ' in the stream (see docs/meanings.md)'],
];

// The parameters whose controls have other names.
const controlNames = new Map([['marks', 'marks_stream'], ['open', 'show']]);

// labelOf returns the label of the present screen's control for a flag, or undefined if the screen has none.
function labelOf(flag) {
  const name = flag.replace(/^--/, '').replaceAll('-', '_');
  const control = document.querySelector(`main [name="${controlNames.get(name) ?? name}"]`);
  const label = control?.matches('textarea') ? control.closest('details') : control?.closest('label');
  return label?.firstChild.textContent.trim();
}

// The user's own input in quotes names no control.
const quoted = /"(?:\\.|[^"\\])*"/.source;
const flagOrLiteral = new RegExp(`${quoted}|(?<![\\w-])(--[a-z][a-z-]*)`, 'g');
const clause = new RegExp(`(?:${quoted}|[^;])+`, 'g');

const withPhrases = (text) => phrases.reduce((result, phrase) => result.replace(...phrase), text);

const namesCommand = (text) => /\bledgerctl\b/.test(text.replace(new RegExp(quoted, 'g'), ''));

// isPossible reports whether a text names no command, and the screen has a control for each of its flags.
const isPossible = (text) =>
  !namesCommand(text) && text.matchAll(flagOrLiteral).every(([, flag]) => !flag || labelOf(flag));

// withLabels names the controls of the screen in place of flags. Another flag becomes a noun, as in "the opening".
const withLabels = (text) =>
  text.replace(flagOrLiteral, (literal, flag) => {
    if (!flag) return literal;
    const label = labelOf(flag);
    return label ? `“${label}”` : `the ${flag.slice(2).replaceAll('-', ' ')}`;
  });

const clausesOf = (text) => withPhrases(text).match(clause) ?? [];

// forCell rewords the note of a row, in which each clause may be a cause of its own.
export const forCell = (text) =>
  withLabels(clausesOf(text).filter((part, at) => at === 0 || !namesCommand(part)).join(';'));

// possibleAdvice returns a clause without the alternatives that the screen lacks, or '' if it lacks the first.
function possibleAdvice(text) {
  const [first, ...others] = text.split(/(?=, or )|(?<!,)(?= or )/);
  return isPossible(first) ? [first, ...others.filter(isPossible)].join('') : '';
}

// forScreen rewords a message, without the advice that cannot be followed on the screen. The first clause is the cause.
export function forScreen(text) {
  const [cause = '', ...advice] = clausesOf(text);
  return withLabels([cause, ...advice.map(possibleAdvice).filter(Boolean)].join(';'));
}

// messageOf returns the text of an error.
export function messageOf(err) {
  // An error may begin with the parameter that it is about.
  const relabel = (start, name) => {
    const label = labelOf(name);
    return label && label.toLowerCase() !== name ? `${label}: ` : start;
  };
  return forScreen(err.message).replace(/^([a-z_]+): /, relabel);
}
