package concurrency

// This file asserts the rules of the package comment. It is used only if assertions are enabled.

import (
	"bytes"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
)

// maxComparedLatches is the number of a request's latches that are compared with those of other requests.
const maxComparedLatches = 16

// grant is a request that has been granted its latches.
type grant struct {
	guard        *Guard
	skipsWriters bool // a copy, because Sequence replaces the guard's request without the mutex
}

// grants lists the requests that hold their latches.
type grants struct {
	mu  sync.Mutex
	all []grant // guarded by mu
}

func (s *grants) remove(g *Guard) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = slices.DeleteFunc(s.all, func(other grant) bool { return other.guard == g })
}

// add checks that no request holds a latch that conflicts with one that g has just been granted. It compares all
// pairs, so that it does not depend on the search structures of the latches.
func (s *grants) add(g *Guard) {
	s.mu.Lock()
	defer s.mu.Unlock()
	compared := func(g *Guard) []heldLatch { return g.latches[:min(len(g.latches), maxComparedLatches)] }
	for _, other := range s.all {
		for i := range compared(g) {
			for j := range compared(other.guard) {
				a, b := &g.latches[i], &other.guard.latches[j]
				skipped := (g.request.SkipsWriters && b.Modifies) || (other.skipsWriters && a.Modifies)
				if !skipped && a.conflictsWith(b) && overlaps(a.Span, b.Span) {
					invariants.Violated("two requests hold conflicting latches on %x and %x", a.Span.Key, b.Span.Key)
				}
			}
		}
	}
	s.all = append(s.all, grant{g, g.request.SkipsWriters})
}

// Latches reports whether the request holds a latch on all of span, which must be a write latch if write is true. g may
// be nil. It is meant for assertions, and only the request's own goroutine may call it.
func (g *Guard) Latches(span kvpb.Span, write bool) bool {
	return g != nil && g.latched && slices.ContainsFunc(g.request.Latches, func(l Latch) bool {
		isStrongEnough := l.Write || !write
		return isStrongEnough && contains(l.Span, span.Key) && bytes.Compare(span.EndKey, l.Span.EndKey) <= 0
	})
}

// assertOrder checks that each transaction holds the lock at most once, and that its queue is in order of arrival.
func (l *lock) assertOrder() {
	for i := range l.holders {
		if h := &l.holders[i]; l.holder(h.txn.ID) != h {
			invariants.Violated("transaction %s holds the lock on %x twice", h.txn.ID.Short(), l.key)
		}
	}
	for i, w := range l.queue {
		if i > 0 && w.guard.arrival <= l.queue[i-1].guard.arrival {
			invariants.Violated("the queue of the lock on %x is not in order of arrival", l.key)
		}
		if !slices.Contains(w.guard.queued, l) || (w.waiting && w.guard.blocked != l) {
			invariants.Violated("a request is in the queue of the lock on %x, but does not know it", l.key)
		}
	}
}
