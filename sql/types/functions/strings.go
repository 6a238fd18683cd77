package functions

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func defineStrings(d Definitions) {
	characters := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(utf8.RuneCountInString(a[0].S))), nil
	}
	paddedCharacters := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(utf8.RuneCountInString(strings.TrimRight(a[0].S, " ")))), nil
	}
	octets := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(len(a[0].S))), nil
	}
	bits := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(len(a[0].S)) * 8), nil
	}
	for _, name := range []string{"length", "char_length", "character_length"} {
		d.Scalar(name+"(text)", characters)
		d.Scalar(name+"(bpchar)", paddedCharacters)
	}
	d.Scalar("length(bytea)", octets)
	d.Scalar("textlen(text)", characters)
	d.Scalar("octet_length(text)", octets)
	d.Scalar("octet_length(bpchar)", octets)
	d.Scalar("octet_length(bytea)", octets)
	d.Scalar("bit_length(text)", bits)
	d.Scalar("bit_length(bytea)", bits)

	d.Bind("lower(text)", changeCase((*types.Collation).Lower))
	d.Bind("upper(text)", changeCase((*types.Collation).Upper))
	d.Bind("initcap(text)", changeCase((*types.Collation).Capitalize))
	d.Bind("casefold(text)", changeCase((*types.Collation).Fold))
	d.Scalar("unicode_version()", func(*types.Context, []types.Datum) (types.Datum, error) {
		return types.String(strings.TrimSuffix(unicode.Version, ".0")), nil
	})
	d.Scalar("unicode_assigned(text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Bool(!strings.ContainsFunc(a[0].S, func(r rune) bool { return unicode.Is(unicode.Cn, r) })), nil
	})
	d.Scalar("reverse(text)", text1(reverse))

	d.Scalar("substring(text,int4)", substringFrom)
	d.Scalar("substr(text,int4)", substringFrom)
	d.Scalar("substring(text,int4,int4)", substringFor)
	d.Scalar("substr(text,int4,int4)", substringFor)
	d.Scalar("overlay(text,text,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return overlay(a, int64(utf8.RuneCountInString(a[1].S)), substring)
	})
	d.Scalar("overlay(text,text,int4,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return overlay(a, a[3].I, substring)
	})
	position := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		i := strings.Index(a[0].S, a[1].S)
		if i < 0 {
			return types.Int(0), nil
		}
		return types.Int(int64(utf8.RuneCountInString(a[0].S[:i])) + 1), nil
	}
	d.Scalar("position(text,text)", position)
	d.Scalar("strpos(text,text)", position)

	d.Scalar("btrim(text)", text1(func(s string) string { return strings.Trim(s, " ") }))
	d.Scalar("ltrim(text)", text1(func(s string) string { return strings.TrimLeft(s, " ") }))
	d.Scalar("rtrim(text)", text1(func(s string) string { return strings.TrimRight(s, " ") }))
	d.Scalar("btrim(text,text)", trimming(strings.Trim, strings.TrimFunc))
	d.Scalar("ltrim(text,text)", trimming(strings.TrimLeft, strings.TrimLeftFunc))
	d.Scalar("rtrim(text,text)", trimming(strings.TrimRight, strings.TrimRightFunc))

	d.Scalar("lpad(text,int4)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return pad(ctx, a[0].S, a[1].I, " ", true)
	})
	d.Scalar("rpad(text,int4)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return pad(ctx, a[0].S, a[1].I, " ", false)
	})
	d.Scalar("lpad(text,int4,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return pad(ctx, a[0].S, a[1].I, a[2].S, true)
	})
	d.Scalar("rpad(text,int4,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return pad(ctx, a[0].S, a[1].I, a[2].S, false)
	})
	d.Scalar("repeat(text,int4)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		count := max(a[1].I, 0)
		if err := reserveText(ctx, count*int64(len(a[0].S))); err != nil {
			return types.DNull, err
		}
		return types.String(strings.Repeat(a[0].S, int(count))), nil
	})
	d.Scalar("replace(text,text,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if a[1].S == "" {
			return a[0], nil
		}
		count := strings.Count(a[0].S, a[1].S)
		if err := reserveText(ctx, int64(len(a[0].S)+count*(len(a[2].S)-len(a[1].S)))); err != nil {
			return types.DNull, err
		}
		return types.String(strings.ReplaceAll(a[0].S, a[1].S, a[2].S)), nil
	})
	d.Scalar("split_part(text,text,int4)", splitPart)
	d.Scalar("left(text,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		n := a[1].I
		if n < 0 {
			n = max(0, n+int64(utf8.RuneCountInString(a[0].S)))
		}
		return types.String(substring(a[0].S, 0, n)), nil
	})
	d.Scalar("right(text,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		length, n := int64(utf8.RuneCountInString(a[0].S)), a[1].I
		start := length - n
		if n < 0 {
			start = -n
		}
		start = max(0, min(start, length))
		return types.String(substring(a[0].S, start, length)), nil
	})
	d.Scalar("ascii(text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if a[0].S == "" {
			return types.Int(0), nil
		}
		r, _ := utf8.DecodeRuneInString(a[0].S)
		return types.Int(int64(r)), nil
	})
	d.Scalar("chr(int4)", character)
	d.Scalar("translate(text,text,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(translate(a[0].S, a[1].S, a[2].S)), nil
	})
	d.Scalar("unistr(text)",
		func(_ *types.Context, a []types.Datum) (types.Datum, error) { return unescapeUnicode(a[0].S) })
	defineNormalization(d)
	defineQuoting(d)
}

func text1(f func(string) string) types.EvalFunc {
	return func(_ *types.Context, a []types.Datum) (types.Datum, error) { return types.String(f(a[0].S)), nil }
}

func text2(f func(a, b string) string) types.EvalFunc {
	return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(f(a[0].S, a[1].S)), nil
	}
}

// trimming returns the implementation of btrim, ltrim or rtrim with a set of characters. A short set is passed to bySet
// (such as strings.Trim). A long set is put in a map and used through byTest (such as strings.TrimFunc), because
// scanning it for each trimmed character would take quadratic time.
func trimming(bySet func(s, set string) string, byTest func(string, func(rune) bool) string) types.EvalFunc {
	const longSet = 64
	return text2(func(s, set string) string {
		if len(set) <= longSet {
			return bySet(s, set)
		}
		members := map[rune]bool{}
		for _, r := range set {
			members[r] = true
		}
		return byTest(s, func(r rune) bool { return members[r] })
	})
}

func errTooLong() error {
	return pgerror.New(pgerror.ProgramLimitExceeded, "requested length too large")
}

// reserveText is called before a text grows to n bytes. It fails with 54000 if no value may be that long, and with
// 53200 if the session does not have the memory.
func reserveText(ctx *types.Context, n int64) error {
	if n > types.MaxValueBytes {
		return errTooLong()
	}
	return ctx.Reserve(n)
}

func reverse(s string) string {
	out := make([]byte, len(s))
	at := len(s)
	for i := 0; i < len(s); {
		_, size := utf8.DecodeRuneInString(s[i:])
		at -= size
		copy(out[at:], s[i:i+size])
		i += size
	}
	return string(out)
}

// substring returns the characters of s at the zero-based positions [start, end). end may lie beyond the end of s.
func substring(s string, start, end int64) string {
	if start >= end {
		return ""
	}
	from, count := -1, int64(0)
	for i := range s {
		if count == start {
			from = i
		}
		if count == end {
			return s[from:i]
		}
		count++
	}
	if from < 0 {
		return ""
	}
	return s[from:]
}

// bounds converts SQL's one-based position and length to a zero-based start and end.
func bounds(position, length int64) (start, end int64, err error) {
	end = position - 1 + length
	if length < 0 {
		return 0, 0, pgerror.New(pgerror.SubstringError, "negative substring length not allowed")
	}
	return max(position-1, 0), max(end, 0), nil
}

func substringFrom(_ *types.Context, a []types.Datum) (types.Datum, error) {
	return types.String(substring(a[0].S, max(a[1].I-1, 0), int64(len(a[0].S)))), nil
}

func substringFor(_ *types.Context, a []types.Datum) (types.Datum, error) {
	start, end, err := bounds(a[1].I, a[2].I)
	if err != nil {
		return types.DNull, err
	}
	return types.String(substring(a[0].S, start, end)), nil
}

// overlay implements the SQL function overlay. It replaces the part of a[0] that starts at the one-based position a[2]
// and has the given length with a[1]. The function slice (substring or subbytes) determines whether positions count
// characters or bytes.
func overlay(a []types.Datum, length int64, slice func(string, int64, int64) string) (types.Datum, error) {
	if a[2].I <= 0 {
		return types.DNull, pgerror.New(pgerror.SubstringError, "negative substring length not allowed")
	}
	after := a[2].I + length
	if after > 1<<31-1 {
		return types.DNull, pgerror.New(pgerror.NumericValueOutOfRange, "integer out of range")
	}
	tail := slice(a[0].S, max(after-1, 0), int64(len(a[0].S)))
	return types.String(slice(a[0].S, 0, a[2].I-1) + a[1].S + tail), nil
}

func pad(ctx *types.Context, s string, length int64, fill string, left bool) (types.Datum, error) {
	length = max(length, 0)
	have := int64(utf8.RuneCountInString(s))
	if have >= length {
		return types.String(substring(s, 0, length)), nil
	}
	if fill == "" {
		return types.String(s), nil
	}
	if length*utf8.UTFMax > types.MaxValueBytes {
		return types.DNull, errTooLong()
	}
	per := int64(utf8.RuneCountInString(fill))
	missing := length - have
	// Reserve twice the size of the padding, because it is built first and then copied into the result.
	if err := ctx.Reserve(int64(len(s)) + 2*(missing/per+1)*int64(len(fill))); err != nil {
		return types.DNull, err
	}
	padding := strings.Repeat(fill, int(missing/per)) + substring(fill, 0, missing%per)
	if left {
		return types.String(padding + s), nil
	}
	return types.String(s + padding), nil
}

func splitPart(_ *types.Context, a []types.Datum) (types.Datum, error) {
	s, separator, n := a[0].S, a[1].S, a[2].I
	if n == 0 {
		return types.DNull, pgerror.New(pgerror.InvalidParameterValue, "field position must not be zero")
	}
	if s == "" {
		return types.String(""), nil
	}
	if separator == "" {
		if n == 1 || n == -1 {
			return types.String(s), nil
		}
		return types.String(""), nil
	}
	if n < 0 {
		n += int64(strings.Count(s, separator)) + 2
	}
	for part := range strings.SplitSeq(s, separator) {
		n--
		if n == 0 {
			return types.String(part), nil
		}
	}
	return types.String(""), nil
}

func character(_ *types.Context, a []types.Datum) (types.Datum, error) {
	code := a[0].I
	switch {
	case code < 0:
		return types.DNull, pgerror.New(pgerror.InvalidParameterValue, "character number must be positive")
	case code == 0:
		return types.DNull, pgerror.New(pgerror.ProgramLimitExceeded, "null character not permitted")
	case code > 0x10ffff:
		return types.DNull, pgerror.Newf(pgerror.ProgramLimitExceeded,
			"requested character too large for encoding: %d", code)
	case code >= 0xd800 && code <= 0xdfff:
		return types.DNull, pgerror.Newf(pgerror.ProgramLimitExceeded,
			"requested character not valid for encoding: %d", code)
	}
	return types.String(string(rune(code))), nil
}

func translate(s, from, to string) string {
	mapping := map[rune]rune{}
	for _, r := range from {
		target, size := utf8.DecodeRuneInString(to)
		to = to[size:]
		if size == 0 {
			target = -1
		}
		if _, seen := mapping[r]; !seen {
			mapping[r] = target
		}
	}
	return strings.Map(func(r rune) rune {
		if replacement, ok := mapping[r]; ok {
			return replacement
		}
		return r
	}, s)
}

// unescapeUnicode implements unistr, which decodes \XXXX, \+XXXXXX, \uXXXX, \UXXXXXXXX and \\.
func unescapeUnicode(s string) (types.Datum, error) {
	bad := func() (types.Datum, error) {
		return types.DNull, pgerror.New(pgerror.Syntax, "invalid Unicode escape").
			WithHint("Unicode escapes must be \\XXXX, \\+XXXXXX, \\uXXXX, or \\UXXXXXXXX.")
	}
	badPair := func() (types.Datum, error) {
		return types.DNull, pgerror.New(pgerror.Syntax, "invalid Unicode surrogate pair")
	}
	var out strings.Builder
	var high rune
	for i := 0; i < len(s); {
		if s[i] != '\\' {
			if high != 0 {
				return badPair()
			}
			out.WriteByte(s[i])
			i++
			continue
		}
		rest := s[i+1:]
		if strings.HasPrefix(rest, "\\") {
			if high != 0 {
				return badPair()
			}
			out.WriteByte('\\')
			i += 2
			continue
		}
		code, size, ok := unicodeEscape(rest)
		if !ok {
			return bad()
		}
		i += 1 + size
		switch {
		case code >= 0xd800 && code < 0xdc00:
			if high != 0 {
				return badPair()
			}
			high = code
			continue
		case code >= 0xdc00 && code < 0xe000:
			if high == 0 {
				return badPair()
			}
			code = (high-0xd800)<<10 + (code - 0xdc00) + 0x10000
			high = 0
		case high != 0:
			return badPair()
		}
		if code == 0 || code > 0x10ffff {
			return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue, "invalid Unicode code point: %04X", code)
		}
		out.WriteRune(code)
	}
	if high != 0 {
		return badPair()
	}
	return types.String(out.String()), nil
}

// unicodeEscape parses the text after a backslash, and returns the code point and the number of bytes consumed.
func unicodeEscape(s string) (code rune, size int, ok bool) {
	digits, skip := 4, 0
	switch {
	case strings.HasPrefix(s, "+"):
		digits, skip = 6, 1
	case strings.HasPrefix(s, "u"):
		skip = 1
	case strings.HasPrefix(s, "U"):
		digits, skip = 8, 1
	}
	if len(s) < skip+digits {
		return 0, 0, false
	}
	for _, c := range []byte(s[skip : skip+digits]) {
		v, isHex := hexValue(c)
		if !isHex {
			return 0, 0, false
		}
		code = code<<4 | rune(v)
	}
	return code, skip + digits, true
}

func hexValue(c byte) (byte, bool) {
	switch {
	case c >= '0' && c <= '9':
		return c - '0', true
	case c >= 'a' && c <= 'f':
		return c - 'a' + 10, true
	case c >= 'A' && c <= 'F':
		return c - 'A' + 10, true
	}
	return 0, false
}

// changeCase binds a case conversion under the argument's collation.
func changeCase(change func(*types.Collation, string) string) func([]*types.T, *types.T) types.EvalFunc {
	return func(args []*types.T, _ *types.T) types.EvalFunc {
		return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.String(change(args[0].Collation, a[0].S)), nil
		}
	}
}
