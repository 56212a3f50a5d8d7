// Keeping a screen up to date: noticing that its streams have changed, and finding out how.

import { get, streamPath } from './api.js';
import { amendmentFlags } from './codes.js';
import { h } from './dom.js';
import { WarningList } from './form.js';
import { lastRetry, pause, poll } from './retry.js';
import { fieldFor, hasRole, holdsOf } from './roles.js';
import { clock } from './time.js';
import { messageOf } from './wording.js';

const checkEvery = 1000; // ms
const restPerWork = 4; // so that a large result does not keep the server and the tab busy
const longestRest = 60_000; // ms

let lastWaitForUser = 0; // when redraw last waited, in the time of performance.now

const versionOf = (facts) => [facts.id, facts.records, facts.first_seq, facts.next_seq, facts.dropped_until].join();

// watch calls changed with the new and the previous facts of some streams whenever one has changed, until the signal.
// The facts that it begins with must be older than what the screen shows. warned is the screen's WarningList.
export function watch(known, changed, warned, signal) {
  let checkedAt = new Date();
  const onFailure = (err) => {
    const time = clock(checkedAt.toISOString());
    warned.set('refresh', { notes: [`The figures are those of ${time}, and cannot be refreshed: ${messageOf(err)}`] });
  };
  let restUntil = 0;
  const refresh = async (now) => {
    const began = performance.now();
    try {
      await changed(now, known);
    } finally {
      const work = performance.now() - Math.max(began, lastRetry, lastWaitForUser);
      restUntil = performance.now() + Math.min(work * restPerWork, longestRest);
    }
  };
  const check = async () => {
    const time = new Date();
    try {
      const now = await Promise.all(known.map((facts) => get(streamPath(facts.stream), {}, signal, { onFailure })));
      const hasChanged = now.some((facts, at) => versionOf(facts) !== versionOf(known[at]));
      if (hasChanged && performance.now() < restUntil) return false;
      if (hasChanged) await refresh(now);
      [known, checkedAt] = [now, time];
      warned.set('refresh', { notes: now.flatMap((facts) => facts.notes) });
      return true;
    } catch (err) {
      if (!signal.aborted) onFailure(err);
      return false;
    }
  };
  return poll(checkEvery, check, signal);
}

const glance = 100; // ms
const focusable = 'a, button, select, [tabindex]';
const inUse = ':is(:active, .saving, select:open)'; // :is skips a selector that the browser does not know

// redraw calls draw, which gives a box new content. The focus and the scroll positions keep their places. It first
// waits for the end of a click, a download or a choice, which would be lost with its element.
export async function redraw(box, draw, signal) {
  while (!signal.aborted && box.querySelector(inUse)) {
    await pause(glance, signal);
    lastWaitForUser = performance.now();
  }
  signal.throwIfAborted();
  const all = (selector) => [...box.querySelectorAll(selector)];
  const focusAt = all(focusable).indexOf(document.activeElement);
  const places = all('.scroll').map((table) => [table.scrollLeft, table.scrollTop]);
  await draw();
  all('.scroll').forEach((table, at) => places[at] && table.scrollTo(...places[at]));
  all(focusable)[focusAt]?.focus({ preventScroll: true });
}

// liveBox returns a box with the parts that read returns, and reads them again whenever a stream has changed. read gets
// the facts of the streams. known are those with which it begins. If the parts are the same as before, the old ones
// stay, and with them any text that the user has selected.
export async function liveBox(known, read, signal) {
  const box = h('div', {}, await read(known));
  const warned = new WarningList(box);
  let drawn = box.cloneNode(true);
  const changed = async (now) => {
    const fresh = h('div', {}, await read(now));
    const hasOtherPages = Boolean(fresh.querySelector('#next')); // whose rows may have changed
    if (fresh.isEqualNode(drawn) && !hasOtherPages) return;
    await redraw(box, () => box.replaceChildren(...fresh.childNodes), signal);
    drawn = box.cloneNode(true);
  };
  watch(known, changed, warned, signal);
  return [warned.box, box];
}

// amendingIn returns a condition for the records that change an earlier trade, or ''.
function amendingIn(facts) {
  const conditions = [];
  const hasFlags = facts.schema.fields?.some((f) => f.name === 'flags' && f.kind === 'u32');
  if (hasFlags) conditions.push(`flags & ${amendmentFlags} != 0`);
  if (holdsOf(facts).last_fills) conditions.push(`${fieldFor(facts, 'qty')} < 0`);
  return conditions.join(' || ');
}

// changesSince looks at the records that a stream has got between two of its facts, whatever a screen's filter is. It
// returns their symbols, and in from the time in ms before which nothing has changed.
export async function changesSince(before, now, signal) {
  const by = hasRole(now, 'sym') ? fieldFor(now, 'sym') : '';
  const amending = amendingIn(now);
  const select = amending ? `min(ts) as oldest, sum(if(${amending}, 1, 0)) as amending` : 'min(ts) as oldest';
  const symbols = new Set();
  let from = now.dropped_until === before.dropped_until ? Infinity : -Infinity; // an expiry changes no other fact
  for (const [at, part] of (now.partitions ?? [now]).entries()) {
    const old = (before.partitions ?? [before])[at];
    const isContinued = part.id === old?.id && BigInt(part.next_seq) >= BigInt(old.next_seq);
    if (!isContinued || part.first_seq !== old.first_seq) from = -Infinity;
    if (!isContinued || versionOf(part) === versionOf(old)) continue;
    // next_seq also counts records that readers could not see yet.
    const seen = BigInt(old.first_seq) + BigInt(old.records);
    const params = { select, by, from: seen, amendments: 'ignore', partial: 1 };
    const { rows } = await get(streamPath(part.stream, 'query'), params, signal);
    for (const row of rows.filter((r) => r.oldest)) {
      if (by) symbols.add(row[by]);
      from = Number(row.amending) ? -Infinity : Math.min(from, Date.parse(row.oldest));
    }
  }
  return { symbols: [...symbols], from };
}
