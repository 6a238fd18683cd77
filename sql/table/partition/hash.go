package partition

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/pghash"
)

// Keys have the same hash as in PostgreSQL, because a dump loads each partition's rows directly into that partition.

// seed is the seed with which PostgreSQL hashes partition keys.
const seed pghash.Seed = 0x7A5B22367996DCFD

// HashKey returns the hash of the values of t's partition key. NULLs do not contribute to it.
func HashKey(ctx *types.Context, t *catalog.Table, values []types.Datum) (hash uint64, _ error) {
	for i, d := range values {
		if d.Null {
			continue
		}
		h, err := seed.Value(ctx, KeyType(t, i), d)
		if err != nil {
			return 0, err
		}
		hash ^= h + 0x49a0f4dd15e5a8e3 + hash<<54 + hash>>7
	}
	return hash, nil
}

// CanHash returns an error unless a type can be part of the key for hash partitioning.
func CanHash(t *types.T) error {
	unhashable, err := pghash.Check(t)
	if unhashable != nil {
		return NoOperatorClass(unhashable, "hash")
	}
	return err
}

// NoOperatorClass returns the error for a type that the access method of a partitioning strategy does not support.
func NoOperatorClass(t *types.T, method string) error {
	return pgerror.Newf(pgerror.UndefinedObject, "data type %s has no default operator class for access method %q",
		t.SQLName, method).
		WithHint("You must specify a %s operator class or define a default %s operator class for the data type.",
			method, method)
}
