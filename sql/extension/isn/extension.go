package isn

import (
	"embed"
	"strings"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed casts.tsv classes.tsv functions.tsv operators.tsv
var tables embed.FS

// weakSetting is the setting under which the types accept a wrong check digit.
const weakSetting = "isn.weak"

// numberTypes begins with ean13. A datum is an integer that holds a Number.
var numberTypes = func() (all []*types.T) {
	for i, name := range strings.Fields("ean13 isbn13 ismn13 issn13 isbn ismn issn upc") {
		kind, isShort := kindNamed(name), !strings.HasSuffix(name, "13")
		all = append(all, types.NewBaseType(types.BaseType{
			OID: types.OID(8000 + 2*i), Name: name, Integer: true, Hash: types.StandardHash, InputSetting: weakSetting,
			Input: func(ctx *types.Context, _ *types.T, text string) (types.Datum, error) {
				n, err := kind.Parse(text, func() bool { return isWeak(ctx) })
				return types.Int(int64(n)), err
			},
			Output: func(b []byte, _ *types.Context, d types.Datum) []byte {
				return append(b, Number(d.I).Format(isShort)...)
			},
		}))
	}
	return all
}()

// kindNamed returns the standard of the type with a name.
func kindNamed(name string) Kind {
	if name == "ean13" {
		return EAN13
	}
	return Kind(strings.ToUpper(strings.TrimSuffix(name, "13")))
}

func isWeak(ctx *types.Context) bool {
	weak, _ := ctx.Setting(weakSetting)
	return weak == "on"
}

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "isn", Versions: []string{"1.1", "1.2"},
			Comment: "data types for international product numbering standards",
			OIDs:    []types.OIDRange{{First: 8000, Last: 8499}},
			Types:   numberTypes,
			Declarations: []types.Declaration{
				{Traits: types.RetrySafe, Functions: "isn_weak"},
			},
		},
		Tables: tables, Functions: define,
		Settings: []settings.OfExtension{{
			Name: weakSetting, Kind: "bool", Default: "off",
			Description: "Lets the types of isn accept a wrong check digit.",
		}},
	})
}
