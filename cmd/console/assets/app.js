// The console's entry point. Each page is {title, sources, render}. Its sources are polled while it is shown, and the
// whole document is rendered again from the state after every change.

import {h, patch} from './dom.js';
import charts from './pages/charts.js';
import jobs from './pages/jobs.js';
import {loginForm} from './pages/login.js';
import overview from './pages/overview.js';
import ranges from './pages/ranges.js';
import sessions from './pages/sessions.js';
import shell from './pages/shell.js';
import statements from './pages/statements.js';
import streams from './pages/streams.js';
import undo from './pages/undo.js';
import {poll, request, state, switchLogin} from './state.js';
import {problem} from './widgets.js';

const pages = new Map(Object.entries({overview, charts, ranges, statements, sessions, jobs, undo, streams, shell}));
const currentPage = () => pages.get(location.hash.slice(1)) ?? overview;
const logOut = () => request('api/logout', {}).finally(() => switchLogin(null));

function healthProblem() {
  const {ready, reason, unreachableNodes} = state.data.health ?? {ready: true};
  return state.errors.health ?? (!ready && {
    message: `This node is not ready: ${reason}`,
    detail: unreachableNodes && `Unreachable nodes: ${unreachableNodes.join(', ')}.`,
  });
}

// Returns the first error, because sources usually fail for the same reason.
const loadProblem = (page) => !state.errors.health &&
  Object.keys(page.sources ?? {}).map((name) => state.errors[name]).find((error) => error && error.status !== 403);

function layout(page) {
  return h('div.layout',
    h('aside',
      h('div.brand', h('img', {src: 'logo.svg', alt: ''}), 'Cairn'),
      h('nav', [...pages].map(([name, other]) =>
        h('a', {href: `#${name}`, 'aria-current': other === page && 'page'}, other.title))),
      h('footer', h('div', h('b', state.login.user), h('div', `database ${state.login.database}`)),
        h('button', {onclick: logOut}, 'Log out'))),
    h('main', {'data-key': page.title},
      h('header', h('h1', page.title), page.controls?.()),
      h('div.problems', [healthProblem(), loadProblem(page), state.actionError].map(problem)),
      page.render()));
}

function draw() {
  document.title = `${state.login ? currentPage().title : 'Log in'} · Cairn`;
  patch(document.body, h('body', state.login ? layout(currentPage()) : loginForm(healthProblem())));
}

let polls = [];

function load() {
  polls.forEach((stop) => stop());
  const sources = {health: () => request('health'), ...(state.login && currentPage().sources)};
  if (state.login?.demo) sources.demo = () => request('api/demo');
  polls = Object.entries(sources).map(([name, source]) => poll(name, source));
  draw();
}

addEventListener('cairn-redraw', draw);
addEventListener('cairn-reload', load);
addEventListener('hashchange', () => {
  state.actionError = null;
  load();
  document.querySelector('textarea')?.focus();
});
// This keeps the session alive while the tab is open.
if (state.login) poll('session', () => request('api/session'), {interval: 60_000, whileHidden: true});
load();
