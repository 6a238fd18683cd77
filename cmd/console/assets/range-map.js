// The map of ranges: one row for each node, and one column for each range in key order.

import {h} from './dom.js';
import * as format from './format.js';
import {state} from './state.js';
import {empty, nodeLink} from './widgets.js';

export const loadOf = (range) => range.reads_per_second + range.writes_per_second;
export const nameOf = (range) => (range.id ? `r${range.id}` : '?');

export function contentsOf(range) {
  const system = ['/min', '/system'].includes(range.start_key) ? ['system data'] : [];
  const more = range.table_count - range.tables.length;
  return ([...system, ...range.tables].join(', ') || 'no table') + (more ? ` and ${more} more` : '');
}

// Prefers the sources that answer even when the cluster has no quorum.
export function statusOf(node) {
  const inDemo = state.data.demo?.nodes[node.id];
  if (inDemo && inDemo !== 'running') return inDemo;
  if (state.data.health?.unreachableNodes?.includes(node.id)) return 'unreachable';
  return node.status === 'live' && node.membership !== 'active' ? node.membership : node.status;
}

export const isUp = (node) => ['live', 'draining', 'decommissioning'].includes(statusOf(node));

function roleOf(node, range) {
  if (range.learners.includes(node.id)) return 'learner';
  if (!range.replicas.includes(node.id)) return 'absent';
  if (!isUp(node)) return 'lost';
  return range.leaseholder === node.id ? 'lease' : 'follower';
}

const describe = (range) => [`${nameOf(range)}: ${contentsOf(range)}`, `from ${range.start_key}`, `to ${range.end_key}`,
  `${range.status}, ${format.bytes(range.live_bytes)}, ${format.number(loadOf(range))} requests/s`].join('\n');

export const mapLegend = () => h('div.legend',
  [['lease', 'Leaseholder'], ['lease hot', 'Hot'], ['follower', 'Follower'], ['learner', 'Copying'],
    ['lost', 'Unreachable']].map(([role, label]) => h('span', h('i.cell', {class: role}), label)));

export function rangeMap(ranges) {
  if (ranges.length === 0) return empty('No range holds such a table.');
  const ordered = ranges.toSorted((a, b) => a.position - b.position);
  const hotLoad = Math.max(10, ...ranges.map((range) => loadOf(range) / 2));
  const labeled = ranges.length <= 24;
  const cell = (range, role) => h('div.cell', {title: describe(range),
    class: role === 'lease' && loadOf(range) >= hotLoad ? 'lease hot' : role,
  }, labeled && role === 'lease' && `${Math.round(loadOf(range))}/s`);
  return [
    h('div.scroll', h('div.map', {style: `--ranges: ${ranges.length}`},
      labeled && [h('span'), ordered.map((range) => h('span.label', nameOf(range)))],
      (state.data.nodes ?? []).map((node) => [h('span.owner', nodeLink(node.id)),
        ordered.map((range) => cell(range, roleOf(node, range)))]))),
    ranges[0].total > ranges.length && h('p.muted',
      `Showing ${ranges.length} of ${format.number(ranges[0].total)} ranges: the unhealthy and the busiest ones.`),
  ];
}
