package cairnviews

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// These functions describe the tables of any database, which PostgreSQL's catalogs cannot. They are not views because
// a size costs a read, so the tables must be chosen first.
func init() {
	feature.Function{
		OID: 9371, Name: "table_usage", Parameters: "database text, table_oid oid, search text, max_tables int4",
		Required: 1, Public: true, RetrySafe: true, Rows: tableUsage,
		Columns: `oid oid, schema text, name text, kind text, owner text, live_rows int8, table_bytes int8,
			index_bytes int8, seq_scans int8, index_scans int8, inserted int8, updated int8, deleted int8,
			last_analyzed timestamptz`,
	}.Register()
	feature.Function{
		OID: 9372, Name: "index_usage", Parameters: "database text, table_oid oid",
		Required: 2, Public: true, RetrySafe: true, Rows: indexUsage,
		Columns: `oid oid, name text, method text, keys text, is_primary bool, is_unique bool, is_partial bool,
			is_valid bool, bytes int8, scans int8, last_scan timestamptz`,
	}.Register()
	feature.Function{
		OID: 9373, Name: "table_columns", Parameters: "database text, table_oid oid",
		Required: 2, Public: true, RetrySafe: true, Rows: tableColumns,
		Columns: "name text, type text, not_null bool",
	}.Register()
}

// chosenTables returns the tables that the arguments database and table_oid select, without temporary and foreign ones,
// and the names of the schemas. The error is 3D000 if the database does not exist. It is 42501 for another database
// than the current one, unless the role has pg_read_all_stats and may connect to it.
func chosenTables(
	ctx context.Context, s feature.Session, a *feature.Arguments,
) (tables []*catalog.Table, schemas map[catalog.ID]string, _ error) {
	rights, err := s.Rights(ctx)
	if err != nil {
		return nil, nil, err
	}
	all, err := s.Transaction().EveryDescriptor(ctx)
	if err != nil {
		return nil, nil, err
	}
	name, oid, databases := a.Get("database").S, a.Get("table_oid"), catalog.Only[*catalog.Database](all)
	i := slices.IndexFunc(databases, func(d *catalog.Database) bool { return d.Name == name })
	if i < 0 {
		return nil, nil, pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", name)
	}
	mayMonitor := rights.Has(catalog.ReadAllStats) && rights.May(databases[i], catalog.MayConnect)
	if name != s.CurrentDatabase() && !mayMonitor {
		return nil, nil, pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for database %s", name).
			WithHint("Log in to that database, or use a role that has pg_monitor and may connect to it.")
	}
	schemas = map[catalog.ID]string{}
	for _, schema := range catalog.Only[*catalog.Schema](all) {
		if schema.Database == databases[i].ID && !schema.IsTemporary() {
			schemas[schema.ID] = schema.Name
		}
	}
	for _, t := range catalog.Only[*catalog.Table](all) {
		if schemas[t.Schema] != "" && t.Foreign == nil && (oid.Null || oid.I == int64(t.ID)) {
			tables = append(tables, t)
		}
	}
	return tables, schemas, nil
}

func tableUsage(ctx context.Context, s feature.Session, a *feature.Arguments) (rows feature.RowList, _ error) {
	search, most, x := strings.ToLower(a.Get("search").S), a.Get("max_tables"), s.Transaction()
	if most.I < 0 {
		a.Refuse("max_tables", "not be negative")
		return nil, a.Err
	}
	tables, schemas, err := chosenTables(ctx, s, a)
	if err != nil {
		return nil, err
	}
	tables = slices.DeleteFunc(tables, func(t *catalog.Table) bool {
		return !strings.Contains(strings.ToLower(schemas[t.Schema]+"."+t.Name), search)
	})
	counters, err := x.RowCountersOf(ctx, tables)
	if err != nil {
		return nil, err
	}
	for _, t := range tables {
		counters[t.ID] = cmp.Or(counters[t.ID], &catalog.RowCounters{})
	}
	slices.SortStableFunc(tables,
		func(a, b *catalog.Table) int { return cmp.Compare(counters[b.ID].Live, counters[a.ID].Live) })
	if !most.Null {
		tables = tables[:min(len(tables), int(most.I))]
	}
	scans := s.Node().Peers.AskAll(ctx, &peer.Request{Scans: true}).Scans
	for _, t := range tables {
		tableBytes, err := x.EstimateBytes(ctx, t, []*catalog.Index{&t.Primary})
		if err != nil {
			return nil, err
		}
		indexBytes, err := x.EstimateBytes(ctx, t, t.PublicIndexes())
		if err != nil {
			return nil, err
		}
		n, kind, analyzed, indexScans := counters[t.ID], catalog.KindName(t), types.DNull, int64(0)
		for _, ix := range t.AllIndexes() {
			indexScans += scans[ix.OID].Count
		}
		if t.IsPartitioned() {
			kind = "partitioned table"
		}
		if n.Analyzed != 0 || n.AutoAnalyzed != 0 {
			analyzed = systemtable.TimeOrNull(time.Unix(0, max(n.Analyzed, n.AutoAnalyzed)))
		}
		rows = append(rows, []types.Datum{
			systemtable.ID(t.ID), types.String(schemas[t.Schema]), types.String(t.Name), types.String(kind),
			types.String(t.Owner), types.Int(n.Live), types.Int(tableBytes), types.Int(indexBytes),
			types.Int(scans[t.ID].Count), types.Int(indexScans), types.Int(n.Inserted), types.Int(n.Updated),
			types.Int(n.Deleted), analyzed,
		})
	}
	return rows, nil
}

func indexUsage(ctx context.Context, s feature.Session, a *feature.Arguments) (rows feature.RowList, _ error) {
	tables, _, err := chosenTables(ctx, s, a)
	if len(tables) == 0 {
		return nil, err
	}
	t, scans := tables[0], s.Node().Peers.AskAll(ctx, &peer.Request{Scans: true}).Scans
	for _, ix := range t.AllIndexes() {
		bytes, err := s.Transaction().EstimateBytes(ctx, t, []*catalog.Index{ix})
		if err != nil {
			return nil, err
		}
		rows = append(rows, []types.Datum{
			systemtable.ID(ix.OID), types.String(ix.Name), types.String(ix.MethodName()), types.String(keysOf(t, ix)),
			types.Bool(ix.Primary), types.Bool(ix.DeclaredUnique()), types.Bool(ix.Predicate != 0),
			types.Bool(ix.State == catalog.Public && !ix.Incomplete), types.Int(bytes), types.Int(scans[ix.OID].Count),
			systemtable.IDOrNull(scans[ix.OID].Last),
		})
	}
	return rows, nil
}

// keysOf lists the key columns of an index. It omits expressions, which only their own database can print.
func keysOf(t *catalog.Table, ix *catalog.Index) string {
	var names []string
	for _, key := range ix.Columns {
		name, c := "expression", t.Column(key.Column)
		if c != nil && !c.Hidden {
			name = c.Name
		}
		if key.Descending {
			name += " DESC"
		}
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}

func tableColumns(ctx context.Context, s feature.Session, a *feature.Arguments) (rows feature.RowList, _ error) {
	tables, _, err := chosenTables(ctx, s, a)
	if len(tables) == 0 {
		return nil, err
	}
	for _, c := range tables[0].VisibleColumns() {
		rows = append(rows, []types.Datum{types.String(c.Name), types.String(c.Type.String()), types.Bool(c.NotNull)})
	}
	return rows, nil
}
