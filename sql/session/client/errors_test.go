package client

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/attempt"
)

func TestErrorCodes(t *testing.T) {
	for _, c := range []struct {
		err  error
		code string
	}{
		{pgerror.New(pgerror.Syntax, "syntax error"), "42601"},
		{&kvpb.TransactionAbortedError{Reason: kvpb.AbortDeadlock}, "40P01"},
		{&kvpb.TransactionAbortedError{}, "40001"},
		{&kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable}, "40001"},
		{&kvpb.WriteTooOldError{}, "40001"},
		{&kvpb.UncertaintyError{}, "40001"},
		{attempt.ErrEarlyOutput, "40001"},
		{&kvpb.AmbiguousResultError{}, "40003"},
		{&kvpb.LockNotAvailableError{}, "55P03"},
		{&kvpb.LockNotAvailableError{Timeout: time.Second}, "55P03"},
		{&kvpb.StoreFullError{}, "53100"},
		{&kvpb.BatchTimestampBeforeGCError{}, "72000"},
		{&kvpb.RequestError{Clock: true}, "58000"},
		{&kvpb.RequestError{Limit: true}, "54000"},
		{&kvpb.RequestError{}, "0A000"},
		{&kvpb.UnavailableError{}, "57P03"},
		{hlc.ErrUnconfirmed, "57P03"},
		{context.Canceled, "57014"},
		{context.DeadlineExceeded, "57014"},
		{errors.New("unknown"), "XX000"},
	} {
		e := Error(fmt.Errorf("wrapped: %w", c.err))
		if e.Code != c.code {
			t.Errorf("%#v has the code %s, want %s", c.err, e.Code, c.code)
		}
		if mayRetry := c.code == "40001" || c.code == "40P01"; (e.Hint == RetryHint) != mayRetry {
			t.Errorf("%#v has the hint %q", c.err, e.Hint)
		}
	}
}

func TestCauseOfCancellation(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(ErrStatementTimeout)
	if e := Cause(ctx, ctx.Err()); e != ErrStatementTimeout {
		t.Errorf("got %v, want the timeout", e)
	}
	if own := pgerror.New(pgerror.Syntax, "syntax error"); Cause(ctx, own) != own {
		t.Error("the timeout hides the statement's own error")
	}
	if e := Cause(ctx, &kvpb.AmbiguousResultError{}); e.Code != pgerror.StatementCompletionUnknown {
		t.Errorf("got %v, although the transaction may have committed", e)
	}
}
