package backup

import (
	"bytes"
	"cmp"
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
// rows, and a restore takes the furthest position that a counter has reached soon after the restored time; see
// catalog.LaterDraws.

// sequenceResolution thins out the history of busy counters.
const sequenceResolution = time.Second

// sequences returns the newest versions of the history's sequences by the keys of their counters.
func (h *history) sequences() (map[string]*catalog.Sequence, error) {
	byKey := map[string]*catalog.Sequence{}
	return byKey, h.eachDescriptor(func(d catalog.Descriptor, _ *kvpb.KeyValue, _ hlc.Timestamp) error {
		if q, ok := d.(*catalog.Sequence); ok && byKey[string(q.Key())] == nil {
			byKey[string(q.Key())] = q
		}
		return nil
	})
}

// addCounter adds the counter of a sequence from the timestamp start until now.
func (h *history) addCounter(ctx context.Context, q *catalog.Sequence, start hlc.Timestamp) error {
	db, key := h.service.node.DB, q.Key()
	now := db.Clock().Now()
	set, err := catalog.FirstSetval(ctx, db, q, start, now)
	if err != nil {
		return explainCollected(err)
	}
	if set.LessEq(now) { // A restore may need the last position before a setval.
		return h.read(ctx, spanOf(key), start, now, nil)
	}
	soonPassed := func(v, newer kvpb.KeyValue) bool {
		return bytes.Equal(v.Key, key) && newer.Timestamp.Less(v.Timestamp.Add(sequenceResolution)) &&
			isFurther(q, newer.Value, v.Value)
	}
	return h.read(ctx, spanOf(key), start, now, soonPassed)
}

// addSequences adds the counters of the history's sequences from the timestamp start until now. It returns
// archive.Contents.Counters, with which the restored sequence of an idle database has no gap.
func (h *history) addSequences(ctx context.Context, start hlc.Timestamp) (counters []kvpb.KeyValue, _ error) {
	db := h.service.node.DB
	byKey, err := h.sequences()
	if err != nil {
		return nil, err
	}
	if err := db.PassBarrier(ctx); err != nil {
		return nil, err
	}
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		q, before := byKey[key], db.Clock().Now()
		exact, err := h.service.node.Catalog.ExactCounter(ctx, q)
		if err == nil {
			err = h.addCounter(ctx, q, start)
		}
		if err != nil {
			return nil, err
		}
		if all := h.counterVersions(q); len(all) > 0 && all[0].Value != nil && all[0].Timestamp.Less(before) {
			counters = append(counters, kvpb.KeyValue{Key: q.Key(), Value: exact})
		}
	}
	return counters, nil
}

// addChangedSequences is addSequences for a segment. It also adds those of some other sequences, by their keys, whose
// counters have changed. Each has a probe of its own, because reading the rows between them would push transactions.
func (h *history) addChangedSequences(
	ctx context.Context, others map[string]*catalog.Sequence, start hlc.Timestamp,
) error {
	db := h.service.node.DB
	byKey, err := h.sequences()
	if err != nil || len(byKey)+len(others) == 0 {
		return err
	}
	if err := db.PassBarrier(ctx); err != nil {
		return err
	}
	var probes []probe
	for _, key := range slices.Sorted(maps.Keys(others)) {
		probes = append(probes, probe{prefixes: [][]byte{[]byte(key)}, span: spanOf([]byte(key))})
	}
	changes, err := h.service.runProbes(ctx, probes, start, db.Clock().Now())
	if err != nil {
		return err
	}
	for _, c := range changes {
		byKey[string(c.prefix)] = cmp.Or(byKey[string(c.prefix)], others[string(c.prefix)])
	}
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		if err := h.addCounter(ctx, byKey[key], start); err != nil {
			return err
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

// drawsAfter describes the history of a sequence after a timestamp.
func (h *history) drawsAfter(q *catalog.Sequence, at hlc.Timestamp) catalog.LaterDraws {
	draws := catalog.LaterDraws{Sequence: q, At: at, Set: hlc.MaxTimestamp}
	for _, v := range slices.Backward(h.in(spanOf(q.Key()))) {
		isCounter := bytes.Equal(v.Key, q.Key())
		if isCounter && v.Timestamp.LessEq(at) {
			draws.Counter = catalog.CounterValue(v.Value)
		} else if !isCounter && at.Less(v.Timestamp) {
			draws.Set = draws.Set.Min(v.Timestamp)
		}
	}
	return draws
}

// sequenceState returns the pairs that give the sequence to the state that another one had at draws.At.
func (h *history) sequenceState(draws catalog.LaterDraws, to *catalog.Sequence) (pairs []kvpb.KeyValue) {
	from, at := draws.Sequence, draws.At
	var furthest []byte
	for _, v := range h.counterVersions(from) {
		if draws.Counts(catalog.CounterValue(v.Value), v.Timestamp) && isFurther(from, v.Value, furthest) {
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
