-- Functions and views that once answered with nothing, or with a constant, whatever the state was.
CREATE EXTENSION tablefunc;
CREATE EXTENSION "uuid-ossp";
SELECT name, default_version FROM pg_available_extensions() WHERE name = 'citext';
SELECT version, trusted, relocatable FROM pg_available_extension_versions() WHERE name = 'tablefunc';
SELECT count(*) FROM pg_prepared_xact() x FULL JOIN pg_prepared_xacts v USING (gid) WHERE x.dbid IS NULL;
SELECT count(*), bool_or(name = 'VERSION' AND setting LIKE 'PostgreSQL 15.%') FROM pg_config;
SELECT count(*) FROM pg_config();
SELECT conname, condefault, pg_conversion_is_visible(oid) FROM pg_conversion
WHERE pg_encoding_to_char(conforencoding) = 'LATIN1' AND pg_encoding_to_char(contoencoding) = 'UTF8';

-- Missing categories are an error only if there is a source row.
SELECT * FROM crosstab('SELECT 1, 2, 3 WHERE false', 'SELECT 2 WHERE false') AS t (a int, b int);
SELECT * FROM crosstab('SELECT 1, 2, 3', 'SELECT 2 WHERE false') AS t (a int, b int);

-- Extended statistics.
CREATE TABLE towns (id int PRIMARY KEY, region int, "position" text UNIQUE, name text);
INSERT INTO towns SELECT i, CASE WHEN i > 4 THEN 1 WHEN i > 1 THEN 2 END, i, CASE WHEN i > 4 THEN 'a' ELSE 'b' END
FROM generate_series(1, 8) i;
UPDATE towns SET region = 2 WHERE id = 1 OR id = 4;
UPDATE towns SET region = NULL, name = 'c' WHERE id < 3;
INSERT INTO towns VALUES (9, 2, '9', 'b'), (10, 1, '10', 'a');
CREATE STATISTICS together (ndistinct, mcv) ON region, name FROM towns;
CREATE STATISTICS skipped ON id, name FROM towns;
ALTER STATISTICS skipped SET STATISTICS 0;
CREATE STATISTICS computed ON (lower(name)) FROM towns;
SELECT count(*) FROM pg_stats_ext;
SELECT statistics_name, expr FROM pg_stats_ext_exprs;
DROP STATISTICS computed;
ANALYZE towns;
SELECT tablename, statistics_name, attnames, kinds, inherited, n_distinct, most_common_vals, most_common_val_nulls,
    most_common_freqs, most_common_base_freqs::numeric(3, 2)[]
FROM pg_stats_ext;
SELECT stxname, stxdndistinct, stxdmcv IS NULL FROM pg_statistic_ext JOIN pg_statistic_ext_data ON stxoid = oid;
INSERT INTO towns VALUES (11, 1, '1', 'a');

-- A command sees its own progress.
CREATE FUNCTION building(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
    IF $1 = 1 THEN
        RAISE NOTICE '%', (SELECT (command, relid::regclass, phase LIKE 'building index%')
            FROM pg_stat_progress_create_index WHERE pid = pg_backend_pid());
    END IF;
    RETURN $1;
END $$;
CREATE INDEX towns_built ON towns (building(id));
REINDEX INDEX towns_built;
DROP INDEX towns_built;
COPY (SELECT command, type, relid FROM pg_stat_progress_copy WHERE pid = pg_backend_pid()) TO STDOUT;
CREATE FUNCTION copied() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE NOTICE '%', (SELECT (command, relid::regclass, bytes_processed > 0, tuples_processed)
        FROM pg_stat_progress_copy WHERE pid = pg_backend_pid());
    RETURN NULL;
END $$;
CREATE TRIGGER copied AFTER INSERT ON towns EXECUTE FUNCTION copied();
COPY towns (id) FROM STDIN;
20
21
\.
SELECT pid FROM pg_stat_progress_copy WHERE pid = pg_backend_pid()
UNION ALL SELECT pid FROM pg_stat_progress_create_index WHERE pid = pg_backend_pid();

-- Built-in functions and views are described like those of users.
SELECT pg_get_functiondef('lower(text)'::regprocedure);
SELECT proname, proargmodes, proargnames, pg_get_function_arguments(oid), pg_get_function_identity_arguments(oid),
    pg_get_function_result(oid), pg_get_expr(proargdefaults, 0)
FROM pg_proc WHERE proname IN ('jsonb_path_query', 'jsonb_array_elements', 'pg_options_to_table', 'jsonb_set', 'concat')
ORDER BY proname;
SELECT proname, prokind, aggkind, aggnumdirectargs, pg_get_function_arguments(oid)
FROM pg_proc LEFT JOIN pg_aggregate ON aggfnoid = oid WHERE proname IN ('bool_and', 'mode', 'rank') ORDER BY 1, 2;
SELECT routine_schema, routine_name, data_type, external_language, external_name FROM information_schema.routines
WHERE routine_name IN ('initcap', 'uuid_generate_v4') ORDER BY 2;
SELECT parameter_mode, parameter_name, data_type FROM information_schema.parameters
WHERE specific_name LIKE 'pg\_options\_to\_table%' ORDER BY ordinal_position;
SELECT grantee FROM information_schema.routine_privileges WHERE routine_name = 'uuid_generate_v4' ORDER BY 1;
SELECT table_schema, is_updatable FROM information_schema.views WHERE table_name = 'pg_tables';

-- Columns that were never filled.
CREATE DOMAIN days AS interval day NOT NULL;
CREATE DOMAIN list AS int[];
CREATE TYPE span AS (a days, b interval hour to second(2), c text[] COLLATE "C");
CREATE TABLE streets (town bigint REFERENCES towns);
CREATE MATERIALIZED VIEW frozen AS SELECT 1 AS one;
CREATE INDEX frozen_one ON frozen (one);
CREATE VIEW above AS TABLE frozen;
SELECT attribute_name, is_nullable, interval_type FROM information_schema.attributes ORDER BY 1;
SELECT domain_name, interval_type FROM information_schema.domains WHERE domain_name = 'days';
SELECT collation_name FROM information_schema.element_types WHERE object_name = 'span';
SELECT typndims FROM pg_type WHERE typname = 'list';
SELECT conpfeqop::regoperator[], conppeqop::regoperator[], conffeqop::regoperator[] FROM pg_constraint
WHERE conrelid = 'streets'::regclass;
SELECT relname, relisshared, pg_relation_filenode(oid) IS NULL, pg_get_viewdef(oid) IS NULL FROM pg_class
WHERE relname IN ('pg_database', 'above', 'frozen_one') ORDER BY 1;
SELECT pg_relation_is_updatable('above', false);
DELETE FROM above;
TRUNCATE streets;
SELECT pg_relation_filenode(oid) = relfilenode, mxid_age(relminmxid) < 1000 FROM pg_class WHERE relname = 'streets';
SELECT pg_relation_filenode(1), pg_relation_filepath('above'), mxid_age('0'), pg_tablespace_location(1663);
SELECT pg_tablespace_location(1);

CREATE ROLE stub_admin CREATEROLE;
CREATE ROLE stub_group;
CREATE ROLE stub_member;
SET ROLE stub_admin;
GRANT stub_group TO stub_member;
SELECT count(*) FROM pg_stats_ext;
SELECT has_tablespace_privilege('pg_default', 'CREATE'), has_function_privilege(1, 'EXECUTE'),
    has_type_privilege(1, 'USAGE'), has_type_privilege('int', 'USAGE'), has_type_privilege('towns', 'USAGE'),
    has_function_privilege('pi()', 'EXECUTE'), has_function_privilege('pi()', 'EXECUTE WITH GRANT OPTION');
RESET ROLE;
SELECT grantor::regrole FROM pg_auth_members WHERE member = 'stub_member'::regrole;
DROP ROLE stub_member, stub_group, stub_admin;

-- Functions that take an OID know composite types and conversions, and return NULL only if there is no such object.
CREATE TYPE sized_pair AS (a int, b int);
SELECT pg_relation_size(oid), pg_total_relation_size(oid), has_table_privilege(oid, 'SELECT'),
  has_table_privilege('public', oid, 'SELECT'), has_column_privilege(oid, 'b', 'UPDATE')
FROM pg_class WHERE relname = 'sized_pair';
SELECT pg_describe_object(tableoid, oid, 0), pg_conversion_is_visible(oid)
FROM pg_conversion WHERE conname = 'utf8_to_iso_8859_1';
SELECT pg_conversion_is_visible(1), pg_opclass_is_visible(1), pg_opfamily_is_visible(1), pg_ts_template_is_visible(1);
SELECT (SELECT bool_and(pg_opclass_is_visible(oid) IS NOT NULL) FROM pg_opclass),
  (SELECT bool_and(pg_opfamily_is_visible(oid) IS NOT NULL) FROM pg_opfamily),
  (SELECT bool_and(pg_ts_template_is_visible(oid) IS NOT NULL) FROM pg_ts_template);

SELECT oid::regprocedure, proparallel, proleakproof FROM pg_proc
WHERE proname IN ('nextval', 'random', 'int4eq', 'numeric_eq', 'md5', 'abs', 'pg_backend_pid') ORDER BY oid;

-- A transaction has a number only once it has locked or written.
CREATE TABLE numbered_transactions AS SELECT 1 AS n;
BEGIN;
SELECT backend_xid FROM pg_stat_activity, numbered_transactions WHERE pid = pg_backend_pid();
SELECT count(*) FROM pg_locks WHERE locktype = 'transactionid' AND pid = pg_backend_pid();
SELECT * FROM numbered_transactions FOR UPDATE;
SELECT count(*) FROM pg_locks WHERE locktype = 'transactionid' AND pid = pg_backend_pid();
COMMIT;
BEGIN;
INSERT INTO numbered_transactions VALUES (2);
SELECT backend_xid = pg_current_xact_id()::xid, transactionid = backend_xid
FROM pg_stat_activity JOIN pg_locks USING (pid) WHERE locktype = 'transactionid' AND pid = pg_backend_pid();
COMMIT;
