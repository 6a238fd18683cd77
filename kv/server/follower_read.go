package server

import (
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/raftstore"
)

// followerRead serves a batch of non-locking reads on a replica without the lease. If all timestamps that the reads can
// see are closed (package closedts), their results cannot change, so they need neither latches nor a timestamp cache
// entry. It returns nil if the leaseholder must serve the batch.
//
// The whole uncertainty interval must be closed too, and applies in full. An observed timestamp of this node cannot
// shorten it, because the values were written by the leaseholder's clock.
//
// An intent may belong to a committed transaction whose outcome is not in the applied log. The leaseholder must then
// serve the read and resolve the intent.
func (x *execution) followerRead() (*kvpb.BatchResponse, error) {
	s, r := x.server, x.replica
	limit := x.readAt
	if x.txn != nil {
		limit = limit.Max(x.txn.UncertaintyLimit)
	}
	if !x.batch.IsNonLockingRead() {
		return nil, nil
	}
	if l := r.raft.Lease(x.began.Max(x.readAt)); l.Mine && l.State == raftstore.LeaseUsable {
		return nil, nil
	}
	d := r.raft.Descriptor()
	if r.raft.Closed().Less(limit) && !faultinject.Broken(faultinject.FollowerReadsAreClosed) {
		return nil, nil
	}
	defer func() { _ = x.closeReader(nil) }()
	// Any later intent is above the read timestamp.
	x.reader = mvcc.NewReader(s.Engines.State, r.lockCount() != 0)
	if err := x.reader.Open(); err != nil {
		return nil, err
	}
	// The command that deletes old versions also raises the stored threshold.
	threshold, err := loadGCThreshold(s.Engines.State, d.Start)
	if err != nil {
		return nil, err
	}
	if !r.raft.IsIntact() || r.raft.Descriptor() != d || s.checkBounds(d, x.batch) != nil {
		return nil, nil
	}
	if x.readAt.Less(threshold) {
		return nil, &kvpb.BatchTimestampBeforeGCError{Timestamp: x.readAt, Threshold: threshold}
	}
	x.limit, x.localLimit = limit, limit
	x.keysLeft, x.bytesLeft = x.batch.MaxKeys, x.batch.TargetBytes
	response := x.newResponse()
	x.answers = response.Responses
	for i := range x.batch.Requests {
		if !x.postponesGet(i) && x.read(i) != nil {
			return nil, nil
		}
	}
	response.Txn, response.Now = x.txn, s.Clock.Now()
	if x.txn == nil {
		response.Timestamp = x.readAt
	}
	s.followerReads.Add(1)
	return response, nil
}
