package functions

import (
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/pghash"
)

// defineHashes defines the support functions of hash indexes. The manual does not describe them, but applications use
// hashtext and its relatives to derive the keys of advisory locks and to shard rows.
func defineHashes(d Definitions) {
	for name, argument := range map[string]string{
		"hashint2": "int2", "hashint4": "int4", "hashint8": "int8", "hashfloat4": "float4", "hashfloat8": "float8",
		"hashoid": "oid", "hashchar": "char", "hashname": "name", "hashtext": "text", "hashbpchar": "bpchar",
		"hashinet": "inet", "hashmacaddr": "macaddr", "hashmacaddr8": "macaddr8", "hash_numeric": "numeric",
		"time_hash": "time", "timetz_hash": "timetz", "interval_hash": "interval", "timestamp_hash": "timestamp",
		"uuid_hash": "uuid", "pg_lsn_hash": "pg_lsn", "hash_array": "anyarray", "hash_range": "anyrange",
	} {
		extended := name + "extended"
		if strings.Contains(name, "_") {
			extended = name + "_extended"
		}
		d.Bind(name+"("+argument+")", bindHash)
		d.Bind(extended+"("+argument+",int8)", bindHash)
	}
}

func bindHash(args []*types.T, _ *types.T) types.EvalFunc {
	t := args[0]
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if part, err := pghash.Check(t); err != nil {
			return types.DNull, err
		} else if part != nil {
			return types.DNull, pgerror.Newf(pgerror.UndefinedFunction,
				"could not identify a hash function for type %s", part.SQLName)
		}
		if len(a) > 1 {
			hash, err := pghash.Seed(a[1].I).Value(ctx, t, a[0])
			return types.Int(int64(hash)), err
		}
		hash, err := pghash.Seed(0).Value(ctx, t, a[0])
		return types.Int(int64(int32(hash))), err
	}
}
