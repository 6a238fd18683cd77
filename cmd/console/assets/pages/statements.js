import {h} from '../dom.js';
import * as format from '../format.js';
import {panel, redraw, reload} from '../state.js';
import {card, choice, loaded, meter, sql, table} from '../widgets.js';

const orders = {
  total: 'Total time', mean: 'Mean', max: 'Maximum', calls: 'Calls', retries: 'Retries', contention: 'Lock waits',
};
let order = 'total';
const expanded = new Set();
const keyOf = (s) => JSON.stringify([s.database, s.username, s.queryid]);

function toggle(s) {
  if (!expanded.delete(keyOf(s))) expanded.add(keyOf(s));
  redraw();
}

function list(statements) {
  const highest = Math.max(...statements.map((s) => s.total_exec_time));
  return table([
    ['Statement', (s) => [sql(s.query), h('div.muted', `${s.username} in ${s.database}`)], 'wide'],
    ['Calls', (s) => format.number(s.calls), 'number'],
    ['Rows', (s) => format.number(s.rows), 'number'],
    ['Mean', (s) => format.milliseconds(s.mean_exec_time), 'number'],
    ['Maximum', (s) => format.milliseconds(s.max_exec_time), 'number'],
    ['Errors', (s) => format.number(s.errors), 'number'],
    ['Retries', (s) => format.number(s.retries), 'number'],
    ['Lock waits', (s) => format.milliseconds(s.contention_time), 'number'],
    ['Total time', (s) => meter(s.total_exec_time / highest, format.milliseconds(s.total_exec_time)), 'number'],
    ['', (s) => h('button', {'aria-expanded': String(expanded.has(keyOf(s))), onclick: () => toggle(s)}, 'Plan')],
  ], statements, {
    whenEmpty: 'No statements have been recorded yet.',
    details: (s) => expanded.has(keyOf(s)) &&
      [h('pre.muted', s.query), h('pre.plan', s.plan || 'No plan is available for this statement.')],
  });
}

export default {
  title: 'Statements',
  sources: {statements: panel('statements', () => order)},
  controls: () => choice(orders, order, (value) => {
    order = value;
    reload();
  }),
  render: () => card('Top statements on all nodes', null, loaded('statements', list)),
};
