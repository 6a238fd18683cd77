package types

import (
	"cmp"
	"testing"
)

func TestJSONBOrderAndHash(t *testing.T) {
	// The values of a group are equal, and less than those of the next group.
	groups := [][]string{
		{`[]`}, {`null`}, {`""`}, {`"\n"`}, {`"\""`}, {`"a"`}, {`"a,"`}, {`-10`}, {`-9.5`}, {`-9`, `-9.0`},
		{`0`, `-0`, `0.00`}, {`0.5`}, {`1`, `1.0`}, {`1.01`}, {`1.1`}, {`9`}, {`10`, `1e1`, `10.0`}, {`false`},
		{`true`}, {`[2]`}, {`[[]]`}, {`[[3]]`}, {`[[1, 2]]`}, {`[1, "]"]`, `[1.0, "]"]`}, {`[1, 2]`}, {`[[9], 1]`},
		{`[0, 0, 0]`}, {`{}`}, {`{"a": 2}`, `{"a": 1, "a": 2}`}, {`{"aa": 1}`}, {`{"b": 0}`},
		{`{"a": {"c": 1, "bb": 2}, "b": 1}`, `{"b": 1, "a": {"bb": 2, "c": 1}}`},
	}
	var values []Datum
	var ranks []int
	for rank, group := range groups {
		for _, text := range group {
			d, err := Parse(nil, JSONB, text)
			if err != nil {
				t.Fatal(err)
			}
			values, ranks = append(values, d), append(ranks, rank)
		}
	}
	for i, a := range values {
		for j, b := range values {
			want := cmp.Compare(ranks[i], ranks[j])
			if got := cmp.Compare(Compare(JSONB, a, b), 0); got != want {
				t.Errorf("comparing %s with %s gives %d, want %d", a.S, b.S, got, want)
			}
			if same := hashJSON(0, a.S) == hashJSON(0, b.S); same != (want == 0) {
				t.Errorf("%s and %s have the same hash: %v", a.S, b.S, same)
			}
		}
	}
}
