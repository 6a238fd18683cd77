package functions

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// numberPatterns are the template patterns for numeric formatting, longest first.
var numberPatterns = []string{
	"EEEE", "FM", "MI", "PL", "PR", "RN", "SG", "SP", "TH", ",", ".", "0", "9", "B", "C", "D", "G", "L", "S", "V",
}

// numberFormat is a parsed numeric format, with a summary of its patterns.
type numberFormat struct {
	nodes                []formatNode
	before, after, multi int // the digits before the point, after the point, and after V
	zeroStart, zeroEnd   int // the one-based positions of the first and last 0 pattern, or 0
	signBefore           bool
	signAfter            bool
	signAt               int
	decimal, fill, zero  bool
	sign, bracket        bool // the format contains S or PR, respectively
	minus, plus          bool // the format contains MI or PL, respectively (SG sets both)
	roman, multiply      bool
	exponent, blank      bool
}

func errNumberFormat(message string) error { return pgerror.New(pgerror.Syntax, message) }

var numberFormats formatCache[numberFormat]

func parseNumberFormat(format string) (f numberFormat, _ error) {
	for s := format; s != ""; {
		pattern := ""
		for _, p := range numberPatterns {
			if s[0]|0x20 == p[0]|0x20 && (strings.HasPrefix(s, p) || strings.HasPrefix(s, strings.ToLower(p))) {
				pattern = s[:len(p)]
				break
			}
		}
		if pattern == "" {
			f.nodes, s = appendFormatText(f.nodes, s)
			continue
		}
		s = s[len(pattern):]
		if err := f.take(strings.ToUpper(pattern)); err != nil {
			return f, err
		}
		f.nodes = append(f.nodes, formatNode{pattern: pattern, upper: strings.ToUpper(pattern)})
	}
	return f, nil
}

// take records one template pattern, such as "9" or "MI", in the counts and flags of f. It returns an error if the
// pattern conflicts with an earlier one.
func (f *numberFormat) take(pattern string) error {
	if f.exponent && pattern != "EEEE" {
		return errNumberFormat("\"EEEE\" must be the last pattern used")
	}
	switch pattern {
	case "9", "0":
		if f.bracket {
			return errNumberFormat("\"" + pattern + "\" must be ahead of \"PR\"")
		}
		if pattern == "9" && f.multiply {
			f.multi++
			return nil
		}
		if pattern == "0" && !f.zero && !f.decimal {
			f.zero, f.zeroStart = true, f.before+1
		}
		if f.decimal {
			f.after++
		} else {
			f.before++
		}
		if pattern == "0" {
			f.zeroEnd = f.before + f.after
		}
	case ".", "D":
		if f.decimal {
			return errNumberFormat("multiple decimal points")
		}
		if f.multiply {
			return errNumberFormat("cannot use \"V\" and decimal point together")
		}
		f.decimal = true
	case "B":
		f.blank = f.blank || f.before+f.after == 0
	case "FM":
		f.fill = true
	case "S":
		switch {
		case f.sign:
			return errNumberFormat("cannot use \"S\" twice")
		case f.plus || f.minus || f.bracket:
			return errNumberFormat("cannot use \"S\" and \"PL\"/\"MI\"/\"SG\"/\"PR\" together")
		}
		f.sign = true
		if !f.decimal {
			f.signBefore, f.signAt = true, f.before
		} else {
			f.signAfter = true
		}
	case "MI", "PL", "SG":
		if f.sign {
			return errNumberFormat("cannot use \"S\" and \"" + pattern + "\" together")
		}
		f.minus = f.minus || pattern != "PL"
		f.plus = f.plus || pattern != "MI"
	case "PR":
		if f.sign || f.plus || f.minus {
			return errNumberFormat("cannot use \"PR\" and \"S\"/\"PL\"/\"MI\"/\"SG\" together")
		}
		f.bracket = true
	case "RN":
		f.roman = true
	case "V":
		if f.decimal {
			return errNumberFormat("cannot use \"V\" and decimal point together")
		}
		f.multiply = true
	case "EEEE":
		if f.exponent {
			return errNumberFormat("cannot use \"EEEE\" twice")
		}
		if f.sign || f.bracket || f.minus || f.plus || f.roman || f.multiply || f.fill || f.blank {
			return pgerror.New(pgerror.Syntax, "\"EEEE\" is incompatible with other formats").
				WithDetail("\"EEEE\" may only be used together with digit and decimal point patterns.")
		}
		f.exponent = true
	}
	return nil
}

func defineNumberFormats(d Definitions) {
	format := func(
		a []types.Datum, value func(f *numberFormat) (digits string, scientific string),
	) (types.Datum, error) {
		if a[1].S == "" {
			return a[1], nil
		}
		f, err := numberFormats.get(a[1].S, parseNumberFormat)
		if err != nil {
			return types.DNull, err
		}
		digits, scientific := value(&f)
		isOrdinal := func(n formatNode) bool { return n.upper == "TH" }
		isWord := digits == "NaN" || digits == "Infinity"
		if isWord && len(digits) <= f.before && !f.decimal && slices.ContainsFunc(f.nodes, isOrdinal) {
			return types.DNull, pgerror.Newf(pgerror.InvalidTextRepresentation, "%q is not a number", digits)
		}
		return types.String(f.format(digits, scientific)), nil
	}
	for _, name := range []string{"int4", "int8"} {
		d.Scalar("to_char("+name+",text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			if f, err := numberFormats.get(a[1].S, parseNumberFormat); err == nil && f.overflows(a[0].I) {
				return types.DNull, pgerror.New(pgerror.NumericValueOutOfRange, "bigint out of range")
			}
			return format(a, func(f *numberFormat) (string, string) {
				if f.exponent && name == "int4" { // PostgreSQL prints it as a float, and so rounds ties to even.
					return f.floatDigits(float64(a[0].I), 0)
				}
				return f.decimalDigits(apd.New(a[0].I, 0))
			})
		})
	}
	d.Scalar("to_char(numeric,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if f, err := numberFormats.get(a[1].S, parseNumberFormat); err == nil && f.roman {
			toInteger, _ := types.FindCast(types.Numeric, types.Int4, types.ExplicitCast)
			if _, err := toInteger.Eval(ctx, a[0]); err != nil {
				return types.DNull, err
			}
		}
		return format(a, func(f *numberFormat) (string, string) { return f.decimalDigits(a[0].Decimal()) })
	})
	for name, digits := range map[string]int{"float4": 6, "float8": 15} {
		d.Scalar("to_char("+name+",text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return format(a, func(f *numberFormat) (string, string) { return f.floatDigits(a[0].Float(), digits) })
		})
	}
	d.Scalar("to_number(text,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		f, err := numberFormats.get(a[1].S, parseNumberFormat)
		if err != nil || a[1].S == "" {
			return types.DNull, err
		}
		return f.parse(a[0].S)
	})
}

// overflows reports whether an integer is too large for RN or V to convert it.
func (f *numberFormat) overflows(n int64) bool {
	for range f.multi {
		if n*10/10 != n {
			return true
		}
		n *= 10
	}
	return f.roman && n != int64(int32(n))
}

// decimalDigits rounds a number to the format's digits or, for EEEE, returns its scientific form.
func (f *numberFormat) decimalDigits(d *apd.Decimal) (digits, scientific string) {
	f.before += f.multi
	if d.Form != apd.Finite {
		if isNaN(d) {
			return "NaN", "NaN"
		}
		if d.Negative {
			return "-Infinity", "-Infinity"
		}
		return "Infinity", "Infinity"
	}
	if f.exponent {
		return "", scientificText(d, f.after)
	}
	if f.roman {
		return roundTo(d, 0, true).Text('f'), ""
	}
	if f.multiply {
		d = multiply(d, &apd.Decimal{Coeff: *powerOfTen(int32(f.multi))})
	}
	if d.Exponent != -int32(f.after) {
		d = roundTo(d, int32(f.after), true)
	}
	return d.Text('f'), ""
}

// scientificText formats a number as d.ddde±dd. As in PostgreSQL, 9.99 may round to 10.0.
func scientificText(d *apd.Decimal, after int) string {
	exponent := 0
	if !d.IsZero() {
		exponent = adjusted(d)
	}
	shifted := *d
	shifted.Exponent -= int32(exponent)
	rounded := rescale(&shifted, int32(after))
	return rounded.Text('f') + fmt.Sprintf("e%+03d", exponent)
}

// floatDigits is like decimalDigits for a float. precision is the number of significant digits of its type.
func (f *numberFormat) floatDigits(v float64, precision int) (digits, scientific string) {
	if f.exponent {
		return "", floatText(v, 'e', f.after)
	}
	if f.roman {
		return floatText(math.RoundToEven(v), 'f', 0), ""
	}
	if f.multiply {
		v *= math.Pow10(f.multi)
		f.before += f.multi
	}
	whole := len(floatText(math.Abs(v), 'f', 0))
	switch {
	case whole >= precision:
		f.after = 0
	case whole+f.after > precision:
		f.after = precision - whole
	}
	return floatText(v, 'f', f.after), ""
}

// floatText is strconv.FormatFloat with PostgreSQL's names for the infinities.
func floatText(v float64, format byte, digits int) string {
	switch {
	case math.IsInf(v, 1):
		return "Infinity"
	case math.IsInf(v, -1):
		return "-Infinity"
	}
	return strconv.FormatFloat(v, format, digits, 64)
}

func (f *numberFormat) format(digits, scientific string) string {
	if f.exponent {
		if scientific == "NaN" || strings.HasSuffix(scientific, "Infinity") {
			return " " + strings.Repeat("#", f.before) + "." + strings.Repeat("#", f.after) + "####"
		}
		if strings.HasPrefix(scientific, "-") {
			return scientific
		}
		return " " + scientific
	}
	w := &numberWriter{numberFormat: f, sign: '+'}
	number, negative := strings.CutPrefix(digits, "-")
	if negative {
		w.sign = '-'
	}
	if f.roman {
		w.roman = romanNumber(digits)
		w.number = number
		*f = numberFormat{nodes: f.nodes, fill: f.fill, roman: true}
		w.sign = 0
		return w.write()
	}
	whole, _, _ := strings.Cut(number, ".")
	switch {
	case len(whole) < f.before:
		w.leading = f.before - len(whole)
	case len(whole) > f.before:
		number = strings.Repeat("#", f.before) + "." + strings.Repeat("#", f.after)
	}
	w.number = number
	return w.write()
}

func romanNumber(digits string) string {
	n, err := strconv.Atoi(digits)
	if err != nil || n < 1 || n > 3999 {
		return strings.Repeat("#", 15)
	}
	var b strings.Builder
	for i, value := range []int{1000, 900, 500, 400, 100, 90, 50, 40, 10, 9, 5, 4, 1} {
		for n >= value {
			b.WriteString([]string{"M", "CM", "D", "CD", "C", "XC", "L", "XL", "X", "IX", "V", "IV", "I"}[i])
			n -= value
		}
	}
	return b.String()
}

// numberWriter formats a number by walking the format and the number's digits in step.
type numberWriter struct {
	*numberFormat
	number string
	at     int // the offset in number
	// leading is the number of leading digit positions that the number does not fill.
	leading  int
	position int // the index among the format's digit and decimal point patterns
	count    int // the number of positions to write
	// lastRelevant is the offset in number of the last character to print in fill mode (FM), which omits trailing zeros
	// after the decimal point. It is -1 if nothing is omitted.
	lastRelevant int
	sign         byte // '+' or '-', or 0 for Roman numerals
	signWritten  bool
	inNumber     bool
	roman        string
	zeroFrom     int
	signLast     bool
	out          []byte
}

func (w *numberWriter) prepare() {
	if w.zeroStart > 0 {
		w.zeroFrom = w.zeroStart - 1
	}
	w.signLast = w.signAfter
	switch {
	case w.plus || w.minus: // The MI, PL and SG patterns write the sign themselves.
		w.signWritten = !w.plus || w.minus
		if w.plus && !w.minus {
			w.signWritten = false
		}
	default:
		if w.sign != '-' && w.fill {
			w.bracket = false
		}
		w.signWritten = w.sign == '+' && w.fill && !w.numberFormat.sign
		if w.signBefore && w.before == w.signAt {
			w.signLast = true
			w.signBefore = false
		}
	}
	w.count = w.after + w.before - 1
	w.lastRelevant = -1
	if w.fill && w.decimal {
		if point := strings.IndexByte(w.number, '.'); point >= 0 {
			w.lastRelevant = point
			for i := point + 1; i < len(w.number); i++ {
				if w.number[i] != '0' {
					w.lastRelevant = i
				}
			}
			if w.zeroEnd > w.leading {
				last := min(w.zeroEnd-w.leading, len(w.number)-1)
				w.lastRelevant = max(w.lastRelevant, last)
			}
		}
	}
	if !w.signWritten && w.leading == 0 {
		w.count++
	}
}

func (w *numberWriter) current() byte {
	if w.at < len(w.number) {
		return w.number[w.at]
	}
	return 0
}

// beforePoint reports whether the current digit is a lone zero before the decimal point, which is not printed.
func (w *numberWriter) beforePoint() bool {
	return !w.zero && w.at == 0 && strings.HasPrefix(w.number, "0") && w.after != 0
}

// onlyPoint reports whether FM leaves no digits after the decimal point.
func (w *numberWriter) onlyPoint() bool {
	return w.lastRelevant >= 0 && w.number[w.lastRelevant] == '.'
}

func (w *numberWriter) put(c byte) { w.out = append(w.out, c) }

func (w *numberWriter) write() string {
	w.prepare()
	w.out = make([]byte, 0, len(w.nodes)+1)
	for i := range w.nodes {
		n := &w.nodes[i]
		if n.pattern == "" {
			w.out = append(w.out, n.text...)
			continue
		}
		switch p := n.upper; p {
		case "9", "0", ".", "D":
			w.digit(p)
		case ",", "G":
			if w.inNumber {
				w.put(',')
			} else if !w.fill {
				w.put(' ')
			}
		case "L":
			w.put(' ') // The C locale has no currency symbol.
		case "RN":
			roman := w.roman
			if n.pattern == "rn" {
				roman = strings.ToLower(roman)
			}
			if !w.fill {
				roman = fmt.Sprintf("%15s", roman)
			}
			w.out = append(w.out, roman...)
		case "TH":
			if w.numberFormat.roman || strings.HasPrefix(w.number, "#") || w.sign == '-' || w.decimal {
				continue
			}
			ending := ordinalEnding(w.number)
			if n.pattern == "TH" {
				ending = strings.ToUpper(ending)
			}
			w.out = append(w.out, ending...)
		case "MI":
			w.signOr('-')
		case "PL":
			w.signOr('+')
		case "SG":
			w.put(w.sign)
		}
	}
	// As in PostgreSQL, the result ends at a digit pattern for which the number has no character.
	text, _, _ := strings.Cut(string(w.out), "\x00")
	return text
}

func (w *numberWriter) signOr(wanted byte) {
	if w.sign == wanted {
		w.put(wanted)
	} else if !w.fill {
		w.put(' ')
	}
}

// digit writes the output for a digit or decimal point pattern.
func (w *numberWriter) digit(pattern string) {
	if w.numberFormat.roman {
		return
	}
	w.inNumber = false
	zeroHere := w.zero && w.zeroFrom == w.position
	hasBegun := w.position >= w.leading || zeroHere
	if !w.signWritten && hasBegun && (!w.beforePoint() || w.onlyPoint()) {
		w.writeSign()
	}
	switch {
	case w.position < w.leading && (!w.zero || w.zeroFrom > w.position):
		if !w.fill {
			w.put(' ')
		}
	case w.zero && w.position < w.leading:
		w.put('0')
		w.inNumber = true
	default:
		w.writeDigit(pattern)
		if w.at < len(w.number) {
			w.at++
		}
	}
	end := w.count
	if w.leading > 0 {
		end++
	}
	if w.decimal {
		end++
	}
	if w.lastRelevant >= 0 && w.lastRelevant == w.at {
		end = w.position
	}
	if w.position+1 == end {
		switch {
		case w.signWritten && w.bracket && w.sign == '+':
			w.put(' ')
		case w.signWritten && w.bracket:
			w.put('>')
		case w.numberFormat.sign && w.signLast:
			w.put(w.sign)
		}
	}
	w.position++
}

func (w *numberWriter) writeSign() {
	switch {
	case w.numberFormat.sign:
		if w.signBefore {
			w.put(w.sign)
			w.signWritten = true
		}
	case w.bracket:
		if w.sign == '+' {
			w.put(' ')
		} else {
			w.put('<')
		}
		w.signWritten = true
	case w.sign == '+':
		if !w.fill {
			w.put(' ')
		}
		w.signWritten = true
	case w.sign == '-':
		w.put('-')
		w.signWritten = true
	}
}

func (w *numberWriter) writeDigit(pattern string) {
	if w.current() == '.' {
		if !w.onlyPoint() || w.fill {
			w.put('.')
		}
		return
	}
	switch {
	case w.lastRelevant >= 0 && w.at > w.lastRelevant && pattern != "0":
	case w.beforePoint():
		if !w.fill {
			w.put(' ')
		} else if w.onlyPoint() {
			w.put('0')
		}
	default:
		w.put(w.current())
		w.inNumber = true
	}
}

// parse implements to_number.
func (f *numberFormat) parse(input string) (types.Datum, error) {
	switch {
	case f.roman:
		return types.DNull, pgerror.New(pgerror.FeatureNotSupported, "\"RN\" not supported for input")
	case f.exponent:
		return types.DNull, pgerror.New(pgerror.FeatureNotSupported, "\"EEEE\" not supported for input")
	}
	r := numberReader{numberFormat: f, rest: input}
	for _, n := range f.nodes {
		if r.rest == "" {
			break
		}
		r.node(n)
	}
	text := string(cmp.Or(r.signRead, ' ')) + strings.TrimSuffix(string(r.digits), ".")
	v, err := types.Parse(&types.Context{}, types.Numeric, text)
	if err != nil {
		return types.DNull, err
	}
	d, room := v.Decimal(), f.before+f.multi
	if !d.IsZero() && adjusted(d) >= room {
		return types.DNull, pgerror.New(pgerror.NumericValueOutOfRange, "numeric field overflow").
			WithDetail("A field with precision %d, scale %d must round to an absolute value less than 10^%d.",
				room+r.fractionDigits, r.fractionDigits, room)
	}
	if f.multiply {
		d = divide(d, &apd.Decimal{Coeff: *powerOfTen(int32(f.multi))}, int32(16+f.multi))
	}
	return types.Decimal(d), nil
}

// numberReader parses a number according to a format. As in PostgreSQL, each position of the format consumes some input
// even if that does not fit it, so that the format 9999 reads 1,23 as 123.
type numberReader struct {
	*numberFormat
	rest           string
	digits         []byte // with the decimal point
	signRead       byte   // or 0
	pointSeen      bool
	digitSeen      bool
	fractionDigits int
}

func (r *numberReader) node(n formatNode) {
	switch n.upper {
	case "":
		r.skipCharacter()
	case "9", "0", ".", "D":
		r.position(n.upper == "9" || n.upper == "0")
	case ",", "G":
		if !r.fill {
			r.rest = strings.TrimPrefix(r.rest, ",")
		}
	case "L":
		r.skipText()
	case "MI":
		r.signOrText("-")
	case "PL":
		r.signOrText("+")
	case "SG":
		r.signOrText("+-")
	case "TH":
		if !r.decimal {
			r.skipText()
			r.skipText()
		}
	}
}

func (r *numberReader) nextIs(oneOf string) bool {
	return r.rest != "" && strings.IndexByte(oneOf, r.rest[0]) >= 0
}

func (r *numberReader) skipCharacter() {
	_, size := utf8.DecodeRuneInString(r.rest)
	r.rest = r.rest[size:]
}

// skipText skips a character unless it could be a part of a number.
func (r *numberReader) skipText() {
	if !r.nextIs("0123456789.,+-") {
		r.skipCharacter()
	}
}

// takeSign consumes the next character if it is one of some signs, and reports whether it has.
func (r *numberReader) takeSign(oneOf string) bool {
	if !r.nextIs(oneOf) {
		return false
	}
	r.signRead, r.rest = r.rest[0], r.rest[1:]
	return true
}

func (r *numberReader) signOrText(oneOf string) {
	if !r.takeSign(oneOf) {
		r.skipText()
	}
}

// position reads the input for a digit pattern, or else for the decimal point. Either accepts both.
func (r *numberReader) position(forDigit bool) {
	r.rest = strings.TrimPrefix(r.rest, " ")
	if forDigit && r.signRead == 0 && !r.digitSeen {
		if r.bracket && r.takeSign("<") {
			r.signRead = '-'
		} else {
			r.takeSign("+-")
		}
	}
	if r.rest == "" {
		return
	}
	c := r.rest[0]
	r.rest = r.rest[1:]
	kept := r.keep(c)
	switch {
	case r.signRead != 0 || !r.digitSeen:
	case kept && r.sign:
		r.takeSign("+-")
	case (r.plus || r.minus) && (c == '+' || c == '-'):
		r.signRead = c
	}
}

// keep adds a character to the number, and reports whether it belongs there.
func (r *numberReader) keep(c byte) bool {
	switch {
	case c == '.' && r.decimal && !r.pointSeen:
		r.pointSeen = true
	case c < '0' || c > '9', r.pointSeen && r.fractionDigits == r.after:
		return false
	case r.pointSeen:
		r.digitSeen = true
		r.fractionDigits++
	default:
		r.digitSeen = true
	}
	r.digits = append(r.digits, c)
	return true
}
