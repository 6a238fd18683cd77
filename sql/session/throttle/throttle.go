// Package throttle makes the statements of a session wait while their node is overloaded or does not know the time, or
// while their role is over its budget.
package throttle

import (
	"context"

	"github.com/cairndb/cairn/sql/gateway/admission"
	"github.com/cairndb/cairn/sql/gateway/rolebudget"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/advisory"
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Gate makes a session's statements wait while their node is overloaded or their role is over its budget.
type Gate struct {
	Admission *admission.Controller
	Memory    *limit.Memory
	Types     *types.Context
	Activity  *activity.Activity
	Advisory  *advisory.Locks
	Settings  *scope.Settings
	Tx        *transaction.Transaction
	Monitor   *monitor.Monitor

	// budget is shared by the sessions of the role that has logged in. It is nil for a job.
	budget *rolebudget.Role
	// slot is the permission of admission control, or zero.
	slot admission.Slot
	// ticket counts the statement among those of its role while hasTicket is set.
	ticket    rolebudget.Ticket
	hasTicket bool
}

// Admit waits until admission control lets a statement run. The session keeps the slot until the end of the protocol
// message. Only the first statement of a transaction can wait, because delaying a later one would prolong its locks. It
// returns the errors of TakeTicket and of admission.Controller.Admit.
func (g *Gate) Admit(ctx context.Context, n parser.Node) (err error) {
	if err := g.awaitBudget(ctx, n); err != nil {
		return err
	}
	if g.slot != (admission.Slot{}) || !g.Settings.Current.AdmissionControl || !needsAdmission(n) {
		return nil
	}
	g.slot, err = g.Admission.Admit(ctx, g.mayHoldLocks(), &g.Activity.AwaitsAdmission)
	if g.slot.Delayed {
		g.Activity.Admitted.Store(g.Activity.Now())
	}
	return err
}

// needsAdmission reports whether a statement is part of the workload, unlike SET, COMMIT or a schema change.
func needsAdmission(n parser.Node) bool {
	switch n.(type) {
	case *parser.Execute, *parser.CallProcedure, *parser.Do, *parser.Copy, *parser.DeclareCursor, *parser.Fetch:
		return true
	}
	return bind.IsPlanned(n)
}

// ReleaseSlot lets admission control run another statement.
func (g *Gate) ReleaseSlot() {
	if g.slot != (admission.Slot{}) {
		g.Admission.Release(g.slot)
		g.slot = admission.Slot{}
	}
}

func (g *Gate) mayHoldLocks() bool {
	if g.Tx.Statements > 0 || g.Tx.RanDDL || g.Advisory.HoldsAny() {
		return true
	}
	return g.Tx.KV != nil && g.Tx.KV.MayBlockOthers()
}

// UseBudget charges the session to the role that has logged in, so that SET ROLE cannot escape from a budget.
func (g *Gate) UseBudget(role *rolebudget.Role) {
	g.budget, g.ticket.PID = role, g.Activity.PID
	g.Memory.MoveTo(g.budget.Memory)
	g.Activity.Meter.Assign(g.budget, g.ReleaseSlot)
}

// HasBudget reports whether the session's role has any budget.
func (g *Gate) HasBudget() bool { return g.budget != nil && g.budget.IsLimited() }

// awaitBudget waits until the session's role may run another statement. Those that only manage the transaction or
// the session do not count.
func (g *Gate) awaitBudget(ctx context.Context, n parser.Node) error {
	switch n.(type) {
	case *parser.Transaction, *parser.Set, *parser.Show, *parser.Deallocate, *parser.Discard, *parser.CloseCursor:
		return nil
	}
	return g.TakeTicket(ctx)
}

// TakeTicket counts the rest of the protocol message among the statements of the session's role. A commit calls it too
// if it has deferred checks to run or cursors to read, which can take as long as any query. It returns the error of ctx
// or of rolebudget.Role.Await.
func (g *Gate) TakeTicket(ctx context.Context) error {
	if g.budget == nil || g.hasTicket {
		return nil
	}
	g.hasTicket = true
	if !g.budget.Enter(&g.ticket, g.mayHoldLocks() || g.Tx.KV != nil) {
		g.Activity.AwaitsTicket.Store(true)
		err := g.budget.Await(ctx, &g.ticket, g.Monitor.BlockedSessions)
		g.Activity.Admitted.Store(g.Activity.Now())
		g.Activity.AwaitsTicket.Store(false)
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// ReleaseTicket undoes TakeTicket.
func (g *Gate) ReleaseTicket() {
	if g.hasTicket {
		g.budget.Leave(&g.ticket)
		g.hasTicket = false
	}
}

// AwaitTurn waits until the node knows the time and the session's role is within its share of the processors. That
// precedes parsing, or invalid statements would never pay their debt. A request that ends a transaction does not wait,
// because it frees locks. The error is that of ctx or hlc.ErrUnconfirmed.
func (g *Gate) AwaitTurn(ctx context.Context, text string) error {
	if err := g.awaitClock(ctx); err != nil {
		return err
	}
	const cheapToParse = 1 << 10
	if !g.Activity.Meter.Throttled() {
		return nil
	}
	ends := len(text) <= cheapToParse && postgres.BeginsWith(text, "commit", "end", "rollback", "abort")
	return g.Activity.Meter.Await(ctx, ends)
}

// awaitClock waits until the node knows the time, and corrects the timestamps of the request if it did not.
func (g *Gate) awaitClock(ctx context.Context) error {
	clock := g.Types.Clock
	if clock.Confirmed() {
		return nil
	}
	if err := clock.AwaitConfirmed(ctx); err != nil {
		return err
	}
	g.Types.StatementTime = g.Activity.Now()
	if g.Tx.State == transaction.Idle {
		g.Types.TransactionTime = g.Types.StatementTime
	}
	return nil
}
