package sql

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plpgsql"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// callStack is the state of the routine calls that are in progress in a session.
type callStack struct {
	session *Session
	// frames[:depth] are the calls, the outermost first. The remaining elements are kept for reuse.
	frames []*routineFrame
	depth  int
	// activities describe the calls and their running statements, for the CONTEXT of errors. An element can be nil.
	activities []plpgsql.Activity
	// subtransactions are the blocks with exception handlers that have been entered. The first begun of them have
	// their savepoints.
	subtransactions []savepoint
	begun           int

	// stack is the depth of the innermost call, and is charged to account.
	stack   limit.Depth
	account *limit.Account
	// rows is the environment of the expressions that need no query.
	rows exec.RowEnv
	// noticed is set once the outermost call has raised a notice.
	noticed bool
}

// routineFrame is the state of one call.
type routineFrame struct {
	invocation plpgsql.Invocation
	body       *compiledBody
	// readOnly is set for a STABLE or IMMUTABLE function. Its statements cannot write, and they all read under view,
	// which is valid once hasView is set.
	readOnly, hasView bool
	view              txn.View
	// callers is the number of executions that were in progress when the call began.
	callers int
	// height is the height of callStack.rows, and settings are the values in effect, when the call began.
	height   int
	settings *settings.Values
	// mayCommit is set if the routine can end the transaction. lendsCommit is set while it runs a CALL or DO that
	// inherits this right.
	mayCommit, lendsCommit bool
	// activity is the index of the routine's own entry in callStack.activities.
	activity int
}

// descend charges the stack that has been used since the enclosing call, and returns error 54001 if the total is too
// deep. The caller must pass the result to ascend afterwards.
func (c *callStack) descend() (outer limit.Depth, _ error) {
	outer, here := c.stack, c.stack.Here()
	if here.Bytes > limit.MaxStackBytes {
		return outer, endlessRecursion()
	}
	if err := c.account.Grow(here.Bytes - outer.Bytes); err != nil {
		return outer, c.outOfMemory(err)
	}
	c.stack = here
	return outer, nil
}

func (c *callStack) ascend(outer limit.Depth) {
	c.account.Shrink(c.stack.Bytes - outer.Bytes)
	c.stack = outer
}

// outOfMemory returns the error for a call or a statement that could not be charged: 54001 if recursion is the likely
// reason, and err otherwise.
func (c *callStack) outOfMemory(err error) error {
	const deepBytes = 1 << 20
	if c.stack.Bytes > deepBytes {
		return endlessRecursion()
	}
	return err
}

func endlessRecursion() error {
	return limit.TooDeep().
		WithHint("Check the functions and triggers in the context for a recursion that does not end.")
}

// heldByCaller estimates the memory that the innermost call has acquired and not charged, and that it keeps while it
// makes another call: intermediate results, settings that it will restore, and a body that is not cached. Every
// statement may have a little of this, but recursion multiplies it. The first few levels are exempt, which keeps
// ordinary calls fast.
func (c *callStack) heldByCaller() int64 {
	s := c.session
	const exempt = 4
	if c.depth < exempt {
		return 0
	}
	caller := c.top()
	bytes := c.rows.BytesAbove(caller.height) + s.callers.BytesFrom(min(caller.callers, s.callers.Len()))
	if body := caller.body; !body.cached || body.resets != s.routines.resets {
		bytes += body.bytes
	}
	if s.settings.current != caller.settings {
		bytes += caller.settings.Bytes() + s.settings.current.Bytes()
	}
	return bytes
}

func (c *callStack) push() *routineFrame {
	if c.depth == len(c.frames) {
		c.frames = append(c.frames, &routineFrame{})
	}
	top := c.frames[c.depth]
	c.depth++
	top.activity = len(c.activities)
	c.activities = append(c.activities, nil)
	return top
}

func (c *callStack) pop() {
	*c.top() = routineFrame{}
	c.endActivity()
	if c.depth--; c.depth == 0 {
		c.noticed = false
	}
}

// top returns the innermost call. There must be one.
func (c *callStack) top() *routineFrame { return c.frames[c.depth-1] }

// transitionTables returns the transition tables that the statements of the innermost call can read.
func (c *callStack) transitionTables() []types.TransitionTable {
	if c.depth == 0 || c.top().invocation.Trigger == nil {
		return nil
	}
	return c.top().invocation.Trigger.TransitionTables
}

// triggerOfStatement returns the event of the trigger function whose statement is being bound, or nil.
func (c *callStack) triggerOfStatement() *types.TriggerEvent {
	if c.session.frame.substitution == nil || !c.session.tx.inRoutine {
		return nil
	}
	return c.top().invocation.Trigger
}

func (c *callStack) beginActivity(a plpgsql.Activity) { c.activities = append(c.activities, a) }

func (c *callStack) endActivity() {
	last := len(c.activities) - 1
	c.activities[last] = nil
	c.activities = c.activities[:last]
}

// describe sets the activity that stands for the innermost call.
func (c *callStack) describe(a plpgsql.Activity) { c.activities[c.top().activity] = a }

// maxBacktrace is the length in bytes at which a backtrace is cut. A recursion repeats the text of its statements.
const maxBacktrace = 256 << 10

// backtrace returns the CONTEXT lines of the calls and statements in progress, the innermost first.
func (c *callStack) backtrace() string {
	var lines []string
	for i, length := len(c.activities)-1, 0; i >= 0 && length <= maxBacktrace; i-- {
		if c.activities[i] == nil {
			continue
		}
		if line := c.activities[i].Context(); line != "" {
			lines, length = append(lines, line), length+len(line)
		}
	}
	return abbreviate(strings.Join(lines, "\n"), maxBacktrace)
}

// trace returns an error with the current backtrace as its CONTEXT, unless it has one already. The original error stays
// its cause, so that the session can still tell whether to retry.
func (c *callStack) trace(err error) error {
	if e, ok := err.(*pgerror.Error); ok && e.Traced {
		return err
	}
	traced := *causeOfFailure(c.session.types.Ctx, err)
	if !traced.Traced {
		traced.Position, traced.Traced = 0, true
		traced.AddContext(c.backtrace())
	}
	return traced.WithCause(err)
}

// useTransaction must be called before a routine does anything that reads or changes the transaction. It suspends the
// statements that wait for the routine, and sets the savepoints that exception blocks have put off. A routine that only
// computes therefore costs neither a round trip nor a savepoint.
func (c *callStack) useTransaction(ctx context.Context) error {
	s := c.session
	s.tx.unused = false
	if err := s.callers.Suspend(ctx); err != nil {
		return err
	}
	for ; c.begun < len(c.subtransactions); c.begun++ {
		p := &c.subtransactions[c.begun]
		atEntry := p.settings // A function that has been called since then may have settings of its own.
		s.mark(&p.sessionMark, 0)
		p.settings = atEntry
		if err := p.charge(s, c.subtransactions[:c.begun]); err != nil {
			return err
		}
	}
	return nil
}

// subtransaction implements plpgsql.Host.Subtransaction.
func (c *callStack) subtransaction(ctx context.Context, run func() error) (caught *pgerror.Error, fatal error) {
	s := c.session
	level := len(c.subtransactions)
	c.subtransactions = append(c.subtransactions, savepoint{sessionMark: sessionMark{settings: s.settings.snapshot()}})
	readOnly := s.tx.readOnly
	err := run()
	s.tx.readOnly = readOnly // SET TRANSACTION READ ONLY ends with the block, as it does with a savepoint.
	var start *sessionMark   // nil unless the block has set its savepoint and failed
	if err != nil && c.begun > level {
		start = new(c.subtransactions[level].sessionMark)
	}
	s.account.Release(&c.subtransactions[level].bytes)
	c.subtransactions[level] = savepoint{}
	c.subtransactions, c.begun = c.subtransactions[:level], min(c.begun, level)
	if err != nil && ctx.Err() != nil {
		if e := causeOfFailure(ctx, err); e.Code == pgerror.QueryCanceled || isAmbiguous(err) {
			return nil, err
		}
		return nil, ctx.Err() // The handler might have dealt with err, so the statement fails because it was canceled.
	}
	// After a serialization failure the transaction can only be retried as a whole, whereas a deadlock is resolved by
	// releasing the block's locks.
	if err == nil || s.callers.Failed() || txn.IsRetryable(err) && !txn.IsDeadlock(err) {
		return nil, err
	}
	if start != nil {
		if s.rewind(ctx, start, rolledBack) != nil {
			return nil, err
		}
		s.routines.refreshEnvironment()
	}
	caught, _ = errors.AsType[*pgerror.Error](c.trace(err))
	return caught, nil
}

// nestedView begins a statement of the innermost routine, and returns its read view. It returns nil for the
// transaction's current view.
//
// A statement of a VOLATILE routine sees everything that the transaction has done, and at READ COMMITTED takes a new
// snapshot. A STABLE or IMMUTABLE function sees what the statement that called it sees.
func (c *callStack) nestedView(ctx context.Context) (*txn.View, error) {
	s := c.session
	if c.top().readOnly {
		return c.viewOfCall(c.depth - 1), nil
	}
	s.tx.step()
	if s.tx.rechecks() { // This passes the clock barrier at most once for each statement of the client.
		return nil, s.tx.kv.RemoveUncertainty(ctx)
	}
	return nil, nil
}

// ReadView implements catalog.Reader. Unlike viewOfCaller, it never begins a statement.
func (c *callStack) ReadView() (view *txn.View, inherited bool) {
	executions := c.session.callers.Len()
	inherited = c.depth > 0 && c.top().readOnly
	for i := c.depth - 1; i >= 0 && c.frames[i].callers == executions; i-- {
		if !c.frames[i].readOnly {
			return nil, inherited
		}
		if c.frames[i].hasView {
			return &c.frames[i].view, inherited
		}
	}
	if executions == 0 {
		return nil, inherited
	}
	return new(c.session.callers.View(executions - 1)), inherited
}

// viewOfCall returns the read view of the read-only call at the given depth.
func (c *callStack) viewOfCall(i int) *txn.View {
	f := c.frames[i]
	if !f.hasView {
		f.view, f.hasView = c.viewOfCaller(i, f.callers), true
	}
	return &f.view
}

// viewOfCaller returns the read view of the statement that calls a function while the given numbers of routines and
// executions are in progress.
func (c *callStack) viewOfCaller(routines, executions int) txn.View {
	s := c.session
	var outer routineFrame
	if routines > 0 {
		outer = *c.frames[routines-1]
	}
	switch {
	case executions > outer.callers:
		return s.callers.View(executions - 1)
	case outer.readOnly:
		return *c.viewOfCall(routines - 1)
	}
	// The caller is an expression that runs without a query, and counts as a statement of its own.
	s.tx.step()
	return s.tx.kv.View()
}

// step makes the transaction's writes so far visible, and at READ COMMITTED takes a new snapshot.
func (tx *transaction) step() {
	if tx.kv.Options().Isolation == kvpb.ReadCommitted {
		tx.catalog.NewSnapshot()
	}
	tx.kv.Step()
}

// noticeDelay is how long the notices of a routine stay in the connection's buffer. A retry within that time
// discards them. Then they are sent, so that a long job shows its progress, and the statement is no longer retried.
const noticeDelay = 500 * time.Millisecond

// notice sends a notice that a routine has raised.
func (c *callStack) notice(severity string, e *pgerror.Error) error {
	s := c.session
	if severity == "LOG" {
		s.server.config.Logger.Info("message from a routine", "message", e.Message, "context", c.backtrace())
	}
	if !s.wantsNotice(severity) {
		return nil
	}
	if !s.tx.inRoutine { // This is a warning about the body in a CREATE FUNCTION.
		body := e.InternalQuery
		e.Position, e.InternalPosition, e.InternalQuery = e.InternalPosition, 0, ""
		s.notice(severity, clientError(schemachange.LocateInLiteral(e, s.frame.query, body)))
		return nil
	}
	s.notice(severity, e)
	c.noticed = true
	// A block at READ COMMITTED or with a stable snapshot is not retried after a conflict over rows.
	runsOnce := s.tx.state == inBlock && (s.tx.rechecks() || s.tx.kv != nil && s.tx.kv.Options().StableSnapshot)
	if s.client.Full() || s.tx.continued || runsOnce {
		return s.client.Flush()
	}
	s.client.SendNoticesWithin(noticeDelay)
	return nil
}
