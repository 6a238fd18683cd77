package schemachange

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// In MySQL, a view refers to tables and columns by name. A statement of that dialect that drops, renames or changes one
// therefore makes its views Orphaned first. At its end, and at the end of each later one, the user's orphaned views are
// bound again. Those of other roles wait for their owners, because the user could otherwise choose what they read. A
// superuser or a member of the owner also binds them, but only with a statement that changes what they read, so that a
// view cannot hold up unrelated DDL. A view that does not fit stays Orphaned, and never makes the statement fail.
//
// A view's stored query has the conversions that the old types required, so its Source is preferred. The names in that
// are not qualified, so the result counts only if it names the same objects as before. Another role may have created
// a function beside its tables.

func (env *Env) owns(v *catalog.View) bool { return env.auth.requireOwner(v) == nil }

// orphanViews makes the views Orphaned that read some relations or columns. A view that is among the objects is left as
// it is.
func (env *Env) orphanViews(ctx context.Context, objects ...catalog.Address) error {
	return env.orphanReaders(ctx, true, objects...)
}

// orphanReaders is like orphanViews, but leaves the views of other roles alone unless ofAllRoles is set.
func (env *Env) orphanReaders(ctx context.Context, ofAllRoles bool, objects ...catalog.Address) error {
	graph, views := env.catalog.Graph(ctx, nil), map[catalog.ID]*catalog.View{}
	for _, a := range objects {
		for _, e := range graph.On(a) {
			v, ok := graph.Holder(e.Object).(*catalog.View)
			isQuery := ok && e.Object == (catalog.Address{Catalog: catalog.PgRewrite, ID: v.ID}) && !v.Graph
			if isQuery && (ofAllRoles || env.owns(v)) && !slices.Contains(objects, catalog.AddressOf(v)) {
				views[v.ID] = v
			}
		}
	}
	// The query is printed with qualified names, because any session may be the one that binds it again.
	defer env.withSearchPath(nil)()
	for _, id := range slices.Sorted(maps.Keys(views)) {
		n := catalog.Clone(views[id])
		text, err := bind.DeparseQuery(env.binder.exactContext(ctx), n.Query, false)
		if err == nil {
			n.Source = new(*cmp.Or(n.Source, &declaration.View{}))
			n.Source.Reads, err = env.readsOf(ctx, n.Query)
		}
		if err != nil {
			return err
		}
		n.Query, n.Orphaned, env.dialect.orphans = "", text, append(env.dialect.orphans, id)
		if err := env.catalog.Write(ctx, n); err != nil {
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

// readsOf returns the relations and columns that a query names, and its other objects that are not built in, in the
// order of their first use.
func (env *Env) readsOf(ctx context.Context, query catalog.StoredSQL) (reads []declaration.Read, _ error) {
	seen := map[catalog.Address]bool{}
	for _, reference := range query.References() {
		if seen[reference.Address] {
			continue
		}
		seen[reference.Address] = true
		if reference.Catalog != catalog.PgClass {
			if !reference.IsBuiltIn() {
				reads = append(reads, declaration.Read{Object: uint32(reference.ID)})
			}
			continue
		}
		r, err := env.catalog.RelationByID(ctx, reference.ID)
		if err != nil {
			return nil, err
		}
		if r == nil {
			continue
		}
		read := declaration.Read{Schema: env.objects.schemaName(r.SchemaOf()), Relation: r.Head().Name}
		if reference.Column > 0 {
			if c := catalog.ColumnOf(r, reference.Column); c != nil {
				read.Column, read.Meaning = c.Name, dialect().Meaning(c.Type)
			}
		}
		reads = append(reads, read)
	}
	return reads, nil
}

// orphanedViews returns the Orphaned views that the statement tries to bind again. Those that release 0.1.0 has
// orphaned are never among them, because it has not recorded the types for which their conversions were chosen.
func (env *Env) orphanedViews(ctx context.Context) (views []*catalog.View, _ error) {
	relations, err := env.catalog.Newest().Find(ctx, catalog.Dangling())
	if err != nil {
		return nil, err
	}
	for _, v := range catalog.Only[*catalog.View](relations) {
		if v.Orphaned == "" || v.Source == nil || !env.owns(v) {
			continue
		}
		isDue := v.Owner == env.auth.user || slices.Contains(env.dialect.orphans, v.ID)
		for _, read := range v.Source.Reads {
			if !isDue && read.Object == 0 {
				if isDue, err = env.hasChanged(ctx, read.Schema, read.Relation); err != nil {
					return nil, err
				}
			}
		}
		if isDue {
			views = append(views, v)
		}
	}
	return views, nil
}

// rebindOrphanedViews makes those views usable again whose queries can be bound. They may read each other.
func (env *Env) rebindOrphanedViews(ctx context.Context) error {
	// Binding a view can orphan its readers again, and they can form a cycle. Without one, a few rounds suffice.
	const mostBindings = 16
	bindings := map[catalog.ID]int{}
	for {
		views, err := env.orphanedViews(ctx)
		if err != nil {
			return err
		}
		progress := false
		for _, v := range views {
			if bindings[v.ID] == mostBindings {
				continue
			}
			isBound, err := env.rebindOrphanedView(ctx, v)
			if err != nil {
				return err
			}
			if isBound {
				bindings[v.ID]++
				progress = true
			}
		}
		if progress {
			continue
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
}

// rebindOrphanedView reports whether it could make a view usable.
func (env *Env) rebindOrphanedView(ctx context.Context, old *catalog.View) (bool, error) {
	bound, err := env.bindOrphan(ctx, old)
	if bound == nil || err != nil || len(bound.Columns) != len(old.Columns) {
		return false, err
	}
	for _, read := range bound.Query.References() {
		r, err := env.catalog.RelationByID(ctx, read.ID)
		if v, ok := r.(*catalog.View); err != nil || (ok && v.Orphaned != "") {
			return false, err
		}
	}
	n := catalog.Clone(old)
	n.Query, n.Orphaned = bound.Query, ""
	for i, now := range bound.Columns {
		c := &n.Columns[i]
		d := declaration.Column{Spelling: c.Spelling()}
		if now.Dialect != nil {
			d.Type = now.Dialect.Type
		}
		c.Type, c.StoredType = now.Type, catalog.StoredTypeOf(now.Type)
		if d.Type.Name != "" || c.Dialect != nil {
			c.Declare(&d)
		}
	}
	if mayChange, err := env.prepareNewColumns(ctx, old, n); !mayChange || err != nil {
		return false, err
	}
	isWritten := false
	err = env.changeFields(ctx, fieldChange{old: old, changed: n}, func() error {
		isWritten = true
		return env.catalog.Write(ctx, n)
	})
	if !isWritten && isMisfit(err) { // For example, a table stores rows of the view's type.
		return false, nil
	}
	return true, err
}

// prepareNewColumns orphans the views that read old, as far as the columns of its next version require. It returns
// false if another kind of object depends on the old ones.
func (env *Env) prepareNewColumns(ctx context.Context, old, next *catalog.View) (bool, error) {
	sameMeaning := slices.EqualFunc(old.Columns, next.Columns, func(a, b catalog.Column) bool {
		return a.Name == b.Name && dialect().Meaning(a.Type) == dialect().Meaning(b.Type)
	})
	fits := replaceable(old, next) == nil
	if fits && sameMeaning {
		return true, nil
	}
	users, err := env.objects.usersOf(ctx, old)
	if err != nil || (!fits && len(catalog.Only[*catalog.View](users)) < len(users)) {
		return false, err
	}
	return true, env.orphanReaders(ctx, !sameMeaning, catalog.AddressOf(old))
}

// bindOrphan binds the source of an Orphaned view, or else its printed query. It returns nil if neither fits the
// present schema.
func (env *Env) bindOrphan(ctx context.Context, v *catalog.View) (*catalog.View, error) {
	query, err := parseQuery(v.Orphaned)
	if err != nil {
		return nil, err
	}
	printed := &parser.CreateView{Query: query}
	for _, c := range v.Columns {
		printed.Columns = append(printed.Columns, c.Name)
	}
	bound, err := env.bindSource(ctx, v.Source)
	if bound != nil || err != nil {
		return bound, err
	}
	defer env.withSearchPath(nil)() // That is the path for which it was printed.
	if bound, err = env.bindIfPossible(ctx, printed); bound == nil {
		return nil, err
	}
	reads, err := env.readsOf(ctx, bound.Query)
	if err != nil || !slices.Equal(reads, v.Source.Reads) { // Its conversions suit only the old types.
		return nil, err
	}
	return bound, nil
}

// bindSource is like bindIfPossible for the source of a view, which must read and return the same columns as before.
func (env *Env) bindSource(ctx context.Context, source *declaration.View) (*catalog.View, error) {
	if source.Text == "" {
		return nil, nil
	}
	statements, err := dialect().Grammar(source.Mode).ParseWithin(ctx, env.binder.types.Budget, source.Text)
	if err != nil {
		return nil, err
	}
	var statement *parser.CreateView
	for _, s := range statements {
		if batch, ok := s.AST.(*parser.DDLBatch); ok && len(batch.List) == 1 {
			statement, _ = batch.List[0].(*parser.CreateView)
		}
	}
	if statement == nil { // A dump can have any text.
		return nil, nil
	}
	expandStar(statement.Query, source.Columns)
	var path []string
	for _, read := range source.Reads {
		if read.Object == 0 && !slices.Contains(path, read.Schema) {
			path = append(path, read.Schema)
		}
	}
	defer env.withSearchPath(path)()
	defer env.withoutTemporary()()
	v, err := env.bindIfPossible(ctx, statement)
	if v == nil || !slices.Equal(v.Source.Columns, source.Columns) {
		return nil, err
	}
	reads, err := env.readsOf(ctx, v.Query)
	if err != nil || !slices.EqualFunc(reads, source.Reads, declaration.Read.HasSameNames) {
		return nil, err
	}
	return v, nil
}

// restoreDialect applies the value of catalog.DialectParameter to a new view. The source is kept only if it means the
// same as the query, so that a dump cannot hide another query in it.
func (env *Env) restoreDialect(ctx context.Context, v *catalog.View, text string) error {
	source, err := v.RestoreDialect(text, dialect().FitsViewColumn)
	if source == nil {
		return err
	}
	if source.Reads, err = env.readsOf(ctx, v.Query); err != nil {
		return err
	}
	bound, err := env.bindSource(ctx, source)
	if bound == nil || bound.Query != v.Query {
		return err
	}
	v.Source = source
	for i := range v.Columns { // Only the source tells the scale of a computed decimal.
		v.Columns[i].Type = bound.Columns[i].Type
	}
	return nil
}

func isStar(t parser.Target) bool {
	c, ok := t.Expression.(*parser.ColumnReference)
	return ok && c.Star
}

// expandStar replaces the only * in a query's select list by the columns for which it has stood. columns are the names
// of the whole list.
func expandStar(query parser.Query, columns []string) {
	s, ok := query.(*parser.Select)
	if !ok {
		return
	}
	at := slices.IndexFunc(s.Targets, isStar)
	if at < 0 || slices.ContainsFunc(s.Targets[at+1:], isStar) || len(columns) < len(s.Targets) {
		return
	}
	var expanded []parser.Target
	for _, name := range columns[at : at+1+len(columns)-len(s.Targets)] {
		names := append(slices.Clone(s.Targets[at].Expression.(*parser.ColumnReference).Names), name)
		column := &parser.ColumnReference{Position: parser.NoPosition, Names: names, ColumnOnly: true}
		expanded = append(expanded, parser.Target{Position: parser.NoPosition, Expression: column})
	}
	s.Targets = slices.Concat(s.Targets[:at], expanded, s.Targets[at+1:])
}

// bindIfPossible is like bindView, but returns nil if the query does not fit the present schema.
func (env *Env) bindIfPossible(ctx context.Context, s *parser.CreateView) (*catalog.View, error) {
	v, err := env.withoutPositions().bindView(ctx, s)
	if isMisfit(err) {
		return nil, nil
	}
	return v, err
}
