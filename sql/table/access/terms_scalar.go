package access

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// keyOf returns the B-tree key of a value, cut off just beyond the length of a term. Equal values have the same key,
// and keys sort like their values.
func keyOf(ctx *types.Context, t *types.T, v types.Datum) (string, error) {
	return rowenc.KeyPrefix(ctx, t, v, maxTermBytes+1)
}

// hashOf returns the first n bytes, at most 8, of a hash of s.
func hashOf(s string, n int) string {
	var sum [8]byte
	binary.BigEndian.PutUint64(sum[:], xxhash.Sum64String(s))
	return string(sum[:n])
}

// hashCodec serves hash and Bloom indexes, and the Bloom classes of BRIN. The only term of a value is its hash.
type hashCodec struct{ t *types.T }

func (c hashCodec) term(ctx *types.Context, v types.Datum) (string, error) {
	h := xxhash.New()
	err := rowenc.HashKey(ctx, h, c.t, v)
	return string(h.Sum(nil)), err
}

func (c hashCodec) addTerms(ctx *types.Context, terms *termList, v types.Datum) error {
	term, err := c.term(ctx, v)
	terms.add(term)
	return err
}

func (hashCodec) supports(operator string, _ *types.T) bool { return operator == "=" }

func (c hashCodec) query(ctx *types.Context, _ string, _ *types.T, v types.Datum) (Query, error) {
	term, err := c.term(ctx, v)
	return anyOf(termSpan(term)), err
}

// orderedCodec serves btree_gin, btree_gist, the minmax classes of BRIN, and SP-GiST on text. The only term of a value
// is its B-tree key.
type orderedCodec struct{ t *types.T }

func (c orderedCodec) addTerms(ctx *types.Context, terms *termList, v types.Datum) error {
	key, err := keyOf(ctx, c.t, v)
	terms.add(key)
	return err
}

func isComparison(operator string) bool {
	return slices.Contains([]string{"=", "<", "<=", ">", ">="}, operator)
}

func (orderedCodec) supports(operator string, _ *types.T) bool { return isComparison(operator) }

func (c orderedCodec) query(ctx *types.Context, operator string, _ *types.T, v types.Datum) (Query, error) {
	key, err := keyOf(ctx, c.t, v)
	return compareTerms(operator, key), err
}

// compareTerms returns the query for a comparison, for a codec whose only term sorts like the value.
func compareTerms(operator, term string) Query {
	var s Span
	switch exact := len(term) < maxTermBytes; {
	case operator == "=":
		s = termSpan(term)
	case operator == "<" && exact:
		if term == "" {
			return nothing
		}
		s = rangeSpan("", term)
	case operator == "<" || operator == "<=":
		s = rangeSpan("", successor(term))
	case operator == ">" && exact:
		s = rangeSpan(successor(term), endOfTerms)
	default:
		s = rangeSpan(term, endOfTerms)
	}
	s.onlyTerm = true
	return anyOf(s)
}

// measures accepts the types whose distance is the difference of their stored numbers.
func (c orderedCodec) measures(operator string, operand *types.T) bool {
	return operator == "<->" && operand.OID == c.t.OID &&
		(c.t.Family == types.IntFamily && !c.t.IsUnsigned() || c.t.Family == types.FloatFamily)
}

func (c orderedCodec) within(ctx *types.Context, _ *types.T, v types.Datum, radius float64) (Query, error) {
	center := float64(v.I)
	if c.t.Family == types.FloatFamily {
		center = v.Float()
	}
	radius += (radius + math.Abs(center)) * roundingOf(c.t)
	if !(math.Abs(center)+radius < 1<<62) {
		return everything, nil
	}
	low, high := types.Float(center-radius), types.Float(center+radius)
	if c.t.Family == types.IntFamily {
		low, high = types.Int(int64(math.Floor(center-radius))), types.Int(int64(math.Ceil(center+radius)))
	}
	start, err := keyOf(ctx, c.t, low)
	if err != nil {
		return nothing, err
	}
	end, err := keyOf(ctx, c.t, high)
	return anyOf(rangeSpan(start, successor(end))), err
}

// roundingOf bounds the relative error of a distance between values of type t.
func roundingOf(t *types.T) float64 {
	if t.OID == types.Float4.OID {
		return 1e-6
	}
	return 1e-15
}

func (c orderedCodec) widen(_ *types.T, _ types.Datum, radius float64) float64 {
	if c.t.Family == types.FloatFamily {
		return grow(radius, 1e-6)
	}
	return grow(radius, 4)
}

// grow returns the radius that follows a smaller one in a geometric series that starts at first.
func grow(radius, first float64) float64 {
	if radius > 1<<62 {
		return math.Inf(1)
	}
	return max(4*radius, first)
}
