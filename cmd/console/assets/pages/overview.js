import {h} from '../dom.js';
import * as format from '../format.js';
import {currentValue, loadSamples, metricChart} from '../metrics.js';
import {isUp, mapLegend, rangeMap, statusOf} from '../range-map.js';
import {act, panel, state} from '../state.js';
import {badge, card, loaded, nodeLink, problem, table, tile} from '../widgets.js';

// Returns the tone, the headline and the explanation of the cluster's health.
function verdict(nodes, totals) {
  if (state.data.health?.ready === false) return ['bad', 'Not ready', state.data.health.reason];
  if (!nodes || !totals || state.errors.ranges) return ['', 'Unknown', 'waiting for the cluster'];
  const {total_unavailable: unavailable, total_underreplicated: underreplicated} = totals;
  if (unavailable) return ['bad', 'Unavailable', `${format.count(unavailable, 'range')} without a quorum`];
  const sick = nodes.filter((node) => isUp(node) && node.problem);
  if (sick.length) return ['warning', 'Degraded', sick.map((node) => `node ${node.id}: ${node.problem}`).join('; ')];
  if (underreplicated) return ['warning', 'Degraded', `${format.count(underreplicated, 'range')} underreplicated`];
  const down = nodes.filter((node) => !isUp(node)).length;
  if (down) return ['warning', 'Serving', `${format.count(down, 'node')} down`];
  const behind = state.data.schedules?.find((schedule) => schedule.is_behind);
  if (behind) return ['warning', 'Serving', `the archive of backup schedule ${behind.name} is behind`];
  return ['good', 'Healthy', 'all ranges have their replicas'];
}

function tiles() {
  const {nodes, ranges} = state.data;
  const combined = (name) => currentValue(state.errors.samples ? null : state.data.samples, name);
  return h('div.tiles',
    tile('Cluster', ...verdict(nodes, ranges?.[0])),
    tile('Nodes', '', nodes ? `${nodes.filter(isUp).length} of ${nodes.length}` : '–', 'are live'),
    tile('Ranges', '', format.number(ranges?.[0].total), `${format.bytes(ranges?.[0].total_live_bytes)} of live data`),
    tile('Statements per second', '', format.number(combined('statements')),
      format.count(combined('connections'), 'connection')),
    tile('Latency, p99', '', format.seconds(combined('latency')), 'on the slowest node'));
}

function demoButton(id) {
  const status = state.data.demo.nodes[id];
  const running = status === 'running';
  return h('button', {
    disabled: !running && status !== 'stopped',
    onclick: () => act('api/demo', {node: id, running: !running}),
  }, `${running ? 'Stop' : 'Start'} node ${id}`);
}

const nodeColumns = [
  ['Node', (n) => h('b', nodeLink(n.id))],
  ['Status', (n) => [badge(statusOf(n)), ' ', isUp(n) && badge(n.problem, 'warning')]],
  ['SQL address', (n) => [n.sql_address, h('div.muted', n.locality)]],
  ['Version', (n) => n.version],
  ['Uptime', (n) => format.distance(isUp(n) ? n.started : null), 'number'],
  ['Replicas', (n) => format.number(n.replicas), 'number'],
  ['Leases', (n) => format.number(n.leases), 'number'],
  ['Requests/s', (n) => format.number(n.reads_per_second + n.writes_per_second), 'number'],
  ['Store', (n) => format.bytes(n.used_bytes), 'number'],
  ['Disk free', (n) => format.bytes(n.capacity_bytes ? n.available_bytes : null), 'number'],
  ['', (n) => n.is_gateway && h('span.muted', 'serves this page'), 'number'],
];

// The demo's controls do not depend on SQL, so they work while the cluster has no quorum.
function controls() {
  const {demo, nodes} = state.data;
  const gateway = nodes?.find((node) => node.is_gateway)?.id;
  return demo && h('div.controls', h('span.muted', 'Demo'),
    Object.keys(demo.nodes).map(Number)
      .filter((id) => (gateway ? id !== gateway : demo.nodes[id] !== 'running')).map(demoButton),
    h('button', {class: !demo.workload && 'primary', onclick: () => act('api/demo', {running: !demo.workload})},
      `${demo.workload ? 'Stop' : 'Start'} sample workload`));
}

// Explains the choice of the isolation level while clients get errors because of the default one.
function conflicts() {
  const samples = Object.values(state.data.samples?.samples ?? {}).flat();
  return samples.some((sample) => sample.values.conflicts > 0) && h('div.notice', {role: 'status'},
    h('strong', 'Clients have recently received serialization failures (SQLSTATE 40001).'),
    h('div', 'That is normal if they retry. Otherwise, give new sessions the default level of PostgreSQL: ',
      h('code', "ALTER ROLE ALL SET default_transaction_isolation = 'read committed'")),
    h('div', 'A transaction can then act on rows that another has changed since it read them, unless it locks them.'));
}

function render() {
  if (state.errors.nodes?.status === 403) return problem(state.errors.nodes);
  return [
    h('div.problems', state.data.demo?.failure && problem({message: state.data.demo.failure}), conflicts()),
    tiles(),
    loaded('samples', (samples) =>
      h('div.charts', ['statements', 'latency', 'leases'].map((name) => metricChart(samples, name)))),
    card('Ranges and leases', mapLegend(), loaded('ranges', rangeMap)),
    card('Nodes', null, loaded('nodes', (nodes) => table(nodeColumns, nodes))),
  ];
}

export default {
  title: 'Overview', controls, render,
  sources: {
    nodes: panel('nodes'), ranges: panel('ranges'), schedules: panel('schedules'),
    samples: () => loadSamples({minutes: state.login.demo ? 2 : 10}),
  },
};
