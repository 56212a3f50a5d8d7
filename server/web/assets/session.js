// The token of the session. Each tab keeps it only until the tab is closed, and hands it to the page's other tabs.

const tokenKey = 'ledger.token';
const tabs = new BroadcastChannel(`ledger.session ${location.pathname}`); // another path may be another server

export const sessionToken = () => sessionStorage.getItem(tokenKey);

export function beginSession(token) {
  sessionStorage.setItem(tokenKey, token);
  tabs.postMessage({ token });
}

// forgetSession removes a token that the server has refused, unless the tab has a newer one by now.
export function forgetSession(token) {
  if (token === sessionToken()) sessionStorage.removeItem(tokenKey);
}

// endSession signs all tabs out.
export function endSession() {
  sessionStorage.removeItem(tokenKey);
  tabs.postMessage({ isEnded: true });
}

// shareSession answers the other tabs, and asks them for their token if this tab has none. It calls began when one of
// them has given it a token, and ended when one has signed out.
export function shareSession({ began, ended }) {
  tabs.addEventListener('message', ({ data: { isAsking, isEnded, token } }) => {
    const own = sessionToken();
    if (isAsking && own) tabs.postMessage({ token: own });
    else if (isEnded && own) {
      sessionStorage.removeItem(tokenKey);
      ended();
    } else if (token && !own) {
      sessionStorage.setItem(tokenKey, token);
      began();
    }
  });
  if (!sessionToken()) tabs.postMessage({ isAsking: true });
}
