package pgcrypto

import (
	"embed"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed functions.tsv
var tables embed.FS

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "pgcrypto", Versions: []string{"1.3"},
			Comment: "cryptographic functions",
			OIDs:    []types.OIDRange{{First: 14000, Last: 14199}},
			Declarations: []types.Declaration{
				{Traits: types.RetrySafe | types.Stateless, Functions: "gen_random_uuid gen_random_bytes"},
				{Traits: types.RetrySafe, Functions: `gen_salt pgp_pub_encrypt pgp_pub_encrypt_bytea pgp_sym_encrypt
					pgp_sym_encrypt_bytea`},
			},
		},
		Tables: tables, Functions: defineCrypto,
	})
}
