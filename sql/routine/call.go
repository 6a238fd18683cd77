// Package routine calls user-defined functions, procedures and triggers, and runs DO blocks and the scripts of
// extensions.
//
// Runner.call finds the routine, switches to its rights and settings, and compiles its body once for each session. All
// bodies run in Runner.runBody. Package plpgsql interprets that language, and the statements of any body are planned
// and run by a nestedStatement.
//
// A routine must call Runner.UseTransaction before it reads or changes the transaction, because the statement that has
// called it may have requests in flight.
package routine

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// routineBody is the compiled body of a routine, for one combination of argument types.
type routineBody interface {
	// Call runs the body inside a routine frame. The result has the type that the call declares.
	Call(ctx context.Context, in *plpgsql.Invocation) (types.Datum, error)
}

// CallFunction implements types.RoutineFunctions.
func (rn *Runner) CallFunction(
	ctx context.Context, call *types.RoutineCall, args []types.Datum,
) (types.Datum, error) {
	return rn.call(ctx, call, &plpgsql.Invocation{Arguments: args}, false)
}

// CallSetFunction implements types.RoutineFunctions. As in PL/pgSQL, the function runs to its end before the first row
// is returned.
func (rn *Runner) CallSetFunction(
	ctx context.Context, call *types.RoutineCall, args []types.Datum,
) (types.RowSource, error) {
	columns := []*types.T{call.Return}
	if call.Columns != nil {
		columns = make([]*types.T, len(call.Columns))
		for i, c := range call.Columns {
			columns[i] = c.Type
		}
	}
	rows := &storedRows{list: rn.Env.NewRowList(columns)}
	one := make([]types.Datum, len(columns))
	emit := func(d types.Datum) error {
		rows.count++
		if call.Columns != nil && !d.Null {
			return rows.list.Append(d.Tuple().Elems)
		}
		for i := range one {
			one[i] = d
		}
		return rows.list.Append(one)
	}
	if _, err := rn.call(ctx, call, &plpgsql.Invocation{Arguments: args, Emit: emit}, false); err != nil {
		rows.Close()
		return nil, err
	}
	return rows, nil
}

// storedRows is a types.RowSource over the rows that a set-returning function has returned.
type storedRows struct {
	list        *exec.RowList
	next, count int
}

func (r *storedRows) Next() ([]types.Datum, bool, error) {
	if r.next == r.count {
		return nil, false, nil
	}
	row, err := r.list.Row(r.next)
	r.next++
	return row, err == nil, err
}

// Close implements types.RowCloser.
func (r *storedRows) Close() { r.list.Close() }

// CallTrigger implements types.RoutineFunctions.
func (rn *Runner) CallTrigger(
	ctx context.Context, function types.OID, event *types.TriggerEvent,
) (types.Datum, error) {
	if catalog.ID(function) == catalog.CatalogWriteFunction {
		body := &compiledBody{routineBody: catalogWriter{rn}}
		return rn.runBody(ctx, body, &plpgsql.Invocation{Trigger: event}, false, false)
	}
	call := types.RoutineCall{Function: function, Return: types.Trigger}
	return rn.call(ctx, &call, &plpgsql.Invocation{Trigger: event}, false)
}

// call runs a routine with its privileges and settings. mayCommit allows a procedure to end the transaction.
func (rn *Runner) call(
	ctx context.Context, call *types.RoutineCall, in *plpgsql.Invocation, mayCommit bool,
) (_ types.Datum, err error) {
	rn.Tx.Open()
	author := rn.Scope.TakeCallAuthor()
	r, err := rn.find(ctx, call.Function)
	if err != nil {
		return types.DNull, err
	}
	if in.Trigger != nil {
		r = r.versionFor(in.Trigger)
	}
	f := r.descriptor
	if err := checkInvocation(f, in); err != nil {
		return types.DNull, err
	}
	if rn.Tx.Catalog.WasDropped(f) {
		return types.DNull, pgerror.Newf(pgerror.UndefinedFunction, "function %s no longer exists", f.Display())
	}
	// The binder checks the functions that a statement names. This check covers stored expressions too, such as those
	// of indexes and domains, which are bound without a user. Triggers are checked when they are created.
	if in.Trigger == nil && in.Event == "" && !call.Exempt && r.allowedIn != rn.cache.generation {
		if err := rn.Guard.RequireOf(ctx, cmp.Or(author, rn.Scope.CurrentUser()), f, catalog.MayExecute); err != nil {
			return types.DNull, err
		}
		if author == "" {
			r.allowedIn = rn.cache.generation
		}
	}
	in.Types = call.Args
	if call.Columns != nil && !r.hasOutputs {
		in.Expected = types.RecordOf(call.Columns)
	}
	if rn.Scope.WithholdsRights() && !(r.builtIn && rn.Scope.InBuiltInDefiner && in.Trigger == nil) {
		defer rn.Guard.EnterCode(author, f.Owner)()
	}
	if seal := r.sealIn(rn); seal != rn.Scope.Seal {
		defer rn.Scope.SetSeal(seal)()
	}
	if f.SecurityDefiner || len(f.Settings) > 0 {
		leave, err := rn.enterRoutineContext(ctx, f)
		if err != nil {
			return types.DNull, err
		}
		defer leave()
		mayCommit = false
		if f.SecurityDefiner {
			rn.Scope.InBuiltInDefiner = r.builtIn
		}
	}
	body, err := r.body(ctx, rn, call, in.Trigger)
	if err != nil {
		return types.DNull, err
	}
	return rn.runBody(ctx, body, in, f.Volatility != 'v', mayCommit)
}

// checkInvocation refuses a call of a trigger function that does not come from a trigger.
func checkInvocation(f *catalog.Function, in *plpgsql.Invocation) error {
	lacksRowEvent := f.Return.OID == types.TriggerOID && in.Trigger == nil
	lacksDDLEvent := f.Return.OID == types.EventTriggerOID && in.Event == ""
	if lacksRowEvent || lacksDDLEvent {
		return pgerror.New(pgerror.FeatureNotSupported, "trigger functions can only be called as triggers")
	}
	return nil
}

// runBody runs a body in a new routine frame. All routines are entered here. readOnly is set for a STABLE or
// IMMUTABLE function, and mayCommit lets the body end the transaction.
func (rn *Runner) runBody(
	ctx context.Context, body *compiledBody, in *plpgsql.Invocation, readOnly, mayCommit bool,
) (types.Datum, error) {
	if err := rn.Scope.CheckNotBarred(); err != nil {
		return types.DNull, err
	}
	if held := rn.heldByCaller(); held > 0 {
		if err := rn.Account.Grow(held); err != nil {
			return types.DNull, rn.Notices.Trace(rn.outOfMemory(err))
		}
		defer rn.Account.Shrink(held)
	}
	outer, err := rn.descend()
	if err != nil {
		return types.DNull, rn.Notices.Trace(err)
	}
	defer rn.ascend(outer)
	// The expression that made the call goes on after it, so its part of the evaluation context is restored.
	reservation, position, substitution := rn.Types.Reservation, rn.Types.Call, rn.Planner.Substitution
	rn.Types.Reservation, rn.Planner.Substitution = nil, nil
	top := rn.push()
	top.invocation, top.mayCommit = *in, mayCommit
	top.body, top.height, top.settings = body, rn.Rows.Height(), rn.Settings.Current
	rn.Tx.EnterRoutine(readOnly, in.Trigger)
	result, err := body.Call(ctx, &top.invocation)
	rn.pop()
	rn.Tx.LeaveRoutine()
	rn.Types.Reservation, rn.Types.Call, rn.Planner.Substitution = reservation, position, substitution
	return result, err
}

// enterRoutineContext applies a routine's SECURITY DEFINER and SET clauses until leave is called.
func (rn *Runner) enterRoutineContext(ctx context.Context, f *catalog.Function) (leave func(), _ error) {
	outer, before := rn.Scope.Authority, rn.Settings.Snapshot()
	var entered scope.SettingsSnapshot
	var saved int64 // the memory of the values that leave restores
	if len(f.Settings) > 0 {
		saved = before.Current.Bytes()
	}
	borrowed := rn.Scope.Borrowed
	if f.SecurityDefiner && !rn.Tx.AsOf.IsEmpty() {
		rights, err := rn.Guard.RightsOf(ctx, "")
		if err != nil {
			return nil, err
		}
		borrowed = borrowed || !rights.Has(f.Owner)
	}
	if err := rn.Account.Grow(saved); err != nil {
		return nil, err
	}
	if f.SecurityDefiner {
		rn.Scope.Invoker, rn.Scope.Steered = rn.Scope.CurrentUser(), false
		rn.Scope.Acting, rn.Scope.Definer, rn.Scope.Borrowed = f.Owner, true, borrowed
	}
	leave = func() {
		rn.Account.Shrink(saved)
		rn.Scope.Authority = outer
		rn.Settings.LeaveRoutine(f.Settings, before, entered)
		rn.Settings.Apply()
		rn.Scope.ApplyNames()
	}
	for _, setting := range f.Settings {
		name, value, _ := strings.Cut(setting, "=")
		g, err := settings.FindForAssignment(name)
		if err == nil {
			_, err = rn.Parameters.Assign(g, value, true)
		}
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			entered = rn.Settings.Snapshot()
			leave()
			return nil, err
		}
	}
	entered = rn.Settings.Snapshot()
	rn.Scope.ApplyNames()
	return leave, nil
}

// RunQuery implements types.RoutineFunctions.
func (rn *Runner) RunQuery(ctx context.Context, query string) ([]types.Field, types.QueryRows, error) {
	return rn.runSealedQuery(ctx, query, rn.Scope.UsersSeal(rn.Scope.Seal.Author))
}

// RunInternalQuery implements types.RoutineFunctions.
func (rn *Runner) RunInternalQuery(ctx context.Context, query string) (types.QueryRows, error) {
	_, rows, err := rn.runSealedQuery(ctx, query, scope.InternalSeal)
	return rows, err
}

func (rn *Runner) runSealedQuery(
	ctx context.Context, query string, seal catalog.Seal,
) ([]types.Field, types.QueryRows, error) {
	rn.Tx.Open()
	author := rn.Scope.TakeCallAuthor()
	defer func() { rn.Scope.CallAuthor = author }() // The function may run more queries.
	defer rn.Guard.EnterCode(author, author)()
	defer rn.Scope.SetSeal(seal)()
	body := &queryBody{runner: rn, query: query}
	_, err := rn.runBody(ctx, &compiledBody{routineBody: body}, &plpgsql.Invocation{}, true, false)
	if err != nil {
		if body.rows != nil {
			body.rows.Close()
		}
		return nil, nil, err
	}
	return body.columns, body.rows, nil
}

// queryBody runs the query of a built-in function as if it were the body of a routine, and stores its rows.
type queryBody struct {
	runner  *Runner
	query   string
	columns []types.Field
	rows    *storedRows
}

// Call implements routineBody.
func (q *queryBody) Call(ctx context.Context, _ *plpgsql.Invocation) (types.Datum, error) {
	begin := func(rowType *types.T) {
		if q.rows != nil {
			return
		}
		columns := make([]*types.T, len(rowType.Fields))
		for i, f := range rowType.Fields {
			columns[i] = f.Type
		}
		q.columns, q.rows = rowType.Fields, &storedRows{list: q.runner.Env.NewRowList(columns)}
	}
	source := plpgsql.Source{Kind: plpgsql.Dynamic, Text: q.query, SQL: q.query}
	n := &nestedStatement{runner: q.runner, source: source}
	result, err := n.Execute(ctx, &bind.Arguments{}, 0, func(rowType *types.T, row []types.Datum) error {
		begin(rowType)
		q.rows.count++
		return q.rows.list.Append(row)
	})
	if err == nil && result.RowType == nil {
		err = pgerror.Newf(pgerror.InvalidCursorDefinition, "cannot open %s query as cursor",
			cmp.Or(result.Tag, "empty"))
	} else if err == nil {
		begin(result.RowType)
	}
	return types.DNull, err
}

// CallEventTrigger calls the function of an event trigger. It returns the errors of the function.
func (rn *Runner) CallEventTrigger(ctx context.Context, function catalog.ID, e *types.DDLEvent) error {
	if rn.Request.ForJob && rn.Scope.Barred {
		return nil // As in PostgreSQL, the server's own changes fire no event triggers.
	}
	if rn.Settings.Value("event_triggers") == "off" {
		return nil
	}
	defer rn.Scope.SetBarred(false)() // A superuser has chosen to run the function for everyone.
	// Only table_rewrite fires in the middle of a schema change.
	defer rn.Tx.SetChangingSchema(e.Name == catalog.TableRewrite)()
	resume, err := rn.leaveScriptFor(ctx, function)
	if err != nil {
		return err
	}
	defer resume()
	defer rn.Scope.AttributeCall(rn.Scope.Sponsor())()
	call := types.RoutineCall{Function: types.OID(function), Return: types.EventTrigger}
	_, err = rn.call(ctx, &call, &plpgsql.Invocation{Event: e.Name, Tag: e.Tag}, false)
	return err
}

// RunReferentialAction runs the action of a foreign key as a DELETE or UPDATE statement, to which rules apply. It
// returns the errors of that statement, and 54001 if actions are nested too deeply.
func (rn *Runner) RunReferentialAction(ctx context.Context, a *exec.ReferentialAction) error {
	schema, err := rn.Tx.Catalog.SchemaByID(ctx, a.Referencing.Schema)
	if err != nil {
		return err
	}
	var conditions, assignments []string
	var declared []*types.T
	width := len(a.ForeignKey.Columns)
	for i, id := range a.ForeignKey.Columns {
		name := types.QuoteIdentifier(a.Referencing.Column(id).Name)
		declared = append(declared, a.Referenced.Column(a.ForeignKey.ReferencedColumns[i]).Type)
		conditions = append(conditions, fmt.Sprintf("$%d OPERATOR(%s.=) %s", i+1, parser.BuiltInOperators, name))
		switch {
		case !a.ForeignKey.Sets(id, a.Replacement == nil):
		case a.Action == catalog.Cascade:
			assignments = append(assignments, fmt.Sprintf("%s = $%d", name, width+i+1))
		case a.Action == catalog.SetNull:
			assignments = append(assignments, name+" = NULL")
		default:
			assignments = append(assignments, name+" = DEFAULT")
		}
	}
	table := types.QuoteIdentifier(schema.Name) + "." + types.QuoteIdentifier(a.Referencing.Name)
	if !a.Referencing.IsPartitioned() {
		table = "ONLY " + table
	}
	text, values := "UPDATE "+table+" SET "+strings.Join(assignments, ", "), a.Key
	if a.Action == catalog.Cascade && a.Replacement == nil {
		text = "DELETE FROM " + table
	} else if a.Action == catalog.Cascade {
		declared, values = slices.Concat(declared, declared), slices.Concat(a.Key, a.Replacement)
	}
	statements, err := postgres.Parse(text + " WHERE " + strings.Join(conditions, " AND "))
	if err != nil {
		return err
	}
	outer, err := rn.descend()
	if err != nil {
		return err
	}
	defer rn.ascend(outer)
	c, err := rn.Planner.PlanOnce(ctx, statements[0].AST, &planning.Source{}, declared, values)
	if err != nil {
		return err
	}
	if r := c.Plan.Rewritten; r != nil && r.Counted < 0 {
		// A rule has replaced the action by another kind of statement, which would leave the referencing rows behind.
		return pgerror.Newf(pgerror.Internal,
			"referential integrity query on %q from constraint %q on %q gave unexpected result", a.Referenced.Name,
			a.ForeignKey.Name, a.Referencing.Name).
			WithHint("This is most likely due to a rule having rewritten the query.")
	}
	_, _, err = rn.Env.Collect(ctx, c.Plan, values)
	return err
}

// linkedTrigger is the body of a trigger function that an extension implements.
type linkedTrigger struct {
	runner   *Runner
	function types.TriggerFunction
}

// Call implements routineBody.
func (t linkedTrigger) Call(ctx context.Context, in *plpgsql.Invocation) (types.Datum, error) {
	if t.function.UsesTransaction {
		if err := t.runner.UseTransaction(ctx); err != nil {
			return types.DNull, err
		}
	}
	return t.function.Call(t.runner.Types, in.Trigger)
}
