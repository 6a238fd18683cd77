package schemachange

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// A property graph is stored as a view without columns, whose query is the graph's definition. It therefore has a
// view's dependencies, and is backed up and dumped like a view: pg_dump, which does not know graphs,
// writes CREATE VIEW name AS PROPERTY GRAPH ….

func (env *Env) createGraph(ctx context.Context, s *parser.CreateGraph) error {
	if s.IfNotExists {
		schema, err := env.relationSchema(ctx, s.Name, s.Temporary)
		if err != nil {
			return err
		}
		if exists, err := env.objects.relationExists(ctx, schema, s.Name.Name); err != nil {
			return err
		} else if exists {
			return env.skipRelation(ctx, schema, s.Name.Name)
		}
	}
	if s.Replace {
		// CREATE OR REPLACE VIEW can replace a view without columns by a graph, but only because pg_dump needs that.
		schema, err := env.relationSchema(ctx, s.Name, s.Temporary)
		if err != nil {
			return err
		}
		old, err := env.catalog.Relation(ctx, catalog.Name{Schema: schema.Name, Object: s.Name.Name})
		if err != nil {
			return err
		}
		if old != nil && !catalog.IsGraph(old) {
			return notGraph(old)
		}
	}
	return env.createView(ctx,
		&parser.CreateView{Name: s.Name, Query: s.Graph, Replace: s.Replace, Temporary: s.Temporary})
}

func notGraph(r catalog.Relation) error {
	return pgerror.Newf(pgerror.WrongObjectType, "%q is not a property graph", r.Head().Name)
}

func (env *Env) findGraph(ctx context.Context, n parser.ObjectName) (object, error) {
	r, err := env.catalog.Relation(ctx, nameOf(n.Name))
	switch {
	case err != nil:
		return object{}, err
	case r == nil:
		return object{}, pgerror.Newf(pgerror.UndefinedTable, "property graph %q does not exist", display(n.Name))
	case !catalog.IsGraph(r):
		return object{}, notGraph(r)
	}
	return objectOf(r), nil
}

func (env *Env) alterGraph(ctx context.Context, s *parser.AlterGraph) error {
	o, err := env.findAltered(ctx, parser.ObjectName{Kind: parser.ObjectGraph, Name: s.Name}, s.IfExists)
	if o.holder == nil {
		return err
	}
	old := o.holder.(*catalog.View)
	definition, err := env.binder.queryAsWritten(ctx, old.Query)
	if err != nil {
		return err
	}
	g := definition.(*parser.PropertyGraph)
	err = changeDefinition(g, old.Name, s)
	if err != nil {
		return err
	}
	v, err := env.bindView(ctx, &parser.CreateView{Query: g})
	if err != nil {
		return err
	}
	if temporary, err := env.objects.isTemporary(ctx, old); err != nil {
		return err
	} else if reads, err := env.objects.readsTemporary(ctx, v.Query); err != nil || (reads && !temporary) {
		return cmp.Or[error](err, pgerror.New(pgerror.InvalidObjectDefinition,
			"cannot add a temporary table to a property graph that is not temporary"))
	}
	return env.replaceGraph(ctx, old, v, s.Cascade)
}

// changeDefinition applies ALTER PROPERTY GRAPH to the definition of the graph with the given name.
func changeDefinition(g *parser.PropertyGraph, name string, s *parser.AlterGraph) error {
	elements, kind := &g.Vertices, "vertex"
	if s.Edges {
		elements, kind = &g.Edges, "edge"
	}
	if s.Action == parser.AddElements {
		g.Vertices, g.Edges = append(g.Vertices, s.Added.Vertices...), append(g.Edges, s.Added.Edges...)
	}
	for _, alias := range s.Elements {
		i := slices.IndexFunc(*elements, func(e *parser.GraphElement) bool { return e.Alias == alias })
		if i < 0 {
			return pgerror.Newf(pgerror.UndefinedObject, "property graph %q has no %s table %q", name, kind, alias)
		}
		if s.Action != parser.DropElements {
			return changeLabels((*elements)[i], s)
		}
		*elements = slices.Delete(*elements, i, i+1)
		references := func(e *parser.GraphElement) bool {
			return e.Source.Vertex == alias ||
				e.Destination.Vertex == alias
		}
		if i := slices.IndexFunc(g.Edges, references); i >= 0 && !s.Cascade {
			return pgerror.Newf(pgerror.DependentObjectsStillExist,
				"cannot drop vertex table %q of property graph %q because edge table %q depends on it",
				alias, name, g.Edges[i].Alias).WithHint("Use CASCADE to drop its edge tables too.")
		}
		g.Edges = slices.DeleteFunc(g.Edges, references)
	}
	return nil
}

// changeLabels applies an ALTER PROPERTY GRAPH that changes the labels or properties of one element table.
func changeLabels(e *parser.GraphElement, s *parser.AlterGraph) error {
	if s.Action == parser.AddLabels {
		e.Labels = append(e.Labels, s.Labels...)
		return nil
	}
	label := e.Label(s.Labels[0].Name)
	switch {
	case label == nil:
		return pgerror.Newf(pgerror.UndefinedObject, "element table %q has no label %q", e.Alias, s.Labels[0].Name)
	case s.Action == parser.DropLabel && len(e.Labels) == 1:
		return pgerror.Newf(pgerror.InvalidObjectDefinition, "cannot drop the last label of element table %q", e.Alias)
	case s.Action == parser.DropLabel:
		e.Labels = slices.DeleteFunc(e.Labels, func(l *parser.GraphLabel) bool { return l == label })
	}
	label.Properties = append(label.Properties, s.Labels[0].Properties...)
	for _, name := range s.Properties {
		i := slices.IndexFunc(label.Properties, func(p *parser.Target) bool { return p.Alias == name })
		if i < 0 {
			return pgerror.Newf(pgerror.UndefinedObject, "label %q of element table %q has no property %q",
				label.Name, e.Alias, name)
		}
		label.Properties = slices.Delete(label.Properties, i, i+1)
	}
	return nil
}

// replaceGraph gives the graph old the definition of v. The views and routines that use a label or a property that no
// longer exists are dropped if cascade is set, and cause error 2BP01 otherwise.
func (env *Env) replaceGraph(ctx context.Context, old, v *catalog.View, cascade bool) error {
	users, err := env.objects.usersOf(ctx, old)
	if err == nil && old.Graph && len(users) > 0 {
		err = env.binder.requireSameTypes(ctx, old, v)
	}
	if err == nil {
		err = env.replaceView(ctx, old, v)
	}
	if err != nil {
		return err
	}
	graph := env.catalog.Graph(ctx, nil)
	var broken []catalog.Address
	var names []string
	for _, e := range graph.On(catalog.AddressOf(old)) {
		user, object := graph.Holder(e.Object), e.Object
		if user.Head().ID == old.ID {
			continue
		}
		err := bind.CheckStored(env.binder.storedContext(ctx), user, object)
		if err == nil {
			continue
		} else if !strings.HasPrefix(pgerror.Code(err), "42") {
			return err
		}
		if object.ID == user.Head().ID {
			object = catalog.AddressOf(user)
		}
		name := env.objects.describeAddress(ctx, user, object)
		if !cascade {
			return pgerror.Newf(pgerror.DependentObjectsStillExist,
				"cannot change property graph %q because %s depends on it", old.Name, name).
				WithDetail("Its definition would fail: %v.", err).
				WithHint("Drop it first, or use ALTER PROPERTY GRAPH … CASCADE.")
		}
		broken, names = append(broken, object), append(names, name)
	}
	env.report.cascadeNotice(names)
	if err := graph.Err(); err != nil {
		return err
	}
	return env.dropObjects(ctx, true, broken...)
}

// requireSameTypes returns error 2BP01 if a property has different types in two versions of a graph.
func (bn *binder) requireSameTypes(ctx context.Context, old, v *catalog.View) error {
	var versions [2]map[string]*types.T
	for i, graph := range []*catalog.View{old, v} {
		var err error
		versions[i], err = bind.PropertyTypes(bn.storedContext(ctx), graph.Query)
		if err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(versions[0])) {
		if t := versions[1][name]; t != nil && !bind.SamePropertyType(t, versions[0][name]) {
			return pgerror.Newf(pgerror.DependentObjectsStillExist,
				"cannot change the type of property %q because other objects depend on property graph %q", name,
				old.Name)
		}
	}
	return nil
}

// refuseGraphCycle returns error 42P17 if a view or routine that has just been replaced now depends on itself through a
// property graph. pg_dump would break such a cycle with a placeholder for the graph, which no GRAPH_TABLE can use.
func (env *Env) refuseGraphCycle(ctx context.Context, replaced catalog.Relation) error {
	type step struct {
		id    catalog.ID
		graph string // the name of a graph on the way, or ""
	}
	start := step{id: replaced.Head().ID}
	seen, graph := map[step]bool{}, env.catalog.Graph(ctx, nil)
	for queue := []step{start}; len(queue) > 0; queue = queue[1:] {
		at := queue[0]
		if at.id == start.id && at.graph != "" {
			return pgerror.Newf(pgerror.InvalidObjectDefinition, "property graph %q would depend on itself", at.graph).
				WithHint("Define a second graph for the view or function to query.")
		}
		d := graph.Get(at.id)
		if catalog.IsGraph(d) {
			at.graph = d.Head().Name
		}
		for _, object := range []catalog.Catalog{catalog.PgProc, catalog.PgRewrite} {
			for _, e := range graph.Of(catalog.Address{Catalog: object, ID: at.id}) {
				if next := (step{e.On.ID, at.graph}); !seen[next] && e.On.ID != at.id {
					seen[next], queue = true, append(queue, next)
				}
			}
		}
	}
	return graph.Err()
}
