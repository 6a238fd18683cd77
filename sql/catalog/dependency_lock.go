package catalog

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// The commit of a schema change fails if a concurrent one has dropped an object that it uses, or has begun to use one
// that it drops. A READ COMMITTED transaction must not fail like that, so it makes these checks after each statement,
// which can still be run again, and takes locks that keep them true. Each object has a key for this, which new
// dependents share and a statement such as DROP locks exclusively. Only READ COMMITTED transactions take these locks,
// so it is still the checks at the commit that keep the schema whole.

// WithDependencyLocks runs a schema change, and then locks what it has relied on. It returns a retryable error if that
// has changed in the meantime. After any retryable error, the node's cache has the newest schema.
func (x *Transaction) WithDependencyLocks(ctx context.Context, statement func() error) error {
	began, first := x.base(), len(x.changes.reliances)
	amended := len(x.changes.amendments)
	if err := statement(); txn.IsRetryable(err) {
		return cmp.Or(x.manager.refresh(ctx), err)
	} else if err != nil {
		return err
	}
	reliances := x.changes.reliances[first:]
	toLock := slices.Clone(reliances)
	for _, a := range x.changes.amendments[min(amended, len(x.changes.amendments)):] {
		toLock = append(toLock, reliance{stored: a.table})
	}
	if err := x.lockDependencies(ctx, toLock); err != nil {
		return err
	}
	if err := x.manager.refresh(ctx); err != nil {
		return err
	}
	latest := x.manager.current.Load()
	if x.hasOnlyFenced(began, latest) {
		return nil
	}
	g := x.graphAt(ctx, latest, nil)
	if err := x.checkParents(latest); err != nil {
		return err
	}
	if err := x.checkRoles(latest); err != nil {
		return err
	}
	return x.checkReliances(g, reliances)
}

func (x *Transaction) lockDependencies(ctx context.Context, reliances []reliance) error {
	locks := map[string]kvpb.LockStrength{}
	add := func(name nameKey, strength kvpb.LockStrength) {
		key := string(name.key())
		locks[key] = max(locks[key], strength)
	}
	addObject := func(id ID, strength kvpb.LockStrength) {
		if id != 0 && !x.Created(id) {
			add(nameKey{id, dependencyLocks, ""}, strength)
		}
	}
	g := x.Graph(ctx, nil)
	for _, r := range reliances {
		for _, a := range r.examined {
			addObject(a.ID, kvpb.LockUpdate)
		}
		for _, id := range r.used {
			addObject(id, kvpb.LockUpdate)
		}
		d, old := x.changes.descriptors.get(r.stored), g.schema.byID.get(r.stored)
		if d == nil {
			continue
		}
		for _, e := range g.addedEdges(old, d) {
			addObject(e.On.ID, kvpb.LockKeyShare)
		}
		for _, role := range roleReferences(d) {
			if *role != "" && (old == nil || !NamesRole(old, *role)) {
				add(nameKey{0, roleNames, *role}, kvpb.LockKeyShare) // See LockRole.
			}
		}
	}
	batch := &txn.Batch{Latest: true}
	for _, key := range slices.Sorted(maps.Keys(locks)) {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: []byte(key), Lock: locks[key]})
	}
	_, err := x.txn.Send(ctx, batch)
	return cmp.Or(err, g.Err())
}
