package bind

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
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

// windowCall is a call of a window function.
type windowCall struct {
	id        plan.ColumnID
	function  *types.Bound
	arguments []plan.Scalar
	filter    plan.Scalar
	partition []plan.Scalar
	order     []sortKey
	frame     plan.Frame
	call      *parser.Call
}

// setCall is a call of a set-returning function in a select list.
type setCall struct {
	item     plan.SetItem
	level    int // nesting level; calls in the arguments of other calls are evaluated first
	position parser.Position
}

// rejectSetFunctions returns an error if set-returning functions were bound since len(s.sets) was before. what names
// the conditional construct, such as CASE, that cannot contain them.
func (b *binder) rejectSetFunctions(s *scope, before int, what string) error {
	if len(s.sets) == before {
		return nil
	}
	return b.fail(s.sets[len(s.sets)-1].position, pgerror.FeatureNotSupported,
		"set-returning functions are not allowed in %s", what).
		WithHint("You might be able to move the set-returning function into a LATERAL FROM item.")
}

// groupingCall is GROUPING(…).
type groupingCall struct {
	id        plan.ColumnID
	arguments []plan.Scalar
	positions []parser.Position
}

// sortKey is an ORDER BY key that has not been projected to a column yet.
type sortKey struct {
	value      plan.Scalar
	descending bool
	nullsFirst bool
}

// call binds a call of any kind of function.
func (b *binder) call(s *scope, e *parser.Call) (plan.Scalar, error) {
	x, err := b.anyCall(s, e)
	if err != nil || !e.Lenient {
		return x, err
	}
	return b.scaleResult(e, x)
}

func (b *binder) anyCall(s *scope, e *parser.Call) (plan.Scalar, error) {
	name := e.Names[len(e.Names)-1]
	isAggregate, isWindow := functionKinds(e)
	if e.Over == nil && isAggregate && !isWindow {
		// If a user-defined function has the same name, the argument types decide.
		if defined, _, err := b.sqlFunctions(e); err != nil {
			return nil, err
		} else if len(defined) == 0 || e.Star || e.WithinGroup {
			return b.aggregate(s, name, e)
		}
	}
	if e.Over != nil {
		return b.window(s, name, e)
	}
	values, at, err := b.callArguments(s, e)
	if err != nil {
		return nil, err
	}
	arguments, bound, err := b.resolveCall(name, e, values, at)
	if err != nil {
		if len(values) == 1 && !e.Lenient { // f(row) can mean row.f, and type('text') can mean a cast.
			if field, missing := b.field(values[0], name, e.Position); missing == nil {
				return field, nil
			}
			to := &parser.TypeName{Position: e.Position, Names: e.Names}
			if t, missing := b.typeName(to); missing == nil && (isUnknown(values[0]) || t.OID == values[0].Type().OID) {
				return b.explicitCast(values[0], t, e.Position)
			}
		}
		return nil, err
	}
	switch {
	case bound.Kind == types.AggregateFunction, e.WithinGroup && hypotheticalSet(name) != nil:
		return b.aggregate(s, name, e)
	case bound.Kind == types.WindowFunction:
		return nil, b.fail(e.Position, pgerror.WrongObjectType, "window function %s requires an OVER clause", name)
	}
	switch {
	case e.Star:
		return nil, b.fail(e.Position, pgerror.WrongObjectType,
			"%s(*) specified, but %s is not an aggregate function", name, name)
	case e.Distinct:
		return nil, b.fail(e.Position, pgerror.WrongObjectType,
			"DISTINCT specified, but %s is not an aggregate function", name)
	case e.WithinGroup:
		return nil, b.fail(e.Position, pgerror.WrongObjectType,
			"WITHIN GROUP specified, but %s is not an aggregate function", name)
	case len(e.OrderBy) > 0:
		return nil, b.fail(e.Position, pgerror.WrongObjectType,
			"ORDER BY specified, but %s is not an aggregate function", name)
	case e.Filter != nil:
		return nil, b.fail(e.Position, pgerror.WrongObjectType,
			"FILTER specified, but %s is not an aggregate function", name)
	}
	if f, err := b.sqlFunctionOf(e, bound); err != nil {
		return nil, err
	} else if f != nil {
		return b.inline(e, &sqlCall{f, bound, arguments})
	}
	if bound.Kind == types.SetFunction {
		value, err := b.setInList(s, name, e, bound, arguments)
		if err != nil {
			return nil, err
		}
		return b.checkPopulated(bound, value)
	}
	call := &plan.Call{Function: bound, Arguments: arguments, Position: b.at(e.Position)}
	if b.asWritten && !e.Lenient {
		call.Syntax = e
	}
	return b.checkPopulated(bound, b.fold(call))
}

// checkPopulated adds domain checks to the result of json_populate_record and related functions. Other functions only
// return values that have already been checked.
func (b *binder) checkPopulated(f *types.Bound, value plan.Scalar) (plan.Scalar, error) {
	if f == nil || b.asWritten || !strings.Contains(f.Name, "_populate_record") || !value.Type().HasDomain() {
		return value, nil
	}
	return b.domainValue(value, value.Type())
}

// inUserSchema reports whether a call is qualified with a schema other than pg_catalog and information_schema. The only
// built-in functions in such a schema are those of extensions.
func inUserSchema(e *parser.Call) bool {
	if len(e.Names) < 2 {
		return false
	}
	schema := e.Names[len(e.Names)-2]
	return schema != catalog.PgCatalogSchemaName && schema != catalog.InformationSchemaName
}

// functionKinds reports whether the name of a call has aggregate overloads, and whether it has other overloads.
func functionKinds(e *parser.Call) (aggregate, other bool) {
	for _, o := range types.Functions(e.Names[len(e.Names)-1]) {
		switch {
		case inUserSchema(e) && !o.OID.IsInSchema(e.Names[len(e.Names)-2]):
		case o.Kind == types.AggregateFunction:
			aggregate = true
		default:
			other = true
		}
	}
	return aggregate, other || inUserSchema(e) && !aggregate
}

// bindCall binds the arguments of a call and resolves its overload.
func (b *binder) bindCall(s *scope, name string, e *parser.Call) ([]plan.Scalar, *types.Bound, error) {
	values, at, err := b.callArguments(s, e)
	if err != nil {
		return nil, nil, err
	}
	return b.resolveCall(name, e, values, at)
}

func (b *binder) resolveCall(
	name string, e *parser.Call, values []plan.Scalar, at []parser.Position,
) ([]plan.Scalar, *types.Bound, error) {
	ts := make([]*types.T, len(values))
	for i, v := range values {
		ts[i] = v.Type()
	}
	for i := 1; i < len(e.ArgumentNames); i++ {
		if e.ArgumentNames[i] == "" && e.ArgumentNames[i-1] != "" {
			return nil, nil, b.fail(at[i], pgerror.Syntax, "positional argument cannot follow named argument")
		}
	}
	defined, overloads, err := b.sqlFunctions(e)
	if err != nil {
		return nil, nil, err
	}
	functions, written := types.Functions(name), name
	if inUserSchema(e) {
		functions, written = overloads, e.Names[len(e.Names)-2]+"."+name
	} else if len(overloads) > 0 {
		if functions, err = b.inPathOrder(functions, defined, overloads); err != nil {
			return nil, nil, err
		}
	}
	bound, err := types.ResolveAmong(functions, written, ts, e.ArgumentNames, e.Variadic)
	if err != nil {
		return nil, nil, b.unresolved(err, name, e)
	}
	if last := len(ts) - 1; e.Variadic && ts[last].Elem == nil &&
		bound.Overload.Args[len(bound.Overload.Args)-1].OID == types.AnyOID {
		return nil, nil, b.fail(at[last], pgerror.DatatypeMismatch, "VARIADIC argument must be an array")
	}
	arguments := make([]plan.Scalar, len(bound.Args))
	for i, t := range bound.Args {
		from := i
		if bound.Order != nil {
			from = bound.Order[i]
		}
		if from < 0 {
			arguments[i] = &plan.Constant{Value: bound.Default[i], T: t}
			if f := functionWithOID(defined, bound.OID); f != nil {
				if arguments[i], err = b.defaultArgument(f, i, t); err != nil {
					return nil, nil, err
				}
			}
			continue
		}
		if from >= len(values) {
			return nil, nil, b.fail(e.Position, pgerror.Internal,
				"function %s was bound to arguments that it was not given", name)
		}
		if arguments[i], err = b.mustCoerce(values[from], t, types.ImplicitCast, at[from]); err != nil {
			return nil, nil, err
		}
		// An untyped parameter becomes text if the function accepts any type.
		if p, ok := arguments[i].(*plan.Parameter); ok && p.T.OID == types.UnknownOID {
			if arguments[i], err = b.parameterAs(p, types.Text, at[from]); err != nil {
				return nil, nil, err
			}
		}
	}
	return arguments, bound, nil
}

// unresolved adjusts the error of a failed overload resolution. It shows the function's name as written, and adds a
// position unless the error is a datatype mismatch.
func (b *binder) unresolved(err error, name string, e *parser.Call) error {
	if pgerror.Code(err) == pgerror.DatatypeMismatch {
		return err
	}
	if c, ok := err.(*pgerror.Error); ok && len(e.Names) > 1 {
		qualified := *c
		qualified.Message = strings.Replace(c.Message, "function "+name, "function "+strings.Join(e.Names, "."), 1)
		err = &qualified
	}
	return b.positioned(err, e.Position)
}

// aggregate binds a call of an aggregate function without OVER.
func (b *binder) aggregate(s *scope, name string, e *parser.Call) (plan.Scalar, error) {
	if s.insideAggregate {
		return nil, b.fail(e.Position, pgerror.Grouping, "aggregate function calls cannot be nested")
	}
	agg := &aggregateCall{distinct: e.Distinct, call: e}
	err := b.aggregateParts(s, name, e, agg)
	if err != nil {
		return nil, err
	}
	// The aggregate belongs to the innermost query level whose columns it uses.
	used := plan.ColumnsOf(agg.arguments...)
	plan.AddColumns(&used, agg.filter)
	for _, k := range agg.order {
		plan.AddColumns(&used, k.value)
	}
	level := b.levelOf(s, used)
	if level == nil {
		level = s
	}
	if level != s && level.lateralActive {
		return nil, b.fail(e.Position, pgerror.Grouping,
			"aggregate functions are not allowed in FROM clause of their own query level")
	}
	if !level.clause.aggregates {
		return nil, b.fail(e.Position, pgerror.Grouping, "aggregate functions are not allowed in %s", level.clause.name)
	}
	if slices.ContainsFunc(level.mentioned, func(r *relation) bool { return r.recursive }) {
		return nil, b.fail(e.Position, pgerror.InvalidRecursion,
			"aggregate functions are not allowed in a recursive query's recursive term")
	}
	if level.insideAggregate && level != s {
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
	for _, o := range level.aggregates {
		if sameAggregate(o, agg) {
			return b.Variable(o.id), nil
		}
	}
	agg.id = b.newColumn(name, agg.function.Return, columnLabel{scope: level, aggregate: true})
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
	return !slices.ContainsFunc(a.arguments, plan.IsVolatile)
}

// aggregateParts binds the arguments, ORDER BY and FILTER of an aggregate call.
func (b *binder) aggregateParts(s *scope, name string, e *parser.Call, agg *aggregateCall) error {
	sets := len(s.sets)
	outer := s.insideAggregate
	s.insideAggregate = true
	discarded := len(b.discarded) // The arguments of an aggregate may use any column.
	defer func() { s.insideAggregate, b.discarded = outer, b.discarded[:discarded] }()
	if e.Star && len(e.Arguments) == 0 {
		bound, err := types.ResolveFunction(name, nil, nil, false)
		if err != nil {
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
		if err := b.sortable(v.Type(), o); err != nil {
			return err
		}
		order = append(order, sortKey{value: v, descending: o.Descending, nullsFirst: o.NullsFirst})
	}
	if e.WithinGroup {
		// The aggregated arguments follow the direct ones.
		direct := len(values)
		for i, k := range order {
			values = append(values, k.value)
			at = append(at, leftmost(e.OrderBy[i].Expression))
		}
		hypothetical := hypotheticalSet(name)
		if hypothetical != nil {
			if err := b.matchHypothetical(name, e, values, direct, at); err != nil {
				return err
			}
		}
		arguments, bound, err := b.resolveCall(name, e, values, at)
		if err != nil {
			return err
		}
		if hypothetical != nil {
			bound = accumulatingHypothetical(bound, direct, order)
		}
		if bound.OrderedSetArgs < 0 {
			return b.fail(e.Position, pgerror.WrongObjectType,
				"%s is not an ordered-set aggregate, so it cannot have WITHIN GROUP", name)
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
	if agg.distinct {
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

// window binds a call with OVER.
func (b *binder) window(s *scope, name string, e *parser.Call) (plan.Scalar, error) {
	switch {
	case e.WithinGroup:
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported,
			"OVER is not supported for ordered-set aggregate %s", name)
	case e.Distinct:
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported, "DISTINCT is not implemented for window functions")
	case len(e.OrderBy) > 0:
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported,
			"aggregate ORDER BY is not implemented for window functions")
	case s.insideAggregate:
		return nil, b.fail(e.Position, pgerror.Grouping,
			"aggregate function calls cannot contain window function calls")
	case s.insideWindow:
		return nil, b.fail(e.Position, pgerror.WindowingError, "window function calls cannot be nested")
	case strings.HasPrefix(s.clause.name, "window "):
		return nil, b.fail(e.Position, pgerror.WindowingError, "window functions are not allowed in window definitions")
	case !s.clause.windows:
		return nil, b.fail(e.Position, pgerror.WindowingError, "window functions are not allowed in %s", s.clause.name)
	}
	w := &windowCall{call: e}
	s.insideWindow = true
	defer func() { s.insideWindow = false }()
	sets := len(s.sets)
	var err error
	if e.Star && len(e.Arguments) == 0 {
		w.function, err = types.ResolveFunction(name, nil, nil, false)
		err = b.positioned(err, e.Position)
	} else {
		w.arguments, w.function, err = b.bindCall(s, name, e)
	}
	switch {
	case err != nil:
		return nil, err
	case w.function.WithinGroup:
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported,
			"OVER is not supported for ordered-set aggregate %s", name)
	case w.function.Kind == types.AggregateFunction && len(e.Arguments) == 0 && !e.Star:
		return nil, b.fail(e.Position, pgerror.WrongObjectType,
			"%s(*) must be used to call a parameterless aggregate function", name)
	}
	for i := range w.arguments {
		if w.arguments[i], err = b.textIfUnknown(w.arguments[i], e.Position); err != nil {
			return nil, err
		}
	}
	if len(s.sets) > sets {
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported,
			"window function calls cannot contain set-returning function calls")
	}
	switch w.function.Kind {
	case types.AggregateFunction, types.WindowFunction:
	default:
		return nil, b.fail(e.Position, pgerror.WrongObjectType,
			"OVER specified, but %s is not a window function nor an aggregate function", name)
	}
	if e.Filter != nil {
		if w.function.Kind == types.WindowFunction {
			return nil, b.fail(e.Position, pgerror.FeatureNotSupported,
				"FILTER is not implemented for non-aggregate window functions")
		}
		if w.filter, err = b.boolean(s, e.Filter, "FILTER"); err != nil {
			return nil, err
		}
	}
	if err := b.windowDefinition(s, e.Over, w, map[string]bool{}); err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(s.windows, w.equals); i >= 0 {
		return b.Variable(s.windows[i].id), nil
	}
	w.id = b.newColumn(name, w.function.Return, columnLabel{scope: s, window: true})
	s.windows = append(s.windows, w)
	if b.trace != nil {
		b.trace.calls[w.id] = e
	}
	return b.Variable(w.id), nil
}

func (w *windowCall) equals(o *windowCall) bool {
	same := func(a, b plan.FrameBound) bool { return a.Kind == b.Kind && plan.EqualScalars(a.Offset, b.Offset) }
	return plan.SameFunction(w.function, o.function) && plan.EqualLists(w.arguments, o.arguments) &&
		!slices.ContainsFunc(w.arguments, plan.IsVolatile) && plan.EqualScalars(w.filter, o.filter) &&
		sameWindow(w, o) && w.frame.Mode == o.frame.Mode && w.frame.Exclude == o.frame.Exclude &&
		same(w.frame.Start, o.frame.Start) && same(w.frame.End, o.frame.End)
}

// namedWindow is windowDefinition for an entry of the WINDOW clause.
func (b *binder) namedWindow(s *scope, d *parser.Window, w *windowCall, seen map[string]bool) error {
	bound := s.boundWindows[d]
	if bound == nil {
		bound = &windowCall{}
		if err := b.windowDefinition(s, d, bound, seen); err != nil {
			return err
		}
		if s.boundWindows == nil {
			s.boundWindows = map[*parser.Window]*windowCall{}
		}
		s.boundWindows[d] = bound
	}
	w.partition, w.order, w.frame = slices.Clone(bound.partition), slices.Clone(bound.order), bound.frame
	return nil
}

// windowDefinition sets the partitioning, order and frame of w from d and from the window that d refers to.
func (b *binder) windowDefinition(s *scope, d *parser.Window, w *windowCall, seen map[string]bool) error {
	// OVER name uses a named window unchanged, whereas OVER (name …) extends it.
	if reference := d.Reference; reference != "" ||
		d.Name != "" && len(seen) == 0 && d.PartitionBy == nil && d.OrderBy == nil && d.Frame == nil {
		whole := reference == ""
		if whole {
			reference = d.Name
		}
		i := slices.IndexFunc(s.named, func(n *parser.Window) bool { return n.Name == reference })
		if i < 0 || seen[reference] {
			return b.fail(d.Position, pgerror.UndefinedObject, "window %q does not exist", reference)
		}
		seen[reference] = true
		if err := b.namedWindow(s, s.named[i], w, seen); err != nil {
			return err
		}
		if whole {
			return nil
		}
		switch {
		case len(d.PartitionBy) > 0:
			return b.fail(d.Position, pgerror.WindowingError,
				"cannot override PARTITION BY clause of window %q", reference)
		case len(d.OrderBy) > 0 && len(w.order) > 0:
			return b.fail(d.Position, pgerror.WindowingError, "cannot override ORDER BY clause of window %q", reference)
		case s.named[i].Frame != nil:
			err := b.fail(d.Position, pgerror.WindowingError,
				"cannot copy window %q because it has a frame clause", reference)
			if len(d.OrderBy) == 0 && d.Frame == nil {
				err = err.WithHint("Omit the parentheses in this OVER clause.")
			}
			return err
		}
	}
	outerClause, inside := s.clause, s.insideWindow
	s.clause, s.insideWindow = clausePartition, false
	defer func() { s.clause, s.insideWindow = outerClause, inside }()
	for _, e := range d.PartitionBy {
		v, err := b.scalar(s, e)
		if err != nil {
			return err
		}
		if v, err = b.textIfUnknown(v, leftmost(e)); err != nil {
			return err
		}
		if err := b.comparable(v.Type(), leftmost(e)); err != nil {
			return err
		}
		w.partition = append(w.partition, v)
	}
	for _, o := range d.OrderBy {
		v, err := b.orderValue(s, o)
		if err != nil {
			return err
		}
		if v, err = b.textIfUnknown(v, leftmost(o.Expression)); err != nil {
			return err
		}
		if err := b.sortable(v.Type(), o); err != nil {
			return err
		}
		w.order = append(w.order, sortKey{value: v, descending: o.Descending, nullsFirst: o.NullsFirst})
	}
	w.frame = plan.Frame{End: plan.FrameBound{Kind: plan.CurrentRow}}
	if d.Frame == nil {
		return nil
	}
	return b.frame(s, d, w)
}

func (b *binder) frame(s *scope, d *parser.Window, w *windowCall) error {
	f := d.Frame
	w.frame = plan.Frame{Mode: plan.FrameMode(f.Mode), Exclude: plan.FrameExclusion(f.Exclude)}
	names := [...]string{"RANGE", "ROWS", "GROUPS"}
	bound := func(p parser.FrameBound) (plan.FrameBound, error) {
		out := plan.FrameBound{Kind: plan.BoundKind(p.Kind)}
		if p.Offset == nil {
			return out, nil
		}
		s.clause = clause{"window " + names[f.Mode], false, false, false}
		v, err := b.scalar(s, p.Offset)
		if err != nil {
			return out, err
		}
		if b.levelOf(s, plan.ColumnsOf(v)) == s {
			return out, b.fail(leftmost(p.Offset), pgerror.InvalidColumnReference,
				"argument of %s must not contain variables", names[f.Mode])
		}
		want := types.Int8
		if f.Mode == parser.RangeFrame {
			if len(w.order) != 1 {
				return out, b.fail(d.Position, pgerror.WindowingError,
					"RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column")
			}
			ordered := w.order[0].value.Type().WithTypmod(-1)
			if ordered.OID == types.VarcharOID {
				ordered = types.Text
			}
			if want = rangeOffsetType(ordered, v.Type()); want == types.Int8 && isUnknown(v) {
				want = ordered
			}
			switch {
			case want != nil && types.CanCast(v.Type(), want, types.ImplicitCast):
			case rangeOffsetType(ordered, types.Unknown) == nil:
				return out, b.fail(leftmost(p.Offset), pgerror.FeatureNotSupported,
					"RANGE with offset PRECEDING/FOLLOWING is not supported for column type %s", ordered.String())
			default:
				return out, b.fail(leftmost(p.Offset), pgerror.FeatureNotSupported,
					"RANGE with offset PRECEDING/FOLLOWING is not supported for column type %s and offset type %s",
					ordered.String(), v.Type().WithTypmod(-1).String()).
					WithHint("Cast the offset value to an appropriate type.")
			}
		}
		r, ok, err := b.coerce(v, want, types.AssignmentCast, leftmost(p.Offset))
		if err == nil && !ok {
			err = b.fail(leftmost(p.Offset), pgerror.DatatypeMismatch, "argument of %s must be type %s, not type %s",
				names[f.Mode], want.String(), v.Type().String())
		}
		out.Offset = r
		return out, err
	}
	if f.Mode == parser.GroupsFrame && len(w.order) == 0 {
		return b.fail(d.Position, pgerror.WindowingError, "GROUPS mode requires an ORDER BY clause")
	}
	var err error
	if w.frame.Start, err = bound(f.Start); err != nil {
		return err
	}
	w.frame.End, err = bound(f.End)
	return err
}

// rangeOffsetType returns the type of a RANGE offset for an ordering column of type t, or nil if there is none.
func rangeOffsetType(t, offset *types.T) *types.T {
	switch t.OID {
	case types.Int2OID, types.Int4OID, types.Int8OID:
		return types.Int8
	case types.Float4OID, types.Float8OID:
		return types.Float8
	case types.NumericOID:
		return types.Numeric
	case types.DateOID, types.TimestampOID, types.TimestampTZOID, types.TimeOID, types.TimeTZOID, types.IntervalOID:
		if offset.OID == types.UnknownOID || offset.OID == types.IntervalOID {
			return types.Interval
		}
	}
	return nil
}

// setInList binds a set-returning function in a select list. It returns a reference to the output of the ProjectSet
// that projectSets adds later.
func (b *binder) setInList(
	s *scope, name string, e *parser.Call, bound *types.Bound, arguments []plan.Scalar,
) (plan.Scalar, error) {
	if !s.clause.sets {
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported,
			"set-returning functions are not allowed in %s", s.clause.name)
	}
	if len(bound.ReturnTypes) <= 1 { // Identical calls are evaluated only once.
		for _, o := range s.sets {
			if plan.SameFunction(o.item.Function, bound) && bound.Volatility != 'v' &&
				plan.EqualLists(o.item.Arguments, arguments) && !slices.ContainsFunc(arguments, plan.IsVolatile) {
				return b.Variable(o.item.Columns[0]), nil
			}
		}
	}
	call := &setCall{item: plan.SetItem{Function: bound, Arguments: arguments}, position: e.Position}
	used := plan.ColumnsOf(arguments...)
	for _, o := range s.sets {
		if used.Intersects(plan.ColumnSetOf(o.item.Columns...)) {
			call.level = max(call.level, o.level+1)
		}
	}
	s.sets = append(s.sets, call)
	if len(bound.ReturnTypes) > 1 {
		var fields []types.Field
		var values []plan.Scalar
		for i, t := range bound.ReturnTypes {
			id := b.newColumn(bound.ReturnNames[i], t, columnLabel{scope: s, aggregate: true})
			call.item.Columns = append(call.item.Columns, id)
			fields = append(fields, types.Field{Name: bound.ReturnNames[i], Type: t})
			values = append(values, b.Variable(id))
		}
		return &plan.RowOf{Fields: values, T: rowType(fields)}, nil
	}
	t := bound.Return
	if len(bound.ReturnTypes) == 1 {
		t = bound.ReturnTypes[0]
	}
	id := b.newColumn(name, t, columnLabel{scope: s, aggregate: true})
	call.item.Columns = []plan.ColumnID{id}
	if b.trace != nil {
		b.trace.calls[id] = e
	}
	return b.Variable(id), nil
}
