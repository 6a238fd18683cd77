package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file keeps plans from fetching large values that they do not need. See plan/large_values.go.

// leaveUnread removes from a write the columns that it can copy from the stored row, or does not need at all. needed
// are the columns that its ancestors use.
func (o *optimizer) leaveUnread(n plan.Node, needed plan.ColumnSet) plan.Node {
	switch x := n.(type) {
	case *plan.Update:
		if x.ChangesPartitionKey {
			return n
		}
		c, used := *x, needed.Clone()
		plan.VisitNodeScalars(n, func(s plan.Scalar) { plan.AddColumns(&used, s) })
		w := rowChange{x.Table, catalog.OnUpdate, &c.Input, &c.Old, &c.New, &c.Unread}
		o.leaveUnreadIn(w, x.ChangedIndexes(), used)
		return &c
	case *plan.Delete:
		c := *x
		w := rowChange{x.Table, catalog.OnDelete, &c.Input, &c.Old, new([]plan.TableColumn), &c.Unread}
		o.leaveUnreadIn(w, x.Table.MaintainedIndexes(), needed.Clone())
		return &c
	case *plan.Insert:
		if x.OnConflict == nil || !x.OnConflict.Update || x.OnConflict.InOrder || x.Table.Hierarchy != nil ||
			x.Table.IsPartition() || x.Table.Triggers.SeeRows(catalog.OnUpdate) {
			return n
		}
		c, conflict, indexes := *x, *x.OnConflict, x.Table.MaintainedIndexes()
		// Checks and RETURNING see the updated row under the IDs of the proposed one.
		used := needed.Clone()
		plan.VisitNodeScalars(n, func(s plan.Scalar) { plan.AddColumns(&used, s) })
		for _, pair := range conflict.Old {
			if needed.Has(pair[0]) {
				used.Add(pair[1])
			}
		}
		assignments := slices.Concat(conflict.Set, conflict.Generated)
		conflict.Existing = slices.DeleteFunc(slices.Clone(conflict.Existing), func(k plan.TableColumn) bool {
			return plan.MayLeaveUnread(x.Table, k.Column, indexes) &&
				!used.Has(plan.FindColumn(x.Row, k.Column)) && !used.Has(k.ID) &&
				!slices.ContainsFunc(assignments, func(v plan.ColumnValue) bool { return v.Column == k.Column }) &&
				o.Apply(plan.LeaveUnread)
		})
		c.OnConflict = &conflict
		return &c
	}
	return n
}

// rowChange points to the fields of an Update or a Delete.
type rowChange struct {
	table    *catalog.Table
	event    catalog.TriggerEvents
	input    *plan.Node
	old, new *[]plan.TableColumn
	unread   *[]catalog.ColumnID
}

// leaveUnreadIn is leaveUnread for an Update or a Delete. used has the columns of its expressions and its ancestors.
func (o *optimizer) leaveUnreadIn(w rowChange, indexes []*catalog.Index, used plan.ColumnSet) {
	t, assigned := w.table, *w.new
	var triggers *plan.RowTriggers
	if t.Triggers.HasRowTrigger(catalog.Before, w.event) {
		triggers = triggersBelow(*w.input, &used)
		if triggers != nil {
			assigned = triggers.New
		} else if len(t.Triggers.Matching(catalog.Before, true, w.event, t.StoredColumnIDs())) > 0 {
			return
		}
	}
	var unread []catalog.ColumnID
	for _, c := range *w.old {
		final := plan.FindColumn(*w.new, c.Column)
		isUnassigned := plan.FindColumn(assigned, c.Column) == c.ID
		passesTriggers := triggers != nil && !used.Has(final) && plan.FindColumn(triggers.Result, c.Column) == final
		isKept := w.event == catalog.OnDelete || (isUnassigned && (final == c.ID || passesTriggers))
		// The members of a hierarchy supply the columns that the statement uses afterwards.
		isSupplied := t.Hierarchy != nil && used.Has(c.ID)
		if isKept && !isSupplied && plan.MayLeaveUnread(t, c.Column, indexes) && !slices.Contains(*w.unread, c.Column) {
			unread = append(unread, c.Column)
		}
	}
	if t.Triggers.SeeRows(w.event) {
		// The triggers' source text is examined only if that is likely to save something.
		unread = slices.DeleteFunc(unread, func(id catalog.ColumnID) bool { return !o.hasLargeValues(t, id) })
		if len(unread) == 0 {
			return
		}
		seen, known := o.binder.TriggerColumns(t, w.event)
		unread = slices.DeleteFunc(unread,
			func(id catalog.ColumnID) bool { return !known || slices.Contains(seen, id) })
	}
	switch {
	case len(unread) == 0 || !o.Apply(plan.LeaveUnread):
	case t.Hierarchy != nil:
		o.leaveToMembers(w, unread)
	default:
		*w.old, *w.new = plan.WithoutColumns(*w.old, unread), plan.WithoutColumns(*w.new, unread)
		if triggers != nil {
			*w.input = hideFromTriggers(*w.input, unread)
		}
	}
}

// triggersBelow returns the RowTriggers from which a write gets its rows, or nil. It adds the columns that the nodes in
// between use to a set.
func triggersBelow(n plan.Node, used *plan.ColumnSet) *plan.RowTriggers {
	switch x := n.(type) {
	case *plan.RowTriggers:
		return x
	case *plan.Project, *plan.Filter:
		plan.VisitNodeScalars(n, func(s plan.Scalar) { plan.AddColumns(used, s) })
		return triggersBelow(n.Inputs()[0], used)
	}
	return nil
}

// hideFromTriggers makes some columns NULL for the result of triggersBelow.
func hideFromTriggers(n plan.Node, columns []catalog.ColumnID) plan.Node {
	x, ok := n.(*plan.RowTriggers)
	if !ok {
		return plan.CopyNode(n, func(input plan.Node) plan.Node { return hideFromTriggers(input, columns) })
	}
	c := *x
	c.Old, c.New = plan.WithoutColumns(x.Old, columns), plan.WithoutColumns(x.New, columns)
	return &c
}

// leaveToMembers replaces columns in the rows of a hierarchy with NULL.
func (o *optimizer) leaveToMembers(w rowChange, unread []catalog.ColumnID) {
	p := o.NewProjector(*w.input)
	*w.old, *w.new, *w.unread = slices.Clone(*w.old), slices.Clone(*w.new), slices.Concat(*w.unread, unread)
	for i, c := range *w.old {
		if column := w.table.Column(c.Column); slices.Contains(unread, c.Column) {
			id := o.NewColumn(column.Name, o.TypeOf(c.ID))
			p.Items = append(p.Items, plan.Item{ID: id, Value: &plan.Constant{Value: types.DNull, T: o.TypeOf(id)}})
			(*w.old)[i].ID = id
			if w.event == catalog.OnUpdate {
				(*w.new)[i].ID = id
			}
		}
	}
	*w.input = p.Finish()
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
			root, _ = o.postpone(o.readLengths(root), plan.ColumnSet{})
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
			if ix.ID == t.Primary.ID && idle.Has(c.ID) && o.hasLargeValues(t, c.Column) {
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
