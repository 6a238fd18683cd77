package backup

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
)

// Sequences are not transactional. A transaction can call nextval at time 20 and commit its row with timestamp 10, so
// the counter as of time 15 would give out that row's value again. A backup therefore reads the counters after all
// rows, and a restore takes the furthest position that a counter has reached by sequenceMargin after the restored time.
const (
	// sequenceMargin is far longer than the lag of closed timestamps, which bounds how old a new write can be.
	sequenceMargin = time.Minute
	// sequenceResolution thins out the history of busy counters.
	sequenceResolution = time.Second
)

// addSequences adds the counters of the history's sequences from the timestamp start until now.
func (h *history) addSequences(ctx context.Context, start hlc.Timestamp) error {
	byKey := map[string]*catalog.Sequence{}
	if err := h.eachDescriptor(func(d catalog.Descriptor, _ *kvpb.KeyValue, _ hlc.Timestamp) error {
		if q, ok := d.(*catalog.Sequence); ok && byKey[string(q.Key())] == nil {
			byKey[string(q.Key())] = q
		}
		return nil
	}); err != nil {
		return err
	}
	db := h.service.node.DB
	if err := db.PassBarrier(ctx); err != nil {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		q := byKey[key]
		// The stored counter runs ahead. With the exact one, the restored sequence of an idle database has no gap.
		before := db.Clock().Now()
		exact, err := h.service.node.Catalog.ExactCounter(ctx, q)
		if err != nil {
			return err
		}
		soonPassed := func(v, newer kvpb.KeyValue) bool {
			return string(v.Key) == key && newer.Timestamp.Less(v.Timestamp.Add(sequenceResolution)) &&
				isFurther(q, newer.Value, v.Value)
		}
		if err := h.read(ctx, spanOf(q.Key()), start, db.Clock().Now(), soonPassed); err != nil {
			return err
		}
		if all := h.counterVersions(q); len(all) > 0 && all[0].Value != nil && all[0].Timestamp.Less(before) {
			all[0].Value = exact
		}
	}
	return nil
}

// isFurther reports whether the counter value a lies beyond b in the direction of a sequence. Either may be nil.
func isFurther(q *catalog.Sequence, a, b []byte) bool {
	return a != nil && (b == nil || catalog.CounterValue(a) > catalog.CounterValue(b) == (q.Increment > 0))
}

func (h *history) counterVersions(q *catalog.Sequence) []kvpb.KeyValue {
	return h.in(kvpb.Span{Key: q.Key(), EndKey: keys.Next(q.Key())})
}

// sequenceState returns the pairs that give the sequence to the state that the sequence from had at a timestamp.
func (h *history) sequenceState(from, to *catalog.Sequence, at hlc.Timestamp) (pairs []kvpb.KeyValue) {
	var furthest []byte
	for _, v := range h.counterVersions(from) {
		if v.Timestamp.LessEq(at.Add(sequenceMargin)) && isFurther(from, v.Value, furthest) {
			furthest = v.Value
		}
		if v.Timestamp.LessEq(at) {
			break
		}
	}
	if furthest != nil {
		pairs = append(pairs, kvpb.KeyValue{Key: to.Key(), Value: furthest})
	}
	for _, v := range h.visible(spanOf(from.Key()), at) {
		if suffix := bytes.TrimPrefix(v.Key, from.Key()); len(suffix) > 0 {
			pairs = append(pairs, kvpb.KeyValue{Key: slices.Concat(to.Key(), suffix), Value: v.Value})
		}
	}
	return pairs
}
