package script

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Value is the value of a variable or an expression. The zero value is NULL.
type Value struct {
	// v is nil, a bool, an int64, a float64 or a string. Expressions never see a string. See typed.
	v any
}

// Text returns a value that is substituted as it is. An expression reads it as NULL, a Boolean or a number.
func Text(text string) Value { return Value{text} }

// String returns the text that replaces a variable in a statement.
func (v Value) String() string {
	switch x := v.v.(type) {
	case nil:
		return "NULL"
	case float64:
		return strconv.FormatFloat(x, 'g', 15, 64)
	}
	return fmt.Sprint(v.v)
}

var keywords = map[string]Value{
	"null": {}, "true": {true}, "t": {true}, "yes": {true}, "y": {true}, "on": {true},
	"false": {false}, "f": {false}, "no": {false}, "n": {false}, "off": {false},
}

// typed converts text to the value that it spells. It returns other values unchanged.
func (v Value) typed() (Value, error) {
	text, ok := v.v.(string)
	if !ok {
		return v, nil
	}
	text = strings.TrimSpace(text)
	if keyword, ok := keywords[strings.ToLower(text)]; ok {
		return keyword, nil
	}
	if i, err := strconv.ParseInt(text, 10, 64); err == nil {
		return Value{i}, nil
	} else if !errors.Is(err, strconv.ErrRange) {
		if f, err := strconv.ParseFloat(text, 64); err == nil {
			return Value{f}, nil
		}
	}
	return Value{}, fmt.Errorf("%q is not a bigint, a double or a Boolean", text)
}

// isTrue reports whether a value is true or a number other than zero.
func (v Value) isTrue() bool { return v.v != nil && v.v != false && v.v != int64(0) && v.v != 0.0 }

var errOutOfRange = errors.New("bigint out of range")

// toInteger rounds a double to the nearest integer.
func (v Value) toInteger() (int64, error) {
	if i, ok := v.v.(int64); ok {
		return i, nil
	}
	f, err := v.toDouble()
	f = math.RoundToEven(f)
	if err == nil && !(f >= math.MinInt64 && f < -math.MinInt64) {
		return 0, errOutOfRange
	}
	return int64(f), err
}

func (v Value) toDouble() (float64, error) {
	switch x := v.v.(type) {
	case int64:
		return float64(x), nil
	case float64:
		return x, nil
	}
	return 0, fmt.Errorf("%s is not a number", v)
}

func (v Value) toBoolean() (bool, error) {
	if b, ok := v.v.(bool); ok {
		return b, nil
	}
	return false, fmt.Errorf("%s is not a Boolean", v)
}
