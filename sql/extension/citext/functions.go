package citext

import (
	"strings"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

func define(d functions.Definitions) {
	defineComparisons(d)
	defineSearches(d)
}

func defineComparisons(d functions.Definitions) {
	for suffix, holds := range map[string]func(order int) bool{
		"eq": func(order int) bool { return order == 0 }, "ne": func(order int) bool { return order != 0 },
		"lt": func(order int) bool { return order < 0 }, "le": func(order int) bool { return order <= 0 },
		"gt": func(order int) bool { return order > 0 }, "ge": func(order int) bool { return order >= 0 },
	} {
		for _, prefix := range []string{"citext_", "citext_pattern_"} {
			d.Scalar(prefix+suffix, func(_ *types.Context, a []types.Datum) (types.Datum, error) {
				return types.Bool(holds(types.Compare(citext, a[0], a[1]))), nil
			})
		}
	}
	d.Bind("citext_cmp", func(args []*types.T, _ *types.T) types.EvalFunc {
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			order, err := ctx.Compare(args[0], a[0], a[1])
			return types.Int(int64(order)), err
		}
	})
	d.Scalar("citext_pattern_cmp", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(types.Compare(citext, a[0], a[1]))), nil
	})
	// These functions of text follow the order of the actual type of their arguments.
	d.Bind("citext_smaller", functions.BuiltIn("text_smaller(text,text)").Bind)
	d.Bind("citext_larger", functions.BuiltIn("text_larger(text,text)").Bind)
	d.Aggregate("min(citext)", functions.BuiltIn("min(text)").Accumulate)
	d.Aggregate("max(citext)", functions.BuiltIn("max(text)").Accumulate)
}

// defineSearches implements the search functions by calling those of text so that they ignore case.
func defineSearches(d functions.Definitions) {
	replace := functions.BuiltIn("regexp_replace(text,text,text,text)").Eval
	for _, flags := range []string{"", ",text"} {
		for _, name := range []string{"regexp_match", "regexp_split_to_array"} {
			eval := functions.BuiltIn(name + "(text,text,text)").Eval
			d.Scalar(name+"(citext,citext"+flags+")", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
				return eval(ctx, withoutCase(a, 2))
			})
		}
		for _, name := range []string{"regexp_matches", "regexp_split_to_table"} {
			rows := functions.BuiltIn(name + "(text,text,text)").Rows
			d.Rows(name+"(citext,citext"+flags+")", func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
				return rows(ctx, withoutCase(a, 2))
			})
		}
		d.Scalar("regexp_replace(citext,citext,text"+flags+")",
			func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
				return replace(ctx, withoutCase(a, 3))
			})
	}
	d.Scalar("replace(citext,citext,citext)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return replace(ctx, []types.Datum{a[0], types.String(literalPattern(a[1].S)), a[2], types.String("gi")})
	})
	split := functions.BuiltIn("regexp_split_to_array(text,text,text)").Eval
	d.Scalar("split_part(citext,citext,int4)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		array, err := split(ctx, []types.Datum{a[0], types.String(literalPattern(a[1].S)), types.String("i")})
		if err != nil {
			return types.DNull, err
		}
		parts, n := array.Array().Elems, a[2].I
		if n < 1 || n > int64(len(parts)) {
			return types.DNull, nil
		}
		return parts[n-1], nil
	})
	position := functions.BuiltIn("strpos(text,text)").Eval
	d.Scalar("strpos(citext,citext)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return position(ctx, []types.Datum{
			types.String(strings.ToLower(a[0].S)), types.String(strings.ToLower(a[1].S)),
		})
	})
	translate := functions.BuiltIn("translate(text,text,text)").Eval
	d.Scalar("translate(citext,citext,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		partly, err := translate(ctx, []types.Datum{a[0], types.String(strings.ToLower(a[1].S)), a[2]})
		if err != nil {
			return types.DNull, err
		}
		return translate(ctx, []types.Datum{partly, types.String(strings.ToUpper(a[1].S)), a[2]})
	})
}

// withoutCase returns the arguments of a regexp_* call with "i" (ignore case) added to the flags, which are argument n
// and may be omitted. Flags that contain "c" (case-sensitive) are left unchanged.
func withoutCase(a []types.Datum, n int) []types.Datum {
	flags := functions.Optional(a, n, "")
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
