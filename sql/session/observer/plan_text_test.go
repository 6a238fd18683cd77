package observer

import (
	"testing"

	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func TestWithoutConstants(t *testing.T) {
	for _, c := range []struct{ plan, want string }{
		{"Filter: (a = 'it''s 1'::text)", "Filter: (a = '?'::text)"},
		{"Filter: ((a1 > -1.5) AND (b = ANY (ARRAY[2,30])))", "Filter: ((a1 > -?) AND (b = ANY (ARRAY[?,?])))"},
		{`Seq Scan on "it's 1"  (cost=0.00..1.50 rows=10)`, `Seq Scan on "it's 1"  (cost=0.00..1.50 rows=10)`},
		{"Filter: ((a = $12) OR (SubPlan 2))", "Filter: ((a = $12) OR (SubPlan 2))"},
		{"Filter: (a = 'unterminated", "Filter: (a = '?'"},
	} {
		if got := withoutConstants(c.plan); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}
