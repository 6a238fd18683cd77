package opt

import "math"

// rowsOf estimates how many rows a group yields.
func (o *optimizer) rowsOf(g *group) float64 {
	if g.rows < 0 {
		g.rows = math.Max(0, o.estimateRows(g))
	}
	return g.rows
}

// counted is a group as a node whose rows are estimated.
func (o *optimizer) counted(g *group) Node {
	o.rowsOf(g)
	return g
}

// Output returns the columns that all plans of the group have.
func (g *group) Output() []ColumnID {
	columns := g.columns()
	return columns.ids()
}

// Inputs returns the node of the normalized tree, or what is joined.
func (g *group) Inputs() []Node {
	if g.node != nil {
		return []Node{g.node}
	}
	return []Node{g.pairs[0].left, g.pairs[0].right}
}

// Estimated returns the rows that are expected.
func (g *group) Estimated() *Estimate { return &Estimate{Rows: g.rows} }

func (o *optimizer) estimateRows(g *group) float64 {
	o.poll()
	if len(g.inputs) == 0 {
		return o.leafRows(g.node)
	}
	rows := o.rowsOf(g.inputs[0])
	switch x := g.node.(type) {
	case *Filter:
		return rows * o.selectivity(x.Conditions)
	case *Join:
		return o.joinRows(x.Kind, o.counted(g.inputs[0]), o.counted(g.inputs[1]), x.On)
	case *Aggregate:
		if len(x.GroupBy) == 0 {
			return math.Max(1, float64(len(x.GroupingSets)))
		}
		return o.distinctAmong(x.GroupBy, g.inputs[0], rows) * math.Max(1, float64(len(x.GroupingSets)))
	case *DistinctRows:
		return o.distinctAmong(x.On, g.inputs[0], rows)
	case *Limit:
		if x.Count != nil {
			return math.Min(rows, limitOf(x))
		}
	case *ProjectSet:
		return rows * o.setRows(x.Sets)
	case *SetOperation:
		other := o.rowsOf(g.inputs[1])
		switch x.Operator {
		case Union:
			return rows + other
		case Intersect:
			return math.Min(rows, other) / 2
		}
		return rows / 2
	case *RecursiveUnion:
		return rows * 10
	}
	return rows
}

// leafRows is estimateRows for what has no inputs.
func (o *optimizer) leafRows(n Node) float64 {
	switch x := n.(type) {
	case *Scan:
		return o.scanRows(x)
	case *VirtualScan:
		return math.Max(1, virtualRows*o.selectivity(x.Filter))
	case *Values:
		return float64(len(x.Rows))
	case *FunctionScan:
		return o.setRows(x.Sets)
	case *CommonScan:
		return x.Table.Query.Estimated().Rows
	case *WorkScan:
		return 100
	}
	return defaultRows
}

// setRows estimates what functions that return sets yield.
func (o *optimizer) setRows(sets []SetItem) float64 {
	rows := 1.0
	for _, s := range sets {
		if s.Scalar != nil {
			continue
		}
		n := 100.0
		if s.Function.Name == "generate_series" && len(s.Arguments) >= 2 {
			low, ok := s.Arguments[0].(*Constant)
			high, ok2 := s.Arguments[1].(*Constant)
			if ok && ok2 && isInteger(low.T) && isInteger(high.T) {
				n = math.Max(1, float64(high.Value.I)-float64(low.Value.I)+1)
			}
		}
		rows = math.Max(rows, n)
	}
	return rows
}
