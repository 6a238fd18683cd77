package raftstore

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/raftstore/engine"
)

// sideloadedPaths returns the files beside a machine's Raft log.
func sideloadedPaths(m *machine) (paths []string) {
	dir := m.store.Engines.LogDir()
	names, err := m.fs.List(dir)
	if err != nil {
		m.t.Fatal(err)
	}
	for _, name := range names {
		if strings.HasPrefix(name, "range-") {
			paths = append(paths, m.fs.PathJoin(dir, name))
		}
	}
	return paths
}

func wantSideloaded(m *machine, count int) {
	m.t.Helper()
	if paths := sideloadedPaths(m); len(paths) != count {
		m.t.Fatalf("store %d has the files %q, but should have %d", m.id, paths, count)
	}
}

func mustPutTable(t *testing.T, machines []*machine, prefix string) {
	t.Helper()
	if err := putTable(holder(t, machines, 1), prefix, "table"); err != nil {
		t.Fatal(err)
	}
}

func TestAThinEntryIsCompletedExactly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachines(t, newNetwork(1), 1)[0]
		defer m.stop()
		files := &m.store.sideloader
		if files.write(1, (&Command{Batch: []byte("batch")}).Append(nil)) != nil {
			t.Fatal("a command without an SSTable was sideloaded")
		}
		table, err := tableOf(m.store, "a", "value")
		if err != nil {
			t.Fatal(err)
		}
		data := (&Command{SSTable: table, LeaseSequence: 3, id: 7}).Append(nil)
		thin := files.write(1, data)
		if thin == nil || len(thin.data) > 100 {
			t.Fatalf("the thin entry is %v", thin)
		}
		e := &raftpb.Entry{Data: thin.data}
		if err := files.inline(1, e); err != nil || !bytes.Equal(e.GetData(), data) {
			t.Fatalf("the completed entry is %x, with the error %v", e.GetData(), err)
		}
	})
}

// TestAnIngestionSoonNeedsNoLog also checks that TrimLogs keeps the entries that a follower lacks.
func TestAnIngestionSoonNeedsNoLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(1)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		machines[2].stop()
		mustPutTable(t, machines[:2], "a")
		leader := holder(t, machines[:2], 1)
		time.Sleep(2 * stallAfter)
		wantKept := func(count int) {
			t.Helper()
			leader.mu.Lock()
			leader.mu.log.bytes += negligibleLogBytes
			leader.mu.Unlock()
			leader.store.TrimLogs()
			wantSideloaded(machines[leader.store.Config.Store-1], count)
		}
		wantKept(1)
		machines[2].start()
		waitEqual(t, machines, "a0", "table")
		time.Sleep(time.Second)
		wantKept(0)
		for _, m := range machines {
			m.stop()
		}
		net.wait.Wait()
	})
}

// TestAFollowerCatchesUpFromSideloadedFiles restarts the leaders, so that they have the entries only on disk.
func TestAFollowerCatchesUpFromSideloadedFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(1)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		machines[2].stop()
		for _, prefix := range []string{"a", "b"} {
			mustPutTable(t, machines[:2], prefix)
		}
		for _, m := range machines[:2] {
			m.crash()
		}
		for _, m := range machines {
			m.start()
		}
		holder(t, machines, 1)
		waitEqual(t, machines, "b9", "table")
		waitEqual(t, machines, "a0", "table")
		for _, m := range machines {
			wantSideloaded(m, 2) // The third store has received entries, and not a snapshot.
			if err := m.store.Engines.State.Flush(); err != nil {
				t.Fatal(err)
			}
			r := m.store.Replicas()[0]
			r.truncate(r.view.Load().index)
			m.store.sideloader.sweep()
			wantSideloaded(m, 0)
			m.crash() // The truncation must not be lost now.
			m.start()
			log := m.store.Replicas()[0].mu.log
			if log.truncatedIndex == initialIndex {
				t.Errorf("store %d has removed files to which its log still refers", m.id)
			}
		}
		waitEqual(t, machines, "a0", "table")
		for _, m := range machines {
			m.stop()
		}
		net.wait.Wait()
	})
}

func TestSideloadedFilesOfASingleReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machines := newMachines(t, newNetwork(1), 1)
		m := machines[0]
		mustPutTable(t, machines, "a")
		m.store.sideloader.sweep()
		wantSideloaded(m, 1)
		if err := m.store.Engines.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
		r := holder(t, machines, 1)
		r.truncate(r.AppliedIndex())
		m.store.sideloader.sweep()
		wantSideloaded(m, 0)

		// The replay after a crash needs the second file. It would otherwise undo the SSTable with the earlier write.
		if err := put(holder(t, machines, 1), "b1", "before"); err != nil {
			t.Fatal(err)
		}
		mustPutTable(t, machines, "b")
		orphan := m.store.sideloader.path(1, 12345)
		if err := engine.WriteFile(m.fs, orphan, []byte("left by a crash")); err != nil {
			t.Fatal(err)
		}
		m.crash()
		m.start()
		holder(t, machines, 1)
		waitEqual(t, machines, "a1", "table")
		waitEqual(t, machines, "b1", "table")
		if slices.Contains(sideloadedPaths(m), orphan) {
			t.Error("a file without an entry was kept")
		}
		m.stop()
	})
}

func TestADamagedSideloadedFileDamagesTheStore(t *testing.T) {
	for _, missing := range []bool{false, true} {
		t.Run(fmt.Sprint("missing=", missing), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := newMachines(t, newNetwork(1), 1)[0]
				defer m.stop()
				var reported error
				m.failed = func(err error) { reported = err }
				thin := m.store.sideloader.write(1, (&Command{SSTable: []byte("table")}).Append(nil))
				path := m.store.sideloader.path(1, thin.file.number)
				err := engine.WriteFile(m.fs, path, []byte("cable"))
				if missing {
					err = m.fs.Remove(path)
				}
				if err != nil {
					t.Fatal(err)
				}
				err = m.store.sideloader.inline(1, &raftpb.Entry{Data: thin.data})
				if _, ok := errors.AsType[*engine.DamageError](reported); !ok || err == nil ||
					pebble.IsCorruptionError(err) == missing {
					t.Fatalf("the read returned %v, and the store reported %v", err, reported)
				}
			})
		})
	}
}
