// Package asof converts the ways in which a user names a time, as in AS OF SYSTEM TIME, to clock timestamps.
package asof

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// Layout formats a time.Time in UTC so that Parse reads it.
const Layout = "2006-01-02 15:04:05.999999-07"

// Parse converts a string that contains a number, a timestamp or an interval. The error is 22007 if it contains none of
// them, and otherwise that of At or Ago.
func Parse(ctx *types.Context, text string) (hlc.Timestamp, error) {
	text = strings.TrimSpace(text)
	if at, ok := ParseDecimal(text); ok {
		return at, nil
	}
	if instant, err := types.Parse(ctx, types.TimestampTZ, text); err == nil {
		return At(ctx.Clock, instant.I)
	}
	interval, err := types.Parse(ctx, types.Interval, text)
	if err != nil {
		return hlc.Timestamp{}, pgerror.Newf(pgerror.InvalidDatetimeFormat, "invalid AS OF SYSTEM TIME: \"%s\"", text).
			WithDetail("It is neither a timestamp, nor an interval like '-10s', nor a number of nanoseconds.")
	}
	return Ago(ctx, interval)
}

// Ago adds a negative interval to the statement timestamp. The error is 22023 if the interval is not negative.
func Ago(ctx *types.Context, interval types.Datum) (hlc.Timestamp, error) {
	instant, err := datetime.AddIntervalTZ(ctx.Zone(), ctx.StatementTime, interval.Interval())
	if err != nil {
		return hlc.Timestamp{}, err
	}
	if instant >= ctx.StatementTime {
		return hlc.Timestamp{},
			pgerror.New(pgerror.InvalidParameterValue, "an interval of AS OF SYSTEM TIME must be negative")
	}
	// Times of day do not measure an interval in which the clocks were set back.
	if calendar := ctx.Clock.Calendar(); calendar.Last().Lead != 0 {
		now, _ := At(ctx.Clock, ctx.StatementTime)
		at := calendar.Before(now, datetime.TimeOf(ctx.StatementTime).Sub(datetime.TimeOf(instant)))
		if at.Time().Sub(calendar.Time(at)) < calendar.Last().Lead {
			return at, nil
		}
	}
	return At(ctx.Clock, instant)
}

// At converts a timestamptz to a timestamp, by the calendar of clock unless that is nil. Values that are out of range
// are clamped. The error is 22023 if the clocks have jumped over that time more than once.
func At(clock *hlc.Clock, micros int64) (hlc.Timestamp, error) {
	unix := micros + datetime.EpochMicros
	switch {
	case micros > math.MaxInt64-datetime.EpochMicros || unix > math.MaxInt64/1000:
		return hlc.Timestamp{WallTime: math.MaxInt64}, nil // far in the future
	case unix <= 0:
		return hlc.Timestamp{}, nil // before 1970
	case clock == nil:
		return hlc.Timestamp{WallTime: unix * 1000}, nil
	}
	calendar, now := clock.Calendar(), clock.Now()
	at := calendar.Timestamp(unix*1000, now)
	if at.WallTime == math.MaxInt64 && unix < calendar.Time(now).UnixMicro() {
		return at, pgerror.New(pgerror.InvalidParameterValue, "the clocks have jumped over that time more than once").
			WithHint("Choose a time at which the cluster was running.")
	}
	return at, nil
}

// ParseDecimal parses nanoseconds since 1970, optionally followed by a decimal point and ten digits of the logical
// component.
func ParseDecimal(text string) (at hlc.Timestamp, ok bool) {
	whole, fraction, _ := strings.Cut(text, ".")
	wall, err := strconv.ParseInt(whole, 10, 64)
	// Reject a number of nanoseconds that falls within the first minute of 1970. A small number such as '2024' is more
	// likely a year or a mistake.
	if err != nil || wall < int64(time.Minute) || len(fraction) > 10 {
		return at, false
	}
	if fraction != "" {
		logical, err := strconv.ParseInt(fraction+strings.Repeat("0", 10-len(fraction)), 10, 32)
		if err != nil || logical < 0 {
			return at, false
		}
		at.Logical = int32(logical)
	}
	at.WallTime = wall
	return at, true
}

// Of converts the value of an AS OF SYSTEM TIME operand to a clock timestamp. The error is 42804 if the type is
// unsuitable, and 22007 or 22023 if the value is.
func Of(ctx *types.Context, t *types.T, d types.Datum) (hlc.Timestamp, error) {
	wrong := func() error {
		return pgerror.Newf(pgerror.DatatypeMismatch,
			"AS OF SYSTEM TIME takes a timestamp, an interval or a number of nanoseconds, not %s", t)
	}
	cast := func(to *types.T) (types.Datum, error) {
		if t.OID == to.OID {
			return d, nil
		}
		c, ok := types.FindCast(t, to, types.ExplicitCast)
		if !ok {
			return d, wrong()
		}
		return c.Eval(ctx, d)
	}
	switch t.OID {
	case types.Unknown.OID, types.Text.OID, types.Varchar.OID:
		return Parse(ctx, d.S)
	case types.Int2.OID, types.Int4.OID, types.Int8.OID, types.Numeric.OID:
		text, err := cast(types.Text)
		if err != nil {
			return hlc.Timestamp{}, err
		}
		at, ok := ParseDecimal(text.S)
		if !ok {
			return at, pgerror.Newf(pgerror.InvalidParameterValue, "invalid AS OF SYSTEM TIME: %s", text.S)
		}
		return at, nil
	case types.Interval.OID:
		return Ago(ctx, d)
	case types.Date.OID, types.Timestamp.OID, types.TimestampTZ.OID:
		instant, err := cast(types.TimestampTZ)
		if err != nil {
			return hlc.Timestamp{}, err
		}
		return At(ctx.Clock, instant.I)
	default:
		return hlc.Timestamp{}, wrong()
	}
}

// Decimal is the inverse of ParseDecimal.
func Decimal(at hlc.Timestamp) string { return fmt.Sprintf("%d.%010d", at.WallTime, at.Logical) }
