package routine

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/types"
)

// nestedStatement is a statement or an expression of a routine, with its cached plan. It implements plpgsql.Statement,
// which documents the exported methods, and corresponds to a plan of PostgreSQL's server programming interface (SPI).
// Its methods must be called inside a routine frame.
type nestedStatement struct {
	runner *Runner
	source plpgsql.Source
	// statements is nil until source.SQL has been parsed, unless the creator sets it. Only a dynamic source can have
	// more or fewer than one statement.
	statements []parser.Statement
	// part is the target of a plpgsql.PartAssignment.
	part parser.Expression
	// sqlRoutine is set for a statement of a routine in the language SQL. Such a statement has other error messages,
	// and no CONTEXT line of its own.
	sqlRoutine *catalog.Function
	// inScript is set for a statement of an extension's script, which is dynamic but not run by EXECUTE.
	inScript bool
	// stored is set for a statement of a SQL-standard body.
	stored catalog.StoredSQL
	plan   *nestedPlan
}

// Context implements plpgsql.Activity.
func (n *nestedStatement) Context() string {
	switch {
	case n.sqlRoutine != nil || n.source.Text == "":
		return ""
	case n.source.Kind == plpgsql.Expression:
		return `SQL expression "` + n.source.Text + `"`
	case n.source.Kind == plpgsql.Assignment, n.source.Kind == plpgsql.PartAssignment:
		return `PL/pgSQL assignment "` + n.source.Text + `"`
	}
	return `SQL statement "` + n.source.Text + `"`
}

// begin makes the statement the innermost activity, and parses it if necessary. The caller must call end.
func (n *nestedStatement) begin(ctx context.Context) (err error) {
	n.runner.Notices.PushFrame(n)
	if n.statements != nil {
		return nil
	}
	if n.source.Kind == plpgsql.Dynamic {
		if n.source.SQL, err = n.runner.Settings.StandardStrings(n.source.SQL); err != nil {
			return err
		}
	}
	statements, err := routineHost{n.runner}.Parse(ctx, n.source.SQL)
	switch {
	case err != nil:
		return err
	case n.source.Kind != plpgsql.Dynamic && len(statements) != 1:
		return pgerror.New(pgerror.Syntax, "cannot insert multiple commands into a prepared statement")
	case slices.ContainsFunc(statements, func(s parser.Statement) bool { return s.AsOfWithoutTables }):
		return pgerror.Unsupported("AS OF SYSTEM TIME without a table in a routine")
	case n.source.Kind == plpgsql.PartAssignment:
		q, ok := statements[0].AST.(*parser.Select)
		if !ok || len(q.Targets) < 2 {
			return pgerror.New(pgerror.Syntax, "invalid assignment")
		}
		value := *q
		n.part, value.Targets = q.Targets[0].Expression, q.Targets[1:]
		statements = []parser.Statement{{AST: &value, Text: statements[0].Text}}
	}
	for i := range statements {
		n.runner.Notices.NoteLongNames(&statements[i])
	}
	n.statements = statements
	return nil
}

// end ends the activity that begin began, and gives an error its context. As in PostgreSQL, an error with a position
// shows the statement as its internal query instead of in a CONTEXT line.
func (n *nestedStatement) end(err error) error {
	rn := n.runner
	rn.refreshEnvironment()
	if err == nil {
		rn.Notices.PopFrame()
		return nil
	}
	rn.Scope.ExplainDenial(err)
	if located := insideText(err, n.source.Text, n.source.Offset); located != err && !n.inScript {
		rn.Notices.PopFrame()
		return rn.Notices.Trace(located)
	}
	defer rn.Notices.PopFrame()
	return rn.Notices.Trace(err)
}

func (n *nestedStatement) Borrows() bool { return n.plan != nil && n.plan.borrows }

func (n *nestedStatement) Evaluate(
	ctx context.Context, v bind.Variables, want *types.T, result *types.Datum,
) (*types.T, error) {
	if p := n.plan; p != nil && p.simple != nil && p.Result == want && p.generation == n.runner.currentGeneration() {
		if current, err := n.evaluateSimple(ctx, p, v, result); current {
			return p.valueType, err
		}
	}
	err := n.begin(ctx)
	if err == nil && !n.plan.isValid(n.runner, v, want) {
		n.plan, err = n.planSimple(ctx, v, want)
	}
	if err = n.end(err); err != nil {
		return nil, err
	}
	if p := n.plan; p != nil && p.simple != nil {
		_, err := n.evaluateSimple(ctx, p, v, result)
		return p.valueType, err
	}
	d, t, err := n.evaluateQuery(ctx, v, want)
	*result = d
	return t, err
}

// evaluateSimple evaluates an expression without a query. It returns false if a variable has changed its type.
func (n *nestedStatement) evaluateSimple(
	ctx context.Context, p *nestedPlan, v bind.Variables, result *types.Datum,
) (current bool, err error) {
	rn := n.runner
	env := &rn.Rows
	locals := env.Push(p.simple.Locals)
	current = p.readVariables(v, locals)
	if current && p.volatile {
		err = rn.UseTransaction(ctx)
	}
	if current && err == nil {
		err = p.simple.Eval(env, locals, result)
	}
	if env.Pop(locals); p.volatile {
		rn.refreshEnvironment()
	}
	return current, err
}

// evaluateQuery evaluates an expression that needs a query.
func (n *nestedStatement) evaluateQuery(
	ctx context.Context, v bind.Variables, want *types.T,
) (types.Datum, *types.T, error) {
	d := types.DNull
	result, err := n.execute(ctx, v, want, 2, func(_ *types.T, row []types.Datum) error {
		if len(row) > 0 {
			d = row[0]
		}
		return nil
	})
	what := "query"
	if n.source.Kind != plpgsql.Expression {
		what = "assignment source"
	}
	var e *pgerror.Error
	switch {
	case err != nil:
		return types.DNull, nil, err
	case result.RowType == nil:
		e = pgerror.New(pgerror.WrongObjectType, "query did not return data")
	case len(result.RowType.Fields) != 1:
		e = pgerror.Newf(pgerror.Syntax, "%s returned %d columns", what, len(result.RowType.Fields))
	case result.Count > 1:
		e = pgerror.New(pgerror.CardinalityViolation, "query returned more than one row")
	case result.Count == 0 && want != nil && want.Domain != 0 && n.source.Kind == plpgsql.Expression:
		d, err = routineHost{n.runner}.Convert(ctx, d, types.Text, want)
		return d, want, err
	default:
		return d, result.RowType.Fields[0].Type, nil
	}
	e.Where = "query: " + n.source.Text
	if n.source.Kind != plpgsql.Expression && e.Code == pgerror.Syntax {
		e.Where = n.Context()
	}
	return types.DNull, nil, e
}

func (n *nestedStatement) Execute(
	ctx context.Context, v bind.Variables, limit int64, emit plpgsql.Emit,
) (plpgsql.Result, error) {
	return n.execute(ctx, v, nil, limit, emit)
}

// execute runs the statement. want is the type to which its only column is converted, or nil.
func (n *nestedStatement) execute(
	ctx context.Context, v bind.Variables, want *types.T, limit int64, emit plpgsql.Emit,
) (result plpgsql.Result, err error) {
	if n.isSteered() {
		defer n.runner.Guard.DropRights()()
	}
	if arguments, ok := v.(*bind.Arguments); ok && n.source.Kind == plpgsql.Dynamic {
		bytes := int64(len(n.source.SQL)) + statement.ParameterBytes(arguments.Values)
		if err := n.runner.Account.Grow(bytes); err != nil {
			return result, err
		}
		defer n.runner.Account.Shrink(bytes)
	}
	if err = n.begin(ctx); err == nil {
		err = n.checkAllowed()
		if err != nil {
			n.runner.Notices.PopFrame()
			return result, err
		}
	}
	for i := 0; i < len(n.statements) && err == nil; i++ {
		statement, receiver := &n.statements[i], emit
		if i > 0 {
			n.plan = nil
		}
		if i < len(n.statements)-1 {
			receiver = nil
		}
		if set, ok := statement.AST.(*parser.Set); ok && n.runner.Tx.Unused && n.runner.top().mayCommit &&
			len(n.runner.subtransactions) == 0 {
			result, err = plpgsql.Result{Tag: "SET", Utility: true}, n.runner.setBeforeUse(set)
			continue
		}
		if err = n.runner.UseTransaction(ctx); err != nil {
			break
		}
		switch _, isCall := statement.AST.(*parser.CallProcedure); {
		case isCall:
			result, err = n.runCall(ctx, statement, v, receiver)
		case bind.IsPlanned(statement.AST):
			result, err = n.runPlanned(ctx, statement, v, want, limit, receiver)
		default:
			result, err = n.runUtility(ctx, statement, v, limit, receiver)
		}
	}
	return result, n.end(err)
}

// checkAllowed refuses the statements that no routine can run.
func (n *nestedStatement) checkAllowed() error {
	for _, s := range n.statements {
		message := ""
		switch ast := s.AST.(type) {
		case *parser.Transaction:
			switch message = "unsupported transaction command in PL/pgSQL"; {
			case n.sqlRoutine != nil:
				message = dialect.CommandName(ast) + " is not allowed in an SQL function"
			case n.source.Kind == plpgsql.Dynamic:
				message = "EXECUTE of transaction commands is not implemented"
			}
		case *parser.Copy:
			message = "cannot COPY to/from client in PL/pgSQL"
			if n.sqlRoutine != nil {
				message = "cannot COPY to/from client in an SQL function"
			}
			if ast.File != "" {
				message = ""
			}
		case *parser.CreateTable:
			if ast.SelectInto && n.source.Kind == plpgsql.Dynamic && !n.inScript {
				return pgerror.New(pgerror.FeatureNotSupported, "EXECUTE of SELECT ... INTO is not implemented").
					WithHint("You might want to use EXECUTE ... INTO or EXECUTE CREATE TABLE ... AS instead.")
			}
		}
		if message != "" {
			return pgerror.New(pgerror.FeatureNotSupported, message)
		}
	}
	return nil
}

// checkVolatile returns error 0A000 inside a STABLE or IMMUTABLE function. what names a statement that may write.
func (rn *Runner) checkVolatile(what string) error {
	if rn.Tx.InReadOnlyRoutine() {
		return pgerror.Newf(pgerror.FeatureNotSupported, "%s is not allowed in a non-volatile function", what)
	}
	return nil
}

// checkNestedWrites refuses a plan that writes or locks rows where that is not allowed.
func (rn *Runner) checkNestedWrites(ctx context.Context, n parser.Node, c *planning.Cached) error {
	p := c.Plan
	if p.ReadOnly {
		return nil
	}
	name := planning.WritingName(n, p)
	if err := rn.checkVolatile(name); err != nil {
		return err
	}
	return rn.Tx.UsePlan(ctx, p, c.Uses, name)
}

// runPlanned runs a query or a DML statement.
func (n *nestedStatement) runPlanned(
	ctx context.Context, statement *parser.Statement, v bind.Variables, want *types.T, limit int64, emit plpgsql.Emit,
) (result plpgsql.Result, err error) {
	rn := n.runner
	view, err := rn.Tx.NestedView(ctx)
	if err != nil {
		return result, err
	}
	p, err := n.ensurePlan(ctx, statement.AST, v, want)
	if err != nil {
		return result, err
	}
	if err := rn.checkNestedWrites(ctx, statement.AST, p.cached); err != nil {
		return result, err
	}
	if p.Inline { // The plan is not in the routine cache, and recursion can keep thousands of them.
		if err := rn.Account.Grow(p.cached.Plan.Bytes); err != nil {
			return result, rn.outOfMemory(err)
		}
		defer rn.Account.Shrink(p.cached.Plan.Bytes)
	}
	e, err := n.takeRun(ctx, statement.AST, p, v)
	if err != nil {
		return result, err
	}
	defer p.putRun(e)
	if err := rn.Portals.BeforeRun(e.chosen, e.env.Parameters); err != nil {
		return result, err
	}
	rn.Env.Fill(&e.env)
	e.env.View = view
	rn.Planner.ReportPlan(e.chosen.Plan)
	q, err := e.executable.Start(ctx, &e.env)
	if err != nil {
		return result, err
	}
	result = plpgsql.Result{RowType: p.rowType, Tag: planning.TagNames[p.cached.Plan.Tag]}
	result.Count, err = e.read(ctx, q, p, limit, emit)
	rn.Planner.Review(e.chosen, p.source, e.env.Parameters, q)
	if closing := q.Close(); err == nil {
		err = closing
	}
	if err == nil && p.cached.Plan.Tag != plan.TagSelect {
		result.Count = q.RowsAffected()
	}
	return result, err
}

// read runs a query and returns the number of rows that it has passed to emit.
func (e *planRun) read(
	ctx context.Context, q *exec.Query, p *nestedPlan, limit int64, emit plpgsql.Emit,
) (count int64, err error) {
	q.Expect(limit)
	if err := q.Open(ctx); err != nil {
		return 0, err
	}
	for limit == 0 || count < limit {
		b, err := q.Next(ctx)
		if err != nil || b == nil {
			return count, err
		}
		for i := 0; i < b.Length && (limit == 0 || count < limit); i++ {
			count++
			if emit == nil {
				continue
			}
			for j := range e.row {
				e.row[j] = b.Columns[q.Columns[j]].Datum(b.Row(i))
			}
			if err := emit(p.rowType, e.row); err != nil {
				return count, err
			}
		}
		if limit > count {
			q.Expect(limit - count)
		}
	}
	return count, nil
}

// runCall runs CALL.
func (n *nestedStatement) runCall(
	ctx context.Context, statement *parser.Statement, v bind.Variables, emit plpgsql.Emit,
) (result plpgsql.Result, err error) {
	rn := n.runner
	if err := rn.checkVolatile("CALL"); err != nil {
		return result, err
	}
	p, err := n.ensurePlan(ctx, statement.AST, v, nil)
	if err != nil {
		return result, err
	}
	parameters := make([]types.Datum, len(p.References))
	p.readVariables(v, parameters)
	row, err := rn.callProcedure(ctx, p.cached, parameters, n.lendsCommit())
	result = plpgsql.Result{RowType: p.rowType, Tag: "CALL", Utility: true}
	if err != nil || row == nil {
		return result, err
	}
	result.Count = 1
	if emit != nil {
		err = emit(p.rowType, row)
	}
	return result, err
}

// lendsCommit reports whether a procedure or DO block that this statement calls may end the transaction.
func (n *nestedStatement) lendsCommit() bool {
	return n.runner.top().mayCommit && n.source.Kind == plpgsql.Static && n.sqlRoutine == nil
}

func (n *nestedStatement) Outputs(ctx context.Context, v bind.Variables) (outputs []plpgsql.Output, err error) {
	var p *nestedPlan
	if err = n.begin(ctx); err == nil {
		p, err = n.ensurePlan(ctx, n.statements[0].AST, v, nil)
	}
	if err = n.end(err); err != nil {
		return nil, err
	}
	call := p.cached.Call
	for i, parameter := range call.Procedure.Parameters {
		if parameter.Mode.IsOutput() {
			outputs = append(outputs,
				plpgsql.Output{Name: parameter.Name, Number: i + 1, Argument: call.Outputs[len(outputs)]})
		}
	}
	return outputs, nil
}

// runUtility runs a statement that does not go through the planner.
func (n *nestedStatement) runUtility(
	ctx context.Context, statement *parser.Statement, v bind.Variables, limit int64, emit plpgsql.Emit,
) (result plpgsql.Result, err error) {
	rn := n.runner
	if err := rn.checkVolatile(dialect.CommandName(statement.AST)); err != nil {
		return result, err
	}
	if err := rn.Guard.CheckUnrestricted(statement.AST); err != nil {
		return result, err
	}
	p := n.prepared(statement)
	out := &execution.Output{Env: rn.Env, Stores: true, StoredColumns: rn.Portals.IndirectColumns(p)}
	defer out.Reset()
	frame := rn.top()
	frame.lendsCommit = n.lendsCommit()
	if takesVariables(statement.AST) {
		rn.Planner.Substitution = &bind.Substitution{Variables: v, Inline: true}
	}
	tag, err := rn.RunUtility(ctx, p, nil, out)
	frame.lendsCommit, rn.Planner.Substitution = false, nil
	if err != nil {
		return result, err
	}
	result = plpgsql.Result{Count: max(tag.Rows, out.Count), Tag: tag.Name, Utility: true}
	if _, executes := statement.AST.(*parser.Execute); tag.Name == "SELECT" && !executes {
		result.Tag = "CREATE TABLE AS"
	}
	if out.StoredColumns != nil {
		result.RowType = planning.RowTypeOf(out.StoredColumns)
	}
	for i := int64(0); i < out.Count && emit != nil && (limit == 0 || i < limit); i++ {
		row, err := out.Stored.Row(int(i))
		if err == nil {
			err = emit(result.RowType, row)
		}
		if err != nil {
			return result, err
		}
	}
	return result, nil
}

// takesVariables reports whether a utility statement contains a query that can refer to the variables of a routine.
func takesVariables(n parser.Node) bool {
	switch n := n.(type) {
	case *parser.Explain, *parser.DeclareCursor:
		return true
	case *parser.CreateTable:
		return n.As != nil
	}
	return false
}

// prepared returns one of the statements in the form in which a client's would run.
func (n *nestedStatement) prepared(parsed *parser.Statement) *statement.Prepared {
	return &statement.Prepared{Source: planning.Source{Text: n.source.SQL, Statement: *parsed}}
}
