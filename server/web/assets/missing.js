// What a list lacks. A screen and its download say that in the same sentences.

import { group } from './dom.js';
import { full, zone } from './time.js';

const gapsShown = 5;

function gapInWords({ from, to, stream, reason }) {
  const range = `${group(from)} to ${group(BigInt(to) - 1n)}`;
  return `Records ${stream ? `${range} of ${stream}` : range} are missing: ${reason}`;
}

// missingLines describes the gaps of a response, each one once. lacks, if it is set, says which rows may be missing.
export function missingLines({ gaps = [], lacks }) {
  const all = [...new Set(gaps.map(gapInWords))];
  const lines = all.slice(0, gapsShown);
  if (all.length > gapsShown) lines.push(`${group(all.length)} ranges are missing in total.`);
  return lacks ? [...lines, lacks] : lines;
}

// lacking returns a response that says which rows may be missing, if it has gaps.
export const lacking = (response, lacks) => (response.gaps.length ? { ...response, lacks } : response);

// mayBeDropped reports whether retention may have dropped records of a time in ms.
export const mayBeDropped = (facts, time) => time <= Date.parse(facts.dropped_until);

export const droppedInWords = (facts) =>
  `Retention has dropped records of ${facts.stream} up to ${full(facts.dropped_until)} ${zone}`;

// lackingDropped is lacking for a list of records. Without a start, such a list has no gap for the oldest records.
export function lackingDropped(response, facts, since) {
  const isCut = Boolean(facts.dropped_until) && (!since || response.gaps.length > 0);
  return isCut ? { ...response, lacks: `${droppedInWords(facts)}, so they are not listed.` } : response;
}
