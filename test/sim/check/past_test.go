package check

import (
	"testing"

	"github.com/cairndb/cairn/kv/hlc"
)

func TestPast(t *testing.T) {
	at := func(n int64) hlc.Timestamp { return hlc.Timestamp{WallTime: n} }
	writes := []PastWrite{
		{Keys: []int{0, 1}, Value: 1, At: at(10)}, {Keys: []int{0}, Value: 2, At: at(30)},
		{Keys: []int{1}, Value: 3, At: at(20)}, {Keys: []int{0}, Value: 4, Outcome: Unknown},
		{Keys: []int{0}, Value: 5, Outcome: Aborted},
	}
	for _, c := range []struct {
		name  string
		reads []PastRead
		want  string
	}{
		{"nothing yet", []PastRead{{At: at(9), Values: []int64{0, 0}}}, ""},
		{"at the very moment", []PastRead{{At: at(10), Values: []int64{1, 1}}}, ""},
		{
			"each key has its own",
			[]PastRead{{At: at(30), Values: []int64{2, 3}}, {At: at(25), Values: []int64{1, 3}}}, "",
		},
		{
			"an unknown one has committed",
			[]PastRead{
				{At: at(25), Values: []int64{4, 3}}, {At: at(15), Values: []int64{1, 1}},
				{At: at(35), Values: []int64{2, 3}},
			},
			"",
		},
		{"a write is missing", []PastRead{{At: at(40), Values: []int64{1, 3}}}, "wrong historical value"},
		{"one of two", []PastRead{{At: at(15), Values: []int64{1, 0}}}, "wrong historical value"},
		{"from the future", []PastRead{{At: at(15), Values: []int64{2, 1}}}, "wrong historical value"},
		{
			"an unknown one is gone again",
			[]PastRead{{At: at(15), Values: []int64{4, 1}}, {At: at(16), Values: []int64{1, 1}}},
			"wrong historical value",
		},
		{"rolled back", []PastRead{{At: at(15), Values: []int64{5, 1}}}, "undone write"},
		{"another key's", []PastRead{{At: at(25), Values: []int64{3, 3}}}, "out of thin air"},
		{"nobody's", []PastRead{{At: at(25), Values: []int64{9, 3}}}, "out of thin air"},
	} {
		if got := name(Past(writes, c.reads)); got != c.want {
			t.Errorf("%s: %q, not %q", c.name, got, c.want)
		}
	}
}
