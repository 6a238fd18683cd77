package bind

import (
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

func lockName(s parser.LockStrength) string { return plan.Locking{Strength: lockStrengths[s]}.Clause() }

var lockStrengths = [...]kvpb.LockStrength{kvpb.LockKeyShare, kvpb.LockShare, kvpb.LockNoKeyUpdate, kvpb.LockUpdate}

var lockWaits = [...]kvpb.WaitPolicy{kvpb.WaitBlock, kvpb.WaitError, kvpb.WaitSkip}

// lock adds the LockRows node for FOR UPDATE and the other locking clauses. If the clause belongs to the enclosing
// query, which may still discard rows, it instead returns the tables for that query to lock, so that only returned rows
// are locked.
func (q *selectBinder) lock() ([]plan.LockedTable, error) {
	locks := q.s.locks
	if len(locks) == 0 {
		return nil, nil
	}
	b := q.b
	name := lockName(locks[0].Strength)
	forbidden := ""
	switch {
	case q.e.Distinct || len(q.on) > 0:
		forbidden = "DISTINCT clause"
	case len(q.e.GroupBy) > 0:
		forbidden = "GROUP BY clause"
	case q.having != nil:
		forbidden = "HAVING clause"
	case q.grouped:
		forbidden = "aggregate functions"
	case len(q.s.windows) > 0:
		forbidden = "window functions"
	case len(q.s.sets) > 0:
		forbidden = "set-returning functions in the target list"
	}
	if forbidden != "" {
		return nil, pgerror.Newf(pgerror.FeatureNotSupported, "%s is not allowed with %s", name, forbidden)
	}
	node := &plan.LockRows{Input: q.node, Rechecks: b.c.Rechecks, Ordered: len(q.e.OrderBy) > 0}
	for _, l := range locks {
		if len(l.Of) == 0 {
			for _, r := range q.s.relations {
				if err := q.lockRelation(node, r, l, false); err != nil {
					return nil, err
				}
			}
			continue
		}
		for _, of := range l.Of {
			if of.Schema != "" {
				return nil, b.fail(of.Position, pgerror.Syntax, "%s must specify unqualified relation names",
					lockName(l.Strength))
			}
			var found *relation
			for _, r := range q.s.relations {
				if r.name == of.Name && r.nameVisible {
					found = r
				}
			}
			if found == nil {
				return nil, b.fail(of.Position, pgerror.UndefinedTable,
					"relation %q in %s clause not found in FROM clause", of.Name, lockName(l.Strength))
			}
			if err := q.lockRelation(node, found, l, true); err != nil {
				return nil, err
			}
		}
	}
	if len(node.Tables) == 0 {
		return nil, nil
	}
	b.writes = true
	for _, t := range node.Tables {
		b.locked = append(b.locked, t.Table)
	}
	readsOwnCTEs := node.Rechecks && q.e.With != nil // A recheck in the enclosing query could not read them.
	if len(q.e.Locks) == 0 && q.e.Limit == nil && q.e.Offset == nil && b.trace == nil && !readsOwnCTEs {
		return node.Tables, nil
	}
	q.node = node
	return nil, nil
}

// locksOf returns the locking clauses that apply to the named FROM item, without their OF lists, because they apply to
// all tables within the item.
func locksOf(locks []parser.Lock, name string) []parser.Lock {
	var found []parser.Lock
	for _, l := range locks {
		if len(l.Of) == 0 ||
			(name != "" && slices.ContainsFunc(l.Of, func(of *parser.TableName) bool { return of.Name == name })) {
			l.Of = nil
			found = append(found, l)
		}
	}
	return found
}

func (q *selectBinder) lockRelation(node *plan.LockRows, r *relation, l parser.Lock, named bool) error {
	switch {
	case r.sequence:
		return pgerror.Newf(pgerror.WrongObjectType, "cannot lock rows in sequence %q", r.name)
	case r.isCTE && named:
		return pgerror.Newf(pgerror.FeatureNotSupported, "%s cannot be applied to a WITH query", lockName(l.Strength))
	case r.isCTE:
		return nil
	case r.scan == nil && !r.query && named:
		return pgerror.Newf(pgerror.FeatureNotSupported, "%s cannot be applied to a function", lockName(l.Strength))
	case r.scan == nil && !r.query:
		return nil
	}
	tables := r.locked
	if !r.query {
		lock := plan.Locking{Strength: lockStrengths[l.Strength], Wait: lockWaits[l.Wait]}
		tables = []plan.LockedTable{lockedTable(r.table, r.scan.Columns, lock)}
	}
	if r.nullable && (len(tables) == 0 || !reduceOuterJoins(node.Input, tables[0].Keys[0], nil)) {
		return pgerror.Newf(pgerror.FeatureNotSupported, "%s cannot be applied to the nullable side of an outer join",
			lockName(l.Strength))
	}
	for _, t := range tables {
		addLockedTable(node, t)
	}
	return nil
}

// reduceOuterJoins changes the joins in n so that none of them sets the column key to NULL. That is possible if
// conditions reject all such rows, and it reports whether they do. above are the conditions on the rows of n.
func reduceOuterJoins(n plan.Node, key plan.ColumnID, above []plan.Scalar) bool {
	switch x := n.(type) {
	case *plan.Scan:
		return true
	case *plan.Filter:
		return reduceOuterJoins(x.Input, key, slices.Concat(above, x.Conditions))
	case *plan.Project:
		return reduceOuterJoins(x.Input, key, above)
	case *plan.Join:
		side, preserving, extending := x.Left, plan.Left, plan.Right
		if !slices.Contains(side.Output(), key) {
			side, preserving, extending = x.Right, plan.Right, plan.Left
		}
		isRequired := func(n plan.Node) bool {
			columns := plan.ColumnSetOf(n.Output()...)
			return slices.ContainsFunc(above, func(c plan.Scalar) bool { return plan.RejectsNulls(c, columns) })
		}
		if x.Kind == plan.Full && isRequired(side) {
			x.Kind = preserving
		}
		if (x.Kind == plan.Left && isRequired(x.Right)) || (x.Kind == plan.Right && isRequired(x.Left)) {
			x.Kind = plan.Inner
		}
		if x.Kind == plan.Inner {
			above = slices.Concat(above, x.On)
		}
		return x.Kind != extending && x.Kind != plan.Full && reduceOuterJoins(side, key, above)
	}
	inputs := n.Inputs()
	return len(inputs) == 1 && reduceOuterJoins(inputs[0], key, nil)
}

// addLockedTable adds a table to the LockRows node n. If several locking clauses name the same table, it gets the
// strongest of their locks. Likewise, any NOWAIT or SKIP LOCKED takes precedence over waiting.
func addLockedTable(n *plan.LockRows, locked plan.LockedTable) {
	for i := range n.Tables {
		if t := &n.Tables[i]; t.Table == locked.Table && t.Keys[0] == locked.Keys[0] {
			t.Lock.Strength = max(t.Lock.Strength, locked.Lock.Strength)
			t.Lock.Wait = max(t.Lock.Wait, locked.Lock.Wait)
			return
		}
	}
	n.Tables = append(n.Tables, locked)
}

// keyIDs returns the plan's column IDs for the primary key of t. The parameter columns maps the table's columns to
// those IDs.
func keyIDs(t *catalog.Table, columns []plan.TableColumn) []plan.ColumnID {
	ids := make([]plan.ColumnID, len(t.Primary.Columns))
	for i, k := range t.Primary.Columns {
		ids[i] = plan.FindColumn(columns, k.Column)
	}
	return ids
}

// lockedTable describes the lock on the rows that a scan of t reads into columns.
func lockedTable(t *catalog.Table, columns []plan.TableColumn, lock plan.Locking) plan.LockedTable {
	return plan.LockedTable{Table: t, Keys: keyIDs(t, columns), Lock: lock, Columns: columns}
}

// lockTarget makes a statement at READ COMMITTED lock and recheck the rows of node, which it is about to change. old
// are the columns of its scan of t. The value of perRow, unless that is nil, takes the place of strength.
func (b *binder) lockTarget(
	node plan.Node, t *catalog.Table, old []plan.TableColumn, strength kvpb.LockStrength, perRow plan.Scalar,
) plan.Node {
	if !b.c.Rechecks || t.View != nil {
		return node
	}
	locked := lockedTable(t, old, plan.Locking{Strength: strength})
	if perRow != nil {
		p := b.NewProjector(node)
		locked.Strength = p.Named(perRow, "lock")
		node = p.Finish()
	}
	return &plan.LockRows{Input: node, Tables: []plan.LockedTable{locked}, Rechecks: true, Implicit: true}
}

// lockBelowLimit is lockTarget for the input of a statement that may have a LIMIT. A row that fails its recheck must
// not count toward that.
func (b *binder) lockBelowLimit(
	node plan.Node, t *catalog.Table, old []plan.TableColumn, strength kvpb.LockStrength,
) plan.Node {
	if !hasLimit(node) {
		return b.lockTarget(node, t, old, strength, nil)
	}
	limit := *node.(*plan.Limit)
	limit.Input = b.lockTarget(limit.Input, t, old, strength, nil)
	return &limit
}

func hasLimit(node plan.Node) bool {
	limit, ok := node.(*plan.Limit)
	return ok && !limit.Barrier
}

// lockUpdated is lockTarget for the input of n, which has computed the assigned values. As in PostgreSQL, a row is
// locked FOR UPDATE if a key changes or, for BEFORE triggers, if one is assigned.
func (b *binder) lockUpdated(n *plan.Update) plan.Node {
	if !b.c.Rechecks {
		return n.Input
	}
	named := *n
	named.Table = n.Table.Named()
	var keys []plan.Scalar
	for _, c := range named.AssignedKeys() {
		if id := plan.FindColumn(n.Old, c); id != 0 {
			keys = append(keys, b.Variable(id), b.Variable(plan.FindColumn(n.New, c)))
		}
	}
	switch {
	case len(keys) == 0:
		return b.lockTarget(n.Input, n.Table, n.Old, kvpb.LockNoKeyUpdate, nil)
	case len(named.Table.Triggers.Matching(catalog.Before, true, catalog.OnUpdate, n.Assigned)) > 0:
		return b.lockTarget(n.Input, n.Table, n.Old, kvpb.LockUpdate, nil)
	}
	ts := make([]*types.T, len(keys))
	for i, key := range keys {
		ts[i] = key.Type()
	}
	perRow := plan.InternalCall("lock_strength", 'i', types.Int4, keys,
		func(_ *types.Context, pairs []types.Datum) (types.Datum, error) {
			for i := 0; i < len(pairs); i += 2 {
				was, is := pairs[i], pairs[i+1]
				if was.Null != is.Null || (!was.Null && types.Compare(ts[i], was, is) != 0) {
					return types.Int(int64(kvpb.LockUpdate)), nil
				}
			}
			return types.Int(int64(kvpb.LockNoKeyUpdate)), nil
		})
	return b.lockTarget(n.Input, n.Table, n.Old, kvpb.LockNoKeyUpdate, perRow)
}

// lockView must precede the binding of a view's query, so that a statement does not hold the tables of a view while it
// waits for that view.
func (b *binder) lockView(v *catalog.View, mode lock.Mode) error {
	if b.c.LockView == nil {
		return nil
	}
	return b.c.LockView(catalog.TableUse{ID: v.ID, Mode: mode})
}
