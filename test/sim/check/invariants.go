package check

import (
	"fmt"
	"slices"
	"sort"

	"github.com/cairndb/cairn/kv/hlc"
)

// BankRead holds the balances of all accounts as one transaction read them.
type BankRead struct {
	Balances []int64
	Client   int
}

// Bank checks that every read has the expected total and no negative balance.
func Bank(reads []BankRead, total int64) *Anomaly {
	for i, r := range reads {
		var sum int64
		for _, b := range r.Balances {
			sum += b
			if b < 0 {
				return found("negative balance", "read %d, of client %d, saw %v", i, r.Client, r.Balances)
			}
		}
		if sum != total {
			return found("wrong total", "read %d, of client %d, saw %v, in total %d instead of %d", i, r.Client,
				r.Balances, sum, total)
		}
	}
	return nil
}

// Insertion is an element that was added to a set.
type Insertion struct {
	Element int64
	Outcome Outcome
	Interval
}

// SetRead holds the elements of a set as one transaction read them.
type SetRead struct {
	Elements []int64
	Interval
}

// Set checks that the final set contains each committed element exactly once and no aborted element. It also checks
// that a read saw every insertion that was acknowledged before it began.
func Set(insertions []Insertion, reads []SetRead, final []int64) *Anomaly {
	there := map[int64]bool{}
	for _, e := range final {
		if there[e] {
			return found("inserted twice", "element %d", e)
		}
		there[e] = true
	}
	known := map[int64]bool{}
	for _, i := range insertions {
		known[i.Element] = true
		switch {
		case i.Outcome == Committed && !there[i.Element]:
			return found("lost element", "%d was acknowledged at %s and is gone", i.Element, i.End)
		case i.Outcome == Aborted && there[i.Element]:
			return found("resurrected element", "%d was rolled back and is there", i.Element)
		}
	}
	for _, e := range final {
		if !known[e] {
			return found("out of thin air", "element %d was never inserted", e)
		}
	}
	for _, r := range reads {
		seen := make(map[int64]bool, len(r.Elements))
		for _, e := range r.Elements {
			seen[e] = true
			if !there[e] {
				return found("dirty read", "a read at %s saw element %d, which is not there in the end", r.Begin, e)
			}
		}
		for _, i := range insertions {
			if i.Outcome == Committed && i.End < r.Begin && !seen[i.Element] {
				return found("stale read", "element %d was acknowledged at %s; a read from %s to %s did not see it",
					i.Element, i.End, r.Begin, r.End)
			}
		}
	}
	return nil
}

// Step is a transaction that read the maximum of all keys and wrote the next higher value.
type Step struct {
	Value   int64
	At      hlc.Timestamp // commit timestamp, or zero if unknown
	Outcome Outcome
}

// Monotonic checks that the values strictly increase with their commit timestamps, and that no committed value is
// missing from final.
func Monotonic(steps []Step, final []int64) *Anomaly {
	var committed []Step
	for _, s := range steps {
		if s.Outcome == Committed {
			committed = append(committed, s)
		}
	}
	sort.SliceStable(committed, func(i, j int) bool { return committed[i].At.Less(committed[j].At) })
	for i := 1; i < len(committed); i++ {
		if before, now := committed[i-1], committed[i]; before.Value >= now.Value {
			return found("not monotonic", "%d was written at %s, and %d at %s", before.Value, before.At,
				now.Value, now.At)
		}
	}
	for _, s := range committed {
		if !slices.Contains(final, s.Value) {
			return found("lost value", "%d was written at %s and is gone", s.Value, s.At)
		}
	}
	return nil
}

// ReverseRead is a reader's view of keys that one client wrote in order, each in its own transaction. The reader read
// them in the reverse order.
type ReverseRead struct {
	// Seen reports whether each key existed, from the last written to the first.
	Seen []bool
}

// Sequential checks that a reader that saw a write also saw all earlier writes of the same client.
func Sequential(reverseReads []ReverseRead) *Anomaly {
	for i, t := range reverseReads {
		at := slices.Index(t.Seen, true)
		if at < 0 {
			continue
		}
		if missing := slices.Index(t.Seen[at:], false); missing >= 0 {
			return found("not sequential", "reader %d saw write %d and then not write %d of the same client",
				i, len(t.Seen)-at, len(t.Seen)-at-missing)
		}
	}
	return nil
}

// Observation records which of a group of write-once keys a transaction saw.
type Observation struct {
	Seen   []bool
	Client int
}

// LongFork checks that, of any two observations of the same keys, one is a subset of the other.
func LongFork(observations []Observation) *Anomaly {
	for i, a := range observations {
		for j, b := range observations[:i] {
			if len(a.Seen) != len(b.Seen) {
				continue
			}
			onlyA, onlyB := -1, -1
			for k := range a.Seen {
				switch {
				case a.Seen[k] && !b.Seen[k]:
					onlyA = k
				case b.Seen[k] && !a.Seen[k]:
					onlyB = k
				}
			}
			if onlyA >= 0 && onlyB >= 0 {
				return &Anomaly{Name: "long fork", Explanation: []string{
					fmt.Sprintf("reader %d, of client %d, saw write %d and not write %d", i, a.Client, onlyA, onlyB),
					fmt.Sprintf("reader %d, of client %d, saw write %d and not write %d", j, b.Client, onlyB, onlyA),
				}}
			}
		}
	}
	return nil
}

// Count is an increment of a counter.
type Count struct {
	Delta   int64
	Outcome Outcome
}

// Counter checks that the final value includes all committed increments, and otherwise only increments with an unknown
// outcome.
func Counter(counts []Count, final int64) *Anomaly {
	var least, most int64
	for _, c := range counts {
		switch c.Outcome {
		case Committed:
			least += c.Delta
			most += c.Delta
		case Unknown:
			most += c.Delta
		}
	}
	if final < least || final > most {
		return found("wrong count", "the counter is %d; %d were acknowledged, %d at most can have been counted",
			final, least, most)
	}
	return nil
}
