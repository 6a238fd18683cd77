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
	return rowenc.KeyPrefix(ctx, t, v, MaxTermBytes+1)
}

// HashOf returns the first n bytes, at most 8, of a hash of s.
func HashOf(s string, n int) string {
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

func (c hashCodec) AddTerms(ctx *types.Context, terms *Terms, v types.Datum) error {
	term, err := c.term(ctx, v)
	terms.Add(term)
	return err
}

func (hashCodec) Supports(operator *types.Overload, _ *types.T) bool { return operator.Name == "=" }

func (c hashCodec) Query(ctx *types.Context, _ string, _ *types.T, v types.Datum) (Query, error) {
	term, err := c.term(ctx, v)
	return AnyOf(TermSpan(term)), err
}

// orderedCodec serves btree_gin, btree_gist, the minmax classes of BRIN, and SP-GiST on text. The only term of a value
// is its B-tree key.
type orderedCodec struct{ t *types.T }

func (c orderedCodec) AddTerms(ctx *types.Context, terms *Terms, v types.Datum) error {
	key, err := keyOf(ctx, c.t, v)
	terms.Add(key)
	return err
}

// IsComparison reports whether an operator has the name of a comparison that a range of terms can serve.
func IsComparison(operator string) bool {
	return slices.Contains([]string{"=", "<", "<=", ">", ">="}, operator)
}

func (orderedCodec) Supports(operator *types.Overload, _ *types.T) bool {
	return IsComparison(operator.Name)
}

func (c orderedCodec) Query(ctx *types.Context, operator string, _ *types.T, v types.Datum) (Query, error) {
	key, err := keyOf(ctx, c.t, v)
	return CompareTerms(operator, key), err
}

// CompareTerms returns the query for a comparison, for a codec whose only term sorts like the value.
func CompareTerms(operator, term string) Query {
	var s Span
	switch exact := len(term) < MaxTermBytes; {
	case operator == "=":
		s = TermSpan(term)
	case operator == "<" && exact:
		if term == "" {
			return NoRows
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
	return AnyOf(s)
}

// Measures accepts the types whose distance is the difference of their stored numbers.
func (c orderedCodec) Measures(operator string, operand *types.T) bool {
	isSignedInteger := c.t.Family == types.IntFamily && !c.t.IsUnsigned()
	return operator == "<->" && operand.OID == c.t.OID && (isSignedInteger || c.t.Family == types.FloatFamily)
}

func (c orderedCodec) Within(ctx *types.Context, _ *types.T, v types.Datum, radius float64) (Query, error) {
	center := float64(v.I)
	if c.t.Family == types.FloatFamily {
		center = v.Float()
	}
	radius += (radius + math.Abs(center)) * roundingOf(c.t)
	if !(math.Abs(center)+radius < 1<<62) {
		return AllRows, nil
	}
	low, high := types.Float(center-radius), types.Float(center+radius)
	if c.t.Family == types.IntFamily {
		low, high = types.Int(int64(math.Floor(center-radius))), types.Int(int64(math.Ceil(center+radius)))
	}
	start, err := keyOf(ctx, c.t, low)
	if err != nil {
		return NoRows, err
	}
	end, err := keyOf(ctx, c.t, high)
	return AnyOf(rangeSpan(start, successor(end))), err
}

// roundingOf bounds the relative error of a distance between values of type t.
func roundingOf(t *types.T) float64 {
	if t.OID == types.Float4.OID {
		return 1e-6
	}
	return 1e-15
}

func (c orderedCodec) Widen(_ *types.T, _ types.Datum, radius float64) float64 {
	if c.t.Family == types.FloatFamily {
		return Grow(radius, 1e-6)
	}
	return Grow(radius, 4)
}

// Grow returns the radius that follows a smaller one in a geometric series that starts at first.
func Grow(radius, first float64) float64 {
	if radius > 1<<62 {
		return math.Inf(1)
	}
	return max(4*radius, first)
}
