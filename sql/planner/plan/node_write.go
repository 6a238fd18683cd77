package plan

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
)

// Check is a condition over the columns of a new row. If it is false, the statement fails with error 23514 and the
// constraint's name.
type Check struct {
	Name string
	Expr Scalar
	// View is true for WITH CHECK OPTION. Name is then the view's name, and the error is 44000.
	View bool
	// AfterConflict says that the check applies only to the rows that ON CONFLICT has updated.
	AfterConflict bool
	// Policy marks a check of row-level security in a write to a hierarchy. Expr raises the error itself.
	Policy bool
}

func (m *mapper) check(c Check) Check {
	c.Expr = m.scalar(c.Expr)
	return c
}

// Insert adds the rows of Input to a table, and yields them. With OnConflict, it yields only the rows that were
// inserted or updated, with their final values in the columns of Row.
type Insert struct {
	Estimate
	Input Node
	Table *catalog.Table
	// Row has a column of Input for each of Table.StoredColumns. Defaults and assignment casts have been applied.
	Row              []TableColumn
	IndexExpressions []ColumnValue // see bind.IndexExpressions
	Checks           []Check
	OnConflict       *OnConflict
	// Supplied are the columns whose values the statement itself supplies. The detail of a constraint violation may
	// show these values even to a user who lacks the SELECT privilege on the columns.
	Supplied []catalog.ColumnID
}

// Output returns the input's columns.
func (n *Insert) Output() []ColumnID { return n.Input.Output() }

// Inputs returns the input.
func (n *Insert) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *Insert) InputColumns(int) ColumnSet { return tableColumnSet(n.Row) }

// Properties implements Node.
func (n *Insert) Properties() Properties { return NoRepeatedValues | ReadsAllInput }

func (n *Insert) ownColumns() []ColumnID {
	if n.OnConflict == nil {
		return nil
	}
	ids := TableColumnIDs(n.OnConflict.Existing)
	for _, item := range n.OnConflict.Shared {
		ids = append(ids, item.ID)
	}
	return ids
}

func (n *Insert) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	c.Checks = mapEach(m, n.Checks, m.check)
	c.OnConflict = mapPointer(m, n.OnConflict, m.onConflict)
	return ifChanged(m, n, &c)
}

// OnConflict specifies what Insert does with a row that violates a unique index.
type OnConflict struct {
	// Arbiters are the unique indexes whose conflicts are handled. nil means all of them, and is not allowed for ON
	// CONFLICT DO UPDATE.
	Arbiters []*catalog.Index
	// Update is true for DO UPDATE. Set and Where see all stored columns of the existing row under the IDs of Existing,
	// and the proposed row (EXCLUDED) under the IDs of Insert.Row.
	Update   bool
	Existing []TableColumn
	Set      []ColumnValue
	Where    Scalar // nil to update unconditionally
	// Old has pairs of an input column and a column of Existing. An updated row is yielded with the value of the second
	// in the first, for RETURNING, or with true if the second is 0.
	Old [][2]ColumnID
	// Shared are further columns that Set sees. They are computed once for each row that satisfies Where.
	Shared []Item
	// Generated computes the generated columns from the row that results from Set and the BEFORE UPDATE triggers. That
	// row has the IDs of Insert.Row.
	Generated []ColumnValue
	Assigned  []catalog.ColumnID // as in Update
	// TableOID has the columns tableoid of the existing and the proposed row, if the statement names a partitioned
	// table.
	TableOID [2]ColumnID
	// Visible holds the conditions that the existing row must satisfy before DO UPDATE may change it, over the columns
	// of Existing. They are the checks of row-level security, followed by the WHERE clauses of the views through which
	// the statement inserts, innermost first. A conflicting row that a view hides causes error 55000.
	Visible []Check
	// InOrder is set for MySQL's ON DUPLICATE KEY UPDATE, INSERT IGNORE and REPLACE. It makes all unique indexes
	// arbiters, and lets each row see the effects of the rows before it. Replace, for REPLACE, deletes the conflicting
	// rows. With either, the Insert has no output.
	InOrder, Replace bool
	// SkipViolations, which requires InOrder, skips a new row that violates a check constraint or a foreign key, and
	// raises a warning instead of an error.
	SkipViolations bool
}

func (m *mapper) onConflict(c OnConflict) OnConflict {
	c.Visible = mapEach(m, c.Visible, m.check)
	c.Set = mapEach(m, c.Set, m.columnValue)
	c.Generated = mapEach(m, c.Generated, m.columnValue)
	c.Shared = m.items(c.Shared)
	c.Where = m.scalar(c.Where)
	return c
}

// ColumnValue is a new value of a column.
type ColumnValue struct {
	Column catalog.ColumnID
	Value  Scalar
}

func (m *mapper) columnValue(v ColumnValue) ColumnValue {
	v.Value = m.scalar(v.Value)
	return v
}

// Update modifies the table rows that Input identifies, and yields the rows of Input.
type Update struct {
	Estimate
	Input Node
	Table *catalog.Table
	// Old and New each have a column of Input for each stored column, except for those that are left unread, and for
	// catalog.StoredRowColumn if the table may have large values. They have the same ID for a column that is not
	// assigned.
	Old, New         []TableColumn
	IndexExpressions []ColumnValue // see bind.IndexExpressions
	Checks           []Check
	Supplied         []catalog.ColumnID // as in Insert
	// Assigned are the columns for which UPDATE OF triggers fire: the targets of SET, and the generated columns that
	// must be computed again.
	Assigned []catalog.ColumnID
	// MergeTargets are the columns that any clause of a MERGE assigns.
	MergeTargets []catalog.ColumnID
	// Dedupe is set if a join may yield a target row several times. Only the first occurrence takes effect.
	Dedupe bool
	// Merge is set for a WHEN clause of MERGE, where modifying a row a second time is error 21000.
	Merge bool
	// ChangesPartitionKey is set if Table is a partition, and the new rows may not belong in it.
	ChangesPartitionKey bool
	// Unread is used for a hierarchy. These columns are NULL in Input, and the members that need them fetch them.
	Unread []catalog.ColumnID
}

// Output returns the input's columns.
func (n *Update) Output() []ColumnID { return n.Input.Output() }

// Inputs returns the input.
func (n *Update) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *Update) InputColumns(int) ColumnSet { return tableColumnSet(n.Old, n.New) }

// Properties implements Node.
func (n *Update) Properties() Properties { return NoNewColumns | NoRepeatedValues | ReadsAllInput }

func (n *Update) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	c.Checks = mapEach(m, n.Checks, m.check)
	return ifChanged(m, n, &c)
}

// Delete removes the table rows that Input identifies, and yields the rows of Input.
type Delete struct {
	Estimate
	Input            Node
	Table            *catalog.Table
	Old              []TableColumn
	IndexExpressions []ColumnValue // see bind.IndexExpressions
	Dedupe           bool
	Merge            bool               // as in Update
	Unread           []catalog.ColumnID // as in Update
}

// Output returns the input's columns.
func (n *Delete) Output() []ColumnID { return n.Input.Output() }

// Inputs returns the input.
func (n *Delete) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *Delete) InputColumns(int) ColumnSet { return tableColumnSet(n.Old) }

// Properties implements Node.
func (n *Delete) Properties() Properties { return NoNewColumns | NoRepeatedValues | ReadsAllInput }

func (n *Delete) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	return ifChanged(m, n, &c)
}

// Assigns reports whether the statement may change the value of a column.
func (n *Update) Assigns(column catalog.ColumnID) bool {
	for i, c := range n.New {
		if c.Column == column {
			return c.ID != n.Old[i].ID
		}
	}
	return false
}

// AssignedKeys returns the assigned columns that a foreign key could reference. As in PostgreSQL, a row is locked FOR
// UPDATE if one of them changes, and FOR NO KEY UPDATE otherwise.
func (n *Update) AssignedKeys() (columns []catalog.ColumnID) {
	for _, ix := range append(n.Table.PublicIndexes(), &n.Table.Primary) {
		for _, c := range ix.Columns {
			if ix.Unique && ix.Predicate == 0 && n.Assigns(c.Column) && !slices.Contains(columns, c.Column) {
				columns = append(columns, c.Column)
			}
		}
	}
	return columns
}
