package mvcc

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// Statistics computes the MVCC statistics of some bounds by scanning them.
func Statistics(from engine.Reader, b kvpb.Bounds) (total kvpb.RangeStatistics, _ error) {
	spans, err := engine.Spans(from, b)
	if err != nil {
		return total, err
	}
	for _, span := range spans {
		s, _, err := measure(from, span.Key, span.EndKey, nil, 0)
		if err != nil {
			return total, err
		}
		total.Add(&s, 1)
	}
	total.LockCount, err = countLocks(from, spans)
	return total, err
}

// CountLocks counts the intents within some bounds.
func CountLocks(from engine.Reader, b kvpb.Bounds) (int64, error) {
	spans, err := engine.Spans(from, b)
	if err != nil {
		return 0, err
	}
	return countLocks(from, spans)
}

func countLocks(from engine.Reader, spans []kvpb.Span) (count int64, err error) {
	err = eachLockedKey(from, spans, func([]byte) bool {
		count++
		return true
	})
	return count, err
}

// LockedKeys returns up to limit keys in some spans that have intents, and whether the list is complete.
func LockedKeys(from engine.Reader, spans []kvpb.Span, limit int) (found [][]byte, all bool, err error) {
	all = true
	err = eachLockedKey(from, spans, func(key []byte) bool {
		all = len(found) < limit
		if all {
			found = append(found, bytes.Clone(key))
		}
		return all
	})
	return found, all, err
}

// eachLockedKey calls visit for the keys in some spans that have intents, until it returns false.
func eachLockedKey(from engine.Reader, spans []kvpb.Span, visit func(key []byte) bool) error {
	iter, err := from.NewIter(&pebble.IterOptions{KeyTypes: pebble.IterKeyTypePointsOnly})
	if err != nil {
		return err
	}
	defer iter.Close()
	for i := 0; i < len(spans) && iter.Error() == nil; i++ {
		start, end := keys.LockSpan(spans[i].Key, spans[i].EndKey)
		iter.SetBounds(engine.AppendKey(nil, start), engine.AppendKey(nil, end))
		for iter.First(); iter.Valid(); iter.Next() {
			lockKey, _, err := engine.DecodeKey(iter.Key())
			if err != nil {
				return err
			}
			key, err := keys.DecodeLock(lockKey)
			if err != nil || !visit(key) {
				return err
			}
		}
	}
	return iter.Error()
}

// measure computes statistics from start up to the first key that is at or after notBefore and is preceded by at least
// stopBytes. If stopBytes is 0, it continues to end.
func measure(
	from engine.Reader, start, end, notBefore []byte, stopBytes int64,
) (s kvpb.RangeStatistics, stop []byte, err error) {
	iter, err := from.NewIter(&pebble.IterOptions{
		KeyTypes:   pebble.IterKeyTypePointsOnly,
		LowerBound: engine.AppendKey(nil, start), UpperBound: engine.AppendKey(nil, end)})
	if err != nil {
		return s, nil, err
	}
	defer iter.Close()
	var last []byte
	for iter.First(); iter.Valid(); iter.Next() {
		key, _, err := engine.DecodeKey(iter.Key())
		if err != nil {
			return s, nil, err
		}
		raw, err := iter.ValueAndErr()
		if err != nil {
			return s, nil, err
		}
		if last == nil || !bytes.Equal(key, last) {
			if stopBytes > 0 && s.KeyBytes+s.ValueBytes >= stopBytes && bytes.Compare(key, start) > 0 &&
				bytes.Compare(key, notBefore) >= 0 {
				return s, bytes.Clone(key), nil
			}
			last = append(last[:0], key...)
			s.KeyCount++
			s.KeyBytes += int64(len(key))
			if isLive(raw) {
				s.LiveCount++
				s.LiveBytes += int64(len(key) + versionOverhead + len(raw))
			}
		}
		s.VersionCount++
		s.KeyBytes += versionOverhead
		s.ValueBytes += int64(len(raw))
	}
	return s, nil, iter.Error()
}

// EachIntent calls visit for the intents in a span, in the order of their keys, until it returns false. Its arguments
// are valid only during the call. EachIntent changes the bounds of iter, which is an iterator of the state engine.
func EachIntent(iter *pebble.Iterator, span kvpb.Span, visit func(key []byte, intent *Intent) bool) error {
	start, end := keys.LockSpan(span.Key, span.EndKey)
	iter.SetBounds(engine.AppendKey(nil, start), engine.AppendKey(nil, end))
	for iter.First(); iter.Valid(); iter.Next() {
		var intent Intent
		key, err := currentIntent(iter, &intent)
		if err != nil || !visit(key, &intent) {
			return err
		}
	}
	return iter.Error()
}
