package transaction

import (
	"context"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// routineCall is a call of a routine, as far as it decides what the statements in it see.
type routineCall struct {
	// readOnly is set for a STABLE or IMMUTABLE function. Its statements cannot write, and they all read under view,
	// which is valid once hasView is set.
	readOnly, hasView bool
	view              txn.View
	// callers is the number of executions that were in progress when the call began.
	callers int
	trigger *types.TriggerEvent // nil unless the routine is a trigger function
}

// EnterRoutine records the beginning of a call, which LeaveRoutine ends. readOnly is set for a STABLE or IMMUTABLE
// function. trigger may be nil.
func (tx *Transaction) EnterRoutine(readOnly bool, trigger *types.TriggerEvent) {
	tx.routines = append(tx.routines, routineCall{readOnly: readOnly, callers: tx.Callers.Len(), trigger: trigger})
}

// LeaveRoutine records the end of the innermost call.
func (tx *Transaction) LeaveRoutine() {
	last := len(tx.routines) - 1
	tx.routines[last] = routineCall{}
	tx.routines = tx.routines[:last]
}

// InRoutine reports whether a routine is running.
func (tx *Transaction) InRoutine() bool { return len(tx.routines) > 0 }

// InReadOnlyRoutine reports whether the innermost routine is STABLE or IMMUTABLE.
func (tx *Transaction) InReadOnlyRoutine() bool {
	return tx.InRoutine() && tx.routines[len(tx.routines)-1].readOnly
}

// Trigger returns the event of the innermost routine, or nil unless that is a trigger function.
func (tx *Transaction) Trigger() *types.TriggerEvent {
	if !tx.InRoutine() {
		return nil
	}
	return tx.routines[len(tx.routines)-1].trigger
}

// BytesOfInnermostCall returns the memory of the running statements of the innermost routine. There must be one.
func (tx *Transaction) BytesOfInnermostCall() int64 {
	return tx.Callers.BytesFrom(min(tx.routines[len(tx.routines)-1].callers, tx.Callers.Len()))
}

// NestedView begins a statement of the innermost routine, and returns its read view. It returns nil for the
// transaction's current view. The errors are those of txn.Txn.RemoveUncertainty.
//
// A statement of a VOLATILE routine sees everything that the transaction has done, and at READ COMMITTED takes a new
// snapshot. A STABLE or IMMUTABLE function sees what the statement that called it sees.
func (tx *Transaction) NestedView(ctx context.Context) (*txn.View, error) {
	if tx.InReadOnlyRoutine() {
		return tx.viewOfCall(len(tx.routines) - 1), nil
	}
	tx.Step()
	if tx.Rechecks() { // This passes the clock barrier at most once for each statement of the client.
		return nil, tx.KV.RemoveUncertainty(ctx)
	}
	return nil, nil
}

// ReadView implements catalog.Reader. Unlike CallerView, it never begins a statement.
func (tx *Transaction) ReadView() (view *txn.View, inherited bool) {
	executions, inherited := tx.Callers.Len(), tx.InReadOnlyRoutine()
	for i := len(tx.routines) - 1; i >= 0 && tx.routines[i].callers == executions; i-- {
		if !tx.routines[i].readOnly {
			return nil, inherited
		}
		if tx.routines[i].hasView {
			return &tx.routines[i].view, inherited
		}
	}
	if executions == 0 {
		return nil, inherited
	}
	return new(tx.Callers.View(executions - 1)), inherited
}

// CallerView returns the read view of the statement that is calling a built-in function.
func (tx *Transaction) CallerView() txn.View {
	return tx.viewOfCaller(len(tx.routines), tx.Callers.Len())
}

// viewOfCall returns the read view of the read-only call at the given depth.
func (tx *Transaction) viewOfCall(i int) *txn.View {
	call := &tx.routines[i]
	if !call.hasView {
		call.view, call.hasView = tx.viewOfCaller(i, call.callers), true
	}
	return &call.view
}

// viewOfCaller returns the read view of the statement that calls a function while the given numbers of routines and
// executions are in progress.
func (tx *Transaction) viewOfCaller(routines, executions int) txn.View {
	var outer routineCall
	if routines > 0 {
		outer = tx.routines[routines-1]
	}
	switch {
	case executions > outer.callers:
		return tx.Callers.View(executions - 1)
	case outer.readOnly:
		return *tx.viewOfCall(routines - 1)
	}
	// The caller is an expression that runs without a query, and counts as a statement of its own.
	tx.Step()
	return tx.KV.View()
}
