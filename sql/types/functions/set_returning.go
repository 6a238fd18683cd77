package functions

import (
	"math"
	"time"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

func errStepZero() error {
	return pgerror.New(pgerror.InvalidParameterValue, "step size cannot equal zero")
}

func defineSets(d Definitions) {
	for _, name := range []string{"int4", "int8"} {
		limit := int64(math.MaxInt64)
		if name == "int4" {
			limit = math.MaxInt32
		}
		series := func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
			step := int64(1)
			if len(a) > 2 {
				step = a[2].I
			}
			if step == 0 {
				return nil, errStepZero()
			}
			return &integerSeries{next: a[0].I, end: a[1].I, step: step, limit: limit}, nil
		}
		d.Rows("generate_series("+name+","+name+")", series)
		d.Rows("generate_series("+name+","+name+","+name+")", series)
	}
	d.Rows("generate_series(numeric,numeric)", numericSeries)
	d.Rows("generate_series(numeric,numeric,numeric)", numericSeries)
	d.Rows("generate_series(timestamp,timestamp,interval)",
		func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
			return timeSeries(a, nil)
		})
	zonedSeries := func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
		location, err := zoneArgument(ctx, a, 3)
		if err != nil {
			return nil, err
		}
		return timeSeries(a, location)
	}
	d.Rows("generate_series(timestamptz,timestamptz,interval)", zonedSeries)
	d.Rows("generate_series(timestamptz,timestamptz,interval,text)", zonedSeries)
	d.Rows("unnest(anyarray)", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
		return &ValueRows{Values: a[0].Array().Elems}, nil
	})
	// _pg_expandarray belongs to information_schema, whose views use it to number key columns. Drivers call it too.
	d.Rows("_pg_expandarray(_int2)", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
		rows := &SliceRows{}
		for i, x := range a[0].Array().Elems {
			rows.Rows = append(rows.Rows, []types.Datum{x, types.Int(int64(i + 1))})
		}
		return rows, nil
	})
	subscripts := func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
		array, n := a[0].Array(), a[1].I
		if n < 1 || n > int64(len(array.Dims)) {
			return &ValueRows{}, nil
		}
		low := int64(array.Bounds[n-1])
		s := &integerSeries{next: low, end: low + int64(array.Dims[n-1]) - 1, step: 1, limit: math.MaxInt32}
		if len(a) > 2 && a[2].Bool() {
			s.next, s.end, s.step = s.end, s.next, -1
		}
		return s, nil
	}
	d.Rows("generate_subscripts(anyarray,int4)", subscripts)
	d.Rows("generate_subscripts(anyarray,int4,bool)", subscripts)
}

// integerSeries counts from next to end. It stops before overflowing limit, which is the maximum of its type.
type integerSeries struct {
	next, end, step, limit int64
	done                   bool
	row                    [1]types.Datum
}

func (s *integerSeries) Next() ([]types.Datum, bool, error) {
	if s.done || (s.step > 0 && s.next > s.end) || (s.step < 0 && s.next < s.end) {
		return nil, false, nil
	}
	s.row[0] = types.Int(s.next)
	if (s.step > 0 && s.next > s.limit-s.step) || (s.step < 0 && s.next < -s.limit-1-s.step) {
		s.done = true
	} else {
		s.next += s.step
	}
	return s.row[:], true, nil
}

func numericSeries(_ *types.Context, a []types.Datum) (types.RowSource, error) {
	step := numericOne
	names := []string{"start", "stop", "step size"}
	for i, v := range a {
		switch {
		case isNaN(v.Decimal()):
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "%s value cannot be NaN", names[i])
		case v.Decimal().Form == apd.Infinite:
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "%s value cannot be infinity", names[i])
		}
	}
	if len(a) > 2 {
		step = a[2].Decimal()
		if step.IsZero() {
			return nil, errStepZero()
		}
	}
	next, end := a[0].Decimal(), a[1].Decimal()
	return FuncRows(func() ([]types.Datum, bool, error) {
		if order := next.Cmp(end); (!step.Negative && order > 0) || (step.Negative && order < 0) {
			return nil, false, nil
		}
		v := next
		next = add(next, step)
		return []types.Datum{types.Decimal(v)}, true, nil
	}), nil
}

func timeSeries(a []types.Datum, location *time.Location) (types.RowSource, error) {
	next, end, step := a[0].I, a[1].I, a[2].Interval()
	if step.Infinity() != 0 {
		return nil, pgerror.New(pgerror.InvalidParameterValue, "step size cannot be infinite")
	}
	sign := types.Compare(types.Interval, a[2], types.IntervalOf(datetime.Interval{}))
	if sign == 0 {
		return nil, errStepZero()
	}
	return FuncRows(func() ([]types.Datum, bool, error) {
		if (sign > 0 && next > end) || (sign < 0 && next < end) {
			return nil, false, nil
		}
		v := next
		var err error
		if next, err = addInterval(next, step, location); err != nil {
			return nil, false, err
		}
		return []types.Datum{types.Int(v)}, true, nil
	}), nil
}
