// Line charts with one line for each node. history.go defines the values.

import {h} from './dom.js';
import * as format from './format.js';
import {redraw, request, state} from './state.js';
import {card, dot, nodeColor} from './widgets.js';

export const charts = {
  statements: ['Statements per second', format.number],
  latency: ['Statement latency, p99', format.seconds],
  connections: ['SQL connections', format.number],
  commit: ['Commit latency, p99', format.seconds],
  restarts: ['Transaction restarts per second', format.number],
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
const maxGap = 7500; // A line is interrupted between samples that are further apart, in milliseconds.
let pointer = null; // the pointer's position in all charts, from 0 to 1

const newest = (samples) => Math.max(0, ...Object.values(samples).map((list) => list.at(-1)?.time ?? 0));

// Returns the samples by node. It keeps those of nodes that no longer answer.
export async function loadSamples() {
  const all = {...state.data.samples};
  const last = newest(all);
  for (const [node, fresh] of Object.entries(await request(`api/charts?since=${last - minute / 2}`))) {
    if (!fresh?.length) continue;
    all[node] = [...(all[node] ?? []).filter((s) => s.time < fresh[0].time && s.time > last - 60 * minute), ...fresh];
  }
  return all;
}

const valueAt = (list, name, time) => list.findLast((s) => s.time <= time && s.time > time - maxGap)?.values[name];

// Returns the current value of each node that has one.
export const currentValues = (samples, name) =>
  Object.values(samples).map((list) => valueAt(list, name, newest(samples))).filter((value) => value != null);

function axisMaximum(highest, unit) {
  if (unit === format.seconds && highest < 0.001) return 0.001;
  if (!highest) return 2;
  if (unit === format.bytes) return 2 ** Math.ceil(Math.log2(highest));
  const magnitude = 10 ** Math.floor(Math.log10(highest));
  return magnitude * [2, 4, 6, 8, 10, 20].find((step) => step * magnitude > highest);
}

function track(event) {
  const box = event.currentTarget.getBoundingClientRect();
  pointer = event.type === 'pointerleave' ? null : (event.clientX - box.left) / box.width;
  redraw();
}

// Draws the last minutes of a chart, or less if the nodes have not run for that long.
export function chart(samples, name, minutes) {
  const [title, unit] = charts[name];
  const end = newest(samples) || Date.now();
  const oldest = Math.min(end - minute, ...Object.values(samples).map((list) => list[0].time));
  const start = Math.max(end - minutes * minute, oldest);
  const lines = Object.entries(samples).map(([node, list]) =>
    [node, list.filter((s) => s.time >= start && name in s.values)]);
  const top = axisMaximum(Math.max(0, ...lines.map(([, list]) => Math.max(...list.map((s) => s.values[name])))), unit);
  const path = (list) => list.map((s, i) => `${s.time - list[i - 1]?.time < maxGap ? 'L' : 'M'}` +
    `${(100 * (s.time - start) / (end - start)).toFixed(2)} ${(100 - 100 * s.values[name] / top).toFixed(2)}h0`);
  const shown = start + (pointer ?? 1) * (end - start);
  return card(title, h('span.muted', pointer != null && format.clock(shown)),
    h('div.chart',
      h('div.y-axis', [unit(top), unit(top / 2), '0'].map((label) => h('span', label))),
      h('svg', {viewBox: '0 0 100 100', preserveAspectRatio: 'none', role: 'img', 'aria-label': title,
        onpointermove: track, onpointerleave: track},
      h('path.rule', {d: `M0 0h100M0 50h100M0 100h100${pointer == null ? '' : `M${100 * pointer} 0v100`}`}),
      lines.map(([node, list]) => h('path.line', {d: path(list).join(''), style: `stroke: ${nodeColor(node)}`}))),
      h('div.x-axis', [start, (start + end) / 2, end].map((time) => h('span', format.clock(time))))),
    h('div.legend', lines.map(([node, list]) =>
      h('span', dot(node), `n${node}`, h('b', unit(valueAt(list, name, shown)))))));
}
