package hstore

import (
	"slices"

	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// The lengths of the hashes in a term.
const keyHashBytes, valueHashBytes = 4, 6

// hstoreCodec serves hstore. Each pair has one term: a hash of its key, followed by a hash of its value.
type hstoreCodec struct{}

func hstoreKeySpan(key string) access.Span {
	return access.PrefixSpan(access.HashOf(key, keyHashBytes))
}

func hstoreTerm(p Pair) string {
	return access.HashOf(p.Key, keyHashBytes) + access.HashOf(p.Value, valueHashBytes)
}

func (hstoreCodec) AddTerms(_ *types.Context, terms *access.Terms, v types.Datum) error {
	for _, pair := range Decode(v.S) {
		terms.Add(hstoreTerm(pair))
	}
	return nil
}

func (hstoreCodec) Supports(operator *types.Overload, _ *types.T) bool {
	return slices.Contains([]string{"@>", "?", "?|", "?&"}, operator.Name)
}

func (c hstoreCodec) Query(ctx *types.Context, operator string, _ *types.T, v types.Datum) (access.Query, error) {
	if operator != "@>" {
		return access.KeysQuery(operator, v, hstoreKeySpan), nil
	}
	pairs, err := access.SpansOf(ctx, c, v)
	return access.AllOf(pairs...), err
}
