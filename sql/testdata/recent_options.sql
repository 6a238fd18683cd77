CREATE TABLE t (id int PRIMARY KEY, a text STORAGE EXTERNAL, b text STORAGE MAIN);
--> CREATE TABLE
ALTER TABLE t ALTER b SET STORAGE DEFAULT;
--> ALTER TABLE
SELECT attname, attstorage FROM pg_attribute WHERE attrelid = 't'::regclass AND attnum > 0 ORDER BY attnum;
--> attname | attstorage
--> id | p
--> a | e
--> b | x
CREATE TABLE child (a int STORAGE MAIN);
--> ERROR 0A000: column data type integer can only have storage PLAIN
CREATE STATISTICS ON a, b FROM t;
--> CREATE STATISTICS
SELECT stxname FROM pg_statistic_ext;
--> stxname
--> t_a_b_stat
VACUUM (SKIP_DATABASE_STATS, PROCESS_MAIN false, BUFFER_USAGE_LIMIT '1MB') t;
--> VACUUM
VACUUM (ONLY_DATABASE_STATS);
--> VACUUM
VACUUM (ONLY_DATABASE_STATS) t;
--> ERROR 0A000: ONLY_DATABASE_STATS cannot be specified with a list of tables
DO $$
DECLARE
  plan json;
  ids t.id%TYPE[] := '{1}';
  whole t%ROWTYPE ARRAY[3];
BEGIN
  RAISE NOTICE '% %', pg_typeof(ids), pg_typeof(whole);
  EXECUTE 'EXPLAIN (ANALYZE, SERIALIZE binary, MEMORY, FORMAT json) SELECT generate_series(1, 1000)' INTO plan;
  RAISE NOTICE '% %', plan #> '{0,Serialization,Output Volume}', (plan #>> '{0,Planning,Memory Used}')::int > 0;
  EXECUTE 'EXPLAIN (GENERIC_PLAN, FORMAT json) SELECT * FROM t WHERE id = $1' INTO plan;
  RAISE NOTICE '%', plan::text LIKE '%$1%';
END $$;
--> NOTICE: integer[] t[]
--> NOTICE: 10 t
--> NOTICE: t
--> DO
EXPLAIN (SERIALIZE) SELECT 1;
--> ERROR 22023: EXPLAIN option SERIALIZE requires ANALYZE
EXPLAIN (ANALYZE, GENERIC_PLAN) SELECT 1;
--> ERROR 22023: EXPLAIN options ANALYZE and GENERIC_PLAN cannot be used together

CREATE VIEW who AS SELECT SYSTEM_USER, timestamp '2024-01-01' AT LOCAL;
--> CREATE VIEW
TABLE who;
--> system_user | timezone
--> NULL | 2024-01-01 00:00:00+00
