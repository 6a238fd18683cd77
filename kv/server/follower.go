package server

import (
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/kv/rule"
	"github.com/cairndb/cairn/raftstore"
)

// follow answers a batch of plain reads although the range's lease is elsewhere: where
// all that the reads may see is closed (raftstore/closing), nothing of it can change any
// more, and they need neither latches nor a mark in the timestamp cache. nil where the
// leaseholder must answer.
//
// What a read can be uncertain about must be closed too, and all of it counts: which
// values came after the reader began is known by the leaseholders' clocks, not by this
// node's.
//
// An intent that is in the way may be of a transaction that has committed: what became
// of it is not in the log up to here. So the leaseholder finds out, and has it resolved.
func (x *execution) follow() (*kvpb.BatchResponse, error) {
	s, r := x.server, x.replica
	limit := x.readAt
	if x.txn != nil {
		limit = limit.Max(x.txn.UncertaintyLimit)
	}
	if !x.batch.OnlyReads() {
		return nil, nil
	}
	if l := r.raft.Lease(x.began.Max(x.readAt)); l.Mine && l.State == raftstore.LeaseUsable {
		return nil, nil
	}
	d := r.raft.Descriptor()
	if r.raft.Closed().Less(limit) && !rule.Broken(rule.FollowersReadWhatIsClosed) {
		return nil, nil
	}
	defer func() { _ = x.closeReader(nil) }()
	// Intents that come later lie above what is read.
	x.reader = mvcc.NewReader(s.Engines.State, r.lockCount() != 0)
	if err := x.reader.Open(); err != nil {
		return nil, err
	}
	if !r.raft.IsWhole() || r.raft.Descriptor() != d || s.checkBounds(d, x.batch) != nil {
		return nil, nil
	}
	// It rises with the command that removes what is below.
	threshold, err := loadGCThreshold(s.Engines.State, d.Start)
	if err != nil {
		return nil, err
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
	s.followed.Add(1)
	return response, nil
}
