package bind_test

import (
	"testing"

	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/planner/plannertest"
)

// TestScripts checks result types, errors and deparsed SQL. See plannertest.RunScripts for the commands.
func TestScripts(t *testing.T) { plannertest.RunScripts(t, "testdata") }

// TestDefaultsOfManyRowsAreComputedTogether checks that the defaults of a multi-row VALUES are computed in one
// projection, so that a default such as nextval does not need a round trip for each row.
func TestDefaultsOfManyRowsAreComputedTogether(t *testing.T) {
	c := plannertest.NewCatalog()
	if err := c.Define("CREATE TABLE t (a int PRIMARY KEY, b timestamp DEFAULT (CURRENT_TIMESTAMP))"); err != nil {
		t.Fatal(err)
	}
	for text, together := range map[string]bool{
		"INSERT INTO t (a) VALUES (1)": false, "INSERT INTO t (a) VALUES (1), (2)": true,
	} {
		statements, err := postgres.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		p, err := planner.Build(c.Context(text), statements[0].AST)
		if err != nil {
			t.Fatal(err)
		}
		if _, above := p.Root.(*plan.Insert).Input.(*plan.Project); above != together {
			t.Errorf("%s: its input is %T", text, p.Root.(*plan.Insert).Input)
		}
	}
}

// TestStoredConditionMayReturnASet keeps a view of release 0.1.0 working, although its query is now rejected.
func TestStoredConditionMayReturnASet(t *testing.T) {
	const query = "SELECT NOT unnest(ARRAY[true])"
	c := plannertest.NewCatalog()
	if _, err := planner.Build(c.Context(""), bind.StoredNode(query)); err != nil {
		t.Errorf("the stored query: %v", err)
	}
	statements, err := postgres.Parse(query)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := planner.Build(c.Context(query), statements[0].AST); pgerror.Code(err) != pgerror.DatatypeMismatch {
		t.Errorf("the new query: %v", err)
	}
}
