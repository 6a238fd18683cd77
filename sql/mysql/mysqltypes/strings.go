package mysqltypes

import (
	"encoding/base64"
	"encoding/hex"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/types"
)

// stringFunctions are the string functions (section 14.8).
var stringFunctions = []function{
	{"ascii", "s", anInteger, func(c *call) types.Datum { return types.Int(int64((c.text(0) + "\x00")[0])) }, plain},
	{"bin", "i", aText, inBase(2), plain},
	{"bit_length", "s", anInteger, func(c *call) types.Datum { return types.Int(8 * int64(len(c.text(0)))) }, plain},
	{"char", "i*", someBytes, bytesOfNumbers, seesNulls},
	{
		"char_length character_length", "s", anInteger,
		func(c *call) types.Datum { return types.Int(c.characters(0).count(c.text(0))) }, plain,
	},
	{"concat", "s*", aString, func(c *call) types.Datum { return c.joined(0, "") }, plain},
	{"concat_ws", "ss*", aString, func(c *call) types.Datum {
		c.null = c.values[0].Null
		return c.joined(1, c.optionalText(0, ""))
	}, seesNulls},
	{"elt", "is*", func(a []*types.T) *types.T { return aString(a[1:]) }, element, seesNulls},
	{"export_set", "iss|si", aText, exportSet, plain},
	{"field", "ss*", anInteger, field, seesNulls},
	{"find_in_set", "ss", anInteger, findInSet, plain},
	{"format", "ni", aText, formatNumber, plain},
	{"from_base64", "s", someBytes, func(c *call) types.Datum {
		return decoded(base64.StdEncoding.DecodeString(strings.Join(strings.Fields(c.text(0)), "")))
	}, plain},
	{"hex", "s", aText, hexadecimal, plain},
	{"insert", "siis", aString, insertString, plain},
	{"instr", "ss", anInteger, func(c *call) types.Datum { return c.locate(c.text(1), c.text(0), 1) }, plain},
	{"lcase lower", "s", likeFirst, inCase(unicode.ToLower), plain},
	{
		"left", "si", likeFirst,
		func(c *call) types.Datum { return types.String(c.characters(0).first(c.text(0), c.integer(1))) }, plain,
	},
	{
		"length octet_length", "s", anInteger, func(c *call) types.Datum { return types.Int(int64(len(c.text(0)))) },
		plain,
	},
	{
		"locate position", "ss|i", anInteger,
		func(c *call) types.Datum { return c.locate(c.text(0), c.text(1), c.optionalInteger(2, 1)) }, plain,
	},
	{"lpad", "sis", aString, padding(func(s, pad string) string { return pad + s }), plain},
	{"ltrim", "s|s", likeFirst, trimming(strings.CutPrefix), plain},
	{"make_set", "is*", func(a []*types.T) *types.T { return aString(a[1:]) }, makeSet, seesNulls},
	{"oct", "i", aText, inBase(8), plain},
	{"ord", "s", anInteger, ordinal, plain},
	{"quote", "s", likeFirst, quoteValue, seesNulls},
	{"repeat", "si", likeFirst, func(c *call) types.Datum { return c.repeated(c.text(0), c.integer(1)) }, plain},
	{"replace", "sss", aString, replace, plain},
	{"reverse", "s", likeFirst, reverse, plain},
	{"right", "si", likeFirst, func(c *call) types.Datum {
		s, in := c.text(0), c.characters(0)
		return types.String(in.after(s, in.count(s)-max(c.integer(1), 0)))
	}, plain},
	{"rpad", "sis", aString, padding(func(s, pad string) string { return s + pad }), plain},
	{"rtrim", "s|s", likeFirst, trimming(strings.CutSuffix), plain},
	{"soundex", "s", aText, soundex, plain},
	{"space", "i", aText, func(c *call) types.Datum { return c.repeated(" ", c.integer(0)) }, plain},
	{
		"strcmp", "ss", anInteger,
		func(c *call) types.Datum { return types.Int(int64(c.characters(0, 1).compare(c.text(0), c.text(1)))) }, plain,
	},
	{"substring substr mid", "si|i", likeFirst, substring, plain},
	{"substring_index", "ssi", likeFirst, substringIndex, plain},
	{"to_base64", "s", aText, toBase64, plain},
	{"trim", "s|s", likeFirst, trimming(strings.CutPrefix, strings.CutSuffix), plain},
	{"ucase upper", "s", likeFirst, inCase(unicode.ToUpper), plain},
	{"unhex", "s", someBytes, func(c *call) types.Datum {
		s := c.text(0)
		return decoded(hex.DecodeString(strings.Repeat("0", len(s)%2) + s))
	}, plain},
}

// characters says how strings are divided into characters and compared.
type characters struct {
	call        *call // set if insensitive is
	bytes       bool  // each byte is a character
	insensitive bool  // see types.Insensitive
}

// characters returns the rules for counting and comparing characters that apply to the arguments at the given indexes
// together. They are treated as bytes if any of them is binary, and otherwise their collation determines whether case
// and accents matter.
func (c *call) characters(places ...int) characters {
	ts := make([]*types.T, 0, 3)
	for _, i := range places {
		ts = append(ts, c.types[i])
	}
	t := aString(ts)
	if t.OID == types.ByteaOID {
		return characters{bytes: true}
	}
	return characters{
		call: c,
		insensitive: t == Text ||
			slices.ContainsFunc(ts, func(t *types.T) bool { return t.Collation == types.Insensitive }),
	}
}

func (in characters) count(s string) int64 {
	if in.bytes {
		return int64(len(s))
	}
	return int64(utf8.RuneCountInString(s))
}

// first returns the first n characters of s. The method after returns the rest.
func (in characters) first(s string, n int64) string {
	if in.bytes || n >= int64(len(s)) {
		return s[:max(min(n, int64(len(s))), 0)]
	}
	for i := range s {
		n--
		if n < 0 {
			return s[:i]
		}
	}
	return s
}

func (in characters) after(s string, n int64) string { return s[len(in.first(s, n)):] }

// next returns the first character of a non-empty string.
func (in characters) next(s string) string {
	if in.bytes || s[0] < utf8.RuneSelf {
		return s[:1]
	}
	_, size := utf8.DecodeRuneInString(s)
	return s[:size]
}

// same reports whether two single characters are equal.
func (in characters) same(a, b string) bool {
	switch {
	case a == b || !in.insensitive:
		return a == b
	case len(a) == 1 && len(b) == 1:
		return strings.EqualFold(a, b)
	}
	return in.compare(a, b) == 0
}

func (in characters) compare(a, b string) int {
	if in.insensitive {
		order, err := in.call.ctx.Compare(Text, types.String(a), types.String(b))
		if err != nil {
			in.call.fail(err)
		}
		return order
	}
	return strings.Compare(a, b)
}

func (in characters) hasPrefix(s, prefix string) bool {
	for prefix != "" {
		if s == "" || !in.same(in.next(s), in.next(prefix)) {
			return false
		}
		s, prefix = s[len(in.next(s)):], prefix[len(in.next(prefix)):]
	}
	return true
}

// optionalText is like text, but returns the default value given as standard if argument i was omitted or is NULL.
func (c *call) optionalText(i int, standard string) string {
	if c.has(i) && !c.values[i].Null {
		return c.text(i)
	}
	return standard
}

func (c *call) locate(sought, s string, from int64) types.Datum {
	in := c.characters(0, 1)
	if from < 1 || from > in.count(s)+1 {
		return types.Int(0)
	}
	for s = in.after(s, from-1); !in.hasPrefix(s, sought); from++ {
		if s == "" || c.stops() {
			return types.Int(0)
		}
		s = s[len(in.next(s)):]
	}
	return types.Int(from)
}

// joined concatenates the non-NULL arguments, starting at the index from.
func (c *call) joined(from int, separator string) types.Datum {
	var b strings.Builder
	before := ""
	for i := from; c.has(i); i++ {
		if c.values[i].Null {
			continue
		}
		if s := c.text(i); c.canAllocate(int64(b.Len() + len(before) + len(s))) {
			b.WriteString(before)
			b.WriteString(s)
			before = separator
		}
	}
	return types.String(b.String())
}

func (c *call) repeated(s string, times int64) types.Datum {
	times = min(max(times, 0), MaxString+1)
	if !c.canAllocate(times * int64(len(s))) {
		return types.DNull
	}
	return types.String(strings.Repeat(s, int(times)))
}

func decoded(b []byte, err error) types.Datum { return types.Datum{S: string(b), Null: err != nil} }

func inBase(base int) func(*call) types.Datum {
	return func(c *call) types.Datum {
		// BIN and OCT truncate a fractional number, as they do a string, whereas castInteger would round it. So
		// truncate it first.
		if class := c.class(0); class == Decimal || class == Double {
			c = &call{
				ctx: c.ctx, values: []types.Datum{types.Decimal(roundDecimal(c.decimal(0), 0, apd.RoundDown))},
				types: []*types.T{types.Numeric},
			}
		}
		return types.String(strconv.FormatUint(c.castInteger(0), base))
	}
}

func inCase(convert func(rune) rune) func(*call) types.Datum {
	return func(c *call) types.Datum {
		if c.characters(0).bytes {
			return types.String(c.text(0))
		}
		return types.String(strings.Map(convert, c.text(0)))
	}
}

func bytesOfNumbers(c *call) types.Datum {
	var b []byte
	for i, v := range c.values {
		if v.Null {
			continue
		}
		n := uint32(c.castInteger(i))
		for shift := 24; shift >= 0; shift -= 8 {
			if n>>shift != 0 || shift == 0 {
				b = append(b, byte(n>>shift))
			}
		}
	}
	return types.String(string(b))
}

func element(c *call) types.Datum {
	if c.values[0].Null {
		return types.DNull
	}
	if n := c.integer(0); n >= 1 && n < int64(len(c.values)) && !c.values[n].Null {
		return types.String(c.text(int(n)))
	}
	return types.DNull
}

func exportSet(c *call) types.Datum {
	set, count := c.castInteger(0), min(uint64(c.optionalInteger(4, 64)), 64)
	if !c.canAllocate(int64(count) * int64(max(len(c.text(1)), len(c.text(2)))+len(c.optionalText(3, ",")))) {
		return types.DNull
	}
	words := make([]string, count)
	for i := range words {
		words[i] = c.text(2 - int(set>>i&1))
	}
	return c.string(strings.Join(words, c.optionalText(3, ",")))
}

func field(c *call) types.Datum {
	texts := !slices.ContainsFunc(c.types, func(t *types.T) bool { return ClassOf(t).IsNumber() })
	for i := 1; c.has(i) && !c.values[0].Null; i++ {
		switch {
		case c.values[i].Null:
		case texts && c.characters(0, i).compare(c.text(0), c.text(i)) == 0, !texts &&
			c.decimal(0).Cmp(c.decimal(i)) == 0:
			return types.Int(int64(i))
		}
	}
	return types.Int(0)
}

func findInSet(c *call) types.Datum {
	sought, list, in := c.text(0), c.text(1), c.characters(0, 1)
	if list == "" {
		return types.Int(0)
	}
	n := int64(0)
	for s := range strings.SplitSeq(list, ",") {
		n++
		if c.stops() || in.compare(s, sought) == 0 {
			return types.Int(n)
		}
	}
	return types.Int(0)
}

func formatNumber(c *call) types.Datum {
	how := apd.RoundHalfUp
	if c.class(0) == Double {
		how = apd.RoundHalfEven
	}
	d := roundDecimal(c.decimal(0), max(c.integer(1), 0), how)
	text := d.Text('f')
	first := len(text) - len(strings.TrimPrefix(text, "-"))
	point := digitsAt(text, first)
	var b strings.Builder
	for i := range point {
		if i > first && (point-i)%3 == 0 {
			b.WriteByte(',')
		}
		b.WriteByte(text[i])
	}
	return types.String(b.String() + text[point:])
}

func hexadecimal(c *call) types.Datum {
	if c.class(0).IsNumber() || c.class(0) == Bits {
		return types.String(strings.ToUpper(strconv.FormatUint(c.castInteger(0), 16)))
	}
	return types.String(strings.ToUpper(hex.EncodeToString([]byte(c.text(0)))))
}

func insertString(c *call) types.Datum {
	s, at, length, in := c.text(0), c.integer(1), c.integer(2), c.characters(0, 3)
	if at < 1 || at > in.count(s) {
		return types.String(s)
	}
	if length < 0 {
		length = math.MaxInt64
	}
	return types.String(in.first(s, at-1) + c.text(3) + in.after(in.after(s, at-1), length))
}

func padding(join func(s, pad string) string) func(*call) types.Datum {
	return func(c *call) types.Datum {
		s, length, pad, in := c.text(0), c.integer(1), c.text(2), c.characters(0, 2)
		missing := length - in.count(s)
		switch {
		case length < 0 || (missing > 0 && pad == ""):
			return types.DNull
		case missing <= 0:
			return types.String(in.first(s, length))
		}
		return types.String(join(s, in.first(c.repeated(pad, missing/in.count(pad)+1).S, missing)))
	}
}

// trimming implements the TRIM functions, which repeatedly remove the second argument, or a space, from the ends of the
// first.
func trimming(cuts ...func(s, part string) (string, bool)) func(*call) types.Datum {
	return func(c *call) types.Datum {
		s, part := c.text(0), c.optionalText(1, " ")
		for _, cut := range cuts {
			for found := part != ""; found; {
				s, found = cut(s, part)
			}
		}
		return c.string(s)
	}
}

func makeSet(c *call) types.Datum {
	if c.values[0].Null {
		return types.DNull
	}
	var chosen []string
	for i, set := 1, c.castInteger(0); c.has(i); i, set = i+1, set>>1 {
		if set&1 != 0 && !c.values[i].Null {
			chosen = append(chosen, c.text(i))
		}
	}
	return types.String(strings.Join(chosen, ","))
}

func ordinal(c *call) types.Datum {
	n := int64(0)
	for _, b := range []byte(c.characters(0).first(c.text(0), 1)) {
		n = n<<8 | int64(b)
	}
	return types.Int(n)
}

var backslashing = strings.NewReplacer(`\`, `\\`, "'", `\'`, "\x00", `\0`, "\x1a", `\Z`)

func quoteValue(c *call) types.Datum {
	if c.values[0].Null {
		return types.String("NULL")
	}
	return types.String("'" + backslashing.Replace(c.text(0)) + "'")
}

func replace(c *call) types.Datum {
	s, old, with := c.text(0), c.text(1), c.text(2)
	if old == "" || !c.canAllocate(int64(len(s))+int64(strings.Count(s, old))*int64(len(with)-len(old))) {
		return types.String(s)
	}
	return types.String(strings.ReplaceAll(s, old, with))
}

func reverse(c *call) types.Datum {
	s, in := c.text(0), c.characters(0)
	reversed := make([]byte, len(s))
	for s != "" {
		next := in.next(s)
		s = s[len(next):]
		copy(reversed[len(s):], next)
	}
	return types.String(string(reversed))
}

// soundex implements the original Soundex algorithm, which drops vowels before duplicates.
func soundex(c *call) types.Datum {
	const codes = "01230120022455012623010202" // for A to Z
	var out []rune
	last := byte(0)
	for _, r := range strings.ToUpper(c.text(0)) {
		code := byte('0')
		if r >= 'A' && r <= 'Z' {
			code = codes[r-'A']
		}
		switch {
		case !unicode.IsLetter(r):
		case len(out) == 0:
			out, last = append(out, r), code
		case code != '0' && code != last:
			out, last = append(out, rune(code)), code
		}
	}
	for len(out) > 0 && len(out) < 4 {
		out = append(out, '0')
	}
	return types.String(string(out))
}

func substring(c *call) types.Datum {
	s, at, in := c.text(0), c.integer(1), c.characters(0)
	if at < 0 {
		at += in.count(s) + 1
	}
	if at < 1 {
		return types.String("")
	}
	return types.String(in.first(in.after(s, at-1), c.optionalInteger(2, math.MaxInt64)))
}

func substringIndex(c *call) types.Datum {
	delimiter, count := c.text(1), c.integer(2)
	if delimiter == "" {
		return types.String("")
	}
	s := c.text(0)
	before := count // the number of parts before the delimiter at which the string is cut
	if count < 0 {
		before += int64(strings.Count(s, delimiter)) + 1
	}
	end := 0
	for part := range strings.SplitSeq(s, delimiter) {
		before--
		if before < 0 {
			break
		}
		end += len(part) + len(delimiter)
	}
	if count < 0 {
		return c.string(s[end:])
	}
	return c.string(s[:max(end-len(delimiter), 0)])
}

func toBase64(c *call) types.Datum {
	const lineLength = 76
	var lines []string
	for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString([]byte(c.text(0)))), lineLength) {
		lines = append(lines, string(line))
	}
	return types.String(strings.Join(lines, "\n"))
}
