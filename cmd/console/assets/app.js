// The console's entry point. Each page is {title, sources, render}. Its sources are polled while it is shown, and the
// whole document is rendered again from the state after every change. A page with a parent is about one object, which
// its address names, and is not in the menu.

import {h, patch} from './dom.js';
import charts from './pages/charts.js';
import {database, databases, tablePage} from './pages/databases.js';
import events from './pages/events.js';
import jobs from './pages/jobs.js';
import {loginForm} from './pages/login.js';
import node from './pages/node.js';
import overview from './pages/overview.js';
import ranges from './pages/ranges.js';
import sessions from './pages/sessions.js';
import shell from './pages/shell.js';
import statement from './pages/statement.js';
import statements from './pages/statements.js';
import streams from './pages/streams.js';
import undo from './pages/undo.js';
import {poll, request, route, state, switchLogin} from './state.js';
import {link, problem} from './widgets.js';

const pages = new Map(Object.entries({overview, charts, events, databases, ranges, statements, sessions, jobs, undo,
  streams, shell, node, database, table: tablePage, statement}));
const currentPage = () => pages.get(route()[0]) ?? overview;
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
      h('nav', [...pages].filter(([, other]) => !other.parent).map(([name, other]) =>
        h('a', {href: `#${name}`, 'aria-current': (other === page || name === page.parent) && 'page'}, other.title))),
      h('footer', h('div', h('b', state.login.user), h('div', `database ${state.login.database}`)),
        h('button', {onclick: logOut}, 'Log out'))),
    h('main', {'data-key': location.hash},
      h('header', h('h1', page.parent && link([page.parent], pages.get(page.parent).title), page.trail?.(), page.title),
        page.controls?.()),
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
  polls = Object.entries(sources).map(([name, source]) => poll(name, source, {interval: source.interval?.()}));
  draw();
}

addEventListener('cairn-redraw', draw);
addEventListener('cairn-reload', load);
addEventListener('hashchange', () => {
  state.actionError = null;
  // The sources of such a page still describe the previous object.
  for (const name of Object.keys(currentPage().parent ? currentPage().sources : {})) {
    delete state.data[name];
    delete state.errors[name];
  }
  scrollTo(0, 0);
  load();
  document.querySelector('textarea')?.focus();
});
// This keeps the session alive while the tab is open.
if (state.login) poll('session', () => request('api/session'), {interval: 60_000, whileHidden: true});
load();
