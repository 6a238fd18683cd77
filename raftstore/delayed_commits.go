package raftstore

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/kvpb"
)

// delayedCommits holds a leader's messages that only announce a new commit index. Raft creates one for each follower
// and commit. Each of them would cause a response and wake the follower to apply a single entry. The next append
// carries the same information, so the message is delayed until then, but no longer than the next tick. It is sent at
// once if the lease or the descriptor has changed, because other operations wait for the followers to learn of that.
type delayedCommits struct {
	messages []*raftpb.Message // at most one for each follower
	due      bool              // the messages should be sent now
}

// delayCommitLocked reports whether it has delayed an outgoing message. It also drops any delayed message that m
// supersedes.
func (r *Replica) delayCommitLocked(m *raftpb.Message) bool {
	if m.GetType() != raftpb.MsgApp {
		return false
	}
	c := &r.mu.commits
	c.messages = slices.DeleteFunc(c.messages, func(old *raftpb.Message) bool { return old.GetTo() == m.GetTo() })
	if len(m.GetEntries()) > 0 {
		return false
	}
	// An empty append to a follower that is not in StateReplicate is a probe, which must not wait.
	progress, _ := r.progressLocked(kvpb.ReplicaID(m.GetTo()))
	replicates := progress.State == tracker.StateReplicate
	if replicates {
		c.messages = append(c.messages, m)
	}
	return replicates
}

// releaseCommitsLocked returns the delayed messages if they are due.
func (r *Replica) releaseCommitsLocked() (out []Message) {
	c := &r.mu.commits
	if !c.due {
		return nil
	}
	for _, m := range c.messages {
		if m.GetTerm() == r.mu.term {
			out = r.appendOutgoingLocked(out, m)
		}
	}
	*c = delayedCommits{}
	return out
}
