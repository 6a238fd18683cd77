package catalog

import (
	"hash/crc32"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// StatisticsKind is a kind of extended statistics, as in pg_statistic_ext.stxkind.
type StatisticsKind string

// The kinds of extended statistics: distinct counts (ndistinct), functional dependencies and most common values (mcv).
const (
	DistinctStatistics   StatisticsKind = "d"
	DependencyStatistics StatisticsKind = "f"
	CommonStatistics     StatisticsKind = "m"
)

// StatisticsObject is an extended statistics object (CREATE STATISTICS), which requests statistics on a group of
// columns.
type StatisticsObject struct {
	OID     ID               `json:"oid"`
	Name    string           `json:"name"`
	Columns []ColumnID       `json:"columns"` // in ascending order
	Kinds   []StatisticsKind `json:"kinds"`
	Schema  ID               `json:"schema"`
	// Expressions are SQL texts, and Uses the columns that they refer to. Target is the
	// value of SET STATISTICS, or nil.
	Expressions []StoredSQL `json:"expressions,omitempty"`
	Uses        []ColumnID  `json:"uses,omitempty"`
	Target      *int32      `json:"target,omitempty"`
	Owner       string      `json:"owner"`
	Comment     string      `json:"comment,omitempty"`
}

func (o *StatisticsObject) part() Part {
	return newPart("statistics object", PgStatisticExt, o.OID, &o.Name, &o.Comment).
		withOwner(&o.Owner).withSearchableName()
}

func (o *StatisticsObject) unshare() { o.Expressions = slices.Clone(o.Expressions) }

func (o *StatisticsObject) addEdges(e *edges, table Descriptor) {
	self, t := o.part().Address, table.(*Table)
	e.add(self, Address{Catalog: PgNamespace, ID: o.Schema}, NormalDependency)
	e.onColumns(self, t, o.Columns, AutomaticDependency)
	e.onSQL(self, t.ID, AutomaticDependency, o.Expressions...)
}

// statisticsKinds pairs each kind with its name in CREATE STATISTICS, in the order in which PostgreSQL shows them.
var statisticsKinds = []namedStatisticsKind{
	{"ndistinct", DistinctStatistics}, {"dependencies", DependencyStatistics}, {"mcv", CommonStatistics},
}

type namedStatisticsKind struct {
	name string
	kind StatisticsKind
}

// ParseStatisticsKinds returns the kinds that CREATE STATISTICS names, or all kinds if it names none. The error is
// 42601 for an unknown name.
func ParseStatisticsKinds(names []string) (kinds []StatisticsKind, _ error) {
	for _, name := range names {
		if !slices.ContainsFunc(statisticsKinds, func(k namedStatisticsKind) bool { return k.name == name }) {
			return nil, pgerror.Newf(pgerror.Syntax, "unrecognized statistics kind %q", name)
		}
	}
	for _, k := range statisticsKinds {
		if len(names) == 0 || slices.Contains(names, k.name) {
			kinds = append(kinds, k.kind)
		}
	}
	return kinds, nil
}

// KindNames returns the object's kinds as CREATE STATISTICS lists them, or "" if it has all kinds.
func (o *StatisticsObject) KindNames() string {
	if len(o.Kinds) == len(statisticsKinds) || len(o.Kinds) == 0 {
		return ""
	}
	var names []string
	for _, k := range statisticsKinds {
		if slices.Contains(o.Kinds, k.kind) {
			names = append(names, k.name)
		}
	}
	return strings.Join(names, ", ")
}

// AnalyzedExpressions returns the expressions of the table that get statistics, as computed columns: the keys of its
// indexes, and the expressions of its statistics objects. The ID of one of the latter is derived from its text, and its
// Uses and Type are not known. The keys of a partial index are left out, because they may fail for the other rows.
func (t *Table) AnalyzedExpressions() (columns []*Column) {
	add := func(c *Column) {
		if c.Computed != "" && !slices.ContainsFunc(columns, func(o *Column) bool { return o.Computed == c.Computed }) {
			columns = append(columns, c)
		}
	}
	for _, ix := range t.PublicIndexes() {
		if ix.Predicate == 0 && ix.comparesKeys() {
			for _, key := range ix.Columns {
				add(t.Column(key.Column))
			}
		}
	}
	for i := range t.Statistics {
		for _, text := range t.Statistics[i].Expressions {
			add(&Column{ID: ColumnID(1<<30 | crc32.ChecksumIEEE([]byte(text))>>2), Computed: text})
		}
	}
	return columns
}

// comparesKeys reports whether an index is searched by comparing whole keys. The others search for parts of documents,
// shapes or vectors, which are expensive to compute and have no common values.
func (ix *Index) comparesKeys() bool {
	return ix.Method == "" || ix.Method == "hash" || ix.Method == "brin"
}

// DimensionsOf returns the IDs that a statistics object's columns, and then its expressions, have in t's statistics.
func (t *Table) DimensionsOf(o *StatisticsObject) (ids []uint32) {
	for _, id := range o.Columns {
		ids = append(ids, uint32(id))
	}
	analyzed := t.AnalyzedExpressions()
	for _, text := range o.Expressions {
		at := slices.IndexFunc(analyzed, func(c *Column) bool { return c.Computed == text })
		ids = append(ids, uint32(analyzed[at].ID))
	}
	return ids
}
