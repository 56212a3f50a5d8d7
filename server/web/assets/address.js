// The address's fragment, which holds all that a screen shows: #/STREAM/SCREEN?PARAMETERS.

// withQuery appends those parameters that have a value.
function withQuery(path, params) {
  const search = new URLSearchParams(Object.entries(params).filter(([, value]) => value !== undefined)).toString();
  return search ? `${path}?${search}` : path;
}

// These parameters hold what the user has said about a stream's fields. They apply to all screens of that stream.
const answerNames = ['role', 'holds'];
const ofPage = ['zone', ...answerNames];

// answersFor returns what the address says about the fields of a stream.
export function answersFor(stream) {
  const { name, params } = place();
  return name === stream ? params.only(...answerNames) : {};
}

// address returns the link to a screen of a stream.
export const address = (name, screen = '', params = {}) =>
  withQuery(`#/${encodeURIComponent(name)}${screen && `/${screen}`}`, { ...params, ...answersFor(name) });

// Params are the state of one screen. A screen reads its controls' values from them, and writes each value back, also
// one that it has chosen by itself or remembered. So a link shows the same in any browser.
class Params {
  #hash = location.hash;
  #path;
  #values;

  constructor(path, search) {
    this.#path = path;
    this.#values = Object.fromEntries(new URLSearchParams(search));
  }

  has(name) {
    return Object.hasOwn(this.#values, name) && this.#values[name] !== undefined;
  }

  get(name) {
    return this.has(name) ? String(this.#values[name]) : null;
  }

  // names lists the screen's own parameters.
  get names() {
    return Object.keys(this.#values).filter((name) => !ofPage.includes(name) && this.has(name));
  }

  // only returns those of some parameters that have a value.
  only(...names) {
    return Object.fromEntries(names.filter((name) => this.has(name)).map((name) => [name, this.get(name)]));
  }

  // update changes some parameters, without an entry in the history. The value undefined removes one.
  update(changes) {
    this.#write({ ...this.#values, ...changes }, 'replaceState');
  }

  // push replaces all of the screen's parameters, with an entry in the history.
  push(values) {
    this.#write({ ...values, ...this.only(...ofPage) }, 'pushState');
  }

  #write(values, method) {
    const text = (params) => withQuery('', Object.fromEntries(Object.entries(params).sort()));
    const isSame = text(values) === text(this.#values);
    const isLeft = location.hash !== this.#hash; // the address is already that of another screen
    this.#values = values;
    if (isSame || isLeft) return;
    history[method](null, '', withQuery(this.#path, values));
    this.#hash = location.hash;
  }
}

// place returns the stream, the screen and the parameters that the address names.
export function place() {
  const [, path, search] = location.hash.match(/^#?\/?([^?]*)(.*)/);
  const [name = '', screen = ''] = path.split('/').map(decodeURIComponent);
  return { name, screen, params: new Params(`#/${path}`, search) };
}

// takeToken returns the token of a link that signs in, and removes the token from the address and the history.
export function takeToken() {
  const at = location.hash.search(/[#/?&]token=/);
  if (at < 0) return null;
  const token = new URLSearchParams(location.hash.slice(at + 1)).get('token');
  history.replaceState(null, '', location.pathname + location.search + location.hash.slice(0, at));
  return token;
}
