package control

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/session/attempt"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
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
	// replayStepBytes is the memory size of a Step, and keptReplayBytes the size up to which the memory of a log
	// is reused by the next transaction.
	replayStepBytes, keptReplayBytes = 160, 64 << 10
)

// Step is a completed statement.
type Step struct {
	Prepared *statement.Prepared
	// Query is the query string of a statement of the simple protocol, and "" in the extended protocol.
	Query string
	// Parameters, Formats and Limit come from the Bind and Execute messages.
	Parameters []types.Datum
	Formats    []int16
	Limit      int64
	// output is a copy of the statement's result, which lies between the client.Connection.Mark positions Begin and
	// end.
	output     []byte
	Begin, end int64
}

// replayLog records the statements that a transaction has run so far.
type replayLog struct {
	bytes int64 // the memory charged for the log
	steps []Step
	// delivered is the number of leading steps that a Sync or the end of a query string has followed.
	delivered int

	// The slices of the steps point into these, so that recording a statement does not allocate.
	parameters []types.Datum
	formats    []int16
	output     []byte
}

// forget removes all steps.
func (l *replayLog) forget(account *limit.Account) {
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
	account.Release(&l.bytes)
}

// add appends a step with copies of its slices. If the log is full, it empties the log and returns false.
func (l *replayLog) add(step Step, account *limit.Account) bool {
	size := l.bytes + replayStepBytes + int64(len(step.Query)+len(step.output)+2*len(step.Formats)) +
		statement.ParameterBytes(step.Parameters) + step.Prepared.RetainedBytes()
	if len(l.steps) == maxReplaySteps || size > maxReplayBytes || account.Resize(&l.bytes, size) != nil {
		l.forget(account)
		return false
	}
	step.Parameters = copyInto(&l.parameters, step.Parameters)
	step.Formats = copyInto(&l.formats, step.Formats)
	step.output = copyInto(&l.output, step.output)
	l.steps = append(l.steps, step)
	return true
}

// NoteDelivery fixes the results of all statements so far, because the client is about to receive them.
func (rt *Retrier) NoteDelivery() { rt.Control.replay.delivered = len(rt.Control.replay.steps) }

// copyInto appends values to storage and returns their copy.
func copyInto[T any](storage *[]T, values []T) []T {
	*storage = append(*storage, values...)
	return (*storage)[len(*storage)-len(values):]
}

// Record logs a statement that has just completed, and whose output begins at step.Begin.
func (rt *Retrier) Record(step Step) {
	ctl := rt.Control
	log := &ctl.replay
	if ctl.Tx.Unreplayable || ctl.Tx.State == transaction.Idle {
		return
	}
	replayable := step.Prepared.Statement.AsOf == nil
	switch n := step.Prepared.Statement.AST.(type) {
	case *parser.Transaction:
		if n.Kind != parser.Savepoint && n.Kind != parser.Release && n.Kind != parser.RollbackTo {
			if len(log.steps) == 0 {
				return // The statement has begun the block, so the mark of the next one will include its modes.
			}
			replayable = false
		}
	case *parser.Set:
		replayable = n.Snapshot == nil
	case *parser.Show, *parser.SetConstraints, *parser.CallProcedure, *parser.Do:
	default:
		replayable = replayable && (step.Prepared.Planned() || step.Prepared.IsDDL)
	}
	step.end = rt.Client.Mark()
	output, buffered := rt.Client.Output(step.Begin, step.end)
	step.output = output
	isVerifiable := ctl.Tx.State != transaction.InBlock || rt.mayVerifyResults()
	if !replayable || !buffered || !isVerifiable || !log.add(step, ctl.Account) {
		ctl.Tx.PreventReplay()
	}
}

// mayVerifyResults reports whether the transaction is of a kind whose delivered statements are replayed. A block that
// names its level expects PostgreSQL's serialization failures, and one at READ COMMITTED retries single statements
// instead. In the MySQL dialect, a restart does not undo assignments to variables.
func (rt *Retrier) mayVerifyResults() bool {
	ctl := rt.Control
	return !ctl.Tx.NamedLevel && transaction.IsolationLevel(ctl.Tx.Isolation) != kvpb.ReadCommitted &&
		!ctl.Dialect.Rules().StatementHooks
}

// replayState describes the replays of a transaction for one statement or commit that has failed.
type replayState struct {
	// delivered is the number of steps that must give the same results. For each later step, between has a copy of the
	// output that follows it.
	delivered int
	between   [][]byte
	// first is the client.Connection.Mark position of the output that a replay replaces.
	first int64
	// savepoints are those that the client knows.
	savepoints []Savepoint
	// unfinished is the conflict to report if the last replay has stopped midway, and otherwise nil.
	unfinished error
}

// planReplay prepares the replays for work that has failed, and whose output begins at the position end. It returns nil
// if there is nothing to replay, or if some of that output has been sent.
func (rt *Retrier) planReplay(end int64) *replayState {
	ctl := rt.Control
	log := &ctl.replay
	isOpen := ctl.Tx.State == transaction.Implicit || ctl.Tx.State == transaction.InBlock
	if len(log.steps) == 0 || !isOpen {
		return nil
	}
	if _, buffered := rt.Client.Output(end, end); !buffered {
		return nil
	}
	r := &replayState{first: end, savepoints: slices.Clone(ctl.savepoints)}
	for r.delivered = len(log.steps); r.delivered > log.delivered; r.delivered-- {
		step := &log.steps[r.delivered-1]
		output, buffered := rt.Client.Output(step.Begin, r.first)
		if !buffered {
			break
		}
		r.between, r.first = append(r.between, bytes.Clone(output[step.end-step.Begin:])), step.Begin
	}
	slices.Reverse(r.between)
	return r
}

// replayTransaction carries out attempt.Replay after the error cause. If a replayed statement fails, it returns true
// with that error, which needs a new decision. It returns false with the error to report if it gives up.
func (rt *Retrier) replayTransaction(
	ctx context.Context, w *work, next attempt.Decision, cause error,
) (again bool, _ error) {
	r, steps := w.replay, rt.Control.replay.steps
	r.unfinished = cause
	if rt.restart(ctx, w, next, cause) != nil {
		return false, rt.endReplay(ctx, w, cause)
	}
	if err := rt.verifySteps(ctx, steps[:r.delivered]); err != nil {
		return true, err
	}
	if !rt.Client.Rewind(r.first) {
		return false, rt.endReplay(ctx, w, cause)
	}
	r.unfinished = nil
	if err := rt.replaceSteps(ctx, steps[r.delivered:], r.between); err != nil {
		if txn.IsRetryable(err) {
			r.unfinished = err
		}
		return true, err
	}
	// The portals of the first attempt still exist, and ROLLBACK TO must remove them.
	for i, p := range r.savepoints {
		rt.Control.savepoints[i].portals = p.portals
	}
	return true, nil
}

// endReplay returns the error for the client if work is not tried again after err. If a replay has stopped midway, that
// is the conflict which led to it. The transaction is then no longer in a state that the client knows, so ROLLBACK TO
// any of its savepoints reports the conflict again.
func (rt *Retrier) endReplay(ctx context.Context, w *work, err error) error {
	ctl := rt.Control
	if w.replay == nil || w.replay.unfinished == nil {
		return err
	}
	conflict := w.replay.unfinished
	ctl.truncateSavepoints(0)
	for _, p := range w.replay.savepoints {
		ctl.pushSavepoint(Savepoint{name: p.name})
	}
	ctl.undoErr = conflict
	if context.Cause(ctx) == client.ErrStatementTimeout {
		return client.Error(conflict) // The time has gone into the replay, so the client should retry by itself.
	}
	return conflict
}

var errResultChanged = errors.New("a replayed statement has returned another result")

// verifySteps runs delivered steps again and discards their output. It fails if that differs from the original.
func (rt *Retrier) verifySteps(ctx context.Context, steps []Step) error {
	defer rt.Client.HoldUntil(0)
	for i := range steps {
		mark := rt.Client.Mark()
		rt.Client.HoldUntil(mark + int64(len(steps[i].output)))
		err := rt.Rerun(ctx, &steps[i])
		output, _ := rt.Client.Output(mark, rt.Client.Mark())
		same := bytes.Equal(output, steps[i].output) || faultinject.Broken(faultinject.ReplayComparesResults)
		rt.Client.Rewind(mark)
		if err != nil {
			return err
		}
		if !same {
			return errResultChanged
		}
	}
	return nil
}

// replaceSteps runs undelivered steps again, and puts the output in between after each one.
func (rt *Retrier) replaceSteps(ctx context.Context, steps []Step, between [][]byte) error {
	ctl := rt.Control
	log := &ctl.replay
	for i := range steps {
		step := &steps[i]
		step.Begin = rt.Client.Mark()
		if err := rt.Rerun(ctx, step); err != nil {
			return err
		}
		step.end = rt.Client.Mark()
		output, buffered := rt.Client.Output(step.Begin, step.end)
		growth := max(int64(len(output)-len(step.output)), 0)
		if buffered && ctl.Account.Resize(&log.bytes, log.bytes+growth) == nil {
			step.output = bytes.Clone(output)
		} else {
			ctl.Tx.PreventReplay()
		}
		rt.Client.Put(between[i])
	}
	return nil
}
