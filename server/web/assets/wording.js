// The server's messages in the words of the screens. The server names flags, which a screen has under other names or
// not at all.

const toFields = '; say which field is which under “Fields”';

const phrases = [
  [/orders --open lists/g, 'Orders lists'],
  [/name that too$/, 'choose it under “Fills in”'],
  [/; if (so|not), .*Config\.Meanings/, toFields],
  [/; (say which, as in|name the field with) --role \w+=\w+/, toFields],
  [/; --price and --quantity name the fields/, toFields],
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

// The user's own input in quotes and a command for the terminal name no control.
const quoted = /"(?:\\.|[^"\\])*"/.source;
const flagOrLiteral = new RegExp(`${quoted}|ledgerctl [^;]*|(?<![\\w-])(--[a-z][a-z-]*)`, 'g');
const clause = new RegExp(`(?:${quoted}|[^;])+`, 'g');

const withPhrases = (text) => phrases.reduce((result, phrase) => result.replace(...phrase), text);

// isPossible reports whether the screen has a control for each flag in a text.
const isPossible = (text) => text.matchAll(flagOrLiteral).every(([, flag]) => !flag || labelOf(flag));

// withLabels names the controls of the screen in place of flags. Another flag becomes a noun, as in "the opening".
export const withLabels = (text) =>
  withPhrases(text).replace(flagOrLiteral, (literal, flag) => {
    if (!flag) return literal;
    const label = labelOf(flag);
    return label ? `“${label}”` : `the ${flag.slice(2).replaceAll('-', ' ')}`;
  });

// possibleAdvice returns a clause without the alternatives that the screen lacks, or '' if it lacks the first.
function possibleAdvice(text) {
  const [first, ...others] = text.split(/(?=, or )|(?<!,)(?= or )/);
  return isPossible(first) ? [first, ...others.filter(isPossible)].join('') : '';
}

// forScreen is withLabels without the advice that cannot be followed on the screen. The first clause is the cause.
export function forScreen(text, keepsCommands = false) {
  const [cause = '', ...advice] = withPhrases(text).match(clause) ?? [];
  const follow = (part) => (part.includes('ledgerctl ') ? keepsCommands && part : possibleAdvice(part));
  return withLabels([cause, ...advice.map(follow).filter(Boolean)].join(';'));
}

// messageOf returns the text of an error. It keeps a command where only that leads further, but no command brings back
// missing records.
export function messageOf(err) {
  // An error may begin with the parameter that it is about.
  const relabel = (start, name) => {
    const label = labelOf(name);
    return label && label.toLowerCase() !== name ? `${label}: ` : start;
  };
  return forScreen(err.message, err.status !== 410).replace(/^([a-z_]+): /, relabel);
}
