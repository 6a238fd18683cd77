package sql

import (
	"cmp"
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/plpgsql"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// This file calls user-defined routines. call_stack.go keeps the state of the calls in progress, routine_cache.go
// compiles bodies, and nested.go runs the statements in them.

// routineBody is the compiled body of a routine, for one combination of argument types.
type routineBody interface {
	// Call runs the body inside a routine frame. The result has the type that the call declares.
	Call(ctx context.Context, in *plpgsql.Invocation) (types.Datum, error)
}

// CallFunction implements types.RoutineFunctions.
func (s *sessionFunctions) CallFunction(
	ctx context.Context, call *types.RoutineCall, args []types.Datum,
) (types.Datum, error) {
	return s.calls.call(ctx, call, &plpgsql.Invocation{Arguments: args}, false)
}

// CallSetFunction implements types.RoutineFunctions. As in PL/pgSQL, the function runs to its end before the first row
// is returned.
func (s *sessionFunctions) CallSetFunction(
	ctx context.Context, call *types.RoutineCall, args []types.Datum,
) (types.RowSource, error) {
	columns := []*types.T{call.Return}
	if call.Columns != nil {
		columns = make([]*types.T, len(call.Columns))
		for i, c := range call.Columns {
			columns[i] = c.Type
		}
	}
	rows := &storedRows{list: s.newRowList(columns)}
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
	if _, err := s.calls.call(ctx, call, &plpgsql.Invocation{Arguments: args, Emit: emit}, false); err != nil {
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
func (s *sessionFunctions) CallTrigger(
	ctx context.Context, function types.OID, event *types.TriggerEvent,
) (types.Datum, error) {
	if catalog.ID(function) == catalog.CatalogWriteFunction {
		body := &compiledBody{routineBody: catalogWriter{s.Session}}
		return s.calls.runBody(ctx, body, &plpgsql.Invocation{Trigger: event}, false, false)
	}
	call := types.RoutineCall{Function: function, Return: types.Trigger}
	return s.calls.call(ctx, &call, &plpgsql.Invocation{Trigger: event}, false)
}

// call runs a routine with its privileges and settings. mayCommit allows a procedure to end the transaction.
func (c *callStack) call(
	ctx context.Context, call *types.RoutineCall, in *plpgsql.Invocation, mayCommit bool,
) (_ types.Datum, err error) {
	s := c.session
	s.ensureTxn()
	author := s.frame.takeCallAuthor()
	r, err := s.routines.find(ctx, call.Function)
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
	if s.tx.catalog.WasDropped(f) {
		return types.DNull, pgerror.Newf(pgerror.UndefinedFunction, "function %s no longer exists", f.Display())
	}
	// The binder checks the functions that a statement names. This check covers stored expressions too, such as those
	// of indexes and domains, which are bound without a user. Triggers are checked when they are created.
	if in.Trigger == nil && in.Event == "" && !call.Exempt && r.allowedIn != s.routines.generation {
		if err := s.requireOf(ctx, cmp.Or(author, s.CurrentUser()), f, catalog.MayExecute); err != nil {
			return types.DNull, err
		}
		if author == "" {
			r.allowedIn = s.routines.generation
		}
	}
	in.Types = call.Args
	if call.Columns != nil && !r.hasOutputs {
		in.Expected = types.RecordOf(call.Columns)
	}
	if s.frame.withholdsRights() && !(r.builtIn && s.frame.inBuiltInDefiner && in.Trigger == nil) {
		defer s.enterCode(author, f.Owner)()
		s.routines.refreshEnvironment()
	}
	if seal := r.sealIn(s); seal != s.frame.seal {
		defer s.setSeal(seal)()
	}
	if f.SecurityDefiner || len(f.Settings) > 0 {
		leave, err := c.enterRoutineContext(ctx, f)
		if err != nil {
			return types.DNull, err
		}
		defer leave()
		mayCommit = false
		if f.SecurityDefiner {
			s.frame.inBuiltInDefiner = r.builtIn
		}
	}
	body, err := r.body(ctx, s, call, in.Trigger)
	if err != nil {
		return types.DNull, err
	}
	return c.runBody(ctx, body, in, f.Volatility != 'v', mayCommit)
}

// checkInvocation refuses a call of a trigger function that does not come from a trigger.
func checkInvocation(f *catalog.Function, in *plpgsql.Invocation) error {
	if f.Return.OID == types.TriggerOID && in.Trigger == nil ||
		f.Return.OID == types.EventTriggerOID && in.Event == "" {
		return pgerror.New(pgerror.FeatureNotSupported, "trigger functions can only be called as triggers")
	}
	return nil
}

// runBody runs a body in a new routine frame. All routines are entered here. See routineFrame for readOnly and
// mayCommit.
func (c *callStack) runBody(
	ctx context.Context, body *compiledBody, in *plpgsql.Invocation, readOnly, mayCommit bool,
) (types.Datum, error) {
	s := c.session
	if err := s.frame.checkNotBarred(); err != nil {
		return types.DNull, err
	}
	if held := c.heldByCaller(); held > 0 {
		if err := c.account.Grow(held); err != nil {
			return types.DNull, c.trace(c.outOfMemory(err))
		}
		defer c.account.Shrink(held)
	}
	outer, err := c.descend()
	if err != nil {
		return types.DNull, c.trace(err)
	}
	defer c.ascend(outer)
	// The expression that made the call goes on after it, so its part of the evaluation context is restored.
	reservation, position, substitution := s.types.Reservation, s.types.Call, s.frame.substitution
	s.types.Reservation, s.frame.substitution = nil, nil
	top := c.push()
	top.invocation, top.readOnly, top.mayCommit, top.callers = *in, readOnly, mayCommit, s.callers.Len()
	top.body, top.height, top.settings = body, c.rows.Height(), s.settings.current
	s.tx.inRoutine = true
	result, err := body.Call(ctx, &top.invocation)
	c.pop()
	s.tx.inRoutine = c.depth > 0
	s.types.Reservation, s.types.Call, s.frame.substitution = reservation, position, substitution
	return result, err
}

// enterRoutineContext applies a routine's SECURITY DEFINER and SET clauses until leave is called.
func (c *callStack) enterRoutineContext(ctx context.Context, f *catalog.Function) (leave func(), _ error) {
	s := c.session
	outer, before := s.frame.authority, s.settings.snapshot()
	var entered settingsSnapshot
	var saved int64 // the memory of the values that leave restores
	if len(f.Settings) > 0 {
		saved = before.current.Bytes()
	}
	borrowed := s.frame.borrowed
	if f.SecurityDefiner && !s.tx.asOf.IsEmpty() {
		rights, err := s.rightsOf(ctx, "")
		if err != nil {
			return nil, err
		}
		borrowed = borrowed || !rights.Has(f.Owner)
	}
	if err := c.account.Grow(saved); err != nil {
		return nil, err
	}
	if f.SecurityDefiner {
		s.frame.invoker, s.frame.steered = s.CurrentUser(), false
		s.frame.acting, s.frame.definer, s.frame.borrowed = f.Owner, true, borrowed
	}
	leave = func() {
		c.account.Shrink(saved)
		s.frame.authority = outer
		s.settings.leaveRoutine(f.Settings, before, entered)
		s.settings.apply()
		s.settings.applyNames()
		s.routines.refreshEnvironment()
	}
	for _, setting := range f.Settings {
		name, value, _ := strings.Cut(setting, "=")
		g, err := settings.FindForAssignment(name)
		if err == nil {
			_, err = s.settings.assign(g, value, true)
		}
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			entered = s.settings.snapshot()
			leave()
			return nil, err
		}
	}
	entered = s.settings.snapshot()
	s.settings.applyNames()
	s.routines.refreshEnvironment()
	return leave, nil
}

// leaveRoutine undoes a routine's SET clauses. The settings were before at the call, and entered once the clauses had
// been applied. As in PostgreSQL, a plain SET inside the routine persists even if a clause names the same parameter.
func (st *sessionSettings) leaveRoutine(clauses catalog.Settings, before, entered settingsSnapshot) {
	if st.current == entered.current && st.nonLocal == entered.nonLocal {
		st.restore(before)
		return
	}
	for _, clause := range clauses {
		names := []string{clause[:strings.IndexByte(clause, '=')]}
		if names[0] == "role" {
			names = append(names, "is_superuser")
		}
		for _, name := range names {
			if g, err := settings.FindForAssignment(name); err == nil && st.nonLocal.Get(g) == before.nonLocal.Get(g) {
				st.current = st.current.With(g, before.current.Get(g))
			} else if err == nil {
				st.current = st.current.With(g, st.nonLocal.Get(g))
			}
		}
	}
}

// RunQuery implements types.RoutineFunctions.
func (s *sessionFunctions) RunQuery(ctx context.Context, query string) ([]types.Field, types.QueryRows, error) {
	return s.runSealedQuery(ctx, query, s.usersSeal(s.frame.seal.Author))
}

// RunInternalQuery implements types.RoutineFunctions.
func (s *sessionFunctions) RunInternalQuery(ctx context.Context, query string) (types.QueryRows, error) {
	_, rows, err := s.runSealedQuery(ctx, query, internalSeal)
	return rows, err
}

func (s *sessionFunctions) runSealedQuery(
	ctx context.Context, query string, seal catalog.Seal,
) ([]types.Field, types.QueryRows, error) {
	s.ensureTxn()
	author := s.frame.takeCallAuthor()
	defer func() { s.frame.callAuthor = author }() // The function may run more queries.
	defer s.enterCode(author, author)()
	defer s.setSeal(seal)()
	body := &queryBody{session: s.Session, query: query}
	_, err := s.calls.runBody(ctx, &compiledBody{routineBody: body}, &plpgsql.Invocation{}, true, false)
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
	session *Session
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
		q.columns, q.rows = rowType.Fields, &storedRows{list: q.session.newRowList(columns)}
	}
	source := plpgsql.Source{Kind: plpgsql.Dynamic, Text: q.query, SQL: q.query}
	n := &nestedStatement{session: q.session, source: source}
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
