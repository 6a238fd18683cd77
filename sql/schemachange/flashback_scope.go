package schemachange

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// isWhole reports whether the whole database returns.
func (f *flashback) isWhole() bool { return f.Tables == nil }

// sourceOf returns the version from which a descriptor of the target takes its definition and its rows.
func (f *flashback) sourceOf(id catalog.ID) *schemaVersion {
	if f.scope[id] {
		return &f.past
	}
	return &f.present
}

// selectRoots begins the scope with the objects of the request.
func (f *flashback) selectRoots(ctx context.Context) error {
	if f.isWhole() {
		if err := f.env.auth.requireOwner(f.present.database); err != nil {
			return err
		}
		for _, d := range slices.Concat(f.past.Contents(f.past.database), f.present.Contents(f.present.database)) {
			if err := f.include(ctx, d.Head().ID); err != nil {
				return err
			}
		}
	}
	for _, name := range f.Tables {
		r, err := f.findRelation(ctx, name)
		if err == nil {
			err = f.include(ctx, r.Head().ID)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// findRelation returns the table or view that had a name at the time or, if there was none, the one that has it now.
func (f *flashback) findRelation(ctx context.Context, name catalog.Name) (catalog.Relation, error) {
	r, err := f.past.resolver.Relation(ctx, name)
	if r == nil {
		r, err = f.present.resolver.Relation(ctx, name)
	}
	if err != nil || r == nil {
		return nil, cmp.Or[error](err, catalog.UndefinedTable(name).
			WithHint("The view cairn.dropped lists the dropped tables and the times at which they existed."))
	}
	if r.Kind() == catalog.ViewKind && f.past.Get(r.Head().ID) != nil {
		return r, nil
	}
	t, ok := r.(*catalog.Table)
	if !ok || t.IsVirtual() || t.Incremental != nil {
		return nil, wrongObject("cannot flash back %s by itself", catalog.Describe(r)).
			WithHint("Name tables or the whole database. Incremental views follow their tables.")
	}
	if f.past.Get(t.ID) == nil && (t.RestoredFrom.IsEmpty() || f.At.Less(t.RestoredFrom)) {
		return nil, pgerror.Newf(pgerror.UndefinedTable, "table %q did not exist at that time", t.Name).
			WithHint("Choose a later time, or use DROP TABLE.")
	}
	f.keepsName[t.ID] = f.past.Get(t.ID) != nil && f.past.table(t.ID).Name != t.Name
	return t, nil
}

// include adds a descriptor to the scope, with those that belong to it at either time: its partitions or children, its
// sequences, and the parts of a type or an extension.
func (f *flashback) include(ctx context.Context, id catalog.ID) error {
	if f.scope[id] {
		return nil
	}
	f.scope[id] = true
	for _, v := range []*schemaVersion{&f.past, &f.present} {
		d := v.Get(id)
		if d == nil {
			continue
		}
		if v.resolver.IsTemporary(d) {
			return pgerror.Unsupported("a flashback that involves the temporary " + catalog.Describe(d))
		}
		for _, member := range v.membersOf(d) {
			if err := f.include(ctx, member); err != nil {
				return err
			}
		}
	}
	return cmp.Or(f.past.graph.Err(), f.present.graph.Err())
}

func (v *schemaVersion) membersOf(d catalog.Descriptor) (members []catalog.ID) {
	if t, ok := d.(*catalog.Table); ok {
		members = slices.Clone(t.Children)
	} else if d.Kind() != catalog.TypeKind && d.Kind() != catalog.ExtensionKind {
		return nil
	}
	for _, e := range v.graph.On(catalog.AddressOf(d)) {
		other := v.Get(e.Object.ID)
		if other != nil && catalog.AddressOf(other) == e.Object && e.Type != catalog.NormalDependency &&
			e.Type != catalog.LinkDependency {
			members = append(members, e.Object.ID)
		}
	}
	return members
}

// family returns the IDs of a table and of its partitions at all levels.
func (v *schemaVersion) family(id catalog.ID) []catalog.ID {
	t := v.table(id)
	if t == nil {
		return nil
	}
	ids := []catalog.ID{id}
	for i := 0; t.IsPartitioned() && i < len(t.Children); i++ {
		ids = append(ids, v.family(t.Children[i])...)
	}
	return ids
}

// completeScope extends the scope until every object of the target has what it depends on.
func (f *flashback) completeScope(ctx context.Context) error {
	for {
		if err := f.deriveTarget(ctx); err != nil {
			return err
		}
		grew, err := f.repairDependencies(ctx)
		if err == nil && !grew {
			grew, err = f.regainDependents(ctx)
		}
		if err != nil {
			return err
		}
		if !grew {
			if err := f.checkNames(); err != nil {
				return err
			}
			if err := f.checkLinks(); err != nil {
				return err
			}
			return f.target.graph.Err()
		}
	}
}

// repairDependencies extends the scope by the dropped objects that it needs and, with Cascade, by the objects that need
// what it removes. It reports whether it has changed anything. The error is 2BP01 if that does not help.
func (f *flashback) repairDependencies(ctx context.Context) (grew bool, _ error) {
	var obstacle error
	scope := maps.Clone(f.scope)
	for _, d := range f.target.contents {
		id := d.Head().ID
		for _, e := range catalog.DependenciesOf(d, f.target.Get) {
			source := &f.present
			if (scope[id] && !f.keepsPart(id, e.Object)) || keyWithOID(f.regainedKeys[id], e.Object.ID) != nil {
				source = &f.past
			}
			if f.target.satisfies(d, e, source) {
				continue
			}
			var err error
			needed, key := source.graph.Holder(e.On), keyAt(d, e.Object)
			relation, isRelation := d.(catalog.Relation)
			switch {
			case needed != nil && f.present.Get(needed.Head().ID) == nil && !scope[needed.Head().ID]:
				grew, err = true, f.include(ctx, needed.Head().ID)
			case f.Cascade && !scope[id] && key != nil:
				grew, f.lostKeys[key.OID] = true, true
			case f.Cascade && !scope[id] && isRelation && asView(relation) != nil,
				f.Cascade && d.Kind() == catalog.FunctionKind && f.past.Get(id) == nil:
				grew, err = true, f.include(ctx, id)
			case obstacle == nil:
				obstacle = f.unsatisfied(ctx, e, source)
			}
			if err != nil {
				return false, err
			}
		}
	}
	if grew {
		return true, nil
	}
	return false, obstacle
}

// keepsPart reports whether a part of a descriptor in the scope is taken from the present.
func (f *flashback) keepsPart(holder catalog.ID, part catalog.Address) bool {
	if f.present.Get(holder) == nil {
		return false
	}
	if part.Catalog == catalog.PgPolicy {
		return !f.isWhole() && f.present.graph.Exists(part)
	}
	return part.Catalog == catalog.PgPublicationRel
}

// keyAt returns the foreign key of d that has an address, or nil.
func keyAt(d catalog.Descriptor, a catalog.Address) *catalog.ForeignKey {
	if t, ok := d.(*catalog.Table); ok && a.Catalog == catalog.PgConstraint {
		return keyWithOID(t.ForeignKeys, a.ID)
	}
	return nil
}

// satisfies reports whether v has the object to which a dependency of d leads, in a form that suits a definition from
// the version source.
func (v *schemaVersion) satisfies(d catalog.Descriptor, e catalog.Dependency, source *schemaVersion) bool {
	key := keyAt(d, e.Object)
	switch {
	case e.On.Catalog == catalog.PgOpclass: // Another edge leads from there to its extension.
		return true
	case !v.graph.Exists(e.On):
		return false
	case key != nil: // checkLinks compares the types of its columns.
		return e.On.ID != key.ReferencedTable || referencedIndex(v.table(e.On.ID), key) != nil
	case e.On.IsColumn():
		was := catalog.ColumnOf(source.graph.Holder(e.On), e.On.Column)
		return was == nil || was.StoredType == catalog.ColumnOf(v.graph.Holder(e.On), e.On.Column).StoredType
	case e.On.Catalog == catalog.PgType && e.Type != catalog.InternalDependency:
		was, _ := source.resolver.TypeSet().ByOID(types.OID(e.On.ID))
		now, _ := v.resolver.TypeSet().ByOID(types.OID(e.On.ID))
		isStored := d.Kind() == catalog.TableKind && e.Object.Catalog == catalog.PgClass
		return !catalog.LosesLabels(was, now) && (!isStored || keepsFields(was, now))
	}
	return true
}

// keepsFields reports whether two versions of a type, which may be nil, store the same fields at every depth.
func keepsFields(from, to *types.T) bool {
	if from == nil || to == nil {
		return true
	}
	keepsField := func(a, b types.Field) bool { return keepsFields(a.Type, b.Type) }
	return keepsFields(from.Elem, to.Elem) && keepsFields(from.Subtype, to.Subtype) &&
		compareFields(from, to) == fieldDifference{} && slices.EqualFunc(from.Fields, to.Fields, keepsField)
}

func (v *schemaVersion) describe(ctx context.Context, a catalog.Address) string {
	return (&descriptors{v.resolver}).describeAddress(ctx, v.graph.Holder(a), a)
}

func (f *flashback) unsatisfied(ctx context.Context, e catalog.Dependency, source *schemaVersion) error {
	object, on := f.target.describe(ctx, e.Object), source.describe(ctx, e.On)
	if source == &f.past {
		return pgerror.Newf(pgerror.DependentObjectsStillExist, "cannot bring back %s", object).
			WithDetail("It depends on %s, which has since been changed or dropped.", on).
			WithHint("Include the table of that object, or flash back the whole database.")
	}
	return pgerror.Newf(pgerror.DependentObjectsStillExist, "cannot flash back %s because %s depends on it", on,
		object).
		WithHint("Drop that object first. With cascade, the flashback includes views, keys and new routines.")
}

// regainDependents brings back what DROP … CASCADE has taken along with an object of the scope: views, routines, and
// the foreign keys of other tables. It reports whether it has found any, and lists the rest in f.skipped.
func (f *flashback) regainDependents(ctx context.Context) (grew bool, _ error) {
	f.skipped = nil
	for _, d := range f.past.contents {
		id := d.Head().ID
		if f.scope[id] || f.past.resolver.IsTemporary(d) {
			continue
		}
		lost, unfit := f.lostDependents(d)
		for _, a := range lost {
			now, key := f.target.table(id), keyAt(d, a)
			switch possible := !unfit[a] && f.owns(id); {
			case possible && key != nil && now.ConstraintNamed(key.Name) == 0 && !f.lostKeys[key.OID] &&
				(key.Parent == 0 || slices.Equal(now.Parents, f.past.table(id).Parents)):
				grew, f.regainedKeys[id] = true, append(f.regainedKeys[id], *key)
			case possible && a == catalog.AddressOf(d) && f.target.CheckNamesFree([]catalog.Descriptor{d}) == nil:
				grew = true
				if err := f.include(ctx, id); err != nil {
					return false, err
				}
			default:
				f.skipped = append(f.skipped, a)
			}
		}
	}
	return grew, nil
}

// lostDependents returns the dropped objects of a past descriptor that depend on something which the flashback brings
// back. unfit has those that also depend on something which the target lacks.
func (f *flashback) lostDependents(d catalog.Descriptor) (lost []catalog.Address, unfit map[catalog.Address]bool) {
	isDropped := f.present.Get(d.Head().ID) == nil
	r, ok := d.(catalog.Relation)
	isViewOrFunction := ok && (asView(r) != nil || d.Kind() == catalog.FunctionKind)
	if isDropped && !isViewOrFunction {
		return nil, nil
	}
	unfit = map[catalog.Address]bool{}
	for _, e := range catalog.DependenciesOf(d, f.past.Get) {
		a, holder := e.Object, f.past.graph.Holder(e.On)
		if isDropped {
			a = catalog.AddressOf(d)
		}
		// A key goes with any of its copies for referenced partitions, which completeKeys derives again.
		for key := keyAt(d, a); key != nil && key.ToPartition; key = keyAt(d, a) {
			a.ID = key.Parent
		}
		switch {
		case holder == nil || (isDropped && holder.Head().ID == d.Head().ID) || f.target.has(a):
		case !f.target.satisfies(d, e, &f.past):
			unfit[a] = unfit[a] || isDropped || a == e.Object
		case f.scope[holder.Head().ID] && holder.Kind() != catalog.SchemaKind && !slices.Contains(lost, a) &&
			!f.present.satisfies(d, e, &f.past):
			lost = append(lost, a)
		}
	}
	return lost, unfit
}

// has is Graph.Exists, but also knows whether a column has a default.
func (v *schemaVersion) has(a catalog.Address) bool {
	if a.Catalog != catalog.PgAttrdef {
		return v.graph.Exists(a)
	}
	c := catalog.ColumnOf(v.Get(a.ID), a.Column)
	return c != nil && c.Default+c.Generated != ""
}

// checkNames returns 42P07 or its equivalent if an object of the target needs a name that another one has by now.
func (f *flashback) checkNames() error {
	var kept []catalog.Descriptor
	removed := map[catalog.ID]catalog.Descriptor{}
	for _, id := range f.changedIDs() {
		removed[id] = nil
		if f.changes[id] != nil {
			kept = append(kept, f.changes[id])
		}
	}
	others, err := f.present.Replacing(removed)
	if err != nil {
		return err
	}
	if taken, ok := others.CheckNamesFree(kept).(*pgerror.Error); ok {
		return taken.WithDetail("The flashback would bring back another object with that name.").
			WithHint("Drop the present one, move it away with ALTER ... SET SCHEMA, or flash back the whole database.")
	}
	return nil
}
