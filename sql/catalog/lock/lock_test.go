package lock

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/onestore"
	"github.com/cairndb/cairn/txn"
)

type descriptor struct {
	id    ID
	state State
}

func (d *descriptor) LockState() State { return d.state }

// node is a cluster of one node, with a Catalog in memory. Package catalog tests several nodes with real leases.
type node struct {
	t       *testing.T
	db      *txn.DB
	manager *Manager

	mu          sync.Mutex
	descriptors map[ID]Relation
	pins        int
}

const table ID = 16384

func newNode(t *testing.T) *node {
	n := &node{t: t, db: onestore.Open(t).DB(t, 1)}
	n.descriptors = map[ID]Relation{table: &descriptor{table, State{Version: 1}}}
	n.manager = NewManager(n, Process{Node: 1, Incarnation: "first"})
	t.Cleanup(n.manager.Close)
	return n
}

func (n *node) Cached(id ID) Relation {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.descriptors[id]
}

func (*node) HasOnlineChanges() bool                                   { return false }
func (*node) ChangesOnline(ID) bool                                    { return false }
func (*node) Refresh(context.Context) error                            { return nil }
func (*node) AwaitLeases(context.Context, func(OldVersion) bool) error { return nil }
func (*node) HasLease(context.Context, Process) (bool, error)          { return false, nil }

func (n *node) PinLease() (unpin func()) {
	n.pins++
	return func() { n.pins-- }
}

func (n *node) Edit(ctx context.Context, _ string, edit func(context.Context, Editor) error) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.db.Run(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
		e := editor{t, maps.Clone(n.descriptors)}
		if err := edit(ctx, e); err != nil {
			return err
		}
		n.descriptors = e.descriptors
		return nil
	})
}

type editor struct {
	txn         *txn.Txn
	descriptors map[ID]Relation
}

func (e editor) Txn() *txn.Txn { return e.txn }

func (e editor) Read(_ context.Context, ids ...ID) (all []Relation, _ error) {
	for _, id := range ids {
		all = append(all, e.descriptors[id])
	}
	return all, nil
}

func (e editor) SetFence(_ context.Context, r Relation, f *Fence) error {
	d := r.(*descriptor)
	e.descriptors[d.id] = &descriptor{d.id, State{d.state.Version + 1, f, d.state.Guarded}}
	return nil
}

func (e editor) SetGuarded(_ context.Context, r Relation, guarded bool) error {
	d := r.(*descriptor)
	e.descriptors[d.id] = &descriptor{d.id, State{d.state.Version + 1, d.state.Fence, guarded}}
	return nil
}

// begin returns a Locker that does not wait.
func (n *node) begin() *Locker {
	l := new(Locker)
	n.manager.Begin(l, n.db.Begin(txn.Options{}))
	l.SetWait(kvpb.WaitError, 0)
	return l
}

func (n *node) rollBack(l *Locker) {
	n.check(l.txn.Rollback(n.t.Context()))
	l.End()
	l.RemoveFences(n.t.Context())
}

func (n *node) lock(l *Locker, mode Mode) error {
	if !mode.IsWeak() {
		return l.LockStrong(n.t.Context(), Request{table, mode})
	}
	_, err := l.LockWeak(n.t.Context(), Request{table, mode}, func(context.Context) error { return nil })
	return err
}

func (n *node) check(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// isAvailable reports whether a new transaction gets a lock without waiting.
func (n *node) isAvailable(mode Mode) bool {
	n.t.Helper()
	l := n.begin()
	defer n.rollBack(l)
	err := n.lock(l, mode)
	if !IsNotAvailable(err) {
		n.check(err)
	}
	return err == nil
}

func TestConflictsAreThoseOfPostgreSQL(t *testing.T) {
	// This is the table "Conflicting Lock Modes" of the PostgreSQL manual.
	conflicts := []string{
		".......X",
		"......XX",
		"....XXXX",
		"...XXXXX",
		"..XX.XXX",
		"..XXXXXX",
		".XXXXXXX",
		"XXXXXXXX",
	}
	n := newNode(t)
	for held := AccessShare; held <= AccessExclusive; held++ {
		n.check(n.manager.Unguard(t.Context(), table))
		holder := n.begin()
		n.check(n.lock(holder, held))
		for wanted := AccessShare; wanted <= AccessExclusive; wanted++ {
			conflict := conflicts[held-1][wanted-1] == 'X'
			if n.isAvailable(wanted) == conflict {
				t.Errorf("%s and %s: a conflict is expected: %t", held, wanted, conflict)
			}
			if held.IsWeak() && wanted.blocks(held) != conflict {
				t.Errorf("%s.blocks(%s) is wrong", wanted, held)
			}
		}
		n.rollBack(holder)
	}
}

func TestWeakLocksNeedRequestsOnlyUnderAMark(t *testing.T) {
	n := newNode(t)
	requests := func() int {
		l := n.begin()
		defer n.rollBack(l)
		n.check(n.lock(l, AccessShare))
		return l.Grants()
	}
	before := requests()
	holder := n.begin()
	n.check(n.lock(holder, Share))
	n.check(n.manager.Unguard(t.Context(), table)) // The lock keeps the guard.
	during := requests()
	n.rollBack(holder)
	n.check(n.manager.Unguard(t.Context(), table))
	if after := requests(); before != 0 || during != 1 || after != 0 {
		t.Errorf("a weak lock took %d requests before the guard, %d during it and %d after it", before, during, after)
	}
}

func TestRollbackToRemovesLaterFences(t *testing.T) {
	n := newNode(t)
	changer := n.begin()
	defer n.rollBack(changer)
	n.check(n.lock(changer, AccessShare))
	before := changer.Savepoint()
	_, err := changer.Fence(t.Context(), Share, []ID{table})
	n.check(err)
	if !n.isAvailable(AccessShare) || n.isAvailable(RowExclusive) || n.pins != 1 {
		t.Error("a shared fence must exclude only writers, and pin the lease")
	}
	unfenced, err := changer.RollbackTo(t.Context(), before)
	n.check(err)
	if !slices.Equal(unfenced, []ID{table}) || !n.isAvailable(RowExclusive) || n.pins != 0 {
		t.Error("the fence has remained")
	}
	if n.isAvailable(AccessExclusive) {
		t.Error("the lock from before the savepoint is gone")
	}
	if got := n.manager.OldVersions(); !slices.Equal(got, []OldVersion{{ID: table, Version: 1, Reads: true}}) {
		t.Errorf("the old versions are %v", got)
	}
}

func TestTheFenceOfADeadProcessIsRemoved(t *testing.T) {
	n := newNode(t)
	orphan := &Fence{Process: Process{Node: 2, Incarnation: "dead"}, Transaction: 1}
	n.descriptors[table] = &descriptor{table, State{Version: 2, Fence: orphan}}
	if !n.isAvailable(RowExclusive) || n.Cached(table).LockState().Fence != nil {
		t.Error("the fence has remained")
	}
}

func TestFencesAreStoredTogetherOrNotAtAll(t *testing.T) {
	n := newNode(t)
	l := n.begin()
	defer n.rollBack(l)
	_, err := l.Fence(t.Context(), AccessExclusive, []ID{table, table + 1})
	var dropped *DroppedError
	if !errors.As(err, &dropped) || dropped.ID != table+1 || l.HasFences() || n.Cached(table).LockState().isMarked() {
		t.Errorf("fencing a dropped table gave %v, and left the state %v", err, n.Cached(table).LockState())
	}
}

func TestAReservationEndsBeforeItsTransaction(t *testing.T) {
	n := newNode(t)
	l := n.begin()
	defer n.rollBack(l)
	n.check(l.ReserveUntil(t.Context(), Request{table, Share}, time.Now().Add(time.Hour)))
	if n.isAvailable(RowExclusive) {
		t.Error("the reservation admits a writer")
	}
	l.EndReservations(0)
	if !n.isAvailable(RowExclusive) {
		t.Error("the reservation has not ended")
	}
}
