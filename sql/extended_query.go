package sql

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/attempt"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/portal"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
)

// runExtended runs the work for one message of the extended protocol. An error fails the transaction.
func (s *Session) runExtended(text string, step func(ctx context.Context) error) error {
	ctx := s.beginRequest(text)
	defer s.endRequest()
	err := s.gate.AwaitTurn(ctx, text)
	if err == nil {
		err = s.catchPanic(func() error { return step(ctx) })
	}
	if err == nil || err == forward.ErrForward {
		return err
	}
	return s.failStatement(s.control.ClientError(ctx, err))
}

// continueTimeout is called for each Parse, Bind, Describe and Execute message. As in PostgreSQL, the first of them
// starts statement_timeout, which runs until Execute or Sync has completed. If it has expired while the session was
// waiting for this message, the transaction fails with 57014.
func (s *Session) continueTimeout() error {
	timeout := s.kept.Settings.Current.StatementTimeout
	switch {
	case timeout == 0:
	case s.timeoutStart.IsZero():
		s.timeoutStart = time.Now()
	case time.Since(s.timeoutStart) >= timeout:
		return s.refuse(client.ErrStatementTimeout)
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
	s.usedDialect = s.usedDialect || s.kept.Settings.Current.MySQL
	return s.parseStatement(name, text, parameters, s.kept.Dialect.Syntax())
}

func (s *Session) parseStatement(name, text string, parameters []types.OID, d dialect.Syntax) error {
	return s.runExtended(text, func(ctx context.Context) error {
		if name == "" {
			s.kept.Statements.Remove("")
		}
		p := &statement.Prepared{Name: name, Source: planning.Source{Text: text, Syntax: d}}
		for _, oid := range parameters {
			if oid == 0 || oid == types.UnknownOID {
				p.Declared = append(p.Declared, nil)
				continue
			}
			t, ok := types.ByOID(oid)
			if !ok {
				err := s.tx.OpenSchema(ctx)
				if err == nil {
					t, ok, err = s.tx.Catalog.TypeByOID(ctx, oid)
				}
				if err != nil {
					return err
				}
			}
			if !ok {
				return pgerror.Newf(pgerror.UndefinedObject, "type with OID %d does not exist", oid)
			}
			p.Declared = append(p.Declared, t)
		}
		if err := s.kept.Statements.ParsePrepared(p); err != nil {
			return err
		}
		s.notices.NoteLongNames(&p.Statement)
		if err := s.tx.CheckFailed(p.Statement.AST); err != nil && p.Statement.AST != nil {
			return err
		}
		if err := s.control.StatementAsOf(ctx, p); err != nil {
			return err
		}
		if err := s.utility.Describe(ctx, p); err != nil {
			return err
		}
		if s.kept.Statements.Named(name) != nil {
			return statement.Duplicate(name)
		}
		p.Created = s.activity.QueryStart
		s.account.Release(&s.kept.Statements.QueryBytes) // The statement is charged for its syntax tree instead.
		return s.kept.Statements.Add(p)
	})
}

// DescribeStatement handles a Describe message for a prepared statement. It returns error 26000 if there is none.
func (s *Session) DescribeStatement(name []byte) (d client.Description, err error) {
	if err := s.continueTimeout(); err != nil {
		return d, err
	}
	p, err := s.kept.Statements.Find(name)
	if err != nil {
		return d, s.refuse(err)
	}
	if e := s.tx.CheckFailed(p.Statement.AST); e != nil && p.Columns != nil {
		return d, s.refuse(e)
	}
	if p.Planned() && p.Columns != nil && !s.planner.BindingIsCurrent(p.Cached) {
		err = s.runExtended(p.Text, func(ctx context.Context) error {
			columns, _, err := s.planner.Describe(ctx, p.Statement.AST, p.Text, p.Parameters)
			if err == nil && !p.WasTold(columns) {
				err = statement.ResultTypeChanged()
			}
			return err
		})
	}
	if p.Columns != nil && s.kept.Portals.IndirectColumns(p) == nil {
		switch n := p.Statement.AST.(type) {
		case *parser.Execute:
			err = s.refuse(statement.Undefined(n.Name))
		case *parser.Fetch:
			if s.kept.Portals.Named(n.Cursor) == nil {
				err = s.refuse(pgerror.Newf(pgerror.InvalidCursorName, "cursor \"%s\" does not exist", n.Cursor))
			}
		}
	}
	return client.Description{Parameters: p.Parameters, Columns: p.Columns, ColumnsFailed: err != nil}, err
}

// DescribePortal handles a Describe message for a portal. It returns error 34000 if there is none.
func (s *Session) DescribePortal(name []byte) (d client.Description, err error) {
	if err := s.continueTimeout(); err != nil {
		return d, err
	}
	p, err := s.kept.Portals.Find(name)
	if err != nil {
		return d, s.refuse(err)
	}
	if e := s.tx.CheckFailed(p.Prepared.Statement.AST); e != nil && p.Columns != nil {
		return d, s.refuse(e)
	}
	return client.Description{Columns: p.Columns, Formats: p.Formats}, nil
}

// refuse fails the transaction with an error that occurred outside a running statement.
func (s *Session) refuse(err error) error {
	return s.failStatement(client.Error(err))
}

// CloseStatement handles a Close message for a prepared statement, which need not exist.
func (s *Session) CloseStatement(name []byte) { s.kept.Statements.Remove(string(name)) }

// ClosePortal handles a Close message for a portal, which need not exist.
func (s *Session) ClosePortal(name []byte) { s.kept.Portals.CloseNamed(name) }

// Bind handles a Bind message, which creates a portal from a statement and its parameter values. It replans the
// statement if the schema has changed.
func (s *Session) Bind(portalName, statementName []byte, a *client.BindArguments) error {
	if err := s.continueTimeout(); err != nil {
		return err
	}
	p, err := s.kept.Statements.Find(statementName)
	if err != nil {
		return s.refuse(err)
	}
	if err := s.bindInterruptibly(portalName, p, a); err != nil {
		return err
	}
	if p.Planned() && p.Statement.AsOf == nil && !s.planner.BindingIsCurrent(p.Cached) {
		err = s.runExtended(p.Text, func(ctx context.Context) error {
			plan := func() error { return s.kept.Statements.EnsurePlan(ctx, p) }
			return s.retrier.RunFirst(ctx, attempt.FirstWork, plan)
		})
	}
	if err == nil {
		if err = s.checkLockingQuery(p); err == nil {
			err = execution.CheckResultFormats(a.ResultFormats, s.kept.Portals.IndirectColumns(p))
		}
		if err != nil {
			err = s.refuse(err)
		}
	}
	if err != nil {
		s.ClosePortal(portalName)
	}
	return err
}

// bindInterruptibly calls portal.Set.Bind so that statement_timeout and cancel requests can interrupt the parsing of
// parameter values. If the values are short, it skips the cost of that setup, because parsing them cannot take long. An
// error fails the transaction.
func (s *Session) bindInterruptibly(portalName []byte, p *statement.Prepared, a *client.BindArguments) error {
	const shortBytes = 1024
	bytes := 0
	for _, value := range a.Parameters {
		bytes += len(value)
	}
	bind := func(ctx context.Context) error { return s.kept.Portals.Bind(ctx, portalName, p, a) }
	if bytes > shortBytes {
		return s.runExtended(p.Text, bind)
	}
	if err := s.catchPanic(func() error { return bind(context.Background()) }); err != nil {
		return s.refuse(err)
	}
	return nil
}

// checkLockingQuery rejects SELECT … FOR UPDATE and the other locking clauses in a read-only transaction block. It is
// called for Bind, because PostgreSQL starts a SELECT there and therefore reports the error there. For INSERT, UPDATE
// and DELETE the error comes from Execute.
func (s *Session) checkLockingQuery(p *statement.Prepared) error {
	query, ok := p.Statement.AST.(*parser.Select)
	if !ok || s.tx.State != transaction.InBlock || query.With != nil || p.Cached == nil || p.Cached.Plan.ReadOnly {
		return nil
	}
	if s.kept.Scope.TemporarySchema != "" {
		// The locked rows may belong to temporary tables, which a read-only transaction may lock. Leave the check to
		// Execute.
		return nil
	}
	return s.tx.CheckWritable(planning.WritingName(query, p.Cached.Plan))
}

// Execute handles an Execute message. It runs a portal for at most limit rows, or to completion if limit is 0. If a
// Sync follows, it also commits an implicit transaction, so that a failed commit can still be retried.
func (s *Session) Execute(name []byte, limit int64) error {
	defer func() { s.timeoutStart, s.resumption = time.Time{}, resumption{} }()
	if err := s.continueTimeout(); err != nil {
		return err
	}
	p, err := s.kept.Portals.Find(name)
	if err != nil {
		return s.refuse(err)
	}
	if p.Prepared.Statement.AST == nil {
		s.client.Empty()
		return nil
	}
	_, copying := p.Prepared.Statement.AST.(*parser.Copy)
	last := !s.tx.HasBlock() && !copying && s.client.SyncFollows()
	return s.runExtended(p.Prepared.Text, func(ctx context.Context) error {
		if err := s.tx.CheckFailed(p.Prepared.Statement.AST); err != nil {
			return err
		}
		if p.Failed && s.tx.State == transaction.FailedBlock && p.Serial <= s.control.FailedAt {
			return transaction.InFailedBlock()
		}
		s.kept.Portals.StartBoundQueries(ctx, p)
		s.observer.Begin(p.Prepared, &p.Observed, p.Done)
		err := s.execute(s.StatementContext(), p, limit, last)
		if err == forward.ErrForward {
			return err
		}
		s.observer.End(s.observer.Rows, err)
		return s.kept.Portals.AfterExecute(p, err)
	})
}

// execute runs a portal, and retries its transaction if necessary. The parameter last is true if this is the last
// statement of an implicit transaction, which execute then commits.
func (s *Session) execute(ctx context.Context, p *portal.Portal, limit int64, last bool) error {
	if err := p.CheckRunnable(); err != nil {
		return err
	}
	if err := s.gate.Admit(ctx, p.Prepared.Statement.AST); err != nil {
		return err
	}
	hooks := s.kept.Dialect.Rules().StatementHooks
	if hooks && !p.Started && !p.IsCursor() {
		// In MySQL mode, a utility statement can commit the transaction before or while it runs. Mark its portal as
		// held, like a WITH HOLD cursor, so that the commit does not close it.
		if !p.Prepared.Planned() {
			p.Held = true
			defer func() { p.Held = false }()
		}
		if err := s.kept.Dialect.BeforeStatement(ctx, &p.Prepared.Statement); err != nil {
			return err
		}
		if d, ok := p.Prepared.Statement.AST.(*parser.DDLBatch); ok && !d.Temporary {
			last = true
		}
	}
	s.tx.BeginImplicit()
	s.tx.MoreFollows = !last
	mark, statement := s.client.Mark(), p.Prepared
	var suspended bool
	fresh := !p.Started
	if !fresh {
		s.tx.PreventReplay()
	}
	run := func() (err error) {
		if fresh && p.Started {
			s.kept.Portals.Reset(p)
		}
		mark = s.client.Mark()
		suspended, err = s.executeOnce(ctx, p, limit)
		endsTransaction := s.tx.State == transaction.Implicit && !s.tx.MoreFollows && !suspended
		if err != nil || !endsTransaction {
			return err
		}
		// As in PostgreSQL, a violated deferred constraint is reported after CommandComplete. If the commit itself
		// fails, however, the statement's buffered output is discarded, because some drivers report success as soon as
		// they read CommandComplete.
		if s.tx.KV != nil {
			if err := s.control.CheckDeferred(ctx, true); err != nil {
				return err
			}
		}
		if err := s.control.Commit(ctx); err != nil {
			s.client.Rewind(mark)
			return err
		}
		return nil
	}
	if err := s.runOrForward(ctx, p, run); err != nil {
		return err
	}
	s.tx.Pipelined = s.tx.Pipelined || s.tx.State == transaction.Implicit
	if suspended || p.IsCursor() {
		s.tx.PreventReplay()
	}
	s.retrier.Record(control.Step{
		Prepared: statement, Parameters: p.Parameters, Formats: p.Formats, Limit: limit, Begin: mark,
	})
	if hooks {
		s.kept.Dialect.AfterStatement(&statement.Statement)
	}
	return nil
}

// executeOnce runs a portal within one attempt of the transaction.
func (s *Session) executeOnce(ctx context.Context, p *portal.Portal, limit int64) (suspended bool, err error) {
	if !p.Started {
		if err := s.control.BeginClientStatement(ctx, p.Prepared); err != nil {
			return false, err
		}
	}
	if !p.Done && !p.Prepared.Planned() {
		limited := limit > 0 && p.Columns != nil
		tag, err := s.kept.Portals.RunUtilityPortal(ctx, p, limited)
		if err == nil {
			err = s.tx.ValidateIfSlow(ctx)
		}
		if err != nil {
			return false, err
		}
		if !limited {
			s.observer.Rows = tag.Rows
			s.client.Complete(tag)
			return false, nil
		}
	}
	if !p.Started {
		p.Limited, p.OfClient = limit > 0, true
		if err := s.kept.Portals.Start(ctx, p); err != nil {
			return false, err
		}
	}
	suspended, err = s.kept.Portals.Run(ctx, p, limit)
	if err != nil {
		return false, err
	}
	s.observer.Rows = p.Tag().Rows
	if suspended {
		s.client.Suspended()
		s.observer.Suspended = &p.Observed
	} else {
		s.client.Complete(p.Tag())
		err = s.control.EndAsOf(ctx, p.Prepared)
	}
	return suspended, err
}

// Sync handles a Sync message, which commits the implicit transaction. The commit can be canceled and is subject to
// statement_timeout.
func (s *Session) Sync() error {
	s.timeoutStart, s.resumption = time.Time{}, resumption{} // A delegate's Bind may have failed.
	if s.tx.State != transaction.Implicit {
		s.retrier.NoteDelivery()
		return s.endImplicit(s.activity.Ctx)
	}
	ctx := s.activity.BeginCommit(s.kept.Settings.Current.StatementTimeout)
	defer s.endRequest()
	if err := s.catchPanic(func() error { return s.endImplicit(ctx) }); err != nil {
		return s.failStatement(s.control.ClientError(ctx, err))
	}
	return nil
}

// endImplicit commits the implicit transaction of the extended protocol, if there is one, and closes its portals.
func (s *Session) endImplicit(ctx context.Context) error {
	switch s.tx.State {
	case transaction.Idle:
		s.kept.Portals.CloseSince(0)
	case transaction.Implicit:
		return s.retrier.CommitOrReplay(ctx)
	}
	return nil
}

// ParseCall prepares a statement for a FunctionCall message. The statement returns the result of the function with an
// OID, and its parameters are the function's arguments. The error is 42883 if there is no such function, and 08P01 if
// it takes another number of arguments.
func (s *Session) ParseCall(name string, function types.OID, arguments int) error {
	var text string
	var parameters []types.OID
	err := s.runExtended("<FASTPATH> function call", func(ctx context.Context) error {
		if err := s.tx.CheckFailed(nil); err != nil {
			return err
		}
		s.tx.PreventReplay() // The response to a FunctionCall has another format than that of a replayed statement.
		f, schema, err := s.functionToCall(ctx, function)
		if err != nil {
			return err
		}
		if len(f.Args) != arguments {
			return pgerror.Newf(pgerror.ProtocolViolation,
				"function call message contains %d arguments but function requires %d", arguments, len(f.Args))
		}
		placeholders := make([]string, arguments)
		for i, t := range f.Args {
			placeholders[i] = fmt.Sprint("$", i+1)
			if f.Variadic && i == arguments-1 {
				placeholders[i] = "VARIADIC " + placeholders[i]
			}
			parameters = append(parameters, t.DeclaredOID())
		}
		text = fmt.Sprintf("SELECT %s.%s(%s)", types.QuoteIdentifier(schema), types.QuoteIdentifier(f.Name),
			strings.Join(placeholders, ", "))
		return nil
	})
	if err != nil {
		return err
	}
	return s.parseStatement(name, text, parameters, dialect.Syntax{})
}

// functionToCall returns the scalar function with an OID, and the name of its schema.
func (s *Session) functionToCall(ctx context.Context, oid types.OID) (f *types.Overload, schema string, err error) {
	if err := s.tx.OpenSchema(ctx); err != nil {
		return nil, "", err
	}
	f, stored, err := catalog.OverloadByOID(ctx, s.tx.Catalog, oid)
	switch {
	case err != nil:
		return nil, "", err
	case f == nil:
		return nil, "", pgerror.Newf(pgerror.UndefinedFunction, "function with OID %d does not exist", oid)
	case f.Kind != types.ScalarFunction:
		return nil, "", pgerror.Newf(pgerror.FeatureNotSupported,
			"cannot call function \"%s\" via fastpath interface", f.Name)
	case stored == nil:
		return f, catalog.PgCatalogSchemaName, nil
	}
	d, err := s.tx.Catalog.SchemaByID(ctx, stored.Schema)
	if err != nil {
		return nil, "", err
	}
	return f, d.Name, nil
}

// rerun runs a logged statement in the middle of the statement that has failed.
func (s *Session) rerun(ctx context.Context, step *control.Step) error {
	statements := &s.kept.Statements
	query, literals, plan, rows := statements.Query, statements.Literals, s.observer.Plan, s.observer.Rows
	defer func() {
		statements.Query, statements.Literals, s.observer.Plan, s.observer.Rows = query, literals, plan, rows
	}()
	if step.Query != "" {
		statements.Query = step.Query
		if step.Prepared.IsParameterized() {
			statements.Literals = postgres.Literals{}
			statements.Scan(step.Query)
		}
		tag, err := s.runSimple(ctx, step.Prepared, false)
		if err == nil {
			s.client.Complete(tag)
		}
		return err
	}
	statements.Query = step.Prepared.Text
	p := s.kept.Portals.Create("", step.Prepared, step.Parameters, step.Formats)
	defer s.kept.Portals.Close(p)
	suspended, err := s.executeOnce(ctx, p, step.Limit)
	if suspended {
		// The result no longer fits in the row limit, and the client's portal cannot be resumed.
		s.tx.PreventReplay()
		return &kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable}
	}
	return err
}
