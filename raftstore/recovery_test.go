package raftstore

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// survivor describes the replica on a store of a range with voters on the given stores. An empty bound is the end of
// the key space.
func survivor(
	store int, id kvpb.RangeID, start, end string, generation int64, lastIndex uint64, voters ...int,
) ReplicaReport {
	replica := func(n int) kvpb.ReplicaDescriptor {
		return kvpb.ReplicaDescriptor{Node: kvpb.NodeID(n), Store: kvpb.StoreID(n), Replica: kvpb.ReplicaID(n)}
	}
	d := kvpb.RangeDescriptor{Range: id, Start: keys.Min, End: keys.Max, Generation: generation, NextReplicaID: 9}
	if start != "" {
		d.Start = []byte("\x04" + start)
	}
	if end != "" {
		d.End = []byte("\x04" + end)
	}
	for _, n := range voters {
		d.Replicas = append(d.Replicas, replica(n))
	}
	return ReplicaReport{Descriptor: d, Self: replica(store), LastTerm: 6, LastIndex: lastIndex}
}

func describePlan(replicas []ReplicaReport) string {
	var stores []StoreReport
	for _, r := range replicas {
		i := slices.IndexFunc(stores, func(s StoreReport) bool { return s.Store == r.Self.Store })
		if i < 0 {
			i, stores = len(stores), append(stores, StoreReport{Node: r.Self.Node, Store: r.Self.Store})
		}
		stores[i].Replicas = append(stores[i].Replicas, r)
	}
	plan, err := PlanRecovery(stores)
	if err != nil {
		return err.Error()
	}
	var steps []string
	for _, r := range plan.Ranges {
		if d := r.Descriptor; r.Source == nil {
			steps = append(steps, fmt.Sprintf("empty %s-%s on %d", d.Start[1:], d.End[1:], d.Replicas[0].Store))
		} else {
			steps = append(steps, fmt.Sprintf("keep r%d on %d", d.Range, d.Replicas[0].Store))
		}
	}
	for _, d := range plan.Discards {
		steps = append(steps, fmt.Sprintf("discard r%d on %d", d.Range, d.Replica.Store))
	}
	return strings.Join(append(steps, fmt.Sprint("lost ", plan.Lost)), ", ")
}

func TestPlanRecovery(t *testing.T) {
	for _, c := range []struct {
		name     string
		replicas []ReplicaReport
		want     string
	}{
		{"a quorum survives",
			[]ReplicaReport{survivor(1, 1, "", "", 1, 20, 1, 2, 3), survivor(2, 1, "", "", 1, 20, 1, 2, 3)},
			"lost [{3 3}]"},
		{"the longest log is kept",
			[]ReplicaReport{survivor(1, 1, "", "", 1, 20, 1, 2, 3, 4, 5), survivor(2, 1, "", "", 1, 21, 1, 2, 3, 4, 5)},
			"keep r1 on 2, discard r1 on 1, lost [{3 3} {4 4} {5 5}]"},
		{"a member that has no replica does not count for the quorum",
			[]ReplicaReport{survivor(1, 1, "", "m", 2, 20, 1, 2, 3), survivor(2, 1, "", "m", 2, 20, 1, 2, 3),
				survivor(2, 2, "m", "", 2, 20, 1, 2, 3)},
			"keep r2 on 2, lost [{3 3}]"},
		{"a range that was merged away is discarded",
			[]ReplicaReport{survivor(1, 1, "", "", 3, 20, 1, 3, 4), survivor(2, 2, "m", "", 2, 99, 2, 3, 4)},
			"keep r1 on 1, discard r2 on 2, lost [{3 3} {4 4}]"},
		{"a gap becomes an empty range",
			[]ReplicaReport{survivor(2, 1, "", "g", 2, 20, 2), survivor(1, 3, "m", "", 2, 20, 1)},
			"empty g-m on 1, lost []"},
		{"the system catalog is gone",
			[]ReplicaReport{survivor(1, 2, "m", "", 2, 20, 1)},
			"no current replica of the system catalog has survived, so the cluster cannot be recovered"},
		{"a member of a quorum has not applied a split",
			[]ReplicaReport{survivor(1, 1, "", "", 1, 20, 1, 2, 3), survivor(2, 1, "", "m", 2, 21, 1, 2, 3),
				survivor(2, 2, "m", "", 2, 10, 1, 2, 3)},
			"the replica of range 1 on node 1 is still catching up; try again"},
	} {
		if got := describePlan(c.replicas); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

// TestApplyRecovery recovers a replica whose log ends with a write, a merge and another write, none of them applied.
func TestApplyRecovery(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	e, err := engine.Open(engine.Options{FS: vfs.NewMem(), Dir: "s", Logger: slog.New(slog.DiscardHandler)})
	must(err)
	defer e.Close()
	report := survivor(1, 1, "", "", 1, initialIndex+3, 1, 2, 3)
	state, log := e.State.NewBatch(), e.Log.NewBatch()
	must(writeReplica(state, &report.Descriptor, 1, &appliedState{index: initialIndex, term: initialTerm}))
	for i, c := range []*Command{{}, {Merge: &MergeTrigger{}}, {}} {
		index := uint64(initialIndex + 1 + i)
		entry := &raftpb.Entry{Index: &index, Term: proto.Uint64(6), Data: c.Append(nil)}
		must(writeLog(log, 1, []*raftpb.Entry{entry}, nil, 0))
	}
	must(errors.Join(e.State.Commit(state), e.Log.Commit(log, pebble.Sync)))

	planFor := func(r ReplicaReport) *RecoveryPlan {
		plan, err := PlanRecovery([]StoreReport{{Node: 1, Store: 1, Replicas: []ReplicaReport{r}}})
		must(err)
		return plan
	}
	if err := ApplyRecovery(e, 1, planFor(survivor(1, 1, "", "", 2, 20, 1, 2, 3))); !errors.Is(err, ErrPlanOutdated) {
		t.Fatalf("applying a plan for another generation returned %v", err)
	}
	for range 2 {
		must(ApplyRecovery(e, 1, planFor(report)))
		d, err := storedDescriptor(e, 1)
		must(err)
		l, err := loadLog(e.Log, 1, initialIndex, initialTerm)
		must(err)
		if len(d.Replicas) != 1 || d.Replicas[0].Replica == 1 || l.last != initialIndex+1 {
			t.Errorf("the replicas are %v, and the log ends at %d", d.Replicas, l.last)
		}
	}
}
