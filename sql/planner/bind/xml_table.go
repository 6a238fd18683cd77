package bind

import (
	"cmp"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// xmlTableBinder binds XMLTABLE as a call of the function xmltable, which returns each row as an array of texts, and a
// projection that converts them. It keeps the first error.
type xmlTableBinder struct {
	*binder
	s   *scope
	err error
}

func (b *binder) xmlTable(s *scope, e *parser.XMLTable) (plan.Node, []*relation, error) {
	lateral, outerClause := s.lateralActive, s.clause
	s.lateralActive, s.clause = true, clause{name: clauseFrom.name}
	defer func() { s.lateralActive, s.clause = lateral, outerClause }()
	x, texts := &xmlTableBinder{binder: b, s: s}, types.ArrayTypeOf(types.Text)
	namespaces, paths := &plan.ArrayOf{T: texts}, &plan.ArrayOf{T: texts}
	arguments := []plan.Scalar{x.operand(e.Rows, types.Text), x.operand(e.Document, types.XML), namespaces, paths}
	for _, n := range e.Namespaces {
		namespaces.Elements = append(namespaces.Elements, textConstant(n.Alias), x.operand(n.Expression, types.Text))
	}
	row := b.NewColumn("row", texts)
	scan := &plan.FunctionScan{Ordinality: b.NewColumn("ordinality", types.Int8)}
	project := &plan.Project{Input: scan}
	q := &query{node: project}
	for _, c := range e.Columns {
		value := castThroughText(b.Variable(scan.Ordinality), types.Int4)
		if c.Type != nil {
			value = x.column(c, row, paths)
		}
		if x.err != nil {
			return nil, nil, x.err
		}
		item := plan.Item{ID: b.NewColumn(c.Name, value.Type()), Value: value}
		project.Items = append(project.Items, item)
		q.columns = append(q.columns, queryColumn{name: c.Name, id: item.ID})
	}
	call := builtInCall("xmltable", arguments...).(*plan.Call)
	scan.Sets = []plan.SetItem{{Function: call.Function, Arguments: arguments, Columns: []plan.ColumnID{row}}}
	r := b.queryRelation(s, cmp.Or(e.Alias, &parser.Alias{Name: "xmltable"}).Name, q)
	if b.trace != nil {
		b.label(row).scope, b.trace.relations[e] = s, tracedRelation{sets: scan.Sets}
	}
	return q.node, []*relation{r}, b.aliasColumns(r, e.Alias)
}

func textConstant(s string) plan.Scalar { return &plan.Constant{Value: types.String(s), T: types.Text} }

// operand binds an expression that must have a type. The result is meaningless once x.err is set.
func (x *xmlTableBinder) operand(e parser.Expression, t *types.T) plan.Scalar {
	v, err := x.scalar(x.s, e)
	if err != nil {
		x.err = cmp.Or(x.err, err)
		return nil
	}
	converted, ok, err := x.coerce(v, t, types.AssignmentCast, leftmost(e))
	if err == nil && !ok {
		err = x.fail(leftmost(e), pgerror.DatatypeMismatch, "argument of XMLTABLE must be type %s, not type %s",
			t, v.Type())
	}
	if x.trace != nil {
		x.trace.scalars[e] = converted
	}
	x.err = cmp.Or(x.err, err)
	return converted
}

// column appends the kind and the path of a column to paths, and returns its value in terms of the array row.
func (x *xmlTableBinder) column(c parser.XMLTableColumn, row plan.ColumnID, paths *plan.ArrayOf) plan.Scalar {
	t, err := x.typeName(c.Type)
	if err == nil && t.IsPseudo() {
		err = pgerror.Newf(pgerror.InvalidTableDefinition, "column %q has pseudo-type %s", c.Name, t)
	}
	if err != nil {
		x.err = cmp.Or(x.err, err)
		return nil
	}
	t = t.OrCollation(x.Collation)
	index, kind, path := len(paths.Elements)/2, "other", textConstant(c.Name)
	if t.OID == types.XMLOID {
		kind = "xml"
	} else if t.Category == 'N' {
		kind = "number"
	}
	if c.Path != nil {
		path = x.operand(c.Path, types.Text)
	}
	paths.Elements = append(paths.Elements, textConstant(kind), path)
	alternatives := []plan.Scalar{castThroughText(
		plan.InternalCall("xmltable_column", 'i', types.Text, []plan.Scalar{x.Variable(row), integer(int64(index))},
			func(_ *types.Context, a []types.Datum) (types.Datum, error) {
				if a[0].Null {
					return types.DNull, nil
				}
				return a[0].Array().Elems[a[1].I], nil
			}), t)}
	if c.Default != nil {
		alternatives = append(alternatives, x.operand(c.Default, t))
	}
	if c.NotNull {
		alternatives = append(alternatives, plan.InternalCall("xmltable_missing", 'i', t,
			[]plan.Scalar{x.Variable(row), textConstant(c.Name)},
			func(_ *types.Context, a []types.Datum) (types.Datum, error) {
				return types.DNull, pgerror.Newf(pgerror.NullValueNotAllowed, "null is not allowed in column %q",
					a[1].S)
			}))
	}
	if x.err != nil {
		return nil
	}
	value, err := x.checked(&plan.Coalesce{Arguments: alternatives, T: t}, t)
	x.err = err
	return value
}

func (p *queryPrinter) xmlTable(x *parser.XMLTable) {
	operand := func(before string, e parser.Expression, after string) {
		if e != nil {
			p.text(before)
			p.expression(p.trace.scalars[e], true)
			p.text(after)
		}
	}
	if x.Lateral || p.isLateral(p.trace.relations[x].sets[0]) {
		p.text("LATERAL ")
	}
	p.text("XMLTABLE(")
	separator := "XMLNAMESPACES ("
	for _, n := range x.Namespaces {
		operand(separator, n.Expression, " AS "+types.QuoteIdentifier(n.Alias))
		separator = ", "
	}
	if len(x.Namespaces) > 0 {
		p.text("), ")
	}
	operand("(", x.Rows, ")")
	operand(" PASSING (", x.Document, ")")
	separator = " COLUMNS "
	for _, c := range x.Columns {
		p.text(separator + types.QuoteIdentifier(c.Name))
		separator = ", "
		if c.Type == nil {
			p.text(" FOR ORDINALITY")
			continue
		}
		t, err := p.binder.typeName(c.Type)
		if err != nil {
			p.err = err
			return
		}
		p.text(" " + p.typeName(t))
		operand(" DEFAULT (", c.Default, ")")
		operand(" PATH (", c.Path, ")")
		if c.NotNull {
			p.text(" NOT NULL")
		}
	}
	p.text(")")
	if x.Alias != nil || p.aliasOf(p.trace.items[x]) != "xmltable" {
		p.alias(x, x.Alias)
	}
}
