-- The functions behind the system views, which administration tools call directly.
CREATE TABLE gauges (id int PRIMARY KEY, reading int);
CREATE VIEW readings AS SELECT reading, id + 1 AS next, id FROM gauges;
SELECT name, setting, unit FROM pg_show_all_settings() WHERE name = 'bytea_output';
PREPARE reads (int) AS SELECT $1;
SELECT name, parameter_types FROM pg_prepared_statement();
SELECT count(*) FROM pg_cursor();
SELECT count(*) >= 0 FROM pg_lock_status();
SELECT pg_stat_get_live_tuples(oid), pg_stat_get_dead_tuples(oid), pg_stat_get_last_vacuum_time(oid),
    pg_stat_get_numscans(oid) < 5, age(relfrozenxid) < 1000000
FROM pg_class WHERE oid = 'gauges'::regclass;
SELECT pg_stat_get_live_tuples(0), pg_stat_get_last_analyze_time(0);
SELECT pg_stat_get_db_numbackends(oid) > 0, age(datfrozenxid) < 1000000, mxid_age(datminmxid) < 1000
FROM pg_database WHERE datname = current_database();

-- A primary has no position of replay.
SELECT pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn(), pg_wal_lsn_diff('1/0', '0/10');
SELECT pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn) FROM pg_stat_replication;
SELECT CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() END;
SELECT pg_is_wal_replay_paused();

SELECT has_parameter_privilege('work_mem', 'set'), has_parameter_privilege('public', 'work_mem', 'alter system'),
    has_language_privilege('plpgsql', 'usage'), has_tablespace_privilege('pg_default', 'create');
SELECT has_language_privilege('cobol', 'usage');
SELECT '1'::information_schema.cardinal_number + 1, 'YES'::information_schema.yes_or_no;

-- The origins of a view's columns.
SELECT m[1]::oid::regclass, m[2]
FROM pg_rewrite, regexp_matches(ev_action::text, ':resorigtbl (\d+) :resorigcol (\d+)', 'g') m
WHERE ev_class = 'readings'::regclass;
