package raftstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/test/harness/tier"
)

// write proposes the batch that fn fills.
func write(r *Replica, fn func(*pebble.Batch) error) error {
	batch := r.store.Engines.State.NewBatch()
	defer batch.Close()
	if err := fn(batch); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	p, err := r.Propose(ctx, &Command{
		Batch: append([]byte(nil), batch.Repr()...), LeaseSequence: r.Lease(r.store.Clock.Now()).Sequence,
	})
	if err != nil {
		return err
	}
	return p.Wait(ctx)
}

// fill writes about sizeBytes of random values, and some locks.
func fill(t *testing.T, machines []*machine, prefix string, sizeBytes int) {
	t.Helper()
	random := rand.New(rand.NewPCG(1, 1))
	for written := 0; written < sizeBytes; {
		err := write(holder(t, machines, 1), func(b *pebble.Batch) error {
			for range 64 {
				value := make([]byte, 4<<10)
				for i := range value {
					value[i] = byte(random.Uint32())
				}
				key := fmt.Appendf(nil, "\x04%s%010d", prefix, written)
				written += len(value)
				lock, _ := keys.LockSpan(key, key)
				if err := errors.Join(
					b.Set(engine.AppendKey(nil, key), value, nil),
					b.Set(engine.AppendKey(nil, lock), []byte("lock"), nil),
				); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// content returns a store's copy of a range's replicated state. It fails if the store has other data.
func content(t *testing.T, m *machine, d *kvpb.RangeDescriptor) string {
	t.Helper()
	var all strings.Builder
	for _, s := range engineSpans(d.Bounds().Extent()) {
		iter, err := m.store.Engines.State.NewIter(&pebble.IterOptions{LowerBound: s.from, UpperBound: s.to})
		if err != nil {
			t.Fatal(err)
		}
		for iter.First(); iter.Valid(); iter.Next() {
			fmt.Fprintf(&all, "%q=%x\n", iter.Key(), crc32.ChecksumIEEE(iter.Value()))
		}
		if err := errors.Join(iter.Error(), iter.Close()); err != nil {
			t.Fatal(err)
		}
	}
	return all.String()
}

func incomingFiles(t *testing.T, m *machine) []string {
	t.Helper()
	files, err := m.fs.List(m.store.incomingDir())
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// awaitSame waits until the machines have the same content of the range.
func awaitSame(t *testing.T, machines []*machine, d *kvpb.RangeDescriptor) {
	t.Helper()
	deadline := time.Now().Add(time.Minute)
	for {
		first, same := content(t, machines[0], d), true
		for _, m := range machines[1:] {
			same = same && content(t, m, d) == first
		}
		if same {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal("the replicas differ")
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func TestLargeSnapshotComesInFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(1)
		machines := newMachines(t, net, 2)
		fill(t, machines, "k", 5<<20)
		var ingested atomic.Int64
		net.onSnapshot = func(SnapshotHeader) { ingested.Add(1) }
		replicate(t, machines, 1)
		if ingested.Load() == 0 {
			t.Error("no snapshot was sent")
		}
		if stats := machines[1].store.Engines.State.Metrics().Ingest.Count; stats == 0 {
			t.Error("nothing was ingested")
		}
		awaitSame(t, machines, holder(t, machines, 1).Descriptor())
		machines[1].crash()
		machines[1].start()
		awaitSame(t, machines, holder(t, machines, 1).Descriptor())
		for _, m := range machines {
			if files := incomingFiles(t, m); len(files) > 0 {
				t.Errorf("store %d keeps %v", m.id, files)
			}
		}
		stopMachines(machines, net)
	})
}

// tableKey returns the key of a row that loadTables writes.
func tableKey(table, row int) []byte {
	return engine.AppendKey(nil, fmt.Appendf(nil, "\x04t%03d-%03d", table, row))
}

// loadTables ingests SSTables of 64 rows of 16 KiB each, which compress to a quarter.
func loadTables(t *testing.T, m *machine, tables int) {
	t.Helper()
	random, value := rand.NewChaCha8([32]byte{}), make([]byte, 16<<10)
	for table := range tables {
		w := m.store.Engines.NewMemorySSTable()
		for row := range 64 {
			random.Read(value[:4<<10])
			if err := w.Set(tableKey(table, 2*row), value); err != nil {
				t.Fatal(err)
			}
		}
		content, err := w.Finish()
		if err = errors.Join(err, m.store.ingest(1, nil, content)); err != nil {
			t.Fatal(err)
		}
	}
}

// TestSnapshotSendsWholeTables checks that SSTables are sent compressed and unchanged, unless their keys have been
// written since.
func TestSnapshotSendsWholeTables(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(1)
		machines := newMachines(t, net, 2)
		defer stopMachines(machines, net)
		loadTables(t, machines[0], 24)
		r, changed := holder(t, machines, 1), []byte("changed")
		err := write(r, func(b *pebble.Batch) error {
			return errors.Join(b.Set(tableKey(1, 0), changed, nil), b.Set(tableKey(3, 7), changed, nil),
				b.Delete(tableKey(5, 126), nil), b.DeleteRange(tableKey(7, 500), tableKey(8, 1), nil),
				b.Set(tableKey(10, 500), changed, nil), b.Set(tableKey(30, 0), changed, nil))
		})
		if err != nil {
			t.Fatal(err)
		}
		replicate(t, machines, 1)
		machines[1].crash()
		machines[1].start()
		awaitSame(t, machines, r.Descriptor())
		if sent, _ := machines[0].store.SnapshotBytes(); sent > 12<<20 {
			t.Errorf("%d bytes were sent for 4 MiB of pairs and 6 MiB of tables", sent)
		}
	})
}

// TestSlowSnapshotIsSentOnce delays an initial snapshot beyond missingReplicaDelay while writes truncate the log. Raft
// must not send a second snapshot.
func TestSlowSnapshotIsSentOnce(t *testing.T) {
	tier.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(5)
		machines := newMachines(t, net, 2)
		fill(t, machines, "k", 2<<20)
		var snapshots, asked atomic.Int64
		net.onSnapshot = func(SnapshotHeader) {
			if snapshots.Add(1) == 1 {
				time.Sleep(2 * missingReplicaDelay) // Raft probes the learner only while it still has the log.
				fill(t, machines, "m", truncateBytes+truncateBytes/2)
				time.Sleep(2 * missingReplicaDelay)
			}
		}
		net.drop = func(to kvpb.StoreID, m *raftpb.Message) bool {
			if to == 1 && m.GetReject() && m.GetRejectHint() == 0 {
				asked.Add(1)
			}
			return false
		}
		replicate(t, machines, 1)
		if asked.Load() == 0 {
			t.Error("raft was not told that the new replica has nothing")
		}
		put(holder(t, machines, 1), "y", "1")
		waitEqual(t, machines, "y", "1")
		time.Sleep(2 * missingReplicaDelay)
		if n := snapshots.Load(); n != 1 {
			t.Errorf("%d snapshots were sent", n)
		}
		awaitSame(t, machines, holder(t, machines, 1).Descriptor())
		stopMachines(machines, net)
	})
}

// TestLaggingReplicaTakesASnapshotOfANarrowerRange checks that a snapshot removes deleted keys and data beyond the new
// bounds, and that the right-hand range arrives separately.
func TestLaggingReplicaTakesASnapshotOfANarrowerRange(t *testing.T) {
	tier.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(2)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		fill(t, machines, "a", 1<<20)
		fill(t, machines, "z", 1<<20)
		awaitSame(t, machines, holder(t, machines, 1).Descriptor())
		r := holder(t, machines, 1)
		away := machines[2]
		if r.store == away.store {
			away = machines[1]
		}
		setCut(net, away.id, true)
		time.Sleep(3 * time.Second)
		r = holder(t, machines, 1)
		if err := write(r, func(b *pebble.Batch) error {
			return errors.Join(
				b.DeleteRange(engine.AppendKey(nil, []byte("\x04a")), engine.AppendKey(nil, []byte("\x04b")), nil),
				clearBounds(r.store.Engines.State, b, kvpb.Bounds{Start: []byte("\x04z"), End: []byte("\x05")}))
		}); err != nil {
			t.Fatal(err)
		}
		split, err := r.NewSplit([]byte("\x04m"), 2, kvpb.RangeStatistics{}, 0)
		if err != nil {
			t.Fatal(err)
		}
		p, err := r.Propose(context.Background(), &Command{
			Split: split, LeaseSequence: r.Lease(r.store.Clock.Now()).Sequence,
		})
		if err == nil {
			err = p.Wait(context.Background())
		}
		if err != nil {
			t.Fatal(err)
		}
		fill(t, machines, "c", 12<<20)
		awaitTruncation(t, machines, 1, away)
		setCut(net, away.id, false)
		if err := put(holder(t, machines, 2), "y", "1"); err != nil {
			t.Fatal(err)
		}
		waitEqual(t, machines, "y", "1")
		for _, id := range []kvpb.RangeID{1, 2} {
			awaitSame(t, machines, holder(t, machines, id).Descriptor())
		}
		stopMachines(machines, net)
	})
}

// awaitTruncation waits until the log has been truncated beyond the offline store's position.
func awaitTruncation(t *testing.T, machines []*machine, id kvpb.RangeID, away *machine) {
	t.Helper()
	behind, _ := away.store.Replica(id)
	deadline := time.Now().Add(time.Minute)
	for {
		for _, m := range machines {
			if m == away {
				continue
			}
			if err := m.store.Engines.State.Flush(); err != nil {
				t.Fatal(err)
			}
			r, _ := m.store.Replica(id)
			r.mu.Lock()
			truncated := r.mu.log.truncatedIndex
			r.mu.Unlock()
			if _, leads := r.Leader(); leads && truncated > behind.AppliedIndex() {
				return
			}
		}
		if time.Now().After(deadline) {
			t.Fatal("the log is not truncated")
		}
		time.Sleep(TickInterval)
	}
}

// TestCrashWhileASnapshotComesIn crashes a new or a lagging replica at various disk operations while it receives a
// snapshot.
func TestCrashWhileASnapshotComesIn(t *testing.T) {
	tier.Integration(t)
	for _, lagging := range []bool{false, true} {
		step := int64(23)
		if lagging {
			step = 61 // Each run takes longer.
		}
		for at := int64(3); at < 340; at += tier.Pick(2*step, 2*step, step) {
			reached := false
			t.Run(fmt.Sprintf("lagging %t operation %d", lagging, at), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { reached = crashAtOperation(t, lagging, at) })
			})
			if !reached || t.Failed() {
				break
			}
		}
	}
}

func crashAtOperation(t *testing.T, lagging bool, at int64) (reached bool) {
	net := newNetwork(3)
	machines := newMachines(t, net, 3)
	victim := machines[2]
	replicate(t, machines[:2], 1)
	fill(t, machines, "a", 1<<20)
	if lagging {
		replicate(t, machines, 1)
		awaitSame(t, machines, holder(t, machines, 1).Descriptor())
		for holder(t, machines, 1).store == victim.store {
			if err := holder(t, machines, 1).TransferLease(context.Background(), 1); err != nil {
				t.Fatal(err)
			}
		}
		setCut(net, victim.id, true)
		time.Sleep(3 * time.Second)
		if err := write(holder(t, machines[:2], 1), func(b *pebble.Batch) error {
			return b.DeleteRange(engine.AppendKey(nil, []byte("\x04a")), engine.AppendKey(nil, []byte("\x04b")), nil)
		}); err != nil {
			t.Fatal(err)
		}
		fill(t, machines[:2], "c", 12<<20)
		awaitTruncation(t, machines[:2], 1, victim)
	}
	victim.stop()
	// At the chosen operation, clone the victim's disk and partition it.
	var count atomic.Int64
	var then atomic.Pointer[crashfs.FS]
	real := victim.fs
	var counting atomic.Bool
	victim.wrap = func(fs vfs.FS) vfs.FS {
		return errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
			// Ignore the log engine, which store liveness writes to constantly.
			if counting.Load() && !strings.Contains(op.Path, "store/log") && count.Add(1) == at {
				setCut(net, victim.id, true)
				then.Store(real.CrashClone(vfs.CrashCloneCfg{
					UnsyncedDataPercent: 50, RNG: rand.New(rand.NewPCG(uint64(at), 0)),
				}))
			}
			return nil
		}))
	}
	victim.start()
	counting.Store(true)
	setCut(net, victim.id, false)
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	if lagging {
		for ctx.Err() == nil && then.Load() == nil &&
			len(content(t, victim, holder(t, machines[:2], 1).Descriptor())) != len(
				content(t, machines[0], holder(t, machines[:2], 1).Descriptor()),
			) {
			time.Sleep(TickInterval)
		}
	} else {
		_ = holder(t, machines[:2], 1).ChangeReplicas(ctx, []kvpb.ReplicaTarget{target(victim)}, nil)
	}
	cancel()
	counting.Store(false)
	reached = then.Load() != nil
	if reached {
		victim.wrap = nil
		victim.crash()
		victim.fs = then.Load()
		setCut(net, victim.id, false)
		victim.start()
	}
	if files := incomingFiles(t, victim); reached && len(files) > 0 {
		t.Errorf("files are left: %v", files)
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(TickInterval) {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		err := holder(t, machines, 1).ChangeReplicas(ctx, []kvpb.ReplicaTarget{target(victim)}, nil)
		cancel()
		if err == nil {
			break
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
	if err := put(holder(t, machines, 1), "z", "1"); err != nil {
		t.Fatal(err)
	}
	waitEqual(t, machines, "z", "1")
	awaitSame(t, machines, holder(t, machines, 1).Descriptor())
	stopMachines(machines, net)
	return reached
}

// stream returns the wire form of a snapshot.
func stream(t *testing.T, r *Replica) []byte {
	t.Helper()
	var out bytes.Buffer
	pinned, err := r.pinState(r.Descriptor())
	if err != nil {
		t.Fatal(err)
	}
	defer pinned.Close()
	if err := writeSnapshot(
		&out, pinned, &SnapshotHeader{Descriptor: *r.Descriptor()},
		r.raftMu.applied.encode(),
	); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestBrokenSnapshotsAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(4)
		machines := newMachines(t, net, 2)
		fill(t, machines, "a", 2<<20)
		loadTables(t, machines[0], 16)
		r := holder(t, machines, 1)
		whole := stream(t, r)
		header := SnapshotHeader{
			Descriptor: *r.Descriptor(), From: r.Self(),
			To:    kvpb.ReplicaDescriptor{Node: 2, Store: 2, Replica: 7, Type: kvpb.Learner},
			Index: r.raftMu.applied.index,
			Term:  r.raftMu.applied.term,
		}
		receiver := machines[1]
		refused := func(what string, content io.Reader) {
			t.Helper()
			if err := receiver.store.HandleSnapshot(context.Background(), header, content); err == nil {
				t.Errorf("%s: taken in", what)
			}
			if files := incomingFiles(t, receiver); len(files) > 0 {
				t.Errorf("%s: files are left: %v", what, files)
			}
			if _, here := receiver.store.Replica(1); here {
				t.Fatalf("%s: there is a replica", what)
			}
		}
		random := rand.New(rand.NewPCG(4, 4))
		for range tier.Pick(8, 8, 40) {
			flipped := bytes.Clone(whole)
			at := random.IntN(len(flipped))
			flipped[at] ^= 1 << random.IntN(8)
			refused(fmt.Sprintf("bit flipped at %d", at), bytes.NewReader(flipped))
			at = random.IntN(len(whole))
			refused(fmt.Sprintf("ends after %d", at), bytes.NewReader(whole[:at]))
			refused(fmt.Sprintf("fails after %d", at), io.MultiReader(bytes.NewReader(whole[:at]), failing{}))
		}
		refused("without its checksum", bytes.NewReader(whole[:len(whole)-2-checksumBytes]))
		narrow := header
		narrow.Descriptor.End = []byte("\x04a0000010000")
		if err := receiver.store.HandleSnapshot(context.Background(), narrow, bytes.NewReader(whole)); err == nil {
			t.Error("keys beyond the range's end are taken in")
		}
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		if err := receiver.store.HandleSnapshot(ctx, header, bytes.NewReader(whole)); err == nil {
			t.Error("a cancelled snapshot is taken in")
		}
		if err := receiver.store.HandleSnapshot(context.Background(), header, bytes.NewReader(whole)); err != nil {
			t.Error(err)
		}
		if _, here := receiver.store.Replica(1); !here {
			t.Error("there is no replica")
		}
		stopMachines(machines, net)
	})
}

type failing struct{}

func (failing) Read([]byte) (int, error) { return 0, errors.New("the connection is lost") }

func TestPacerSharesTheRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pacer{bytesPerSecond: func() int64 { return 1 << 20 }}
		begin := time.Now()
		done := make(chan error)
		for range 4 {
			go func() {
				var err error
				for range 16 {
					err = errors.Join(err, p.wait(context.Background(), 64<<10))
				}
				done <- err
			}()
		}
		for range 4 {
			if err := <-done; err != nil {
				t.Fatal(err)
			}
		}
		if took := time.Since(begin); took < 3900*time.Millisecond || took > 4100*time.Millisecond {
			t.Errorf("4 MiB took %s", took)
		}
	})
}

func TestFlusherServesManyByOneFlush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var flushes atomic.Int64
		f := flusher{now: func() error {
			flushes.Add(1)
			time.Sleep(time.Second)
			return nil
		}}
		done := make(chan error)
		const callers = 200
		for i := range callers {
			go func() {
				time.Sleep(time.Duration(i) * 20 * time.Millisecond)
				asked := time.Now()
				err := f.flush()
				if took := time.Since(asked); took < time.Second || took > 2*time.Second {
					t.Errorf("a caller waited %s", took)
				}
				done <- err
			}()
		}
		for range callers {
			if err := <-done; err != nil {
				t.Fatal(err)
			}
		}
		if n := flushes.Load(); n > 6 {
			t.Errorf("%d flushes in 4 s", n)
		}
	})
}
