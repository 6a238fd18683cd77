package vacuum

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/table/access"
)

// outdatedIndexes returns the indexes whose entries an earlier release may have computed differently. It does not ask
// which functions they call, because a list of the changed ones could be incomplete.
func outdatedIndexes(t *catalog.Table) []*catalog.Index {
	return slices.DeleteFunc(t.PublicIndexes(), func(ix *catalog.Index) bool {
		isStale := ix.Built < version.Results && access.ComputesEntries(t, ix)
		return t.IsPartitioned() || (!isStale && !slices.ContainsFunc(ix.Columns, t.LosesOrder))
	})
}

// SetSchema tells the service the descriptors of all databases. It must not run concurrently with Schedule.
func (v *Service) SetSchema(descriptors []catalog.Descriptor) {
	outdated := map[tableVersion]bool{}
	for _, t := range catalog.Only[*catalog.Table](descriptors) {
		if len(outdatedIndexes(t)) > 0 {
			key := tableVersion{t.ID, t.Version}
			outdated[key] = v.outdated[key]
		}
	}
	v.outdated = outdated
}

type tableVersion struct {
	id      catalog.ID
	version catalog.Version
}

// Schedule creates the jobs that rebuild outdated indexes, once no node can run the earlier release. It must be called
// periodically, because a restore or a flashback can bring such an index back. It sends no request if there is none.
func (v *Service) Schedule(ctx context.Context) error {
	if v.node.DB.Version() < version.Results {
		return nil
	}
	for t, scheduled := range v.outdated {
		if scheduled {
			continue
		}
		if err := v.node.Jobs.Ensure(ctx, int64(t.id), jobs.IndexMaintenance); err != nil {
			return err
		}
		v.outdated[t] = true
	}
	return nil
}

// rebuildPause is the time until an index is built again after its rows or its expressions have made that fail.
const rebuildPause = time.Hour

// rebuildOutdated rebuilds the outdated indexes of a table. It reports whether one of them needs its owner's help.
func (v *Service) rebuildOutdated(ctx context.Context, id catalog.ID) (stuck bool, _ error) {
	t := v.node.Catalog.Table(id)
	if t == nil || v.node.DB.Version() < version.Results {
		return false, nil
	}
	for _, ix := range outdatedIndexes(t) {
		login, err := v.loginFor(ctx, t, jobs.IndexMaintenance, "rebuild the index "+ix.Name)
		if login.Database == "" {
			return false, err
		}
		logger := v.node.Logger.With("database", login.Database, "index", ix.Name)
		err = v.changeSchema(ctx, login, func(ctx context.Context, e *schemachange.Env) error {
			return e.RebuildIndex(ctx, t, ix)
		})
		switch {
		case err == nil:
			logger.Info("rebuilt an index of an earlier release")
		case slices.Contains([]string{"0A", "22", "23", "42", "54", "P0"}, pgerror.Code(err)[:2]):
			stuck = true
			logger.Error("failed to rebuild an index of an earlier release, so it may miss rows",
				"sqlstate", pgerror.Code(err), "hint", "run REINDEX, and correct the cause of its error")
			v.node.Jobs.ReportRetry(fmt.Sprintf("the rebuild of index %s in database %s", ix.Name, login.Database), err)
		default:
			return false, err
		}
	}
	return stuck, nil
}
