package txn

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Applications avoid deadlocks by locking rows in a fixed order, so a batch never waits for one key while it holds a
// later one. It first tries to lock its keys on all ranges at once, without waiting. After a conflict it releases them,
// and locks one half after the other in the same way. Only a part that lies within one range waits. A batch without
// conflicts thus takes one round trip, and each conflict adds a number that is logarithmic in the size of the batch.

// sendInOrder sends a batch. If that consists of Gets that wait for locks, it acquires them in their order.
func (t *Txn) sendInOrder(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if !waitsForSeveralKeys(b) {
		return t.db.config.Sender.Send(ctx, b)
	}
	response, err := t.sendAtOnce(ctx, b)
	refused, ok := err.(*kv.OutOfOrderError)
	switch {
	case !ok:
		return response, err
	case errors.As(refused.Conflict, new(*kvpb.LockNotAvailableError)):
		return t.sendHalves(ctx, b)
	}
	// The caller tries again at a later timestamp. The batch keeps its mark, so it can still release these locks.
	return nil, refused.Conflict
}

// sendAtOnce sends a batch to all its ranges, under a mark of its own.
func (t *Txn) sendAtOnce(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if !b.InOrder {
		t.mu.Lock()
		b.InOrder, b.LockMark = true, t.lockLog.exclusiveMark()
		t.mu.Unlock()
	}
	response, err := t.db.config.Sender.Send(ctx, b)
	if err == nil {
		t.releaseEarly(ctx, b, lockedEarly(b.Requests, response.Responses))
	}
	return response, err
}

// releaseEarly releases the locks that sendAtOnce has taken on some keys. The release may be delayed, so the batch gets
// a new mark if it is sent again.
func (t *Txn) releaseEarly(ctx context.Context, b *kvpb.BatchRequest, keys [][]byte) {
	b.InOrder = false
	t.releaseKeys(ctx, keys, kvpb.SequenceRange{Start: b.LockMark, End: b.LockMark})
}

func waitsForSeveralKeys(b *kvpb.BatchRequest) bool {
	if len(b.Requests) < 2 || b.Wait != kvpb.WaitBlock || b.Mode.IsProbe() || b.MaxKeys > 0 || b.TargetBytes > 0 {
		return false // The router sends a batch with one of these limits request by request.
	}
	for i := range b.Requests {
		if b.Requests[i].Kind != kvpb.Get || b.Requests[i].Lock == kvpb.LockNone {
			return false
		}
	}
	return true
}

// lockedEarly returns the keys that have been locked although kvpb.Header.GetBytes has postponed an earlier Get.
func lockedEarly(requests []kvpb.Request, responses []kvpb.Response) (early [][]byte) {
	answered := slices.IndexFunc(responses, isPostponed)
	if answered < 0 {
		return nil
	}
	needed := make(map[string]bool, answered) // A batch can have a key twice.
	for i := range requests {
		switch key := requests[i].Key; {
		case i < answered:
			needed[string(key)] = true
		case !isPostponed(responses[i]) && !needed[string(key)]:
			early = append(early, key)
		}
	}
	return early
}

func isPostponed(r kvpb.Response) bool { return r.Resume != nil }

// appendPostponed appends the responses for Gets that the caller must send again.
func appendPostponed(responses []kvpb.Response, gets []kvpb.Request) []kvpb.Response {
	for i := range gets {
		responses = append(responses, kvpb.Response{Resume: &kvpb.Span{Key: gets[i].Key}})
	}
	return responses
}

// sendHalves undoes a failed sendAtOnce, and sends the halves of the batch one after the other, at one timestamp.
func (t *Txn) sendHalves(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	all := make([][]byte, len(b.Requests))
	for i := range b.Requests {
		all[i] = b.Requests[i].Key
	}
	t.releaseEarly(ctx, b, all)
	total := &kvpb.BatchResponse{Txn: b.Txn}
	bytesLeft := b.GetBytes
	for requests := range slices.Chunk(b.Requests, (len(b.Requests)+1)/2) {
		if b.GetBytes > 0 && (bytesLeft <= 0 || slices.ContainsFunc(total.Responses, isPostponed)) {
			total.Responses = appendPostponed(total.Responses, requests)
			break
		}
		half := *b
		half.Txn, half.Requests, half.GetBytes = total.Txn, requests, max(bytesLeft, 0)
		half.CanForwardReadTimestamp = false
		response, err := t.sendAtOnce(ctx, &half)
		if _, refused := err.(*kv.OutOfOrderError); refused {
			response, err = t.sendHalves(ctx, &half)
		}
		if e, ok := err.(*kvpb.Error); ok && e.Index >= 0 {
			err = withIndex(err, len(total.Responses)+int(e.Index))
		}
		if err != nil {
			return nil, err
		}
		for i := range response.Responses {
			bytesLeft -= int64(len(response.Responses[i].Value))
		}
		total.Txn, total.Responses = cmp.Or(response.Txn, total.Txn), append(total.Responses, response.Responses...)
		total.Now, total.Guarantees = total.Now.Max(response.Now), append(total.Guarantees, response.Guarantees...)
	}
	return total, nil
}
