package functions

import (
	"crypto/rand"
	"encoding/binary"

	"github.com/google/uuid"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// defineUUIDs defines the UUID functions of PostgreSQL 18 and those of uuid-ossp.
func defineUUIDs(d definitions) {
	made := func(make func() (uuid.UUID, error)) types.EvalFunc {
		return func(*types.Context, []types.Datum) (types.Datum, error) {
			id, err := make()
			return types.String(string(id[:])), err
		}
	}
	d.scalar("gen_random_uuid()", made(uuid.NewRandom))
	d.scalar("uuidv4()", made(uuid.NewRandom))
	d.scalar("uuidv7()", made(uuid.NewV7))
	d.scalar("uuidv7(interval)", shiftedUUID)
	d.scalar("uuid_extract_version(uuid)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if id := uuid.UUID([]byte(a[0].S)); id.Variant() == uuid.RFC4122 {
			return types.Int(int64(id.Version())), nil
		}
		return types.DNull, nil
	})
	d.scalar("uuid_extract_timestamp(uuid)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return uuidTimestamp(uuid.UUID([]byte(a[0].S))), nil
	})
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

// postgresEpochMillis is the beginning of the year 2000, from which timestamps count, in Unix milliseconds.
const postgresEpochMillis = 946_684_800_000

// uuidTimestamp returns the time in a UUID of version 1 or 7, and NULL for any other.
func uuidTimestamp(id uuid.UUID) types.Datum {
	switch {
	case id.Variant() != uuid.RFC4122:
	case id.Version() == 1:
		seconds, nanoseconds := id.Time().UnixTime()
		return types.Int(seconds*1e6 + nanoseconds/1000 - postgresEpochMillis*1000)
	case id.Version() == 7:
		return types.Int((int64(binary.BigEndian.Uint64(id[:])>>16) - postgresEpochMillis) * 1000)
	}
	return types.DNull
}

// shiftedUUID implements uuidv7(shift).
func shiftedUUID(ctx *types.Context, a []types.Datum) (types.Datum, error) {
	id, err := uuid.NewV7()
	if err != nil {
		return types.DNull, err
	}
	shifted, err := types.AddIntervalTZ(ctx, uuidTimestamp(id).I, a[0].Interval())
	if err != nil {
		return types.DNull, err
	}
	millis := shifted/1000 + postgresEpochMillis
	if millis < 0 || millis >= 1<<48 {
		return types.DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "timestamp out of range for UUID version 7")
	}
	copy(id[:6], binary.BigEndian.AppendUint64(nil, uint64(millis))[2:])
	return types.String(string(id[:])), nil
}
