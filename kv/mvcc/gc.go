package mvcc

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// longRun is the number of garbage versions of one key from which a range tombstone replaces point deletions.
const longRun = 64

// Garbage summarizes the versions that a garbage collection found or removed.
type Garbage struct {
	Versions int64
	// First and Last are the first and the last key that had garbage. They are nil if there was none.
	First, Last []byte
	// Resume is the key at which to continue, or nil if the span is complete.
	Resume []byte
	// Remaining counts the superseded versions that are still too recent to remove.
	Remaining int64
	// Due is the lowest GC threshold at which more of the examined versions become garbage, or hlc.MaxTimestamp if none
	// will.
	Due hlc.Timestamp
}

// CollectGarbage removes and counts the versions in span that are invisible to all reads at or above threshold. It
// examines about limit versions. If w.Batch is nil, it only counts.
func (w *Writer) CollectGarbage(span kvpb.Span, threshold hlc.Timestamp, limit int64) (Garbage, error) {
	g := Garbage{Due: hlc.MaxTimestamp}
	iter, err := w.from.NewIter(&pebble.IterOptions{
		KeyTypes:   pebble.IterKeyTypePointsOnly,
		LowerBound: engine.AppendKey(nil, span.Key), UpperBound: engine.AppendKey(nil, span.EndKey)})
	if err != nil {
		return g, err
	}
	defer iter.Close()
	var run garbageRun
	for valid := iter.First(); valid; limit-- {
		key, ts, err := engine.DecodeKey(iter.Key())
		if err != nil {
			return g, err
		}
		if !bytes.Equal(key, run.key) || run.versions == 0 {
			if err := w.finishRun(&run, &g); err != nil {
				return g, err
			}
			if limit <= 0 {
				g.Resume = bytes.Clone(key)
				return g, nil
			}
			run = garbageRun{key: append(run.key[:0], key...)}
		}
		raw, err := iter.ValueAndErr()
		if err != nil {
			return g, err
		}
		if threshold.Less(run.newer) {
			g.Due = g.Due.Min(run.newer)
		}
		if threshold.Less(ts) && !isLive(raw) {
			g.Due = g.Due.Min(ts)
		}
		run.versions, run.newer = run.versions+1, ts
		switch {
		case threshold.Less(ts):
			if run.versions > 1 {
				g.Remaining++
			}
		case !run.passed && isLive(raw):
			// Reads at the threshold see this version.
			run.passed = true
			if run.versions > 1 {
				g.Remaining++
			}
		default:
			run.passed = true
			run.garbage++
			run.keyBytes += versionOverhead
			run.valueBytes += int64(len(raw))
			run.engineKeys = append(run.engineKeys, bytes.Clone(iter.Key()))
			if run.garbage == longRun && w.Batch != nil {
				run.from = run.engineKeys[0]
			}
			if run.from != nil {
				run.engineKeys = run.engineKeys[:0]
			}
		}
		valid = iter.Next()
	}
	if err := iter.Error(); err != nil {
		return g, err
	}
	return g, w.finishRun(&run, &g)
}

// SkipUnchanged returns a key in span, or its end, before which the span has no version in (since, until]. It
// skips whole SSTable blocks by their timestamps, and steps over at most limit other versions.
func SkipUnchanged(from engine.Reader, span kvpb.Span, since, until hlc.Timestamp, limit int) ([]byte, error) {
	iter, err := from.NewIter(timeBound(span, since, until))
	if err != nil {
		return nil, err
	}
	defer iter.Close()
	for iter.First(); iter.Valid(); iter.Next() {
		key, at, err := engine.DecodeKey(iter.Key())
		isInInterval := since.Less(at) && at.LessEq(until)
		if err != nil || limit == 0 || isInInterval {
			return bytes.Clone(key), err
		}
		limit--
	}
	return span.EndKey, iter.Error()
}

// Purge removes all versions of the first keys of span, up to about sizeBytes. It removes nothing if these keys have
// intents. It returns the key at which to continue and the change in the range's statistics.
func Purge(
	from engine.Reader, w engine.Writer, span kvpb.Span, sizeBytes int64,
) (next []byte, change kvpb.RangeStatistics, err error) {
	s, next, err := measure(from, span.Key, span.EndKey, nil, sizeBytes)
	if err != nil {
		return nil, change, err
	}
	if next == nil {
		next = span.EndKey
	}
	if _, none, err := LockedKeys(from, []kvpb.Span{{Key: span.Key, EndKey: next}}, 0); !none || err != nil {
		return span.Key, change, err
	}
	change = kvpb.RangeStatistics{
		LiveBytes: -s.LiveBytes, LiveCount: -s.LiveCount, KeyBytes: -s.KeyBytes, ValueBytes: -s.ValueBytes,
		KeyCount: -s.KeyCount, VersionCount: -s.VersionCount,
	}
	return next, change, w.DeleteRange(engine.AppendKey(nil, span.Key), engine.AppendKey(nil, next), nil)
}

// HasAtMost reports whether a span has no intents, and versions of at most sizeBytes.
func HasAtMost(from engine.Reader, span kvpb.Span, sizeBytes int64) (bool, error) {
	s, _, err := measure(from, span.Key, span.EndKey, nil, sizeBytes+1)
	if err != nil || s.KeyBytes+s.ValueBytes > sizeBytes {
		return false, err
	}
	_, none, err := LockedKeys(from, []kvpb.Span{span}, 0)
	return none, err
}

// garbageRun accumulates the garbage of one key.
type garbageRun struct {
	key                  []byte
	versions, garbage    int64
	keyBytes, valueBytes int64
	newer                hlc.Timestamp // timestamp of the previous, newer version
	passed               bool          // the newest version at or below the threshold has been seen
	engineKeys           [][]byte      // keys of the garbage versions, unless from is set
	from                 []byte        // if set, this version and all older ones are garbage
}

func (w *Writer) finishRun(run *garbageRun, g *Garbage) error {
	if run.garbage == 0 {
		return nil
	}
	if g.First == nil {
		g.First = bytes.Clone(run.key)
	}
	g.Last = bytes.Clone(run.key)
	g.Versions += run.garbage
	if w.Batch == nil {
		return nil
	}
	removed := kvpb.RangeStatistics{VersionCount: run.garbage, KeyBytes: run.keyBytes, ValueBytes: run.valueBytes}
	if run.garbage == run.versions {
		removed.KeyCount++
		removed.KeyBytes += int64(len(run.key))
	}
	w.count(run.key, &removed, -1)
	if run.from != nil {
		// Appending a zero byte gives the next possible key.
		end := engine.AppendKey(nil, append(bytes.Clone(run.key), 0))
		return w.Batch.DeleteRange(run.from, end, nil)
	}
	for _, k := range run.engineKeys {
		if err := w.Batch.Delete(k, nil); err != nil {
			return err
		}
	}
	return nil
}
