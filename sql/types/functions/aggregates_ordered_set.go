package functions

import (
	"math"
	"unsafe"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// defineOrderedSets defines the ordered-set aggregates. For each row, their accumulators receive the direct arguments
// followed by the aggregated one. The executor has already sorted the rows by the WITHIN GROUP clause.
func defineOrderedSets(d Definitions) {
	d.Aggregate("mode(anyelement)", func(args []*types.T, _ *types.T) func() types.Accumulator {
		t := args[0]
		return func() types.Accumulator { return &mode{t: t} }
	})
	for _, continuous := range []bool{false, true} {
		name, elements := "percentile_disc", []string{"anyelement"}
		if continuous {
			name, elements = "percentile_cont", []string{"float8", "interval"}
		}
		for _, element := range elements {
			for _, fractions := range []string{"float8", "_float8"} {
				d.Aggregate(name+"("+fractions+","+element+")",
					func(args []*types.T, _ *types.T) func() types.Accumulator {
						t := args[1]
						return func() types.Accumulator {
							return &percentile{t: t, continuous: continuous, several: fractions == "_float8"}
						}
					})
			}
		}
	}
}

// defineHypotheticalSets defines the hypothetical-set aggregates, which compute the rank that a row would have in the
// group.
func defineHypotheticalSets(d Definitions) {
	for name, result := range map[string]func(h *hypothetical) types.Datum{
		"rank":       func(h *hypothetical) types.Datum { return types.Int(h.before + 1) },
		"dense_rank": func(h *hypothetical) types.Datum { return types.Int(h.groups + 1) },
		"percent_rank": func(h *hypothetical) types.Datum {
			return types.Float(float64(h.before) / float64(max(h.rows, 1)))
		},
		"cume_dist": func(h *hypothetical) types.Datum {
			return types.Float(float64(h.before+h.peers+1) / float64(h.rows+1))
		},
	} {
		d.Add(name+"(any)", types.Overload{Kind: types.AggregateFunction, CalledOnNull: true,
			Hypothetical: func(args []*types.T, order []types.Direction) func() types.Accumulator {
				return func() types.Accumulator { return &hypothetical{args: args, order: order, result: result} }
			}})
	}
}

// hypothetical counts the rows that sort before, or equal to, the row formed by the direct arguments. Rows arrive in
// sorted order.
type hypothetical struct {
	args   []*types.T
	order  []types.Direction
	result func(*hypothetical) types.Datum
	// rows counts all input rows. before counts those that sort before the hypothetical row, and peers those that sort
	// equal to it. groups counts the distinct sort keys among the rows before it, for dense_rank.
	rows, before, peers, groups int64
	last                        []types.Datum
}

func (h *hypothetical) compare(ctx *types.Context, a, b []types.Datum) int {
	for i, t := range h.args {
		c := 0
		switch {
		case a[i].Null && b[i].Null:
			continue
		case a[i].Null || b[i].Null:
			if a[i].Null == h.order[i].NullsFirst {
				return -1
			}
			return 1
		default:
			c, _ = ctx.Compare(t, a[i], b[i]) // Add reports a cancellation.
		}
		if h.order[i].Descending {
			c = -c
		}
		if c != 0 {
			return c
		}
	}
	return 0
}

func (h *hypothetical) Add(ctx *types.Context, a []types.Datum) error {
	row := a[len(h.args):]
	h.rows++
	switch c := h.compare(ctx, row, a[:len(h.args)]); {
	case c == 0:
		h.peers++
	case c < 0:
		h.before++
		if h.last == nil || h.compare(ctx, h.last, row) != 0 {
			h.groups++
			h.last = append(h.last[:0], row...)
		}
	}
	return ctx.Interrupted()
}

func (h *hypothetical) Result(*types.Context) (types.Datum, error) { return h.result(h), nil }

func (h *hypothetical) MemoryBytes() int64 {
	return int64(unsafe.Sizeof(*h)) + int64(len(h.last))*datumBytes
}

// mode computes the most frequent value, or the first one if there is a tie.
type mode struct {
	t             *types.T
	current, best types.Datum
	run, longest  int64
}

func (m *mode) Add(ctx *types.Context, a []types.Datum) error {
	repeats := false
	if m.run > 0 {
		order, err := ctx.Compare(m.t, a[0], m.current)
		if err != nil {
			return err
		}
		repeats = order == 0
	}
	if repeats {
		m.run++
	} else {
		m.current, m.run = a[0], 1
	}
	if m.run > m.longest {
		m.best, m.longest = m.current, m.run
	}
	return nil
}

func (m *mode) Result(*types.Context) (types.Datum, error) {
	if m.longest == 0 {
		return types.DNull, nil
	}
	return m.best, nil
}

func (m *mode) MemoryBytes() int64 { return int64(unsafe.Sizeof(*m)) }

type percentile struct {
	t                   *types.T
	continuous, several bool
	fractions           types.Datum
	values              []types.Datum
	bytes               int64
}

func (p *percentile) Add(_ *types.Context, a []types.Datum) error {
	p.fractions = a[0]
	p.values = append(p.values, a[1])
	p.bytes += datumBytes + int64(len(a[1].S))
	return nil
}

func (p *percentile) Result(ctx *types.Context) (types.Datum, error) {
	if len(p.values) == 0 {
		return types.DNull, nil
	}
	if !p.several {
		return p.at(ctx, p.fractions.Float())
	}
	fractions := p.fractions.Array()
	out := &types.Array{Elem: p.t.WithTypmod(-1), Dims: fractions.Dims, Bounds: fractions.Bounds}
	for _, f := range fractions.Elems {
		v := types.DNull
		if !f.Null {
			var err error
			if v, err = p.at(ctx, f.Float()); err != nil {
				return types.DNull, err
			}
		}
		out.Elems = append(out.Elems, v)
	}
	return types.ArrayOf(out), nil
}

func (p *percentile) at(ctx *types.Context, fraction float64) (types.Datum, error) {
	if !(fraction >= 0 && fraction <= 1) {
		return types.DNull, pgerror.Newf(pgerror.NumericValueOutOfRange, "percentile value %s is not between 0 and 1",
			types.AppendText(nil, ctx, types.Float8, types.Float(fraction)))
	}
	n := float64(len(p.values))
	if !p.continuous {
		return p.values[max(int(math.Ceil(fraction*n))-1, 0)], nil
	}
	position := fraction * (n - 1)
	low, high := p.values[int(math.Floor(position))], p.values[int(math.Ceil(position))]
	share := position - math.Floor(position)
	if p.t.Family == types.FloatFamily {
		if share == 0 {
			return low, nil
		}
		return types.Float(low.Float() + share*(high.Float()-low.Float())), nil
	}
	if share == 0 {
		return low, nil
	}
	v, err := datetime.SubtractIntervals(high.Interval(), low.Interval())
	if err == nil {
		v, err = datetime.MultiplyInterval(v, share)
	}
	if err == nil {
		v, err = datetime.AddIntervals(v, low.Interval())
	}
	return types.IntervalOf(v), err
}

func (p *percentile) MemoryBytes() int64 { return int64(unsafe.Sizeof(*p)) + p.bytes }
