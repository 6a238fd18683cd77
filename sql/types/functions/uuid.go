package functions

import (
	"crypto/rand"

	"github.com/google/uuid"

	"github.com/cairndb/cairn/sql/types"
)

// defineUUIDs defines gen_random_uuid and the functions of uuid-ossp.
func defineUUIDs(d definitions) {
	made := func(make func() (uuid.UUID, error)) types.EvalFunc {
		return func(*types.Context, []types.Datum) (types.Datum, error) {
			id, err := make()
			return types.String(string(id[:])), err
		}
	}
	d.scalar("gen_random_uuid()", made(uuid.NewRandom))
	d.scalar("uuid_generate_v4()", made(uuid.NewRandom))
	d.scalar("uuid_generate_v1()", made(uuid.NewUUID))
	d.scalar("uuid_generate_v1mc()", made(func() (uuid.UUID, error) {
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
		d.scalar(name+"()", made(func() (uuid.UUID, error) { return id, nil }))
	}
	for name, hash := range map[string]func(uuid.UUID, []byte) uuid.UUID{
		"uuid_generate_v3": uuid.NewMD5, "uuid_generate_v5": uuid.NewSHA1,
	} {
		d.scalar(name+"(uuid,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			id := hash(uuid.UUID([]byte(a[0].S)), []byte(a[1].S))
			return types.String(string(id[:])), nil
		})
	}
}
