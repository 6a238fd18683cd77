package statistics

import "github.com/cairndb/cairn/kv/invariants"

// maxKept bounds how many hashes a distinct counter keeps.
const maxKept = 8192

// distinct estimates the number of distinct values in a column, from either the whole table or some randomly chosen key
// spans of it, called parts.
//
// It keeps only the hashes whose lowest bits are zero. The zeros field is the number of those bits, and is incremented
// whenever too many hashes are kept. This samples the distinct values and not the rows (Gibbons, "Distinct
// Sampling", VLDB 2001). For each kept hash it counts the parts in which the value occurred, and not the rows, because
// the parts were drawn at random while adjacent rows are often similar.
type distinct struct {
	zeros uint
	seen  map[uint64]presence
}

type presence struct{ parts, last int32 }

// add records a value's hash. Parts must be added in ascending order. At most kept hashes are kept.
func (d *distinct) add(hash uint64, part int32, kept int) {
	if hash&(1<<d.zeros-1) != 0 {
		return
	}
	p, ok := d.seen[hash]
	if invariants.Enabled && ok && part < p.last {
		invariants.Violated("part %d is added after part %d", part, p.last)
	}
	if ok && p.last == part {
		return
	}
	if d.seen == nil {
		d.seen = make(map[uint64]presence)
	}
	d.seen[hash] = presence{parts: p.parts + 1, last: part}
	for len(d.seen) > kept {
		d.zeros++
		for h := range d.seen {
			if h&(1<<d.zeros-1) != 0 {
				delete(d.seen, h)
			}
		}
	}
}

// estimate returns the number of distinct values in the table, given the fraction of it that was read.
func (d *distinct) estimate(read float64) float64 {
	once, found := 0.0, 0.0
	for _, p := range d.seen {
		found += float64(p.parts)
		if p.parts == 1 {
			once++
		}
	}
	seen, scale := float64(len(d.seen)), float64(uint64(1)<<d.zeros)
	if read >= 1 || seen == 0 {
		return seen * scale
	}
	// This is the Duj1 estimator of Haas and Stokes (IBM RJ 10025), which PostgreSQL applies to sampled rows.
	return scale * found * seen / (found - once + once*read)
}
