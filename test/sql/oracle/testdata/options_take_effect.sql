-- Storage parameters are validated and recorded.
CREATE TABLE t (a int PRIMARY KEY WITH (fillfactor = 80), b text, c int) WITH (fillfactor = 70, autovacuum_enabled = off);
CREATE INDEX t_c ON t (c) WITH (deduplicate_items = off);
CREATE UNLOGGED TABLE u WITH (toast.autovacuum_enabled = off, vacuum_truncate) AS SELECT 1 AS a;
CREATE MATERIALIZED VIEW m WITH (fillfactor = 50) AS SELECT 1;
CREATE VIEW storage AS SELECT relname, relpersistence, reloptions FROM pg_class WHERE relname IN ('t', 't_pkey', 't_c', 'u', 'm');
SELECT * FROM storage ORDER BY 1;
ALTER TABLE t SET (fillfactor = 60, parallel_workers = 2), RESET (autovacuum_enabled, nonsense);
ALTER INDEX t_c SET (fillfactor = 30);
ALTER TABLE u SET LOGGED;
SELECT * FROM storage ORDER BY 1;
SELECT pg_get_indexdef('t_c'::regclass);
CREATE TABLE x (a int) WITH (fillfactor = 5);
CREATE TABLE x (a int) WITH (autovacuum_enabled = perhaps);
CREATE TABLE x (a int) WITH (autovacuum_nonsense = 5);
CREATE TABLE x (a int) WITH (other.fillfactor = 50);
CREATE TABLE x (a int) WITH (oids);
CREATE TABLE x (a int UNIQUE USING INDEX TABLESPACE nowhere);
CREATE TABLE x TABLESPACE nowhere AS SELECT 1;
CREATE INDEX ON t (b) WITH (autovacuum_enabled = off);
CREATE INDEX ON t (c text_pattern_ops);
CREATE INDEX ON t (c) INCLUDE (b DESC);

-- CLUSTER, VACUUM and other options.
CLUSTER t;
CLUSTER t USING nothing;
CLUSTER t USING t_c;
CLUSTER t;
SELECT indexrelid::regclass FROM pg_index WHERE indisclustered;
ALTER TABLE t CLUSTER ON t_pkey;
SELECT indexrelid::regclass FROM pg_index WHERE indisclustered;
ALTER TABLE t SET WITHOUT CLUSTER;
VACUUM (ANALYZE false, FREEZE, INDEX_CLEANUP auto, PARALLEL 0) t;
VACUUM (nonsense) t;
VACUUM t (a);
ANALYZE (FULL) t;
EXPLAIN (WAL) SELECT 1;
COPY t TO STDOUT (HEADER match);
COPY t TO STDOUT (NULL);
DECLARE c CURSOR WITH HOLD FOR SELECT * FROM t FOR UPDATE;
CREATE TABLE x (a int NOT NULL DEFERRABLE);
CREATE TABLE x (a int UNIQUE NOT DEFERRABLE INITIALLY DEFERRED);
INSERT INTO t VALUES (1) ON CONFLICT (a DESC) DO NOTHING;
WITH r AS NOT MATERIALIZED (SELECT random() AS n) SELECT count(DISTINCT n) FROM (TABLE r UNION ALL TABLE r) AS twice;

-- Options of sequences, and what LIKE copies.
CREATE SEQUENCE s RESTART 5;
SELECT nextval('s');
CREATE TABLE original (id int GENERATED ALWAYS AS IDENTITY (START 100 INCREMENT 10) PRIMARY KEY, a int, b int);
CREATE STATISTICS together ON a, b FROM original;
COMMENT ON INDEX original_pkey IS 'the key';
CREATE TABLE alike (LIKE original INCLUDING ALL);
INSERT INTO alike (a) VALUES (1), (2) RETURNING id;
SELECT stxname, obj_description('alike_pkey'::regclass) FROM pg_statistic_ext ORDER BY 1;

-- Settings.
SET check_function_bodies = off;
CREATE FUNCTION count_later() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM later';
CREATE TABLE later (a int);
SELECT count_later();
BEGIN;
SET LOCAL app.tenant = 7;
COMMIT;
SELECT current_setting('app.tenant') = '';
SET work_mem = '1GB';
SELECT set_config('work_mem', NULL, false);
SET default_with_oids = false;
SET jit = off;
SET TIME ZONE INTERVAL '2 hours 30 minutes';
SHOW timezone;
SET TIME ZONE INTERVAL '-8' HOUR;
SHOW timezone;
\set VERBOSITY sqlstate
SET TIME ZONE INTERVAL '1 day';
