package access

import (
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/extension/intarray"
)

// arrayCodec serves arrays. The terms are the B-tree keys of the elements that are not NULL, or noElements.
type arrayCodec struct{ element *types.T }

// noElements is the term of a collection that would otherwise have none. Such a collection is contained in any other.
const noElements = ""

func (c arrayCodec) addTerms(ctx *types.Context, terms *termList, v types.Datum) error {
	for _, e := range v.Array().Elems {
		if e.Null {
			continue
		}
		key, err := keyOf(ctx, c.element, e)
		if err != nil {
			return err
		}
		terms.add(key)
		if terms.err != nil {
			return terms.err
		}
	}
	if len(terms.ends) == 0 {
		terms.add(noElements)
	}
	return nil
}

func (c arrayCodec) supports(operator string, operand *types.T) bool {
	if operator == "@@" {
		return operand.Name == "query_int"
	}
	return slices.Contains([]string{"&&", "@>", "<@", "="}, operator) && operand.Family == types.ArrayFamily &&
		operand.Elem.OID == c.element.OID && operand.Collation == c.element.Collation
}

func (c arrayCodec) query(ctx *types.Context, operator string, _ *types.T, v types.Datum) (Query, error) {
	if operator == "@@" {
		q, err := intarray.ParseQuery(v.S)
		return booleanQuery(q, func(e intarray.Element) Query {
			return anyOf(termSpan(string(keys.EncodeVarintAscending(nil, int64(e)))))
		}), err
	}
	var terms termList
	defer terms.release()
	if err := terms.collect(ctx, c, v); err != nil {
		return nothing, err
	}
	return compareSets(operator, terms.spans()), nil
}

// spans returns a span for each distinct term.
func (l *termList) spans() (spans []Span) {
	for _, term := range l.sorted() {
		spans = append(spans, termSpan(string(term)))
	}
	return spans
}

// compareSets returns the query for &&, @>, <@ or = on collections. elements has the terms of the operand.
func compareSets(operator string, elements []Span) Query {
	empty := elements[0].start == noElements
	switch {
	case operator == "&&" && empty:
		return nothing
	case operator == "@>" && empty:
		return everything
	case operator == "&&" || empty:
		return anyOf(elements...)
	case operator == "<@":
		return anyOf(append(elements, termSpan(noElements))...)
	}
	return allOf(sample(elements)...)
}
