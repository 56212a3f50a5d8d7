// Where the stream's consumers are, and how their lag changes.

import { get, streamPath } from './api.js';
import { empty, group, h, rootOf, row, table, update } from './dom.js';
import { WarningList } from './form.js';
import { axisStyle, library, seriesColor, timeAxis } from './plot.js';
import { poll } from './retry.js';
import { full } from './time.js';

const columns = [
  { name: 'Consumer' },
  { name: 'Next record', num: true },
  { name: 'Lag, records', num: true },
  { name: 'Lag, time', num: true },
  { name: 'Holds', num: true },
  { name: 'Held from', num: true },
  { name: 'Committed', mono: true },
];
const samplesMax = 600;

const cells = (c) => [
  c.consumer,
  group(c.position),
  group(c.lag),
  c.lag_time,
  c.hold === '0' ? '' : group(c.hold),
  c.held_from && group(c.held_from),
  full(c.committed_at),
];

export async function show(main, { name, facts, signal }) {
  const warned = new WarningList();
  const list = table('Consumers', columns, []);
  const none = empty(
    'No consumer has committed a position in this stream yet. An operator creates one with:',
    `ledgerctl consumers ${rootOf(facts)}/${name} --name settlement --position 0`,
  );
  const body = h('div');
  const plot = new LagPlot(signal);
  main.replaceChildren(h('h1', {}, 'Consumers'), warned.box, body, plot.box);
  const refresh = async () => {
    const { rows, notes } = await get(streamPath(name, 'consumers'), {}, signal);
    warned.set('consumers', { notes });
    update(list.body, rows.map((c) => row(columns, cells(c))));
    update(body, [rows.length ? list.box : none]);
    if (rows.length) await plot.add(rows);
    else plot.box.hidden = true;
  };
  await poll(1000, refresh, signal);
}

// A LagPlot draws the lags since the screen was opened.
class LagPlot {
  constructor(signal) {
    this.signal = signal;
    this.box = h('div', {
      class: 'lag',
      hidden: true,
      role: 'img',
      'aria-label': 'Lag of each consumer over time, in records',
    });
    this.times = [];
    this.lags = new Map();
    signal.addEventListener('abort', () => this.plot?.destroy());
    this.resize = () => this.plot?.setSize({ width: this.box.clientWidth - 18, height: 240 });
    addEventListener('resize', this.resize, { signal });
  }

  async add(rows) {
    const names = rows.map((r) => r.consumer).join();
    if (names !== this.names) {
      // consumers came or went: begin again
      this.names = names;
      this.times = [];
      this.lags = new Map(rows.map((r) => [r.consumer, []]));
      this.plot?.destroy();
      this.plot = null;
    }
    this.times.push(Date.now() / 1000);
    for (const r of rows) this.lags.get(r.consumer).push(r.lag);
    if (this.times.length > samplesMax) for (const list of [this.times, ...this.lags.values()]) list.shift();
    const data = [this.times, ...this.lags.values()];
    const uPlot = await library(this.signal);
    this.box.hidden = false;
    if (this.plot) return this.plot.setData(data);
    const axis = axisStyle();
    this.plot = new uPlot(
      {
        width: this.box.clientWidth - 18,
        height: 240,
        ...timeAxis(uPlot),
        axes: [axis, { ...axis, size: 80 }],
        scales: {
          x: { range: (u, lo, hi) => [Math.min(lo, hi - 60), hi] },
          y: { range: (u, lo, hi) => [0, Math.max(hi, 1)] },
        },
        series: [
          {},
          ...rows.map((r, i) => ({
            label: r.consumer,
            stroke: seriesColor(i),
            width: 1.5,
          })),
        ],
      },
      data,
      this.box,
    );
  }
}
