package sim

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/cmd/sim/damage"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/test/harness/tier"
)

// planRecovery waits until the recovery plan lists the expected number of lost nodes.
func (r *damageRun) planRecovery(m *cluster.Machine, lost int) (plan *node.Recovery) {
	r.t.Helper()
	r.Await("a recovery can be planned", func(ctx context.Context) bool {
		var err error
		plan, err = m.Connection().PlanRecovery(ctx)
		return err == nil && len(plan.Lost) == lost
	})
	return plan
}

// recover carries out a plan. It restarts the survivors when they ask for it, as cmd/cairn does.
func (r *damageRun) recover(plan *node.Recovery, survivors ...*cluster.Machine) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- survivors[0].Connection().Recover(ctx, plan) }()
	r.Await("the recovery has ended", func(context.Context) bool {
		for _, m := range survivors {
			if _, restart := errors.AsType[*node.RestartError](m.Failure()); restart {
				m.Start()
			}
		}
		return len(done) > 0
	})
	r.must(<-done)
}

func TestRecoveryFromOneOfThree(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		damaged, survivor, lost := r.Machines()[0], r.Machines()[1], r.Machines()[2]
		if plan := r.planRecovery(survivor, 0); len(plan.Ranges) > 0 {
			t.Fatalf("the plan for a healthy cluster has %d ranges", len(plan.Ranges))
		}
		// Every commit from here on needs the survivor, which may not learn that the last one is committed.
		lost.Kill()
		r.write(20, 100)
		damaged.Kill()
		oldID := damaged.ID()
		r.must(damage.Case{Action: damage.Delete, Pattern: "log"}.Apply(
			damaged.Disk().Files(), cluster.StoreDir, r.random))
		damaged.Start()
		r.recover(r.planRecovery(survivor, 2), survivor)
		r.checkComplete()
		r.write(4, 100)

		// The lost node cannot tell the survivor from a copy that was recovered for a rehearsal, so it only waits.
		lost.Start()
		r.awaitHealth(lost, http.StatusServiceUnavailable, "decommissioned")
		lost.Kill()
		lost.Disk().Replace(crashfs.New())
		r.must(r.start(lost))
		r.checkRebuilt(damaged, oldID)
		survivor.Kill()
		r.checkComplete()
	})
}

func TestRecoveryIsRefusedIfALostNodeReturns(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		machines := r.Machines()
		machines[1].Kill()
		machines[2].Kill()
		plan := r.planRecovery(machines[0], 2)
		r.must(r.start(machines[1]))
		r.awaitHealth(machines[0], http.StatusOK, "")
		err := machines[0].Connection().Recover(context.Background(), plan)
		if err == nil || !strings.Contains(err.Error(), "was not applied") {
			t.Fatalf("applying an outdated plan returned %v", err)
		}
	})
}

// TestRecoveryFromTwoOfFive loses all replicas of one range, and the quorum of another.
func TestRecoveryFromTwoOfFive(t *testing.T) {
	tier.Integration(t)
	simulateDamage(t, 5, func(t *testing.T, r *damageRun) {
		machines := r.Machines()
		r.write(20, 100)
		place := func(key []byte, on ...int) {
			var targets []kvpb.ReplicaTarget
			for _, i := range on {
				s := machines[i].Node().Server()
				targets = append(targets, kvpb.ReplicaTarget{Node: s.Node, Store: s.Store})
			}
			r.Await("the replicas have moved", func(ctx context.Context) bool {
				return r.ChangeReplicas(ctx, key, targets) == nil
			})
		}
		place(keys.Min, 0, 1, 2)
		place(damageRowKey(1), 1, 3, 4)
		place(damageRowKey(0), 2, 3, 4)
		time.Sleep(500 * time.Millisecond) // Let the former members learn of their removal.
		for _, m := range machines[2:] {
			m.Remove()
		}
		plan := r.planRecovery(machines[0], 3)
		empty := slices.IndexFunc(plan.Ranges, func(x raftstore.RangeRecovery) bool { return x.Source == nil })
		if empty < 0 || !plan.Ranges[empty].Descriptor.Contains(damageRowKey(0)) {
			t.Fatalf("the plan does not report the lost range: %+v", plan.Ranges)
		}
		r.recover(plan, machines[0], machines[1])
		r.write(4, 100)
		if rows := r.count(); rows != 10+4 {
			t.Errorf("there are %d rows, want the 10 of the surviving range and 4 new ones", rows)
		}
		r.awaitReplicated(machines[0], machines[1], r.Join())
	})
}

// TestSalvageOfASingleNode checks that each damaged store either cannot be salvaged, or serves afterwards with at least
// the rows that were written before the reported time.
func TestSalvageOfASingleNode(t *testing.T) {
	tier.Integration(t)
	simulateDamage(t, 1, func(t *testing.T, r *damageRun) {
		m := r.Machines()[0]
		var written []time.Time
		for row := range 12 {
			if row == 6 {
				m.Stop()
				r.must(r.start(m))
			}
			r.write(1, 2000)
			written = append(written, time.Now())
			time.Sleep(2 * time.Second)
		}
		m.Kill()
		intact := m.Disk().Files()
		for _, c := range damage.All() {
			m.Disk().Replace(copyOf(intact))
			r.must(c.Apply(m.Disk().Files(), cluster.StoreDir, r.random))
			salvage, err := node.PrepareSalvage(m.Disk().Files(), cluster.StoreDir, node.StoreKeys{})
			if err != nil {
				if strings.HasPrefix(c.Pattern, "log") && !strings.Contains(err.Error(), "is not damaged") {
					t.Errorf("%s: %v", c, err)
				}
				continue
			}
			_, err = salvage.Commit()
			r.must(err)
			r.must(r.start(m))
			promised, _ := slices.BinarySearchFunc(written, salvage.CompleteUntil, time.Time.Compare)
			rows := r.count()
			t.Logf("%s: %d rows are left, and %d were promised", c, rows, promised)
			// The rows in a lost SSTable are gone whatever their age. Salvage.Losses would name their tables, but the
			// keys of this test have no descriptors.
			if rows < max(promised, 6) && !strings.HasSuffix(c.String(), "state:*.sst") {
				t.Errorf("%s: too few rows are left", c)
			}
			m.Kill()
		}
	})
}
