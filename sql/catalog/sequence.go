package catalog

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"math/rand/v2"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Key returns the key of the sequence's counter.
func (q *Sequence) Key() []byte { return keys.Index(uint32(q.ID), q.Counter) }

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
	sender counterSender
	cached map[ID]*reserved
	last   ID // the sequence of the last call to Next

	// used lists the sequences from which the current transaction has obtained values, and taken counts those values.
	// lastBefore is the value of last before the first of them. irreversible is set if Rewind is not possible.
	used         []*reserved
	taken        int
	lastBefore   ID
	irreversible bool
}

// reserved is a session's state for one sequence. The session has reserved a block of values, of which next is the
// first unused one and left is the number that remain. current is the value that currval returns.
type reserved struct {
	version Version // the sequence's version; a new version invalidates the values
	next    int64
	left    int64
	current int64
	defined bool // whether current is set

	// taken lists the values that the current transaction has obtained, and consumed counts those of its current
	// attempt. currentBefore and definedBefore are the state of currval before the first of them.
	taken         []int64
	consumed      int
	currentBefore int64
	definedBefore bool
}

// NewSequenceState returns the state for a new session. s is the database's non-transactional sender.
func NewSequenceState(s counterSender) *SequenceState {
	return &SequenceState{sender: s, cached: map[ID]*reserved{}}
}

// Next implements nextval. The error is 2200H if the sequence has reached its limit. The values for all rows of a call
// are reserved with one request. Values that are left over after an error are discarded, because other sessions may
// have obtained higher ones in the meantime.
func (s *SequenceState) Next(ctx context.Context, q *Sequence, call types.Call) (int64, error) {
	r := s.cached[q.ID]
	if r == nil {
		r = &reserved{}
		s.cached[q.ID] = r
	}
	if q.draft != nil || s.taken == maxRewoundValues || len(r.taken) > 0 && r.version != q.Version {
		s.irreversible = true
	}
	var value int64
	if !s.irreversible && r.consumed < len(r.taken) {
		value = r.taken[r.consumed]
	} else {
		if r.left == 0 || r.version != q.Version || call.First && q.Cache <= 1 {
			if err := s.reserve(ctx, q, r, int64(call.Rows)); err != nil {
				return 0, err
			}
		}
		value = r.next
		if r.left--; r.left > 0 {
			r.next += q.Increment
		}
		s.remember(r, value)
	}
	r.consumed++
	r.current, r.defined, s.last = value, true, q.ID
	return value, nil
}

// maxRewoundValues limits the values that a transaction can obtain and still be rewound. keptValues is the number of
// them up to which the memory for a sequence's list is reused.
const maxRewoundValues, keptValues = 1 << 15, 64

// remember records a new value of the current transaction for Rewind.
func (s *SequenceState) remember(r *reserved, value int64) {
	if s.irreversible {
		return
	}
	if s.taken == 0 {
		s.lastBefore = s.last
	}
	if len(r.taken) == 0 {
		s.used, r.consumed, r.currentBefore, r.definedBefore = append(s.used, r), 0, r.current, r.defined
	}
	s.taken, r.taken = s.taken+1, append(r.taken, value)
}

// CanRewind reports whether Rewind would have its effect. It would not if the current transaction has set or altered a
// sequence, or has obtained very many values.
func (s *SequenceState) CanRewind() bool { return !s.irreversible }

// Rewind prepares for another attempt of the current transaction, whose previous attempt has been rolled back. It
// restores currval and lastval, and makes Next return the same values again.
func (s *SequenceState) Rewind() {
	if s.irreversible || s.taken == 0 {
		return
	}
	for _, r := range s.used {
		r.consumed, r.current, r.defined = 0, r.currentBefore, r.definedBefore
	}
	s.last = s.lastBefore
}

// EndTransaction forgets the values that Rewind would return again.
func (s *SequenceState) EndTransaction() {
	for _, r := range s.used {
		if r.taken = r.taken[:0]; cap(r.taken) > keptValues {
			r.taken = nil
		}
	}
	s.used, s.taken, s.irreversible = s.used[:0], 0, false
}

// reserve allocates values for this session: enough for the given number of rows, rounded up to a multiple of CACHE.
func (s *SequenceState) reserve(ctx context.Context, q *Sequence, r *reserved, rows int64) error {
	r.version, r.left = q.Version, 0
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
		if q.hasValueAfter(q.Base+last) || q.Cycle && q.Base+args.First != first {
			return counterOverflow(q)
		}
		if args.Cycle = q.Cycle; q.Cycle {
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
	response, err := advanceCounter(ctx, s.sender, kvpb.Request{Kind: kvpb.AllocateSequence, Key: q.Key(), Allocate: a})
	if err != nil {
		return 0, 0, err
	}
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
	s.irreversible = true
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
	r := s.cached[q.ID]
	if r == nil {
		r = &reserved{}
		s.cached[q.ID] = r
	}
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
	s.irreversible = true
	if r := s.cached[q.ID]; r != nil && r.left > 0 && r.next <= value {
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
	if value = q.Base + at.counter; !at.called {
		value += q.Increment
	}
	return value, at.called, err
}

func (s *SequenceState) position(ctx context.Context, q *Sequence) (position, error) {
	if q.draft != nil {
		return q.draft.position, nil
	}
	mark, err := s.send(ctx, kvpb.Request{Kind: kvpb.Get, Key: q.markKey()})
	if err != nil {
		return position{}, err
	}
	counter, _, err := s.allocate(ctx, q, &kvpb.AllocateArgs{Step: q.Increment})
	return position{counter, bytes.Equal(mark.Value, alwaysCalled) || counter != decodeCounter(mark.Value)}, err
}

// alwaysCalled is the value stored at Sequence.markKey to say that is_called is true whatever the counter's value is.
var alwaysCalled = []byte{0}

// store sets the shared position of a sequence.
func (s *SequenceState) store(ctx context.Context, q *Sequence, at position) error {
	if err := s.storeMark(ctx, q, at); err != nil {
		return err
	}
	_, err := s.send(ctx, kvpb.Request{Kind: kvpb.Put, Key: q.Key(), Value: encodeCounter(at.counter)})
	return err
}

func (s *SequenceState) storeMark(ctx context.Context, q *Sequence, at position) error {
	mark := alwaysCalled
	if !at.called {
		mark = encodeCounter(at.counter)
	}
	_, err := s.send(ctx, kvpb.Request{Kind: kvpb.Put, Key: q.markKey(), Value: mark})
	return err
}

// Discard implements DISCARD SEQUENCES.
func (s *SequenceState) Discard() { s.cached, s.last, s.irreversible = map[ID]*reserved{}, 0, true }

func (s *SequenceState) send(ctx context.Context, r kvpb.Request) (*kvpb.Response, error) {
	response, err := s.sender.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{r}})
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
