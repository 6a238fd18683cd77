package plan

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
)

// LockRows locks the table rows from which the rows of Input come. It implements FOR UPDATE and the other locking
// clauses where a scan cannot, for example above a join or a sort.
//
// In a plan for READ COMMITTED, every row that a statement changes or locks passes through a LockRows that has
// Rechecks set. It locks the newest version of the row. If that is not the version that Input has read, it evaluates
// Recheck, and then yields the row with new values or drops it. This is EvalPlanQual, which the file
// src/backend/executor/README of PostgreSQL describes.
type LockRows struct {
	Estimate
	Input    Node
	Tables   []LockedTable
	Rechecks bool
	// Recheck is derived from Input by the optimizer, before it rewrites Input.
	Recheck *Recheck
	// Implicit is set for the target of UPDATE, DELETE or MERGE. The node that changes the rows then decides about
	// those that the transaction itself has modified.
	Implicit bool
	// Ordered is set if the query has ORDER BY. The locks are then acquired in that order, on which applications rely
	// to avoid deadlocks.
	Ordered bool
	// InScan is set, with Rechecks, if the scan or index join below takes the locks and reports the changed rows.
	InScan bool
}

// Output returns the input's columns.
func (n *LockRows) Output() []ColumnID { return n.Input.Output() }

// Inputs returns the input.
func (n *LockRows) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *LockRows) InputColumns(int) ColumnSet {
	var used ColumnSet
	for _, t := range n.Tables {
		used.AddAll(t.Keys)
		used.addOptional(t.Strength)
	}
	return used
}

// Properties implements Node.
func (n *LockRows) Properties() Properties { return NoExtraRows | NoRepeatedValues }

func (n *LockRows) ownColumns() []ColumnID { return n.RecheckedColumns() }

func (n *LockRows) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	c.Recheck = mapPointer(m, n.Recheck, m.recheck)
	return ifChanged(m, n, &c)
}

// LockedTable is a table whose rows LockRows locks. Keys are the input columns that hold its primary key.
type LockedTable struct {
	Table *catalog.Table
	Keys  []ColumnID
	Lock  Locking
	// Columns are those of the table's scan, to which a recheck gives the values of the newest version.
	Columns []TableColumn
	// Strength, unless it is 0, is an input column of type integer that replaces Lock.Strength for each row. A row is
	// not locked if that is kvpb.LockNone.
	Strength ColumnID
	// Optional makes a deleted row count as one that an outer join has not found, as the target of MERGE does.
	Optional bool
}

// Recheck evaluates the conditions and expressions of a query again for one result row, after the columns of its locked
// tables have received new values. The rows of all other relations stay the same, so the joins need not run again.
type Recheck struct {
	// Previous are computed first, from the row as it was.
	Previous []Item
	Steps    []RecheckStep
}

func (m *mapper) recheck(r Recheck) Recheck {
	r.Previous = m.items(r.Previous)
	r.Steps = mapEach(m, r.Steps, m.recheckStep)
	return r
}

// RecheckStep corresponds to one node of the query. It tests its Conditions, and then computes its Items again.
type RecheckStep struct {
	// Branch, unless it is 0, is a column that is NULL unless the row comes from the step's branch of a UNION ALL.
	Branch     ColumnID
	Conditions []Scalar
	// Nulls is set within an outer join. A condition that fails then sets these columns to NULL and keeps the row.
	Nulls []ColumnID
	Items []Item
}

func (m *mapper) recheckStep(s RecheckStep) RecheckStep {
	s.Conditions = m.list(s.Conditions)
	s.Items = m.items(s.Items)
	return s
}

// MayChange reports whether a recheck can give a column another value, or NULL if an outer join loses its match.
func (n *LockRows) MayChange(id ColumnID) bool {
	nulls := func(s RecheckStep) bool { return slices.Contains(s.Nulls, id) }
	return n.Recheck != nil &&
		(slices.Contains(n.RecheckedColumns(), id) || slices.ContainsFunc(n.Recheck.Steps, nulls))
}

// RecheckedColumns returns the columns to which a recheck assigns values. Input need not yield all of them.
func (n *LockRows) RecheckedColumns() (ids []ColumnID) {
	if n.Recheck == nil {
		return nil
	}
	for _, t := range n.Tables {
		ids = append(ids, TableColumnIDs(t.Columns)...)
	}
	items := slices.Clone(n.Recheck.Previous)
	for _, step := range n.Recheck.Steps {
		items = append(items, step.Items...)
	}
	for _, item := range items {
		ids = append(ids, item.ID)
	}
	return ids
}
