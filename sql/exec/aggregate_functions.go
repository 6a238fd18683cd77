package exec

import (
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// aggregator computes one aggregate function for many groups, which are numbered from 0. The memory of its states is
// charged to the groups' store.
type aggregator interface {
	// grow allocates states up to group n - 1.
	grow(n int)
	// add accumulates rows of a batch. groups[n] is the group of row n of r.
	add(b *vector.Batch, r rows, groups []int32) error
	// finish is called after the last row has been added.
	finish() error
	// result stores a group's result at position to of v. The caller requests each group once, in order.
	result(group int, v *vector.Vector, to int) error
	// keepLast discards the states of all groups but the last, which becomes group 0. It is used for sorted input,
	// where only the last group can receive more rows.
	keepLast()
	reset()
}

// partialsOf returns the partial aggregates from which f can be computed, for example sum and count for avg, or nil if
// f cannot be split. Sums of floats are not split, because they depend on the order of the rows.
func partialsOf(f *types.Bound) []*types.Bound {
	switch {
	case f.Meaning == types.Count || f.Has(types.Combines):
		return []*types.Bound{f}
	case f.Meaning == types.Sum:
		if f.Args[0].Family != types.FloatFamily {
			return []*types.Bound{f}
		}
	case f.Meaning == types.Average:
		if f.Return.Family != types.DecimalFamily {
			return nil
		}
		sum, err := types.ResolveFunction("sum", f.Args, nil, false)
		if err != nil {
			return nil
		}
		count, err := types.ResolveFunction("count", f.Args, nil, false)
		if err != nil {
			return nil
		}
		return []*types.Bound{sum, count}
	}
	return nil
}

// typedAggregator returns a specialized aggregator that avoids interface values, or nil if the function has none.
func typedAggregator(groups *rowStore, f *types.Bound, arguments []int, s schema) aggregator {
	groups.slot += 16 // the size of most states
	switch {
	case f.Meaning == types.Count && len(arguments) == 0:
		return &counter{position: -1}
	case f.Meaning == types.Count && len(arguments) == 1:
		return &counter{position: arguments[0]}
	case len(arguments) != 1:
		return nil
	}
	p := arguments[0]
	t := s[p].t
	switch f.Meaning {
	case types.Sum, types.Average:
		if f.Return.Family == types.DecimalFamily {
			groups.slot += 32
			average := f.Meaning == types.Average
			return &numericSum{position: p, integers: t.Family != types.DecimalFamily, average: average}
		}
		if f.Meaning == types.Average {
			return nil
		}
		if (t.OID == oidInt2 || t.OID == oidInt4) && f.Return.OID == oidInt8 {
			return &intSum{position: p}
		}
		if t.OID == oidFloat8 && f.Return.OID == oidFloat8 {
			return &floatSum{position: p}
		}
	case types.Min, types.Max:
		if t.Family != types.TupleFamily && kindOf(t) == kindOf(f.Return) {
			return &extreme{
				store: groups, position: p, least: f.Meaning == types.Min, best: storedColumn{t: t, kind: kindOf(t)},
			}
		}
	}
	return nil
}

// counter implements count.
type counter struct {
	position int // -1 for count(*)
	counts   []int64
}

func (c *counter) grow(n int) {
	for len(c.counts) < n {
		c.counts = append(c.counts, 0)
	}
}

func (c *counter) add(b *vector.Batch, r rows, groups []int32) error {
	if c.position < 0 || !b.Columns[c.position].HasNulls {
		for _, g := range groups[:r.n] {
			c.counts[g]++
		}
		return nil
	}
	v := b.Columns[c.position]
	for n := range r.n {
		if !v.Null(r.at(n)) {
			c.counts[groups[n]]++
		}
	}
	return nil
}

func (c *counter) finish() error { return nil }

func (c *counter) result(g int, v *vector.Vector, to int) error {
	v.Set(to, types.Int(c.counts[g]))
	return nil
}

func (c *counter) keepLast() { c.counts = append(c.counts[:0], c.counts[len(c.counts)-1]) }
func (c *counter) reset()    { c.counts = c.counts[:0] }

// intSum implements sum of int2 and int4.
type intSum struct {
	position int
	sums     []int64
	has      []bool
}

func (s *intSum) grow(n int) {
	for len(s.sums) < n {
		s.sums, s.has = append(s.sums, 0), append(s.has, false)
	}
}

func (s *intSum) add(b *vector.Batch, r rows, groups []int32) error {
	v := b.Columns[s.position]
	for n := range r.n {
		i := r.at(n)
		if v.Null(i) {
			continue
		}
		g := groups[n]
		x, y := s.sums[g], v.Ints[i]
		sum := x + y
		if (sum > x) != (y > 0) && y != 0 {
			return pgerror.New(pgerror.NumericValueOutOfRange, "bigint out of range")
		}
		s.sums[g], s.has[g] = sum, true
	}
	return nil
}

func (s *intSum) finish() error { return nil }

func (s *intSum) result(g int, v *vector.Vector, to int) error {
	if !s.has[g] {
		v.SetNull(to)
		return nil
	}
	v.Set(to, types.Int(s.sums[g]))
	return nil
}

func (s *intSum) keepLast() {
	n := len(s.sums) - 1
	s.sums, s.has = append(s.sums[:0], s.sums[n]), append(s.has[:0], s.has[n])
}

func (s *intSum) reset() { s.sums, s.has = s.sums[:0], s.has[:0] }

// floatSum implements sum of float8.
type floatSum struct {
	position int
	sums     []float64
	has      []bool
}

func (s *floatSum) grow(n int) {
	for len(s.sums) < n {
		s.sums, s.has = append(s.sums, 0), append(s.has, false)
	}
}

func isInf(f float64) bool { return f-f != 0 && f == f }

func (s *floatSum) add(b *vector.Batch, r rows, groups []int32) error {
	v := b.Columns[s.position]
	for n := range r.n {
		i := r.at(n)
		if v.Null(i) {
			continue
		}
		g := groups[n]
		sum := v.Floats[i]
		if s.has[g] {
			sum += s.sums[g]
			if isInf(sum) && !isInf(s.sums[g]) && !isInf(v.Floats[i]) {
				return floatOverflow()
			}
		}
		s.sums[g], s.has[g] = sum, true
	}
	return nil
}

func (s *floatSum) finish() error { return nil }

func (s *floatSum) result(g int, v *vector.Vector, to int) error {
	if !s.has[g] {
		v.SetNull(to)
		return nil
	}
	v.Set(to, types.Float(s.sums[g]))
	return nil
}

func (s *floatSum) keepLast() {
	n := len(s.sums) - 1
	s.sums, s.has = append(s.sums[:0], s.sums[n]), append(s.has[:0], s.has[n])
}

func (s *floatSum) reset() { s.sums, s.has = s.sums[:0], s.has[:0] }

// extreme implements min and max.
type extreme struct {
	store    *rowStore
	position int
	least    bool
	best     storedColumn
	has      []bool
	texts    vector.StringArena
}

func (e *extreme) grow(n int) {
	for len(e.has) < n {
		e.has = append(e.has, false)
		e.best.appendDatum(types.Datum{}, 0)
	}
}

func (e *extreme) add(b *vector.Batch, r rows, groups []int32) error {
	v, statement := b.Columns[e.position], e.store.account.rt.statement()
	for n := range r.n {
		i := r.at(n)
		if v.Null(i) {
			continue
		}
		g := int(groups[n])
		if e.has[g] {
			order := compareStored(e.store.account.rt, v, i, &e.best, g)
			isWorse := order != 0 && (order < 0) != e.least
			if isWorse || (order == 0 && e.keepsEqual(g, v, i)) {
				continue
			}
		}
		e.has[g] = true
		e.set(g, v, i)
	}
	return statement.Interrupted()
}

// keepsEqual reports whether the result of group g stays in place of the equal value i of v. As in PostgreSQL, the last
// of values such as 1.0 and 1.00 is the result, except for the type character.
func (e *extreme) keepsEqual(g int, v *vector.Vector, i int) bool {
	c := &e.best
	if c.kind == stringKind {
		return c.t.OID == oidBPChar || c.strings[g] == v.Strings[i]
	}
	return c.kind == intKind
}

// set makes the non-NULL value i of v the result of group g. It copies a string, so as not to keep the batch's buffer
// alive.
func (e *extreme) set(g int, v *vector.Vector, i int) {
	switch c := &e.best; c.kind {
	case intKind:
		c.ints[g] = v.Ints[i]
	case floatKind:
		c.floats[g] = v.Floats[i]
	case stringKind:
		e.store.uncharged += int64(len(v.Strings[i]) - len(c.strings[g]))
		c.strings[g] = e.texts.Copy(v.Strings[i])
	case decimalKind:
		c.decimals[g] = v.Decimals[i]
		if v.Decimals[i].Scale == vector.Large {
			e.store.uncharged += c.setLarge(g, v.Refs[i])
		}
	default:
		e.store.uncharged += types.RefSize(v.Refs[i]) - types.RefSize(c.refs[g])
		c.refs[g] = v.Refs[i]
	}
}

func (e *extreme) finish() error { return nil }

func (e *extreme) result(g int, v *vector.Vector, to int) error {
	if !e.has[g] {
		v.SetNull(to)
		return nil
	}
	e.best.copyTo(v, to, g)
	return nil
}

func (e *extreme) keepLast() {
	n := len(e.has) - 1
	d, has := e.best.datum(n), e.has[n]
	e.best.reset()
	e.best.appendDatum(d, 0)
	e.has = append(e.has[:0], has)
}

func (e *extreme) reset() {
	e.best.reset()
	e.has = e.has[:0]
}

// generalAggregator implements any aggregate by passing datums to the function's accumulators.
type generalAggregator struct {
	rt        *runtime
	function  *types.Bound
	arguments []int
	direct    []scalar
	states    []types.Accumulator
	bytes     []int64
	datums    []types.Datum
	store     *rowStore // the groups
}

func (a *generalAggregator) grow(n int) {
	for len(a.states) < n {
		s := a.function.NewAccumulator()
		bytes := s.MemoryBytes()
		a.states, a.bytes = append(a.states, s), append(a.bytes, bytes)
		a.store.uncharged += bytes + 32
	}
}

func (a *generalAggregator) add(b *vector.Batch, r rows, groups []int32) error {
	vectors := make([]*vector.Vector, 0, 8)
	vectors = pick(vectors, b, a.arguments)
	for n := range r.n {
		i := r.at(n)
		a.datums = a.datums[:0]
		for _, d := range a.direct {
			v, err := d.eval(b, rows{[]int32{int32(i)}, 1})
			if err != nil {
				return err
			}
			a.datums = append(a.datums, v.Datum(i))
		}
		for _, v := range vectors {
			a.datums = append(a.datums, v.Datum(i))
		}
		if err := a.addRow(int(groups[n])); err != nil {
			return err
		}
	}
	return nil
}

// addRow adds a.datums to a group.
func (a *generalAggregator) addRow(g int) error {
	if !a.function.CalledOnNull {
		for i := range a.datums {
			if a.datums[i].Null {
				return nil
			}
		}
	}
	s := a.states[g]
	if err := s.Add(a.rt.env.Types, a.datums); err != nil {
		return err
	}
	if bytes := s.MemoryBytes(); bytes != a.bytes[g] {
		a.store.uncharged += bytes - a.bytes[g]
		a.bytes[g] = bytes
		// The memory of the states is normally charged once per batch. Charge it now if it has grown a lot, because a
		// batch that repeats one large value in each row could otherwise exhaust the node's memory first.
		if a.store.uncharged > vector.MaxBytes {
			return a.store.charge()
		}
	}
	return nil
}

func (a *generalAggregator) finish() error { return nil }

func (a *generalAggregator) result(g int, v *vector.Vector, to int) error {
	d, err := a.states[g].Result(a.rt.env.Types)
	if err != nil {
		return err
	}
	v.Set(to, d)
	return nil
}

func (a *generalAggregator) keepLast() {
	n := len(a.states) - 1
	last, bytes := a.states[n], a.bytes[n]
	a.reset()
	a.states, a.bytes = append(a.states, last), append(a.bytes, bytes)
	a.store.uncharged += bytes + 32
}

func (a *generalAggregator) reset() {
	clear(a.states)
	a.states, a.bytes = a.states[:0], a.bytes[:0]
}
