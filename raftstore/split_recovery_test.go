package raftstore

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// lastOf returns a replica's last log index and its current term.
func lastOf(t *testing.T, m *machine, id kvpb.RangeID) (index, term uint64) {
	t.Helper()
	r, ok := m.store.Replica(id)
	if !ok {
		t.Fatalf("store %d has no replica of range %d", m.id, id)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.mu.log.last, r.mu.term
}

// TestSplitReplicasKeepTheirPromises crashes the stores so that the state engine loses a split. Other replicas rely on
// what the right-hand replica has synced, so the store must recreate it before it accepts messages. A snapshot of the
// left range would skip the split.
func TestSplitReplicasKeepTheirPromises(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(5)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		for _, m := range machines {
			if err := m.store.Engines.State.Flush(); err != nil {
				t.Fatal(err)
			}
		}
		splitAt(t, machines, 1, 2, "m")
		splitAt(t, machines, 2, 3, "t")
		for _, key := range []string{"a", "n", "z"} {
			if err := put(holderAt(t, machines, key), key, "1"); err != nil {
				t.Fatal(err)
			}
		}
		waitEqual(t, machines, "z", "1")
		for _, m := range machines {
			setCut(net, m.id, true)
		}
		for _, m := range machines {
			var before [4][2]uint64
			for id := range kvpb.RangeID(4) {
				if id > 0 {
					before[id][0], before[id][1] = lastOf(t, m, id)
				}
			}
			m.crash()
			m.start()
			for id := kvpb.RangeID(1); id < 4; id++ {
				if last, term := lastOf(t, m, id); last < before[id][0] || term < before[id][1] {
					t.Errorf("store %d: range %d has %d in term %d; it had %d in term %d", m.id, id, last, term,
						before[id][0], before[id][1])
				}
			}
		}
		for _, m := range machines {
			setCut(net, m.id, false)
		}
		if err := put(holderAt(t, machines, "z"), "z", "2"); err != nil {
			t.Fatal(err)
		}
		waitEqual(t, machines, "z", "2")
		waitEqual(t, machines, "n", "1")
		stopMachines(machines, net)
	})
}

// splitAt splits a range at a key.
func splitAt(t *testing.T, machines []*machine, id, right kvpb.RangeID, key string) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(TickInterval) {
		r := holder(t, machines, id)
		s, err := r.NewSplit([]byte("\x04"+key), right, kvpb.RangeStatistics{}, 0)
		if err != nil {
			return // An earlier attempt with an ambiguous result has succeeded.
		}
		if err = propose(r, &Command{Split: s}); err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

// TestPowerFailureWhileRangesSplitAndMerge cuts the power of all stores at once, at every nth disk operation, while
// ranges are split, written and merged. All acknowledged writes must survive.
func TestPowerFailureWhileRangesSplitAndMerge(t *testing.T) {
	tier.Integration(t)
	step := int64(29)
	if !tier.IsLong() {
		step = 101
	}
	for at := int64(1); ; at += step {
		reached := false
		t.Run(fmt.Sprint("operation ", at), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { reached = failPower(t, at) })
		})
		if !reached || t.Failed() {
			return
		}
	}
}

// blackout clones all disks at a given operation, as a power failure would leave them.
type blackout struct {
	at       int64
	machines []*machine
	count    atomic.Int64
	disks    []*crashfs.FS
}

// MaybeError implements errorfs.Injector.
func (b *blackout) MaybeError(errorfs.Op) error {
	if b.count.Add(1) != b.at {
		return nil
	}
	// The disks are cloned one after another, so stop all messages first. Otherwise one clone could reflect a message
	// that the sender's clone does not.
	for _, m := range b.machines {
		setCut(m.net, m.id, true)
	}
	for _, m := range b.machines {
		b.disks = append(b.disks, m.fs.CrashClone(vfs.CrashCloneCfg{}))
	}
	for _, m := range b.machines {
		setCut(m.net, m.id, false)
	}
	return nil
}

func (b *blackout) String() string { return "blackout" }

func (b *blackout) happened() bool { return b.count.Load() >= b.at }

func failPower(t *testing.T, at int64) (reached bool) {
	net := newNetwork(uint64(at))
	machines := newMachines(t, net, 3)
	replicate(t, machines, 1)
	b := &blackout{at: at, machines: machines}
	for _, m := range machines {
		m.stop()
	}
	for _, m := range machines {
		m.wrap = func(fs vfs.FS) vfs.FS { return errorfs.Wrap(fs, b) }
		m.start()
	}
	acknowledged := map[string]string{}
	write := func(round int) {
		for _, key := range []string{"a", "n", "u", "z"} {
			value := fmt.Sprint(round)
			if err := put(holderAt(t, machines, key), key, value); err == nil && !b.happened() {
				acknowledged[key] = value
			}
		}
	}
	write(1)
	splitAt(t, machines, 1, 2, "m")
	write(2)
	splitAt(t, machines, 2, 3, "t")
	splitAt(t, machines, 3, 4, "x")
	write(3)
	mergeInto(t, machines, 1, 2)
	write(4)
	splitAt(t, machines, 1, 5, "k")
	write(5)
	reached = b.happened()
	for _, m := range machines {
		m.stop()
	}
	net.wait.Wait() // Drop the messages that were sent after the power failure.
	for i, m := range machines {
		m.wrap = nil
		if reached {
			m.fs = b.disks[i]
		}
	}
	for _, m := range machines {
		m.start()
	}
	time.Sleep(10 * time.Second) // Let the stores replay their logs.
	for _, m := range machines {
		if r, ok := m.store.Replica(2); ok && r.Frozen() != nil {
			finishMerge(t, machines, 1, 2)
			break
		}
	}
	for key, value := range acknowledged {
		r := holderAt(t, machines, key)
		if got := read(machineOf(machines, r), key); got < value {
			t.Errorf("%s is %q, %q was acknowledged", key, got, value)
		}
	}
	for _, key := range []string{"a", "n", "u", "z"} {
		if err := put(holderAt(t, machines, key), key, "9"); err != nil {
			t.Fatal(err)
		}
		waitEqual(t, machines, key, "9")
		awaitSame(t, machines, holderAt(t, machines, key).Descriptor())
	}
	stopMachines(machines, net)
	return reached
}

func machineOf(machines []*machine, r *Replica) *machine {
	for _, m := range machines {
		if m.store == r.store {
			return m
		}
	}
	return nil
}

// mergeInto merges the range right into its left neighbor.
func mergeInto(t *testing.T, machines []*machine, left, right kvpb.RangeID) {
	t.Helper()
	l, r := holder(t, machines, left), holder(t, machines, right)
	for l.store != r.store {
		_ = r.TransferLease(t.Context(), l.store.Config.Store)
		l, r = holder(t, machines, left), holder(t, machines, right)
	}
	freezeRange(t, l, r)
	finishMerge(t, machines, left, right)
}

// finishMerge completes a merge whose right-hand range is already frozen.
func finishMerge(t *testing.T, machines []*machine, left, right kvpb.RangeID) {
	t.Helper()
	r := holder(t, machines, right)
	awaitAll(t, r, r.Frozen().Index)
	l := holder(t, machines, left)
	for l.store != r.store { // After a restart, the ranges elect their leaders separately.
		_ = l.TransferLease(t.Context(), r.store.Config.Store)
		time.Sleep(TickInterval)
		l, r = holder(t, machines, left), holder(t, machines, right)
	}
	here, _ := l.store.Replica(right)
	for here.Frozen() == nil {
		time.Sleep(TickInterval)
	}
	merge, err := l.NewMerge(here, hlc.Timestamp{})
	if err != nil {
		t.Fatal(err)
	}
	if err := propose(l, &Command{Merge: merge}); err != nil {
		t.Fatal(err)
	}
}
