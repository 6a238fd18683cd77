-- Storage parameters are validated and recorded.
CREATE TABLE t (a int PRIMARY KEY WITH (fillfactor = 80), b text, c int) WITH (fillfactor = 70, autovacuum_enabled = off);
--> CREATE TABLE
CREATE INDEX t_c ON t (c) WITH (deduplicate_items = off);
--> CREATE INDEX
CREATE UNLOGGED TABLE u WITH (toast.autovacuum_enabled = off, vacuum_truncate) AS SELECT 1 AS a;
--> SELECT 1
CREATE MATERIALIZED VIEW m WITH (fillfactor = 50) AS SELECT 1;
--> SELECT 1
CREATE VIEW storage AS SELECT relname, relpersistence, reloptions FROM pg_class WHERE relname IN ('t', 't_pkey', 't_c', 'u', 'm');
--> CREATE VIEW
SELECT * FROM storage ORDER BY 1;
--> relname | relpersistence | reloptions
--> m | p | {fillfactor=50}
--> t | p | {fillfactor=70,autovacuum_enabled=off}
--> t_c | p | {deduplicate_items=off}
--> t_pkey | p | {fillfactor=80}
--> u | u | {vacuum_truncate=true}
ALTER TABLE t SET (fillfactor = 60, parallel_workers = 2), RESET (autovacuum_enabled, nonsense);
--> ALTER TABLE
ALTER INDEX t_c SET (fillfactor = 30);
--> ALTER INDEX
ALTER TABLE u SET LOGGED;
--> ALTER TABLE
SELECT * FROM storage ORDER BY 1;
--> relname | relpersistence | reloptions
--> m | p | {fillfactor=50}
--> t | p | {fillfactor=60,parallel_workers=2}
--> t_c | p | {deduplicate_items=off,fillfactor=30}
--> t_pkey | p | {fillfactor=80}
--> u | p | {vacuum_truncate=true}
SELECT pg_get_indexdef('t_c'::regclass);
--> pg_get_indexdef
--> CREATE INDEX t_c ON public.t USING btree (c) WITH (deduplicate_items=off, fillfactor='30')
CREATE TABLE x (a int) WITH (fillfactor = 5);
--> ERROR 22023: value 5 out of bounds for option "fillfactor"
--> DETAIL: Valid values are between "10" and "100".
CREATE TABLE x (a int) WITH (autovacuum_enabled = perhaps);
--> ERROR 22023: invalid value for boolean option "autovacuum_enabled": perhaps
CREATE TABLE x (a int) WITH (autovacuum_nonsense = 5);
--> ERROR 22023: unrecognized parameter "autovacuum_nonsense"
CREATE TABLE x (a int) WITH (other.fillfactor = 50);
--> ERROR 22023: unrecognized parameter namespace "other"
CREATE TABLE x (a int) WITH (oids);
--> ERROR 0A000: tables declared WITH OIDS are not supported
CREATE TABLE x (a int UNIQUE USING INDEX TABLESPACE nowhere);
--> ERROR 42704: tablespace "nowhere" does not exist
CREATE TABLE x TABLESPACE nowhere AS SELECT 1;
--> ERROR 42704: tablespace "nowhere" does not exist
CREATE INDEX ON t (b) WITH (autovacuum_enabled = off);
--> ERROR 22023: unrecognized parameter "autovacuum_enabled"
CREATE INDEX ON t (c text_pattern_ops);
--> ERROR 42804: operator class "text_pattern_ops" does not accept data type integer
CREATE INDEX ON t (c) INCLUDE (b DESC);
--> ERROR 42P17: including column does not support ASC/DESC options

-- CLUSTER, VACUUM and other options.
CLUSTER t;
--> ERROR 42704: there is no previously clustered index for table "t"
CLUSTER t USING nothing;
--> ERROR 42704: index "nothing" for table "t" does not exist
CLUSTER t USING t_c;
--> CLUSTER
CLUSTER t;
--> CLUSTER
SELECT indexrelid::regclass FROM pg_index WHERE indisclustered;
--> indexrelid
--> t_c
ALTER TABLE t CLUSTER ON t_pkey;
--> ALTER TABLE
SELECT indexrelid::regclass FROM pg_index WHERE indisclustered;
--> indexrelid
--> t_pkey
ALTER TABLE t SET WITHOUT CLUSTER;
--> ALTER TABLE
VACUUM (ANALYZE false, FREEZE, INDEX_CLEANUP auto, PARALLEL 0) t;
--> VACUUM
VACUUM (nonsense) t;
--> ERROR 42601 at 9: unrecognized VACUUM option "nonsense"
VACUUM t (a);
--> ERROR 0A000: ANALYZE option must be specified when a column list is provided
ANALYZE (FULL) t;
--> ERROR 42601 at 10: unrecognized ANALYZE option "full"
EXPLAIN (WAL) SELECT 1;
--> ERROR 22023: EXPLAIN option WAL requires ANALYZE
COPY t TO STDOUT (HEADER match);
--> ERROR 0A000: cannot use "match" with HEADER in COPY TO
COPY t TO STDOUT (NULL);
--> ERROR 42601: null requires a parameter
DECLARE c CURSOR WITH HOLD FOR SELECT * FROM t FOR UPDATE;
--> ERROR 0A000: DECLARE CURSOR WITH HOLD ... FOR UPDATE is not supported
--> DETAIL: Holdable cursors must be READ ONLY.
CREATE TABLE x (a int NOT NULL DEFERRABLE);
--> ERROR 42601 at 32: misplaced DEFERRABLE clause
CREATE TABLE x (a int UNIQUE NOT DEFERRABLE INITIALLY DEFERRED);
--> ERROR 42601 at 45: constraint declared INITIALLY DEFERRED must be DEFERRABLE
INSERT INTO t VALUES (1) ON CONFLICT (a DESC) DO NOTHING;
--> ERROR 42P10 at 38: ASC/DESC is not allowed in ON CONFLICT clause
WITH r AS NOT MATERIALIZED (SELECT random() AS n) SELECT count(DISTINCT n) FROM (TABLE r UNION ALL TABLE r) AS twice;
--> count
--> 1

-- Options of sequences, and what LIKE copies.
CREATE SEQUENCE s RESTART 5;
--> CREATE SEQUENCE
SELECT nextval('s');
--> nextval
--> 5
CREATE TABLE original (id int GENERATED ALWAYS AS IDENTITY (START 100 INCREMENT 10) PRIMARY KEY, a int, b int);
--> CREATE TABLE
CREATE STATISTICS together ON a, b FROM original;
--> CREATE STATISTICS
COMMENT ON INDEX original_pkey IS 'the key';
--> COMMENT
CREATE TABLE alike (LIKE original INCLUDING ALL);
--> CREATE TABLE
INSERT INTO alike (a) VALUES (1), (2) RETURNING id;
--> id
--> 100
--> 110
--> INSERT 0 2
SELECT stxname, obj_description('alike_pkey'::regclass) FROM pg_statistic_ext ORDER BY 1;
--> stxname | obj_description
--> alike_a_b_stat | the key
--> together | the key

-- Settings.
SET check_function_bodies = off;
--> SET
CREATE FUNCTION count_later() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM later';
--> CREATE FUNCTION
CREATE TABLE later (a int);
--> CREATE TABLE
SELECT count_later();
--> count_later
--> 0
BEGIN;
--> BEGIN
SET LOCAL app.tenant = 7;
--> SET
COMMIT;
--> COMMIT
SELECT current_setting('app.tenant') = '';
--> ?column?
--> t
SET work_mem = '1GB';
--> SET
SELECT set_config('work_mem', NULL, false);
--> set_config
--> 4MB
SET default_with_oids = false;
--> SET
SET jit = off;
--> SET
SET TIME ZONE INTERVAL '2 hours 30 minutes';
--> SET
SHOW timezone;
--> TimeZone
--> <+02:30>-02:30
--> SHOW
SET TIME ZONE INTERVAL '-8' HOUR;
--> SET
SHOW timezone;
--> TimeZone
--> <-08>+08
--> SHOW
\set VERBOSITY sqlstate
SET TIME ZONE INTERVAL '1 day';
--> ERROR 22023
