package opt

import (
	"cmp"
	"math"
	"regexp"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

const (
	// virtualRows is the assumed number of rows in a virtual table.
	virtualRows = 100.0
	// virtualScanCost is the cost of generating all rows of a virtual table that has lookup columns. It is that of a
	// large schema, because lookups that turn out to be needless cost little, and a plan must not depend on the
	// schema's size.
	virtualScanCost = 20_000.0
	// virtualSchemaCost is the cost of generating the rows for the objects of one schema.
	virtualSchemaCost = virtualScanCost / 10
)

// planVirtual plans the scan of a virtual table, and passes it the equality conditions on its lookup columns. joined
// holds further conditions that the caller checks, whose other columns are constant during a scan.
func (o *optimizer) planVirtual(x *plan.VirtualScan, rows float64, joined []plan.Scalar) *plan.VirtualScan {
	c := *x
	cost := virtualRows
	if len(x.Table.Virtual.Lookups) > 0 {
		cost = virtualScanCost
		if x.Table.Virtual.IsSmall {
			cost = virtualSchemaCost
		}
	}
	for _, condition := range slices.Concat(x.Filter, joined) {
		id, k := o.constrainVirtual(x, condition)
		at := slices.IndexFunc(x.Columns, func(column plan.TableColumn) bool { return column.ID == id })
		if at < 0 {
			continue
		}
		k.Column = x.Columns[at].Column
		switch {
		case slices.Contains(x.Table.Virtual.Lookups, k.Column):
			cost = math.Min(cost, lookupCost*float64(len(k.Values)))
		case k.Column == x.Table.Virtual.Schema:
			cost = math.Min(cost, virtualSchemaCost*float64(len(k.Values)))
		case k.Column != x.Table.Virtual.Kind:
			continue
		}
		c.Constraints = append(c.Constraints, k)
	}
	costed(&c, rows, cost, cost+1)
	return &c
}

// constrainVirtual returns the column that a condition restricts to a list of OIDs or names, or 0, and that list.
func (o *optimizer) constrainVirtual(
	scan *plan.VirtualScan, condition plan.Scalar,
) (plan.ColumnID, plan.VirtualConstraint) {
	own := plan.ColumnSetOf(plan.TableColumnIDs(scan.Columns)...)
	var column plan.Scalar
	var k plan.VirtualConstraint
	switch x := condition.(type) {
	case *plan.Or:
		return o.constrainVirtualOr(scan, x)
	case *plan.InList:
		if !x.Negated {
			column, k.Values = x.Left, x.Items
		}
	case *plan.AnyAll:
		if !x.All && x.Operator.IsEquality() && x.Array.Type().Elem != nil {
			column, k.Values, k.Array = x.Left, []plan.Scalar{x.Array}, true
		}
	case *plan.Call:
		if len(x.Arguments) != 2 || !x.Function.IsOperator() || x.Function.UserDefined {
			break
		}
		column, k.Values = x.Arguments[0], x.Arguments[1:]
		if !x.Function.IsEquality() {
			k.Values = onlyMatch(x.Function.Meaning, x.Arguments[1])
		} else if !plan.ColumnsOf(column).Intersects(own) {
			column, k.Values = x.Arguments[1], x.Arguments[:1]
		}
	}
	v := lookupColumn(column)
	if v == nil || !own.Has(v.ID) || len(k.Values) == 0 {
		return 0, k
	}
	for _, value := range k.Values {
		t := value.Type()
		if k.Array {
			t = t.Elem
		}
		if !o.usableValue(value, own) || plan.HasSubquery(value) || lookupClass(t) != lookupClass(v.T) {
			return 0, k
		}
	}
	return v.ID, k
}

// constrainVirtualOr is constrainVirtual for a disjunction whose branches all restrict one column.
func (o *optimizer) constrainVirtualOr(x *plan.VirtualScan, or *plan.Or) (plan.ColumnID, plan.VirtualConstraint) {
	var columns []plan.ColumnID
	values, branches := map[plan.ColumnID][]plan.Scalar{}, map[plan.ColumnID]int{}
	for i, branch := range or.Arguments {
		conditions := []plan.Scalar{branch}
		if and, ok := branch.(*plan.And); ok {
			conditions = and.Arguments
		}
		for _, condition := range conditions {
			if id, k := o.constrainVirtual(x, condition); looksUp(x, id) && !k.Array && branches[id] == i {
				columns, values[id], branches[id] = append(columns, id), append(values[id], k.Values...), i+1
			}
		}
	}
	for _, id := range columns {
		if branches[id] == len(or.Arguments) {
			return id, plan.VirtualConstraint{Values: values[id]}
		}
	}
	return 0, plan.VirtualConstraint{}
}

// looksUp reports whether a column is a lookup column of a virtual table.
func looksUp(x *plan.VirtualScan, id plan.ColumnID) bool {
	return slices.ContainsFunc(x.Columns, func(c plan.TableColumn) bool {
		return c.ID == id && slices.Contains(x.Table.Virtual.Lookups, c.Column)
	})
}

// readsVirtual reports whether a tree reads a virtual table.
func readsVirtual(n plan.Node) bool {
	_, ok := n.(*plan.VirtualScan)
	return ok || slices.ContainsFunc(n.Inputs(), readsVirtual)
}

// lookupClass returns 'o' for the types whose values a virtual table can look up as OIDs, 'n' for names, 'k' for kinds,
// and otherwise 0.
func lookupClass(t *types.T) byte {
	switch {
	case t.OID == types.OIDTypeOID || isRegType(t):
		return 'o'
	case (t.OID == types.NameOID || plan.IsText(t)) && !t.Collation.IsNondeterministic():
		return 'n'
	case t.OID == types.CharType.OID:
		return 'k'
	}
	return 0
}

// lookupColumn returns the column that s, which may be nil, refers to through casts that preserve its value.
func lookupColumn(s plan.Scalar) *plan.Variable {
	if s == nil || lookupClass(s.Type()) == 0 {
		return nil
	}
	if c, ok := s.(*plan.Cast); ok && c.Cast.To.Typmod == -1 && lookupClass(c.Input.Type()) == lookupClass(s.Type()) {
		return lookupColumn(c.Input)
	}
	v, _ := s.(*plan.Variable)
	return v
}

// literalPatterns match the LIKE patterns and regular expressions that only one string satisfies, such as the
// '^(name)$' that psql sends.
var literalPatterns = map[types.Meaning]*regexp.Regexp{
	types.LikeMatch:   regexp.MustCompile(`^([^%_\\]*)$`),
	types.RegexpMatch: regexp.MustCompile(`^\^(?:\(([\pL\pN_ -]+)\)|([\pL\pN_ -]+))\$$`),
}

// onlyMatch returns a list of the only string that matches a pattern under an operator, or nil.
func onlyMatch(operator types.Meaning, pattern plan.Scalar) []plan.Scalar {
	k, ok := pattern.(*plan.Constant)
	if !ok || k.Value.Null || literalPatterns[operator] == nil || lookupClass(k.T) != 'n' {
		return nil
	}
	found := literalPatterns[operator].FindStringSubmatch(k.Value.S)
	if found == nil {
		return nil
	}
	return []plan.Scalar{&plan.Constant{Value: types.String(cmp.Or(found[1:]...)), T: k.T}}
}

// addVirtualLookupJoin adds a nested loop that looks up each left row in a virtual table.
func (o *optimizer) addVirtualLookupJoin(c *candidates, g *group, p *joinPair) {
	if _, ok := p.right.node.(*plan.VirtualScan); ok && !p.nullAware && p.kind != plan.Right && p.kind != plan.Full {
		o.addVirtualLookupJoinFrom(c, g, p, o.best(p.left, required{fraction: c.fraction}))
	}
}

// addVirtualLookupJoinFrom is addVirtualLookupJoin for one given plan of the left input.
func (o *optimizer) addVirtualLookupJoinFrom(c *candidates, g *group, p *joinPair, left plan.Node) {
	// Only comparisons with plain columns are used, because computing other values for every left row could fail.
	joined := slices.DeleteFunc(slices.Clone(p.on), func(s plan.Scalar) bool {
		switch x := s.(type) {
		case *plan.Call:
			return slices.ContainsFunc(x.Arguments, func(a plan.Scalar) bool { return lookupColumn(a) == nil })
		case *plan.AnyAll:
			_, plain := x.Array.(*plan.Variable)
			return !plain
		}
		return true
	})
	scan := p.right.node.(*plan.VirtualScan)
	right := o.planVirtual(scan, 1, joined)
	if !slices.ContainsFunc(right.Constraints, func(k plan.VirtualConstraint) bool {
		isJoined := plan.ColumnsOf(k.Values[0]).Intersects(p.left.columns())
		bySchema := k.Column == scan.Table.Virtual.Schema && listsSchemas(p.left.node)
		return isJoined && (bySchema || slices.Contains(scan.Table.Virtual.Lookups, k.Column))
	}) {
		return
	}
	l, r, penalty := left.Estimated(), right.Estimated(), o.penalty(plan.NestedLoops)
	j := &plan.Join{Kind: p.kind, Method: plan.NestedLoop, Left: left, Right: right, On: p.on, Lateral: true}
	c.add(costed(j, g.rows, penalty+l.Startup+r.Startup, penalty+l.Cost+math.Max(1, l.Rows)*r.Cost+g.rows*0.1))
}

// listsSchemas reports whether a node, which may be nil, has at most one row for each schema. A nested loop over it
// reads each row of a system table once at most, whereas other inputs could repeat a large schema for each of its rows.
func listsSchemas(n plan.Node) bool {
	scan, ok := unprojected(n).(*plan.VirtualScan)
	return ok && scan.Table.ID == catalog.ID(catalog.PgNamespace)
}
