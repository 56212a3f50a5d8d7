// All streams at a glance.

import { address } from './address.js';
import { get } from './api.js';
import { Nodes } from './cluster.js';
import { badge, bytes, empty, group, h, notice, row, table, update } from './dom.js';
import { WarningList } from './form.js';
import { poll } from './retry.js';
import { full } from './time.js';
import { forScreen, messageOf } from './wording.js';

const columns = [
  { name: 'Stream' },
  { name: 'State' },
  { name: 'Records', num: true },
  { name: 'Records/s', num: true },
  { name: 'Newest record', mono: true },
  { name: 'On disk', num: true },
  { name: 'Consumers', num: true },
  { name: 'Lag', num: true },
  { name: 'Durability' },
];

// state is how a stream is, the worst first.
function state(s) {
  if (s.error) return badge('error', 'down');
  if (s.writer?.poisoned) return badge('disk failed', 'down');
  if (s.problems) return h('a', { href: address(s.stream, 'verify') }, badge('failed verification', 'down'));
  if (s.quarantined) return badge(`${s.quarantined} quarantined`, 'warn');
  if (s.writer?.seal_errors) return badge('can’t seal', 'warn');
  if (s.verified) return badge('ok', 'up');
  return badge('not verified', 'faint'); // since the server's start
}

export async function show(main, { signal, onFailure }) {
  let nodes; // of the cluster, if there is one
  const before = new Map(); // what each stream's next number was, and when
  const rate = (s) => {
    const old = before.get(s.stream);
    const now = { next: BigInt(s.next_seq), at: performance.now() };
    before.set(s.stream, now);
    if (!old || now.next < old.next) return '';
    return group(Math.round(Number(now.next - old.next) / ((now.at - old.at) / 1000)));
  };
  const line = (s) =>
    s.error && !s.id
      ? [h('a', { href: address(s.stream) }, s.stream), state(s), h('span', { class: 'down' }, forScreen(s.error))]
      : [
          h('a', { href: address(s.stream, 'open') }, s.stream),
          state(s),
          group(s.records),
          rate(s),
          full(s.max_ts),
          bytes(s.directory_bytes),
          s.consumers,
          group(s.lag),
          s.durability,
        ];

  const sets = h('p', { class: 'tools', id: 'sets' });
  const warned = new WarningList();
  let list;
  const updateNodes = async () => {
    if (!nodes) nodes = new Nodes();
    await nodes.update(signal);
  };
  // unconfirmed shows the cluster of a node that cannot list its streams yet.
  const unconfirmed = async (err) => {
    await updateNodes();
    if (signal.aborted || list === false) return;
    list = false;
    main.replaceChildren(h('h1', {}, 'Streams'), notice(messageOf(err)), nodes.box);
  };
  await poll(
    2000,
    async () => {
      const options = list === undefined ? { onFailure } : {}; // a list that is shown stays
      const answer = await get('streams', {}, signal, options).catch((err) => {
        if (err.code === 'stale') return unconfirmed(err);
        throw err;
      });
      if (!answer || signal.aborted) return;
      if (answer.cluster) {
        await updateNodes();
        if (signal.aborted) return;
      }
      const { streams } = answer;
      if (streams.length === 0) {
        if (list === null) return; // it is shown
        list = null;
        main.replaceChildren(
          h('h1', {}, 'Streams'),
          empty(
            ...(answer.cluster
              ? [
                  'This cluster has no streams yet. Create one:',
                  `ledgerctl create ledger://${nodes.addresses || 'HOST:PORT'}/fills --shape fill`,
                ]
              : [
                  'This server has no streams yet. Create one in the directory that it serves, or import a file:',
                  'ledgerctl create DIR/fills --shape fill\n' +
                    'ledgerctl import DIR/btc BTCUSDT-trades-*.zip --preset binance-trades',
                ]),
          ),
          nodes?.box ?? '',
        );
        return;
      }
      if (!list) {
        list = table('Streams', columns, []);
        main.replaceChildren(
          h('h1', {}, 'Streams'),
          ...(answer.read_only
            ? [notice('This server reads next to the program that owns the streams.')]
            : []),
          warned.box,
          sets,
          list.box,
          nodes?.box ?? '',
        );
      }
      warned.set('streams', answer);
      update(list.body, streams.map((s) => row(columns, line(s))));
      const links = (answer.sets ?? []).map((name) => h('a', { href: address(name, 'open') }, name));
      update(sets, [h('span', {}, 'Partitioned streams:'), ...links]);
      sets.hidden = !links.length;
    },
    signal,
  );
}
