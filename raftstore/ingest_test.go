package raftstore

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/raftstore/engine"
)

// tableOf returns an SSTable with the keys prefix0 to prefix9.
func tableOf(s *Store, prefix, value string) ([]byte, error) {
	table := s.Engines.NewMemorySSTable()
	for i := range 10 {
		if err := table.Set(
			engine.AppendKey(nil, fmt.Appendf([]byte("\x04"), "%s%d", prefix, i)), []byte(value),
		); err != nil {
			return nil, err
		}
	}
	return table.Finish()
}

// putTable proposes the SSTable that tableOf returns.
func putTable(r *Replica, prefix, value string) error {
	content, err := tableOf(r.store, prefix, value)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	p, err := r.Propose(ctx, &Command{SSTable: content, LeaseSequence: r.Lease(r.store.Clock.Now()).Sequence})
	if err != nil {
		return err
	}
	return p.Wait(ctx)
}

// TestTablesSurviveACrash checks the replay after a crash that keeps ingested SSTables but loses the writes before and
// after them.
func TestTablesSurviveACrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(1)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		for _, step := range []func(*Replica) error{
			func(r *Replica) error { return put(r, "a5", "before") },
			func(r *Replica) error { return putTable(r, "a", "table") },
			func(r *Replica) error { return put(r, "a7", "after") },
			func(r *Replica) error { return putTable(r, "b", "table") },
		} {
			if err := step(holder(t, machines, 1)); err != nil {
				t.Fatal(err)
			}
		}
		check := func() {
			t.Helper()
			for i := range 10 {
				want := "table"
				if i == 7 {
					want = "after"
				}
				waitEqual(t, machines, fmt.Sprint("a", i), want)
				waitEqual(t, machines, fmt.Sprint("b", i), "table")
			}
		}
		check()
		for _, m := range machines {
			m.crash()
		}
		for _, m := range machines {
			m.start()
		}
		if err := put(holder(t, machines, 1), "c", "later"); err != nil {
			t.Fatal(err)
		}
		waitEqual(t, machines, "c", "later")
		check()
		for _, m := range machines {
			m.stop()
		}
		net.wait.Wait()
	})
}

// TestATableThatFindsNoRoom checks the fallback that writes an SSTable to the memtable.
func TestATableThatFindsNoRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachines(t, newNetwork(1), 1)[0]
		content := m.store.Engines.NewMemorySSTable()
		if err := content.Set(engine.AppendKey(nil, []byte("\x04k")), []byte("v")); err != nil {
			t.Fatal(err)
		}
		table, err := content.Finish()
		if err != nil {
			t.Fatal(err)
		}
		if err := m.store.ingestAsBatch(table); err != nil {
			t.Fatal(err)
		}
		if got := read(m, "k"); got != "v" {
			t.Fatalf("read %q", got)
		}
		m.stop()
	})
}
