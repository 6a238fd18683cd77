package pgwire

import "testing"

// TestAlteredSequenceBesideOthers checks that no value is committed twice when a session takes values of a sequence that
// another one has altered.
func TestAlteredSequenceBesideOthers(t *testing.T) {
	s := newStack(t, nil)
	altering, other := s.connect(t, ""), s.connect(t, "")
	code(t, other, "create sequence s")
	script(t, altering, "begin; alter sequence s increment 2 -> ALTER SEQUENCE\nselect nextval('s') -> (1)")
	script(t, other, "select nextval('s') -> (1)")
	script(t, altering, "commit -> 40001\nbegin; alter sequence s increment 10 -> ALTER SEQUENCE")
	script(t, other, "select nextval('s') -> (2)")
	script(t, altering, "commit -> COMMIT\nselect nextval('s') -> (12)")
}
