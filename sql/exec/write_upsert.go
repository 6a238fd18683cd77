package exec

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// upsert executes INSERT … ON CONFLICT and its variants.
//
// Each proposed row sees the effects of the rows before it. To avoid a round trip per row, upsert first reads the
// arbiter index entries of a whole batch, and the rows that they point to, into a cache. It then handles the rows one
// at a time and applies every write to the cache as well.
//
// The locks are those that PostgreSQL takes. DO NOTHING does not lock a conflicting row. DO UPDATE locks it FOR NO KEY
// UPDATE, or FOR UPDATE if it assigns to a key column. Both lock the keys that they are about to insert, so that
// concurrent inserters of one key wait for each other.
type upsert struct {
	*insert
	// input is the last batch of the input, of which the first next rows have been handled. singly is set once the
	// conflicts of each row must be read again.
	input  *vector.Batch
	next   int
	singly bool
	// existingBytes is the size of the existing rows to which the output may refer, with their large values.
	existingBytes int
	conflict      *plan.OnConflict
	arbiters      []*rowenc.Layout
	// exclusions are the arbiters that belong to exclusion constraints, and computed the table's index expressions.
	exclusions []*catalog.Index
	computed   []plan.ColumnValue
	strength   kvpb.LockStrength
	// views are the check options of views, which apply only to the rows that are written.
	views *constraints
	// policies are the checks of row-level security on updated rows.
	policies *constraints
	update   *conflictUpdate // nil if conflicting rows are only skipped
	// onConflict has the triggers for updating or, in REPLACE, deleting a conflicting row. It may be nil.
	onConflict *triggerSet
	partition  *partitionCheck // for updated rows; may be nil

	// keys has len(arbiters) keys for each row of the batch; a key is nil if the row cannot conflict in that index.
	keys [][]byte
	// entries caches the batch's keys, their rows' primary keys, and everything written since the batch was read.
	entries map[string]conflictEntry
	cached  account
	// peerRequests and nestedWrites are the values of those counters of the tableWriter when entries was read.
	peerRequests, nestedWrites int
	batch                      txn.Batch
	out                        vector.Batch
}

// conflictEntry is the current state of one key.
type conflictEntry struct {
	value []byte // nil if there is no entry
	// modified is set if this statement has written the key. For writes that happened before the cache was filled, it
	// is set only on primary keys (see findModified).
	modified bool
}

// conflictUpdate evaluates DO UPDATE for one conflicting row.
type conflictUpdate struct {
	decoder  *rowDecoder
	ordinals []int // of the existing row's stored columns in the table; its system columns follow those
	existing []*vector.Vector
	// combined is a batch with the proposed row's columns, followed by those of the existing row. The expressions of DO
	// UPDATE are evaluated over it: the conditions for being visible through a view (visible), the WHERE clause (where)
	// and the assignments (set).
	combined vector.Batch
	// tableOID is the position of tableoid in the proposed row, or -1. The existing row has the same value, which is
	// the last column of combined.
	tableOID int
	visible  []scalar
	where    scalar // nil: always true
	set      []setColumn
	// shared is plan.OnConflict.Shared. Its results follow the other columns of combined while set is evaluated.
	shared []scalar
	// generated is plan.OnConflict.Generated.
	generated []setColumn
	// final has one vector for each column of the table, indexed by ordinal. It holds the values that the rows end up
	// with after the insert or update, which RETURNING sees.
	final  []*vector.Vector
	values []types.Datum // of the existing row, in the order of existing
	old    []types.Datum
	stored []byte // the value of old in the primary index
	// readsTID is set if the last column of the existing row is ctid. The updated row then has new values of ctid and
	// xmax, in extra.
	readsTID bool
	extra    []extraColumn
}

// extraColumn is a system column or one of plan.OnConflict.Old at a position of an upsert's output.
type extraColumn struct {
	old      *vector.Vector // the column of the existing row, or nil
	id       catalog.ColumnID
	position int
	values   *vector.Vector
}

type setColumn struct {
	ordinal int
	value   scalar
}

func (b *builder) upsert(n *plan.Insert, i *insert, s schema) (Operator, schema, error) {
	t, c := n.Table, n.OnConflict
	u := &upsert{insert: i, conflict: c, views: i.constraints.take(func(k *plan.Check) bool { return k.View }),
		policies: i.constraints.take(func(k *plan.Check) bool { return k.AfterConflict }), strength: conflictLock(t, c),
		entries: map[string]conflictEntry{}, cached: account{rt: b.rt}}
	i.writer.observe = u.noteWrite
	u.partition = b.partitionCheck(t)
	arbiters := c.Arbiters
	if arbiters == nil {
		arbiters = append(arbiters, &t.Primary)
		for _, ix := range t.PublicIndexes() {
			if ix.Unique || (ix.Exclusion != nil && ix.Constraint && !c.InOrder) {
				arbiters = append(arbiters, ix)
			}
		}
	}
	for _, ix := range arbiters {
		if ix.Exclusion != nil {
			u.exclusions, u.computed = append(u.exclusions, ix), n.IndexExpressions
		} else {
			u.arbiters = append(u.arbiters, rowenc.NewLayout(t, ix))
		}
	}
	var err error
	if c.Update || c.Replace {
		event := catalog.OnUpdate
		if c.Replace {
			event = catalog.OnDelete
		}
		// Each nested statement invalidates the cache, so it must not hold a whole batch.
		u.onConflict = b.triggerSet(t, event, c.Assigned)
		if u.onConflict.hasBefore() {
			i.Operator = b.pacedWrite(i.Operator, true)
		}
		u.update, err = b.conflictUpdate(n, i, s)
		i.writer.leaveUnread(c.Existing)
		for _, k := range []*constraints{u.policies, i.constraints, u.views} {
			k.complete = u.withUnread
		}
	}
	return u, s, err
}

// conflictLock returns the strength with which a conflicting row is locked before it is updated or replaced.
func conflictLock(t *catalog.Table, c *plan.OnConflict) kvpb.LockStrength {
	var assigned []catalog.ColumnID
	for _, v := range slices.Concat(c.Set, c.Generated) {
		assigned = append(assigned, v.Column)
	}
	if c.Replace || plan.AssignsKey(t, assigned) {
		return kvpb.LockUpdate
	}
	return kvpb.LockNoKeyUpdate
}

func (b *builder) conflictUpdate(n *plan.Insert, i *insert, s schema) (*conflictUpdate, error) {
	t, c := n.Table, n.OnConflict
	existing, wanted := tableSchema(t, c.Existing)
	u := &conflictUpdate{existing: newVectors(existing.types()), final: make([]*vector.Vector, len(t.Columns)),
		values: make([]types.Datum, len(wanted)), old: make([]types.Datum, len(t.Columns))}
	u.readsTID = wanted[len(wanted)-1] == catalog.TIDColumn
	if u.readsTID {
		wanted = wanted[:len(wanted)-1]
	}
	for _, id := range []catalog.ColumnID{catalog.XMaxColumn, catalog.TIDColumn} {
		if p := s.find(plan.FindColumn(n.Row, id)); p >= 0 {
			u.extra = append(u.extra, extraColumn{id: id, position: p, values: &vector.Vector{Type: s[p].t}})
		}
	}
	for _, pair := range c.Old {
		extra, from := extraColumn{position: s.find(pair[0])}, existing.find(pair[1])
		if from >= 0 {
			extra.old = u.existing[from]
		}
		if extra.position >= 0 && (from >= 0 || pair[1] == 0) {
			extra.values = &vector.Vector{Type: s[extra.position].t}
			u.extra = append(u.extra, extra)
		}
	}
	var err error
	if u.decoder, err = b.rt.newDecoder(i.writer.primary, wanted); err != nil {
		return nil, err
	}
	for _, id := range wanted {
		if !id.IsSystem() {
			u.ordinals = append(u.ordinals, int(id)-1)
		}
	}
	for o, p := range i.reader.positions {
		if p >= 0 {
			u.final[o] = &vector.Vector{Type: s[p].t}
		}
	}
	both := s.plus(existing)
	u.tableOID = s.find(c.TableOID[1])
	if u.tableOID >= 0 {
		both = append(both, column{c.TableOID[0], types.OIDType})
	}
	for _, check := range c.Visible {
		visible, err := b.scalar(check.Expr, both)
		if err != nil {
			return nil, err
		}
		u.visible = append(u.visible, visible)
	}
	withShared := both
	for _, item := range c.Shared {
		value, err := b.scalar(item.Value, withShared)
		if err != nil {
			return nil, err
		}
		u.shared, withShared = append(u.shared, value), withShared.plus(schema{{item.ID, item.Value.Type()}})
	}
	for _, set := range c.Set {
		value, err := b.scalar(set.Value, withShared)
		if err != nil {
			return nil, err
		}
		if u.final[set.Column-1] == nil {
			return nil, internalf("column %d of %s is set but not stored", set.Column, t.Name)
		}
		u.set = append(u.set, setColumn{int(set.Column) - 1, value})
	}
	for _, g := range c.Generated {
		value, err := b.scalar(g.Value, s)
		if err != nil {
			return nil, err
		}
		u.generated = append(u.generated, setColumn{int(g.Column) - 1, value})
	}
	if c.Where != nil {
		u.where, err = b.scalar(c.Where, both)
	}
	return u, err
}

func (u *upsert) Open(ctx context.Context) error {
	u.input = nil
	return u.insert.Open(ctx)
}

func (u *upsert) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		if u.input == nil || u.next == u.input.Length {
			b, err := u.Operator.Next(ctx)
			u.input, u.next, u.singly = b, 0, false
			if err != nil {
				return nil, err
			}
			if b == nil {
				return nil, u.writer.send(ctx)
			}
			if err := u.readLiveConflicts(ctx, b); err != nil {
				return nil, err
			}
		}
		b, width := u.input, len(u.arbiters)
		u.beginOutput(b)
		for ; u.next < b.Length && u.existingBytes <= vector.MaxBytes; u.next++ {
			i, first := b.Row(u.next), u.next*width
			u.singly = u.singly || u.isStale()
			if u.singly { // Whatever has written to the table will do so for each row.
				first = 0
				one := vector.Batch{Columns: b.Columns, Length: 1, Selection: []int32{int32(i)}}
				if err := u.readLiveConflicts(ctx, &one); err != nil {
					return nil, err
				}
			}
			suspensions := u.rt.suspensions
			written, err := u.insertOrResolveConflict(ctx, b, i, u.keys[first:first+width])
			if err != nil && suspensions == u.rt.suspensions { // A nested statement's error cannot be ignored.
				err = u.tolerate(err, u.reader.read(b.Columns, i))
			}
			if err != nil {
				return nil, err
			}
			if written {
				u.out.Selection = append(u.out.Selection, int32(i))
			}
			if err := u.writer.sendIfFull(ctx); err != nil {
				return nil, err
			}
		}
		u.out.Length = len(u.out.Selection)
		if u.out.Length > 0 && !u.conflict.InOrder {
			return &u.out, nil
		}
	}
}

func (u *upsert) Close() error {
	u.input = nil
	clear(u.entries)
	u.cached.release()
	return u.insert.Close()
}

// beginOutput prepares u.out, the output batch for the proposed rows b, with no rows selected yet. If the statement can
// update rows, the table's columns in u.out are copies of those in b, so that DO UPDATE can overwrite them with the
// updated values.
func (u *upsert) beginOutput(b *vector.Batch) {
	u.out = vector.Batch{Columns: append(u.out.Columns[:0], b.Columns...), Selection: u.out.Selection[:0]}
	up := u.update
	if up == nil {
		return
	}
	if u.existingBytes > vector.MaxBytes {
		for _, v := range slices.Concat(up.existing, up.final) {
			if v != nil {
				*v = vector.Vector{Type: v.Type} // Release the large values.
			}
		}
	}
	u.existingBytes = 0
	prepareVectors(up.existing, b.End())
	up.combined.Columns = append(append(up.combined.Columns[:0], b.Columns...), up.existing...)
	if up.tableOID >= 0 {
		up.combined.Columns = append(up.combined.Columns, b.Columns[up.tableOID])
	}
	replace := func(p int, v *vector.Vector) {
		v.Prepare(v.Type, b.End())
		for n := range b.Length {
			v.Copy(b.Row(n), b.Columns[p], b.Row(n))
		}
		u.out.Columns[p] = v
	}
	for o, p := range u.reader.positions {
		if p >= 0 {
			replace(p, up.final[o])
		}
	}
	for _, c := range up.extra {
		replace(c.position, c.values)
	}
}

// readConflicts prepares the conflict checks for a batch of proposed rows. It computes each row's key in each arbiter
// index (u.keys), and reads the existing entries for these keys into the cache u.entries, taking the necessary locks.
func (u *upsert) readConflicts(ctx context.Context, b *vector.Batch) error {
	if err := u.writer.flush(ctx); err != nil {
		return err
	}
	clear(u.entries)
	u.cached.release()
	u.keys, u.peerRequests = u.keys[:0], u.writer.peerRequests()
	for n := range b.Length {
		row := u.reader.read(b.Columns, b.Row(n))
		if err := u.writer.indexExprs.Row(row); err != nil {
			return err
		}
		for _, l := range u.arbiters {
			var key []byte
			if l.MustBeUnique(row) {
				var err error
				if key, err = l.AppendKey(nil, row); err != nil {
					return err
				}
			}
			u.keys = append(u.keys, key)
		}
	}
	u.nestedWrites = u.writer.nestedWrites
	if u.update == nil {
		return u.lockFreeKeys(ctx)
	}
	if err := u.lockConflicting(ctx); err != nil {
		return err
	}
	return u.findModified(ctx)
}

// peersHaveWritten reports whether another part of the statement has written to the table since the cache u.entries was
// filled, which makes the cache stale. That happens if a subquery of DO UPDATE reads, and thereby runs, a CTE that
// modifies the same table.
func (u *upsert) peersHaveWritten() bool { return u.writer.peerRequests() != u.peerRequests }

// isStale reports whether another part of the statement or a nested statement may have written to the table since the
// cache u.entries was filled.
func (u *upsert) isStale() bool {
	return u.nestedWrites != u.writer.nestedWrites || u.peersHaveWritten()
}

// confirmCached returns error 27000 if a nested statement has changed the cached row with the given primary key.
func (u *upsert) confirmCached(ctx context.Context, key []byte) error {
	if u.nestedWrites == u.writer.nestedWrites {
		return nil
	}
	if err := u.writer.flush(ctx); err != nil {
		return err
	}
	cached := u.entries[string(key)]
	if err := u.read(ctx, [][]byte{key}, u.strength); err != nil {
		return err
	}
	if !bytes.Equal(cached.value, u.entries[string(key)].value) {
		return errModifiedByNestedStatement("updated")
	}
	return nil
}

// modifiedByPeer reports whether a data-modifying CTE of the same statement has modified the row with the given primary
// key. It checks only if such a CTE has written to the table since the cache u.entries was filled.
func (u *upsert) modifiedByPeer(ctx context.Context, key []byte) (bool, error) {
	if !u.peersHaveWritten() {
		return false, nil
	}
	if err := u.writer.flush(ctx); err != nil {
		return false, err
	}
	modified, err := u.rt.env.Txn.Modified(ctx, u.rt.view, [][]byte{key})
	return slices.Contains(modified, true), err
}

// findModified finds out which of the rows that the arbiters' entries belong to the statement has modified.
func (u *upsert) findModified(ctx context.Context) error {
	owners, _, err := u.owners()
	if err != nil {
		return err
	}
	if u.conflict.InOrder || len(owners) == 0 {
		return nil // In MySQL's upserts (InOrder), one statement may update a row any number of times.
	}
	modified, err := u.rt.env.Txn.Modified(ctx, u.rt.view, owners)
	for i := range modified {
		u.entries[string(owners[i])] = conflictEntry{u.entries[string(owners[i])].value, modified[i]}
	}
	return err
}

// owners returns the primary keys of the rows that the arbiters' entries belong to, and those that are not cached.
func (u *upsert) owners() (owners, unread [][]byte, _ error) {
	for i, key := range u.keys {
		owner, err := u.owner(u.arbiters[i%len(u.arbiters)], key)
		if err != nil {
			return nil, nil, err
		}
		if owner == nil {
			continue
		}
		owners = append(owners, owner)
		if _, known := u.entries[string(owner)]; !known {
			unread = append(unread, owner)
		}
	}
	return owners, unread, nil
}

// owner returns the primary key of the row that has a key in an arbiter index, or nil if no row has it.
func (u *upsert) owner(arbiter *rowenc.Layout, key []byte) ([]byte, error) {
	value := u.entries[string(key)].value
	switch {
	case value == nil:
		return nil, nil
	case arbiter.Index.ID == u.table.Primary.ID:
		return key, nil
	}
	return arbiter.PrimaryKey(nil, u.writer.primary, value)
}

// noteWrite applies a write to the cache. A key that is cached as absent has been locked, so its uniqueness need not
// be checked again.
func (u *upsert) noteWrite(r *kvpb.Request) {
	e, known := u.entries[string(r.Key)]
	// At REPEATABLE READ, the condition also checks that the snapshot does not have the key.
	isChecked := known && e.value == nil && !u.isStale() && u.writer.rt.env.Isolation != kvpb.Snapshot
	if r.Kind == kvpb.ConditionalPut && isChecked {
		r.Kind = kvpb.Put
	}
	entry := conflictEntry{modified: true}
	if r.Kind != kvpb.Delete {
		entry.value = r.Value
	}
	u.entries[string(r.Key)] = entry
}

// insertOrResolveConflict handles the proposed row at position i of b, whose arbiter keys are keys. It reports whether
// a row was inserted or updated.
func (u *upsert) insertOrResolveConflict(ctx context.Context, b *vector.Batch, i int, keys [][]byte) (bool, error) {
	proposed := vector.Batch{Columns: b.Columns, Length: 1, Selection: []int32{int32(i)}}
	if err := u.constraints.test(ctx, &proposed); err != nil {
		return false, err
	}
	for k, key := range keys {
		owner, err := u.owner(u.arbiters[k], key)
		switch {
		case err != nil:
			return false, err
		case owner == nil:
		case u.conflict.Replace:
			if err := u.removeConflicting(ctx, owner); err != nil {
				return false, err
			}
		case u.update != nil:
			u.notInserted(u.reader.read(b.Columns, i))
			updated, err := u.updateConflicting(ctx, owner, proposed.Selection)
			if err == nil && !updated && !bytes.Equal(key, owner) {
				err = u.rt.leaveUnchanged(ctx, key)
			}
			return updated, err
		default:
			return false, u.skipped(ctx, u.arbiters[k].Index, u.reader.read(b.Columns, i))
		}
	}
	if found, err := u.conflictsByExclusion(ctx, u.reader.read(b.Columns, i)); found || err != nil {
		return false, err
	}
	if err := u.views.test(ctx, &proposed); err != nil {
		return false, err
	}
	row := u.reader.read(b.Columns, i)
	if err := u.checkReferencesNow(ctx, row, keys); err != nil {
		return false, err
	}
	u.count(1)
	return true, u.insertRow(ctx, row)
}

func (u *upsert) count(rows int64) {
	if u.counts {
		u.rt.affected += rows
	}
}

// existingRow decodes the row with a primary key. The result is valid until the next call.
func (u *upsert) existingRow(key []byte) ([]types.Datum, error) {
	up, value := u.update, u.entries[string(key)].value
	if value == nil {
		return nil, pgerror.Newf(pgerror.DataCorrupted, "a unique index of table %q has an entry without a row",
			u.table.Name).
			WithHint("Run REINDEX on the table.")
	}
	up.stored, u.existingBytes = value, u.existingBytes+up.decoder.Bytes(value)
	if err := up.decoder.Decode(key, value, up.values); err != nil {
		return nil, err
	}
	for o := range up.old {
		up.old[o] = types.DNull
	}
	for k, o := range up.ordinals {
		up.old[o] = up.values[k]
	}
	var err error
	if up.readsTID {
		up.values[len(up.values)-1], err = u.writer.primary.TID(up.old)
	}
	return up.old, err
}

// updateConflicting runs DO UPDATE on the existing row whose primary key is owner. The parameter at is a selection with
// one element, the batch position of the proposed row. The result reports whether the row was updated.
func (u *upsert) updateConflicting(ctx context.Context, owner []byte, at []int32) (bool, error) {
	if u.entries[string(owner)].modified && !u.conflict.InOrder {
		return false, pgerror.New(pgerror.CardinalityViolation,
			"ON CONFLICT DO UPDATE command cannot affect row a second time").
			WithHint(
				"Ensure that no rows proposed for insertion within the same command have duplicate constrained values.")
	}
	old, err := u.existingRow(owner)
	if err != nil {
		return false, err
	}
	if wanted, err := u.evaluateUpdate(old, at); err != nil {
		return false, err
	} else if !wanted {
		return false, u.rt.leaveUnchanged(ctx, owner)
	}
	if modified, err := u.modifiedByPeer(ctx, owner); err != nil || modified {
		return false, err // The first modification wins.
	}
	updated := vector.Batch{Columns: u.out.Columns, Length: 1, Selection: at}
	if passed, err := u.completeUpdate(ctx, old, &updated); err != nil {
		return false, err
	} else if !passed {
		return false, u.rt.leaveUnchanged(ctx, owner)
	}
	affected := int64(1)
	if u.conflict.InOrder {
		affected = u.affectedByUpdate(old, u.reader.read(updated.Columns, int(at[0])))
		if affected == 0 {
			return false, nil
		}
	}
	if err := u.requireSamePartition(ctx, u.reader.read(updated.Columns, int(at[0]))); err != nil {
		return false, err
	}
	for _, c := range []*constraints{u.policies, u.constraints, u.views} {
		if err := c.test(ctx, &updated); err != nil {
			return false, err
		}
	}
	row := u.reader.read(updated.Columns, int(at[0]))
	if err := u.confirmCached(ctx, owner); err != nil {
		return false, err
	}
	u.count(affected)
	if err := u.setExtraColumns(ctx, row, int(at[0])); err != nil {
		return false, err
	}
	return true, u.writer.change(ctx, u.onConflict, u.update.stored, old, row)
}

// withUnread implements constraints.complete. Only an updated row, which is in the output, has unread columns.
func (u *upsert) withUnread(b *vector.Batch, _ int, row []types.Datum) []types.Datum {
	if len(b.Columns) == 0 || &b.Columns[0] != &u.out.Columns[0] {
		return row
	}
	return u.writer.withUnread(row, u.update.stored)
}

// setExtraColumns sets the extra columns of the updated row at position i of the output. As in PostgreSQL, xmax is the
// current transaction, by which clients tell such a row from an inserted one.
func (u *upsert) setExtraColumns(ctx context.Context, row []types.Datum, i int) (err error) {
	for _, c := range u.update.extra {
		value := types.Bool(true)
		switch {
		case c.old != nil:
			value = c.old.Datum(i)
		case c.id == catalog.TIDColumn:
			value, err = u.writer.primary.TID(row)
		case c.id == catalog.XMaxColumn:
			err = u.writer.identifyWriter(ctx)
			value = types.Int(int64(u.writer.xmin))
		}
		if err != nil {
			return err
		}
		c.values.Set(i, value)
	}
	return nil
}

// completeUpdate passes the one row of updated through the BEFORE UPDATE triggers, and computes its generated columns.
// It reports false if a trigger skips the update.
func (u *upsert) completeUpdate(ctx context.Context, old []types.Datum, updated *vector.Batch) (bool, error) {
	up, i := u.update, updated.Row(0)
	if u.onConflict.hasBefore() {
		row := u.reader.read(updated.Columns, i)
		if passed, err := u.onConflict.fireBefore(ctx, old, row); err != nil || !passed {
			return false, err
		}
		for o, v := range up.final {
			if v != nil {
				v.Set(i, row[o])
			}
		}
	}
	for _, g := range up.generated {
		v, err := g.value.eval(updated, rowsOf(updated))
		if err != nil {
			return false, err
		}
		up.final[g.ordinal].Copy(i, v, i)
	}
	return true, nil
}

// evaluateUpdate computes the new version of the row old into the output. It returns false if the WHERE clause rejects
// the row.
func (u *upsert) evaluateUpdate(old []types.Datum, at []int32) (bool, error) {
	up, i, r := u.update, int(at[0]), rows{at, 1}
	up.combined.Length, up.combined.Selection = 1, at
	for k, v := range up.existing {
		v.Set(i, up.values[k])
	}
	for _, o := range up.ordinals {
		if up.final[o] != nil {
			up.final[o].Set(i, old[o])
		}
	}
	holds := func(condition scalar) (bool, error) {
		v, err := condition.eval(&up.combined, r)
		return err == nil && !v.Null(i) && v.Ints[i] != 0, err
	}
	for k, visible := range up.visible {
		if ok, err := holds(visible); err != nil {
			return false, err
		} else if !ok {
			return false, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"conflicting row is not visible through view %q", u.conflict.Visible[k].Name)
		}
	}
	if up.where != nil {
		if ok, err := holds(up.where); !ok {
			return false, err
		}
	}
	defer func(columns []*vector.Vector) { up.combined.Columns = columns }(up.combined.Columns)
	for _, shared := range up.shared {
		v, err := shared.eval(&up.combined, r)
		if err != nil {
			return false, err
		}
		up.combined.Columns = append(up.combined.Columns, v)
	}
	for _, set := range up.set {
		v, err := set.value.eval(&up.combined, r)
		if err != nil {
			return false, err
		}
		up.final[set.ordinal].Copy(i, v, i)
	}
	return true, nil
}
