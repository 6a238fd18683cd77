package intarray

import (
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/extension/boolquery"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// integerCodec adds the operator @@ to the codec of arrays.
type integerCodec struct{ access.Codec }

func codecFor(_ *access.Class, t *types.T) access.Codec {
	if t.Elem.OID != types.Int4OID {
		return nil
	}
	return integerCodec{access.ArrayCodec(t.Elem)}
}

func (c integerCodec) Supports(operator *types.Overload, operand *types.T) bool {
	if operator.Name == "@@" {
		return operand.OID == queryType.OID
	}
	return c.Codec.Supports(operator, operand)
}

func (c integerCodec) Query(
	ctx *types.Context, operator string, operand *types.T, v types.Datum,
) (access.Query, error) {
	if operator != "@@" {
		return c.Codec.Query(ctx, operator, operand, v)
	}
	q, err := ParseQuery(v.S)
	return boolquery.IndexQuery(q, func(e Element) access.Query {
		return access.AnyOf(access.TermSpan(string(keys.EncodeVarintAscending(nil, int64(e)))))
	}), err
}
