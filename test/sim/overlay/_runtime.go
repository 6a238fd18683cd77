// This file is added to Go's runtime by the overlay. The underscore in its name hides it from ordinary builds.

package runtime

import (
	"internal/abi"
	"unsafe"
)

// turn lets one goroutine of a synctest bubble run at a time. Only the holder is known to Go's scheduler, and it keeps
// its turn through preemption, system calls and garbage collection, so their timing has no effect. There is one P, so
// no lock is needed.
var turn struct {
	holder  guintptr
	waiting gQueue
}

// sequence is the state of sequenceRand. It begins with the number of the bubble within the process. It needs no other
// seed, because the simulation's seed soon leads each run to use the numbers for different decisions.
var sequence uint64

// sequenceRand is the SplitMix64 generator.
//
//go:nosplit
func sequenceRand() uint64 {
	sequence += 0x9e3779b97f4a7c15
	x := (sequence ^ sequence>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// repeatable reports whether the caller runs in a bubble or in the main goroutine, which initializes the packages.
//
//go:nosplit
func repeatable() bool {
	gp := getg()
	return gp.bubble != nil || gp.goid == 1
}

func beginTurns(bubble *synctestBubble) {
	if gomaxprocs != 1 || turn.holder != 0 || !turn.waiting.empty() {
		throw("a repeatable run needs GOMAXPROCS=1 and one bubble at a time")
	}
	sequence = bubble.id
	turn.holder.set(bubble.root)
}

// awaitTurn queues a runnable goroutine and returns true, unless it may run at any time.
func awaitTurn(gp *g, mayOvertake bool) bool {
	if gp.bubble == nil || gp == turn.holder.ptr() {
		return false
	}
	if mayOvertake && sequenceRand()&1 == 0 {
		turn.waiting.push(gp)
	} else {
		turn.waiting.pushBack(gp)
	}
	return true
}

// grantTurn hands the next goroutine to the scheduler if the turn is free.
func grantTurn(pp *p) {
	if turn.holder == 0 && !turn.waiting.empty() {
		turn.holder.set(turn.waiting.pop())
		runqput(pp, turn.holder.ptr(), false)
	}
}

// takeTurn covers the goroutines that run without being queued: coroutines, and those that did not park after all.
func takeTurn(gp *g) {
	if gp.bubble != nil {
		turn.holder.set(gp)
	}
}

// endTurn frees the turn. A goroutine that is helping the garbage collector has left its bubble, and keeps it.
func endTurn(gp *g) {
	if gp.bubble != nil && gp == turn.holder.ptr() {
		turn.holder = 0
	}
}

// endTurnIfBlocked frees the turn if a goroutine parks to wait for the program, and not for the runtime.
func endTurnIfBlocked(gp *g) {
	if w := gp.waitreason; w.isIdleInSynctest() || w.isSyncWait() || w.isChanWait() {
		endTurn(gp)
	}
}

// stableHash hashes a map key without using heap addresses, which depend on the timing of the garbage collector.
// Without it, a context would cancel its children in a different order in each run.
//
//go:linkname stableHash internal/runtime/maps.stableHash
func stableHash(t *_type, p unsafe.Pointer, h uintptr) uintptr {
	if !t.Pointers() || t.Equal == nil {
		return typehash(t, p, h)
	}
	switch t.Kind() {
	case abi.Pointer, abi.UnsafePointer, abi.Chan:
		return int64Hash(identity(*(*unsafe.Pointer)(p)), h)
	case abi.Interface:
		value := (*eface)(p)
		dynamic := value._type
		if dynamic == nil {
			return h
		}
		if len(t.InterfaceType().Methods) > 0 {
			dynamic = (*iface)(p).tab.Type
		}
		if dynamic.IsDirectIface() {
			return stableHash(dynamic, unsafe.Pointer(&value.data), h)
		}
		return stableHash(dynamic, value.data, h)
	case abi.Struct:
		for _, field := range t.StructType().Fields {
			if !field.Name.IsBlank() {
				h = stableHash(field.Typ, add(p, field.Offset), h)
			}
		}
		return h
	case abi.Array:
		array := t.ArrayType()
		for i := range array.Len {
			h = stableHash(array.Elem, add(p, i*array.Elem.Size_), h)
		}
		return h
	}
	return typehash(t, p, h)
}

// kindSpecialIdentity marks a specialBubble record that holds the result of identity. It is freed with its object.
const kindSpecialIdentity = 100

// identity returns a random number that a pointer receives when it is first hashed.
func identity(p unsafe.Pointer) uint64 {
	span := spanOfHeap(uintptr(p))
	if span == nil {
		return uint64(uintptr(p))
	}
	mp := acquirem()
	span.ensureSwept()
	link, exists := span.specialFindSplicePoint(uintptr(p)-span.base(), kindSpecialIdentity)
	record := (*specialBubble)(unsafe.Pointer(*link))
	if !exists {
		lock(&mheap_.speciallock)
		record = (*specialBubble)(mheap_.specialBubbleAlloc.alloc())
		unlock(&mheap_.speciallock)
		record.special.kind, record.bubbleid = kindSpecialIdentity, rand()
		addspecial(p, &record.special, false)
	}
	id := record.bubbleid
	releasem(mp)
	return id
}
