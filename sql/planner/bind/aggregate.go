package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// aggregateCall is a call of an aggregate function over the rows of its query level.
type aggregateCall struct {
	id        plan.ColumnID
	function  *types.Bound
	arguments []plan.Scalar
	direct    []plan.Scalar
	distinct  bool
	order     []sortKey
	filter    plan.Scalar
	call      *parser.Call
}

// groupingCall is GROUPING(…).
type groupingCall struct {
	id        plan.ColumnID
	arguments []plan.Scalar
	positions []parser.Position
}

// aggregate binds a call of an aggregate function without OVER.
func (b *binder) aggregate(s *scope, name string, e *parser.Call) (plan.Scalar, error) {
	agg := &aggregateCall{distinct: e.Distinct, call: e}
	before, existing := len(b.foldedAwayOperands), plan.ColumnID(len(b.Metadata))
	if err := b.aggregateParts(s, name, e, agg); err != nil {
		return nil, err
	}
	if e.ArgumentNames != nil {
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported, "aggregates cannot use named arguments")
	}
	// The aggregate belongs to the innermost query level whose columns it uses, even in operands that constant folding
	// has dropped. Those may use ungrouped columns, so they are not checked against GROUP BY.
	used := plan.ColumnsOf(agg.arguments...)
	for _, id := range plan.ColumnsOf(b.foldedAwayOperands[before:]...).IDs() {
		if id <= existing { // Later columns belong to subqueries within the arguments.
			used.Add(id)
		}
	}
	b.foldedAwayOperands = b.foldedAwayOperands[:before]
	plan.AddColumns(&used, agg.filter)
	for _, k := range agg.order {
		plan.AddColumns(&used, k.value)
	}
	level := b.levelOf(s, used)
	if level == nil {
		level = s
	}
	for inner := s; inner != level; inner = inner.parent {
		if b.levelOf(s, plan.ColumnsOf(agg.direct...)) == inner {
			return nil, b.fail(e.Position, pgerror.Grouping,
				"outer-level aggregate cannot contain a lower-level variable in its direct arguments")
		}
	}
	if level != s && level.lateralActive {
		return nil, b.fail(e.Position, pgerror.Grouping,
			"aggregate functions are not allowed in FROM clause of their own query level")
	}
	if !level.clause.aggregates {
		return nil, b.fail(e.Position, pgerror.Grouping, "aggregate functions are not allowed in %s", level.clause.name)
	}
	// An aggregate of an outer query is a constant here, so it may be in the argument of another.
	if level.insideAggregate {
		return nil, b.fail(e.Position, pgerror.Grouping, "aggregate function calls cannot be nested")
	}
	for _, id := range used.IDs() {
		l := *b.label(id)
		if l.aggregate && l.scope == level {
			return nil, b.fail(e.Position, pgerror.Grouping, "aggregate function calls cannot be nested")
		}
		if l.window && l.scope == level {
			return nil, b.fail(e.Position, pgerror.Grouping,
				"aggregate function calls cannot contain window function calls")
		}
	}
	first := slices.IndexFunc(level.aggregates, func(o *aggregateCall) bool { return sameAggregate(o, agg) })
	if first >= 0 && (!agg.isVolatile() || level.clause.namesTargets()) {
		return b.Variable(level.aggregates[first].id), nil
	}
	agg.id = b.newColumn(name, agg.function.Return, columnLabel{scope: level, aggregate: true})
	if first >= 0 {
		level.noteRepeated(agg.id, b.Variable(level.aggregates[first].id))
	}
	level.aggregates = append(level.aggregates, agg)
	if b.trace != nil {
		b.trace.calls[agg.id] = e
	}
	return b.Variable(agg.id), nil
}

func sameAggregate(a, c *aggregateCall) bool {
	if !plan.SameFunction(a.function, c.function) || a.distinct != c.distinct || len(a.order) != len(c.order) ||
		!plan.EqualScalars(a.filter, c.filter) || !plan.EqualLists(a.arguments, c.arguments) ||
		!plan.EqualLists(a.direct, c.direct) {
		return false
	}
	for i := range a.order {
		if !plan.EqualScalars(a.order[i].value, c.order[i].value) || a.order[i].descending != c.order[i].descending ||
			a.order[i].nullsFirst != c.order[i].nullsFirst {
			return false
		}
	}
	return true
}

func (a *aggregateCall) isVolatile() bool {
	return slices.ContainsFunc(slices.Concat(a.arguments, a.direct), plan.IsVolatile) ||
		slices.ContainsFunc(a.order, func(k sortKey) bool { return plan.IsVolatile(k.value) }) ||
		(a.filter != nil && plan.IsVolatile(a.filter))
}

// aggregateParts binds the arguments, ORDER BY and FILTER of an aggregate call.
func (b *binder) aggregateParts(s *scope, name string, e *parser.Call, agg *aggregateCall) error {
	sets := len(s.sets)
	outer := s.insideAggregate
	s.insideAggregate = true
	defer func() { s.insideAggregate = outer }()
	if e.Star && len(e.Arguments) == 0 {
		_, bound, err := b.resolveCall(name, e, nil, nil)
		if err != nil && pgerror.Code(err) != pgerror.UndefinedFunction {
			return err
		} else if err != nil {
			return b.fail(e.Position, pgerror.UndefinedFunction, "function %s() does not exist", name).
				WithHint(
					"No function matches the given name and argument types. You might need to add explicit type casts.")
		}
		agg.function = bound
	} else if len(e.Arguments) == 0 && !e.WithinGroup {
		return b.fail(e.Position, pgerror.WrongObjectType,
			"%s(*) must be used to call a parameterless aggregate function", name)
	} else if err := b.aggregateArguments(s, name, e, agg); err != nil {
		return err
	}
	if agg.function.Kind != types.AggregateFunction {
		return b.fail(e.Position, pgerror.WrongObjectType, "%s is not an aggregate function", name)
	}
	if e.Filter != nil {
		err := s.within(clauseFilter, func() (err error) {
			agg.filter, err = b.boolean(s, e.Filter, "FILTER")
			return err
		})
		if err != nil {
			return err
		}
	}
	if len(s.sets) > sets {
		return b.fail(s.sets[len(s.sets)-1].position, pgerror.FeatureNotSupported,
			"aggregate function calls cannot contain set-returning function calls").
			WithHint("You might be able to move the set-returning function into a LATERAL FROM item.")
	}
	return nil
}

func (b *binder) aggregateArguments(s *scope, name string, e *parser.Call, agg *aggregateCall) error {
	values, at, err := b.callArguments(s, e)
	if err != nil {
		return err
	}
	var order []sortKey
	for _, o := range e.OrderBy {
		v, err := b.orderValue(s, o)
		if err != nil {
			return err
		}
		if !e.WithinGroup {
			if v, err = b.textIfUnknown(v, leftmost(o.Expression)); err != nil {
				return err
			}
		}
		if v, err = b.sortedBy(v, o); err != nil {
			return err
		}
		order = append(order, sortKey{value: v, descending: o.Descending, nullsFirst: o.NullsFirst})
	}
	if e.WithinGroup {
		// Resolve the function over the direct arguments followed by the ORDER BY expressions. For example,
		// percentile_cont(0.5) WITHIN GROUP (ORDER BY x) has the arguments (0.5, x).
		direct := len(values)
		for i, k := range order {
			values = append(values, k.value)
			at = append(at, leftmost(e.OrderBy[i].Expression))
		}
		hypothetical, err := b.isHypothetical(name, e)
		if err != nil {
			return err
		}
		if hypothetical {
			if err := b.matchHypothetical(name, e, values, direct, at); err != nil {
				return err
			}
		}
		arguments, bound, err := b.resolveCall(name, e, values, at)
		if err != nil {
			return err
		}
		if hypothetical {
			bound = accumulatingHypothetical(bound, direct, order)
		}
		if bound.OrderedSetArgs < 0 {
			return b.fail(e.Position, pgerror.WrongObjectType,
				"%s is not an ordered-set aggregate, so it cannot have WITHIN GROUP", name)
		}
		if bound.Routine != nil && !hypothetical && direct != bound.OrderedSetArgs {
			return b.fail(e.Position, pgerror.UndefinedFunction, "function %s does not exist",
				callSignature(e, values)).
				WithHint("There is an ordered-set aggregate %s, but it requires %d direct arguments, not %d.", name,
					bound.OrderedSetArgs, direct)
		}
		direct = min(direct, len(arguments))
		agg.function, agg.direct, agg.arguments = bound, arguments[:direct], arguments[direct:]
		for i := range order {
			if direct+i < len(arguments) {
				order[i].value = arguments[direct+i]
			}
		}
		agg.order = order
		return nil
	}
	arguments, bound, err := b.resolveCall(name, e, values, at)
	if err != nil {
		return err
	}
	if bound.WithinGroup {
		return b.fail(e.Position, pgerror.WrongObjectType,
			"WITHIN GROUP is required for ordered-set aggregate %s", name)
	}
	for i := range arguments {
		if arguments[i], err = b.textIfUnknown(arguments[i], e.Position); err != nil {
			return err
		}
	}
	agg.function, agg.arguments, agg.order = bound, arguments, order
	if agg.distinct && len(order) > 0 && bound.Routine == nil && bound.OrderedDistinct != "" {
		agg.distinct = false
		agg.function, err = types.ResolveFunction(bound.OrderedDistinct, typesOfScalars(arguments), nil, false)
		return err
	}
	if agg.distinct {
		b.implyGrouping(values, order)
		for i, v := range values {
			if err := b.comparable(v.Type(), at[i]); err != nil {
				return err
			}
		}
		for i, k := range order {
			if !slices.ContainsFunc(slices.Concat(arguments, values), func(a plan.Scalar) bool {
				return plan.EqualScalars(a, k.value)
			}) {
				return b.fail(leftmost(e.OrderBy[i].Expression), pgerror.InvalidColumnReference,
					"in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list")
			}
		}
	}
	return nil
}

// grouping binds GROUPING(…).
func (b *binder) grouping(s *scope, e *parser.Grouping) (plan.Scalar, error) {
	if len(e.Arguments) > 31 {
		return nil, b.fail(e.Position, pgerror.TooManyArguments, "GROUPING must have fewer than 32 arguments")
	}
	list, at, err := b.scalars(s, e.Arguments)
	if err != nil {
		return nil, err
	}
	// GROUPING belongs to the query level whose columns it names.
	level := b.levelOf(s, plan.ColumnsOf(list...))
	if level == nil {
		level = s
	}
	if !level.clause.aggregates {
		return nil, b.fail(e.Position, pgerror.Grouping, "grouping operations are not allowed in %s", level.clause.name)
	}
	if i := slices.IndexFunc(level.groupings, func(g *groupingCall) bool {
		return plan.EqualLists(g.arguments, list)
	}); i >= 0 {
		return b.Variable(level.groupings[i].id), nil
	}
	g := &groupingCall{arguments: list, positions: at}
	g.id = b.newColumn("grouping", types.Int4, columnLabel{scope: level, aggregate: true})
	level.groupings = append(level.groupings, g)
	return b.Variable(g.id), nil
}
