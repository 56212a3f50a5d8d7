// Where a stream's records are: segments to scale, what is gone, what retention
// would drop now.

import { get, streamPath } from './api.js';
import { badge, bytes, facts as list, group, h, key, partNote, row, saveRows, strip, table, update } from './dom.js';
import { WarningList } from './form.js';
import { poll } from './retry.js';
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
  const warned = new WarningList();
  const body = h('div');
  const screen = new Screen();
  main.replaceChildren(h('h1', {}, 'Storage'), warned.box, body);
  const refresh = async () => {
    const [f, segments, journals] = await Promise.all([
      get(streamPath(name), {}, signal),
      get(streamPath(name, 'segments'), {}, signal),
      get(streamPath(name, 'journals'), {}, signal),
    ]);
    warned.set('facts', { notes: f.notes });
    update(body, screen.parts(f, segments, journals.rows));
  };
  await poll(3000, refresh, signal);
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

// syncRows show how many syncs took how long, with bars.
function syncRows(times) {
  const most = Math.max(...times.map((t) => t.count));
  return times.map(({ up_to_us: us, count }) => {
    const line = row(syncColumns, [us ? duration(us) : 'longer', group(count)]);
    line.cells[1].className += ' bar right';
    line.cells[1].style.setProperty('--part', `${(count / most) * 100}%`);
    return line;
  });
}

function summary(f) {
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
  return list(info);
}

const segmentCells = (s) => [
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

const journalCells = (j) => [j.file, journalStates[j.state] ?? j.state, j.first_seq, bytes(j.bytes)];

// A Screen keeps its tables from one refresh to the next, and with them the focus and the scroll positions.
class Screen {
  #newest = [];
  #segments = table('Segments', columns, [], '', () => saveRows('Segments', columns, this.#newest.map(segmentCells)));
  #journals = table('Journals', journalColumns, [], 'short');
  #syncs = table('Sync times', syncColumns, [], 'short');
  #journalPart = h('div', {}, h('h2', {}, 'Journals, where appends arrive'), this.#journals.box);
  #syncPart = h('div', {}, h('h2', {}, 'How long syncs took'), this.#syncs.box);
  #pair = h('div', { class: 'pair' });

  // parts refreshes the tables, and returns all parts of the screen. Each has the same place every time.
  parts(f, segments, journals) {
    const times = f.writer?.sync_times ?? [];
    const newest = segments.rows.toReversed();
    this.#newest = newest;
    update(this.#segments.body, newest.slice(0, rowsMax).map((s) => row(columns, segmentCells(s))));
    update(this.#journals.body, journals.map((j) => row(journalColumns, journalCells(j))));
    update(this.#syncs.body, syncRows(times));
    update(this.#pair, times.length ? [this.#journalPart, this.#syncPart] : [this.#journalPart]);
    return [
      summary(f),
      h('h2', {}, `${group(f.segments)} segments, by number`),
      strip('Segments by sequence number', 0n, BigInt(f.next_seq), ranges(segments)),
      key(kinds),
      this.#pair,
      h('h2', {}, 'Segments, the newest first'),
      h('div', {}, newest.length > rowsMax && partNote(`the newest ${rowsMax} of ${group(newest.length)}`)),
      this.#segments.box,
    ];
  }
}
