-- Cairn only
-- The reported version decides which columns the catalogs have, also for a statement whose plan is cached.
\set VERBOSITY terse
CREATE TABLE t (a int);
--> CREATE TABLE
CREATE VIEW v AS SELECT a FROM t;
--> CREATE VIEW
CREATE DOMAIN d AS int NOT NULL;
--> CREATE DOMAIN
GRANT ALL ON t TO PUBLIC;
--> GRANT
PREPARE shown AS SELECT current_setting('server_version_num')::int / 10000 AS version, relacl,
  split_part(pg_get_viewdef('v'), E'\n', 1) AS view, (SELECT count(*) FROM pg_constraint WHERE contypid = 'd'::regtype)
FROM pg_class WHERE relname = 't';
--> PREPARE
EXECUTE shown;
--> version | relacl | view | count
--> 17 | {postgres=arwdDxtm/postgres,=arwdDxtm/postgres} |  SELECT a | 1
SELECT count(datlocale) FROM pg_database;
--> count
--> 0
SET postgres_version = 15;
--> SET
EXECUTE shown;
--> version | relacl | view | count
--> 15 | {postgres=arwdDxt/postgres,=arwdDxt/postgres} |  SELECT t.a | 0
SELECT count(datlocale) FROM pg_database;
--> ERROR 42703 at 14: column "datlocale" does not exist
SELECT count(daticulocale) FROM pg_database;
--> count
--> 0
UPDATE pg_database SET datconnlimit = 9 WHERE datname = 'template1' RETURNING datconnlimit;
--> datconnlimit
--> 9
--> UPDATE 1
SET postgres_version = 14;
--> ERROR 22023: invalid value for parameter "postgres_version": "14"
