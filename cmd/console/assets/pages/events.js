import {h} from '../dom.js';
import * as format from '../format.js';
import {every, panel, reload} from '../state.js';
import {badge, card, choice, loaded, nodeLink, search, table} from '../widgets.js';

const categories = {'': 'All', node: 'Nodes', cluster: 'Settings and upgrades', job: 'Jobs', schema: 'Schema'};
const pageSize = 100;
const filter = {category: '', text: '', limit: pageSize};

function setFilter(change) {
  Object.assign(filter, {limit: pageSize}, change);
  reload();
}

export const eventTable = (events) => table([
  ['Time', (e) => h('span', {title: e.occurred}, format.moment(e.occurred))],
  ['Event', (e) => badge(e.kind)],
  ['Description', (e) => h('div.sentence', e.message), 'wide'],
  ['Role', (e) => e.username],
  ['Node', (e) => e.node && nodeLink(e.node)],
], events, {whenEmpty: 'There are no such events.'});

export default {
  title: 'Events',
  sources: {events: every(5, panel('events', () => [filter.category, filter.text, '', filter.limit]))},
  controls: () => h('div.controls',
    choice(categories, filter.category, (category) => setFilter({category})),
    search('Search events', filter.text, (text) => setFilter({text}))),
  render: () => loaded('events', (events) =>
    card(format.count(events[0]?.total ?? 0, 'event'), h('span.muted', 'the last 1,000 of each category are kept'),
      eventTable(events),
      events[0]?.total > events.length &&
        h('button', {onclick: () => setFilter({limit: 2 * filter.limit})}, 'Show older events'))),
};
