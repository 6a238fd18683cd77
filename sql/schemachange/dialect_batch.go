package schemachange

import (
	"cmp"
	"context"
	"reflect"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// runBatch runs the list of statements into which the parser has translated one MySQL DDL statement. Afterwards it
// resolves the foreign keys and views that were waiting for a table.
func (env *Env) runBatch(ctx context.Context, s *parser.DDLBatch) (_ string, err error) {
	env.tx.autoCommit = env.tx.autoCommit && len(s.List) == 1
	tag := s.Tag
	for _, n := range s.List {
		creation, creates := n.(*parser.CreateTable)
		existed, home := false, ""
		drop, drops := n.(*parser.Drop)
		rename, renames := n.(*parser.Rename)
		switch {
		case renames && rename.InCurrentSchema:
			err = env.refuseImpliedMove(ctx, rename)
		case s.Temporary && drops:
			n, err = env.onlyTemporary(ctx, drop)
		case drops && drop.Kind == parser.ObjectView: // A temporary table does not hide a view from DROP VIEW.
			defer env.withoutTemporary()()
		case drops && drop.Kind == parser.ObjectFunction:
			n, err = env.qualifyFunction(ctx, drop)
		case s.Temporary && creates:
			home, err = env.homeOf(ctx, creation.Name)
		}
		if err != nil {
			return "", err
		}
		if creates && creation.IfNotExists {
			schema, err := env.relationSchema(ctx, creation.Name, creation.Temporary)
			if err != nil {
				return "", err
			}
			if existed, err = env.objects.relationExists(ctx, schema, creation.Name.Name); err != nil {
				return "", err
			}
		}
		own, err := Execute(ctx, env, n)
		if err != nil || existed {
			return tag, err
		}
		if creates && creation.As != nil {
			tag = own
		}
		env.tx.kv.Step()
		if creates && !s.Temporary { // The rest of the list concerns the new table, even if a temporary one hides it.
			defer env.withoutTemporary()()
		} else if creates {
			if err := env.setHome(ctx, creation.Name.Name, home); err != nil {
				return "", err
			}
		}
	}
	return tag, env.resolveDangling(ctx)
}

// refuseImpliedMove fails if MySQL would move a table to the current database because its new name is unqualified.
func (env *Env) refuseImpliedMove(ctx context.Context, s *parser.Rename) error {
	current, err := env.catalog.CreationSchema(ctx)
	if err != nil || current.Name == s.Name.Schema {
		return err
	}
	return pgerror.Unsupported("an unqualified new name for a table of another database").
		WithHint("Qualify the new name with its database.")
}

// qualifyFunction qualifies the name in DROP FUNCTION if it is that of a stored function, which a built-in function
// would otherwise hide.
func (env *Env) qualifyFunction(ctx context.Context, s *parser.Drop) (*parser.Drop, error) {
	found, err := env.catalog.Functions(ctx, nameOf(s.Objects[0].Name))
	i := slices.IndexFunc(found, func(f *catalog.Function) bool { return f.MySQL })
	if err != nil || i < 0 {
		return s, err
	}
	drop := *s
	drop.Objects = slices.Clone(s.Objects)
	drop.Objects[0].Name.Schema = env.objects.schemaName(found[i].Schema)
	return &drop, nil
}

// recordUnresolvedKey records a foreign key whose referenced table does not exist, if foreign_key_checks is off. It
// reports whether it has done so.
func (a *alteration) recordUnresolvedKey(ctx context.Context, k *parser.Constraint) (bool, error) {
	if !k.ObeysForeignKeyChecks || !a.env.dialect.skipForeignKeyChecks {
		return false, nil
	}
	if r, err := a.env.catalog.Relation(ctx, nameOf(*k.References)); r != nil || err != nil {
		return false, err
	}
	a.table.UnresolvedKeys = append(a.table.UnresolvedKeys, catalog.UnresolvedForeignKey{
		Name: k.Name, Columns: k.Columns, Schema: cmp.Or(k.References.Schema, a.schema.Name), Table: k.References.Name,
		ReferencedColumns: k.ReferencedColumns, OnDelete: actions[k.OnDelete], OnUpdate: actions[k.OnUpdate],
	})
	a.env.report.notice(pgerror.SuccessfulCompletion, "the foreign key to %q waits until that table is created",
		k.References.Name)
	return true, nil
}

// unresolveForeignKey records a foreign key as unresolved because its referenced table is being dropped. It takes
// effect again when a table of that name is created. Both tables must be locked.
func (env *Env) unresolveForeignKey(ctx context.Context, f catalog.ForeignKey) error {
	referenced, err := env.catalog.TableByID(ctx, f.ReferencedTable)
	if err != nil {
		return err
	}
	t, err := env.objects.cloneTable(ctx, f.Table)
	if err != nil {
		return err
	}
	t.UnresolvedKeys = append(t.UnresolvedKeys, catalog.UnresolvedForeignKey{
		Name: f.Name, Columns: t.ColumnNames(f.Columns), Schema: env.objects.schemaName(referenced.Schema),
		Table: referenced.Name, ReferencedColumns: referenced.ColumnNames(f.ReferencedColumns), OnDelete: f.OnDelete,
		OnUpdate: f.OnUpdate,
	})
	return env.catalog.Write(ctx, t)
}

// isMisfit reports whether an error says that a definition does not fit the schema, as opposed to a failure of the
// statement itself, such as a conflict or a lack of memory.
func isMisfit(err error) bool {
	classes := []string{"0A", "21", "22", "2B", "3D", "3F", "42", "54"}
	return err != nil && slices.Contains(classes, pgerror.Code(err)[:2])
}

// hasChanged reports whether the transaction has created or changed the relation with a name. It takes no lock.
func (env *Env) hasChanged(ctx context.Context, schema, name string) (bool, error) {
	r, err := env.catalog.Unlocked().Relation(ctx, catalog.Name{Schema: schema, Object: name})
	if isMisfit(err) {
		return false, nil
	}
	return r != nil && r.Head().Uncommitted, err
}

// resolveDangling connects the user's unresolved foreign keys and orphaned views to the relations that now exist.
func (env *Env) resolveDangling(ctx context.Context) error {
	relations, err := env.catalog.Newest().Find(ctx, catalog.Dangling())
	if err != nil {
		return err
	}
	for _, r := range relations {
		t, ok := r.(*catalog.Table)
		if !ok || len(t.UnresolvedKeys) == 0 || env.auth.requireOwner(t) != nil {
			continue
		}
		for _, k := range t.UnresolvedKeys {
			if err := env.resolveForeignKey(ctx, t, k); err != nil {
				return err
			}
		}
	}
	if len(relations) == 0 {
		return nil
	}
	return env.rebindOrphanedViews(ctx)
}

// resolveForeignKey turns an unresolved foreign key into a real one if its referenced table exists. Like MySQL, it does
// not validate the existing rows. So that a key cannot hold up other DDL, that of another role is tried only if the
// statement has changed the referenced table, and a key that does not fit fails only such a statement of its owner.
func (env *Env) resolveForeignKey(ctx context.Context, t *catalog.Table, k catalog.UnresolvedForeignKey) error {
	isOwn := t.Owner == env.auth.user
	isDue, err := env.hasChanged(ctx, k.Schema, k.Table)
	if err != nil || !(isOwn || isDue) {
		return err
	}
	referenced, err := env.catalog.Relation(ctx, catalog.Name{Schema: k.Schema, Object: k.Table})
	if referenced == nil || err != nil {
		return err
	}
	if !isOwn {
		// The key must not borrow the privileges of the role that happens to run this statement.
		owner, err := env.catalog.Rights(ctx, t.Owner)
		if err != nil || !owner.May(referenced, catalog.MayReference) {
			return err
		}
		schema, err := env.catalog.SchemaNamed(ctx, k.Schema)
		if err != nil || schema == nil || !owner.May(schema, catalog.MayUse) {
			return err
		}
	}
	n, err := env.objects.lockTable(ctx, t)
	if err != nil {
		return err
	}
	n.UnresolvedKeys = slices.DeleteFunc(n.UnresolvedKeys, func(o catalog.UnresolvedForeignKey) bool {
		return reflect.DeepEqual(o, k)
	})
	c, err := env.changeOf(ctx, n)
	if err != nil {
		return err
	}
	key := &parser.Constraint{
		Position: parser.NoPosition, Kind: parser.ForeignKey, Name: k.Name, Columns: k.Columns,
		ReferencedColumns: k.ReferencedColumns, ObeysForeignKeyChecks: true,
		References: &parser.TableName{Position: parser.NoPosition, Schema: k.Schema, Name: k.Table},
	}
	setActions(key, k.OnDelete, k.OnUpdate)
	_, err = c.makeForeignKey(ctx, key)
	if isMisfit(err) && !(isOwn && isDue) {
		env.report.notice(pgerror.SuccessfulCompletion, "a foreign key of table %q does not fit %q, and still waits",
			t.Name, k.Table)
		return nil
	}
	if err != nil {
		return err
	}
	if err := env.catalog.Write(ctx, n); err != nil {
		return err
	}
	return c.writeReferenced(ctx)
}
