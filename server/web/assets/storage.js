// Where a stream's records are: segments to scale, what is gone, what retention
// would drop now.

import { get, poll, streamPath } from './api.js';
import { badge, bytes, facts as list, group, h, key, partNote, row, saveRows, strip, table } from './dom.js';
import { full } from './time.js';

const columns = [
  { name: 'First record', num: true },
  { name: 'Records', num: true },
  { name: 'State' },
  { name: 'From', mono: true },
  { name: 'To', mono: true },
  { name: 'Sealed', mono: true },
  { name: 'Size', num: true },
  { name: 'Layout' },
  { name: 'File', mono: true },
];
const journalColumns = [
  { name: 'Journal', mono: true },
  { name: 'State' },
  { name: 'First record', num: true },
  { name: 'Size', num: true },
];
const syncColumns = [
  { name: 'Syncs of at most', mono: true },
  { name: 'Count', num: true },
];
const rowsMax = 200;
const journalStates = { active: 'takes appends', sealing: 'being sealed', free: 'to be used again' };
const kinds = {
  tiered: 'in the bucket',
  sealed: 'sealed',
  sealing: 'being sealed',
  active: 'active',
  drop: 'retention drops it next',
  gone: 'dropped or lost',
};

export async function show(main, { name, signal }) {
  const body = h('div');
  main.replaceChildren(h('h1', {}, 'Storage'), body);
  await poll(
    3000,
    async () => {
      const [f, segments, journals] = await Promise.all([
        get(streamPath(name), {}, signal),
        get(streamPath(name, 'segments'), {}, signal),
        get(streamPath(name, 'journals'), {}, signal),
      ]);
      if (!signal.aborted) draw(body, f, segments, journals.rows);
    },
    signal,
  );
}

export function ranges(segments) {
  return [
    ...segments.gaps.map((g) => ({
      from: BigInt(g.from),
      to: BigInt(g.to),
      kind: 'gone',
      title: `${g.from} to ${g.to}: ${g.reason}`,
    })),
    ...segments.rows.map((s) => ({
      from: BigInt(s.first_seq),
      to: BigInt(s.first_seq) + BigInt(s.count),
      kind: s.drop ? 'drop' : s.state,
      title: `${s.first_seq}: ${s.count} records, ${s.state}${s.drop ? `, to be dropped by ${s.drop}` : ''}`,
    })),
  ];
}

const duration = (us) =>
  us < 1000 ? `${us} µs` : us < 1e6 ? `${Number((us / 1000).toPrecision(3))} ms` : `${Number((us / 1e6).toPrecision(2))} s`;

// within returns the time within which a part of the syncs ended.
function within(times, part) {
  let left = part * times.reduce((n, t) => n + t.count, 0);
  const found = times.find((t) => (left -= t.count) <= 0);
  return found.up_to_us ? duration(found.up_to_us) : 'longer than 3.3 s';
}

// syncTable shows how many syncs took how long, with bars.
function syncTable(times) {
  const most = Math.max(...times.map((t) => t.count));
  const t = table('Sync times', syncColumns, [], 'short');
  for (const { up_to_us: us, count } of times) {
    const line = row(syncColumns, [us ? duration(us) : 'longer', group(count)]);
    line.cells[1].className += ' bar right';
    line.cells[1].style.setProperty('--part', `${(count / most) * 100}%`);
    t.body.append(line);
  }
  return h('div', {}, h('h2', {}, 'How long syncs took'), t.box);
}

function draw(body, f, segments, journals) {
  const retention =
    Object.entries(f.retention)
      .map(([rule, value]) => `${rule.replaceAll('_', '-')} ${value}`)
      .join(', ') || 'keep all';
  const info = [
    ['Records', group(f.records)],
    ['Size of local records', bytes(f.bytes)],
    ['Size of local files', bytes(f.directory_bytes)],
    ['Durability', f.durability + (f.sync_every !== '0' ? `, synced every ${f.sync_every}` : '')],
    ['On disk up to', group(f.durable_seq)],
    ['Not on disk yet', group(BigInt(f.next_seq) - BigInt(f.durable_seq))],
    ['Retention', retention],
    ['Quarantined files', f.quarantined ? badge(f.quarantined, 'warn') : '0'],
    ['Record', `${f.width} bytes, ${group(f.capacity)} per segment`],
  ];
  if (f.writer)
    info.push(
      ['Syncs', group(f.writer.syncs)],
      ['Appends that waited', group(f.writer.waits)],
      ['Waiting to be sealed', f.writer.sealing],
      ['Open snapshots', f.writer.snapshots],
    );
  const times = f.writer?.sync_times ?? [];
  if (times.length)
    info.push(['Half of the syncs within', within(times, 0.5)], ['99 % within', within(times, 0.99)]);
  const newest = segments.rows.toReversed();
  const scrolled = body.querySelector('.scroll')?.scrollTop ?? 0;
  const cells = (s) => [
    s.first_seq,
    group(s.count),
    s.drop ? badge(`drops: ${s.drop}`, 'warn') : s.state,
    full(s.min_ts),
    full(s.max_ts),
    full(s.sealed_at),
    bytes(s.bytes),
    s.layout,
    s.file || (s.state === 'tiered' ? 'in the bucket' : 'in memory'),
  ];
  const save = () => saveRows('Segments', columns, newest.map(cells));
  const { box } = table('Segments', columns, newest.slice(0, rowsMax).map(cells), '', save);
  body.replaceChildren(
    list(info),
    h('h2', {}, `${group(f.segments)} segments, by number`),
    strip('Segments by sequence number', 0n, BigInt(f.next_seq), ranges(segments)),
    key(kinds),
    h(
      'div',
      { class: 'pair' },
      h(
        'div',
        {},
        h('h2', {}, 'Journals, where appends arrive'),
        table(
          'Journals',
          journalColumns,
          journals.map((j) => [j.file, journalStates[j.state] ?? j.state, j.first_seq, bytes(j.bytes)]),
          'short',
        ).box,
      ),
      times.length ? syncTable(times) : '',
    ),
    h('h2', {}, 'Segments, the newest first'),
    newest.length > rowsMax ? partNote(`the newest ${rowsMax} of ${group(newest.length)}`) : '',
    box,
  );
  box.scrollTop = scrolled;
}
