package schemachange

import (
	"context"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func (env *Env) dropRelations(ctx context.Context, s *parser.Drop, objects []object) error {
	if s.KeepDependentViews {
		if err := env.orphanViews(ctx, addressesOfObjects(objects)...); err != nil {
			return err
		}
	}
	return env.dropWithDependents(ctx, s, objects)
}

// checkConcurrentDrop returns an error if a statement says CONCURRENTLY where that is not allowed.
func (env *Env) checkConcurrentDrop(s *parser.Drop) error {
	switch {
	case !s.Concurrently:
	case !env.tx.autoCommit:
		return pgerror.New(pgerror.ActiveSQLTransaction,
			"DROP INDEX CONCURRENTLY cannot run inside a transaction block")
	case len(s.Objects) > 1:
		return pgerror.New(pgerror.FeatureNotSupported,
			"DROP INDEX CONCURRENTLY does not support dropping multiple objects")
	case s.Cascade:
		return pgerror.New(pgerror.FeatureNotSupported, "DROP INDEX CONCURRENTLY does not support CASCADE")
	}
	return nil
}

func (env *Env) dropIndexes(ctx context.Context, s *parser.Drop, objects []object) error {
	if t := objects[0].holder.(*catalog.Table); s.Concurrently && !env.catalog.IsTemporary(t) {
		return env.dropIndexOnline(ctx, t, t.IndexWithOID(objects[0].ID))
	}
	return env.dropWithDependents(ctx, s, objects)
}

// dropIndexOnline is DROP INDEX CONCURRENTLY. It hides the index from new queries, waits for the transactions that may
// still read it, and then removes it. Writers maintain the index until then, so a failed statement can restore it.
func (env *Env) dropIndexOnline(ctx context.Context, t *catalog.Table, ix *catalog.Index) error {
	if t.IsPartitioned() {
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot drop partitioned index %q concurrently", ix.Name)
	}
	r := &removal{env: env, roots: []catalog.Address{catalog.RelationAddress(ix.OID)}}
	if err := r.check(ctx); err != nil {
		return err
	}
	if err := r.graph.Rely(); err != nil {
		return err
	}
	setState := func(ctx context.Context, state catalog.State) (catalog.Version, error) {
		return env.tx.stepOnline(ctx, DroppingIndex, t.ID,
			func(_ context.Context, _ *catalog.Transaction, n *catalog.Table) error {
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
	clear.addIndex(t, ix.ID)
	return env.cleanup.clearLater(ctx, clear)
}

// restoreIndexTimeout bounds how long a failed DROP INDEX CONCURRENTLY tries to make its index readable again.
const restoreIndexTimeout = 5 * time.Second
