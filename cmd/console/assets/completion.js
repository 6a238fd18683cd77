// Completes names and keywords in the SQL shell. The text is incomplete, so it is only divided into tokens.

import {h} from './dom.js';
import {redraw, request} from './state.js';

const word = /[\p{L}_][\p{L}\p{N}_$]*/u;
const tokenPattern = new RegExp([/--.*/, /\/\*[^]*?(?:\*\/|$)/, /[eE]'(?:\\[^]|[^'])*'?/, /'[^']*'?/,
  /(\$(?:[A-Za-z_]\w*)?\$)[^]*?(?:\1|$)/, /"(?:""|[^"])*"?/, word, /\d\w*|\S/].map((p) => p.source).join('|'), 'gu');
const namePattern = new RegExp(`^(?:"|${word.source}$)`, 'u');
const beforeTables = ['from', 'join', 'update', 'into', 'table', 'truncate', 'only', 'copy'];
const afterTables = ['select', 'where', 'set', 'group', 'order', 'having', 'returning', 'values', 'window'];
const maxTables = 20;

const unquote = (text) => (text[0] === '"' ? text.replace(/^"|"$/g, '').replaceAll('""', '"') : text.toLowerCase());

// Returns the tokens of the statement around a position.
function tokensAround(text, caret) {
  const all = [...text.matchAll(tokenPattern)].map(({0: token, index}) => ({
    text: token.toLowerCase(), start: index, end: index + token.length,
    name: namePattern.test(token) ? unquote(token) : null,
  }));
  const end = all.findIndex((t) => t.text === ';' && t.start >= caret);
  return all.slice(all.findLastIndex((t) => t.text === ';' && t.end <= caret) + 1, end < 0 ? undefined : end);
}

// Returns {schema, name, alias} for each table that a statement names, and marks the tokens that a table follows.
function tablesOf(tokens) {
  let inList = false;
  return tokens.flatMap((token, i) => {
    inList = token.text === 'from' || inList && !afterTables.includes(token.text);
    token.precedesTable = beforeTables.includes(token.text) || inList && token.text === ',';
    const qualified = tokens[i + 2]?.text === '.';
    const [table, next, afterNext] = tokens.slice(i + (qualified ? 3 : 1), i + 6);
    if (!token.precedesTable || !table?.name) return [];
    const alias = (next?.text === 'as' ? afterNext : next)?.name;
    return {schema: qualified ? tokens[i + 1].name : '', name: table.name, alias};
  });
}

// Describes the name that is being typed, or returns null within a literal or a comment.
function contextAt(text, caret) {
  const all = tokensAround(text, caret);
  const touched = all.find((t) => t.start < caret && caret <= t.end);
  if (touched && touched.name == null && /^['\d]|^[^]{2}/.test(touched.text)) return null;
  const {start, end} = touched?.name == null ? {start: caret, end: caret} : touched;
  const tokens = all.filter((t) => !/^(--|\/\*)/.test(t.text));
  const [tables, before] = [tablesOf(tokens), tokens.filter((t) => t.end <= start)];
  const qualifier = before.at(-1)?.text === '.' && before.at(-2)?.name || '';
  const wantsTable = before.at(qualifier ? -3 : -1)?.precedesTable;
  const sources = wantsTable ? [] : tables.filter((t) => ['', t.alias, t.name].includes(qualifier));
  return {
    start, qualifier, prefix: unquote(text.slice(start, caret)),
    end: text[start] === '"' && text[end - 1] !== '"' ? caret : end, // An open quote extends to the end of the text.
    wanted: wantsTable ? 'table' : before.length === 0 ? 'keyword' : '',
    tables: JSON.stringify(sources.slice(0, maxTables).map((t) => [t.schema, t.name])),
  };
}

let menu = null; // {editor, context, options, selected, isChosen}; isChosen is set once an arrow key has been used
let timer; // set from a change of the text until the suggestions for it have arrived
let generation = 0; // Each change of the text or the caret makes the pending request obsolete.

export function closeMenu() {
  clearTimeout(timer);
  timer = null;
  generation++;
  if (!menu) return;
  menu = null;
  redraw();
}

async function openMenu(editor, context, {acceptSingle = false} = {}) {
  const asked = generation;
  const {prefix, qualifier, tables, wanted} = context;
  const parameters = new URLSearchParams({prefix, qualifier, tables, wanted});
  const options = await request(`api/sql/completions?${parameters}`).catch(() => []);
  if (asked !== generation) return;
  timer = null;
  menu = options.length > 0 && {editor, context, options, selected: 0};
  if (acceptSingle && options.length === 1) accept(options[0]);
  redraw();
}

function typedName(editor) {
  const context = editor.selectionStart === editor.selectionEnd && contextAt(editor.value, editor.selectionStart);
  return (context?.prefix || context?.qualifier) && context;
}

export function suggest(editor) {
  closeMenu();
  timer = setTimeout(() => typedName(editor) && openMenu(editor, typedName(editor)), 150);
}

function accept({text, schema}) {
  const {editor, context} = menu;
  editor.setSelectionRange(context.start, context.end);
  // Unlike setRangeText, this can be undone.
  document.execCommand('insertText', false, schema && !context.qualifier ? `${schema}.${text}` : text);
  closeMenu();
}

// Returns whether completion has used the key. Unless a name is being typed, Tab moves the focus as usual.
export function handleKey({key, ctrlKey, shiftKey, target: editor}) {
  const move = {ArrowDown: 1, ArrowUp: -1}[key];
  if (key === ' ' && ctrlKey) {
    closeMenu();
    const context = contextAt(editor.value, editor.selectionStart);
    if (context) openMenu(editor, context);
  } else if (menu && move) {
    Object.assign(menu, {selected: (menu.selected + move + menu.options.length) % menu.options.length, isChosen: true});
    redraw();
    document.querySelector('[aria-selected=true]').scrollIntoView({block: 'nearest'});
  } else if (menu && (key === 'Tab' && !shiftKey || key === 'Enter' && menu.isChosen)) {
    accept(menu.options[menu.selected]);
  } else if (timer && key === 'Tab' && !shiftKey && typedName(editor)) {
    closeMenu();
    openMenu(editor, typedName(editor), {acceptSingle: true});
  } else {
    closeMenu();
    return false;
  }
  return true;
}

export const selectedOption = () => menu && `completion-${menu.selected}`;

// The editor has a fixed-width font and does not wrap, so the line and the column give the position.
export function completionMenu() {
  if (!menu) return null;
  const {editor, context, options, selected} = menu;
  const lines = editor.value.slice(0, context.start).split('\n');
  const style = `--left: calc(${lines.at(-1).length}ch - ${editor.scrollLeft}px);` +
    `top: calc(${lines.length}lh + ${10 - editor.scrollTop}px)`;
  return h('div.menu', {role: 'listbox', 'aria-label': 'Completions', style, onmousedown: (e) => e.preventDefault()},
    options.map((option, i) => h('div',
      {role: 'option', id: `completion-${i}`, 'aria-selected': String(i === selected), onclick: () => accept(option)},
      h('span', option.text),
      h('span.muted', option.type ?? option.kind, option.schema && ` in ${option.schema}`))));
}
