// The token of the session. Each tab keeps it only until the tab is closed, and hands it to the page's other tabs.

const tokenKey = 'ledger.token';
const tabs = new BroadcastChannel(`ledger.session ${location.pathname}`); // another path may be another server
const refused = new Set(); // tokens that another tab may still offer

// A tab that the browser has unloaded or restored has missed the message of a sign-out, but still has its token. So the
// browser keeps the time of the last sign-out, and each tab the one that preceded its token.
const signOutKey = `ledger.signOut ${location.pathname}`;

export const sessionToken = () => sessionStorage.getItem(tokenKey);

function keep(token) {
  sessionStorage.setItem(tokenKey, token);
  sessionStorage.setItem(signOutKey, localStorage.getItem(signOutKey) ?? '');
}

function forget() {
  sessionStorage.removeItem(tokenKey);
  sessionStorage.removeItem(signOutKey);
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

// endSession signs all tabs out.
export function endSession() {
  forget();
  localStorage.setItem(signOutKey, Date.now());
  tabs.postMessage({ isEnded: true });
}

// shareSession answers the other tabs, and asks them for their token if this tab has none. It calls began when one of
// them has given it a token, and ended when one has signed out.
export function shareSession({ began, ended }) {
  if (hasMissedSignOut()) forget();
  tabs.addEventListener('message', ({ data: { isAsking, isEnded, token } }) => {
    const own = sessionToken();
    if (isAsking && own) tabs.postMessage({ token: own });
    else if (isEnded && own) {
      forget();
      ended();
    } else if (token && !own && !refused.has(token)) {
      keep(token);
      began();
    }
  });
  if (!sessionToken()) tabs.postMessage({ isAsking: true });
}
