package pgerror

import "runtime/debug"

// Guard calls work and returns its error. If work panics, Guard returns error XX000 with the stack in its detail. SQL
// work that does not run on a session's goroutine must begin here, so that a panic fails one statement or job instead
// of ending the node. That includes the work that another node asks for.
func Guard(work func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = Newf(Internal, "internal error: %v", p).WithDetail("%s", debug.Stack())
		}
	}()
	return work()
}
