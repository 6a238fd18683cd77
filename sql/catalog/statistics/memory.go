package statistics

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

const (
	// maxTableBytes bounds the memory of the values in the statistics of one table.
	maxTableBytes = 4 << 20
	// These are the estimated sizes of a Table, Column or Group without its lists, and of an entry in such a list.
	headerBytes = 256
	datumBytes  = 56
)

// Memory returns the estimated bytes of a result of Bounded. t may be nil.
func (t *Table) Memory() int64 {
	if t == nil {
		return headerBytes
	}
	return headerBytes + t.Bytes
}

// Memory returns the estimated bytes of a column's statistics.
func (c *Column) Memory() int64 { return headerBytes + c.valueBytes() }

// valueBytes returns the estimated memory of some lists of values.
func valueBytes(lists ...[]types.Datum) (bytes int64) {
	for _, values := range lists {
		for i := range values {
			bytes += datumBytes + values[i].Size()
		}
	}
	return bytes
}

// unpackedBytes returns the memory that some packed values take in addition once they are unpacked. p may be nil.
func (p *Packing) unpackedBytes(count int) int64 {
	if p == nil {
		return 0
	}
	return p.Bytes * int64(count)
}

func (c *Column) valueBytes() int64 {
	return valueBytes(c.Common, c.Bounds) + c.packing.unpackedBytes(len(c.Common)+len(c.Bounds))
}

func (g *Group) valueBytes() int64 {
	bytes := valueBytes(g.Common...)
	for _, p := range g.packings {
		bytes += p.unpackedBytes(len(g.Common))
	}
	return bytes
}

// measure returns the value of t.Bytes.
func (t *Table) measure() (bytes int64) {
	for _, c := range t.Columns {
		bytes += c.Memory()
	}
	for _, g := range t.Groups {
		bytes += headerBytes + g.valueBytes()
	}
	return bytes
}

// Bounded returns a copy of t with Bytes set. If that would exceed maxTableBytes, the columns and groups that take more
// than an equal share lose their least common values and some boundaries of their histograms.
func (t *Table) Bounded() *Table {
	n := *t
	n.Bytes = t.measure()
	if n.Bytes <= maxTableBytes {
		return &n
	}
	share := maxTableBytes / int64(len(t.Columns)+len(t.Groups))
	n.Columns, n.Groups = slices.Clone(t.Columns), slices.Clone(t.Groups)
	for i, original := range t.Columns {
		c := *original
		for c.valueBytes() > share {
			c.Common, c.Shares, c.Bounds = firstHalf(c.Common), firstHalf(c.Shares), coarser(c.Bounds)
		}
		n.Columns[i] = &c
	}
	for i, original := range t.Groups {
		g := *original
		for g.valueBytes() > share {
			g.Common, g.Shares = firstHalf(g.Common), firstHalf(g.Shares)
		}
		n.Groups[i] = &g
	}
	n.Bytes = n.measure()
	return &n
}

// firstHalf returns a copy of the first half of a list, rounded down.
func firstHalf[T any](list []T) []T { return append([]T(nil), list[:len(list)/2]...) }

// coarser returns the boundaries of a histogram with half as many buckets, or nil if there is only one.
func coarser(bounds []types.Datum) (fewer []types.Datum) {
	buckets := (len(bounds) - 1) / 2
	for i := 0; buckets > 0 && i <= buckets; i++ {
		fewer = append(fewer, bounds[i*(len(bounds)-1)/buckets])
	}
	return fewer
}
