import {h} from '../dom.js';
import * as format from '../format.js';
import {contentsOf, loadOf, mapLegend, nameOf, rangeMap} from '../range-map.js';
import {panel, reload} from '../state.js';
import {badge, card, loaded, meter, nodeLink, search, table} from '../widgets.js';

let filter = '';

function setFilter(text) {
  filter = text;
  reload();
}

export function hotRanges(ranges) {
  const highest = Math.max(1, ...ranges.map(loadOf));
  return table([
    ['Range', (r) => h('b', nameOf(r))],
    ['Contents', (r) => [contentsOf(r), h('div.muted.key', `from ${r.start_key}`)], 'wide'],
    ['Status', (r) => badge(r.status)],
    ['Leaseholder', (r) => (r.leaseholder ? nodeLink(r.leaseholder) : '–')],
    ['Replicas on', (r) => r.replicas.join(', ')],
    ['Size', (r) => format.bytes(r.live_bytes), 'number'],
    ['Writes/s', (r) => format.number(r.writes_per_second), 'number'],
    ['Requests/s', (r) => meter(loadOf(r) / highest, format.number(loadOf(r))), 'number'],
  ], ranges.toSorted((a, b) => loadOf(b) - loadOf(a)));
}

export default {
  title: 'Ranges',
  sources: {nodes: panel('nodes'), matchingRanges: panel('ranges', () => filter)},
  controls: () => search('Filter by table', filter, setFilter),
  render: () => loaded('matchingRanges', (ranges) => h('div.stack',
    card('Ranges and leases', mapLegend(), rangeMap(ranges)), card('Hot ranges', null, hotRanges(ranges)))),
};
