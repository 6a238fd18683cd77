package opt

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/hint"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// This file describes plans in the terms of hints. The search, the check of the final plan and its outline all use this
// description, so they cannot disagree about what a hint means.

// leafSet is a set of plan.RelationID values.
type leafSet = plan.ColumnSet

func leafOf(id plan.RelationID) (s leafSet) {
	if id != 0 {
		s.Add(plan.ColumnID(id))
	}
	return s
}

func unionOf(sets ...leafSet) (all leafSet) {
	for _, s := range sets {
		all.Union(s)
	}
	return all
}

func sameLeaves(a, b leafSet) bool { return a.SubsetOf(b) && b.SubsetOf(a) }

// shape is the tree of joins of which a node's rows consist. Other operators are transparent, except that a set
// operation is a leaf. So are joins that hints cannot name, such as that of two indexes of one table.
type shape struct {
	leaves leafSet
	// join is nil for a leaf. Otherwise it is the node that joins outer and inner by a method.
	join         plan.Node
	outer, inner *shape
	method       hint.Method
}

var joinMethods = [...]hint.Method{plan.Hash: hint.HashJoin, plan.Merge: hint.MergeJoin, plan.NestedLoop: hint.NestLoop}

// shapeOf returns the shape of a normalized or physical tree.
func (o *optimizer) shapeOf(n plan.Node) *shape {
	s := o.shapes[n]
	if s == nil {
		o.Poll()
		s = o.newShape(n)
		if o.shapes == nil {
			o.shapes = map[plan.Node]*shape{}
		}
		o.shapes[n] = s
	}
	return s
}

func (o *optimizer) newShape(n plan.Node) *shape {
	switch x := n.(type) {
	case *plan.Join:
		return joinedShape(n, o.shapeOf(x.Left), o.shapeOf(x.Right), joinMethods[x.Method])
	case *plan.JoinGroup:
		s := &shape{}
		for _, member := range x.Members {
			s.leaves.Union(o.shapeOf(member).leaves)
		}
		return s
	case *plan.LookupJoin:
		return joinedShape(n, o.shapeOf(x.Input), &shape{leaves: leafOf(x.Relation)}, hint.NestLoop)
	case *plan.IndexJoin:
		if lookup, ok := x.Input.(*plan.LookupJoin); ok {
			return o.shapeOf(lookup)
		}
	case *plan.Hedge:
		return o.shapeOf(x.Input)
	case *plan.With:
		if len(x.CTEs) == 1 && x.CTEs[0].OuterRows {
			return joinedShape(n, o.shapeOf(x.CTEs[0].Query), o.shapeOf(x.Input), hint.ReducedJoin)
		}
		return o.shapeOf(x.Input)
	}
	origin, inputs := plan.OriginOf(n), n.Inputs()
	switch {
	case origin != nil:
		return &shape{leaves: leafOf(origin.Relation)}
	case len(inputs) == 1:
		return o.shapeOf(inputs[0])
	}
	return &shape{}
}

func joinedShape(n plan.Node, outer, inner *shape, method hint.Method) *shape {
	switch {
	case outer.leaves.Empty():
		return inner
	case inner.leaves.Empty() || inner.leaves.Intersects(outer.leaves):
		return outer
	}
	return &shape{leaves: unionOf(outer.leaves, inner.leaves), join: n, outer: outer, inner: inner, method: method}
}

// step is what the root of a physical tree contributes to its description.
type step struct {
	accesses []plan.Access
	join     *shape // nil unless the root is a join that hints can name
	below    []plan.Node
}

func (o *optimizer) stepOf(n plan.Node) (s step) {
	switch x := n.(type) {
	case *plan.Scan:
		return step{accesses: []plan.Access{scanAccess(x)}}
	case *plan.Append:
		return step{accesses: x.Accesses}
	case *plan.Hedge:
		return step{below: []plan.Node{x.Input}}
	case *plan.IndexJoin:
		return o.fetchStep(x)
	case *plan.LookupJoin:
		s.accesses = []plan.Access{indexAccess(x.Origin, x.Table, x.Index)}
	case *plan.Join, *plan.With:
	default:
		return step{below: n.Inputs()}
	}
	s.below = n.Inputs()
	if o.shapeOf(n).join == n {
		s.join = o.shapeOf(n)
	}
	return s
}

func (o *optimizer) fetchStep(n *plan.IndexJoin) step {
	switch n.Input.(type) {
	case *plan.Scan, *plan.LookupJoin:
		s := o.stepOf(n.Input)
		scan, isScan := n.Input.(*plan.Scan)
		a := &s.accesses[0]
		a.Method, a.Also = hint.IndexScan, 0
		a.Aimless = isScan && scan.Spans == nil && !scan.ForOrder && scan.Index.Predicate == 0
		return s
	}
	combined := plan.Access{Origin: n.Origin, Table: n.Table, Method: hint.BitmapScan}
	for _, a := range o.accessesIn(n.Input) {
		combined.Indexes = append(combined.Indexes, a.Indexes...)
	}
	return step{accesses: []plan.Access{combined}}
}

// accessesIn returns the accesses of a physical tree, without those of its subqueries.
func (o *optimizer) accessesIn(n plan.Node) []plan.Access {
	s := o.stepOf(n)
	for _, in := range s.below {
		s.accesses = append(s.accesses, o.accessesIn(in)...)
	}
	return s.accesses
}

// indexAccess describes reading an index that has all needed columns.
func indexAccess(origin plan.Origin, t *catalog.Table, ix *catalog.Index) plan.Access {
	a := plan.Access{
		Origin: origin, Table: t, Method: hint.IndexOnlyScan, Also: hint.IndexScan | hint.IndexOnlyScan,
		Indexes: []*catalog.Index{ix},
	}
	if ix.Encoding == catalog.PrimaryEncoding {
		a.Method = hint.IndexScan
	}
	return a
}

func scanAccess(n *plan.Scan) plan.Access {
	a := indexAccess(n.Origin, n.Table, n.Index)
	switch {
	case n.Search != nil:
		a.Method, a.Also, a.Indexes = hint.BitmapScan, hint.IndexScan, searchedIndexes(n.Search)
	case n.Nearest != nil:
		a.Also, a.Indexes[0] = 0, n.Nearest.Index
	case n.Index == &n.Table.Primary && n.Spans == nil && !n.Reverse:
		a.Method, a.Whole = hint.SeqScan, true
		if !n.ForOrder {
			a.Also = 0
		}
	default:
		a.Whole = n.Spans == nil && n.Index != &n.Table.Primary
	}
	return a
}

func searchedIndexes(s *plan.Search) (list []*catalog.Index) {
	if s.Parts == nil {
		return []*catalog.Index{s.Index}
	}
	for _, part := range s.Parts {
		list = append(list, searchedIndexes(part)...)
	}
	return list
}

// description lists the choices in a whole plan, including its subqueries.
type description struct {
	accesses []plan.Access
	// joins has each join before those in its inputs.
	joins []*shape
	// hedged has the relations of each LIMIT that has a fallback.
	hedged     []leafSet
	subqueries map[plan.Node]bool
}

func (o *optimizer) describe(n plan.Node, d *description) {
	o.Poll()
	s := o.stepOf(n)
	d.accesses = append(d.accesses, s.accesses...)
	if s.join != nil {
		d.joins = append(d.joins, s.join)
	}
	switch x := n.(type) {
	case *plan.Hedge:
		if x.Required == nil {
			d.hedged = append(d.hedged, o.shapeOf(n).leaves)
		}
	case *plan.IndexJoin:
		o.describeSubqueries(x.Input, d)
	case *plan.LockRows: // Its subqueries are copies for rechecks, which only some isolation levels have.
		o.describe(x.Input, d)
		return
	}
	o.describeSubqueries(n, d)
	for _, in := range s.below {
		o.describe(in, d)
	}
}

func (o *optimizer) describeSubqueries(n plan.Node, d *description) {
	if o.planned == nil {
		return
	}
	if d.subqueries == nil {
		d.subqueries = map[plan.Node]bool{}
	}
	var visit func(plan.Scalar)
	visit = func(s plan.Scalar) {
		o.Poll()
		if q, ok := s.(*plan.Subquery); ok && !d.subqueries[q.Query] {
			d.subqueries[q.Query] = true
			o.describe(q.Query, d)
		}
		plan.VisitChildren(s, visit)
	}
	plan.VisitNodeScalars(n, visit)
}
