package pgcatalog

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

const statisticsNameColumns = "schemaname tablename statistics_schemaname statistics_name statistics_owner "

// extendedStatisticsTables show the objects of CREATE STATISTICS, and what ANALYZE has collected for them.
var extendedStatisticsTables = map[string]systemtable.Definition{
	"pg_statistic_ext": {
		Columns: `oid stxrelid stxname stxnamespace stxowner stxstattarget stxkeys stxkind stxexprs`,
		Lookups: "stxrelid oid stxname", Rows: statisticsObjectRows,
	},
	"pg_statistic_ext_data": {
		Columns: "stxoid stxdinherit stxdndistinct stxddependencies stxdmcv", Lookups: "stxoid",
		Rows: eachStatisticsObject(false, emitStatisticsData),
	},
	"pg_stats_ext": {
		Columns: statisticsNameColumns + `attnames exprs kinds inherited n_distinct dependencies most_common_vals
			most_common_val_nulls most_common_freqs most_common_base_freqs`,
		Lookups: "tablename", Schema: "schemaname", Rows: eachStatisticsObject(true, emitExtendedStatistics),
	},
	"pg_stats_ext_exprs": {
		Columns: statisticsNameColumns + "expr " + columnStatisticsColumns, Lookups: "tablename", Schema: "schemaname",
		Rows: eachStatisticsObject(true, emitExpressionStatistics),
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
	// dimensions are the IDs of the columns and the expressions.
	dimensions []uint32
	// group has the statistics of all dimensions together. It is nil before ANALYZE, and for a single expression.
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
			if len(t.Statistics) == 0 {
				continue
			}
			if onlyOwned && (!rights.Owns(t) || rights.SubjectToRowSecurity(t)) {
				continue
			}
			known, err := readableStatistics(s, t)
			if err != nil {
				return err
			}
			for i := range t.Statistics {
				o := &statisticsObject{StatisticsObject: &t.Statistics[i], table: t, known: known}
				o.dimensions = t.DimensionsOf(o.StatisticsObject)
				if known != nil && known.Rows > 0 {
					o.group = known.Group(slices.Sorted(slices.Values(o.dimensions)))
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
	if !o.isAnalyzed() {
		return
	}
	common := types.DNull
	if o.hasCommonValues() {
		common = functions.EncodeMCVList(o.commonValues())
	}
	s.Emit(systemtable.ID(o.OID), types.Bool(o.table.IsPartitioned()), o.distinctCounts(), o.dependencies(), common)
}

func (o *statisticsObject) isAnalyzed() bool {
	return o.group != nil || (len(o.dimensions) == 1 && o.known.Column(o.dimensions[0]) != nil)
}

func (o *statisticsObject) hasCommonValues() bool {
	return slices.Contains(o.Kinds, catalog.CommonStatistics) && o.group != nil && len(o.group.Common) > 0
}

func emitExpressionStatistics(s *systemtable.Scan, o *statisticsObject) {
	for i, stored := range o.Expressions {
		row := append(o.names(s), s.Expression("expr", stored, o.table.ID))
		s.Emit(append(row, columnStatistics(o.table, o.known, o.known.Column(o.dimensions[len(o.Columns)+i]))...)...)
	}
}

func emitExtendedStatistics(s *systemtable.Scan, o *statisticsObject) {
	if !o.isAnalyzed() {
		return
	}
	var names []types.Datum
	for _, id := range o.Columns {
		names = append(names, types.String(o.table.Column(id).Name))
	}
	attributes := types.DNull
	if names != nil {
		attributes = types.ArrayOf(types.NewArray(types.Name, names))
	}
	var expressions []string
	for _, stored := range o.Expressions {
		expressions = append(expressions, s.Expression("exprs", stored, o.table.ID).S)
	}
	s.Emit(slices.Concat(o.names(s), []types.Datum{
		attributes, textsOrNull(expressions), kindsOf(o.StatisticsObject),
		types.Bool(o.table.IsPartitioned()), o.distinctCounts(), o.dependencies(),
	}, o.commonValues())...)
}

// number returns the attribute number of the dimension at a position. Expressions count down from -1.
func (o *statisticsObject) number(position int) string {
	if position < len(o.Columns) {
		return strconv.Itoa(int(o.table.AttributeNumber(o.Columns[position])))
	}
	return strconv.Itoa(len(o.Columns) - position - 1)
}

// subsetItem is an element of a pg_ndistinct or a pg_dependencies. Its key has the positions of some dimensions.
type subsetItem struct {
	key  []int
	text string
}

// describeSubsets lists the items of those subsets of the dimensions that have been analyzed. The result is NULL if
// there is none.
func (o *statisticsObject) describeSubsets(itemsOf func(*statistics.Group, []int) []subsetItem) types.Datum {
	var items []subsetItem
	for _, g := range o.known.Groups {
		var positions []int
		for _, id := range g.Columns {
			positions = append(positions, slices.Index(o.dimensions, id))
		}
		if !slices.Contains(positions, -1) {
			items = append(items, itemsOf(g, positions)...)
		}
	}
	if items == nil {
		return types.DNull
	}
	slices.SortFunc(items, func(a, b subsetItem) int {
		return cmp.Or(len(a.key)-len(b.key), slices.Compare(a.key, b.key))
	})
	var texts []string
	for _, item := range items {
		texts = append(texts, item.text)
	}
	return types.String("{" + strings.Join(texts, ", ") + "}")
}

func (o *statisticsObject) numbers(positions []int) string {
	var numbers []string
	for _, position := range positions {
		numbers = append(numbers, o.number(position))
	}
	return strings.Join(numbers, ", ")
}

// distinctCounts returns the numbers of distinct combinations as a pg_ndistinct, such as {"1, 2": 20}.
func (o *statisticsObject) distinctCounts() types.Datum {
	if !slices.Contains(o.Kinds, catalog.DistinctStatistics) {
		return types.DNull
	}
	return o.describeSubsets(func(g *statistics.Group, positions []int) []subsetItem {
		slices.Sort(positions)
		return []subsetItem{{positions, fmt.Sprintf("%q: %.0f", o.numbers(positions), g.Distinct)}}
	})
}

// dependencies returns the degrees of the functional dependencies as a pg_dependencies, such as {"1 => 2": 0.500000}.
func (o *statisticsObject) dependencies() types.Datum {
	if !slices.Contains(o.Kinds, catalog.DependencyStatistics) {
		return types.DNull
	}
	return o.describeSubsets(func(g *statistics.Group, positions []int) (items []subsetItem) {
		for i, degree := range g.Dependencies {
			others := slices.Concat(positions[:i], positions[i+1:])
			slices.Sort(others)
			if degree > 0 {
				text := fmt.Sprintf(`"%s => %s": %f`, o.numbers(others), o.number(positions[i]), degree)
				items = append(items, subsetItem{append(others, positions[i]), text})
			}
		}
		return items
	})
}

// commonValues returns the four columns of pg_stats_ext about the most common combinations of values.
func (o *statisticsObject) commonValues() []types.Datum {
	g := o.group
	if !o.hasCommonValues() {
		return slices.Repeat([]types.Datum{types.DNull}, 4)
	}
	var values, nulls, shares, independent []types.Datum
	for n, combination := range g.Common {
		product := 1.0
		for _, id := range o.dimensions {
			i := slices.Index(g.Columns, id)
			v := combination[i]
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
