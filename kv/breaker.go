package kv

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A range that nobody serves (most of its replicas are gone or cut off) would
// have each request to it tried again until patience ends. A breaker makes them
// fail at once, after the first have tried in vain for a while:
//
//	closed ── in vain for tripAfter ──→ open ── a probe succeeds ──→ closed
//	                                    one request a probeInterval is the probe
//
// Only failures that are known to have had no effect count, and only those open
// requests are refused that have not been sent: a write whose fate is unknown
// stays unknown.

// Times of breakers. A range is without a leaseholder for up to 4 s when a node
// dies, and for up to 6 s when one dies during a merge.
const (
	tripAfter     = 7 * time.Second
	probeInterval = time.Second
	// failureGap is how far two failures may be apart to be in a row: without
	// requests there is no news.
	failureGap = 5 * time.Second
)

// breaker is the state machine for one range.
type breaker struct {
	since  time.Time // of the first failure in a row
	last   time.Time // of the last
	probed time.Time // when the last probe was let through
	open   bool
	cause  string
}

// failed takes in a failure and reports whether requests shall fail at once now.
func (b *breaker) failed(now time.Time, cause string) bool {
	if !b.open && now.Sub(b.last) > failureGap {
		b.since = now
	}
	b.last, b.cause = now, cause
	b.open = b.open || now.Sub(b.since) >= tripAfter
	return b.open
}

// admits reports whether a request may try.
func (b *breaker) admits(now time.Time) bool {
	if !b.open {
		return true
	}
	if now.Sub(b.probed) < probeInterval {
		return false
	}
	b.probed = now
	return true
}

// breakers are those of the ranges that failed lately. It is safe for
// concurrent use, and costs one atomic load where there are none.
type breakers struct {
	some atomic.Int32 // size of byRange

	mu      sync.Mutex
	byRange map[kvpb.RangeID]*breaker // guarded by mu; at most maxBreakers
}

// maxBreakers bounds the ranges that have one: beyond, ranges without one are
// tried with patience.
const maxBreakers = 4096

// admit returns an error where a request to a range shall not be tried.
func (s *breakers) admit(d *kvpb.RangeDescriptor, now time.Time) error {
	if s.some.Load() == 0 {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	b := s.byRange[d.Range]
	if b == nil || b.admits(now) {
		return nil
	}
	return unserved(d, b, now)
}

// failed notes that all replicas of a range refused, and returns an error once
// that has gone on for too long.
func (s *breakers) failed(d *kvpb.RangeDescriptor, now time.Time, cause error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	b := s.byRange[d.Range]
	if b == nil {
		if len(s.byRange) >= maxBreakers {
			s.forgetLocked(now)
		}
		if len(s.byRange) >= maxBreakers {
			return nil
		}
		if s.byRange == nil {
			s.byRange = map[kvpb.RangeID]*breaker{}
		}
		b = &breaker{}
		s.byRange[d.Range] = b
		s.some.Store(int32(len(s.byRange)))
	}
	text := "no replica answers"
	if cause != nil {
		text = cause.Error()
	}
	if !b.failed(now, text) {
		return nil
	}
	return unserved(d, b, now)
}

// forgetLocked drops the breakers of ranges that nobody has asked for lately:
// they may not exist any more.
func (s *breakers) forgetLocked(now time.Time) {
	for id, b := range s.byRange {
		if now.Sub(b.last) > failureGap {
			delete(s.byRange, id)
		}
	}
	s.some.Store(int32(len(s.byRange)))
}

// succeeded notes that a range is served.
func (s *breakers) succeeded(id kvpb.RangeID) {
	if s.some.Load() == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byRange, id)
	s.some.Store(int32(len(s.byRange)))
}

// openCount returns how many ranges' requests fail at once.
func (s *breakers) openCount() (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, b := range s.byRange {
		if b.open {
			n++
		}
	}
	return n
}

// unserved says which range is not served, since when, and where its replicas
// are.
func unserved(d *kvpb.RangeDescriptor, b *breaker, now time.Time) error {
	var nodes []string
	for _, m := range d.Replicas {
		nodes = append(nodes, fmt.Sprint(m.Node))
	}
	slices.Sort(nodes)
	return &kvpb.UnavailableError{
		Cause: fmt.Sprintf(
			"Range %d%s has not been served for %d s: %s. Its replicas are on the nodes %s, of which most must run "+
				"and reach each other.",
			d.Range, describeSpan(d), int(now.Sub(b.since).Seconds()), strings.TrimPrefix(b.cause, "unavailable: "),
			strings.Join(nodes, ", "),
		),
	}
}

// describeSpan says what a range holds, as far as its first key tells.
func describeSpan(d *kvpb.RangeDescriptor) string {
	switch {
	case string(d.Start) < string(keys.SystemMin):
		return " (the directory of ranges)"
	case string(d.Start) < string(keys.TableMin):
		return " (the system's own keys)"
	}
	if id, ok := keys.TableOf(d.Start); ok {
		return fmt.Sprintf(" (of the table with the oid %d)", id)
	}
	return ""
}
