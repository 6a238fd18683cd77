package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// equalColumns is a union-find structure of the equivalence classes of columns that inner joins equate. In the zero
// value, each column is in a class by itself.
type equalColumns struct{ parent []plan.ColumnID }

// find returns the representative of the class of id.
func (e *equalColumns) find(id plan.ColumnID) plan.ColumnID {
	for int(id) < len(e.parent) && e.parent[id] != id {
		id = e.parent[id]
	}
	return id
}

func (e *equalColumns) same(a, b plan.ColumnID) bool { return a == b || e.find(a) == e.find(b) }

// unite merges the classes of two columns.
func (e *equalColumns) unite(a, b plan.ColumnID) {
	for id := plan.ColumnID(len(e.parent)); id <= max(a, b); id++ {
		e.parent = append(e.parent, id)
	}
	a, b = e.find(a), e.find(b)
	e.parent[max(a, b)] = min(a, b)
}

// maxClass is the size of the largest equivalence class for which an equality is generated for every pair of columns.
const maxClass = 16

// parseEqualities returns the equalities of two different columns among some conditions, the classes that they form,
// and the equalities of a column and a constant.
func parseEqualities(all []plan.Scalar) (pairs []*plan.Equality, classes equalColumns, constants []*plan.Equality) {
	for _, c := range all {
		switch e := plan.ParseEquality(c); {
		case e == nil:
		case e.Right == nil:
			constants = append(constants, e)
		case e.Left.ID != e.Right.ID:
			classes.unite(e.Left.ID, e.Right.ID)
			pairs = append(pairs, e)
		}
	}
	return pairs, classes, constants
}

// carryConstants rewrites conditions for rows that satisfy some equalities with constants. Given b = $1, it adds a = $1
// for a = b if mayFix accepts the column a, and moves the now redundant a = b to implied.
func (o *optimizer) carryConstants(
	all []plan.Scalar, constants []*plan.Equality, mayFix func(plan.ColumnID) bool,
) (kept, implied []plan.Scalar) {
	pairs, classes, _ := parseEqualities(all)
	if len(pairs) == 0 || len(constants) == 0 || !o.Apply(plan.CloseEqualities) {
		return all, nil
	}
	first := map[plan.ColumnID]*plan.Call{} // indexed by class
	var fixed plan.ColumnSet
	for _, e := range constants {
		class := classes.find(e.Left.ID)
		if first[class] == nil {
			first[class] = e.Call
		}
		if plan.EqualScalars(first[class].Arguments[1], e.Call.Arguments[1]) {
			fixed.Add(e.Left.ID)
		}
	}
	var derived []plan.Scalar
	for _, e := range pairs {
		k := first[classes.find(e.Left.ID)]
		for i, v := range []*plan.Variable{e.Left, e.Right} {
			a := e.Call.Arguments[i]
			if k != nil && !fixed.Has(v.ID) && mayFix(v.ID) && a.Type().OID == k.Arguments[0].Type().OID {
				fixed.Add(v.ID)
				derived = append(derived,
					&plan.Call{Function: k.Function, Arguments: []plan.Scalar{a, k.Arguments[1]}, Operator: "="})
			}
		}
	}
	implied, kept = plan.Partition(all, func(c plan.Scalar) bool {
		e := plan.ParseEquality(c)
		return e != nil && e.Right != nil && fixed.Has(e.Left.ID) && fixed.Has(e.Right.ID)
	})
	return slices.Concat(kept, derived), implied
}

func anyColumn(plan.ColumnID) bool { return true }

// closeEqualities computes the transitive closure of the equality conditions:
//
//	a = b, b = constant   adds a = constant, and moves the now redundant a = b to implied
//	a = b, b = c          adds a = c, so that a and c can be joined first
//
// It records in o.closedClass the equalities of each class that ends up with one for every pair of its columns.
func (o *optimizer) closeEqualities(all []plan.Scalar) (closed, implied []plan.Scalar) {
	for _, c := range all {
		delete(o.closedClass, c)
	}
	closed = all
	pairs, classes, constants := parseEqualities(all)
	if len(pairs) > 0 && len(constants) > 0 {
		closed, implied = o.carryConstants(all, constants, anyColumn)
		pairs, classes, _ = parseEqualities(closed)
	}
	if len(pairs) == 0 || !o.Apply(plan.CloseEqualities) {
		return closed, implied
	}
	closed = slices.Clip(closed)
	members := map[plan.ColumnID][]plan.Scalar{} // For each class, its columns as operands of =, including any cast.
	var order []plan.ColumnID
	joined := map[[2]plan.ColumnID]bool{}
	for _, e := range pairs {
		class := classes.find(e.Left.ID)
		if members[class] == nil {
			order = append(order, class)
		}
		for i, v := range []*plan.Variable{e.Left, e.Right} {
			if !slices.ContainsFunc(members[class], func(s plan.Scalar) bool {
				return plan.StripTextCast(s).(*plan.Variable).ID == v.ID
			}) {
				members[class] = append(members[class], e.Call.Arguments[i])
			}
		}
		joined[[2]plan.ColumnID{min(e.Left.ID, e.Right.ID), max(e.Left.ID, e.Right.ID)}] = true
	}
	numbers := map[plan.ColumnID]int{} // for the classes that get all pairs
	for _, class := range order {
		list := members[class]
		if len(list) > maxClass {
			continue
		}
		o.closedClasses++
		numbers[class] = o.closedClasses
		for i, a := range list {
			id := plan.StripTextCast(a).(*plan.Variable).ID
			for _, b := range list[i+1:] {
				other := plan.StripTextCast(b).(*plan.Variable).ID
				if !joined[[2]plan.ColumnID{min(id, other), max(id, other)}] {
					closed = append(closed,
						&plan.Call{
							Function: pairs[slices.IndexFunc(pairs,
								func(e *plan.Equality) bool { return classes.same(e.Left.ID, id) })].Call.Function,
							Arguments: []plan.Scalar{a, b}, Operator: "=",
						})
				}
			}
		}
	}
	if o.closedClass == nil {
		o.closedClass = map[plan.Scalar]int{}
	}
	for _, c := range closed {
		if e := plan.ParseEquality(c); e != nil && e.Right != nil {
			o.closedClass[c] = numbers[classes.find(e.Left.ID)]
		}
	}
	return closed, implied
}

// equalAmong returns the classes of columns that are equal in all rows of the physical node n. It saves that work, and
// returns no classes, unless a join somewhere in the statement equates a required column with another of the keys.
func (o *optimizer) equalAmong(n plan.Node, provided, required []plan.OrderKey) (classes equalColumns) {
	for _, k := range required {
		joined := func(other plan.OrderKey) bool { return other.ID != k.ID && o.equals.same(other.ID, k.ID) }
		if slices.ContainsFunc(provided, joined) || slices.ContainsFunc(required, joined) {
			if o.Apply(plan.EqualOrders) {
				classes.addNode(n)
			}
			break
		}
	}
	return classes
}

// addNode adds the equalities that hold in all rows of the physical node n.
func (e *equalColumns) addNode(n plan.Node) {
	switch x := n.(type) {
	case *plan.Scan:
		e.addConditions(x.Filter)
		if len(x.Spans) == 1 {
			e.addKey(x.Index, x.Columns, x.Spans[0].Equal)
		}
	case *plan.Append:
		e.addConditions(x.Filter)
	case *plan.IndexJoin:
		e.addConditions(x.Filter)
		e.addNode(x.Input)
	case *plan.LookupJoin:
		if x.Kind == plan.Inner {
			e.addConditions(x.On)
			e.addKey(x.Index, x.Columns, x.Equal)
		}
		e.addNode(x.Input)
	case *plan.Join:
		if x.Kind == plan.Inner {
			for i, id := range x.EqualLeft {
				e.unite(id, x.EqualRight[i])
			}
			e.addConditions(x.On)
			e.addNode(x.Right)
		}
		if x.Kind != plan.Right && x.Kind != plan.Full {
			e.addNode(x.Left)
		}
	case *plan.Filter:
		e.addConditions(x.Conditions)
		e.addNode(x.Input)
	case *plan.Aggregate:
		if x.Ordered {
			e.addNode(x.Input)
		}
	case *plan.Project, *plan.Sort, *plan.Limit, *plan.DistinctRows, *plan.LockRows:
		e.addNode(n.Inputs()[0])
	}
}

func (e *equalColumns) addConditions(conditions []plan.Scalar) {
	for _, c := range conditions {
		if q := plan.ParseEquality(c); q != nil && q.Right != nil {
			e.unite(q.Left.ID, q.Right.ID)
		}
	}
}

// addKey adds the equalities of the leading key columns of an index with the values that are looked up in it.
func (e *equalColumns) addKey(ix *catalog.Index, columns []plan.TableColumn, values []plan.Scalar) {
	for i, value := range values {
		key := plan.FindColumn(columns, ix.Columns[i].Column)
		if id := comparedColumn(plan.StripTextCast(value)); id != 0 && key != 0 {
			e.unite(key, id)
		}
	}
}
