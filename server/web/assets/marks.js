// The prices at which Positions values what is still open.

import { amount } from './decimal.js';
import { describeAll } from './order.js';
import { hasRole, holdsOf } from './roles.js';

export const noMarks = '-'; // in place of a stream's name
const triedMax = 3;

// isMarket reports whether a stream has a market's prices. The fills of one desk may be far older than those.
function isMarket({ facts }) {
  const isOfOneParty = ['account', 'taker_acct', 'order'].some((role) => hasRole(facts, role));
  return hasRole(facts, 'maker_acct') || !isOfOneParty;
}

// markStreams returns the streams that can give marks, the likeliest first.
export async function markStreams({ name, facts, signal }) {
  const fits = (s) =>
    !s.error &&
    hasRole(s.facts, 'px') &&
    hasRole(s.facts, 'sym') === hasRole(facts, 'sym') &&
    holdsOf(s.facts).what !== 'orders';
  const isNamed = (s) => s.name !== name && /mark|price|settle|close/i.test(s.name);
  // Without symbols, nothing shows that another stream is about the same instrument.
  const isRelated = (s) => (s.name === name ? hasRole(facts, 'maker_acct') : hasRole(facts, 'sym') && isMarket(s));
  const streams = (await describeAll(signal)).filter(fits);
  const ranked = streams.toSorted((a, b) => isNamed(b) - isNamed(a));
  return ranked.map((s) => ({ name: s.name, isAutomatic: isNamed(s) || isRelated(s) }));
}

// withMarks returns the positions with the marks that args name, or else with those of the first stream that has one
// for an open position. read takes the parameters for marks. The result's marksFrom names the stream.
export async function withMarks(read, args, streams) {
  const from = async (stream) => ({ ...(await read({ marks_stream: stream })), marksFrom: stream });
  if (args.marks_stream === noMarks) return read({ marks_stream: '', marks: '' });
  if (args.marks_stream) return from(args.marks_stream);
  if (args.marks) return read();
  for (const { name } of streams.filter((s) => s.isAutomatic).slice(0, triedMax)) {
    try {
      const response = await from(name);
      if (response.rows.some((p) => amount(p.quantity) && amount(p.mark) !== null)) return response;
    } catch (err) {
      if (!err.status || err.status === 401) throw err; // otherwise the positions may do without this stream
    }
  }
  return read();
}
