package routine

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/types"
)

// This file runs the functions and procedures that are written in SQL, unless the binder has inlined them. The
// statements run in order, and the rows of the last one are the result.

// checkSQLBody validates the body of a routine that is written in SQL.
func (rn *Runner) checkSQLBody(ctx context.Context, f *catalog.Function) error {
	return bind.CheckRoutine(rn.Planner.BindContext(ctx, rn.Tx.Catalog, "", nil), f)
}

// sqlBody is the compiled body of a SQL routine. It implements routineBody.
type sqlBody struct {
	runner     *Runner
	function   *catalog.Function
	inputs     []catalog.Parameter
	statements []*nestedStatement
	// arguments are the types of the inputs, and result is the declared result type, with polymorphic types resolved.
	arguments []*types.T
	result    *types.T
	// shape describes the rows that the last statement returned in the latest call.
	shape *resultShape
}

// compileSQL parses the body of a routine that is written in SQL. Each statement is planned when it first runs.
func (rn *Runner) compileSQL(
	ctx context.Context, f *catalog.Function, call *types.RoutineCall,
) (routineBody, error) {
	statements, err := bind.ParseBody(rn.Planner.BindContext(ctx, rn.Tx.Catalog, "", nil), f)
	if err != nil {
		return nil, err
	}
	b := &sqlBody{runner: rn, function: f, inputs: f.Inputs(), arguments: call.Args, result: call.Return}
	if f.Return.OID == types.RecordOID && len(f.Outputs()) == 0 {
		b.result = types.Record // Each call has its own column definition list.
	}
	for i, statement := range statements {
		if statement.AsOfWithoutTables {
			return nil, pgerror.Unsupported("AS OF SYSTEM TIME without a table in a routine")
		}
		n := &nestedStatement{
			runner: rn, source: plpgsql.Source{Text: f.Body, SQL: f.Body}, statements: statements[i : i+1],
			sqlRoutine: f,
		}
		b.statements = append(b.statements, n)
		if f.Standard != nil {
			n.stored = f.Standard.Statements[i]
		}
	}
	return b, nil
}

// sqlCall is a call of a SQL routine that is in progress. It implements bind.Variables and plpgsql.Activity.
type sqlCall struct {
	*sqlBody
	*plpgsql.Invocation
	// running is the index of the current statement, or -1 while the routine as a whole is being checked.
	running int
}

// Call implements routineBody.
func (b *sqlBody) Call(ctx context.Context, in *plpgsql.Invocation) (types.Datum, error) {
	c := &sqlCall{sqlBody: b, Invocation: in}
	b.runner.describe(c)
	d, err := c.run(ctx)
	if err != nil {
		return types.DNull, b.runner.Notices.Trace(err)
	}
	return d, nil
}

func (c *sqlCall) run(ctx context.Context) (types.Datum, error) {
	for c.running = 0; c.running < len(c.statements); c.running++ {
		if c.running == len(c.statements)-1 && c.result.OID != types.VoidOID {
			return c.runLast(ctx)
		}
		if _, err := c.execute(ctx, 0, nil); err != nil {
			return types.DNull, err
		}
	}
	c.running = -1
	if c.result.OID != types.VoidOID {
		return types.DNull, bind.NoResult(c.result)
	}
	return types.DNull, nil
}

// execute runs the current statement.
func (c *sqlCall) execute(ctx context.Context, limit int64, emit plpgsql.Emit) (plpgsql.Result, error) {
	n := c.statements[c.running]
	result, err := n.Execute(ctx, c, limit, emit)
	if err == nil && result.Tag == "CALL" && result.RowType != nil {
		c.running, err = -1, bind.CallWithOutputs()
	}
	return result, err
}

// runLast runs the statement that computes the result. A function that returns one value takes the first row.
func (c *sqlCall) runLast(ctx context.Context) (types.Datum, error) {
	value, limit := types.DNull, int64(1)
	if c.function.ReturnsSet {
		limit = 0
	}
	result, err := c.execute(ctx, limit, func(rowType *types.T, row []types.Datum) (err error) {
		if value, err = c.resultOf(ctx, rowType, row); err != nil || !c.function.ReturnsSet {
			return err
		}
		return c.Emit(value)
	})
	switch {
	case err != nil:
	case result.RowType == nil:
		c.running, err = -1, bind.NoResult(c.result)
	case result.Count == 0:
		_, err = c.shapeOf(result.RowType)
	}
	return value, err
}

// resultShape says how the rows of the last statement become values of the result type. See bind.ResultTypes.
type resultShape struct {
	rowType, result *types.T
	targets         []*types.T
	spread          bool
}

// shapeOf checks the rows of the last statement against the result type.
func (c *sqlCall) shapeOf(rowType *types.T) (_ *resultShape, err error) {
	result := c.result
	if c.Expected != nil {
		result = c.Expected
	}
	if s := c.shape; s != nil && s.rowType == rowType && s.result == result {
		return s, nil
	}
	s := &resultShape{rowType: rowType, result: result, targets: []*types.T{result}}
	columns := make([]*types.T, len(rowType.Fields))
	for i, f := range rowType.Fields {
		columns[i] = f.Type
	}
	if !c.function.MySQL {
		if s.targets, s.spread, err = bind.ResultTypes(c.function, result, columns); err != nil {
			c.running = -1
			return nil, err
		}
	}
	c.shape = s
	return s, nil
}

// resultOf converts a row of the last statement to a value of the result type.
func (c *sqlCall) resultOf(ctx context.Context, rowType *types.T, row []types.Datum) (types.Datum, error) {
	s, err := c.shapeOf(rowType)
	if err != nil {
		return types.DNull, err
	}
	if !s.spread {
		if s.result.OID == types.RecordOID {
			if !row[0].Null {
				_, err = s.result.Unpack(row[0].Tuple())
			}
			return row[0], err
		}
		return c.convert(ctx, row[0], rowType.Fields[0].Type, s.result)
	}
	elements := make([]types.Datum, len(row))
	for i, d := range row {
		if elements[i], err = c.convert(ctx, d, rowType.Fields[i].Type, s.targets[i]); err != nil {
			return types.DNull, err
		}
	}
	if len(s.result.Fields) == 0 {
		return types.NewRow(rowType, elements), nil
	}
	if s.result.Domain != 0 {
		base := s.result.AsDomain(nil)
		return c.convert(ctx, types.NewRow(base, elements), base, s.result)
	}
	return types.NewRow(s.result, elements), nil
}

func (c *sqlCall) convert(ctx context.Context, d types.Datum, from, to *types.T) (types.Datum, error) {
	if from.DeclaredOID() == to.DeclaredOID() && (to.Typmod < 0 || to.Typmod == from.Typmod) {
		return d, nil
	}
	return routineHost{c.runner}.Convert(ctx, d, from, to)
}

// Context implements plpgsql.Activity. PostgreSQL plans and checks all statements before it runs the first, so the
// errors of those steps occur "during startup".
func (c *sqlCall) Context() string {
	if c.running < 0 || c.isRefused(c.statements[c.running]) {
		return fmt.Sprintf("SQL function \"%s\" during startup", c.function.Name)
	}
	return fmt.Sprintf("SQL function \"%s\" statement %d", c.function.Name, c.running+1)
}

// isRefused reports whether a statement that has been started could not be planned, or is not allowed in the routine.
func (c *sqlCall) isRefused(n *nestedStatement) bool {
	statement := n.statements[0].AST
	if !bind.IsPlanned(statement) {
		return c.function.Volatility != 'v' || n.checkAllowed() != nil
	}
	return n.plan == nil || (c.function.Volatility != 'v' && !n.plan.cached.Plan.ReadOnly)
}

// Function implements bind.FunctionVariables.
func (c *sqlCall) Function() *catalog.Function { return c.function }

// Conflict implements bind.Variables. In a SQL routine, a column hides a parameter of the same name.
func (*sqlCall) Conflict() bind.Conflict { return bind.UseColumn }

// Lookup implements bind.Variables.
func (c *sqlCall) Lookup(names []string) (bind.VariableReference, []string, bool) {
	i, rest := bind.ParameterNamed(c.function.Name, c.inputs, names)
	if number, ok := strings.CutPrefix(names[0], "$"); ok && i < 0 {
		n, _ := strconv.Atoi(number) // Anything but a number gives 0, which is no parameter.
		i, rest = n-1, names[1:]
	}
	return bind.VariableReference{Slot: i}, rest, i >= 0 && i < len(c.inputs)
}

// Read implements bind.Variables.
func (c *sqlCall) Read(r *bind.VariableReference) (*types.Datum, *types.T, error) {
	return &c.Arguments[r.Slot], c.arguments[r.Slot], nil
}
