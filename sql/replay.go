package sql

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// A transaction of several statements can fail with a serialization error at any of them, or at its commit. The session
// then restarts it and replays the statements that had completed. There are two kinds of them:
//
//   - The client has received the result of a delivered statement, and may have chosen the later statements by it. The
//     replay must produce exactly the same bytes. The client cannot tell the two attempts apart then, so the new one
//     may commit in place of the old one. Otherwise the client gets the original error.
//   - A pipelined statement of the extended protocol is undelivered as long as its result is in the connection's buffer
//     and no Sync has followed it. The replay replaces that result, and copies the responses to the other messages back
//     into place:
//
//	output:  BindComplete │ rows, CommandComplete │ BindComplete │ rows, …
//	          (kept)        step 1, run again        (kept)        step 2, …
//
// For example, a transaction reads a customer's address and inserts an order, while another one changes that customer's
// balance. The row that it has read has changed, but the result of its query has not, so it commits after a replay.
// The JDBC driver of Google's Spanner retries transactions in the same way, but on the client's side.

// These limit the size of a transaction that can be replayed.
const (
	maxReplaySteps = 1000
	maxReplayBytes = 4 << 20
	// replayStepBytes is the memory size of a replayStep, and keptReplayBytes the size up to which the memory of a log
	// is reused by the next transaction.
	replayStepBytes, keptReplayBytes = 160, 64 << 10
)

// replayStep is a completed statement.
type replayStep struct {
	prepared *prepared
	// query is the query string of a statement of the simple protocol, and "" in the extended protocol.
	query string
	// parameters, formats and limit come from the Bind and Execute messages.
	parameters []types.Datum
	formats    []int16
	limit      int64
	// output is a copy of the statement's result, which lies between the Client.Mark positions begin and end.
	output     []byte
	begin, end int64
}

// replayLog records the statements that a transaction has run so far.
type replayLog struct {
	session *Session
	account *limit.Account
	bytes   int64 // the memory charged to account

	steps []replayStep
	// delivered is the number of leading steps that a Sync or the end of a query string has followed.
	delivered int
	// abandoned is set once the transaction has done something that cannot be replayed.
	abandoned bool

	// The slices of the steps point into these, so that recording a statement does not allocate.
	parameters []types.Datum
	formats    []int16
	output     []byte
}

// reset empties the log for the next transaction.
func (l *replayLog) reset() {
	l.forgetSteps()
	l.abandoned = false
}

// forgetSteps removes all steps.
func (l *replayLog) forgetSteps() {
	if len(l.steps) == 0 {
		return
	}
	if l.bytes > keptReplayBytes {
		l.steps, l.parameters, l.formats, l.output = nil, nil, nil, nil
	}
	clear(l.steps)
	clear(l.parameters)
	l.steps, l.parameters, l.formats, l.output = l.steps[:0], l.parameters[:0], l.formats[:0], l.output[:0]
	l.delivered = 0
	l.account.Release(&l.bytes)
}

// abandon rules out a replay of the transaction. It is called for anything that the log does not record.
func (l *replayLog) abandon() { l.abandoned = true }

// deliver fixes the results of all steps so far.
func (l *replayLog) deliver() { l.delivered = len(l.steps) }

// add appends a step with copies of its slices.
func (l *replayLog) add(step replayStep) {
	size := l.bytes + replayStepBytes + int64(len(step.query)+len(step.output)+2*len(step.formats)) +
		parameterBytes(step.parameters)
	if p := step.prepared; !p.kept || p.name == "" && step.query == "" {
		size += p.sourceBytes() // Soon only the log will refer to the statement.
	}
	if len(l.steps) == maxReplaySteps || size > maxReplayBytes || l.account.Resize(&l.bytes, size) != nil {
		l.reset()
		l.abandon()
		return
	}
	step.parameters = copyInto(&l.parameters, step.parameters)
	step.formats = copyInto(&l.formats, step.formats)
	step.output = copyInto(&l.output, step.output)
	l.steps = append(l.steps, step)
}

// copyInto appends values to storage and returns their copy.
func copyInto[T any](storage *[]T, values []T) []T {
	*storage = append(*storage, values...)
	return (*storage)[len(*storage)-len(values):]
}

// record logs a statement that has just completed, and whose output begins at step.begin.
func (l *replayLog) record(step replayStep) {
	s := l.session
	if l.abandoned || s.tx.state == idle {
		return
	}
	replayable := step.prepared.statement.AsOf == nil
	switch n := step.prepared.statement.AST.(type) {
	case *parser.Transaction:
		if n.Kind != parser.Savepoint && n.Kind != parser.Release && n.Kind != parser.RollbackTo {
			if len(l.steps) == 0 {
				return // The statement has begun the block, so the mark of the next one will include its modes.
			}
			replayable = false
		}
	case *parser.Set:
		replayable = n.Snapshot == nil
	case *parser.Show, *parser.SetConstraints, *parser.CallProcedure, *parser.Do:
	default:
		replayable = replayable && (step.prepared.planned() || step.prepared.isDDL)
	}
	step.end = s.client.Mark()
	output, buffered := s.client.Output(step.begin, step.end)
	if step.output = output; !replayable || !buffered || s.tx.state == inBlock && !l.mayVerifyResults() {
		l.abandon()
		return
	}
	l.add(step)
}

// mayVerifyResults reports whether the transaction is of a kind whose delivered statements are replayed. A block that
// names its level expects PostgreSQL's serialization failures, and one at READ COMMITTED retries single statements
// instead. In the MySQL dialect, a restart does not undo assignments to variables.
func (l *replayLog) mayVerifyResults() bool {
	s := l.session
	return !s.tx.namedLevel && isolationLevel(s.tx.isolation) != kvpb.ReadCommitted &&
		!s.dialect.rules().statementHooks
}

// canReplay reports whether a replay may follow the error err. verified is the number of delivered steps.
func (l *replayLog) canReplay(ctx context.Context, r *retrier, err error, verified int) bool {
	s := l.session
	if l.abandoned || !r.mayRetry(ctx, err) {
		return false
	}
	if s.tx.state == implicit && verified == 0 {
		return true
	}
	for _, p := range s.portals.byName {
		if p.cursor != nil {
			return false // A function may have opened or moved the cursor.
		}
	}
	if s.tx.ranDDL && (s.tx.lockedRows || !txn.IsRowConflict(err)) {
		return false // A restart after DDL releases all locks.
	}
	// The client may rely on its locks outside the database. An aborted transaction has lost them, and a rewind would
	// release the advisory ones. Other transactions wait for the locks, so the attempts are few.
	return l.mayVerifyResults() && !s.attemptTookAdvisoryLock() &&
		r.failures < minRetries && !r.reserved && !errors.As(err, new(*kvpb.TransactionAbortedError))
}

// retry restarts a transaction that has failed with err. It replays the statements that had completed, and then
// calls rest to redo the statement or the commit that failed, whose output began at the Client.Mark position mark. It
// returns err if the transaction cannot be replayed or a delivered result has changed.
func (l *replayLog) retry(ctx context.Context, err error, mark int64, rest func() error) error {
	s := l.session
	state := s.tx.state
	if len(l.steps) == 0 || state != implicit && state != inBlock {
		return err
	}
	verified, between, ok := l.undeliveredOutput(mark)
	if !ok {
		return err
	}
	steps, savepoints := l.steps, slices.Clone(s.tx.savepoints)
	first := mark // where the output that the replay replaces begins
	if verified < len(steps) {
		first = steps[verified].begin
	}
	r, incomplete := retrier{s: s}, false
	defer r.limitReservations()
	for err != nil && l.canReplay(ctx, &r, err, verified) {
		if _, buffered := s.client.Output(first, first); !buffered {
			break
		}
		conflict := err
		incomplete = true
		if r.restart(ctx, err, state != implicit || verified > 0) != nil {
			break
		}
		if err = l.verifySteps(ctx, steps[:verified]); err != nil {
			if !txn.IsRetryable(err) || !l.canReplay(ctx, &r, err, verified) {
				return l.fail(ctx, conflict, savepoints)
			}
			continue
		}
		if !s.client.Rewind(first) {
			return l.fail(ctx, conflict, savepoints)
		}
		if err = l.replaceSteps(ctx, steps[verified:], between); err != nil {
			continue
		}
		// The portals of the first attempt still exist, and ROLLBACK TO must remove them.
		for i, p := range savepoints {
			s.tx.savepoints[i].portals = p.portals
		}
		incomplete, err = false, rest()
	}
	if incomplete && txn.IsRetryable(err) {
		return l.fail(ctx, err, savepoints)
	}
	return err
}

// undeliveredOutput returns the number of delivered steps, and for each other step a copy of the output that follows it
// up to the next step or the position end. ok is false if output after end has been sent.
func (l *replayLog) undeliveredOutput(end int64) (delivered int, between [][]byte, ok bool) {
	if _, ok := l.session.client.Output(end, end); !ok {
		return 0, nil, false
	}
	for delivered = len(l.steps); delivered > l.delivered; delivered-- {
		step := &l.steps[delivered-1]
		output, buffered := l.session.client.Output(step.begin, end)
		if !buffered {
			break
		}
		between, end = append(between, bytes.Clone(output[step.end-step.begin:])), step.begin
	}
	slices.Reverse(between)
	return delivered, between, true
}

// fail ends an unsuccessful replay, and returns the error for the client. The transaction is no longer in a state
// that the client knows, so ROLLBACK TO any of its savepoints reports the conflict again.
func (l *replayLog) fail(ctx context.Context, conflict error, savepoints []savepoint) error {
	s := l.session
	s.tx.truncateSavepoints(0)
	for _, p := range savepoints {
		s.tx.savepoints = append(s.tx.savepoints, savepoint{name: p.name})
	}
	s.tx.undoErr = conflict
	if context.Cause(ctx) == statementTimeout {
		return clientError(conflict) // The time has gone into the replay, so the client should retry by itself.
	}
	return conflict
}

var errResultChanged = errors.New("a replayed statement has returned another result")

// verifySteps runs delivered steps again and discards their output. It fails if that differs from the original.
func (l *replayLog) verifySteps(ctx context.Context, steps []replayStep) error {
	s := l.session
	defer s.client.HoldUntil(0)
	for i := range steps {
		mark := s.client.Mark()
		s.client.HoldUntil(mark + int64(len(steps[i].output)))
		err := l.runStep(ctx, &steps[i])
		output, _ := s.client.Output(mark, s.client.Mark())
		same := bytes.Equal(output, steps[i].output) || faultinject.Broken(faultinject.ReplayComparesResults)
		if s.client.Rewind(mark); err != nil {
			return err
		}
		if !same {
			return errResultChanged
		}
	}
	return nil
}

// replaceSteps runs undelivered steps again, and puts the output in between after each one.
func (l *replayLog) replaceSteps(ctx context.Context, steps []replayStep, between [][]byte) error {
	s := l.session
	for i := range steps {
		step := &steps[i]
		step.begin = s.client.Mark()
		if err := l.runStep(ctx, step); err != nil {
			return err
		}
		step.end = s.client.Mark()
		output, buffered := s.client.Output(step.begin, step.end)
		growth := max(int64(len(output)-len(step.output)), 0)
		if buffered && l.account.Resize(&l.bytes, l.bytes+growth) == nil {
			step.output = bytes.Clone(output)
		} else {
			l.abandon()
		}
		s.client.Put(between[i])
	}
	return nil
}

// runStep runs a logged statement in the middle of the statement that has failed.
func (l *replayLog) runStep(ctx context.Context, step *replayStep) error {
	s := l.session
	f, o := &s.frame, &s.observer
	query, literals, plan, rows := f.query, f.literals, o.plan, o.rows
	defer func() { f.query, f.literals, o.plan, o.rows = query, literals, plan, rows }()
	if step.query != "" {
		if f.query = step.query; step.prepared.template != nil {
			f.literals = postgres.Literals{}
			s.scan(step.query)
		}
		tag, err := s.runSimple(ctx, step.prepared, false)
		if err == nil {
			s.client.Complete(tag)
		}
		return err
	}
	f.query = step.prepared.text
	p := s.portals.create("", step.prepared, step.parameters, step.formats)
	defer s.portals.close(p)
	suspended, err := s.executeOnce(ctx, p, step.limit)
	if suspended {
		// The result no longer fits in the row limit, and the client's portal cannot be resumed.
		l.abandon()
		return &kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable}
	}
	return err
}
