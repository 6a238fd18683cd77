package plan

import "slices"

// VisitNodeScalars calls visit for the top-level expressions of n, but not for those of its inputs.
func VisitNodeScalars(n Node, visit func(Scalar)) {
	mapped := func(s Scalar) Scalar { visit(s); return s }
	MapNode(n, func(in Node) Node { return in }, mapped)
}

// mapNodeScalars rebuilds a tree with f applied to all its expressions.
func mapNodeScalars(n Node, f func(Scalar) Scalar) Node {
	return MapNode(n, func(in Node) Node { return mapNodeScalars(in, f) }, f)
}

func mapSpans(spans []Span, f func(Scalar) Scalar) ([]Span, bool) {
	changed := false
	out := make([]Span, len(spans))
	bound := func(b *Bound) *Bound {
		if b == nil {
			return nil
		}
		if v := f(b.Value); v != b.Value {
			changed = true
			return &Bound{Value: v, Inclusive: b.Inclusive, Optional: b.Optional}
		}
		return b
	}
	for i, s := range spans {
		list, ok := MapList(s.Equal, f)
		changed = changed || ok
		out[i] = Span{Equal: list, NullEqual: s.NullEqual, Low: bound(s.Low), High: bound(s.High), NotNull: s.NotNull}
	}
	if !changed {
		return spans, false
	}
	return out, true
}

func mapSets(sets []SetItem, f func(Scalar) Scalar) ([]SetItem, bool) {
	changed := false
	out := make([]SetItem, len(sets))
	for i, s := range sets {
		list, ok := MapList(s.Arguments, f)
		changed = changed || ok
		out[i] = s
		out[i].Arguments = list
		if s.Scalar != nil {
			out[i].Scalar = f(s.Scalar)
			changed = changed || out[i].Scalar != s.Scalar
		}
	}
	if !changed {
		return sets, false
	}
	return out, true
}

// MapItems is MapList for the values of projection items.
func MapItems(items []Item, f func(Scalar) Scalar) ([]Item, bool) {
	var out []Item
	for i, x := range items {
		if v := f(x.Value); v != x.Value {
			if out == nil {
				out = slices.Clone(items)
			}
			out[i].Value = v
		}
	}
	if out == nil {
		return items, false
	}
	return out, true
}

// MapNode rebuilds n with input applied to its inputs and f applied to its own expressions. It returns n itself if
// nothing changes.
func MapNode(n Node, input func(Node) Node, f func(Scalar) Scalar) Node {
	switch x := n.(type) {
	case *Scan:
		spans, a := mapSpans(x.Spans, f)
		filter, b := MapList(x.Filter, f)
		search, nearest := mapSearch(x.Search, f), mapNearest(x.Nearest, f)
		if a || b || search != x.Search || nearest != x.Nearest {
			c := *x
			c.Spans, c.Filter, c.Search, c.Nearest = spans, filter, search, nearest
			return &c
		}
	case *IndexJoin:
		in := input(x.Input)
		filter, ok := MapList(x.Filter, f)
		if ok || in != x.Input {
			c := *x
			c.Input, c.Filter = in, filter
			return &c
		}
	case *LookupJoin:
		in := input(x.Input)
		equal, a := MapList(x.Equal, f)
		on, b := MapList(x.On, f)
		if a || b || in != x.Input {
			c := *x
			c.Input, c.Equal, c.On = in, equal, on
			return &c
		}
	case *Append:
		return mapAppend(x, f)
	case *VirtualScan:
		return mapVirtualScan(x, f)
	case *Values:
		return mapValues(x, f)
	case *Filter:
		in := input(x.Input)
		list, ok := MapList(x.Conditions, f)
		if ok || in != x.Input {
			c := *x
			c.Input, c.Conditions = in, list
			return &c
		}
	case *Project:
		in := input(x.Input)
		items, ok := MapItems(x.Items, f)
		if ok || in != x.Input {
			c := *x
			c.Input, c.Items = in, items
			return &c
		}
	case *Join:
		l, r := input(x.Left), input(x.Right)
		on, ok := MapList(x.On, f)
		if ok || l != x.Left || r != x.Right {
			c := *x
			c.Left, c.Right, c.On = l, r, on
			return &c
		}
	case *JoinGroup:
		return mapJoinGroup(x, input, f)
	case *Aggregate:
		return mapAggregate(x, input, f)
	case *Limit:
		in, count, offset := input(x.Input), mapOptional(x.Count, f), mapOptional(x.Offset, f)
		if in != x.Input || count != x.Count || offset != x.Offset {
			c := *x
			c.Input, c.Count, c.Offset = in, count, offset
			return &c
		}
	case *Window:
		return mapWindow(x, input, f)
	case *LockRows:
		if in, recheck := input(x.Input), mapRecheck(x.Recheck, f); in != x.Input || recheck != x.Recheck {
			c := *x
			c.Input, c.Recheck = in, recheck
			return &c
		}
	case *ProjectSet:
		in := input(x.Input)
		sets, ok := mapSets(x.Sets, f)
		if ok || in != x.Input {
			c := *x
			c.Input, c.Sets = in, sets
			return &c
		}
	case *FunctionScan:
		if sets, ok := mapSets(x.Sets, f); ok {
			c := *x
			c.Sets = sets
			return &c
		}
	case *Insert:
		return mapInsert(x, input, f)
	case *Update:
		in := input(x.Input)
		checks, ok := mapChecks(x.Checks, f)
		if ok || in != x.Input {
			c := *x
			c.Input, c.Checks = in, checks
			return &c
		}
	case *RowTriggers:
		in := input(x.Input)
		checks, ok := mapChecks(x.Checks, f)
		if ok || in != x.Input {
			c := *x
			c.Input, c.Checks = in, checks
			return &c
		}
	default:
		return mapInputs(n, input)
	}
	return n
}

func mapVirtualScan(x *VirtualScan, f func(Scalar) Scalar) Node {
	changed := false
	constraints := make([]VirtualConstraint, len(x.Constraints))
	for i, k := range x.Constraints {
		list, ok := MapList(k.Values, f)
		constraints[i] = VirtualConstraint{Column: k.Column, Values: list, Array: k.Array}
		changed = changed || ok
	}
	filter, ok := MapList(x.Filter, f)
	if ok || changed {
		c := *x
		c.Constraints, c.Filter = constraints, filter
		return &c
	}
	return x
}

func mapValues(x *Values, f func(Scalar) Scalar) Node {
	var rows [][]Scalar
	for i, r := range x.Rows {
		if list, ok := MapList(r, f); ok {
			if rows == nil {
				rows = slices.Clone(x.Rows)
			}
			rows[i] = list
		}
	}
	if rows != nil {
		c := *x
		c.Rows = rows
		return &c
	}
	return x
}

func mapJoinGroup(x *JoinGroup, input func(Node) Node, f func(Scalar) Scalar) Node {
	inputs := make([]Node, len(x.Members))
	for i, in := range x.Members {
		inputs[i] = input(in)
	}
	if on, ok := MapList(x.On, f); ok || !slices.Equal(inputs, x.Members) {
		c := *x
		c.Members, c.On = inputs, on
		return &c
	}
	return x
}

func mapAggregate(x *Aggregate, input func(Node) Node, f func(Scalar) Scalar) Node {
	in := input(x.Input)
	changed := false
	items := make([]AggregateItem, len(x.Aggregates))
	for i, a := range x.Aggregates {
		list, ok := MapList(a.Direct, f)
		items[i] = a
		items[i].Direct = list
		changed = changed || ok
	}
	if changed || in != x.Input {
		c := *x
		c.Input, c.Aggregates = in, items
		return &c
	}
	return x
}

func mapWindow(x *Window, input func(Node) Node, f func(Scalar) Scalar) Node {
	in := input(x.Input)
	changed := false
	items := make([]WindowItem, len(x.Functions))
	for i, w := range x.Functions {
		items[i] = w
		items[i].Frame.Start.Offset = mapOptional(w.Frame.Start.Offset, f)
		items[i].Frame.End.Offset = mapOptional(w.Frame.End.Offset, f)
		changed = changed || items[i].Frame != w.Frame
	}
	if changed || in != x.Input {
		c := *x
		c.Input, c.Functions = in, items
		return &c
	}
	return x
}

// mapInputs is MapNode for nodes without expressions.
func mapInputs(n Node, input func(Node) Node) Node {
	switch x := n.(type) {
	case *DistinctRows:
		if in := input(x.Input); in != x.Input {
			c := *x
			c.Input = in
			return &c
		}
	case *Sort:
		if in := input(x.Input); in != x.Input {
			c := *x
			c.Input = in
			return &c
		}
	case *SetOperation:
		if l, r := input(x.Left), input(x.Right); l != x.Left || r != x.Right {
			c := *x
			c.Left, c.Right = l, r
			return &c
		}
	case *RecursiveUnion:
		if l, r := input(x.Initial), input(x.Step); l != x.Initial || r != x.Step {
			c := *x
			c.Initial, c.Step = l, r
			return &c
		}
	case *BidirectionalSearch:
		if l, r := input(x.Forward), input(x.Backward); l != x.Forward || r != x.Backward {
			c := *x
			c.Forward, c.Backward = l, r
			return &c
		}
	case *With:
		tables := slices.Clone(x.CTEs)
		for i := range tables {
			tables[i].Query = input(tables[i].Query)
		}
		if in := input(x.Input); in != x.Input || !slices.Equal(tables, x.CTEs) {
			c := *x
			c.CTEs, c.Input = tables, in
			return &c
		}
	case *StatementTriggers:
		if in := input(x.Input); in != x.Input {
			c := *x
			c.Input = in
			return &c
		}
	case *Delete:
		if in := input(x.Input); in != x.Input {
			c := *x
			c.Input = in
			return &c
		}
	}
	return n
}

func mapChecks(checks []Check, f func(Scalar) Scalar) ([]Check, bool) {
	if len(checks) == 0 {
		return nil, false
	}
	changed := false
	out := make([]Check, len(checks))
	for i, k := range checks {
		out[i] = k
		out[i].Expr = f(k.Expr)
		changed = changed || out[i].Expr != k.Expr
	}
	if !changed {
		return checks, false
	}
	return out, true
}

func mapInsert(x *Insert, input func(Node) Node, f func(Scalar) Scalar) Node {
	in := input(x.Input)
	checks, changed := mapChecks(x.Checks, f)
	conflict := x.OnConflict
	if conflict != nil {
		c := *conflict
		var ok bool
		c.Visible, ok = mapChecks(conflict.Visible, f)
		for _, values := range []*[]ColumnValue{&c.Set, &c.Generated} {
			*values = slices.Clone(*values)
			for i, v := range *values {
				(*values)[i].Value = f(v.Value)
				ok = ok || (*values)[i].Value != v.Value
			}
		}
		c.Shared = slices.Clone(c.Shared)
		for i, item := range c.Shared {
			c.Shared[i].Value = f(item.Value)
			ok = ok || c.Shared[i].Value != item.Value
		}
		if conflict.Where != nil {
			c.Where = f(conflict.Where)
			ok = ok || c.Where != conflict.Where
		}
		if ok {
			conflict = &c
		}
	}
	if changed || in != x.Input || conflict != x.OnConflict {
		c := *x
		c.Input, c.Checks, c.OnConflict = in, checks, conflict
		return &c
	}
	return x
}

// producedHere adds the columns that n itself introduces to set, including those that are visible only to its own
// expressions.
func producedHere(n Node, set *ColumnSet) {
	switch x := n.(type) {
	case *Filter, *Join, *DistinctRows, *Sort, *Limit, *Update, *Delete, *With, *StatementTriggers:
	case *LockRows:
		set.AddAll(x.RecheckedColumns())
	case *LookupJoin:
		set.AddAll(TableColumnIDs(x.Columns))
	case *RowTriggers:
		set.AddAll(TableColumnIDs(x.Result))
	case *Insert:
		if x.OnConflict != nil {
			set.AddAll(x.OnConflict.columns())
		}
	default:
		set.AddAll(n.Output())
	}
}

// FreeColumns returns the columns that a tree refers to but does not produce: its references to outer queries.
func FreeColumns(n Node) ColumnSet {
	var used, produced ColumnSet
	collectColumns(n, &used, &produced)
	used.Subtract(produced)
	return used
}

func collectColumns(n Node, used, produced *ColumnSet) {
	VisitNodeScalars(n, func(s Scalar) { AddColumns(used, s) })
	producedHere(n, produced)
	for _, in := range n.Inputs() {
		collectColumns(in, used, produced)
	}
}

// AddProducedColumns adds all columns that the nodes of a tree introduce to set.
func AddProducedColumns(n Node, set *ColumnSet) {
	producedHere(n, set)
	for _, in := range n.Inputs() {
		AddProducedColumns(in, set)
	}
}
