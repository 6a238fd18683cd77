package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/gateway/admission"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
)

// admit waits until admission control lets a statement run. The session keeps the slot until the end of the protocol
// message. Only the first statement of a transaction can wait, because delaying a later one would prolong its locks.
func (s *Session) admit(ctx context.Context, p *prepared) (err error) {
	if err := s.awaitBudget(ctx, p); err != nil {
		return err
	}
	if s.frame.slot != (admission.Slot{}) || !s.settings.current.AdmissionControl || !p.needsAdmission() {
		return nil
	}
	s.frame.slot, err = s.server.config.Admission.Admit(ctx, s.mayHoldLocks(), &s.activity.awaitsAdmission)
	if s.frame.slot.Delayed {
		s.activity.admitted.Store(s.server.now())
	}
	return err
}

// needsAdmission reports whether a statement is part of the workload, unlike SET, COMMIT or a schema change.
func (p *prepared) needsAdmission() bool {
	switch p.statement.AST.(type) {
	case *parser.Execute, *parser.CallProcedure, *parser.Do, *parser.Copy, *parser.DeclareCursor, *parser.Fetch:
		return true
	}
	return p.planned()
}

func (s *Session) releaseSlot() {
	if s.frame.slot != (admission.Slot{}) {
		s.server.config.Admission.Release(s.frame.slot)
		s.frame.slot = admission.Slot{}
	}
}

func (s *Session) mayHoldLocks() bool {
	return s.tx.statements > 0 || s.tx.ranDDL || len(s.advisory.held) > 0 || s.tx.kv != nil && s.tx.kv.MayBlockOthers()
}

// useBudgetOf charges the session to the role that has logged in, so that SET ROLE cannot escape from a budget.
func (s *Session) useBudgetOf(role *catalog.Role) {
	s.budget, s.frame.ticket.PID = s.server.budgets.Role(role.ID), s.pid
	s.memory.MoveTo(s.budget.Memory)
	s.activity.meter.Assign(s.budget, s.releaseSlot)
}

// disk returns the storage for the session's temporary files.
func (s *Session) disk() *exec.Disk {
	if s.budget == nil {
		return s.server.config.Disk
	}
	return s.budget.Disk
}

// awaitBudget waits until the session's role may run another statement. Those that only manage the transaction or
// the session do not count.
func (s *Session) awaitBudget(ctx context.Context, p *prepared) error {
	switch p.statement.AST.(type) {
	case *parser.Transaction, *parser.Set, *parser.Show, *parser.Deallocate, *parser.Discard, *parser.CloseCursor:
		return nil
	}
	return s.takeTicket(ctx)
}

// takeTicket counts the rest of the protocol message among the statements of the session's role. A commit calls it too
// if it has deferred checks to run or cursors to read, which can take as long as any query.
func (s *Session) takeTicket(ctx context.Context) error {
	if s.budget == nil || s.frame.hasTicket {
		return nil
	}
	s.frame.hasTicket = true
	if !s.budget.Enter(&s.frame.ticket, s.mayHoldLocks() || s.tx.kv != nil) {
		s.activity.awaitsTicket.Store(true)
		err := s.budget.Await(ctx, &s.frame.ticket, s.functions.BlockedSessions)
		s.activity.admitted.Store(s.server.now())
		s.activity.awaitsTicket.Store(false)
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (s *Session) releaseTicket() {
	if s.frame.hasTicket {
		s.budget.Leave(&s.frame.ticket)
		s.frame.hasTicket = false
	}
}

// awaitTurn waits until the node knows the time and the session's role is within its share of the processors. That
// precedes parsing, or invalid statements would never pay their debt. A request that ends a transaction does not wait,
// because it frees locks. The error is that of ctx or hlc.ErrUnconfirmed.
func (s *Session) awaitTurn(ctx context.Context, text string) error {
	if err := s.awaitClock(ctx); err != nil {
		return err
	}
	const cheapToParse = 1 << 10
	if !s.activity.meter.Throttled() {
		return nil
	}
	ends := len(text) <= cheapToParse && postgres.BeginsWith(text, "commit", "end", "rollback", "abort")
	return s.activity.meter.Await(ctx, ends)
}
