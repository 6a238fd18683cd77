package mvcc

import (
	"bytes"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/tidwall/btree"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// DeadSpans is a cache of the spans of a range in which every key is deleted. It lets a scan seek past them instead of
// stepping over each tombstone, which would make the head of a job queue slower with every job until the versions are
// garbage collected. Scans fill the cache with the spans that they have stepped over.
//
// A scan's view of the state engine may lack a concurrent write to such a span. The cache therefore counts the writes,
// and an entry takes two steps unless there was none:
//
//	scan finds a run of tombstones ─→ unverified ─→ a scan that began later finds it too ─→ verified
//	                                       └──────────── a write removes its key ──────────────┘
//
// Every write is then either in the view of the verifying scan or removed from the entry. The zero value is an empty
// cache. It is safe for concurrent use.
type DeadSpans struct {
	writes atomic.Uint64 // the number of calls of Written; incremented under mu
	used   atomic.Bool   // spans is not nil

	mu    sync.RWMutex
	spans *btree.BTreeG[deadSpan] // guarded by mu; disjoint
}

// deadSpan is an entry of DeadSpans, or a run of deleted keys that a scan has found. Its keys are immutable.
type deadSpan struct {
	start, end []byte
	// since is a timestamp from which all keys are deleted. An earlier snapshot cannot use the entry.
	since hlc.Timestamp
	// weight estimates the number of tombstones. It decides which entries are evicted.
	weight   int
	verified bool
	// added is the number of writes before an unverified entry was added.
	added uint64
}

const (
	// minDeadRun is the number of tombstones that cost about as much as a seek and an entry.
	minDeadRun = 16
	// A range's cache has at most maxDeadSpans entries, whose keys have at most maxDeadKeyBytes each.
	maxDeadSpans    = 4096
	maxDeadKeyBytes = 256
)

// Mark returns the value that a reader must pass to SkipDead. It must be taken before anything that determines what the
// reader sees, including the set of keys that have intents.
func (d *DeadSpans) Mark() uint64 { return d.writes.Load() }

// Written must be called for all versions and intents that are written to the range, after they have become visible to
// new readers and before the writer releases its latches. Intent resolution need not be reported.
func (d *DeadSpans) Written(written []kvpb.Span) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.writes.Add(1)
	if d.spans == nil || faultinject.Broken(faultinject.WritesEndDeadSpans) {
		return
	}
	for _, w := range written {
		if len(w.EndKey) == 0 {
			if e, found := d.floorLocked(w.Key); !found || bytes.Compare(e.end, w.Key) <= 0 {
				continue
			}
			w.EndKey = keys.Next(w.Key)
		}
		for _, e := range d.overlappingLocked(w.Key, w.EndKey) {
			d.spans.Delete(e)
			e.weight /= 2
			if len(w.Key) <= maxDeadKeyBytes {
				d.putLocked(e, e.start, bytes.Clone(w.Key))
				d.putLocked(e, bytes.Clone(w.EndKey), e.end)
			}
		}
	}
	d.evictLocked()
}

// floorLocked returns the last entry that starts at or before key.
func (d *DeadSpans) floorLocked(key []byte) (floor deadSpan, found bool) {
	d.spans.Descend(deadSpan{start: key}, func(e deadSpan) bool {
		floor, found = e, true
		return false
	})
	return floor, found
}

// ascendLocked visits the entries that end after key, in ascending order, until visit returns false.
func (d *DeadSpans) ascendLocked(key []byte, visit func(deadSpan) bool) {
	if e, found := d.floorLocked(key); found && bytes.Compare(key, e.end) < 0 {
		key = e.start
	}
	d.spans.Ascend(deadSpan{start: key}, visit)
}

// descendLocked visits the entries that start before key, in descending order, until visit returns false.
func (d *DeadSpans) descendLocked(key []byte, visit func(deadSpan) bool) {
	d.spans.Descend(deadSpan{start: key}, func(e deadSpan) bool { return bytes.Equal(e.start, key) || visit(e) })
}

func (d *DeadSpans) overlappingLocked(start, end []byte) (all []deadSpan) {
	d.ascendLocked(start, func(e deadSpan) bool {
		if bytes.Compare(e.start, end) >= 0 {
			return false
		}
		all = append(all, e)
		return true
	})
	return all
}

// putLocked adds a copy of e with other bounds, unless they are empty.
func (d *DeadSpans) putLocked(e deadSpan, start, end []byte) {
	if bytes.Compare(start, end) < 0 {
		e.start, e.end = start, end
		d.spans.Set(e)
	}
}

// evictLocked removes the lighter half of the entries if there are too many.
func (d *DeadSpans) evictLocked() {
	if d.spans.Len() <= maxDeadSpans {
		return
	}
	all := d.spans.Items()
	slices.SortFunc(all, func(a, b deadSpan) int { return a.weight - b.weight })
	for _, e := range all[:len(all)/2] {
		d.spans.Delete(e)
	}
}

// learn records a run that a scan at the timestamp now has found. mark is the scan's result of Mark.
func (d *DeadSpans) learn(run deadSpan, mark uint64, now hlc.Timestamp) {
	if max(len(run.start), len(run.end)) > maxDeadKeyBytes {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.spans == nil {
		d.spans = btree.NewBTreeGOptions(func(a, b deadSpan) bool { return bytes.Compare(a.start, b.start) < 0 },
			btree.Options{NoLocks: true})
		d.used.Store(true)
	}
	run.added = d.writes.Load()
	run.verified = run.added == mark
	confirmed, from := run, run.start
	confirmed.verified = true
	for _, e := range d.overlappingLocked(run.start, run.end) {
		d.putLocked(run, from, e.start)
		from = e.end
		if !e.verified && e.added <= mark {
			d.spans.Delete(e)
			d.putLocked(e, e.start, run.start)
			d.putLocked(confirmed, keys.Later(e.start, run.start), keys.Earlier(e.end, run.end))
			d.putLocked(e, run.end, e.end)
		}
	}
	d.putLocked(run, from, run.end)
	d.mergeLocked(run.start, now)
	d.evictLocked()
}

// mergeLocked joins entries in the chain of adjacent ones around key. It joins only those of a similar age, because the
// result has the later timestamp: a snapshot that is a moment old must not lose the use of everything deleted earlier.
// The length of a chain is therefore logarithmic in the age of its oldest entry.
func (d *DeadSpans) mergeLocked(key []byte, now hlc.Timestamp) {
	d.descendLocked(key, func(e deadSpan) bool {
		if bytes.Compare(e.end, key) < 0 {
			return false
		}
		key = e.start
		return true
	})
	var chain []deadSpan
	d.ascendLocked(key, func(e deadSpan) bool {
		if len(chain) > 0 && !bytes.Equal(chain[len(chain)-1].end, e.start) {
			return false
		}
		chain = append(chain, e)
		return true
	})
	for i := 1; i < len(chain); i++ {
		a, b := chain[i-1], &chain[i]
		ageA, ageB := now.WallTime-a.since.WallTime, now.WallTime-b.since.WallTime
		if a.verified && b.verified && max(ageA, ageB)/4 <= min(ageA, ageB) {
			d.spans.Delete(*b)
			b.start, b.since, b.weight = a.start, a.since.Max(b.since), a.weight+b.weight
			d.spans.Set(*b)
		}
	}
}

// next returns the first span that a snapshot at ts can skip, within the part of a scan that remains. near is the
// bound of that span at which the scan enters it, and far the other. Both are nil if there is none.
func (d *DeadSpans) next(rest kvpb.Span, reverse bool, ts hlc.Timestamp) (near, far []byte) {
	if !d.used.Load() {
		return nil, nil
	}
	visit := func(e deadSpan) bool {
		if bytes.Compare(e.start, rest.EndKey) >= 0 || bytes.Compare(e.end, rest.Key) <= 0 {
			return false
		}
		if reverse {
			e.start, e.end = e.end, e.start
		}
		switch usable := e.verified && e.since.LessEq(ts); {
		case near == nil && usable:
			near, far = e.start, e.end
		case near == nil:
		case usable && bytes.Equal(far, e.start):
			far = e.end
		default:
			return false
		}
		return true
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	if reverse {
		d.descendLocked(rest.EndKey, visit)
	} else {
		d.ascendLocked(rest.Key, visit)
	}
	return near, far
}

// Len returns the number of entries.
func (d *DeadSpans) Len() int {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.spans == nil {
		return 0
	}
	return d.spans.Len()
}
