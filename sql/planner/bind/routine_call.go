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

// A call of a user-defined function is an ordinary plan.Call or plan.SetItem whose types.Bound has a Routine. It has
// one argument for each input parameter: the binder has put named arguments in order, supplied the defaults, collected
// the variadic arguments in an array, and added the checks of domains. routine_inline.go replaces some calls with the
// function's body.

// routineCalls records which kinds of user-defined functions a statement calls. See plan.Plan.CallsRoutines.
type routineCalls struct{ any, volatile bool }

func (r *routineCalls) note(f *types.Bound) {
	if f.RunsQueries {
		r.any = true
	}
	if f.Routine != nil {
		r.any, r.volatile = true, r.volatile || f.Volatility == 'v'
	}
}

// noteIn records the calls in an expression without subqueries, which another binder has bound.
func (r *routineCalls) noteIn(s plan.Scalar) {
	if call, ok := s.(*plan.Call); ok {
		r.note(call.Function)
	}
	plan.VisitChildren(s, r.noteIn)
}

// definedFunctions returns the user-defined routines that the call e can mean, in search path order.
func (b *binder) definedFunctions(e *parser.Call) ([]*catalog.Function, error) {
	if oid := b.calledFunction(e); oid != 0 && !oid.IsOfExtension() {
		f, err := catalog.DefinitionByOID[*catalog.Function](b.ctx, b.c.Resolver, oid)
		return []*catalog.Function{f}, err
	}
	if e.BuiltIn || b.stored != nil || (len(e.Names) > 1 && !inUserSchema(e)) {
		return nil, nil
	}
	home, err := b.homeSchema()
	if err != nil {
		return nil, err
	}
	name := catalog.Name{Schema: home, Object: e.Names[len(e.Names)-1]}
	if len(e.Names) > 1 {
		name.Schema = e.Names[len(e.Names)-2]
		if name.Schema == types.CairnSchema && types.CairnFunctions(name.Object) != nil {
			return nil, nil
		}
		if err := b.requireSchema(name.Schema, e.Position); err != nil {
			return nil, err
		}
	}
	found, err := b.c.Resolver.Functions(b.ctx, name)
	return found, b.positioned(err, e.Position)
}

// builtInFunctions returns the functions in pg_catalog or in Cairn's own schema that the call e can mean.
func builtInFunctions(e *parser.Call) []*types.Overload {
	switch name := e.Names[len(e.Names)-1]; {
	case !inUserSchema(e):
		return types.Functions(name)
	case e.Names[len(e.Names)-2] == types.CairnSchema:
		return types.CairnFunctions(name)
	}
	return nil
}

// overloadsOf returns the candidates for the overload resolution of the call e. describe returns the overload of a
// user-defined routine.
func (b *binder) overloadsOf(
	e *parser.Call, describe func(*catalog.Function) (*types.Overload, error),
) ([]*types.Overload, error) {
	defined, err := b.definedFunctions(e)
	if err != nil {
		return nil, err
	}
	members, err := b.memberFunctions(e)
	if err == nil && len(defined) == 0 {
		err = b.refuseLackingMember(e)
	}
	if err != nil || len(defined)+len(members) == 0 {
		return builtInFunctions(e), err
	}
	overloads, err := inPathOrder(b, defined, len(e.Names) == 1, describe)
	return slices.Concat(overloads, builtInFunctions(e), members), err
}

// inPathOrder describes user-defined functions or operators. If their name is unqualified, it sets their PathPosition.
func inPathOrder[D catalog.Definition](
	b *binder, defined []D, unqualified bool, describe func(D) (*types.Overload, error),
) (_ []*types.Overload, err error) {
	var path []*catalog.Schema
	if unqualified {
		if path, err = b.c.Resolver.SearchPath(b.ctx); err != nil {
			return nil, err
		}
	}
	builtIn := slices.IndexFunc(path, func(s *catalog.Schema) bool { return s.Name == catalog.PgCatalogSchemaName })
	overloads := make([]*types.Overload, len(defined))
	for i, f := range defined {
		if overloads[i], err = describe(f); err != nil {
			return nil, err
		}
		overloads[i].PathPosition =
			slices.IndexFunc(path, func(s *catalog.Schema) bool { return s.ID == f.SchemaOf() }) - builtIn
	}
	return overloads, nil
}

// routineOf returns the descriptor of the user-defined routine that a call was resolved to, and checks that the current
// user may execute it.
func (b *binder) routineOf(bound *types.Bound) (*catalog.Function, error) {
	f, err := catalog.DefinitionByOID[*catalog.Function](b.ctx, b.c.Resolver, bound.OID)
	if err != nil {
		return nil, err
	}
	b.dependOnDescriptor(f)
	if b.c.DescribeOnly {
		return f, nil
	}
	return f, b.require(f, catalog.MayExecute)
}

// routineArguments returns the argument for each of the parameters of a user-defined routine. values are the arguments
// of the call as written, and at has their positions.
func (b *binder) routineArguments(
	parameters []catalog.Parameter, bound *types.Bound, values []plan.Scalar, at []parser.Position,
) (_ []plan.Scalar, err error) {
	arguments := make([]plan.Scalar, len(bound.Args))
	for i, t := range bound.Args {
		switch from := bound.Order[i]; {
		case from < 0:
			arguments[i], err = b.defaultArgument(bound, parameters[i], t)
		case bound.Collected > 0 && i == len(arguments)-1:
			array := &plan.ArrayOf{T: t, Elements: make([]plan.Scalar, bound.Collected)}
			for k := 0; k < bound.Collected && err == nil; k++ {
				array.Elements[k], err = b.asParameter(values[from+k], t.Elem, at[from+k])
			}
			if err == nil {
				arguments[i] = b.fold(array)
			}
		default:
			arguments[i], err = b.asParameter(values[from], t, at[from])
		}
		if err != nil {
			return nil, err
		}
	}
	return arguments, nil
}

// asParameter converts an argument to the type of its parameter.
func (b *binder) asParameter(v plan.Scalar, t *types.T, at parser.Position) (plan.Scalar, error) {
	return b.asParameterBy(v, t, types.ImplicitCast, at)
}

// asParameterBy is like asParameter with another kind of cast. Unlike coerce, it checks domains in stored SQL too.
func (b *binder) asParameterBy(
	v plan.Scalar, t *types.T, context types.CastContext, at parser.Position,
) (plan.Scalar, error) {
	converted, err := b.mustCoerce(v, t, context, at)
	if err != nil || v.Type().DeclaredOID() == t.DeclaredOID() {
		return converted, err
	}
	if !b.asWritten { // An inlined body must see the parameter's type, and not the argument's domain.
		if converted.Type().Domain != 0 && t.Domain == 0 {
			converted = relabel(converted, converted.Type().AsDomain(nil))
		}
		return converted, nil
	}
	if converted.Type().Domain != 0 && t.Domain == 0 {
		// Show the conversion to the base type, which also keeps it when the text is bound again.
		cast, _ := types.FindCast(converted.Type(), t, types.ImplicitCast)
		converted = &plan.Cast{Input: converted, Cast: cast}
	}
	return b.asDomain(converted, v.Type(), t)
}

// defaultArgument binds the default of a parameter that a call omits.
func (b *binder) defaultArgument(call *types.Bound, p catalog.Parameter, t *types.T) (plan.Scalar, error) {
	f, err := catalog.DefinitionByOID[*catalog.Function](b.ctx, b.c.Resolver, call.OID)
	if err != nil {
		return nil, err
	}
	stored := b.expand(p.Default)
	e, err := b.c.ParseExpression(stored.text)
	if err != nil {
		return nil, err
	}
	defer b.enterStored(stored, b.role, f.Owner)()
	v, err := b.scalar(&scope{clause: clause{name: "DEFAULT expressions"}}, e)
	if err != nil {
		return nil, err
	}
	return b.asParameterBy(v, t, types.AssignmentCast, parser.NoPosition)
}

// functionArguments completes the resolution of a call of a user-defined function, and returns its arguments.
func (b *binder) functionArguments(
	e *parser.Call, bound *types.Bound, values []plan.Scalar, at []parser.Position,
) ([]plan.Scalar, error) {
	f, err := b.routineOf(bound)
	switch {
	case err != nil:
		return nil, err
	case f.Form == catalog.ProcedureForm:
		return nil, b.fail(e.Position, pgerror.WrongObjectType, "%s is a procedure", callSignature(e, values)).
			WithHint("To call a procedure, use CALL.")
	case f.Form == catalog.AggregateForm:
		return b.userAggregate(f, bound, values, at)
	}
	if err := linkInternal(f, bound); err != nil {
		return nil, err
	}
	return b.routineArguments(f.Inputs(), bound, values, at)
}

// scalarRoutine returns the expression for a call of a user-defined function that returns one value.
func (b *binder) scalarRoutine(
	in clause, e *parser.Call, bound *types.Bound, arguments []plan.Scalar,
) (plan.Scalar, error) {
	if value, err := b.inlineScalar(in, bound, arguments); err != nil || value != nil {
		return value, err
	}
	b.routines.note(bound)
	call := &plan.Call{Function: bound, Arguments: arguments, Position: b.at(e.Position)}
	if b.asWritten {
		call.Syntax = e
	}
	return b.fold(call), nil
}

// attributeRoutine binds x.name as the call name(x) of a user-defined function. It returns nil if there is none that
// takes x and returns one value.
func (b *binder) attributeRoutine(name string, x plan.Scalar) plan.Scalar {
	e := &parser.Call{Position: parser.NoPosition, Names: []string{name}, Arguments: make([]parser.Expression, 1)}
	arguments, bound, err := b.resolveCall(name, e, []plan.Scalar{x}, []parser.Position{parser.NoPosition})
	if err != nil || bound.Routine == nil || bound.Kind != types.ScalarFunction {
		return nil
	}
	value, _ := b.scalarRoutine(clause{}, e, bound, arguments) // It returns nil with an error.
	return value
}

// ProcedureCall is a bound CALL statement.
type ProcedureCall struct {
	// Procedure is the procedure's descriptor, and Routine has the types of its input parameters and, as Columns, its
	// output parameters.
	Procedure *catalog.Function
	Routine   *types.RoutineCall
	// Outputs has, for each of Routine.Columns, the argument that the statement passes for that parameter, or nil if it
	// relies on the default. PL/pgSQL assigns the results to these arguments.
	Outputs []parser.Expression
}

// Call binds a CALL statement. The plan returns one row, with a column for each input parameter of the procedure. The
// errors include 42883 if there is no such procedure, 42809 if the name is that of a function, and 42501.
func (b Binder) Call(e *parser.Call) (*ProcedureCall, plan.Logical, error) {
	call, arguments, err := b.b.procedureCall(e)
	if err != nil {
		return nil, plan.Logical{}, err
	}
	p, row := &plan.Plan{}, b.b.NewProjector(plan.EmptyRow())
	for i, a := range arguments {
		name := call.Procedure.Inputs()[i].Name
		p.Columns = append(p.Columns, plan.ResultColumn{ID: row.Named(a, name), Name: name, Type: a.Type()})
	}
	logical, err := b.b.logicalPlan(p, row.Finish())
	return call, logical, err
}

func (b *binder) procedureCall(e *parser.Call) (*ProcedureCall, []plan.Scalar, error) {
	// A procedure needs an argument for each OUT parameter. Drivers declare these as void, as they do for functions, so
	// PostgreSQL infers their types here.
	for _, argument := range e.Arguments {
		if p, ok := argument.(*parser.Parameter); ok && b.mayBeVoidParameter(p) {
			b.parameters[p.Number-1] = nil
		}
	}
	values, at, err := b.callArguments(&scope{clause: clause{name: "CALL arguments"}}, e)
	if err != nil {
		return nil, nil, err
	}
	if slices.ContainsFunc(values, plan.HasSubquery) {
		return nil, nil, b.fail(b.subqueryAt, pgerror.FeatureNotSupported, "cannot use subquery in CALL argument")
	}
	bound, err := b.resolveAmong(e, (*catalog.Function).OverloadInCall, values, at)
	if err != nil {
		return nil, nil, asProcedureError(err)
	}
	call := &ProcedureCall{}
	if bound.Routine != nil {
		if call.Procedure, err = b.routineOf(bound); err != nil {
			return nil, nil, err
		}
	}
	if call.Procedure == nil || call.Procedure.Form != catalog.ProcedureForm {
		return nil, nil, b.fail(e.Position, pgerror.WrongObjectType, "%s is not a procedure", callSignature(e, values)).
			WithHint("To call a function, use SELECT.")
	}
	all, err := b.routineArguments(call.Procedure.Parameters, bound, values, at)
	if err != nil {
		return nil, nil, err
	}
	routine := *bound.Routine
	routine.Args, call.Routine = nil, &routine
	var inputs []plan.Scalar
	for i, p := range call.Procedure.Parameters {
		if p.Mode.IsInput() {
			inputs, routine.Args = append(inputs, all[i]), append(routine.Args, bound.Routine.Args[i])
		}
		if p.Mode.IsOutput() && bound.Order[i] < 0 {
			call.Outputs = append(call.Outputs, nil)
		} else if p.Mode.IsOutput() {
			call.Outputs = append(call.Outputs, e.Arguments[bound.Order[i]])
		}
	}
	return call, inputs, nil
}

// asProcedureError rewords the error of a failed overload resolution for a CALL statement.
func asProcedureError(err error) error {
	e, ok := err.(*pgerror.Error)
	if !ok || (e.Code != pgerror.UndefinedFunction && e.Code != pgerror.AmbiguousFunction) {
		return err
	}
	reworded := *e
	reworded.Message = strings.Replace(e.Message, "function", "procedure", 1)
	reworded.Hint = strings.Replace(e.Hint, "function", "procedure", 1)
	return &reworded
}

// callSignature formats the name of a call and the types of its arguments for a message.
func callSignature(e *parser.Call, values []plan.Scalar) string {
	return strings.Join(e.Names, ".") + "(" + types.ArgumentList(typesOfScalars(values), e.ArgumentNames) + ")"
}

func typesOfScalars(values []plan.Scalar) []*types.T {
	ts := make([]*types.T, len(values))
	for i, v := range values {
		ts[i] = v.Type()
	}
	return ts
}
