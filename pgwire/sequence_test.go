package pgwire

import "testing"

// TestAlteredSequenceBesideOthers checks that no value is committed twice when a session takes values of a sequence
// that another one has altered through its identity column, which does not lock the sequence.
func TestAlteredSequenceBesideOthers(t *testing.T) {
	s := newStack(t, nil)
	altering, other := s.connect(t, ""), s.connect(t, "")
	code(t, other, "create table t (id int generated always as identity)")
	script(t, altering,
		"begin; alter table t alter id set increment 2 -> ALTER TABLE\nselect nextval('t_id_seq') -> (1)")
	script(t, other, "select nextval('t_id_seq') -> (1)")
	script(t, altering, "commit -> 40001\nbegin; alter table t alter id set increment 10 -> ALTER TABLE")
	script(t, other, "select nextval('t_id_seq') -> (2)")
	script(t, altering, "commit -> COMMIT\nselect nextval('t_id_seq') -> (12)")
}
