package check

import (
	"fmt"
	"slices"
	"sort"

	"github.com/cairndb/cairn/txn/hlc"
)

// BankRead is what one transaction saw of all accounts.
type BankRead struct {
	Balances []int64
	Client   int
}

// Bank checks that all reads have the same total, and that nobody owes anything.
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

// SetRead is what one transaction saw of a whole set.
type SetRead struct {
	Elements []int64
	Interval
}

// Set checks that the final set has each element once that was acknowledged, and
// none whose transaction was not committed. A read that began after an
// insertion was acknowledged must have seen it.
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
			if seen[e] = true; !there[e] {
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

// Step is a transaction that found the greatest value of all keys and wrote the
// next.
type Step struct {
	Value   int64
	At      hlc.Timestamp // of the commit; zero where it is not known
	Outcome Outcome
}

// Monotonic checks that values rise with the commits' timestamps, that none was
// given twice, and that none that was acknowledged is missing in the end.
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

// Trail is what a reader found of keys that a client wrote one after the other,
// each in a transaction of its own; the reader looked for the last first.
type Trail struct {
	// Seen says of each key, from the last written to the first, whether it was
	// there.
	Seen []bool
}

// Sequential checks that who saw a later write saw all earlier ones.
func Sequential(trails []Trail) *Anomaly {
	for i, t := range trails {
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

// Picture is what one transaction saw of keys that are written once each.
type Picture struct {
	Seen   []bool
	Client int
}

// LongFork checks that of any two pictures of the same keys one has all that the
// other has.
func LongFork(pictures []Picture) *Anomaly {
	for i, a := range pictures {
		for j, b := range pictures[:i] {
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

// Count is a change of a counter.
type Count struct {
	Delta   int64
	Outcome Outcome
}

// Counter checks that the final value is the sum of what was acknowledged, and
// at most of what was not.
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
