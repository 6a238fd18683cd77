package access

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// networkCodec serves inet and cidr. The only term of a value is its datum, which begins with the address family, the
// network address and the prefix length, and sorts like the value. The subnets of a network therefore follow it
// directly, and each of its supernets is a prefix of terms.
type networkCodec struct{}

func (networkCodec) AddTerms(_ *types.Context, terms *Terms, v types.Datum) error {
	terms.Add(v.S)
	return nil
}

func (networkCodec) Supports(operator *types.Overload, _ *types.T) bool {
	return IsComparison(operator.Name) || slices.Contains([]string{"&&", "<<", "<<=", ">>", ">>="}, operator.Name)
}

func (networkCodec) Query(_ *types.Context, operator string, _ *types.T, v types.Datum) (Query, error) {
	if IsComparison(operator) {
		return CompareTerms(operator, v.S), nil
	}
	n := types.NetworkOf(v)
	var spans []Span
	if operator[0] != '<' {
		for length := range n.Bits() + 1 {
			spans = append(spans, PrefixSpan(n.WithBits(length).Network().Datum().S))
		}
	}
	if operator[0] != '>' {
		first := n.Network().Datum().S
		last := []byte(first[:len(first)-1])
		for bit := n.Bits(); bit < n.Addr().BitLen(); bit++ {
			last[1+bit/8] |= 0x80 >> (bit % 8)
		}
		spans = append(spans, rangeSpan(first, prefixEnd(string(last))))
	}
	return AnyOf(spans...), nil
}
