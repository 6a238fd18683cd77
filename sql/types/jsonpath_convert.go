package types

import (
	"math"
	"strconv"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/decimal"
	"github.com/cairndb/cairn/sql/types/json"
)

// pathMethodTypes has the result type of each jsonpath method that converts a value.
var pathMethodTypes = map[string]OID{
	"double": Float8OID, "bigint": Int8OID, "integer": Int4OID, "number": NumericOID, "decimal": NumericOID,
	"boolean": BooleanOID, "string": TextOID, "date": DateOID, "time": TimeOID, "time_tz": TimeTZOID,
	"timestamp": TimestampOID, "timestamp_tz": TimestampTZOID,
}

// resultType returns the type to which a method converts, with the method's precision and scale.
func (p *pathItem) resultType() (*T, error) {
	t := builtins[pathMethodTypes[p.text]]
	if p.modifiers == nil {
		return t, nil
	}
	code, names := pgerror.NonNumericJSONItem, []string{"precision", "scale"}
	if t != Numeric {
		code, names = pgerror.InvalidJSONDatetime, []string{"time precision"}
	}
	for i, text := range p.modifiers {
		_, err := strconv.ParseInt(text, 10, 32)
		if err != nil {
			return nil, pathFailure(code, "%s of jsonpath item method .%s() is out of range for type integer",
				names[i], p.text)
		}
	}
	return ParseTypeName(t.Name + "(" + strings.Join(p.modifiers, ",") + ")")
}

// convert implements the methods that convert a scalar to a number, a boolean or a string.
func (p *pathItem) convert(ctx *Context, v *json.Value) (*json.Value, error) {
	t, err := p.resultType()
	if err != nil {
		return nil, err
	}
	accepted := v.Kind == json.Number || (v.Kind == json.String && v.Typed == nil)
	kinds := "string or numeric"
	switch t {
	case Boolean:
		accepted, kinds = accepted || v.Kind == json.Boolean, "boolean, string, or numeric"
	case Text:
		accepted, kinds = v.IsScalar() && v.Kind != json.Null, "boolean, string, numeric, or datetime"
	}
	if !accepted {
		return nil, pathFailure(pgerror.NonNumericJSONItem,
			"jsonpath item method .%s() can only be applied to a %s value", p.text, kinds)
	}
	text := v.Raw
	if v.Kind == json.String {
		text = v.String
	}
	d, err := parsePathScalar(ctx, t, text, v.Kind == json.Number)
	switch {
	case IsInputError(err):
		return nil, pathFailure(pgerror.NonNumericJSONItem,
			"argument \"%s\" of jsonpath item method .%s() is invalid for type %s", text, p.text, t.SQLName)
	case err != nil:
		return nil, err
	case t == Text:
		return stringValue(text), nil
	case t == Boolean:
		return truthValue(truthOf(d.Bool())), nil
	case t == Int4 || t == Int8:
		return numberValue(NumericFromInt(d.I)), nil
	case t != Float8 && d.Decimal().Form == apd.Finite:
		return numberValue(d.Decimal()), nil
	case t != Float8 || math.IsInf(d.Float(), 0) || math.IsNaN(d.Float()):
		return nil, pathFailure(pgerror.NonNumericJSONItem,
			"NaN or Infinity is not allowed for jsonpath item method .%s()", p.text)
	case v.Kind == json.Number:
		return v, nil
	}
	number, err := decimal.FromText(strconv.FormatFloat(d.Float(), 'g', 15, 64))
	if err != nil {
		return nil, err
	}
	return numberValue(number), nil
}

// parsePathScalar is Parse, except that a JSON number is rounded to an integer, and is true unless it is zero.
func parsePathScalar(ctx *Context, t *T, text string, isNumber bool) (Datum, error) {
	switch {
	case isNumber && t == Boolean:
		return parseInteger(Int4, text)
	case isNumber && (t == Int4 || t == Int8):
		d, err := decimal.FromText(text)
		if err != nil {
			return DNull, err
		}
		return intResult(NumericToInt(t, d))
	}
	return Parse(ctx, t, text)
}
