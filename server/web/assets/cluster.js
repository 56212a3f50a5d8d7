// The nodes of the server's cluster: which one leads, which are down, how far each is.

import { get } from './api.js';
import { badge, group, h, notice, row, table, update } from './dom.js';

const columns = [
  { name: 'Node' },
  { name: 'Role' },
  { name: 'State' },
  { name: 'Lag, entries', num: true },
  { name: 'Address for clients', mono: true },
  { name: 'Address for nodes', mono: true },
];
const kinds = { up: 'up', down: 'down', unknown: 'faint' };

// state is how a node is. Of itself the server's node knows more.
function state(c, m) {
  if (m.node === c.node && c.taking_over) return badge('fetching files', 'warn');
  if (m.node === c.node && !c.healthy) return badge('missing entries', 'warn');
  return badge(m.state, kinds[m.state]);
}

// summary says who leads, and whom to ask for what this node doesn't know.
function summary(c) {
  if (c.leader === '0')
    return notice('This node knows of no leader. Appends need a majority of the nodes. Reads continue.', true);
  if (c.leader === c.node) return h('p', { class: 'faint' }, `This node leads, in term ${group(c.term)}.`);
  const leader = c.members.find((m) => m.node === c.leader);
  return h(
    'p',
    { class: 'faint' },
    `Node ${c.leader}${leader?.address ? ` at ${leader.address}` : ''} leads, in term ${group(c.term)}. ` +
      'Only the leader’s page shows the state of every node.',
  );
}

export class Nodes {
  constructor() {
    this.told = h('div');
    this.list = table('Nodes of the cluster', columns, []);
    this.box = h('section', { 'aria-label': 'Cluster' }, h('h2', {}, 'Cluster'), this.told, this.list.box);
  }

  // update asks the server, and changes only what is different: what is selected or read
  // aloud stays as it is.
  async update(signal) {
    const c = await get('cluster', {}, signal).catch((err) => {
      if (signal.aborted) throw err;
    });
    if (!c) return;
    this.addresses = c.members.map((m) => m.address).filter(Boolean).join();
    update(this.told, [summary(c)]);
    update(
      this.list.body,
      c.members.map((m) =>
        row(columns, [
          m.node === c.node ? `${m.node} (this one)` : m.node,
          m.role,
          state(c, m),
          m.lag === null ? '' : group(m.lag),
          m.address,
          m.node_address,
        ]),
      ),
    );
  }
}
