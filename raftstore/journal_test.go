package raftstore

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestFastPathLosesNothing writes, splits, merges, replicates and unreplicates the ranges of one store, with flushes,
// journal checkpoints and power failures in between. Each write increments its key and its range's statistics, so a
// lost or duplicated write shows in one of them.
func TestFastPathLosesNothing(t *testing.T) {
	tier.Integration(t)
	for _, seed := range tier.Seeds(t, tier.Pick[uint64](1, 1, 6)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				net := newNetwork(seed)
				s := &fastPathStore{
					t: t, random: rand.New(rand.NewPCG(seed, 1)), machines: newMachines(t, net, 2),
					counts: map[string]int{}, lastRange: 1,
				}
				s.machine = s.machines[0]
				s.cacheBytes = 1 // Small memtables cause many checkpoints.
				s.restart()
				steps := []func(){
					s.writeSome, s.writeSome, s.writeMuch, s.split, s.split, s.merge, s.flush, s.share, s.restart,
					s.crash, s.failPower, s.failPower,
				}
				for range 40 {
					steps[s.random.IntN(len(steps))]()
					s.check()
				}
				stopMachines(s.machines, net)
			})
		})
	}
}

// fastPathStore is a machine together with its expected content.
type fastPathStore struct {
	*machine
	t         *testing.T
	random    *rand.Rand
	machines  []*machine
	counts    map[string]int // by key
	lastRange kvpb.RangeID
}

func (s *fastPathStore) key() string { return string(rune('a' + s.random.IntN(26))) }

func (s *fastPathStore) count(m *machine, key string) int {
	n, _ := strconv.Atoi(strings.TrimSpace(read(m, key)))
	return n
}

// countUp returns a command that increments a key.
func (s *fastPathStore) countUp(key string) *RangeCommand {
	r := holderAt(s.t, s.machines[:1], key)
	batch := s.store.Engines.State.NewBatch()
	s.counts[key]++
	_ = batch.Set(engine.AppendKey(nil, []byte("\x04"+key)),
		fmt.Append(nil, s.counts[key], strings.Repeat(" ", s.random.IntN(1<<s.random.IntN(21)))), nil)
	return &RangeCommand{
		Replica: r,
		Command: Command{
			Batch: batch.Repr(), Stats: kvpb.RangeStatistics{LiveCount: 1},
			LeaseSequence: r.Lease(s.store.Clock.Now()).Sequence,
		},
	}
}

func (s *fastPathStore) write(key string) {
	part := s.countUp(key)
	if err := propose(part.Replica, &part.Command); err != nil {
		s.t.Fatal(err)
	}
}

func (s *fastPathStore) writeSome() {
	for range s.random.IntN(60) {
		s.write(s.key())
	}
}

// writeMuch causes several checkpoints, after which the journal has no entries of other ranges.
func (s *fastPathStore) writeMuch() {
	key := s.key()
	for range 250 {
		s.write(key)
		synctest.Wait()
	}
}

func (s *fastPathStore) split() {
	key := s.key()
	if d := holderAt(s.t, s.machines[:1], key).Descriptor(); string(d.Start) != "\x04"+key {
		s.lastRange++
		splitAt(s.t, s.machines[:1], d.Range, s.lastRange, key)
	}
}

func (s *fastPathStore) merge() {
	if all := s.store.Replicas(); len(all) > 1 {
		left := s.random.IntN(len(all) - 1)
		mergeInto(s.t, s.machines[:1], all[left].id, all[left+1].id)
	}
}

func (s *fastPathStore) flush() {
	if err := s.store.Engines.State.Flush(); err != nil {
		s.t.Fatal(err)
	}
}

// share temporarily gives a range a second replica.
func (s *fastPathStore) share() {
	key, other := s.key(), []kvpb.ReplicaTarget{target(s.machines[1])}
	s.write(key)
	if err := holderAt(s.t, s.machines[:1], key).ChangeReplicas(s.t.Context(), other, nil); err != nil {
		s.t.Fatal(err)
	}
	s.write(key)
	if s.random.IntN(2) == 0 {
		s.writeMuch()
	}
	if s.random.IntN(2) == 0 {
		s.crash()
	}
	shared, _ := s.store.ReplicaFor([]byte("\x04" + key))
	shared.mu.Lock()
	_, err := shared.mu.log.Entries(shared.mu.log.truncatedIndex+1, shared.mu.log.last+1, math.MaxUint64)
	shared.mu.Unlock()
	if err != nil {
		s.t.Fatalf("what a follower may ask for: %v", err)
	}
	waitEqual(s.t, s.machines, key, read(s.machine, key))
	for r := holderAt(s.t, s.machines, key); r.store != s.store; r = holderAt(s.t, s.machines, key) {
		_ = r.TransferLease(s.t.Context(), s.id)
		time.Sleep(TickInterval)
	}
	r := holderAt(s.t, s.machines[:1], key)
	if err := r.ChangeReplicas(s.t.Context(), nil, []kvpb.StoreID{other[0].Store}); err != nil {
		s.t.Fatal(err)
	}
	if gone, ok := s.machines[1].store.Replica(r.id); ok {
		if err := gone.discard(); err != nil {
			s.t.Fatal(err)
		}
	}
}

func (s *fastPathStore) restart() {
	s.stop()
	s.start()
	for _, r := range s.store.Replicas() {
		if r.AppliedIndex() < r.replayTo {
			s.t.Errorf("after an orderly end range %d applies from %d to %d", r.id, r.AppliedIndex(), r.replayTo)
		}
	}
	s.awaitLeases()
}

func (s *fastPathStore) crash() {
	s.machine.crash()
	s.start()
	s.awaitLeases()
}

func (s *fastPathStore) awaitLeases() {
	for key := 'a'; key <= 'z'; key++ {
		holderAt(s.t, s.machines, string(key))
	}
	holder(s.t, s.machines, 1)
	for _, r := range s.store.Replicas() {
		if len(r.Descriptor().Replicas) > 1 {
			// The other replica may be the leader, and this one has to learn the commit index.
			time.Sleep(5 * time.Second)
		}
	}
}

// failPower writes two keys at a time until the power fails at some operation of the disk.
func (s *fastPathStore) failPower() {
	b := &blackout{at: -1, machines: s.machines[:1]}
	s.wrap = func(fs vfs.FS) vfs.FS { return errorfs.Wrap(fs, b) }
	s.restart()
	s.wrap = nil
	synctest.Wait()
	b.count.Store(b.at - 1 - s.random.Int64N(400))
	var first, second string
	var together bool
	for !b.happened() {
		first, second = s.key(), s.key()
		together = holderAt(s.t, s.machines[:1], first) != holderAt(s.t, s.machines[:1], second)
		if !together {
			s.write(first)
			continue
		}
		parts := []*RangeCommand{s.countUp(first), s.countUp(second)}
		if !s.store.ProposeAtomically(parts) {
			s.t.Fatal("sole replicas refuse what comes together")
		}
		WaitAll(s.t.Context(), parts)
	}
	s.stop()
	s.fs = b.disks[0]
	s.start()
	s.awaitLeases()
	if s.count(s.machine, first) < s.counts[first] { // The last write was not acknowledged before the failure.
		s.counts[first]--
		if together {
			s.counts[second]--
		}
	}
}

func (s *fastPathStore) check() {
	s.t.Helper()
	synctest.Wait()
	var writes, counted int64
	for key, want := range s.counts {
		if got := s.count(s.machine, key); got != want {
			s.t.Fatalf("%s has counted to %d, not to %d", key, got, want)
		}
		writes += int64(want)
	}
	for _, r := range s.store.Replicas() {
		counted += r.Statistics().LiveCount
	}
	if counted != writes {
		s.t.Fatalf("the ranges have counted %d writes of %d", counted, writes)
	}
	var journaled int64
	err := s.store.eachJournaled(func(_ kvpb.RangeID, e *raftpb.Entry) error {
		journaled += int64(len(e.Data))
		return nil
	})
	if err != nil || journaled > 2*s.store.Engines.Memory.StateMemtable {
		s.t.Fatalf("the journal has %d bytes: %v", journaled, err)
	}
}

// TestNothingIsClosedWhileStateIsAhead covers the replay of the journal. The state engine may then hold writes above
// the applied index, which the replay briefly overwrites with older values.
func TestNothingIsClosedWhileStateIsAhead(t *testing.T) {
	self := kvpb.ReplicaDescriptor{Store: 1, Replica: 1}
	r := &Replica{store: &Store{Config: Config{Store: 1, Engines: &engine.Engines{}}}, replicaID: 1, replayTo: 20}
	r.storeDescriptor(&kvpb.RangeDescriptor{Replicas: []kvpb.ReplicaDescriptor{self}})
	for index, want := range map[uint64]hlc.Timestamp{19: {}, 20: at(time.Second)} {
		r.view.Store(&view{
			appliedState: appliedState{index: index, lease: Lease{Holder: self}, closed: at(time.Second)},
		})
		if got := r.Closed(); got != want {
			t.Errorf("at %d it is closed up to %s, not %s", index, got, want)
		}
	}
}
