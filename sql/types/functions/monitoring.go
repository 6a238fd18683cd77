package functions

import (
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// PostgreSQL defines many system views in terms of functions, and tools call those functions directly. In Cairn the
// views come first, and each function reads its view with the caller's privileges.

// viewFunctions maps a set-returning function to the view that has the same rows.
var viewFunctions = map[string]string{
	"pg_show_all_settings": "pg_settings", "pg_lock_status": "pg_locks", "pg_cursor": "pg_cursors",
	"pg_prepared_statement": "pg_prepared_statements", "pg_hba_file_rules": "pg_hba_file_rules",
}

// tableStatistics maps the x of pg_stat_get_x to its column of pg_stat_all_tables.
var tableStatistics = map[string]string{
	"live_tuples": "n_live_tup", "dead_tuples": "n_dead_tup", "mod_since_analyze": "n_mod_since_analyze",
	"tuples_inserted": "n_tup_ins", "tuples_updated": "n_tup_upd", "tuples_deleted": "n_tup_del",
	"last_analyze_time": "last_analyze", "last_autoanalyze_time": "last_autoanalyze",
	"last_vacuum_time": "last_vacuum", "last_autovacuum_time": "last_autovacuum",
	"analyze_count": "analyze_count", "autoanalyze_count": "autoanalyze_count",
	"vacuum_count": "vacuum_count", "autovacuum_count": "autovacuum_count",
}

// databaseStatistics maps the x of pg_stat_get_db_x to its column of pg_stat_database.
var databaseStatistics = map[string]string{
	"numbackends": "numbackends", "xact_commit": "xact_commit", "xact_rollback": "xact_rollback",
	"tuples_inserted": "tup_inserted", "tuples_updated": "tup_updated", "tuples_deleted": "tup_deleted",
	"deadlocks": "deadlocks", "sessions": "sessions", "stat_reset_time": "stats_reset",
}

func defineMonitoring(d definitions) {
	for name, view := range viewFunctions {
		d.rows(name+"()", func(ctx *types.Context, _ []types.Datum) (types.RowSource, error) {
			s, err := sessionOf(ctx)
			if err != nil {
				return nil, err
			}
			_, rows, err := s.RunQuery(ctx.Statement(), "TABLE pg_catalog."+view)
			return rows, err
		})
	}
	for name, column := range tableStatistics {
		d.scalar("pg_stat_get_"+name+"(oid)", statistic(strings.HasSuffix(name, "_time"),
			"SELECT "+column+" FROM pg_catalog.pg_stat_all_tables WHERE relid = $1"))
	}
	for name, column := range databaseStatistics {
		d.scalar("pg_stat_get_db_"+name+"(oid)", statistic(strings.HasSuffix(name, "_time"),
			"SELECT "+column+" FROM pg_catalog.pg_stat_database WHERE datid = $1"))
	}
	d.scalar("pg_stat_get_numscans(oid)", statistic(false, `SELECT seq_scan FROM pg_catalog.pg_stat_all_tables
		WHERE relid = $1 UNION ALL SELECT idx_scan FROM pg_catalog.pg_stat_all_indexes WHERE indexrelid = $1`))
	// The statistics views keep no snapshot, so there is none to discard.
	d.scalar("pg_stat_clear_snapshot()", func(*types.Context, []types.Datum) (types.Datum, error) {
		return types.String(""), nil
	})
	// Cairn has no multixacts, so none gets older.
	d.scalar("mxid_age(xid)", func(*types.Context, []types.Datum) (types.Datum, error) { return types.Int(0), nil })
	defineWALPositions(d)
}

// statistic returns a function that runs a query for one value, with its argument, an OID, in place of $1. Without a
// row the result is 0, or NULL if it is a time.
func statistic(isTime bool, query string) types.EvalFunc {
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		value := types.Datum{Null: isTime}
		_, err := eachRow(ctx, strings.ReplaceAll(query, "$1", "'"+strconv.FormatInt(a[0].I, 10)+"'"),
			func(_ []types.Field, row []types.Datum) error {
				value = row[0]
				return nil
			})
		return value, err
	}
}

// defineWALPositions defines the functions about the write-ahead log as those of a primary without standbys. Package
// sql defines those that return the current position.
func defineWALPositions(d definitions) {
	for _, name := range []string{"pg_last_wal_receive_lsn", "pg_last_wal_replay_lsn"} {
		d.scalar(name+"()", func(*types.Context, []types.Datum) (types.Datum, error) { return types.DNull, nil })
	}
	d.scalar("pg_is_wal_replay_paused()", func(*types.Context, []types.Datum) (types.Datum, error) {
		return types.DNull, pgerror.New(pgerror.ObjectNotInPrerequisiteState, "recovery is not in progress").
			WithHint("Recovery control functions can only be executed during recovery.")
	})
	d.scalar("pg_wal_lsn_diff(pg_lsn,pg_lsn)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Functions("pg_lsn_mi")[0].Eval(ctx, a)
	})
}
