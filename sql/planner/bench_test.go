package planner_test

import (
	"testing"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/plannertest"
)

// BenchmarkBuild measures binding and optimizing a parsed statement, which is the cost of a plan cache miss.
func BenchmarkBuild(b *testing.B) {
	c := plannertest.NewCatalog()
	if err := c.Define(
		"CREATE TABLE accounts (aid int PRIMARY KEY, bid int, abalance int, filler char(84))",
	); err != nil {
		b.Fatal(err)
	}
	for _, x := range []struct{ name, text string }{
		{"point", "SELECT abalance FROM accounts WHERE aid = $1"},
		{"update", "UPDATE accounts SET abalance = abalance + $1 WHERE aid = $2"},
		{"insert", "INSERT INTO accounts VALUES ($1, $2, $3, $4)"},
		{"join", "SELECT count(*) FROM accounts a JOIN accounts b ON a.bid = b.aid WHERE a.abalance > 10"},
		{
			"chain of 8",
			"SELECT count(*) FROM accounts a, accounts b, accounts c, accounts d, accounts e, accounts f, accounts " +
				"g, accounts h " + "WHERE a.bid = b.aid AND b.bid = c.aid AND c.bid = d.aid AND d.bid = e.aid AND " +
				"e.bid = f.aid AND f.bid = g.aid AND g.bid = h.aid",
		},
		{
			"star of 8",
			"SELECT count(*) FROM accounts a, accounts b, accounts c, accounts d, accounts e, accounts f, accounts " +
				"g, accounts h " + "WHERE a.bid = b.aid AND a.bid + 1 = c.aid AND a.bid + 2 = d.aid AND a.bid + 3 = " +
				"e.aid AND a.bid + 4 = f.aid AND a.bid + 5 = g.aid AND a.bid + 6 = h.aid",
		},
		{
			"one key of 8",
			"SELECT count(*) FROM accounts a, accounts b, accounts c, accounts d, accounts e, accounts f, accounts " +
				"g, accounts h " + "WHERE a.bid = b.bid AND b.bid = c.bid AND c.bid = d.bid AND d.bid = e.bid AND " +
				"e.bid = f.bid AND f.bid = g.bid AND g.bid = h.bid",
		},
	} {
		statements, err := postgres.Parse(x.text)
		if err != nil {
			b.Fatal(err)
		}
		var tree parser.Node = statements[0].AST
		context := c.Context(x.text)
		b.Run(x.name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := planner.Build(context, tree); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
