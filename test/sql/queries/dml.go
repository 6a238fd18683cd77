//go:build integration

package queries

import (
	"fmt"
	"slices"
	"strings"
)

// modification returns a statement that modifies one table.
func (g *generator) modification() marked {
	t := choose(g, g.tables...)
	with, s := g.with(scope{}, 1)
	if g.percent(15) && !strings.Contains(with, "RECURSIVE") {
		return with + g.merge(s, t)
	}
	target := t.name
	if t.view != "" && g.percent(25) {
		target = t.view
	}
	classes := g.classes(1 + g.IntN(2))
	change := choose(g, g.insert, g.update, g.update, g.delete)(s, t, target)
	own := s.with(qualified("x", tableColumns))
	returning := " RETURNING " + selectList(classes, func(c class) marked { return g.expression(own, c, g.IntN(2)) })
	if with == "" && g.percent(25) {
		s.ctes = []relation{{"changed", resultColumns(classes)}}
		rows, _ := g.rows(s, g.classes(2), 1)
		return "WITH changed AS (" + change + returning + ") SELECT" + rows
	}
	return with + change + returning
}

// keyed returns a query with the columns of tableColumns, under the names of resultColumns. Its first column is unique.
func (g *generator) keyed(s scope) (marked, []column) {
	classes := []class{number, number, number, text, sample}
	return fmt.Sprintf("SELECT DISTINCT ON (1) coalesce(c1::int, 3) * %d %% 20 AS c1, c2::int, c3::int, c4, c5 "+
		"FROM (%s) %s ORDER BY 1, 2, 3, 4, 5", 1+g.IntN(4), g.query(s, classes, 1), g.name("q")), resultColumns(classes)
}

func (g *generator) insert(s scope, t *table, target string) marked {
	into := "INSERT INTO " + target + " AS x (id, a, b, t, k) "
	var rows marked
	if g.percent(30) {
		row := func(id int) marked { return g.fill(s, 1, fmt.Sprintf("(%d, @N, @N, @T, @K)", id)) }
		rows = "VALUES " + row(g.IntN(14)) + g.sometimes(50, func() marked { return ", " + row(20) })
	} else {
		rows, _ = g.keyed(s)
	}
	if t.key == nil || t.deferrable || g.percent(20) {
		return into + rows
	}
	// PostgreSQL's minor versions differ in whether DO UPDATE can change a row that a view hides.
	if target != t.name || g.percent(30) {
		return into + rows + " ON CONFLICT DO NOTHING"
	}
	both := s.with(slices.Concat(qualified("x", tableColumns), qualified("excluded", tableColumns)))
	fixed := slices.Concat(t.key, t.partitionKey)
	return fmt.Sprintf("%s%s ON CONFLICT (%s) DO UPDATE SET %s%s", into, rows, strings.Join(t.key, ", "),
		g.assignments(both, fixed), g.sometimes(40, func() marked { return " WHERE " + g.expression(both, truth, 1) }))
}

// assignments returns the list after SET. It assigns neither id nor the columns in fixed.
func (g *generator) assignments(s scope, fixed []string) marked {
	if g.budget > 0 && g.percent(15) {
		return "(b, t) = (" + g.oneRow(s.nested(), []class{number, text}, 0) + ")"
	}
	free := slices.DeleteFunc(slices.Clone(tableColumns[1:]),
		func(c column) bool { return slices.Contains(fixed, c.sql) })
	var list marked
	for i, at := range g.Perm(len(free))[:1+g.IntN(3)] {
		assignment := free[at].sql + " = " + g.expression(s, free[at].class, 2)
		if i > 0 {
			assignment = mark(optional, ", "+assignment)
		}
		list += assignment
	}
	return list
}

// targetRows returns a WHERE clause for UPDATE or DELETE, after a FROM or USING clause if keyword is chosen. A row may
// then have several matches, so nothing else may use the joined columns.
func (g *generator) targetRows(s scope, t *table, keyword string) marked {
	own := s.with(qualified("x", tableColumns))
	switch n := g.IntN(10); {
	case n < 3:
		other := g.from(s, 1)
		both := s.with(slices.Concat(own.own, other.columns))
		return " " + keyword + " " + other.sql + " WHERE " + g.equality(own.own, other.columns) +
			g.sometimes(40, func() marked { return " AND " + g.expression(both, truth, 1) })
	case n < 4: // as in a job queue
		// With a plain IN, PostgreSQL may run the subquery again after each change, and so exceed the limit.
		return fmt.Sprintf(g.pick(" WHERE x.id = ANY (ARRAY(%s))",
			" WHERE x.id IN (WITH picked AS MATERIALIZED (%s) SELECT id FROM picked)"),
			"SELECT id FROM "+t.name+" ORDER BY id LIMIT 3 FOR UPDATE SKIP LOCKED")
	}
	return g.where(own, 1)
}

func (g *generator) update(s scope, t *table, target string) marked {
	set := g.assignments(s.with(qualified("x", tableColumns)), t.key)
	// No new key equals an old one, so the order of the rows does not matter.
	set += g.sometimes(20, func() marked { return ", id = x.id + 2000" })
	return "UPDATE " + target + " x SET " + set + g.targetRows(s, t, "FROM")
}

func (g *generator) delete(s scope, t *table, target string) marked {
	return "DELETE FROM " + target + " x" + g.targetRows(s, t, "USING")
}

func (g *generator) merge(s scope, t *table) marked {
	rows, columns := g.keyed(s)
	source := s.with(qualified("y", columns))
	both := s.with(slices.Concat(source.own, qualified("x", tableColumns)))
	when := func(in scope) marked { return " AND " + g.expression(in, truth, 1) }
	return fmt.Sprintf("MERGE INTO %s x USING (%s) y ON x.id = y.c1", t.name, rows) +
		g.sometimes(50, func() marked {
			return " WHEN MATCHED" + when(both) +
				g.pick(" THEN DELETE", " THEN DO NOTHING")
		}) +
		g.sometimes(80, func() marked { return " WHEN MATCHED THEN UPDATE SET " + g.assignments(both, t.key) }) +
		" WHEN NOT MATCHED" + g.sometimes(30, func() marked { return when(source) }) +
		g.fill(source, 1, " THEN INSERT (id, a, b, t, k) VALUES (y.c1, @N, y.c3, @T, y.c5)") +
		g.mergeEnding(s, both, t)
}

// mergeEnding returns the clauses WHEN NOT MATCHED BY SOURCE and RETURNING.
func (g *generator) mergeEnding(s, both scope, t *table) marked {
	target := s.with(qualified("x", tableColumns))
	return g.sometimes(50, func() marked {
		return g.fill(target, 1, " WHEN NOT MATCHED BY SOURCE AND @B THEN ") +
			g.pick("DELETE", "UPDATE SET "+g.assignments(target, t.key))
	}) + g.fill(both, 1, " RETURNING merge_action() AS c1, @N AS c2, @T AS c3")
}
