package sql

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// sequence returns the sequence with the given OID, without locking it.
func (s *sessionFunctions) sequence(ctx context.Context, id types.OID) (*catalog.Sequence, error) {
	s.ensureTxn()
	r, err := s.tx.catalog.Unlocked().RelationByID(ctx, catalog.ID(id))
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, pgerror.Newf(pgerror.UndefinedTable, "relation with OID %d does not exist", id)
	}
	q, ok := r.(*catalog.Sequence)
	if !ok {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot open relation \"%s\"", r.Head().Name).
			WithDetail("This operation is not supported for %ss.", catalog.KindName(r))
	}
	return q, nil
}

// lockSequence returns a sequence and locks it, for a function that changes its value.
func (s *sessionFunctions) lockSequence(ctx context.Context, id types.OID) (*catalog.Sequence, error) {
	q, err := s.sequence(ctx, id)
	if err != nil {
		return nil, err
	}
	if q, err = s.tx.catalog.UseSequence(ctx, q); err == nil && q == nil {
		// The sequence was dropped in the meantime. Look it up again to get the "does not exist" error.
		return s.sequence(ctx, id)
	}
	return q, err
}

// NextValue implements types.SessionFunctions.
func (s *sessionFunctions) NextValue(ctx context.Context, sequence types.OID, call types.Call) (int64, error) {
	q, err := s.lockSequence(ctx, sequence)
	if err != nil {
		return 0, err
	}
	if err := s.require(ctx, q, catalog.MayUse|catalog.MayUpdate); err != nil {
		return 0, err
	}
	return s.next(ctx, q, call)
}

// NextIdentity implements types.SessionFunctions.
func (s *sessionFunctions) NextIdentity(ctx context.Context, sequence types.OID, call types.Call) (int64, error) {
	q, err := s.lockSequence(ctx, sequence)
	if err != nil {
		return 0, err
	}
	return s.next(ctx, q, call)
}

func (s *sessionFunctions) next(ctx context.Context, q *catalog.Sequence, call types.Call) (int64, error) {
	if err := s.tx.checkWritableIn(ctx, q.Schema, "nextval()"); err != nil {
		return 0, err
	}
	if s.tx.firstDraw.IsEmpty() {
		s.tx.firstDraw = s.server.config.Clock.Now()
	}
	return s.sequences.Next(ctx, q, call, s.tx.kv.NewestSeen())
}

// keepSequenceOrder is called before a commit. In PostgreSQL a serializable transaction sees only transactions that
// drew their sequence values before it drew its own, because they had committed before its snapshot. An application can
// therefore take the row with the highest ID for the newest. Two of Cairn's liberties would break that order:
//
//   - The snapshot can move, for example after a wait for a row. If the transaction has then read rows from after its
//     first draw, and another session has drawn since, it fails with a retryable error. Merely adding to a counter
//     does not count as reading it.
//   - The commit timestamp can precede the draws. A transaction of several statements avoids that if it can.
func (s *Session) keepSequenceOrder(ctx context.Context) error {
	s.sequences.ReturnSpare(ctx)
	kv := s.tx.kv
	if s.tx.firstDraw.IsEmpty() || kv.Options().Isolation != kvpb.Serializable || !kv.HasWrites() {
		return nil
	}
	if !s.tx.autoCommits() {
		kv.CommitLate()
	}
	// Constraint checks look beyond the snapshot, but do not show the client what they find.
	if kv.NewestShown().Min(kv.TimestampOf(nil)).LessEq(s.tx.firstDraw) {
		return nil
	}
	overtaken, err := s.sequences.Overtaken(ctx)
	if err == nil && overtaken {
		return &kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable}
	}
	return err
}

// CurrentValue implements types.SessionFunctions.
func (s *sessionFunctions) CurrentValue(ctx context.Context, sequence types.OID) (int64, error) {
	q, err := s.permittedSequence(ctx, sequence, catalog.MayUse|catalog.MaySelect)
	if err != nil {
		return 0, err
	}
	return s.sequences.Current(q)
}

// SetValue implements types.SessionFunctions.
func (s *sessionFunctions) SetValue(ctx context.Context, sequence types.OID, value int64, called bool) error {
	q, err := s.lockSequence(ctx, sequence)
	if err != nil {
		return err
	}
	if err := s.require(ctx, q, catalog.MayUpdate); err != nil {
		return err
	}
	if err := s.tx.checkWritableIn(ctx, q.Schema, "setval()"); err != nil {
		return err
	}
	return s.sequences.Set(ctx, q, value, called)
}

// LastValue implements types.SessionFunctions.
func (s *sessionFunctions) LastValue(ctx context.Context) (int64, error) {
	id, err := s.sequences.Last()
	if err != nil {
		return 0, err
	}
	value, err := s.CurrentValue(ctx, types.OID(id))
	if pgerror.Code(err) == pgerror.UndefinedTable {
		return 0, catalog.NoLastValue()
	}
	return value, err
}

// SequenceParameters implements types.SessionFunctions.
func (s *sessionFunctions) SequenceParameters(
	ctx context.Context, sequence types.OID,
) (types.SequenceParameters, error) {
	q, err := s.permittedSequence(ctx, sequence, catalog.MayUse|catalog.MaySelect|catalog.MayUpdate)
	if err != nil {
		return types.SequenceParameters{}, err
	}
	return types.SequenceParameters{
		Start: q.Start, Minimum: q.Min, Maximum: q.Max, Increment: q.Increment, Cache: q.Cache, Cycle: q.Cycle,
		Type: q.Type.OID,
	}, nil
}

// LastSequenceValue implements types.SessionFunctions.
func (s *sessionFunctions) LastSequenceValue(ctx context.Context, sequence types.OID) (int64, bool, error) {
	q, err := s.sequence(ctx, sequence)
	if err != nil {
		return 0, false, err
	}
	return s.sequences.Stored(ctx, q)
}

// RequireSequenceAccess implements types.SessionFunctions.
func (s *sessionFunctions) RequireSequenceAccess(ctx context.Context, sequence types.OID) error {
	_, err := s.permittedSequence(ctx, sequence, catalog.MayUse|catalog.MaySelect)
	return err
}

// permittedSequence returns a sequence, or error 42501 if the current user has none of the given privileges on it.
func (s *sessionFunctions) permittedSequence(
	ctx context.Context, id types.OID, anyOf catalog.Privileges,
) (*catalog.Sequence, error) {
	q, err := s.sequence(ctx, id)
	if err != nil {
		return nil, err
	}
	return q, s.require(ctx, q, anyOf)
}

// ShownSequenceValue implements catalog.SessionState.
func (s *sessionFunctions) ShownSequenceValue(ctx context.Context, q *catalog.Sequence) (types.Datum, error) {
	rights, err := s.Rights(ctx)
	if err != nil || !rights.May(q, catalog.MayUse|catalog.MaySelect) {
		return types.DNull, err
	}
	value, called, err := s.sequences.Stored(ctx, q)
	if err != nil || !called {
		return types.DNull, err
	}
	return types.Int(value), nil
}
