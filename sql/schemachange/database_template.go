package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// findTemplate returns the template of CREATE DATABASE.
func (env *Env) findTemplate(ctx context.Context, name string) (*catalog.Database, error) {
	t, err := env.catalog.DatabaseNamed(ctx, name)
	switch {
	case err != nil:
		return nil, err
	case t == nil:
		return nil, catalog.UndefinedTemplate(name)
	case !t.IsTemplate && !env.auth.rights.Owns(t):
		return nil, pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to copy database %q", name)
	}
	return t, nil
}

// copyTemplate creates the database d as a copy of a template. Schema and rows are read at one timestamp, so the copy
// is consistent even if a session connects to the template meanwhile.
func (env *Env) copyTemplate(ctx context.Context, template, d *catalog.Database) error {
	if err := env.session.VacateDatabase(ctx, "source database", template.Name, false); err != nil {
		return err
	}
	original, err := env.catalog.Template(ctx, template)
	if err != nil {
		return err
	}
	return env.CopyDatabase(ctx, original, d, nil)
}

// CopyProgress receives the approximate sizes on disk of the copied data and of all data, in bytes.
type CopyProgress func(done, total int64) error

// CheckCopy returns the error for which a database cannot be copied under a name: 42P04 or 0A000.
func CheckCopy(ctx context.Context, x *catalog.Transaction, original *catalog.Original, name string) error {
	for _, t := range catalog.Only[*catalog.Table](original.Objects) {
		if err := CheckRenumberable(t); err != nil {
			return err
		}
	}
	return requireNoDatabase(ctx, x, name)
}

func requireNoDatabase(ctx context.Context, x *catalog.Transaction, name string) error {
	old, err := x.DatabaseNamed(ctx, name)
	if old != nil {
		return pgerror.Newf(pgerror.DuplicateDatabase, "database %q already exists", name)
	}
	return err
}

// CopyDatabase creates the database d with the objects and rows of another. The statement must be alone in its
// transaction, and its privileges must have been checked. progress may be nil.
func (env *Env) CopyDatabase(
	ctx context.Context, original *catalog.Original, d *catalog.Database, progress CopyProgress,
) error {
	if err := CheckCopy(ctx, env.catalog, original, d.Name); err != nil {
		return err
	}
	plan, err := env.catalog.PlanCopy(ctx, original, d)
	if err != nil {
		return err
	}
	rows := newRowCopier(env, plan, progress)
	if err := rows.run(ctx); err != nil {
		return err
	}
	if err := env.catalog.CreateCopy(ctx, plan); err != nil {
		return err
	}
	var copies []*catalog.Table
	for _, t := range plan.Tables {
		copies = append(copies, t.To)
	}
	return env.RenumberTables(ctx, d.Name, copies, plan.OIDs)
}

// CheckRenumberable returns error 0A000 if the rows of a table would belong to other partitions with new OIDs.
func CheckRenumberable(t *catalog.Table) error {
	if t.IsPartitionedBy(dependsOnOIDs) {
		return pgerror.Unsupported("copying table " + quote(t.Name) + ", which is partitioned by object identifiers,")
	}
	return nil
}

// RenumberTables makes the values of regclass and similar types refer to the new OIDs, in tables that the transaction
// has copied into a database.
func (env *Env) RenumberTables(
	ctx context.Context, database string, tables []*catalog.Table, oids catalog.OIDMap,
) error {
	env.auth.rights = catalog.SuperuserRights()
	names := env.catalog.Names()
	defer env.catalog.SetNames(names)
	env.catalog.SetNames(catalog.Names{Database: database, User: names.User}) // Index expressions are bound there.
	env.tx.kv.Step()
	for _, t := range tables {
		if storesOIDs(t) {
			if err := env.renumberRows(ctx, t.ID, oids); err != nil {
				return err
			}
		}
	}
	return nil
}

// storesOIDs reports whether the rows or index entries of a table depend on values of regclass or a similar type.
func storesOIDs(t *catalog.Table) bool {
	return slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return dependsOnOIDs(&c) })
}

func dependsOnOIDs(c *catalog.Column) bool {
	return !c.Dropped && (catalog.NamesObjects(c.Type) || slices.ContainsFunc(c.Computed.References(),
		func(r catalog.Reference) bool { return r.Value != nil && r.Value.NamesObjects() }))
}

// renumberRows rewrites a copied table, so that its values refer to the objects of the copy.
func (env *Env) renumberRows(ctx context.Context, id catalog.ID, oids catalog.OIDMap) error {
	old, err := env.catalog.TableByID(ctx, id)
	if err != nil {
		return err
	}
	t := catalog.Clone(old)
	if err := env.assignNewIndexIDs(ctx, t, nil); err != nil {
		return err
	}
	for i := range t.Columns {
		t.Columns[i].Missing = nil // The rewrite stores every value.
	}
	columns := slices.DeleteFunc(t.StoredColumns(),
		func(c *catalog.Column) bool { return !catalog.NamesObjects(c.Type) })
	err = env.rewrite(ctx, old, t, nil, func(row []types.Datum) error {
		for _, c := range columns {
			row[c.ID-1] = renumbered(c.Type, row[c.ID-1], oids)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return env.catalog.Write(ctx, t)
}

func renumbered(t *types.T, d types.Datum, oids catalog.OIDMap) types.Datum {
	switch {
	case d.Null || !catalog.NamesObjects(t):
		return d
	case t.Elem != nil:
		array := *d.Array()
		array.Elems = slices.Clone(array.Elems)
		for i, e := range array.Elems {
			array.Elems[i] = renumbered(t.Elem, e, oids)
		}
		return types.ArrayOf(&array)
	case t.Family == types.TupleFamily:
		tuple := *d.Tuple()
		tuple.Elems = slices.Clone(tuple.Elems)
		for i, f := range t.Fields {
			tuple.Elems[i] = renumbered(f.Type, tuple.Elems[i], oids)
		}
		return types.TupleOf(&tuple)
	}
	return types.Int(int64(oids.Map(catalog.ID(d.I))))
}
