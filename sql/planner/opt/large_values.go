package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// This file keeps plans from fetching large values that they do not need. See plan/large_values.go.

// leaveUnread removes from a write the columns that it can copy from the stored row, or does not need at all. needed
// are the columns that its ancestors use.
func (o *optimizer) leaveUnread(n plan.Node, needed plan.ColumnSet) plan.Node {
	without := func(row []plan.TableColumn, unread func(catalog.ColumnID) bool) []plan.TableColumn {
		return slices.DeleteFunc(slices.Clone(row), func(c plan.TableColumn) bool {
			return unread(c.Column) && o.Apply(plan.LeaveUnread)
		})
	}
	switch x := n.(type) {
	case *plan.Update:
		c, indexes := *x, x.ChangedIndexes()
		unread := func(id catalog.ColumnID) bool {
			return !x.ChangesPartitionKey && plan.MayLeaveUnread(x.Table, catalog.OnUpdate, id, indexes) &&
				!x.Assigns(id)
		}
		c.Old, c.New = without(x.Old, unread), without(x.New, unread)
		return &c
	case *plan.Delete:
		c, indexes := *x, x.Table.MaintainedIndexes()
		c.Old = without(x.Old, func(id catalog.ColumnID) bool {
			return plan.MayLeaveUnread(x.Table, catalog.OnDelete, id, indexes)
		})
		return &c
	case *plan.Insert:
		if x.OnConflict == nil || !x.OnConflict.Update || x.OnConflict.InOrder {
			return n
		}
		c, conflict, indexes := *x, *x.OnConflict, x.Table.MaintainedIndexes()
		// Checks and RETURNING see the updated row under the IDs of the proposed one.
		used := needed.Clone()
		plan.VisitNodeScalars(n, func(s plan.Scalar) { plan.AddColumns(&used, s) })
		assignments := slices.Concat(conflict.Set, conflict.Generated)
		conflict.Existing = without(conflict.Existing, func(id catalog.ColumnID) bool {
			return plan.MayLeaveUnread(x.Table, catalog.OnUpdate, id, indexes) && !x.Table.IsPartition() &&
				!used.Has(plan.FindColumn(x.Row, id)) && !used.Has(plan.FindColumn(x.OnConflict.Existing, id)) &&
				!slices.ContainsFunc(assignments, func(v plan.ColumnValue) bool { return v.Column == id })
		})
		c.OnConflict = &conflict
		return &c
	}
	return n
}

// postponedRead describes the columns that a read has replaced with the stored row.
type postponedRead struct {
	table     *catalog.Table
	storedRow plan.ColumnID
	columns   []plan.TableColumn
}

// postponeFetches moves the fetching of large values in a physical plan above the filters, joins, sorts and limits
// that do not use them.
func (o *optimizer) postponeFetches(root plan.Node) plan.Node {
	for _, s := range o.statistics {
		if s.HasLargeValues() {
			root, _ = o.postpone(root, plan.ColumnSet{})
			break
		}
	}
	return root
}

// postpone returns a version of n that may lack the columns in idle, and the reads from which its caller must fetch
// those. The nodes above do not use these columns before they have discarded or sorted rows.
func (o *optimizer) postpone(n plan.Node, idle plan.ColumnSet) (plan.Node, []postponedRead) {
	if _, isAppend := n.(*plan.Append); isAppend { // Its members are planned later.
		return n, nil
	}
	var used plan.ColumnSet
	plan.VisitNodeScalars(n, func(s plan.Scalar) { plan.AddColumns(&used, s) })
	passes, reduces := true, false
	switch x := n.(type) {
	case *plan.Scan, *plan.Project:
	case *plan.IndexJoin:
		used.AddAll(x.PrimaryKey)
	case *plan.Filter, *plan.Sort, *plan.Limit, *plan.LookupJoin, *plan.Join:
		for i, input := range n.Inputs() {
			used.Union(n.InputColumns(i))
			used.Union(plan.FreeColumns(input))
		}
		reduces = true
	default:
		passes = false
	}
	var reads []postponedRead
	if len(n.Inputs()) > 0 {
		n = plan.CopyNode(n, func(input plan.Node) plan.Node {
			var below plan.ColumnSet
			if reduces {
				below = plan.ColumnSetOf(input.Output()...)
			} else if passes {
				below = idle.Clone()
			}
			below.Subtract(used)
			below.Intersect(plan.ColumnSetOf(n.Output()...))
			input, found := o.postpone(input, below)
			reads = append(reads, found...)
			return input
		})
	}
	own := idle.Clone()
	own.Subtract(used)
	n, reads = o.replaceColumns(n, own, reads)
	var passed []postponedRead
	for _, r := range reads {
		if slices.ContainsFunc(r.columns, func(c plan.TableColumn) bool { return !idle.Has(c.ID) }) {
			n = fetchAbove(n, r)
		} else {
			passed = append(passed, r)
		}
	}
	return n, passed
}

// replaceColumns makes n pass on the stored rows of some reads below it, and postpones its own read of the columns in
// idle. It modifies n, which must be a copy unless it is a Scan.
func (o *optimizer) replaceColumns(
	n plan.Node, idle plan.ColumnSet, reads []postponedRead,
) (plan.Node, []postponedRead) {
	keep := func(ids []plan.ColumnID) []plan.ColumnID {
		for _, r := range reads {
			isPostponed := func(id plan.ColumnID) bool { return plan.ContainsColumn(r.columns, id) }
			ids = append(slices.DeleteFunc(slices.Clone(ids), isPostponed), r.storedRow)
		}
		return ids
	}
	read := func(t *catalog.Table, ix *catalog.Index, columns []plan.TableColumn) []plan.TableColumn {
		r, kept := postponedRead{table: t}, []plan.TableColumn(nil)
		for _, c := range columns {
			s := o.statistics[t.ID].Column(uint32(c.Column))
			if ix.ID == t.Primary.ID && idle.Has(c.ID) && s != nil && s.LargeShare > 0 &&
				!t.Primary.IsKeyColumn(c.Column) {
				r.columns = append(r.columns, c)
			} else {
				kept = append(kept, c)
			}
		}
		if r.columns == nil || plan.FindColumn(columns, catalog.StoredRowColumn) != 0 ||
			!o.Apply(plan.PostponeFetch) {
			return columns
		}
		stored := t.Column(catalog.StoredRowColumn)
		r.storedRow = o.NewColumn(stored.Name, stored.Type)
		reads = append(reads, r)
		return append(kept, plan.TableColumn{ID: r.storedRow, Column: stored.ID})
	}
	switch x := n.(type) {
	case *plan.Project:
		x.Keep = keep(x.Keep)
	case *plan.Scan:
		if x.Nearest == nil {
			c := *x
			c.Columns = read(x.Table, x.Index, x.Columns)
			n = &c
		}
	case *plan.IndexJoin:
		x.Keep = keep(x.Keep)
		x.Columns = read(x.Table, &x.Table.Primary, x.Columns)
	case *plan.LookupJoin:
		x.Columns = read(x.Table, x.Index, x.Columns)
	}
	return n, reads
}

func fetchAbove(n plan.Node, r postponedRead) plan.Node {
	keep := slices.DeleteFunc(slices.Clone(n.Output()), func(id plan.ColumnID) bool { return id == r.storedRow })
	return &plan.Fetch{
		Estimate: *n.Estimated(), Input: n, Table: r.table, StoredRow: r.storedRow, Keep: keep, Columns: r.columns,
	}
}
