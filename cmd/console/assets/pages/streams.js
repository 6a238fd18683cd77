import {h} from '../dom.js';
import * as format from '../format.js';
import {panel} from '../state.js';
import {badge, card, loaded, sql, table} from '../widgets.js';

const lag = (seconds) => format.milliseconds(seconds == null ? null : 1000 * seconds);

const changefeedColumns = [
  ['Changefeed', (f) => [h('b', f.description), h('div.error', f.problem)], 'wide'],
  ['Job', (f) => f.id],
  ['Status', (f) => badge(f.status)],
  ['Lag', (f) => lag(f.lag_seconds), 'number'],
  ['Nodes', (f) => f.nodes?.join(', '), 'number'],
];

const slotColumns = [
  ['Name', (s) => h('b', s.name), 'wide'],
  ['Database', (s) => s.database],
  ['Plugin', (s) => s.plugin],
  ['Status', (s) => badge(s.status)],
  ['Lag', (s) => lag(s.lag_seconds), 'number'],
  ['Node', (s) => s.node_id, 'number'],
];

const subscriptionColumns = [
  ['Name', (s) => [h('b', s.name), h('div.error', s.error)], 'wide'],
  ['Database', (s) => s.database],
  ['Status', (s) => badge(s.status)],
  ['Lag', (s) => lag(s.lag_seconds), 'number'],
  ['Tables ready', (s) => `${s.ready_tables} of ${s.tables}`, 'number'],
  ['Rows copied', (s) => format.number(s.copied_rows), 'number'],
  ['Conflicts', (s) => format.number(s.conflicts), 'number'],
  ['Errors', (s) => format.number(s.errors), 'number'],
  ['Node', (s) => s.node, 'number'],
];

const conflictColumns = [
  ['Subscription', (c) => c.subscription],
  ['Table', (c) => c.relation],
  ['Key', (c) => sql(c.key), 'wide'],
  ['Change', (c) => c.operation],
  ['Local row', (c) => c.found],
  ['Resolution', (c) => c.resolution],
  ['Detected', (c) => h('span', {title: c.detected}, format.relative(c.detected)), 'number'],
];

export default {
  title: 'Streams',
  sources: {
    changefeeds: panel('changefeeds'), slots: panel('slots'),
    subscriptions: panel('subscriptions'), conflicts: panel('conflicts'),
  },
  render: () => [
    card('Changefeeds', null, loaded('changefeeds', (feeds) =>
      table(changefeedColumns, feeds, {whenEmpty: 'There are no changefeeds. See "cairn changefeed --help".'}))),
    card('Replication slots', null, loaded('slots', (slots) =>
      table(slotColumns, slots, {whenEmpty: 'There are no replication slots.'}))),
    card('Subscriptions', null, loaded('subscriptions', (rows) =>
      table(subscriptionColumns, rows, {whenEmpty: 'There are no subscriptions. See "cairn migrate --help".'}))),
    card('Latest conflicts', null, loaded('conflicts', (conflicts) =>
      table(conflictColumns, conflicts, {whenEmpty: 'No subscription has met a conflict.'}))),
  ],
};
