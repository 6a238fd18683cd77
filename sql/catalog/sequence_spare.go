package catalog

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A loop that calls nextval would send a request for each value. Once a statement has drawn several consecutive values,
// each of its requests therefore reserves spare ones, up to as many as it has drawn. It gives back what is left when it
// ends, which succeeds unless another session has used the sequence meanwhile.
//
// Spare values are lower than those that other sessions draw later. A statement must not use them once it could know of
// such a draw, so they are given back if it has read newer rows or taken an advisory lock, and soon in any case.

const (
	// spareAfter is the number of consecutive requests from which a statement reserves spare values.
	spareAfter = 16
	maxSpare   = 1024
	// spareAge is the time in nanoseconds for which they may be used.
	spareAge = 20e6
)

// spareValues are values of a sequence that follow those of the session's block.
type spareValues struct {
	sequence   *Sequence
	next, left int64
	// drawn is the timestamp of the request that has reserved them, and streak counts the consecutive calls before.
	drawn  hlc.Timestamp
	streak int64
	// received is the physical time of the response, in nanoseconds.
	received int64
}

// isFresh reports whether the session cannot know of any draw since its last one. seen is txn.Txn.NewestSeen.
func (s *SequenceState) isFresh(v *spareValues, seen hlc.Timestamp) bool {
	return seen.Less(v.drawn) && s.db.Clock().PhysicalNow()-v.received < spareAge
}

// takeOne sets the block to a single value of a sequence without CACHE.
func (s *SequenceState) takeOne(ctx context.Context, q *Sequence, r *reserved, seen hlc.Timestamp) error {
	v := &r.spare
	if v.sequence != nil {
		isAltered := v.sequence.Version != q.Version || v.sequence.Counter != q.Counter
		if isAltered || !s.isFresh(v, seen) {
			s.giveBack(ctx, v)
		}
	}
	if v.left > 0 {
		r.next, r.left, r.returned = v.next, 1, false
		v.next, v.left, v.streak = v.next+q.Increment, v.left-1, v.streak+1
		return nil
	}
	count := int64(1)
	if v.streak >= spareAfter && !q.Cycle {
		count = min(v.streak, maxSpare)
	}
	if err := s.reserve(ctx, q, r, count); err != nil {
		return err
	}
	if v.sequence == nil {
		s.sparing = append(s.sparing, v)
	}
	if v.sequence == nil || r.next != v.next {
		v.streak = 0
	}
	*v = spareValues{q, r.next + q.Increment, r.left - 1, s.drawn, v.streak + 1, s.db.Clock().PhysicalNow()}
	r.left = 1
	return nil
}

// giveBack returns spare values to their sequence. A failure only leaves a gap.
func (s *SequenceState) giveBack(ctx context.Context, v *spareValues) {
	if q := v.sequence; v.left > 0 {
		args := &kvpb.AllocateArgs{Count: -v.left, Step: q.Increment, Drawn: v.drawn}
		_, _, _ = s.allocate(ctx, q, args)
	}
	v.left, v.streak = 0, 0
}

// ReturnSpare gives back all spare values. The session must call it at the end of each of its client's statements,
// before a commit or a schema change, and when it takes an advisory lock.
func (s *SequenceState) ReturnSpare(ctx context.Context) {
	for _, v := range s.sparing {
		s.giveBack(ctx, v)
		v.sequence = nil
	}
	clear(s.sparing)
	s.sparing = s.sparing[:0]
}
