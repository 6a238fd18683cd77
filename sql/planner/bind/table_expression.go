package bind

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// TableExpression binds a default, check, index or generation expression of a table. It also returns the columns that
// the expression uses. In the result, the IDs of Variables are the table's catalog.ColumnIDs.
//
// want is the type that the expression is converted to by an assignment cast, or nil for any type. what is PostgreSQL's
// name for the context in errors: "DEFAULT expressions", "check constraints", "column generation expressions", "index
// expressions" or "index predicates". A default cannot refer to columns, and its table may be nil.
func TableExpression(
	c *Context, table *catalog.Table, expression parser.Expression, want *types.T, what string,
) (plan.Scalar, []catalog.ColumnID, error) {
	var used []catalog.ColumnID
	s, err := withBinder(c, func(b *binder) (s plan.Scalar, err error) {
		b.asWritten = true
		s, used, err = b.bindTableExpression(table, expression, want, what)
		return s, err
	})
	return s, used, err
}

// IndexExpressions binds a table's index expressions and partial-index predicates (catalog.Column.Computed) as
// TableExpression does. The executor evaluates them for each row that it writes.
func IndexExpressions(c *Context, t *catalog.Table) ([]plan.ColumnValue, error) {
	columns := t.ComputedColumns()
	if len(columns) == 0 {
		return nil, nil
	}
	stored := *c
	stored.Text, stored.ParameterTypes, stored.AutoParameters, stored.Rights = "", nil, nil, nil
	out := make([]plan.ColumnValue, len(columns))
	for i, column := range columns {
		v, _, err := TableExpression(&stored, t, StoredNode(column.Computed), nil, "index expressions")
		if err != nil {
			return nil, err
		}
		out[i] = plan.ColumnValue{Column: column.ID, Value: v}
	}
	plan.GuardByPredicates(t, out)
	return out, nil
}

// IndexExpressionName returns the name that an index key derives from its expression, or "" if there is none.
func IndexExpressionName(e parser.Expression) string {
	name, _ := nameStrength(e)
	return name
}

// bindCondition binds a condition over a table's columns with a separate binder, which counts toward the limits of b.
func (b *binder) bindCondition(
	c *Context, table *catalog.Table, e parser.Expression, what string,
) (plan.Scalar, error) {
	return withBinder(c, func(inner *binder) (plan.Scalar, error) {
		inner.author = b.author
		inner.Nest(&b.Limits)
		s, _, err := inner.bindTableExpression(table, e, types.Boolean, what)
		inner.Unnest(&b.Limits)
		if err == nil {
			b.routines.noteIn(s)
		}
		return s, err
	})
}

// ImmutableForm returns an expression of a table with its constants folded and its SQL functions replaced by their
// bodies, whatever volatility they declare. It returns nil unless the result is immutable.
func ImmutableForm(c *Context, table *catalog.Table, expression parser.Expression) plan.Scalar {
	s, _ := withBinder(c, func(b *binder) (plan.Scalar, error) {
		b.DisabledRewrites = 0
		s, _, err := b.bindTableExpression(table, expression, nil, "index expressions")
		if err != nil || plan.Volatility(s) != 'i' || len(b.settings) > 0 {
			return nil, err
		}
		return s, nil
	})
	return s
}

func (b *binder) bindTableExpression(
	table *catalog.Table, e parser.Expression, want *types.T, what string,
) (plan.Scalar, []catalog.ColumnID, error) {
	b.body = nil
	if sql, ok := e.(*parser.Stored); ok {
		stored := b.expand(catalog.StoredSQL(sql.SQL))
		owner := ""
		if table != nil {
			owner = b.ownerOfExpressions(table)
		}
		defer b.enterStored(stored, b.role, owner)()
		var err error
		if e, err = b.c.ParseExpression(stored.text); err != nil {
			return nil, nil, err
		}
	}
	s := &scope{clause: clause{name: what}}
	used := &plan.ColumnSet{}
	if table != nil && what != "DEFAULT expressions" {
		s.catalogTable = table
		r := &relation{name: table.Name, table: table, nameVisible: true, columnsVisible: true}
		for i := range table.Columns {
			column := &table.Columns[i]
			// The binder is new and allocates IDs from 1 in the order of table.Columns, so each plan.ColumnID equals
			// the column's catalog.ColumnID.
			id := b.newColumn(column.Name, column.Type, columnLabel{
				scope: s, relation: table.Name, column: column.Name,
			})
			// The hidden columns of an incremental view hold the keys of base rows, which its owner may not read.
			if !column.Dropped && column.Computed == "" && (!column.Hidden || table.Incremental == nil) {
				r.columns = append(r.columns, relationColumn{
					name: column.Name, value: b.Variable(id), hidden: column.Hidden,
				})
			}
		}
		s.relations = []*relation{r}
	} else if r := firstColumn(e); r != nil {
		return nil, nil, b.fail(r.Position, pgerror.FeatureNotSupported,
			"cannot use column reference in DEFAULT expression")
	}
	v, err := b.scalar(s, e)
	if err != nil {
		return nil, nil, err
	}
	if plan.HasSubquery(v) {
		word := what
		if what == "check constraints" {
			word = "check constraint"
		} else if n := len(what); n > 0 && what[n-1] == 's' {
			word = what[:n-1]
		}
		return nil, nil, b.fail(b.subqueryAt, pgerror.FeatureNotSupported, "cannot use subquery in %s", word)
	}
	if want != nil {
		if v, err = b.coerceTableExpression(v, want, leftmost(e), what); err != nil {
			return nil, nil, err
		}
	} else if v, err = b.textIfUnknown(v, leftmost(e)); err != nil {
		return nil, nil, err
	}
	if len(b.parameters) > len(b.c.ParameterTypes) {
		return nil, nil, pgerror.New(pgerror.UndefinedParameter, "there is no parameter $1")
	}
	plan.AddColumns(used, v)
	var columns []catalog.ColumnID
	for _, id := range used.IDs() {
		columns = append(columns, catalog.ColumnID(id))
	}
	return v, columns, nil
}

// expressionOver binds a stored expression of a table over the columns of row.
func (b *binder) expressionOver(
	t *catalog.Table, sql catalog.StoredSQL, row []plan.TableColumn, what string,
) (plan.Scalar, error) {
	return b.storedExpression(b.rowScope(t, row, what), sql, b.ownerOfExpressions(t), nil)
}

// generatedOver binds the value of a generated column over the columns of row.
func (b *binder) generatedOver(t *catalog.Table, c *catalog.Column, row []plan.TableColumn) (plan.Scalar, error) {
	s := b.rowScope(t, row, "column generation expressions")
	return b.storedExpression(s, c.Generated, b.ownerOfExpressions(t), c)
}

func (b *binder) rowScope(t *catalog.Table, row []plan.TableColumn, what string) *scope {
	s := &scope{clause: clause{name: what}, catalogTable: t}
	r := &relation{name: t.Name, table: t, nameVisible: true, columnsVisible: true}
	for _, c := range row {
		if column := t.Column(c.Column); column != nil && c.ID != 0 && !c.Column.IsSystem() {
			r.columns = append(r.columns, relationColumn{name: column.Name, value: b.Variable(c.ID)})
		}
	}
	s.relations = []*relation{r}
	return s
}

func (b *binder) coerceTableExpression(
	v plan.Scalar, want *types.T, at parser.Position, what string,
) (plan.Scalar, error) {
	switch what {
	case "check constraints":
		return b.asBoolean(v, "CHECK", at)
	case "index predicates", "COPY FROM WHERE conditions":
		return b.asBoolean(v, "WHERE", at)
	}
	r, ok, err := b.coerce(v, want, types.AssignmentCast, at)
	if err == nil && !ok {
		err = b.fail(at, pgerror.DatatypeMismatch, "default expression is of type %s but the column is of type %s",
			v.Type().String(), want.String()).
			WithHint("You will need to rewrite or cast the expression.")
	}
	return r, err
}

// firstColumn returns the first column reference in e, looking only through operators, casts and calls, or nil if it
// finds none.
func firstColumn(e parser.Expression) *parser.ColumnReference {
	switch x := e.(type) {
	case *parser.ColumnReference:
		return x
	case *parser.Binary:
		if r := firstColumn(x.Left); r != nil {
			return r
		}
		return firstColumn(x.Right)
	case *parser.Cast:
		return firstColumn(x.Argument)
	case *parser.Call:
		for _, a := range x.Arguments {
			if r := firstColumn(a); r != nil {
				return r
			}
		}
	}
	return nil
}
