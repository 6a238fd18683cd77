package catalog

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Key returns the key of the sequence's counter.
func (q *Sequence) Key() []byte { return binary.BigEndian.AppendUint32(q.Prefix(), q.Counter) }

// Prefix returns the prefix of the keys of all counters that the sequence has had in its Generation.
func (q *Sequence) Prefix() []byte { return keys.Index(uint32(q.ID), q.Generation) }

// markKey returns the key of the mark from which PostgreSQL's is_called flag is derived. The mark holds the one counter
// value at which is_called is false, so that the first nextval turns the flag true without writing the mark. An absent
// mark stands for the counter value 0. The special mark alwaysCalled means that is_called is true at every value.
func (q *Sequence) markKey() []byte { return append(q.Key(), 'm') }

// RestartAt makes value the next value of the sequence, once q is stored. It moves to an unused counter, which is
// chosen at random because a restart that was rolled back may have used any predictable one.
func (q *Sequence) RestartAt(value int64) {
	q.Counter, q.Base, q.draft = rand.Uint32()|1<<31, value-q.Increment, nil
}

// position is the state of a sequence: the value of its counter key, and PostgreSQL's is_called flag. The next value of
// the sequence is always Base + counter + Increment. PostgreSQL's last_value is that next value if called is false, and
// Base + counter if it is true.
type position struct {
	counter int64
	called  bool
}

// counterSender sends the requests on counter keys. It is the database's non-transactional sender.
type counterSender interface {
	Send(context.Context, *kvpb.BatchRequest) (*kvpb.BatchResponse, error)
}

// counterAttempts is the number of times that advanceCounter sends a request whose response is lost.
const counterAttempts = 3

// advanceCounter takes values from a counter, outside any transaction. If the answer is lost, because the statement is
// canceled or the leaseholder dies, the counter may have skipped some values, but the caller's transaction has
// certainly not committed. So the request is sent again, and the error is never a *kvpb.AmbiguousResultError.
func advanceCounter(ctx context.Context, sender counterSender, r kvpb.Request) (*kvpb.Response, error) {
	for attempt := 1; ; attempt++ {
		response, err := sender.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{r}})
		if err == nil {
			return &response.Responses[0], nil
		}
		switch lost, ok := errors.AsType[*kvpb.AmbiguousResultError](err); {
		case !ok:
			return nil, err
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case attempt == counterAttempts:
			return nil, &kvpb.UnavailableError{Cause: lost.Cause}
		}
	}
}

// SequenceState is a session's state for sequences: the values that it has reserved (CACHE), and the last value that it
// obtained from each. Its methods implement nextval, currval, lastval and setval, which are not transactional. It is
// not safe for concurrent use.
type SequenceState struct {
	db     *txn.DB
	cached map[ID]*reserved
	last   ID // the sequence of the last call to Next
	// changes increases whenever the result of Export may have changed.
	changes int64

	// undo has an entry for each sequence that Next has advanced since each mark of the transaction. marks counts the
	// calls of Mark.
	undo  []sequenceUndo
	marks int64

	// sparing lists the sequences that the current statement has drawn single values from. See sequence_spare.go.
	sparing []*spareValues
	drawn   hlc.Timestamp // of the last request
}

// reserved is a session's state for one sequence. The session has reserved a block of values, of which next is the
// first unused one and left is the number that remain. current is the value that currval returns.
type reserved struct {
	version Version // the sequence's version; a new version invalidates the values
	next    int64
	left    int64
	current int64
	defined bool // whether current is set
	// returned is set if Rewind has put values back into the block.
	returned bool

	// mark is SequenceState.marks at the last call of Next. The last run values since that mark are consecutive, and
	// begin with first. skipped is set if there were others before them.
	mark, first, run int64
	skipped          bool

	spare spareValues
}

// sequenceUndo is the state of currval and lastval before a call of Next.
type sequenceUndo struct {
	sequence *Sequence
	reserved *reserved
	current  int64
	defined  bool
	last     ID
}

// NewSequenceState returns the state for a new session.
func NewSequenceState(db *txn.DB) *SequenceState {
	return &SequenceState{db: db, cached: map[ID]*reserved{}}
}

// change returns the state of a sequence, which the caller is about to change.
func (s *SequenceState) change(id ID) *reserved {
	s.changes++
	r := s.cached[id]
	if r == nil {
		r = &reserved{}
		s.cached[id] = r
	}
	return r
}

// Next implements nextval. The error is 2200H if the sequence has reached its limit. The values for all rows of a call
// are reserved with one request. Values that are left over after an error are discarded, because other sessions may
// have obtained higher ones in the meantime. seen is the transaction's txn.Txn.NewestSeen.
func (s *SequenceState) Next(ctx context.Context, q *Sequence, call types.Call, seen hlc.Timestamp) (int64, error) {
	r := s.change(q.ID)
	if r.mark != s.marks {
		r.mark, r.run, r.skipped = s.marks, 0, false
		s.undo = append(s.undo, sequenceUndo{q, r, r.current, r.defined, s.last})
	}
	stale, err := s.isStale(ctx, q, r, call)
	switch {
	case err != nil || !stale:
	case call.Rows <= 1 && q.Cache <= 1 && q.draft == nil:
		err = s.takeOne(ctx, q, r, seen)
	default:
		s.giveBack(ctx, &r.spare)
		err = s.reserve(ctx, q, r, int64(call.Rows))
	}
	if err != nil {
		return 0, err
	}
	value := r.next
	r.left--
	if r.left > 0 {
		r.next += q.Increment
	}
	if r.run == 0 || value != r.current+q.Increment {
		r.first, r.run, r.skipped = value, 0, r.run > 0
	}
	r.run++
	r.current, r.defined, s.last = value, true, q.ID
	return value, nil
}

// isStale reports whether a call of Next needs a new block. Without CACHE, a block serves only one batch of rows, so
// that the values increase across sessions. A block that Rewind has returned is as good as a new one if no session has
// advanced the sequence past it.
func (s *SequenceState) isStale(ctx context.Context, q *Sequence, r *reserved, call types.Call) (bool, error) {
	switch {
	case r.left == 0 || r.version != q.Version:
		return true, nil
	case !call.First || q.Cache > 1 || (r.returned && faultinject.Broken(faultinject.RetriesDrawNewValues)):
		return false, nil
	case !r.returned || q.draft != nil:
		return true, nil
	}
	s.giveBack(ctx, &r.spare)
	counter, _, err := s.allocate(ctx, q, &kvpb.AllocateArgs{Step: q.Increment})
	return q.Base+counter != r.next+(r.left-1)*q.Increment, err
}

// Overtaken reports whether another session has drawn from a sequence after the current transaction has. It ignores
// sequences with CACHE, whose values have no order across sessions.
func (s *SequenceState) Overtaken(ctx context.Context) (bool, error) {
	s.ReturnSpare(ctx)
	for _, u := range s.undo {
		q, r := u.sequence, u.reserved
		if q.Cache > 1 || q.draft != nil {
			continue
		}
		if r.skipped {
			return true, nil
		}
		counter, _, err := s.allocate(ctx, q, &kvpb.AllocateArgs{Step: q.Increment})
		if err != nil || q.Base+counter != r.current+r.left*q.Increment {
			return true, err
		}
	}
	return false, nil
}

// SequenceMark is a point in a transaction to which Rewind can return.
type SequenceMark int

// Mark returns a mark that is valid until EndTransaction.
func (s *SequenceState) Mark() SequenceMark {
	s.marks++
	return SequenceMark(len(s.undo))
}

// Rewind restores currval and lastval to a mark, for a retry. It does not undo Set or Discard. Next continues with new
// values, unless reuse is set. It then returns the same ones again where new ones would only leave a gap.
func (s *SequenceState) Rewind(m SequenceMark, reuse bool) {
	reuse = reuse || faultinject.Broken(faultinject.RetriesDrawNewValues)
	for _, u := range slices.Backward(s.undo[m:]) {
		r := u.reserved
		s.changes++
		if reuse && r.run > 0 {
			r.next, r.left, r.returned = r.first, r.left+r.run, true
		}
		r.current, r.defined, r.run, s.last = u.current, u.defined, 0, u.last
	}
	s.undo = s.undo[:m]
	s.marks++
}

// EndTransaction invalidates all marks.
func (s *SequenceState) EndTransaction() {
	clear(s.undo)
	s.undo = s.undo[:0]
}

// reserve allocates values for this session: enough for the given number of rows, rounded up to a multiple of CACHE.
func (s *SequenceState) reserve(ctx context.Context, q *Sequence, r *reserved, rows int64) error {
	r.version, r.left, r.returned = q.Version, 0, false
	cache := max(q.Cache, 1)
	count := cache * max((rows+cache-1)/cache, 1)
	if count <= 0 || count > math.MaxInt32 {
		count = 1
	}
	first, end := q.Min, q.Max
	if q.Increment < 0 {
		first, end = end, first
	}
	args := kvpb.AllocateArgs{
		Count: count, Step: q.Increment, Limit: q.counterOf(end), Cycle: q.Cycle, First: q.counterOf(first),
	}
	// The counter is the distance from Base, which may not fit in an int64 for the sequence's minimum or maximum.
	// counterOf has then clamped the bound, and KV must not cycle by itself, because it would do so too early or
	// restart at the wrong value.
	exact := q.Base+args.Limit == end && q.Base+args.First == first
	args.Cycle = q.Cycle && exact
	last, taken, err := s.take(ctx, q, &args)
	if err == nil && taken == 0 && !exact {
		if q.hasValueAfter(q.Base+last) || (q.Cycle && q.Base+args.First != first) {
			return counterOverflow(q)
		}
		args.Cycle = q.Cycle
		if q.Cycle {
			last, taken, err = s.take(ctx, q, &args)
		}
	}
	if err != nil {
		return err
	}
	if taken == 0 {
		return limitReached(q)
	}
	r.next, r.left = q.Base+last-q.Increment*(taken-1), taken
	return nil
}

// take allocates sequence values, and returns the last counter value and the number of values taken. It normally uses
// the counter in KV that all sessions share. If the transaction has altered the sequence, it uses the private counter
// of the sequenceDraft instead.
func (s *SequenceState) take(ctx context.Context, q *Sequence, a *kvpb.AllocateArgs) (last, taken int64, err error) {
	if q.draft != nil {
		last, taken = q.draft.take(a)
		return last, taken, nil
	}
	return s.allocate(ctx, q, a)
}

// hasValueAfter reports whether the sequence can advance from a value without cycling.
func (q *Sequence) hasValueAfter(value int64) bool {
	next := value + q.Increment
	return next > value == (q.Increment > 0) && !outOfBounds(q, next)
}

// counterOverflow is the error for a value whose distance from Base does not fit in the counter.
func counterOverflow(q *Sequence) error {
	return pgerror.Newf(pgerror.FeatureNotSupported, "sequence %q cannot move this far from its start", q.Name).
		WithDetail("The distance from the start, plus one increment, must fit in a bigint.").
		WithHint("Use ALTER SEQUENCE ... RESTART WITH to continue from a closer value.")
}

func (s *SequenceState) allocate(
	ctx context.Context, q *Sequence, a *kvpb.AllocateArgs,
) (last, taken int64, err error) {
	response, err := advanceCounter(ctx, s.db.NonTransactional(),
		kvpb.Request{Kind: kvpb.AllocateSequence, Key: q.Key(), Allocate: a})
	if err != nil {
		return 0, 0, err
	}
	s.drawn = response.Timestamp
	return response.Int, response.NumKeys, nil
}

func outOfBounds(q *Sequence, v int64) bool { return v > q.Max || v < q.Min }

// counterOf returns the counter that corresponds to a value of the sequence, clamped to the range of int64.
func (q *Sequence) counterOf(value int64) int64 {
	// Base may have overflowed, but the first value, Base + Increment, is exact.
	steps := subtract(value, q.Base+q.Increment)
	return subtract(steps, -q.Increment)
}

// subtract returns a-b, clamped to the range of int64.
func subtract(a, b int64) int64 {
	switch d := a - b; {
	case a >= b && d < 0:
		return math.MaxInt64
	case a < b && d > 0:
		return math.MinInt64
	default:
		return d
	}
}

func limitReached(q *Sequence) error {
	if q.Increment > 0 {
		return pgerror.Newf(pgerror.SequenceLimitExceeded, "nextval: reached maximum value of sequence %q (%d)",
			q.Name, q.Max)
	}
	return pgerror.Newf(pgerror.SequenceLimitExceeded, "nextval: reached minimum value of sequence %q (%d)",
		q.Name, q.Min)
}

// Current implements currval. The error is 55000 if the session has not obtained a value from the sequence.
func (s *SequenceState) Current(q *Sequence) (int64, error) {
	if r := s.cached[q.ID]; r != nil && r.defined {
		return r.current, nil
	}
	return 0, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
		"currval of sequence %q is not yet defined in this session", q.Name)
}

// Last returns the sequence that the session has advanced last, or 55000 before the first Next.
func (s *SequenceState) Last() (ID, error) {
	if r := s.cached[s.last]; r != nil && r.defined {
		return s.last, nil
	}
	return 0, NoLastValue()
}

// NoLastValue returns the error of lastval when there is no sequence to report on.
func NoLastValue() error {
	return pgerror.New(pgerror.ObjectNotInPrerequisiteState, "lastval is not yet defined in this session")
}

// Set implements setval. The error is 22003 if the value is out of bounds.
func (s *SequenceState) Set(ctx context.Context, q *Sequence, value int64, called bool) error {
	if outOfBounds(q, value) {
		return pgerror.Newf(pgerror.NumericValueOutOfRange,
			"setval: value %d is out of bounds for sequence %q (%d..%d)", value, q.Name, q.Min, q.Max)
	}
	s.ReturnSpare(ctx)
	counter := value - q.Base
	if counter != q.counterOf(value) {
		return counterOverflow(q)
	}
	if !called {
		counter -= q.Increment
	}
	if q.draft != nil {
		q.draft.position, q.draft.set = position{counter, called}, true
	} else if err := s.store(ctx, q, position{counter, called}); err != nil {
		return err
	}
	r := s.change(q.ID)
	r.left = 0
	if called {
		r.current, r.defined = value, true
	}
	return nil
}

// AdvancePast makes an ascending sequence continue after value, unless it is already beyond it. AUTO_INCREMENT columns
// need this when a statement supplies an explicit value.
func (s *SequenceState) AdvancePast(ctx context.Context, q *Sequence, value int64) error {
	if q.Increment < 0 || value < q.Min {
		return nil
	}
	r := s.change(q.ID)
	s.giveBack(ctx, &r.spare)
	r.run = 0 // The values so far no longer adjoin the block.
	if r.left > 0 && r.next <= value {
		passed := min((value-r.next)/q.Increment+1, r.left)
		r.next, r.left = r.next+passed*q.Increment, r.left-passed
	}
	limit := q.counterOf(min(value, q.Max))
	if d := q.draft; d != nil {
		if steps := subtract(limit, d.counter) / q.Increment; steps > 0 {
			d.position = position{d.counter + steps*q.Increment, true}
		}
		return nil
	}
	_, _, err := s.allocate(ctx, q, &kvpb.AllocateArgs{Count: math.MaxInt64, Step: q.Increment, Limit: limit})
	return err
}

// Stored returns the sequence's last_value and is_called, as SELECT from the sequence shows them. If called is true,
// value is the last value that any session has taken. Otherwise it is the value that the next nextval will return.
func (s *SequenceState) Stored(ctx context.Context, q *Sequence) (value int64, called bool, err error) {
	at, err := s.position(ctx, q)
	value = q.Base + at.counter
	if !at.called {
		value += q.Increment
	}
	return value, at.called, err
}

func (s *SequenceState) position(ctx context.Context, q *Sequence) (position, error) {
	if q.draft != nil {
		return q.draft.position, nil
	}
	s.ReturnSpare(ctx)
	mark, err := s.send(ctx, kvpb.Request{Kind: kvpb.Get, Key: q.markKey()})
	if err != nil {
		return position{}, err
	}
	counter, _, err := s.allocate(ctx, q, &kvpb.AllocateArgs{Step: q.Increment})
	return position{counter, bytes.Equal(mark.Value, alwaysCalled) || counter != decodeCounter(mark.Value)}, err
}

// alwaysCalled is the value stored at Sequence.markKey to say that is_called is true whatever the counter's value is.
var alwaysCalled = []byte{0}

// store sets the shared position of a sequence. It uses a transaction of its own, whose outcome can be determined after
// a failover. Repeating a plain write could hand out the same values twice.
func (s *SequenceState) store(ctx context.Context, q *Sequence, at position) error {
	return s.db.Run(ctx, txn.Options{Name: "setval"}, func(ctx context.Context, t *txn.Txn) error {
		counter := kvpb.Request{Kind: kvpb.Put, Key: q.Key(), Value: encodeCounter(at.counter)}
		_, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{counter, putMark(q, at)}, Commit: true})
		return err
	})
}

func putMark(q *Sequence, at position) kvpb.Request {
	mark := alwaysCalled
	if !at.called {
		mark = encodeCounter(at.counter)
	}
	return kvpb.Request{Kind: kvpb.Put, Key: q.markKey(), Value: mark}
}

// Discard implements DISCARD SEQUENCES.
func (s *SequenceState) Discard(ctx context.Context) {
	s.ReturnSpare(ctx)
	s.cached, s.last, s.changes = map[ID]*reserved{}, 0, s.changes+1
}

func (s *SequenceState) send(ctx context.Context, r kvpb.Request) (*kvpb.Response, error) {
	response, err := s.db.NonTransactional().Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{r}})
	if err != nil {
		return nil, err
	}
	return &response.Responses[0], nil
}

func encodeCounter(v int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(v)) }

func decodeCounter(b []byte) int64 {
	if len(b) != 8 {
		return 0
	}
	return int64(binary.BigEndian.Uint64(b))
}
