package schemachange

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Unlogged relations are stored as durably as others. PostgreSQL's rules for them are enforced all the same, so that
// PostgreSQL can restore a dump of the schema.

// checkUnloggedSchema refuses an unlogged relation in a temporary schema.
func checkUnloggedSchema(schema *catalog.Schema, unlogged bool) error {
	if !unlogged || !schema.IsTemporary() {
		return nil
	}
	return pgerror.New(pgerror.InvalidTableDefinition, "only temporary relations may be created in temporary schemas")
}

// checkKeyPersistence refuses a foreign key to a table that is less durable than t, or from a temporary table to one
// that other sessions can change.
func (env *Env) checkKeyPersistence(ctx context.Context, t, referenced *catalog.Table) error {
	fromTemporary, err := env.objects.isTemporary(ctx, t)
	if err != nil {
		return err
	}
	toTemporary, err := env.objects.isTemporary(ctx, referenced)
	if err != nil {
		return err
	}
	var from, to string
	switch {
	case fromTemporary && !toTemporary:
		from, to = "temporary", "temporary"
	case t.Unlogged && toTemporary:
		from, to = "unlogged", "permanent or unlogged"
	case !fromTemporary && !t.Unlogged && (toTemporary || referenced.Unlogged):
		from, to = "permanent", "permanent"
	default:
		return nil
	}
	return pgerror.Newf(pgerror.InvalidTableDefinition,
		"constraints on %s tables may reference only %s tables", from, to)
}

// setUnlogged implements SET LOGGED and SET UNLOGGED for a table and the sequences that it owns.
func (a *alteration) setUnlogged(ctx context.Context, unlogged bool) error {
	t, env := a.table, a.env
	if err := env.checkLoggedChange(ctx, t); err != nil || t.Unlogged == unlogged || t.IsPartitioned() {
		return err // As in PostgreSQL 15, a partitioned table keeps the persistence with which it was created.
	}
	keys, from, to := t.ForeignKeys, "unlogged", "logged"
	if unlogged {
		keys, from, to = t.ReferencedBy, to, from
	}
	for _, f := range keys {
		id := f.ReferencedTable
		if unlogged {
			id = f.Table
		}
		other, err := env.catalog.TableByID(ctx, id)
		if err != nil {
			return err
		}
		if id != t.ID && other.Unlogged != unlogged {
			return pgerror.Newf(pgerror.InvalidTableDefinition,
				"could not change table %q to %s because it references %s table %q", t.Name, to, from, other.Name)
		}
	}
	a.rewriteReason |= rewriteForPersistence
	t.Unlogged = unlogged
	for _, q := range a.sequences {
		q.Unlogged = unlogged
	}
	owned, err := catalog.OwnedSequences(ctx, env.catalog.Newest(), t)
	if err != nil {
		return err
	}
	for _, q := range owned {
		if err := env.setSequenceUnlogged(ctx, q, unlogged); err != nil {
			return err
		}
	}
	return nil
}

func (env *Env) setSequenceUnlogged(ctx context.Context, q *catalog.Sequence, unlogged bool) error {
	if err := env.checkLoggedChange(ctx, q); err != nil {
		return err
	}
	n := catalog.Clone(q)
	n.Unlogged = unlogged
	return env.catalog.Write(ctx, n)
}

// checkLoggedChange refuses SET LOGGED and SET UNLOGGED for a temporary relation.
func (env *Env) checkLoggedChange(ctx context.Context, r catalog.Relation) error {
	temporary, err := env.objects.isTemporary(ctx, r)
	if err != nil || !temporary {
		return err
	}
	return pgerror.Newf(pgerror.InvalidTableDefinition,
		"cannot change logged status of table %q because it is temporary", r.Head().Name)
}
