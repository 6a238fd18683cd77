package functions

import (
	"math"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// PostgreSQL defines many system views in terms of functions, and tools call those functions directly. In Cairn the
// views come first, and each function reads its view with the caller's privileges.

// viewFunctions maps a set-returning function to the query that reads its rows from a view.
var viewFunctions = map[string]string{
	"pg_show_all_settings": "TABLE pg_catalog.pg_settings", "pg_lock_status": "TABLE pg_catalog.pg_locks",
	"pg_cursor": "TABLE pg_catalog.pg_cursors", "pg_config": "TABLE pg_catalog.pg_config",

	"pg_prepared_statement": `SELECT name, statement, prepare_time, parameter_types, from_sql, generic_plans,
		custom_plans FROM pg_catalog.pg_prepared_statements`,
	"pg_hba_file_rules": `SELECT line_number, type, database, user_name, address, netmask, auth_method, options, error
		FROM pg_catalog.pg_hba_file_rules`,
	"pg_available_extensions": "SELECT name, default_version, comment FROM pg_catalog.pg_available_extensions",
	"pg_available_extension_versions": `SELECT name, version, superuser, trusted, relocatable, schema, requires, comment
		FROM pg_catalog.pg_available_extension_versions`,
	"pg_prepared_xact": `SELECT transaction, gid, prepared, r.oid, d.oid FROM pg_catalog.pg_prepared_xacts
		LEFT JOIN pg_catalog.pg_roles r ON rolname = owner
		LEFT JOIN pg_catalog.pg_database d ON datname = database`,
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

func defineMonitoring(d Definitions) {
	for name, query := range viewFunctions {
		rows := func(ctx *types.Context, _ []types.Datum) (types.RowSource, error) {
			s, err := SessionOf(ctx)
			if err != nil {
				return nil, err
			}
			return s.RunInternalQuery(ctx.Statement(), query)
		}
		d.Add(name+"()", types.Overload{Kind: types.SetFunction, RunsQueries: true, Rows: rows})
	}
	// For an object without statistics, a count is 0 and a time is NULL.
	statistic := func(name, query string) {
		d.QueryingScalar("pg_stat_get_"+name+"(oid)",
			queryValue(types.Datum{Null: strings.HasSuffix(name, "_time")}, query))
	}
	for name, column := range tableStatistics {
		statistic(name, "SELECT "+column+" FROM pg_catalog.pg_stat_all_tables WHERE relid = $1")
	}
	for name, column := range databaseStatistics {
		statistic("db_"+name, "SELECT "+column+" FROM pg_catalog.pg_stat_database WHERE datid = $1")
	}
	statistic("numscans", `SELECT seq_scan FROM pg_catalog.pg_stat_all_tables WHERE relid = $1
		UNION ALL SELECT idx_scan FROM pg_catalog.pg_stat_all_indexes WHERE indexrelid = $1`)
	// Cairn assigns no multixact IDs, so the next one is always the first, and 0 is not a valid one.
	d.Scalar("mxid_age(xid)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if a[0].I == 0 {
			return types.Int(math.MaxInt32), nil
		}
		return types.Int(int64(int32(1 - uint32(a[0].I)))), nil
	})
	defineWALPositions(d)
	defineDirectories(d)
	d.QueryingScalar("pg_collation_actual_version(oid)", queryValue(types.DNull, `
		SELECT CASE collprovider WHEN 'd' THEN datcollversion ELSE collversion END
		FROM pg_catalog.pg_collation c, pg_catalog.pg_database
		WHERE c.oid = $1 AND datname = pg_catalog.current_database()`))
	d.QueryingScalar("pg_database_collation_actual_version(oid)",
		queryValue(types.DNull, "SELECT datcollversion FROM pg_catalog.pg_database WHERE oid = $1"))
	d.Session("pg_restore_attribute_stats(any)", refuseStatistics)
	d.Add("pg_restore_relation_stats(any)", types.Overload{RunsQueries: true, Bind: restoreRelationStatistics})
}

// restoreRelationStatistics is pg_restore_relation_stats, whose arguments are pairs of a name and a value.
func restoreRelationStatistics(args []*types.T, _ *types.T) types.EvalFunc {
	wanted := map[string]types.OID{
		"schemaname": types.TextOID, "relname": types.TextOID, "reltuples": types.Float4OID, "relpages": types.Int4OID,
		"version": types.Int4OID, "relallvisible": types.Int4OID, "relallfrozen": types.Int4OID,
	}
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		values := map[string]types.Datum{"reltuples": types.Float(-1), "relpages": types.Int(-1)}
		for i := 0; i < len(a); i += 2 {
			name := a[i].S
			switch {
			case i+1 == len(a):
				return types.DNull, pgerror.New(pgerror.InvalidParameterValue, "the arguments must be name/value pairs")
			case a[i+1].Null:
			case args[i+1].OID == wanted[name], args[i+1].OID == types.UnknownOID && wanted[name] == types.TextOID:
				values[name] = a[i+1]
			default:
				return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue,
					"there is no argument %q of type %s", name, args[i+1])
			}
		}
		s, err := SessionOf(ctx)
		if err != nil {
			return types.DNull, err
		}
		ok, err := s.AssumeSize(ctx.Statement(), values["schemaname"].S, values["relname"].S,
			values["reltuples"].Float(), values["relpages"].I)
		return types.Bool(ok), err
	}
}

// refuseStatistics answers the calls in a dump of PostgreSQL 18 as that does for statistics that it cannot use.
func refuseStatistics(ctx *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
	s.Notice("WARNING", pgerror.Warning, "statistics of columns are not restored; run ANALYZE instead")
	return types.Bool(false), nil
}

// defineDirectories defines the functions with which monitoring tools list files. Cairn has no WAL segments. Its
// temporary files have no names, so one row has their total size.
func defineDirectories(d Definitions) {
	const monitorRole, defaultTablespace = 3373, 1663
	list := func(name string) types.RowsFunc {
		return func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
			allowed, err := queryValue(types.DNull, "SELECT pg_catalog.pg_has_role($1::pg_catalog.oid, 'USAGE')")(
				ctx, []types.Datum{types.Int(monitorRole)})
			if err != nil {
				return nil, err
			}
			if !allowed.Bool() {
				return nil, pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for function %s", name)
			}
			rows, size := &SliceRows{}, ctx.Session().TemporaryBytes()
			if name == "pg_ls_tmpdir" && size > 0 && (len(a) == 0 || a[0].I == defaultTablespace) {
				rows.Rows = [][]types.Datum{{types.String("spill"), types.Int(size), types.DNull}}
			}
			return rows, nil
		}
	}
	for _, signature := range []string{
		"pg_ls_tmpdir()", "pg_ls_tmpdir(oid)", "pg_ls_waldir()", "pg_ls_archive_statusdir()",
	} {
		name, _, _ := strings.Cut(signature, "(")
		d.Add(signature, types.Overload{Kind: types.SetFunction, RunsQueries: true, Rows: list(name)})
	}
}

// QueryingScalar defines a scalar function that runs queries.
func (d Definitions) QueryingScalar(signature string, eval types.EvalFunc) {
	d.Add(signature, types.Overload{RunsQueries: true, Eval: eval})
}

// queryValue returns a function that runs a query for one value, with its argument, an OID, in place of $1. Without a
// row the result is otherwise.
func queryValue(otherwise types.Datum, query string) types.EvalFunc {
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		s, err := SessionOf(ctx)
		if err != nil {
			return types.DNull, err
		}
		argument := "'" + strconv.FormatInt(a[0].I, 10) + "'"
		rows, err := s.RunInternalQuery(ctx.Statement(), strings.ReplaceAll(query, "$1", argument))
		if err != nil {
			return types.DNull, err
		}
		defer rows.Close()
		value := otherwise
		for {
			row, ok, err := rows.Next()
			if !ok {
				return value, err
			}
			value = row[0]
		}
	}
}

// defineWALPositions defines the functions about the write-ahead log as those of a primary without standbys. Package
// sql defines those that return the current position.
func defineWALPositions(d Definitions) {
	d.Scalar("pg_is_wal_replay_paused()", func(*types.Context, []types.Datum) (types.Datum, error) {
		return types.DNull, pgerror.New(pgerror.ObjectNotInPrerequisiteState, "recovery is not in progress").
			WithHint("Recovery control functions can only be executed during recovery.")
	})
	d.Scalar("pg_wal_lsn_diff(pg_lsn,pg_lsn)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Functions("pg_lsn_mi")[0].Eval(ctx, a)
	})
}
