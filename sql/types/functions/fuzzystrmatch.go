package functions

import (
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/extension/fuzzy"
)

func defineFuzzyMatching(d definitions) {
	for _, costs := range []string{"", ",int4,int4,int4"} {
		distance := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			c := fuzzy.Costs{Insert: 1, Delete: 1, Substitute: 1}
			if costs != "" {
				c = fuzzy.Costs{Insert: int(a[2].I), Delete: int(a[3].I), Substitute: int(a[4].I)}
			}
			n, err := fuzzy.Levenshtein(a[0].S, a[1].S, c)
			return types.Int(int64(int32(n))), err
		}
		d.scalar("levenshtein(text,text"+costs+")", distance)
		d.scalar("levenshtein_less_equal(text,text"+costs+",int4)",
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
		"soundex": fuzzy.Soundex, "text_soundex": fuzzy.Soundex,
		"dmetaphone":     func(text string) string { primary, _ := fuzzy.DoubleMetaphone(text); return primary },
		"dmetaphone_alt": func(text string) string { _, alternate := fuzzy.DoubleMetaphone(text); return alternate },
	} {
		d.scalar(name+"(text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.String(code(a[0].S)), nil
		})
	}
	d.scalar("difference(text,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(fuzzy.Difference(a[0].S, a[1].S))), nil
	})
	d.scalar("metaphone(text,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return textResult(fuzzy.Metaphone(a[0].S, int(a[1].I)))
	})
}
