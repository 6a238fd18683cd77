// Package budget has the interfaces through which every layer charges the memory and the processor time of a statement
// or a job. Package sql/types/limit implements the first, and explains which type to use when.
package budget

// Pool is a limited amount of memory. It is safe for concurrent use.
type Pool interface {
	// Grow takes n bytes, or takes nothing and fails with 53200.
	Grow(n int64) error
	// Shrink gives n bytes back.
	Shrink(n int64)
}
