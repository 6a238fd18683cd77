package raftstore

import (
	"testing"
	"testing/synctest"

	"github.com/cairndb/cairn/raftstore/engine"
)

func TestProposeAtomically(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(1)
		machines := newMachines(t, net, 2)
		m := machines[0]
		splitAt(t, machines[:1], 1, 2, "m")
		// expect proposes a write to each range atomically. The right-hand command's lease sequence is reduced by
		// older.
		expect := func(taken bool, value string, older int64) {
			t.Helper()
			var parts []*RangeCommand
			for _, key := range []string{"z", "a"} {
				r := holderAt(t, machines, key)
				if err := put(r, key, "before"); err != nil {
					t.Fatal(err)
				}
				batch := m.store.Engines.State.NewBatch()
				defer batch.Close()
				batch.Set(engine.AppendKey(nil, []byte("\x04"+key)), []byte(value), nil)
				parts = append(parts, &RangeCommand{
					Replica: r,
					Command: Command{Batch: batch.Repr(), LeaseSequence: r.Lease(m.store.Clock.Now()).Sequence},
				})
			}
			parts[0].Command.LeaseSequence -= older
			if m.store.ProposeAtomically(parts) != taken {
				t.Fatalf("%s: taken is not %t", value, taken)
			}
			if synctest.Wait(); !taken {
				value = "before"
			}
			if a, z := read(m, "a"), read(m, "z"); a != value || z != value {
				t.Errorf("%q and %q, not %q", a, z, value)
			}
		}
		expect(false, "of a lease that has ended", 1)
		expect(true, "both", 0)
		m.crash()
		m.start()
		waitEqual(t, machines[:1], "a", "both")
		waitEqual(t, machines[:1], "z", "both")
		replicate(t, machines, 2)
		expect(false, "for a range with another replica", 0)
		stopMachines(machines, net)
	})
}
