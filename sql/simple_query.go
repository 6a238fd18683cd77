package sql

import (
	"context"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
)

// Query handles a Query message of the simple protocol. Consecutive statements outside a transaction block form one
// implicit transaction.
func (s *Session) Query(text string) (err error) {
	s.timeoutStart, s.resumption.output = time.Time{}, s.client.Mark()
	defer func() { s.resumption = resumption{} }()
	if !s.resumption.isSet { // Otherwise it is the result of Forwarder.TakeText.
		if text, err = s.standardText(text); err != nil {
			return s.refuse(err)
		}
	}
	ctx := s.beginRequest(text)
	defer s.endRequest()
	s.kept.Statements.Remove("")
	s.retrier.NoteDelivery()
	err = s.catchPanic(func() error {
		if err := s.gate.AwaitTurn(ctx, text); err != nil {
			return err
		}
		if s.request.Replication {
			if ran, err := s.host.RunReplicationCommand(ctx, text); ran {
				return err
			}
		}
		s.kept.Portals.StartBoundQueries(ctx, s.kept.Portals.Named(""))
		return s.runQueryString(ctx, text)
	})
	if err == nil || err == forward.ErrForward {
		return err
	}
	return s.failStatement(s.control.ClientError(ctx, err))
}

// runQueryString runs all statements of a query string. If a statement changes the dialect, the rest of the string is
// parsed in the new one.
func (s *Session) runQueryString(ctx context.Context, text string) error {
	for {
		part := text
		if n := dialect.SwitchLength(text); n > 0 {
			part = text[:n]
		}
		s.usedDialect = s.usedDialect || len(part) < len(text) || s.kept.Settings.Current.MySQL
		end, err := s.runInDialect(ctx, part)
		if err != nil || end == len(text) {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		// Replace the statements that have run by spaces instead of removing them, so that error positions still refer
		// to the string that the client sent.
		text = strings.Repeat(" ", utf8.RuneCountInString(text[:end])) + text[end:]
		s.kept.Statements.Query = text
		s.audit.BeginStatement(text, s.kept.Dialect.Syntax())
		s.activity.RestartTimeout(s.kept.Settings.Current.StatementTimeout)
	}
}

// runInDialect runs the statements of a query string until the dialect changes, and returns the offset of the first
// statement that it did not run.
func (s *Session) runInDialect(ctx context.Context, text string) (end int, _ error) {
	list, err := s.kept.Statements.SimpleStatements(text)
	if err != nil {
		return 0, err
	}
	for _, p := range list {
		s.notices.NoteLongNames(&p.Statement)
	}
	if len(list) == 0 {
		if err := s.endImplicit(ctx); err != nil {
			return 0, err
		}
		s.client.Empty()
	} else {
		s.ClosePortal(nil) // The statements replace the unnamed portal.
	}
	if s.resumption.isSet {
		s.client.Rewind(s.resumption.output) // The client has these notices already.
	}
	for begin := s.resumption.skip; begin < len(list); {
		if begin > 0 {
			s.activity.RestartTimeout(s.kept.Settings.Current.StatementTimeout)
		}
		if begin > 0 && s.kept.Dialect.Rules().SeparateStatements {
			s.types.StatementTime = s.activity.Now()
			if s.tx.State == transaction.Idle {
				s.types.TransactionTime = s.types.StatementTime
			}
		}
		if list[begin].Syntax != s.kept.Dialect.Syntax() {
			return list[begin].Statement.Offset, nil
		}
		n, err := s.runRetryUnit(ctx, list[begin:], len(list) > 1)
		if err == forward.ErrForward {
			s.forwarder.offer.text, s.forwarder.offer.skip = text, begin
		}
		if err != nil {
			return 0, err
		}
		begin += n
	}
	return len(text), nil
}

// retryUnit is the statements of a query string that are retried together: either all statements up to the end of the
// implicit transaction, or a single statement in a transaction block. Its length is known only once it has run.
type retryUnit struct {
	// list is the rest of the query string. several is true if the whole string has more than one statement.
	list    []*statement.Prepared
	several bool
	// output is the mark of the client's output at which the current attempt began, and done is the number of
	// statements that it has completed.
	output int64
	done   int
	// timed is the index of the statement whose timeout is running. Retrying that statement does not restart it.
	timed int
	// observed is the number of statements that are in the statistics. The time in which a retry repeats them counts
	// for the statement that has failed.
	observed int
}

// runRetryUnit runs the retryUnit at the start of list, and returns its length.
func (s *Session) runRetryUnit(ctx context.Context, list []*statement.Prepared, several bool) (int, error) {
	first, rules := list[0], s.kept.Dialect.Rules()
	if rules.SeparateStatements {
		list, several = list[:1], false
	}
	if rules.StatementHooks {
		if err := s.kept.Dialect.BeforeStatement(ctx, &first.Statement); err != nil {
			return 0, err
		}
	}
	inBlockBefore := s.tx.State == transaction.InBlock
	if s.tx.State == transaction.Implicit && s.tx.Pipelined {
		s.tx.PreventReplay() // The log would omit these statements, which may begin a block.
	}
	u := retryUnit{list: list, several: several}
	err := s.runOrForward(ctx, nil, func() error { return s.attemptRetryUnit(&u) })
	s.observer.End(0, err)
	if err != nil {
		return 0, err
	}
	if inBlockBefore {
		s.retrier.Record(control.Step{Prepared: first, Query: s.kept.Statements.Query, Begin: u.output})
		s.retrier.NoteDelivery()
	}
	if rules.StatementHooks {
		s.kept.Dialect.AfterStatement(&first.Statement)
	}
	return u.done, nil
}

// attemptRetryUnit runs a unit's statements from the first one, and commits their implicit transaction.
func (s *Session) attemptRetryUnit(u *retryUnit) error {
	u.output, u.done = s.client.Mark(), 0
	for {
		if u.done > 0 {
			s.types.StatementTime = s.activity.Now()
		}
		if u.done != u.timed {
			u.timed = u.done
			s.activity.RestartTimeout(s.kept.Settings.Current.StatementTimeout)
		}
		p := u.list[u.done]
		if !s.observer.Measuring() {
			s.observer.Begin(p, nil, false)
		}
		ctx := s.StatementContext()
		s.kept.Statements.Remaining = u.list[u.done:]
		tag, err := s.runSimple(ctx, p, u.several)
		s.kept.Statements.Remaining = nil
		if err != nil {
			return err
		}
		u.done++
		// Commit the implicit transaction before sending CommandComplete for its last statement, so that the client
		// sees an error instead if the commit fails. The statement may have changed the dialect.
		isLast := u.done == len(u.list) || s.kept.Dialect.Rules().SeparateStatements
		if isLast && s.tx.State == transaction.Implicit {
			if err := s.control.Commit(ctx); err != nil {
				return err
			}
		}
		s.client.Complete(tag)
		if u.done > u.observed {
			u.observed = u.done
			s.observer.End(tag.Rows, nil)
		}
		if s.tx.State != transaction.Implicit {
			// A block has begun or ended, so the statements so far must not be retried with later ones.
			return nil
		}
		s.tx.PreventReplay() // A BEGIN may follow, and only the statements after it are logged.
	}
}

// runSimple runs one statement of a query string and returns its command tag.
func (s *Session) runSimple(ctx context.Context, p *statement.Prepared, several bool) (client.CommandTag, error) {
	if err := ctx.Err(); err != nil {
		return client.CommandTag{}, err
	}
	if err := s.tx.CheckFailed(p.Statement.AST); err != nil {
		return client.CommandTag{}, err
	}
	if err := s.gate.Admit(ctx, p.Statement.AST); err != nil {
		return client.CommandTag{}, err
	}
	s.tx.BeginImplicit()
	s.tx.MultiStatement, s.tx.MoreFollows = several && s.tx.State == transaction.Implicit, false
	if err := s.control.BeginClientStatement(ctx, p); err != nil {
		return client.CommandTag{}, err
	}
	if !p.Planned() {
		tag, err := s.utility.Run(ctx, p, nil, &execution.Output{Env: &s.env, Describe: true})
		if err == nil {
			err = s.tx.ValidateIfSlow(ctx)
		}
		return tag, err
	}
	// The simple protocol describes the columns in every execution, so a cached statement may be replanned with
	// different result columns.
	p.Described = false
	portal := s.kept.Portals.Create("", p, nil, nil)
	portal.Simple, portal.OfClient = true, true
	defer func() {
		s.kept.Portals.Close(portal)
		p.ForgetPlan()
	}()
	announce := func(c []plan.ResultColumn) { s.client.Columns(c, nil) }
	if err := s.kept.Portals.StartAnnounced(ctx, portal, announce); err != nil {
		return client.CommandTag{}, err
	}
	if _, err := s.kept.Portals.Run(ctx, portal, 0); err != nil {
		return client.CommandTag{}, err
	}
	return portal.Tag(), s.control.EndAsOf(ctx, p)
}
