package querystats

import (
	"math"
	"strings"
	"testing"
	"time"
)

func TestMergeEqualsOneStore(t *testing.T) {
	k, nodes := Key{Query: 1}, []*Store{NewStore(10), NewStore(10), NewStore(10)}
	for i, ms := range []time.Duration{9, 4, 4, 4, 5, 5, 7, 2} {
		nodes[1+i%2].Add(k, "q")
		nodes[1+i%2].Record(&Execution{Key: k, Began: time.Now(), Duration: ms * time.Millisecond, Rows: 2})
	}
	nodes[0].Add(k, "q")
	nodes[0].Record(&Execution{Key: k, Began: time.Now(), Outcome: Failed, Duration: time.Hour, Retries: 3})
	var all []Statement
	for _, s := range nodes {
		all = append(all, s.Statements()...)
	}
	got := Merge(all)[0].Totals
	want := Totals{Calls: 8, Rows: 16, Errors: 1, Retries: 3, Time: 40, Min: 2, Max: 9, Squares: got.Squares}
	if got != want || math.Abs(got.Deviation()-2) > 1e-9 {
		t.Errorf("got %+v with the deviation %g, want %+v with 2", got, got.Deviation(), want)
	}
}

func TestStoreIsBoundedAndKeepsFrequentStatements(t *testing.T) {
	for _, text := range []string{"q", strings.Repeat("q", 1<<20)} {
		s, frequent := NewStore(100), &Execution{Key: Key{Query: -1}, Began: time.Now()}
		s.Add(frequent.Key, text)
		for i := range int64(1000) {
			s.Add(Key{Query: i}, text)
			s.SetPlan(Key{Query: i}, text)
			if known, _ := s.Record(frequent); !known || len(s.entries) > 100 || s.bytes > maxTextBytes {
				t.Fatalf("%d entries with %d bytes; the frequent one is known: %t", len(s.entries), s.bytes, known)
			}
		}
		if n := testing.AllocsPerRun(10, func() { s.Record(frequent) }); n != 0 {
			t.Errorf("Record allocates %g times", n)
		}
		if s.Reset(Key{}); s.bytes != 0 {
			t.Errorf("an empty store has %d bytes", s.bytes)
		}
	}
}
