package ltree

import (
	"embed"
	"fmt"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed classes.tsv functions.tsv operators.tsv
var tables embed.FS

var (
	pathType = types.NewBaseType(types.BaseType{
		OID: 14400, Name: "ltree", Binary: types.BinaryVersionedText, ArgumentCost: types.Cost{PerByte: 16},
		Order: &types.Order{Compare: Compare, Key: Key, FromKey: FromKey}, Hash: types.UnsupportedHash,
		Input: func(_ *types.Context, _ *types.T, text string) (types.Datum, error) {
			return types.String(text), Check(text)
		},
	})
	patternType = queryType(14402, "lquery", ParsePattern)
	searchType  = queryType(14404, "ltxtquery", ParseSearch)
)

func queryType[Query fmt.Stringer](oid types.OID, name string, parse func(string) (Query, error)) *types.T {
	return types.NewBaseType(types.BaseType{
		OID: oid, Name: name, Unordered: true, Binary: types.BinaryVersionedText,
		ArgumentCost: types.Cost{PerByte: 64}, InputCost: types.QueryTextCost, ReceiveCost: types.QueryTextCost,
		Input: func(_ *types.Context, _ *types.T, text string) (types.Datum, error) {
			return types.Canonical(parse(text))
		},
	})
}

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "ltree", Versions: []string{"1.1", "1.2", "1.3"},
			Comment: "data type for hierarchical tree-like structures",
			OIDs:    []types.OIDRange{{First: 14400, Last: 14599}},
			Types:   []*types.T{pathType, patternType, searchType},
			Declarations: []types.Declaration{
				{Traits: types.Total, Functions: "ltree_isparent ltree_risparent"},
			},
			Costs: map[string]types.Cost{"nlevel ltree_isparent ltree_risparent": {}},
		},
		Tables: tables, Functions: defineLtree,
		Indexes: access.Support{
			Codec: func(c *access.Class, t *types.T) access.Codec {
				return treeCodec{array: c.Input == "_ltree", labelKeys: t.OrderedKeys}
			},
			FurtherOperators: "@>(_ltree,ltree)",
			Parameters: map[string]access.Parameters{
				"gist_ltree_ops": access.SignatureLength, "gist__ltree_ops": access.SignatureLength,
			},
		},
	})
}
