package server

import (
	"context"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/raftstore"
)

// This file has the steps that all batches share. A batch without writes continues in evaluate_reads.go. One with
// writes continues in propose.go, which replicates the result of evaluate_writes.go.

// answer combines a batch response and the response of a single request in one allocation.
type answer struct {
	response kvpb.BatchResponse
	one      [1]kvpb.Response
}

func (x *execution) newResponse() *kvpb.BatchResponse {
	n := len(x.batch.Requests)
	if n == 1 {
		a := &answer{}
		a.response.Responses = a.one[:]
		return &a.response
	}
	return &kvpb.BatchResponse{Responses: make([]kvpb.Response, n)}
}

// attempt evaluates the batch under its latches and replicates its writes. After success the caller may release the
// latches. After an ambiguous result, a background goroutine has taken over the guard (see detach).
func (x *execution) attempt(ctx context.Context) (*kvpb.BatchResponse, error) {
	x.effects.reset()
	response := x.newResponse()
	x.answers = response.Responses
	var err error
	if x.info.writes {
		err = x.write(ctx)
	} else {
		err = x.readOnly()
	}
	if err != nil {
		return nil, err
	}
	x.complete(response)
	x.guarantee(response)
	return response, nil
}

// complete fills in the batch-level fields of the response.
func (x *execution) complete(response *kvpb.BatchResponse) {
	response.Txn = x.txn
	if x.txn == nil {
		response.Timestamp = x.writeAt
	} else if x.txn.WriteTimestamp != x.writeAt || x.txn.ReadTimestamp != x.readAt {
		t := x.ownTxn()
		t.ReadTimestamp, t.WriteTimestamp = x.readAt, x.writeAt
		response.Txn = t
	}
	response.Now, response.LockWaitTime = x.server.Clock.Now(), x.guard.Waited()
	response.Contention = x.contention
	if d := x.replica.raft.Descriptor(); x.batch.Generation != 0 && x.batch.Generation < d.Generation {
		response.Ranges = []kvpb.RangeInfo{{Descriptor: *d, Leaseholder: x.replica.raft.Self()}}
	}
}

// manyWrites is the size from which a batch of writes is taken for a bulk write, most of whose keys are new.
const manyWrites = 64

// open pins the engine view that the batch reads, and then checks that the replica may still serve the batch.
func (x *execution) open(from pebble.Reader, hasLocks bool) error {
	r := x.replica
	var known bool
	x.ignoresIntents = false
	if hasLocks && !(x.info.overlaps && x.info.txnWrites) { // An overlapping batch must also see its own new intents.
		x.lockedKeys, known = r.intents.narrow(x.lockedKeys[:0], x, r.lockCount, x.ignoresIntentsOf)
	}
	x.reader = mvcc.NewReader(from, hasLocks)
	if known {
		x.reader.OnlyLocksAt(x.lockedKeys)
	}
	if x.info.txnWrites && len(x.batch.Requests) >= manyWrites {
		x.reader.ExpectAbsentKeys()
	}
	if last := x.info.lastKey; last != nil && !x.info.overlaps {
		x.reader.Sweep(last)
	}
	x.reader.ReadThrough(x.guard)
	if len(x.batch.Requests) == 1 && x.batch.Requests[0].Kind == kvpb.Get {
		return x.reader.OpenLazily(x)
	}
	if err := x.reader.Open(); err != nil {
		return err
	}
	return x.CheckView()
}

// CheckView implements mvcc.ViewChecker.
func (x *execution) CheckView() error {
	r := x.replica
	if err := x.checkLease(); err != nil {
		return err
	}
	if err := x.server.checkBounds(r.raft.Descriptor(), x.batch); err != nil {
		return err
	}
	if r.raft.Frozen() != nil {
		return errMerging
	}
	if threshold := *r.gcThreshold.Load(); !threshold.IsEmpty() && x.readAt.Less(threshold) && x.info.touchesKeys {
		return &kvpb.BatchTimestampBeforeGCError{Timestamp: x.readAt, Threshold: threshold}
	}
	if x.txn != nil && r.knowsAborted(x.id) && !faultinject.Broken(faultinject.AbortedStaysAborted) &&
		!(x.info.end != nil && !x.info.end.Commit) {
		return &kvpb.TransactionAbortedError{Reason: kvpb.AbortSpanRecord}
	}
	return nil
}

// checkLease checks that the batch's lease is still current and covers the batch's timestamps.
func (x *execution) checkLease() error {
	l := x.replica.raft.Lease(x.server.Clock.Bound().Max(x.readAt).Max(x.writeAt))
	if faultinject.Broken(faultinject.LeaseCheckedTwice) {
		return nil
	}
	if !l.Mine || l.State != raftstore.LeaseUsable || l.Sequence != x.lease.Sequence {
		return &raftstore.RejectedError{Cause: "the lease has changed"}
	}
	return nil
}

func (x *execution) closeReader(err error) error {
	err = x.closeStored(err)
	if x.reader == nil {
		return err
	}
	closeErr := x.reader.Close()
	x.reader = nil
	if err == nil {
		err = closeErr
	}
	return err
}
