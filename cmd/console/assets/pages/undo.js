import {h} from '../dom.js';
import * as format from '../format.js';
import {panel, redraw, reload, request, state} from '../state.js';
import {timeline} from '../timeline.js';
import {badge, card, choice, loaded, problem, table} from '../widgets.js';

const form = {mode: 'tables', time: '', tables: '', name: '', cascade: false};
let revision = 0; // changes when the program, and not the user, fills in the form
let running = false;
let outcome = null; // {operation, body, rows, notice, error, done}

const isDecimal = (text) => /^\d{19}(\.\d+)?$/.test(text);
const milliseconds = (text) => (isDecimal(text) ? Number(text.slice(0, 13)) : Date.parse(text));
const qualifiedNames = (text) => (text.match(/(?:"[^"]*"|[^",\s])+/g) ?? [])
  .map((name) => (name.replace(/"[^"]*"/g, '').includes('.') ? name : `public.${name}`));

// A change discards the preview, so that only what has been shown can be applied.
function change(fields, typed = false) {
  Object.assign(form, fields);
  revision += typed ? 0 : 1;
  outcome = null;
  redraw();
}

async function run(operation, body, done) {
  running = true;
  redraw();
  const result = await request(`api/operations/${done ? '' : 'preview-'}${operation}`, body).catch((error) =>
    ({error: error.status || !done ? error : {...error, detail: 'The change may or may not have taken effect.'}}));
  outcome = {operation, body, done, ...result};
  running = false;
  reload();
}

function preview(event) {
  event.preventDefault();
  const asOf = form.time.trim() || null;
  if (asOf && !isDecimal(asOf) && !/^\d{4}-/.test(asOf)) { // An interval would mean another time after the preview.
    outcome = {error: {message: 'the time must be a timestamp, such as 2027-03-01 09:59:00+01'}};
    redraw();
  } else if (form.mode === 'branch') {
    run('branch', {asOf, name: form.name.trim()});
  } else if (form.mode === 'database') {
    run('flashback', {asOf, database: state.login.database});
  } else {
    run('flashback', {asOf, tables: qualifiedNames(form.tables), cascade: form.cascade});
  }
}

function bringBack(dropped) {
  const scope = dropped.schema ? {tables: [dropped.identity]} : {database: dropped.name};
  change({mode: 'tables', time: dropped.as_of, tables: scope.tables?.[0] ?? ''});
  run('flashback', {asOf: dropped.as_of, ...scope});
}

const field = (label, name, placeholder, required) => h('label', {'data-key': `${name} ${revision}`}, label,
  h('input', {value: form[name], placeholder, required, oninput: (event) => change({[name]: event.target.value}, true)}));

const editor = () => h('form.fields', {onsubmit: preview},
  field('Time', 'time', form.mode === 'branch' ? 'now' : 'Click on the history', form.mode !== 'branch'),
  form.mode === 'branch' && field('Name of the branch', 'name', 'rehearsal', true),
  form.mode === 'tables' && [field('Tables', 'tables', 'public.orders, public.items', true),
    h('label.check', h('input', {type: 'checkbox', checked: form.cascade,
      oninput: (event) => change({cascade: event.target.checked}, true)}), 'Include dependent views and foreign keys')],
  h('button.primary', running ? 'Working…' : 'Preview'));

const actionTones = {drop: 'bad', skip: 'warning', restore: 'good'};
const objectColumns = [['Action', (c) => badge(c.action, actionTones[c.action])], ['Kind', (c) => c.kind],
  ['Object', (c) => c.object, 'wide']];
const columns = {
  flashback: [...objectColumns, ...['inserted', 'updated', 'deleted'].map((name) =>
    [`Rows ${name}`, (c) => format.number(c[name]), 'number'])],
  branch: [...objectColumns, ['Size', (c) => format.bytes(c.bytes), 'number']],
};

function result({operation, body, done, rows, notice, error}) {
  if (error) return problem(error);
  if (done && operation === 'branch') return h('div.notice.good', `The branch ${body.name} has been created.`);
  const changes = table(columns[operation], rows, {whenEmpty: 'Nothing has changed since that time.'});
  if (done) return [h('div.notice.good', 'The flashback has been committed.', h('pre', notice)), changes];
  return [changes, rows.length > 0 && h('div.controls',
    h('button.primary', {onclick: () => run(operation, body, true)},
      operation === 'branch' ? 'Create branch' : 'Flash back'),
    h('span.muted', 'Nothing has been changed yet.',
      operation === 'flashback' && ' The flashback also undoes what clients write until then.'))];
}

const when = (time) => h('span', {title: time}, format.relative(time));
const droppedColumns = [['Kind', (d) => d.kind], ['Name', (d) => h('b', d.identity), 'wide'], ['Owner', (d) => d.owner],
  ['Dropped', (d) => when(d.dropped), 'number'],
  ['', (d) => h('button', {'data-key': d.as_of + d.identity, disabled: running, onclick: () => bringBack(d)},
    'Bring back…'), 'number']];
const branchColumns = [['Name', (b) => h('b', b.name)], ['Parent', (b) => b.parent, 'wide'], ['Owner', (b) => b.owner],
  ['State of', (b) => when(b.as_of), 'number'], ['Created', (b) => when(b.created), 'number']];

// An operation occupies the connection that serves the panels.
const whileIdle = (name) => () => (running ? Promise.resolve(state.data[name]) : panel(name)());

export default {
  title: 'Undo and branches',
  sources: Object.fromEntries(['restorable', 'dropped', 'branches'].map((name) => [name, whileIdle(name)])),
  render: () => [
    card(`Restorable times of database ${state.login.database}`, null, loaded('restorable', (windows) =>
      timeline(windows, (state.data.dropped ?? []).map((d) => ({time: d.dropped, title: `${d.identity} was dropped`})),
        milliseconds(form.time), (time) => running || change({time: new Date(time).toISOString()})))),
    h('fieldset.card.stack', {disabled: running},
      choice({tables: 'Flash back tables', database: 'Flash back the database', branch: 'Make a branch'}, form.mode,
        (mode) => change({mode})),
      editor(), outcome && result(outcome)),
    card('Recently dropped', null, loaded('dropped', (rows) =>
      table(droppedColumns, rows, {whenEmpty: 'No table or database has been dropped recently.'}))),
    card('Branches', null, loaded('branches', (rows) => table(branchColumns, rows, {whenEmpty: 'There are none.'}))),
  ],
};
