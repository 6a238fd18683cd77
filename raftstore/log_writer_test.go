package raftstore

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

// TestCommitIndexGoesWithEntries checks that a new term or vote is written immediately, and a commit index only with
// the next entries.
func TestCommitIndexGoesWithEntries(t *testing.T) {
	said := func(term, vote, commit uint64, entries ...*raftpb.Entry) *raftpb.Message {
		return &raftpb.Message{Term: &term, Vote: &vote, Commit: &commit, Entries: entries}
	}
	entry := &raftpb.Entry{}
	var h hardState
	for i, step := range []struct {
		message *raftpb.Message
		commit  uint64 // the commit index written, or 0 for no write
	}{
		{said(6, 1, 10), 10},
		{&raftpb.Message{Entries: []*raftpb.Entry{entry}}, 0},
		{said(6, 1, 11), 0},
		{&raftpb.Message{}, 0},
		{&raftpb.Message{Entries: []*raftpb.Entry{entry}}, 11},
		{said(6, 1, 12, entry), 12},
		{said(6, 1, 13), 0},
		{said(7, 0, 13), 13},
		{said(7, 2, 13), 13},
	} {
		written := h.toWrite(step.message, false)
		if written.GetCommit() != step.commit {
			t.Fatalf("step %d: wrote %v, want commit index %d", i, written, step.commit)
		}
		if written != nil && (written.Vote == nil || written.Term == nil) {
			t.Fatalf("step %d: wrote %v, without its promises", i, written)
		}
	}
	if written := h.toWrite(said(7, 2, 14, entry), true); written != nil {
		t.Fatalf("a range's only replica wrote %v, which promises nothing", written)
	}
	if written := h.toWrite(said(8, 2, 14), true); written.GetTerm() != 8 {
		t.Fatalf("a range's only replica wrote %v for a new term", written)
	}
}
