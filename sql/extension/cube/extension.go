package cube

import (
	"embed"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed classes.tsv functions.tsv operators.tsv
var tables embed.FS

var cubeType = types.NewBaseType(types.BaseType{
	OID: 15200, Name: "cube", Inline: true, SortKey: SortKey, Binary: types.BinaryDatum,
	InputCost: types.NumberListCost,
	Input: func(_ *types.Context, _ *types.T, text string) (types.Datum, error) {
		c, err := Parse(text, func(number string) (float64, error) {
			d, err := types.Parse(nil, types.Float8, number)
			return d.Float(), err
		})
		return cubeOf(c), err
	},
	Output: func(b []byte, ctx *types.Context, d types.Datum) []byte {
		return Decode(d.S).AppendText(b, func(b []byte, v float64) []byte {
			return types.AppendText(b, ctx, types.Float8, types.Float(v))
		})
	},
	Receive: func(_ *types.Context, _ *types.T, b string) (types.Datum, error) {
		c, err := Receive(b)
		return cubeOf(c), err
	},
})

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "cube", Versions: []string{"1.2", "1.3", "1.4", "1.5"},
			Comment: "data type for multidimensional cubes",
			OIDs:    []types.OIDRange{{First: 15200, Last: 15399}},
			Types:   []*types.T{cubeType},
			Declarations: []types.Declaration{
				{Traits: types.Total, Functions: "cube_overlap cube_contains cube_contained"},
			},
		},
		Tables: tables, Functions: defineCube,
		Indexes: access.Support{
			Codec: func(*access.Class, *types.T) access.Codec { return cubeCodec{&access.BoxSearch{}} },
		},
	})
}
