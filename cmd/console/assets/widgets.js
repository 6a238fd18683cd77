// Elements that several pages use.

import {h} from './dom.js';
import {act, state} from './state.js';

const tones = {
  good: ['live', 'healthy', 'succeeded', 'running', 'active', 'streaming'],
  warning: ['underreplicated', 'draining', 'decommissioning', 'paused', 'canceling', 'starting', 'stopping',
    'idle in transaction', 'in transaction', 'waiting', 'copying'],
  bad: ['unreachable', 'stopped', 'unavailable', 'unknown', 'failed', 'failed transaction', 'failing', 'lost',
    'damaged', 'disk full', 'disk stalled'],
};

export const badge = (text, otherwise) =>
  text && h('span.badge', {class: Object.keys(tones).find((tone) => tones[tone].includes(text)) ?? otherwise}, text);
export const card = (title, aside, ...content) => h('section.card', h('header', h('h2', title), aside), content);
export const empty = (text) => h('p.empty', text);
export const sql = (text) => h('code.clamped', {title: text}, text);
export const nodeColor = (id) => `var(--node-${(id - 1) % 8})`;
export const dot = (id) => h('i.dot', {style: `background: ${nodeColor(id)}`});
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

// options maps each value to its label.
export const choice = (options, selected, select) => h('div.choice', Object.entries(options).map(([value, label]) =>
  h('button', {'aria-pressed': String(value === String(selected)), onclick: () => select(value)}, label)));

export const actionButton = (label, action, id, question) => h('button', {
  'data-key': `${action} ${id}`,
  onclick: () => (!question || confirm(question)) && act(`api/actions/${action}`, {id: String(id)}),
}, label);
