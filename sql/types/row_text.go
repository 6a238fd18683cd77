package types

import (
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
)

func malformedRow(text, detail string) error {
	e := pgerror.Newf(pgerror.InvalidTextRepresentation, "malformed record literal: \"%s\"", text)
	e.Detail = detail
	return e
}

// parseRow parses the literal '(…)' of a composite type.
func parseRow(ctx *Context, t *T, text string) (Datum, error) {
	s := ascii.TrimSpace(text)
	if !strings.HasPrefix(s, "(") {
		return DNull, malformedRow(text, "Missing left parenthesis.")
	}
	row, bytes := &Tuple{Type: t}, int64(0)
	i := 1
	for n, f := range t.Fields {
		if n > 0 {
			if i >= len(s) || s[i] != ',' {
				return DNull, malformedRow(text, "Too few columns.")
			}
			i++
		}
		value, null, next, ok := rowField(s, i)
		if !ok {
			return DNull, malformedRow(text, "Unexpected end of input.")
		}
		i = next
		d := DNull
		if !null {
			var err error
			if d, err = Parse(ctx, f.Type, value); err == nil {
				err = ctx.ReserveFor(d, &bytes)
			}
			if err != nil {
				return DNull, err
			}
		}
		row.Types, row.Elems = append(row.Types, f.Type), append(row.Elems, d)
	}
	switch {
	case i >= len(s) || s[i] != ')':
		return DNull, malformedRow(text, "Too many columns.")
	case i+1 < len(s):
		return DNull, malformedRow(text, "Junk after right parenthesis.")
	}
	return TupleOf(row), nil
}

// rowField reads the text of one field, up to the next comma or closing parenthesis.
func rowField(s string, i int) (value string, null bool, next int, ok bool) {
	if i >= len(s) {
		return "", false, i, false
	}
	if s[i] == ',' || s[i] == ')' {
		return "", true, i, true
	}
	var b []byte
	inQuotes := false
	for ; i < len(s) && (inQuotes || (s[i] != ',' && s[i] != ')')); i++ {
		switch c := s[i]; {
		case c == '\\':
			i++
			if i >= len(s) {
				return "", false, i, false
			}
			b = append(b, s[i])
		case c == '"' && inQuotes && i+1 < len(s) && s[i+1] == '"':
			i++
			b = append(b, '"')
		case c == '"':
			inQuotes = !inQuotes
		default:
			b = append(b, c)
		}
	}
	return string(b), false, i, i < len(s)
}

func appendRow(b []byte, ctx *Context, row *Tuple) []byte {
	b = append(b, '(')
	for i, e := range row.Elems {
		if i > 0 {
			b = append(b, ',')
		}
		if e.Null {
			continue
		}
		start := len(b)
		b = AppendText(b, ctx, row.Types[i], e)
		text := b[start:]
		quote := len(text) == 0
		escapes := 0
		for _, c := range text {
			if c == '"' || c == '\\' {
				escapes++
				quote = true
			}
			quote = quote || c == '(' || c == ')' || c == ',' || ascii.IsSpace(c)
		}
		if quote {
			b = append(b[:start], quotedText(string(text), escapes, false)...)
		}
	}
	return append(b, ')')
}
