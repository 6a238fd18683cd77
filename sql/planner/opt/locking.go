package opt

import (
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// planLock plans a locking clause. It lets the scan acquire the locks if the scan reads no rows other than those to be
// locked.
func (o *optimizer) planLock(c *candidates, g *group, x *plan.LockRows) plan.Node {
	wanted := c.required
	if x.Rechecks && len(wanted.order) > 0 { // The rows must be sorted after their rechecks.
		wanted = allRowsAnyOrder
	}
	in := o.best(g.inputs[0], wanted)
	t := x.Tables[0]
	// FOR KEY SHARE must compare both versions of a row to tell whether it needs a recheck.
	comparesVersions := x.Rechecks && t.Lock.Strength == kvpb.LockKeyShare
	if len(x.Tables) > 1 || t.Strength != 0 || comparesVersions || (x.Implicit && scansWholeTable(in)) {
		return lockAbove(x, in)
	}
	locked, ok := lockScan(in, t)
	if !ok {
		return lockAbove(x, in)
	}
	if !x.Rechecks {
		return locked
	}
	n := *x
	n.Input, n.InScan, n.Estimate = locked, true, *locked.Estimated()
	return &n
}

// scansWholeTable reports whether n is a scan without spans, possibly below projections.
func scansWholeTable(n plan.Node) bool {
	if p, ok := n.(*plan.Project); ok {
		return scansWholeTable(p.Input)
	}
	scan, ok := n.(*plan.Scan)
	return ok && scan.Spans == nil
}

// lockAbove plans a LockRows node, which locks rows after in has read them.
func lockAbove(x *plan.LockRows, in plan.Node) plan.Node {
	n := *x
	n.Input = in
	if len(x.Tables) == 1 {
		n.Input = markCandidates(in, x.Tables[0])
	}
	e := in.Estimated()
	return costed(&n, e.Rows, e.Startup, e.Cost+e.Rows*lookupCost)
}

// markCandidates marks the reads in n that only find the rows which t then locks with SKIP LOCKED.
func markCandidates(n plan.Node, t plan.LockedTable) plan.Node {
	if t.Lock.Wait != kvpb.WaitSkip || t.Lock.Strength < kvpb.LockNoKeyUpdate {
		return n
	}
	below := func(in plan.Node) plan.Node { return markCandidates(in, t) }
	switch x := n.(type) {
	case *plan.Scan:
		if x.Table == t.Table && x.Search == nil && x.Nearest == nil && x.Limit == 0 && readsAny(x, t.Keys) {
			c := *x
			c.Lock.Wait = kvpb.WaitSkip
			return &c
		}
	case *plan.IndexJoin:
		if x.Table == t.Table && fetchesAny(x, t.Keys) {
			c := *x
			c.Lock.Wait, c.Input = kvpb.WaitSkip, below(x.Input)
			return &c
		}
	case *plan.Sort:
		if x.Limit == 0 {
			c := *x
			c.Input = below(x.Input)
			return &c
		}
	case *plan.Project:
		c := *x
		c.Input = below(x.Input)
		return &c
	}
	return n
}

// locksOnlyLimitedRows reports whether n, a plan that locks rows while reading them, will lock only the rows that a
// LIMIT above it returns, once limitScan has pushed that limit into the scan. If not, the caller must lock the rows in
// a separate LockRows node.
func locksOnlyLimitedRows(n plan.Node) bool {
	switch x := n.(type) {
	case *plan.Scan:
		return true
	case *plan.IndexJoin:
		_, plain := x.Input.(*plan.Scan)
		// With SKIP LOCKED, the index join drops rows that are locked, so the scan below it must supply more rows than
		// the limit.
		return plain && x.Lock.Wait != kvpb.WaitSkip
	case *plan.Project:
		return locksOnlyLimitedRows(x.Input)
	case *plan.LockRows: // No limit is pushed below a recheck, but the scan locks no more rows than are in demand.
		return x.InScan && locksOnlyLimitedRows(x.Input)
	}
	return false
}

// lockScan moves a lock into the scan or index join below n, and reports whether that was possible. It is not possible
// if a filter could discard a row after it has been locked.
func lockScan(n plan.Node, t plan.LockedTable) (plan.Node, bool) {
	switch x := n.(type) {
	case *plan.Scan:
		// Row locks are held on the keys of the primary index.
		readsRows := x.Table == t.Table && x.Index == &x.Table.Primary && readsAny(x, t.Keys)
		// A scan of several shards reads ahead in each, and would lock rows that it does not return.
		if readsRows && len(x.Filter) == 0 && (x.Index.Shards == 0 || equalPrefix(x.Spans) > 0) {
			c := *x
			c.Lock = t.Lock
			return &c, true
		}
	case *plan.IndexJoin:
		if x.Table == t.Table && len(x.Filter) == 0 && fetchesAny(x, t.Keys) {
			c := *x
			c.Lock, c.Input = t.Lock, markCandidates(x.Input, t)
			return &c, true
		}
	case *plan.Project:
		if in, ok := lockScan(x.Input, t); ok {
			c := *x
			c.Input = in
			return &c, true
		}
	}
	return nil, false
}

// readsAny reports whether a scan produces one of ids. Comparing column IDs distinguishes between several references to
// the same table.
func readsAny(x *plan.Scan, ids []plan.ColumnID) bool {
	return slices.ContainsFunc(ids, func(id plan.ColumnID) bool { return plan.ContainsColumn(x.Columns, id) })
}

// fetchesAny is like readsAny for an index join.
func fetchesAny(x *plan.IndexJoin, ids []plan.ColumnID) bool {
	return slices.ContainsFunc(ids, func(id plan.ColumnID) bool {
		return slices.Contains(x.PrimaryKey, id) || plan.ContainsColumn(x.Columns, id)
	})
}

// scanLock returns the lock that an UPDATE can acquire while it reads its rows. That is normally FOR NO KEY UPDATE. It
// returns LockNone if the UPDATE assigns a column of a unique key, because the required strength then depends on
// whether each row's key really changes.
func scanLock(x *plan.Update) kvpb.LockStrength {
	if len(x.AssignedKeys()) > 0 {
		return kvpb.LockNone
	}
	return kvpb.LockNoKeyUpdate
}

// planChange plans an Update, a Delete or their RowTriggers. old are the columns of the existing row.
func (o *optimizer) planChange(g *group, old []plan.TableColumn, strength kvpb.LockStrength) plan.Node {
	in := o.best(g.inputs[0], allRowsAnyOrder)
	if strength != kvpb.LockNone {
		in = lockTarget(in, plan.TableColumnIDs(old), strength)
	}
	n := plan.MapNode(g.node, func(plan.Node) plan.Node { return in }, keepScalar)
	e := in.Estimated()
	return costed(n, e.Rows, e.Startup, e.Cost+e.Rows*lookupCost)
}

// lockTarget makes an UPDATE or DELETE lock its rows as it reads them, if the scan is selective enough that few rows
// are locked needlessly. The write then cannot conflict with a concurrent write to the same row.
func lockTarget(n plan.Node, old []plan.ColumnID, strength kvpb.LockStrength) plan.Node {
	switch x := n.(type) {
	case *plan.Scan:
		if x.Spans != nil && x.Index == &x.Table.Primary && readsAny(x, old) {
			c := *x
			c.Lock = plan.Locking{Strength: strength}
			return &c
		}
	case *plan.IndexJoin:
		if fetchesAny(x, old) {
			c := *x
			c.Lock = plan.Locking{Strength: strength}
			return &c
		}
	case *plan.Project:
		c := *x
		c.Input = lockTarget(x.Input, old, strength)
		return &c
	}
	return n
}
