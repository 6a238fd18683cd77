package functions

import (
	"encoding/binary"

	"github.com/google/uuid"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// defineUUIDs defines the UUID functions of PostgreSQL 18.
func defineUUIDs(d Definitions) {
	d.Scalar("gen_random_uuid()", UUIDFrom(uuid.NewRandom))
	d.Scalar("uuidv4()", UUIDFrom(uuid.NewRandom))
	d.Scalar("uuidv7()", UUIDFrom(uuid.NewV7))
	d.Scalar("uuidv7(interval)", shiftedUUID)
	d.Scalar("uuid_extract_version(uuid)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if id := uuid.UUID([]byte(a[0].S)); id.Variant() == uuid.RFC4122 {
			return types.Int(int64(id.Version())), nil
		}
		return types.DNull, nil
	})
	d.Scalar("uuid_extract_timestamp(uuid)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return uuidTimestamp(uuid.UUID([]byte(a[0].S))), nil
	})
}

// UUIDFrom returns a function without arguments whose results come from generate.
func UUIDFrom(generate func() (uuid.UUID, error)) types.EvalFunc {
	return func(*types.Context, []types.Datum) (types.Datum, error) {
		id, err := generate()
		return types.String(string(id[:])), err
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
	shifted, err := datetime.AddIntervalTZ(ctx.Zone(), uuidTimestamp(id).I, a[0].Interval())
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
