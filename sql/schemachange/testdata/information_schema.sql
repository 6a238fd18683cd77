-- Functions, materialized views, temporary tables and deferrable keys in the information schema.
CREATE TYPE size AS ENUM ('small');
--> CREATE TYPE
CREATE FUNCTION pad(word text, width int DEFAULT 8) RETURNS text LANGUAGE sql IMMUTABLE STRICT AS 'SELECT word';
--> CREATE FUNCTION
CREATE FUNCTION split(size, INOUT n int[], OUT rest bigint) LANGUAGE sql AS 'SELECT n, 1::bigint';
--> CREATE FUNCTION
SELECT routine_name, routine_type, data_type, type_udt_schema, type_udt_name, dtd_identifier, routine_body,
    routine_definition, external_language, parameter_style, is_deterministic, sql_data_access, is_null_call,
    schema_level_routine, max_dynamic_result_sets, security_type, as_locator, is_udt_dependent
  FROM information_schema.routines WHERE routine_schema = 'public' ORDER BY 1;
--> routine_name | routine_type | data_type | type_udt_schema | type_udt_name | dtd_identifier | routine_body | routine_definition | external_language | parameter_style | is_deterministic | sql_data_access | is_null_call | schema_level_routine | max_dynamic_result_sets | security_type | as_locator | is_udt_dependent
--> pad | FUNCTION | text | pg_catalog | text | 0 | SQL | SELECT word | SQL | GENERAL | YES | MODIFIES | YES | YES | 0 | INVOKER | NO | NO
--> split | FUNCTION | record | pg_catalog | record | 0 | SQL | SELECT n, 1::bigint | SQL | GENERAL | NO | MODIFIES | NO | YES | 0 | INVOKER | NO | NO
SELECT routine_name, ordinal_position, parameter_mode, parameter_name, p.data_type, p.udt_name, parameter_default
  FROM information_schema.parameters p JOIN information_schema.routines USING (specific_schema, specific_name)
  WHERE routine_schema = 'public' ORDER BY 1, 2;
--> routine_name | ordinal_position | parameter_mode | parameter_name | data_type | udt_name | parameter_default
--> pad | 1 | IN | word | text | text | NULL
--> pad | 2 | IN | width | integer | int4 | 8
--> split | 1 | IN | NULL | USER-DEFINED | size | NULL
--> split | 2 | INOUT | n | ARRAY | _int4 | NULL
--> split | 3 | OUT | rest | bigint | int8 | NULL
CREATE TEMP TABLE box_open (id int UNIQUE INITIALLY DEFERRED);
--> CREATE TABLE
CREATE MATERIALIZED VIEW box_count AS SELECT 1 AS n;
--> SELECT 1
SELECT table_name, table_type FROM information_schema.tables WHERE table_name LIKE 'box%';
--> table_name | table_type
--> box_open | LOCAL TEMPORARY
SELECT table_name, column_name FROM information_schema.columns WHERE table_name LIKE 'box%';
--> table_name | column_name
--> box_open | id
SELECT is_deferrable, initially_deferred FROM information_schema.table_constraints WHERE table_name = 'box_open';
--> is_deferrable | initially_deferred
--> YES | YES

-- The columns on which generated columns depend, and the kinds of system relations.
CREATE TABLE priced (net int, "Tax" int, abs text, gross int GENERATED ALWAYS AS (abs(net) + "Tax") STORED);
--> CREATE TABLE
SELECT column_name, dependent_column FROM information_schema.column_column_usage WHERE table_name = 'priced' ORDER BY 1;
--> column_name | dependent_column
--> Tax | gross
--> net | gross
SELECT table_name, table_type FROM information_schema.tables
WHERE table_name IN ('pg_class', 'pg_roles', 'sql_sizing', 'tables') ORDER BY 1;
--> table_name | table_type
--> pg_class | BASE TABLE
--> pg_roles | VIEW
--> sql_sizing | BASE TABLE
--> tables | VIEW
SELECT sizing_id, sizing_name, supported_value FROM information_schema.sql_sizing ORDER BY 1;
--> sizing_id | sizing_name | supported_value
--> 0 | MAXIMUM DRIVER CONNECTIONS | NULL
--> 1 | MAXIMUM CONCURRENT ACTIVITIES | 0
--> 30 | MAXIMUM COLUMN NAME LENGTH | 63
--> 31 | MAXIMUM CURSOR NAME LENGTH | 63
--> 32 | MAXIMUM SCHEMA NAME LENGTH | 63
--> 34 | MAXIMUM CATALOG NAME LENGTH | 63
--> 35 | MAXIMUM TABLE NAME LENGTH | 63
--> 97 | MAXIMUM COLUMNS IN GROUP BY | 0
--> 99 | MAXIMUM COLUMNS IN ORDER BY | 0
--> 100 | MAXIMUM COLUMNS IN SELECT | 1664
--> 101 | MAXIMUM COLUMNS IN TABLE | 1600
--> 106 | MAXIMUM TABLES IN SELECT | 0
--> 107 | MAXIMUM USER NAME LENGTH | 63
--> 10005 | MAXIMUM IDENTIFIER LENGTH | 63
--> 20000 | MAXIMUM STATEMENT OCTETS | 0
--> 20001 | MAXIMUM STATEMENT OCTETS DATA | 0
--> 20002 | MAXIMUM STATEMENT OCTETS SCHEMA | 0
--> 25000 | MAXIMUM CURRENT DEFAULT TRANSFORM GROUP LENGTH | NULL
--> 25001 | MAXIMUM CURRENT TRANSFORM GROUP LENGTH | NULL
--> 25002 | MAXIMUM CURRENT PATH LENGTH | 0
--> 25003 | MAXIMUM CURRENT ROLE LENGTH | NULL
--> 25004 | MAXIMUM SESSION USER LENGTH | 63
--> 25005 | MAXIMUM SYSTEM USER LENGTH | 63
