package schemachange

import (
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/mysql"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
)

// In MySQL, a view refers to tables and columns by name. A statement of that dialect that drops, renames or changes one
// therefore makes its views Orphaned first. At its end, and at the end of each later one, the user's orphaned views are
// bound again. Those of other roles wait for their owners, because the user could otherwise choose what they read.

func (env *Env) owns(v *catalog.View) bool { return env.auth.requireOwner(v) == nil }

// orphanViews makes the views Orphaned that read some relations or columns, and the user's views that read those. A
// view that is among the objects is left as it is.
func (env *Env) orphanViews(ctx context.Context, objects ...catalog.Address) error {
	return env.orphanViewsIf(ctx, func(*catalog.View) bool { return true }, objects...)
}

// orphanViewsIf is like orphanViews, but skips those of the direct readers that are not affected.
func (env *Env) orphanViewsIf(
	ctx context.Context, isAffected func(*catalog.View) bool, objects ...catalog.Address,
) error {
	graph, views := env.catalog.Graph(ctx, nil), map[catalog.ID]*catalog.View{}
	var collect func(catalog.Address, func(*catalog.View) bool)
	collect = func(read catalog.Address, wanted func(*catalog.View) bool) {
		for _, e := range graph.On(read) {
			v, ok := graph.Holder(e.Object).(*catalog.View)
			if !ok || e.Object != (catalog.Address{Catalog: catalog.PgRewrite, ID: v.ID}) || v.Graph {
				continue
			}
			if views[v.ID] == nil && wanted(v) && !slices.Contains(objects, catalog.AddressOf(v)) {
				views[v.ID] = v
				collect(catalog.AddressOf(v), env.owns)
			}
		}
	}
	for _, a := range objects {
		collect(a, isAffected)
	}
	var orphans []*catalog.View
	for _, id := range slices.Sorted(maps.Keys(views)) {
		orphan, err := env.orphaned(ctx, views[id])
		if err != nil {
			return err
		}
		orphans = append(orphans, orphan)
	}
	for _, v := range orphans {
		env.dialect.orphans = append(env.dialect.orphans, v.ID)
		if err := env.catalog.Write(ctx, v); err != nil {
			return err
		}
	}
	return graph.Err()
}

// withSearchPath changes the search path until restore is called.
func (env *Env) withSearchPath(path []string) (restore func()) {
	before := env.catalog.Names()
	names := before
	names.SearchPath = path
	env.catalog.SetNames(names)
	return func() { env.catalog.SetNames(before) }
}

// orphaned returns the Orphaned form of a view.
func (env *Env) orphaned(ctx context.Context, v *catalog.View) (*catalog.View, error) {
	n := catalog.Clone(v)
	if v.Source != nil && env.owns(v) {
		// The source means something else if a * has gained columns, or if PostgreSQL's dialect has renamed an object.
		now, err := env.bindSource(ctx, v.Source)
		if err != nil {
			return nil, err
		}
		if now == nil || now.Query != v.Query {
			n.Source = nil
		}
	}
	// The query is printed with qualified names, because any session may be the one that binds it again.
	defer env.withSearchPath(nil)()
	text, err := bind.DeparseQuery(env.binder.exactContext(ctx), v.Query, false)
	n.Query, n.Orphaned = "", text
	return n, err
}

// bindSource is like bindIfPossible for the source of a view, which must still give the same columns.
func (env *Env) bindSource(ctx context.Context, source *catalog.ViewSource) (*catalog.View, error) {
	statements, err := mysql.Grammar(source.Mode).ParseWithin(ctx, env.binder.types.Budget, source.Text)
	if err != nil {
		return nil, err
	}
	defer env.withSearchPath(append(slices.Clip(source.SearchPath), "pg_temp"))()
	v, err := env.bindIfPossible(ctx, statements[0].AST.(*parser.DDLBatch).List[0].(*parser.CreateView))
	if v == nil || !slices.Equal(v.Source.Columns, source.Columns) {
		return nil, err
	}
	return v, nil
}

// bindIfPossible is like bindView, but returns nil if the query does not fit the present schema.
func (env *Env) bindIfPossible(ctx context.Context, s *parser.CreateView) (*catalog.View, error) {
	v, err := env.withoutPositions().bindView(ctx, s)
	if err != nil && slices.Contains([]string{"0A", "22", "3F", "42", "54"}, pgerror.Code(err)[:2]) {
		return nil, nil
	}
	return v, err
}

// rebindOrphanedViews makes those views usable again whose queries can be bound. They may read each other.
func (env *Env) rebindOrphanedViews(ctx context.Context, views []*catalog.View) error {
	for {
		var remaining []*catalog.View
		for _, v := range views {
			isBound, err := env.rebindOrphanedView(ctx, v.ID, views)
			if err != nil {
				return err
			}
			if !isBound {
				remaining = append(remaining, v)
			}
		}
		if len(remaining) == len(views) {
			break
		}
		views = remaining
	}
	for _, v := range views {
		if slices.Contains(env.dialect.orphans, v.ID) {
			env.report.notice(pgerror.SuccessfulCompletion,
				"view %q cannot be used until the tables and columns that it reads exist again, or it is replaced",
				v.Name)
		}
	}
	return nil
}

// rebindOrphanedView reports whether it could bind a view's query without reading one of the orphans.
func (env *Env) rebindOrphanedView(ctx context.Context, id catalog.ID, orphans []*catalog.View) (bool, error) {
	r, err := env.catalog.RelationByID(ctx, id)
	if err != nil {
		return false, err
	}
	n := catalog.Clone(r.(*catalog.View))
	query, err := parseQuery(n.Orphaned)
	if err != nil {
		return false, err
	}
	var bound *catalog.View
	if n.Source != nil {
		bound, err = env.bindSource(ctx, n.Source)
	}
	if bound == nil && err == nil {
		statement := &parser.CreateView{Query: query}
		for _, c := range n.Columns {
			statement.Columns = append(statement.Columns, c.Name)
		}
		bound, err = env.bindIfPossible(ctx, statement)
	}
	if bound == nil || err != nil || len(bound.Columns) != len(n.Columns) {
		return false, err
	}
	for _, read := range bound.Query.References() {
		if slices.ContainsFunc(orphans, func(v *catalog.View) bool { return v.ID == read.ID }) {
			return false, nil
		}
	}
	for i, now := range bound.Columns {
		c := &n.Columns[i]
		d := catalog.ColumnDialect{Spelling: c.Spelling()}
		if now.Dialect != nil {
			d.Type = now.Dialect.Type
		}
		c.Type, c.StoredType = now.Type, catalog.StoredTypeOf(now.Type)
		c.Declare(&d)
	}
	n.Query, n.Orphaned = bound.Query, ""
	return true, env.catalog.Write(ctx, n)
}
