package txn_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/onestore"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/txn"
)

// scatteredKeys answers a batch with kvpb.Header.InOrder as if its keys were in several ranges. It locks them, and then
// may report a conflict or postpone one Get.
type scatteredKeys struct {
	kv.Sender
	random *rand.Rand
}

func (s scatteredKeys) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if !b.InOrder || len(b.Requests) == 1 {
		return s.Sender.Send(ctx, b)
	}
	total, postponed := &kvpb.BatchResponse{}, 1+s.random.IntN(2*len(b.Requests))
	for i := range b.Requests {
		if i == postponed {
			total.Responses = append(total.Responses, kvpb.Response{Resume: &kvpb.Span{Key: b.Requests[i].Key}})
			continue
		}
		response, err := s.Sender.Send(ctx, &kvpb.BatchRequest{Header: b.Header, Requests: b.Requests[i : i+1]})
		if err != nil {
			return nil, err
		}
		total.Responses = append(total.Responses, response.Responses...)
	}
	if s.random.IntN(2) == 0 {
		return nil, &kv.OutOfOrderError{Conflict: &kvpb.LockNotAvailableError{}}
	}
	return total, nil
}

func TestABatchKeepsExactlyTheLocksThatItReports(t *testing.T) {
	const keysPerRound = 12
	ctx, store, random := t.Context(), onestore.Open(t), rand.New(rand.NewPCG(tier.Seed(t), 2))
	db := txn.NewDB(txn.Config{Sender: scatteredKeys{store.Router, random}, Clock: store.Clock, Node: 1})
	defer db.Close()
	for round := range byte(100) {
		lock := func(k int) kvpb.Request {
			key := append(keys.Table(20000), round, byte(k))
			return kvpb.Request{Kind: kvpb.Get, Lock: kvpb.LockUpdate, Key: key}
		}
		holder, other, held := db.Begin(txn.Options{}), db.Begin(txn.Options{}), map[string]bool{}
		for range 2 {
			b := &txn.Batch{GetBytes: 1 << 20}
			for range 8 {
				b.Requests = append(b.Requests, lock(random.IntN(keysPerRound)))
			}
			responses, err := holder.Send(ctx, b)
			must(t, err)
			for i := 0; i < len(responses) && responses[i].Resume == nil; i++ {
				held[string(b.Requests[i].Key)] = true
			}
		}
		for k := range keysPerRound {
			_, err := other.Send(ctx, &txn.Batch{Requests: []kvpb.Request{lock(k)}, Wait: kvpb.WaitError})
			if want := held[string(lock(k).Key)]; errors.As(err, new(*kvpb.LockNotAvailableError)) != want {
				t.Fatalf("round %d, key %d: locked is %t, but a second request returns %v", round, k, want, err)
			}
		}
		must(t, errors.Join(holder.Rollback(ctx), other.Rollback(ctx)))
	}
}
