package cairntest

import (
	"fmt"
	"sync"

	"github.com/cairndb/cairn/sql/session/control"
)

// Fault is a way in which a commit can fail.
type Fault int

// These are the faults. A client cannot tell the last two apart, so code that handles one must handle both.
const (
	// SerializationFailure rolls the transaction back and returns SQLSTATE 40001. The client should run it again.
	SerializationFailure Fault = iota + 1
	// UnknownCommitted commits the transaction and returns SQLSTATE 40003, which means that the outcome is unknown.
	UnknownCommitted
	// UnknownRolledBack rolls the transaction back and returns SQLSTATE 40003.
	UnknownRolledBack
)

var serverFaults = map[Fault]control.CommitFault{
	SerializationFailure: control.SerializationFailure,
	UnknownCommitted:     control.UnknownCommitted,
	UnknownRolledBack:    control.UnknownRolledBack,
}

// FailNextCommit makes the next commit of a client fail, on whichever node it happens. That may be a COMMIT, or the end
// of a statement outside a transaction block. The client always receives the error, even where the server would retry a
// real conflict by itself. Transactions that have written nothing, PREPARE TRANSACTION, COMMIT PREPARED and the
// server's background work are not affected.
//
// Each call fails one more commit, in the order of the calls. A fault that is still waiting when the cluster is closed
// is an error, because the test has not tested what it was meant to. FailNextCommit panics if f is none of the faults.
func (c *Cluster) FailNextCommit(f Fault) {
	fault, ok := serverFaults[f]
	if !ok {
		panic(fmt.Sprintf("cairntest: %d is not a fault", f))
	}
	c.faults.mu.Lock()
	defer c.faults.mu.Unlock()
	c.faults.waiting = append(c.faults.waiting, fault)
}

// commitFaults is the queue of the faults that wait for a commit.
type commitFaults struct {
	mu      sync.Mutex
	waiting []control.CommitFault // guarded by mu
}

// take implements sql.Config.TakeCommitFault.
func (q *commitFaults) take(f control.CommitFault) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 || q.waiting[0] != f {
		return false
	}
	q.waiting = q.waiting[1:]
	return true
}

func (q *commitFaults) checkTaken() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		return nil
	}
	return fmt.Errorf("cairntest: no commit with writes followed %d of the calls of FailNextCommit", len(q.waiting))
}
