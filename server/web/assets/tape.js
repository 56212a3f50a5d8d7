// A stream's records as they come, next to the prices that they make.

import { get, staleNote, streamPath, tail } from './api.js';
import { isID, isTrade, numberedIDs } from './codes.js';
import { appendCommand, button, empty, h, partNote, row, table } from './dom.js';
import { clearError, explain, field, input, timeInput, timeOf, values, WarningList } from './form.js';
import { saveRecords } from './record-file.js';
import { kindOf, recordCell, recordColumns } from './records.js';
import { addSymbols, chooseSymbol, listSymbols } from './symbols.js';
import { fromUTC, full, newestDay, timeCell } from './time.js';
import { Chart, toSeconds } from './candles.js';
import { fieldFor, hasRole, holdsOf } from './roles.js';
import { changesSince, watch } from './watch.js';
import { messageOf } from './wording.js';

const lines = 100; // of the tape
const drawEvery = 250; // ms: nobody reads faster, and drawing takes processors from a writer
const lengths = ['1s', '10s', '1m', '5m', '1h', '1d']; // of candles
const noMatch = 'No records match';

const both = (a, b) => (a && b ? `(${a}) && ${b}` : a || b);

export async function show(main, context) {
  const { params } = context;
  const screen = new Screen(context);
  const { symbol, form } = screen;
  main.replaceChildren(h('h1', {}, screen.chart ? 'Tape and prices' : 'Tape'), form, ...screen.parts);
  if (form.contains(symbol)) {
    await listSymbols(symbol, context);
    symbol.append(h('option', { value: '' }, 'all'));
    chooseSymbol(symbol, params.get('symbol') ?? (screen.chart && screen.isFirstPage ? symbol.value : ''));
    if (screen.isFirstPage) screen.suggested = symbol.value;
  }
  await screen.run(false, Math.max(lines, parseInt(params.get('lines')) || 0));
}

// A Screen shows the records that its form selects: the newest ones, or those around a time.
class Screen {
  constructor({ name, facts, params, signal }) {
    Object.assign(this, { name, facts, params, signal });
    const fields = facts.schema.fields ?? [];
    const has = (role) => hasRole(facts, role);
    const ids = fields.filter(isID).map((f) => f.name);
    const hasNumber = (f) => has(f) && !ids.includes(f);
    const { what, fills } = holdsOf(facts);
    const hasAmounts = hasNumber('px') && hasNumber('qty');
    const market = hasAmounts && !['orders', 'events'].includes(what); // prices of orders are wishes
    const events = hasAmounts && Boolean(fills);
    this.tape = new Tape(name, recordColumns(facts, market), (download) => this.save(download));
    this.ids = [...ids, ...numberedIDs.map((role) => fieldFor(facts, role))];
    this.isFirstPage = !params.names.length || params.get('days') === 'newest'; // until the user asks for something
    this.since = this.isFirstPage ? newestDay(facts) : undefined;
    this.trades = events ? fills : '';
    this.warnings = new WarningList();
    this.chart = market || events ? new Chart(name, signal, this.warnings) : null;
    this.messages = h('div');
    this.waiting = empty(
      'This stream has no records yet. They show here as they arrive:',
      appendCommand(name, facts, 'records.csv'),
    );
    this.body = h('div', { class: `market${market ? '' : ' plain'}` }, this.chart?.box, this.tape.table.box);
    this.body.hidden = !facts.records;
    this.parts = [this.messages, this.warnings.box, facts.records ? '' : this.waiting, this.body, this.tape.part];
    this.form = this.controls(params, has('sym'));
  }

  controls(params, hasSymbols) {
    const onsubmit = (e) => {
      e.preventDefault();
      this.run(true);
    };
    const at = timeInput('at', params, 'e.g. 14:30:05');
    this.symbol = h('select', { id: 'symbol', name: 'symbol', onchange: onsubmit });
    const every = lengths.find((d) => d === params.get('every')) ?? length(this.facts);
    this.every = h(
      'select',
      { id: 'every', name: 'every', onchange: () => this.changeLength() },
      lengths.map((d) => h('option', { value: d, selected: d === every }, d)),
    );
    this.pause = button('pause', 'Pause', () => (this.paused ? this.run(true) : this.setPaused(true)));
    this.pause.dataset.pause = '';
    this.steps = [
      button('earlier', 'Earlier', () => this.jump(this.shown[0].ts)),
      button('later', 'Later', () => this.jump(this.shown.at(-1).ts)),
      button('live', 'Live', () => this.jump('')),
    ];
    for (const step of this.steps) step.hidden = true;
    return h(
      'form',
      { class: 'tools', 'aria-label': 'Records to show', onsubmit },
      hasSymbols && field('Symbol ', this.symbol),
      this.chart && field('Candles of ', this.every),
      field('Filter ', input('where', params, 'e.g. qty > 100'), 'grow'),
      field('Jump to ', at),
      h('button', { id: 'apply' }, 'Apply'),
      this.pause,
      this.steps,
      this.tape.note,
    );
  }

  setPaused(paused) {
    this.paused = paused;
    this.pause.textContent = paused ? 'Resume' : 'Pause';
    this.pause.setAttribute('aria-pressed', String(paused));
  }

  // changeLength leaves a paused tape as it is.
  async changeLength() {
    if (!this.paused) return this.run(true);
    const signal = AbortSignal.any([this.signal, this.turn.signal]);
    const every = this.every.value;
    this.params.update({ every });
    this.chart.clear('Loading…');
    try {
      await this.chart.load({ ...this.chart.query, every }, this.facts, signal);
    } catch (err) {
      if (!signal.aborted) throw err;
    }
  }

  // jump moves to a time. If a whole page of records shares the current time, it loads more of them.
  jump(time) {
    this.form.elements.at.value = fromUTC(time);
    this.run(true, time === this.around ? this.limit + lines : lines);
  }

  // run applies the form, and ends the requests of the previous run.
  async run(submitted, limit = lines) {
    this.turn?.abort();
    const turn = new AbortController();
    this.turn = turn;
    const signal = AbortSignal.any([this.signal, turn.signal]);
    if (submitted) Object.assign(this, { isFirstPage: false, since: undefined });
    // A symbol that the user did not choose must not hide the order that they look for.
    const seeksID = this.form.elements.where.value.split(/\W+/).some((word) => this.ids.includes(word));
    if (seeksID && this.symbol.value === this.suggested) this.symbol.value = this.suggested = '';
    const args = values(this.form);
    this.limit = limit;
    this.where = both(args.where, args.symbol);
    this.messages.replaceChildren();
    this.warnings.clear();
    // The previous selection must not pass for this one while the server is slow or away.
    this.tape.replace([]);
    this.chart?.clear('Loading…');
    clearError(this.form);
    this.setPaused(false);
    this.pause.hidden = Boolean(args.at);
    for (const step of this.steps) step.hidden = !args.at;
    this.tape.table.box.classList.toggle('one', Boolean(args.symbol));
    try {
      args.at &&= timeOf('at', args.at, this.around ?? this.facts.max_ts);
      this.remember(args, submitted);
      // An empty range checks the filter alone, so that an error's position refers to what the user typed.
      if (args.where) await this.records({ where: args.where, limit: 1, until: '0ns' }, signal);
      this.body.hidden = this.waiting.isConnected;
      await (args.at ? this.showAround(args.at, signal) : this.follow(signal));
    } catch (err) {
      if (signal.aborted) return;
      turn.abort();
      this.body.hidden = this.steps[0].disabled = this.steps[1].disabled = true;
      this.tape.replace([]);
      if (err.message.startsWith('since: ')) Object.assign(err, { input: 'at', message: err.message.slice(7) });
      this.messages.replaceChildren(explain(err, this.form));
    }
  }

  remember(args, submitted) {
    const state = {
      symbol: this.symbol.isConnected ? '' : undefined, // all, unless args have one
      ...args,
      lines: this.limit > lines ? this.limit : undefined,
      days: this.isFirstPage ? 'newest' : undefined,
    };
    if (submitted) this.params.push(state);
    else this.params.update(state);
  }

  get selection() {
    return { where: this.where, since: this.since, amendments: 'ignore' }; // the table names amendments
  }

  records(params, signal) {
    return get(streamPath(this.name, 'records'), { ...this.selection, ...params }, signal);
  }

  save(download) {
    const { name, signal, selection } = this;
    const { columns } = this.tape;
    const cell = (record, column) => recordCell(name, record, column);
    return saveRecords({ name, signal, selection, label: 'Records', columns, cell, newestFirst: true }, download);
  }

  // keepUp draws the chart, and keeps it and the symbols up to date until the signal. It does not depend on the tail,
  // which skips records in a burst and lacks those that the filter rejects, such as another symbol or a bust.
  // onChange gets the time in ms before which nothing has changed, and whether retention has dropped records.
  async keepUp(signal, onChange) {
    const { name, around, since } = this;
    const by = this.symbol.isConnected && !this.symbol.value ? fieldFor(this.facts, 'sym') : undefined;
    const query = { every: this.every.value, where: both(this.where, this.trades), by, around, since };
    await this.chart?.load(query, this.facts, signal);
    const changed = async ([facts], [before]) => {
      const { symbols, from } = await changesSince(before, facts, signal);
      if (this.symbol.isConnected) await addSymbols(this.symbol, { name, facts, signal }, symbols);
      if (!this.paused) await this.chart?.refresh(facts, from, signal);
      await onChange(from, facts.first_seq !== before.first_seq || facts.dropped_until !== before.dropped_until);
      this.facts = facts;
    };
    await watch([this.facts], changed, this.warnings, signal);
  }

  arrived() {
    this.body.hidden = false;
    this.waiting.remove();
  }

  replace(rows) {
    this.shown = rows;
    this.tape.replace(rows);
    if (rows.length) this.arrived();
    else if (this.where) this.tape.note.textContent = noMatch;
    if (this.since) this.tape.note.textContent = `Since ${full(this.since)}. Apply includes earlier days.`;
  }

  async showAround(time, signal) {
    await this.readAround(time, signal);
    const onChange = async (from) => {
      const isPageFull = !this.steps[1].disabled;
      if (isPageFull && from > Date.parse(this.shown.at(-1).ts)) return;
      await this.readAround(time, signal);
    };
    await this.keepUp(signal, onChange);
  }

  async readAround(time, signal) {
    const after = await this.records({ since: time, limit: this.limit }, signal);
    const before = await this.records({ until: time, last: this.limit }, signal);
    this.replace([...before.rows, ...after.rows]);
    this.warnings.set('before', before);
    this.warnings.set('after', after);
    this.steps[0].disabled = before.rows.length < this.limit;
    this.steps[1].disabled = after.rows.length < this.limit;
    this.around = (after.rows[0] ?? before.rows.at(-1))?.ts;
    this.tape.note.textContent = after.rows.length ? `At ${full(this.around)}` : 'No records at or after this time';
    this.tape.mark(after.rows.length - 1);
  }

  // follow shows the newest records until the signal.
  async follow(signal) {
    this.around = undefined;
    // A partitioned stream has no single sequence number to load up to, so its tail may repeat records.
    const { partitions } = this.facts;
    let loaded = new Map();
    let end; // of the records that the tail has passed
    const handle = async (kind, data) => {
      if (this.paused || signal.aborted) return;
      end = data?.next ?? end;
      if (kind === 'start' || kind === 'drop') {
        const { rows, gaps, notes } = await this.records({ last: lines, to: partitions ? '' : end }, signal);
        this.warnings.set('records', { gaps, notes });
        if (partitions) loaded = new Map(rows.map((r) => [r.partition, BigInt(r.seq)]));
        this.replace(rows);
      } else if (kind === 'gap') this.tape.gap(data);
      else if (kind === 'stale') this.warnings.set('stale', { notes: [staleNote()] });
      else if (kind === 'error') this.warnings.set('tail', { notes: [`No new records arrive: ${messageOf(data)}`] });
      else if (kind === 'end') this.warnings.set('tail', {});
      else if (kind === 'records' && data.rows.length) {
        this.arrived();
        this.tape.add(data.rows.filter((r) => !loaded.has(r.partition) || BigInt(r.seq) > loaded.get(r.partition)));
      }
    };
    let queue = Promise.resolve();
    const enqueue = (kind, data) => {
      queue = queue
        .then(() => handle(kind, data))
        .catch((err) => signal.aborted || this.tape.gap({ reason: messageOf(err) }));
    };
    const arriving = tail(this.name, { latest: lines, where: this.where }, enqueue, signal);
    const onChange = (_, hasDropped) => hasDropped && end && enqueue('drop');
    await Promise.all([arriving, this.keepUp(signal, onChange)]);
  }
}

// length is the shortest one of which not too many show the newest day.
const candlesEnough = 480;
function length(facts) {
  const seconds = (Date.parse(facts.max_ts) - Date.parse(newestDay(facts) ?? facts.min_ts)) / 1000;
  return lengths.find((d) => seconds <= candlesEnough * toSeconds(d)) ?? (facts.records ? '1d' : '1m');
}

// A Tape is a table of the newest records, the newest first.
class Tape {
  constructor(stream, columns, save) {
    this.stream = stream;
    this.columns = columns;
    this.table = table('Records, newest first', this.columns, [], 'tape', save);
    this.part = partNote('one page of the matching records');
    this.part.hidden = true;
    this.note = h('span', { class: 'faint', role: 'status' });
    this.last = new Map(); // the price before, by symbol
    this.held = []; // rows that aren't drawn yet
  }

  line(r) {
    let kind = '';
    const [price, symbol] = ['px', 'sym'].map((role) => r[this.columns.find((c) => c.role === role)?.key]);
    if ((price ?? null) !== null && isTrade(r, kindOf(this.columns[0].facts, r))) {
      const before = this.last.get(symbol);
      const px = Number(price);
      if (before !== undefined && px !== before) kind = px > before ? 'up' : 'down';
      this.last.set(symbol, px);
    }
    const cell = (column) => {
      if (column.key === 'ts') return timeCell(r.ts);
      if (column.role === 'px' && kind) return h('span', { class: kind }, price);
      return recordCell(this.stream, r, column);
    };
    return row(this.columns, this.columns.map(cell));
  }

  replace(rows) {
    this.held = [];
    this.last.clear();
    this.table.body.replaceChildren(...rows.map((r) => this.line(r)).reverse());
    this.part.hidden = rows.length < lines;
    this.table.box.querySelector('.saved').replaceChildren();
    this.table.box.scrollTop = 0;
    this.note.textContent = '';
  }

  // mark highlights a line and scrolls it to the middle.
  mark(index) {
    const { box, body } = this.table;
    const line = body.rows[index];
    if (!line) return;
    line.setAttribute('aria-current', 'time');
    box.scrollTop = line.offsetTop - box.clientHeight / 2;
  }

  // add shows new rows, at once unless some were just drawn.
  add(rows) {
    this.held = this.held.concat(rows).slice(-lines);
    if (this.timer || !this.held.length) return;
    if (this.note.textContent === noMatch) this.note.textContent = '';
    this.table.body.prepend(...this.held.map((r) => this.line(r)).reverse());
    while (this.table.body.rows.length > lines) this.table.body.lastChild.remove();
    this.part.hidden = this.table.body.rows.length < lines;
    this.held = [];
    this.timer = setTimeout(() => {
      this.timer = 0;
      this.add([]);
    }, drawEvery);
  }

  // The tail skips only records for which the table has no room.
  gap({ reason }) {
    if (reason !== 'skipped') this.note.textContent = reason;
  }
}
