// The charts of the nodes' samples, and the period that they show. Package timeseries defines the values.

import {chart, valueAt} from './chart.js';
import {h} from './dom.js';
import * as format from './format.js';
import {reload, request} from './state.js';
import {choice, nodeColor} from './widgets.js';

const metrics = {
  statements: ['Statements per second', format.number],
  latency: ['Statement latency, p99', format.seconds],
  connections: ['SQL connections', format.number],
  commit: ['Commit latency, p99', format.seconds],
  restarts: ['Transaction restarts per second', format.number],
  conflicts: ['Serialization failures per second', format.number],
  raft: ['Replication latency, p99', format.seconds],
  leases: ['Leases', format.number],
  replicas: ['Replicas', format.number],
  underreplicated: ['Underreplicated ranges', format.number],
  cpu: ['Processor use, in cores', format.number],
  memory: ['Memory', format.bytes],
  disk: ['Store size', format.bytes],
  sync: ['Log sync latency, p99', format.seconds],
  network: ['Network round trip, p99', format.seconds],
  clock: ['Clock offset, p99', format.seconds],
};

const minute = 60_000;
const lengths = {10: '10 min', 60: '1 hour', 360: '6 hours', 1440: '1 day', 4320: '3 days', 10_080: '1 week',
  20_160: '2 weeks'};
const retention = Math.max(...Object.keys(lengths)) * minute;
let period = {minutes: 10, end: 0}; // An end of 0 follows the present.

export const loadSamples = ({minutes, end = 0}) => request(`api/charts?minutes=${minutes}&end=${end}`);

export const periodSamples = Object.assign(() => loadSamples(period),
  {interval: () => (period.end || period.minutes > 60 ? 30_000 : 4000)});

function show(minutes, end) {
  period = {minutes: Number(minutes), end: end > Date.now() - minute ? 0 : Math.round(end)};
  reload();
}

function zoom(time) {
  const minutes = Object.keys(lengths).findLast((length) => length < period.minutes) ?? period.minutes;
  show(minutes, time + minutes * minute / 2);
}

export function periodControls() {
  const {minutes, end} = period;
  const moved = (lengthsLater) => (end || Date.now()) + lengthsLater * minutes * minute;
  return h('div.controls',
    choice(lengths, minutes, (value) => show(value, end)),
    h('div.choice',
      h('button', {disabled: moved(-1) <= Date.now() - retention, onclick: () => show(minutes, moved(-0.5))},
        'Earlier'),
      h('button', {disabled: !end, onclick: () => show(minutes, moved(0.5))}, 'Later'),
      h('button', {disabled: !end, onclick: () => show(minutes, 0)}, 'Now')));
}

const pointsOf = (list, name) => list.filter((s) => name in s.values).map((s) => [s.time, s.values[name]]);

export const nodeLines = (samples, name) => Object.entries(samples).map(([node, list]) =>
  ({label: `n${node}`, color: nodeColor(node), points: pointsOf(list, name)}));

// Percentiles cannot be added, so the cluster has the highest. In a sum, a node that ran for only a part of a step
// counts for that part, because the others have taken over its work.
export function clusterLines(samples, name) {
  const isPercentile = metrics[name][1] === format.seconds;
  const byTime = Map.groupBy(Object.values(samples).flat().filter((s) => name in s.values), (s) => s.time);
  const combine = (group) => (isPercentile ? Math.max(...group.map((s) => s.values[name]))
    : group.reduce((sum, s) => sum + s.values[name] * s.count, 0) / Math.max(...group.map((s) => s.count)));
  const points = [...byTime].map(([time, group]) => [time, combine(group)]).sort(([a], [b]) => a - b);
  return [{label: isPercentile ? 'Highest node' : 'All nodes', color: 'var(--accent)', points}];
}

export const currentValue = (data, name) =>
  data && valueAt(clusterLines(data.samples, name)[0].points, data.end, 2 * data.step);

export const metricChart = (data, name, linesOf = nodeLines, onZoom = null) =>
  chart(...metrics[name], data, linesOf(data.samples, name), onZoom);

export const periodCharts = (data, linesOf) => h('div.stack',
  h('p.muted', `Each point covers ${format.milliseconds(data.step)}: the peak of a latency, and otherwise the mean. `,
    'A gap means that nothing was measured. Click a chart to zoom in.'),
  h('div.charts', Object.keys(metrics).map((name) => metricChart(data, name, linesOf, zoom))));
