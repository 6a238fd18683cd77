package vacuum

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/vacuum/analyze"
)

// usesSegments reports whether a table has an index that VACUUM cleans.
func usesSegments(t *catalog.Table) bool {
	return slices.ContainsFunc(t.Indexes, func(ix catalog.Index) bool { return access.UsesSegments(&ix) })
}

// dueMaintenance returns a table, its indexes that may need training, and whether it needs a vacuum.
func (v *Service) dueMaintenance(
	ctx context.Context, id catalog.ID,
) (t *catalog.Table, untrained []*catalog.Index, vacuum bool, _ error) {
	t = v.node.Catalog.Table(id)
	isVector := func(ix catalog.Index) bool { return access.MethodOf(&ix).IsVector() }
	if t == nil || !t.AnalyzesAutomatically() || (!usesSegments(t) && !slices.ContainsFunc(t.Indexes, isVector)) {
		return nil, nil, false, nil
	}
	counters, err := v.node.Catalog.ReadRowCounters(ctx, id)
	if err != nil {
		return nil, nil, false, err
	}
	for _, ix := range t.PublicIndexes() {
		if access.MayBeStale(ix, &counters) {
			untrained = append(untrained, ix)
		}
	}
	return t, untrained, usesSegments(t) && counters.IsDueForVacuum(), nil
}

// scheduleMaintenance creates the job of a table if it needs one. It is called after the row counts of the table have
// been stored.
func (v *Service) scheduleMaintenance(ctx context.Context, id catalog.ID) error {
	_, untrained, vacuum, err := v.dueMaintenance(ctx, id)
	if untrained == nil && !vacuum {
		return err
	}
	return v.node.Jobs.Ensure(ctx, int64(id), jobs.IndexMaintenance)
}

// maintainIndexes runs a jobs.IndexMaintenance. It needs no role, because only the expressions of the indexes are the
// code of a user, and those are always evaluated as the table's owner.
func (v *Service) maintainIndexes(ctx context.Context, job *jobs.Job) error {
	stuck, err := v.rebuildOutdated(ctx, catalog.ID(job.ID))
	if err == nil {
		err = v.retrainAndVacuum(ctx, catalog.ID(job.ID))
	}
	if err == nil && stuck {
		return jobs.Later(rebuildPause)
	}
	return err
}

func (v *Service) retrainAndVacuum(ctx context.Context, id catalog.ID) error {
	t, untrained, vacuum, err := v.dueMaintenance(ctx, id)
	if untrained == nil && !vacuum {
		return err
	}
	login, err := v.loginFor(ctx, t, jobs.IndexMaintenance, "maintain the indexes of "+t.Name)
	if login.Database == "" {
		return err
	}
	for untrained != nil && err == nil { // Changes during a rebuild cannot schedule another job.
		err = v.retrain(ctx, login, t, untrained)
		if err == nil && !vacuum {
			t, untrained, vacuum, err = v.dueMaintenance(ctx, t.ID)
		} else {
			untrained = nil
		}
	}
	if err != nil || !vacuum {
		return err
	}
	return v.node.InSession(ctx, login, func(ctx context.Context, s feature.JobSession) error {
		return v.vacuumTable(ctx, s, &parser.Vacuum{SkipLocked: true}, &analyze.Request{Table: t}, true)
	})
}

// retrain rebuilds those of some vector indexes of a table that no longer suit its rows.
func (v *Service) retrain(ctx context.Context, login feature.Login, t *catalog.Table, indexes []*catalog.Index) error {
	before, err := v.node.Catalog.ReadRowCounters(ctx, t.ID)
	if err != nil {
		return err
	}
	for _, index := range indexes {
		err := v.changeSchema(ctx, login, func(ctx context.Context, e *schemachange.Env) error {
			return e.RetrainIndex(ctx, t, index)
		})
		if err != nil {
			return err
		}
	}
	return v.node.Catalog.RecordVectorCheck(ctx, t.ID, before.Unchecked)
}

// changeSchema makes a change that writes no rows, in a new session.
func (v *Service) changeSchema(
	ctx context.Context, login feature.Login, change func(context.Context, *schemachange.Env) error,
) error {
	run := func(ctx context.Context, _ *catalog.Transaction, e *schemachange.Env) ([]catalog.RowChanges, error) {
		return nil, change(ctx, e)
	}
	return v.node.InSession(ctx, login, func(ctx context.Context, s feature.JobSession) error {
		return s.ChangeSchema(ctx, run)
	})
}

// loginFor returns the login of a job on a table. It has no database if the table is temporary or has been dropped.
func (v *Service) loginFor(ctx context.Context, t *catalog.Table, job, activity string) (feature.Login, error) {
	login := feature.Login{Application: job, Activity: activity}
	err := v.node.Read(ctx, catalog.ClusterWide(), func(x *catalog.Transaction) error {
		databases, err := catalog.Find[*catalog.Database](ctx, x.Newest(), catalog.WithOID(t.Database))
		if err != nil || len(databases) == 0 {
			return err
		}
		schema, err := x.SchemaByID(ctx, t.Schema)
		if schema != nil && !schema.IsTemporary() {
			login.Database = databases[0].Name
		}
		return err
	})
	return login, err
}
