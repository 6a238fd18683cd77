package raftstore

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// stallable is a disk whose syncs wait while hold is set.
type stallable struct {
	hold atomic.Pointer[chan struct{}]
}

func (s *stallable) wrap(fs vfs.FS) vfs.FS {
	return errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		switch op.Kind {
		case errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo:
			if c := s.hold.Load(); c != nil {
				<-*c
			}
		}
		return nil
	}))
}

func (s *stallable) stall() {
	c := make(chan struct{})
	s.hold.Store(&c)
}

func (s *stallable) release() { close(*s.hold.Swap(nil)) }

// TestStalledDiskGivesLeasesUp checks that other stores take over within seconds, and that the store returns when its
// disk does.
func TestStalledDiskGivesLeasesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(1)
		var disks []*stallable
		var machines []*machine
		for i := range 3 {
			d := &stallable{}
			m := &machine{t: t, net: net, id: kvpb.StoreID(i + 1), fs: crashfs.New(), wrap: d.wrap}
			m.start()
			machines, disks = append(machines, m), append(disks, d)
		}
		if err := machines[0].store.Bootstrap(); err != nil {
			t.Fatal(err)
		}
		replicate(t, machines, 1)
		r := holder(t, machines, 1)
		if err := put(r, "a", "1"); err != nil {
			t.Fatal(err)
		}
		at := slices.IndexFunc(machines, func(m *machine) bool { return m.store == r.store })
		disks[at].stall()
		begin := time.Now()
		// Cause a sync, so that the stall is noticed.
		if err := put(r, "b", "1"); err == nil {
			t.Error("a write was acknowledged that is not applied")
		}
		others := slices.Delete(slices.Clone(machines), at, at+1)
		next := holder(t, others, 1)
		if err := put(next, "a", "2"); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(begin); took > 10*time.Second {
			t.Errorf("others took over after %s", took)
		}
		if machines[at].store.Condition() != kvpb.DiskStalled {
			t.Error("the stall was not noticed")
		}
		disks[at].release()
		waitEqual(t, machines, "a", "2")
		if machines[at].store.Condition() == kvpb.DiskStalled {
			t.Error("the disk is back, and the store is not")
		}
		if err := put(holder(t, machines, 1), "a", "3"); err != nil {
			t.Fatal(err)
		}
		waitEqual(t, machines, "a", "3")
		stopMachines(machines, net)
	})
}

// TestCorruptFileStopsTheStore checks that reading a corrupt block returns an error, never a wrong value, and stops the
// store with a message.
func TestCorruptFileStopsTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(2)
		var failure atomic.Pointer[error]
		m := &machine{t: t, net: net, id: 1, fs: crashfs.New(), failed: func(err error) { failure.Store(&err) }}
		m.start()
		machines := []*machine{m}
		if err := m.store.Bootstrap(); err != nil {
			t.Fatal(err)
		}
		fill(t, machines, "k", 2<<20)
		m.stop()
		m.start()
		corruptTables(t, m.fs, m.fs.PathJoin("store", "state"))
		wrong := 0
		iter, err := m.store.Engines.State.NewIter(nil)
		if err != nil {
			t.Fatal(err)
		}
		for iter.SeekGE(engine.AppendKey(nil, []byte("\x04k"))); iter.Valid(); iter.Next() {
			wrong++
		}
		if err := errors.Join(iter.Error(), iter.Close()); err == nil {
			t.Errorf("%d pairs were read without an error", wrong)
		}
		deadline := time.Now().Add(10 * time.Second)
		for failure.Load() == nil && time.Now().Before(deadline) {
			time.Sleep(10 * time.Millisecond)
		}
		if err := failure.Load(); err == nil || !strings.Contains((*err).Error(), "corrupt") {
			t.Errorf("the store has not stopped for it: %v", err)
		}
		m.stop()
	})
}

// corruptTables flips bits in each large SSTable of a directory. It spares the first blocks, which hold the metadata
// that the store needs to start.
func corruptTables(t *testing.T, fs *crashfs.FS, dir string) {
	t.Helper()
	names, err := fs.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(1, 1))
	for _, name := range names {
		if !strings.HasSuffix(name, ".sst") {
			continue
		}
		path := fs.PathJoin(dir, name)
		file, err := fs.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		all, err := io.ReadAll(file)
		if err := errors.Join(err, file.Close()); err != nil {
			t.Fatal(err)
		}
		const first = 64 << 10
		for range len(all) / (2 * first) {
			all[first+random.IntN(len(all)*8/10-first)] ^= 0x10
		}
		file, err = fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
		if err != nil {
			t.Fatal(err)
		}
		_, err = file.WriteAt(all, 0)
		if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
			t.Fatal(fmt.Errorf("%s: %w", path, err))
		}
	}
}
