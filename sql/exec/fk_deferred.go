package exec

import (
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// Deferred holds a transaction's pending checks of deferred constraints, as lists of keys and calls of constraint
// triggers. Each key is looked up again when it is checked, so later changes to the rows need not be tracked. The zero
// value has no pending checks. A Deferred belongs to one session and is not safe for concurrent use.
type Deferred struct {
	modes   modes
	pending []pendingCheck
	rows    map[deferredRowsID]*deferredRows
	bytes   int64 // charged to memory
	memory  *limit.Memory
}

// pendingCheck is a list of keys or, if keys is nil, a call of a constraint trigger for one of the rows.
type pendingCheck struct {
	keys    *keyList
	trigger *catalog.Trigger
	rows    *deferredRows
	row     int
	// role is the role as which the check runs, or "" for the current user. See Roles.Deferring.
	role string
}

// constraint returns the OID of the check's constraint and how it was declared.
func (p pendingCheck) constraint() (id catalog.ID, deferrable, initially bool) {
	if p.keys != nil {
		return p.keys.constraint()
	}
	c := &p.trigger.Constraint
	return c.OID, c.Deferrable, c.InitiallyDeferred
}

func (p pendingCheck) table() *catalog.Table {
	if p.keys != nil {
		return p.keys.table
	}
	return p.rows.table
}

// modes holds the effect of SET CONSTRAINTS. all is the mode from the last SET CONSTRAINTS ALL, and single has the
// modes set for individual constraints since then, which override it.
type modes struct {
	all    mode
	single map[catalog.ID]mode
}

type mode uint8

const (
	asDeclared mode = iota
	immediate
	deferred
)

// DeferredSavepoint is the state of a Deferred at some point of the transaction.
type DeferredSavepoint struct {
	modes   modes
	pending []pendingCheck
	bytes   int64
}

// Bytes estimates the memory of the modes, which each SET CONSTRAINTS copies. The checks are charged by themselves.
func (s DeferredSavepoint) Bytes() int64 { return int64(24 * len(s.modes.single)) }

// Savepoint returns the current state, for RollbackTo.
func (d *Deferred) Savepoint() DeferredSavepoint {
	return DeferredSavepoint{d.modes, d.pending, d.bytes}
}

// RollbackTo restores an earlier state. Checks that were queued since then are dropped. Checks that SET CONSTRAINTS has
// run since then are pending again, because they may have passed only thanks to writes that are now rolled back.
func (d *Deferred) RollbackTo(s DeferredSavepoint) {
	d.memory.Shrink(d.bytes - s.bytes)
	d.modes, d.pending, d.bytes = s.modes, s.pending, s.bytes
}

// Set executes SET CONSTRAINTS for the constraints with the given OIDs, or for all constraints if the list is nil.
func (d *Deferred) Set(constraints []catalog.ID, isDeferred bool) {
	m := immediate
	if isDeferred {
		m = deferred
	}
	if constraints == nil {
		d.modes = modes{all: m}
		return
	}
	d.modes.single = maps.Clone(d.modes.single)
	if d.modes.single == nil {
		d.modes.single = map[catalog.ID]mode{}
	}
	for _, id := range constraints {
		d.modes.single[id] = m
	}
}

// defers reports whether a constraint is currently deferred to the end of the transaction.
func (d *Deferred) defers(id catalog.ID, deferrable, initially bool) bool {
	if d == nil || !deferrable {
		return false
	}
	m, ok := d.modes.single[id]
	if !ok {
		m = d.modes.all
	}
	return m == deferred || (m == asDeclared && initially)
}

// add queues a check for the end of the transaction, and charges the given number of bytes for it.
func (d *Deferred) add(m *limit.Memory, p pendingCheck, bytes int64) error {
	if err := m.Grow(bytes); err != nil {
		return err
	}
	d.memory, d.bytes = m, d.bytes+bytes
	d.pending = append(d.pending, p)
	return nil
}

// IsEmpty reports whether no checks are pending.
func (d *Deferred) IsEmpty() bool { return len(d.pending) == 0 }

// HasPending reports whether writes to a table have left checks pending.
func (d *Deferred) HasPending(table catalog.ID) bool {
	return slices.ContainsFunc(d.pending, func(p pendingCheck) bool { return p.table().ID == table })
}

// Reset discards the pending checks and undoes SET CONSTRAINTS.
func (d *Deferred) Reset() {
	d.memory.Shrink(d.bytes)
	for _, rows := range d.rows {
		rows.list.Close()
	}
	*d = Deferred{}
}

// Check runs the pending checks of the constraints that are no longer deferred, or all pending checks if all is set.
// That includes the checks which the statements of constraint triggers add meanwhile. It reports a violation as a
// statement would, with SQLSTATE 23503, 23505 or 23P01, or with the error of a trigger.
func (d *Deferred) Check(ctx context.Context, env *Env, all bool) error {
	rt := &runtime{env: env, ctx: ctx, execution: 1}
	rt.memory.rt = rt
	defer rt.memory.release()
	k, calls := &keyChecks{rt: rt}, &deferredCalls{rt: rt, sets: map[*deferredRows]*triggerSet{}}
	for {
		var due, rest []pendingCheck
		for _, p := range d.pending {
			if !all && d.defers(p.constraint()) {
				rest = append(rest, p)
			} else {
				due = append(due, p)
			}
		}
		if len(due) == 0 {
			return nil
		}
		d.pending = rest
		for _, p := range due {
			if err := p.run(ctx, k, calls); err != nil {
				return err
			}
		}
	}
}

func (p pendingCheck) run(ctx context.Context, k *keyChecks, calls *deferredCalls) error {
	// Of the checks of keys, only that of an exclusion constraint evaluates expressions.
	evaluates := p.keys == nil || (p.keys.unique != nil && p.keys.unique.Exclusion != nil)
	if p.role != "" && evaluates {
		defer k.rt.env.Roles.RestrictTo(p.role)()
	}
	if p.keys == nil {
		return calls.fire(ctx, p)
	}
	return k.checkDeferred(ctx, p.keys)
}

// checkDeferred checks a list of keys that an earlier statement has queued, unless its constraint has been dropped.
func (k *keyChecks) checkDeferred(ctx context.Context, l *keyList) error {
	current, err := l.renew(ctx, k.rt.env.Resolver)
	if err != nil || current == nil {
		return err
	}
	k.rt.step()
	return k.check(ctx, current)
}

// renew returns a copy of the list that refers to the current descriptors, or nil if the constraint has been dropped.
func (l *keyList) renew(ctx context.Context, r catalog.Resolver) (*keyList, error) {
	found, err := r.RelationByID(ctx, l.table.ID)
	if err != nil {
		return nil, err
	}
	t, ok := found.(*catalog.Table)
	if !ok {
		return nil, nil
	}
	n := *l
	n.table = t
	if l.unique != nil {
		for i := range t.Indexes {
			if t.Indexes[i].ConstraintOID == l.unique.ConstraintOID {
				n.unique = &t.Indexes[i]
				return &n, nil
			}
		}
		return nil, nil
	}
	constraints := t.ForeignKeys
	if l.removed {
		constraints = t.ReferencedBy
	}
	for i := range constraints {
		if constraints[i].OID == l.fk.OID {
			n.fk = &constraints[i]
			return &n, nil
		}
	}
	return nil, nil
}

// constraint returns the OID of the list's constraint and how it was declared.
func (l *keyList) constraint() (id catalog.ID, deferrable, initially bool) {
	if l.unique != nil {
		return l.unique.ConstraintOID, l.unique.Deferrable, l.unique.InitiallyDeferred
	}
	return l.fk.OID, l.fk.Deferrable, l.fk.InitiallyDeferred
}

// columns returns the columns of l.table whose values form the list's keys.
func (l *keyList) columns() []catalog.ColumnID {
	switch {
	case l.unique != nil && l.unique.Exclusion != nil:
		return l.table.Primary.KeyColumnIDs()
	case l.unique != nil:
		return l.unique.KeyColumnIDs()
	case l.removed:
		return l.fk.ReferencedColumns
	}
	return l.fk.Columns
}

// check checks a list of keys immediately.
func (k *keyChecks) check(ctx context.Context, l *keyList) error {
	switch {
	case l.unique != nil && l.unique.Exclusion != nil:
		return k.checkExclusion(ctx, l)
	case l.unique != nil:
		return k.checkUnique(ctx, l)
	case l.removed:
		return k.checkRemoved(ctx, l)
	}
	return k.checkReferenced(ctx, l)
}

// checkOrDefer checks a list of keys, or queues it if its constraint is deferred. Nothing is queued in a
// security-restricted operation. As in PostgreSQL, that is error 42501 unless the keys are those of a unique or
// exclusion constraint, and have no conflict.
func (k *keyChecks) checkOrDefer(ctx context.Context, l *keyList) error {
	env := k.rt.env
	if !env.Deferred.defers(l.constraint()) {
		return k.check(ctx, l)
	}
	if role, allowed := env.Roles.Deferring(false); allowed {
		l.seen = nil
		bytes := int64(len(l.keys)) * int64(64+len(l.columns())*32)
		return env.Deferred.add(env.Memory, pendingCheck{keys: l, role: role}, bytes)
	}
	if l.unique != nil {
		err := k.check(ctx, l)
		if code := pgerror.Code(err); code != pgerror.UniqueViolation && code != pgerror.ExclusionViolation {
			return err
		}
	}
	return errRestrictedDeferral()
}

// addUnique queues the check of a new entry of a deferrable unique constraint, whose index accepts duplicates.
func (k *keyChecks) addUnique(t *catalog.Table, l *rowenc.Layout, row []types.Datum) error {
	for _, c := range l.Index.Columns {
		if row[c.Column-1].Null && !l.Index.NullsNotDistinct {
			return nil
		}
	}
	return k.addToIndexList(t, l.Index, row)
}

// addToIndexList adds a row to the list of the unique or exclusion constraint whose index is ix.
func (k *keyChecks) addToIndexList(t *catalog.Table, ix *catalog.Index, row []types.Datum) error {
	id := keyListID{unique: ix}
	list := k.index[id]
	if list == nil {
		list = &keyList{table: t, unique: ix, seen: map[string]struct{}{}}
		if k.index == nil {
			k.index = map[keyListID]*keyList{}
		}
		k.index[id] = list
		k.unique = append(k.unique, list)
	}
	return k.add(list, row, list.columns())
}

// checkUnique checks a deferrable unique constraint, and fails with 23505 if its index has two entries for one of the
// keys.
//
// Entries with equal values have different KV keys with a common prefix, so their writes do not conflict. checkUnique
// therefore locks that prefix as if it were a key. Two transactions that check the same values then run one after the
// other at any isolation levels, and the second sees the first one's entry.
func (k *keyChecks) checkUnique(ctx context.Context, l *keyList) error {
	layout := rowenc.NewLayout(l.table, l.unique)
	prefixes := make([][]byte, len(l.keys))
	for i, key := range l.keys {
		prefix, exact, err := layout.AppendPartialKey(nil, key)
		if err != nil || exact { // An exact key contains the primary key, which is unique.
			return err
		}
		prefixes[i] = prefix
	}
	if err := k.lockAndDelete(ctx, l.table, prefixes); err != nil {
		return err
	}
	if err := k.deleteExpiredWithKeys(ctx, layout, prefixes); err != nil {
		return err
	}
	k.rt.step()
	batch := txn.Batch{LockTimeout: k.rt.env.LockTimeout, Latest: true}
	for i, prefix := range prefixes {
		batch.Requests = append(batch.Requests[:0], kvpb.Request{
			Kind: kvpb.Scan, Key: prefix, EndKey: keys.PrefixEnd(prefix),
		})
		batch.MaxKeys = 2
		responses, err := k.rt.send(ctx, &batch)
		if err != nil {
			return lockError(err, l.table)
		}
		if len(responses[0].Rows) > 1 {
			return uniqueViolation(ctx, k.rt, l.table, l.unique, l.keys[i])
		}
	}
	return nil
}

// lockAndDelete locks keys that never have a value, and deletes them. The tombstones make the commit conflict with that
// of another caller even if the locks, which are not replicated, have been lost.
func (k *keyChecks) lockAndDelete(ctx context.Context, t *catalog.Table, keys [][]byte) error {
	if err := k.get(ctx, t, keys, kvpb.LockUpdate, ignoreKey); err != nil {
		return err
	}
	for part := range slices.Chunk(keys, maxGets) {
		batch := txn.Batch{LockTimeout: k.rt.env.LockTimeout, Requests: make([]kvpb.Request, len(part))}
		for i, key := range part {
			batch.Requests[i] = kvpb.Request{Kind: kvpb.Delete, Key: key}
		}
		if _, err := k.rt.send(ctx, &batch); err != nil {
			return lockError(err, t)
		}
	}
	return nil
}
