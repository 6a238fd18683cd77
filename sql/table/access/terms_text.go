package access

import (
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// lexemeCodec serves tsvector. The terms are the lexemes.
type lexemeCodec struct{}

func (lexemeCodec) AddTerms(_ *types.Context, terms *Terms, v types.Datum) error {
	for _, lexeme := range v.TSVector() {
		terms.Add(lexeme.Word)
	}
	return nil
}

func (lexemeCodec) Supports(operator *types.Overload, operand *types.T) bool {
	return (operator.Name == "@@" || operator.Name == "@@@") && operand.Name == "tsquery"
}

func (lexemeCodec) Query(_ *types.Context, _ string, _ *types.T, v types.Datum) (Query, error) {
	return lexemeQuery(v.TSQuery()), nil
}

func lexemeQuery(n *textsearch.Node) Query {
	switch {
	case n == nil:
		return NoRows
	case n.Operator == textsearch.Not:
		return AllRows
	case n.Operator == textsearch.Or:
		return Unite(lexemeQuery(n.Left), lexemeQuery(n.Right))
	case n.Operator != textsearch.NoOperator:
		return Intersect(lexemeQuery(n.Left), lexemeQuery(n.Right))
	case n.Prefix:
		return AnyOf(PrefixSpan(n.Word))
	}
	return AnyOf(TermSpan(n.Word))
}

// queryWordCodec serves tsquery, whose operators @> and <@ compare the sets of words in two queries.
type queryWordCodec struct{}

func (queryWordCodec) AddTerms(_ *types.Context, terms *Terms, v types.Datum) error {
	var add func(*textsearch.Node)
	add = func(n *textsearch.Node) {
		switch {
		case n == nil:
		case n.Operator == textsearch.NoOperator:
			terms.Add("w" + n.Word)
		default:
			add(n.Left)
			add(n.Right)
		}
	}
	if add(v.TSQuery()); len(terms.ends) == 0 {
		terms.Add(noElements)
	}
	return nil
}

func (queryWordCodec) Supports(operator *types.Overload, _ *types.T) bool {
	return operator.Name == "@>" || operator.Name == "<@"
}

func (c queryWordCodec) Query(ctx *types.Context, operator string, _ *types.T, v types.Datum) (Query, error) {
	words, err := SpansOf(ctx, c, v)
	if err != nil {
		return NoRows, err
	}
	return compareSets(operator, words), nil
}
