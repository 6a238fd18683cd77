package raftstore

import (
	"errors"
	"sort"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// This file keeps a snapshot from skipping a committed split that is in the receiver's log.
//
// A quorum has logged the split, and only those stores are certain to have the right-hand range's data. If one of them
// went offline before it learned of the commit, and then replaced its log with a snapshot of the left-hand range, that
// data could be left with a single copy. A snapshot therefore says which splits have committed, and the receiver first
// applies those that it has.

// kindSplitHistory is the key kind of a range's SplitHistory in the state engine. A missing key means no splits.
const kindSplitHistory = 'p'

func readSplitHistory(from engine.Reader, id kvpb.RangeID) (h SplitHistory, _ error) {
	err := readState(from, id, kindSplitHistory, h.Unmarshal)
	if errors.Is(err, pebble.ErrNotFound) {
		return h, nil
	}
	return h, err
}

// extendSplitHistory records that the entry that is being applied is a split.
func (r *Replica) extendSplitHistory(batch *pebble.Batch) error {
	h, err := readSplitHistory(r.store.Engines.State, r.id)
	if err != nil {
		return err
	}
	split := LogPosition{Index: r.raftMu.applied.index, Term: r.raftMu.applied.term}
	earlier := sort.Search(len(h.Splits), func(i int) bool { return h.Splits[i].Term >= split.Term })
	h.Splits = append(h.Splits[:earlier], split)
	return setReplica(batch, r.id, kindSplitHistory, h.Append(nil))
}

// applyLoggedSplits applies the replica's log up to the last of a snapshot's splits that it has. The caller holds
// raftMu.
func (r *Replica) applyLoggedSplits(h *SnapshotHeader) error {
	for _, split := range h.History.Splits {
		if split.Index <= r.raftMu.applied.index || faultinject.Broken(faultinject.LoggedSplitsAreApplied) {
			continue
		}
		r.mu.Lock()
		index, err := r.mu.log.lastUpTo(split)
		r.mu.Unlock()
		if err != nil {
			return err
		}
		// If that entry has the split's term, it precedes the split in one leader's log and has thus committed. Raft
		// checks the term, as it does for any append of the snapshot's sender.
		r.receive(Message{Range: r.id, From: h.From, To: h.To, Raft: &raftpb.Message{
			Type: raftpb.MsgApp.Enum(), From: h.Message.From, To: h.Message.To, Term: h.Message.Term,
			Index: &index, LogTerm: &split.Term, Commit: &index,
		}})
		for r.processOnce() {
		}
	}
	return nil
}

// lastUpTo returns the index of the last entry whose index and term do not exceed those of p, or else the truncated
// index.
func (l *raftLog) lastUpTo(p LogPosition) (uint64, error) {
	low, high := l.truncatedIndex, min(l.last, p.Index)
	for low < high {
		middle := high - (high-low)/2
		term, err := l.Term(middle)
		if err != nil {
			return 0, err
		}
		if term <= p.Term {
			low = middle
		} else {
			high = middle - 1
		}
	}
	return low, nil
}
