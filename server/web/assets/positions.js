// Positions by account and symbol, and the net fills of one of them.

import { get, streamPath } from './api.js';
import { holdsExecutions } from './codes.js';
import { address, group, h, notice } from './dom.js';
import { explain, field, input, timeOf, values, warnings } from './form.js';
import { pagedTable } from './paged.js';
import { recordCell, recordColumns } from './records.js';
import { equalsFor } from './symbols.js';

const fillsMax = 10_000;
const amounts = { quantity: 'Quantity', cost: 'Cost', realised: 'Realised', bought: 'Bought', sold: 'Sold' };
const columns = [
  { name: 'Account' },
  { name: 'Symbol' },
  ...[...Object.values(amounts), 'Fills'].map((name) => ({ name, num: true })),
];

// fillsFor returns a function that writes the condition for the fills of one of some positions.
async function fillsFor(stream, rows) {
  const { fields } = stream.facts.schema;
  const has = (name) => fields.some((f) => f.name === name);
  const equalsOf = (name, key) => equalsFor(stream, name, rows.map((p) => p[key]));
  const accounts = await Promise.all([takerOf(fields), 'maker_acct'].filter(has).map((n) => equalsOf(n, 'account')));
  const symbol = has('sym') && (await equalsOf('sym', 'sym'));
  return (position) => {
    const conditions = [`(${accounts.map((equals) => equals(position.account)).join(' || ')})`];
    if (symbol) conditions.push(symbol(position.sym));
    if (holdsExecutions(fields)) conditions.push('kind == "execute"');
    return conditions.join(' && ');
  };
}

const takerOf = (fields) => (fields.some((f) => f.name === 'taker_acct') ? 'taker_acct' : 'account');

async function positions({ name, facts, signal }, args) {
  const { fields } = facts.schema;
  const options = { ...args, taker: takerOf(fields), carry: args.since && 1 };
  const response = await get(streamPath(name, 'positions'), options, signal);
  const fillsOf = await fillsFor({ name, facts, signal }, response.rows);
  const cells = (p) => {
    const href = address(name, 'positions', { ...args, fills: fillsOf(p) });
    const link = (text) => h('a', { href, title: 'Show the fills' }, text ?? 'none');
    return [link(p.account), link(p.sym), ...Object.keys(amounts).map((key) => p[key]), link(p.trades)];
  };
  if (!response.rows.length) return [...warnings(response), notice('There are no fills.')];
  const period = args.since ? ' Earlier positions are carried in, and the last four columns cover the period.' : '';
  const meaning = h('p', { class: 'faint' }, `Cost and realised profit are price times quantity.${period}`);
  return [meaning, ...warnings(response), pagedTable('Positions', columns, response.rows, cells)];
}

async function fills({ name, facts, params, signal }, args) {
  const where = [args.where && `(${args.where})`, params.get('fills')].filter(Boolean).join(' && ');
  const { fields } = facts.schema;
  const amended = holdsExecutions(fields) || ['trade', 'flags'].every((key) => fields.some((f) => f.name === key));
  const selection = { where, since: args.since, until: args.until, amendments: amended ? 'apply' : '' };
  const response = await get(streamPath(name, 'records'), { ...selection, limit: fillsMax }, signal);
  const all = recordColumns(facts);
  const cells = (r) => all.map((column) => recordCell(name, r, column));
  const back = h('a', { href: address(name, 'positions', args) }, 'All positions');
  return [
    h('p', {}, back, ' · ', h('span', { class: 'mono' }, where)),
    ...warnings(response),
    response.complete ? '' : notice(`Only the first ${group(fillsMax)} fills are shown: choose a shorter period.`),
    response.rows.length ? pagedTable('Fills', all, response.rows, cells) : notice('There are no fills.'),
  ];
}

export async function show(main, context) {
  const { name, facts, params, signal, reload } = context;
  const output = h('div', { id: 'result' }, h('p', { class: 'faint', role: 'status' }, 'Loading…'));
  const methods = ['fifo', 'average'].map((m) => h('option', { selected: m === params.get('method') }, m));
  const form = h(
    'form',
    { class: 'tools', 'aria-label': 'Fills to count' },
    field('Filter ', input('where', params, 'e.g. sym == "ACME"'), 'grow'),
    field('Since ', input('since', params, 'e.g. 2026-10-12')),
    field('Until ', input('until', params, 'e.g. 16:00')),
    field('Method ', h('select', { name: 'method' }, methods)),
    h('button', { id: 'apply' }, 'Apply'),
  );
  const chosen = params.has('fills') && { fills: params.get('fills') };
  main.replaceChildren(h('h1', {}, chosen ? 'Net fills' : 'Positions'), form, output);

  const withArgs = async (action) => {
    try {
      const args = values(form);
      for (const end of ['since', 'until']) args[end] &&= timeOf(end, args[end], facts.max_ts);
      await action(args);
    } catch (err) {
      if (err.status === 401) context.failed(err);
      else if (!signal.aborted) output.replaceChildren(explain(err, form));
    }
  };
  form.addEventListener('submit', (e) => {
    e.preventDefault();
    withArgs((args) => reload(address(name, 'positions', { ...args, ...chosen })));
  });
  await withArgs(async (args) => output.replaceChildren(...(await (chosen ? fills : positions)(context, args))));
}
