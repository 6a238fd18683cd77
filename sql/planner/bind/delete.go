package bind

import (
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// delete binds DELETE. s is nil for a top-level statement.
func (b *binder) delete(s *scope, e *parser.Delete) (*query, error) {
	if s == nil {
		s = &scope{top: true}
	}
	b.writes = true
	return b.withCTEs(s, e.With, func() (*query, error) {
		if len(e.Targets) > 0 {
			return b.deleteJoined(s, e)
		}
		target, err := b.target(s, e.Table, catalog.MayDelete, plan.TagDelete)
		if err != nil {
			return nil, err
		}
		clauses := ruleClauses{returning: len(e.Returning) > 0, cursor: e.Cursor}
		rules, err := b.applyRules(target, plan.TagDelete, clauses)
		if err != nil {
			return nil, err
		}
		t, view := target.table, target.view
		node, scan, err := b.changedRows(s, target, e.Table, e.Alias, e.Using, e.Where)
		if err == nil {
			node, err = b.currentOf(e.Cursor, node, scan, view)
		}
		if err == nil {
			node, err = b.orderAndLimit(s, node, &e.Tail)
		}
		if err != nil {
			return nil, err
		}
		if rules.any() {
			rows := b.changedRuleRows(target, node, scan, plan.TagDelete, nil)
			if rules.substitutes() {
				return b.substituteChange(s, &rules, target, scan, rows, e.Returning)
			}
			if node, err = b.divert(&rules, node, rows); err != nil {
				return nil, err
			}
		}
		node = b.lockBelowLimit(node, t, scan.Columns, kvpb.LockUpdate)
		out, err := b.deleteOf(&plan.Delete{Input: node, Table: t, Old: scan.Columns, Dedupe: len(e.Using) > 0})
		if err != nil {
			return nil, err
		}
		node = triggered(out)
		if len(e.Returning) > 0 {
			node = b.showDeleter(s, scan, node)
			s.oldRow, s.newRow = s.relations[0].present, s.relations[0].absent
		}
		q, err := b.returning(s, node, e.Returning)
		if err != nil {
			return nil, err
		}
		return q, b.filterRows(target.use, catalog.DeleteCommand)
	})
}

// deleteOf completes a Delete, of which the caller has set Input, Table, Old, Dedupe and Merge.
func (b *binder) deleteOf(out *plan.Delete) (_ *plan.Delete, err error) {
	if err := b.checkReplicaIdentity(out.Table, catalog.OnDelete); err != nil {
		return nil, err
	}
	if triggers := b.rowTriggers(plan.RowTriggers{
		Input: out.Input, Table: out.Table, Event: catalog.OnDelete, Old: out.Old, Dedupe: out.Dedupe, Merge: out.Merge,
	}, nil); triggers != nil {
		out.Input = triggers
	}
	out.IndexExpressions, err = IndexExpressions(b.c, out.Table)
	return out, err
}
