// The token of the session. Each tab keeps it only until the tab is closed, and hands it to the page's other tabs.

const tokenKey = 'ledger.token';
const tabs = new BroadcastChannel(`ledger.session ${location.pathname}`); // another path may be another server
const refused = new Set(); // tokens that another tab may still offer

// A tab that the browser has unloaded or restored has missed the message of a sign-out, but still has its token. So the
// browser keeps the time of the last sign-out, and each tab the one that preceded its token.
const signOutKey = `ledger.signOut ${location.pathname}`;

const revokeWithin = 8000; // ms

export const sessionToken = () => sessionStorage.getItem(tokenKey);

function keep(token) {
  sessionStorage.setItem(tokenKey, token);
  sessionStorage.setItem(signOutKey, localStorage.getItem(signOutKey) ?? '');
}

function forget() {
  sessionStorage.removeItem(tokenKey);
  sessionStorage.removeItem(signOutKey);
}

// revoke forgets this tab's token, and ends its session on the server. It reports whether the server has confirmed.
async function revoke() {
  const token = sessionToken();
  forget();
  if (!token) return true;
  const headers = { Authorization: `Bearer ${token}` };
  const options = { method: 'DELETE', headers, keepalive: true, signal: AbortSignal.timeout(revokeWithin) };
  const res = await fetch('api/v1/session', options).catch(() => null);
  return Boolean(res?.ok) || res?.status === 401; // another tab may have been first
}

function hasMissedSignOut() {
  const last = localStorage.getItem(signOutKey);
  return last !== null && last !== sessionStorage.getItem(signOutKey);
}

export function beginSession(token) {
  keep(token);
  tabs.postMessage({ token });
}

// forgetSession removes a token that the server has refused, unless the tab has a newer one by now. Another tab may
// have signed in meanwhile.
export function forgetSession(token) {
  if (!token || token !== sessionToken()) return;
  refused.add(token);
  forget();
  tabs.postMessage({ isAsking: true });
}

// endSession signs all tabs out. Its result is that of revoke.
export function endSession() {
  localStorage.setItem(signOutKey, Date.now());
  tabs.postMessage({ isEnded: true });
  return revoke();
}

// shareSession answers the other tabs, and asks them for their token if this tab has none. It calls began when one of
// them has given it a token, and ended when one has signed out.
export function shareSession({ began, ended }) {
  if (hasMissedSignOut()) revoke();
  tabs.addEventListener('message', ({ data: { isAsking, isEnded, token } }) => {
    const own = sessionToken();
    if (isAsking && own) tabs.postMessage({ token: own });
    else if (isEnded && own) {
      revoke(); // this tab may have signed in by itself, with another session
      ended();
    } else if (token && !own && !refused.has(token)) {
      keep(token);
      began();
    }
  });
  if (!sessionToken()) tabs.postMessage({ isAsking: true });
}
