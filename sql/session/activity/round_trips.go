package activity

import (
	"sync/atomic"

	"github.com/cairndb/cairn/kv/kvpb"
)

// savings counts the round trips between nodes that a transaction saves by running on the target instead of on its
// gateway. The count is the same on either node. target is 0 while nothing is counted.
type savings struct {
	gateway, target atomic.Int32
	saved           atomic.Int64
}

// CountSavings begins a count for Savings.
func (a *Activity) CountSavings(gateway, target kvpb.NodeID) {
	a.savings.saved.Store(0)
	a.savings.gateway.Store(int32(gateway))
	a.savings.target.Store(int32(target))
}

// Savings ends the count. It returns the number of round trips between nodes that the session's batches and clock
// barriers have needed less on the target than on the gateway. That can be negative.
func (a *Activity) Savings() int64 {
	a.savings.target.Store(0)
	return a.savings.saved.Load()
}

// NoteBatch implements kvpb.Observer.
func (a *Activity) NoteBatch(node kvpb.NodeID) {
	switch target := a.savings.target.Load(); {
	case target == 0:
	case int32(node) == target:
		a.savings.saved.Add(1)
	case int32(node) == a.savings.gateway.Load():
		a.savings.saved.Add(-1)
	}
}

// NoteBarrier implements kvpb.Observer. It assumes that the target would not have to ask other nodes.
func (a *Activity) NoteBarrier() { a.NoteBatch(kvpb.NodeID(a.savings.target.Load())) }

// NoteWait implements kvpb.Observer.
func (a *Activity) NoteWait(c kvpb.Contention) { a.Waits.Add(c) }
