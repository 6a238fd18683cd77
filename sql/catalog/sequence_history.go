package catalog

import (
	"bytes"
	"context"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// drawMargin bounds how long after its commit timestamp a transaction can have drawn a value for one of its rows. It is
// far longer than the lag of closed timestamps, below which no row can be written.
const drawMargin = time.Minute

// setMargin takes the place of drawMargin once setval has been called. It is the default lag of closed timestamps.
const setMargin = 3 * time.Second

// LaterDraws decides which later positions of a sequence a copy of the past must skip. Sequences are not transactional,
// so the rows of a timestamp can have values that were drawn after it. But a later setval may be the very mistake that
// the copy is meant to escape.
type LaterDraws struct {
	Sequence *Sequence
	// Counter is the counter at the timestamp At. Set is the result of FirstSetval from then on.
	Counter int64
	At, Set hlc.Timestamp
}

// Counts reports whether the copy must continue beyond a version of the counter.
func (d LaterDraws) Counts(counter int64, written hlc.Timestamp) bool {
	if written.Less(d.Set) {
		return written.LessEq(d.At.Add(drawMargin))
	}
	q := d.Sequence
	return written.LessEq(d.At.Add(setMargin)) && !q.isExhaustedBy(q.Base+d.Counter, q.Base+counter)
}

// isExhaustedBy reports whether a jump between two values leaves less than a hundredth of the values that remained.
func (q *Sequence) isExhaustedBy(from, to int64) bool {
	end := float64(q.Max)
	if q.Increment < 0 {
		end = float64(q.Min)
	}
	if q.Cycle || !q.isBeyond(to, from) {
		return false
	}
	shareLeft := (end - float64(to)) / (end - float64(from))
	return !q.hasValueAfter(to) || shareLeft < 0.01
}

// FirstSetval returns the first time in (since, until] at which the position of a sequence was set, or
// hlc.MaxTimestamp if it was not.
func FirstSetval(ctx context.Context, db *txn.DB, q *Sequence, since, until hlc.Timestamp) (hlc.Timestamp, error) {
	first, span := hlc.MaxTimestamp, kvpb.Span{Key: q.markKey(), EndKey: keys.Next(q.markKey())}
	for version, err := range db.Pairs(ctx, txn.Export{Span: span, Since: since, Until: until}) {
		if err != nil {
			return first, err
		}
		first = first.Min(version.Timestamp)
	}
	return first, nil
}

// positionAt returns a position from which a sequence repeats no value that the rows of a timestamp have. That is the
// furthest one that counts according to LaterDraws. q is the descriptor at that timestamp, so the
// sequence may have been restarted or dropped since. The error is a *kvpb.BatchTimestampBeforeGCError if the counter's
// history is gone.
func (s *SequenceState) positionAt(ctx context.Context, q *Sequence, at hlc.Timestamp) (position, error) {
	read := func(h kvpb.Header, requests ...kvpb.Request) (*kvpb.BatchResponse, error) {
		return s.db.NonTransactional().Send(ctx, &kvpb.BatchRequest{Header: h, Requests: requests})
	}
	// The stored counter runs ahead. The exact one takes the place of its newest version, unless that is too new.
	before := s.db.Clock().Now()
	exact, _, err := s.allocate(ctx, q, &kvpb.AllocateArgs{Step: q.Increment})
	if err != nil {
		return position{}, err
	}
	getCounter := kvpb.Request{Kind: kvpb.Get, Key: q.Key()}
	present, err := read(kvpb.Header{}, getCounter)
	if err != nil {
		return position{}, err
	}
	counterOf := func(value []byte, written hlc.Timestamp) int64 {
		if value != nil && written == present.Responses[0].Timestamp && written.Less(before) {
			return exact
		}
		return decodeCounter(value)
	}
	past, err := read(kvpb.Header{Timestamp: at}, getCounter, kvpb.Request{Kind: kvpb.Get, Key: q.markKey()})
	if err != nil {
		return position{}, err
	}
	furthest, mark := counterOf(past.Responses[0].Value, past.Responses[0].Timestamp), past.Responses[1].Value
	set, err := FirstSetval(ctx, s.db, q, at, at.Add(drawMargin).Min(present.Timestamp).Max(at))
	if err != nil {
		return position{}, err
	}
	draws := LaterDraws{Sequence: q, Counter: furthest, At: at, Set: set}
	const pageVersions = 10_000
	for until := at.Add(drawMargin).Min(present.Timestamp); at.Less(until); {
		page, err := read(kvpb.Header{Timestamp: until, MaxKeys: pageVersions},
			kvpb.Request{Kind: kvpb.Scan, Key: q.Key(), EndKey: keys.Next(q.Key()), RefreshFrom: at})
		if err != nil {
			return position{}, err
		}
		for _, v := range page.Responses[0].Rows {
			counter := counterOf(v.Value, v.Timestamp)
			if v.Value != nil && q.isBeyond(counter, furthest) && draws.Counts(counter, v.Timestamp) {
				furthest = counter
			}
			until = v.Timestamp
		}
		if page.Responses[0].Resume == nil {
			break
		}
	}
	return position{furthest, bytes.Equal(mark, alwaysCalled) || furthest != decodeCounter(mark)}, nil
}
