package explain

import (
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// collect records the name or the defining expression of each column in the tree.
func (e *explainer) collect(n plan.Node) {
	relations := 0
	var walk func(plan.Node)
	scan := func(t *catalog.Table, columns []plan.TableColumn) {
		relations++
		name := e.alias(t, columns)
		for _, c := range columns {
			if column := t.Column(c.Column); column != nil {
				e.names[c.ID], e.relations[c.ID] = column.Name, name
			}
		}
	}
	walk = func(n plan.Node) {
		e.limits.Poll()
		switch x := n.(type) {
		case *plan.Scan:
			scan(x.Table, x.Columns)
		case *plan.VirtualScan:
			scan(x.Table, x.Columns)
		case *plan.IndexJoin:
			scan(x.Table, x.Columns)
			relations--
		case *plan.LookupJoin:
			scan(x.Table, x.Columns)
		case *plan.Project:
			for _, i := range x.Items {
				e.values[i.ID] = i.Value
			}
		}
		plan.VisitNodeScalars(n, func(s plan.Scalar) {
			plan.Walk(s, func(x plan.Scalar) {
				if q, ok := x.(*plan.Subquery); ok {
					walk(q.Query)
				}
			})
		})
		for _, in := range n.Inputs() {
			walk(in)
		}
	}
	walk(n)
	e.several = relations > 1
}

// alias returns the name by which the query refers to the scan of t that produces columns.
func (e *explainer) alias(t *catalog.Table, columns []plan.TableColumn) string {
	for _, c := range columns {
		if name := e.p.Metadata[c.ID-1].Relation; name != "" {
			return name
		}
	}
	return t.Name
}

// table returns the name and any alias of a table, for the title of a scan.
func (e *explainer) table(t *catalog.Table, columns []plan.TableColumn) string {
	name := types.QuoteIdentifier(t.Name)
	if t.Past != nil {
		name += " FOR SYSTEM_TIME AS OF '" + t.Past.At.Time().Format(plan.TimeLayout) + "'"
	}
	if alias := e.alias(t, columns); alias != t.Name {
		name += " " + types.QuoteIdentifier(alias)
	}
	return name
}

// column returns the text of a column reference. For a projected column, that is its expression.
func (e *explainer) column(id plan.ColumnID) string {
	if name, ok := e.names[id]; ok {
		name = types.QuoteIdentifier(name)
		if e.several && !e.local.Has(id) {
			name = types.QuoteIdentifier(e.relations[id]) + "." + name
		}
		return name
	}
	if v, ok := e.values[id]; ok {
		if _, self := v.(*plan.Variable); self || !plan.ColumnsOf(v).Has(id) {
			return e.scalar(v)
		}
	}
	if int(id) <= len(e.p.Metadata) && e.p.Metadata[id-1].Name != "" {
		return types.QuoteIdentifier(e.p.Metadata[id-1].Name)
	}
	return fmt.Sprintf("column%d", id)
}

func (e *explainer) scalar(s plan.Scalar) string {
	// Each projected column in s is printed as the expression that defines it, by a recursive call of this method.
	e.limits.Poll()
	text := bind.Deparse(s, e.column)
	e.limits.Charge(int64(len(text)))
	return text
}

func (e *explainer) scalars(list []plan.Scalar) string {
	if len(list) == 1 {
		text := e.scalar(list[0])
		if !strings.HasPrefix(text, "(") {
			text = "(" + text + ")"
		}
		return text
	}
	return e.scalar(&plan.And{Arguments: list})
}

func (e *explainer) columns(ids []plan.ColumnID) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = e.column(id)
	}
	e.limits.Charge(int64(len(ids)) * 32)
	return strings.Join(names, ", ")
}

func (e *explainer) keys(keys []plan.OrderKey) string {
	names := make([]string, len(keys))
	for i, k := range keys {
		names[i] = e.column(k.ID)
		if k.Descending {
			names[i] += " DESC"
		}
		if k.NullsFirst != k.Descending {
			names[i] += map[bool]string{true: " NULLS FIRST", false: " NULLS LAST"}[k.NullsFirst]
		}
	}
	return strings.Join(names, ", ")
}
