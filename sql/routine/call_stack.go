package routine

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/sql/session/introspect"
	"github.com/cairndb/cairn/sql/session/parameter"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/portal"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// Runner is the state of the routine calls that are in progress in a session.
type Runner struct {
	Logger     *slog.Logger
	Manager    *catalog.Manager
	Account    *limit.Account
	Caches     *limit.Account
	Client     client.Connection
	Memory     *limit.Memory
	Request    *client.Request
	Types      *types.Context
	Notices    *client.Notices
	Activity   *activity.Activity
	Settings   *scope.Settings
	Scope      *scope.Scope
	Tx         *transaction.Transaction
	Guard      *privilege.Guard
	Env        *execution.Environment
	Planner    *planning.Planner
	Statements *statement.Set
	Portals    *portal.Set
	Control    *control.Control
	Parameters *parameter.Editor
	Dialect    dialect.Hooks
	Inspector  *introspect.Inspector

	// RunUtility runs a statement that does not go through the planner.
	RunUtility func(context.Context, *statement.Prepared, []types.Datum, *execution.Output) (client.CommandTag, error)

	cache routineCache
	// installer is the state in which the running script of an extension has begun.
	installer installer
	// frames[:depth] are the calls, the outermost first. The remaining elements are kept for reuse.
	frames []*routineFrame
	depth  int
	// subtransactions are the blocks with exception handlers that have been entered. The first begun of them have
	// their savepoints.
	subtransactions []control.Savepoint
	begun           int

	// stack is the depth of the innermost call, and is charged to the session.
	stack limit.Depth
	// Rows is the environment of the expressions that need no query.
	Rows exec.RowEnv
	// noticed is set once the outermost call has raised a notice.
	noticed bool
}

// routineFrame is the state of one call.
type routineFrame struct {
	invocation plpgsql.Invocation
	body       *compiledBody
	// height is the height of Runner.Rows, and settings are the values in effect, when the call began.
	height   int
	settings *settings.Values
	// mayCommit is set if the routine can end the transaction. lendsCommit is set while it runs a CALL or DO that
	// inherits this right.
	mayCommit, lendsCommit bool
	// activity is the index of the routine's own frame in Runner.Notices.
	activity int
}

// descend charges the stack that has been used since the enclosing call, and returns error 54001 if the total is too
// deep. The caller must pass the result to ascend afterwards.
func (rn *Runner) descend() (outer limit.Depth, _ error) {
	outer, here := rn.stack, rn.stack.Here()
	if here.Bytes > limit.MaxStackBytes {
		return outer, endlessRecursion()
	}
	if err := rn.Account.Grow(here.Bytes - outer.Bytes); err != nil {
		return outer, rn.outOfMemory(err)
	}
	rn.stack = here
	return outer, nil
}

func (rn *Runner) ascend(outer limit.Depth) {
	rn.Account.Shrink(rn.stack.Bytes - outer.Bytes)
	rn.stack = outer
}

// outOfMemory returns the error for a call or a statement that could not be charged: 54001 if recursion is the likely
// reason, and err otherwise.
func (rn *Runner) outOfMemory(err error) error {
	const deepBytes = 1 << 20
	if rn.stack.Bytes > deepBytes {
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
func (rn *Runner) heldByCaller() int64 {
	const exempt = 4
	if rn.depth < exempt {
		return 0
	}
	caller := rn.top()
	bytes := rn.Rows.BytesAbove(caller.height) + rn.Tx.BytesOfInnermostCall()
	if body := caller.body; !body.cached || body.resets != rn.cache.resets {
		bytes += body.bytes
	}
	if rn.Settings.Current != caller.settings {
		bytes += caller.settings.Bytes() + rn.Settings.Current.Bytes()
	}
	return bytes
}

func (rn *Runner) push() *routineFrame {
	if rn.depth == len(rn.frames) {
		rn.frames = append(rn.frames, &routineFrame{})
	}
	top := rn.frames[rn.depth]
	rn.depth++
	top.activity = rn.Notices.PushFrame(nil)
	return top
}

func (rn *Runner) pop() {
	*rn.top() = routineFrame{}
	rn.Notices.PopFrame()
	rn.depth--
	if rn.depth == 0 {
		rn.noticed = false
	}
}

// top returns the innermost call. There must be one.
func (rn *Runner) top() *routineFrame { return rn.frames[rn.depth-1] }

// describe sets the activity that stands for the innermost call.
func (rn *Runner) describe(a plpgsql.Activity) { rn.Notices.SetFrame(rn.top().activity, a) }

// UseTransaction must be called before a routine does anything that reads or changes the transaction. It suspends the
// statements that wait for the routine, and sets the savepoints that exception blocks have put off. A routine that only
// computes therefore costs neither a round trip nor a savepoint. It returns the errors of the suspended statements'
// writes, and 53200 if there is no memory for a savepoint.
func (rn *Runner) UseTransaction(ctx context.Context) error {
	rn.Tx.Unused = false
	if err := rn.Tx.Callers.Suspend(ctx); err != nil {
		return err
	}
	for ; rn.begun < len(rn.subtransactions); rn.begun++ {
		next, outer := &rn.subtransactions[rn.begun], rn.subtransactions[:rn.begun]
		if err := rn.Control.SetDeferredSavepoint(next, outer); err != nil {
			return err
		}
	}
	return nil
}

// subtransaction implements plpgsql.Host.Subtransaction.
func (rn *Runner) subtransaction(ctx context.Context, run func() error) (caught *pgerror.Error, fatal error) {
	level := len(rn.subtransactions)
	rn.subtransactions = append(rn.subtransactions, rn.Control.DeferSavepoint())
	readOnly := rn.Tx.ReadOnly
	err := run()
	rn.Tx.ReadOnly = readOnly // SET TRANSACTION READ ONLY ends with the block, as it does with a savepoint.
	var start *control.Mark   // nil unless the block has set its savepoint and failed
	if err != nil && rn.begun > level {
		start = new(rn.subtransactions[level].Mark)
	}
	rn.Control.DropSavepoint(&rn.subtransactions[level])
	rn.subtransactions, rn.begun = rn.subtransactions[:level], min(rn.begun, level)
	if err != nil && ctx.Err() != nil {
		if e := client.Cause(ctx, err); e.Code == pgerror.QueryCanceled || client.IsAmbiguous(err) {
			return nil, err
		}
		return nil, ctx.Err() // The handler might have dealt with err, so the statement fails because it was canceled.
	}
	// After a serialization failure the transaction can only be retried as a whole, whereas a deadlock is resolved by
	// releasing the block's locks.
	needsRestart := errors.Is(err, forward.ErrForward) || (txn.IsRetryable(err) && !txn.IsDeadlock(err))
	if err == nil || needsRestart || rn.Tx.Callers.Failed() {
		return nil, err
	}
	if start != nil {
		if rn.Control.UndoSince(ctx, start) != nil {
			return nil, err
		}
		rn.refreshEnvironment()
	}
	caught, _ = errors.AsType[*pgerror.Error](rn.Notices.Trace(err))
	return caught, nil
}

// noticeDelay is how long the notices of a routine stay in the connection's buffer. A retry within that time
// discards them. Then they are sent, so that a long job shows its progress, and the statement is no longer retried.
const noticeDelay = 500 * time.Millisecond

// notice sends a notice that a routine has raised.
func (rn *Runner) notice(severity string, e *pgerror.Error) error {
	if severity == "LOG" {
		rn.Logger.Info("message from a routine", "message", e.Message, "context", rn.Notices.Backtrace())
	}
	if !rn.Notices.Wants(severity) {
		return nil
	}
	if !rn.Tx.InRoutine() { // This is a warning about the body in a CREATE FUNCTION.
		body := e.InternalQuery
		e.Position, e.InternalPosition, e.InternalQuery = e.InternalPosition, 0, ""
		rn.Notices.Send(severity, client.Error(schemachange.LocateInLiteral(e, rn.Statements.Query, body)))
		return nil
	}
	rn.Notices.Send(severity, e)
	rn.noticed = true
	// A block at READ COMMITTED or with a stable snapshot is not retried after a conflict over rows.
	runsOnce := rn.Tx.State == transaction.InBlock && (rn.Tx.Rechecks() || rn.Tx.HasStableSnapshot())
	if rn.Client.Full() || rn.Tx.Continued || runsOnce {
		return rn.Client.Flush()
	}
	rn.Client.SendNoticesWithin(noticeDelay)
	return nil
}

// HandlesErrors reports whether a block with exception handlers is running.
func (rn *Runner) HandlesErrors() bool { return len(rn.subtransactions) > 0 }
