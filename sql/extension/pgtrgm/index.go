package pgtrgm

import (
	"math"
	"strings"

	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/regex"
)

// trigramCodec serves both classes of pg_trgm. The terms are the trigrams.
type trigramCodec struct{}

func (trigramCodec) AddTerms(ctx *types.Context, terms *access.Terms, v types.Datum) error {
	return EachTrigram(ctx, v.S, true, true, func(t Trigram) { terms.Add(string(t[:])) })
}

// similarityMeasures maps each similarity operator that an index supports to the measure that it compares.
var similarityMeasures = map[string]string{"%": "similarity", "%>": "word_similarity", "%>>": "strict_word_similarity"}

func (trigramCodec) Supports(operator *types.Overload, operand *types.T) bool {
	if operator.Args[0].IsCaseInsensitive() { // All operators of such a type ignore case.
		return operand.Collation.IsDefault() && !operand.Collation.IsTurkic()
	}
	c := operand.Collation
	switch operator.Name {
	case "=", "~~":
		return !c.IsNondeterministic()
	case "~":
		return c.IsDefault()
	case "~~*", "~*":
		return c.IsDefault() && !c.IsTurkic()
	}
	return similarityMeasures[operator.Name] != ""
}

func (c trigramCodec) Query(
	ctx *types.Context, operator string, operand *types.T, v types.Datum,
) (access.Query, error) {
	switch operator {
	case "=":
		return literalsQuery(ctx, []regex.Literal{{Text: v.S, AtStart: true, AtEnd: true}})
	case "~~", "~~*":
		return literalsQuery(ctx, likeLiterals(v.S))
	case "~", "~*":
		options := regex.Options{IgnoreCase: operator == "~*" || operand.IsCaseInsensitive()}
		e, err := regex.Compile(ctx, v.S, options)
		if err != nil {
			return access.NoRows, err
		}
		return requirementQuery(ctx, e.Requirement())
	}
	return c.Within(ctx, operand, v, 1-similarityThreshold(ctx, similarityMeasures[operator]))
}

// likeLiterals returns the runs of ordinary characters in a LIKE pattern.
func likeLiterals(pattern string) (literals []regex.Literal) {
	var run strings.Builder
	atStart := true
	for i := 0; i < len(pattern); i++ {
		c := pattern[i]
		if c == '%' || c == '_' {
			literals, atStart = append(literals, regex.Literal{Text: run.String(), AtStart: atStart}), false
			run.Reset()
			continue
		}
		if c == '\\' && i+1 < len(pattern) {
			i++
		}
		run.WriteByte(pattern[i])
	}
	return append(literals, regex.Literal{Text: run.String(), AtStart: atStart, AtEnd: true})
}

// literalsQuery returns the query for the strings that contain all literals.
func literalsQuery(ctx *types.Context, literals []regex.Literal) (access.Query, error) {
	var inner, padded []access.Span
	for _, l := range literals {
		err := EachTrigram(ctx, l.Text, l.AtStart, l.AtEnd, func(t Trigram) {
			if t[0] == ' ' && t[1] == ' ' {
				padded = append(padded, access.TermSpan(string(t[:])))
			} else {
				inner = append(inner, access.TermSpan(string(t[:])))
			}
		})
		if err != nil {
			return access.NoRows, err
		}
	}
	// The trigram for the first letter of a word is common, and the following trigram implies it.
	if len(inner) == 0 {
		inner = padded
	}
	return access.AllOf(inner...), nil
}

func requirementQuery(ctx *types.Context, r regex.Requirement) (access.Query, error) {
	q, err := literalsQuery(ctx, r.Literals)
	parts := []access.Query{q}
	for _, alternatives := range r.Choices {
		queries := make([]access.Query, len(alternatives))
		for i := 0; i < len(alternatives) && err == nil; i++ {
			queries[i], err = requirementQuery(ctx, alternatives[i])
		}
		parts = append(parts, access.Unite(queries...))
	}
	return access.Intersect(parts...), err
}

func (trigramCodec) Measures(operator string, _ *types.T) bool {
	return operator == "<->" || operator == "<->>" || operator == "<->>>"
}

// Within relies on the fact that each measure of similarity is at most the fraction of v's trigrams that the other
// string has. The distance is 1 minus the similarity.
func (c trigramCodec) Within(ctx *types.Context, _ *types.T, v types.Datum, radius float64) (access.Query, error) {
	const rounding = 1e-6 // Similarities are computed in single precision.
	similarity := 1 - radius - rounding
	if similarity <= 0 {
		return access.AllRows, nil
	}
	trigrams, err := Trigrams(ctx, v.S)
	if err != nil {
		return access.NoRows, err
	}
	spans, err := access.SpansOf(ctx, c, v)
	merged := max(len(trigrams)-len(spans), 0) // Some of the trigrams may have the same term.
	return access.Query{Spans: spans, Least: int(math.Ceil(similarity*float64(len(trigrams)))) - merged}, err
}

func (trigramCodec) Widen(_ *types.T, _ types.Datum, radius float64) float64 {
	for _, next := range []float64{0.5, 0.75, 0.999} {
		if next > radius {
			return next
		}
	}
	return math.Inf(1)
}
