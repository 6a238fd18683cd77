// #databases, #database/NAME and #table/DATABASE/OID. Sizes cost reads, so these pages are refreshed rarely.

import {h} from '../dom.js';
import * as format from '../format.js';
import {every, panel, reload, route, state} from '../state.js';
import {badge, card, empty, facts, link, loaded, meter, search, sql, table, tile} from '../widgets.js';
import {hotRanges} from './ranges.js';

const maxTables = 100; // as in panels.go
const sizeNote = 'Sizes are estimates for one replica, before compression. Scans count since each node started.';
const databaseName = () => route()[1];
const chosenTable = () => route().slice(1, 3);
const nameOf = (t) => `${t.schema}.${t.name}`;
const bytesOf = (t) => t.table_bytes + t.index_bytes;
const filters = new Map(); // by database

function sizeColumn(heading, rows, sizeOf) {
  const largest = Math.max(...rows.map((row) => sizeOf(row) ?? 0));
  return [heading, (row) => meter(sizeOf(row) / largest, format.bytes(sizeOf(row))), 'number'];
}

const databaseList = (rows) => table([
  ['Database', (d) => link(['database', d.name], h('b', d.name)), 'wide'],
  ['Owner', (d) => d.owner],
  ['Collation', (d) => d.collation],
  ['Sessions', (d) => format.number(d.numbackends), 'number'],
  ['Commits', (d) => format.number(d.xact_commit), 'number'],
  ['Rollbacks', (d) => format.number(d.xact_rollback), 'number'],
  sizeColumn('Size', rows, (d) => state.data.databaseSizes?.find(({name}) => name === d.name)?.bytes),
], rows);

export const databases = {
  title: 'Databases',
  sources: {databases: every(10, panel('databases')), databaseSizes: every(120, panel('database-sizes'))},
  render: () => card('All databases', h('span.muted', 'choose one to see its tables'),
    loaded('databases', databaseList)),
};

const tableList = (rows) => [table([
  ['Table', (t) => [link(['table', databaseName(), t.oid], h('b', nameOf(t))), ' ',
    t.kind !== 'table' && badge(t.kind)], 'wide'],
  ['Rows', (t) => format.number(t.live_rows), 'number'],
  ['Full scans', (t) => format.number(t.seq_scans), 'number'],
  ['Index scans', (t) => format.number(t.index_scans), 'number'],
  ['Rows written', (t) => format.number(t.inserted + t.updated + t.deleted), 'number'],
  ['Data', (t) => format.bytes(t.table_bytes), 'number'],
  ['Indexes', (t) => format.bytes(t.index_bytes), 'number'],
  sizeColumn('Total size', rows, bytesOf),
], rows.toSorted((a, b) => bytesOf(b) - bytesOf(a)), {whenEmpty: 'There are no such tables.'}),
rows.length === maxTables && empty(`These are the ${maxTables} tables with the most rows. Search to find others.`)];

export const database = {
  parent: 'databases',
  get title() { return databaseName(); },
  sources: {tables: every(30, panel('tables', () => [databaseName(), '', filters.get(databaseName()) ?? '']))},
  controls: () => search('Search tables', filters.get(databaseName()), (text) => {
    filters.set(databaseName(), text);
    reload();
  }),
  render: () => card('Tables', h('span.muted', sizeNote), loaded('tables', tableList)),
};

const traitsOf = (ix) => [ix.is_primary ? 'primary key' : ix.is_unique && 'unique', ix.is_partial && 'partial',
  !ix.is_valid && 'not valid', ix.is_valid && !ix.is_unique && ix.bytes > 0 && ix.scans === 0 && 'unused'];

const indexList = (rows) => table([
  ['Index', (ix) => [h('b', ix.name), traitsOf(ix).map((trait) => [' ', badge(trait)])]],
  ['Definition', (ix) => sql(ix.definition ?? `${ix.method} (${ix.keys})`), 'wide'],
  ['Scans', (ix) => format.number(ix.scans), 'number'],
  ['Last scan', (ix) => format.relative(ix.last_scan), 'number'],
  sizeColumn('Size', rows, (ix) => ix.bytes),
], rows, {whenEmpty: 'The table has no indexes.'});

const columnList = (rows) => table([
  ['Column', (c) => h('b', c.name)], ['Type', (c) => h('code', c.type)],
  ['', (c) => c.not_null && badge('not null'), 'wide'],
], rows, {whenEmpty: 'The table has no columns.'});

const tableDetails = (t) => h('div.stack',
  h('div.tiles',
    tile('Rows', '', format.number(t.live_rows), 'estimated'),
    tile('Size', '', format.bytes(bytesOf(t)), `${format.bytes(t.index_bytes)} in secondary indexes`),
    tile('Index scans', '', format.number(t.index_scans), 'on all nodes'),
    tile('Full scans', '', format.number(t.seq_scans), 'on all nodes')),
  facts({Kind: t.kind, Owner: t.owner, 'Rows inserted': format.number(t.inserted),
    'Rows updated': format.number(t.updated), 'Rows deleted': format.number(t.deleted),
    Analyzed: format.relative(t.last_analyzed)}),
  card('Indexes', h('span.muted', 'The primary key holds the rows. ', sizeNote), loaded('indexes', indexList)),
  card('Columns', null, loaded('columns', columnList)),
  state.data.tableRanges?.length > 0 && card('Busiest ranges', null, loaded('tableRanges', hotRanges)));

export const tablePage = {
  parent: 'databases',
  get title() { return state.data.table?.map(nameOf)[0] ?? 'Table'; },
  trail: () => link(['database', databaseName()], databaseName()),
  sources: {
    table: every(10, panel('tables', chosenTable)), indexes: every(10, panel('indexes', chosenTable)),
    columns: every(30, panel('columns', chosenTable)), tableRanges: every(10, panel('table-ranges', () => route()[2])),
  },
  render: () => loaded('table', ([t]) => (t ? tableDetails(t) : empty('There is no such table.'))),
};
