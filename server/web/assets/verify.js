// Proves a stream right, or shows what is wrong with it, in its place.

import { get, streamPath, verify } from './api.js';
import { badge, bytes, group, h, hasWriter, key, notice, strip, table } from './dom.js';
import { ranges } from './storage.js';
import { full } from './time.js';
import { messageOf } from './wording.js';

const columns = [
  { name: 'Kind' },
  { name: 'File', mono: true },
  { name: 'Byte', num: true },
  { name: 'Records' },
  { name: 'What is wrong' },
];

// lastResult returns the parts that show the latest verification, which the server keeps.
async function lastResult(name, { at, report }, signal) {
  const [segments, facts] = await Promise.all([
    get(streamPath(name, 'segments'), {}, signal),
    get(streamPath(name), {}, signal),
  ]);
  const [summary, ...details] = draw(name, report, segments, facts);
  const notes = (report.notes ?? []).map((n) => h('p', {}, `Note: ${n.file ? `${n.file}: ` : ''}${n.detail}`));
  return [h('h2', {}, `Verified at ${full(at)}`), summary, h('p', {}, evidenceLine(report)), ...notes, ...details];
}

export async function show(main, { name, signal, onFailure }) {
  const readState = (options) => get(streamPath(name, 'verification'), {}, signal, options);
  const { allowed, last } = await readState({ onFailure });
  const run = h('button', { type: 'button', id: 'verify' }, 'Verify now');
  const result = h('div', { 'aria-live': 'polite' });
  main.replaceChildren(
    h('h1', {}, 'Verify'),
    h('p', {}, 'Checks every byte of the stream and changes nothing. The writer can keep running.'),
    h('p', {}, allowed ? run : 'Starting a verification needs the role admin on this stream, which you lack.'),
    result,
  );
  // showResult shows the verification that find returns, or why it cannot.
  const showResult = async (find) => {
    run.disabled = true;
    try {
      const found = await find();
      result.replaceChildren(...(found ? await lastResult(name, found, signal) : []));
    } catch (err) {
      if (!signal.aborted) result.replaceChildren(notice(messageOf(err), true));
    }
    run.disabled = false;
  };
  const verifyNow = async () => {
    const bar = h('progress', { max: 1, value: 0, 'aria-label': 'Checked' });
    const done = h('span', { class: 'faint' });
    result.replaceChildren(h('p', {}, bar, ' ', done));
    const progress = (n, total) => {
      bar.max = total || 1;
      bar.value = n;
      done.textContent = `${bytes(n)} of ${bytes(total)}`;
    };
    await verify(name, progress, signal);
    return (await readState()).last;
  };
  run.addEventListener('click', () => showResult(verifyNow));
  await showResult(() => last);
}

function evidenceLine({ evidence, problems }) {
  if (!evidence) return 'Tamper evidence: not enabled.';
  if (problems.some((p) => p.kind === 'tampered')) {
    return 'Tamper evidence: the stream contradicts a signed checkpoint. Keep a copy before any repair.';
  }
  if (evidence.error) return `Tamper evidence: not checked: ${evidence.error}`;
  return (
    `Tamper evidence: ${group(evidence.verified)} records match this server's checkpoints, ` +
    `${group(evidence.unsigned)} are not signed and ${group(evidence.unanchored)} are not anchored.`
  );
}

function draw(name, report, segments, facts) {
  const files = `${group(report.segments)} sealed files and ${report.journals} journals`;
  const checked = `${group(report.records)} records in ${files}, ${bytes(report.bytes)}.`;
  if (report.ok) return [notice(h('span', {}, badge('ok', 'up'), ` ${checked}`))];
  const problems = report.problems ?? [];
  if (!problems.length) return [notice(h('span', {}, badge('incomplete', 'down'), ` ${checked}`), true)];
  const damage = problems
    .filter((p) => p.from_seq !== p.to_seq)
    .map((p) => ({
      from: BigInt(p.from_seq),
      to: BigInt(p.to_seq),
      kind: 'bad',
      title: `${p.from_seq} to ${p.to_seq}: ${p.detail}`,
    }));
  // Tampering may have no range to mark, so the strip would show the records as intact.
  const tampered = problems.some((p) => p.kind === 'tampered');
  return [
    notice(
      h(
        'span',
        {},
        badge(`${problems.length} ${problems.length === 1 ? 'problem' : 'problems'}`, 'down'),
        ` ${checked}`,
      ),
      true,
    ),
    !tampered && strip('Damage by sequence number', 0n, BigInt(facts.next_seq), [...ranges(segments), ...damage]),
    !tampered && key({ sealed: 'intact', tiered: 'in the bucket', bad: 'corrupt', gone: 'dropped or lost' }),
    table(
      'Problems',
      columns,
      problems.map((p) => [
        p.kind,
        p.file,
        p.offset < 0 ? '' : group(p.offset),
        p.from_seq === p.to_seq ? '' : `${group(p.from_seq)} to ${group(BigInt(p.to_seq) - 1n)}`,
        p.detail,
      ]),
    ).box,
    h('h2', {}, 'What can be done'),
    tampered && h('p', {}, 'A repair does not undo tampering. Restore the records from a backup that verifies.'),
    hasWriter(facts) && h('p', {}, 'A repair needs exclusive access: stop the server first.'),
    h(
      'pre',
      { tabindex: 0 },
      `ledgerctl repair DIR/${name}            # shows the plan\n` +
        `ledgerctl repair DIR/${name} --apply    # carries it out`,
    ),
  ].filter(Boolean);
}
