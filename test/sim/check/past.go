package check

import (
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
)

// PastWrite is a transaction that wrote a unique value to some keys. All keys are initially 0.
type PastWrite struct {
	Keys    []int
	Value   int64
	Outcome Outcome
	At      hlc.Timestamp // commit timestamp, if known
}

// PastRead is the result of a historical read of all keys.
type PastRead struct {
	Client int
	At     hlc.Timestamp
	Values []int64
}

// Past checks that each historical read returned, for each key, the last value committed at or before its timestamp.
func Past(writes []PastWrite, reads []PastRead) *Anomaly {
	byValue := map[int64]*PastWrite{}
	byKey := map[int][]*PastWrite{} // committed writes in timestamp order
	for i := range writes {
		w := &writes[i]
		byValue[w.Value] = w
		if w.Outcome != Committed {
			continue
		}
		for _, k := range w.Keys {
			byKey[k] = append(byKey[k], w)
		}
	}
	for _, all := range byKey {
		slices.SortFunc(all, func(a, b *PastWrite) int { return a.At.Compare(b.At) })
	}
	reads = slices.Clone(reads)
	slices.SortStableFunc(reads, func(a, b PastRead) int { return a.At.Compare(b.At) })
	// unknown holds, for each key, the latest read of a write with an unknown outcome. That write committed before the
	// read's timestamp.
	type sighting struct {
		value int64
		at    hlc.Timestamp
	}
	unknown := map[int]sighting{}
	for _, r := range reads {
		for k, got := range r.Values {
			last := &PastWrite{}
			n, _ := slices.BinarySearchFunc(byKey[k], r.At.Next(),
				func(w *PastWrite, at hlc.Timestamp) int { return w.At.Compare(at) })
			if n > 0 {
				last = byKey[k][n-1]
			}
			w := byValue[got]
			switch {
			case got != 0 && (w == nil || !slices.Contains(w.Keys, k)):
				return found("out of thin air", "client %d read %d in key %d as of %s: no transaction wrote that value",
					r.Client, got, k, r.At)
			case got != 0 && w.Outcome == Aborted:
				return found("undone write", "client %d read %d in key %d as of %s: it was rolled back", r.Client,
					got, k, r.At)
			case got != 0 && w.Outcome == Unknown:
				unknown[k] = sighting{got, r.At}
			case got != last.Value:
				return found("wrong historical value", "client %d read %d in key %d as of %s: %d was committed at %s",
					r.Client, got, k, r.At, last.Value, last.At)
			case last.At.Less(unknown[k].at):
				return found("wrong historical value", "client %d read %d in key %d as of %s: %d was there at %s",
					r.Client, got, k, r.At, unknown[k].value, unknown[k].at)
			}
		}
	}
	return nil
}
