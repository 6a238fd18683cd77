package raftstore

import (
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A transaction that commits in one phase leaves no record. If its leaseholder dies before it responds, the coordinator
// asks the next one for the outcome. That replica has applied every command that will ever apply under the old lease,
// so each command names the transactions that it commits, and all stores remember those for a while. This costs no
// write to the state engine, and nothing needs to be garbage collected.
//
// A replica may deny a commit only if it would have seen it. That is not so if the commit may have been sent before the
// replica was loaded or got a snapshot, or before the store last evicted commits. Those times are read from different
// clocks, so the comparison allows for twice the maximum offset, beyond which stores refuse each other's messages.

// commitBytes is the size of an encoded commit: the transaction's ID, and the wall time and logical time of its commit.
const commitBytes = len(kvpb.TxnID{}) + 8 + 4

// AddCommit declares that the command commits a transaction at the given timestamp. See Replica.RecentCommit.
func (c *Command) AddCommit(id kvpb.TxnID, at hlc.Timestamp) {
	c.commits = append(slices.Grow(c.commits, commitBytes), id[:]...)
	c.commits = binary.BigEndian.AppendUint64(c.commits, uint64(at.WallTime))
	c.commits = binary.BigEndian.AppendUint32(c.commits, uint32(at.Logical))
}

// Commits are kept in chunks. A chunk is evicted commitsAge after it has filled up, or when there are maxCommitChunks,
// which is 28 MiB and enough for ten seconds at 100,000 commits per second.
const (
	commitChunkBytes = 1024 * commitBytes
	maxCommitChunks  = 1024
	commitsAge       = 30 * time.Second
)

// commitMemory holds the commits that a store has applied recently. It has no index, because it is searched only after
// a failure. It is safe for concurrent use.
type commitMemory struct {
	mu        sync.Mutex
	open      []byte        // guarded by mu; the chunk that is being appended to
	filled    []commitChunk // guarded by mu; oldest first
	evictedAt int64         // guarded by mu; the latest filledAt of an evicted chunk
}

type commitChunk struct {
	commits  []byte
	filledAt int64 // a wall time
}

func (m *commitMemory) add(commits []byte, clock *hlc.Clock) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.open = append(m.open, commits...)
	if len(m.open) < commitChunkBytes {
		return
	}
	now := clock.Now().WallTime
	m.filled, m.open = append(m.filled, commitChunk{m.open, now}), make([]byte, 0, commitChunkBytes)
	for len(m.filled) > maxCommitChunks || m.filled[0].filledAt+int64(commitsAge) < now {
		m.evictedAt = m.filled[0].filledAt
		m.filled = slices.Delete(m.filled, 0, 1)
	}
}

// find returns the commit timestamp of a transaction, or zero. In the latter case the transaction was not added after
// the wall time since.
func (m *commitMemory) find(id kvpb.TxnID) (at hlc.Timestamp, since int64) {
	m.mu.Lock()
	chunks, since := append(slices.Clone(m.filled), commitChunk{commits: m.open}), m.evictedAt
	m.mu.Unlock()
	for _, chunk := range slices.Backward(chunks) {
		for commit := range slices.Chunk(chunk.commits, commitBytes) {
			if kvpb.TxnID(commit) == id {
				at.WallTime = int64(binary.BigEndian.Uint64(commit[len(id):]))
				at.Logical = int32(binary.BigEndian.Uint32(commit[len(id)+8:]))
				return at, since
			}
		}
	}
	return at, since
}

// beginWitnessing records that the replica has obtained data without seeing the commands that wrote it.
func (r *Replica) beginWitnessing() { r.witnessSince.Store(r.store.Clock.Now().WallTime) }

// RecentCommit returns the timestamp at which an applied command has committed a transaction that is anchored on the
// range, or zero if none has. sent is a reading of any node's clock from before the commit was sent. known is false if
// the replica cannot tell.
func (r *Replica) RecentCommit(id kvpb.TxnID, sent hlc.Timestamp) (at hlc.Timestamp, known bool) {
	if faultinject.Broken(faultinject.FollowersWitnessCommits) {
		return at, false
	}
	at, since := r.store.commits.find(id)
	complete := max(since, r.witnessSince.Load()) < sent.Add(-2*r.store.Clock.MaxOffset()).WallTime
	return at, !at.IsEmpty() || complete
}
