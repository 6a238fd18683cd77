package functions

import (
	"strings"

	"github.com/cairndb/cairn/sql/types"
)

// defineCitext implements the citext search functions by calling the text versions case-insensitively.
func defineCitext(d definitions) {
	for _, flags := range []string{"", ",text"} {
		for _, name := range []string{"regexp_match", "regexp_split_to_array"} {
			eval := d[name+"(text,text,text)"].Eval
			d.scalar(name+"(citext,citext"+flags+")", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
				return eval(ctx, withoutCase(a, 2))
			})
		}
		for _, name := range []string{"regexp_matches", "regexp_split_to_table"} {
			rows := d[name+"(text,text,text)"].Rows
			d.rows(name+"(citext,citext"+flags+")", func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
				return rows(ctx, withoutCase(a, 2))
			})
		}
		replace := d["regexp_replace(text,text,text,text)"].Eval
		d.scalar("regexp_replace(citext,citext,text"+flags+")",
			func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
				return replace(ctx, withoutCase(a, 3))
			})
	}
	d.scalar("replace(citext,citext,citext)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return replacePattern(ctx, a[0].S, literalPattern(a[1].S), a[2].S, "gi", 1, 0)
	})
	d.scalar("split_part(citext,citext,int4)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		parts, err := splitByPattern(ctx, "regexp_split_to_array()",
			[]types.Datum{a[0], types.String(literalPattern(a[1].S)), types.String("i")})
		if n := a[2].I; err == nil && n >= 1 && n <= int64(len(parts)) {
			return parts[n-1], nil
		}
		return types.DNull, err
	})
	position := d["strpos(text,text)"].Eval
	d.scalar("strpos(citext,citext)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return position(ctx, []types.Datum{
			types.String(strings.ToLower(a[0].S)), types.String(strings.ToLower(a[1].S)),
		})
	})
	d.scalar("translate(citext,citext,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(
			translate(translate(a[0].S, strings.ToLower(a[1].S), a[2].S), strings.ToUpper(a[1].S), a[2].S)), nil
	})
}

// withoutCase returns the arguments of a regexp_* call with "i" (ignore case) added to the flags, which are argument n
// and may be omitted. Flags that contain "c" (case-sensitive) are left unchanged.
func withoutCase(a []types.Datum, n int) []types.Datum {
	flags := optional(a, n, "")
	if !strings.Contains(flags, "c") {
		flags += "i"
	}
	return append(a[:n:n], types.String(flags))
}

// literalPattern returns a regular expression that matches text literally.
func literalPattern(text string) string {
	var b strings.Builder
	for _, r := range text {
		if r < 0x80 && r != '_' && (r < '0' || r > '9') && (r|0x20 < 'a' || r|0x20 > 'z') {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String()
}
