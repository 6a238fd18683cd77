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

// closeEqualities computes the transitive closure of the equality conditions:
//
//	a = b, b = constant   adds a = constant, and moves the now redundant a = b to implied
//	a = b, b = c          adds a = c, so that a and c can be joined first
//
// It records in o.closedClass the equalities of each class that ends up with one for every pair of its columns.
func (o *optimizer) closeEqualities(all []plan.Scalar) (closed, implied []plan.Scalar) {
	var classes equalColumns
	var pairs []*plan.Equality
	parsed := make([]*plan.Equality, len(all)) // nil for the other conditions
	for i, c := range all {
		delete(o.closedClass, c)
		parsed[i] = plan.ParseEquality(c)
		if e := parsed[i]; e != nil && e.Right != nil && e.Left.ID != e.Right.ID {
			classes.unite(e.Left.ID, e.Right.ID)
			pairs = append(pairs, e)
		}
	}
	if len(pairs) == 0 || !o.Apply(plan.CloseEqualities) {
		return all, nil
	}
	constants := map[plan.ColumnID]*plan.Equality{} // indexed by class
	fixed := plan.ColumnSet{}
	for _, e := range parsed {
		if e != nil && e.Right == nil {
			if class := classes.find(e.Left.ID); constants[class] == nil {
				constants[class] = e
			}
			if k := constants[classes.find(e.Left.ID)]; plan.EqualScalars(k.Call.Arguments[1], e.Call.Arguments[1]) {
				fixed.Add(e.Left.ID)
			}
		}
	}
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
		k := constants[class]
		if k == nil && len(list) <= maxClass {
			o.closedClasses++
			numbers[class] = o.closedClasses
		}
		for i, a := range list {
			id := plan.StripTextCast(a).(*plan.Variable).ID
			if k != nil && !fixed.Has(id) && a.Type().OID == k.Call.Arguments[0].Type().OID {
				fixed.Add(id)
				closed = append(closed, &plan.Call{
					Function: k.Call.Function, Arguments: []plan.Scalar{a, k.Call.Arguments[1]}, Operator: "=",
				})
			}
			for _, b := range list[i+1:] {
				other := plan.StripTextCast(b).(*plan.Variable).ID
				if numbers[class] != 0 && !joined[[2]plan.ColumnID{min(id, other), max(id, other)}] {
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
	var given []plan.Scalar
	for i, c := range all {
		if e := parsed[i]; e != nil && e.Right != nil && fixed.Has(e.Left.ID) && fixed.Has(e.Right.ID) {
			implied = append(implied, c)
		} else {
			given = append(given, c)
		}
	}
	closed = append(given, closed...)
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
