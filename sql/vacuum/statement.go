// Package vacuum runs VACUUM and ANALYZE, both as statements and automatically once enough rows have changed. VACUUM
// only updates the recorded size of a table and cleans its GIN indexes, because the KV layer collects old row versions.
// Package analyze computes the statistics.
package vacuum

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/vacuum/analyze"
	"github.com/cairndb/cairn/txn"
)

// Resolver returns the relation with a name without locking it, or error 42P01.
type Resolver func(*parser.TableName) (catalog.Relation, error)

// Run runs VACUUM or ANALYZE in the session's transaction. It skips the tables that the user may not maintain with a
// warning.
func Run(ctx context.Context, s feature.Session, n *parser.Vacuum, resolve Resolver) error {
	if n.SkipTables { // A database has no frozen transaction ID to update.
		return nil
	}
	requests, err := vacuumTargets(ctx, s, n, resolve)
	if err != nil {
		return err
	}
	v := feature.ServiceOf[Service](s.Node())
	for i := range requests {
		if err := v.vacuumTable(ctx, s, n, &requests[i], false); err != nil {
			return err
		}
	}
	return nil
}

// vacuumTable runs n for one table, without checking privileges. automatic is set in a job.
func (v *Service) vacuumTable(
	ctx context.Context, session feature.Session, n *parser.Vacuum, r *analyze.Request, automatic bool,
) error {
	s, end := session.BeginMaintenance()
	defer end()
	before := s.Transaction().Locker().Savepoint()
	locked, err := lockForMaintenance(ctx, s, n, r)
	if err == nil && locked && (n.Analyze || n.AlsoAnalyze) {
		err = v.analyzeTable(ctx, s, r, automatic)
	} else if id := r.Table.ID; err == nil && locked {
		if err = v.flush(ctx, id); err == nil {
			err = s.Node().Catalog.RecordSize(ctx, id)
		}
	}
	if err == nil && s.AutoCommits() { // As in PostgreSQL, only one table is locked at a time.
		err = s.Transaction().ReleaseLocks(ctx, before)
	}
	if err == nil && locked && !n.Analyze && !n.SkipMain {
		err = finishVacuum(ctx, s, n, r.Table, automatic)
	}
	return err
}

// finishVacuum removes the stale rows from a table's GIN indexes, if it may have any, and records the VACUUM.
func finishVacuum(
	ctx context.Context, s feature.Maintenance, n *parser.Vacuum, t *catalog.Table, automatic bool,
) (err error) {
	defer s.BeginProgress(catalog.Progress{Command: "VACUUM", Phase: "vacuuming indexes", Relation: t.ID})()
	m := s.Node().Catalog
	var before catalog.RowCounters
	if usesSegments(t) && !n.SkipIndexes {
		if before, err = m.ReadRowCounters(ctx, t.ID); err != nil {
			return err
		}
	}
	if before.Unindexed > 0 {
		if err := s.AuditAccess(t, catalog.ReadAccess); err != nil { // The rows are passed to the index expressions.
			return err
		}
		if err := s.VacuumIndexes(ctx, t); err != nil {
			return err
		}
	}
	return m.RecordVacuum(ctx, t.ID, before.Unindexed, automatic)
}

// lockForMaintenance takes a ShareUpdateExclusive lock on the table that r analyzes or vacuums. It then updates r to
// the table's current descriptor, because the table may have changed before the lock was granted. It returns false if
// the table must be skipped, because it was dropped or because SKIP_LOCKED found it locked.
func lockForMaintenance(ctx context.Context, s feature.Session, n *parser.Vacuum, r *analyze.Request) (bool, error) {
	x := s.Transaction()
	if n.SkipLocked {
		if locked, err := x.TryBlockSchemaChanges(ctx, r.Table.ID); err != nil {
			return false, err
		} else if !locked {
			if r.Named {
				s.Notice("WARNING", pgerror.LockNotAvailable, fmt.Sprintf(
					"skipping %s of \"%s\" --- lock not available",
					maintenanceVerb(n), r.Table.Name))
			}
			return false, nil
		}
	} else if err := x.LockTable(ctx,
		catalog.TableUse{ID: r.Table.ID, Mode: lock.ShareUpdateExclusive}); err != nil {
		return false, err
	}
	now, err := x.RelationByID(ctx, r.Table.ID)
	t, exists := now.(*catalog.Table)
	if !exists {
		if err == nil && r.Named {
			s.Notice("WARNING", pgerror.UndefinedTable, fmt.Sprintf(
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
func vacuumTargets(
	ctx context.Context, s feature.Session, n *parser.Vacuum, resolve Resolver,
) ([]analyze.Request, error) {
	var requests []analyze.Request
	for i := range n.Tables {
		r, err := resolve(&n.Tables[i].Table)
		if err != nil {
			return nil, err
		}
		t, ok := r.(*catalog.Table)
		if ok && t.IsVirtual() {
			continue // It is computed when it is read.
		}
		if err := catalog.RequireRows(ctx, s.Transaction(), r); err != nil && maintenanceVerb(n) == "analyze" {
			return nil, err
		}
		if !ok || t.Foreign != nil {
			s.Notice("WARNING", pgerror.Warning, fmt.Sprintf(
				"skipping \"%s\" --- cannot %s non-tables or special system tables",
				r.Head().Name, maintenanceVerb(n)))
			continue
		}
		if owns, err := mayMaintain(ctx, s, t, n); err != nil {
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
		family, err := catalog.Family(ctx, s.Transaction().Unlocked(), t)
		if err != nil {
			return nil, err
		}
		for _, member := range family[1:] {
			if owns, err := mayMaintain(ctx, s, member, n); err != nil {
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
	relations, err := s.Transaction().Relations(ctx)
	if err != nil {
		return nil, err
	}
	for _, r := range relations {
		t, ok := r.(*catalog.Table)
		if !ok || t.IsVirtual() || t.Foreign != nil {
			continue
		}
		owns, err := mayMaintain(ctx, s, t, n)
		if err != nil {
			return nil, err
		}
		if owns {
			requests = append(requests, analyze.Request{Table: t})
		}
	}
	return requests, nil
}

// mayMaintain reports whether the current user has the privilege MAINTAIN on the table or owns the database. If
// not, it sends a warning.
func mayMaintain(ctx context.Context, s feature.Session, t *catalog.Table, n *parser.Vacuum) (bool, error) {
	rights, err := s.Rights(ctx)
	if err != nil || rights.May(t, catalog.MayMaintain) || rights.Owns(s.Transaction().CurrentDatabase()) {
		return err == nil, err
	}
	s.Notice("WARNING", pgerror.Warning, fmt.Sprintf("permission denied to %s \"%s\", skipping it",
		maintenanceVerb(n), t.Name))
	return false, nil
}

func maintenanceVerb(n *parser.Vacuum) string {
	if n.Analyze {
		return "analyze"
	}
	return "vacuum"
}

// analyzeTable collects a table's statistics for the planner. An autocommit statement reads a historical snapshot,
// which does not conflict with writers. In a transaction block, the statistics include the transaction's own writes.
func (v *Service) analyzeTable(ctx context.Context, s feature.Maintenance, r *analyze.Request, automatic bool) error {
	defer s.BeginProgress(catalog.Progress{Command: "ANALYZE", Phase: "acquiring sample rows", Relation: r.Table.ID})()
	c, x := s.Node(), s.Transaction()
	setting, _ := s.Setting(ctx, "default_statistics_target")
	target, err := strconv.Atoi(setting)
	if err != nil {
		return err
	}
	r.Target, r.DB, r.Memory = target, c.DB, s.Evaluation().Budget
	if r.Table.IsPartitioned() {
		if r.Partitions, err = catalog.Family(ctx, x, r.Table); err != nil {
			return err
		}
		r.Partitions = slices.DeleteFunc(r.Partitions, (*catalog.Table).IsPartitioned)
	}
	for _, t := range append([]*catalog.Table{r.Table}, r.Partitions...) {
		if err := s.AuditAccess(t, catalog.ReadAccess); err != nil {
			return err
		}
	}
	held, _ := x.Locker().Status()
	if !slices.ContainsFunc(held, func(r lock.Request) bool { return x.HasSchemaLock(catalog.ID(r.ID)) }) &&
		!x.HasSchemaLock(r.Table.ID) {
		// Store this node's pending row modification counts first. This ANALYZE sees those changes, so they must not
		// count toward the next automatic one. A transaction that has truncated any table cannot do that, because it
		// would wait for its own lock on that table's counters.
		if err := v.flush(ctx, r.Table.ID); err != nil {
			return err
		}
	}
	before, err := x.ReadRowCounters(ctx, r.Table.ID)
	if err != nil {
		return err
	}
	r.Live = before.Live
	if len(r.Columns) == 0 && len(r.Table.AnalyzedExpressions()) > 0 {
		defer s.RestrictTo(r.Table.Owner)()
		if r.Expressions, err = compileExpressions(ctx, s, r.Table); err != nil {
			return err
		}
	}
	if automatic {
		r.Yield = analyze.Paced(ctx)
	}
	a := &catalog.Analysis{Before: before, Automatic: automatic}
	if s.AutoCommits() {
		r.Pace = c.Admission.Pace
		err = c.DB.Run(ctx, txn.Options{Name: "analyze", ReadOnly: true, AsOf: c.DB.Clock().Now()},
			func(ctx context.Context, t *txn.Txn) error {
				r.Read = t.Send
				a.Content, err = analyze.Run(ctx, r)
				return err
			})
	} else {
		x.Txn().Step() // The reads must see the writes of the previous statement.
		r.Read = x.Txn().Send
		a.Content, err = analyze.Run(ctx, r)
	}
	if err != nil {
		return err
	}
	a.Content.At = c.DB.Clock().PhysicalNow()
	if err := x.StoreStatistics(ctx, r.Table.ID, a); err != nil {
		return err
	}
	s.CountAnalysis(r.Table.ID)
	return nil
}
