package mvcc

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// SkipDead makes the reader's scans and refreshes use a cache of dead spans, and lets the scans add to it. mark is an
// earlier result of d.Mark. The caller must hold latches on the spans that it reads.
func (r *Reader) SkipDead(d *DeadSpans, mark uint64) { r.dead, r.deadMark = d, mark }

// deadRun is the part of a scan's state that concerns DeadSpans. A key is dead if it has no intent, and its newest
// version is a tombstone at or below the read timestamp.
//
// Positions are given as bounds between keys, which makes both directions alike. The bound b lies just before the key
// b, so a forward scan has the keys from b on left, and a reverse scan those below b.
type deadRun struct {
	cache *DeadSpans // nil if the scan uses none
	// near and far are the bounds of the next span that can be skipped. They are valid if looked is set.
	near, far []byte
	looked    bool

	// open is set while all keys since the bound from were dead. bridges is set if a skipped span ends at from.
	open, bridges bool
	from, last    []byte // last is the latest of those keys
	count         int
	since         hlc.Timestamp
}

// begin positions the version iterator at the scan's first key that is not known to be dead.
func (s *scan) begin() bool {
	d, v := &s.dead, s.r.versions
	if d.cache == nil {
		return first(v, s.reverse)
	}
	d.open, d.from = true, s.span.Key
	if s.reverse {
		d.from = s.span.EndKey
	}
	d.near, d.far = d.cache.next(s.span, s.reverse, s.o.Timestamp)
	if d.near != nil && s.reached(d.near, d.from) {
		return s.skip()
	}
	d.looked = true
	before := v.Stats().InternalStats.PointCount
	valid := first(v, s.reverse)
	// Garbage collection leaves Pebble tombstones, which the iterator passes unseen until they are compacted.
	if passed := int(v.Stats().InternalStats.PointCount - before); passed >= 4*minDeadRun && v.Error() == nil {
		s.learnGap(valid, passed)
	}
	return valid
}

// learnGap records that there are no versions between the beginning of the scan and the iterator's position.
func (s *scan) learnGap(valid bool, weight int) {
	if s.r.hasLocks && (!s.r.narrowed || len(s.known) > 0) {
		return // There may be an intent in between.
	}
	gap := s.span
	if valid {
		key, _, err := engine.DecodeKey(s.r.versions.Key())
		if err != nil {
			return // The scan reports the error.
		}
		if s.reverse {
			gap.Key = keys.Next(key)
		} else {
			gap.EndKey = key
		}
	}
	if bytes.Compare(gap.Key, gap.EndKey) < 0 {
		s.dead.cache.learn(deadSpan{start: bytes.Clone(gap.Key), end: bytes.Clone(gap.EndKey), weight: weight},
			s.r.deadMark, s.o.Timestamp)
	}
}

// reached reports whether a scan at the bound at has reached or passed the bound b.
func (s *scan) reached(b, at []byte) bool {
	if s.reverse {
		return bytes.Compare(at, b) <= 0
	}
	return bytes.Compare(b, at) <= 0
}

// behind reports whether the bound b precedes key in the direction of the scan.
func (s *scan) behind(b, key []byte) bool { return bytes.Compare(b, key) <= 0 != s.reverse }

// passDead notes that the current key is dead since the given timestamp. If it is in a known dead span, passDead moves
// the version iterator past that span and sets skipped.
func (s *scan) passDead(key []byte, since hlc.Timestamp) (skipped, valid bool) {
	d := &s.dead
	s.result.Dead++
	// Most runs of a table with scattered deletions are too short to be in the cache.
	mayBeCached := d.open && (d.bridges || d.count >= minDeadRun/4)
	needsLookup := !d.looked || (d.near != nil && s.behind(d.far, key))
	if mayBeCached && needsLookup {
		rest := kvpb.Span{Key: key, EndKey: s.span.EndKey}
		if s.reverse {
			rest = kvpb.Span{Key: s.span.Key, EndKey: keys.Next(key)}
		}
		d.near, d.far = d.cache.next(rest, s.reverse, s.o.Timestamp)
		d.looked = true
	}
	if d.near != nil && s.behind(d.near, key) && !s.behind(d.far, key) {
		if d.open && (d.bridges || d.count >= minDeadRun) {
			s.learn(d.near)
		}
		return true, s.skip()
	}
	if !d.open {
		s.r.deadFrom = append(s.r.deadFrom[:0], key...)
		if s.reverse {
			s.r.deadFrom = append(s.r.deadFrom, 0)
		}
		d.open, d.bridges, d.from, d.count, d.since = true, false, s.r.deadFrom, 0, hlc.Timestamp{}
	}
	s.r.deadLast = append(s.r.deadLast[:0], key...)
	d.last, d.count, d.since = s.r.deadLast, d.count+1, d.since.Max(since)
	return false, false
}

// skip moves the version iterator past the next dead span, and begins a run there.
func (s *scan) skip() bool {
	d := &s.dead
	*d = deadRun{cache: d.cache, open: true, bridges: true, from: d.far}
	s.passed = false
	s.r.scratch = engine.AppendKey(s.r.scratch[:0], d.from)
	if s.reverse {
		return s.r.versions.SeekLT(s.r.scratch)
	}
	return s.r.versions.SeekGE(s.r.scratch)
}

// endRun is called at a key that is not dead, and at the end of the scan.
func (s *scan) endRun() {
	d := &s.dead
	if d.open && d.count >= minDeadRun {
		// The run does not extend to the next live key, because a queue's new keys would all land in it.
		if s.reverse {
			s.learn(d.last)
		} else {
			s.learn(keys.Next(d.last))
		}
	}
	d.open = false
}

// learn adds the current run, up to a bound, to the cache.
func (s *scan) learn(to []byte) {
	d := &s.dead
	run := deadSpan{start: bytes.Clone(d.from), end: bytes.Clone(to), since: d.since, weight: d.count}
	if s.reverse {
		run.start, run.end = run.end, run.start
	}
	if bytes.Compare(run.start, run.end) < 0 {
		d.cache.learn(run, s.r.deadMark, s.o.Timestamp)
	}
}

// deadSince reports whether the version at the iterator, which must be the newest of its key, makes that key dead.
func (s *scan) deadSince() (since hlc.Timestamp, dead bool) {
	raw, err := s.r.versions.ValueAndErr()
	if err != nil || isLive(raw) {
		return since, false // The caller meets the error again.
	}
	_, since, err = engine.DecodeKey(s.r.versions.Key())
	return since, err == nil && since.LessEq(s.o.Timestamp)
}

// pastDead moves an unpositioned iterator to the first key of a span, after any dead span at its beginning that has not
// changed after the timestamp from.
func (r *Reader) pastDead(i *pebble.Iterator, span kvpb.Span, from hlc.Timestamp) bool {
	if r.dead != nil {
		if near, far := r.dead.next(span, false, from); near != nil && bytes.Compare(near, span.Key) <= 0 {
			return i.SeekGE(engine.AppendKey(nil, far))
		}
	}
	return i.First()
}
