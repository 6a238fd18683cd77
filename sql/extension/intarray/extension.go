package intarray

import (
	"embed"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed classes.tsv functions.tsv operators.tsv
var tables embed.FS

var queryType = types.NewBaseType(types.BaseType{
	OID: 15000, Name: "query_int", Unordered: true,
	ArgumentCost: types.Cost{PerByte: 64}, InputCost: types.QueryTextCost,
	Input: func(_ *types.Context, _ *types.T, text string) (types.Datum, error) {
		return types.Canonical(ParseQuery(text))
	},
})

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "intarray", Versions: []string{"1.2", "1.3", "1.4", "1.5"},
			Comment: "functions, operators, and index support for 1-D arrays of integers",
			OIDs:    []types.OIDRange{{First: 15000, Last: 15199}},
			Types:   []*types.T{queryType},
		},
		Tables: tables, Functions: defineIntarray,
		Indexes: access.Support{
			Codec: codecFor, Improves: []string{"array_ops"},
			Parameters: map[string]access.Parameters{
				"gist__int_ops": {"numranges": {Min: 1, Max: 252}}, "gist__intbig_ops": access.SignatureLength,
			},
		},
	})
}
