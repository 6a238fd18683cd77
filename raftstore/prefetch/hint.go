package prefetch

import (
	"sync/atomic"
	"unsafe"
)

// Hint remembers where an object was, so that it can be asked for before the one that points to it
// has arrived. It keeps nothing alive; one that is outdated only does no good. It is safe for
// concurrent use.
type Hint struct{ object atomic.Uint64 }

// sizeShift is where an object's size stands, above its address.
const sizeShift = 48

// Note has a hint tell of so many bytes from p on.
func Note[T any](h *Hint, p *T, size uintptr) {
	if object := uint64(uintptr(unsafe.Pointer(p))) | uint64(size)<<sizeShift; h.object.Load() != object {
		h.object.Store(object)
	}
}

// Follow asks for what the hint tells of.
func (h *Hint) Follow() {
	if object := h.object.Load(); object != 0 {
		ask(uintptr(object&(1<<sizeShift-1)), uintptr(object>>sizeShift))
	}
}
