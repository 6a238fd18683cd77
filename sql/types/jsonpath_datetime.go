package types

import (
	"errors"

	"github.com/cairndb/cairn/sql/pgerror"
)

// PathDatetime is the result of jsonpath's datetime() method: a date, time, timetz, timestamp or timestamptz.
type PathDatetime struct {
	Type  *T
	Value Datum
	Text  string // in ISO 8601, with the time zone of the input
}

// readPathDatetime parses a string strictly with a to_timestamp format.
var readPathDatetime func(text, format string) (*PathDatetime, error)

// RegisterPathDatetimeParser installs the parser for datetime(). It is called by the init function of
// sql/types/functions, which implements formats.
func RegisterPathDatetimeParser(read func(text, format string) (*PathDatetime, error)) {
	readPathDatetime = read
}

// isoFormats are tried by datetime() without a format.
var isoFormats = func() []string {
	formats := []string{"yyyy-mm-dd"}
	for _, date := range []string{"", "yyyy-mm-dd ", `yyyy-mm-dd"T"`} {
		for _, rest := range []string{".USTZH:TZM", ".USTZH", "TZH:TZM", "TZH", ".US", ""} {
			formats = append(formats, date+"HH24:MI:SS"+rest)
		}
	}
	return formats
}()

// datetime implements the datetime() method. Its optional format is p.left.
func (r *pathRun) datetime(p *pathItem, v *JSONValue, found *[]*JSONValue) error {
	switch {
	case readPathDatetime == nil:
		return pgerror.Unsupported("jsonpath item method .datetime()")
	case v.Kind != JSONString || v.datetime != nil:
		return pathFailure(pgerror.InvalidJSONDatetime,
			"jsonpath item method .datetime() can only be applied to a string")
	}
	formats := isoFormats
	if p.left != nil {
		formats = []string{p.left.text}
	}
	for _, format := range formats {
		m, err := readPathDatetime(v.String, format)
		if err == nil {
			v = stringValue(m.Text)
			v.datetime = m
			return r.follow(p, v, found)
		}
		if cause, ok := errors.AsType[*pgerror.Error](err); ok && p.left != nil {
			return pathError{cause}
		}
	}
	return pathError{pgerror.Newf(pgerror.InvalidJSONDatetime, "datetime format is not recognized: \"%s\"", v.String).
		WithHint("Use a datetime template argument to specify the input data format.")}
}

// compareDatetimes compares two values, at least one of which is a datetime. ok is false if they are not comparable.
func (r *pathRun) compareDatetimes(x, y *PathDatetime) (order int, ok bool, err error) {
	if x == nil || y == nil {
		return 0, false, nil
	}
	sign := 1
	if !CanCast(x.Type, y.Type, ImplicitCast) {
		x, y, sign = y, x, -1
	}
	cast, ok := FindCast(x.Type, y.Type, ImplicitCast)
	if !ok {
		return 0, false, nil
	}
	if cast.Volatility != 'i' && !r.useZone {
		return 0, false, pgerror.Newf(pgerror.FeatureNotSupported,
			"cannot convert value from %s to %s without time zone usage", x.Type.Name, y.Type.Name).
			WithHint("Use *_tz() function for time zone support.")
	}
	converted, overflow := cast.Eval(r.ctx, x.Value)
	if overflow != nil {
		return sign * compareInts(x.Value.I, 0), true, nil
	}
	return sign * Compare(y.Type, converted, y.Value), true, nil
}
