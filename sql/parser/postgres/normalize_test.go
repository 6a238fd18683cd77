package postgres

import "testing"

func TestNormalizer(t *testing.T) {
	scan := func(text string) *Normalizer {
		n := &Normalizer{Text: text, MaxBytes: 60}
		n.Scan()
		return n
	}
	for text, want := range map[string]string{
		`SELECT -1, a - 2, (-.5e-3), f(1)-4`:                `SELECT $1, a - $2, ($3), f($4)-$5`,
		`SELECT E'a\'b', $x$'$x$, U&'d', "it's", t1.c2`:     `SELECT $1, $2, $3, "it's", t1.c2`,
		`SELECT NULL, true WHERE a IS NOT NULL OR NOT true`: `SELECT $1, $2 WHERE a IS NOT NULL OR NOT $3`,
		`SELECT 1::numeric(5, 2) ORDER BY 1, f(2, 3), 4 LIMIT 5`: `SELECT $1::numeric(5, 2) ` +
			`ORDER BY 1, f($2, $3), 4 LIMIT $4`,
	} {
		if n := scan(text); n.Normalized() != want || n.ID() != scan(want).ID() {
			t.Errorf("%s becomes %s with ID %d, want %s with %d", text, n.Normalized(), n.ID(), want, scan(want).ID())
		}
		for end := range text {
			scan(text[:end]).Normalized() // An incomplete token must not cause a panic.
		}
	}
	if scan("select  A /* c */ from t").ID() != scan("SELECT a FROM t").ID() {
		t.Error("case, white space or a comment changes the ID")
	}
	for _, pair := range [][2]string{{`"a"`, `"A"`}, {"a b", "ab"}, {"ORDER BY 1", "ORDER BY 2"}, {"a - 1", "a + 1"}} {
		if scan(pair[0]).ID() == scan(pair[1]).ID() {
			t.Errorf("%q have the same ID", pair)
		}
	}
}
