package fuzzystrmatch

import (
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

func defineFuzzyMatching(d functions.Definitions) {
	for _, costs := range []string{"", ",int4,int4,int4"} {
		distance := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			c := Costs{Insert: 1, Delete: 1, Substitute: 1}
			if costs != "" {
				c = Costs{Insert: int(a[2].I), Delete: int(a[3].I), Substitute: int(a[4].I)}
			}
			n, err := Levenshtein(a[0].S, a[1].S, c)
			return types.Int(int64(int32(n))), err
		}
		d.Scalar("levenshtein(text,text"+costs+")", distance)
		d.Scalar("levenshtein_less_equal(text,text"+costs+",int4)",
			func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
				if costs != "" && min(a[2].I, a[3].I, a[4].I) < 0 && a[5].I >= 0 {
					return types.DNull, pgerror.New(pgerror.InvalidParameterValue,
						"a bounded distance needs costs of at least 0").
						WithHint("Use levenshtein instead.")
				}
				n, err := distance(ctx, a)
				if bound := a[len(a)-1].I; bound >= 0 && a[0].S != "" && a[1].S != "" {
					n.I = min(n.I, bound+1)
				}
				return n, err
			})
	}
	for name, code := range map[string]func(string) string{
		"soundex": Soundex, "text_soundex": Soundex,
		"dmetaphone":     func(text string) string { primary, _ := DoubleMetaphone(text); return primary },
		"dmetaphone_alt": func(text string) string { _, alternate := DoubleMetaphone(text); return alternate },
	} {
		d.Scalar(name+"(text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.String(code(a[0].S)), nil
		})
	}
	d.Scalar("difference(text,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(Difference(a[0].S, a[1].S))), nil
	})
	d.Scalar("metaphone(text,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return functions.TextResult(Metaphone(a[0].S, int(a[1].I)))
	})
}
