package catalog

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// The IDs of the system columns. Table.Column knows them, but they are not in Table.Columns. A scan can read all but
// TableOIDColumn, which only dependencies use. See docs/design/system-columns.md.
const (
	TableOIDColumn ColumnID = math.MaxUint32 - 4 + iota
	// StoredRowColumn is the row's value in the primary index, in which large values are only references. It has no
	// name in SQL.
	StoredRowColumn
	XMinColumn
	XMaxColumn
	TIDColumn
)

// FrozenTransactionID is the xmin of a row whose writer is not recorded.
const FrozenTransactionID = 2

// IsSystem reports whether id is that of a system column.
func (id ColumnID) IsSystem() bool { return id >= TableOIDColumn }

// systemColumns are PostgreSQL's system columns, with the attribute numbers -1, -2 and so on.
var systemColumns = []Column{
	{ID: TIDColumn, Name: "ctid", Type: types.Tid, NotNull: true, Hidden: true},
	{ID: XMinColumn, Name: "xmin", Type: types.Xid, NotNull: true, Hidden: true},
	{Name: "cmin", Type: types.Cid, NotNull: true, Hidden: true},
	{ID: XMaxColumn, Name: "xmax", Type: types.Xid, NotNull: true, Hidden: true},
	{Name: "cmax", Type: types.Cid, NotNull: true, Hidden: true},
	{ID: TableOIDColumn, Name: "tableoid", Type: types.OIDType, NotNull: true, Hidden: true},
}

var storedRowColumn = Column{ID: StoredRowColumn, Name: "stored_row", Type: types.Bytea, NotNull: true, Hidden: true}

// SystemColumns returns all of PostgreSQL's system columns, in the order of their attribute numbers -1, -2 and so on.
// Those that Cairn lacks have the ID 0. The caller must not modify them.
func SystemColumns() []Column { return systemColumns }

// IsSystemColumn reports whether a name is that of one of PostgreSQL's system columns, which no user column may have.
func IsSystemColumn(name string) bool {
	for i := range systemColumns {
		if systemColumns[i].Name == name {
			return true
		}
	}
	return false
}

func systemColumnIndex(id ColumnID) int {
	return slices.IndexFunc(systemColumns, func(c Column) bool { return c.ID == id })
}
