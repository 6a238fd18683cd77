package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// routineBody gives the statements of a SQL routine access to its parameters.
type routineBody struct {
	function *catalog.Function
	// arguments has the value of each input parameter: a plan.Parameter, or the caller's expression if the call is
	// being inlined.
	arguments []plan.Scalar
	// caller is the body that contains the call that is being inlined, or nil.
	caller *routineBody
}

// bodyOverParameters returns the body of f in which $1, $2, … are parameters of the plan, or nil if f is nil.
func bodyOverParameters(f *catalog.Function, parameters []*types.T) *routineBody {
	if f == nil {
		return nil
	}
	body := &routineBody{function: f}
	for i, t := range parameters {
		body.arguments = append(body.arguments, &plan.Parameter{Index: i + 1, T: t})
	}
	return body
}

// ParameterNamed resolves a dotted name that begins with one of the inputs of a SQL routine, which may be qualified
// with the name of the routine. It returns the parameter's index, or -1, and the names that follow the parameter.
func ParameterNamed(routine string, inputs []catalog.Parameter, names []string) (int, []string) {
	index := func(name string) int {
		return slices.IndexFunc(inputs, func(p catalog.Parameter) bool { return p.Name == name })
	}
	if len(names) > 1 && names[0] == routine && index(names[1]) >= 0 {
		return index(names[1]), names[2:]
	}
	return index(names[0]), names[1:]
}

// find is ParameterNamed for a body, which may be nil. It returns the parameter's argument, or nil.
func (r *routineBody) find(names []string) (plan.Scalar, []string) {
	if r == nil || len(names) == 0 {
		return nil, nil
	}
	i, rest := ParameterNamed(r.function.Name, r.function.Inputs(), names)
	if i < 0 {
		return nil, nil
	}
	return r.arguments[i], rest
}

// columnOrParameter binds a name as a column or, if there is no such column, as a parameter of the SQL routine whose
// body is being bound.
func (b *binder) columnOrParameter(s *scope, e *parser.ColumnReference) (plan.Scalar, error) {
	column, err := b.columnReference(s, e)
	if err == nil || (pgerror.Code(err) != pgerror.UndefinedColumn && pgerror.Code(err) != pgerror.UndefinedTable) {
		return column, err
	}
	switch v, fields := b.body.find(e.Names); {
	case v == nil || len(fields) > 1:
		return nil, err
	case len(fields) == 1:
		return b.field(v, fields[0], e.Position)
	default:
		return v, nil
	}
}

// starOfRelationOrParameter expands name.* for a relation or, if there is no such relation, for a parameter of the SQL
// routine whose body is being bound.
func (b *binder) starOfRelationOrParameter(s *scope, e *parser.ColumnReference) ([]queryColumn, error) {
	columns, _, err := b.star(s, e)
	if v, _ := b.body.find(e.Names); v == nil || pgerror.Code(err) != pgerror.UndefinedTable {
		return columns, err
	}
	row := &parser.ColumnReference{Position: e.Position, Names: e.Names}
	return b.starOfRow(s, &parser.Indirection{
		Position: e.Position, Argument: row, Steps: []parser.IndirectionStep{{Star: true}},
	})
}

// InRoutine returns a copy of c for binding the statements of the SQL routine f over its declared parameter types.
func (c *Context) InRoutine(f *catalog.Function) (*Context, error) {
	o, err := f.Overload()
	inside := *c
	inside.Routine, inside.ParameterTypes, inside.DescribeOnly = f, o.Args, true
	return &inside, err
}

// ParseBody returns the statements of a SQL routine. Their positions refer to f.Body, unless the routine has a Standard
// body. Each statement of such a body must be bound with its stored SQL as Substitution.Stored.
func ParseBody(c *Context, f *catalog.Function) (statements []parser.Statement, _ error) {
	if f.Standard == nil {
		return c.BodyGrammar(f).ParseWithin(c.Ctx, c.Types.Budget, f.Body)
	}
	for _, sql := range f.Standard.Statements {
		parsed, err := c.parse(sql)
		if err != nil {
			return nil, err
		}
		statements = append(statements, parsed...)
	}
	return statements, nil
}

// ResultTypes returns the type to which each column of the last statement of a SQL routine must be converted. columns
// are the types of those columns, and result is the routine's result type, which must not be void. spread is true if
// the columns are the fields of the result, and false if the only column is the result itself. The error is 42P13 if
// the columns do not fit.
func ResultTypes(f *catalog.Function, result *types.T, columns []*types.T) (targets []*types.T, spread bool, _ error) {
	fits := func(from, to *types.T) bool {
		_, ok := types.FindCast(from, to, types.AssignmentCast)
		return ok || from.OID == to.OID || from.OID == types.UnknownOID
	}
	if result.Family != types.TupleFamily {
		switch {
		case len(columns) != 1:
			return nil, false, ResultMismatch(result, "Final statement must return exactly one column.")
		case !fits(columns[0], result):
			return nil, false, ResultMismatch(result, "Actual return type is %s.", columns[0].SignatureName())
		}
		return []*types.T{result}, false, nil
	}
	if len(columns) == 1 && f.Form != catalog.ProcedureForm && columns[0].Family == types.TupleFamily {
		switch c := columns[0]; {
		case result.OID == types.RecordOID && len(result.Fields) == 0:
			return columns, false, nil
		case c.OID == result.OID || c.OID == types.RecordOID || result.OID == types.RecordOID:
			return []*types.T{result}, false, nil
		}
	}
	if result.OID == types.RecordOID && len(result.Fields) == 0 {
		return columns, true, nil
	}
	for i, c := range columns {
		if i >= len(result.Fields) {
			return nil, false, ResultMismatch(result, "Final statement returns too many columns.")
		}
		targets = append(targets, result.Fields[i].Type)
		if !fits(c, targets[i]) {
			return nil, false, ResultMismatch(result, "Final statement returns %s instead of %s at column %d.",
				c.SignatureName(), targets[i].SignatureName(), i+1)
		}
	}
	if len(columns) < len(result.Fields) {
		return nil, false, ResultMismatch(result, "Final statement returns too few columns.")
	}
	return targets, true, nil
}

// ResultMismatch returns error 42P13 for a SQL routine whose last statement does not produce its result type.
func ResultMismatch(result *types.T, detail string, arguments ...any) error {
	return pgerror.Newf(pgerror.InvalidFunctionDefinition, "return type mismatch in function declared to return %s",
		result.SignatureName()).
		WithDetail(detail, arguments...)
}

// NoResult returns error 42P13 for a SQL routine that must return a value, but whose last statement has no rows.
func NoResult(result *types.T) error {
	return ResultMismatch(result, "Function's final statement must be SELECT or INSERT/UPDATE/DELETE/MERGE RETURNING.")
}

// CallWithOutputs returns error 0A000 for a CALL in a SQL routine that would return a row.
func CallWithOutputs() error {
	return pgerror.New(pgerror.FeatureNotSupported,
		"calling procedures with output arguments is not supported in SQL functions")
}

// IsPlanned reports whether a statement is one that Binder.Statement accepts.
func IsPlanned(statement parser.Node) bool {
	switch statement.(type) {
	case parser.Query, *parser.Insert, *parser.Update, *parser.Delete, *parser.Merge:
		return true
	}
	return false
}

// CheckRoutine validates the body of a SQL routine for CREATE FUNCTION. It binds the statements, unless the types of
// the parameters depend on the call, and checks the result. The position of an error refers to f.Body.
func CheckRoutine(c *Context, f *catalog.Function) error {
	statements, err := ParseBody(c, f)
	if err != nil {
		return err
	}
	o, err := f.Overload()
	if err != nil || slices.ContainsFunc(o.Args, (*types.T).IsPolymorphic) {
		return err
	}
	bound, err := types.ResolveAmong([]*types.Overload{o}, f.Name, o.Args, nil, true)
	if err != nil {
		return err
	}
	inside, err := c.InRoutine(f)
	if err != nil {
		return err
	}
	inside.Text = f.Body
	var columns []*types.T
	for i, s := range statements {
		if f.Standard != nil {
			inside.stored = f.Standard.Statements[i]
		}
		if columns, err = resultOfStatement(inside, s.AST); err != nil {
			return err
		}
	}
	switch {
	case bound.Return.OID == types.VoidOID || f.MySQL:
	case columns == nil:
		err = NoResult(bound.Return)
	default:
		_, _, err = ResultTypes(f, bound.Return, columns)
	}
	return err
}

// resultOfStatement binds a statement of a SQL routine, and returns the types of its columns. They are nil if the
// statement returns no rows, or if it is a utility statement.
func resultOfStatement(c *Context, statement parser.Node) ([]*types.T, error) {
	return withBinder(c, func(b *binder) (columns []*types.T, _ error) {
		if s, ok := statement.(*parser.CallProcedure); ok {
			call, _, err := b.procedureCall(s.Call)
			if err == nil && call.Outputs != nil {
				err = CallWithOutputs()
			}
			return nil, err
		}
		if !IsPlanned(statement) {
			return nil, nil
		}
		p, err := b.statement(statement)
		if err != nil {
			return nil, err
		}
		if p.Plan.Tag == plan.TagSelect {
			columns = []*types.T{}
		}
		for _, k := range p.Plan.Columns {
			columns = append(columns, k.Type)
		}
		return columns, nil
	})
}
