package settings

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/boolean"
)

// Canonical validates a value and returns it as SHOW prints it. It returns error 22023 for an invalid value, and 0A000
// for one that Cairn does not support.
func (p *Parameter) Canonical(text string) (string, error) {
	value := text
	var err error
	switch {
	case p.read != nil:
		value, err = p.read(text)
	case p.Kind == "bool":
		on, ok := ParseBool(text)
		if !ok {
			return "", pgerror.Newf(pgerror.InvalidParameterValue, "parameter \"%s\" requires a Boolean value", p.Name)
		}
		value = OnOff(on)
	case p.Kind == "integer":
		value, err = p.readInteger(text)
	case p.Kind == "real":
		value, err = p.readReal(text)
	case p.Kind == "enum":
		value, err = p.readChoice(text)
	}
	if err != nil {
		return "", err
	}
	if p.only != nil && !slices.Contains(p.only, value) {
		return "", pgerror.Unsupported("the value \"" + text + "\" for parameter \"" + p.Name + "\"")
	}
	return value, nil
}

func (p *Parameter) invalid(text string) *pgerror.Error {
	return pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter \"%s\": \"%s\"", p.Name, text)
}

// ParseBool is boolean.Parse for a value that may have spaces around it.
func ParseBool(text string) (value, ok bool) { return boolean.Parse(strings.TrimSpace(text)) }

// OnOff returns the canonical form of a Boolean value.
func OnOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

func (p *Parameter) readChoice(text string) (string, error) {
	for _, c := range p.choices {
		if strings.EqualFold(c, text) {
			return c, nil
		}
	}
	// Any spelling of a Boolean is accepted if on and off are among the choices.
	if on, ok := ParseBool(text); ok && slices.Contains(p.choices, OnOff(on)) {
		return OnOff(on), nil
	}
	e := pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter \"%s\": \"%s\"",
		strings.ToLower(p.Name), text)
	return "", e.WithHint("Available values: %s.", strings.Join(p.choices, ", "))
}

// unitFactors lists, for each base unit, the accepted units from large to small with their size in the base unit.
var unitFactors = map[string][]struct {
	name string
	size float64
}{
	"ms":  {{"d", 86400000}, {"h", 3600000}, {"min", 60000}, {"s", 1000}, {"ms", 1}, {"us", 0.001}},
	"s":   {{"d", 86400}, {"h", 3600}, {"min", 60}, {"s", 1}, {"ms", 0.001}, {"us", 0.000001}},
	"min": {{"d", 1440}, {"h", 60}, {"min", 1}, {"s", 1. / 60}, {"ms", 1. / 60000}},
	"B":   {{"TB", 1 << 40}, {"GB", 1 << 30}, {"MB", 1 << 20}, {"kB", 1 << 10}, {"B", 1}},
	"kB":  {{"TB", 1 << 30}, {"GB", 1 << 20}, {"MB", 1 << 10}, {"kB", 1}, {"B", 1. / 1024}},
	"8kB": {{"TB", 1 << 27}, {"GB", 1 << 17}, {"MB", 128}, {"kB", 1. / 8}, {"B", 1. / 8192}},
	"MB":  {{"TB", 1 << 20}, {"GB", 1 << 10}, {"MB", 1}, {"kB", 1. / 1024}},
}

// readNumber reads a number with an optional unit, and converts it to the parameter's base unit.
func (p *Parameter) readNumber(text string) (float64, error) {
	t := strings.TrimSpace(text)
	end := len(t)
	for end > 0 && ((t[end-1] >= 'a' && t[end-1] <= 'z') || (t[end-1] >= 'A' && t[end-1] <= 'Z')) {
		end--
	}
	number, unit := strings.TrimSpace(t[:end]), t[end:]
	if strings.HasPrefix(strings.ToLower(t), "0x") {
		number, unit = t, ""
	}
	v, err := strconv.ParseFloat(number, 64)
	if err != nil {
		n, intErr := strconv.ParseInt(number, 0, 64)
		if intErr != nil {
			return 0, p.invalid(text)
		}
		v = float64(n)
	}
	if unit == "" {
		return v, nil
	}
	for _, u := range unitFactors[p.Unit] {
		if u.name == unit {
			return v * u.size, nil
		}
	}
	e := p.invalid(text)
	switch {
	case p.Unit == "":
	case strings.HasSuffix(p.Unit, "B"):
		e = e.WithHint(`Valid units for this parameter are "B", "kB", "MB", "GB", and "TB".`)
	default:
		e = e.WithHint(`Valid units for this parameter are "us", "ms", "s", "min", "h", and "d".`)
	}
	return 0, e
}

func (p *Parameter) readInteger(text string) (string, error) {
	v, err := p.readNumber(text)
	if err != nil {
		return "", err
	}
	n := roundToEven(v)
	low, _ := strconv.ParseInt(p.minimum, 10, 64)
	high, _ := strconv.ParseInt(p.maximum, 10, 64)
	if float64(n) != float64(roundToEven(v)) || n < low || n > high {
		unit := ""
		if p.Unit != "" {
			unit = " " + p.Unit
		}
		return "", pgerror.Newf(pgerror.InvalidParameterValue,
			"%d%s is outside the valid range for parameter \"%s\" (%s .. %s)", n, unit, p.Name, p.minimum+unit,
			p.maximum+unit)
	}
	return formatUnits(n, p.Unit), nil
}

func roundToEven(v float64) int64 {
	switch {
	case v > 1<<62:
		return 1 << 62
	case v < -(1 << 62):
		return -(1 << 62)
	}
	n := int64(v)
	switch rest := v - float64(n); {
	case rest > 0.5 || (rest == 0.5 && n%2 != 0):
		n++
	case rest < -0.5 || (rest == -0.5 && n%2 != 0):
		n--
	}
	return n
}

func (p *Parameter) readReal(text string) (string, error) {
	v, err := p.readNumber(text)
	if err != nil {
		return "", err
	}
	low, lowErr := strconv.ParseFloat(p.minimum, 64)
	high, highErr := strconv.ParseFloat(p.maximum, 64)
	if (lowErr == nil && v < low) || (highErr == nil && v > high) {
		return "", pgerror.Newf(pgerror.InvalidParameterValue,
			"%s is outside the valid range for parameter \"%s\" (%s .. %s)", strconv.FormatFloat(v, 'g', -1, 64),
			p.Name, p.minimum, p.maximum)
	}
	return formatReal(v, p.Unit), nil
}

// formatReal prints six significant digits, in the largest unit that makes the number an integer, or else in the
// smallest.
func formatReal(v float64, unit string) string {
	scaled, name := v, ""
	for _, u := range unitFactors[unit] {
		if v <= 0 {
			break
		}
		scaled, name = v/u.size, u.name
		if math.Abs(math.Round(scaled)/scaled-1) <= 1e-8 {
			break
		}
	}
	return strconv.FormatFloat(scaled, 'g', 6, 64) + name
}

// formatUnits prints a number in the largest unit in which it is an integer.
func formatUnits(n int64, unit string) string {
	if unit == "" || n <= 0 {
		return strconv.FormatInt(n, 10)
	}
	for _, u := range unitFactors[unit] {
		if u.size >= 1 && n%int64(u.size) == 0 {
			return strconv.FormatInt(n/int64(u.size), 10) + u.name
		}
		if u.size < 1 && u.size*1024 >= 1 {
			return strconv.FormatInt(int64(float64(n)/u.size), 10) + u.name
		}
	}
	return strconv.FormatInt(n, 10) + unit
}

// WithoutUnit converts a value to a number in the parameter's base unit, as pg_settings shows it.
func (p *Parameter) WithoutUnit(value string) string {
	if p.Unit == "" {
		return value
	}
	n, err := p.readNumber(value)
	if err != nil {
		return value
	}
	if p.Kind == "real" {
		return formatReal(n, "")
	}
	return formatUnits(roundToEven(n), "")
}

// Text converts the arguments of a SET statement to the text of one value. The error is 22023 if there are several and
// the parameter takes only one.
func Text(p *Parameter, values []parser.Expression) (string, error) {
	quoted := p.Name == "search_path" || p.Name == "temp_tablespaces"
	list := quoted || p.Name == "DateStyle" || p.Name == RestrictKinds
	if len(values) > 1 && !list {
		return "", pgerror.Newf(pgerror.InvalidParameterValue, "SET %s takes only one argument", p.Name)
	}
	var parts []string
	for _, e := range values {
		text, err := constantText(p, e)
		if err != nil {
			return "", err
		}
		if quoted {
			text = types.QuoteIdentifier(text)
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ", "), nil
}

func constantText(p *Parameter, e parser.Expression) (string, error) {
	switch k := e.(type) {
	case *parser.Constant:
		if k.Kind == parser.IntegerConstant {
			return strconv.Itoa(int(k.Int)), nil
		}
		return k.Text, nil
	case *parser.ColumnReference:
		return strings.Join(k.Names, "."), nil
	case *parser.Binary:
		if k.Left == nil && k.Operator == "-" {
			text, err := constantText(p, k.Right)
			return "-" + text, err
		}
	case *parser.Cast:
		// SET TIME ZONE INTERVAL '…'
		text, err := constantText(p, k.Argument)
		if err != nil {
			return "", err
		}
		if fields := k.Type.Modifiers; len(fields) > 0 && !strings.Contains(text, ":") {
			if _, err := strconv.ParseFloat(text, 64); err == nil {
				return text, nil // INTERVAL '2' HOUR
			}
		}
		d, err := types.Parse(&types.Context{}, types.Interval, text)
		if err != nil {
			return "", err
		}
		if d.Interval().Months != 0 || d.Interval().Days != 0 {
			return "", p.invalid(text).WithDetail("Cannot specify months or days in time zone interval.")
		}
		return strconv.FormatFloat(float64(d.Interval().Micros)/3600e6, 'f', -1, 64), nil
	}
	return "", pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter \"%s\"", p.Name)
}
