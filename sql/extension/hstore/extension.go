package hstore

import (
	"embed"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed casts.tsv classes.tsv functions.tsv operators.tsv
var tables embed.FS

var hstoreType = types.NewBaseType(types.BaseType{
	OID: 14200, Name: "hstore", SortKey: SortKey, Hash: types.UnsupportedHash, Binary: types.BinaryTextList,
	LessOperator: "#<#", GreaterOperator: "#>#",
	Input: func(_ *types.Context, _ *types.T, text string) (types.Datum, error) {
		s, err := Parse(text)
		return types.String(s.Encode()), err
	},
	Output: func(b []byte, _ *types.Context, d types.Datum) []byte { return Decode(d.S).AppendText(b) },
	Receive: func(_ *types.Context, _ *types.T, b string) (types.Datum, error) {
		s, err := Receive(b)
		return types.String(s.Encode()), err
	},
	JSON:         func(d types.Datum) string { return hstoreJSON(Decode(d.S), false) },
	AssignKey:    assignKey,
	ArgumentCost: types.Cost{PerByte: 32},
	InputCost:    types.Cost{PerByte: 6, Items: types.CountOf(">"), PerItem: 128},
	ReceiveCost:  types.Cost{PerByte: 24},
})

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "hstore", Versions: []string{"1.4", "1.5", "1.6", "1.7", "1.8"},
			Comment: "data type for storing sets of (key, value) pairs",
			OIDs:    []types.OIDRange{{First: 14200, Last: 14399}},
			Types:   []*types.T{hstoreType},
			Declarations: []types.Declaration{
				{Traits: types.Total, Functions: "hs_concat fetchval hs_contains hs_contained"},
				{Traits: types.FillsRows, Functions: "populate_record"},
			},
			Costs: map[string]types.Cost{"fetchval exist defined": {}},
		},
		Tables: tables, Functions: defineHstore,
		Indexes: access.Support{
			Codec:      func(*access.Class, *types.T) access.Codec { return hstoreCodec{} },
			Parameters: map[string]access.Parameters{"gist_hstore_ops": access.SignatureLength},
		},
	})
}
