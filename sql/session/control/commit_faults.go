package control

import (
	"context"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/client"
)

// CommitFault is a failure that a test forces on a commit, in order to exercise the error handling of an application.
type CommitFault uint8

// These are the commit faults.
const (
	SerializationFailure CommitFault = iota // the transaction is rolled back, and the client receives 40001
	UnknownRolledBack                       // the transaction is rolled back, and the client receives 40003
	UnknownCommitted                        // the transaction commits, and the client receives 40003
)

// clientError returns the error that the client receives. It is not one of package txn, so the session does not retry.
func (f CommitFault) clientError() error {
	e := client.CompletionUnknown()
	if f == SerializationFailure {
		e = pgerror.New(pgerror.SerializationFailure, "could not serialize access due to concurrent update").
			WithHint(client.RetryHint)
	}
	return e.WithDetail("The failure was injected by a test.")
}

// commitWithFaults is Commit with TakeFault. It spares transactions that write nothing, because drivers and pools run
// those on their own.
func (ctl *Control) commitWithFaults(ctx context.Context) error {
	take, writes := ctl.TakeFault, false
	err := ctl.CommitBy(ctx, func(ctx context.Context) error {
		writes = ctl.Tx.KV != nil && ctl.Tx.KV.HasWrites()
		for _, f := range []CommitFault{SerializationFailure, UnknownRolledBack} {
			if writes && take(f) {
				return f.clientError()
			}
		}
		return ctl.commitAndListen(ctx)
	})
	if err == nil && writes && take(UnknownCommitted) {
		return UnknownCommitted.clientError()
	}
	return err
}
