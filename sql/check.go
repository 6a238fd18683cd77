package sql

import (
	"context"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/jobs/consistency"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// progressInterval is how often cairn.check reports its progress within one table.
const progressInterval = 2 * time.Second

// CheckConsistency implements types.SessionFunctions. The whole check runs before the first row is returned, so that it
// sees one snapshot even under a cursor. The problems spill to disk if there are many.
func (s *sessionFunctions) CheckConsistency(
	ctx context.Context, relation types.OID, progress bool,
) (types.RowSource, error) {
	tables, err := s.tablesToCheck(ctx, catalog.ID(relation))
	if err != nil {
		return nil, err
	}
	if err := s.tx.takeCertainSnapshot(ctx); err != nil {
		return nil, err
	}
	defer s.frame.setBarred(true)()
	env := &exec.Env{}
	s.fillEnv(env)
	problems := &problemRows{rows: exec.NewRowList(env, types.CheckColumnTypes)}
	s.tx.catalog.OnEnd(func(context.Context) { problems.close() })
	for i, t := range tables {
		schema, err := s.tx.catalog.SchemaByID(ctx, t.Schema)
		if err != nil {
			return nil, err
		}
		name := types.QuoteIdentifier(schema.Name) + "." + types.QuoteIdentifier(t.Name)
		read, reported := 0, time.Now()
		announce := func(verb string) error {
			if !progress {
				return nil
			}
			reported = time.Now()
			s.notice("INFO", pgerror.Newf(pgerror.SuccessfulCompletion,
				"%s %s (table %d of %d): %d rows and index entries read", verb, name, i+1, len(tables), read))
			return s.client.Flush()
		}
		checker := consistency.Checker{
			Binding: s.planContext(ctx, s.tx.catalog, "", nil),
			Env:     env,
			Report:  func(p consistency.Problem) error { return problems.add(name, p) },
			Progress: func(pairs int) error {
				if read += pairs; time.Since(reported) < progressInterval {
					return nil
				}
				return announce("checking")
			},
		}
		if err := s.checkAsOwner(ctx, &checker, t); err != nil {
			return nil, err
		}
		if err := announce("checked"); err != nil {
			return nil, err
		}
	}
	return problems, nil
}

// checkAsOwner checks a table with the privileges of its owner instead of the current user's, because the check
// evaluates the expressions in the table's constraints, which the owner wrote.
func (s *sessionFunctions) checkAsOwner(ctx context.Context, checker *consistency.Checker, t *catalog.Table) error {
	defer s.restrictTo(t.Owner)()
	return checker.Table(ctx, t)
}

// tablesToCheck returns the table with the given ID and its partitions, or all tables of the database if the ID is 0.
// It fails if the user may not read one of them. Checking such a table would reveal its values in the reported
// problems, and silently skipping it would make it look consistent.
func (s *sessionFunctions) tablesToCheck(ctx context.Context, id catalog.ID) (tables []*catalog.Table, err error) {
	ids := []catalog.ID{id}
	if id == 0 {
		all, err := s.tx.catalog.StoredTables(ctx)
		if err != nil {
			return nil, err
		}
		ids = nil
		for _, t := range all {
			ids = append(ids, t.ID)
		}
	}
	for i := 0; i < len(ids); i++ {
		r, err := s.tx.catalog.RelationByID(ctx, ids[i])
		switch {
		case err != nil:
			return nil, err
		case r == nil && id == 0:
			continue // It was dropped while the statement waited for a schema change.
		case r == nil:
			return nil, pgerror.Newf(pgerror.UndefinedTable, "relation with OID %d does not exist", id)
		}
		t, ok := r.(*catalog.Table)
		if !ok || t.IsVirtual() {
			return nil, pgerror.Newf(pgerror.WrongObjectType, "%q is not a table or materialized view", r.Head().Name)
		}
		schema, err := s.tx.catalog.SchemaByID(ctx, t.Schema)
		if err != nil {
			return nil, err
		}
		if schema.Name != s.temporary.schema {
			if schema.IsTemporary() {
				return nil, pgerror.New(pgerror.FeatureNotSupported, "cannot access temporary tables of other sessions")
			}
			if err := s.require(ctx, schema, catalog.MayUse); err != nil {
				return nil, err
			}
		}
		if err := s.require(ctx, t, catalog.MaySelect); err != nil {
			return nil, err
		}
		if restricted, err := s.RowSecurityActive(ctx, types.OID(t.ID)); err != nil {
			return nil, err
		} else if restricted {
			return nil, pgerror.Newf(pgerror.InsufficientPrivilege,
				"query would be affected by row-level security policy for table %q", t.Name)
		}
		if err := s.tx.requireCurrentStorage(ctx, t); err != nil {
			return nil, err
		}
		tables = append(tables, t)
		if id != 0 && t.IsPartitioned() {
			ids = append(ids, t.Children...)
		}
	}
	return tables, nil
}

// requireCurrentStorage fails with 40001 if the snapshot is older than an index of t or of a table that it
// references. Such an index would look damaged, and skipping it would hide real damage.
func (tx *transaction) requireCurrentStorage(ctx context.Context, t *catalog.Table) error {
	for _, key := range t.ForeignKeys {
		if err := tx.catalog.RequireCurrentStorage(ctx, key.ReferencedTable); err != nil {
			return err
		}
	}
	return tx.catalog.RequireCurrentStorage(ctx, t.ID)
}

// problemRows is the result of cairn.check. It is closed when it has been read, or else when the transaction ends.
type problemRows struct {
	rows        *exec.RowList
	count, next int
}

func (r *problemRows) add(table string, p consistency.Problem) error {
	r.count++
	return r.rows.Append([]types.Datum{
		types.String(table), types.String(p.Object), types.String(string(p.Kind)), types.String(p.Key),
		types.String(p.Detail),
	})
}

// Next implements types.RowSource.
func (r *problemRows) Next() ([]types.Datum, bool, error) {
	if r.next == r.count {
		r.close()
		return nil, false, nil
	}
	r.next++
	row, err := r.rows.Row(r.next - 1)
	return row, err == nil, err
}

func (r *problemRows) close() {
	if r.rows != nil {
		r.rows.Close()
		r.rows = nil
	}
}
