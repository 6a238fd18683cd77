package schemachange

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
)

// RestoreForeignKey adds a foreign key like f between two tables of a database, as a superuser's ALTER TABLE would. The
// referenced columns are given by name, and f's OID and referenced index are ignored. The error is 23503 if a row
// violates the key, unless that is NOT VALID.
func (env *Env) RestoreForeignKey(ctx context.Context, database string, f catalog.ForeignKey, columns []string) error {
	env.auth.rights = catalog.SuperuserRights()
	names := env.catalog.Names()
	defer env.catalog.SetNames(names)
	env.catalog.SetNames(catalog.Names{Database: database, User: names.User})
	env.tx.kv.Step()
	tables, err := env.objects.tables(ctx, f.Table, f.ReferencedTable)
	if err != nil {
		return err
	}
	qualified := func(t *catalog.Table) parser.TableName {
		return parser.TableName{Position: parser.NoPosition, Schema: env.objects.schemaName(t.Schema), Name: t.Name}
	}
	t := tables[0]
	key := &parser.Constraint{
		Position: parser.NoPosition, Kind: parser.ForeignKey, Name: f.Name, Columns: t.ColumnNames(f.Columns),
		References: new(qualified(tables[1])), ReferencedColumns: columns, OnDeleteColumns: t.ColumnNames(f.DeleteSets),
		Deferrable: f.Deferrable, InitiallyDeferred: f.InitiallyDeferred, NotValid: f.NotValid,
		ObeysForeignKeyChecks: f.ChecksOptional,
	}
	setActions(key, f.OnDelete, f.OnUpdate)
	if f.MatchFull {
		key.Match = parser.MatchFull
	}
	if err := env.alterTable(ctx, &parser.AlterTable{
		Kind: parser.ObjectTable, Table: qualified(t),
		Commands: []parser.AlterCommand{{Kind: parser.AddConstraint, Constraint: key}},
	}); err != nil {
		return err
	}
	return env.objects.edit(ctx, lock.ShareRowExclusive, t.ID, func(t *catalog.Table) error {
		added := foreignKeyNamed(t, f.Name)
		added.Comment, added.Firing = f.Comment, f.Firing
		return nil
	})
}

// setActions gives a foreign key the written forms of two stored actions.
func setActions(key *parser.Constraint, onDelete, onUpdate catalog.Action) {
	for written, action := range actions {
		if action == onDelete {
			key.OnDelete = written
		}
		if action == onUpdate {
			key.OnUpdate = written
		}
	}
}
