package bind

import (
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// This file implements MySQL's multi-table UPDATE and DELETE, which name their targets among the relations of a FROM
// clause. Each target gets its own Update or Delete node, and all of them read the same snapshot.

// joinedRows holds the scope and the input rows for one target of a multi-table statement.
type joinedRows struct {
	s    *scope
	node plan.Node
}

func (b *binder) joinedRows(
	outer *scope, from []parser.TableExpression, where parser.Expression, tail *parser.Tail,
) (j joinedRows, err error) {
	j.s = &scope{ctes: outer.ctes, top: true, writable: true}
	if j.node, err = b.from(j.s, from); err != nil {
		return j, err
	}
	if j.node, err = b.where(j.s, j.node, where); err != nil {
		return j, err
	}
	j.node, err = b.orderAndLimit(j.s, j.node, tail)
	return j, err
}

// changeJoined binds a multi-table UPDATE or DELETE by calling change once for each table in targets. Each target needs
// its own plan for the joined rows: the first target uses the parameter first, and the callback again binds FROM and
// WHERE once more for each of the others.
func (b *binder) changeJoined(first joinedRows, again func() (joinedRows, error), targets []parser.TableName,
	need catalog.Privileges,
	change func(j joinedRows, r *relation) (plan.Node, error)) (*query, error) {
	all := &plan.With{Input: &plan.Values{}}
	var changed []catalog.ID
	for i, name := range targets {
		j, err := first, error(nil)
		if i > 0 {
			if j, err = again(); err != nil {
				return nil, err
			}
		}
		r, err := b.relationNamed(j.s, name.Schema, name.Name, name.Position)
		switch {
		case err != nil:
			return nil, err
		case r == nil:
			return nil, b.positioned(
				pgerror.Newf(pgerror.UndefinedTable,
					"Unknown table '%s' in multi-table statement", name.Name),
				name.Position,
			)
		case r.scan == nil || r.table.Query != "":
			return nil, b.unsupported(name.Position, "changing a view or a subquery together with other relations")
		case slices.Contains(changed, r.table.ID):
			return nil, b.unsupported(name.Position, "changing one table under two names")
		}
		if r.use.security != nil {
			return nil, b.unsupported(name.Position, "this form of UPDATE or DELETE with row-level security")
		}
		r.use.need |= need
		if len(r.table.Rules) > 0 {
			return nil, pgerror.Unsupported("a multi-table UPDATE or DELETE of a table with rules")
		}
		b.changed = append(b.changed, r.table)
		changed = append(changed, r.table.ID)
		if r.nullable {
			j.node = &plan.Filter{
				Input:      j.node,
				Conditions: []plan.Scalar{isMissing(b.Variable(r.presence()), true)},
			}
		}
		node, err := change(j, r)
		if err != nil {
			return nil, err
		}
		node = triggered(node)
		if len(targets) == 1 {
			return &query{node: node}, nil
		}
		all.CTEs = append(all.CTEs, plan.WithQuery{CTE: &plan.CTE{Name: name.Name, SetsRowCount: true}, Query: node})
	}
	return &query{node: all}, nil
}

func (b *binder) updateJoined(s *scope, e *parser.Update) (*query, error) {
	rows := func() (joinedRows, error) { return b.joinedRows(s, e.From, e.Where, &e.Tail) }
	first, err := rows()
	if err != nil {
		return nil, err
	}
	var targets []parser.TableName
	assigned := map[string][]parser.Assignment{}
	for _, a := range e.Set {
		name, err := b.ownerOf(first.s, a.Columns[0])
		if err != nil {
			return nil, err
		}
		if assigned[name] == nil {
			targets = append(targets, parser.TableName{Position: a.Position, Name: name})
		}
		assigned[name] = append(assigned[name], a)
	}
	return b.changeJoined(first, rows, targets, catalog.MayUpdate, func(j joinedRows, r *relation) (plan.Node, error) {
		j.s.clause = clauseUpdate
		set, err := b.assignInOrder(j.s, r.table, r.scan.Columns, assigned[r.name], storeMode{loose: true})
		if err != nil {
			return nil, err
		}
		return b.updateOf(r.use,
			&plan.Update{Input: j.node, Table: r.table, Old: r.scan.Columns, Dedupe: len(j.s.mentioned) > 1},
			set, false)
	})
}

// ownerOf returns the name of the relation to which an assigned column belongs.
func (b *binder) ownerOf(s *scope, c parser.InsertColumn) (owner string, _ error) {
	if c.Table != "" {
		return c.Table, nil
	}
	for _, r := range s.mentioned {
		if _, n := r.column(b, c.Name); n > 0 && owner != "" {
			return "", b.fail(c.Position, pgerror.AmbiguousColumn, "column reference %q is ambiguous", c.Name)
		} else if n > 0 {
			owner = r.name
		}
	}
	if owner == "" {
		return "", b.unknownColumn(s, "", c.Name, c.Position)
	}
	return owner, nil
}

func (b *binder) deleteJoined(s *scope, e *parser.Delete) (*query, error) {
	rows := func() (joinedRows, error) { return b.joinedRows(s, e.Using, e.Where, &e.Tail) }
	first, err := rows()
	if err != nil {
		return nil, err
	}
	return b.changeJoined(first, rows, e.Targets, catalog.MayDelete,
		func(j joinedRows, r *relation) (plan.Node, error) {
			node := b.lockBelowLimit(j.node, r.table, r.scan.Columns, kvpb.LockUpdate)
			return b.deleteOf(
				&plan.Delete{Input: node, Table: r.table, Old: r.scan.Columns, Dedupe: len(j.s.mentioned) > 1})
		})
}
