package schemachange

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/placement"
)

// A flashback must not let a role do what it could not do with ordinary statements now. A kind of definition therefore
// needs a superuser unless this file knows the privileges that creating it takes.

// owns reports whether the user owns a descriptor now or, if it has been dropped, owned it at the time.
func (f *flashback) owns(id catalog.ID) bool {
	rights := f.env.auth.rights
	if f.present.Get(id) != nil {
		return rights.Owns(f.present.Get(id))
	}
	d := catalog.Clone(f.past.Get(id))
	return catalog.FollowRoles(d, f.past.Image, f.present.Image, "") == nil && rights.Owns(d)
}

// authorize returns error 42501 unless the user may make the changes of the schema. In a whole database, the tables of
// other roles may be in the scope as long as nothing of them changes, which countRows checks for their rows.
func (f *flashback) authorize(ctx context.Context) error {
	auth := &f.env.auth
	if auth.rights.Superuser() {
		return nil
	}
	for _, id := range f.changedIDs() {
		redefined := f.redefines(id)
		if err := f.authorizeKeyFiring(id); err != nil {
			return err
		}
		if !redefined && !f.advanced[id] && (!f.scope[id] || f.isWhole()) {
			continue
		}
		for _, d := range []catalog.Descriptor{f.present.Get(id), f.changes[id]} {
			if d == nil {
				continue
			}
			if err := auth.requireOwner(d); err != nil {
				return err
			}
			if err := f.requireOnSchema(d, catalog.MayUse); err != nil {
				return err
			}
		}
		if err := f.authorizeReturn(ctx, id); err != nil {
			return err
		}
		if redefined {
			if err := f.authorizeDefinition(ctx, f.present.Get(id), f.changes[id]); err != nil {
				return err
			}
		}
	}
	return nil
}

// authorizeReturn keeps a dropped object, and with it its later history, from returning to a former owner.
func (f *flashback) authorizeReturn(ctx context.Context, id catalog.ID) error {
	if f.present.Get(id) != nil {
		return nil
	}
	owner, _, err := f.env.tx.manager.LastOwner(ctx, id, f.At, f.past.Image, f.present.Image)
	if err == nil && (owner == "" || !f.env.auth.rights.Has(owner)) {
		return needsSuperuser(f.changes[id], "It belonged to another role when it was dropped.")
	}
	return err
}

// require checks a privilege on the present version of an object or, if it has been dropped, on the restored one.
func (f *flashback) require(id catalog.ID, privilege catalog.Privileges) error {
	d := f.present.Get(id)
	if d == nil {
		d = f.get(id)
	}
	if d == nil { // It is built in.
		return nil
	}
	return f.env.auth.rights.Require(d, privilege)
}

func (f *flashback) requireOnSchema(d catalog.Descriptor, privilege catalog.Privileges) error {
	if r, ok := d.(catalog.Relation); ok {
		return f.require(r.SchemaOf(), privilege)
	}
	return nil
}

func needsSuperuser(d catalog.Descriptor, reason string) error {
	return notPermitted("must be superuser to flash back %s", catalog.Describe(d)).WithDetail("%s", reason)
}

// authorizeDefinition checks the replacement of now by d, either of which may be nil.
func (f *flashback) authorizeDefinition(ctx context.Context, now, d catalog.Descriptor) error {
	either := cmp.Or(d, now)
	switch {
	case len(f.present.database.EventTriggers) > 0:
		return needsSuperuser(either, "Its definition changes, and a flashback does not fire event triggers.")
	case either.Head().MemberOf != 0 || cmp.Or(now, d).Head().MemberOf != 0:
		return needsSuperuser(either, "It belongs to an extension.")
	case d == nil:
		return nil
	}
	if now == nil || now.Head().Owner != d.Head().Owner {
		if _, err := f.env.auth.ownerOf(ctx, d.Head().Owner); err != nil {
			return err
		}
	}
	if err := f.requireOnSchema(d, catalog.MayCreate); err != nil {
		return err
	}
	if err := f.authorizeUses(now, d); err != nil {
		return err
	}
	switch d := d.(type) {
	case *catalog.View, *catalog.Sequence, *catalog.Type:
		return nil
	case *catalog.Schema:
		if now != nil || len(d.Publications) == 0 {
			return f.require(d.Database, catalog.MayCreate)
		}
	case *catalog.Table:
		return f.authorizeTable(d)
	case *catalog.Function:
		isOther := func(setting string) bool { return !strings.HasPrefix(setting, "search_path=") }
		if !d.Leakproof && !d.Language.IsLinked() && !slices.ContainsFunc(d.Settings, isOther) {
			return f.env.catalog.RequireSystemObject(ctx, f.env.auth.rights, catalog.LanguageKind, d.Language.String())
		}
	}
	return needsSuperuser(d, "Its definition may need more than the privileges of its owner.")
}

// authorizeUses checks the privileges for the dependencies that a descriptor regains. now may be nil.
func (f *flashback) authorizeUses(now, d catalog.Descriptor) (err error) {
	had := map[catalog.Dependency]bool{}
	if now != nil {
		for _, e := range catalog.DependenciesOf(now, f.present.Get) {
			had[e] = true
		}
	}
	for _, e := range catalog.DependenciesOf(d, f.target.Get) {
		used, key := f.target.graph.Holder(e.On), keyAt(d, e.Object)
		switch {
		case had[e] || used == nil || used.Head().ID == d.Head().ID || (key != nil && key.ToPartition):
			continue
		case key != nil && e.On.IsColumn():
			err = f.env.auth.rights.RequireColumns(cmp.Or(f.present.Get(e.On.ID), used), catalog.MayReference,
				[]catalog.ColumnID{e.On.Column})
		case used.Kind() == catalog.FunctionKind:
			err = f.require(used.Head().ID, catalog.MayExecute)
		case used.Kind() == catalog.TypeKind || used.Kind() == catalog.ServerKind:
			err = f.require(used.Head().ID, catalog.MayUse)
		}
		if err != nil {
			return err
		}
		if err = f.requireOnSchema(used, catalog.MayUse); err != nil {
			return err
		}
	}
	return nil
}

func (f *flashback) authorizeTable(t *catalog.Table) error {
	now := cmp.Or(f.present.table(t.ID), &catalog.Table{})
	for _, setting := range t.Parameters {
		name, _, _ := strings.Cut(setting, "=")
		if placement.IsParameter(name) && !slices.Contains(now.Parameters, setting) {
			if err := f.env.session.RequireRanges("set " + name); err != nil {
				return err
			}
		}
	}
	for i := 0; t.Incremental != nil && i < len(t.Incremental.Tables); i++ {
		if err := f.require(t.Incremental.Tables[i], catalog.MayTrigger); err != nil {
			return err
		}
	}
	return nil
}

// authorizeKeyFiring refuses to bring back the disabled triggers of a foreign key, which only a superuser may disable.
func (f *flashback) authorizeKeyFiring(id catalog.ID) error {
	t, now := cmp.Or(f.table(id), &catalog.Table{}), cmp.Or(f.present.table(id), &catalog.Table{})
	for _, keys := range [][2][]catalog.ForeignKey{{t.ForeignKeys, now.ForeignKeys},
		{t.ReferencedBy, now.ReferencedBy}} {
		for _, k := range keys[0] {
			if k.Firing != cmp.Or(keyWithOID(keys[1], k.OID), &catalog.ForeignKey{}).Firing {
				return needsSuperuser(t, "The triggers of a foreign key have been enabled or disabled since.")
			}
		}
	}
	return nil
}
