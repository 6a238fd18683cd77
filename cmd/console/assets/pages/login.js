import {h} from '../dom.js';
import {poll, redraw, request, state, switchLogin} from '../state.js';
import {problem} from '../widgets.js';

let error = sessionStorage.getItem('reason') && {message: sessionStorage.getItem('reason')};
let busy = false;

async function attempt(step) {
  busy = true;
  redraw();
  error = await step().then(() => null, (failure) => failure);
  busy = false;
  redraw();
}

async function openSession({user, database, ...proof}) {
  switchLogin({user, database, ...await request('api/login', {user, database, ...proof})});
}

// Without TLS, the password leaves the browser only if the rules allow that.
async function submitPassword(fields) {
  if (location.protocol === 'http:' && fields.password) {
    const refused = await request('api/login/refuses-cleartext', {user: fields.user, database: fields.database});
    if (refused) throw {message: 'the authentication rules refuse this login without HTTPS'};
  }
  await openSession(fields);
}

// Only this tab knows the secret, so no other can finish the sign-on.
async function beginSignOn({user, database}) {
  const {url, secret} = await request('api/login/sign-on', {user, database});
  sessionStorage.setItem('signOn', JSON.stringify({user, database, secret}));
  location.assign(url);
}

async function finishSignOn({code, state: returnedState, iss: issuer}) {
  const {user, database, secret} = JSON.parse(sessionStorage.getItem('signOn')) ?? {};
  sessionStorage.removeItem('signOn');
  history.replaceState(null, '', location.pathname);
  if (!secret) throw {message: 'this tab has not begun a single sign-on'};
  if (!code) throw {message: 'the identity provider refused the sign-on'};
  await openSession({user, database, signOn: {secret, code, state: returnedState, issuer}});
}

function logIn(event) {
  event.preventDefault();
  const fields = Object.fromEntries(new FormData(event.target));
  attempt(() => (event.submitter?.name === 'signOn' ? beginSignOn(fields) : submitPassword(fields)));
}

if (!state.login) {
  poll('loginMethods', () => request('api/login/methods'));
  const callback = Object.fromEntries(new URLSearchParams(location.search));
  if (callback.state) attempt(() => finishSignOn(callback));
}

export function loginForm(healthProblem) {
  const insecure = location.protocol === 'http:';
  const {ldap, signOn} = state.data.loginMethods ?? {};
  return h('form.card.login', {onsubmit: logIn},
    h('h1.brand', h('img', {src: 'logo.svg', alt: ''}), 'Cairn'),
    h('p.muted', insecure
      ? 'This node is insecure. It needs no password unless its authentication rules ask for one.'
      : 'Log in with a SQL role. Members of pg_monitor can see the whole cluster.'),
    h('label', 'Role', h('input',
      {name: 'user', value: insecure && 'postgres', required: true, autofocus: true, autocomplete: 'username'})),
    h('label', 'Password', h('input', {name: 'password', type: 'password', autocomplete: 'current-password'})),
    h('label', 'Database', h('input', {name: 'database', value: 'postgres', required: true})),
    ldap && h('label', 'Directory name, if it is not the role', h('input', {name: 'ldapUser'})),
    h('button.primary', {disabled: busy}, 'Log in'),
    signOn && h('button', {name: 'signOn', disabled: busy}, 'Use single sign-on'),
    problem(healthProblem || error));
}
