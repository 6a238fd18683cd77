package schemachange

import (
	"context"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func (env *Env) dropIndexes(ctx context.Context, s *parser.Drop) error {
	if s.Concurrently && !env.tx.autoCommit {
		return pgerror.New(pgerror.ActiveSQLTransaction,
			"DROP INDEX CONCURRENTLY cannot run inside a transaction block")
	}
	if s.Concurrently && len(s.Names) > 1 {
		return pgerror.New(pgerror.FeatureNotSupported,
			"DROP INDEX CONCURRENTLY does not support dropping multiple objects")
	}
	if s.Concurrently && s.Cascade {
		return pgerror.New(pgerror.FeatureNotSupported, "DROP INDEX CONCURRENTLY does not support CASCADE")
	}
	for _, name := range s.Names {
		t, ix, err := env.catalog.Index(ctx, nameOf(name))
		if err != nil {
			return env.report.at(err, name.Position)
		}
		if t == nil {
			if r, err := env.catalog.Relation(ctx, nameOf(name)); err != nil {
				return err
			} else if r != nil {
				return wrongKind(parser.ObjectIndex, kindOf(r), r.Head().Name)
			}
			if err := env.dropMissing(ctx, s, name); err != nil {
				return err
			}
			continue
		}
		if err := env.auth.requireMayDrop(ctx, t); err != nil {
			return pgerror.Newf(pgerror.InsufficientPrivilege, "must be owner of index %s", ix.Name)
		}
		schema, err := env.catalog.SchemaByID(ctx, t.Schema)
		if err != nil {
			return err
		}
		// No other session uses a temporary table.
		concurrently := s.Concurrently && !schema.IsTemporary()
		if err := env.checkDropIndex(ctx, t, ix, concurrently); err != nil {
			return err
		}
		if ix.Constraint {
			return pgerror.Newf(pgerror.DependentObjectsStillExist,
				"cannot drop index %s because constraint %s on %s requires it", quote(ix.Name), quote(ix.Name),
				env.objects.describe(ctx, t)).
				WithHint("You can drop constraint %s on %s instead.", quote(ix.Name), env.objects.describe(ctx, t))
		}
		if concurrently {
			err = env.dropIndexOnline(ctx, t, ix)
		} else {
			err = env.dropIndex(ctx, t, ix.ID, s.Cascade)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// dropIndexOnline is DROP INDEX CONCURRENTLY. It hides the index from new queries, waits for the transactions that may
// still read it, and then removes it. Writers maintain the index until then, so a failed statement can restore it.
func (env *Env) dropIndexOnline(ctx context.Context, t *catalog.Table, ix *catalog.Index) error {
	if _, err := env.keysReferencing(ctx, t, ix, "index "+quote(ix.Name), false); err != nil {
		return err
	}
	setState := func(ctx context.Context, state catalog.State) (catalog.Version, error) {
		return env.tx.stepOnline(ctx, t.ID, func(_ context.Context, _ *catalog.Transaction, n *catalog.Table) error {
			return changeJobIndex(n, ix.ID, ix.Job, func(ix *catalog.Index) { ix.State = state })
		})
	}
	if ix.State == catalog.Public {
		version, err := setState(ctx, catalog.WriteOnly)
		if err == nil {
			err = env.catalog.WaitForVersion(ctx, t.ID, version)
		}
		if err != nil {
			restore, cancel := context.WithTimeout(context.WithoutCancel(ctx), restoreIndexTimeout)
			defer cancel()
			if _, failed := setState(restore, catalog.Public); failed != nil {
				env.report.warning(pgerror.Warning, "index %q is left invalid; drop it again: %v", ix.Name, failed)
			}
			return err
		}
	}
	if err := env.tx.kv.MoveToPresent(ctx); err != nil {
		return err
	}
	err := env.catalog.Amend(ctx, t.ID, func(n *catalog.Table) error {
		n.RemoveIndexes(func(o *catalog.Index) bool { return o.ID == ix.ID })
		return nil
	})
	if err != nil {
		return err
	}
	var clear clearPayload
	clear.addIndex(t.ID, ix.ID)
	return env.cleanup.clearLater(ctx, clear)
}

// restoreIndexTimeout bounds how long a failed DROP INDEX CONCURRENTLY tries to make its index readable again.
const restoreIndexTimeout = 5 * time.Second

// dropIndex drops a secondary index and, with cascade, the foreign keys that
// need it.
func (env *Env) dropIndex(ctx context.Context, t *catalog.Table, id catalog.IndexID, cascade bool) error {
	n, err := env.objects.lockTable(ctx, t)
	if err != nil {
		return err
	}
	ix := n.Index(id)
	if ix == nil {
		return pgerror.Newf(pgerror.UndefinedObject, "the index does not exist")
	}
	keys, err := env.keysReferencing(ctx, n, ix, "index "+quote(ix.Name), cascade)
	if err != nil {
		return err
	}
	for _, f := range keys {
		if err := env.objects.removeForeignKey(ctx, f); err != nil {
			return err
		}
	}
	if err := env.dropAttachedIndexes(ctx, n, ix.OID); err != nil {
		return err
	}
	if n, err = env.objects.cloneTable(ctx, t.ID); err != nil {
		return err
	}
	n.RemoveIndexes(func(o *catalog.Index) bool { return o.ID == id })
	if err := env.catalog.Write(ctx, n); err != nil {
		return err
	}
	var clear clearPayload
	clear.addIndex(t.ID, id)
	return env.cleanup.clearLater(ctx, clear)
}

// keysReferencing returns the foreign keys that depend on an index that is about to be dropped, and locks their tables.
// The error is 2BP01 if there are any and cascade is not set.
func (env *Env) keysReferencing(
	ctx context.Context, t *catalog.Table, ix *catalog.Index, what string, cascade bool,
) ([]catalog.ForeignKey, error) {
	var keys []catalog.ForeignKey
	var dependents, cascaded []string
	var tables []catalog.Relation
	for _, f := range t.ReferencedBy {
		if f.ReferencedIndex != ix.ID || !f.HasActions() {
			continue
		}
		other := t
		if f.Table != t.ID {
			o, err := env.catalog.TableByID(ctx, f.Table)
			if err != nil {
				return nil, err
			}
			other = o
			tables = append(tables, o)
		}
		described := "constraint " + quote(f.Name) + " on " + env.objects.describe(ctx, other)
		dependents = append(dependents, described+" depends on index "+quote(ix.Name))
		cascaded = append(cascaded, described)
		keys = append(keys, f)
	}
	if len(keys) == 0 {
		return nil, nil
	}
	if !cascade {
		return nil, pgerror.Newf(pgerror.DependentObjectsStillExist,
			"cannot drop %s because other objects depend on it", what).
			WithDetail("%s", joinLimited(dependents)).
			WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
	}
	env.report.cascadeNotice(cascaded)
	return keys, env.catalog.Lock(ctx, tables...)
}
