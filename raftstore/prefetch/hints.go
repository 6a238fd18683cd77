package prefetch

import (
	"sync/atomic"
	"unsafe"
)

// Hints remember where the objects were that belong to a number, so that the next time all can be
// asked for at once, and not each when the one that points to it has arrived. They keep nothing
// alive; one that is outdated, or another number's, only does no good. They are safe for concurrent
// use.
type Hints [1 << 14]Hint

// Hint has the addresses of some objects.
type Hint [4]atomic.Uint64

// sizeShift is where an object's size stands, above its address.
const sizeShift = 48

// Follow asks for the objects of a number, and returns their hint.
func (t *Hints) Follow(number uint64) *Hint {
	h := &t[number%uint64(len(t))]
	for i := range h {
		if object := h[i].Load(); object != 0 {
			ask(uintptr(object&(1<<sizeShift-1)), uintptr(object>>sizeShift))
		}
	}
	return h
}

// Note makes so many bytes from p on one of a hint's objects.
func Note[T any](h *Hint, place int, p *T, size uintptr) {
	if object := uint64(uintptr(unsafe.Pointer(p))) | uint64(size)<<sizeShift; h[place].Load() != object {
		h[place].Store(object)
	}
}
