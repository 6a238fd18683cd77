package schemachange

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// completeGraph returns a complete copy of a graph's definition (see parser.PropertyGraph), and checks the names in it.
// The binder checks the types. Defaults are taken from the tables as they are now, so a column or a foreign key that is
// added later does not change the graph.
func (env *Env) completeGraph(ctx context.Context, written *parser.PropertyGraph) (*parser.PropertyGraph, error) {
	g, tables, labels := &parser.PropertyGraph{}, map[string]*catalog.Table{}, map[string]*parser.GraphLabel{}
	for _, element := range written.Elements() {
		t, err := env.elementTable(ctx, element.Table.TableName)
		if err != nil {
			return nil, err
		}
		e, table := *element, *element.Table
		e.Table, e.Alias = &table, cmp.Or(e.Alias, t.Name)
		if tables[e.Alias] != nil {
			return nil, env.report.at(pgerror.Newf(pgerror.DuplicateAlias,
				"alias %q is used more than once as an element table", e.Alias).
				WithHint("Give one of the tables another alias with AS."), table.Position)
		}
		tables[e.Alias] = t
		if e.Key == nil && t.HasPrimaryKey() {
			e.Key = columnReferences(t, t.Primary.KeyColumnIDs())
		}
		if len(e.Key) == 0 {
			return nil, env.report.at(pgerror.Newf(pgerror.InvalidObjectDefinition,
				"element table %q has no primary key", e.Alias).
				WithHint("Name the columns that identify a row with KEY (…)."), table.Position)
		}
		if e.Labels, err = env.completeLabels(&e, t, labels); err != nil {
			return nil, err
		}
		if e.Source == nil {
			g.Vertices = append(g.Vertices, &e)
			continue
		}
		for _, end := range []**parser.EdgeEnd{&e.Source, &e.Destination} {
			if *end, err = completeEnd(**end, e.Alias, g, tables); err != nil {
				return nil, env.report.at(err, (*end).Position)
			}
		}
		g.Edges = append(g.Edges, &e)
	}
	return g, nil
}

// elementTable returns the table or view that holds the vertices or edges of an element.
func (env *Env) elementTable(ctx context.Context, name parser.TableName) (*catalog.Table, error) {
	r, err := env.catalog.Relation(ctx, nameOf(name))
	switch {
	case err == nil && r == nil:
		err = catalog.UndefinedTable(nameOf(name))
	case err == nil && (catalog.TriggerTable(r) == nil || catalog.IsGraph(r)):
		err = pgerror.Newf(pgerror.WrongObjectType, "%s %q cannot be an element table", catalog.KindName(r), name.Name)
	}
	if err != nil {
		return nil, env.report.at(err, name.Position)
	}
	return catalog.TriggerTable(r), nil
}

// columnReferences returns references to the columns of t, without hidden ones such as the shard of a key.
func columnReferences(t *catalog.Table, ids []catalog.ColumnID) (list []*parser.ColumnReference) {
	for _, id := range ids {
		if c := t.Column(id); !c.Hidden && c.Computed == "" {
			list = append(list, &parser.ColumnReference{Position: parser.NoPosition, Names: []string{c.Name}})
		}
	}
	return list
}

// completeEnd completes an end of the edge table with the given alias. tables has the table of each alias. The result
// is not nil even if there is an error.
func completeEnd(
	end parser.EdgeEnd, alias string, g *parser.PropertyGraph, tables map[string]*catalog.Table,
) (*parser.EdgeEnd, error) {
	vertex := g.Vertex(end.Vertex)
	switch {
	case vertex == nil:
		return &end,
			pgerror.Newf(pgerror.UndefinedObject, "edge table %q references vertex table %q, which does not exist",
				alias, end.Vertex)
	case end.Key == nil:
		edges, vertices := tables[alias], tables[end.Vertex]
		keys := slices.DeleteFunc(slices.Clone(edges.ForeignKeys), func(f catalog.ForeignKey) bool {
			return f.ReferencedTable != vertices.ID
		})
		if len(keys) != 1 {
			return &end, pgerror.Newf(pgerror.InvalidObjectDefinition,
				"edge table %q has %d foreign keys to vertex table %q instead of one", alias, len(keys), end.Vertex).
				WithHint("Name the columns, as in SOURCE KEY (from_id) REFERENCES %s (id).", quote(end.Vertex))
		}
		end.Key = columnReferences(edges, keys[0].Columns)
		end.References = columnReferences(vertices, keys[0].ReferencedColumns)
	case end.References == nil:
		for _, column := range vertex.Key {
			end.References = append(end.References,
				&parser.ColumnReference{Position: end.Position, Names: column.Names})
		}
	}
	if len(end.Key) != len(end.References) {
		return &end, pgerror.Newf(pgerror.InvalidObjectDefinition,
			"the key of edge table %q has %d columns, but references %d columns of vertex table %q",
			alias, len(end.Key), len(end.References), end.Vertex)
	}
	return &end, nil
}

// completeLabels returns the complete labels of an element. known has a definition of each label in the graph so far,
// because a label must have the same properties in all of its tables.
func (env *Env) completeLabels(
	e *parser.GraphElement, t *catalog.Table, known map[string]*parser.GraphLabel,
) (labels []*parser.GraphLabel, err error) {
	written := e.Labels
	if len(written) == 0 {
		written = []*parser.GraphLabel{{AllColumns: true}}
	}
	for _, w := range written {
		l := &parser.GraphLabel{Name: cmp.Or(w.Name, e.Alias)}
		if slices.ContainsFunc(labels, func(other *parser.GraphLabel) bool { return other.Name == l.Name }) {
			return nil, pgerror.Newf(pgerror.DuplicateObject, "element table %q already has label %q", e.Alias, l.Name)
		}
		if l.Properties, err = env.completeProperties(w, t); err != nil {
			return nil, err
		}
		names := propertyNames(l)
		for i := 1; i < len(names); i++ {
			if names[i] == names[i-1] {
				return nil, pgerror.Newf(pgerror.DuplicateColumn,
					"label %q of element table %q already has property %q",
					l.Name, e.Alias, names[i])
			}
		}
		if other := known[l.Name]; other != nil && !slices.Equal(names, propertyNames(other)) {
			return nil, pgerror.Newf(pgerror.InvalidObjectDefinition,
				"label %q must have the same properties in all element tables", l.Name).
				WithDetail("It has (%s) in element table %q, and (%s) elsewhere.",
					strings.Join(names, ", "), e.Alias, strings.Join(propertyNames(other), ", "))
		}
		known[l.Name], labels = l, append(labels, l)
	}
	return labels, nil
}

// propertyNames returns the sorted names of a label's properties.
func propertyNames(l *parser.GraphLabel) (names []string) {
	for _, p := range l.Properties {
		names = append(names, p.Alias)
	}
	slices.Sort(names)
	return names
}

// completeProperties returns the properties of a label of the table t, each with its name.
func (env *Env) completeProperties(l *parser.GraphLabel, t *catalog.Table) (properties []*parser.Target, _ error) {
	excepted := map[string]bool{}
	for _, column := range l.Except {
		excepted[column.Names[0]] = true
		if t.ColumnNamed(column.Names[0]) == nil {
			return nil, env.report.at(missingColumn(column.Names[0]), column.Position)
		}
	}
	for _, c := range t.VisibleColumns() {
		if l.AllColumns && !excepted[c.Name] {
			column := &parser.ColumnReference{Position: parser.NoPosition, Names: []string{c.Name}}
			properties = append(properties,
				&parser.Target{Position: parser.NoPosition, Expression: column, Alias: c.Name})
		}
	}
	for _, p := range l.Properties {
		if p.Alias == "" {
			return nil, env.report.at(pgerror.New(pgerror.Syntax, "a property that is not a column needs a name").
				WithHint("Write expression AS name."), p.Position)
		}
		properties = append(properties, p)
	}
	return properties, nil
}
