package sql_test

import (
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// A definition is stored as it was written, so it could not keep the meaning that the setting gives it.
func TestDefinitionsRefuseTransformedNulls(t *testing.T) {
	sqltest.Script(t, sqlscript.StartNode(t).Connect(t, ""), `CREATE TABLE t (n int) -> CREATE TABLE
		SET transform_null_equals = on -> SET
		CREATE VIEW v AS SELECT n = NULL FROM t -> 0A000
		CREATE INDEX ON t (n) WHERE n = NULL -> 0A000
		ALTER TABLE t ADD CHECK (n = NULL) -> 0A000
		ALTER TABLE t ADD b bool GENERATED ALWAYS AS (n = NULL) STORED -> 0A000
		CREATE POLICY p ON t USING (n = NULL) -> 0A000
		CREATE RULE r AS ON INSERT TO t WHERE NEW.n = NULL DO INSTEAD NOTHING -> 0A000
		CREATE DOMAIN d AS int CHECK (VALUE = NULL) -> 0A000
		CREATE FUNCTION f(n int) RETURNS bool RETURN n = NULL -> 0A000`)
}
