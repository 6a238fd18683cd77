package sql_test

import (
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestRetypingAKeyToOwnPartition is not a script, because PostgreSQL 17 cannot add such a foreign key.
func TestRetypingAKeyToOwnPartition(t *testing.T) {
	sqltest.Script(t, sqlscript.StartNode(t).Connect(t, ""), `
		CREATE TABLE tree (id int PRIMARY KEY, parent int) PARTITION BY RANGE (id) -> CREATE TABLE
		CREATE TABLE roots PARTITION OF tree DEFAULT -> CREATE TABLE
		INSERT INTO tree VALUES (1, 1) -> INSERT 0 1
		ALTER TABLE tree ADD FOREIGN KEY (parent) REFERENCES roots -> ALTER TABLE
		ALTER TABLE tree ALTER parent TYPE bigint USING parent + 1 -> 23503
		ALTER TABLE tree ALTER parent TYPE bigint -> ALTER TABLE
		INSERT INTO tree VALUES (2, 3) -> 23503`)
}
