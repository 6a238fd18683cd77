package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/session/admission"
)

// admit waits until admission control lets a statement run. The session keeps the slot until the end of the protocol
// message. Only the first statement of a transaction can wait, because delaying a later one would prolong its locks.
func (s *Session) admit(ctx context.Context, p *prepared) (err error) {
	if s.frame.slot != (admission.Slot{}) || !s.settings.current.AdmissionControl || !p.needsAdmission() {
		return nil
	}
	urgent := s.tx.statements > 0 || s.tx.ranDDL || len(s.advisory.held) > 0 ||
		s.tx.kv != nil && s.tx.kv.MayBlockOthers()
	s.frame.slot, err = s.server.config.Admission.Admit(ctx, urgent, &s.activity.awaitsAdmission)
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
