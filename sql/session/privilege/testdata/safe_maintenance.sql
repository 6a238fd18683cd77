-- The protections on which pg_dump and the maintenance commands rely.
\set VERBOSITY terse
CREATE TABLE t (a varchar);
--> CREATE TABLE
INSERT INTO t VALUES ('A');
--> INSERT 0 1
CREATE VIEW v AS SELECT a FROM t;
--> CREATE VIEW
CREATE FOREIGN DATA WRAPPER w;
--> CREATE FOREIGN DATA WRAPPER
CREATE SERVER s FOREIGN DATA WRAPPER w;
--> CREATE SERVER
CREATE FOREIGN TABLE f (a int) SERVER s;
--> CREATE FOREIGN TABLE
TABLE v;
--> a
--> A
SET restrict_nonsystem_relation_kind = 'table';
--> ERROR 22023: invalid value for parameter "restrict_nonsystem_relation_kind": "table"
SET restrict_nonsystem_relation_kind = view, 'foreign-table';
--> SET
SHOW restrict_nonsystem_relation_kind;
--> restrict_nonsystem_relation_kind
--> view, foreign-table
--> SHOW
TABLE v;
--> ERROR 55000: access to non-system view "v" is restricted
INSERT INTO v VALUES ('B');
--> ERROR 55000: access to non-system view "v" is restricted
DELETE FROM t WHERE a IN (TABLE v);
--> ERROR 55000: access to non-system view "v" is restricted
CREATE TABLE copied AS TABLE v;
--> ERROR 55000: access to non-system view "v" is restricted
TABLE f;
--> ERROR 55000: access to non-system foreign table is restricted
CREATE VIEW above AS SELECT a FROM v;
--> CREATE VIEW
SELECT definition FROM pg_views WHERE viewname = 'above';
--> definition
-->  SELECT a
-->    FROM v;
RESET restrict_nonsystem_relation_kind;
--> RESET
TABLE v;
--> a
--> A

-- A closer overload in the user's search path is not called.
CREATE FUNCTION folded(varchar) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower($1)';
--> CREATE FUNCTION
CREATE FUNCTION lower(varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE 'captured'; END$$;
--> CREATE FUNCTION
SELECT folded(a) FROM t;
--> ERROR P0001: captured
CREATE INDEX i ON t (folded(a));
--> CREATE INDEX
CREATE INDEX CONCURRENTLY ON t (a) WHERE folded('A') = 'a';
--> CREATE INDEX
CREATE STATISTICS e ON (folded(a)) FROM t;
--> CREATE STATISTICS
REINDEX TABLE t;
--> REINDEX
CLUSTER t USING i;
--> CLUSTER
VACUUM (FULL, ANALYZE) t;
--> VACUUM

-- A rewrite computes the new values under the user's path, and the index entries under the safe one.
CREATE FUNCTION one() RETURNS int RETURN 1;
--> CREATE FUNCTION
CREATE FUNCTION drawn() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN one(); END';
--> CREATE FUNCTION
ALTER TABLE t ADD b int DEFAULT drawn();
--> ALTER TABLE

CREATE SCHEMA other;
--> CREATE SCHEMA
CREATE TABLE parcels (id int GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME missing.numbers));
--> ERROR 3F000: schema "missing" does not exist
CREATE TABLE parcels (id int GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME other.numbers));
--> ERROR 42P01: relation "other.parcels" does not exist
CREATE TABLE other.parcels (id int GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME other.numbers));
--> CREATE TABLE
CREATE TEMP TABLE parcels (id int GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME pg_temp.numbers));
--> CREATE TABLE
