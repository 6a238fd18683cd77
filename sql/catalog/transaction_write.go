package catalog

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// Create stores a new descriptor with Version 1, and assigns it an ID if it has none. If the name is in use, the error
// is 42P07 or its equivalent for the kind of object.
func (x *Transaction) Create(ctx context.Context, d Descriptor) error {
	h := d.Head()
	if h.ID == 0 {
		id, err := x.NewID(ctx)
		if err != nil {
			return err
		}
		h.ID = id
	}
	h.Version = 1
	if err := x.touch(h.ID, 0); err != nil {
		return err
	}
	return x.store(ctx, d, nil, nil)
}

// WithDraft calls bind while x can find a table that it has yet to create. It stores nothing.
func (x *Transaction) WithDraft(t *Table, bind func() error) error {
	draft, name := Clone(t), nameKey{t.Schema, relationNames, t.Name}
	draft.Uncommitted = true
	if err := x.TypeSet().attachInPlace(draft); err != nil {
		return err
	}
	if owner, changed := x.changes.names.lookUp(name); changed {
		defer x.changes.names.set(name, owner)
	} else {
		defer x.changes.names.delete(name)
	}
	x.changes.names.set(name, t.ID)
	x.setDescriptor(t.ID, draft)
	defer func() {
		x.setDescriptor(t.ID, nil)
		x.changes.descriptors.delete(t.ID)
	}()
	return bind()
}

// Write stores a modified clone of a descriptor and sets its next Version. A table that other transactions may be using
// must be locked first, unless the change is compatible with them, as a step of an online schema change is.
// Write locks a view by itself, and so does Drop.
func (x *Transaction) Write(ctx context.Context, d Descriptor) error {
	return x.WriteInMode(ctx, lock.AccessExclusive, d)
}

// WriteInMode is like Write, but locks a view in the given mode.
func (x *Transaction) WriteInMode(ctx context.Context, mode lock.Mode, d Descriptor) error {
	if err := x.lockView(ctx, mode, d); err != nil {
		return err
	}
	h := d.Head()
	old, err := x.acquire(ctx, d)
	if err != nil {
		return err
	}
	h.Version = x.nextVersion(old)
	return x.store(ctx, d, old, nil)
}

// WriteKeepingFence is like Write, but preserves a fence that another transaction has stored in the descriptor. The
// steps of an online schema change, which run in separate transactions, use it.
func (x *Transaction) WriteKeepingFence(ctx context.Context, d Descriptor) error {
	h := d.Head()
	old, err := x.acquire(ctx, d)
	if err != nil {
		return err
	}
	h.Version = x.nextVersion(old)
	return x.store(ctx, d, old, x.locks.Foreign(old.Head().Fence))
}

// nextVersion returns the version with which x commits a descriptor that it has acquired. One that a flashback has
// brought back is new to x, but continues its earlier versions.
func (x *Transaction) nextVersion(d Descriptor) Version {
	if x.Created(d.Head().ID) {
		return d.Head().Version
	}
	return x.stored[d.Head().ID] + 1
}

// Drop removes a descriptor and its name.
func (x *Transaction) Drop(ctx context.Context, d Descriptor) error {
	if err := x.lockView(ctx, lock.AccessExclusive, d); err != nil {
		return err
	}
	old, err := x.acquire(ctx, d)
	if err != nil {
		return err
	}
	batch := &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Delete, Key: descriptorKey(d.Head().ID)}}}
	for _, n := range namesOf(old) {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Delete, Key: n.key()})
	}
	if t, ok := old.(*Table); ok {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Delete, Key: contentKey(t.ID)}, kvpb.Request{
			Kind: kvpb.Delete, Key: countersKey(t.ID),
		})
	}
	if _, err := x.txn.Send(ctx, batch); err != nil {
		return err
	}
	for _, n := range namesOf(old) {
		x.changes.names.set(n, 0)
	}
	x.shared = x.shared || !x.IsTemporary(d)
	x.setDescriptor(d.Head().ID, nil)
	return nil
}

// Rename gives d, which must be a clone, a new name and parent, and stores it. newParent is a schema or database, or 0
// to keep the current one.
func (x *Transaction) Rename(ctx context.Context, d Descriptor, newName string, newParent ID) error {
	SetName(d, newName, newParent)
	return x.Write(ctx, d)
}

// SetName is like Rename, but does not store d.
func SetName(d Descriptor, newName string, newParent ID) {
	d.Head().Name = newName
	if newParent != 0 {
		switch d := d.(type) {
		case *Table:
			d.Schema = newParent
		case *View:
			d.Schema = newParent
		case *Sequence:
			d.Schema = newParent
		case *Type:
			d.Schema = newParent
		case *Function:
			d.Schema = newParent
		case interface{ definition() *DefinitionHeader }:
			d.definition().Schema = newParent
		case *Schema:
			d.Database = newParent
		}
	}
}

var errReadOnly = pgerror.New(pgerror.ReadOnlySQLTransaction, "cannot change the schema in a read-only transaction")

// touch records that x is about to change a descriptor whose stored version is v.
func (x *Transaction) touch(id ID, v Version) error {
	if x.txn.Options().ReadOnly {
		return errReadOnly
	}
	if x.stored == nil {
		x.stored = map[ID]Version{}
	}
	x.stored[id] = v
	return nil
}

// acquire locks the stored descriptor, which must be the version that d was cloned from. It returns that descriptor
// with the transaction's earlier changes applied.
func (x *Transaction) acquire(ctx context.Context, d Descriptor) (Descriptor, error) {
	id := d.Head().ID
	if t, ok := d.(*Type); ok && t.Form == RowForm {
		return nil, pgerror.Unsupported("this command on the row type of a table or view")
	}
	if err := x.storeAmendments(ctx, id); err != nil {
		return nil, err
	}
	if own, ok := x.changes.descriptors.lookUp(id); ok {
		if own == nil {
			return nil, pgerror.Newf(pgerror.Internal, "descriptor %d was dropped", id)
		}
		return own, nil
	}
	if err := x.preempt(ctx, d); err != nil {
		return nil, err
	}
	old, err := x.readLocked(ctx, id)
	if err != nil {
		return nil, err
	}
	if old == nil {
		return nil, x.StaleDescriptorError(id)
	}
	stored, hasStored := x.stored[id]
	isOwnVersion := hasStored && stored == old.Head().Version
	if old.Head().Version != d.Head().Version && !isOwnVersion {
		return nil, x.StaleDescriptorError(id)
	}
	return old, x.touch(id, old.Head().Version)
}

// StaleDescriptorError returns the retryable error of a transaction that has relied on an outdated version of a
// descriptor.
func (x *Transaction) StaleDescriptorError(id ID) error {
	return &kvpb.TransactionRetryError{
		Reason: kvpb.RetryDeadline, Key: descriptorKey(id), At: x.manager.config.DB.Clock().Now(),
	}
}

// readLocked reads and locks the newest version of a descriptor. It returns nil if there is none.
func (x *Transaction) readLocked(ctx context.Context, id ID) (Descriptor, error) {
	all, err := x.readAllLocked(ctx, []ID{id})
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// readAllLocked is readLocked for several descriptors, with one request. The results are in the order of ids.
func (x *Transaction) readAllLocked(ctx context.Context, ids []ID) ([]Descriptor, error) {
	return x.readWithLock(ctx, ids, kvpb.LockUpdate)
}

func (x *Transaction) readWithLock(ctx context.Context, ids []ID, lock kvpb.LockStrength) ([]Descriptor, error) {
	requests := make([]kvpb.Request, len(ids))
	for i, id := range ids {
		requests[i] = kvpb.Request{Kind: kvpb.Get, Key: descriptorKey(id), Lock: lock}
	}
	responses, err := x.txn.Send(ctx, x.lockingBatch(requests))
	if err != nil {
		return nil, err
	}
	all := make([]Descriptor, len(ids))
	for i, id := range ids {
		if responses[i].Value == nil {
			continue
		}
		if all[i], err = x.decode(id, responses[i].Value, responses[i].Timestamp); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// lockingBatch returns the batch that reads and locks the newest versions of some descriptors or names. A serializable
// transaction moves to their timestamps, but need not validate them when it moves again, because the locks keep them
// from changing, and a savepoint that releases a lock also undoes the change that relied on it. Otherwise each table
// that a migration locks would cost time in proportion to the number of earlier ones.
func (x *Transaction) lockingBatch(requests []kvpb.Request) *txn.Batch {
	isWeak := x.txn.Options().Isolation.IsWeak()
	return &txn.Batch{Requests: requests, Latest: isWeak, Untracked: !isWeak}
}

// store writes d with the given fence, which may be nil, and updates its names. old is the version that d replaces, or
// nil.
func (x *Transaction) store(ctx context.Context, d, old Descriptor, fence *lock.Fence) error {
	if t, ok := d.(*Table); ok { // Many kinds of statements can break these rules, and all of them end here.
		if err := t.CheckExpiry(); err != nil {
			return err
		}
		if err := x.checkAuditLevel(ctx, t, old); err != nil {
			return err
		}
	}
	onlyFence := d == old
	d = Clone(d)
	if t, ok := d.(*Table); ok {
		t.removeSnapshotMarks()
		t.HadAuditedChild = x.manager.hadAuditedChild(t, old)
	}
	h := d.Head()
	h.Fence = fence
	var taken, freed []nameKey
	var before []nameKey
	if old != nil {
		before = namesOf(old)
	}
	after := namesOf(d)
	for i, n := range after {
		if slices.Contains(after[:i], n) {
			return nameTaken(n)
		}
		if !slices.Contains(before, n) {
			taken = append(taken, n)
		}
	}
	for _, n := range before {
		owner := x.changes.names.get(n) // ReplaceAll may have given the name to another descriptor.
		if !slices.Contains(after, n) && (owner == 0 || owner == h.ID) {
			freed = append(freed, n)
		}
	}
	if err := x.requireFree(ctx, d, taken); err != nil {
		return err
	}
	body, err := encodeBody(d)
	if err != nil {
		return err
	}
	h.bytes = memoryOf(body, fence)
	if err := x.apportion(ctx, d, old); err != nil {
		return err
	}
	value, err := encodeDocument(d.Kind(), body, h.charges)
	if err != nil {
		return err
	}
	batch := &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: descriptorKey(h.ID), Value: value}}}
	for _, n := range taken {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Put, Key: n.key(), Value: encodeID(h.ID)})
	}
	for _, n := range freed {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Delete, Key: n.key()})
	}
	batch.Requests = x.appendRetention(batch.Requests, old, d)
	if _, err := x.txn.Send(ctx, batch); err != nil {
		return err
	}
	x.lastStored = batch.Requests[0].Sequence
	for _, n := range freed {
		x.changes.names.set(n, 0)
	}
	for _, n := range taken {
		x.changes.names.set(n, h.ID)
	}
	if !onlyFence {
		x.noteStored(h.ID)
	}
	x.shared = x.shared || !x.IsTemporary(d)
	h.Uncommitted = true
	err = x.TypeSet().attachInPlace(d)
	x.setDescriptor(h.ID, d)
	if _, isDefinition := d.(Definition); err == nil && isDefinition {
		// A definition resolves its types on demand, so it needs the set that has gained the row types that it uses.
		err = x.TypeSet().attachInPlace(d)
	}
	if err == nil {
		err = x.checkCollations(d)
	}
	if oversized := x.TypeSet().oversized; oversized != nil {
		return oversized
	}
	if err != nil {
		return err
	}
	return x.charge()
}

// IsTemporary reports whether an object is a temporary schema or is in one. Only one session uses it, so other nodes
// need not learn of it at once.
func (x *Transaction) IsTemporary(d Descriptor) bool {
	if r, ok := d.(Relation); ok {
		d = x.peek(r.SchemaOf())
	}
	schema, ok := d.(*Schema)
	return ok && schema.IsTemporary()
}

// requireFree locks the names that d is about to get, and fails if one of them is in use. It also locks each name of a
// relation among the types and the other way around, because the two namespaces overlap.
func (x *Transaction) requireFree(ctx context.Context, d Descriptor, names []nameKey) error {
	all := slices.Clone(names)
	for _, n := range names {
		switch n.space {
		case relationNames:
			all = append(all, nameKey{n.parent, typeNames, n.name})
		case typeNames:
			all = append(all, nameKey{n.parent, relationNames, n.name})
		}
	}
	owners, err := x.ownersOf(ctx, all)
	for i := 0; err == nil && i < len(all); i++ {
		switch {
		case owners[i] == 0:
		case i < len(names):
			err = nameTaken(all[i])
		default:
			err = x.checkNamesake(ctx, d, all[i], owners[i])
		}
	}
	return err
}

// ownersOf locks names and returns the ID of the owner of each, or 0 for a free name.
func (x *Transaction) ownersOf(ctx context.Context, names []nameKey) ([]ID, error) {
	batch := x.lockingBatch(nil)
	owners := make([]ID, len(names))
	var asked []int
	for i, n := range names {
		var own bool
		owners[i], own = x.changes.names.lookUp(n)
		if !own {
			asked = append(asked, i)
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: n.key(), Lock: kvpb.LockUpdate})
		}
	}
	if len(asked) == 0 {
		return owners, nil
	}
	responses, err := x.txn.Send(ctx, batch)
	for i := 0; err == nil && i < len(responses); i++ {
		if value := responses[i].Value; value != nil {
			owners[asked[i]], err = decodeID(value)
		}
	}
	return owners, err
}
