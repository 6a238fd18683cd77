-- Columns of the catalogs that schema browsers and configuration tools read.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TYPE pair AS (x int, y int);
CREATE TABLE pairs OF pair;
ALTER TABLE pairs ADD CONSTRAINT ordered CHECK (x < y) NOT VALID;
SELECT * FROM information_schema.check_constraints WHERE constraint_schema = 'public' ORDER BY constraint_name;
SELECT check_clause FROM information_schema.check_constraints WHERE constraint_name = 'positive_check';
CREATE COLLATION bytes FROM "C";
CREATE TABLE notes (body text COLLATE bytes, written timestamp(3));
ALTER COLLATION bytes RENAME TO bytewise;
SELECT * FROM information_schema.tables WHERE table_schema = 'public' ORDER BY table_name;
SELECT collation_schema, collation_name FROM information_schema.columns WHERE table_name = 'notes' ORDER BY 1;
CREATE INDEX by_time ON notes USING brin (written);
\d by_time
CREATE AGGREGATE total(int) (sfunc = int4pl, stype = int);
CREATE FUNCTION one() RETURNS int RETURN 1;
SELECT routine_name, routine_body, quote_nullable(routine_definition), external_language
    FROM information_schema.routines WHERE routine_schema = 'public' ORDER BY 1;
\da (count|mode|rank|percentile_disc)
\df concat_ws
SELECT relreplident FROM pg_class WHERE relname = 'pg_class';

SELECT name, min_val, max_val, enumvals FROM pg_settings
    WHERE name IN ('bytea_output', 'work_mem', 'cpu_tuple_cost', 'search_path') ORDER BY 1;
ALTER DATABASE :DBNAME SET work_mem = '8MB';
\set QUIET on
\connect
SET work_mem = '9MB';
SELECT setting, boot_val, reset_val FROM pg_settings WHERE name = 'work_mem';
SET lc_monetary = 'C.UTF-8';
SET temp_tablespaces = '';
SELECT 1234.5::money;
