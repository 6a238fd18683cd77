package raftstore

import (
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

func TestReplicaDeniesOnlyCommitsThatItWouldHaveSeen(t *testing.T) {
	const offset = 500 * time.Millisecond
	now := time.Hour
	clock := hlc.NewClock(func() int64 { return int64(now) }, offset)
	r := &Replica{store: &Store{Config: Config{Clock: clock}}}
	committed, other, at := kvpb.TxnID{1}, kvpb.TxnID{2}, hlc.Timestamp{WallTime: 7, Logical: 8}
	fillChunk := func(id kvpb.TxnID) {
		var c Command
		for len(c.commits) < commitChunkBytes {
			c.AddCommit(id, at)
		}
		r.store.commits.add(c.commits, clock)
	}
	check := func(what string, id kvpb.TxnID, sent, want hlc.Timestamp, wantKnown bool) {
		t.Helper()
		got, known := r.RecentCommit(id, sent)
		if got != want || known != wantKnown {
			t.Errorf("%s: %s, %t", what, got, known)
		}
	}
	r.beginWitnessing()
	check("sent by a clock that may be ahead", other, clock.Now().Add(offset), hlc.Timestamp{}, false)
	now += 3 * offset
	sent := clock.Now()
	fillChunk(committed)
	check("committed", committed, sent, at, true)
	check("not committed", other, sent, hlc.Timestamp{}, true)
	now += commitsAge + time.Second
	fillChunk(kvpb.TxnID{3})
	check("evicted", committed, sent, hlc.Timestamp{}, false)
	sent = clock.Now()
	check("sent after the eviction", other, sent, hlc.Timestamp{}, true)
	r.beginWitnessing()
	check("sent before a snapshot", other, sent, hlc.Timestamp{}, false)
}
