package consistency

import (
	"context"
	"fmt"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// progressInterval is how often cairn.check reports its progress within one table.
const progressInterval = 2 * time.Second

const problemColumns = "relation text, object text, kind text, key text, detail text"

func init() {
	feature.Function{
		OID: 9100, Name: "check", Parameters: "relation regclass, progress bool", Public: true, RetrySafe: true,
		Defaults: []types.Datum{types.Int(0), types.Bool(false)}, Columns: problemColumns, Stream: checkTables,
	}.Register()
}

// checkTables implements cairn.check. The whole check runs before the first row is returned, so that it sees one
// snapshot even under a cursor. The problems spill to disk if there are many.
func checkTables(ctx context.Context, caller feature.Session, a *feature.Arguments) (types.RowSource, error) {
	relation, progress := a.Get("relation"), a.Flag("progress", false)
	if relation.Null { // An empty result would mean that no inconsistency was found.
		return nil, pgerror.New(pgerror.NullValueNotAllowed, "the relation to check must not be null")
	}
	s, end := caller.BeginMaintenance()
	defer end()
	tables, err := tablesToCheck(ctx, s, catalog.ID(relation.I))
	if err != nil {
		return nil, err
	}
	if err := s.TakeSnapshot(ctx); err != nil {
		return nil, err
	}
	env := s.ExecEnv()
	_, columns := feature.ParseDeclarations(problemColumns)
	problems := &problemRows{rows: exec.NewRowList(env, columns)}
	s.Transaction().OnEnd(func(context.Context) { problems.close() })
	for i, t := range tables {
		schema, err := s.Transaction().SchemaByID(ctx, t.Schema)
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
			return s.ReportProgress(fmt.Sprintf(
				"%s %s (table %d of %d): %d rows and index entries read", verb, name, i+1, len(tables), read))
		}
		checker := Checker{
			Env:    env,
			Report: func(p Problem) error { return problems.add(name, p) },
			Progress: func(pairs int) error {
				read += pairs
				if time.Since(reported) < progressInterval {
					return nil
				}
				return announce("checking")
			},
		}
		if err := checkAsOwner(ctx, s, &checker, t); err != nil {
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
func checkAsOwner(ctx context.Context, s feature.Maintenance, checker *Checker, t *catalog.Table) error {
	if err := s.AuditAccess(t, catalog.ReadAccess); err != nil {
		return err
	}
	restore, err := s.ValidateAs(ctx, t.Owner)
	if err != nil {
		return err
	}
	defer restore()
	checker.Binding = s.BindContext(ctx)
	return checker.Table(ctx, t)
}

// tablesToCheck returns the table with the given ID and its partitions, or all tables of the database if the ID is 0.
// It fails if the user may not read one of them. Checking such a table would reveal its values in the reported
// problems, and silently skipping it would make it look consistent.
func tablesToCheck(ctx context.Context, s feature.Maintenance, id catalog.ID) (tables []*catalog.Table, err error) {
	ids := []catalog.ID{id}
	if id == 0 {
		all, err := s.Transaction().StoredTables(ctx)
		if err != nil {
			return nil, err
		}
		ids = nil
		for _, t := range all {
			ids = append(ids, t.ID)
		}
	}
	for i := 0; i < len(ids); i++ {
		r, err := s.Transaction().RelationByID(ctx, ids[i])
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
		schema, err := s.Transaction().SchemaByID(ctx, t.Schema)
		if err != nil {
			return nil, err
		}
		rights, err := s.Rights(ctx)
		if err != nil {
			return nil, err
		}
		if schema.Name != s.TemporarySchema() {
			if schema.IsTemporary() {
				return nil, pgerror.New(pgerror.FeatureNotSupported, "cannot access temporary tables of other sessions")
			}
			if err := rights.Require(schema, catalog.MayUse); err != nil {
				return nil, err
			}
		}
		if err := rights.Require(t, catalog.MaySelect); err != nil {
			return nil, err
		}
		if rights.SubjectToRowSecurity(t) {
			return nil, pgerror.Newf(pgerror.InsufficientPrivilege,
				"query would be affected by row-level security policy for table %q", t.Name)
		}
		if err := requireCurrentStorage(ctx, s.Transaction(), t); err != nil {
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
func requireCurrentStorage(ctx context.Context, x *catalog.Transaction, t *catalog.Table) error {
	for _, key := range t.ForeignKeys {
		if err := x.RequireCurrentStorage(ctx, key.ReferencedTable); err != nil {
			return err
		}
	}
	return x.RequireCurrentStorage(ctx, t.ID)
}

// problemRows is the result of cairn.check. It is closed when it has been read, or else when the transaction ends.
type problemRows struct {
	rows        *exec.RowList
	count, next int
}

func (r *problemRows) add(table string, p Problem) error {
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
