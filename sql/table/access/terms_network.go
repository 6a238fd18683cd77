package access

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// networkCodec serves inet and cidr. The only term of a value is its datum, which begins with the address family, the
// network address and the prefix length, and sorts like the value. The subnets of a network therefore follow it
// directly, and each of its supernets is a prefix of terms.
type networkCodec struct{}

func (networkCodec) addTerms(_ *types.Context, terms *termList, v types.Datum) error {
	terms.add(v.S)
	return nil
}

func (networkCodec) supports(operator string, _ *types.T) bool {
	return isComparison(operator) || slices.Contains([]string{"&&", "<<", "<<=", ">>", ">>="}, operator)
}

func (networkCodec) query(_ *types.Context, operator string, _ *types.T, v types.Datum) (Query, error) {
	if isComparison(operator) {
		return compareTerms(operator, v.S), nil
	}
	n := types.NetworkOf(v)
	var spans []Span
	if operator[0] != '<' {
		for length := range n.Bits() + 1 {
			spans = append(spans, prefixSpan(n.WithBits(length).Network().Datum().S))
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
	return anyOf(spans...), nil
}
