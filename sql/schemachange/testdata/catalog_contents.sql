-- Columns of the catalogs that schema browsers and configuration tools read.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE TYPE pair AS (x int, y int);
--> CREATE TYPE
CREATE TABLE pairs OF pair;
--> CREATE TABLE
ALTER TABLE pairs ADD CONSTRAINT ordered CHECK (x < y) NOT VALID;
--> ALTER TABLE
SELECT * FROM information_schema.check_constraints WHERE constraint_schema = 'public' ORDER BY constraint_name;
--> constraint_catalog | constraint_schema | constraint_name | check_clause
--> postgres | public | ordered | (x < y)
--> postgres | public | positive_check | (VALUE > 0)
SELECT check_clause FROM information_schema.check_constraints WHERE constraint_name = 'positive_check';
--> check_clause
--> (VALUE > 0)
CREATE COLLATION bytes FROM "C";
--> CREATE COLLATION
CREATE TABLE notes (body text COLLATE bytes, written timestamp(3));
--> CREATE TABLE
ALTER COLLATION bytes RENAME TO bytewise;
--> ALTER COLLATION
SELECT * FROM information_schema.tables WHERE table_schema = 'public' ORDER BY table_name;
--> table_catalog | table_schema | table_name | table_type | self_referencing_column_name | reference_generation | user_defined_type_catalog | user_defined_type_schema | user_defined_type_name | is_insertable_into | is_typed | commit_action
--> postgres | public | notes | BASE TABLE | NULL | NULL | NULL | NULL | NULL | YES | NO | NULL
--> postgres | public | pairs | BASE TABLE | NULL | NULL | postgres | public | pair | YES | YES | NULL
SELECT collation_schema, collation_name FROM information_schema.columns WHERE table_name = 'notes' ORDER BY 1;
--> collation_schema | collation_name
--> public | bytewise
--> NULL | NULL
CREATE INDEX by_time ON notes USING brin (written);
--> CREATE INDEX
\d by_time
-->                     Index "public.by_time"
-->  Column  |              Type              | Key? | Definition
--> ---------+--------------------------------+------+------------
-->  written | timestamp(3) without time zone | yes  | written
--> brin, for table "public.notes"
CREATE AGGREGATE total(int) (sfunc = int4pl, stype = int);
--> CREATE AGGREGATE
CREATE FUNCTION one() RETURNS int RETURN 1;
--> CREATE FUNCTION
SELECT routine_name, routine_body, quote_nullable(routine_definition), external_language
    FROM information_schema.routines WHERE routine_schema = 'public' ORDER BY 1;
--> routine_name | routine_body | quote_nullable | external_language
--> one | SQL | '' | SQL
--> total | EXTERNAL | 'aggregate_dummy' | INTERNAL
\da (count|mode|rank|percentile_disc)
-->                                                                 List of aggregate functions
-->    Schema   |      Name       | Result data type |          Argument data types           |                           Description
--> ------------+-----------------+------------------+----------------------------------------+-----------------------------------------------------------------
-->  pg_catalog | count           | bigint           | "any"                                  | number of input rows for which the input expression is not null
-->  pg_catalog | count           | bigint           | *                                      | number of input rows
-->  pg_catalog | mode            | anyelement       | ORDER BY anyelement                    | most common value
-->  pg_catalog | percentile_disc | anyelement       | double precision ORDER BY anyelement   | discrete percentile
-->  pg_catalog | percentile_disc | anyarray         | double precision[] ORDER BY anyelement | multiple discrete percentiles
-->  pg_catalog | rank            | bigint           | VARIADIC "any" ORDER BY VARIADIC "any" | rank of hypothetical row
--> (6 rows)
\df concat_ws
-->                             List of functions
-->    Schema   |   Name    | Result data type | Argument data types  | Type
--> ------------+-----------+------------------+----------------------+------
-->  pg_catalog | concat_ws | text             | text, VARIADIC "any" | func
--> (1 row)
SELECT relreplident FROM pg_class WHERE relname = 'pg_class';
--> relreplident
--> n

SELECT name, min_val, max_val, enumvals FROM pg_settings
    WHERE name IN ('bytea_output', 'work_mem', 'cpu_tuple_cost', 'search_path') ORDER BY 1;
--> name | min_val | max_val | enumvals
--> bytea_output | NULL | NULL | {escape,hex}
--> cpu_tuple_cost | 0 | 1.79769e+308 | NULL
--> search_path | NULL | NULL | NULL
--> work_mem | 64 | 2147483647 | NULL
ALTER DATABASE :DBNAME SET work_mem = '8MB';
--> ALTER DATABASE
\c
SET work_mem = '9MB';
--> SET
SELECT setting, boot_val, reset_val FROM pg_settings WHERE name = 'work_mem';
--> setting | boot_val | reset_val
--> 9216 | 4096 | 8192
SET lc_monetary = 'C.UTF-8';
--> SET
SET temp_tablespaces = '';
--> SET
SELECT 1234.5::money;
--> money
--> $1,234.50
