package access

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// arrayCodec serves arrays. The terms are the B-tree keys of the elements that are not NULL, or noElements.
type arrayCodec struct{ element *types.T }

// ArrayCodec returns the Codec for arrays with a type of element. The terms are the B-tree keys of the elements.
func ArrayCodec(element *types.T) Codec { return arrayCodec{element} }

// noElements is the term of a collection that would otherwise have none. Such a collection is contained in any other.
const noElements = ""

func (c arrayCodec) AddTerms(ctx *types.Context, terms *Terms, v types.Datum) error {
	for _, e := range v.Array().Elems {
		if e.Null {
			continue
		}
		key, err := keyOf(ctx, c.element, e)
		if err != nil {
			return err
		}
		terms.Add(key)
		if terms.err != nil {
			return terms.err
		}
	}
	if len(terms.ends) == 0 {
		terms.Add(noElements)
	}
	return nil
}

func (c arrayCodec) Supports(operator *types.Overload, operand *types.T) bool {
	return slices.Contains([]string{"&&", "@>", "<@", "="}, operator.Name) && operand.Family == types.ArrayFamily &&
		operand.Elem.OID == c.element.OID && operand.Collation == c.element.Collation
}

func (c arrayCodec) Query(ctx *types.Context, operator string, _ *types.T, v types.Datum) (Query, error) {
	elements, err := SpansOf(ctx, c, v)
	if err != nil {
		return NoRows, err
	}
	return compareSets(operator, elements), nil
}

// compareSets returns the query for &&, @>, <@ or = on collections. elements has the terms of the operand.
func compareSets(operator string, elements []Span) Query {
	empty := elements[0].start == noElements
	switch {
	case operator == "&&" && empty:
		return NoRows
	case operator == "@>" && empty:
		return AllRows
	case operator == "&&" || empty:
		return AnyOf(elements...)
	case operator == "<@":
		return AnyOf(append(elements, TermSpan(noElements))...)
	}
	return AllOf(elements...)
}
