package schemachange

import (
	"context"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/incremental"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// An incremental materialized view is listed in catalog.Table.MaintainedViews of its base tables while it is populated.
// Their writers are locked out while it is filled and added there, so every change is either in the first contents or
// applied by its writer.

// incrementalParameter is the storage parameter that makes a materialized view incremental.
const incrementalParameter = "incremental"

func isIncrementalParameter(o parser.Option) bool {
	return o.Namespace == "" && o.Name == incrementalParameter
}

// setViewParameters records the storage parameters of a new materialized view, and reports whether it is incremental.
func (env *Env) setViewParameters(t *catalog.Table, options []parser.Option) (bool, error) {
	others := slices.DeleteFunc(slices.Clone(options), isIncrementalParameter)
	own := slices.DeleteFunc(slices.Clone(options), func(o parser.Option) bool { return !isIncrementalParameter(o) })
	recorded, err := env.setTableParameters(nil, others)
	if err != nil {
		return false, err
	}
	known := map[string]storageParameter{incrementalParameter: booleanParameter}
	t.Parameters, err = setParameters(recorded, own, known)
	if err != nil || len(own) == 0 {
		return false, err
	} else if !own[0].HasValue {
		return true, nil
	}
	on, err := types.Parse(nil, types.Boolean, own[0].Value)
	return err == nil && on.Bool(), err
}

// defineIncremental makes a new table, which has the columns of a query, an incremental view of that query.
func (c *tableChange) defineIncremental(ctx context.Context, v *catalog.View) error {
	tables, err := c.env.incrementalTables(ctx, v.Query)
	if err != nil {
		return err
	}
	t := c.table
	t.Query, t.Unpopulated = v.Query, true
	t.Incremental = &catalog.Incremental{Tables: tables}
	shape, shown, err := c.env.describeIncremental(ctx, t)
	if err != nil {
		return err
	}
	key := []catalog.IndexColumn{{Column: c.addHiddenColumn("entry", types.Bytea)}}
	for i, position := range shown {
		id := catalog.ColumnID(position + 1)
		if position < 0 {
			id = c.addHiddenColumn("group", shape.Groups[i])
		}
		key = append(key, catalog.IndexColumn{Column: id})
	}
	if shape.Grouped {
		key = append(key, catalog.IndexColumn{Column: c.addHiddenColumn("variant", types.Bytea)},
			catalog.IndexColumn{Column: c.addHiddenColumn("slot", types.Int8)})
		t.Incremental.State = c.addHiddenColumn("state", types.Bytea)
	}
	t.Primary = catalog.Index{ // The name appears only in plans and errors.
		ID: t.NextIndex, Name: "cairn_key", Unique: true, Columns: key, Encoding: catalog.PrimaryEncoding,
	}
	t.NextIndex++
	return nil
}

func (c *tableChange) addHiddenColumn(purpose string, ct *types.T) catalog.ColumnID {
	t, name := c.table, "cairn_"+purpose
	for i := 1; t.ColumnNamed(name) != nil; i++ {
		name = fmt.Sprintf("cairn_%s_%d", purpose, i)
	}
	t.Columns = append(t.Columns, catalog.Column{ID: t.NextColumn, Name: name, Type: ct, Hidden: true})
	t.NextColumn++
	return t.NextColumn - 1
}

// populateIncremental completes CREATE MATERIALIZED VIEW for an incremental view, and returns its number of rows.
func (env *Env) populateIncremental(ctx context.Context, view *catalog.Table, populate bool) (int64, error) {
	if !populate {
		return 0, nil
	}
	if err := env.refreshIncremental(ctx, view, &parser.RefreshView{}); err != nil {
		return 0, err
	}
	name := parser.TableName{Position: parser.NoPosition, Schema: env.objects.schemaName(view.Schema), Name: view.Name}
	count := &parser.Call{Position: parser.NoPosition, Names: []string{"count"}, Star: true, BuiltIn: true}
	rows, _, err := env.session.Internal(ctx, &parser.Select{
		Targets: []parser.Target{{Expression: count}},
		From:    []parser.TableExpression{&parser.TableReference{TableName: name}},
	})
	if err != nil {
		return 0, err
	}
	return rows[0][0].I, nil
}

// refreshIncremental implements REFRESH MATERIALIZED VIEW for an incremental view.
func (env *Env) refreshIncremental(ctx context.Context, view *catalog.Table, s *parser.RefreshView) error {
	if s.Concurrently {
		return nil // The view is populated, so it equals its query.
	}
	if !s.WithNoData {
		if err := env.requireBasePrivileges(ctx, view); err != nil {
			return err
		}
	}
	return env.rebuildIncremental(ctx, view, !s.WithNoData)
}

// requireBasePrivileges checks that the owner of a view may read its tables and may create triggers on them. The latter
// is needed because a view, like a trigger, can delay the tables' writers and make them fail.
func (env *Env) requireBasePrivileges(ctx context.Context, view *catalog.Table) error {
	rights, err := env.catalog.Rights(ctx, view.Owner)
	if err != nil {
		return err
	}
	tables, err := env.objects.tables(ctx, view.Incremental.Tables...)
	if err != nil {
		return err
	}
	for _, t := range tables {
		if err := rights.RequireBaseColumns(view, t); err != nil {
			return err
		}
		if !rights.May(t, catalog.MayTrigger) {
			return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for table %s", t.Name).
				WithDetail("The owner of an incremental materialized view needs the TRIGGER privilege on its tables.")
		}
	}
	return nil
}

// StopView empties an incremental view, in place of a change that its owner may not see, and ends its maintenance until
// the next REFRESH. The view stays listed in its tables, whose other writers would otherwise have to be locked out.
func (env *Env) StopView(ctx context.Context, view *catalog.Table) error {
	_, err := env.emptyIncremental(ctx, view, false)
	return err
}

// rebuildIncremental empties a view. If populate is set, it fills the view and has it maintained from now on.
func (env *Env) rebuildIncremental(ctx context.Context, view *catalog.Table, populate bool) error {
	tables, err := env.objects.tables(ctx, view.Incremental.Tables...)
	if err != nil {
		return err
	}
	relations := make([]catalog.Relation, len(tables))
	for i, t := range tables {
		relations[i] = t
	}
	if err := env.catalog.LockForSchemaChange(ctx, lock.ShareRowExclusive, relations...); err != nil {
		return err
	}
	for _, t := range tables {
		if t, err = env.objects.cloneTable(ctx, t.ID); err != nil {
			return err
		}
		t.MaintainedViews = without(t.MaintainedViews, view.ID)
		if populate {
			t.MaintainedViews = append(t.MaintainedViews, view.ID)
			slices.Sort(t.MaintainedViews)
		}
		if err := env.catalog.Write(ctx, t); err != nil {
			return err
		}
	}
	if view, err = env.emptyIncremental(ctx, view, populate); err != nil || !populate {
		return err
	}
	if _, _, err := env.describeIncremental(ctx, view); err != nil { // The tables may have changed.
		return err
	}
	return env.session.FillIncrementalView(ctx, view)
}

// emptyIncremental locks a view and removes its rows. It returns the new descriptor.
func (env *Env) emptyIncremental(ctx context.Context, view *catalog.Table, populated bool) (*catalog.Table, error) {
	n, err := env.objects.lockTable(ctx, view)
	if err != nil {
		return nil, err
	}
	if !n.Unpopulated || !env.catalog.Created(n.ID) {
		if err := env.assignNewIndexIDs(ctx, n, nil); err != nil {
			return nil, err
		}
	}
	n.Unpopulated = !populated
	if err := env.catalog.Write(ctx, n); err != nil {
		return nil, err
	}
	if err := env.catalog.CountTruncation(ctx, n.ID); err != nil {
		return nil, err
	}
	return env.catalog.TableByID(ctx, n.ID)
}

// checkGroups returns an error if check rejects a group of a locked view with aggregates. It passes partial rows to
// check, of which only the grouping columns have values. separate is as for eachRow.
func (env *Env) checkGroups(
	ctx context.Context, view *catalog.Table, separate bool, check func(row []types.Datum) error,
) error {
	// The partial rows of a group that has become empty cancel out. The rejected groups therefore exist only if their
	// numbers of rows, which are never negative, have a positive sum.
	var rejection error
	var rejectedRows int64
	key := incremental.KeyOf(view)
	err := env.eachRow(ctx, view, separate, nil, func(rows [][]types.Datum, _ *txn.Txn) error {
		for _, row := range rows {
			if row[key.Entry-1].S != "" { // It is an input row.
				continue
			}
			if err := check(row); err != nil {
				count, malformed := incremental.CountRows(row[view.Incremental.State-1].S)
				if malformed != nil {
					return malformed
				}
				rejection, rejectedRows = err, rejectedRows+count
			}
		}
		return nil
	})
	if err == nil && rejectedRows > 0 {
		return rejection
	}
	return err
}

// eachMaintainedView calls change for each incremental view that is maintained for a locked table.
func (env *Env) eachMaintainedView(ctx context.Context, t *catalog.Table, change func(*catalog.Table) error) error {
	for _, id := range t.MaintainedViews {
		r, err := env.catalog.Unlocked().RelationByID(ctx, id)
		if view, ok := r.(*catalog.Table); ok && err == nil && !view.Unpopulated { // It may be dropped or stopped.
			err = change(view)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// truncateViews empties the views of a table that has been truncated, because they have only inner joins.
func (env *Env) truncateViews(ctx context.Context, t *catalog.Table) error {
	return env.eachMaintainedView(ctx, t, func(view *catalog.Table) error {
		_, err := env.emptyIncremental(ctx, view, true)
		return err
	})
}

// rebuildViews computes the views of a rewritten table again, because they identify its rows by their primary keys.
func (env *Env) rebuildViews(ctx context.Context, t *catalog.Table) error {
	return env.eachMaintainedView(ctx, t, func(view *catalog.Table) error { return env.rebuildView(ctx, view) })
}

// rebuildView computes a populated view again, or empties it if its owner may no longer read its tables.
func (env *Env) rebuildView(ctx context.Context, view *catalog.Table) error {
	may, err := env.catalog.MayReadBaseTables(ctx, view.Owner, view)
	if err != nil {
		return err
	}
	return env.rebuildIncremental(ctx, view, may)
}
