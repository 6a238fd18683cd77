package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// traced prints the aggregate, window, GROUPING or set-returning call whose result is the column id. It returns false,
// and prints nothing, if the column is not the result of such a call.
func (d *deparser) traced(id plan.ColumnID) bool {
	if a := d.trace.aggregates[id]; a != nil {
		d.aggregate(a)
		return true
	}
	if w := d.trace.windows[id]; w != nil {
		d.windowCall(w)
		return true
	}
	if path := d.trace.paths[id]; path != "" {
		d.text("path_length(" + types.QuoteIdentifier(path) + ")")
		return true
	}
	if g := d.trace.groupings[id]; g != nil {
		d.text("GROUPING(")
		d.list(g.arguments, true)
		d.text(")")
		return true
	}
	if s, ok := d.trace.sets[id]; ok {
		if len(s.Columns) > 1 {
			d.text("(")
			defer d.text(")." + types.QuoteIdentifier(s.Function.ReturnNames[slices.Index(s.Columns, id)]))
		}
		d.function(&plan.Call{Function: s.Function, Arguments: s.Arguments, Syntax: writtenCall(d.trace.calls[id])})
		return true
	}
	return false
}

func (d *deparser) aggregate(a *aggregateCall) {
	if !d.jsonSyntax(a.function, a.arguments, a.order) {
		d.aggregateCall(a)
	}
	if a.filter != nil {
		d.text(" FILTER (WHERE ")
		d.expression(a.filter, false)
		d.text(")")
	}
}

func (d *deparser) aggregateCall(a *aggregateCall) {
	d.text(d.functionName(a.function) + "(")
	if a.distinct {
		d.text("DISTINCT ")
	}
	keys := func() {
		d.text("ORDER BY ")
		d.sortKeys(a.order)
	}
	switch {
	case a.call.WithinGroup:
		d.list(a.direct, true)
		d.text(") WITHIN GROUP (")
		keys()
	case a.call.Star:
		d.text("*")
	default:
		d.arguments(&plan.Call{Function: a.function, Arguments: a.arguments})
		if len(a.order) > 0 {
			d.text(" ")
			keys()
		}
	}
	d.text(")")
}

func (d *deparser) sortKeys(keys []sortKey) {
	for i, k := range keys {
		if i > 0 {
			d.text(", ")
		}
		d.printer.sortExpression(k.value)
		d.printer.direction(k.descending, k.nullsFirst)
	}
}

func (d *deparser) windowCall(w *windowCall) {
	if !d.jsonSyntax(w.function, w.arguments, nil) {
		d.text(d.functionName(w.function) + "(")
		if w.call.Star {
			d.text("*")
		}
		d.arguments(&plan.Call{Function: w.function, Arguments: w.arguments})
		d.text(")")
	}
	if w.filter != nil {
		d.text(" FILTER (WHERE ")
		d.expression(w.filter, false)
		d.text(")")
	}
	d.text(" OVER ")
	if over := w.call.Over; over.Name != "" && over.Reference == "" {
		d.text(types.QuoteIdentifier(over.Name))
	} else {
		d.window(over, w)
	}
}

// window prints the parts of a window definition that were written in it, but not those inherited from a named window.
func (d *deparser) window(written *parser.Window, w *windowCall) {
	d.text("(")
	separator := ""
	if written.Reference != "" {
		d.text(types.QuoteIdentifier(written.Reference))
		separator = " "
	}
	if len(written.PartitionBy) > 0 {
		d.text("PARTITION BY ")
		for i, x := range w.partition {
			if i > 0 {
				d.text(", ")
			}
			d.printer.sortExpression(x)
		}
		separator = " "
	}
	if len(written.OrderBy) > 0 {
		d.text(separator + "ORDER BY ")
		d.sortKeys(w.order)
		separator = " "
	}
	if f := w.frame; written.Frame != nil {
		d.text(separator + [...]string{"RANGE ", "ROWS ", "GROUPS "}[f.Mode])
		if written.Frame.StartOnly {
			d.frameBound(f.Start)
		} else {
			d.text("BETWEEN ")
			d.frameBound(f.Start)
			d.text(" AND ")
			d.frameBound(f.End)
		}
		d.text([...]string{"", " EXCLUDE CURRENT ROW", " EXCLUDE GROUP", " EXCLUDE TIES"}[f.Exclude])
	}
	d.text(")")
}

func (d *deparser) frameBound(b plan.FrameBound) {
	if b.Offset != nil {
		d.expression(b.Offset, false)
		d.text(" ")
	}
	d.text([...]string{"UNBOUNDED PRECEDING", "PRECEDING", "CURRENT ROW", "FOLLOWING", "UNBOUNDED FOLLOWING"}[b.Kind])
}

// setCall prints the call of a set-returning function with several OUT parameters if row is its result. Otherwise it
// prints nothing and returns false.
func (d *deparser) setCall(row *plan.RowOf) bool {
	if d.trace == nil || !row.Folded || len(row.Fields) < 2 {
		return false
	}
	first, ok := row.Fields[0].(*plan.Variable)
	if !ok {
		return false
	}
	s, ok := d.trace.sets[first.ID]
	if !ok || !slices.Equal(plan.ColumnsOf(row).IDs(), s.Columns) {
		return false
	}
	d.function(&plan.Call{Function: s.Function, Arguments: s.Arguments, Syntax: writtenCall(d.trace.calls[first.ID])})
	return true
}
