// The page: signing in, screens by the address's fragment, theme, zone and keys.

import { ApiError, onState, signIn, streamPath, get } from './api.js';
import { holdsExecutions, isID } from './codes.js';
import { address, h, notice } from './dom.js';
import { codesOf, hasRole, holdsOf, roleOf } from './roles.js';
import { zonePicker } from './time.js';

const all = [
  { path: '', name: 'Tape', load: () => import('./tape.js'), sets: true },
  {
    path: 'book',
    name: 'Book',
    load: () => import('./book.js'),
    needs: ['order', 'side', 'kind', 'px', 'qty'],
  },
  { path: 'storage', name: 'Storage', load: () => import('./storage.js') },
  { path: 'consumers', name: 'Consumers', load: () => import('./consumers.js') },
  { path: 'verify', name: 'Verify', load: () => import('./verify.js') },
  { path: 'query', name: 'Query', load: () => import('./query.js'), sets: true },
  {
    path: 'positions',
    name: 'Positions',
    load: () => import('./positions.js'),
    sets: true,
    needs: ['px', 'qty'],
    listed: hasPositions,
  },
  {
    path: 'orders',
    name: 'Orders',
    load: () => import('./orders.js'),
    sets: true,
    listed: listsOrders,
  },
  { path: 'order', load: () => import('./order.js'), listed: () => false }, // the search box leads there
];
let screens = all; // those that the present stream has

const $ = (id) => document.getElementById(id);
const main = $('main');
let leave = new AbortController(); // ends what the present screen does

// place returns the stream, the screen and the parameters that the address names.
function place() {
  const [, path, search] = location.hash.match(/^#?\/?([^?]*)(.*)/);
  const [name = '', screen = ''] = path.split('/').map(decodeURIComponent);
  return { name, screen, params: new URLSearchParams(search) };
}

// hasPositions reports whether a stream has the fills of accounts. Order events have accounts too.
function hasPositions(facts) {
  const has = (role) => hasRole(facts, role);
  const isOneAccount = has('side') && !has('taker');
  const { what, stated, fills } = holdsOf(facts);
  const tellsFills = Boolean(fills) || what === 'fills' || (what === 'orders' && !stated);
  if (has('taker_acct')) return true;
  return tellsFills && (has('account') || isOneAccount);
}

// listsOrders reports whether a stream has the states of orders, or their events.
function listsOrders(facts) {
  const hasEvents = ['kind', 'px', 'qty'].every((role) => hasRole(facts, role));
  return hasRole(facts, 'order') && (hasEvents || holdsOf(facts).what === 'orders');
}

// opensOnOrders reports whether a stream has the user's own orders. A venue's events open on their tape.
function opensOnOrders(facts) {
  const { what, fills } = holdsOf(facts);
  const isOwn = what === 'orders' || holdsExecutions(facts.schema.fields ?? []);
  return listsOrders(facts) && (isOwn || !(hasRole(facts, 'trade') || fills || what === 'fills'));
}

// reload shows an address, even if it is the present one.
function reload(hash) {
  if (hash === location.hash) show();
  else location.hash = hash;
}

// keepFocus moves the focus from a control to its successor when a screen is drawn again, as after Apply. If there is
// none, it goes to the content, so that the next Tab does not start at the top of the page.
function keepFocus(signal) {
  const focused = document.activeElement;
  if (focused === main || !main.contains(focused)) return;
  const observer = new MutationObserver(() => {
    if (focused.isConnected) return;
    observer.disconnect();
    if (document.activeElement === document.body) ($(focused.id) ?? main).focus({ preventScroll: true });
  });
  observer.observe(main, { childList: true });
  signal.addEventListener('abort', () => observer.disconnect());
}

async function show() {
  leave.abort();
  leave = new AbortController();
  const { signal } = leave;
  keepFocus(signal);
  const { name, screen, params } = place();
  document.title = name ? `${name} · Ledger` : 'Ledger';
  $('find').value = params.get('id') ?? '';
  try {
    if (!name) {
      $('path').replaceChildren();
      const m = await (screen === 'order' ? import('./order.js') : import('./streams.js'));
      return await m.show(main, { params, signal, address });
    }
    const [m, facts] = await Promise.all([
      (all.find((s) => s.path === screen) || all[0]).load(),
      get(streamPath(name), {}, signal),
    ]);
    if (signal.aborted) return;
    if (screen === 'open') return location.replace(address(name, opensOnOrders(facts) ? 'orders' : ''));
    const isUsable = (f) => !isID(f) || codesOf(facts, f.name);
    const fields = new Set((facts.schema.fields ?? []).filter(isUsable).map((f) => roleOf(facts, f.name)));
    screens = all.filter((s) => (s.sets || !facts.partitions) && (s.needs ?? []).every((f) => fields.has(f)));
    screens = screens.filter((s) => !s.listed || s.listed(facts));
    $('path').replaceChildren(
      h('strong', {}, name),
      ...screens.map((s) =>
        h(
          'a',
          {
            href: address(name, s.path),
            'aria-current': s.path === screen ? 'page' : null,
          },
          s.name,
        ),
      ),
    );
    await m.show(main, { name, facts, params, signal, failed, reload });
  } catch (err) {
    if (!signal.aborted) failed(err);
  }
}

// failed shows why a screen can't be shown, and tries again where that may help.
function failed(err) {
  if (err instanceof ApiError && err.status === 401) return askToken();
  main.replaceChildren(
    h('h1', {}, 'This can’t be shown'),
    notice(err instanceof ApiError ? err.message : 'The server doesn’t answer. Trying again…', true),
  );
  if (!(err instanceof ApiError) || err.status === 503) setTimeout(show, 2000, leave.signal);
}

function askToken() {
  const input = h('input', { type: 'password', id: 'token', autocomplete: 'off', required: true });
  const wrong = h('p', { class: 'down', role: 'alert' });
  main.replaceChildren(
    h('h1', {}, 'Sign in'),
    h(
      'form',
      {
        class: 'empty',
        onsubmit: (e) => {
          e.preventDefault();
          signIn(input.value.trim()).then(show, (err) => {
            wrong.textContent = err.status === 401 ? 'The server does not accept this token.' : err.message;
          });
        },
      },
      h(
        'p',
        {},
        'Enter your token. If ledgerctl serve generated one, it named the token’s file when it started.',
      ),
      h('div', { class: 'tools' }, h('label', { for: 'token' }, 'Token'), input, h('button', {}, 'Sign in')),
      wrong,
    ),
  );
  input.focus();
}

onState((ok) => {
  $('state').textContent = ok ? '' : 'No connection: trying again';
  $('state').className = ok ? '' : 'bad';
});

const themes = ['', 'dark', 'light'];
function theme(next) {
  const root = document.documentElement;
  if (next) {
    const chosen = themes[(themes.indexOf(root.dataset.theme || '') + 1) % themes.length];
    if (chosen) root.dataset.theme = chosen;
    else delete root.dataset.theme;
    localStorage.setItem('ledger.theme', chosen);
    show();
  }
  $('theme').textContent = `Theme: ${root.dataset.theme || 'system'}`;
}

addEventListener('keydown', (e) => {
  if (e.ctrlKey || e.metaKey || e.altKey || /^(INPUT|SELECT|TEXTAREA)$/.test(e.target.tagName)) return;
  const { name } = place();
  const screen = screens[Number(e.key) - 1];
  if (e.key === 'Escape') location.hash = '#/';
  else if (name && screen) location.hash = address(name, screen.path);
  else if (e.key === 'p') document.querySelector('[data-pause]')?.click();
});

async function start() {
  theme(false);
  $('theme').addEventListener('click', () => theme(true));
  $('find').form.addEventListener('submit', (e) => {
    e.preventDefault();
    reload(address(place().name, 'order', { id: $('find').value.trim() }));
  });
  document.querySelector('.skip').addEventListener('click', (e) => {
    e.preventDefault(); // the fragment names the screen
    main.focus();
  });
  zonePicker($('zone'), show);
  const token = new URLSearchParams(location.hash.slice(1)).get('token');
  if (token) {
    history.replaceState(null, '', location.pathname + location.search); // out of the address and the history
    await signIn(token).catch(() => {}); // without a session the first request asks for one
  }
  addEventListener('hashchange', show);
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', show);
  await show();
}

start();
