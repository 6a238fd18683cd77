package opt

import (
	"cmp"
	"math"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// rowsOf returns the estimated row count of a group.
func (o *optimizer) rowsOf(g *group) float64 {
	if g.rows < 0 {
		g.rows = math.Max(0, o.estimateRows(g))
	}
	return g.rows
}

// counted estimates the row count of a group, and returns the group as a plan.Node for the estimation functions.
func (o *optimizer) counted(g *group) plan.Node {
	o.rowsOf(g)
	return g
}

// Output returns the columns that all plans of the group have.
func (g *group) Output() []plan.ColumnID {
	columns := g.columns()
	return columns.IDs()
}

// Inputs returns the node of the normalized tree or, for a join group, the two inputs of its first alternative.
func (g *group) Inputs() []plan.Node {
	if g.node != nil {
		return []plan.Node{g.node}
	}
	return []plan.Node{g.pairs[0].left, g.pairs[0].right}
}

// InputColumns implements plan.Node.
func (*group) InputColumns(int) plan.ColumnSet { return plan.ColumnSet{} }

// Properties implements plan.Node.
func (*group) Properties() plan.Properties { return plan.Pure }

// Estimated returns the estimated row count.
func (g *group) Estimated() *plan.Estimate { return &plan.Estimate{Rows: g.rows} }

func (o *optimizer) estimateRows(g *group) float64 {
	o.Poll()
	if len(g.inputs) == 0 {
		return o.leafRows(g.node)
	}
	rows := o.rowsOf(g.inputs[0])
	switch x := g.node.(type) {
	case *plan.Filter:
		return rows * o.selectivity(x.Conditions)
	case *plan.Join:
		return o.joinRows(x.Kind, o.counted(g.inputs[0]), o.counted(g.inputs[1]), x.On)
	case *plan.Aggregate:
		if len(x.GroupBy) == 0 {
			return math.Max(1, float64(len(x.GroupingSets)))
		}
		return o.distinctAmong(x.GroupBy, g.inputs[0], rows) * math.Max(1, float64(len(x.GroupingSets)))
	case *plan.DistinctRows:
		return o.distinctAmong(x.On, g.inputs[0], rows)
	case *plan.Limit:
		if x.Count != nil {
			return math.Min(rows, o.limitOf(x, rows))
		}
	case *plan.ProjectSet:
		return rows * o.setRows(x.Sets)
	case *plan.SetOperation:
		other := o.rowsOf(g.inputs[1])
		switch x.Operator {
		case plan.Union:
			return rows + other
		case plan.Intersect:
			return math.Min(rows, other) / 2
		}
		return rows / 2
	case *plan.RecursiveUnion:
		return rows * 10
	case *plan.BidirectionalSearch:
		return 1
	}
	return rows
}

// leafRows estimates the row count of a node without inputs.
func (o *optimizer) leafRows(n plan.Node) float64 {
	switch x := n.(type) {
	case *plan.Scan:
		// With less than one row, the joins above would look free. Their plan matters only if there is a row.
		return o.withFoundRows(math.Max(1, o.scanRows(x)), x)
	case *plan.VirtualScan:
		return math.Max(1, virtualRows*o.selectivity(x.Filter))
	case *plan.Values:
		return float64(len(x.Rows))
	case *plan.FunctionScan:
		return o.setRows(x.Sets)
	case *plan.CTEScan:
		return o.cteRows[x.CTE]
	case *plan.WorkScan:
		return cmp.Or(x.Work.Rows, o.workRows[x.Work], maxWorkRows)
	case *plan.Input:
		if x.Rows > 0 {
			return x.Rows
		}
	}
	return defaultRows
}

// maxWorkRows limits the rows for which the step of a recursion is planned. It runs an unknown number of times, so it
// had better look up its rows than read a whole table.
const maxWorkRows = 100

// noteInitialRows estimates the rows of a recursion's steps from those of its initial query.
func (o *optimizer) noteInitialRows(x *plan.RecursiveUnion, initial *group) {
	if o.workRows == nil {
		o.workRows = map[*plan.WorkTable]float64{}
	}
	o.workRows[x.Work] = math.Min(maxWorkRows, 10*o.rowsOf(initial))
}

// setRows estimates the number of rows that set-returning functions yield in lockstep.
func (o *optimizer) setRows(sets []plan.SetItem) float64 {
	rows := 1.0
	for _, s := range sets {
		if s.Scalar != nil {
			continue
		}
		n := 100.0
		if s.Function.Meaning == types.ArrayElements {
			n = o.arrayLength(s.Arguments[0], maxAssumedElements)
		}
		if s.Function.Meaning == types.IntegerSeries {
			low, ok := s.Arguments[0].(*plan.Constant)
			high, ok2 := s.Arguments[1].(*plan.Constant)
			if ok && ok2 {
				n = math.Max(1, float64(high.Value.I)-float64(low.Value.I)+1)
			}
		}
		rows = math.Max(rows, n)
	}
	return rows
}
