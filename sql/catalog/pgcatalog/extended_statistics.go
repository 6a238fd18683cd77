package pgcatalog

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

const statisticsNameColumns = "schemaname tablename statistics_schemaname statistics_name statistics_owner "

// extendedStatisticsTables show the objects of CREATE STATISTICS, and what ANALYZE has collected for them. That covers
// their columns, but not their expressions.
var extendedStatisticsTables = map[string]systemtable.Definition{
	"pg_statistic_ext": {
		Columns: `oid stxrelid stxname stxnamespace stxowner stxstattarget stxkeys stxkind stxexprs`,
		Lookups: "stxrelid oid stxname", Rows: statisticsObjectRows,
	},
	"pg_statistic_ext_data": {
		Columns: "stxoid stxdinherit stxdndistinct stxdmcv", Lookups: "stxoid",
		Rows: eachStatisticsObject(false, emitStatisticsData),
	},
	"pg_stats_ext": {
		Columns: statisticsNameColumns + `attnames exprs kinds inherited n_distinct most_common_vals
			most_common_val_nulls most_common_freqs most_common_base_freqs`,
		Lookups: "tablename", Schema: "schemaname", Rows: eachStatisticsObject(true, emitExtendedStatistics),
	},
	"pg_stats_ext_exprs": {
		Columns: statisticsNameColumns + "expr", Lookups: "tablename", Schema: "schemaname",
		Rows: eachStatisticsObject(true, func(s *systemtable.Scan, o *statisticsObject) {
			for _, stored := range o.Expressions {
				s.Emit(append(o.names(s), s.Expression("expr", stored, o.table.ID))...)
			}
		}),
	},
}

func statisticsObjectRows(s *systemtable.Scan) error {
	owners, err := roleIDs(s)
	if err != nil {
		return err
	}
	all, err := s.Tables()
	if err != nil {
		return err
	}
	for _, t := range all {
		for _, o := range t.Statistics {
			s.Emit(systemtable.ID(o.OID), systemtable.ID(t.ID), types.String(o.Name), systemtable.ID(o.Schema),
				systemtable.ID(owners[o.Owner]), statisticsTarget(s, o.Target, -1),
				systemtable.Integers(types.Int2Vector, t.AttributeNumbers(o.Columns)),
				kindsOf(&o),
				catalog.NodeTreeOf(o.Expressions))
		}
	}
	return nil
}

func kindsOf(o *catalog.StatisticsObject) types.Datum {
	kinds := make([]types.Datum, len(o.Kinds))
	for i, k := range o.Kinds {
		kinds[i] = types.String(string(k))
	}
	if len(o.Expressions) > 0 {
		kinds = append(kinds, char('e'))
	}
	return types.ArrayOf(types.NewArray(types.CharType, kinds))
}

// statisticsObject is a statistics object together with the statistics of its table.
type statisticsObject struct {
	*catalog.StatisticsObject
	table *catalog.Table
	known *statistics.Table
	// group has the statistics of all of the object's columns. It is nil until ANALYZE has collected them.
	group *statistics.Group
}

// eachStatisticsObject returns a Definition.Rows that visits the statistics objects. If onlyOwned is set, it skips the
// tables that the user does not own or may not read completely.
func eachStatisticsObject(
	onlyOwned bool, visit func(*systemtable.Scan, *statisticsObject),
) func(*systemtable.Scan) error {
	return func(s *systemtable.Scan) error {
		rights, err := s.Rights()
		if err != nil {
			return err
		}
		all, err := s.Tables()
		for _, t := range all {
			if len(t.Statistics) == 0 || onlyOwned && (!rights.Owns(t) || rights.SubjectToRowSecurity(t)) {
				continue
			}
			known, err := s.Resolver.Statistics(s.Ctx, t)
			if err != nil {
				return err
			}
			for i := range t.Statistics {
				o := &statisticsObject{StatisticsObject: &t.Statistics[i], table: t, known: known}
				var ids []uint32
				for _, id := range o.Columns {
					ids = append(ids, uint32(id))
				}
				if known != nil && known.Rows > 0 {
					o.group = known.Group(ids)
				}
				visit(s, o)
			}
		}
		return err
	}
}

// names returns the values of statisticsNameColumns.
func (o *statisticsObject) names(s *systemtable.Scan) []types.Datum {
	return []types.Datum{
		s.SchemaName(o.table.Schema), types.String(o.table.Name), s.SchemaName(o.Schema),
		types.String(o.Name), types.String(o.Owner),
	}
}

func emitStatisticsData(s *systemtable.Scan, o *statisticsObject) {
	if o.group == nil {
		return
	}
	common := o.commonValues()[0]
	if !common.Null {
		common = types.String(string(types.AppendText(nil, nil, types.ArrayTypeOf(types.Text), common)))
	}
	s.Emit(systemtable.ID(o.OID), types.Bool(o.table.IsPartitioned()), o.distinctCounts(), common)
}

func emitExtendedStatistics(s *systemtable.Scan, o *statisticsObject) {
	if o.group == nil {
		return
	}
	var names []types.Datum
	for _, id := range o.Columns {
		names = append(names, types.String(o.table.Column(id).Name))
	}
	var expressions []string
	for _, stored := range o.Expressions {
		expressions = append(expressions, s.Expression("exprs", stored, o.table.ID).S)
	}
	s.Emit(slices.Concat(o.names(s), []types.Datum{
		types.ArrayOf(types.NewArray(types.Name, names)), textsOrNull(expressions), kindsOf(o.StatisticsObject),
		types.Bool(o.table.IsPartitioned()), o.distinctCounts(),
	}, o.commonValues())...)
}

// distinctCounts returns the numbers of distinct combinations for those subsets of the object's columns that have been
// counted, in the format of the type pg_ndistinct, such as {"1, 2": 20}.
func (o *statisticsObject) distinctCounts() types.Datum {
	if !slices.Contains(o.Kinds, catalog.DistinctStatistics) {
		return types.DNull
	}
	groups := slices.SortedFunc(slices.Values(o.known.Groups), func(a, b *statistics.Group) int {
		return cmp.Or(len(a.Columns)-len(b.Columns), slices.Compare(a.Columns, b.Columns))
	})
	var items []string
	for _, g := range groups {
		var numbers []string
		for _, id := range g.Columns {
			if slices.Contains(o.Columns, catalog.ColumnID(id)) {
				numbers = append(numbers, strconv.Itoa(int(o.table.AttributeNumber(catalog.ColumnID(id)))))
			}
		}
		if len(numbers) == len(g.Columns) {
			items = append(items, fmt.Sprintf("%q: %.0f", strings.Join(numbers, ", "), g.Distinct))
		}
	}
	return types.String("{" + strings.Join(items, ", ") + "}")
}

// commonValues returns the four columns of pg_stats_ext about the most common combinations of values.
func (o *statisticsObject) commonValues() []types.Datum {
	g := o.group
	if !slices.Contains(o.Kinds, catalog.CommonStatistics) || len(g.Common) == 0 {
		return slices.Repeat([]types.Datum{types.DNull}, 4)
	}
	var values, nulls, shares, independent []types.Datum
	for n, combination := range g.Common {
		product := 1.0
		for i, v := range combination {
			product *= valueShare(o.known.Column(g.Columns[i]), g.Types[i], v)
			if !v.Null {
				v = types.String(string(types.AppendText(nil, nil, g.Types[i], v)))
			}
			values, nulls = append(values, v), append(nulls, types.Bool(v.Null))
		}
		shares, independent = append(shares, types.Float(g.Shares[n])), append(independent, types.Float(product))
	}
	matrix := func(element *types.T, elements []types.Datum) types.Datum {
		return types.ArrayOf(&types.Array{
			Elem: element, Elems: elements, Bounds: []int32{1, 1},
			Dims: []int32{int32(len(g.Common)), int32(len(g.Columns))},
		})
	}
	return []types.Datum{
		matrix(types.Text, values), matrix(types.Boolean, nulls), types.ArrayOf(types.NewArray(types.Float8, shares)),
		types.ArrayOf(types.NewArray(types.Float8, independent)),
	}
}

// valueShare estimates the fraction of the rows in which a column has a value of the type t.
func valueShare(c *statistics.Column, t *types.T, v types.Datum) float64 {
	if c == nil || c.Type.OID != t.OID {
		return 1
	}
	if v.Null {
		return c.NullShare
	}
	rest := 1 - c.NullShare
	for i, common := range c.Common {
		if types.Compare(t, common, v) == 0 {
			return c.Shares[i]
		}
		rest -= c.Shares[i]
	}
	return max(rest, 0) / max(c.Distinct-float64(len(c.Common)), 1)
}
