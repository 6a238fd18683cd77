-- Functions and views that once answered with nothing, or with a constant, whatever the state was.
CREATE EXTENSION tablefunc;
--> CREATE EXTENSION
CREATE EXTENSION "uuid-ossp";
--> CREATE EXTENSION
SELECT name, default_version FROM pg_available_extensions() WHERE name = 'citext';
--> name | default_version
--> citext | 1.6
SELECT version, trusted, relocatable FROM pg_available_extension_versions() WHERE name = 'tablefunc';
--> version | trusted | relocatable
--> 1.0 | t | t
SELECT count(*) FROM pg_prepared_xact() x FULL JOIN pg_prepared_xacts v USING (gid) WHERE x.dbid IS NULL;
--> count
--> 0
SELECT count(*), bool_or(name = 'VERSION' AND setting LIKE 'PostgreSQL 15.%') FROM pg_config;
--> count | bool_or
--> 23 | f
SELECT count(*) FROM pg_config();
--> count
--> 23
SELECT conname, condefault, pg_conversion_is_visible(oid) FROM pg_conversion
WHERE pg_encoding_to_char(conforencoding) = 'LATIN1' AND pg_encoding_to_char(contoencoding) = 'UTF8';
--> conname | condefault | pg_conversion_is_visible
--> iso_8859_1_to_utf8 | t | t

-- Missing categories are an error only if there is a source row.
SELECT * FROM crosstab('SELECT 1, 2, 3 WHERE false', 'SELECT 2 WHERE false') AS t (a int, b int);
--> a | b
SELECT * FROM crosstab('SELECT 1, 2, 3', 'SELECT 2 WHERE false') AS t (a int, b int);
--> ERROR 21000: crosstab categories query must return at least one row

-- Extended statistics.
CREATE TABLE towns (id int PRIMARY KEY, region int, "position" text UNIQUE, name text);
--> CREATE TABLE
INSERT INTO towns SELECT i, CASE WHEN i > 4 THEN 1 WHEN i > 1 THEN 2 END, i, CASE WHEN i > 4 THEN 'a' ELSE 'b' END
FROM generate_series(1, 8) i;
--> INSERT 0 8
UPDATE towns SET region = 2 WHERE id = 1 OR id = 4;
--> UPDATE 2
UPDATE towns SET region = NULL, name = 'c' WHERE id < 3;
--> UPDATE 2
INSERT INTO towns VALUES (9, 2, '9', 'b'), (10, 1, '10', 'a');
--> INSERT 0 2
CREATE STATISTICS together (ndistinct, mcv) ON region, name FROM towns;
--> CREATE STATISTICS
CREATE STATISTICS skipped ON id, name FROM towns;
--> CREATE STATISTICS
ALTER STATISTICS skipped SET STATISTICS 0;
--> ALTER STATISTICS
CREATE STATISTICS computed ON (lower(name)) FROM towns;
--> CREATE STATISTICS
SELECT count(*) FROM pg_stats_ext;
--> count
--> 0
SELECT statistics_name, expr FROM pg_stats_ext_exprs;
--> statistics_name | expr
--> computed | lower(name)
DROP STATISTICS computed;
--> DROP STATISTICS
ANALYZE towns;
--> ANALYZE
SELECT tablename, statistics_name, attnames, kinds, inherited, n_distinct, most_common_vals, most_common_val_nulls,
    most_common_freqs, most_common_base_freqs::numeric(3, 2)[]
FROM pg_stats_ext;
--> tablename | statistics_name | attnames | kinds | inherited | n_distinct | most_common_vals | most_common_val_nulls | most_common_freqs | most_common_base_freqs
--> towns | together | {region,name} | {d,m} | f | {"2, 4": 3} | {{1,a},{2,b},{NULL,c}} | {{f,f},{f,f},{t,f}} | {0.5,0.3,0.2} | {0.25,0.09,0.04}
SELECT stxname, stxdndistinct, stxdmcv IS NULL FROM pg_statistic_ext JOIN pg_statistic_ext_data ON stxoid = oid;
--> stxname | stxdndistinct | ?column?
--> together | {"2, 4": 3} | f
INSERT INTO towns VALUES (11, 1, '1', 'a');
--> ERROR 23505: duplicate key value violates unique constraint "towns_position_key"
--> DETAIL: Key ("position")=(1) already exists.

-- A command sees its own progress.
CREATE FUNCTION building(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
    IF $1 = 1 THEN
        RAISE NOTICE '%', (SELECT (command, relid = 'public.towns'::regclass, phase LIKE 'building index%')
            FROM pg_stat_progress_create_index WHERE pid = pg_backend_pid());
    END IF;
    RETURN $1;
END $$;
--> CREATE FUNCTION
CREATE INDEX towns_built ON towns (building(id));
--> NOTICE: ("CREATE INDEX",t,t)
--> CREATE INDEX
REINDEX INDEX towns_built;
--> NOTICE: (REINDEX,t,t)
--> REINDEX
DROP INDEX towns_built;
--> DROP INDEX
COPY (SELECT command, type, relid FROM pg_stat_progress_copy WHERE pid = pg_backend_pid()) TO STDOUT;
--> "COPY TO\tPIPE\t0\n"
--> COPY 1
CREATE FUNCTION copied() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE NOTICE '%', (SELECT (command, relid::regclass, bytes_processed > 0, tuples_processed)
        FROM pg_stat_progress_copy WHERE pid = pg_backend_pid());
    RETURN NULL;
END $$;
--> CREATE FUNCTION
CREATE TRIGGER copied AFTER INSERT ON towns EXECUTE FUNCTION copied();
--> CREATE TRIGGER
COPY towns (id) FROM STDIN;
20
21
\.
--> NOTICE: ("COPY FROM",towns,t,2)
--> COPY 2
SELECT pid FROM pg_stat_progress_copy WHERE pid = pg_backend_pid()
UNION ALL SELECT pid FROM pg_stat_progress_create_index WHERE pid = pg_backend_pid();
--> pid

-- Built-in functions and views are described like those of users.
SELECT pg_get_functiondef('lower(text)'::regprocedure);
--> pg_get_functiondef
--> CREATE OR REPLACE FUNCTION pg_catalog.lower(text)
-->  RETURNS text
-->  LANGUAGE internal
-->  IMMUTABLE PARALLEL SAFE STRICT
--> AS $function$lower$function$
-->
SELECT proname, proargmodes, proargnames, pg_get_function_arguments(oid), pg_get_function_identity_arguments(oid),
    pg_get_function_result(oid), pg_get_expr(proargdefaults, 0)
FROM pg_proc WHERE proname IN ('jsonb_path_query', 'jsonb_array_elements', 'pg_options_to_table', 'jsonb_set', 'concat')
ORDER BY proname;
--> proname | proargmodes | proargnames | pg_get_function_arguments | pg_get_function_identity_arguments | pg_get_function_result | pg_get_expr
--> concat | {v} | NULL | VARIADIC "any" | VARIADIC "any" | text | NULL
--> jsonb_array_elements | {i,o} | {from_json,value} | from_json jsonb, OUT value jsonb | from_json jsonb, OUT value jsonb | SETOF jsonb | NULL
--> jsonb_path_query | NULL | {target,path,vars,silent} | target jsonb, path jsonpath, vars jsonb DEFAULT '{}'::jsonb, silent boolean DEFAULT false | target jsonb, path jsonpath, vars jsonb, silent boolean | SETOF jsonb | '{}'::jsonb, false
--> jsonb_set | NULL | {jsonb_in,path,replacement,create_if_missing} | jsonb_in jsonb, path text[], replacement jsonb, create_if_missing boolean DEFAULT true | jsonb_in jsonb, path text[], replacement jsonb, create_if_missing boolean | jsonb | true
--> pg_options_to_table | {i,o,o} | {options_array,option_name,option_value} | options_array text[], OUT option_name text, OUT option_value text | options_array text[], OUT option_name text, OUT option_value text | SETOF record | NULL
SELECT proname, prokind, aggkind, aggnumdirectargs, pg_get_function_arguments(oid)
FROM pg_proc LEFT JOIN pg_aggregate ON aggfnoid = oid WHERE proname IN ('bool_and', 'mode', 'rank') ORDER BY 1, 2;
--> proname | prokind | aggkind | aggnumdirectargs | pg_get_function_arguments
--> bool_and | a | n | 0 | boolean
--> mode | a | o | 0 | ORDER BY anyelement
--> rank | a | h | 1 | VARIADIC "any" ORDER BY VARIADIC "any"
--> rank | w | NULL | NULL | ""
SELECT routine_schema, routine_name, data_type, external_language, external_name FROM information_schema.routines
WHERE routine_name IN ('initcap', 'uuid_generate_v4') ORDER BY 2;
--> routine_schema | routine_name | data_type | external_language | external_name
--> pg_catalog | initcap | text | INTERNAL | NULL
--> public | uuid_generate_v4 | uuid | C | uuid_generate_v4
SELECT parameter_mode, parameter_name, data_type FROM information_schema.parameters
WHERE specific_name LIKE 'pg\_options\_to\_table%' ORDER BY ordinal_position;
--> parameter_mode | parameter_name | data_type
--> IN | options_array | ARRAY
--> OUT | option_name | text
--> OUT | option_value | text
SELECT grantee FROM information_schema.routine_privileges WHERE routine_name = 'uuid_generate_v4' ORDER BY 1;
--> grantee
--> PUBLIC
--> postgres
SELECT table_schema, is_updatable FROM information_schema.views WHERE table_name = 'pg_tables';
--> table_schema | is_updatable
--> pg_catalog | NO

-- Columns that were never filled.
CREATE DOMAIN days AS interval day NOT NULL;
--> CREATE DOMAIN
CREATE DOMAIN list AS int[];
--> CREATE DOMAIN
CREATE TYPE span AS (a days, b interval hour to second(2), c text[] COLLATE "C");
--> CREATE TYPE
CREATE TABLE streets (town bigint REFERENCES towns);
--> CREATE TABLE
CREATE MATERIALIZED VIEW frozen AS SELECT 1 AS one;
--> SELECT 1
CREATE INDEX frozen_one ON frozen (one);
--> CREATE INDEX
CREATE VIEW above AS TABLE frozen;
--> CREATE VIEW
SELECT attribute_name, is_nullable, interval_type FROM information_schema.attributes ORDER BY 1;
--> attribute_name | is_nullable | interval_type
--> a | NO | DAY
--> b | YES | HOUR TO SECOND(2)
--> c | YES | NULL
--> category_1 | YES | NULL
--> category_1 | YES | NULL
--> category_1 | YES | NULL
--> category_2 | YES | NULL
--> category_2 | YES | NULL
--> category_2 | YES | NULL
--> category_3 | YES | NULL
--> category_3 | YES | NULL
--> category_4 | YES | NULL
--> row_name | YES | NULL
--> row_name | YES | NULL
--> row_name | YES | NULL
SELECT domain_name, interval_type FROM information_schema.domains WHERE domain_name = 'days';
--> domain_name | interval_type
--> days | DAY
SELECT collation_name FROM information_schema.element_types WHERE object_name = 'span';
--> collation_name
--> C
SELECT typndims FROM pg_type WHERE typname = 'list';
--> typndims
--> 1
SELECT conpfeqop::regoperator[], conppeqop::regoperator[], conffeqop::regoperator[] FROM pg_constraint
WHERE conrelid = 'streets'::regclass;
--> conpfeqop | conppeqop | conffeqop
--> {"=(integer,bigint)"} | {"=(integer,integer)"} | {"=(bigint,bigint)"}
SELECT relname, relisshared, pg_relation_filenode(oid) IS NULL, pg_get_viewdef(oid) IS NULL FROM pg_class
WHERE relname IN ('pg_database', 'above', 'frozen_one') ORDER BY 1;
--> relname | relisshared | ?column? | ?column?
--> above | f | t | f
--> frozen_one | f | f | t
--> pg_database | t | f | t
SELECT pg_relation_is_updatable('above', false);
--> pg_relation_is_updatable
--> 0
DELETE FROM above;
--> ERROR 55000: cannot delete from view "above"
--> DETAIL: Views that do not select from a single table or view are not automatically updatable.
--> HINT: To enable deleting from the view, provide an INSTEAD OF DELETE trigger or an unconditional ON DELETE DO INSTEAD rule.
TRUNCATE streets;
--> TRUNCATE TABLE
SELECT pg_relation_filenode(oid) = relfilenode, mxid_age(relminmxid) < 1000 FROM pg_class WHERE relname = 'streets';
--> ?column? | ?column?
--> t | t
SELECT pg_relation_filenode(1), pg_relation_filepath('above'), mxid_age('0'), pg_tablespace_location(1663);
--> pg_relation_filenode | pg_relation_filepath | mxid_age | pg_tablespace_location
--> NULL | NULL | 2147483647 | ""
SELECT pg_tablespace_location(1);
--> ERROR 58P01: could not stat file "pg_tblspc/1": No such file or directory

CREATE ROLE stub_admin CREATEROLE;
--> CREATE ROLE
CREATE ROLE stub_group ADMIN stub_admin;
--> CREATE ROLE
CREATE ROLE stub_member;
--> CREATE ROLE
SET ROLE stub_admin;
--> SET
GRANT stub_group TO stub_member;
--> GRANT ROLE
SELECT count(*) FROM pg_stats_ext;
--> count
--> 0
SELECT has_tablespace_privilege('pg_default', 'CREATE'), has_function_privilege(1, 'EXECUTE'),
    has_type_privilege(1, 'USAGE'), has_type_privilege('int', 'USAGE'), has_type_privilege('towns', 'USAGE'),
    has_function_privilege('pi()', 'EXECUTE'), has_function_privilege('pi()', 'EXECUTE WITH GRANT OPTION');
--> has_tablespace_privilege | has_function_privilege | has_type_privilege | has_type_privilege | has_type_privilege | has_function_privilege | has_function_privilege
--> f | NULL | NULL | t | t | t | f
RESET ROLE;
--> RESET
SELECT grantor::regrole FROM pg_auth_members WHERE member = 'stub_member'::regrole;
--> grantor
--> stub_admin
DROP ROLE stub_member, stub_group, stub_admin;
--> DROP ROLE

-- Functions that take an OID know composite types and conversions, and return NULL only if there is no such object.
CREATE TYPE sized_pair AS (a int, b int);
--> CREATE TYPE
SELECT pg_relation_size(oid), pg_total_relation_size(oid), has_table_privilege(oid, 'SELECT'),
  has_table_privilege('public', oid, 'SELECT'), has_column_privilege(oid, 'b', 'UPDATE')
FROM pg_class WHERE relname = 'sized_pair';
--> pg_relation_size | pg_total_relation_size | has_table_privilege | has_table_privilege | has_column_privilege
--> 0 | 0 | t | f | t
SELECT pg_describe_object(tableoid, oid, 0), pg_conversion_is_visible(oid)
FROM pg_conversion WHERE conname = 'utf8_to_iso_8859_1';
--> pg_describe_object | pg_conversion_is_visible
--> conversion utf8_to_iso_8859_1 | t
SELECT pg_conversion_is_visible(1), pg_opclass_is_visible(1), pg_opfamily_is_visible(1), pg_ts_template_is_visible(1);
--> pg_conversion_is_visible | pg_opclass_is_visible | pg_opfamily_is_visible | pg_ts_template_is_visible
--> NULL | NULL | NULL | NULL
SELECT (SELECT bool_and(pg_opclass_is_visible(oid) IS NOT NULL) FROM pg_opclass),
  (SELECT bool_and(pg_opfamily_is_visible(oid) IS NOT NULL) FROM pg_opfamily),
  (SELECT bool_and(pg_ts_template_is_visible(oid) IS NOT NULL) FROM pg_ts_template);
--> bool_and | bool_and | bool_and
--> t | t | t

SELECT oid::regprocedure, proparallel, proleakproof FROM pg_proc
WHERE proname IN ('nextval', 'random', 'int4eq', 'numeric_eq', 'md5', 'abs', 'pg_backend_pid') AND oid < 6000 ORDER BY oid;
--> oid | proparallel | proleakproof
--> int4eq(integer,integer) | s | t
--> abs(real) | s | f
--> abs(double precision) | s | f
--> abs(bigint) | s | f
--> abs(integer) | s | f
--> abs(smallint) | s | f
--> nextval(regclass) | u | f
--> random() | r | f
--> abs(numeric) | s | f
--> numeric_eq(numeric,numeric) | s | f
--> pg_backend_pid() | r | f
--> md5(text) | s | t
--> md5(bytea) | s | t

-- A transaction has a number only once it has locked or written.
CREATE TABLE numbered_transactions AS SELECT 1 AS n;
--> SELECT 1
BEGIN;
--> BEGIN
SELECT backend_xid FROM pg_stat_activity, numbered_transactions WHERE pid = pg_backend_pid();
--> backend_xid
--> NULL
SELECT count(*) FROM pg_locks WHERE locktype = 'transactionid' AND pid = pg_backend_pid();
--> count
--> 0
SELECT * FROM numbered_transactions FOR UPDATE;
--> n
--> 1
SELECT count(*) FROM pg_locks WHERE locktype = 'transactionid' AND pid = pg_backend_pid();
--> count
--> 1
COMMIT;
--> COMMIT
BEGIN;
--> BEGIN
INSERT INTO numbered_transactions VALUES (2);
--> INSERT 0 1
SELECT backend_xid = pg_current_xact_id()::xid, transactionid = backend_xid
FROM pg_stat_activity JOIN pg_locks USING (pid) WHERE locktype = 'transactionid' AND pid = pg_backend_pid();
--> ?column? | ?column?
--> t | t
COMMIT;
--> COMMIT
