package sql

import (
	"context"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs/analyze"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/settings"
	"github.com/cairndb/cairn/txn"
)

// runVacuum runs ANALYZE and VACUUM. VACUUM only updates the recorded size of its tables and cleans their GIN indexes,
// because old row versions are garbage-collected by the KV layer.
func (s *Session) runVacuum(ctx context.Context, n *parser.Vacuum) (string, error) {
	tag := "VACUUM"
	if n.Analyze {
		tag = "ANALYZE"
	} else if err := s.tx.forbidBlock("VACUUM"); err != nil {
		return "", err
	}
	if err := s.openSchema(ctx); err != nil {
		return "", err
	}
	requests, err := s.vacuumTargets(ctx, n)
	if err != nil {
		return "", err
	}
	for i := range requests {
		if err := s.vacuumTable(ctx, n, &requests[i]); err != nil {
			return "", err
		}
	}
	return tag, nil
}

// vacuumTable runs n for one table, without checking privileges.
func (s *Session) vacuumTable(ctx context.Context, n *parser.Vacuum, r *analyze.Request) error {
	defer s.frame.setBarred(true)()
	before := s.tx.catalog.MarkLocks()
	locked, err := s.lockForMaintenance(ctx, n, r)
	if err == nil && locked && (n.Analyze || n.AlsoAnalyze) {
		err = s.analyze(ctx, r)
	} else if id := r.Table.ID; err == nil && locked {
		if err = s.server.changes.flush(ctx, id); err == nil {
			err = s.server.config.Catalog.RecordSize(ctx, id)
		}
	}
	if err == nil && s.tx.autoCommits() { // As in PostgreSQL, only one table is locked at a time.
		err = s.tx.catalog.ReleaseLocks(ctx, before)
	}
	if err == nil && locked && !n.Analyze {
		err = s.finishVacuum(ctx, n, r.Table)
	}
	return err
}

// finishVacuum removes the stale rows from a table's GIN indexes, if it may have any, and records the VACUUM.
func (s *Session) finishVacuum(ctx context.Context, n *parser.Vacuum, t *catalog.Table) (err error) {
	_, end := s.activity.beginProgress(catalog.Progress{Command: "VACUUM", Phase: "vacuuming indexes", Relation: t.ID})
	defer end()
	m := s.server.config.Catalog
	var before catalog.RowCounters
	if usesSegments(t) && !n.SkipIndexes {
		if before, err = m.ReadRowCounters(ctx, t.ID); err != nil {
			return err
		}
	}
	if before.Unindexed > 0 {
		if err := s.beginStatement(ctx); err != nil {
			return err
		}
		defer s.frame.setChangingSchema(true)()
		if err := s.schemaEnv("", nil).VacuumIndexes(txn.OnBehalfOf(ctx, s.tx.kv), t); err != nil {
			return err
		}
	}
	return m.RecordVacuum(ctx, t.ID, before.Unindexed, s.request.forJob)
}

// lockForMaintenance takes a ShareUpdateExclusive lock on the table that r analyzes or vacuums. It then updates r to
// the table's current descriptor, because the table may have changed before the lock was granted. It returns false if
// the table must be skipped, because it was dropped or because SKIP_LOCKED found it locked.
func (s *Session) lockForMaintenance(ctx context.Context, n *parser.Vacuum, r *analyze.Request) (bool, error) {
	x := s.tx.catalog
	if n.SkipLocked {
		if locked, err := x.TryBlockSchemaChanges(ctx, r.Table.ID); err != nil {
			return false, err
		} else if !locked {
			if r.Named {
				s.notice("WARNING", pgerror.Newf(pgerror.LockNotAvailable,
					"skipping %s of \"%s\" --- lock not available",
					maintenanceVerb(n), r.Table.Name))
			}
			return false, nil
		}
	} else if err := x.LockTable(ctx,
		catalog.TableUse{ID: r.Table.ID, Mode: catalog.ShareUpdateExclusive}); err != nil {
		return false, err
	}
	now, err := x.RelationByID(ctx, r.Table.ID)
	t, exists := now.(*catalog.Table)
	if !exists {
		if err == nil && r.Named {
			s.notice("WARNING", pgerror.Newf(pgerror.UndefinedTable,
				"skipping %s of \"%s\" --- relation no longer exists",
				maintenanceVerb(n), r.Table.Name))
		}
		return false, err
	}
	r.Table, r.Columns = t, slices.DeleteFunc(r.Columns, func(id catalog.ColumnID) bool {
		return t.Column(id) == nil || t.Column(id).Dropped
	})
	return true, nil
}

// vacuumTargets returns the tables and columns that a VACUUM or ANALYZE names, or all tables if it names none.
func (s *Session) vacuumTargets(ctx context.Context, n *parser.Vacuum) ([]analyze.Request, error) {
	var requests []analyze.Request
	for i := range n.Tables {
		r, err := s.resolveRelation(ctx, &n.Tables[i].Table, s.tx.catalog.Unlocked().Relation)
		if err != nil {
			return nil, err
		}
		t, ok := r.(*catalog.Table)
		if ok && t.IsVirtual() {
			continue // It is computed when it is read.
		}
		if !ok {
			s.notice("WARNING", pgerror.Newf(pgerror.Warning,
				"skipping \"%s\" --- cannot %s non-tables or special system tables",
				r.Head().Name, maintenanceVerb(n)))
			continue
		}
		if owns, err := s.mayMaintain(ctx, t, n); err != nil {
			return nil, err
		} else if !owns {
			continue
		}
		request := analyze.Request{Table: t, Named: true}
		for _, name := range n.Tables[i].Columns {
			c := t.ColumnNamed(name)
			if c == nil {
				return nil, catalog.UndefinedColumn(t, name)
			}
			if slices.Contains(request.Columns, c.ID) {
				return nil, pgerror.Newf(pgerror.DuplicateColumn, "column %q of relation %q appears more than once",
					name,
					t.Name)
			}
			request.Columns = append(request.Columns, c.ID)
		}
		requests = append(requests, request)
		if !t.IsPartitioned() {
			continue
		}
		family, err := catalog.Family(ctx, s.tx.catalog.Unlocked(), t)
		if err != nil {
			return nil, err
		}
		for _, member := range family[1:] {
			if owns, err := s.mayMaintain(ctx, member, n); err != nil {
				return nil, err
			} else if owns {
				requests = append(requests,
					analyze.Request{Table: member, Columns: member.ColumnsLike(t, request.Columns)})
			}
		}
	}
	if len(n.Tables) > 0 {
		return requests, nil
	}
	relations, err := s.tx.catalog.Relations(ctx)
	if err != nil {
		return nil, err
	}
	for _, r := range relations {
		t, ok := r.(*catalog.Table)
		if !ok || t.IsVirtual() {
			continue
		}
		owns, err := s.mayMaintain(ctx, t, n)
		if err != nil {
			return nil, err
		}
		if owns {
			requests = append(requests, analyze.Request{Table: t})
		}
	}
	return requests, nil
}

// mayMaintain reports whether the current user owns the table or the database, and may therefore analyze the table. If
// not, it sends a warning.
func (s *Session) mayMaintain(ctx context.Context, t *catalog.Table, n *parser.Vacuum) (bool, error) {
	rights, err := s.Rights(ctx)
	if err != nil || rights.Owns(t) || rights.Owns(s.tx.catalog.CurrentDatabase()) {
		return err == nil, err
	}
	s.notice("WARNING", pgerror.Newf(pgerror.Warning, "skipping \"%s\" --- only table or database owner can %s it",
		t.Name, maintenanceVerb(n)))
	return false, nil
}

func maintenanceVerb(n *parser.Vacuum) string {
	if n.Analyze {
		return "analyze"
	}
	return "vacuum"
}

// analyze collects a table's statistics for the planner. An autocommit statement reads a historical snapshot, which
// does not conflict with writers. In a transaction block, the statistics include the transaction's own writes.
func (s *Session) analyze(ctx context.Context, r *analyze.Request) error {
	_, end := s.activity.beginProgress(
		catalog.Progress{Command: "ANALYZE", Phase: "acquiring sample rows", Relation: r.Table.ID})
	defer end()
	c := s.server.config
	target, err := strconv.Atoi(s.settings.current.Get(settings.Builtin("default_statistics_target")))
	if err != nil {
		return err
	}
	r.Target, r.DB, r.Memory = target, c.DB, s.memory
	if r.Table.IsPartitioned() {
		if r.Partitions, err = catalog.Family(ctx, s.tx.catalog, r.Table); err != nil {
			return err
		}
		r.Partitions = slices.DeleteFunc(r.Partitions, (*catalog.Table).IsPartitioned)
	}
	held, _ := s.tx.catalog.Locks()
	if !slices.ContainsFunc(held, func(u catalog.TableUse) bool { return s.tx.catalog.HasSchemaLock(u.ID) }) &&
		!s.tx.catalog.HasSchemaLock(r.Table.ID) {
		// Store this node's pending row modification counts first. This ANALYZE sees those changes, so they must not
		// count toward the next automatic one. A transaction that has truncated any table cannot do that, because it
		// would wait for its own lock on that table's counters.
		if err := s.server.changes.flush(ctx, r.Table.ID); err != nil {
			return err
		}
	}
	before, err := s.tx.catalog.ReadRowCounters(ctx, r.Table.ID)
	if err != nil {
		return err
	}
	r.Live = before.Live
	a := &catalog.Analysis{Before: before}
	if s.tx.autoCommits() {
		r.Pace = c.Admission.Pace
		err = c.DB.Run(ctx, txn.Options{Name: "analyze", ReadOnly: true, AsOf: c.Clock.Now()},
			func(ctx context.Context, t *txn.Txn) error {
				r.Read = t.Send
				a.Content, err = analyze.Run(ctx, r)
				return err
			})
	} else {
		r.Read = s.tx.kv.Send
		a.Content, err = analyze.Run(ctx, r)
	}
	if err != nil {
		return err
	}
	a.Content.At = c.Clock.PhysicalNow()
	return s.tx.catalog.StoreStatistics(ctx, r.Table.ID, a)
}
