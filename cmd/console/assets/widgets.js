// Elements that several pages use.

import {h} from './dom.js';
import {act, state} from './state.js';

const tones = {
  good: ['live', 'healthy', 'succeeded', 'running', 'active', 'streaming', 'started', 'joined', 'reachable',
    'upgraded', 'pinned', 'corrected'],
  warning: ['underreplicated', 'draining', 'decommissioning', 'paused', 'canceling', 'starting', 'stopping',
    'idle in transaction', 'in transaction', 'waiting', 'copying', 'sick', 'job failing', 'unused', 'not valid',
    'misestimated'],
  bad: ['unreachable', 'stopped', 'unavailable', 'unknown', 'failed', 'failed transaction', 'failing', 'lost',
    'damaged', 'disk full', 'disk stalled', 'dead', 'job failed', 'regressed'],
};

export const toneOf = (text) => Object.keys(tones).find((tone) => tones[tone].includes(text));
export const badge = (text, otherwise) => text && h('span.badge', {class: toneOf(text) ?? otherwise}, text);
export const card = (title, aside, ...content) => h('section.card', h('header', h('h2', title), aside), content);
export const empty = (text) => h('p.empty', text);
export const sql = (text) => h('code.clamped', {title: text}, text);
export const nodeColor = (id) => `var(--node-${(id - 1) % 8})`;
export const swatch = (color) => h('i.dot', {style: `background: ${color}`});
export const dot = (id) => swatch(nodeColor(id));
export const link = (path, ...content) => h('a', {href: `#${path.map(encodeURIComponent).join('/')}`}, content);
export const nodeLink = (id) => [dot(id), link(['node', id], `Node ${id}`)];
export const tile = (label, tone, value, note) =>
  h('div.card.tile', {class: tone}, h('h2', label), h('b', value), note);
export const facts = (values) => h('dl.card.facts',
  Object.entries(values).map(([label, value]) => h('div', h('dt.muted', label), h('dd', value ?? '–'))));
export const meter = (fraction, label) => h('span.meter', h('progress', {value: fraction || 0}), h('span', label));

export const problem = (error) => error && h('div.notice', {role: 'alert', class: error.status !== 403 && 'bad'},
  h('strong', error.message), error.code && ` (SQLSTATE ${error.code})`,
  [error.detail, error.hint].map((text) => text && h('div', text)));

// Renders a source's data, which is dimmed if it is outdated. The error is then at the top of the page.
export function loaded(name, render) {
  const [data, error] = [state.data[name], state.errors[name]];
  if (error?.status === 403) return problem(error);
  return h('div', {class: error && 'stale'}, data ? render(data) : empty(error ? 'Not available' : 'Loading…'));
}

// Each column is [heading, cell(row), class]. details(row) may return an element to show below the row.
export function table(columns, rows, {whenEmpty, details} = {}) {
  if (rows.length === 0 && whenEmpty) return empty(whenEmpty);
  return h('div.scroll', h('table',
    h('thead', h('tr', columns.map(([heading, , kind]) => h('th', {class: kind}, heading)))),
    h('tbody', rows.map((row) => {
      const more = details?.(row);
      return [h('tr', columns.map(([, cell, kind]) => h('td', {class: kind}, cell(row)))),
        more && h('tr.details', h('td', {colspan: columns.length}, more))];
    }))));
}

// Returns a card with the rows of a source, unless there are none.
export const optionalCard = (title, source, columns) =>
  state.data[source]?.length > 0 && card(title, null, loaded(source, (rows) => table(columns, rows)));

let typing;

// Calls change with the text once the user pauses.
export const search = (label, value, change) => h('input', {
  type: 'search', placeholder: label, 'aria-label': label, value,
  oninput: ({target}) => {
    clearTimeout(typing);
    typing = setTimeout(() => target.isConnected && change(target.value), 300);
  },
});

// options maps each value to its label.
export const choice = (options, selected, select) => h('div.choice', Object.entries(options).map(([value, label]) =>
  h('button', {'aria-pressed': String(value === String(selected)), onclick: () => select(value)}, label)));

export const actionButton = (label, action, id, question, more = {}) => h('button', {
  'data-key': JSON.stringify([action, id, more]),
  onclick: () => (!question || confirm(question)) && act(`api/actions/${action}`, {id: String(id), ...more}),
}, label);
