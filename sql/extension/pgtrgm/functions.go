package pgtrgm

import (
	"strconv"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

// similarityThresholds are the settings of pg_trgm with their defaults.
var similarityThresholds = map[string]float64{"similarity": 0.3, "word_similarity": 0.6, "strict_word_similarity": 0.5}

// similarityThreshold returns the setting of pg_trgm above which strings are similar by the named measure.
func similarityThreshold(ctx *types.Context, name string) float64 {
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
func trigramSimilarity(ctx *types.Context, name, a, b string) (float32, error) {
	if err := ctx.Reserve(int64(len(a)+len(b)) * trigramBytes); err != nil {
		return 0, err
	}
	if name == "similarity" {
		return Similarity(ctx, a, b)
	}
	return WordSimilarity(ctx, a, b, name == "strict_word_similarity")
}

// define implements the functions, by their symbols.
func define(d functions.Definitions) {
	for _, name := range []string{"similarity", "word_similarity", "strict_word_similarity"} {
		d.Scalar(name, func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			similarity, err := trigramSimilarity(ctx, name, a[0].S, a[1].S)
			return types.Float(float64(similarity)), err
		})
		if name == "similarity" { // It is symmetric.
			defineOperators(d, name, "similarity_op", "similarity_dist", 0)
			continue
		}
		defineOperators(d, name, name+"_op", name+"_dist_op", 0)
		defineOperators(d, name, name+"_commutator_op", name+"_dist_commutator_op", 1)
	}
	d.Scalar("show_trgm", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		all, err := Trigrams(ctx, a[0].S)
		if err != nil {
			return types.DNull, err
		}
		if err := ctx.Reserve(2 * types.DatumBytes * int64(len(all))); err != nil {
			return types.DNull, err
		}
		var trigrams []types.Datum
		for _, t := range all {
			trigrams = append(trigrams, types.String(t.String()))
		}
		return types.ArrayOf(types.NewArray(types.Text, trigrams)), nil
	})
	d.Scalar("show_limit", func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
		return types.Float(float64(float32(similarityThreshold(ctx, "similarity")))), nil
	})
	d.Scalar("set_limit", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if ctx.Session() == nil {
			return a[0], nil
		}
		_, err := ctx.Session().SetSetting(ctx.Statement(), "pg_trgm.similarity_threshold",
			types.String(types.Float4.Text(nil, a[0])), false)
		return a[0], err
	})
}

// defineOperators defines the functions that test a measure against its threshold, and that return its distance. first
// is the position of the argument that is the measure's first.
func defineOperators(d functions.Definitions, measure, test, distance string, first int) {
	d.Scalar(test, func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		similarity, err := trigramSimilarity(ctx, measure, a[first].S, a[1-first].S)
		return types.Bool(similarity >= float32(similarityThreshold(ctx, measure))), err
	})
	d.Scalar(distance, func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		similarity, err := trigramSimilarity(ctx, measure, a[first].S, a[1-first].S)
		return types.Float(float64(1 - similarity)), err
	})
}
