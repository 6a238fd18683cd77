package plan

import (
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
)

// A statement on a table with triggers has up to two more nodes:
//
//	RETURNING ← StatementTriggers ← Update ← row security ← generated columns ← RowTriggers ← SET ← Scan
//
// AFTER ROW triggers need no node, because Insert, Update and Delete queue them. The executor decides which triggers
// fire, so that a plan does not depend on session_replication_role.

// RowTriggers calls the BEFORE ROW triggers of a table, or the INSTEAD OF triggers of a view, for each row of Input. It
// yields the rows that the triggers do not skip, one at a time, so that each row is written before the triggers of the
// next one run. Its output has the columns of Input, followed by those of Result.
type RowTriggers struct {
	Estimate
	Input Node
	// Table is the result of catalog.View.AsTable for a view. The triggers then make the change, and there is no
	// Insert, Update or Delete above this node.
	Table *catalog.Table
	// Event is OnInsert, OnUpdate or OnDelete. Assigned is as in Update.
	Event    catalog.TriggerEvents
	Assigned []catalog.ColumnID
	// Old and New are columns of Input. Each is nil if the event has no such row. New may omit generated columns.
	Old, New []TableColumn
	// Result has new IDs for the columns of the row that the last trigger returns. It is nil for OnDelete.
	Result []TableColumn
	// Checks are the check options of the views through which the statement changes a view.
	Checks        []Check
	Dedupe, Merge bool // as in Update
}

// Output implements Node.
func (n *RowTriggers) Output() []ColumnID {
	return slices.Concat(n.Input.Output(), TableColumnIDs(n.Result))
}

// Inputs implements Node.
func (n *RowTriggers) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *RowTriggers) InputColumns(int) ColumnSet { return tableColumnSet(n.Old, n.New) }

// Properties implements Node.
func (n *RowTriggers) Properties() Properties { return NoExtraRows | NoRepeatedValues }

func (n *RowTriggers) ownColumns() []ColumnID { return TableColumnIDs(n.Result) }

func (n *RowTriggers) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	c.Checks = mapEach(m, n.Checks, m.check)
	return ifChanged(m, n, &c)
}

// LockStrength returns the lock that the old row gets before the triggers see it.
func (n *RowTriggers) LockStrength() kvpb.LockStrength {
	switch {
	case n.Event == catalog.OnInsert || n.Table.View != nil:
		return kvpb.LockNone
	case n.Event == catalog.OnDelete || AssignsKey(n.Table, n.Assigned):
		return kvpb.LockUpdate
	}
	return kvpb.LockNoKeyUpdate
}

// AssignsKey reports whether one of the columns is part of a key that a foreign key could reference.
func AssignsKey(t *catalog.Table, columns []catalog.ColumnID) bool {
	return slices.ContainsFunc(t.Keys(), func(ix *catalog.Index) bool {
		return ix.Unique && ix.Predicate == 0 && slices.ContainsFunc(columns, ix.IsKeyColumn)
	})
}

// StatementTriggers calls the BEFORE STATEMENT triggers of a relation before Input starts, yields the rows of Input,
// and then queues the AFTER STATEMENT triggers.
type StatementTriggers struct {
	Estimate
	Input Node
	Table *catalog.Table
	// Events are single events in the order of their BEFORE triggers. The AFTER triggers fire in the reverse order.
	Events   []catalog.TriggerEvents
	Assigned []catalog.ColumnID // as in Update
}

// Output implements Node.
func (n *StatementTriggers) Output() []ColumnID { return n.Input.Output() }

// Inputs implements Node.
func (n *StatementTriggers) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *StatementTriggers) InputColumns(int) ColumnSet { return ColumnSet{} }

// Properties implements Node.
func (n *StatementTriggers) Properties() Properties {
	return NoNewColumns | NoExtraRows | NoRepeatedValues
}

func (n *StatementTriggers) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	return ifChanged(m, n, &c)
}
