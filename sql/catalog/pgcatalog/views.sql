-- The system views that are computed from other ones. systemtable.Views describes the format.

CREATE VIEW pg_stat_all_indexes (relid, indexrelid, schemaname, relname, indexrelname) AS
SELECT t.oid, i.oid, n.nspname, t.relname, i.relname
FROM pg_index x
    JOIN pg_class t ON t.oid = x.indrelid AND t.relkind IN ('r', 'm')
    JOIN pg_class i ON i.oid = x.indexrelid
    JOIN pg_namespace n ON n.oid = t.relnamespace;

CREATE VIEW pg_stat_user_indexes AS TABLE pg_stat_all_indexes;

CREATE VIEW pg_statio_all_indexes (relid, indexrelid, schemaname, relname, indexrelname) AS
SELECT relid, indexrelid, schemaname, relname, indexrelname FROM pg_stat_all_indexes;

CREATE VIEW pg_statio_user_indexes AS TABLE pg_statio_all_indexes;

CREATE VIEW pg_statio_all_tables (relid, schemaname, relname) AS
SELECT t.oid, n.nspname, t.relname FROM pg_class t JOIN pg_namespace n ON n.oid = t.relnamespace
WHERE t.relkind IN ('r', 'm');

CREATE VIEW pg_statio_sys_tables AS
SELECT * FROM pg_statio_all_tables WHERE schemaname IN ('pg_catalog', 'information_schema');

CREATE VIEW pg_statio_user_tables AS
SELECT * FROM pg_statio_all_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema');

CREATE VIEW pg_stat_sys_tables (relid, schemaname, relname) AS
SELECT relid, schemaname, relname FROM pg_statio_sys_tables;

CREATE VIEW pg_stat_xact_sys_tables (relid, schemaname, relname) AS
SELECT relid, schemaname, relname FROM pg_statio_sys_tables;

CREATE VIEW pg_stat_xact_all_tables AS TABLE pg_stat_xact_user_tables UNION ALL TABLE pg_stat_xact_sys_tables;

CREATE VIEW pg_statio_all_sequences (relid, schemaname, relname) AS
SELECT q.oid, n.nspname, q.relname FROM pg_class q JOIN pg_namespace n ON n.oid = q.relnamespace
WHERE q.relkind = 'S';

CREATE VIEW pg_statio_user_sequences AS TABLE pg_statio_all_sequences;

CREATE VIEW pg_timezone_abbrevs AS SELECT * FROM pg_catalog.pg_timezone_abbrevs();

CREATE VIEW pg_timezone_names AS SELECT * FROM pg_catalog.pg_timezone_names();

CREATE VIEW pg_stat_gssapi (pid, gss_authenticated, encrypted) AS
SELECT pid, false, false FROM pg_stat_activity WHERE state IS NOT NULL;

-- Cairn has no standby, archiver, background writer or PostgreSQL WAL, so their counters stay at zero.

CREATE VIEW pg_stat_database_conflicts AS SELECT oid, datname, 0, 0, 0, 0, 0 FROM pg_database;

CREATE VIEW pg_stat_archiver (archived_count, failed_count, stats_reset) AS SELECT 0, 0, pg_postmaster_start_time();

CREATE VIEW pg_stat_bgwriter AS SELECT 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, pg_postmaster_start_time();

CREATE VIEW pg_stat_wal AS SELECT 0, 0, 0, 0, 0, 0, 0, 0, pg_postmaster_start_time();

CREATE VIEW pg_stat_recovery_prefetch AS SELECT pg_postmaster_start_time(), 0, 0, 0, 0, 0, 0, 0, 0, 0;
