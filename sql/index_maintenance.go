package sql

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/jobs/analyze"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/txn"
)

// usesSegments reports whether a table has an index that VACUUM cleans.
func usesSegments(t *catalog.Table) bool {
	return slices.ContainsFunc(t.Indexes, func(ix catalog.Index) bool { return access.UsesSegments(&ix) })
}

// dueMaintenance returns a table, the OIDs of its indexes that need training, and whether it needs a vacuum.
func (s *Server) dueMaintenance(
	ctx context.Context, id catalog.ID,
) (t *catalog.Table, untrained []catalog.ID, vacuum bool, _ error) {
	t = s.config.Catalog.Table(id)
	isVector := func(ix catalog.Index) bool { return access.MethodOf(&ix).IsVector() }
	if t == nil || !t.AnalyzesAutomatically() || !usesSegments(t) && !slices.ContainsFunc(t.Indexes, isVector) {
		return nil, nil, false, nil
	}
	counters, err := s.config.Catalog.ReadRowCounters(ctx, id)
	if err != nil {
		return nil, nil, false, err
	}
	for _, ix := range t.PublicIndexes() {
		if access.NeedsTraining(ix, counters.Live) {
			untrained = append(untrained, ix.OID)
		}
	}
	return t, untrained, usesSegments(t) && counters.IsDueForVacuum(), nil
}

// scheduleMaintenance creates the job of a table if it needs one. It is called after the row counts of the table have
// been stored.
func (s *Server) scheduleMaintenance(ctx context.Context, id catalog.ID) error {
	_, untrained, vacuum, err := s.dueMaintenance(ctx, id)
	if untrained == nil && !vacuum {
		return err
	}
	return s.config.Jobs.Ensure(ctx, int64(id), jobs.IndexMaintenance)
}

// maintainIndexes runs a jobs.IndexMaintenance. It needs no role, because only the expressions of the indexes are the
// code of a user, and those are always evaluated as the table's owner.
func (s *Server) maintainIndexes(ctx context.Context, job *jobs.Job) error {
	t, untrained, vacuum, err := s.dueMaintenance(ctx, catalog.ID(job.ID))
	if untrained == nil && !vacuum {
		return err
	}
	login := feature.Login{Application: jobs.IndexMaintenance, Activity: "maintain the indexes of " + t.Name}
	err = s.read(ctx, catalog.Names{}, func(x *catalog.Transaction) error {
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
	if login.Database == "" {
		return err
	}
	for _, index := range untrained {
		err := s.runForJob(ctx, login, func(ctx context.Context, session jobSession) error {
			session.tx.ranDDL = true
			defer session.frame.setChangingSchema(true)()
			return session.schemaEnv("", nil).RebuildIndex(txn.OnBehalfOf(ctx, session.tx.kv), t, index)
		})
		if err != nil {
			return err
		}
	}
	if !vacuum {
		return nil
	}
	return s.runForJob(ctx, login, func(ctx context.Context, session jobSession) error {
		return session.vacuumTable(ctx, &parser.Vacuum{SkipLocked: true}, &analyze.Request{Table: t})
	})
}
