//go:build integration

package session

import (
	"testing"

	"github.com/cairndb/cairn/cmd/node"
)

// schemaChangesFollowEachOther runs, in one transaction, schema changes that do not lock a table followed by changes
// that do, as migrations commonly do.
func schemaChangesFollowEachOther(t *testing.T, d *node.Demo) {
	c := connect(t, d.Nodes[1], "migration")
	c.run(
		"CREATE TABLE moved (id INT PRIMARY KEY, n INT); INSERT INTO moved VALUES (1, 2); CREATE VIEW first_view AS " +
			"SELECT id FROM moved",
	)
	beside := []string{
		"COMMENT ON TABLE moved IS 'a'", "CREATE VIEW of_moved AS SELECT n FROM moved", "DROP VIEW first_view",
		"GRANT SELECT ON moved TO PUBLIC", "CREATE STATISTICS s ON id, n FROM moved", "CREATE INDEX by_n ON moved (n)",
	}
	for _, first := range beside {
		for _, then := range []string{
			"ALTER TABLE moved ADD m INT", "DROP TABLE moved CASCADE", "LOCK TABLE moved",
			"TRUNCATE moved; ANALYZE moved",
		} {
			if err := c.try("BEGIN; " + first + "; " + then); err != nil {
				t.Errorf("%s, then %s: %v", first, then, err)
			}
			c.run("ROLLBACK")
		}
	}
	c.run(`BEGIN; COMMENT ON TABLE moved IS 'a'; CREATE INDEX by_n ON moved (n);
		SAVEPOINT s; COMMENT ON TABLE moved IS 'b'; ALTER TABLE moved DROP n; ROLLBACK TO s;
		CREATE INDEX by_n_again ON moved (n, id); COMMENT ON COLUMN moved.n IS 'c'; INSERT INTO moved VALUES (2, 3);
		COMMIT`)
	o := connect(t, d.Nodes[2], "observer")
	if got := o.text(`SELECT obj_description('moved'::regclass), col_description('moved'::regclass, 2),
		(SELECT count(*) FROM pg_index WHERE indrelid = 'moved'::regclass AND indisvalid), (SELECT id FROM moved
		WHERE n = 3)`); got != "a|c|3|2" {
		t.Errorf("afterwards: %s", got)
	}
	// Meanwhile another session changes the table's privileges, which takes no lock.
	c.run("BEGIN; COMMENT ON TABLE moved IS 'd'")
	o.run("GRANT SELECT ON moved TO PUBLIC")
	c.run("COMMIT")
	if got := o.text(
		"SELECT obj_description('moved'::regclass), relacl IS NOT NULL FROM pg_class WHERE relname = 'moved'",
	); got != "d|t" {
		t.Errorf("after a comment and a grant at the same time: %s", got)
	}
	c.run("DROP TABLE moved CASCADE")
}
