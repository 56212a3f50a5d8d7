// What a list lacks. A screen and its download say that in the same sentences.

import { group } from './dom.js';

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

// A request without a start is about the records that retention has left, so its answer has no gap for the others. With
// this start, the server says whether a list lacks any record of the stream's whole life.
export const earliestTime = '1678-01-01T00:00:00Z';

export const lackingRecords = (response) => lacking(response, 'The list does not have the missing records.');
