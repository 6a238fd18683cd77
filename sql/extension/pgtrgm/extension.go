// Package pgtrgm is the extension pg_trgm, which compares and indexes texts by their sequences of three characters.
package pgtrgm

import (
	"embed"
	"fmt"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed classes.tsv functions.tsv operators.tsv
var tables embed.FS

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "pg_trgm", Versions: []string{"1.3", "1.4", "1.5", "1.6"},
			Comment: "text similarity measurement and index searching based on trigrams",
			OIDs:    []types.OIDRange{{First: 9235, Last: 9279}, {First: 9526, Last: 9599}},
			Declarations: []types.Declaration{
				{Traits: types.ChangesSettings | types.RetrySafe, Functions: "set_limit"},
			},
			Costs: map[string]types.Cost{"show_trgm": {PerByte: 16}},
		},
		Tables: tables, Functions: define,
		Indexes: access.Support{
			Codec: func(*access.Class, *types.T) access.Codec { return trigramCodec{} }, DividesText: true,
			FurtherOperators: `=(citext,citext) ~~(citext,citext) ~~(citext,text) ~~*(citext,citext) ~~*(citext,text)
				~(citext,citext) ~(citext,text) ~*(citext,citext) ~*(citext,text)`,
			Parameters: map[string]access.Parameters{"gist_trgm_ops": access.SignatureLength},
		},
		Settings: []settings.OfExtension{
			thresholdSetting("similarity", "%"), thresholdSetting("word_similarity", "<%"),
			thresholdSetting("strict_word_similarity", "<<%"),
		},
	})
}

func thresholdSetting(measure, operator string) settings.OfExtension {
	return settings.OfExtension{
		Name: "pg_trgm." + measure + "_threshold", Kind: "real", Default: fmt.Sprint(similarityThresholds[measure]),
		Minimum: "0", Maximum: "1", Description: "Sets the threshold used by the " + operator + " operator.",
	}
}
