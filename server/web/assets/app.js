// The page: signing in, screens by the address's fragment, theme, zone and keys.

import { address, place, takeToken } from './address.js';
import { get, onSignedOut, signIn, streamPath } from './api.js';
import { isID } from './codes.js';
import { h, notice } from './dom.js';
import { onWaiting, poll, refreshedAt, retrying } from './retry.js';
import { codesOf, hasRole, holdsExecutions, holdsOf, roleOf } from './roles.js';
import { endSession, sessionToken, shareSession } from './session.js';
import { clock, useZone, zone, zonePicker } from './time.js';
import { messageOf } from './wording.js';
// The screens are loaded at once, because a browser never tries again to load a module that a network cut has failed.
import * as book from './book.js';
import * as consumers from './consumers.js';
import * as fields from './fields.js';
import * as order from './order.js';
import * as orders from './orders.js';
import * as positions from './positions.js';
import * as query from './query.js';
import * as storage from './storage.js';
import * as streams from './streams.js';
import * as tape from './tape.js';
import * as verify from './verify.js';

// The figures of a screen with zoned depend on the time zone, so its address names even UTC. asks are the roles that a
// screen asks for if the server cannot decide them.
const all = [
  { path: '', name: 'Tape', show: tape.show, sets: true, zoned: true, asks: ['sym', 'kind'] },
  { path: 'book', name: 'Book', show: book.show, needs: ['order', 'side', 'kind', 'px', 'qty'], asks: ['sym', 'tif'] },
  { path: 'storage', name: 'Storage', show: storage.show },
  { path: 'consumers', name: 'Consumers', show: consumers.show },
  { path: 'verify', name: 'Verify', show: verify.show },
  { path: 'query', name: 'Query', show: query.show, sets: true, zoned: true },
  {
    path: 'positions',
    name: 'Positions',
    show: positions.show,
    sets: true,
    zoned: true,
    needs: ['px', 'qty'],
    listed: hasPositions,
    asks: ['account', 'sym', 'kind'],
    awaitsAnswers: true, // with a filter, the server would count all accounts as one
  },
  { path: 'orders', name: 'Orders', show: orders.show, sets: true, zoned: true, listed: listsOrders, asks: ['tif'] },
  { path: 'fields', name: 'Fields', show: fields.show, sets: true },
  { path: 'order', show: order.show, listed: () => false }, // the search box leads there
];
let screens = all; // those that the present stream has

const $ = (id) => document.getElementById(id);
const main = $('main');
let leave = new AbortController(); // ends what the present screen does

// hasPositions reports whether a stream has the fills of accounts. Order events have accounts too.
function hasPositions(facts) {
  const has = (role) => hasRole(facts, role);
  const isOneAccount = has('side') && !has('taker');
  const { what, stated, fills } = holdsOf(facts);
  const tellsFills = Boolean(fills) || what === 'fills' || (what === 'orders' && !stated);
  if (facts.parties?.taker || facts.parties?.buyer) return true;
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
  const isOwn = what === 'orders' || holdsExecutions(facts);
  return listsOrders(facts) && (isOwn || !(hasRole(facts, 'trade') || fills || what === 'fills'));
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

// leaveScreen ends what the present screen does, and returns the signal of the next.
function leaveScreen() {
  leave.abort();
  leave = new AbortController();
  $('question').replaceChildren();
  return leave.signal;
}

const lateAfter = 8000; // ms

// removeIfLate takes the previous screen away if the next one keeps the user waiting. Nothing refreshes it any more.
function removeIfLate(signal) {
  const previous = main.firstElementChild;
  if (previous?.nextElementSibling?.id === 'cause') return; // which says why the page waits
  const remove = () => {
    if (previous?.isConnected && !signal.aborted) main.replaceChildren(notice('Waiting for the server…'));
  };
  setTimeout(remove, lateAfter);
}

// showAge says how old the figures are once their refresh is late. A request to a stopped server never fails, so no
// error would tell that.
function showAge() {
  const at = refreshedAt();
  const age = Date.now() - at;
  if (age < lateAfter) return $('age').replaceChildren();
  const text = `Last refreshed at ${clock(new Date(at).toISOString())}`;
  // A screen reader would read each new number of seconds.
  if ($('age').firstChild?.data !== text) $('age').replaceChildren(text, h('span', { 'aria-hidden': 'true' }));
  $('age').lastChild.textContent = `, ${Math.round(age / 1000)} seconds ago`;
}

let isSigningIn = false; // with a token of the user's, which the session of another tab must not interrupt

// show shows what the address names. A token signs in first.
async function show(token = takeToken()) {
  const signal = leaveScreen();
  keepFocus(signal);
  removeIfLate(signal);
  try {
    isSigningIn = Boolean(token);
    if (token) await signIn(token, signal).finally(() => (isSigningIn = false));
    $('sign-out').hidden = !sessionToken();
    // A stream that is locked, or a node that has just started, may be ready soon.
    await retrying(() => showScreen(signal), signal, { when: (err) => err.status === 503, onFailure: cannotShow });
  } catch (err) {
    if (!signal.aborted) cannotShow(err);
  }
}

// reload is show for an event.
const reload = () => show();

async function showScreen(signal) {
  const { name, screen, params } = place();
  const chosen = all.find((s) => s.path === screen) ?? all[0];
  document.title = name ? `${name} · Ledger` : 'Ledger';
  $('find').value = params.get('id') ?? '';
  useZone(params.get('zone') ?? zone, $('zone'));
  const isZoned = Boolean(name) && chosen.zoned;
  if (isZoned || zone !== 'UTC') params.update({ zone });
  if ($('path').firstChild?.textContent !== name) $('path').replaceChildren();
  // The previous screen must not stay under this address while the server does not answer.
  const onFailure = cannotShow;
  if (!name) return (screen === 'order' ? order : streams).show(main, { params, signal, onFailure });
  const facts = await get(streamPath(name), {}, signal, { onFailure });
  if (screen === 'open') return location.replace(address(name, opensOnOrders(facts) ? 'orders' : ''));
  const isUsable = (f) => !isID(f) || codesOf(facts, f.name);
  const present = new Set((facts.schema.fields ?? []).filter(isUsable).map((f) => roleOf(facts, f.name)));
  screens = all.filter((s) => (s.sets || !facts.partitions) && (s.needs ?? []).every((f) => present.has(f)));
  screens = screens.filter((s) => !s.listed || s.listed(facts));
  const link = (s) => h('a', { href: address(name, s.path), 'aria-current': s === chosen && 'page' }, s.name);
  $('path').replaceChildren(h('strong', {}, name), ...screens.map(link));
  const context = { name, facts, params, signal, onFailure, reload };
  const question = fields.questionFor(context, chosen.asks ?? []);
  $('question').replaceChildren(...(question ? [question] : []));
  followDeclarations(facts, signal);
  if (question && chosen.awaitsAnswers)
    return main.replaceChildren(h('h1', {}, chosen.name), notice('Answer the question above to see the figures.'));
  await chosen.show(main, context);
}

const declarationsEvery = 2000; // ms
const declarationsOf = (facts) => JSON.stringify([facts.schema, facts.meanings?.revision]);
let following = new AbortController();

// followDeclarations shows the screen anew once its stream has other fields or meanings, which may also end a refusal.
function followDeclarations(known, screenSignal) {
  following.abort(); // a screen that is tried again keeps its signal
  following = new AbortController();
  const signal = AbortSignal.any([screenSignal, following.signal]);
  const check = async () => {
    const now = await get(streamPath(known.stream), {}, signal).catch(() => null); // the screen shows its own failures
    if (now && declarationsOf(now) !== declarationsOf(known)) reload();
    return Boolean(now);
  };
  poll(declarationsEvery, check, signal);
}

function cannotShow(err) {
  // A screen reader would read the same text again.
  if (main.querySelector('#cause')?.textContent === messageOf(err)) return;
  const cause = Object.assign(notice(messageOf(err), true), { id: 'cause' });
  main.replaceChildren(h('h1', {}, 'This can’t be shown'), cause);
}

function askToken(reason) {
  leaveScreen();
  $('sign-out').hidden = !sessionToken();
  const input = h('input', { type: 'password', id: 'token', autocomplete: 'off', required: true });
  const onsubmit = (e) => {
    e.preventDefault();
    show(input.value.trim());
  };
  main.replaceChildren(
    h('h1', {}, 'Sign in'),
    h(
      'form',
      { class: 'empty', onsubmit },
      h('p', { class: 'down', role: 'alert' }, reason),
      h(
        'p',
        {},
        'Enter your token. If ledgerctl serve generated one, it named the token’s file when it started.',
      ),
      h('div', { class: 'tools' }, h('label', { for: 'token' }, 'Token'), input, h('button', {}, 'Sign in')),
    ),
  );
  input.focus();
}

onSignedOut(askToken);

function showSignedOut() {
  $('path').replaceChildren();
  askToken('You have signed out.');
}

async function signOut() {
  const ending = endSession();
  showSignedOut();
  const { signal } = leave;
  if ((await ending) || signal.aborted) return;
  askToken('You have signed out in this browser, but the server may accept your sign-in for up to 12 more hours.');
}

onWaiting((err) => {
  const cause = err?.status ? 'The server is busy' : 'No connection';
  const text = err ? `${cause}: trying again` : '';
  if ($('state').textContent !== text) $('state').textContent = text;
  $('state').className = err ? 'bad' : '';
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
    const hash = address(place().name, 'order', { id: $('find').value.trim() });
    if (hash === location.hash) show();
    else location.hash = hash;
  });
  document.querySelector('.skip').addEventListener('click', (e) => {
    e.preventDefault(); // the fragment names the screen
    main.focus();
  });
  zonePicker($('zone'), (chosen) => {
    place().params.update({ zone: chosen });
    show();
  });
  $('sign-out').addEventListener('click', signOut);
  shareSession({ began: () => isSigningIn || show(), ended: showSignedOut });
  setInterval(showAge, 1000);
  addEventListener('hashchange', reload);
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', reload);
  await show();
}

start();
