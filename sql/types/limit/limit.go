// Package limit lets any package stop a computation whose statement has been canceled, has run out of memory or has
// recursed too deeply.
package limit

// A Limiter bounds one call of a function. *types.Context implements it.
type Limiter interface {
	// Interrupted returns an error once the statement has been canceled. It is cheap enough for each step of a loop.
	Interrupted() error
	// Reserve announces that the call is about to use n bytes in total. It fails if they are not available.
	Reserve(n int64) error
}

// None is the Limiter of a computation that does not belong to a statement.
var None Limiter = none{}

type none struct{}

func (none) Interrupted() error  { return nil }
func (none) Reserve(int64) error { return nil }
