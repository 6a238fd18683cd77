package raftstore

import (
	"context"
	"fmt"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestFollowersHearOfCommitsWithTheNextEntry checks that a commit needs no message of its own while more entries
// follow, and that followers still learn of the last commit.
func TestFollowersHearOfCommitsWithTheNextEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(1)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		leader := holder(t, machines, 1)
		held := 0
		for i := range 20 {
			putNow(t, leader, "k", strconv.Itoa(i))
			leader.mu.Lock()
			held = max(held, len(leader.mu.commits.messages))
			leader.mu.Unlock()
		}
		if held != 2 {
			t.Errorf("at most %d followers waited to be told of a commit, want both", held)
		}
		waitEqual(t, machines, "k", "19")
		stopMachines(machines, net)
	})
}

// TestRemovedReplicaLearnsOfItsRemoval gives the leader a slow disk, so that the removal is committed well before the
// leader applies it.
func TestRemovedReplicaLearnsOfItsRemoval(t *testing.T) {
	for _, seed := range tier.Seeds(t, 4) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { removeUnderSlowLeader(t, seed) })
		})
	}
}

func removeUnderSlowLeader(t *testing.T, seed uint64) {
	net := newNetwork(seed)
	var slow atomic.Int64 // the store with the slow disk
	var machines []*machine
	for i := range 4 {
		wrap := func(fs vfs.FS) vfs.FS {
			return errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
				switch op.Kind {
				case errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo:
					if slow.Load() == int64(i+1) {
						time.Sleep(10 * time.Millisecond)
					}
				}
				return nil
			}))
		}
		m := &machine{t: t, net: net, id: kvpb.StoreID(i + 1), fs: crashfs.New(), wrap: wrap}
		m.start()
		machines = append(machines, m)
	}
	if err := machines[0].store.Bootstrap(); err != nil {
		t.Fatal(err)
	}
	replicate(t, machines, 1)
	leader := holder(t, machines, 1)
	slow.Store(int64(leader.store.Config.Store))
	gone := machines[leader.store.Config.Store%4]
	if err := leader.ChangeReplicas(context.Background(), nil, []kvpb.StoreID{gone.id}); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(2 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		if _, here := gone.store.Replica(1); !here {
			break
		}
		if time.Now().After(deadline) {
			t.Fatal("the replica does not know that it was removed")
		}
	}
	stopMachines(machines, net)
}
