package types

import (
	"strconv"
	"strings"
	"unicode"

	"github.com/cairndb/cairn/sql/types/textsearch"
)

// This file implements the operators of citext and pg_trgm.

func lowerCase(s string) string { return strings.Map(unicode.ToLower, s) }

// defineCitext implements the operators of citext, the case-insensitive string type.
func defineCitext() {
	compare := func(_ *Context, a, b Datum) int { return Compare(Citext, a, b) }
	defineComparison("citext_*", compare)
	defineComparison("citext_pattern_*", compare)
	defineBind("citext_smaller", extremeOfTwo(-1))
	defineBind("citext_larger", extremeOfTwo(1))
	defineBind("citext_cmp", func(args []*T, _ *T) EvalFunc {
		return func(ctx *Context, a []Datum) (Datum, error) {
			order, err := ctx.Compare(args[0], a[0], a[1])
			return Int(int64(order)), err
		}
	})
	define("citext_pattern_cmp", func(ctx *Context, a []Datum) (Datum, error) {
		return Int(int64(compare(ctx, a[0], a[1]))), nil
	})
}

// similarityThresholds are the settings of pg_trgm with their defaults.
var similarityThresholds = map[string]float64{"similarity": 0.3, "word_similarity": 0.6, "strict_word_similarity": 0.5}

// SimilarityThreshold returns the setting of pg_trgm above which strings are similar by the named measure.
func SimilarityThreshold(ctx *Context, name string) float64 {
	if text, ok := ctx.Setting("pg_trgm." + name + "_threshold"); ok {
		if v, err := strconv.ParseFloat(text, 64); err == nil {
			return v
		}
	}
	return similarityThresholds[name]
}

// trigramBytes bounds the memory that the trigrams of a text take for each of its bytes.
const trigramBytes = 8

// trigramSimilarity computes the measure of pg_trgm that has the given name.
func trigramSimilarity(ctx *Context, name, a, b string) (float32, error) {
	if err := ctx.Reserve(int64(len(a)+len(b)) * trigramBytes); err != nil {
		return 0, err
	}
	if name == "similarity" {
		return textsearch.Similarity(ctx, a, b)
	}
	return textsearch.WordSimilarity(ctx, a, b, name == "strict_word_similarity")
}

// defineTrigrams implements the similarity functions and operators of pg_trgm.
func defineTrigrams() {
	for _, name := range []string{"similarity", "word_similarity", "strict_word_similarity"} {
		distance := name + "_dist_op"
		if name == "similarity" {
			distance = "similarity_dist"
		}
		define(name, func(ctx *Context, a []Datum) (Datum, error) {
			similarity, err := trigramSimilarity(ctx, name, a[0].S, a[1].S)
			return Float(float64(similarity)), err
		})
		for first, suffix := range []string{"", "commutator_"} {
			define(name+"_"+suffix+"op", func(ctx *Context, a []Datum) (Datum, error) {
				similarity, err := trigramSimilarity(ctx, name, a[first].S, a[1-first].S)
				return Bool(similarity >= float32(SimilarityThreshold(ctx, name))), err
			})
			define(strings.Replace(distance, "_op", "_"+suffix+"op", 1), func(ctx *Context, a []Datum) (Datum, error) {
				similarity, err := trigramSimilarity(ctx, name, a[first].S, a[1-first].S)
				return Float(float64(1 - similarity)), err
			})
		}
	}
	define("show_trgm", func(ctx *Context, a []Datum) (Datum, error) {
		all, err := textsearch.Trigrams(ctx, a[0].S)
		if err != nil {
			return DNull, err
		}
		if err := ctx.Reserve(2 * DatumBytes * int64(len(all))); err != nil {
			return DNull, err
		}
		var trigrams []Datum
		for _, t := range all {
			trigrams = append(trigrams, String(t.String()))
		}
		return ArrayOf(NewArray(Text, trigrams)), nil
	})
	define("show_limit", func(ctx *Context, _ []Datum) (Datum, error) {
		return Float(float64(float32(SimilarityThreshold(ctx, "similarity")))), nil
	})
	define("set_limit", func(ctx *Context, a []Datum) (Datum, error) {
		if ctx.Session() == nil {
			return a[0], nil
		}
		_, err := ctx.Session().SetSetting(ctx.Statement(), "pg_trgm.similarity_threshold",
			String(Float4.Text(nil, a[0])), false)
		return a[0], err
	})
}
