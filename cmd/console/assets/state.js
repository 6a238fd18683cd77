// Holds the data that the pages show, and talks to the node.

export const state = {
  login: JSON.parse(sessionStorage.getItem('login')), // {token, user, database, demo} or null
  data: {}, // the last result of each source
  errors: {}, // the error of each source whose last request failed
  actionError: null,
};

// app.js listens to these events.
export const redraw = () => dispatchEvent(new Event('cairn-redraw'));
export const reload = () => dispatchEvent(new Event('cairn-reload'));

// Loads the page again with another login, so that nothing of the previous role remains in memory.
export function switchLogin(login, reason = '') {
  sessionStorage.setItem('login', JSON.stringify(login));
  sessionStorage.setItem('reason', reason);
  location.reload();
}

// Sends a GET request, or a POST request if there is a body. It throws {message, code, detail, hint, status}.
export async function request(path, body) {
  const response = await fetch(path, {
    method: body ? 'POST' : 'GET',
    headers: {'Content-Type': 'application/json', Authorization: `Bearer ${state.login?.token}`},
    body: JSON.stringify(body),
    signal: body ? null : AbortSignal.timeout(40_000),
  }).catch(() => Promise.reject({message: 'this node does not answer'}));
  const result = await response.json().catch(() => Promise.reject({message: `HTTP status ${response.status}`}));
  if (response.ok) return result;
  if (response.status === 401 && state.login) switchLogin(null, result.message);
  throw {...result, status: response.status};
}

// Returns the source for a query of panels.go. values returns its argument, or an array of several.
export const panel = (name, values = () => []) =>
  () => request(`api/panels/${name}?${new URLSearchParams([values()].flat().map((value) => ['argument', value]))}`);

// Makes a source refresh less often than usual.
export const every = (seconds, source) => Object.assign(source, {interval: () => 1000 * seconds});

// Returns the name of the page in the address, followed by its parameters.
export function route() {
  try {
    return location.hash.slice(1).split('/').map(decodeURIComponent);
  } catch {
    return [];
  }
}

export async function act(path, body) {
  state.actionError = await request(path, body).then(() => null, (error) => error);
  reload();
}

// Refreshes a source until the returned function is called. A slow source is refreshed less often, so that the console
// does not burden a large cluster.
export function poll(name, load, {interval = 2000, whileHidden = false} = {}) {
  let stopped = false;
  let timer;
  async function refresh() {
    const began = performance.now();
    if (whileHidden || !document.hidden) {
      const [data, error] = await load().then((result) => [result], (failure) => [state.data[name], failure]);
      if (stopped) return;
      state.data[name] = error?.status === 403 ? undefined : data;
      state.errors[name] = error;
      redraw();
    }
    // Even a rare source is refreshed soon after its tab is shown again, or after the node has answered again.
    const soon = !whileHidden && (document.hidden || state.errors[name] && !state.errors[name].code);
    timer = setTimeout(refresh, Math.max(soon ? 2000 : interval, Math.min(2 * (performance.now() - began), 6000)));
  }
  refresh();
  return () => {
    stopped = true;
    clearTimeout(timer);
  };
}
