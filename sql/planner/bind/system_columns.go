package bind

import (
	"errors"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file binds the system columns. tableoid is a constant of the table. ctid, xmin and xmax are hidden columns at
// the end of each scan and of each written row, but only in a statement that mentions one of them, so that the others
// pay nothing. The first mention therefore ends the binding, and withBinder starts again with hasSystemColumns set.

var errNeedsSystemColumns = errors.New("the statement must be bound with system columns")

// noteColumnName returns errNeedsSystemColumns if a reference to a column of that name needs a second binding.
func (b *binder) noteColumnName(name string) error {
	if !b.hasSystemColumns && (name == "ctid" || name == "xmin" || name == "xmax") {
		b.needsSystemColumns = true
		return errNeedsSystemColumns
	}
	return nil
}

// systemColumnsOf returns the system columns that the rows of t have in this statement. ctid is the last.
func (b *binder) systemColumnsOf(t *catalog.Table) []*catalog.Column {
	if !b.hasSystemColumns || t.IsVirtual() || t.View != nil {
		return nil
	}
	columns := []*catalog.Column{t.Column(catalog.XMinColumn), t.Column(catalog.XMaxColumn),
		t.Column(catalog.TIDColumn)}
	return columns
}

// newRow returns new IDs for the stored columns and the system columns of t.
func (b *binder) newRow(t *catalog.Table) (row []plan.TableColumn) {
	for _, c := range append(t.StoredColumns(), b.systemColumnsOf(t)...) {
		row = append(row, plan.TableColumn{ID: b.NewColumn(c.Name, c.Type), Column: c.ID})
	}
	return row
}

// computeSystemColumns gives the system columns in row, a row that is about to be written to t, their values in a
// projection above node. The members of a hierarchy supply their own ctid.
func (b *binder) computeSystemColumns(t *catalog.Table, row []plan.TableColumn, node plan.Node) plan.Node {
	if !b.hasSystemColumns {
		return node
	}
	p := b.NewProjector(node)
	for i, c := range row {
		var value plan.Scalar
		switch {
		case c.Column == catalog.XMinColumn:
			value = currentTransactionID()
		case c.Column == catalog.XMaxColumn:
			value = &plan.Constant{Value: types.Int(0), T: types.Xid}
		case c.Column != catalog.TIDColumn:
			continue
		case t.Hierarchy != nil:
			value = &plan.Constant{Value: types.DNull, T: types.Tid}
		default:
			value = b.TIDOf(t, row)
		}
		row[i].ID = b.NewColumn(t.Column(c.Column).Name, value.Type())
		p.Items = append(p.Items, plan.Item{ID: row[i].ID, Value: value})
	}
	return p.Finish()
}

// showDeleter makes xmax refer to the current transaction in the RETURNING list of a DELETE, whose plan is node.
func (b *binder) showDeleter(s *scope, scan *plan.Scan, node plan.Node) plan.Node {
	i := slices.IndexFunc(scan.Columns, func(c plan.TableColumn) bool { return c.Column == catalog.XMaxColumn })
	if i < 0 {
		return node
	}
	p, row := b.NewProjector(node), slices.Clone(scan.Columns)
	row[i].ID = p.Named(currentTransactionID(), "xmax")
	b.showNewRow(s, scan, row)
	return p.Finish()
}

func currentTransactionID() plan.Scalar {
	return plan.InternalCall("current_xid", 's', types.Xid, nil,
		func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
			id, err := ctx.Session().TransactionID(ctx.Ctx)
			return types.Int(int64(uint32(id))), err
		})
}

// withoutSystemColumns are the kinds of table expressions that cannot even use tableoid.
var withoutSystemColumns = []string{
	"index expressions", "index predicates", "statistics expressions", "publication WHERE expressions",
}

// constantSystemColumn binds a system column that has the same value in all rows of a table: tableoid, and xmin and
// xmax of a system table. It returns nil for any other name.
func (b *binder) constantSystemColumn(s *scope, table, name string) plan.Scalar {
	r := s.tableNamed(table)
	if r == nil {
		r = b.rowVersion(s, table)
	}
	switch {
	case r == nil || r.table == nil:
	case name == "tableoid" && slices.Contains(withoutSystemColumns, s.clause.name):
	case name == "tableoid" && b.asWritten:
		return &plan.Constant{Value: types.Int(int64(r.table.ID)), T: types.OIDType, TableOIDOf: r}
	case name == "tableoid":
		return b.ifPresent(r, plan.TableOID(r.table))
	case name == "xmin" && r.table.IsVirtual():
		return b.ifPresent(r, &plan.Constant{Value: types.Int(catalog.FrozenTransactionID), T: types.Xid})
	case name == "xmax" && r.table.IsVirtual():
		return b.ifPresent(r, &plan.Constant{Value: types.Int(0), T: types.Xid})
	}
	return nil
}

// tableNamed returns the innermost table with the given name, or with any name if that is "". It may return nil.
func (s *scope) tableNamed(name string) *relation {
	for level := s; level != nil; level = level.parent {
		for _, r := range level.relations {
			if r.table != nil && (name == "" || r.name == name) {
				return r
			}
		}
	}
	return nil
}

// hidesOuter reports whether name is a system column of a table at this query level that is not among the columns of
// its relation, so that it must not be looked up in the enclosing queries.
func (s *scope) hidesOuter(name string) bool {
	return s.parent != nil && catalog.IsSystemColumn(name) && slices.ContainsFunc(s.relations, func(r *relation) bool {
		return r.table != nil && r.columnsVisible && (!r.lateralOnly || s.lateralActive)
	})
}

// unavailableSystemColumn returns the error for a system column that a table has but that cannot be read here. It
// returns nil for any other name.
func (b *binder) unavailableSystemColumn(s *scope, table, name string, at parser.Position) error {
	r := s.tableNamed(table)
	if r == nil || r.table.View != nil || !catalog.IsSystemColumn(name) ||
		slices.ContainsFunc(r.columns, func(c relationColumn) bool { return c.name == name }) {
		return nil
	}
	switch s.clause.name {
	case "check constraints":
		return b.fail(at, pgerror.InvalidColumnReference,
			"system column %q reference in check constraint is invalid", name)
	case "column generation expressions":
		return b.fail(at, pgerror.InvalidColumnReference,
			"cannot use system column %q in column generation expression", name)
	case "index expressions", "index predicates":
		return pgerror.New(pgerror.FeatureNotSupported, "index creation on system columns is not supported")
	}
	switch {
	case name == "cmin" || name == "cmax":
		return b.unsupported(at, "the system column "+name)
	}
	return b.unsupported(at, "the system column "+name+" in this context")
}

// isSystem reports whether c is ctid, xmin or xmax of a table.
func (c relationColumn) isSystem() bool {
	return c.hidden && c.name != "tableoid" && catalog.IsSystemColumn(c.name)
}

// columnOf returns the ID of the column of t that has the name of c, or 0.
func (c relationColumn) columnOf(t *catalog.Table) catalog.ColumnID {
	if column := t.ColumnNamed(c.name); column != nil {
		return column.ID
	}
	for _, column := range catalog.SystemColumns() {
		if column.Name == c.name {
			return column.ID
		}
	}
	return 0
}
