package plan

// VisitChildren calls visit for the direct operands of s. It does not enter the query of a Subquery.
func VisitChildren(s Scalar, visit func(Scalar)) {
	each := func(list []Scalar) {
		for _, x := range list {
			visit(x)
		}
	}
	maybe := func(x Scalar) {
		if x != nil {
			visit(x)
		}
	}
	switch e := s.(type) {
	case *Call:
		each(e.Arguments)
	case *Cast:
		visit(e.Input)
	case *And:
		each(e.Arguments)
	case *Or:
		each(e.Arguments)
	case *Not:
		visit(e.Argument)
	case *IsNull:
		visit(e.Argument)
	case *IsTruth:
		visit(e.Argument)
	case *Distinct:
		visit(e.Left)
		visit(e.Right)
	case *NullIf:
		visit(e.Left)
		visit(e.Right)
	case *Case:
		for _, w := range e.Whens {
			visit(w.Condition)
			visit(w.Result)
		}
		maybe(e.Else)
	case *Let:
		visit(e.Value)
		visit(e.Body)
	case *Coalesce:
		each(e.Arguments)
	case *Extremum:
		each(e.Arguments)
	case *InList:
		visit(e.Left)
		each(e.Items)
	case *AnyAll:
		visit(e.Left)
		visit(e.Array)
	case *ArrayOf:
		each(e.Elements)
	case *RowOf:
		each(e.Fields)
	case *Field:
		visit(e.Row)
	case *Subscript:
		visit(e.Array)
		for _, i := range e.Indexes {
			maybe(i.Low)
			maybe(i.High)
		}
	case *DomainValue:
		visit(e.Input)
	case *Subquery:
		each(e.Left)
		maybe(e.Comparison)
	}
}

// Walk calls visit for s and then for each expression in it, from left to right, except in the queries of subqueries.
func Walk(s Scalar, visit func(Scalar)) {
	visit(s)
	VisitChildren(s, func(x Scalar) { Walk(x, visit) })
}

// MapScalar rebuilds s top-down, including its subqueries. If f returns non-nil for an expression, the result replaces
// that expression and is not traversed. Unchanged subtrees are shared with s.
func MapScalar(s Scalar, f func(Scalar) Scalar) Scalar {
	if s == nil {
		return nil
	}
	if r := f(s); r != nil {
		return r
	}
	return MapChildren(s, func(x Scalar) Scalar { return MapScalar(x, f) }, func(n Node) Node {
		return mapNodeScalars(n, func(x Scalar) Scalar { return MapScalar(x, f) })
	})
}

// mapOptional applies f to s unless s is nil.
func mapOptional(s Scalar, f func(Scalar) Scalar) Scalar {
	if s == nil {
		return nil
	}
	return f(s)
}

// MapList applies f to each expression, and reports whether any changed. If none did, it returns list itself.
func MapList(list []Scalar, f func(Scalar) Scalar) ([]Scalar, bool) {
	var changed []Scalar
	for i, x := range list {
		y := f(x)
		if y != x && changed == nil {
			changed = append(make([]Scalar, 0, len(list)), list[:i]...)
		}
		if changed != nil {
			changed = append(changed, y)
		}
	}
	if changed == nil {
		return list, false
	}
	return changed, true
}

// MapChildren rebuilds s with f applied to its direct operands, and query applied to the query of a Subquery. It
// returns s itself if nothing changes.
func MapChildren(s Scalar, f func(Scalar) Scalar, query func(Node) Node) Scalar {
	switch e := s.(type) {
	case *Call:
		if list, ok := MapList(e.Arguments, f); ok {
			c := *e
			c.Arguments = list
			return &c
		}
	case *Cast:
		if x := f(e.Input); x != e.Input {
			c := *e
			c.Input = x
			return &c
		}
	case *And:
		if list, ok := MapList(e.Arguments, f); ok {
			return &And{Arguments: list}
		}
	case *Or:
		if list, ok := MapList(e.Arguments, f); ok {
			return &Or{Arguments: list}
		}
	case *Not:
		if x := f(e.Argument); x != e.Argument {
			return &Not{Argument: x}
		}
	case *IsNull:
		if x := f(e.Argument); x != e.Argument {
			return &IsNull{Argument: x, Negated: e.Negated}
		}
	case *IsTruth:
		if x := f(e.Argument); x != e.Argument {
			return &IsTruth{Argument: x, Value: e.Value, Negated: e.Negated}
		}
	case *Distinct:
		if l, r := f(e.Left), f(e.Right); l != e.Left || r != e.Right {
			return &Distinct{Left: l, Right: r, Equal: e.Equal, Negated: e.Negated}
		}
	case *NullIf:
		if l, r := f(e.Left), f(e.Right); l != e.Left || r != e.Right {
			return &NullIf{Left: l, Right: r, Equal: e.Equal}
		}
	case *Case:
		return mapCase(e, f)
	case *Let:
		if value, body := f(e.Value), f(e.Body); value != e.Value || body != e.Body {
			return &Let{ID: e.ID, Value: value, Body: body}
		}
	case *Coalesce:
		if list, ok := MapList(e.Arguments, f); ok {
			return &Coalesce{Arguments: list, T: e.T}
		}
	case *Extremum:
		if list, ok := MapList(e.Arguments, f); ok {
			return &Extremum{Arguments: list, Least: e.Least, T: e.T}
		}
	case *InList:
		l := f(e.Left)
		list, ok := MapList(e.Items, f)
		if ok || l != e.Left {
			return &InList{Left: l, Items: list, Equal: e.Equal, Negated: e.Negated}
		}
	case *AnyAll:
		if l, a := f(e.Left), f(e.Array); l != e.Left || a != e.Array {
			c := *e
			c.Left, c.Array = l, a
			return &c
		}
	case *ArrayOf:
		if list, ok := MapList(e.Elements, f); ok {
			c := *e
			c.Elements = list
			return &c
		}
	case *RowOf:
		if list, ok := MapList(e.Fields, f); ok {
			return &RowOf{Fields: list, T: e.T, WholeRowOf: e.WholeRowOf, Star: e.Star, Folded: e.Folded}
		}
	case *Field:
		if x := f(e.Row); x != e.Row {
			return &Field{Row: x, Index: e.Index, T: e.T}
		}
	case *Subscript:
		return mapSubscript(e, f)
	case *DomainValue:
		if x := f(e.Input); x != e.Input {
			c := *e
			c.Input = x
			return &c
		}
	case *Subquery:
		return mapSubquery(e, f, query)
	}
	return s
}

func mapCase(e *Case, f func(Scalar) Scalar) Scalar {
	changed := false
	whens := make([]When, len(e.Whens))
	for i, w := range e.Whens {
		whens[i] = When{Condition: f(w.Condition), Result: f(w.Result)}
		changed = changed || whens[i] != w
	}
	last := mapOptional(e.Else, f)
	if changed || last != e.Else {
		return &Case{Whens: whens, Else: last, T: e.T}
	}
	return e
}

func mapSubscript(e *Subscript, f func(Scalar) Scalar) Scalar {
	a, changed := f(e.Array), false
	indexes := make([]SubscriptIndex, len(e.Indexes))
	for i, x := range e.Indexes {
		indexes[i] = SubscriptIndex{Low: mapOptional(x.Low, f), High: mapOptional(x.High, f)}
		changed = changed || indexes[i] != x
	}
	if changed || a != e.Array {
		return &Subscript{Array: a, Indexes: indexes, Slice: e.Slice, T: e.T}
	}
	return e
}

func mapSubquery(e *Subquery, f func(Scalar) Scalar, query func(Node) Node) Scalar {
	left, ok := MapList(e.Left, f)
	comparison := mapOptional(e.Comparison, f)
	q := query(e.Query)
	if ok || comparison != e.Comparison || q != e.Query {
		c := *e
		c.Left, c.Comparison, c.Query = left, comparison, q
		c.Outer = OuterColumns(q, comparison, e.Placeholders)
		return &c
	}
	return e
}

// OuterColumns returns the columns of outer queries that a subquery refers to, for Subquery.Outer.
func OuterColumns(query Node, comparison Scalar, placeholders []ColumnID) []ColumnID {
	used := FreeColumns(query)
	if comparison != nil {
		var c ColumnSet
		AddColumns(&c, comparison)
		c.Subtract(ColumnSetOf(query.Output()...))
		c.Subtract(ColumnSetOf(placeholders...))
		used.Union(c)
	}
	return used.IDs()
}

// AddColumns adds to the given set all columns that the expression s refers to.
func AddColumns(set *ColumnSet, s Scalar) {
	switch e := s.(type) {
	case nil:
	case *Variable:
		set.Add(e.ID)
	case *Let:
		AddColumns(set, e.Body)
		set.Remove(e.ID)
		AddColumns(set, e.Value)
	case *Subquery:
		for _, x := range e.Left {
			AddColumns(set, x)
		}
		set.AddAll(e.Outer)
	default:
		VisitChildren(s, func(x Scalar) { AddColumns(set, x) })
	}
}

// ColumnIDsOf returns the columns that an expression refers to, each once.
func ColumnIDsOf(s Scalar) []ColumnID {
	set := ColumnsOf(s)
	return set.IDs()
}

// ColumnsOf returns the set of columns that the expressions refer to.
func ColumnsOf(list ...Scalar) ColumnSet {
	var set ColumnSet
	for _, s := range list {
		AddColumns(&set, s)
	}
	return set
}

// AnyScalar reports whether f is true for s or any expression within it, including those in subqueries.
func AnyScalar(s Scalar, f func(Scalar) bool) bool {
	if s == nil {
		return false
	}
	if f(s) {
		return true
	}
	found := false
	VisitChildren(s, func(x Scalar) { found = found || AnyScalar(x, f) })
	if q, ok := s.(*Subquery); ok && !found {
		found = AnyNodeScalar(q.Query, func(x Scalar) bool { return AnyScalar(x, f) })
	}
	return found
}

// AnyNodeScalar reports whether f is true for a top-level expression of any node in a tree.
func AnyNodeScalar(n Node, f func(Scalar) bool) bool {
	found := false
	VisitNodeScalars(n, func(x Scalar) { found = found || f(x) })
	for _, in := range n.Inputs() {
		found = found || AnyNodeScalar(in, f)
	}
	return found
}

// Substitute returns s with each column in values replaced by its expression.
func Substitute(s Scalar, values map[ColumnID]Scalar) Scalar {
	return MapScalar(s, func(x Scalar) Scalar {
		if v, ok := x.(*Variable); ok {
			if r := values[v.ID]; r != nil {
				return r
			}
		}
		return nil
	})
}
