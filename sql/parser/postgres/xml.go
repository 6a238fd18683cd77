package postgres

import (
	"slices"
	"strconv"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/xml"
)

// xmlCall returns the function call that represents XMLELEMENT or a similar construct. sql/types/functions/xml.go
// describes the arguments.

func xmlCall(name string, at int32, arguments ...parser.Expression) *parser.Call {
	return &parser.Call{Position: position(at), Names: []string{name}, Arguments: arguments}
}

func xmlName(identifier string, fully bool) *parser.Constant {
	return impliedConstant(parser.StringConstant, xml.Name(identifier, fully))
}

func isDocument(o pg.XmlOptionType) parser.Expression {
	return &parser.Constant{
		Position: parser.NoPosition, Kind: parser.BoolConstant,
		Text: strconv.FormatBool(o == pg.XmlOptionType_XMLOPTION_DOCUMENT),
	}
}

func (c *converter) xmlExpression(e *pg.XmlExpr) parser.Expression {
	arguments := c.expressions(e.Args)
	switch e.Op {
	case pg.XmlExprOp_IS_XMLCONCAT:
		return xmlCall("xmlconcat", e.Location, arguments...)
	case pg.XmlExprOp_IS_XMLELEMENT:
		count := &parser.Constant{
			Position: parser.NoPosition, Kind: parser.IntegerConstant, Int: int32(len(e.NamedArgs)),
		}
		return xmlCall("xmlelement", e.Location,
			slices.Concat([]parser.Expression{count, xmlName(e.Name, false)}, c.xmlNamed(e.NamedArgs, "attribute"),
				arguments)...)
	case pg.XmlExprOp_IS_XMLFOREST:
		return xmlCall("xmlforest", e.Location, c.xmlNamed(e.NamedArgs, "element")...)
	case pg.XmlExprOp_IS_XMLPARSE:
		return xmlCall("xmlparse", e.Location, arguments[0], isDocument(e.Xmloption))
	case pg.XmlExprOp_IS_XMLPI:
		return xmlCall("xmlpi", e.Location, append([]parser.Expression{xmlName(e.Name, false)}, arguments...)...)
	case pg.XmlExprOp_IS_XMLROOT:
		return xmlCall("xmlroot", e.Location, arguments...)
	}
	// The remaining case is IS DOCUMENT. Wrap the call in a one-argument AND, so that the result column is not named
	// after the internal function.
	return &parser.Logical{
		Position: position(e.Location), Operator: parser.And,
		Arguments: []parser.Expression{xmlCall("xml_is_document", e.Location, arguments...)},
	}
}

// xmlNamed returns the names and values of attributes or elements, alternating.
func (c *converter) xmlNamed(list []*pg.Node, what string) (out []parser.Expression) {
	seen := map[string]bool{}
	for _, n := range list {
		target := n.GetResTarget()
		name, value := xmlName(target.GetName(), false), c.expression(target.GetVal())
		if column, ok := value.(*parser.ColumnReference); ok && name.Text == "" && len(column.Names) > 0 {
			name = xmlName(column.Names[len(column.Names)-1], true)
		}
		switch {
		case name.Text == "":
			c.syntaxError(target.GetLocation(), "unnamed XML %s value must be a column reference", what)
		case seen[name.Text] && what == "attribute":
			c.syntaxError(target.GetLocation(), "XML attribute name \"%s\" appears more than once", name.Text)
		}
		seen[name.Text], out = true, append(out, name, value)
	}
	return out
}

func (c *converter) xmlSerialize(e *pg.XmlSerialize) parser.Expression {
	call := xmlCall("xmlserialize", e.Location, c.expression(e.Expr), isDocument(e.Xmloption))
	if e.Indent {
		call.Arguments = append(call.Arguments, impliedConstant(parser.BoolConstant, "true"))
	}
	return &parser.Cast{
		Position: position(e.Location),
		Argument: call,
		Type:     c.typeName(e.TypeName),
	}
}

func (c *converter) xmlTable(e *pg.RangeTableFunc) parser.TableExpression {
	out := &parser.XMLTable{
		Rows: c.expression(e.Rowexpr), Document: c.expression(e.Docexpr), Alias: c.alias(e.Alias), Lateral: e.Lateral,
	}
	for _, n := range e.Namespaces {
		t := n.GetResTarget()
		if t.Name == "" {
			c.fail(pgerror.New(pgerror.FeatureNotSupported, "DEFAULT namespace is not supported"))
		}
		if slices.ContainsFunc(out.Namespaces, func(o parser.Target) bool { return o.Alias == t.Name }) {
			c.syntaxError(t.Location, "namespace name %q is not unique", t.Name)
		}
		out.Namespaces = append(out.Namespaces, targetNamed(t.Name, c.expression(t.Val)))
	}
	names, numbered := map[string]bool{}, false
	for _, n := range e.Columns {
		k := n.GetRangeTableFuncCol()
		column := parser.XMLTableColumn{
			Name: k.Colname, Path: c.expression(k.Colexpr), Default: c.expression(k.Coldefexpr), NotNull: k.IsNotNull,
		}
		switch {
		case names[k.Colname]:
			c.syntaxError(k.Location, "column name %q is not unique", k.Colname)
		case !k.ForOrdinality:
			column.Type = c.typeName(k.TypeName)
		case numbered:
			c.syntaxError(k.Location, "only one FOR ORDINALITY column is allowed")
		}
		names[k.Colname], numbered, out.Columns = true, numbered || k.ForOrdinality, append(out.Columns, column)
	}
	return out
}
