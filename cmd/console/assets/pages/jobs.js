import {h} from '../dom.js';
import * as format from '../format.js';
import {panel, reload} from '../state.js';
import {actionButton, badge, card, choice, loaded, meter, optionalCard, sql, table} from '../widgets.js';

const when = (time) => h('span', {title: time}, format.relative(time));
const controllable = ['backup', 'restore', 'import', 'export', 'changefeed'];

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

const statuses = {'': 'All', running: 'Running', paused: 'Paused', failed: 'Failed', succeeded: 'Succeeded'};
let status = '';

function setStatus(value) {
  status = value;
  reload();
}

export default {
  title: 'Jobs and backups',
  sources: {
    jobs: panel('jobs', () => status), schedules: panel('schedules'),
    cronJobs: panel('cron-jobs'), cronRuns: panel('cron-runs'),
  },
  render: () => [
    card('Backup schedules', null, loaded('schedules', (schedules) =>
      table(scheduleColumns, schedules, {whenEmpty: 'No backups are scheduled. See "cairn backup --help".'}))),
    optionalCard('Scheduled commands (pg_cron)', 'cronJobs', cronJobColumns),
    optionalCard('Recent runs', 'cronRuns', cronRunColumns),
    card('Jobs', choice(statuses, status, setStatus),
      loaded('jobs', (jobs) => table(jobColumns, jobs, {whenEmpty: 'There are no such jobs.'}))),
  ],
};
