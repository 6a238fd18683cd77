import {h} from '../dom.js';
import * as format from '../format.js';
import {panel} from '../state.js';
import {actionButton, badge, card, loaded, nodeLink, optionalCard, sql, table} from '../widgets.js';

// Orders sessions so that each waiter follows a session that blocks it, and sets their depth in that tree.
function blockingTree(sessions) {
  const rows = new Map();
  const waitersOf = (s) => sessions.filter((other) => other.blocked_by.includes(s.pid));
  function visit(s, depth) {
    if (rows.has(s.pid)) return;
    rows.set(s.pid, {...s, depth});
    waitersOf(s).forEach((waiter) => visit(waiter, depth + 1));
  }
  sessions.filter((s) => s.blocked_by.length === 0 && waitersOf(s).length > 0).forEach((s) => visit(s, 0));
  // These remain if they are deadlocked, or if the blocker is not a session.
  sessions.filter((s) => s.blocked_by.length > 0).forEach((s) => visit(s, 0));
  return [...rows.values()];
}

const columns = [
  ['Session', (s) => h('div', {style: `padding-left: ${Math.min(s.depth ?? 0, 6)}em`},
    h('b', s.depth > 0 && '↳ ', s.pid), s.blocked_by.length > 0 && h('div.muted', `waits for ${s.blocked_by[0]}`,
      s.blocked_by.length > 1 && ` and ${s.blocked_by.length - 1} more`))],
  ['Client', (s) => [`${s.usename} in ${s.datname}`, h('div.muted', s.application_name)]],
  ['State', (s) => badge(s.blocked_by.length > 0 ? 'waiting' : s.state)],
  ['For', (s) => format.seconds(s.state_seconds && Math.max(s.state_seconds, 0)), 'number'],
  ['Latest statement', (s) => sql(s.query), 'wide'],
  ['', (s) => [
    s.state === 'active' && actionButton('Cancel', 'cancel-statement', s.pid, `Cancel the statement of ${s.pid}?`),
    actionButton('Terminate', 'terminate-session', s.pid, `End session ${s.pid} and roll back its transaction?`),
  ], 'number'],
];

const waitColumns = [
  ['When', (w) => format.relative(w.started)],
  ['Waited', (w) => format.milliseconds(w.wait_time), 'number'],
  ['For', (w) => [w.table_name ?? w.lock_type, h('div.muted', w.key)]],
  ['Waiting statement', (w) => sql(w.waiting_query), 'half'],
  ['Blocking statement', (w) => sql(w.blocking_query ?? '–'), 'half'],
];

const ofLimit = (unit, used, limit) => [unit(used), limit != null && h('span.muted', ` of ${unit(limit)}`)];

const budgetColumns = [
  ['Role', (b) => h('b', b.username)],
  ['Node', (b) => nodeLink(b.node)],
  ['Processor share', (b) => (b.cpu_percent == null ? '–' : `${b.cpu_percent}%`), 'number'],
  ['Computed', (b) => format.milliseconds(b.cpu_percent && b.cpu_time), 'number'],
  ['Throttled', (b) => format.milliseconds(b.cpu_percent && b.cpu_wait_time), 'number'],
  ['Running', (b) => ofLimit(format.number, b.running, b.max_statements), 'number'],
  ['Queued', (b) => (b.queued ? badge(format.number(b.queued), 'warning') : '0'), 'number'],
  ['Memory', (b) => ofLimit(format.bytes, b.memory, b.max_memory), 'number'],
  ['Temporary disk', (b) => ofLimit(format.bytes, b.temp_disk, b.max_temp_disk), 'number'],
];

export default {
  title: 'Sessions and locks',
  sources: {sessions: panel('sessions'), contention: panel('contention'), budgets: panel('budgets')},
  render: () => [
    card('Who blocks whom', null, loaded('sessions', (sessions) =>
      table(columns, blockingTree(sessions), {whenEmpty: 'No session that you can see is waiting for a lock.'}))),
    optionalCard('Budgets of roles', 'budgets', budgetColumns),
    card('Sessions', h('span.muted', 'up to 200, the oldest transactions first'),
      loaded('sessions', (sessions) => table(columns, sessions))),
    card('Longest recent lock waits', null, loaded('contention', (waits) =>
      table(waitColumns, waits, {whenEmpty: 'No lock waits were recorded in the last ten minutes.'}))),
  ],
};
