package catalog

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
)

// sequenceDraft is the private position of a sequence that a transaction has altered. The values that the transaction
// takes under its new parameters do not move the shared counter until it commits, because a rollback must leave the
// sequence where it was. For example, values taken after INCREMENT -1 would otherwise be given out again.
//
// PostgreSQL blocks other sessions' nextval until the transaction ends. Cairn lets them go on, and fails the commit if
// both sides have taken values, because these may be the same.
type sequenceDraft struct {
	position
	// start is the shared counter at the transaction's first ALTER, and ascends is the direction in which other
	// sessions move it.
	start   int64
	ascends bool
	// set records a call of setval.
	set bool
}

// take allocates one value from the private position.
func (d *sequenceDraft) take(a *kvpb.AllocateArgs) (last, taken int64) {
	switch room := subtract(a.Limit, d.counter); {
	case (a.Step > 0 && room >= a.Step) || (a.Step < 0 && room <= a.Step):
		d.position = position{d.counter + a.Step, true}
	case a.Cycle:
		d.position = position{a.First, true}
	default:
		return d.counter, 0
	}
	return d.counter, 1
}

// DraftSequence must be called by ALTER SEQUENCE before it writes q, the changed clone of the descriptor old. It
// attaches a sequenceDraft to q, so that x takes values from a private counter, and arranges for the shared counter to
// be updated when x commits.
func (x *Transaction) DraftSequence(ctx context.Context, s *SequenceState, old, q *Sequence) error {
	if x.Created(q.ID) {
		return nil
	}
	at, err := s.position(ctx, old)
	if err != nil {
		return err
	}
	draft := &sequenceDraft{position: at, start: at.counter, ascends: old.Increment > 0}
	if old.draft != nil {
		*draft = *old.draft
	}
	q.draft = draft
	x.OnBeforeCommit(func(ctx context.Context) error {
		// A later statement may have altered, restarted or dropped the sequence.
		if final, ok := x.changes.descriptors.get(q.ID).(*Sequence); ok && final.draft == draft {
			return x.publishDraft(ctx, s, final)
		}
		return nil
	})
	return nil
}

// publishDraft moves the shared counter to the position of q's draft.
func (x *Transaction) publishDraft(ctx context.Context, s *SequenceState, q *Sequence) error {
	d := q.draft
	switch {
	case !d.set && d.counter == d.start:
		return nil
	case d.counter != d.start && d.counter > d.start == d.ascends:
		// If the commit fails after this, the sequence merely has a gap.
		args := &kvpb.AllocateArgs{Count: 1, Step: d.counter - d.start, Limit: d.counter}
		last, taken, err := s.allocate(ctx, q, args)
		if err == nil && (taken == 0 || last != d.counter) {
			err = pgerror.Newf(pgerror.SerializationFailure,
				"could not serialize access due to concurrent use of sequence %q", q.Name).
				WithDetail("Another session took values while this transaction took values of the altered sequence.")
		}
		if err != nil || !d.set {
			return err
		}
		_, err = s.send(ctx, putMark(q, d.position))
		return err
	}
	// Moving the shared counter backward makes the sequence repeat values, so do it only after the commit has
	// succeeded.
	x.OnCommit(func(ctx context.Context) {
		if err := s.store(ctx, q, d.position); err != nil {
			x.manager.config.Logger.Warn("could not move an altered sequence back; set it with setval",
				"sequence", q.Name, "error", err)
		}
	})
	return nil
}
