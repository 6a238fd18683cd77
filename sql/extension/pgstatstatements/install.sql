-- The columns are those of PostgreSQL 15, followed by retries and contention_time. Those about planning, blocks, WAL
-- and JIT compilation are zero. The last two columns are those that version 1.11 has renamed.
CREATE FUNCTION pg_stat_statements(showtext bool,
    OUT userid oid, OUT dbid oid, OUT toplevel bool, OUT queryid int8, OUT query text, OUT plans int8,
    OUT total_plan_time float8, OUT min_plan_time float8, OUT max_plan_time float8, OUT mean_plan_time float8,
    OUT stddev_plan_time float8, OUT calls int8, OUT total_exec_time float8, OUT min_exec_time float8,
    OUT max_exec_time float8, OUT mean_exec_time float8, OUT stddev_exec_time float8, OUT rows int8,
    OUT shared_blks_hit int8, OUT shared_blks_read int8, OUT shared_blks_dirtied int8, OUT shared_blks_written int8,
    OUT local_blks_hit int8, OUT local_blks_read int8, OUT local_blks_dirtied int8, OUT local_blks_written int8,
    OUT temp_blks_read int8, OUT temp_blks_written int8, OUT shared_blk_read_time float8,
    OUT shared_blk_write_time float8, OUT local_blk_read_time float8, OUT local_blk_write_time float8,
    OUT temp_blk_read_time float8, OUT temp_blk_write_time float8, OUT wal_records int8, OUT wal_fpi int8,
    OUT wal_bytes numeric, OUT jit_functions int8, OUT jit_generation_time float8, OUT jit_inlining_count int8,
    OUT jit_inlining_time float8, OUT jit_optimization_count int8, OUT jit_optimization_time float8,
    OUT jit_emission_count int8, OUT jit_emission_time float8, OUT jit_deform_count int8, OUT jit_deform_time float8,
    OUT stats_since timestamptz, OUT minmax_stats_since timestamptz, OUT retries int8, OUT contention_time float8,
    OUT blk_read_time float8, OUT blk_write_time float8)
RETURNS SETOF record LANGUAGE sql STRICT SET search_path = pg_catalog, pg_temp AS $$
    SELECT
        s.userid, s.dbid, true, s.queryid, CASE WHEN showtext THEN s.query END, 0::int8, 0::float8, 0::float8,
        0::float8, 0::float8, 0::float8, s.calls, s.total_exec_time, s.min_exec_time, s.max_exec_time,
        s.mean_exec_time, s.stddev_exec_time, s.rows, 0::int8, 0::int8, 0::int8, 0::int8, 0::int8, 0::int8, 0::int8,
        0::int8, 0::int8, 0::int8, 0::float8, 0::float8, 0::float8, 0::float8, 0::float8, 0::float8, 0::int8, 0::int8,
        0::numeric, 0::int8, 0::float8, 0::int8, 0::float8, 0::int8, 0::float8, 0::int8, 0::float8, 0::int8, 0::float8,
        s.first_executed, s.first_executed, s.retries, s.contention_time, 0::float8, 0::float8
    FROM pg_cairn.statements s WHERE s.calls > 0
$$;

CREATE VIEW pg_stat_statements AS SELECT * FROM pg_stat_statements(true);

CREATE FUNCTION pg_stat_statements_info(OUT dealloc int8, OUT stats_reset timestamptz) LANGUAGE sql
    AS 'SELECT * FROM pg_cairn.statements_info';

CREATE VIEW pg_stat_statements_info AS SELECT * FROM pg_stat_statements_info();

GRANT SELECT ON pg_stat_statements, pg_stat_statements_info TO PUBLIC;

-- SECURITY DEFINER lets a superuser grant the function to other roles, as in PostgreSQL.
CREATE FUNCTION pg_stat_statements_reset(userid oid DEFAULT 0, dbid oid DEFAULT 0, queryid int8 DEFAULT 0,
    minmax_only bool DEFAULT false)
RETURNS timestamptz LANGUAGE plpgsql STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF minmax_only THEN
        RAISE feature_not_supported USING MESSAGE = 'minmax_only is not supported by Cairn yet';
    END IF;
    PERFORM cairn.reset_statements(userid, dbid, queryid);
    RETURN clock_timestamp();
END $$;

REVOKE ALL ON FUNCTION pg_stat_statements_reset(oid, oid, int8, bool) FROM PUBLIC;
