// #statement/DATABASE/ROLE/QUERYID. The IDs of statements and plans are strings, because they have 64 bits.

import {chart} from '../chart.js';
import {h} from '../dom.js';
import * as format from '../format.js';
import {every, panel, redraw, route, state} from '../state.js';
import {actionButton, badge, card, choice, empty, facts, loaded, nodeColor, optionalCard, swatch, table}
  from '../widgets.js';
import {periods, pinColumns} from './statements.js';

const step = 15 * 60_000; // the period of cairn.statement_history
const chosen = () => route().slice(1, 4);
let minutes = 360;

// Plans are numbered in the order of their first use.
function styleOf(planid) {
  const number = 1 + (state.data.plans ?? []).findIndex((p) => p.planid === planid);
  return number ? {label: `Plan ${number}`, color: nodeColor(number)} : {label: 'Other', color: 'var(--muted)'};
}

function history(all) {
  const end = Math.max(Date.now(), ...all.slice(-1).map((p) => Date.parse(p.period_start)));
  const start = Math.floor((end - minutes * 60_000) / step) * step;
  const shown = all.filter((p) => Date.parse(p.period_start) >= start);
  const total = (column) => shown.reduce((sum, p) => sum + p[column], 0);
  const plot = (title, unit, valueOf) => chart(title, unit, {start, end, step},
    [...Map.groupBy(shown, (p) => p.planid)].map(([planid, list]) => ({...styleOf(planid),
      points: list.map((p) => [Date.parse(p.period_start), valueOf(p)]).filter(([, v]) => Number.isFinite(v))})));
  return h('div.stack',
    facts({Calls: format.number(total('calls')), Rows: format.number(total('rows')),
      Errors: format.number(total('errors')), 'Total time': format.milliseconds(total('total_exec_time')),
      Mean: format.milliseconds(total('calls') ? total('total_exec_time') / total('calls') : null)}),
    h('div.charts',
      plot('Mean latency', format.seconds, (p) => p.total_exec_time / p.calls / 1000),
      plot('Calls in 15 minutes', format.number, (p) => p.calls)));
}

function planList(plans) {
  const [database, , queryid] = chosen();
  const latestFirst = plans.filter((p) => p.plan)
    .sort((a, b) => Date.parse(b.last_executed) - Date.parse(a.last_executed));
  return table([
    ['Plan', (p) => [swatch(styleOf(p.planid).color), h('b', styleOf(p.planid).label),
      [p === latestFirst[0] && 'latest', p.regressed && 'regressed', p.pinned && 'pinned',
        p.misestimated > 0 && 'misestimated', p.corrects && 'corrected'].map((t) => [' ', badge(t)]),
      h('div.muted', p.planid)], 'wide'],
    ['First used', (p) => format.moment(p.first_executed), 'number'],
    ['Last used', (p) => format.moment(p.last_executed), 'number'],
    ['Calls', (p) => format.number(p.calls), 'number'],
    ['Mean', (p) => format.milliseconds(p.mean_exec_time), 'number'],
    ['', (p) => !p.pinned && p.hints && actionButton('Pin', 'pin-plan', queryid,
      `Use ${styleOf(p.planid).label} for every role in the database ${database}?`, {database, plan: p.planid})],
  ], latestFirst, {
    whenEmpty: 'No plan has been recorded for this statement.',
    details: (p) => [h('pre.plan', p.plan), p.hints && h('pre.muted', `Hints: ${p.hints}`),
      p.misestimated > 0 && h('p', `Executions that read far more than estimated: ${format.number(p.misestimated)}.`),
      p.corrects && h('p', `This plan has replaced ${styleOf(p.corrects).label}, which read far more than estimated.`),
      p.index_advice && h('pre', `-- Recommended:\n${p.index_advice}`)],
  });
}

function details(plans) {
  const [database, role, queryid] = chosen();
  const text = (plans[0] ?? state.data.statement?.[0])?.query;
  if (!text) return empty('This statement has not been recorded, or you may not see it.');
  return h('div.stack',
    card(`${role} in ${database}`, h('span.muted', `query ID ${queryid}`), h('pre', text)),
    loaded('periods', history),
    card('Plans', null, planList(plans)),
    optionalCard('Pinned plan', 'pin', pinColumns.slice(1)));
}

export default {
  parent: 'statements',
  title: 'Statement',
  sources: {
    statement: every(60, panel('statement', chosen)), plans: every(15, panel('statement-plans', chosen)),
    periods: every(30, panel('statement-periods', chosen)),
    pin: every(15, panel('pins', () => chosen().toSpliced(1, 1))),
  },
  controls: () => choice(periods, minutes, (value) => {
    minutes = Number(value);
    redraw();
  }),
  render: () => loaded('plans', details),
};
