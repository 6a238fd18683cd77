package bind

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// setCall is a call of a set-returning function in a select list.
type setCall struct {
	item     plan.SetItem
	level    int // nesting level; calls in the arguments of other calls are evaluated first
	position parser.Position
}

// rejectSetFunctions returns an error if the operands of a conditional construct, such as CASE or COALESCE, contain a
// set-returning function. The parameter before is the value of len(s.sets) before the operands were bound, and what
// names the construct in the error.
func (b *binder) rejectSetFunctions(s *scope, before int, what string) error {
	if len(s.sets) == before {
		return nil
	}
	return b.fail(s.sets[len(s.sets)-1].position, pgerror.FeatureNotSupported,
		"set-returning functions are not allowed in %s", what).
		WithHint("You might be able to move the set-returning function into a LATERAL FROM item.")
}

// sortKey is an ORDER BY key that has not been projected to a column yet.
type sortKey struct {
	value      plan.Scalar
	descending bool
	nullsFirst bool
}

// call binds a call of any kind of function.
func (b *binder) call(s *scope, e *parser.Call) (plan.Scalar, error) {
	if length := b.pathLength(s, e); length != nil {
		return length, nil
	}
	if e.LooseCoercion {
		argument := func(a parser.Expression) (plan.Scalar, error) { return b.scalar(s, a) }
		if x, err := b.coercions().SpecialForm(e, argument); x != nil || err != nil {
			return x, err
		}
	}
	e, err := b.withoutVoidParameters(s, e)
	if err != nil {
		return nil, err
	}
	if e, err = b.preferStored(e); err != nil {
		return nil, err
	}
	x, err := b.anyCall(s, e)
	if err != nil {
		return nil, err
	}
	return b.callResult(e, x)
}

// withoutVoidParameters returns a call without those arguments that are parameters of the type void. PostgreSQL ignores
// them, so that a driver can write a placeholder for each OUT parameter of a function, as JDBC's syntax requires.
func (b *binder) withoutVoidParameters(s *scope, e *parser.Call) (*parser.Call, error) {
	if e.WithinGroup || !slices.ContainsFunc(e.Arguments, b.mayBeVoidParameter) {
		return e, nil
	}
	call := *e
	call.Arguments, call.ArgumentNames = nil, nil
	for i, argument := range e.Arguments {
		if b.mayBeVoidParameter(argument) {
			value, err := b.scalar(s, argument)
			if err != nil {
				return nil, err
			}
			if p, ok := value.(*plan.Parameter); ok && p.T.OID == types.VoidOID {
				continue
			}
		}
		call.Arguments = append(call.Arguments, argument)
		if e.ArgumentNames != nil {
			call.ArgumentNames = append(call.ArgumentNames, e.ArgumentNames[i])
		}
	}
	return &call, nil
}

// mayBeVoidParameter reports whether an expression is a parameter that is declared as void or is cast to it.
func (b *binder) mayBeVoidParameter(e parser.Expression) bool {
	switch e := e.(type) {
	case *parser.Cast:
		_, isParameter := e.Argument.(*parser.Parameter)
		return isParameter && slices.Contains(e.Type.Names, types.Void.Name)
	case *parser.Parameter:
		declared := b.c.ParameterTypes
		return e.Number >= 1 && e.Number <= len(declared) && declared[e.Number-1] == types.Void
	}
	return false
}

func (b *binder) anyCall(s *scope, e *parser.Call) (plan.Scalar, error) {
	name := e.Names[len(e.Names)-1]
	isAggregate, isWindow := b.functionKinds(e)
	if e.Over == nil && isAggregate && (!isWindow || e.WithinGroup) {
		// The name is that of a built-in aggregate. If a user-defined function has the same name, overload resolution
		// below chooses between them by the argument types.
		if defined, err := b.definedFunctions(e); err != nil {
			return nil, err
		} else if len(defined) == 0 || e.Star || e.WithinGroup {
			return b.aggregate(s, name, e)
		}
	}
	if e.Over != nil {
		return b.window(s, name, e)
	}
	if is, err := b.callsUserAggregate(e); err != nil {
		return nil, err
	} else if is {
		return b.aggregate(s, name, e)
	}
	discarded := len(b.foldedAwayOperands)
	values, at, err := b.callArguments(s, e)
	if err != nil {
		return nil, err
	}
	if t := b.memberTypeCalled(e, values); t != nil {
		return b.explicitCast(values[0], t, e.Position)
	}
	arguments, bound, err := b.resolveCall(name, e, values, at)
	if err != nil {
		// No function matches, so try the other meanings of a call with one argument: f(row) can mean row.f, and
		// type('text') can mean a cast.
		if len(values) == 1 && !e.LooseCoercion && b.stored == nil {
			if field, missing := b.field(values[0], name, e.Position); missing == nil {
				return field, nil
			}
			to := &parser.TypeName{Position: e.Position, Names: e.Names}
			if t, missing := b.typeName(to); missing == nil && (isUnknown(values[0]) || t.OID == values[0].Type().OID) {
				return b.explicitCast(values[0], castTarget(e.Arguments[0], values[0], t), e.Position)
			}
		}
		return nil, err
	}
	switch {
	case bound.Kind == types.AggregateFunction, e.WithinGroup && hypotheticalSet(name) != nil:
		b.foldedAwayOperands = b.foldedAwayOperands[:discarded] // The arguments are bound again.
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
	if bound.Routine != nil && bound.Kind == types.ScalarFunction {
		return b.scalarRoutine(s.clause, e, bound, arguments)
	}
	if bound.Kind == types.SetFunction {
		value, err := b.setInList(s, name, e, bound, arguments)
		if err != nil {
			return nil, err
		}
		return b.checkPopulated(bound, value)
	}
	b.routines.note(bound)
	call := &plan.Call{Function: bound, Arguments: arguments, Position: b.at(e.Position)}
	if b.asWritten && !e.LooseCoercion {
		call.Syntax = e
	}
	return b.checkPopulated(bound, b.fold(call))
}

// checkPopulated adds domain checks to the result of json_populate_record and related functions. Other functions only
// return values that have already been checked.
func (b *binder) checkPopulated(f *types.Bound, value plan.Scalar) (plan.Scalar, error) {
	if f == nil || b.asWritten || !value.Type().HasDomain() || (!f.RunsQueries && !f.Has(types.FillsRows)) {
		return value, nil
	}
	return b.checked(value, value.Type())
}

// inUserSchema reports whether a call is qualified with a schema other than pg_catalog and information_schema.
func inUserSchema(e *parser.Call) bool {
	if len(e.Names) < 2 {
		return false
	}
	schema := e.Names[len(e.Names)-2]
	return schema != catalog.PgCatalogSchemaName && schema != catalog.InformationSchemaName
}

// functionKinds reports whether the name of a call has aggregate overloads, and whether it has other overloads.
func (b *binder) functionKinds(e *parser.Call) (aggregate, other bool) {
	members, _ := b.memberFunctions(e) // The resolution of the call reports any error.
	for _, o := range append(members, builtInFunctions(e)...) {
		switch {
		case o.Kind == types.AggregateFunction:
			aggregate = true
		default:
			other = true
		}
	}
	return aggregate, other || (inUserSchema(e) && !aggregate)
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
	if e.JSON != nil {
		return b.resolveJSON(e, values, at)
	}
	bound, err := b.resolveAmong(e, (*catalog.Function).Overload, values, at)
	if err != nil {
		return nil, nil, err
	}
	if bound.Routine != nil {
		arguments, err := b.functionArguments(e, bound, values, at)
		return arguments, b.sponsored(bound), err
	}
	if err := b.refuseJSONCasts(bound, values, e.Position); err != nil {
		return nil, nil, err
	}
	if texts, err := b.withDefinedTextCasts(bound, values); err != nil {
		return nil, nil, err
	} else if texts != nil {
		return b.resolveCall(name, e, texts, at)
	}
	if last := len(values) - 1; e.Variadic && values[last].Type().Elem == nil &&
		bound.Overload.Args[len(bound.Overload.Args)-1].OID == types.AnyOID {
		return nil, nil, b.fail(at[last], pgerror.DatatypeMismatch, "VARIADIC argument must be an array")
	}
	if err := checkCollectedParameters(e, bound, values); err != nil {
		return nil, nil, err
	}
	arguments := make([]plan.Scalar, len(bound.Args))
	for i, t := range bound.Args {
		from := i
		if bound.Order != nil {
			from = bound.Order[i]
		}
		if from < 0 {
			arguments[i] = &plan.Constant{Value: bound.Default[i], T: t}
			continue
		}
		if from >= len(values) {
			return nil, nil, b.fail(e.Position, pgerror.Internal,
				"function %s was bound to arguments that it was not given", name)
		}
		if arguments[i], err = b.mustCoerce(values[from], t, types.ImplicitCast, at[from]); err != nil {
			return nil, nil, err
		}
		// A parameter such as $1 is still untyped here if the function accepts any type. It becomes text.
		if p, ok := arguments[i].(*plan.Parameter); ok && p.T.OID == types.UnknownOID {
			if arguments[i], err = b.parameterAs(p, types.Text, at[from]); err != nil {
				return nil, nil, err
			}
		}
	}
	return arguments, b.sponsored(bound), nil
}

// checkCollectedParameters returns error 42P18 if a parameter without a type is among the arguments that VARIADIC "any"
// collects, as in concat($1), because the result would depend on a guess.
func checkCollectedParameters(e *parser.Call, bound *types.Bound, values []plan.Scalar) error {
	last := len(bound.Overload.Args) - 1
	if e.LooseCoercion || !bound.Overload.Variadic || bound.Overload.Args[last].OID != types.AnyOID {
		return nil
	}
	for _, v := range values[min(last, len(values)):] {
		if p, ok := v.(*plan.Parameter); ok && p.Literal == nil && p.T.OID == types.UnknownOID {
			return errUntypedParameter(p.Index)
		}
	}
	return nil
}

// resolveAmong chooses the overload for a call with the given arguments. describe is as for overloadsOf.
func (b *binder) resolveAmong(
	e *parser.Call, describe func(*catalog.Function) (*types.Overload, error), values []plan.Scalar,
	at []parser.Position,
) (*types.Bound, error) {
	for i := 1; i < len(e.ArgumentNames); i++ {
		switch name := e.ArgumentNames[i]; {
		case name == "" && e.ArgumentNames[i-1] != "":
			return nil, b.fail(at[i], pgerror.Syntax, "positional argument cannot follow named argument")
		case name != "" && slices.Contains(e.ArgumentNames[:i], name):
			return nil, b.fail(at[i], pgerror.Syntax, "argument name %q used more than once", name)
		}
	}
	functions, err := b.overloadsOf(e, describe)
	if err != nil {
		return nil, err
	}
	name := catalog.Name{Object: e.Names[len(e.Names)-1]}
	written := name.Object
	if inUserSchema(e) {
		name.Schema = e.Names[len(e.Names)-2]
		written = name.Schema + "." + name.Object
	}
	r := b.builtInResolution()
	if !e.BuiltIn && (b.stored == nil || b.calledFunction(e) != 0) {
		r = b.resolution(typesOfScalars(values)...)
	}
	resolve := func(candidates []*types.Overload) (*types.Bound, error) {
		return r.ResolveAmong(candidates, written, typesOfScalars(values), e.ArgumentNames, e.Variadic)
	}
	bound, err := resolve(functions)
	if err != nil {
		return nil, b.unresolved(err, written, e)
	}
	return bound, b.checkChoice(name, bound, functions, resolve)
}

// unresolved adjusts the error of a failed overload resolution. It shows the function's name as written, and adds a
// position unless the error concerns polymorphic types.
func (b *binder) unresolved(err error, name string, e *parser.Call) error {
	if code := pgerror.Code(err); code == pgerror.DatatypeMismatch || code == pgerror.UndefinedObject {
		return err
	}
	if inUserSchema(e) && b.stored == nil && !e.LooseCoercion {
		name := e.Names[len(e.Names)-2]
		schema, err := b.c.Resolver.SchemaNamed(b.ctx, name)
		if err != nil {
			return err
		}
		if schema == nil && name != catalog.TemporarySchemaAlias {
			return b.positioned(catalog.UndefinedSchema(name), e.Position)
		}
	}
	if c, ok := err.(*pgerror.Error); ok && len(e.Names) > 1 {
		qualified := *c
		qualified.Message = strings.Replace(c.Message, "function "+name, "function "+strings.Join(e.Names, "."), 1)
		err = &qualified
	}
	return b.positioned(err, e.Position)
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
			if !plan.SameFunction(o.item.Function, bound) || !plan.EqualLists(o.item.Arguments, arguments) {
				continue
			}
			isVolatile := bound.Volatility == 'v' || slices.ContainsFunc(arguments, plan.IsVolatile)
			if s.clause.namesTargets() || !isVolatile {
				return b.Variable(o.item.Columns[0]), nil
			}
		}
	}
	b.routines.note(bound)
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
		return &plan.RowOf{Fields: values, T: types.RecordOf(fields)}, nil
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
