package schemachange

import (
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// apply drops the objects that have been found, and schedules the deletion of their data.
func (r *removal) apply(ctx context.Context) error {
	var whole []catalog.Descriptor
	var keys []catalog.ForeignKey
	parts := map[catalog.ID][]catalog.Address{}
	for _, o := range r.order {
		holder := r.graph.Holder(o.Address)
		switch f := r.foreignKey(o.Address); {
		case holder == nil || (r.keepsRoots && r.isRoot[o.Address]):
		case f != nil:
			keys = append(keys, *f)
		case o.Address == catalog.AddressOf(holder):
			whole = append(whole, holder)
		case r.found[catalog.AddressOf(holder)] == nil:
			parts[holder.Head().ID] = append(parts[holder.Head().ID], o.Address)
		}
	}
	if r.altered != nil { // Its clones of other tables would overwrite the changes that follow.
		if err := r.altered.writeReferenced(ctx); err != nil {
			return err
		}
		r.altered.referenced = nil
	}
	for _, f := range keys {
		if err := r.removeKey(ctx, f); err != nil {
			return err
		}
	}
	var clear clearPayload
	// A composite type comes last, because the tables that store it are rewritten, and must have lost the indexes and
	// constraints that use a dropped attribute.
	var others, composites []catalog.ID
	for _, id := range slices.Sorted(maps.Keys(parts)) {
		if t, ok := r.graph.Holder(parts[id][0]).(*catalog.Type); ok && t.Form == catalog.CompositeForm {
			composites = append(composites, id)
		} else {
			others = append(others, id)
		}
	}
	for _, id := range slices.Concat(others, composites) {
		if err := r.removeParts(ctx, id, parts[id], &clear); err != nil {
			return err
		}
	}
	for _, d := range whole {
		if err := r.detach(ctx, d); err != nil {
			return err
		}
	}
	return r.env.dropDescriptors(ctx, whole, clear)
}

// dropDescriptors drops descriptors to which nothing else refers, and schedules the deletion of their data and of
// clear.
func (env *Env) dropDescriptors(ctx context.Context, all []catalog.Descriptor, clear clearPayload) error {
	for _, d := range all {
		if d.Kind() != catalog.SchemaKind { // It may have been locked or changed since it was found.
			now, err := env.catalog.RelationByID(ctx, d.Head().ID)
			if err != nil {
				return err
			}
			if now == nil {
				return env.catalog.StaleDescriptorError(d.Head().ID)
			}
			d = now
		}
		if d.Kind() == catalog.TableKind || d.Kind() == catalog.SequenceKind {
			clear.addRelation(d)
			if err := env.cleanup.retain(ctx, &clear, d); err != nil {
				return err
			}
		}
		if err := env.catalog.Drop(ctx, d); err != nil {
			return err
		}
	}
	return env.cleanup.clearLater(ctx, clear)
}

// isDropped reports whether a table is dropped as a whole.
func (r *removal) isDropped(table catalog.ID) bool {
	return r.found[catalog.RelationAddress(table)] != nil
}

// edit changes a table unless it is dropped.
func (r *removal) edit(ctx context.Context, id catalog.ID, change func(*catalog.Table)) error {
	switch {
	case r.isDropped(id):
		return nil
	case r.altered != nil && r.altered.table.ID == id:
		change(r.altered.table)
		return nil
	}
	return r.env.objects.edit(ctx, lock.AccessExclusive, id, func(t *catalog.Table) error {
		change(t)
		return nil
	})
}

// removeKey removes a foreign key from both of its tables.
func (r *removal) removeKey(ctx context.Context, f catalog.ForeignKey) error {
	if r.env.dialect.ignoresKey(&f) && r.isDropped(f.ReferencedTable) && !r.isDropped(f.Table) {
		if err := r.env.unresolveForeignKey(ctx, f); err != nil {
			return err
		}
	}
	same := func(o catalog.ForeignKey) bool { return o.OID == f.OID }
	for _, id := range slices.Compact([]catalog.ID{f.Table, f.ReferencedTable}) {
		if err := r.edit(ctx, id, func(t *catalog.Table) {
			t.ForeignKeys, t.ReferencedBy = slices.DeleteFunc(t.ForeignKeys, same),
				slices.DeleteFunc(t.ReferencedBy, same)
		}); err != nil {
			return err
		}
	}
	return nil
}

// detach removes a dropped descriptor from the lists in which the remaining ones keep it.
func (r *removal) detach(ctx context.Context, d catalog.Descriptor) (err error) {
	env, id := r.env, d.Head().ID
	switch d := d.(type) {
	case *catalog.Schema:
		return env.dropDefaults(ctx, func(p catalog.DefaultPrivileges) bool { return p.Schema == id })
	case *catalog.Sequence:
		if d.OwnerTable == 0 || r.found[catalog.ColumnAddress(d.OwnerTable, d.OwnerColumn)] != nil {
			return nil
		}
		return r.edit(ctx, d.OwnerTable, func(t *catalog.Table) {
			if c := t.Column(d.OwnerColumn); c != nil && c.OwnedSequence == id {
				c.OwnedSequence = 0
			}
		})
	case *catalog.Extension:
		if id == env.extension {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"cannot drop extension %q because it is being modified", d.Name)
		}
		return env.dropMemberComments(ctx, d.Name)
	case *catalog.Table:
		for i := 0; err == nil && i < len(d.Parents); i++ {
			err = r.edit(ctx, d.Parents[i], func(parent *catalog.Table) { removeChild(parent, id) })
		}
		for i := 0; err == nil && d.Incremental != nil && i < len(d.Incremental.Tables); i++ {
			err = r.stopMaintaining(ctx, d.Incremental.Tables[i], id)
		}
	}
	return err
}

// stopMaintaining removes an incremental view from those of a table, which needs no lock.
func (r *removal) stopMaintaining(ctx context.Context, table, view catalog.ID) error {
	forget := func(t *catalog.Table) { t.MaintainedViews = without(t.MaintainedViews, view) }
	if r.isDropped(table) || (r.altered != nil && r.altered.table.ID == table) {
		return r.edit(ctx, table, forget)
	}
	return r.env.catalog.Amend(ctx, table, func(t *catalog.Table) error {
		forget(t)
		return nil
	})
}

// removeParts removes objects from the descriptor that holds them, and adds the data of indexes to clear.
func (r *removal) removeParts(ctx context.Context, id catalog.ID, parts []catalog.Address, clear *clearPayload) error {
	if r.altered != nil && r.altered.table.ID == id {
		r.altered.removeParts(parts)
		return nil
	}
	var holder catalog.Descriptor = r.env.catalog.CurrentDatabase()
	if id != holder.Head().ID {
		relation, err := r.env.catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		if relation == nil {
			return r.env.catalog.StaleDescriptorError(id)
		}
		holder = relation
	}
	// The user has been notified of these changes, and need not own the objects.
	env := *r.env
	env.report.send, env.auth.rights = nil, catalog.SuperuserRights()
	t, isTable := holder.(*catalog.Table)
	if isTable && slices.ContainsFunc(parts,
		func(a catalog.Address) bool { return a.IsColumn() || a.ID == t.Primary.OID }) {
		a, err := env.beginAlteration(ctx, t, []parser.AlterCommand{{Kind: parser.DropColumn}})
		if err != nil {
			return err
		}
		a.removeParts(parts)
		return a.finishAlteration(ctx)
	}
	changed := catalog.Clone(holder)
	for _, part := range parts {
		removePart(changed, part, clear)
	}
	if old, ok := holder.(*catalog.Type); ok && old.Form == catalog.CompositeForm {
		return env.storeComposite(ctx, fieldChange{old: old, changed: changed.(*catalog.Type), isDropped: r.isDropped})
	}
	return env.catalog.Write(ctx, changed)
}

// removeParts removes objects from the altered table, without regard to their dependents.
func (a *alteration) removeParts(parts []catalog.Address) {
	t, losesKey := a.table, false
	for _, part := range parts {
		if ix := t.IndexWithOID(part.ID); ix != nil && part.Catalog == catalog.PgClass {
			a.names.freed[ix.Name], losesKey = true, losesKey || ix == &t.Primary
		}
		removePart(t, part, &a.clear)
	}
	if losesKey {
		a.replacePrimaryKeyWithRowID()
	}
}

// removePart removes an object other than a foreign key or a primary index from a clone of its descriptor.
func removePart(d catalog.Descriptor, a catalog.Address, clear *clearPayload) {
	catalog.RemovePart(d, a)
	switch c := catalog.ColumnOf(d, a.Column); {
	case c == nil:
	case a.Catalog == catalog.PgAttrdef:
		c.Default = ""
	case a.IsColumn():
		c.Dropped, c.NotNull, c.Default, c.Generated, c.OwnedSequence = true, false, "", "", 0
	}
	if d, ok := d.(*catalog.Table); ok {
		d.Publications = slices.DeleteFunc(d.Publications, func(m catalog.Membership) bool { return m.OID == a.ID })
		d.RemoveIndexes(func(ix *catalog.Index) bool {
			if ix.OID == a.ID {
				clear.addIndex(d, ix.ID)
			}
			return ix.OID == a.ID
		})
	}
}
