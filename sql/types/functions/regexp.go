package functions

import (
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/regex"
)

// pattern is a compiled regular expression and its "g" flag.
type pattern struct {
	*regex.Expression
	global bool
}

// compilePattern compiles a pattern with the flags of a regexp_* function.
func compilePattern(ctx *types.Context, text, flags string) (*pattern, error) {
	p := &pattern{}
	o := regex.Options{Letters: ctx.Collation.Letters()}
	for _, f := range flags {
		if f == 'g' {
			p.global = true
			continue
		}
		if known, err := o.Set(f); err != nil {
			return nil, err
		} else if !known {
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "invalid regular expression option: \"%c\"", f)
		}
	}
	var err error
	p.Expression, err = regex.Compile(ctx, text, o)
	return p, err
}

// compileSingle is like compilePattern, but rejects the "g" (global) flag. function is the name of the SQL function,
// for the error message.
func compileSingle(ctx *types.Context, function, text, flags string) (*pattern, error) {
	if strings.Contains(flags, "g") {
		e := pgerror.Newf(pgerror.InvalidParameterValue, "%s does not support the \"global\" option", function)
		if function == "regexp_match()" {
			e = e.WithHint("Use the regexp_matches function instead.")
		}
		return nil, e
	}
	return compilePattern(ctx, text, flags)
}

// all returns the offsets of up to limit matches and their groups, starting at the byte offset from. A limit of 0 means
// all matches.
func (p *pattern) all(ctx *types.Context, s string, from, limit int) ([][]int, error) {
	var found [][]int
	for from <= len(s) && (limit == 0 || len(found) < limit) {
		m, err := p.Match(ctx, s, from)
		if err != nil {
			return nil, err
		}
		if m == nil {
			break
		}
		found = append(found, m)
		if err := ctx.Reserve(matchesBytes(found, 0)); err != nil {
			return nil, err
		}
		if err := ctx.Interrupted(); err != nil {
			return nil, err
		}
		from = m[1]
		if m[0] == m[1] { // After an empty match, advance by one character.
			_, size := utf8.DecodeRuneInString(s[from:])
			from += max(size, 1)
		}
	}
	return found, nil
}

// matchesBytes estimates the memory of the match offsets in found, plus that of the result that the caller builds from
// them. The parameter datums is the number of datums that the caller creates per match.
func matchesBytes(found [][]int, datums int) int64 {
	if len(found) == 0 {
		return 0
	}
	const sliceBytes, intBytes = 24, 8
	return int64(len(found)) * (sliceBytes + intBytes*int64(len(found[0])) + datumBytes*int64(datums))
}

// groups returns a match's capture groups as an array, or the whole match if the pattern has no groups.
func groups(s string, m []int) types.Datum {
	if len(m) == 2 {
		return textArray([]string{s[m[0]:m[1]]})
	}
	var elements []types.Datum
	for i := 2; i < len(m); i += 2 {
		if m[i] < 0 {
			elements = append(elements, types.DNull)
		} else {
			elements = append(elements, types.String(s[m[i]:m[i+1]]))
		}
	}
	return arrayOf(types.Text, elements)
}

// Optional returns string argument i, or fallback if it was omitted.
func Optional(a []types.Datum, i int, fallback string) string {
	if i < len(a) {
		return a[i].S
	}
	return fallback
}

// parameter returns integer argument i, or fallback if it was omitted. It returns 22023 if the argument is below least.
func parameter(a []types.Datum, i int, name string, least, fallback int64) (int, error) {
	if i >= len(a) {
		return int(fallback), nil
	}
	if a[i].I < least {
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter \"%s\": %d", name, a[i].I)
	}
	return int(a[i].I), nil
}

// byteOffset returns the offset of the nth character, counting from 1. The result is beyond the end if s is too short.
func byteOffset(s string, n int) int {
	count := 1
	for i := range s {
		if count == n {
			return i
		}
		count++
	}
	return len(s) + n - count
}

func defineRegularExpressions(d Definitions) {
	for _, flags := range []string{"", ",text"} {
		d.Scalar("regexp_match(text,text"+flags+")", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			p, err := compileSingle(ctx, "regexp_match()", a[1].S, Optional(a, 2, ""))
			if err != nil {
				return types.DNull, err
			}
			m, err := p.Match(ctx, a[0].S, 0)
			if err != nil || m == nil {
				return types.DNull, err
			}
			return groups(a[0].S, m), nil
		})
		d.Rows("regexp_matches(text,text"+flags+")",
			func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
				p, err := compilePattern(ctx, a[1].S, Optional(a, 2, ""))
				if err != nil {
					return nil, err
				}
				limit := 1
				if p.global {
					limit = 0
				}
				found, err := p.all(ctx, a[0].S, 0, limit)
				if err != nil {
					return nil, err
				}
				if len(found) > 0 {
					const arrayDatums = 3 // An array's own overhead is about the size of three datums.
					if err := ctx.Reserve(matchesBytes(found, arrayDatums+len(found[0])/2)); err != nil {
						return nil, err
					}
				}
				rows := &ValueRows{}
				for _, m := range found {
					rows.Values = append(rows.Values, groups(a[0].S, m))
				}
				return rows, nil
			})
		d.Scalar("regexp_split_to_array(text,text"+flags+")",
			func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
				parts, err := splitByPattern(ctx, "regexp_split_to_array()", a)
				return arrayOf(types.Text, parts), err
			})
		d.Rows("regexp_split_to_table(text,text"+flags+")",
			func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
				parts, err := splitByPattern(ctx, "regexp_split_to_table()", a)
				return &ValueRows{Values: parts}, err
			})
		d.Scalar("regexp_like(text,text"+flags+")", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			p, err := compileSingle(ctx, "regexp_like()", a[1].S, Optional(a, 2, ""))
			if err != nil {
				return types.DNull, err
			}
			found, err := p.Matches(ctx, a[0].S)
			return types.Bool(found), err
		})
	}
	defineReplacement(d)
	definePositions(d)
	defineSimilar(d)
}

// splitByPattern splits a string at the matches of a pattern. It ignores empty matches at either end and directly after
// another match.
func splitByPattern(ctx *types.Context, function string, a []types.Datum) ([]types.Datum, error) {
	p, err := compileSingle(ctx, function, a[1].S, Optional(a, 2, ""))
	if err != nil {
		return nil, err
	}
	s := a[0].S
	found, err := p.all(ctx, s, 0, 0)
	if err != nil {
		return nil, err
	}
	if err := ctx.Reserve(matchesBytes(found, 1)); err != nil {
		return nil, err
	}
	parts := make([]types.Datum, 0, len(found)+1)
	end := 0
	for _, m := range found {
		if (m[0] >= len(s) && m[1] == m[0]) || m[1] <= end {
			continue
		}
		parts = append(parts, types.String(s[end:m[0]]))
		end = m[1]
	}
	return append(parts, types.String(s[end:])), nil
}

func defineReplacement(d Definitions) {
	d.Scalar("regexp_replace(text,text,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return replacePattern(ctx, a[0].S, a[1].S, a[2].S, "", 1, 1)
	})
	d.Scalar("regexp_replace(text,text,text,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if flags := a[3].S; flags != "" && flags[0] >= '0' && flags[0] <= '9' {
			return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue,
				"invalid regular expression option: \"%c\"", flags[0]).
				WithHint(
					"If you meant to use regexp_replace() with a start parameter, cast the fourth argument to " +
						"integer explicitly.",
				)
		}
		n := 1
		if strings.Contains(a[3].S, "g") {
			n = 0
		}
		return replacePattern(ctx, a[0].S, a[1].S, a[2].S, a[3].S, 1, n)
	})
	extended := func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		start, err := parameter(a, 3, "start", 1, 1)
		if err != nil {
			return types.DNull, err
		}
		n, err := parameter(a, 4, "n", 0, 1)
		if err != nil {
			return types.DNull, err
		}
		return replacePattern(ctx, a[0].S, a[1].S, a[2].S, Optional(a, 5, ""), start, n)
	}
	d.Scalar("regexp_replace(text,text,text,int4)", extended)
	d.Scalar("regexp_replace(text,text,text,int4,int4)", extended)
	d.Scalar("regexp_replace(text,text,text,int4,int4,text)", extended)
}

// replacePattern replaces the nth match, or all matches if n is 0, starting at the character position start.
func replacePattern(ctx *types.Context, s, text, replacement, flags string, start, n int) (types.Datum, error) {
	p, err := compilePattern(ctx, text, flags)
	if err != nil {
		return types.DNull, err
	}
	from := byteOffset(s, start)
	if from > len(s) {
		return types.String(s), nil
	}
	found, err := p.all(ctx, s, from, n)
	if err != nil {
		return types.DNull, err
	}
	var out strings.Builder
	end := 0
	for i, m := range found {
		if n > 0 && i+1 != n {
			continue
		}
		out.WriteString(s[end:m[0]])
		if err := appendReplacement(ctx, &out, s, replacement, m); err != nil {
			return types.DNull, err
		}
		end = m[1]
	}
	out.WriteString(s[end:])
	return types.String(out.String()), nil
}

// appendReplacement appends a replacement string, expanding \1 to \9 and \&.
func appendReplacement(ctx *types.Context, out *strings.Builder, s, replacement string, m []int) error {
	if err := ctx.Interrupted(); err != nil {
		return err
	}
	if err := reserveText(ctx, int64(out.Len()+len(replacement))); err != nil {
		return err
	}
	for i := 0; i < len(replacement); i++ {
		c := replacement[i]
		if c != '\\' || i+1 == len(replacement) {
			out.WriteByte(c)
			continue
		}
		i++
		group := -1
		switch c = replacement[i]; {
		case c >= '1' && c <= '9':
			group = int(c - '0')
		case c == '&':
			group = 0
		case c == '\\':
			out.WriteByte('\\')
			continue
		default: // This is not an escape, so the backslash is literal.
			out.WriteByte('\\')
			i--
			continue
		}
		if 2*group < len(m) && m[2*group] >= 0 {
			text := s[m[2*group]:m[2*group+1]]
			if err := reserveText(ctx, int64(out.Len()+len(text))); err != nil {
				return err
			}
			out.WriteString(text)
		}
	}
	return nil
}

func definePositions(d Definitions) {
	count := func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		start, err := parameter(a, 2, "start", 1, 1)
		if err != nil {
			return types.DNull, err
		}
		p, err := compileSingle(ctx, "regexp_count()", a[1].S, Optional(a, 3, ""))
		if err != nil {
			return types.DNull, err
		}
		from := byteOffset(a[0].S, start)
		if from > len(a[0].S) {
			return types.Int(0), nil
		}
		found, err := p.all(ctx, a[0].S, from, 0)
		return types.Int(int64(len(found))), err
	}
	d.Scalar("regexp_count(text,text)", count)
	d.Scalar("regexp_count(text,text,int4)", count)
	d.Scalar("regexp_count(text,text,int4,text)", count)
	instr := func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		endOption := false
		if len(a) > 4 {
			if a[4].I != 0 && a[4].I != 1 {
				return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue,
					"invalid value for parameter \"%s\": %d", "endoption", a[4].I)
			}
			endOption = a[4].I == 1
		}
		m, err := nthMatch(ctx, "regexp_instr()", a, Optional(a, 5, ""), 6)
		if err != nil || m == nil {
			return types.Int(0), err
		}
		at := m[0]
		if endOption {
			at = m[1]
		}
		return types.Int(int64(utf8.RuneCountInString(a[0].S[:at])) + 1), nil
	}
	substr := func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		m, err := nthMatch(ctx, "regexp_substr()", a, Optional(a, 4, ""), 5)
		if err != nil || m == nil {
			return types.DNull, err
		}
		return types.String(a[0].S[m[0]:m[1]]), nil
	}
	for _, more := range []string{
		"", ",int4", ",int4,int4", ",int4,int4,int4", ",int4,int4,int4,text", ",int4,int4,int4,text,int4",
	} {
		d.Scalar("regexp_instr(text,text"+more+")", instr)
	}
	for _, more := range []string{"", ",int4", ",int4,int4", ",int4,int4,text", ",int4,int4,text,int4"} {
		d.Scalar("regexp_substr(text,text"+more+")", substr)
	}
	d.Scalar("substring(text,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return substringByPattern(ctx, a[0].S, a[1].S)
	})
	d.Scalar("substring(text,text,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		similar, err := similarPattern(a[1].S, a[2].S)
		if err != nil {
			return types.DNull, err
		}
		return substringByPattern(ctx, a[0].S, similar)
	})
}

// nthMatch implements the search of regexp_instr and regexp_substr. It returns the start and end byte offsets of the
// nth match, or of one of its capture groups, or nil if there is none. a holds the SQL arguments: the string, the
// pattern, and optionally the start position and n. a[subexpression], if present, is the number of the group.
func nthMatch(ctx *types.Context, function string, a []types.Datum, flags string, subexpression int) ([]int, error) {
	start, err := parameter(a, 2, "start", 1, 1)
	if err != nil {
		return nil, err
	}
	n, err := parameter(a, 3, "n", 1, 1)
	if err != nil {
		return nil, err
	}
	group, err := parameter(a, subexpression, "subexpr", 0, 0)
	if err != nil {
		return nil, err
	}
	p, err := compileSingle(ctx, function, a[1].S, flags)
	if err != nil {
		return nil, err
	}
	from := byteOffset(a[0].S, start)
	if from > len(a[0].S) {
		return nil, nil
	}
	found, err := p.all(ctx, a[0].S, from, n)
	if err != nil || len(found) < n || 2*group >= len(found[n-1]) || found[n-1][2*group] < 0 {
		return nil, err
	}
	return found[n-1][2*group : 2*group+2], nil
}

// substringByPattern returns the first capture group of the match, or the whole match if the pattern has no groups.
func substringByPattern(ctx *types.Context, s, text string) (types.Datum, error) {
	p, err := compilePattern(ctx, text, "")
	if err != nil {
		return types.DNull, err
	}
	m, err := p.Match(ctx, s, 0)
	if err != nil || m == nil {
		return types.DNull, err
	}
	if len(m) > 2 {
		m = m[2:4]
	}
	if m[0] < 0 {
		return types.DNull, nil
	}
	return types.String(s[m[0]:m[1]]), nil
}

func defineSimilar(d Definitions) {
	escape := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		character := `\`
		if len(a) > 1 {
			if a[1].Null {
				return types.DNull, nil
			}
			character = a[1].S
		}
		if a[0].Null {
			return types.DNull, nil
		}
		s, err := similarPattern(a[0].S, character)
		return types.String(s), err
	}
	d.Scalar("similar_to_escape(text)", escape)
	d.Scalar("similar_to_escape(text,text)", escape)
	d.Scalar("similar_escape(text,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if a[1].Null {
			a = a[:1]
		}
		return escape(ctx, a)
	})
	like := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		s, err := types.LikeEscape(a[0].S, a[1].S)
		return types.String(s), err
	}
	d.Scalar("like_escape(text,text)", like)
	d.Scalar("like_escape(bytea,bytea)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if len(a[1].S) > 1 {
			return types.DNull, pgerror.New(pgerror.InvalidEscapeSequence, "invalid escape string").
				WithHint("Escape string must be empty or one character.")
		}
		return like(ctx, a)
	})
}

// similarPattern converts a SIMILAR TO pattern to a regular expression, as similar_escape does. Two escaped double
// quotes divide the pattern into three parts, and SUBSTRING(… SIMILAR …) returns the text that matches the middle one.
func similarPattern(text, escape string) (string, error) {
	if utf8.RuneCountInString(escape) > 1 {
		return "", pgerror.New(pgerror.InvalidEscapeSequence, "invalid escape string").
			WithHint("Escape string must be empty or one character.")
	}
	var out strings.Builder
	out.WriteString("^(?:")
	afterEscape, quotes, bracket := false, 0, false
	for _, r := range text {
		c := string(r)
		switch {
		case afterEscape:
			afterEscape = false
			if c == `"` && !bracket {
				switch quotes {
				case 0:
					out.WriteString("){1,1}?(")
				case 1:
					out.WriteString("){1,1}(?:")
				default:
					return "", pgerror.New("2200C",
						"SQL regular expression may not contain more than two escape-double-quote separators")
				}
				quotes++
			} else {
				out.WriteString(`\` + c)
			}
		case escape != "" && c == escape:
			afterEscape = true
		case bracket:
			if c == `\` {
				out.WriteByte('\\')
			}
			out.WriteString(c)
			bracket = c != "]"
		case c == "[":
			out.WriteString(c)
			bracket = true
		case c == "%":
			out.WriteString(".*")
		case c == "_":
			out.WriteByte('.')
		case c == "(":
			out.WriteString("(?:")
		case c == `\` || c == "." || c == "^" || c == "$":
			out.WriteString(`\` + c)
		default:
			out.WriteString(c)
		}
	}
	out.WriteString(")$")
	return out.String(), nil
}
