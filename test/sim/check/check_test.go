package check

import (
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func r(key int, list ...int64) Operation   { return Operation{Key: key, List: list} }
func w(key int, element int64) Operation   { return Operation{Key: key, Append: element} }
func committed(o ...Operation) Transaction { return Transaction{Operations: o} }
func aborted(o ...Operation) Transaction   { return Transaction{Operations: o, Outcome: Aborted} }
func unknown(o ...Operation) Transaction   { return Transaction{Operations: o, Outcome: Unknown} }
func final(lists ...[]int64) (m map[int][]int64) {
	m = map[int][]int64{}
	for i, l := range lists {
		m[i] = l
	}
	return m
}

// name returns an anomaly's name without its parenthesized description.
func name(a *Anomaly) string {
	if a == nil {
		return ""
	}
	first, _, _ := strings.Cut(a.Name, " (")
	return first
}

func TestListsTellsAnomaliesApart(t *testing.T) {
	for _, c := range []struct {
		name    string
		history []Transaction
		final   map[int][]int64
		want    [3]string // for each of the three levels
	}{
		{
			"good",
			[]Transaction{
				committed(w(0, 1), w(1, 2)), committed(r(0, 1), r(1, 2), w(0, 3)), unknown(w(0, 4)), aborted(w(1, 5)),
			},
			final([]int64{1, 3}, []int64{2}), [3]string{},
		},
		{
			"an unknown one has committed", []Transaction{unknown(w(0, 1)), committed(r(0, 1))}, final([]int64{1}),
			[3]string{},
		},
		{
			"own writes", []Transaction{committed(w(0, 1), r(0, 1), w(0, 2), r(0, 1, 2))}, final([]int64{1, 2}),
			[3]string{},
		},
		{
			"G0", []Transaction{committed(w(0, 1), w(1, 2)), committed(w(0, 3), w(1, 4))},
			final([]int64{1, 3}, []int64{4, 2}), [3]string{"G0", "G0", "G0"},
		},
		{"G1a", []Transaction{aborted(w(0, 1)), committed(r(0, 1))}, final(nil), [3]string{"G1a", "G1a", "G1a"}},
		{
			"G1b", []Transaction{committed(w(0, 1), w(0, 2)), committed(r(0, 1))}, final([]int64{1, 2}),
			[3]string{"G1b", "G1b", "G1b"},
		},
		{
			"G1c", []Transaction{committed(w(0, 1), r(1, 2)), committed(w(1, 2), r(0, 1))},
			final([]int64{1}, []int64{2}), [3]string{"G1c", "G1c", "G1c"},
		},
		{
			"read skew", []Transaction{committed(w(0, 1), w(1, 2)), committed(r(0), r(1, 2))},
			final([]int64{1}, []int64{2}), [3]string{"G-single", "G-single", ""},
		},
		{
			"lost update", []Transaction{committed(r(0), w(0, 1)), committed(r(0), w(0, 2))}, final([]int64{1, 2}),
			[3]string{"G-single", "G-single", ""},
		},
		{
			"write skew", []Transaction{committed(r(0), w(1, 1)), committed(r(1), w(0, 2))},
			final([]int64{2}, []int64{1}), [3]string{"G2", "", ""},
		},
		{
			"long fork",
			[]Transaction{committed(w(0, 1)), committed(w(1, 2)), committed(r(0, 1), r(1)), committed(r(0), r(1, 2))},
			final([]int64{1}, []int64{2}), [3]string{"G2", "", ""},
		},
		{
			"an acknowledged write is lost", []Transaction{committed(w(0, 1))}, final(nil),
			[3]string{"lost write", "lost write", "lost write"},
		},
		{
			"a version is lost", []Transaction{unknown(w(0, 1)), committed(r(0, 1)), committed(w(0, 2))},
			final([]int64{2}), [3]string{"lost write", "lost write", "lost write"},
		},
		{
			"undone", []Transaction{aborted(w(0, 1))}, final([]int64{1}),
			[3]string{"undone write", "undone write", "undone write"},
		},
		{
			"twice", []Transaction{committed(w(0, 1))}, final([]int64{1, 1}),
			[3]string{"written twice", "written twice", "written twice"},
		},
		{"from nowhere", nil, final([]int64{7}), [3]string{"out of thin air", "out of thin air", "out of thin air"}},
		{
			"blind to itself", []Transaction{committed(w(0, 1), r(0))}, final([]int64{1}),
			[3]string{"internal", "internal", "internal"},
		},
	} {
		for level, want := range c.want {
			a := Lists(c.history, c.final, Level(level))
			if got := name(a); got != want {
				t.Errorf("%s at %s: %q, want %q (%v)", c.name, Level(level), got, want, a)
			}
		}
	}
}

func TestCyclesAreExplained(t *testing.T) {
	a := Lists([]Transaction{committed(r(0), w(1, 1)), committed(r(1), w(0, 2))},
		final([]int64{2}, []int64{1}), Serializable)
	want := `G2 (anti-dependencies: write skew):
  transaction 0 (committed, of client 0) read list 0 without 2, appended by transaction 1 (committed, of client 0)
  transaction 1 (committed, of client 0) read list 1 without 1, appended by transaction 0 (committed, of client 0)`
	if a.Error() != want {
		t.Errorf("%s\nwant\n%s", a.Error(), want)
	}
}

func TestBank(t *testing.T) {
	for want, reads := range map[string][]BankRead{
		"":                 {{Balances: []int64{5, 5}}, {Balances: []int64{0, 10}}},
		"wrong total":      {{Balances: []int64{5, 5}}, {Balances: []int64{5, 4}}},
		"negative balance": {{Balances: []int64{-1, 11}}},
	} {
		if got := name(Bank(reads, 10)); got != want {
			t.Errorf("%v: %q, want %q", reads, got, want)
		}
	}
}

func at(begin, end time.Duration) Interval { return Interval{begin, end} }

func TestSet(t *testing.T) {
	add := func(e int64, o Outcome) Insertion { return Insertion{e, o, at(1, 2)} }
	for _, c := range []struct {
		insertions []Insertion
		reads      []SetRead
		final      []int64
		want       string
	}{
		{
			[]Insertion{add(1, Committed), add(2, Unknown), add(3, Unknown), add(4, Aborted)},
			[]SetRead{{[]int64{1}, at(3, 4)}}, []int64{1, 2}, "",
		},
		{[]Insertion{add(1, Committed)}, nil, nil, "lost element"},
		{[]Insertion{add(1, Aborted)}, nil, []int64{1}, "resurrected element"},
		{[]Insertion{add(1, Committed)}, nil, []int64{1, 1}, "inserted twice"},
		{nil, nil, []int64{1}, "out of thin air"},
		{[]Insertion{add(1, Committed)}, []SetRead{{nil, at(3, 4)}}, []int64{1}, "stale read"},
		{[]Insertion{add(1, Committed)}, []SetRead{{nil, at(0, 4)}}, []int64{1}, ""},
		{[]Insertion{add(1, Unknown)}, []SetRead{{[]int64{1}, at(0, 4)}}, nil, "dirty read"},
	} {
		if got := name(Set(c.insertions, c.reads, c.final)); got != c.want {
			t.Errorf("%v: %q, want %q", c, got, c.want)
		}
	}
}

func TestMonotonicSequentialLongForkCounter(t *testing.T) {
	ts := func(n int64) hlc.Timestamp { return hlc.Timestamp{WallTime: n} }
	for i, c := range []struct {
		got  *Anomaly
		want string
	}{
		{
			Monotonic([]Step{{1, ts(1), Committed}, {3, ts(3), Committed}, {2, hlc.Timestamp{}, Unknown}},
				[]int64{1, 2, 3}),
			"",
		},
		{Monotonic([]Step{{2, ts(1), Committed}, {1, ts(3), Committed}}, []int64{1, 2}), "not monotonic"},
		{Monotonic([]Step{{1, ts(1), Committed}, {1, ts(3), Committed}}, []int64{1}), "not monotonic"},
		{Monotonic([]Step{{1, ts(1), Committed}}, nil), "lost value"},
		{Sequential([]ReverseRead{{[]bool{false, true, true}}, {[]bool{false, false}}}), ""},
		{Sequential([]ReverseRead{{[]bool{true, false, true}}}), "not sequential"},
		{LongFork([]Observation{{Seen: []bool{true, false}}, {Seen: []bool{true, true}}}), ""},
		{LongFork([]Observation{{Seen: []bool{true, false}}, {Seen: []bool{false, true}}}), "long fork"},
		{Counter([]Count{{1, Committed}, {1, Unknown}, {1, Aborted}}, 2), ""},
		{Counter([]Count{{1, Committed}, {1, Unknown}}, 3), "wrong count"},
		{Counter([]Count{{1, Committed}}, 0), "wrong count"},
	} {
		if got := name(c.got); got != c.want {
			t.Errorf("%d: %q, want %q", i, got, c.want)
		}
	}
}

func TestRegisters(t *testing.T) {
	write := func(v int64, o Outcome, begin, end time.Duration) RegisterOperation {
		return RegisterOperation{Client: int(v), Kind: Write, Value: v, Outcome: o, Interval: at(begin, end)}
	}
	read := func(v int64, begin, end time.Duration) RegisterOperation {
		return RegisterOperation{Client: 9, Kind: Read, Value: v, Interval: at(begin, end)}
	}
	swap := RegisterOperation{Client: 3, Kind: CompareAndSet, Expected: 1, Value: 2, Interval: at(3, 4)}
	for i, c := range []struct {
		history []RegisterOperation
		want    string
	}{
		{[]RegisterOperation{write(1, Committed, 1, 2), read(1, 3, 4)}, ""},
		{[]RegisterOperation{write(1, Committed, 1, 2), read(0, 3, 4)}, "not linearizable"},
		{[]RegisterOperation{write(1, Committed, 1, 5), read(0, 3, 4)}, ""},
		{[]RegisterOperation{write(1, Unknown, 1, 2), read(0, 3, 4), read(1, 5, 6)}, ""},
		{[]RegisterOperation{write(1, Unknown, 1, 2), read(1, 3, 4), read(0, 5, 6)}, "not linearizable"},
		{[]RegisterOperation{write(1, Aborted, 1, 2), read(1, 3, 4)}, "not linearizable"},
		{[]RegisterOperation{write(1, Committed, 1, 2), swap, read(2, 5, 6)}, ""},
		{[]RegisterOperation{swap}, "not linearizable"},
	} {
		if got := name(Registers(c.history)); got != c.want {
			t.Errorf("%d: %q, want %q", i, got, c.want)
		}
	}
}
