package functions

import (
	"math"

	"github.com/cairndb/cairn/sql/types"
)

// defineConstants defines the functions whose result depends neither on their arguments nor on any state. Each comes
// with the reason why that result is the truth. A function for which there is no such reason must be implemented, or
// left out, or fail with 0A000. TestNoStubs rejects a constant function in any other file.
func defineConstants(d Definitions) {
	constant := func(value types.Datum, signatures ...string) {
		for _, signature := range signatures {
			d.Scalar(signature, func(*types.Context, []types.Datum) (types.Datum, error) { return value, nil })
		}
	}
	// These are constant by definition.
	constant(types.Float(math.Pi), "pi()")
	constant(types.String("[]"), "json_build_array()", "jsonb_build_array()")
	constant(types.String("{}"), "json_build_object()", "jsonb_build_object()")
	// CREATE DATABASE refuses other encodings.
	constant(types.String("UTF8"), "getdatabaseencoding()")
	// Every node accepts writes, and none has replayed the log of a primary.
	constant(types.Bool(false), "pg_is_in_recovery()")
	constant(types.DNull, "pg_last_wal_receive_lsn()", "pg_last_wal_replay_lsn()", "pg_last_xact_replay_timestamp()")
	// Cairn does not compile queries.
	constant(types.Bool(false), "pg_jit_available()")
	// Cairn has no logging collector.
	constant(types.DNull, "pg_current_logfile()")
	// The statistics views keep no snapshot, so there is none to discard.
	constant(types.String(""), "pg_stat_clear_snapshot()")
}
