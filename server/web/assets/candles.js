// Candles, volume and the volume-weighted average price, kept up to date.

import { get, streamPath } from './api.js';
import { amount, decimalsOf, rounded, written } from './decimal.js';
import { h } from './dom.js';
import { lacking } from './missing.js';
import { NoAnswer, retrying } from './retry.js';
import { chartTick, chartTime, startOfDay } from './time.js';
import { messageOf } from './wording.js';

const candlesShown = 1440; // a day of minutes
const candlesAround = 60; // on each side of a jump's time
const labelRoom = 40; // pixels, for the half of a time that reaches beyond the last candle
const seconds = { s: 1, m: 60, h: 3600, d: 86400 };
export const toSeconds = (every) => Number(every.slice(0, -1)) * seconds[every.at(-1)];

const timeOf = (candle) => Date.parse(candle.ts) / 1000;
const timeText = (ms) => (ms === undefined ? undefined : new Date(ms).toISOString());

let failedLoads = 0; // a browser never loads a module from an address that has failed

// library loads the charts on first use, because they are most of the page's bytes.
function library(signal) {
  const load = () =>
    import(`./vendor/lightweight-charts.js?${failedLoads}`).catch((err) => {
      failedLoads++;
      throw err instanceof TypeError ? new NoAnswer() : err;
    });
  return retrying(load, signal);
}

// startOf returns the start of the candle that is some candles away from that of a time. Times are in ms.
function startOf(every, time, away = 0) {
  const step = toSeconds(every) * 1000;
  const within = time + away * step;
  const midnight = startOfDay(within);
  return every === '1d' ? midnight : midnight + Math.floor((within - midnight) / step) * step;
}

// rangeOf returns the times of the newest candles, or of those on both sides of the time around. isCut says that the
// chart lacks earlier ones.
function rangeOf({ every, around, since: earliest }, facts) {
  const time = Date.parse(around ?? facts.max_ts);
  if (Number.isNaN(time)) return {};
  const first = startOf(every, time, -candlesShown);
  return {
    since: earliest ? Math.max(first, Date.parse(earliest)) : first,
    until: around && startOf(every, time, candlesAround),
    isCut: first > Date.parse(earliest ?? facts.min_ts),
  };
}

// withoutDropped returns the candles of a response. It empties what the server says to lack records that retention has
// dropped: a candle, or its day's average so far.
function withoutDropped({ rows, gaps }) {
  const isBefore = (candle, member) => gaps.some((gap) => Date.parse(candle.ts) < Date.parse(gap[member]));
  return rows.map((candle) => {
    if (isBefore(candle, 'whole_from')) return { ...candle, close: null, note: 'retention has dropped some trades' };
    return isBefore(candle, 'totals_from') ? { ...candle, running_vwap: null } : candle;
  });
}

export class Chart {
  constructor(name, signal, warnings) {
    this.warnings = warnings;
    this.name = name;
    this.legend = h('div', { class: 'legend' });
    this.box = h(
      'div',
      { class: 'chart', role: 'img', 'aria-label': 'Candles, volume and volume-weighted average price' },
      this.legend,
    );
    this.rows = new Map(); // exact texts by time
    signal.addEventListener('abort', () => {
      this.chart?.remove();
      this.chart = undefined;
    });
  }

  // begin makes the chart in the colours of the page.
  begin({ CandlestickSeries, HistogramSeries, LineSeries, createChart, createSeriesMarkers }) {
    const style = getComputedStyle(document.body);
    const probe = h('span');
    this.box.append(probe);
    const color = (name) => {
      probe.style.color = `var(--${name})`;
      return getComputedStyle(probe).color;
    };
    const [text, line, up, down, accent, warn] = ['text', 'line', 'up', 'down', 'accent', 'warn'].map(color);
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
      timeScale: { borderColor: line, timeVisible: true, rightOffsetPixels: labelRoom, tickMarkFormatter: chartTick },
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
    this.incomplete = this.chart.addSeries(HistogramSeries, {
      color: faint(warn),
      priceScaleId: 'incomplete',
      lastValueVisible: false,
      priceLineVisible: false,
    });
    this.incomplete.priceScale().applyOptions({ scaleMargins: { top: 0, bottom: 0 } });
    this.vwap = this.chart.addSeries(LineSeries, {
      color: accent,
      lineWidth: 1,
      lastValueVisible: false,
      priceLineVisible: false,
      crosshairMarkerVisible: false,
    });
    this.chart.subscribeCrosshairMove((at) => this.rows.size && this.show(at.time));
  }

  // clear removes all candles, and says why.
  clear(reason) {
    this.setRows([]);
    this.markers?.setMarkers([]);
    this.legend.textContent = reason;
  }

  // load shows the candles of a length and a condition, or why it can't. If the condition may select several
  // symbols, query.by names their field.
  async load(query, facts, signal) {
    this.query = query;
    this.isMixed = false;
    const charts = await library(signal);
    signal.throwIfAborted();
    if (!this.chart) this.begin(charts);
    await this.refresh(facts, -Infinity, signal);
  }

  // refresh shows the candles of a stream that has not changed before the time from, in ms.
  async refresh(facts, from, signal) {
    if (this.isMixed && from > -Infinity) return; // more trades cannot change that
    const isFirst = !this.rows.size;
    const { query } = this;
    const { since, until, isCut } = rangeOf(query, facts);
    if (until && from >= until) return;
    try {
      const lastDays = until ? null : await this.readLastDays(since, from, signal);
      const rows = lastDays ?? (await this.readAll(since, until, signal));
      if (query !== this.query) return; // another length was chosen meanwhile
      const candles = rows.filter((r) => r.ts && (r.close || r.note));
      // The server also keeps apart symbols that the page does not know of, so several candles may have one time.
      const countOf = (key) => new Set(candles.map((r) => r[key])).size;
      this.isMixed = countOf(query.by) > 1 || countOf('ts') < candles.length;
      if (this.isMixed) return this.clear('These trades have several symbols. Choose one to see its candles.');
      this.setRows(candles);
    } catch (err) {
      signal.throwIfAborted();
      return this.clear(messageOf(err));
    }
    this.warnings.set('range', { notes: isCut ? [cutNote(since)] : [] });
    if (isFirst) this.fit();
    this.show();
    performance.mark('ledger-candles');
  }

  async read(since, until, signal) {
    const { every, where, by } = this.query;
    const params = { every, where, by, running: 1, partial: 1, since: timeText(since), until: timeText(until) };
    const response = await get(streamPath(this.name, 'candles'), params, signal);
    return lacking(response, 'The chart lacks the trades of the missing records.');
  }

  async readAll(since, until, signal) {
    const response = await this.read(since, until, signal);
    this.warnings.set('candles', response);
    this.warnings.set('new candles', {});
    this.hasDoubts = response.rows.some((r) => r.note);
    return withoutDropped(response);
  }

  // readLastDays reads only the days that have changed, because the earlier ones may be in an archive. It returns null
  // if that is not enough: a doubt, or its end, can concern any day.
  async readLastDays(since, from, signal) {
    if (!this.rows.size || this.hasDoubts || !Number.isFinite(from)) return null;
    const midnight = startOfDay(from);
    if (midnight <= since) return null;
    const response = await this.read(midnight, undefined, signal);
    if (response.rows.some((r) => r.note)) return null;
    this.warnings.set('new candles', response);
    const isKept = (r) => since <= Date.parse(r.ts) && Date.parse(r.ts) < midnight;
    return [...[...this.rows.values()].filter(isKept), ...withoutDropped(response)];
  }

  setRows(rows) {
    this.rows = new Map(rows.map((r) => [timeOf(r), r]));
    this.last = rows.length ? timeOf(rows.at(-1)) : undefined;
    if (!this.chart) return;
    const digits = rows.length ? decimalsOf(rows.map((r) => r.close)) : 2;
    const priceFormat = { type: 'price', precision: digits, minMove: 10 ** -digits };
    const isLastKnown = Boolean(rows.at(-1)?.close);
    this.candles.applyOptions({ priceFormat, lastValueVisible: isLastKnown, priceLineVisible: isLastKnown });
    this.vwap.applyOptions({ priceFormat });
    const all = rows.map((r) => this.points(r));
    for (const series of ['candles', 'volume', 'vwap', 'incomplete']) this[series].setData(all.map((p) => p[series]));
  }

  // fit shows all candles, or those around the time of a jump, whose candle it marks.
  fit() {
    const { every, around } = this.query;
    const edge = (away) => startOf(every, Date.parse(around), away) / 1000;
    this.marked = around && edge(0);
    this.chart.timeScale().fitContent();
    if (this.last >= this.marked) this.chart.timeScale().setVisibleRange({ from: edge(-candlesAround), to: this.last });
    const marker = { time: this.marked, position: 'aboveBar', shape: 'arrowDown', color: this.colors.text };
    this.markers.setMarkers(this.rows.has(this.marked) ? [marker] : []);
  }

  // points are what the series show of a candle. An incomplete one is a band without prices.
  points(r) {
    const time = timeOf(r);
    const blank = { time };
    if (!r.close) return { candles: blank, volume: blank, vwap: blank, incomplete: { time, value: 1 } };
    const [open, high, low, close, volume] = [r.open, r.high, r.low, r.close, r.volume].map(Number);
    return {
      candles: { time, open, high, low, close },
      volume: { time, value: volume, color: faint(close >= open ? this.colors.up : this.colors.down) },
      vwap: r.running_vwap ? { time, value: Number(r.running_vwap) } : blank,
      incomplete: blank,
    };
  }

  // show puts the exact numbers of a candle into the legend, of the last one if none
  // is pointed at.
  show(time) {
    const r = this.rows.get(time ?? this.marked) ?? this.rows.get(this.last);
    this.legend.textContent = r ? `${chartTime(timeOf(r))}  ${inWords(r)}` : 'No prices in this range';
  }
}

function inWords(r) {
  if (!r.close) return `Incomplete: ${r.note}`;
  return `O ${r.open}  H ${r.high}  L ${r.low}  C ${r.close}  Vol ${r.volume}  Day’s VWAP ${vwapOf(r)}`;
}

const cutNote = (since) => `The chart begins at ${chartTime(since / 1000)}. Longer candles reach further back.`;

// vwapOf writes the day's average so far, with the decimals of a candle's prices. Beside whole prices it has two,
// unless it is whole too.
function vwapOf({ open, high, low, close, running_vwap: vwap }) {
  if (!vwap) return '–';
  const decimals = decimalsOf([open, high, low, close]);
  const withDecimals = (count) => written(rounded(amount(vwap), count), count);
  return decimals > 0 ? withDecimals(decimals) : withDecimals(2).replace(/\.00$/, '');
}

// faint is a colour, rgb(…), that shows what is under it.
const faint = (color) => color.replace('rgb(', 'rgba(').replace(')', ', 0.45)');
