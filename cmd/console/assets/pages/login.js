import {h} from '../dom.js';
import {redraw, request, switchLogin} from '../state.js';
import {problem} from '../widgets.js';

let error = sessionStorage.getItem('reason') && {message: sessionStorage.getItem('reason')};
let busy = false;

async function logIn(event) {
  event.preventDefault();
  const {user, password, database} = Object.fromEntries(new FormData(event.target));
  busy = true;
  redraw();
  try {
    switchLogin({user, database, ...await request('api/login', {user, password, database})});
  } catch (failure) {
    [error, busy] = [failure, false];
    redraw();
  }
}

export function loginForm(healthProblem) {
  const insecure = location.protocol === 'http:';
  return h('form.card.login', {onsubmit: logIn},
    h('h1.brand', h('img', {src: 'logo.svg', alt: ''}), 'Cairn'),
    h('p.muted', insecure
      ? 'This node is insecure. It needs no password unless its authentication rules ask for one.'
      : 'Log in with a SQL role. Members of pg_monitor can see the whole cluster.'),
    h('label', 'Role', h('input',
      {name: 'user', value: insecure && 'postgres', required: true, autofocus: true, autocomplete: 'username'})),
    h('label', 'Password', h('input', {name: 'password', type: 'password', autocomplete: 'current-password'})),
    h('label', 'Database', h('input', {name: 'database', value: 'postgres', required: true})),
    h('button.primary', {disabled: busy}, 'Log in'),
    problem(healthProblem || error));
}
