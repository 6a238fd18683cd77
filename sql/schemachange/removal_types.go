package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
)

// This file removes the uses of dropped types from the objects that remain.

// addAttributes notes the attributes of a composite type that have a dropped type.
func (r *removal) addAttributes(dropped catalog.Relation, composite *catalog.Type, on string) {
	for _, c := range composite.Columns {
		if name := (columnName{composite.ID, c.ID}); !c.Dropped && c.UsesType(dropped.Head().ID) &&
			!slices.Contains(r.attributes, name) {
			r.depends("column "+quote(c.Name)+" of composite type "+composite.SQLName(), on)
			r.attributes = append(r.attributes, name)
		}
	}
}

// dropAttributes drops the attributes that addAttributes has noted, from the composite types that remain.
func (r *removal) dropAttributes(ctx context.Context) error {
	for _, a := range r.attributes {
		d, err := r.env.catalog.RelationByID(ctx, a.table)
		if err != nil {
			return err
		}
		t, ok := d.(*catalog.Type)
		if !ok || r.in[t.ID] {
			continue
		}
		n := catalog.Clone(t)
		n.Columns[a.column-1].Dropped = true
		if err := r.env.storeComposite(ctx, t, n); err != nil {
			return err
		}
	}
	return nil
}

// dropTypeUses drops the parts of remaining tables that addTypeUses and addSequenceUses have recorded.
func (r *removal) dropTypeUses(ctx context.Context) error {
	env := *r.env
	// The user has already been notified of these changes, and need not own the tables.
	env.report.send, env.auth.rights = nil, catalog.SuperuserRights()
	for id, commands := range r.changes {
		if r.in[id] {
			continue
		}
		t, err := env.catalog.TableByID(ctx, id)
		if err != nil {
			return err
		}
		// The table's parents and children lose the same parts, so it is changed on its own.
		if err := env.alterChild(ctx, t, commands, func(ctx context.Context, a *alteration) (err error) {
			for i := 0; err == nil && i < len(commands); i++ {
				err = a.command(ctx, &commands[i])
			}
			return err
		}); err != nil {
			return err
		}
	}
	for _, name := range r.indexes {
		if r.in[name.table] {
			continue
		}
		t, err := env.catalog.TableByID(ctx, name.table)
		if err != nil {
			return err
		}
		if ix := t.IndexNamed(name.index); ix != nil { // it may have been dropped with a column
			if err := env.dropIndex(ctx, t, ix.ID, true); err != nil {
				return err
			}
		}
	}
	return nil
}
