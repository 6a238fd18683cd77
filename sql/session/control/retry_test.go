package control

import (
	"context"
	"errors"
	"testing"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/session/attempt"
	"github.com/cairndb/cairn/sql/session/client"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func TestFailureOf(t *testing.T) {
	row := keys.Index(20000, 1)
	deadlock := func(yields bool) error {
		return &kvpb.TransactionAbortedError{Reason: kvpb.AbortDeadlock, Cycle: []kvpb.WaitEdge{
			{Wait: kvpb.LockWait{Key: row, Yields: yields}}, {Wait: kvpb.LockWait{Key: row}},
		}}
	}
	for _, c := range []struct {
		err  error
		want attempt.Failure
	}{
		{context.Canceled, attempt.Permanent},
		{SerializationFailure.clientError(), attempt.Permanent},
		{errors.Join(&kvpb.AmbiguousResultError{}, &kvpb.TransactionAbortedError{}), attempt.Permanent},
		{attempt.ErrEarlyOutput, attempt.EarlyOutput},
		{&kvpb.TransactionRetryError{Reason: kvpb.RetryUpdated, Key: row}, attempt.RowConflict},
		{&kvpb.TransactionRetryError{Reason: kvpb.RetryUpdated}, attempt.OtherConflict},
		{&kvpb.TransactionRetryError{Reason: kvpb.RetryDeadline, Key: row}, attempt.OtherConflict},
		{&kvpb.UncertaintyError{}, attempt.NewerValue},
		{&kvpb.WriteTooOldError{}, attempt.NewerValue},
		{&kvpb.TransactionAbortedError{}, attempt.Aborted},
		{deadlock(false), attempt.Deadlock},
		{deadlock(true), attempt.QueueDeadlock},
	} {
		// An error that has left a routine has a SQLSTATE, and the original as its cause.
		converted := *client.Error(c.err)
		for _, err := range []error{c.err, converted.WithCause(c.err)} {
			if got := failureOf(err); got != c.want {
				t.Errorf("%#v is the failure %d, want %d", err, got, c.want)
			}
		}
	}
}
