package schemachange

import (
	"context"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
)

// A materialized view is a table that records the query of its rows (catalog.Table.Query). The code in this file clears
// the query temporarily, so that it can insert the rows as into a plain table.

// createMaterialized implements CREATE MATERIALIZED VIEW and returns the command tag.
func (env *Env) createMaterialized(ctx context.Context, s *parser.CreateView) (string, error) {
	schema, err := env.creationSchema(ctx, s.Name)
	if err != nil {
		return "", err
	}
	exists, err := env.objects.relationExists(ctx, schema, s.Name.Name)
	if err != nil {
		return "", err
	}
	if exists && s.IfNotExists {
		return "CREATE MATERIALIZED VIEW", env.skipRelation(ctx, schema, s.Name.Name)
	}
	if exists {
		return "", pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", s.Name.Name)
	}
	v, err := env.bindView(ctx, s)
	if err != nil {
		return "", err
	}
	if temporary, err := env.objects.readsTemporary(ctx, v.Query); err != nil || temporary {
		if err == nil {
			err = pgerror.New(pgerror.FeatureNotSupported, "materialized views must not use temporary tables or views")
		}
		return "", err
	}
	c, err := env.newTable(ctx, schema, s.Name.Name)
	if err != nil {
		return "", err
	}
	incremental, err := env.setViewParameters(c.table, s.Options)
	if err != nil {
		return "", err
	}
	if err = checkTablespace(s.Tablespace); err != nil {
		return "", err
	}
	if slices.ContainsFunc(s.Options, func(o parser.Option) bool { return catalog.IsTTLParameter(o.Name) }) {
		return "", pgerror.Unsupported("row TTL on a materialized view")
	}
	if _, found := c.table.Parameter(catalog.ColocateParameter); found {
		return "", errCannotColocate()
	}
	for _, column := range v.Columns {
		if _, err := c.newColumn(column.Name, column.Type, parser.NoPosition); err != nil {
			return "", err
		}
	}
	if incremental {
		if err := c.defineIncremental(ctx, v); err != nil {
			return "", err
		}
	}
	if err := c.finish(ctx); err != nil {
		return "", err
	}
	if err := c.create(ctx); err != nil {
		return "", err
	}
	var affected int64
	if incremental {
		affected, err = env.populateIncremental(ctx, c.table, !s.WithNoData)
	} else {
		affected, err = env.populateView(ctx, c.table.ID, v.Query, !s.WithNoData)
	}
	if err != nil || s.WithNoData {
		return "CREATE MATERIALIZED VIEW", err
	}
	return fmt.Sprintf("SELECT %d", affected), nil
}

// populateView turns an empty table, which the transaction owns, into a materialized view of a query. If populate is
// set, it first inserts the query's rows.
func (env *Env) populateView(
	ctx context.Context, id catalog.ID, query catalog.StoredSQL, populate bool,
) (affected int64, err error) {
	t, err := env.objects.cloneTable(ctx, id)
	if err != nil {
		return 0, err
	}
	if populate {
		into := parser.TableName{Position: parser.NoPosition, Schema: env.objects.schemaName(t.Schema), Name: t.Name}
		// The query runs with the owner's privileges, so that the owner gains no access when another role refreshes the
		// view.
		if affected, err = env.session.InternalAs(ctx, t.Owner, &parser.Insert{
			Table: into, Source: bind.StoredNode(query), FillsNewTable: true,
		}); err != nil {
			return 0, err
		}
		if t, err = env.objects.cloneTable(ctx, id); err != nil {
			return 0, err
		}
	}
	t.Query, t.Unpopulated = query, !populate
	return affected, env.catalog.Write(ctx, t)
}

// refresh implements REFRESH MATERIALIZED VIEW.
func (env *Env) refresh(ctx context.Context, s *parser.RefreshView) error {
	r, err := env.findMaintained(ctx, s.Name)
	if err != nil {
		return err
	}
	t, ok := r.(*catalog.Table)
	if !ok {
		return pgerror.Newf(pgerror.WrongObjectType, "%q is not a table or materialized view", r.Head().Name)
	}
	if t.Query == "" {
		return pgerror.Newf(pgerror.FeatureNotSupported, "%q is not a materialized view", r.Head().Name)
	}
	if s.Concurrently {
		switch {
		case s.WithNoData:
			return pgerror.New(pgerror.Syntax, "CONCURRENTLY and WITH NO DATA options cannot be used together")
		case t.Unpopulated:
			return pgerror.New(pgerror.FeatureNotSupported,
				"CONCURRENTLY cannot be used when the materialized view is not populated")
		case t.Incremental == nil && !slices.ContainsFunc(t.Indexes, func(ix catalog.Index) bool {
			onColumns := !slices.ContainsFunc(ix.Columns,
				func(c catalog.IndexColumn) bool { return t.Column(c.Column).Computed != "" })
			return ix.Unique && ix.Predicate == 0 && ix.State == catalog.Public && onColumns
		}):
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"cannot refresh materialized view \"%s.%s\" concurrently", env.objects.schemaName(t.Schema), t.Name).
				WithHint("Create a unique index with no WHERE clause on one or more columns of the materialized view.")
		}
	}
	if t.Incremental != nil {
		return env.refreshIncremental(ctx, t, s)
	}
	n, err := env.objects.lockTableIn(ctx, refreshMode(s), t)
	if err != nil {
		return err
	}
	query := n.Query
	n.Query = ""
	if !s.Concurrently {
		if err := env.assignNewIndexIDs(ctx, n, nil); err != nil {
			return err
		}
	}
	if err := env.catalog.Write(ctx, n); err != nil {
		return err
	}
	if s.Concurrently {
		// Readers continue to use the current indexes, so the rows are replaced in place.
		view := parser.TableName{Position: parser.NoPosition, Schema: env.objects.schemaName(n.Schema), Name: n.Name}
		if _, err := env.session.InternalAs(ctx, n.Owner, &parser.Delete{Table: view}); err != nil {
			return err
		}
	}
	populate := func() error {
		_, err := env.populateView(ctx, n.ID, query, !s.WithNoData)
		return err
	}
	if env.tx.kv.Options().StableSnapshot { // A block that names SERIALIZABLE expects write skew to fail.
		return populate()
	}
	// The view should hold the result of its query at one snapshot, so later writes to its base tables need not count
	// as conflicts. If they did, a refresh whose commit timestamp is pushed, for example by readers of the view, could
	// never succeed while the base tables are written steadily.
	return env.tx.kv.WithSnapshotReads(populate)
}

// asView returns a view or materialized view as a View, for code that needs only its query. It returns nil for other
// relations.
func asView(r catalog.Relation) *catalog.View {
	switch r := r.(type) {
	case *catalog.View:
		return r
	case *catalog.Table:
		if r.Query != "" {
			return &catalog.View{
				Header: r.Header, Schema: r.Schema, Database: r.Database, Query: r.Query,
			}
		}
	}
	return nil
}
