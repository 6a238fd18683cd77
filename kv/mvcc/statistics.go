package mvcc

import (
	"bytes"
	"cmp"
	"context"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// Statistics computes the MVCC statistics of [start, end) by scanning it.
func Statistics(from engine.Reader, start, end []byte) (kvpb.RangeStatistics, error) {
	s, _, err := measure(from, start, end, nil, 0)
	if err != nil {
		return s, err
	}
	s.LockCount, err = CountLocks(from, start, end)
	return s, err
}

// CountLocks counts the intents on keys in [start, end).
func CountLocks(from engine.Reader, start, end []byte) (count int64, err error) {
	iter, err := from.NewIter(&pebble.IterOptions{
		KeyTypes:   pebble.IterKeyTypePointsOnly,
		LowerBound: append(keys.AppendLock(nil, start), 0), UpperBound: append(keys.AppendLock(nil, end), 0)})
	if err != nil {
		return 0, err
	}
	defer iter.Close()
	for iter.First(); iter.Valid(); iter.Next() {
		count++
	}
	return count, iter.Error()
}

// LockedKeys returns up to limit keys in [start, end) that have intents. It also reports whether the list is complete.
func LockedKeys(from engine.Reader, start, end []byte, limit int) (found [][]byte, all bool, err error) {
	iter, err := from.NewIter(&pebble.IterOptions{
		KeyTypes:   pebble.IterKeyTypePointsOnly,
		LowerBound: append(keys.AppendLock(nil, start), 0), UpperBound: append(keys.AppendLock(nil, end), 0)})
	if err != nil {
		return nil, false, err
	}
	defer iter.Close()
	for iter.First(); iter.Valid(); iter.Next() {
		if len(found) >= limit {
			return found, false, nil
		}
		lockKey, _, err := engine.DecodeKey(iter.Key())
		if err != nil {
			return nil, false, err
		}
		key, err := keys.DecodeLock(lockKey)
		if err != nil {
			return nil, false, err
		}
		found = append(found, bytes.Clone(key))
	}
	return found, true, iter.Error()
}

// SplitKey returns a key that divides [start, end) into two halves of about equal size and is not before notBefore. It
// returns nil if there is no such key. left holds the statistics of the left half, without its intents.
func SplitKey(
	ctx context.Context, from engine.Reader, start, end, notBefore []byte, totalBytes int64,
) (key []byte, left kvpb.RangeStatistics, err error) {
	// An iterator keeps its SSTables from being deleted, so each one reads only stepBytes.
	const stepBytes = 64 << 20
	key = start
	for missing := max(totalBytes/2, 1); missing > 0 && key != nil && err == nil; {
		var step kvpb.RangeStatistics
		step, key, err = measure(from, key, end, notBefore, min(missing, stepBytes))
		left.Add(&step, 1)
		missing, err = missing-step.KeyBytes-step.ValueBytes, cmp.Or(err, ctx.Err())
	}
	return key, left, err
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
