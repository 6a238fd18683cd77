package raftstore

import (
	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Progress is what one replica knows about the copies of its range. Every report of a range's health derives from it.
type Progress struct {
	// Leader is the node of the Raft leader, or 0 if the replica knows none.
	Leader kvpb.NodeID
	// Lagging lists the nodes whose replicas need a snapshot or much of the log, lack an entry that has been committed
	// for lagTicks or more, or have not answered this leader yet. Only the leader knows them.
	Lagging []kvpb.NodeID
	// Damaged is set while this replica waits for its repair.
	Damaged bool
}

// lagTicks is the least time that a follower has to store a committed entry before it counts as lagging.
const lagTicks = 20

// dueIndex lags behind a replica's applied index by between one and two times lagTicks. Followers maintain it too, so
// that it is valid as soon as they lead. It is guarded by Replica.mu.
type dueIndex struct {
	index, next uint64
	ticks       int32
}

func (d *dueIndex) tick(applied uint64) {
	d.ticks++
	if d.ticks == lagTicks || d.index == 0 {
		*d = dueIndex{index: d.next, next: applied}
	}
}

// Progress returns the replica's view of its range. It wakes no idle range.
func (r *Replica) Progress() Progress {
	progress := Progress{Damaged: r.HasGaps()}
	r.mu.Lock()
	defer r.mu.Unlock()
	d := r.Descriptor()
	leader, _ := replicaByID(d, r.mu.leader)
	if r.isAlone() { // It elects itself for the first request.
		leader, _ = replicaByID(d, r.replicaID)
	}
	progress.Leader = leader.Node
	due := max(r.due.index, r.mu.log.truncatedIndex, 1)
	r.eachProgressLocked(func(id kvpb.ReplicaID, p tracker.Progress) {
		follower, member := replicaByID(d, id)
		behind := p.Match < due || r.mu.log.bytesBehind(p.Match) > r.logLimit(maxLogBytes)
		if member && behind && id != r.replicaID {
			progress.Lagging = append(progress.Lagging, follower.Node)
		}
	})
	return progress
}
