package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// This file matches conditions and orderings with inverted indexes: GIN, GiST, SP-GiST, hash, BRIN, Bloom and vector
// indexes.

// searchSelectivity is the assumed selectivity of a condition such as containment or overlap, like that of PostgreSQL's
// matchingsel. An index on a column suggests that such conditions are selective.
const searchSelectivity = 0.01

// indexedKey is a key column of an inverted index that a scan can use.
type indexedKey struct {
	index    *catalog.Index
	position int
	class    *access.Class
	// value is the column or expression, in terms of the scan's columns.
	value plan.Scalar
}

// invertedKeys returns the key columns of the inverted indexes that have all rows for which the conditions hold.
func (o *optimizer) invertedKeys(scan *plan.Scan, conditions []plan.Scalar) (keys []indexedKey) {
	for i := range scan.Table.Indexes {
		ix := &scan.Table.Indexes[i]
		if ix.IsOrdered() || ix.State != catalog.Public || slices.Contains(scan.IgnoredIndexes, ix.ID) ||
			!o.hasAllRows(scan, ix, conditions) {
			continue
		}
		for position, column := range ix.Columns {
			k := indexedKey{index: ix, position: position, class: access.ClassOf(scan.Table, ix, position)}
			if scan.Table.Column(column.Column).Computed != "" {
				k.value = o.indexExpression(scan, column.Column)
			} else if id := plan.FindColumn(scan.Columns, column.Column); id != 0 {
				k.value = o.Variable(id)
			}
			if k.value != nil && k.class != nil {
				keys = append(keys, k)
			}
		}
	}
	return keys
}

func (k *indexedKey) condition(operator string, value plan.Scalar) plan.IndexCondition {
	return plan.IndexCondition{Index: k.index, Position: k.position, Operator: operator, Value: value}
}

// is reports whether s is the key, possibly cast to a type with the same representation.
func (k *indexedKey) is(s plan.Scalar) bool {
	if plan.EqualScalars(s, k.value) || isCastAsCall(s, k.value) || isCastAsCall(k.value, s) {
		return true
	}
	cast, ok := s.(*plan.Cast)
	return ok && cast.Cast.Relabel && cast.Type().Collation == cast.Input.Type().Collation && k.is(cast.Input)
}

// isCastAsCall reports whether two expressions differ only as g::geography and geography(g) do.
func isCastAsCall(a, b plan.Scalar) bool {
	cast, isCast := a.(*plan.Cast)
	call, isCall := b.(*plan.Call)
	return isCast && isCall && cast.Cast.IsCallOf(call.Function.Overload) &&
		plan.EqualScalars(cast.Input, call.Arguments[0])
}

// matchOperator recognizes a call of an operator on the key and a value that is constant during the scan. If the key is
// the right operand, it returns the operator's commutator. For any other expression, it returns nil.
func (o *optimizer) matchOperator(k *indexedKey, s plan.Scalar, own plan.ColumnSet) (*types.Overload, plan.Scalar) {
	call, ok := s.(*plan.Call)
	if !ok || len(call.Arguments) != 2 || !call.Function.IsOperator() {
		return nil, nil
	}
	if k.is(call.Arguments[0]) && o.usableValue(call.Arguments[1], own) {
		return call.Function.Overload, call.Arguments[1]
	}
	commutator, ok := types.OperatorByOID(call.Function.Commutator)
	if ok && !call.Function.UserDefined && k.is(call.Arguments[1]) && o.usableValue(call.Arguments[0], own) {
		return commutator, call.Arguments[0]
	}
	return nil, nil
}

// matchImplied is matchOperator for the operator that a function such as ST_Intersects implies. It also returns the
// radius of a function such as ST_DWithin.
func (o *optimizer) matchImplied(
	k *indexedKey, call *plan.Call, own plan.ColumnSet,
) (operator *types.Overload, value, radius plan.Scalar) {
	if len(call.Arguments) > 2 {
		radius = call.Arguments[2]
	}
	for i, key := range call.Arguments[:2] {
		value = call.Arguments[1-i]
		if k.is(key) && o.usableValue(value, own) && (radius == nil || o.usableValue(radius, own)) {
			operator, _ = types.OperatorByOID(call.Function.Implies)
			return operator, value, radius
		}
	}
	return nil, nil, nil
}

// overlapSelectivity is the assumed selectivity of a condition that means types.SpatialOverlap. Shapes on a map are
// small, so few pairs of them meet.
const overlapSelectivity = 0.0001

// estimatedSearch is a search with the fraction of the table's rows that it is expected to select, and its number of
// index conditions.
type estimatedSearch struct {
	*plan.Search
	selectivity float64
	conditions  int
}

// searchFor returns a search that the conditions imply, or nil. It may use the partial indexes whose predicates follow
// from the conditions in known.
func (o *optimizer) searchFor(scan *plan.Scan, conditions, known []plan.Scalar) *estimatedSearch {
	if len(conditions) == 0 || !hasInvertedIndex(scan.Table) {
		return nil
	}
	keys := o.invertedKeys(scan, known)
	all := &estimatedSearch{Search: &plan.Search{}, selectivity: 1}
	var compared []plan.Scalar // These are estimated together, because two of them may bound the same column.
	for _, c := range conditions {
		o.Poll()
		var part *estimatedSearch
		for i := 0; i < len(keys) && part == nil; i++ {
			if !keys[i].class.ComparesValues(keys[i].value.Type()) {
				part = o.operatorSearch(scan, &keys[i], c)
				continue
			}
			part = o.comparisonSearch(scan, &keys[i], c)
			if part != nil {
				compared = append(compared, c)
			}
		}
		if or, ok := c.(*plan.Or); ok && len(or.Arguments) <= maxArms {
			part = o.unionSearch(scan, or, known)
		}
		if part != nil {
			all.Parts = append(all.Parts, part.Search)
			all.selectivity, all.conditions = all.selectivity*part.selectivity, all.conditions+part.conditions
		}
	}
	all.selectivity *= o.selectivity(compared)
	switch len(all.Parts) {
	case 0:
		return nil
	case 1:
		all.Search = all.Parts[0]
	}
	return all
}

func hasInvertedIndex(t *catalog.Table) bool {
	for i := range t.Indexes {
		if !t.Indexes[i].IsOrdered() {
			return true
		}
	}
	return false
}

// unionSearch returns a search for an OR, or nil unless each of its disjuncts has one.
func (o *optimizer) unionSearch(scan *plan.Scan, or *plan.Or, known []plan.Scalar) *estimatedSearch {
	union := &estimatedSearch{Search: &plan.Search{Any: true}}
	for _, arm := range or.Arguments {
		conditions := plan.Conjuncts(arm, nil)
		part := o.searchFor(scan, conditions, slices.Concat(known, conditions))
		if part == nil {
			return nil
		}
		union.Parts = append(union.Parts, part.Search)
		union.selectivity = min(1, union.selectivity+part.selectivity)
		union.conditions += part.conditions
	}
	return union
}

// operatorSearch returns the search for "key operator value" or "key operator ANY (array)", or nil.
func (o *optimizer) operatorSearch(scan *plan.Scan, k *indexedKey, c plan.Scalar) *estimatedSearch {
	own := plan.ColumnSetOf(plan.TableColumnIDs(scan.Columns)...)
	var operator *types.Overload
	var value plan.Scalar
	s, assumed := &plan.Search{}, searchSelectivity
	switch x := c.(type) {
	case *plan.Call:
		if x.Function.Implies != 0 {
			operator, value, s.Radius = o.matchImplied(k, x, own)
		} else {
			operator, value = o.matchOperator(k, x, own)
		}
		if x.Function.Meaning == types.SpatialOverlap {
			assumed = overlapSelectivity
		}
	case *plan.AnyAll:
		if !x.All && k.is(x.Left) && o.usableValue(x.Array, own) {
			operator, value, s.Any = x.Operator.Overload, x.Array, true
		}
	}
	if operator == nil {
		return nil
	}
	operand := value.Type()
	if s.Any {
		operand = operand.Elem
	}
	if operand == nil || !k.class.Supports(k.value.Type(), operator, operand) {
		return nil
	}
	s.IndexCondition = k.condition(operator.Name, value)
	if constant, ok := s.Value.(*plan.Constant); ok && !s.Any {
		q, err := access.NewIndex(scan.Table, k.index).Query(nil, k.position, s.Operator, operand, constant.Value)
		if err != nil || q.Kind == access.Everything {
			return nil
		}
	}
	selectivity, sampled := o.sampledSelectivity(c)
	if !sampled {
		selectivity = assumed
	}
	return &estimatedSearch{Search: s, selectivity: selectivity, conditions: 1}
}

// comparisonSearch returns the search for a condition that a B-tree on the key could use, or nil. It leaves the
// selectivity to the caller.
func (o *optimizer) comparisonSearch(scan *plan.Scan, k *indexedKey, c plan.Scalar) *estimatedSearch {
	columns, rewritten := o.matchIndexExpressions(scan, k.index, []plan.Scalar{c})
	own := plan.ColumnSetOf(plan.TableColumnIDs(columns)...)
	id := plan.FindColumn(columns, k.index.Columns[k.position].Column)
	s, keyType := &plan.Search{}, k.value.Type()
	if x, ok := rewritten[0].(*plan.AnyAll); ok && !x.All && x.Operator.IsEquality() {
		if v := indexedColumn(x.Left, own); v != nil && v.ID == id && o.usableValue(x.Array, own) &&
			x.Array.Type().Elem.OID == keyType.OID {
			return &estimatedSearch{&plan.Search{IndexCondition: k.condition("=", x.Array), Any: true}, 1, 1}
		}
	}
	constraint := o.constrain(rewritten[0], own)
	if constraint == nil || constraint.column != id {
		return nil
	}
	add := func(operator string, value plan.Scalar) {
		if k.class.SupportsComparison(types.Comparison(operator)) {
			s.Parts = append(s.Parts, &plan.Search{IndexCondition: k.condition(operator, value)})
		}
	}
	for _, value := range constraint.equal {
		s.Any = true
		add("=", value)
	}
	for i, bound := range []*plan.Bound{constraint.low, constraint.high} {
		if operator := []string{">", "<"}[i]; bound != nil && bound.Inclusive {
			add(operator+"=", bound.Value)
		} else if bound != nil {
			add(operator, bound.Value)
		}
	}
	switch len(s.Parts) {
	case 0:
		return nil
	case 1:
		s = s.Parts[0]
	}
	return &estimatedSearch{Search: s, selectivity: 1, conditions: 1}
}

// searchPenalty returns the penalty for reading an inverted index. PostgreSQL reads one by an index scan or a bitmap
// scan, so it is disabled only if both are.
func (o *optimizer) searchPenalty() float64 {
	return math.Min(o.penalty(plan.IndexScans), o.penalty(plan.CombinedScans))
}

// addSearch adds a candidate that reads only the rows that inverted indexes select.
func (o *optimizer) addSearch(c *candidates, g *group, scan *plan.Scan) {
	search := o.searchFor(scan, scan.Filter, scan.Filter)
	if search == nil {
		return
	}
	s := &plan.Scan{
		Table: scan.Table, Index: &scan.Table.Primary, Columns: scan.Columns, Filter: cheapestFirst(scan.Filter),
		Search: search.Search, Origin: scan.Origin,
	}
	startup := o.searchPenalty() + startCost*float64(1+search.conditions)
	found := o.tableRows(scan.Table) * search.selectivity
	total := startup + found*lookupCost + o.filterCost(s.Filter, found)
	c.add(o.withFoundCost(costed(s, o.rowsOf(g), startup, total)))
}

// joinCanSearch reports whether a join's conditions let it search an inverted index of its right input for each left
// row.
func (o *optimizer) joinCanSearch(p *joinPair) bool {
	scan, ok := p.right.node.(*plan.Scan)
	return ok && p.kind != plan.Right && hasInvertedIndex(scan.Table) &&
		o.searchFor(scan, p.on, slices.Concat(p.on, scan.Filter)) != nil
}

// useNearestSearch returns the plan n, whose first rows a Limit takes. If n sorts a whole table by a distance that an
// index supports, the result reads only the nearest rows.
func (o *optimizer) useNearestSearch(n plan.Node, limit *plan.Limit) plan.Node {
	var below plan.Node
	switch x := n.(type) {
	case *plan.Project:
		below = o.useNearestSearch(x.Input, limit)
	case *plan.IndexJoin:
		below = x.Input
		if len(x.Filter) == 0 {
			below = o.useNearestSearch(x.Input, limit)
		}
	case *plan.Sort:
		below = x.Input
		if !x.Keys[0].Descending && !x.Keys[0].NullsFirst {
			below = o.nearestBelow(x.Input, x.Keys[0].ID, limit)
		}
	default:
		return n
	}
	return withInput(n, below)
}

// withInput returns a node with its only input replaced. Its costs change in proportion to those of the input.
func withInput(n, input plan.Node) plan.Node {
	old := n.Inputs()[0]
	if input == old {
		return n
	}
	e, ratio := *n.Estimated(), input.Estimated().Cost/math.Max(old.Estimated().Cost, 1)
	return costed(plan.MapNode(n, func(plan.Node) plan.Node { return input }, keepScalar),
		math.Min(e.Rows, input.Estimated().Rows), e.Startup*ratio, e.Cost*ratio)
}

// nearestBelow is useNearestSearch for the input of a Sort by the column id.
func (o *optimizer) nearestBelow(n plan.Node, id plan.ColumnID, limit *plan.Limit) plan.Node {
	project, ok := n.(*plan.Project)
	if !ok {
		return n
	}
	i := slices.IndexFunc(project.Items, func(item plan.Item) bool { return item.ID == id })
	if i < 0 {
		return withInput(n, o.nearestBelow(project.Input, id, limit))
	}
	distance := project.Items[i].Value
	if v, renamed := distance.(*plan.Variable); renamed {
		return withInput(n, o.nearestBelow(project.Input, v.ID, limit))
	}
	return withInput(n, o.nearestRows(project.Input, distance, limit))
}

// nearestScan is nearestRows for a scan of one table.
func (o *optimizer) nearestScan(scan *plan.Scan, distance plan.Scalar, limit *plan.Limit) plan.Node {
	isFullScan := scan.Index == &scan.Table.Primary && scan.Spans == nil
	if !hasInvertedIndex(scan.Table) || !isFullScan {
		return scan
	}
	if plan.IsVolatile(limit.Count) || (limit.Offset != nil && plan.IsVolatile(limit.Offset)) {
		return scan
	}
	// The search reads about as many rows as it takes to find enough that pass the filter.
	tableRows := o.tableRows(scan.Table)
	wanted := math.Min(o.limitOf(limit, scan.Rows), scan.Rows)
	cost := o.penalty(plan.IndexScans) + 10*startCost + 2*wanted*tableRows/math.Max(scan.Rows, 1)*lookupCost
	own := plan.ColumnSetOf(plan.TableColumnIDs(scan.Columns)...)
	for _, k := range o.invertedKeys(scan, scan.Filter) {
		operator, value := o.matchOperator(&k, distance, own)
		if operator == nil || !k.class.SupportsNearest(k.value.Type(), operator, value.Type()) {
			continue
		}
		c := k.condition(operator.Name, value)
		s, around := *scan, scan.Search
		s.Search, s.Reverse = nil, false
		s.Nearest = &plan.Nearest{IndexCondition: c, Distance: distance, Count: limit.Count, Offset: limit.Offset}
		if o.violations(&s) > o.violations(scan) {
			continue
		}
		if around != nil && around.Radius != nil && around.Index == c.Index && around.Position == c.Position &&
			plan.EqualScalars(around.Value, c.Value) { // It then reads no row that the other search would not.
			s.Nearest.Radius = around.Radius
			return costed(&s, wanted, scan.Startup, min(cost, scan.Cost))
		}
		if cost < scan.Cost || o.violations(&s) < o.violations(scan) {
			return costed(&s, wanted, cost/2, cost)
		}
	}
	return scan
}
