// #node/ID

import {h} from '../dom.js';
import * as format from '../format.js';
import {nodeLines, periodCharts, periodControls, periodSamples} from '../metrics.js';
import {isUp, statusOf} from '../range-map.js';
import {every, panel, route, state} from '../state.js';
import {card, empty, facts, link, loaded, tile, toneOf} from '../widgets.js';
import {eventTable} from './events.js';
import {hotRanges} from './ranges.js';

const id = () => route()[1] ?? '0';
const ownLine = (samples, name) => nodeLines({[id()]: samples[id()] ?? []}, name);

const tiles = (n) => h('div.tiles',
  tile('Status', isUp(n) && n.problem ? 'warning' : toneOf(statusOf(n)), h('div.sentence', statusOf(n)),
    isUp(n) ? n.problem ?? `up for ${format.distance(n.started)}` : `last heard ${format.relative(n.last_heartbeat)}`),
  tile('Replicas', '', format.number(n.replicas), format.count(n.leases, 'lease')),
  tile('Requests per second', '', format.number(n.reads_per_second + n.writes_per_second),
    `including ${format.count(n.writes_per_second, 'write')}`),
  tile('Store', '', format.bytes(n.used_bytes),
    n.capacity_bytes > 0 && `${format.bytes(n.available_bytes)} of ${format.bytes(n.capacity_bytes)} free`));

const details = (n) => h('div.stack',
  tiles(n),
  facts({'SQL address': n.sql_address, 'RPC address': n.rpc_address, 'HTTP address': n.http_address,
    Locality: n.locality, Version: n.version, Membership: n.membership, Started: format.moment(n.started)}),
  card('Recent events', link(['events'], 'All events'), loaded('nodeEvents', eventTable)),
  h('header', h('h2', 'Charts'), periodControls()),
  loaded('periodSamples', (data) => periodCharts(data, ownLine)),
  card('Busiest ranges with a replica on this node', null, loaded('nodeRanges', hotRanges)));

export default {
  parent: 'overview',
  get title() { return `Node ${id()}`; },
  sources: {
    nodes: panel('nodes'), node: panel('node', id), periodSamples,
    nodeEvents: every(5, panel('events', () => ['', '', id(), 5])), nodeRanges: every(5, panel('node-ranges', id)),
  },
  controls: () => h('div.controls',
    state.data.nodes?.filter((n) => String(n.id) !== id()).map((n) => link(['node', n.id], `Node ${n.id}`))),
  render: () => loaded('node', ([node]) => (node ? details(node) : empty('There is no such node.'))),
};
