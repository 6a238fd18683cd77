package access

import (
	"math"
	"strings"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/regex"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// lexemeCodec serves tsvector. The terms are the lexemes.
type lexemeCodec struct{}

func (lexemeCodec) addTerms(_ *types.Context, terms *termList, v types.Datum) error {
	for _, lexeme := range v.TSVector() {
		terms.add(lexeme.Word)
	}
	return nil
}

func (lexemeCodec) supports(operator string, operand *types.T) bool {
	return (operator == "@@" || operator == "@@@") && operand.Name == "tsquery"
}

func (lexemeCodec) query(_ *types.Context, _ string, _ *types.T, v types.Datum) (Query, error) {
	return lexemeQuery(v.TSQuery()), nil
}

func lexemeQuery(n *textsearch.Node) Query {
	switch {
	case n == nil:
		return nothing
	case n.Operator == textsearch.Not:
		return everything
	case n.Operator == textsearch.Or:
		return Unite(lexemeQuery(n.Left), lexemeQuery(n.Right))
	case n.Operator != textsearch.NoOperator:
		return Intersect(lexemeQuery(n.Left), lexemeQuery(n.Right))
	case n.Prefix:
		return anyOf(prefixSpan(n.Word))
	}
	return anyOf(termSpan(n.Word))
}

// queryWordCodec serves tsquery, whose operators @> and <@ compare the sets of words in two queries.
type queryWordCodec struct{}

func (queryWordCodec) addTerms(_ *types.Context, terms *termList, v types.Datum) error {
	var add func(*textsearch.Node)
	add = func(n *textsearch.Node) {
		switch {
		case n == nil:
		case n.Operator == textsearch.NoOperator:
			terms.add("w" + n.Word)
		default:
			add(n.Left)
			add(n.Right)
		}
	}
	if add(v.TSQuery()); len(terms.ends) == 0 {
		terms.add(noElements)
	}
	return nil
}

func (queryWordCodec) supports(operator string, _ *types.T) bool {
	return operator == "@>" || operator == "<@"
}

func (c queryWordCodec) query(ctx *types.Context, operator string, _ *types.T, v types.Datum) (Query, error) {
	var terms termList
	defer terms.release()
	err := terms.collect(ctx, c, v)
	return compareSets(operator, terms.spans()), err
}

// trigramCodec serves both classes of pg_trgm. The terms are the trigrams.
type trigramCodec struct{}

func (trigramCodec) addTerms(ctx *types.Context, terms *termList, v types.Datum) error {
	return textsearch.EachTrigram(ctx, v.S, true, true, func(t textsearch.Trigram) { terms.add(string(t[:])) })
}

// similarityMeasures maps each similarity operator that an index supports to the measure that it compares.
var similarityMeasures = map[string]string{"%": "similarity", "%>": "word_similarity", "%>>": "strict_word_similarity"}

func (trigramCodec) supports(operator string, operand *types.T) bool {
	c := operand.Collation
	switch operator {
	case "=", "~~":
		return !c.IsNondeterministic()
	case "~":
		return c.IsDefault()
	case "~~*", "~*":
		return c.IsDefault() && !c.IsTurkic()
	}
	return similarityMeasures[operator] != ""
}

func (c trigramCodec) query(ctx *types.Context, operator string, operand *types.T, v types.Datum) (Query, error) {
	switch operator {
	case "=":
		return literalsQuery(ctx, []regex.Literal{{Text: v.S, AtStart: true, AtEnd: true}})
	case "~~", "~~*":
		return literalsQuery(ctx, likeLiterals(v.S))
	case "~", "~*":
		options := regex.Options{IgnoreCase: operator == "~*" || operand.OID == types.Citext.OID}
		e, err := regex.Compile(ctx, v.S, options)
		if err != nil {
			return nothing, err
		}
		return requirementQuery(ctx, e.Requirement())
	}
	return c.within(ctx, operand, v, 1-types.SimilarityThreshold(ctx, similarityMeasures[operator]))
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
func literalsQuery(ctx *types.Context, literals []regex.Literal) (Query, error) {
	var inner, padded []Span
	for _, l := range literals {
		err := textsearch.EachTrigram(ctx, l.Text, l.AtStart, l.AtEnd, func(t textsearch.Trigram) {
			if t[0] == ' ' && t[1] == ' ' {
				padded = append(padded, termSpan(string(t[:])))
			} else {
				inner = append(inner, termSpan(string(t[:])))
			}
		})
		if err != nil {
			return nothing, err
		}
	}
	// The trigram for the first letter of a word is common, and the following trigram implies it.
	if len(inner) == 0 {
		inner = padded
	}
	return allOf(sample(inner)...), nil
}

func requirementQuery(ctx *types.Context, r regex.Requirement) (Query, error) {
	q, err := literalsQuery(ctx, r.Literals)
	parts := []Query{q}
	for _, alternatives := range r.Choices {
		queries := make([]Query, len(alternatives))
		for i := 0; i < len(alternatives) && err == nil; i++ {
			queries[i], err = requirementQuery(ctx, alternatives[i])
		}
		parts = append(parts, Unite(queries...))
	}
	return Intersect(parts...), err
}

func (trigramCodec) measures(operator string, _ *types.T) bool {
	return operator == "<->" || operator == "<->>" || operator == "<->>>"
}

// within relies on the fact that each measure of similarity is at most the fraction of v's trigrams that the other
// string has. The distance is 1 minus the similarity.
func (c trigramCodec) within(ctx *types.Context, _ *types.T, v types.Datum, radius float64) (Query, error) {
	const rounding = 1e-6 // Similarities are computed in single precision.
	similarity := 1 - radius - rounding
	if similarity <= 0 {
		return everything, nil
	}
	trigrams, err := textsearch.Trigrams(ctx, v.S)
	if err != nil {
		return nothing, err
	}
	var terms termList
	defer terms.release()
	err = terms.collect(ctx, c, v)
	spans := terms.spans()
	merged := max(len(trigrams)-len(spans), 0) // Some of the trigrams may have the same term.
	return Query{Spans: spans, Least: int(math.Ceil(similarity*float64(len(trigrams)))) - merged}, err
}

func (trigramCodec) widen(_ *types.T, _ types.Datum, radius float64) float64 {
	for _, next := range []float64{0.5, 0.75, 0.999} {
		if next > radius {
			return next
		}
	}
	return math.Inf(1)
}
