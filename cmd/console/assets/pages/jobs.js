import {h} from '../dom.js';
import * as format from '../format.js';
import {panel, state} from '../state.js';
import {actionButton, badge, card, loaded, meter, sql, table} from '../widgets.js';

const when = (time) => h('span', {title: time}, format.relative(time));
const controllable = ['backup', 'restore', 'import', 'export'];

function buttons(job) {
  if (!controllable.includes(job.kind) || !['pending', 'running', 'paused'].includes(job.status)) return null;
  return [
    job.status === 'paused' ? actionButton('Resume', 'resume-job', job.id) : actionButton('Pause', 'pause-job', job.id),
    actionButton('Cancel', 'cancel-job', job.id, `Cancel this ${job.kind}? It cannot be resumed.`),
  ];
}

const jobColumns = [
  ['Job', (j) => [h('b', j.kind), h('div.muted', j.id)]],
  ['Description', (j) => [j.description, h('div.error', j.error)], 'wide'],
  ['Status', (j) => badge(j.status)],
  ['Progress', (j) => j.fraction != null && meter(j.fraction, `${Math.floor(100 * j.fraction)}%`)],
  ['Size', (j) => format.bytes(j.bytes || null), 'number'],
  ['Role', (j) => j.username],
  ['Created', (j) => when(j.created), 'number'],
  ['Took', (j) => format.milliseconds(j.finished && new Date(j.finished) - new Date(j.created)), 'number'],
  ['', buttons, 'number'],
];

const scheduleColumns = [
  ['Name', (s) => h('b', s.name)],
  ['Backs up', (s) => s.target],
  ['Destination', (s) => [s.destination, h('div.error', s.archive_error ?? s.last_error)], 'wide'],
  ['Recurrence', (s) => h('code', s.recurrence)],
  ['Last run', (s) => badge(s.paused ? 'paused' : s.last_error ? 'failed' : s.last_success && 'succeeded')],
  ['Last success', (s) => when(s.last_success), 'number'],
  ['Archived until', (s) => when(s.archived_until), 'number'],
  ['Next run', (s) => when(s.next_run), 'number'],
];

const cronName = (j) => [h('b', j.jobname ?? `Job ${j.jobid}`), h('div.muted', `${j.username} in ${j.database}`)];

const cronJobColumns = [
  ['Job', cronName],
  ['Command', (j) => sql(j.command), 'wide'],
  ['Schedule', (j) => h('code', j.schedule), 'number'],
  ['Status', (j) => badge(j.active ? 'active' : 'paused')],
  ['Next run', (j) => when(j.next_run), 'number'],
];

const cronRunColumns = [
  ['Job', cronName],
  ['Command and result',
    (r) => [sql(r.command), h(r.status === 'failed' ? 'div.error' : 'div.muted', r.return_message)], 'wide'],
  ['Status', (r) => badge(r.status)],
  ['Started', (r) => when(r.start_time), 'number'],
  ['Took', (r) => format.milliseconds(r.end_time && new Date(r.end_time) - new Date(r.start_time)), 'number'],
];

// The cards of pg_cron appear only in a cluster that uses it.
const cronCard = (title, source, columns) =>
  state.data[source]?.length > 0 && card(title, null, loaded(source, (rows) => table(columns, rows)));

export default {
  title: 'Jobs and backups',
  sources: {
    jobs: panel('jobs'), schedules: panel('schedules'), cronJobs: panel('cron-jobs'), cronRuns: panel('cron-runs'),
  },
  render: () => [
    card('Backup schedules', null, loaded('schedules', (schedules) =>
      table(scheduleColumns, schedules, {whenEmpty: 'No backups are scheduled. See "cairn backup --help".'}))),
    cronCard('Scheduled commands (pg_cron)', 'cronJobs', cronJobColumns),
    cronCard('Recent runs', 'cronRuns', cronRunColumns),
    card('Jobs', null, loaded('jobs', (jobs) => table(jobColumns, jobs, {whenEmpty: 'There are no recent jobs.'}))),
  ],
};
