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

// This file implements per-range circuit breakers. Without them, every request to a range that has lost its quorum
// would be retried until the router's timeout. Once requests have failed for a while, the breaker makes further ones
// fail immediately:
//
//	closed ── failures for tripAfter ──→ open ── a probe succeeds ──→ closed
//	                                     one request per probeInterval is let through as a probe
//
// A breaker also closes after failureGap without requests, because the range may have recovered unnoticed.
//
// Only failures that are known to have had no effect count, and only requests that have not been sent are refused. A
// write with an ambiguous outcome stays ambiguous.

// tripAfter must exceed a normal failover. A range has no leaseholder for up to 4 s when a disk stalls, and for up to
// 6 s if that happens during a merge.
const (
	tripAfter     = 7 * time.Second
	probeInterval = time.Second
	// failureGap is the longest time between two failures that count as consecutive. Without requests, the range's
	// state is unknown.
	failureGap = 5 * time.Second
)

// breaker is the circuit breaker of one range.
type breaker struct {
	since  time.Time // the first of the consecutive failures
	last   time.Time // the latest failure
	probed time.Time // the latest probe
	open   bool
	cause  string
}

// failed records a failure and reports whether the breaker is open.
func (b *breaker) failed(now time.Time, cause string) bool {
	if !b.open && now.Sub(b.last) > failureGap {
		b.since = now
	}
	b.last, b.cause = now, cause
	b.open = b.open || now.Sub(b.since) >= tripAfter
	return b.open
}

// admits reports whether a request may be sent.
func (b *breaker) admits(now time.Time) bool {
	if now.Sub(b.last) > failureGap && now.Sub(b.probed) > failureGap {
		b.open = false
	}
	if !b.open {
		return true
	}
	if now.Sub(b.probed) < probeInterval {
		return false
	}
	b.probed = now
	return true
}

// breakers holds the circuit breakers of the ranges that have failed recently. It is safe for concurrent use, and costs
// one atomic load while it is empty.
type breakers struct {
	some atomic.Int32 // size of byRange

	mu      sync.Mutex
	byRange map[kvpb.RangeID]*breaker // guarded by mu; at most maxBreakers
}

// maxBreakers limits the number of breakers. Requests to further ranges are retried until the router's timeout.
const maxBreakers = 4096

// admit returns an error if the range's breaker refuses the request.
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
	return breakerError(d, b, now)
}

// failed records that all replicas of a range have refused a request. It returns an error if the breaker is open.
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
	text := "no replica responds"
	if cause != nil {
		text = cause.Error()
	}
	if !b.failed(now, text) {
		return nil
	}
	return breakerError(d, b, now)
}

// forgetLocked drops the breakers of ranges without recent requests, because those ranges may no longer exist.
func (s *breakers) forgetLocked(now time.Time) {
	for id, b := range s.byRange {
		if now.Sub(b.last) > failureGap {
			delete(s.byRange, id)
		}
	}
	s.some.Store(int32(len(s.byRange)))
}

// succeeded closes a range's breaker.
func (s *breakers) succeeded(id kvpb.RangeID) {
	if s.some.Load() == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byRange, id)
	s.some.Store(int32(len(s.byRange)))
}

// openCount returns the number of open breakers.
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

// breakerError returns an error that names the unavailable range, the duration of the outage and the range's nodes.
func breakerError(d *kvpb.RangeDescriptor, b *breaker, now time.Time) error {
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

// describeSpan describes a range's content, judging by its start key.
func describeSpan(d *kvpb.RangeDescriptor) string {
	switch {
	case string(d.Start) < string(keys.SystemMin):
		return " (the directory of ranges)"
	case string(d.Start) < string(keys.TableMin):
		return " (the system's own keys)"
	case keys.GroupOf(d.Start) != nil:
		return " (of colocated tables)"
	}
	if id, ok := keys.TableOf(d.Start); ok {
		return fmt.Sprintf(" (of the table with the oid %d)", id)
	}
	return ""
}
