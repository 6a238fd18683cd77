package mysql_test

import (
	"context"
	"testing"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestOrphanOfFirstReleaseMustBeReplaced removes the source of an orphaned view, which release 0.1.0 does not record.
// Its query converts to the types of the dropped table, so it would round the values of the new one.
func TestOrphanOfFirstReleaseMustBeReplaced(t *testing.T) {
	n := sqlscript.StartNode(t)
	c := n.Connect(t, "")
	sqltest.Script(t, c, `SET dialect = mysql -> SET
		CREATE TABLE t (n INT); CREATE VIEW v AS SELECT 1 + n AS m FROM t; DROP TABLE t -> DROP TABLE`)
	forget := func(ctx context.Context, x *catalog.Transaction) error {
		r, err := x.Relation(ctx, catalog.Name{Schema: "public", Object: "v"})
		if err != nil {
			return err
		}
		v := catalog.Clone(r.(*catalog.View))
		v.Source = nil
		return x.Write(ctx, v)
	}
	names := catalog.Names{Database: "postgres", User: "postgres"}
	if err := n.Catalog.Run(t.Context(), "forget the source", names, forget); err != nil {
		t.Fatal(err)
	}
	sqltest.Script(t, c, `CREATE TABLE t (n DECIMAL(2, 1)); INSERT INTO t VALUES (0.4) -> INSERT 0 1
		SELECT * FROM v -> 42P01
		CREATE OR REPLACE VIEW v AS SELECT 1 + n AS m FROM t; SELECT * FROM v -> (1.4)`)
}
