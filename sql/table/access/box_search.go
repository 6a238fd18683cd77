package access

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/geometry"
)

// BoxSearch makes the queries for one index column whose terms come from BoxTerm.
//
// A query needs a few spans for each level, but the shapes of most columns occupy only three or four levels. Once a
// BoxSearch has served some queries, it therefore reads each run of levels in which it has seen no entry as one span.
// That span contains the ones that it replaces, so a wrong guess costs time but cannot lose a row.
type BoxSearch struct {
	// OnlyPoints says that the column's type allows only the first level.
	OnlyPoints bool
	// queries counts the calls of Index.Query and Index.Within, and seen has a bit for each level of their entries.
	queries int
	seen    uint32
}

const (
	shapeLevels = 32/shapeLevelBits + 1
	// queriesToLearn is the number of queries after which the levels without entries are taken to be empty.
	queriesToLearn = 8
)

// A learner is a codec that adapts its queries to the entries that earlier ones have met.
type learner interface{ countQuery() }

func (b *BoxSearch) countQuery() { b.queries++ }

// Overlapping returns the query for the boxes that overlap a window, or come within a margin of it.
func (b *BoxSearch) Overlapping(window geometry.Box, margin float64) Query {
	margin += shapeTolerance + margin*1e-9
	window.Low.X, window.Low.Y = window.Low.X-margin, window.Low.Y-margin
	window.High.X, window.High.Y = window.High.X+margin, window.High.Y+margin
	w, ok := gridBoxOf(window)
	if !ok {
		return AllRows
	}
	for axis := range 2 { // One more grid unit covers the rounding errors of large coordinates.
		w.low[axis], w.high[axis] = w.low[axis]-1, w.high[axis]+1
	}
	template, levels, occupied := Span{keep: w.overlapsTerm}, shapeLevels, ^uint32(0)
	if b.OnlyPoints {
		levels = 1
	} else if b.queries > queriesToLearn {
		occupied = b.seen
	}
	if b.queries > 0 { // The probes of exclusion constraints are not counted, and share their spans among goroutines.
		template.seen = &b.seen
	}
	spans := make([]Span, 0, 16)
	for level := 0; level < levels; level++ {
		first, end := level, min(level+bits.TrailingZeros32(occupied>>level), levels)
		if first == end {
			spans = w.appendLevels(spans, template, level, level+1)
			continue
		}
		whole := template
		whole.start, whole.end, level = levelTerm(first), levelTerm(end), end-1
		whole.parts = func() []Span { return w.appendLevels(nil, template, first, end) }
		spans = append(spans, whole)
	}
	return AnyOf(append(spans, TermSpan(undefinedShapeTerm))...)
}

// appendLevels appends spans that contain the terms of some levels whose boxes overlap b.
func (b gridBox) appendLevels(spans []Span, template Span, first, end int) []Span {
	var buffer [16]zRun
	for level := first; level < end; level++ {
		corners := b
		for axis := range 2 {
			corners.low[axis] -= min(corners.low[axis], uint32(1<<(level*shapeLevelBits)-1))
		}
		// A span costs as much as a dozen entries, so it pays to read some positions outside the box. The second term
		// bounds the number of spans for a narrow one.
		side := float64(corners.longerSide())
		for _, run := range corners.cover(buffer[:0], max(corners.area(), side*side/32)) {
			template.start, template.end = levelTerm(level, run.first), prefixEnd(levelTerm(level, run.last))
			spans = append(spans, template)
		}
	}
	return spans
}

// zRun is a closed interval of positions in Z-order.
type zRun struct{ first, last uint64 }

func (b gridBox) area() float64 {
	return (float64(b.high[0]-b.low[0]) + 1) * (float64(b.high[1]-b.low[1]) + 1)
}

// cover appends runs that contain all positions in b. It skips each gap between them that is longer than slack. See
// Tropf and Herzog, "Multidimensional Range Search in Dynamically Balanced Trees" (1981).
func (b gridBox) cover(runs []zRun, slack float64) []zRun {
	run := zRun{interleave(b.low[0], b.low[1]), interleave(b.high[0], b.high[1])}
	if float64(run.last-run.first) > b.area()+slack {
		bit := bits.Len64(run.first^run.last) - 1
		axis, below, above := 1-bit%2, b, b
		above.low[axis] = b.high[axis] >> (bit / 2) << (bit / 2)
		below.high[axis] = above.low[axis] - 1
		return above.cover(below.cover(runs, slack), slack)
	}
	if len(runs) > 0 && float64(run.first-runs[len(runs)-1].last) <= slack {
		runs[len(runs)-1].last = run.last
		return runs
	}
	return append(runs, run)
}

// Parts returns narrower spans to read in place of one that has turned out to have many entries, or nil.
func (s *Span) Parts() []Span {
	if s.parts == nil {
		return nil
	}
	return AnyOf(s.parts()...).inList(s.list, s.segmented).Spans
}

// A Ranker is a Measurer that can bound the distance of a value by the box in its term.
type Ranker interface {
	LeastDistance(from types.Datum) func(geometry.Box) float64
}

// Ranker returns a function that maps the key of an entry to a lower bound on the distance between v and its row's key
// column at a position. It returns nil if the terms do not tell.
func (x *Index) Ranker(position int, v types.Datum) func(key []byte) float64 {
	if x.err != nil {
		return nil
	}
	r, ok := x.codecs[position].(Ranker)
	if !ok {
		return nil
	}
	distance, list := r.LeastDistance(v), len(x.appendList(nil, position))
	return func(key []byte) float64 {
		var buffer [levelTermBytes]byte
		_, term, _ := keys.AppendDecodedBytes(buffer[:0], key[list:]) // Span.Row reports a damaged key.
		if len(term) != levelTermBytes {
			return 0
		}
		low, high := binary.BigEndian.Uint64(term[1:]), binary.BigEndian.Uint64(term[9:])
		least := distance(geometry.Box{
			Low:  geometry.Point{X: besideGrid(gatherBits(low>>1), -1), Y: besideGrid(gatherBits(low), -1)},
			High: geometry.Point{X: besideGrid(uint32(high>>32), 2), Y: besideGrid(uint32(high), 2)},
		})
		if !(least < math.MaxFloat32) {
			return 0
		}
		return least * (1 - 1e-6)
	}
}

// besideGrid is the inverse of gridCoordinate for n+step. It is infinite where gridCoordinate may have clamped.
func besideGrid(n uint32, step int64) float64 {
	units := int64(n) + step - 1<<31
	magnitude := math.Float64frombits(math.Float64bits(1)+uint64(max(units, -units))<<27) - 1
	if magnitude > 1<<62 {
		return math.Inf(int(step))
	}
	return math.Copysign(magnitude*uniformGrid, float64(units))
}

// gatherBits is the inverse of spreadBits. It ignores the odd bits.
func gatherBits(n uint64) uint32 {
	n &= 0x5555555555555555
	n = (n | n>>1) & 0x3333333333333333
	n = (n | n>>2) & 0x0f0f0f0f0f0f0f0f
	n = (n | n>>4) & 0x00ff00ff00ff00ff
	n = (n | n>>8) & 0x0000ffff0000ffff
	return uint32(n | n>>16)
}
