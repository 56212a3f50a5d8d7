// Line and bar charts of points {ts, label, value, note}. A value is an exact string or null, and a note says why.

import { group, h } from './dom.js';
import { NoAnswer, retrying } from './retry.js';
import { full, zone } from './time.js';

const barsMax = 20;
const palette = ['var(--accent)', 'var(--up)', 'var(--warn)', 'var(--down)', '#a855f7', '#0ea5c4', '#e0569f', 'gray'];

// seriesColor returns the colour of the nth series in a form that a canvas accepts.
export function seriesColor(n) {
  const probe = h('span');
  probe.style.color = palette[n % palette.length];
  document.body.append(probe);
  const value = getComputedStyle(probe).color;
  probe.remove();
  return value;
}

export function axisStyle() {
  const faint = { stroke: 'rgba(128,128,128,.25)' };
  return { stroke: getComputedStyle(document.body).color, grid: faint, ticks: faint };
}

// library loads uPlot, which is not a module, on first use.
export async function library(signal) {
  const load = (tag, props) =>
    new Promise((onload, fail) => {
      const onerror = ({ target }) => {
        target.remove();
        fail(new NoAnswer());
      };
      document.head.append(h(tag, { ...props, onload, onerror }));
    });
  if (!window.uPlot) {
    await retrying(() => load('link', { rel: 'stylesheet', href: 'vendor/uplot.css' }), signal);
    await retrying(() => load('script', { src: 'vendor/uplot.js' }), signal);
  }
  return window.uPlot;
}

// timeAxis returns the options that write a plot's times in the page's zone, with room for the last one.
export const timeAxis = (uPlot) => ({
  padding: [null, 40, null, null],
  tzDate: (s) => uPlot.tzDate(new Date(s * 1000), zone),
  fmtDate: (pattern) =>
    uPlot.fmtDate(pattern.replace(/\{h\}(:\{mm\})?\{aa\}/, '{HH}:{mm}').replace('{M}/{D}/{YY}', '{YYYY}-{MM}-{DD}')),
});

const omitted = (shown, all) =>
  all > shown ? h('p', { class: 'faint' }, `The chart shows the first ${shown} of ${group(all)} groups.`) : '';

export function drawBars(box, points, label) {
  const shown = points.slice(0, barsMax);
  const numbers = shown.map((p) => Number(p.value));
  const low = Math.min(0, ...numbers);
  const span = Math.max(0, ...numbers) - low || 1;
  const cells = shown.flatMap((p, i) => {
    const bar = h('i', { class: numbers[i] < 0 && 'negative' });
    bar.style.marginLeft = `${(100 * (Math.min(numbers[i], 0) - low)) / span}%`;
    bar.style.width = `${(100 * Math.abs(numbers[i])) / span}%`;
    const value = p.note ? h('span', { class: 'warn', title: p.note }, 'incomplete') : p.value;
    return [h('span', { class: 'mono' }, label(p)), bar, h('span', { class: 'num' }, value)];
  });
  box.replaceChildren(h('div', { class: 'bars' }, cells), omitted(barsMax, points.length));
}

// seconds keeps the digits below a millisecond, which Date.parse drops.
const seconds = (ts) => Math.floor(Date.parse(ts) / 1000) + Number(ts.match(/\.\d+/)?.[0] ?? 0);

// drawLines draws one line for each label. The points are in time order.
export async function drawLines(box, title, points, signal) {
  const uPlot = await library(signal);
  if (signal.aborted || !points.length) return;
  const times = [...new Set(points.map((p) => p.ts))];
  const groups = Map.groupBy(points, (p) => p.label);
  const lines = [...groups].slice(0, palette.length).map(([label, list]) => {
    const byTime = new Map(list.map((p) => [p.ts, p.value]));
    return { label: label || title, exact: times.map((ts) => byTime.get(ts)) };
  });
  const area = h('div', { role: 'img', 'aria-label': `${title} over time` });
  box.replaceChildren(area, omitted(lines.length, groups.size));
  const size = () => ({ width: area.clientWidth, height: 300 });
  const vertical = {
    values: (u, ticks) => ticks.map((v) => v.toLocaleString('en', { maximumSignificantDigits: 12 })),
    size: (u, labels) => 20 + 7 * Math.max(2, ...(labels ?? []).map((text) => text.length)),
  };
  const options = {
    ...size(),
    ...timeAxis(uPlot),
    axes: [axisStyle(), { ...axisStyle(), ...vertical }],
    series: [
      { value: (u, v, s, i) => full(times.at(i ?? -1)) },
      ...lines.map(({ label, exact }, n) => ({
        label,
        stroke: seriesColor(n),
        width: 1.5,
        value: (u, v, s, i) => exact.at(i ?? -1) ?? '–',
      })),
    ],
  };
  const plot = new uPlot(options, [times.map(seconds), ...lines.map((l) => l.exact.map((v) => v && Number(v)))], area);
  addEventListener('resize', () => plot.setSize(size()), { signal });
  signal.addEventListener('abort', () => plot.destroy());
}
