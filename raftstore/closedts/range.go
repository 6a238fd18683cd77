package closedts

import "github.com/cairndb/cairn/kv/hlc"

// Range tracks the closed timestamp of one range on its leaseholder. The zero value has closed nothing.
//
// The writes in flight are tracked in two groups, each of which records only a count and its lowest timestamp. When the
// older group is empty, the younger one takes its place. This needs no allocation, and a write holds back the closed
// timestamp only slightly longer than it runs.
type Range struct {
	closed hlc.Timestamp
	groups [2]group
	older  Write // the group with the lower timestamp
}

type group struct {
	lowest hlc.Timestamp
	count  int32
}

// Write identifies the group of a write in flight, for End.
type Write int8

// Begin registers a write that wants the timestamp ts, and returns the lowest timestamp that it may use.
func (r *Range) Begin(ts hlc.Timestamp) (hlc.Timestamp, Write) {
	if ts.LessEq(r.closed) {
		ts = r.closed.Next()
	}
	at := r.older
	if g := &r.groups[at]; g.count > 0 && g.lowest.Less(ts) {
		at = 1 - at
	}
	g := &r.groups[at]
	if g.count == 0 || ts.Less(g.lowest) {
		g.lowest = ts
	}
	g.count++
	return ts, at
}

// End records that a write has been proposed or abandoned.
func (r *Range) End(w Write) {
	r.groups[w].count--
	if w == r.older && r.groups[w].count == 0 {
		r.older = 1 - w
	}
}

// Busy reports whether any write is in flight.
func (r *Range) Busy() bool { return r.groups[r.older].count > 0 }

// Close advances the closed timestamp towards upTo as far as the writes in flight allow, and returns it.
func (r *Range) Close(upTo hlc.Timestamp) hlc.Timestamp {
	if g := &r.groups[r.older]; g.count > 0 && g.lowest.LessEq(upTo) {
		upTo = g.lowest.Prev()
	}
	r.closed = r.closed.Max(upTo)
	return r.closed
}
