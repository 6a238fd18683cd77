package catalog_test

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/txn"
)

// requireNames checks that searches by name and lists show exactly the given tables out of t0 to t7.
func requireNames(t *testing.T, x *catalog.Transaction, want map[string]catalog.ID) {
	t.Helper()
	for i := range 8 {
		name := fmt.Sprint("t", i)
		found, err := x.Find(t.Context(), catalog.Named(name+"_pkey"), catalog.WithOID(want[name]))
		if err != nil || len(found) != min(1, int(want[name])) || (len(found) == 1 && found[0].Head().Name != name) {
			t.Fatalf("the search for %s (%d) found %v, %v", name, want[name], found, err)
		}
	}
	if all, err := x.StoredTables(t.Context()); err != nil || len(all) != len(want) {
		t.Fatalf("the list has %d tables instead of %d: %v", len(all), len(want), err)
	}
}

// The caches of all nodes, and transactions with older snapshots, follow random changes, with or without the change
// log.
func TestSearchesFollowChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes, ctx := cluster(t, 2), t.Context()
		random, tables := rand.New(rand.NewPCG(tier.Seed(t), 2)), map[string]catalog.ID{}
		for step := range 40 {
			old, before := nodes[0].begin(), maps.Clone(tables)
			requireNames(t, old, before)
			n, name := nodes[random.IntN(2)], fmt.Sprint("t", random.IntN(8))
			n.run(func(x *catalog.Transaction) {
				var err error
				if d := newTable(name); before[name] == 0 {
					err = x.Create(ctx, d)
					tables[name] = d.ID
				} else {
					err = x.Drop(ctx, n.table(x, name))
					delete(tables, name)
				}
				if err != nil {
					t.Fatal(err)
				}
				requireNames(t, x, tables)
				saved, kv := x.Savepoint(), x.Txn().Savepoint()
				if err := x.Create(ctx, newTable("undone")); err != nil {
					t.Fatal(err)
				}
				if err := x.Txn().RollbackTo(ctx, kv); err != nil {
					t.Fatal(err)
				}
				x.RollbackTo(saved)
				requireNames(t, x, tables)
				if step%5 == 0 { // Lose the log entry, as if it had been overwritten.
					if err := x.BeforeCommit(ctx); err != nil {
						t.Fatal(err)
					}
					if err := eraseChangeLog(t, x.Txn(), n.manager.Epoch()+1); err != nil {
						t.Fatal(err)
					}
				}
			})
			requireNames(t, old, before)
			nodes[0].rollback(old)
		}
	})
}

func eraseChangeLog(t *testing.T, x *txn.Txn, epoch uint64) error {
	key := binary.BigEndian.AppendUint16(slices.Clone(keys.SchemaLogPrefix), uint16(epoch))
	_, err := x.Send(t.Context(), &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Delete, Key: key}}})
	return err
}

func TestFootprintOutlivesUnrelatedChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := cluster(t, 1)[0]
		n.create("used")
		record := func() (f *catalog.Footprint) {
			n.run(func(x *catalog.Transaction) {
				f = x.Record(func() { n.table(x, "used"); n.table(x, "missing") })
			})
			return f
		}
		for _, c := range []struct {
			what   string
			change func(x *catalog.Transaction) error
			intact bool
		}{
			{"another table", func(x *catalog.Transaction) error {
				return x.Create(t.Context(), newTable("other"))
			}, true},
			{"the table", func(x *catalog.Transaction) error {
				return x.Write(t.Context(), n.lockedClone(x, "used"))
			}, false},
			{"the name", func(x *catalog.Transaction) error {
				return x.Create(t.Context(), newTable("missing"))
			}, false},
			{"a role", func(x *catalog.Transaction) error {
				return x.Create(t.Context(), &catalog.Role{Header: catalog.Header{Name: "reader"}})
			}, false},
		} {
			f := record()
			n.run(func(x *catalog.Transaction) {
				if err := c.change(x); err != nil {
					t.Fatal(err)
				}
			})
			if n.manager.Intact(f) != c.intact {
				t.Errorf("after a change of %s, Intact is %v", c.what, !c.intact)
			}
		}
	})
}
