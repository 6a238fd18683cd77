// Package prefetch asks the processor for memory that is about to be used.
//
// Among thousands of ranges the state of the one that a request is for lies in none of the
// processor's caches, and each line of it that is read after another costs as much as a hundred
// instructions or more. Lines that are asked for together arrive together.
//
// Asking is no access: it can't fault or race, and where the architecture is neither amd64 nor
// arm64 it does nothing.
package prefetch

import "unsafe"

// lineBytes is the size of a line of the caches, or a part of it.
const lineBytes = 64

// Object asks for all of *p.
func Object[T any](p *T) { Front(p, unsafe.Sizeof(*p)) }

// Front asks for the first bytes of *p.
func Front[T any](p *T, size uintptr) { ask(uintptr(unsafe.Pointer(p)), size) }

func ask(address, size uintptr) { lines(address&^(lineBytes-1), address+size) }
