package bind

import (
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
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
	node := &plan.LockRows{Input: q.node}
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
	if len(q.e.Locks) == 0 && q.e.Limit == nil && q.e.Offset == nil && b.trace == nil {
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
			name != "" && slices.ContainsFunc(l.Of, func(of *parser.TableName) bool { return of.Name == name }) {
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
	if r.nullable {
		return pgerror.Newf(pgerror.FeatureNotSupported, "%s cannot be applied to the nullable side of an outer join",
			lockName(l.Strength))
	}
	if r.query {
		for _, t := range r.locked {
			addLockedTable(node, t)
		}
		return nil
	}
	lock := plan.Locking{Strength: lockStrengths[l.Strength], Wait: lockWaits[l.Wait]}
	addLockedTable(node, plan.LockedTable{Table: r.table, Keys: keyIDs(r.table, r.scan.Columns), Lock: lock})
	return nil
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
