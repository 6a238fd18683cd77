package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/incremental"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// The sources of an incremental view form a tree, whose edges are joins. All writers must derive the same tree, so it
// depends only on the query and on the primary keys, which cannot change while the view has writers.

// viewJoin is an edge of the tree. If it has no conditions, every row of one source may join every row of the other.
type viewJoin struct {
	sources    [2]int
	conditions []plan.Scalar
	// keys has the operands of the conditions for each of the sources.
	keys [2][]plan.Scalar
}

// ViewJoinKeys binds the query for the keys that a writer must lock in one join of an incremental view, when it has
// changed rows of a source. These are the keys of the rows that lead from the changed rows to that join. A view has one
// join less than it has sources.
func (b Binder) ViewJoinKeys(view *catalog.Table, source, join int) (plan.Logical, incremental.JoinLock, error) {
	v, err := b.b.bindIncremental(view, b.b.c.Resolver, source)
	if err != nil {
		return plan.Logical{}, incremental.JoinLock{}, err
	}
	tree := v.joinTree()
	path := pathToJoin(tree, source, -1, join)
	node, at := v.sources[source], source
	for _, i := range path[:len(path)-1] {
		at = tree[i].other(at)
		node = plan.NewJoin(plan.Inner, node, v.sources[at], tree[i].conditions)
	}
	j := &tree[join]
	p, projector := &plan.Plan{}, b.b.NewProjector(node)
	for _, key := range j.keys[slices.Index(j.sources[:], at)] {
		p.Columns = append(p.Columns, plan.ResultColumn{ID: projector.Column(key), Type: key.Type()})
	}
	lock := incremental.JoinLock{Source: source, Join: join, Distance: len(path) - 1}
	lock.Exclusive = at == v.exclusiveSide(j)
	logical, err := b.b.logicalPlan(p, projector.Finish())
	return logical, lock, err
}

func (j *viewJoin) other(source int) int { return j.sources[0] + j.sources[1] - source }

// pathToJoin returns the joins that lead from a source to the join target, including that. It does not go back through
// the join from, and returns nil if there is no other way.
func pathToJoin(tree []viewJoin, source, from, target int) []int {
	for i := range tree {
		if i == from || !slices.Contains(tree[i].sources[:], source) {
			continue
		}
		if i == target {
			return []int{i}
		}
		if rest := pathToJoin(tree, tree[i].other(source), i, target); rest != nil {
			return append([]int{i}, rest...)
		}
	}
	return nil
}

// joinTree returns a spanning tree of the sources that has as many joins with conditions as possible.
func (v *incrementalQuery) joinTree() (tree []viewJoin) {
	root := v.node
	if v.aggregation != nil {
		root = *v.aggregation // HAVING does not limit what the view stores.
	}
	conditions := conditionsBelow(root)
	component := make([]int, len(v.scans))
	for i := range component {
		component[i] = i
	}
	for _, needsKeys := range []bool{true, false} {
		for second := range v.scans {
			for first := range second {
				kept, merged := component[first], component[second]
				j := v.joinOf(first, second, conditions)
				if kept == merged || (needsKeys && j.conditions == nil) {
					continue
				}
				tree = append(tree, j)
				for i := range component {
					if component[i] == merged {
						component[i] = kept
					}
				}
			}
		}
	}
	return tree
}

func conditionsBelow(n plan.Node) (conditions []plan.Scalar) {
	for _, input := range n.Inputs() {
		conditions = append(conditions, conditionsBelow(input)...)
	}
	switch n := n.(type) {
	case *plan.Filter:
		return plan.Conjuncts(plan.Conjunction(n.Conditions), conditions)
	case *plan.Join:
		return append(conditions, n.On...)
	}
	return conditions
}

// joinOf returns the join of two sources by those conditions that equate a column of each, and whose operands have the
// same key encoding if they are equal. It omits expressions, which might fail for a row that the query rejects first.
func (v *incrementalQuery) joinOf(first, second int, conditions []plan.Scalar) viewJoin {
	j := viewJoin{sources: [2]int{first, second}}
	for _, c := range conditions {
		call, ok := c.(*plan.Call)
		if !ok || !plan.IsEquivalence(call.Function) {
			continue
		}
		a, b := call.Arguments[0], call.Arguments[1]
		if v.columnOf(first, a) == 0 {
			a, b = b, a
		}
		s, t := a.Type(), b.Type()
		alike := (plan.IsInteger(s) && plan.IsInteger(t)) || plan.SameTextOrder(s, t) ||
			(s.OID == t.OID && s.CollatesLike(t) && rowenc.CanBeKey(s) == nil)
		if alike && v.columnOf(first, a) != 0 && v.columnOf(second, b) != 0 {
			j.conditions, j.keys[0], j.keys[1] = append(j.conditions, c), append(j.keys[0], a), append(j.keys[1], b)
		}
	}
	return j
}

// columnOf returns the column of a source that an operand consists of, apart from casts that cannot fail, or 0.
func (v *incrementalQuery) columnOf(source int, operand plan.Scalar) catalog.ColumnID {
	switch s := operand.(type) {
	case *plan.Cast:
		from, to := s.Input.Type(), s.Type() // A stored query spells out its implicit casts.
		widens := to.OID == types.Int8OID || to.OID == types.NumericOID || to.OID == types.Float8OID
		cannotFail := (plan.IsText(from) && plan.IsText(to)) || (plan.IsInteger(from) && widens)
		if to.Typmod == -1 && cannotFail {
			return v.columnOf(source, s.Input)
		}
	case *plan.Variable:
		for _, c := range v.scans[source].Columns {
			if c.ID == s.ID {
				return c.Column
			}
		}
	}
	return 0
}

// exclusiveSide returns the source whose writers lock the keys of a join exclusively. That costs nothing if the keys
// include its primary key, because writers of one row exclude each other anyway.
func (v *incrementalQuery) exclusiveSide(j *viewJoin) int {
	first := j.sources[0]
	for _, c := range v.scans[first].Table.Primary.Columns {
		if !slices.ContainsFunc(j.keys[0], func(key plan.Scalar) bool { return v.columnOf(first, key) == c.Column }) {
			return j.sources[1]
		}
	}
	return first
}
