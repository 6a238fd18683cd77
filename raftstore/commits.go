package raftstore

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/kvpb"
)

// heldCommits are a leader's messages that only say how far the log is committed. Raft
// has one for each follower and commit; each would be answered, and have the follower
// woken to apply a single entry. The next entries say the same, so a message waits for
// those, until the next tick at most. It does not wait where the lease or the range itself
// has changed: others wait for the followers to know.
type heldCommits struct {
	messages []*raftpb.Message // at most one for each follower
	due      bool              // they shall go out
}

// holdLocked keeps a message to another replica back if it can wait, and drops those that
// it makes superfluous.
func (r *Replica) holdLocked(m *raftpb.Message) bool {
	if m.GetType() != raftpb.MsgApp {
		return false
	}
	c := &r.commits
	c.messages = slices.DeleteFunc(c.messages, func(old *raftpb.Message) bool { return old.GetTo() == m.GetTo() })
	if len(m.GetEntries()) > 0 {
		return false
	}
	// To a follower that does not replicate it is a question.
	progress, _ := r.progressLocked(kvpb.ReplicaID(m.GetTo()))
	replicates := progress.State == tracker.StateReplicate
	if replicates {
		c.messages = append(c.messages, m)
	}
	return replicates
}

// releaseLocked returns the messages that have waited long enough.
func (r *Replica) releaseLocked() (out []Message) {
	c := &r.commits
	if !c.due {
		return nil
	}
	for _, m := range c.messages {
		if m.GetTerm() == r.term {
			out = r.appendOutgoingLocked(out, m)
		}
	}
	*c = heldCommits{}
	return out
}
