// The download of all records that a table shows a part of.

import { get, streamPath } from './api.js';
import { csvLines } from './csv.js';
import { group, saveFile, savedRow } from './dom.js';
import { warnings } from './form.js';
import { earliestTime, lackingRecords, missingLines } from './missing.js';
import { full } from './time.js';

const pageRecords = 5000; // so that a page of wide records fits an answer

// saveRecords reads a selection page by page, and saves nothing unless it gets all pages. cell returns a record's cell
// in a column. The second argument is that of downloadButton.
export async function saveRecords({ name, signal, selection, label, columns, cell, newestFirst }, { say, cancelled }) {
  const stop = AbortSignal.any([signal, cancelled]);
  const ordered = (list) => (newestFirst ? list.toReversed() : list);
  // A file has times in UTC, and formatting them for the screen is slow.
  const cells = (record) => columns.map((column) => (column.key === 'ts' ? record.ts : cell(record, column)));
  const parts = [];
  const gaps = new Map();
  const notes = new Set();
  let params = { ...selection, since: selection.since || earliestTime, limit: pageRecords };
  let count = 0;
  for (;;) {
    const page = await get(streamPath(name, 'records'), params, stop);
    parts.push(csvLines(ordered(page.rows).map((record) => savedRow(columns, cells(record)))));
    for (const gap of page.gaps) gaps.set(JSON.stringify(gap), gap);
    for (const note of page.notes) notes.add(note);
    count += page.rows.length;
    if (page.complete) break;
    say(`${group(count)} records so far…`);
    params = { ...params, to: undefined, next: page.next }; // the cursor has the end
  }
  const whole = lackingRecords({ gaps: [...gaps.values()], notes: [...notes] });
  saveFile(label, columns, ordered(parts), missingLines(whole));
  const period = selection.since ? ` since ${full(selection.since)}` : '';
  say(`Records saved${period}: ${group(count)}`, ...warnings(whole));
}
