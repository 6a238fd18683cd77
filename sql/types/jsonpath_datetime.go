package types

import (
	"errors"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/json"
)

// PathDatetime is the result of jsonpath's datetime() method: a date, time, timetz, timestamp or timestamptz.
type PathDatetime struct {
	Type   *T
	Value  Datum
	Offset int // of the input's time zone, in seconds east of UTC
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
		for _, rest := range []string{".USTZ", "TZ", ".US", ""} {
			formats = append(formats, date+"HH24:MI:SS"+rest)
		}
	}
	return formats
}()

// datetime implements the datetime() method, whose optional format is p.left, and the methods for single types.
func (r *pathRun) datetime(p *pathItem, v *json.Value, found *[]*json.Value) error {
	switch {
	case readPathDatetime == nil:
		return pgerror.Unsupported("jsonpath item method .datetime()")
	case v.Kind != json.String || v.Typed != nil:
		return pathFailure(pgerror.InvalidJSONDatetime,
			"jsonpath item method .%s() can only be applied to a string", p.text)
	}
	formats := isoFormats
	if p.left != nil {
		formats = []string{p.left.text}
	}
	for _, format := range formats {
		m, err := readPathDatetime(v.String, format)
		if err == nil {
			m, err = r.convertDatetime(p, m, v.String)
			if err != nil {
				return err
			}
			v = stringValue(m.String())
			v.Typed = m
			return r.follow(p, v, found)
		}
		if cause, ok := errors.AsType[*pgerror.Error](err); ok && p.left != nil {
			return pathError{cause}
		}
	}
	if p.text != "datetime" {
		return p.unrecognized(v.String)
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
		return 0, false, errNeedsZone(x.Type, y.Type)
	}
	converted, overflow := cast.Eval(r.ctx, x.Value)
	if overflow != nil {
		return sign * compareInts(x.Value.I, 0), true, nil
	}
	return sign * Compare(y.Type, converted, y.Value), true, nil
}

func errNeedsZone(from, to *T) error {
	return pgerror.Newf(pgerror.FeatureNotSupported, "cannot convert value from %s to %s without time zone usage",
		from.Name, to.Name).WithHint("Use *_tz() function for time zone support.")
}

func (p *pathItem) unrecognized(text string) error {
	return pathFailure(pgerror.InvalidJSONDatetime, "%s format is not recognized: \"%s\"", p.text, text)
}

// convertDatetime converts the value that was read from text to the type of a method such as date().
func (r *pathRun) convertDatetime(p *pathItem, m *PathDatetime, text string) (*PathDatetime, error) {
	t, err := p.resultType()
	if t == nil {
		return m, err
	}
	cast, ok := FindCast(m.Type, t, ExplicitCast)
	if !ok {
		return nil, p.unrecognized(text)
	}
	hasZone := func(t *T) bool { return t.OID == TimeTZOID || t.OID == TimestampTZOID }
	if hasZone(m.Type) != hasZone(t) && !r.useZone {
		return nil, errNeedsZone(m.Type, t)
	}
	out := &PathDatetime{Type: builtins[t.OID], Offset: m.Offset}
	out.Value, err = cast.Eval(r.ctx, m.Value)
	if err != nil {
		return nil, err
	}
	if t.OID == TimestampTZOID && !hasZone(m.Type) {
		out.Offset = datetime.OffsetAt(r.ctx.Zone(), out.Value.I)
	}
	return out, nil
}

// String returns the value in ISO 8601, with the time zone of its input.
func (m *PathDatetime) String() string {
	text := string(AppendText(nil, &Context{Location: time.FixedZone("", m.Offset)}, m.Type, m.Value))
	text, isBC := strings.CutSuffix(text, " BC")
	text = strings.Replace(text, " ", "T", 1)
	if m.Type.OID != DateOID && strings.LastIndexAny(text, "+-") == len(text)-len("+00") {
		text += ":00"
	}
	if isBC {
		text += " BC"
	}
	return text
}

// PathDatetimeOf returns the result of jsonpath's datetime() method that an item stands for, or nil.
func PathDatetimeOf(v *json.Value) *PathDatetime {
	m, _ := v.Typed.(*PathDatetime)
	return m
}
