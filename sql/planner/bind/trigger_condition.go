package bind

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// TriggerCondition binds the WHEN condition of a trigger of t. In the result, a column of OLD has its catalog.ColumnID
// as its ID, and a column of NEW has that ID plus len(t.Columns). Besides the errors of binding, it returns 0A000 for a
// subquery and 42P02 for a parameter.
func TriggerCondition(c *Context, t *catalog.Table, condition parser.Expression) (plan.Scalar, error) {
	return withBinder(c, func(b *binder) (plan.Scalar, error) {
		b.asWritten = true
		s := &scope{clause: clause{name: "trigger WHEN conditions"}}
		for _, name := range []string{"old", "new"} {
			r := &relation{name: name, table: t, nameVisible: true, columnsVisible: true}
			for i := range t.Columns {
				column := &t.Columns[i]
				id := b.newColumn(column.Name, column.Type, columnLabel{scope: s, relation: name, column: column.Name})
				if !column.Dropped && !column.Hidden && column.State == catalog.Public {
					r.columns = append(r.columns, relationColumn{name: column.Name, value: b.Variable(id)})
				}
			}
			r.sortColumns()
			s.relations = append(s.relations, r)
		}
		v, err := b.boolean(s, condition, "WHEN")
		switch {
		case err != nil:
			return nil, err
		case plan.HasSubquery(v):
			return nil, b.fail(b.subqueryAt, pgerror.FeatureNotSupported,
				"cannot use subquery in trigger WHEN condition")
		case len(b.parameters) > 0:
			return nil, pgerror.New(pgerror.UndefinedParameter, "there is no parameter $1")
		}
		return v, nil
	})
}

// StoredTriggerCondition is TriggerCondition for a catalog.Trigger.When.
func StoredTriggerCondition(c *Context, t *catalog.Table, sql catalog.StoredSQL) (plan.Scalar, error) {
	query, err := parseOne[*parser.Select](c.parse(sql))
	if err != nil {
		return nil, err
	}
	return TriggerCondition(c.within(sql), t, query.Where)
}
