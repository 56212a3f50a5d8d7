// Candles, volume and the volume-weighted average price, kept up to date.

import { get, streamPath } from './api.js';
import { amount, decimalsOf, rounded, written } from './decimal.js';
import { h } from './dom.js';
import { chartTick, chartTime } from './time.js';
import {
  CandlestickSeries,
  HistogramSeries,
  LineSeries,
  createChart,
  createSeriesMarkers,
} from './vendor/lightweight-charts.js';

const candlesShown = 1440; // a day of minutes
const candlesAround = 60; // on each side of a jump's time
const refresh = 1000; // ms between requests
const seconds = { s: 1, m: 60, h: 3600, d: 86400 };
export const toSeconds = (every) => Number(every.slice(0, -1)) * seconds[every.at(-1)];

export class Chart {
  constructor(name, signal, warnings, oldest) {
    this.oldest = oldest;
    this.warnings = warnings;
    this.name = name;
    this.signal = signal;
    this.legend = h('div', { class: 'legend' });
    this.box = h(
      'div',
      { class: 'chart', role: 'img', 'aria-label': 'Candles, volume and volume-weighted average price' },
      this.legend,
    );
    this.rows = new Map(); // exact texts by time
    signal.addEventListener('abort', () => {
      clearTimeout(this.timer);
      this.chart?.remove();
    });
  }

  // begin makes the chart in the colours of the page.
  begin() {
    const style = getComputedStyle(document.body);
    const probe = h('span');
    this.box.append(probe);
    const color = (name) => {
      probe.style.color = `var(--${name})`;
      return getComputedStyle(probe).color;
    };
    const [text, line, up, down, accent] = ['text', 'line', 'up', 'down', 'accent'].map(color);
    probe.remove();
    this.colors = { up, down, text };
    this.chart = createChart(this.box, {
      autoSize: true,
      layout: {
        background: { color: 'transparent' },
        textColor: text,
        fontFamily: style.fontFamily,
        attributionLogo: false,
      },
      grid: { vertLines: { color: line }, horzLines: { color: line } },
      timeScale: { borderColor: line, timeVisible: true, rightOffset: 2, tickMarkFormatter: chartTick },
      rightPriceScale: { borderColor: line, scaleMargins: { top: 0.15, bottom: 0.2 } },
      localization: { timeFormatter: chartTime },
    });
    this.candles = this.chart.addSeries(CandlestickSeries, {
      upColor: up,
      downColor: down,
      wickUpColor: up,
      wickDownColor: down,
      borderVisible: false,
    });
    this.markers = createSeriesMarkers(this.candles);
    this.volume = this.chart.addSeries(HistogramSeries, {
      priceScaleId: 'volume',
      priceFormat: { type: 'volume' },
      lastValueVisible: false,
      priceLineVisible: false,
    });
    this.volume.priceScale().applyOptions({ scaleMargins: { top: 0.82, bottom: 0 } });
    this.vwap = this.chart.addSeries(LineSeries, {
      color: accent,
      lineWidth: 1,
      lastValueVisible: false,
      priceLineVisible: false,
      crosshairMarkerVisible: false,
    });
    this.chart.subscribeCrosshairMove((at) => this.show(at.time));
  }

  // load shows the last candles of a length and a condition, or why it can't.
  async load(query) {
    this.query = query;
    this.stale = false;
    if (!this.chart) this.begin();
    await this.fetch(query).catch((err) => {
      if (!this.signal.aborted) this.legend.textContent = err.message;
    });
  }

  // fetch shows the newest candles, or those on both sides of the time query.around.
  async fetch(query) {
    const { every, where, around } = query;
    const time = around ?? (await get(streamPath(this.name), {}, this.signal)).max_ts;
    const step = toSeconds(every) * 1000;
    const edge = (n) => time && new Date((Math.floor(Date.parse(time) / step) + n) * step).toISOString();
    const range = { since: edge(-candlesShown), until: around && edge(candlesAround) };
    const isCut = Date.parse(range.since) > Date.parse(query.since ?? this.oldest);
    if (query.since > range.since) range.since = query.since;
    const response = await get(streamPath(this.name, 'candles'), { every, where, running: 1, ...range }, this.signal);
    if (this.query !== query) return; // another choice was made meanwhile
    const rows = response.rows.filter((r) => r.close);
    this.warnings.set('candles', response);
    this.warnings.set('new candles', {});
    this.warnings.set('range', { notes: isCut ? [cutNote(range.since)] : [] });
    this.last = undefined;
    this.marked = around && Date.parse(edge(0)) / 1000;
    this.rows.clear();
    const all = rows.map((r) => this.points(r));
    const digits = rows.length ? Math.max(...rows.map((r) => (r.close.split('.')[1] ?? '').length)) : 2;
    const priceFormat = { type: 'price', precision: digits, minMove: 10 ** -digits };
    this.candles.applyOptions({ priceFormat });
    this.vwap.applyOptions({ priceFormat });
    this.candles.setData(all.map((p) => p.candle));
    this.volume.setData(all.map((p) => p.volume));
    this.vwap.setData(all.map((p) => p.vwap));
    this.chart.timeScale().fitContent();
    if (this.last >= this.marked)
      this.chart.timeScale().setVisibleRange({ from: Date.parse(edge(-candlesAround)) / 1000, to: this.last });
    const marker = { time: this.marked, position: 'aboveBar', shape: 'arrowDown', color: this.colors.text };
    this.markers.setMarkers(this.rows.has(this.marked) ? [marker] : []);
    this.show();
    performance.mark('ledger-candles');
  }

  // points are what the series show of a candle.
  points(r) {
    const time = Date.parse(r.ts) / 1000;
    const [open, high, low, close, volume] = [r.open, r.high, r.low, r.close, r.volume].map(Number);
    this.rows.set(time, r);
    this.last = time;
    return {
      candle: { time, open, high, low, close },
      volume: { time, value: volume, color: faint(close >= open ? this.colors.up : this.colors.down) },
      vwap: r.running_vwap ? { time, value: Number(r.running_vwap) } : { time },
    };
  }

  // changed is called when there are new records: soon the candles are asked for
  // again, the last one and those after it, or all of them if a trade was amended.
  changed(amended) {
    this.stale ||= amended;
    if (this.timer || !this.chart) return;
    this.timer = setTimeout(async () => {
      await this.update().catch(() => {}); // the tail shows that the server is gone
      this.timer = 0;
      if (this.stale && !this.signal.aborted) this.changed();
    }, refresh);
  }

  async update() {
    const query = this.query;
    if (query.around) return;
    if (!this.last || this.stale) return this.load(query);
    const since = new Date(this.last * 1000).toISOString();
    const response = await get(streamPath(this.name, 'candles'), { ...query, since, running: 1 }, this.signal);
    if (query !== this.query || this.signal.aborted) return;
    // A warning about earlier updates still holds.
    if (response.gaps.length || response.notes.length) this.warnings.set('new candles', response);
    for (const r of response.rows.filter((c) => c.close)) {
      const p = this.points(r);
      this.candles.update(p.candle);
      this.volume.update(p.volume);
      this.vwap.update(p.vwap);
    }
    this.show();
  }

  // show puts the exact numbers of a candle into the legend, of the last one if none
  // is pointed at.
  show(time) {
    const r = this.rows.get(time ?? this.marked) ?? this.rows.get(this.last);
    const ohlc = r && `O ${r.open}  H ${r.high}  L ${r.low}  C ${r.close}  Vol ${r.volume}  Day’s VWAP ${vwapOf(r)}`;
    this.legend.textContent = r ? `${chartTime(Date.parse(r.ts) / 1000)}  ${ohlc}` : 'No prices in this range';
  }
}

const cutNote = (since) =>
  `The chart begins at ${chartTime(Date.parse(since) / 1000)}. Longer candles reach further back.`;

// vwapOf writes the day's average so far, with the decimals of a candle's prices.
function vwapOf({ open, high, low, close, running_vwap: vwap }) {
  const decimals = decimalsOf([open, high, low, close]);
  return vwap ? written(rounded(amount(vwap), decimals), decimals) : '–';
}

// faint is a colour, rgb(…), that shows what is under it.
const faint = (color) => color.replace('rgb(', 'rgba(').replace(')', ', 0.45)');
