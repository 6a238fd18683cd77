package exec

import (
	"cmp"
	"math"
	"sort"
	"time"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// frame is a window frame, with its offsets evaluated.
type frame struct {
	rt          *runtime
	mode        plan.FrameMode
	start, end  frameBound
	exclude     plan.FrameExclusion
	order       []sortKey
	plus, minus *types.Bound // for RANGE with an offset: ORDER BY column ± offset
	sumType     *types.T
}

type frameBound struct {
	kind   plan.BoundKind
	offset scalar
	t      *types.T // type of offset
	value  types.Datum
}

func (b *builder) frame(f *plan.Frame, order []sortKey, s schema) (*frame, error) {
	out := &frame{rt: b.rt, mode: f.Mode, exclude: f.Exclude, order: order}
	for _, bound := range []struct {
		from *plan.FrameBound
		to   *frameBound
	}{{&f.Start, &out.start}, {&f.End, &out.end}} {
		bound.to.kind = bound.from.Kind
		if bound.from.Offset == nil {
			continue
		}
		bound.to.t = bound.from.Offset.Type()
		var err error
		if bound.to.offset, err = b.scalar(bound.from.Offset, nil); err != nil {
			return nil, err
		}
		if f.Mode != plan.RangeFrame {
			continue
		}
		if len(order) != 1 {
			return nil, pgerror.New(pgerror.WindowingError,
				"RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column")
		}
		t := s[order[0].position].t
		if out.plus, err = types.ResolveOperator("+", t, bound.from.Offset.Type()); err != nil {
			return nil, err
		}
		if out.minus, err = types.ResolveOperator("-", t, bound.from.Offset.Type()); err != nil {
			return nil, err
		}
		out.sumType = out.plus.Return
	}
	return out, nil
}

// open evaluates the offsets.
func (f *frame) open() error {
	for _, bound := range []struct {
		b    *frameBound
		name string
	}{{&f.start, "starting"}, {&f.end, "ending"}} {
		if bound.b.offset == nil {
			continue
		}
		d, err := evalOne(bound.b.offset)
		if err != nil {
			return err
		}
		if d.Null {
			return pgerror.Newf(pgerror.NullValueNotAllowed, "frame %s offset must not be null", bound.name)
		}
		if f.isNegative(bound.b.t, d) || isNaN(bound.b.t, d) {
			if f.mode == plan.RangeFrame {
				return pgerror.New("22013", "invalid preceding or following size in window function")
			}
			return pgerror.Newf("22013", "frame %s offset must not be negative", bound.name)
		}
		bound.b.value = d
	}
	return nil
}

// isNegative reports whether an offset is less than zero. A time of day ignores the days and months of an interval.
func (f *frame) isNegative(t *types.T, d types.Datum) bool {
	switch {
	case t.OID == types.Interval.OID && f.isTimeOfDay():
		return d.Interval().Micros < 0
	case t.OID == types.Interval.OID:
		return types.Compare(t, d, types.IntervalOf(datetime.Interval{})) < 0
	case t.Family == types.FloatFamily:
		return d.Float() < 0
	case t.Family == types.DecimalFamily:
		return d.Decimal().Sign() < 0
	}
	return d.I < 0
}

func (f *frame) isTimeOfDay() bool {
	return f.sumType.OID == types.TimeOID || f.sumType.OID == types.TimeTZOID
}

func isNaN(t *types.T, d types.Datum) bool {
	return (t.Family == types.FloatFamily && math.IsNaN(d.Float())) ||
		(t.Family == types.DecimalFamily && d.Decimal().Form == apd.NaN)
}

// bounds returns the frame [start, end) of a row, before EXCLUDE is applied.
func (f *frame) bounds(p *partitionRows, row int) (start, end int, err error) {
	if start, err = f.edge(p, row, &f.start, true); err != nil {
		return 0, 0, err
	}
	end, err = f.edge(p, row, &f.end, false)
	return start, max(start, end), err
}

// edge returns the row number at which the frame bound b lies for the given row. If the first parameter is true, b is
// the frame's start and the result is the frame's first row. Otherwise b is the frame's end and the result is the row
// after its last.
func (f *frame) edge(p *partitionRows, row int, b *frameBound, first bool) (int, error) {
	n := p.length
	switch b.kind {
	case plan.UnboundedPreceding:
		return 0, nil
	case plan.UnboundedFollowing:
		return n, nil
	case plan.CurrentRow:
		if f.mode == plan.RowsFrame {
			if first {
				return row, nil
			}
			return row + 1, nil
		}
		start, end := p.Peers(row)
		if first {
			return start, nil
		}
		return end, nil
	}
	switch f.mode {
	case plan.RowsFrame:
		return f.rowsEdge(row, n, b, first), nil
	case plan.GroupsFrame:
		return f.groupsEdge(p, row, b, first), nil
	default:
		return f.rangeEdge(p, row, b, first)
	}
}

// applyOffset computes "offset PRECEDING" or "offset FOLLOWING" from the row or peer group numbered at, out of n. The
// result is clamped to -1 if it lies before the first one, and to n if it lies after the last.
func applyOffset(at, n int, b *frameBound) int {
	if b.kind == plan.Preceding {
		if b.value.I > int64(at) {
			return -1
		}
		return at - int(b.value.I)
	}
	if b.value.I > int64(n) {
		return n
	}
	return min(at+int(b.value.I), n)
}

func (f *frame) rowsEdge(row, n int, b *frameBound, first bool) int {
	at := applyOffset(row, n, b)
	if first {
		return max(at, 0)
	}
	return min(at+1, n)
}

func (f *frame) groupsEdge(p *partitionRows, row int, b *frameBound, first bool) int {
	starts := p.window.starts
	groups := starts.length() - 1
	g := applyOffset(p.PeerGroup(row), groups, b)
	if first {
		return p.number(starts, max(g, 0))
	}
	return p.number(starts, min(g+1, groups))
}

// rangeEdge finds a RANGE bound by binary search for the row's ORDER BY value ± the offset. As in PostgreSQL, the bound
// of a NULL value is that of its peer group.
func (f *frame) rangeEdge(p *partitionRows, row int, b *frameBound, first bool) (int, error) {
	key := f.order[0]
	value := p.value(key.position, row)
	if value.Null {
		start, end := p.Peers(row)
		if first {
			return start, nil
		}
		return end, nil
	}
	beyond := -1
	if (b.kind == plan.Following) != key.descending {
		beyond = 1
	}
	limit, outOfRange, err := f.limit(value, b.value, beyond)
	if err != nil {
		return 0, err
	}
	nonNull := p.nonNullRows(key.position)
	low, high := nonNull.start, nonNull.end
	// position compares a value with the limit, in ascending order.
	position := func(v types.Datum) int { return types.Compare(f.sumType, v, limit) }
	switch {
	case outOfRange && infiniteSign(f.sumType, value) != 0:
		// The limit would be infinity minus infinity. Every value lies within this bound.
		position = func(types.Datum) int { return 0 }
	case outOfRange:
		// The limit lies beyond all finite values of the type.
		position = func(v types.Datum) int { return cmp.Or(infiniteSign(f.sumType, v), -beyond) }
	case isNaN(f.sumType, limit) && !isNaN(f.sumType, value):
		// The limit is NaN because it was computed as infinity minus infinity. Every value but NaN then lies within
		// this bound.
		position = func(v types.Datum) int {
			if isNaN(f.sumType, v) {
				return 1
			}
			return 0
		}
	}
	convert, err := f.sumConverter(p.window.rows.types[key.position])
	if err != nil {
		return 0, err
	}
	var failed error
	edge := low + sort.Search(high-low, func(i int) bool {
		v, err := convert(p.value(key.position, low+i))
		if err != nil {
			failed = err
			return true
		}
		order := position(v)
		if key.descending {
			order = -order
		}
		if first {
			return order >= 0
		}
		return order > 0
	})
	return edge, failed
}

// limit adds an offset to a value if direction is 1, and subtracts it if direction is -1. A time of day does not wrap
// around at midnight, and a float overflows to infinity. For other types, it reports whether the result is out of
// range.
func (f *frame) limit(value, offset types.Datum, direction int) (_ types.Datum, outOfRange bool, _ error) {
	if f.isTimeOfDay() {
		// No two times of day are further apart than this, whatever their zones.
		const most = int64(3 * 24 * time.Hour / time.Microsecond)
		micros := min(offset.Interval().Micros, most) * int64(direction)
		if f.sumType.OID == types.TimeOID {
			return types.Int(value.I + micros), false, nil
		}
		local, zone := datetime.UnpackTimeTZ(value.I)
		return types.TimeTZOf(local+micros, zone), false, nil
	}
	operator := f.plus
	if direction < 0 {
		operator = f.minus
	}
	limit, err := operator.Call(f.rt.env.Types, []types.Datum{value, offset})
	switch {
	case err == nil:
		return limit, false, nil
	case pgerror.Code(err) != pgerror.NumericValueOutOfRange && pgerror.Code(err) != pgerror.DatetimeFieldOverflow:
		return limit, false, err
	case f.sumType.Family == types.FloatFamily:
		return types.Float(math.Inf(direction)), false, nil
	}
	return limit, true, nil
}

// infiniteSign returns 1 for NaN and infinity, -1 for minus infinity, and 0 for other values.
func infiniteSign(t *types.T, d types.Datum) int {
	isTimestamp := t.OID == types.TimestampOID || t.OID == types.TimestampTZOID
	switch isFloat := t.Family == types.FloatFamily; {
	case t.OID == types.IntervalOID:
		return d.Interval().Infinity()
	case isNaN(t, d), isFloat && math.IsInf(d.Float(), 1), isTimestamp && d.I == datetime.Infinity:
		return 1
	case isFloat && math.IsInf(d.Float(), -1), isTimestamp && d.I == datetime.NegativeInfinity:
		return -1
	}
	return 0
}

// sumConverter returns a function that casts ORDER BY values to the type of value ± offset. For example, a date plus an
// interval is a timestamp.
func (f *frame) sumConverter(t *types.T) (func(types.Datum) (types.Datum, error), error) {
	isInteger := t.OID == oidInt2 || t.OID == oidInt4 || t.OID == oidInt8
	if t.OID == f.sumType.OID || (isInteger && kindOf(t) == kindOf(f.sumType)) {
		return func(d types.Datum) (types.Datum, error) { return d, nil }, nil
	}
	cast, ok := types.FindCast(t, f.sumType, types.ImplicitCast)
	if !ok {
		return nil, internalf("RANGE over %s", t)
	}
	return func(d types.Datum) (types.Datum, error) { return cast.Eval(f.rt.env.Types, d) }, nil
}
