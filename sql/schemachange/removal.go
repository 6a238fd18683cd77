package schemachange

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

// removal drops objects together with their dependents. Every statement that drops an object on which others can depend
// uses it. The rules are those of performDeletion in PostgreSQL's catalog/dependency.c. This file finds the objects,
// and removal_apply.go changes the descriptors.
type removal struct {
	env *Env
	// roots are the objects that the statement names.
	roots   []catalog.Address
	cascade bool
	// altered is the ALTER TABLE that drops the roots, or nil. The parts of its table are removed from its clone.
	altered *alteration
	// keepsRoots is set if the caller removes the roots itself. They may then be parts of other objects.
	keepsRoots bool

	graph *catalog.Graph
	// found has the objects that have been reached. order lists them, each after its dependents.
	found map[catalog.Address]*foundObject
	order []*foundObject
	// isRoot has the roots.
	isRoot map[catalog.Address]bool
}

// foundObject is an object to drop.
type foundObject struct {
	catalog.Address
	// cause is the object through which this one was first reached.
	cause catalog.Address
	// visiting is set while the dependents are being collected.
	visiting bool
	// implied is set if the object goes with another one even without CASCADE.
	implied bool
	// original is the object of which this one is the copy in a partition, if any. withOriginal is set if it has been
	// reached through that object or through its partition.
	original     catalog.Address
	withOriginal bool
}

// dropObjects drops objects. The error is 2BP01 if others depend on them and cascade is not set.
func (env *Env) dropObjects(ctx context.Context, cascade bool, objects ...catalog.Address) error {
	return (&removal{env: env, roots: objects, cascade: cascade}).run(ctx)
}

// dropPart is dropObjects for a column, constraint or index of the altered table.
func (a *alteration) dropPart(ctx context.Context, cascade bool, part catalog.Address) error {
	return (&removal{env: a.env, roots: []catalog.Address{part}, cascade: cascade, altered: a}).run(ctx)
}

func addressesOf[D catalog.Descriptor](all []D) (addresses []catalog.Address) {
	for _, d := range all {
		addresses = append(addresses, catalog.AddressOf(d))
	}
	return addresses
}

func (r *removal) run(ctx context.Context) error {
	if len(r.roots) == 0 {
		return nil
	}
	// An object can gain dependents until its table is locked, so the search is repeated until it needs no more locks.
	for locked := map[catalog.ID]bool{}; ; {
		if err := r.check(ctx); err != nil {
			return err
		}
		var tables []catalog.Relation
		for _, id := range r.affected() {
			if t, ok := r.graph.Get(id).(catalog.Relation); ok && catalog.HasRowType(t) && !locked[id] {
				locked[id], tables = true, append(tables, t)
			}
		}
		if len(tables) == 0 {
			break
		}
		if err := r.env.catalog.Lock(ctx, tables...); err != nil {
			return err
		}
	}
	var cascaded []string
	for _, o := range r.explicit() {
		cascaded = append(cascaded, r.describe(ctx, o.Address))
	}
	r.env.report.cascadeNotice(cascaded)
	if err := r.graph.Rely(); err != nil {
		return err
	}
	return r.apply(ctx)
}

// check collects the objects, and returns error 2BP01 if they cannot be dropped, or 55006 if they include the object
// that the statement alters.
func (r *removal) check(ctx context.Context) error {
	if err := r.collect(ctx); err != nil {
		return err
	}
	if explicit := r.explicit(); len(explicit) > 0 && !r.cascade {
		return r.restricted(ctx, explicit)
	}
	// A part can take its whole with it, for example through a view that belongs to the same extension.
	for _, a := range r.roots {
		if r.altered == nil && !(r.keepsRoots && a.IsColumn()) {
			continue
		}
		whole := catalog.AddressOf(r.graph.Holder(a))
		if r.found[whole] != nil && !r.isRoot[whole] {
			return pgerror.Newf(pgerror.ObjectInUse, "cannot drop %s because that would also drop %s",
				r.describe(ctx, a), r.describe(ctx, whole))
		}
	}
	return nil
}

func (r *removal) describe(ctx context.Context, a catalog.Address) string {
	return r.env.objects.describeAddress(ctx, r.graph.Holder(a), a)
}

// collect finds the roots and all their dependents.
func (r *removal) collect(ctx context.Context) error {
	var changed catalog.Descriptor
	if r.altered != nil {
		changed = r.altered.table
	}
	r.graph, r.order = r.env.catalog.Graph(ctx, changed), nil
	r.found, r.isRoot = map[catalog.Address]*foundObject{}, map[catalog.Address]bool{}
	for _, a := range r.roots {
		r.isRoot[a] = true
		if !r.graph.Exists(a) {
			if err := r.graph.Err(); err != nil {
				return err
			}
			return r.env.catalog.StaleDescriptorError(a.ID)
		}
	}
	for _, a := range r.roots {
		if err := r.visit(ctx, a, catalog.Dependency{}); err != nil {
			return err
		}
	}
	for i := 0; i < len(r.order); i++ {
		o := r.order[i]
		if o.original.ID != 0 && !o.withOriginal {
			return requiredBy(r.describe(ctx, o.Address), r.describe(ctx, o.original))
		}
		if holder, ok := r.graph.Holder(o.Address).(catalog.Relation); ok && o.IsColumn() && asView(holder) != nil {
			// A view cannot lose a column.
			if err := r.visit(ctx, o.Whole(), catalog.Dependency{On: o.cause}); err != nil {
				return err
			}
		}
	}
	return r.graph.Err()
}

// visit adds an object after its dependents. edge is the dependency through which it was reached, whose Type is 0 if it
// is a root or has been reached through one of its parts.
func (r *removal) visit(ctx context.Context, a catalog.Address, edge catalog.Dependency) error {
	if a.IsColumn() && r.found[a.Whole()] != nil {
		return nil
	}
	o := r.found[a]
	if o == nil {
		o = &foundObject{Address: a, cause: edge.On.Whole()}
		if edge.On.IsColumn() && r.found[edge.On] != nil {
			o.cause = edge.On
		}
		if owner := r.ownerOf(o); owner.ID != 0 {
			return r.visitOwner(ctx, o, owner, edge)
		}
		if err := r.visitDependents(ctx, o); err != nil {
			return err
		}
	}
	isCopy := edge.Type == catalog.OriginalDependency || edge.Type == catalog.PartitionDependency
	o.withOriginal = o.withOriginal || isCopy
	o.implied = o.implied || (edge.Type != 0 && edge.Type != catalog.NormalDependency) || r.isUnenforcedKey(a)
	return nil
}

// ownerOf returns the object of which o is a part, or the zero Address if there is none or that is being visited. It
// also sets o.original.
func (r *removal) ownerOf(o *foundObject) (owner catalog.Address) {
	for _, e := range r.graph.Of(o.Address) {
		whole := cmp.Or(r.found[e.On], r.found[e.On.Whole()])
		switch {
		case e.Type == catalog.OriginalDependency:
			o.original = e.On
		case e.On.Whole() == o.Address || (whole != nil && whole.visiting) || (r.keepsRoots && r.isRoot[o.Address]):
		case e.Type == catalog.ExtensionDependency && e.On.ID == r.env.extension: // Its script may drop members.
		case e.Type == catalog.ExtensionDependency && r.env.catalog.IsTemporary(r.graph.Holder(o.Address)):
			// The end of a session must not drop the extension whose script has left a temporary object behind.
		case e.Type == catalog.ExtensionDependency, e.Type == catalog.InternalDependency && owner.ID == 0:
			owner = e.On
		}
	}
	return owner
}

// visitOwner is visit for a part of another object, which must then be dropped as a whole.
func (r *removal) visitOwner(
	ctx context.Context, part *foundObject, owner catalog.Address, edge catalog.Dependency,
) error {
	switch {
	case edge.On.ID != 0:
	case r.isRoot[owner] || r.isRoot[owner.Whole()]:
		return nil
	default:
		return requiredBy(r.describe(ctx, part.Address), r.describe(ctx, cmp.Or(part.original, owner)))
	}
	if err := r.visit(ctx, owner, catalog.Dependency{On: edge.On}); err != nil {
		return err
	}
	if r.found[part.Address] == nil && r.found[part.Whole()] == nil {
		return cmp.Or[error](r.graph.Err(), pgerror.Newf(pgerror.Internal, "dropping %s did not drop its part %s",
			r.describe(ctx, owner), r.describe(ctx, part.Address)))
	}
	return r.visit(ctx, part.Address, edge)
}

func (r *removal) visitDependents(ctx context.Context, o *foundObject) error {
	r.found[o.Address], o.visiting = o, true
	edges := r.graph.On(o.Address)
	slices.SortStableFunc(edges, func(a, b catalog.Dependency) int { return newestFirst(a.Object, b.Object) })
	for _, e := range edges {
		if e.Object.Whole() == o.Address {
			continue
		}
		if err := r.graph.Err(); err != nil {
			return err
		}
		if err := r.visit(ctx, e.Object, e); err != nil {
			return err
		}
	}
	o.visiting, r.order = false, append(r.order, o)
	return nil
}

// newestFirst orders objects as PostgreSQL does, which determines the order in which messages list them.
func newestFirst(a, b catalog.Address) int {
	// The type of an extension counts as the newest of its members, because it depends on some of its functions.
	isMemberType := func(a catalog.Address) bool { return a.Catalog == catalog.PgType && a.ID < catalog.FirstUserID }
	if isMemberType(a) != isMemberType(b) && max(a.ID, b.ID) < catalog.FirstUserID {
		return map[bool]int{true: -1, false: 1}[isMemberType(a)]
	}
	if a.ID == b.ID && a.Catalog == catalog.PgAttrdef {
		a.Column, b.Column = b.Column, a.Column
	}
	return cmp.Or(cmp.Compare(b.ID, a.ID), cmp.Compare(b.Catalog, a.Catalog), cmp.Compare(a.Column, b.Column))
}

// foreignKey returns the foreign key at an address, or nil.
func (r *removal) foreignKey(a catalog.Address) *catalog.ForeignKey {
	if a.Catalog != catalog.PgConstraint {
		return nil
	}
	if t, ok := r.graph.Holder(a).(*catalog.Table); ok {
		return keyWithOID(t.ForeignKeys, a.ID)
	}
	return nil
}

// isUnenforcedKey reports whether an object is a foreign key that does not keep its referenced table from being
// dropped.
func (r *removal) isUnenforcedKey(a catalog.Address) bool {
	f := r.foreignKey(a)
	return f != nil && r.altered == nil && r.env.dialect.ignoresKey(f)
}

// explicit returns the objects that only CASCADE drops, each before its dependents.
func (r *removal) explicit() (objects []*foundObject) {
	for _, o := range slices.Backward(r.order) {
		if !o.implied && !r.isRoot[o.Address] && !(o.IsColumn() && r.found[o.Whole()] != nil) {
			objects = append(objects, o)
		}
	}
	return objects
}

func (r *removal) restricted(ctx context.Context, dependents []*foundObject) error {
	message := "cannot drop desired object(s) because other objects depend on them"
	if len(r.roots) == 1 {
		message = "cannot drop " + r.describe(ctx, r.roots[0]) + " because other objects depend on it"
	}
	var lines []string
	for _, o := range dependents {
		lines = append(lines, r.describe(ctx, o.Address)+" depends on "+r.describe(ctx, o.cause))
	}
	return pgerror.New(pgerror.DependentObjectsStillExist, message).
		WithDetail("%s", joinLimited(lines)).
		WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
}

// affected returns the IDs of the descriptors that the removal drops or changes, in ascending order.
func (r *removal) affected() []catalog.ID {
	ids := map[catalog.ID]bool{}
	for _, o := range r.order {
		holder := r.graph.Holder(o.Address)
		if holder == nil {
			continue
		}
		ids[holder.Head().ID] = true
		if f := r.foreignKey(o.Address); f != nil {
			ids[f.ReferencedTable] = true
		}
		if q, ok := holder.(*catalog.Sequence); ok {
			ids[q.OwnerTable] = true
		}
		if t, ok := holder.(*catalog.Table); ok && o.Address == catalog.AddressOf(t) {
			for _, id := range t.Parents {
				ids[id] = true
			}
		}
	}
	if r.altered != nil {
		delete(ids, r.altered.table.ID)
	}
	return slices.Sorted(maps.Keys(ids))
}
