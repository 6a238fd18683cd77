package concurrency

import (
	"bytes"
	"slices"
	"sort"

	"github.com/tidwall/btree"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Latch is a span that a request reads or writes at a timestamp. Reads never conflict with reads, and writes always
// conflict with writes. A read conflicts with a write at or below the read's timestamp, because a later write cannot
// change the read's result. A zero Timestamp conflicts at all timestamps.
type Latch struct {
	Span      kvpb.Span
	Write     bool
	Timestamp hlc.Timestamp
	// Modifies marks the write latch of a transaction that changes one key. See Request.SkipsWriters.
	Modifies bool
}

// heldLatch is a Latch that is registered in a latches set. It is stored in its guard's slice.
type heldLatch struct {
	Latch
	guard    *Guard
	listed   bool // in latches.list rather than latches.points
	position int  // index in latches.list if listed, otherwise in the guard's slice
}

func (a *heldLatch) conflictsWith(b *heldLatch) bool {
	if a.guard == b.guard {
		return false
	}
	if a.Write && b.Write {
		return true
	}
	if !a.Write && !b.Write {
		return false
	}
	read, write := a, b
	if a.Write {
		read, write = b, a
	}
	return read.Timestamp.IsEmpty() || write.Timestamp.IsEmpty() || write.Timestamp.LessEq(read.Timestamp)
}

// overlaps reports whether two spans share a key.
func overlaps(a, b kvpb.Span) bool {
	if len(a.EndKey) == 0 {
		return contains(b, a.Key)
	}
	if len(b.EndKey) == 0 {
		return contains(a, b.Key)
	}
	return bytes.Compare(a.Key, b.EndKey) < 0 && bytes.Compare(b.Key, a.EndKey) < 0
}

func contains(s kvpb.Span, key []byte) bool {
	if len(s.EndKey) == 0 {
		return bytes.Equal(s.Key, key)
	}
	return bytes.Compare(s.Key, key) <= 0 && bytes.Compare(key, s.EndKey) < 0
}

// latches is the set of latches that are held or awaited on a range. A latch is inserted when its request arrives, even
// if the request must wait, so latches are granted in order of arrival. The set is guarded by Manager.latchMu.
type latches struct {
	list []*heldLatch           // all span latches and the first few point latches; unordered
	few  [fewLatches]*heldLatch // initial storage of list
	// points holds the remaining point latches, ordered by key and arrival. It is allocated on first use.
	points *btree.BTreeG[*heldLatch]
	hint   btree.PathHint // speeds up points, because a request's keys are adjacent and sorted
	// runs holds the guards whose latches begin with many ascending keys, as those of bulk writes do. Such a run
	// (Guard.run) is searched where it is, instead of being inserted into points.
	runs []*Guard
}

// minRun is the number of ascending point latches from which they are kept as a run.
const minRun = 64

// leadingRun returns the point latches with ascending keys at the start of all, or nil if there are too few.
func leadingRun(all []heldLatch) []heldLatch {
	if len(all) < minRun {
		return nil
	}
	n := 0
	isInOrder := func(i int) bool { return i == 0 || bytes.Compare(all[i-1].Span.Key, all[i].Span.Key) <= 0 }
	for n < len(all) && len(all[n].Span.EndKey) == 0 && isInOrder(n) {
		n++
	}
	if n < minRun {
		return nil
	}
	return all[:n]
}

// fewLatches is the number of latches up to which a linear search is faster than a tree.
const fewLatches = 4

func (l *latches) makePoints() {
	l.points = btree.NewBTreeGOptions(func(a, b *heldLatch) bool {
		if c := bytes.Compare(a.Span.Key, b.Span.Key); c != 0 {
			return c < 0
		}
		if a.guard.arrival != b.guard.arrival {
			return a.guard.arrival < b.guard.arrival
		}
		return a.position < b.position
	}, btree.Options{NoLocks: true})
	// An empty tree frees its root node. A sentinel after all keys avoids reallocating it.
	l.points.Set(&heldLatch{Latch: Latch{Span: kvpb.Span{Key: []byte{0xff, 0xff, 0xff}}}, guard: &Guard{}})
}

// insert registers a guard's latches. It appends to waits every earlier guard with a conflicting latch, which the guard
// must wait for.
func (l *latches) insert(g *Guard, waits []*Guard) []*Guard {
	for i := range g.latches {
		h := &g.latches[i]
		waits = l.conflicts(h, waits)
	}
	g.run = leadingRun(g.latches)
	if g.run != nil {
		l.runs = append(l.runs, g)
	}
	for i := len(g.run); i < len(g.latches); i++ {
		h := &g.latches[i]
		h.listed = len(h.Span.EndKey) > 0 || len(l.list)+len(g.latches)-i <= fewLatches
		if h.listed {
			h.position, l.list = len(l.list), append(l.list, h)
			continue
		}
		if l.points == nil {
			l.makePoints()
		}
		h.position = i
		l.points.SetHint(h, &l.hint)
	}
	return waits
}

func (l *latches) conflicts(h *heldLatch, waits []*Guard) []*Guard {
	for _, other := range l.list {
		if h.conflictsWith(other) && overlaps(h.Span, other.Span) {
			waits = h.guard.meet(other, waits)
		}
	}
	for _, g := range l.runs {
		at := sort.Search(len(g.run), func(i int) bool { return bytes.Compare(g.run[i].Span.Key, h.Span.Key) >= 0 })
		for ; at < len(g.run) && contains(h.Span, g.run[at].Span.Key); at++ {
			if h.conflictsWith(&g.run[at]) {
				waits = h.guard.meet(&g.run[at], waits)
			}
		}
	}
	if l.points == nil || l.points.Len() == 1 {
		return waits
	}
	from := heldLatch{Latch: Latch{Span: kvpb.Span{Key: h.Span.Key}}, guard: &beforeAll}
	l.points.Ascend(&from, func(other *heldLatch) bool {
		if !contains(h.Span, other.Span.Key) {
			return false
		}
		if h.conflictsWith(other) {
			waits = h.guard.meet(other, waits)
		}
		return true
	})
	return waits
}

// beforeAll is a guard that sorts before all others by arrival.
var beforeAll Guard

// maxSkippedLatches is the size of a request above which SKIP LOCKED waits for it instead of copying its keys.
const maxSkippedLatches = 128

// meet handles a conflict with an earlier latch. It either notes the key as one to skip, or appends the latch's guard
// to waits.
func (g *Guard) meet(other *heldLatch, waits []*Guard) []*Guard {
	if g.request.SkipsWriters && other.Modifies && len(other.guard.latches) <= maxSkippedLatches {
		g.skipped = append(g.skipped, string(other.Span.Key))
		return waits
	}
	if n := len(waits); n > 0 && waits[n-1] == other.guard {
		return waits
	}
	return append(waits, other.guard)
}

func (l *latches) remove(g *Guard) {
	if g.run != nil {
		l.runs = slices.DeleteFunc(l.runs, func(other *Guard) bool { return other == g })
	}
	for i := len(g.run); i < len(g.latches); i++ {
		h := &g.latches[i]
		if !h.listed {
			l.points.DeleteHint(h, &l.hint)
			continue
		}
		last := len(l.list) - 1
		l.list[h.position] = l.list[last]
		l.list[h.position].position = h.position
		l.list[last] = nil
		l.list = l.list[:last]
	}
}
