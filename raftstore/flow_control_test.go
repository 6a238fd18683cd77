package raftstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/test/harness/tier"
)

// slowLog delays each sync of the log engine in virtual time and counts the syncs.
func slowLog(took *atomic.Int64, syncs *atomic.Int64) func(vfs.FS) vfs.FS {
	return func(fs vfs.FS) vfs.FS {
		return errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
			switch op.Kind {
			case errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo:
				if strings.Contains(op.Path, "store/log/") && strings.HasSuffix(op.Path, ".log") {
					syncs.Add(1)
					if d := took.Load(); d > 0 {
						time.Sleep(time.Duration(d))
					}
				}
			}
			return nil
		}))
	}
}

// TestAppendsOfManyRangesShareASync checks group commit: appends of any range that arrive during a sync share the next
// one, and each is written once.
func TestAppendsOfManyRangesShareASync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(1)
		var took, syncs atomic.Int64
		m := &machine{t: t, net: net, id: 1, fs: crashfs.New(), wrap: slowLog(&took, &syncs)}
		m.start()
		machines := []*machine{m}
		if err := m.store.Bootstrap(); err != nil {
			t.Fatal(err)
		}
		const ranges = 40
		for i := 1; i < ranges; i++ {
			r := holder(t, machines, 1)
			s, err := r.NewSplit(fmt.Appendf(nil, "\x04%04d", ranges-i), kvpb.RangeID(i+1), kvpb.RangeStatistics{}, 0)
			if err != nil {
				t.Fatal(err)
			}
			p, err := r.Propose(context.Background(), &Command{
				Split: s, LeaseSequence: r.Lease(m.store.Clock.Now()).Sequence,
			})
			if err == nil {
				err = p.Wait(context.Background())
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		for i := range ranges {
			holder(t, machines, kvpb.RangeID(i+1))
		}
		took.Store(int64(5 * time.Millisecond))
		before := syncs.Load()
		walBefore := m.store.Engines.Log.Metrics().WAL.BytesWritten
		const writes, valueBytes = 10, 1000
		var done sync.WaitGroup
		for i := range ranges {
			r, _ := m.store.Replica(kvpb.RangeID(i + 1))
			done.Go(func() {
				for range writes {
					if err := put(r, fmt.Sprintf("%04d", i), strings.Repeat("x", valueBytes)); err != nil {
						t.Error(err)
					}
				}
			})
		}
		done.Wait()
		if n := syncs.Load() - before; n > 4*writes {
			t.Errorf("%d syncs for %d appends of %d ranges", n, ranges*writes, ranges)
		}
		written := int64(m.store.Engines.Log.Metrics().WAL.BytesWritten - walBefore)
		if payload := int64(ranges * writes * valueBytes); written > payload*3/2 {
			t.Errorf("%d bytes written to the log for %d of values", written, payload)
		}
		stopMachines(machines, net)
	})
}

// TestSlowFollowerIsWaitedFor checks that proposals slow down to a follower's pace and that the log is retained for it.
func TestSlowFollowerIsWaitedFor(t *testing.T) {
	tier.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(2)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		r := holder(t, machines, 1)
		slow := machines[2]
		if r.store == slow.store {
			slow = machines[1]
		}
		if err := put(r, "a", "1"); err != nil {
			t.Fatal(err)
		}
		waitEqual(t, machines, "a", "1")
		var snapshots atomic.Int64
		net.mu.Lock()
		net.onSnapshot = func(SnapshotHeader) { snapshots.Add(1) }
		net.mu.Unlock()
		// Limit the link to the slow follower to 20 MB/s.
		var free time.Time
		net.mu.Lock()
		net.pacers = map[kvpb.StoreID]func(int) time.Duration{slow.id: func(bytes int) time.Duration {
			if now := time.Now(); free.Before(now) {
				free = now
			}
			free = free.Add(time.Duration(bytes) * 50)
			return time.Until(free)
		}}
		net.mu.Unlock()
		begin := time.Now()
		const count = 80
		for i := range count {
			if err := put(holder(t, machines, 1), fmt.Sprint("k", i%10), strings.Repeat("x", 1<<20)); err != nil {
				t.Fatal(err)
			}
			if i%40 == 39 {
				for _, m := range machines {
					if err := m.store.Engines.State.Flush(); err != nil {
						t.Fatal(err)
					}
				}
			}
		}
		if took := time.Since(begin); took < time.Second {
			t.Errorf("%d MiB took %s: there was no backpressure", count, took)
		}
		if err := put(holder(t, machines, 1), "a", "2"); err != nil {
			t.Fatal(err)
		}
		waitEqual(t, machines, "a", "2")
		if n := snapshots.Load(); n > 0 {
			t.Errorf("%d snapshots were sent to a follower that went forward", n)
		}
		stopMachines(machines, net)
	})
}

// TestNobodyWaitsForAFirstSnapshot checks that writes continue while a new replica of a range with a large log receives
// its initial snapshot.
func TestNobodyWaitsForAFirstSnapshot(t *testing.T) {
	tier.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(4)
		machines := newMachines(t, net, 2)
		fill(t, machines, "k", backlogBytes+backlogBytes/4)
		var slowest time.Duration
		net.onSnapshot = func(SnapshotHeader) {
			for i := range 50 {
				begin := time.Now()
				if err := put(holder(t, machines, 1), "a", fmt.Sprint(i)); err != nil {
					t.Error(err)
				}
				slowest = max(slowest, time.Since(begin))
				time.Sleep(TickInterval / 2)
			}
		}
		replicate(t, machines, 1)
		if slowest > TickInterval/2 {
			t.Errorf("a write took %s", slowest)
		}
		waitEqual(t, machines, "a", "49")
		stopMachines(machines, net)
	})
}

// TestStuckFollowerIsGivenUp checks that a reachable follower that makes no progress delays proposals only temporarily,
// and that the log stays bounded.
func TestStuckFollowerIsGivenUp(t *testing.T) {
	tier.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(3)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		r := holder(t, machines, 1)
		stuck := machines[2]
		if r.store == stuck.store {
			stuck = machines[1]
		}
		net.mu.Lock()
		net.drop = func(to kvpb.StoreID, m *raftpb.Message) bool {
			return to == stuck.id && m.GetType() == raftpb.MsgApp
		}
		net.mu.Unlock()
		for i := range 100 {
			if err := put(holder(t, machines, 1), fmt.Sprint("k", i%10), strings.Repeat("x", 1<<20)); err != nil {
				t.Fatal(err)
			}
			if i%8 == 0 {
				if err := r.store.Engines.State.Flush(); err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(50 * time.Millisecond)
		}
		if err := r.store.Engines.State.Flush(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		r.mu.Lock()
		kept := r.mu.log.bytes
		r.mu.Unlock()
		if kept > 2*truncateBytes {
			t.Errorf("the log keeps %d bytes", kept)
		}
		if r.flow.backlogged.Load() {
			t.Error("proposals still wait")
		}
		begin := time.Now()
		if err := put(holder(t, machines, 1), "a", "2"); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(begin); took > time.Second {
			t.Errorf("a write took %s", took)
		}
		net.mu.Lock()
		net.drop = nil
		net.mu.Unlock()
		waitEqual(t, machines, "a", "2")
		stopMachines(machines, net)
	})
}

func TestProposalsOfAStoreAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(4)
		machines := newMachines(t, net, 1)
		r := holder(t, machines, 1)
		over := machines[0].store.Engines.Memory.InFlight + 1
		machines[0].store.inFlight.Add(over)
		begin := time.Now()
		err := put(r, "a", "1")
		if _, rejected := errors.AsType[*RejectedError](err); !rejected {
			t.Errorf("the proposal ended with %v", err)
		}
		if took := time.Since(begin); took < backpressureTimeout || took > 2*backpressureTimeout {
			t.Errorf("it waited %s", took)
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second/2)
		defer cancel()
		begin = time.Now()
		if _, err := r.Propose(ctx, &Command{LeaseSequence: 1}); err == nil || time.Since(begin) > time.Second {
			t.Errorf("a cancelled proposal ended with %v after %s", err, time.Since(begin))
		}
		time.AfterFunc(time.Second/2, func() { machines[0].store.inFlight.Add(-over) })
		if err := put(holder(t, machines, 1), "a", "1"); err != nil {
			t.Errorf("with room again: %v", err)
		}
		if left := machines[0].store.inFlight.Load(); left != 0 {
			t.Errorf("%d bytes stay in flight", left)
		}
		stopMachines(machines, net)
	})
}

func entriesOf(from uint64, count, size int) []*raftpb.Entry {
	var all []*raftpb.Entry
	for i := range count {
		index, term := from+uint64(i), uint64(7)
		all = append(all, &raftpb.Entry{Index: &index, Term: &term, Data: make([]byte, size)})
	}
	return all
}

// TestEntryCachesAreBoundedTogether checks that the least recently appended caches are evicted first.
func TestEntryCachesAreBoundedTogether(t *testing.T) {
	const bound = 32 << 20
	var caches entryCaches
	var replicas []*Replica
	for range 100 {
		r := &Replica{}
		r.mu.log = &raftLog{caches: &caches, owner: r, truncatedIndex: 10, last: 10}
		replicas = append(replicas, r)
		caches.clock.Add(1)
		r.mu.log.appended(entriesOf(11, 64, 64<<10)) // about 4 MiB
		caches.trim(bound)
		if n := caches.bytes.Load(); n > bound {
			t.Fatalf("%d bytes are cached", n)
		}
	}
	if len(replicas[0].mu.log.cache) != 0 || len(replicas[99].mu.log.cache) == 0 {
		t.Errorf("the oldest has %d entries, the newest %d", len(replicas[0].mu.log.cache),
			len(replicas[99].mu.log.cache))
	}
	var sum int64
	for _, r := range replicas {
		sum += int64(r.mu.log.cachedBytes)
	}
	if sum != caches.bytes.Load() {
		t.Errorf("%d bytes are counted, %d there", caches.bytes.Load(), sum)
	}
	for range idleCacheTicks + cacheSweepTicks + 1 {
		caches.tick()
	}
	if n := caches.bytes.Load(); n != 0 || len(caches.holders) != 0 {
		t.Errorf("%d bytes of %d idle caches stay", n, len(caches.holders))
	}
}

func TestLogCountsWhatIsBehind(t *testing.T) {
	l := &raftLog{truncatedIndex: 10, last: 10}
	l.appended(entriesOf(11, 100, 100<<10))
	for i := range 99 {
		l.appended(entriesOf(uint64(111+i), 1, 100<<10))
	}
	for _, index := range []uint64{110, 150, 200, 209} {
		actual := int64(209-index) * (100<<10 + 32)
		if got := l.bytesBehind(index); got > actual+markBytes || got < actual-2*markBytes {
			t.Errorf("%d bytes are behind %d, not %d", got, index, actual)
		}
	}
	l.appended(entriesOf(160, 1, 100)) // A new leader overwrites the tail.
	if got := l.bytesBehind(160); got != 0 {
		t.Errorf("%d bytes behind the last", got)
	}
	l.truncate(155, 7)
	if len(l.marks) > 0 && l.marks[0].index < 155 {
		t.Errorf("marks %v are kept", l.marks)
	}
}

// TestLogIsReadInPages checks that Entries respects its size limit on a long log.
func TestLogIsReadInPages(t *testing.T) {
	engines, err := engine.Open(engine.Options{FS: vfs.NewMem(), Dir: "s", Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer engines.Close()
	batch := engines.Log.NewBatch()
	if err := writeLog(batch, 1, entriesOf(11, 5000, 1000), &raftpb.HardState{}, 10); err != nil {
		t.Fatal(err)
	}
	if err := engines.Log.Commit(batch, pebble.Sync); err != nil {
		t.Fatal(err)
	}
	if err := engines.Log.Flush(); err != nil { // Opening the engine would flush too.
		t.Fatal(err)
	}
	l, err := loadLog(engines.Log, 1, 11, 7)
	if err != nil {
		t.Fatal(err)
	}
	if l.bytes == 0 {
		t.Error("the size of a long log is not known")
	}
	page, err := l.Entries(11, 5011, 100<<10)
	if err != nil || len(page) < 90 || len(page) > 110 || cap(page) > 10000 {
		t.Errorf("a page has %d entries of %d, %v", len(page), cap(page), err)
	}
}
