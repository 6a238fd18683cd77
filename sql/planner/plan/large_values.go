package plan

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// A column that may be large costs a fetch when it is read, so plans avoid that in two ways. Both rely on
// catalog.StoredRowColumn, in which a large value is only a reference. A write leaves out the columns that it does not
// need, and copies them from the stored row. A query carries the stored row up to a Fetch.

// Fetch decodes columns from stored rows. Its output is Keep followed by Columns. It exists only in a physical plan,
// and preserves the order of Input.
type Fetch struct {
	Estimate
	Input Node
	Table *catalog.Table
	// StoredRow is the column of Input that has catalog.StoredRowColumn. Where it is NULL, so are Columns.
	StoredRow ColumnID
	// Key is the column with the row's encoded key. It may be 0 unless Columns has a column of the primary key.
	Key     ColumnID
	Keep    []ColumnID
	Columns []TableColumn
}

// Output returns Keep, then Columns.
func (n *Fetch) Output() []ColumnID { return ConcatIDs(n.Keep, TableColumnIDs(n.Columns)) }

// Inputs returns the input.
func (n *Fetch) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *Fetch) InputColumns(int) ColumnSet {
	return ColumnSetOf(ConcatIDs(n.Keep, []ColumnID{n.StoredRow, cmp.Or(n.Key, n.StoredRow)})...)
}

// Properties implements Node.
func (n *Fetch) Properties() Properties { return Pure | Abandonable | NoExtraRows }

func (n *Fetch) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	return ifChanged(m, n, &c)
}

// StoredLength returns the length in bytes that a column has in a stored row, or NULL if the column is NULL. The
// column must have been written with the row, and must not be part of the primary key.
func StoredLength(storedRow Scalar, column catalog.ColumnID) Scalar {
	return strictCall("stored_length", types.Int4, []Scalar{storedRow},
		func(_ *types.Context, arguments []types.Datum) (types.Datum, error) {
			return rowenc.StoredLength([]byte(arguments[0].S), column)
		})
}

// WithoutColumns returns a copy of a row that lacks some columns of its table.
func WithoutColumns(row []TableColumn, columns []catalog.ColumnID) []TableColumn {
	return slices.DeleteFunc(slices.Clone(row), func(c TableColumn) bool { return slices.Contains(columns, c.Column) })
}

// ChangedIndexes returns the secondary indexes whose entries the update may change.
func (n *Update) ChangedIndexes() (changed []*catalog.Index) {
	t := n.Table
	// The row may be deleted instead, or get another key.
	all := t.Expiry() != nil || n.ChangesPartitionKey || slices.ContainsFunc(t.Primary.KeyColumnIDs(), n.Assigns)
	var assigned []catalog.ColumnID
	for i, c := range n.New {
		if c.ID != n.Old[i].ID {
			assigned = append(assigned, c.Column)
		}
	}
	for _, ix := range t.MaintainedIndexes() {
		if all || slices.ContainsFunc(assigned, func(id catalog.ColumnID) bool { return t.UsesColumn(ix, id) }) {
			changed = append(changed, ix)
		}
	}
	return changed
}

// MayLeaveUnread reports whether a column may be large, and need not be read in order to update or delete a row, unless
// the statement assigns it or an expression or a trigger uses it. indexes are the secondary indexes whose entries may
// change.
func MayLeaveUnread(t *catalog.Table, id catalog.ColumnID, indexes []*catalog.Index) bool {
	if id.IsSystem() || !t.Column(id).MayBeLarge() || t.Column(id).State != catalog.Public || t.Column(id).Hidden ||
		!t.MayHaveLargeValues() || len(t.MaintainedViews) > 0 {
		return false
	}
	references := func(k catalog.ForeignKey) bool { return slices.Contains(k.Columns, id) }
	isReferenced := func(k catalog.ForeignKey) bool { return slices.Contains(k.ReferencedColumns, id) }
	return !t.Primary.IsKeyColumn(id) &&
		!slices.ContainsFunc(indexes, func(ix *catalog.Index) bool { return t.UsesColumn(ix, id) }) &&
		!slices.ContainsFunc(t.ForeignKeys, references) && !slices.ContainsFunc(t.ReferencedBy, isReferenced)
}
