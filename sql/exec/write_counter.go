package exec

import (
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// mayReadBlindly reports whether reads of t may use txn.Batch.Blind. A block that names its level expects PostgreSQL's
// failures, and with a row TTL the existence of a row depends on its values.
func (rt *runtime) mayReadBlindly(t *catalog.Table) bool {
	return rt.env.Isolation == kvpb.Serializable && rt.env.StableSnapshot.IsEmpty() && t.Expiry() == nil
}

// counterScan returns the scan of an UPDATE by primary key that only adds to columns and sets timestamps, or nil. Such
// a statement reveals none of the row's values, and the sums do not depend on the order of the transactions.
func counterScan(p *plan.Plan) *plan.Scan {
	u, ok := p.Root.(*plan.Update)
	if !ok || len(p.Columns) > 0 || len(u.Checks) > 0 || !ReadsOnce(p) {
		return nil
	}
	t := u.Table
	if t.Hierarchy != nil || t.Triggers.MayFire(catalog.OnUpdate) || len(t.MaintainedViews) > 0 {
		return nil
	}
	values, ok := u.Input.(*plan.Project)
	if !ok {
		return nil
	}
	source, ok := values.Input.(*plan.Scan)
	if !ok || len(source.Filter) > 0 || source.Lock.Strength != kvpb.LockNoKeyUpdate {
		return nil
	}
	for i, c := range u.New {
		if c.ID != u.Old[i].ID && !isCounterAssignment(values.Items, c.ID, u.Old[i].ID) {
			return nil
		}
	}
	return source
}

// isCounterAssignment reports whether the items compute a column by adding to old, or as a timestamp that does not
// depend on the row.
func isCounterAssignment(items []plan.Item, column, old plan.ColumnID) bool {
	for _, item := range items {
		if item.ID != column {
			continue
		}
		t := item.Value.Type()
		if t.OID == types.TimestampOID || t.OID == types.TimestampTZOID {
			return plan.ColumnsOf(item.Value).Empty()
		}
		return addsTo(item.Value, old)
	}
	return false
}

// addsTo reports whether s is a number like n + 1 or COALESCE(n, 0) - $1, where n is the column old.
func addsTo(s plan.Scalar, old plan.ColumnID) bool {
	t := s.Type()
	if t.Domain != 0 || (!plan.IsInteger(t) && t.OID != types.NumericOID) {
		return false
	}
	switch s := s.(type) {
	case *plan.Variable:
		return s.ID == old
	case *plan.Cast:
		return addsTo(s.Input, old)
	case *plan.Coalesce:
		return addsTo(s.Arguments[0], old) && plan.AllConstant(s.Arguments[1:])
	case *plan.Call:
		isSum := s.Function.Meaning == types.Add || s.Function.Meaning == types.Subtract
		return isSum && addsTo(s.Arguments[0], old) && plan.IsConstant(s.Arguments[1])
	default:
		return false
	}
}
