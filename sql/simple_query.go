package sql

import (
	"cmp"
	"context"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// Query handles a Query message of the simple protocol. Consecutive statements outside a transaction block form one
// implicit transaction.
func (s *Session) Query(text string) error {
	s.frame.timeoutStart = time.Time{}
	text, err := s.standardText(text)
	if err != nil {
		return s.refuse(err)
	}
	ctx := s.beginRequest(text)
	defer s.endRequest()
	s.prepared.remove("")
	s.tx.replay.deliver()
	err = s.catchPanic(func() error {
		if err := s.awaitTurn(ctx, text); err != nil {
			return err
		}
		if s.request.Replication {
			if ran, err := (replicationConnection{&s.functions}).run(ctx, text); ran {
				return err
			}
		}
		s.startBoundQueries(ctx, s.portals.byName[""])
		return s.runQueryString(ctx, text)
	})
	if err == nil {
		return nil
	}
	return s.failStatement(s.statementError(ctx, err))
}

// runQueryString runs all statements of a query string. If a statement changes the dialect, the rest of the string is
// parsed in the new one.
func (s *Session) runQueryString(ctx context.Context, text string) error {
	for {
		part := text
		if n := dialectSwitch(text); n > 0 {
			part = text[:n]
		}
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
		s.frame.query = text
		s.activity.restartTimeout(s.settings.current.StatementTimeout)
	}
}

// runInDialect runs the statements of a query string until the dialect changes, and returns the offset of the first
// statement that it did not run.
func (s *Session) runInDialect(ctx context.Context, text string) (end int, _ error) {
	list, err := s.prepared.simpleStatements(text)
	if err != nil {
		return 0, err
	}
	for _, p := range list {
		s.noteLongNames(&p.statement)
	}
	if len(list) == 0 {
		if err := s.endImplicit(ctx); err != nil {
			return 0, err
		}
		s.client.Empty()
	} else {
		s.ClosePortal(nil) // The statements replace the unnamed portal.
	}
	for begin := 0; begin < len(list); {
		if begin > 0 {
			s.activity.restartTimeout(s.settings.current.StatementTimeout)
		}
		if begin > 0 && s.dialect.rules().separateStatements {
			if s.types.StatementTime = s.server.now(); s.tx.state == idle {
				s.types.TransactionTime = s.types.StatementTime
			}
		}
		if list[begin].syntax != s.dialect.syntax() {
			return list[begin].statement.Offset, nil
		}
		n, err := s.runRetryUnit(ctx, list[begin:], len(list) > 1 && !s.dialect.rules().separateStatements)
		if err != nil {
			return 0, err
		}
		begin += n
	}
	return len(text), nil
}

// runRetryUnit runs a prefix of list and returns its length. The prefix consists of the statements that must be retried
// together after a retryable error: either all statements up to the end of the implicit transaction, or a single
// statement in a transaction block. The parameter several is true if the query string has more than one statement.
func (s *Session) runRetryUnit(ctx context.Context, list []*prepared, several bool) (n int, err error) {
	rules := s.dialect.rules()
	if rules.separateStatements {
		list = list[:1]
	}
	if rules.statementHooks {
		if err := s.dialect.beforeStatement(ctx, list[0]); err != nil {
			return 0, err
		}
	}
	timed := 0 // the statement whose timeout is running; retrying that statement does not restart it
	// A retry repeats statements that have already been recorded. That time counts for the statement that has failed.
	recorded := 0
	inBlockBefore, mark := s.tx.state == inBlock, s.client.Mark()
	run := func() error {
		mark = s.client.Mark()
		for n = 0; ; {
			if n > 0 {
				s.types.StatementTime = s.server.now()
			}
			if n != timed {
				timed = n
				s.activity.restartTimeout(s.settings.current.StatementTimeout)
			}
			if s.observer.statement == nil {
				s.observer.begin(list[n], nil)
			}
			ctx := s.StatementContext()
			s.frame.remaining = list[n:]
			tag, err := s.runSimple(ctx, list[n], several)
			s.frame.remaining = nil
			if err != nil {
				return err
			}
			n++
			// Commit the implicit transaction before sending CommandComplete for its last statement, so that the client
			// sees an error instead if the commit fails.
			if s.tx.state == implicit && (n == len(list) || s.dialect.rules().separateStatements) {
				if err := s.commit(ctx); err != nil {
					return err
				}
			}
			s.client.Complete(tag)
			if n > recorded {
				recorded = n
				s.observer.end(tag.Rows, nil)
			}
			if s.tx.state != implicit {
				// A block has begun or ended, so the statements so far must not be retried with later ones.
				return nil
			}
			s.tx.replay.abandon() // A BEGIN may follow, and only the statements after it are logged.
		}
	}
	if err = s.withTransactionRetry(ctx, run); err != nil && inBlockBefore {
		err = s.tx.replay.retry(ctx, err, mark, run)
		s.sequences.ReturnSpare(ctx)
	}
	if s.observer.end(0, err); err != nil {
		return n, err
	}
	if inBlockBefore {
		s.tx.replay.record(replayStep{prepared: list[0], query: s.frame.query, begin: mark})
		s.tx.replay.deliver()
	}
	if rules.statementHooks {
		s.dialect.afterStatement(list[0])
	}
	return n, nil
}

// runSimple runs one statement of a query string and returns its command tag.
func (s *Session) runSimple(ctx context.Context, p *prepared, several bool) (CommandTag, error) {
	if err := cmp.Or(ctx.Err(), s.tx.checkFailed(p.statement.AST)); err != nil {
		return CommandTag{}, err
	}
	if err := s.admit(ctx, p); err != nil {
		return CommandTag{}, err
	}
	s.beginImplicit()
	s.tx.multiStatement, s.tx.moreFollows = several && s.tx.state == implicit, false
	if err := s.beginClientStatement(ctx, p); err != nil {
		return CommandTag{}, err
	}
	if !p.planned() {
		tag, err := s.runUtility(ctx, p, nil, &output{session: s, describe: true})
		if err == nil {
			err = s.validateIfSlow(ctx)
		}
		return tag, err
	}
	// The simple protocol describes the columns in every execution, so a cached statement may be replanned with
	// different result columns.
	p.described = false
	portal := s.portals.create("", p, nil, nil)
	portal.simple, portal.ofClient = true, true
	defer func() {
		s.portals.close(portal)
		// Drop the plan of a statement that is not cached. A query string may contain any number of statements, and
		// their plans must not accumulate.
		if !p.kept {
			p.cached, p.executable = nil, nil
		}
	}()
	if err := s.startAnnounced(ctx, portal, func(c []plan.ResultColumn) { s.client.Columns(c, nil) }); err != nil {
		return CommandTag{}, err
	}
	if _, err := s.runPortal(ctx, portal, 0); err != nil {
		return CommandTag{}, err
	}
	return portal.tag(), s.endAsOf(ctx, p)
}
