package raftstore

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

func TestCompareReports(t *testing.T) {
	member := func(id int) kvpb.ReplicaDescriptor { return kvpb.ReplicaDescriptor{Replica: kvpb.ReplicaID(id)} }
	for _, c := range []struct {
		name string
		// reports has one character per replica: a letter for a hash, '-' for no report, '?' for a declined check, and
		// '!' for a read error.
		reports                      string
		agreeing, divergent, unheard []int
		undecided                    bool
	}{
		{"all alike", "aaa", []int{1, 2, 3}, nil, nil, false},
		{"one differs", "aba", []int{1, 3}, []int{2}, nil, false},
		{"the first differs", "baa", []int{2, 3}, []int{1}, nil, false},
		{"one against one", "ab-", nil, nil, []int{1, 2, 3}, true},
		{"two of three alike", "aa-", []int{1, 2}, nil, []int{3}, false},
		{"one alone", "a--", []int{1}, nil, []int{2, 3}, false},
		{"all differ", "abc", nil, nil, []int{1, 2, 3}, true},
		{"one is busy", "a?a", []int{1, 3}, nil, []int{2}, false},
		{"one can't read", "a!a", []int{1, 3}, []int{2}, nil, false},
		{"one can't read, two differ", "ab!", nil, []int{3}, []int{1, 2}, true},
		{"three of five", "aabac", []int{1, 2, 4}, []int{3, 5}, nil, false},
		{"two of five", "aabc-", nil, nil, []int{1, 2, 3, 4, 5}, true},
		{"nobody", "---", nil, nil, []int{1, 2, 3}, false},
	} {
		var members []kvpb.ReplicaDescriptor
		reports := map[kvpb.ReplicaID]checkReport{}
		for i, r := range c.reports {
			m := member(i + 1)
			members = append(members, m)
			switch r {
			case '-':
			case '?':
				reports[m.Replica] = checkReport{index: 9}
			case '!':
				reports[m.Replica] = checkReport{index: 9, problem: "corruption"}
			default:
				reports[m.Replica] = checkReport{index: 9, sum: []byte{byte(r)}}
			}
		}
		ids := func(all []kvpb.ReplicaDescriptor) (ids []int) {
			for _, m := range all {
				ids = append(ids, int(m.Replica))
			}
			return ids
		}
		v := compareReports(members, reports)
		if !slices.Equal(ids(v.Agreeing), c.agreeing) || !slices.Equal(ids(v.Divergent), c.divergent) ||
			!slices.Equal(ids(v.Unknown), c.unheard) || v.Undecided != c.undecided {
			t.Errorf("%s: agreeing %v, divergent %v, unheard %v, undecided %t", c.name, ids(v.Agreeing),
				ids(v.Divergent), ids(v.Unknown), v.Undecided)
		}
	}
}

// TestCheckFindsWhatWasChangedBehindAReplicasBack corrupts one replica and checks the range during writes.
func TestCheckFindsWhatWasChangedBehindAReplicasBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(1)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		for i := range 200 {
			if err := put(holder(t, machines, 1), fmt.Sprint("k", i), "v"); err != nil {
				t.Fatal(err)
			}
		}
		done := make(chan struct{})
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			for i := 0; ; i++ {
				select {
				case <-done:
					return
				default:
				}
				if err := put(holder(t, machines, 1), fmt.Sprint("w", i%50), fmt.Sprint(i)); err != nil &&
					!ambiguous(err) {
					if _, rejected := errors.AsType[*RejectedError](err); !rejected {
						t.Error(err)
					}
				}
			}
		}()
		check := func() CheckResult {
			for {
				all := kvpb.Bounds{Start: keys.Min, End: keys.Max}
				v, err := holder(t, machines, 1).CheckConsistency(t.Context(), all)
				if _, rejected := errors.AsType[*RejectedError](err); rejected {
					continue
				}
				if err != nil {
					t.Fatal(err)
				}
				return v
			}
		}
		for range 5 {
			if v := check(); len(v.Agreeing) != 3 {
				t.Fatalf("the replicas differ: %+v", v)
			}
		}
		r := holder(t, machines, 1)
		victim := machines[2]
		if r.store == victim.store {
			victim = machines[1]
		}
		corrupt(t, victim, "k7")
		v := check()
		if len(v.Agreeing) != 2 || len(v.Divergent) != 1 || v.Divergent[0].Store != victim.id {
			t.Errorf("store %d was corrupted; the verdict is %+v", victim.id, v)
		}
		close(done)
		<-ended
		setCut(net, victim.id, true)
		begin := time.Now()
		if v := check(); len(v.Unknown) != 1 || v.Unknown[0].Store != victim.id || len(v.Agreeing) != 2 {
			t.Errorf("store %d can't be heard; the verdict is %+v", victim.id, v)
		}
		if took := time.Since(begin); took > 2*checkReportTimeout {
			t.Errorf("the check took %s", took)
		}
		stopMachines(machines, net)
	})
}

// corrupt changes a value in one store's state engine, bypassing Raft.
func corrupt(t *testing.T, m *machine, key string) {
	t.Helper()
	if err := m.store.Engines.State.Set(
		engine.AppendKey(nil, []byte("\x04"+key)), []byte("corrupted"), pebble.NoSync,
	); err != nil {
		t.Fatal(err)
	}
}
