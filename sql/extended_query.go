package sql

import (
	"cmp"
	"context"
	"strconv"
	"time"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// runExtended runs the work for one message of the extended protocol. An error fails the transaction.
func (s *Session) runExtended(text string, step func(ctx context.Context) error) error {
	ctx := s.beginRequest(text)
	defer s.endRequest()
	err := s.awaitTurn(ctx, text)
	if err == nil {
		err = s.catchPanic(func() error { return step(ctx) })
	}
	if err == nil {
		return nil
	}
	return s.failStatement(s.statementError(ctx, err))
}

// continueTimeout is called for each Parse, Bind, Describe and Execute message. As in PostgreSQL, the first of them
// starts statement_timeout, which runs until Execute or Sync has completed. If it has expired while the session was
// waiting for this message, the transaction fails with 57014.
func (s *Session) continueTimeout() error {
	timeout := s.settings.current.StatementTimeout
	switch {
	case timeout == 0:
	case s.frame.timeoutStart.IsZero():
		s.frame.timeoutStart = time.Now()
	case time.Since(s.frame.timeoutStart) >= timeout:
		return s.refuse(statementTimeout)
	}
	return nil
}

// Parse handles a Parse message. The name "" denotes the unnamed statement, which is replaced; any other name that is
// in use is error 42P05. Parameter types that are 0 or missing are inferred.
func (s *Session) Parse(name, text string, parameters []types.OID) error {
	if err := s.continueTimeout(); err != nil {
		return err
	}
	text, err := s.standardText(text)
	if err != nil {
		return s.refuse(err)
	}
	return s.parseStatement(name, text, parameters, s.dialect.syntax())
}

func (s *Session) parseStatement(name, text string, parameters []types.OID, d syntax) error {
	return s.runExtended(text, func(ctx context.Context) error {
		if name == "" {
			s.prepared.remove("")
		}
		p := &prepared{name: name, text: text, syntax: d}
		for _, oid := range parameters {
			if oid == 0 || oid == types.UnknownOID {
				p.declared = append(p.declared, nil)
				continue
			}
			t, ok := types.ByOID(oid)
			if !ok {
				err := s.openSchema(ctx)
				if err == nil {
					t, ok, err = s.tx.catalog.TypeByOID(ctx, oid)
				}
				if err != nil {
					return err
				}
			}
			if !ok {
				return pgerror.Newf(pgerror.UndefinedObject, "type with OID %d does not exist", oid)
			}
			p.declared = append(p.declared, t)
		}
		list, err := s.server.parsed.parse(d.keyPrefix(), text,
			func(text string) ([]parser.Statement, error) { return s.parseIn(d, text) })
		if err != nil {
			return err
		}
		if len(list) > 1 {
			return pgerror.New(pgerror.Syntax, "cannot insert multiple commands into a prepared statement")
		}
		if len(list) == 1 {
			p.statement = list[0]
			s.noteLongNames(&p.statement)
		}
		if err := s.tx.checkFailed(p.statement.AST); err != nil && p.statement.AST != nil {
			return err
		}
		if err := s.statementAsOf(ctx, p); err != nil {
			return err
		}
		if err := s.describePrepared(ctx, p); err != nil {
			return err
		}
		if s.prepared.byName[name] != nil {
			return duplicateStatement(name)
		}
		p.created = s.activity.queryStart
		s.account.Release(&s.frame.queryBytes)
		return s.prepared.add(p)
	})
}

// describePrepared determines a statement's parameter types and result columns.
func (s *Session) describePrepared(ctx context.Context, p *prepared) (err error) {
	if p.statement.AST == nil || p.described {
		return nil
	}
	if !p.planned() {
		p.columns, p.parameters, err = s.describeUtility(ctx, p)
	} else if err = s.planner.ensurePlan(ctx, p); err != nil && isStatementError(err) {
		// Planning failed, for example on 1/0. Parse must not report such an error, so only describe the statement
		// here. Bind plans it again and reports the error, as in PostgreSQL.
		p.columns, p.parameters, err = s.planner.describe(ctx, p.statement.AST, p.text, p.declared)
	}
	if p.name != "" && p.cached != nil {
		p.firstLiterals = p.cached.plan.Literals
	}
	p.described = err == nil
	return err
}

// describeUtility returns the columns and parameter types of a utility statement.
func (s *Session) describeUtility(
	ctx context.Context, p *prepared,
) (columns []plan.ResultColumn, parameters []*types.T, err error) {
	var query parser.Node // the part of the statement that gives its parameters their types
	switch n := p.statement.AST.(type) {
	case *parser.Show:
		columns, err = s.settings.showColumns(n.Name)
	case *parser.Explain:
		columns, query = explainColumns(n), n.Statement
	case *parser.DeclareCursor:
		query = n.Query
	case *parser.CallProcedure:
		err = s.planner.ensurePlan(ctx, p)
		return p.columns, p.parameters, err
	default:
		columns = s.indirectColumns(p)
	}
	if bind.IsPlanned(query) {
		_, parameters, err = s.planner.describe(ctx, query, p.text, p.declared)
		return columns, parameters, err
	}
	parameters = make([]*types.T, max(p.statement.Parameters, len(p.declared)))
	copy(parameters, p.declared)
	for i, t := range parameters {
		parameters[i] = cmp.Or(t, types.Text)
	}
	return columns, parameters, err
}

// indirectColumns returns the current columns of the statement or cursor that an EXECUTE or FETCH names, or nil if it
// does not exist. For other statements it returns their own columns.
func (s *Session) indirectColumns(p *prepared) []plan.ResultColumn {
	switch n := p.statement.AST.(type) {
	case *parser.Execute:
		if q := s.prepared.byName[n.Name]; q != nil && q.name != "" {
			return q.columns
		}
	case *parser.Fetch:
		if c := s.portals.byName[n.Cursor]; c != nil && !n.Move {
			return c.columns
		}
	default:
		return p.columns
	}
	return nil
}

func textColumn(name string) plan.ResultColumn {
	return plan.ResultColumn{Name: name, Type: types.Text}
}

// DescribeStatement handles a Describe message for a prepared statement. It returns error 26000 if there is none.
func (s *Session) DescribeStatement(name []byte) (d Description, err error) {
	if err := s.continueTimeout(); err != nil {
		return d, err
	}
	p, err := s.prepared.find(name)
	if err != nil {
		return d, s.refuse(err)
	}
	if e := s.tx.checkFailed(p.statement.AST); e != nil && p.columns != nil {
		return d, s.refuse(e)
	}
	if p.planned() && p.columns != nil && !s.planner.bindingIsCurrent(p.cached) {
		err = s.runExtended(p.text, func(ctx context.Context) error {
			columns, _, err := s.planner.describe(ctx, p.statement.AST, p.text, p.parameters)
			if err == nil && !sameColumns(p.columns, columns) {
				err = errResultTypeChanged()
			}
			return err
		})
	}
	if p.columns != nil && s.indirectColumns(p) == nil {
		switch n := p.statement.AST.(type) {
		case *parser.Execute:
			err = s.refuse(undefinedStatement(n.Name))
		case *parser.Fetch:
			if s.portals.byName[n.Cursor] == nil {
				err = s.refuse(pgerror.Newf(pgerror.InvalidCursorName, "cursor \"%s\" does not exist", n.Cursor))
			}
		}
	}
	return Description{Parameters: p.parameters, Columns: p.columns, ColumnsFailed: err != nil}, err
}

// DescribePortal handles a Describe message for a portal. It returns error 34000 if there is none.
func (s *Session) DescribePortal(name []byte) (d Description, err error) {
	if err := s.continueTimeout(); err != nil {
		return d, err
	}
	p, err := s.portals.find(name)
	if err != nil {
		return d, s.refuse(err)
	}
	if e := s.tx.checkFailed(p.prepared.statement.AST); e != nil && p.columns != nil {
		return d, s.refuse(e)
	}
	return Description{Columns: p.columns, Formats: p.formats}, nil
}

// refuse fails the transaction with an error that occurred outside a running statement.
func (s *Session) refuse(err error) error {
	return s.failStatement(clientError(err))
}

// CloseStatement handles a Close message for a prepared statement, which need not exist.
func (s *Session) CloseStatement(name []byte) { s.prepared.remove(string(name)) }

// ClosePortal handles a Close message for a portal, which need not exist.
func (s *Session) ClosePortal(name []byte) {
	if p := s.portals.byName[string(name)]; p != nil {
		s.portals.close(p)
	}
}

// Bind handles a Bind message, which creates a portal from a statement and its parameter values. It replans the
// statement if the schema has changed.
func (s *Session) Bind(portalName, statementName []byte, a *BindArguments) error {
	if err := s.continueTimeout(); err != nil {
		return err
	}
	p, err := s.prepared.find(statementName)
	if err != nil {
		return s.refuse(err)
	}
	if err := s.bindInterruptibly(portalName, p, a); err != nil {
		return err
	}
	if p.planned() && p.statement.AsOf == nil && !s.planner.bindingIsCurrent(p.cached) {
		err = s.runExtended(p.text, func(ctx context.Context) error {
			return s.withTransactionRetry(ctx, func() error { return s.planner.ensurePlan(ctx, p) })
		})
	}
	if err == nil {
		if err = cmp.Or(s.checkLockingQuery(p), checkResultFormats(a.ResultFormats, s.indirectColumns(p))); err != nil {
			err = s.refuse(err)
		}
	}
	if err != nil {
		s.ClosePortal(portalName)
	}
	return err
}

// bindInterruptibly calls bindPortal so that statement_timeout and cancel requests can interrupt the parsing of
// parameter values. If the values are short, it skips the cost of that setup, because parsing them cannot take long. An
// error fails the transaction.
func (s *Session) bindInterruptibly(portalName []byte, p *prepared, a *BindArguments) error {
	const shortBytes = 1024
	bytes := 0
	for _, value := range a.Parameters {
		bytes += len(value)
	}
	if bytes > shortBytes {
		return s.runExtended(p.text, func(ctx context.Context) error { return s.bindPortal(ctx, portalName, p, a) })
	}
	if err := s.catchPanic(func() error { return s.bindPortal(context.Background(), portalName, p, a) }); err != nil {
		return s.refuse(err)
	}
	return nil
}

// checkLockingQuery rejects SELECT … FOR UPDATE and the other locking clauses in a read-only transaction block. It is
// called for Bind, because PostgreSQL starts a SELECT there and therefore reports the error there. For INSERT, UPDATE
// and DELETE the error comes from Execute.
func (s *Session) checkLockingQuery(p *prepared) error {
	query, ok := p.statement.AST.(*parser.Select)
	if !ok || s.tx.state != inBlock || query.With != nil || p.cached == nil || p.cached.plan.ReadOnly {
		return nil
	}
	if s.temporary.schema != "" {
		// The locked rows may belong to temporary tables, which a read-only transaction may lock. Leave the check to
		// Execute.
		return nil
	}
	return s.tx.checkWritable(writingName(query, p.cached.plan))
}

// checkResultFormats refuses a list of formats that does not fit the columns.
func checkResultFormats(formats []int16, columns []plan.ResultColumn) error {
	if n := len(formats); n > 1 && columns != nil && n != len(columns) {
		return pgerror.Newf(pgerror.ProtocolViolation,
			"bind message has %d result formats but query has %d columns", n, len(columns))
	}
	return nil
}

func (s *Session) bindPortal(ctx context.Context, portalName []byte, p *prepared, a *BindArguments) error {
	if n := len(a.ParameterFormats); n > 1 && n != len(a.Parameters) {
		return pgerror.Newf(pgerror.ProtocolViolation, "bind message has %d parameter formats but %d parameters", n,
			len(a.Parameters))
	}
	if len(a.Parameters) != len(p.parameters) {
		return pgerror.Newf(pgerror.ProtocolViolation,
			"bind message supplies %d parameters, but prepared statement \"%s\" requires %d", len(a.Parameters), p.name,
			len(p.parameters))
	}
	if err := s.tx.checkFailed(p.statement.AST); err != nil {
		return err
	}
	for _, f := range a.ResultFormats {
		if f != 0 && f != 1 {
			return pgerror.Newf(pgerror.InvalidParameterValue, "unsupported format code: %d", f)
		}
	}
	if old := s.portals.byName[string(portalName)]; old != nil {
		if len(portalName) > 0 {
			return pgerror.Newf(pgerror.DuplicateCursor, "cursor \"%s\" already exists", portalName)
		}
		s.portals.close(old)
	}
	if s.tx.state == idle {
		s.types.TransactionTime = s.server.now()
		s.types.StatementTime = s.types.TransactionTime
	}
	portal := s.portals.create("", p, nil, a.ResultFormats)
	portal.name, portal.columns = string(portalName), s.indirectColumns(p)
	portal.statementBytes = p.bytes
	if err := s.parseParameters(ctx, portal, a); err != nil {
		s.portals.account.Release(&portal.bytes)
		return err
	}
	s.portals.byName[portal.name] = portal
	return nil
}

// parseParameters reads and charges the parameters of a new portal. A short text can stand for a large value.
func (s *Session) parseParameters(ctx context.Context, portal *portal, a *BindArguments) error {
	var uncharged int64
	for i, text := range a.Parameters {
		t := s.planner.currentType(portal.prepared.parameters[i])
		d, err := s.parseParameter(t, text, formatOf(a.ParameterFormats, i))
		if err != nil {
			return parameterError(err, portal.name, i)
		}
		portal.parameters, uncharged = append(portal.parameters, d), uncharged+d.Size()
		if uncharged > types.SmallValueBytes {
			if err := cmp.Or(s.portals.charge(portal), ctx.Err()); err != nil {
				return err
			}
			uncharged = 0
		}
	}
	return s.portals.charge(portal)
}

// parameterError adds the parameter's number to the context of an error.
func parameterError(err error, portal string, i int) error {
	e := clientError(err)
	copied := *e
	if portal == "" {
		copied.Where = "unnamed portal parameter $" + strconv.Itoa(i+1)
	} else {
		copied.Where = "portal " + strconv.Quote(portal) + " parameter $" + strconv.Itoa(i+1)
	}
	return &copied
}

// parseParameter reads a parameter value in text (0) or binary (1) format.
func (s *Session) parseParameter(t *types.T, value []byte, format int16) (_ types.Datum, err error) {
	switch {
	case value == nil:
		return types.DNull, nil
	case format == 1:
		return types.ParseClientBinary(&s.types, t, value)
	case format != 0:
		return types.Datum{}, pgerror.Newf(pgerror.InvalidParameterValue, "unsupported format code: %d", format)
	case t.OID == types.Int4OID || t.OID == types.Int8OID:
		if i, ok := types.ShortInteger(value); ok {
			return types.Int(i), nil
		}
	}
	if value, err = s.Encoding().Decode(value); err != nil {
		return types.Datum{}, err
	}
	if err := types.CheckClientText(value); err != nil {
		return types.Datum{}, err
	}
	return types.Parse(&s.types, t, string(value))
}

// Execute handles an Execute message. It runs a portal for at most limit rows, or to completion if limit is 0. If a
// Sync follows, it also commits an implicit transaction, so that a failed commit can still be retried.
func (s *Session) Execute(name []byte, limit int64) error {
	defer func() { s.frame.timeoutStart = time.Time{} }()
	if err := s.continueTimeout(); err != nil {
		return err
	}
	p, err := s.portals.find(name)
	if err != nil {
		return s.refuse(err)
	}
	if p.prepared.statement.AST == nil {
		s.client.Empty()
		return nil
	}
	_, copying := p.prepared.statement.AST.(*parser.Copy)
	last := s.tx.state != inBlock && s.tx.state != failedBlock && !copying && s.client.SyncFollows()
	return s.runExtended(p.prepared.text, func(ctx context.Context) error {
		if err := s.tx.checkFailed(p.prepared.statement.AST); err != nil {
			return err
		}
		if p.failed && s.tx.state == failedBlock && p.serial <= s.tx.failedAt {
			return errInFailedBlock()
		}
		if len(s.portals.byName) > 1 {
			s.startBoundQueries(ctx, p)
		}
		s.observer.begin(p.prepared, p)
		err := s.execute(s.StatementContext(), p, limit, last)
		s.observer.end(s.observer.rows, err)
		if err == nil && p.name != "" && s.portals.byName[p.name] == p {
			err = s.portals.charge(p)
		}
		if err != nil && s.portals.byName[p.name] == p && !p.held {
			p.failed = true
		}
		return err
	})
}

// execute runs a portal, and retries its transaction if necessary. The parameter last is true if this is the last
// statement of an implicit transaction, which execute then commits.
func (s *Session) execute(ctx context.Context, p *portal, limit int64, last bool) error {
	if err := p.checkRunnable(); err != nil {
		return err
	}
	if err := s.admit(ctx, p.prepared); err != nil {
		return err
	}
	hooks := s.dialect.rules().statementHooks
	if hooks && !p.started && p.cursor == nil {
		// In MySQL mode, a utility statement can commit the transaction before or while it runs. Mark its portal as
		// held, like a WITH HOLD cursor, so that the commit does not close it.
		if !p.prepared.planned() {
			p.held = true
			defer func() { p.held = false }()
		}
		if err := s.dialect.beforeStatement(ctx, p.prepared); err != nil {
			return err
		}
		if d, ok := p.prepared.statement.AST.(*parser.DDLBatch); ok && !d.Temporary {
			last = true
		}
	}
	s.beginImplicit()
	s.tx.moreFollows = !last
	mark, statement := s.client.Mark(), p.prepared
	var suspended bool
	fresh := !p.started
	if !fresh {
		s.tx.replay.abandon()
	}
	run := func() (err error) {
		if fresh && p.started {
			s.portals.reset(p)
		}
		mark = s.client.Mark()
		if suspended, err = s.executeOnce(ctx, p, limit); err != nil || s.tx.moreFollows || suspended ||
			s.tx.state != implicit {
			return err
		}
		// As in PostgreSQL, a violated deferred constraint is reported after CommandComplete. If the commit itself
		// fails, however, the statement's buffered output is discarded, because some drivers report success as soon as
		// they read CommandComplete.
		if s.tx.kv != nil {
			if err := s.checkDeferred(ctx, true); err != nil {
				return err
			}
		}
		if err := s.commit(ctx); err != nil {
			s.client.Rewind(mark)
			return err
		}
		return nil
	}
	err := s.withTransactionRetry(ctx, run)
	if err != nil {
		err = s.tx.replay.retry(ctx, err, mark, run)
		s.sequences.ReturnSpare(ctx)
	}
	if err != nil {
		return err
	}
	s.tx.pipelined = s.tx.pipelined || s.tx.state == implicit
	if suspended || p.cursor != nil {
		s.tx.replay.abandon()
	}
	s.tx.replay.record(replayStep{
		prepared: statement, parameters: p.parameters, formats: p.formats, limit: limit, begin: mark,
	})
	if hooks {
		s.dialect.afterStatement(statement)
	}
	return nil
}

// executeOnce runs a portal within one attempt of the transaction.
func (s *Session) executeOnce(ctx context.Context, p *portal, limit int64) (suspended bool, err error) {
	if !p.started {
		if err := s.beginClientStatement(ctx, p.prepared); err != nil {
			return false, err
		}
	}
	if !p.done && !p.prepared.planned() {
		limited := limit > 0 && p.columns != nil
		tag, err := s.runUtilityPortal(ctx, p, limited)
		if err == nil {
			err = s.validateIfSlow(ctx)
		}
		if err != nil {
			return false, err
		}
		if !limited {
			s.observer.rows = tag.Rows
			s.client.Complete(tag)
			return false, nil
		}
	}
	if !p.started {
		p.limited, p.ofClient = limit > 0, true
		if err := s.startPortal(ctx, p); err != nil {
			return false, err
		}
	}
	suspended, err = s.runPortal(ctx, p, limit)
	if err != nil {
		return false, err
	}
	s.observer.rows = p.tag().Rows
	if suspended {
		s.client.Suspended()
		s.observer.suspended = p
	} else {
		s.client.Complete(p.tag())
		err = s.endAsOf(ctx, p.prepared)
	}
	return suspended, err
}

// Sync handles a Sync message, which commits the implicit transaction. The commit can be canceled and is subject to
// statement_timeout.
func (s *Session) Sync() error {
	s.frame.timeoutStart = time.Time{}
	if s.tx.state != implicit {
		s.tx.replay.deliver()
		return s.endImplicit(s.activity.ctx)
	}
	ctx := s.activity.beginCommit(s.settings.current.StatementTimeout)
	defer s.endRequest()
	if err := s.catchPanic(func() error { return s.endImplicit(ctx) }); err != nil {
		return s.failStatement(s.statementError(ctx, err))
	}
	return nil
}

// endImplicit commits the implicit transaction of the extended protocol, if there is one, and closes its portals.
func (s *Session) endImplicit(ctx context.Context) error {
	if s.tx.state == idle && len(s.portals.byName) > 0 {
		s.portals.closeIf(func(p *portal) bool { return !p.held })
	}
	if s.tx.state != implicit {
		return nil
	}
	err := s.commit(ctx)
	if err != nil {
		err = s.tx.replay.retry(ctx, err, s.client.Mark(), func() error { return s.commit(ctx) })
	}
	return err
}
