package sql_test

import (
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestAlterSequenceWithConcurrentUse checks that no value is committed twice when a session takes values of a sequence
// that another one has altered through its identity column, which does not lock the sequence.
func TestAlterSequenceWithConcurrentUse(t *testing.T) {
	s := sqlscript.StartNode(t)
	altering, other := s.Connect(t, ""), s.Connect(t, "")
	sqltest.Rows(t, other, "create table t (id int generated always as identity)")
	sqltest.Script(t, altering,
		"begin; alter table t alter id set increment 2 -> ALTER TABLE\nselect nextval('t_id_seq') -> (1)")
	sqltest.Script(t, other, "select nextval('t_id_seq') -> (1)")
	sqltest.Script(t, altering, "commit -> 40001\nbegin; alter table t alter id set increment 10 -> ALTER TABLE")
	sqltest.Script(t, other, "select nextval('t_id_seq') -> (2)")
	sqltest.Script(t, altering, "commit -> COMMIT\nselect nextval('t_id_seq') -> (12)")
}
