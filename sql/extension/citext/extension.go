// Package citext is the extension citext, whose string type ignores case.
package citext

import (
	"embed"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed casts.tsv classes.tsv functions.tsv operators.tsv
var tables embed.FS

var citext = types.NewBaseType(types.BaseType{
	OID: 13901, Name: "citext", CaseInsensitive: true, Binary: types.BinaryText, Hash: types.StandardHash,
})

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "citext", Versions: []string{"1.4", "1.5", "1.6"},
			Comment: "data type for case-insensitive character strings",
			OIDs: []types.OIDRange{
				{First: 9010, Last: 9011}, {First: 9014, Last: 9027}, {First: 9200, Last: 9234},
				{First: 9280, Last: 9299}, {First: 9500, Last: 9525}, {First: 13901, Last: 13902},
			},
			Types: []*types.T{citext},
			Declarations: []types.Declaration{
				{Meaning: types.ILikeMatch, Functions: "texticlike"},
				{Traits: types.SearchesILike | types.ChecksSecondArgument, Functions: "texticlike texticnlike"},
				{Traits: types.SearchesRegexp, Functions: `texticregexeq texticregexne regexp_match regexp_matches
					regexp_replace regexp_split_to_array regexp_split_to_table`},
				{Traits: types.SearchesSubstring, Functions: "strpos replace split_part"},
				{Meaning: types.Min, Traits: types.Total | types.IgnoresOrder | types.Combines, Functions: "min"},
				{Meaning: types.Max, Traits: types.Total | types.IgnoresOrder | types.Combines, Functions: "max"},
			},
		},
		Tables: tables, Functions: define,
	})
}
