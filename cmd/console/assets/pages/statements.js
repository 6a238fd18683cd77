// Reading the history makes all nodes store theirs, so it is refreshed rarely.

import {h} from '../dom.js';
import * as format from '../format.js';
import {every, panel, reload, state} from '../state.js';
import {actionButton, badge, card, choice, link, loaded, meter, optionalCard, search, sql, table} from '../widgets.js';

export const periods = {60: '1 hour', 360: '6 hours', 1440: '1 day', 10_080: '1 week', 20_160: '2 weeks'};
const pastOrders = {total: 'Total time', mean: 'Mean', calls: 'Calls', errors: 'Errors'};
const liveOrders = {...pastOrders, max: 'Maximum', retries: 'Retries', contention: 'Lock waits'};
const filter = {order: 'total', text: '', minutes: 0}; // Without minutes, the statistics are those in memory.
const orders = () => (filter.minutes ? pastOrders : liveOrders);

function setFilter(change) {
  Object.assign(filter, change);
  if (!(filter.order in orders())) filter.order = 'total';
  if ('minutes' in change) delete state.data.statements;
  reload();
}

const statementColumn = ['Statement', (s) => [link(['statement', s.database, s.username, s.queryid], sql(s.query)),
  h('div.muted', `${s.username} in ${s.database}`)], 'wide'];
const meanColumn = ['Mean', (s) => format.milliseconds(s.mean_exec_time), 'number'];

function list(statements) {
  const highest = Math.max(...statements.map((s) => s.total_exec_time));
  return table([
    statementColumn,
    ['Calls', (s) => format.number(s.calls), 'number'],
    ['Rows', (s) => format.number(s.rows), 'number'],
    ['Errors', (s) => format.number(s.errors), 'number'],
    meanColumn,
    ...(filter.minutes ? [['Plans', (s) => format.number(s.plans), 'number']] : [
      ['Maximum', (s) => format.milliseconds(s.max_exec_time), 'number'],
      ['Retries', (s) => format.number(s.retries), 'number'],
      ['Lock waits', (s) => format.milliseconds(s.contention_time), 'number'],
    ]),
    ['Total time', (s) => meter(s.total_exec_time / highest, format.milliseconds(s.total_exec_time)), 'number'],
  ], statements, {whenEmpty: 'No such statements have been recorded.'});
}

const regressionColumns = [statementColumn, ['', () => badge('regressed')], meanColumn,
  ['New plan since', (s) => format.moment(s.first_executed), 'number']];

export const pinColumns = [
  ['Statement', (p) => [sql(p.query ?? p.queryid), h('div.muted', `in ${p.database}`)], 'half'],
  ['Hints', (p) => [sql(p.hints), h('div.error', p.problem)], 'half'],
  ['Pinned', (p) => [format.relative(p.pinned_at), h('div.muted', `by ${p.pinned_by}`)], 'number'],
  ['', (p) => actionButton('Unpin', 'unpin-plan', p.queryid, 'Let the optimizer choose the plan again?',
    {database: p.database}), 'number'],
];

const statements = () =>
  panel(filter.minutes ? 'past-statements' : 'statements', () => [filter.order, filter.text, filter.minutes])();
statements.interval = () => (filter.minutes ? 30_000 : 2000);

export default {
  title: 'Statements',
  sources: {statements, regressions: every(30, panel('regressions')), pins: every(30, panel('pins'))},
  controls: () => h('div.controls',
    choice({0: 'Since start', ...periods}, filter.minutes, (minutes) => setFilter({minutes: Number(minutes)})),
    search('Search statements', filter.text, (text) => setFilter({text}))),
  render: () => [
    h('div.problems', optionalCard('Slower since their plan changed', 'regressions', regressionColumns),
      optionalCard('Pinned plans', 'pins', pinColumns)),
    card('Top statements on all nodes', choice(orders(), filter.order, (order) => setFilter({order})),
      loaded('statements', list)),
  ],
};
