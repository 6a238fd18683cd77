package functions

import (
	"math"
	"strings"

	"github.com/cairndb/cairn/sql/types"
)

func defineJSONPaths(d Definitions) {
	for _, suffix := range []string{"", "_tz"} {
		signature := func(name string) string { return "jsonb_path_" + name + suffix + "(jsonb,jsonpath,jsonb,bool)" }
		useZone := suffix != ""
		query := func(ctx *types.Context, a []types.Datum, limit int) ([]types.Datum, error) {
			variables := types.PathVariables{JSON: a[2].S}
			found, _, err := types.QueryJSONPath(ctx, useZone, a[0].S, a[1].S, variables, a[3].Bool())
			if err != nil {
				return nil, err
			}
			found = found[:min(len(found), limit)]
			values, bytes := make([]types.Datum, len(found)), int64(0)
			for i, v := range found {
				b, err := v.AppendJSONB(nil)
				if err != nil {
					return nil, err
				}
				values[i] = types.String(string(b))
				// Count the text twice, because jsonb_path_query_array copies it into its result.
				bytes += datumBytes + 2*int64(len(b))
				if err := ctx.Reserve(bytes); err != nil {
					return nil, err
				}
			}
			return values, nil
		}
		d.Scalar(signature("exists"), func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			return types.JSONPathExists(ctx, useZone, a[0].S, a[1].S, types.PathVariables{JSON: a[2].S}, a[3].Bool())
		})
		d.Scalar(signature("match"), func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			return types.JSONPathMatch(ctx, useZone, a[0].S, a[1].S, a[2].S, a[3].Bool())
		})
		d.Rows(signature("query"), func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
			values, err := query(ctx, a, math.MaxInt)
			return &ValueRows{Values: values}, err
		})
		d.Scalar(signature("query_first"), func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			values, err := query(ctx, a, 1)
			if err != nil || len(values) == 0 {
				return types.DNull, err
			}
			return values[0], nil
		})
		d.Scalar(signature("query_array"), func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			values, err := query(ctx, a, math.MaxInt)
			if err != nil {
				return types.DNull, err
			}
			b := []byte{'['}
			for i, v := range values {
				if i > 0 {
					b = append(b, ", "...)
				}
				b = append(b, v.S...)
			}
			return types.String(string(append(b, ']'))), nil
		})
	}
}

// readPathDatetime parses a string for datetime(). The fields in the format determine the result type.
func readPathDatetime(text, format string) (*types.PathDatetime, error) {
	var dated, timed bool
	for _, n := range timeFormatOf(format).nodes {
		timed = timed || isClockPattern(n.upper)
		isZone := strings.HasPrefix(n.upper, "TZ") || n.upper == "OF"
		dated = dated || (n.pattern != "" && !isClockPattern(n.upper) && !isZone)
		if n.pattern == "" && !n.quoted && !strings.Contains("-./,':; ", n.text) {
			return nil, errFormat("invalid datetime format separator: \"%s\"", n.text)
		}
	}
	days, micros, offset, zoned, err := readDatetime(text, format, true)
	switch {
	case err != nil:
		return nil, err
	case zoned && !timed:
		return nil, errFormat("datetime format is zoned but not timed")
	case !dated && !timed:
		return nil, errFormat("datetime format is not dated and not timed")
	case days < minimumDate || days >= endDate || (timed && days >= endTimestamp/microsPerDay):
		return nil, errTimestampRange()
	}
	m := &types.PathDatetime{
		Type: types.Timestamp, Value: types.Int(days*microsPerDay + micros - int64(offset)*microsPerSecond),
		Offset: offset,
	}
	if zoned {
		m.Type = types.TimestampTZ
	} else if !timed {
		m.Type, m.Value = types.Date, types.Int(days)
	}
	if !dated {
		m.Type, m.Value = types.Time, types.Int(micros)
		if zoned {
			m.Type, m.Value = types.TimeTZ, types.TimeTZOf(micros, offset)
		}
	}
	return m, nil
}
