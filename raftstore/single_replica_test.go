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

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestSingleReplicasLoseNothing writes, splits, merges, replicates and unreplicates the ranges of one store, with
// flushes and power failures in between. Each write increments its key and its range's statistics, so a
// lost or duplicated write shows in one of them.
func TestSingleReplicasLoseNothing(t *testing.T) {
	tier.Integration(t)
	for _, seed := range tier.Seeds(t, tier.Pick[uint64](1, 1, 6)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				net := newNetwork(seed)
				s := &countingStore{
					t: t, random: rand.New(rand.NewPCG(seed, 1)), machines: newMachines(t, net, 2),
					counts: map[string]int{}, lastRange: 1,
				}
				s.machine = s.machines[0]
				s.cacheBytes = 1 // Small memtables cause many flushes.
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

// countingStore is a machine together with its expected content.
type countingStore struct {
	*machine
	t         *testing.T
	random    *rand.Rand
	machines  []*machine
	counts    map[string]int // by key
	lastRange kvpb.RangeID
}

func (s *countingStore) key() string { return string(rune('a' + s.random.IntN(26))) }

func (s *countingStore) count(m *machine, key string) int {
	n, _ := strconv.Atoi(strings.TrimSpace(read(m, key)))
	return n
}

// countUp returns a command that increments a key.
func (s *countingStore) countUp(key string) (*Replica, *Command) {
	r := holderAt(s.t, s.machines[:1], key)
	batch := s.store.Engines.State.NewBatch()
	s.counts[key]++
	_ = batch.Set(engine.AppendKey(nil, []byte("\x04"+key)),
		fmt.Append(nil, s.counts[key], strings.Repeat(" ", s.random.IntN(1<<s.random.IntN(21)))), nil)
	return r, &Command{
		Batch: batch.Repr(), Stats: kvpb.RangeStatistics{LiveCount: 1},
		LeaseSequence: r.Lease(s.store.Clock.Now()).Sequence,
	}
}

func (s *countingStore) write(key string) {
	if err := propose(s.countUp(key)); err != nil {
		s.t.Fatal(err)
	}
}

func (s *countingStore) writeSome() {
	for range s.random.IntN(60) {
		s.write(s.key())
	}
}

// writeMuch causes several flushes and truncations of one log.
func (s *countingStore) writeMuch() {
	key := s.key()
	for range 250 {
		s.write(key)
		synctest.Wait()
	}
}

func (s *countingStore) split() {
	key := s.key()
	if d := holderAt(s.t, s.machines[:1], key).Descriptor(); string(d.Start) != "\x04"+key {
		s.lastRange++
		splitAt(s.t, s.machines[:1], d.Range, s.lastRange, key)
	}
}

func (s *countingStore) merge() {
	if all := s.store.Replicas(); len(all) > 1 {
		left := s.random.IntN(len(all) - 1)
		mergeInto(s.t, s.machines[:1], all[left].id, all[left+1].id)
	}
}

func (s *countingStore) flush() {
	if err := s.store.Engines.State.Flush(); err != nil {
		s.t.Fatal(err)
	}
}

// share temporarily gives a range a second replica.
func (s *countingStore) share() {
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

func (s *countingStore) restart() {
	s.stop()
	s.start()
	for _, r := range s.store.Replicas() {
		if r.AppliedIndex() < r.replayTo {
			s.t.Errorf("after an orderly end range %d applies from %d to %d", r.id, r.AppliedIndex(), r.replayTo)
		}
	}
	s.awaitLeases()
}

func (s *countingStore) crash() {
	s.machine.crash()
	s.start()
	s.awaitLeases()
}

func (s *countingStore) awaitLeases() {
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

// failPower writes until the power fails at some operation of the disk.
func (s *countingStore) failPower() {
	b := &blackout{at: -1, machines: s.machines[:1]}
	s.wrap = func(fs vfs.FS) vfs.FS { return errorfs.Wrap(fs, b) }
	s.restart()
	s.wrap = nil
	synctest.Wait()
	b.count.Store(b.at - 1 - s.random.Int64N(400))
	var last string
	for !b.happened() {
		last = s.key()
		s.write(last)
	}
	s.stop()
	s.fs = b.disks[0]
	s.start()
	s.awaitLeases()
	if s.count(s.machine, last) < s.counts[last] { // The last write was not acknowledged before the failure.
		s.counts[last]--
	}
}

func (s *countingStore) check() {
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
}
