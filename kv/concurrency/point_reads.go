package concurrency

import (
	"hash/crc32"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
)

// pointReads holds the latches of non-locking reads of one key while no write of that key is in progress. Those reads
// pass no mutex that the whole range shares. It is safe for concurrent use.
//
// Each write latch is announced here in addition to being in the latch set. A read and a write of the same key meet
// under the mutex of the key's stripe. If the read comes first, the write finds it and waits. Otherwise the read finds
// the announcement and enters the latch set behind the write. The invariant is thus that no read is added while a write
// latch on its key is announced. Reads in here wait for nothing, so they can neither deadlock nor starve a write.
type pointReads struct{ stripes multicore.Striped[readStripe] }

// keyClasses is the number of groups into which a stripe's keys are hashed. A write affects all keys of its class.
const keyClasses = 64

type readStripe struct {
	mu      sync.Mutex // guards the fields below, and Guard.done of the readers
	readers []*Guard
	// spans counts the announced latches on spans, and points those on single keys.
	spans  int32
	points [keyClasses]int32
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// place returns the stripe of a key, and the counter of its class.
func (p *pointReads) place(key []byte) (*readStripe, *int32) {
	hash := crc32.Checksum(key, castagnoli)
	stripe := p.stripes.At(hash)
	return stripe, &stripe.points[hash>>16%keyClasses]
}

// isPointRead reports whether a request only reads one key without locking it.
func (r *Request) isPointRead() bool {
	if len(r.Latches) != 1 || r.Latches[0].Write || len(r.Latches[0].Span.EndKey) > 0 {
		return false
	}
	return !slices.ContainsFunc(r.Locks, func(a LockAccess) bool { return a.Strength != kvpb.LockNone || a.Resolves })
}

// tryAdd grants a point read its latch, unless a write of its key may be in progress.
func (p *pointReads) tryAdd(g *Guard) bool {
	stripe, writes := p.place(g.latches[0].Span.Key)
	stripe.mu.Lock()
	defer stripe.mu.Unlock()
	if stripe.spans+*writes > 0 && !faultinject.Broken(faultinject.PointReadsWaitForWrites) {
		return false
	}
	stripe.readers, g.stripe = append(stripe.readers, g), stripe
	return true
}

// remove releases the latch that tryAdd has granted.
func (p *pointReads) remove(g *Guard) {
	stripe := g.stripe
	stripe.mu.Lock()
	defer stripe.mu.Unlock()
	at := slices.Index(stripe.readers, g)
	stripe.readers, g.stripe = slices.Delete(stripe.readers, at, at+1), nil
	g.signalUnlatched()
}

// announce announces a request's write latches. It appends to ends a channel for each read that it must wait for.
func (p *pointReads) announce(g *Guard, ends []chan struct{}) []chan struct{} {
	p.eachCounter(g, func(h *heldLatch, stripe *readStripe, writes *int32) {
		*writes++
		for _, reader := range stripe.readers {
			if read := &reader.latches[0]; overlaps(h.Span, read.Span) && h.conflictsWith(read) {
				ends = append(ends, reader.unlatched())
			}
		}
	})
	return ends
}

// withdraw undoes announce.
func (p *pointReads) withdraw(g *Guard) {
	p.eachCounter(g, func(_ *heldLatch, _ *readStripe, writes *int32) { *writes-- })
}

// eachCounter visits the counters that a request's write latches belong to, under the mutexes of their stripes.
func (p *pointReads) eachCounter(g *Guard, visit func(h *heldLatch, stripe *readStripe, writes *int32)) {
	locked := func(h *heldLatch, stripe *readStripe, writes *int32) {
		stripe.mu.Lock()
		defer stripe.mu.Unlock()
		visit(h, stripe, writes)
	}
	for i := range g.latches {
		switch h := &g.latches[i]; {
		case !h.Write:
		case len(h.Span.EndKey) == 0:
			stripe, writes := p.place(h.Span.Key)
			locked(h, stripe, writes)
		default:
			for stripe := range p.stripes.All() {
				locked(h, stripe, &stripe.spans)
			}
		}
	}
}
