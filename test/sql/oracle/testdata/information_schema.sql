-- Functions, materialized views, temporary tables and deferrable keys in the information schema.
CREATE TYPE size AS ENUM ('small');
CREATE FUNCTION pad(word text, width int DEFAULT 8) RETURNS text LANGUAGE sql IMMUTABLE STRICT AS 'SELECT word';
CREATE FUNCTION split(size, INOUT n int[], OUT rest bigint) LANGUAGE sql AS 'SELECT n, 1::bigint';
\x
SELECT routine_name, routine_type, data_type, type_udt_schema, type_udt_name, dtd_identifier, routine_body,
    routine_definition, external_language, parameter_style, is_deterministic, sql_data_access, is_null_call,
    schema_level_routine, max_dynamic_result_sets, security_type, as_locator, is_udt_dependent
  FROM information_schema.routines WHERE routine_schema = 'public' ORDER BY 1;
\x
SELECT routine_name, ordinal_position, parameter_mode, parameter_name, p.data_type, p.udt_name, parameter_default
  FROM information_schema.parameters p JOIN information_schema.routines USING (specific_schema, specific_name)
  WHERE routine_schema = 'public' ORDER BY 1, 2;
CREATE TEMP TABLE box_open (id int UNIQUE INITIALLY DEFERRED);
CREATE MATERIALIZED VIEW box_count AS SELECT 1 AS n;
SELECT table_name, table_type FROM information_schema.tables WHERE table_name LIKE 'box%';
SELECT table_name, column_name FROM information_schema.columns WHERE table_name LIKE 'box%';
SELECT is_deferrable, initially_deferred FROM information_schema.table_constraints WHERE table_name = 'box_open';

-- The columns on which generated columns depend, and the kinds of system relations.
CREATE TABLE priced (net int, "Tax" int, abs text, gross int GENERATED ALWAYS AS (abs(net) + "Tax") STORED);
SELECT column_name, dependent_column FROM information_schema.column_column_usage WHERE table_name = 'priced' ORDER BY 1;
SELECT table_name, table_type FROM information_schema.tables
WHERE table_name IN ('pg_class', 'pg_roles', 'sql_sizing', 'tables') ORDER BY 1;
SELECT sizing_id, sizing_name, supported_value FROM information_schema.sql_sizing ORDER BY 1;
