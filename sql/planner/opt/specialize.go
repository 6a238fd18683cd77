package opt

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Some conditions can use an index only once the values of their parameters are known:
//
//	$1 IS NULL OR author = $1        an optional filter, also written with COALESCE or CASE
//	email LIKE $1                    the pattern may begin with a fixed prefix
//	at < ANY ($1)                    the greatest element is a bound
//	state = $1                       the value may imply the predicate of a partial index
//	id % $1 = $2                     the value may make an expression equal to the key of an index
//
// A plan without values records that it needs them. Any other replaces these parameters by their values, as PostgreSQL
// does for all parameters, and records them in plan.Assumptions. It keeps those that do not match a partial index.

// specialize returns the conditions with the values of the parameters substituted where that may enable an index.
// specializeScan handles the predicates of partial indexes.
func (o *optimizer) specialize(conditions []plan.Scalar) []plan.Scalar {
	if len(o.logical.Plan.Parameters) == 0 {
		return conditions
	}
	conditions = o.rewriteWithValues(conditions, o.choosesIndex, o.withNullness)
	conditions = o.rewriteWithValues(conditions, o.choosesIndex, o.withValues)
	return o.rewriteWithValues(conditions,
		func(c plan.Scalar) bool { return plan.AnyScalar(c, o.mayBeIndexKey) },
		func(c plan.Scalar) plan.Scalar {
			return plan.MapScalar(c, func(s plan.Scalar) plan.Scalar {
				if o.mayBeIndexKey(s) {
					return o.withValues(s)
				}
				return nil
			})
		})
}

// specializeJoin is specialize for the conditions of a join. Those of NOT IN keep their places, which have a meaning.
func (o *optimizer) specializeJoin(j *plan.Join) []plan.Scalar {
	if j.NullAware {
		return j.On
	}
	return o.specialize(j.On)
}

// specializeScan substitutes the parameters on which it depends whether a scan can use a partial index.
func (o *optimizer) specializeScan(scan *plan.Scan) []plan.Scalar {
	if len(o.logical.Plan.Parameters) == 0 || o.plansMember || !slices.ContainsFunc(scan.Filter, hasParameter) {
		return scan.Filter
	}
	if o.IsUnique(scan, plan.ColumnSet{}) { // The other conditions cannot affect the lookup of a unique key.
		o.ofOneRow.AddAll(plan.TableColumnIDs(scan.Columns))
		return scan.Filter
	}
	var decisive plan.ColumnSet
	for _, ix := range scan.Table.PublicIndexes() {
		if parts := o.decisiveParts(scan, ix); len(parts) > 0 && o.mayMatch(scan, ix, parts) {
			decisive.Union(plan.ColumnsOf(parts...))
		}
	}
	return o.rewriteWithValues(scan.Filter,
		func(c plan.Scalar) bool { return plan.ColumnsOf(c).Intersects(decisive) }, o.withValues)
}

// mayMatch reports whether the values of the parameters may imply the given parts of an index's predicate. If not, it
// records that assumption.
func (o *optimizer) mayMatch(scan *plan.Scan, ix *catalog.Index, parts []plan.Scalar) bool {
	if !o.hasValues() {
		return true
	}
	test := o.implicationTest(scan.Filter, parts)
	if test(o.logical.Types, o.options.Values) {
		return true
	}
	if key := (unmatchedIndex{ix, scan.Relation, len(scan.Filter)}); !slices.Contains(o.unmatched, key) {
		assumptions := &o.logical.Plan.Assumptions
		o.unmatched, assumptions.Unmatched = append(o.unmatched, key), append(assumptions.Unmatched, test)
	}
	return false
}

// unmatchedIndex identifies an assumption of mayMatch, which the search can make many times.
type unmatchedIndex struct {
	index      *catalog.Index
	relation   plan.RelationID
	conditions int
}

// decisiveParts returns those parts of an index's predicate that a scan's conditions do not yet imply. It returns none
// if no values could imply one of the parts.
func (o *optimizer) decisiveParts(scan *plan.Scan, ix *catalog.Index) (parts []plan.Scalar) {
	if ix.Predicate == 0 {
		return nil
	}
	predicate := o.indexExpression(scan, ix.Predicate)
	if predicate == nil {
		return nil
	}
	for _, part := range plan.Conjuncts(predicate, nil) {
		if o.Implies(scan.Filter, part, o.binder) {
			continue
		}
		used := plan.ColumnsOf(part)
		mayImply := func(c plan.Scalar) bool { return hasParameter(c) && plan.ColumnsOf(c).Intersects(used) }
		if _, testsNull := part.(*plan.IsNull); testsNull || !slices.ContainsFunc(scan.Filter, mayImply) {
			return nil
		}
		parts = append(parts, part)
	}
	return parts
}

// rewriteWithValues applies rewrite to the conditions with parameters that needsValues selects. Without values, it only
// records that the plan needs them.
func (o *optimizer) rewriteWithValues(
	conditions []plan.Scalar, needsValues func(plan.Scalar) bool, rewrite func(plan.Scalar) plan.Scalar,
) []plan.Scalar {
	selected := func(c plan.Scalar) bool { return hasParameter(c) && !plan.IsVolatile(c) && needsValues(c) }
	if !slices.ContainsFunc(conditions, selected) || !o.Apply(plan.SpecializeParameters) {
		return conditions
	}
	if !o.hasValues() {
		o.logical.Plan.Assumptions.NeedsValues = true
		return conditions
	}
	var specialized []plan.Scalar
	for _, c := range conditions {
		if selected(c) {
			c = rewrite(c)
		}
		if !plan.IsTrue(c) {
			specialized = plan.Conjuncts(c, specialized)
		}
	}
	return specialized
}

// useValue returns the value of a parameter, and records that the plan is correct only for it. If nullness is set, the
// caller uses only whether the value is NULL.
func (o *optimizer) useValue(p *plan.Parameter, nullness bool) types.Datum {
	assumptions := &o.logical.Plan.Assumptions
	assumed := plan.AssumedValue{Parameter: p.Index, Value: o.options.Values[p.Index-1], AnyValue: nullness}
	if nullness {
		assumed.Value = types.Datum{Null: assumed.Value.Null}
	}
	assumed.Value.S = strings.Clone(assumed.Value.S) // It may be a part of a message's buffer.
	o.Charge(assumed.Value.Size())
	assumptions.Values = append(assumptions.Values, assumed)
	return assumed.Value
}

// withValues substitutes the parameters in s, except those in the queries of subqueries, and folds the result.
func (o *optimizer) withValues(s plan.Scalar) plan.Scalar {
	switch x := s.(type) {
	case *plan.Subquery:
		return s
	case *plan.Parameter:
		return &plan.Constant{Value: o.useValue(x, false), T: x.T}
	}
	o.Poll()
	return o.binder.Fold(plan.MapChildren(s, o.withValues, func(n plan.Node) plan.Node { return n }))
}

// withNullness decides the tests of whether a parameter is NULL, so that one plan serves all the other values.
func (o *optimizer) withNullness(s plan.Scalar) plan.Scalar {
	o.Poll()
	switch x := s.(type) {
	case *plan.Subquery:
		return s
	case *plan.IsNull:
		if p, ok := plan.StripTextCast(x.Argument).(*plan.Parameter); ok && p.T.Family != types.TupleFamily {
			return plan.BoolConstant(o.useValue(p, true).Null != x.Negated)
		}
	case *plan.Coalesce:
		first := x.Arguments[0]
		if p, ok := plan.StripTextCast(first).(*plan.Parameter); ok && !o.options.Values[p.Index-1].Null {
			if first.Type().Equal(x.T) {
				o.useValue(p, true)
				return first
			}
		}
	}
	return o.binder.Fold(plan.MapChildren(s, o.withNullness, func(n plan.Node) plan.Node { return n }))
}

// minSpecializedRows is the size of a table from which a pattern or an optional filter is worth a plan of its own.
const minSpecializedRows = 1000

// choosesIndex reports whether a condition on an indexed column is a pattern, an inequality with the elements of an
// array, or an optional filter. It may also be a part of an OR.
func (o *optimizer) choosesIndex(c plan.Scalar) bool {
	if or, ok := c.(*plan.Or); ok && slices.ContainsFunc(or.Arguments, o.choosesIndex) {
		return true
	}
	hasFixedPattern := isPattern(c) && plan.ColumnsOf(c.(*plan.Call).Arguments[1]).Empty()
	array, ok := c.(*plan.AnyAll)
	hasFixedBounds := ok && !array.All && isInequality(array.Operator) && plan.ColumnsOf(array.Array).Empty()
	if !hasFixedPattern && !hasFixedBounds && !choosesByParameter(c) {
		return false
	}
	used := plan.ColumnsOf(c)
	return slices.ContainsFunc(used.IDs(), func(id plan.ColumnID) bool {
		m := &o.Metadata[id-1]
		t := o.logical.Tables[m.Table]
		hasKey := func(ix *catalog.Index) bool { return isKey(t, ix, m.Attribute) }
		// Partitions can be pruned, and can have indexes of their own.
		return t != nil && !t.IsVirtual() && o.tableRows(t) >= minSpecializedRows &&
			(t.IsPartitioned() || slices.ContainsFunc(t.PublicIndexes(), hasKey))
	})
}

// mayBeIndexKey reports whether s has a parameter, and the type and the columns of an expression that is indexed.
func (o *optimizer) mayBeIndexKey(s plan.Scalar) bool {
	used := plan.ColumnsOf(s)
	if used.Empty() {
		return false
	}
	ids := used.IDs()
	t := o.logical.Tables[o.Metadata[ids[0]-1].Table]
	if t == nil || !hasExpressionKey(t) || !hasParameter(s) {
		return false
	}
	return slices.ContainsFunc(t.PublicIndexes(), func(ix *catalog.Index) bool {
		return slices.ContainsFunc(ix.Columns, func(k catalog.IndexColumn) bool {
			key := t.Column(k.Column)
			isOther := func(id plan.ColumnID) bool {
				return o.Metadata[id-1].Table != t.ID || !slices.Contains(key.Uses, o.Metadata[id-1].Attribute)
			}
			return isExpression(t, k) && key.Type.OID == s.Type().OID && len(key.Uses) == len(ids) &&
				!slices.ContainsFunc(ids, isOther)
		})
	})
}

// isKey reports whether a column is a key column of an index, or is used by one of its key expressions.
func isKey(t *catalog.Table, ix *catalog.Index, column catalog.ColumnID) bool {
	return slices.ContainsFunc(ix.Columns, func(k catalog.IndexColumn) bool {
		key := t.Column(k.Column)
		return k.Column == column || (key != nil && slices.Contains(key.Uses, column))
	})
}

func hasParameter(s plan.Scalar) bool {
	return plan.AnyScalar(s, func(x plan.Scalar) bool {
		_, ok := x.(*plan.Parameter)
		return ok
	})
}

// choosesByParameter reports whether parameters alone decide if a part of a condition that uses columns is evaluated.
func choosesByParameter(c plan.Scalar) bool {
	decides := func(s plan.Scalar) bool { return hasParameter(s) && plan.IsConstant(s) && !plan.HasSubquery(s) }
	return plan.AnyScalar(c, func(s plan.Scalar) bool {
		var tests []plan.Scalar
		switch x := s.(type) {
		case *plan.Or:
			for _, arm := range x.Arguments {
				tests = plan.Conjuncts(arm, tests)
			}
		case *plan.Coalesce:
			tests = x.Arguments[:1]
		case *plan.Case:
			tests = []plan.Scalar{x.Whens[0].Condition}
		}
		return slices.ContainsFunc(tests, decides) && !plan.ColumnsOf(s).Empty()
	})
}
