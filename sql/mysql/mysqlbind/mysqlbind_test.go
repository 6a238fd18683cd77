package mysqlbind_test

import (
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// These tests need no MariaDB. test/sql/mysql compares many more statements with it.

func TestOperandsAreConverted(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Script(t, c, `SET dialect = mysql -> SET
		SELECT 1 = '1.0', 'a' = 'A', 7 / 2, 7 DIV 2 -> (1,1,3.5000,3)
		SELECT COALESCE(NULL, 1, 2.50) -> (1.00)
		SELECT CAST(0 AS UNSIGNED) - 1 -> 22003
		SELECT (1, 2) = 1 -> 42601`)
}

func TestDeclaredTypesApplyInEveryDialect(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Script(t, c, `SET dialect = mysql -> SET
		CREATE TABLE t (n TINYINT UNSIGNED, size ENUM('small', 'large')) -> CREATE TABLE
		INSERT INTO t VALUES ('7', 2) -> INSERT 0 1
		SELECT size, size + 0 FROM t -> (large,2)
		SET dialect = postgres -> SET
		INSERT INTO t VALUES (256, 'small') -> 22003
		INSERT INTO t VALUES (255, 'SMALL') RETURNING size -> (small)`)
}
