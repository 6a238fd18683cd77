package catalog

import (
	"bytes"
	"context"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// drawMargin bounds how long after its commit timestamp a transaction can have drawn a value for one of its rows. It is
// far longer than the lag of closed timestamps, below which no row can be written.
const drawMargin = time.Minute

// positionAt returns a position from which a sequence repeats no value that the rows of a timestamp have. That is the
// furthest one that its counter has had from then until drawMargin later. q is the descriptor at that timestamp, so the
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
	const pageVersions = 10_000
	for until := at.Add(drawMargin).Min(present.Timestamp); at.Less(until); {
		page, err := read(kvpb.Header{Timestamp: until, MaxKeys: pageVersions},
			kvpb.Request{Kind: kvpb.Scan, Key: q.Key(), EndKey: keys.Next(q.Key()), RefreshFrom: at})
		if err != nil {
			return position{}, err
		}
		for _, v := range page.Responses[0].Rows {
			counter := counterOf(v.Value, v.Timestamp)
			if v.Value != nil && counter > furthest == (q.Increment > 0) {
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
