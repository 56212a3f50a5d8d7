// The server's messages in the words of the screens. The server names parameters and flags, which a screen has under
// other names or not at all.

const labels = { instruments: 'Instruments', marks: 'Marks', since: 'Since', until: 'Until', where: 'Filter' };

const toFields = '; say which field is which under “Fields”';

const phrases = [
  [/; if (so|not), .*Config\.Meanings/, toFields],
  [/; (say which, as in|name the field with) (--)?role \w+=\w+/, toFields],
  [/orders --open lists/g, 'Orders lists'],
  [/name that too$/, 'choose it under “Fills in”'],
  [/so where can select/, 'so “Filter” can select'],
  [/--opening/g, 'the opening'],
  [/--(instruments|marks|since|until|where)\b/g, (_, name) => `“${labels[name]}”`],
];

// A clause that advises one of these cannot be followed on a screen.
const options = 'where|amendments|partial|carry|opening|give day|ledgerctl|order (seq|time)|\\w+_field|taker and maker';
const advice = new RegExp(`; [^;"]*\\b(${options})\\b[^;]*$`);

// withLabels names the controls of a screen in place of flags.
export const withLabels = (text) => phrases.reduce((result, phrase) => result.replace(...phrase), text);

// forDesk is withLabels without the last clauses that advise options.
export function forDesk(text) {
  let result = withLabels(text);
  while (advice.test(result)) result = result.replace(advice, '');
  return result;
}

// forQuery is for the query screen, which has the options.
export const forQuery = (text) =>
  text
    .replace(/; partial\b/, '; “Accept missing records”')
    .replace(/\basof_partial\b/, '“Accept as-of gaps”')
    .replace(/\bamendments (apply|ignore)\b/, '$1 under “Busts and corrections”');

// messageOf returns the text of an error. A refused request keeps its advice, because only that leads further.
export const messageOf = (err, reword = forDesk) => (err.status === 400 ? withLabels : reword)(err.message);
