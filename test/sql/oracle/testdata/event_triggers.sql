-- Event triggers: their definition, the events, and what the functions report about each statement.
CREATE TABLE seen (n serial, what text);
CREATE FUNCTION on_end() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO seen (what) SELECT concat_ws(' | ', tg_tag, command_tag, classid::regclass, objsubid, object_type, schema_name, object_identity)
        FROM pg_event_trigger_ddl_commands();
END $$;
CREATE FUNCTION on_drop() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO seen (what) SELECT concat_ws(' | ', tg_tag, original, normal, is_temporary, object_type, schema_name, object_name, object_identity, address_names, address_args)
        FROM pg_event_trigger_dropped_objects()
        WHERE schema_name IS DISTINCT FROM 'pg_toast' AND object_identity NOT LIKE '"RI%' ORDER BY object_identity COLLATE "C", object_type;
END $$;
CREATE FUNCTION on_rewrite() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE NOTICE '% % %', tg_tag, pg_event_trigger_table_rewrite_oid()::regclass, pg_event_trigger_table_rewrite_reason();
END $$;
CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no % at %', tg_tag, tg_event; END $$;
CREATE FUNCTION nothing() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE EVENT TRIGGER e ON never EXECUTE FUNCTION on_end();
CREATE EVENT TRIGGER e ON sql_drop EXECUTE FUNCTION nothing();
CREATE EVENT TRIGGER e ON sql_drop WHEN TAG IN ('drop everything') EXECUTE FUNCTION on_end();
CREATE EVENT TRIGGER e ON sql_drop WHEN TAG IN ('drop role') EXECUTE FUNCTION on_end();
CREATE EVENT TRIGGER e ON table_rewrite WHEN TAG IN ('create table') EXECUTE FUNCTION on_end();
CREATE EVENT TRIGGER e ON ddl_command_end EXECUTE FUNCTION on_end();
CREATE EVENT TRIGGER e ON ddl_command_end EXECUTE FUNCTION on_end();
CREATE EVENT TRIGGER d ON sql_drop EXECUTE FUNCTION on_drop();
CREATE EVENT TRIGGER r ON table_rewrite EXECUTE FUNCTION on_rewrite();
SELECT * FROM pg_event_trigger_ddl_commands();
SELECT pg_event_trigger_table_rewrite_oid();

CREATE SCHEMA shop;
CREATE TABLE shop.maker (id serial PRIMARY KEY, name text UNIQUE);
CREATE TABLE shop.part (id int CHECK (id > 0), maker int REFERENCES shop.maker, price int DEFAULT 1);
CREATE TABLE IF NOT EXISTS shop.part (id int);
CREATE INDEX CONCURRENTLY by_price ON shop.part (price);
CREATE VIEW shop.cheap AS SELECT id FROM shop.part;
CREATE MATERIALIZED VIEW shop.kept AS SELECT 1 AS one;
REFRESH MATERIALIZED VIEW shop.kept;
CREATE TABLE shop.copy AS SELECT 1 AS one;
SELECT 1 AS one INTO shop.other;
CREATE TYPE shop.color AS ENUM ('red');
CREATE TYPE shop.pair AS (a int, b int);
CREATE DOMAIN shop.positive AS int CONSTRAINT above CHECK (VALUE > 0);
CREATE FUNCTION shop.f(int, text, shop.color[], varchar) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE AGGREGATE shop.total(int) (sfunc = int4pl, stype = int);
CREATE OPERATOR shop.=== (leftarg = int, rightarg = int, function = int4eq);
CREATE CAST (shop.color AS int) WITH INOUT;
CREATE COLLATION shop.plain FROM "C";
CREATE TRIGGER t AFTER INSERT ON shop.part EXECUTE FUNCTION nothing();
CREATE POLICY p ON shop.part USING (true);
CREATE RULE r AS ON DELETE TO shop.part DO NOTHING;
CREATE OR REPLACE RULE r AS ON UPDATE TO shop.part DO NOTHING;
ALTER TRIGGER t ON shop.part RENAME TO u;
ALTER POLICY p ON shop.part USING (false);
ALTER TYPE shop.color ADD VALUE 'blue';
ALTER FUNCTION shop.f RENAME TO g;
ALTER TABLE shop.part RENAME price TO cost;
ALTER TABLE shop.part ADD weight float8 DEFAULT random(), ADD note text DEFAULT 'x';
ALTER TABLE shop.part ALTER weight TYPE numeric;
ALTER TABLE shop.copy SET UNLOGGED;
ALTER TABLE shop.copy ADD PRIMARY KEY (one);
ALTER TABLE shop.other RENAME TO another;
ALTER INDEX shop.by_price RENAME TO by_cost;
COMMENT ON COLUMN shop.part.cost IS 'in cents';
COMMENT ON SCHEMA shop IS 'a shop';
GRANT SELECT ON shop.part TO PUBLIC;
ALTER DEFAULT PRIVILEGES IN SCHEMA shop REVOKE SELECT ON TABLES FROM PUBLIC;
TRUNCATE shop.part;
DO $$ BEGIN CREATE TEMP TABLE scratch (a int); DROP TABLE scratch; END $$;
SELECT what FROM seen ORDER BY n;
TRUNCATE seen;
ALTER TABLE shop.part DROP cost;
ALTER TABLE shop.maker DROP CONSTRAINT maker_name_key;
DROP CAST (shop.color AS int);
DROP TRIGGER u ON shop.part;
DROP TABLE IF EXISTS shop.missing;
DROP TABLE shop.maker CASCADE;
DROP SCHEMA shop CASCADE;
SELECT what FROM seen ORDER BY n;

-- A trigger can change the schema itself.
CREATE FUNCTION publish() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE (SELECT 'GRANT SELECT ON ' || object_identity || ' TO PUBLIC' FROM pg_event_trigger_ddl_commands());
END $$;
CREATE EVENT TRIGGER publish ON ddl_command_end WHEN TAG IN ('CREATE VIEW') EXECUTE FUNCTION publish();
CREATE VIEW published AS SELECT 1;
SELECT has_table_privilege('public', 'published', 'SELECT');
DROP EVENT TRIGGER publish;

-- An error undoes the statement, also if it builds an index online.
CREATE EVENT TRIGGER guard ON ddl_command_end WHEN TAG IN ('create index', 'CREATE TABLE') EXECUTE FUNCTION refuse();
CREATE TABLE refused (a int);
CREATE INDEX CONCURRENTLY refused_index ON seen (n);
SELECT to_regclass('refused'), (SELECT count(*) FROM pg_index WHERE indrelid = 'seen'::regclass AND indisvalid);
ALTER EVENT TRIGGER guard ENABLE REPLICA;
CREATE TABLE allowed (a int);
SET session_replication_role = replica;
CREATE TABLE refused (a int);
RESET session_replication_role;
ALTER EVENT TRIGGER guard RENAME TO sentry;
COMMENT ON EVENT TRIGGER sentry IS 'on guard';
SELECT evtname, evtevent, evtfoid::regproc, evtenabled, evttags, obj_description(oid, 'pg_event_trigger') FROM pg_event_trigger ORDER BY 1;
DROP FUNCTION refuse();
DROP FUNCTION refuse() CASCADE;
DROP EVENT TRIGGER IF EXISTS sentry, e, d, r;
SELECT count(*) FROM pg_event_trigger;

-- A trigger can prevent DROP INDEX CONCURRENTLY.
CREATE INDEX guarded ON allowed (a);
CREATE FUNCTION keep_all() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'kept'; END$$;
CREATE EVENT TRIGGER keep_all ON sql_drop EXECUTE FUNCTION keep_all();
DROP INDEX CONCURRENTLY guarded;
DROP EVENT TRIGGER keep_all;
SELECT 'guarded'::regclass::text;
