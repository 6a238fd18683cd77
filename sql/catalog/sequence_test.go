package catalog

import (
	"context"
	"errors"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
)

// losingSender loses the responses to its first requests.
type losingSender struct{ lose, sent int }

func (s *losingSender) Send(context.Context, *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	s.sent++
	if s.sent <= s.lose {
		return nil, &kvpb.Error{Detail: &kvpb.AmbiguousResultError{Cause: "connection reset"}}
	}
	return &kvpb.BatchResponse{Responses: []kvpb.Response{{Int: int64(s.sent)}}}, nil
}

// TestLostCounterResponse checks that nextval never reports an unknown outcome (40003), which is for commits.
func TestLostCounterResponse(t *testing.T) {
	request := kvpb.IncrementRequest(nil, 1)
	if response, err := advanceCounter(t.Context(), &losingSender{lose: 1}, request); err != nil || response.Int != 2 {
		t.Errorf("after one lost answer: got %v, %v", response, err)
	}
	_, err := advanceCounter(t.Context(), &losingSender{lose: counterAttempts}, request)
	if _, ok := errors.AsType[*kvpb.UnavailableError](err); !ok {
		t.Errorf("when all answers are lost: got %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := advanceCounter(ctx, &losingSender{lose: 1}, request); !errors.Is(err, context.Canceled) {
		t.Errorf("when the statement is canceled: got %v", err)
	}
}
