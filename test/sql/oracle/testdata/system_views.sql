-- The views of information_schema and pg_catalog that are computed from other catalogs.
CREATE DOMAIN code AS varchar(10) DEFAULT 'none' CHECK (VALUE <> '');
CREATE DOMAIN codes AS text[];
CREATE TYPE parts AS (a int, b code, n numeric(5, 2), t timestamp(3), x text COLLATE "C", y int[]);
CREATE FUNCTION same(int) RETURNS int IMMUTABLE RETURN $1;
CREATE TABLE t (id serial PRIMARY KEY, v code, k int CHECK (same(k) > 0), parent int REFERENCES t, tags text[]);
CREATE INDEX t_k ON t (k);
CREATE VIEW v AS SELECT id, same(k) FROM t;
SELECT attribute_name, data_type, character_maximum_length, collation_name, numeric_precision, numeric_scale,
    datetime_precision, attribute_udt_name FROM information_schema.attributes ORDER BY ordinal_position;
SELECT domain_name, data_type, character_maximum_length, domain_default, udt_name FROM information_schema.domains
WHERE domain_schema = 'public' ORDER BY 1;
SELECT object_name, object_type, collection_type_identifier, data_type, udt_name, dtd_identifier
FROM information_schema.element_types WHERE object_schema = 'public' ORDER BY 1;
SELECT character_set_name, character_repertoire FROM information_schema.character_sets;
SELECT collation_name, pad_attribute FROM information_schema.collations WHERE collation_name = 'C';
SELECT constraint_name FROM information_schema.check_constraint_routine_usage;
SELECT table_name, constraint_name FROM information_schema.constraint_table_usage WHERE table_schema = 'public' ORDER BY 2;
SELECT domain_name, column_name FROM information_schema.column_domain_usage WHERE table_schema = 'public';
SELECT udt_name, table_name, column_name FROM information_schema.column_udt_usage WHERE table_schema = 'public'
ORDER BY 2, 3;
SELECT object_name, object_type, dtd_identifier FROM information_schema.data_type_privileges
WHERE object_schema = 'public' AND object_type <> 'ROUTINE' ORDER BY 1, 3;
SELECT constraint_name, domain_name FROM information_schema.domain_constraints WHERE domain_schema = 'public';
SELECT udt_name, domain_name FROM information_schema.domain_udt_usage WHERE domain_schema = 'public' ORDER BY 2;
SELECT grantee = 'PUBLIC', udt_name, is_grantable FROM information_schema.udt_privileges WHERE udt_schema = 'public'
ORDER BY 2, 1;
SELECT grantee = 'PUBLIC', object_name, is_grantable FROM information_schema.role_usage_grants
WHERE object_schema = 'public' AND object_type = 'DOMAIN' ORDER BY 2, 1;
SELECT user_defined_type_name FROM information_schema.user_defined_types;
SELECT view_name, table_name, column_name FROM information_schema.view_column_usage WHERE view_schema = 'public'
ORDER BY 3;
SELECT view_name, table_name FROM information_schema.view_table_usage WHERE view_schema = 'public';
SELECT table_name FROM information_schema.view_routine_usage WHERE table_schema = 'public';
SELECT information_schema._pg_char_max_length(1043, 14), information_schema._pg_numeric_scale(1700, 327686);

SELECT schemaname, relname, indexrelname FROM pg_stat_user_indexes ORDER BY 3;
SELECT relname FROM pg_statio_all_tables WHERE relid = 't'::regclass;
SELECT relname FROM pg_statio_user_sequences;
SELECT * FROM pg_timezone_abbrevs WHERE abbrev = 'CET';
SELECT name FROM pg_timezone_names WHERE name = 'Europe/Berlin';
SELECT ssl, cipher FROM pg_stat_ssl WHERE pid = pg_backend_pid();
SELECT pg_typeof(client_addr) FROM pg_stat_activity WHERE pid = pg_backend_pid();
SELECT numbackends > 0 FROM pg_stat_database WHERE datname = current_database();
CREATE VIEW index_use AS SELECT indexrelname, idx_scan FROM pg_stat_user_indexes;
SELECT indexrelname, pg_get_viewdef('index_use') FROM index_use ORDER BY 1;
SELECT pg_relation_size('t'), pg_relation_size('v'), pg_relation_size('t_id_seq');
BEGIN;
INSERT INTO t (k) SELECT generate_series(1, 5000);
SELECT n_tup_ins FROM pg_stat_xact_user_tables WHERE relname = 't';
COMMIT;
ANALYZE t;
SELECT pg_table_size('t') BETWEEN 50000 AND 500000, pg_relation_size('t_k') BETWEEN 30000 AND 300000,
    pg_total_relation_size('t') = pg_table_size('t') + pg_indexes_size('t'),
    pg_database_size(current_database()) >= pg_total_relation_size('t');
SELECT typdelim FROM pg_type WHERE typname = '_box';

-- The dependencies on a role, and the changes that views allow.
CREATE ROLE system_views_owner;
CREATE TABLE owned (id serial PRIMARY KEY, note text);
CREATE TABLE lent (id int, note text);
CREATE TYPE owned_pair AS (a int, b int);
ALTER TABLE owned OWNER TO system_views_owner;
ALTER TYPE owned_pair OWNER TO system_views_owner;
GRANT SELECT (note) ON lent TO system_views_owner;
CREATE POLICY lending ON lent TO system_views_owner USING (true);
SELECT classid::regclass, objsubid, deptype, count(*) FROM pg_shdepend WHERE refobjid = 'system_views_owner'::regrole
GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;
DROP OWNED BY system_views_owner;
DROP ROLE system_views_owner;
CREATE VIEW partly AS SELECT id, upper(note) FROM lent;
CREATE VIEW counted AS SELECT count(*) FROM lent;
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER instead INSTEAD OF INSERT ON counted FOR EACH ROW EXECUTE FUNCTION pass();
SELECT r, pg_relation_is_updatable(r, false), pg_relation_is_updatable(r, true),
    pg_column_is_updatable(r, 1::int2, true), pg_column_is_updatable(r, 2::int2, true), pg_stat_clear_snapshot()
FROM unnest('{lent, partly, counted, 1}'::regclass[]) r;
