// Package check finds anomalies in histories, which record the operations of clients and their results. Each checker is
// a pure function that returns nil or an *Anomaly with an explanation.
//
//	Lists      list-append: dependency cycles (Adya's G0, G1a, G1b, G1c, G-single, G2), lost and undone writes
//	Registers  reads, writes and compare-and-sets of single keys are linearizable
//	Bank       transfers preserve the total
//	Set        no committed insertion is lost, and no aborted one appears
//	Monotonic  later commits of a counter over many keys have greater values
//	Sequential a client's writes become visible in order
//	Past       a historical read returns the last value committed before its timestamp
//	LongFork   no two readers see two writes in opposite orders
//
// Notifications checks that listeners receive exactly the committed notifications, in order.
//
// An operation with an unknown outcome may or may not have taken effect. It counts as committed if another operation
// has seen its effect.
package check

import (
	"fmt"
	"strings"
	"time"
)

// Outcome is the result of a transaction, as far as its client knows.
type Outcome int

// These are the possible outcomes.
const (
	Committed Outcome = iota
	Aborted
	Unknown
)

func (o Outcome) String() string { return [...]string{"committed", "aborted", "unknown"}[o] }

// Anomaly is a violation of a consistency guarantee.
type Anomaly struct {
	Name string
	// Explanation has one line for each piece of evidence.
	Explanation []string
}

func (a *Anomaly) Error() string {
	if len(a.Explanation) == 0 {
		return a.Name
	}
	return a.Name + ":\n  " + strings.Join(a.Explanation, "\n  ")
}

func found(name, format string, args ...any) *Anomaly {
	return &Anomaly{Name: name, Explanation: []string{fmt.Sprintf(format, args...)}}
}

// Interval holds the times of an operation's request and response. End is zero if there was no response.
type Interval struct{ Begin, End time.Duration }

// Level is an isolation level.
type Level int

// These are the levels from strongest to weakest.
const (
	Serializable Level = iota
	Snapshot
	ReadCommitted
)

func (l Level) String() string {
	return [...]string{"serializable", "repeatable read", "read committed"}[l]
}
