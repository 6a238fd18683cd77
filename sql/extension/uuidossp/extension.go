// Package uuidossp is the extension uuid-ossp, which generates the UUIDs of RFC 4122.
package uuidossp

import (
	"crypto/rand"
	"embed"

	"github.com/google/uuid"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

//go:embed functions.tsv
var tables embed.FS

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "uuid-ossp", Versions: []string{"1.1"},
			Comment: "generate universally unique identifiers (UUIDs)",
			OIDs:    []types.OIDRange{{First: 9028, Last: 9037}},
			Declarations: []types.Declaration{
				{Traits: types.RetrySafe | types.Stateless, Functions: `uuid_generate_v1 uuid_generate_v1mc
					uuid_generate_v4`},
			},
		},
		Tables: tables, Functions: define,
	})
}

func define(d functions.Definitions) {
	d.Scalar("uuid_generate_v4()", functions.UUIDFrom(uuid.NewRandom))
	d.Scalar("uuid_generate_v1()", functions.UUIDFrom(uuid.NewUUID))
	d.Scalar("uuid_generate_v1mc()", functions.UUIDFrom(func() (uuid.UUID, error) {
		id, err := uuid.NewUUID()
		if err == nil {
			_, err = rand.Read(id[10:])
		}
		id[10] |= 1 // Set the multicast bit, so that this is not the address of a real machine.
		return id, err
	}))
	for name, id := range map[string]uuid.UUID{
		"uuid_nil": uuid.Nil, "uuid_ns_dns": uuid.NameSpaceDNS, "uuid_ns_url": uuid.NameSpaceURL,
		"uuid_ns_oid": uuid.NameSpaceOID, "uuid_ns_x500": uuid.NameSpaceX500,
	} {
		d.Scalar(name+"()", functions.UUIDFrom(func() (uuid.UUID, error) { return id, nil }))
	}
	for name, hash := range map[string]func(uuid.UUID, []byte) uuid.UUID{
		"uuid_generate_v3": uuid.NewMD5, "uuid_generate_v5": uuid.NewSHA1,
	} {
		d.Scalar(name+"(uuid,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			id := hash(uuid.UUID([]byte(a[0].S)), []byte(a[1].S))
			return types.String(string(id[:])), nil
		})
	}
}
