import {closeMenu, completionMenu, handleKey, selectedOption, suggest} from '../completion.js';
import {h} from '../dom.js';
import * as format from '../format.js';
import {act, redraw, request} from '../state.js';
import {badge, card, problem, table} from '../widgets.js';

const maxHistory = 20;
let text = '';
let history = [];
let output = null;
let running = false;

const editor = () => document.querySelector('textarea');

// Runs the selected text, or all of it.
async function run() {
  const sql = text.slice(editor().selectionStart, editor().selectionEnd) || text;
  if (running || !sql.trim()) return;
  running = true;
  history = [sql, ...history.filter((earlier) => earlier !== sql)].slice(0, maxHistory);
  redraw();
  output = await request('api/sql', {sql}).catch((error) =>
    ({error: error.status ? error : {...error, detail: 'The statements may or may not have taken effect.'}}));
  running = false;
  redraw();
}

function onkeydown(event) {
  if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
    event.preventDefault();
    closeMenu();
    run();
  } else if (handleKey(event)) {
    event.preventDefault();
  }
}

function oninput({target}) {
  text = target.value;
  suggest(target);
}

function recall(sql) {
  text = editor().value = sql;
  editor().focus();
}

const result = ({tag, columns, rows = []}) => h('div.result', h('p.muted', tag), columns && table(
  columns.map(({name, numeric}, i) => [name, (row) => row[i] ?? h('i.muted', 'NULL'), numeric && 'number']), rows));

const outputCard = () => card('Result', h('span.muted', format.seconds(output.seconds)),
  h('div.stack', {class: running && 'stale'},
    problem(output.error),
    output.error && output.results && h('p.muted', 'The changes below are lost unless a COMMIT follows them.'),
    output.notices && h('pre.notice', output.notices.join('\n')),
    output.truncated && h('div.notice.warning', 'The output is incomplete. The limits are 1,000 rows and 4 MiB.'),
    output.results?.map(result)));

export default {
  title: 'SQL shell',
  render: () => [
    h('section.card.stack',
      h('div.editor',
        h('textarea', {'aria-label': 'SQL', placeholder: 'SELECT * FROM cairn.nodes;', rows: 7, spellcheck: 'false',
          wrap: 'off', 'aria-autocomplete': 'list', 'aria-activedescendant': selectedOption(), onkeydown, oninput,
          onmousedown: closeMenu, onblur: () => queueMicrotask(closeMenu)}, text),
        completionMenu()),
      h('div.controls',
        h('button.primary', {disabled: running, onclick: run}, 'Run'),
        h('button', {disabled: !running, onclick: () => act('api/sql/cancel', {})}, 'Cancel'),
        h('span.muted', 'Ctrl+Enter runs the selection or everything. Several statements form one transaction. ',
          'Ctrl+Space suggests names, and Tab accepts one.'),
        badge({T: 'in transaction', E: 'failed transaction'}[output?.transaction]))),
    output && outputCard(),
    history.length > 0 && card('History', null,
      history.map((sql) => h('button.history', {onclick: () => recall(sql)}, h('code.clamped', sql)))),
  ],
};
