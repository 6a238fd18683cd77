package bind

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

var clauseProperty = clause{"property expressions", false, false, false}

// elementScan is one scan of a vertex table or an edge table.
type elementScan struct {
	element *parser.GraphElement
	node    plan.Node
	// scope has only the table, for binding the expressions of the graph's definition.
	scope *scope
}

func (b *binder) scanElement(e *parser.GraphElement) (*elementScan, error) {
	s := &scope{clause: clauseProperty}
	e.Table.IsTarget = true
	node, err := b.from(s, []parser.TableExpression{e.Table})
	return &elementScan{element: e, node: node, scope: s}, err
}

// graphDefinition checks the types in a complete definition of a property graph. It returns a query without columns
// and rows, and the type of each property.
func (b *binder) graphDefinition(g *parser.PropertyGraph) (*query, map[string]*types.T, error) {
	scans, propertyTypes := map[string]*elementScan{}, map[string]*types.T{}
	for _, e := range g.Elements() {
		scan, err := b.scanElement(e)
		if err != nil {
			return nil, nil, err
		}
		scans[e.Alias] = scan
		if err := b.checkElementKeys(scan, scans); err != nil {
			return nil, nil, err
		}
		if err := b.checkProperties(scan, propertyTypes); err != nil {
			return nil, nil, err
		}
	}
	if b.trace != nil {
		clear(b.trace.owners) // Each expression sees a single table, so its columns are printed without a qualifier.
	}
	return &query{node: &plan.Values{}}, propertyTypes, nil
}

// PropertyTypes returns the type of each property of a stored graph definition.
func PropertyTypes(c *Context, definition catalog.StoredSQL) (map[string]*types.T, error) {
	return withBinder(c.within(definition), func(b *binder) (map[string]*types.T, error) {
		b.opaqueViews = true
		g, err := parseStored[*parser.PropertyGraph](b, b.own)
		if err != nil {
			return nil, err
		}
		_, propertyTypes, err := b.graphDefinition(g)
		return propertyTypes, err
	})
}

// keyColumn binds a column of a key.
func (b *binder) keyColumn(scan *elementScan, column *parser.ColumnReference) (plan.Scalar, error) {
	value, err := b.scalar(scan.scope, column)
	if err != nil {
		return nil, err
	}
	if _, isColumn := value.(*plan.Variable); !isColumn || catalog.IsSystemColumn(column.Names[0]) {
		return nil, b.fail(column.Position, pgerror.UndefinedColumn, "column %q of relation %q does not exist",
			column.Names[0], scan.element.Table.Name)
	}
	return value, b.comparable(value.Type(), column.Position)
}

// checkElementKeys checks the key of an element and, for an edge, that its ends can be compared with the vertices.
func (b *binder) checkElementKeys(scan *elementScan, scans map[string]*elementScan) error {
	e := scan.element
	for _, column := range e.Key {
		if _, err := b.keyColumn(scan, column); err != nil {
			return err
		}
	}
	if e.Source == nil {
		return nil
	}
	for _, end := range []*parser.EdgeEnd{e.Source, e.Destination} {
		for i, column := range end.Key {
			own, err := b.keyColumn(scan, column)
			if err != nil {
				return err
			}
			referenced, err := b.keyColumn(scans[end.Vertex], end.References[i])
			if err != nil {
				return err
			}
			if _, err := b.operator("=", own, referenced, column.Position); err != nil {
				return b.fail(column.Position, pgerror.InvalidObjectDefinition,
					"column %q of edge table %q cannot be compared with column %q of vertex table %q",
					column.Names[0], e.Alias, end.References[i].Names[0], end.Vertex).
					WithDetail("Their types are %s and %s.", own.Type(), referenced.Type())
			}
		}
	}
	return nil
}

// checkProperties binds the properties of an element and adds their types to propertyTypes. A property must have the
// same expression in all labels of an element, and the same type in the whole graph.
func (b *binder) checkProperties(scan *elementScan, propertyTypes map[string]*types.T) error {
	values := map[string]plan.Scalar{}
	for _, l := range scan.element.Labels {
		for _, p := range l.Properties {
			value, err := b.scalar(scan.scope, p.Expression)
			if err == nil {
				value, err = b.textIfUnknown(value, p.Position)
			}
			switch {
			case err != nil:
				return err
			case plan.HasSubquery(value):
				return b.unsupported(p.Position, "a subquery in a property expression")
			case plan.UsesWholeRow(value):
				return b.unsupported(p.Position, "a reference to the whole row in a property expression")
			case value.Type().IsPseudo():
				return b.fail(p.Position, pgerror.InvalidObjectDefinition, "property %q has pseudo-type %s",
					p.Alias, value.Type())
			case values[p.Alias] != nil && !plan.EqualScalars(values[p.Alias], value):
				return pgerror.Newf(pgerror.InvalidObjectDefinition,
					"property %q of element table %q has different expressions in different labels",
					p.Alias, scan.element.Alias)
			}
			if b.trace != nil {
				b.trace.scalars[p.Expression] = value
			}
			t, other := value.Type(), propertyTypes[p.Alias]
			if other != nil && !SamePropertyType(t, other) {
				return pgerror.Newf(pgerror.DatatypeMismatch, "property %q has more than one data type", p.Alias).
					WithDetail("It has type %s in element table %q, and type %s elsewhere.",
						describeWithCollation(t), scan.element.Alias, describeWithCollation(other)).
					WithHint("Cast or rename the property in a PROPERTIES clause.")
			}
			values[p.Alias], propertyTypes[p.Alias] = value, t
		}
	}
	return nil
}

// SamePropertyType reports whether two types are the same, including their modifiers and collations.
func SamePropertyType(a, b *types.T) bool {
	return a.OID == b.OID && a.Domain == b.Domain && a.Typmod == b.Typmod && a.CollationOID() == b.CollationOID()
}

func describeWithCollation(t *types.T) string {
	if t.Collation.IsDefault() {
		return t.String()
	}
	return t.String() + " COLLATE " + types.QuoteIdentifier(t.Collation.Name)
}
