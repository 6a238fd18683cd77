package host

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
)

// Sequences implements types.SequenceFunctions.
type Sequences struct {
	Clock     *hlc.Clock
	Tx        *transaction.Transaction
	Guard     *privilege.Guard
	Sequences *catalog.SequenceState
}

// lockSequence returns a sequence and locks it, for a function that changes its value.
func (sf *Sequences) lockSequence(ctx context.Context, id types.OID) (*catalog.Sequence, error) {
	q, err := sf.Guard.Sequence(ctx, id)
	if err != nil {
		return nil, err
	}
	if q, err = sf.Tx.Catalog.UseSequence(ctx, q); err == nil && q == nil {
		// The sequence was dropped in the meantime. Look it up again to get the "does not exist" error.
		return sf.Guard.Sequence(ctx, id)
	}
	return q, err
}

// NextValue implements types.SequenceFunctions.
func (sf *Sequences) NextValue(ctx context.Context, sequence types.OID, call types.Call) (int64, error) {
	q, err := sf.lockSequence(ctx, sequence)
	if err != nil {
		return 0, err
	}
	if err := sf.Guard.Require(ctx, q, catalog.MayUse|catalog.MayUpdate); err != nil {
		return 0, err
	}
	return sf.next(ctx, q, call)
}

// NextIdentity implements types.SequenceFunctions.
func (sf *Sequences) NextIdentity(ctx context.Context, sequence types.OID, call types.Call) (int64, error) {
	q, err := sf.lockSequence(ctx, sequence)
	if err != nil {
		return 0, err
	}
	return sf.next(ctx, q, call)
}

func (sf *Sequences) next(ctx context.Context, q *catalog.Sequence, call types.Call) (int64, error) {
	if err := sf.Tx.CheckWritableIn(ctx, q.Schema, "nextval()"); err != nil {
		return 0, err
	}
	if sf.Tx.FirstDraw.IsEmpty() {
		if err := sf.Tx.BeforeTie(); err != nil {
			return 0, err
		}
		sf.Tx.FirstDraw = sf.Clock.Now()
	}
	return sf.Sequences.Next(ctx, q, call, sf.Tx.KV.NewestSeen())
}

// CurrentValue implements types.SequenceFunctions.
func (sf *Sequences) CurrentValue(ctx context.Context, sequence types.OID) (int64, error) {
	q, err := sf.permittedSequence(ctx, sequence, catalog.MayUse|catalog.MaySelect)
	if err != nil {
		return 0, err
	}
	return sf.Sequences.Current(q)
}

// SetValue implements types.SequenceFunctions.
func (sf *Sequences) SetValue(ctx context.Context, sequence types.OID, value int64, called bool) error {
	q, err := sf.lockSequence(ctx, sequence)
	if err != nil {
		return err
	}
	if err := sf.Guard.Require(ctx, q, catalog.MayUpdate); err != nil {
		return err
	}
	if err := sf.Tx.CheckWritableIn(ctx, q.Schema, "setval()"); err != nil {
		return err
	}
	return sf.Sequences.Set(ctx, q, value, called)
}

// LastValue implements types.SequenceFunctions.
func (sf *Sequences) LastValue(ctx context.Context) (int64, error) {
	id, err := sf.Sequences.Last()
	if err != nil {
		return 0, err
	}
	value, err := sf.CurrentValue(ctx, types.OID(id))
	if pgerror.Code(err) == pgerror.UndefinedTable {
		return 0, catalog.NoLastValue()
	}
	return value, err
}

// SequenceParameters implements types.SequenceFunctions.
func (sf *Sequences) SequenceParameters(
	ctx context.Context, sequence types.OID,
) (types.SequenceParameters, error) {
	q, err := sf.permittedSequence(ctx, sequence, catalog.MayUse|catalog.MaySelect|catalog.MayUpdate)
	if err != nil {
		return types.SequenceParameters{}, err
	}
	return types.SequenceParameters{
		Start: q.Start, Minimum: q.Min, Maximum: q.Max, Increment: q.Increment, Cache: q.Cache, Cycle: q.Cycle,
		Type: q.Type.OID,
	}, nil
}

// LastSequenceValue implements types.SequenceFunctions.
func (sf *Sequences) LastSequenceValue(ctx context.Context, sequence types.OID) (int64, bool, error) {
	q, err := sf.Guard.Sequence(ctx, sequence)
	if err != nil {
		return 0, false, err
	}
	return sf.Sequences.Stored(ctx, q)
}

// RequireSequenceAccess implements types.SequenceFunctions.
func (sf *Sequences) RequireSequenceAccess(ctx context.Context, sequence types.OID) error {
	_, err := sf.permittedSequence(ctx, sequence, catalog.MayUse|catalog.MaySelect)
	return err
}

// permittedSequence returns a sequence, or error 42501 if the current user has none of the given privileges on it.
func (sf *Sequences) permittedSequence(
	ctx context.Context, id types.OID, anyOf catalog.Privileges,
) (*catalog.Sequence, error) {
	q, err := sf.Guard.Sequence(ctx, id)
	if err != nil {
		return nil, err
	}
	return q, sf.Guard.Require(ctx, q, anyOf)
}
