package limit

import "github.com/cairndb/cairn/sql/pgerror"

// Go ends the whole process when a goroutine's stack reaches 1 GB, and no recover can prevent that. Every recursion
// whose depth a user controls therefore checks the stack that is really in use, as PostgreSQL's check_stack_depth does.
// Counters would not do, because recursions nest: each of thousands of calls can run a statement of thousands of
// levels.
//
// A function that only walks a tree need not check if the code that built the tree has, because its stack is then
// proportional to one that has passed the check.

// MaxStackBytes is the stack that a statement may use. Go doubles a stack when it grows, so this leaves room within
// 32 MiB for the frames between two checks.
const MaxStackBytes = 30 << 20

// stack identifies the calling goroutine, and returns the bytes of its stack that are in use. It is written in
// assembly, and reads the upper bound of the stack from the second word of the runtime's structure for the goroutine.
// The runtime keeps that position fixed, because runtime/cgo depends on it.
func stack() (goroutine uintptr, used int64)

// Goroutine returns a number that only the calling goroutine has until it ends. It is never 0.
func Goroutine() uintptr {
	goroutine, _ := stack()
	return goroutine
}

// StackUsed returns the bytes of the calling goroutine's stack that are in use.
func StackUsed() int64 {
	_, used := stack()
	return used
}

// CheckStack returns error 54001 if the calling goroutine uses more than MaxStackBytes. It takes a few nanoseconds.
func CheckStack() error {
	if StackUsed() > MaxStackBytes {
		return TooDeep()
	}
	return nil
}

// TooDeep returns error 54001.
func TooDeep() *pgerror.Error {
	return pgerror.New(pgerror.StatementTooComplex, "stack depth limit exceeded")
}

// A Depth is a point in a recursion that may continue in other goroutines, each of which waits for the next. The zero
// value is the point before the recursion.
type Depth struct {
	// Bytes is the stack that all those goroutines use, and own is the part of the last one.
	Bytes, own int64
	goroutine  uintptr
}

// Here returns the depth of its caller, which the code at depth d must have called directly or indirectly.
func (d Depth) Here() Depth {
	goroutine, used := stack()
	if goroutine == d.goroutine {
		d.Bytes -= d.own
	}
	return Depth{Bytes: d.Bytes + used, own: used, goroutine: goroutine}
}
