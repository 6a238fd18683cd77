package pgcatalog

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// statisticsTables show planner statistics and the row counters that drive auto-analyze.
var statisticsTables = map[string]systemtable.Definition{
	"pg_stats": {
		Columns: "schemaname tablename attname " + columnStatisticsColumns,
		Lookups: "tablename", Schema: "schemaname", Rows: eachAttribute(emitStats),
	},
	"pg_statistic": {
		Columns: `starelid staattnum stainherit stanullfrac stawidth stadistinct stakind1 stanumbers1 stavalues1
			stakind2 stavalues2 stakind3 stanumbers3`,
		Lookups: "starelid", Rows: eachAttribute(emitStatistic),
	},
	"pg_stat_all_tables":  tableStatistics,
	"pg_stat_user_tables": tableStatistics,
	"pg_stat_all_indexes": {
		Columns: "relid indexrelid schemaname relname indexrelname idx_scan last_idx_scan idx_tup_read",
		Lookups: "relid indexrelid relname indexrelname", Schema: "schemaname", Rows: indexStatRows,
	},
}

var tableStatistics = systemtable.Definition{
	Columns: tableStatColumns, Lookups: "relid relname", Schema: "schemaname", Rows: tableStatRows,
}

const tableStatColumns = `relid schemaname relname n_tup_ins n_tup_upd n_tup_del n_live_tup n_mod_since_analyze
	last_analyze last_autoanalyze analyze_count autoanalyze_count n_dead_tup last_vacuum last_autovacuum vacuum_count
	autovacuum_count seq_scan idx_scan last_seq_scan last_idx_scan seq_tup_read idx_tup_fetch`

// readableStatistics returns those statistics of a table whose values the user may see, or nil, and records the access.
// It is the only source of statistics for the system catalogs. Those of expressions and of several columns need the
// right to see all columns.
func readableStatistics(s *systemtable.Scan, t *catalog.Table) (*statistics.Table, error) {
	rights, err := s.Rights()
	if err != nil || !rights.MaySee(t) {
		return nil, err
	}
	if s.Session != nil {
		if err := s.Session.AuditAccess(t, catalog.StatisticsAccess); err != nil {
			return nil, err
		}
	}
	known, err := s.Resolver.Statistics(s.Ctx, t)
	columns := t.VisibleColumns()
	isClosed := func(c *catalog.Column) bool { return !rights.MaySee(t, c.ID) }
	if known == nil || !slices.ContainsFunc(columns, isClosed) {
		return known, err
	}
	readable := &statistics.Table{Rows: known.Rows}
	for _, k := range known.Columns {
		isOpen := func(c *catalog.Column) bool { return uint32(c.ID) == k.ID && !isClosed(c) }
		if slices.ContainsFunc(columns, isOpen) {
			readable.Columns = append(readable.Columns, k)
		}
	}
	return readable, nil
}

// analyzedAttribute is a column of a table, or an expression among the keys of an index, with its statistics.
type analyzedAttribute struct {
	*statistics.Column
	table *catalog.Table
	known *statistics.Table
	// relation and relationName identify the table or the index, and number and name its attribute.
	relation           catalog.ID
	number             int64
	relationName, name string
}

// eachAttribute returns a Definition.Rows that calls emit for each attribute that has statistics, until that returns
// false.
func eachAttribute(emit func(*systemtable.Scan, *analyzedAttribute) bool) func(*systemtable.Scan) error {
	return func(s *systemtable.Scan) error {
		tables, err := s.Tables()
		if err != nil {
			return err
		}
		for _, t := range tables {
			known, err := readableStatistics(s, t)
			if err != nil {
				return err
			}
			for _, a := range analyzedAttributes(t, known) {
				if !emit(s, a) {
					return nil
				}
			}
		}
		return nil
	}
}

func analyzedAttributes(t *catalog.Table, known *statistics.Table) (all []*analyzedAttribute) {
	add := func(c *catalog.Column, a analyzedAttribute) {
		a.Column, a.table, a.known = known.Column(uint32(c.ID)), t, known
		if a.Column != nil && a.Type.OID == c.Type.OID {
			all = append(all, &a)
		}
	}
	for _, c := range t.VisibleColumns() {
		number := int64(t.AttributeNumber(c.ID))
		add(c, analyzedAttribute{relation: t.ID, relationName: t.Name, number: number, name: c.Name})
	}
	expressions := t.AnalyzedExpressions()
	for _, ix := range t.PublicIndexes() {
		for i, key := range ix.Columns {
			c := t.Column(key.Column)
			at := slices.IndexFunc(expressions, func(e *catalog.Column) bool { return e.Computed == c.Computed })
			if at >= 0 && ix.Predicate == 0 && expressions[at].Type != nil && !t.IsPartitioned() {
				add(expressions[at], analyzedAttribute{
					relation: ix.OID, relationName: ix.Name, number: int64(i + 1), name: cmp.Or(key.Name, c.Name),
				})
			}
		}
	}
	return all
}

const columnStatisticsColumns = `inherited null_frac avg_width n_distinct most_common_vals most_common_freqs
	histogram_bounds correlation`

// columnStatistics returns the values of columnStatisticsColumns, which are NULL if c is nil.
func columnStatistics(t *catalog.Table, known *statistics.Table, c *statistics.Column) []types.Datum {
	if c == nil {
		return slices.Repeat([]types.Datum{types.DNull}, len(strings.Fields(columnStatisticsColumns)))
	}
	return []types.Datum{
		types.Bool(t.IsPartitioned()), types.Float(c.NullShare), types.Int(int64(math.Round(c.Width))),
		distinctShown(known, c), textsOf(c.Type, c.Common), numbersOf(c.Shares), textsOf(c.Type, boundsShown(c)),
		types.Float(c.Correlation),
	}
}

// distinctShown returns n_distinct. A negative value is a fraction of the rows, used when the number of distinct values
// is expected to grow with the table.
func distinctShown(t *statistics.Table, c *statistics.Column) types.Datum {
	if t.Rows > 0 && c.Distinct > 0.1*t.Rows {
		return types.Float(-c.Distinct / t.Rows)
	}
	return types.Float(math.Round(c.Distinct))
}

// textsOf returns values as a text array, or NULL if there are none.
func textsOf(t *types.T, values []types.Datum) types.Datum {
	if len(values) == 0 {
		return types.DNull
	}
	texts := make([]types.Datum, len(values))
	for i, v := range values {
		texts[i] = types.String(string(types.AppendText(nil, nil, t, v)))
	}
	return types.ArrayOf(types.NewArray(types.Text, texts))
}

func numbersOf(numbers []float64) types.Datum {
	if len(numbers) == 0 {
		return types.DNull
	}
	elements := make([]types.Datum, len(numbers))
	for i, n := range numbers {
		elements[i] = types.Float(float64(float32(n)))
	}
	return types.ArrayOf(types.NewArray(types.Float4, elements))
}

func emitStats(s *systemtable.Scan, a *analyzedAttribute) bool {
	names := []types.Datum{s.SchemaName(a.table.Schema), types.String(a.relationName), types.String(a.name)}
	return s.Emit(append(names, columnStatistics(a.table, a.known, a.Column)...)...)
}

// The values of pg_statistic.stakindN.
const (
	commonKind      = 1
	histogramKind   = 2
	correlationKind = 3
)

func emitStatistic(s *systemtable.Scan, a *analyzedAttribute) bool {
	bounds := boundsShown(a.Column)
	return s.Emit(systemtable.ID(a.relation), types.Int(a.number), types.Bool(a.table.IsPartitioned()),
		types.Float(a.NullShare), types.Int(int64(math.Round(a.Width))), distinctShown(a.known, a.Column),
		slotKind(commonKind, a.Common), numbersOf(a.Shares), textsOf(a.Type, a.Common),
		slotKind(histogramKind, bounds), textsOf(a.Type, bounds), types.Int(correlationKind),
		numbersOf([]float64{a.Correlation}))
}

// boundsShown returns the histogram of a column, or nil if its type has no order in SQL.
func boundsShown(c *statistics.Column) []types.Datum {
	if !c.Type.HasOrder() {
		return nil
	}
	return c.Bounds
}

// slotKind returns the kind of a slot of pg_statistic, or 0 if the slot is unused because it has no values.
func slotKind(kind int64, values []types.Datum) types.Datum {
	if len(values) == 0 {
		return types.Int(0)
	}
	return types.Int(kind)
}

// timeOf converts Unix nanoseconds to a timestamptz. It returns NULL for 0.
func timeOf(nanoseconds int64) types.Datum {
	if nanoseconds == 0 {
		return types.DNull
	}
	return types.Int(nanoseconds/1000 - datetime.EpochMicros)
}

func tableStatRows(s *systemtable.Scan) error {
	all, err := localTables(s)
	if err != nil {
		return err
	}
	counters, err := s.Resolver.RowCountersOf(s.Ctx, all)
	if err != nil {
		return err
	}
	scans := scanCounts(s, "seq_scan", "idx_scan", "last_seq_scan", "last_idx_scan", "seq_tup_read", "idx_tup_fetch")
	for _, t := range all {
		var indexScans catalog.ScanCount
		for _, ix := range t.AllIndexes() {
			indexScans = indexScans.Plus(scans[ix.OID])
		}
		n := counters[t.ID]
		if n == nil {
			n = &catalog.RowCounters{}
		}
		s.Emit(systemtable.ID(t.ID), s.SchemaName(t.Schema), types.String(t.Name), types.Int(n.Inserted),
			types.Int(n.Updated), types.Int(n.Deleted), types.Int(n.Live), types.Int(n.Modified), timeOf(n.Analyzed),
			timeOf(n.AutoAnalyzed), types.Int(n.Analyses), types.Int(n.AutoAnalyses), types.Int(n.Unindexed),
			timeOf(n.Vacuumed), timeOf(n.AutoVacuumed), types.Int(n.Vacuums), types.Int(n.AutoVacuums),
			types.Int(scans[t.ID].Count), types.Datum{I: indexScans.Count, Null: len(t.AllIndexes()) == 0},
			nullIfZero(scans[t.ID].Last), nullIfZero(indexScans.Last), types.Int(scans[t.ID].Rows),
			types.Datum{I: scans[t.ID].Fetched, Null: len(t.AllIndexes()) == 0})
	}
	return nil
}

// scanCounts asks the nodes for their counts of scans, if the query uses one of the named columns.
func scanCounts(s *systemtable.Scan, columns ...string) map[catalog.ID]catalog.ScanCount {
	if s.Session == nil || !s.Uses(columns...) {
		return nil
	}
	return s.Session.Scans(s.Ctx)
}

func indexStatRows(s *systemtable.Scan) error {
	all, err := s.Tables()
	scans := scanCounts(s, "idx_scan", "last_idx_scan", "idx_tup_read")
	for _, t := range all {
		if t.IsPartitioned() {
			continue
		}
		for _, ix := range t.AllIndexes() {
			read := scans[ix.OID].Rows
			if ix.ID == t.Primary.ID {
				read = scans[t.ID].Fetched
			}
			s.Emit(systemtable.ID(t.ID), systemtable.ID(ix.OID), s.SchemaName(t.Schema), types.String(t.Name),
				types.String(ix.Name), types.Int(scans[ix.OID].Count), nullIfZero(scans[ix.OID].Last), types.Int(read))
		}
	}
	return err
}
