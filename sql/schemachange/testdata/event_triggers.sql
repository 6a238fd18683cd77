-- Event triggers: their definition, the events, and what the functions report about each statement.
CREATE TABLE seen (n serial, what text);
--> CREATE TABLE
CREATE FUNCTION on_end() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO seen (what) SELECT concat_ws(' | ', tg_tag, command_tag, classid::regclass, objsubid, object_type, schema_name, object_identity)
        FROM pg_event_trigger_ddl_commands();
END $$;
--> CREATE FUNCTION
CREATE FUNCTION on_drop() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO seen (what) SELECT concat_ws(' | ', tg_tag, original, normal, is_temporary, object_type, schema_name, object_name, object_identity, address_names, address_args)
        FROM pg_event_trigger_dropped_objects()
        WHERE schema_name IS DISTINCT FROM 'pg_toast' AND object_identity NOT LIKE '"RI%' ORDER BY object_identity COLLATE "C", object_type;
END $$;
--> CREATE FUNCTION
CREATE FUNCTION on_rewrite() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE NOTICE '% % %', tg_tag, pg_event_trigger_table_rewrite_oid()::regclass, pg_event_trigger_table_rewrite_reason();
END $$;
--> CREATE FUNCTION
CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no % at %', tg_tag, tg_event; END $$;
--> CREATE FUNCTION
CREATE FUNCTION nothing() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
--> CREATE FUNCTION
CREATE EVENT TRIGGER e ON never EXECUTE FUNCTION on_end();
--> ERROR 42601: unrecognized event name "never"
CREATE EVENT TRIGGER e ON sql_drop EXECUTE FUNCTION nothing();
--> ERROR 42P17: function nothing must return type event_trigger
CREATE EVENT TRIGGER e ON sql_drop WHEN TAG IN ('drop everything') EXECUTE FUNCTION on_end();
--> ERROR 42601: filter value "drop everything" not recognized for filter variable "tag"
CREATE EVENT TRIGGER e ON sql_drop WHEN TAG IN ('drop role') EXECUTE FUNCTION on_end();
--> ERROR 0A000: event triggers are not supported for drop role
CREATE EVENT TRIGGER e ON table_rewrite WHEN TAG IN ('create table') EXECUTE FUNCTION on_end();
--> ERROR 0A000: event triggers are not supported for create table
CREATE EVENT TRIGGER e ON ddl_command_end EXECUTE FUNCTION on_end();
--> CREATE EVENT TRIGGER
CREATE EVENT TRIGGER e ON ddl_command_end EXECUTE FUNCTION on_end();
--> ERROR 42710: event trigger "e" already exists
CREATE EVENT TRIGGER d ON sql_drop EXECUTE FUNCTION on_drop();
--> CREATE EVENT TRIGGER
CREATE EVENT TRIGGER r ON table_rewrite EXECUTE FUNCTION on_rewrite();
--> CREATE EVENT TRIGGER
SELECT * FROM pg_event_trigger_ddl_commands();
--> ERROR 39P03: pg_event_trigger_ddl_commands() can only be called in an event trigger function
SELECT pg_event_trigger_table_rewrite_oid();
--> ERROR 39P03: pg_event_trigger_table_rewrite_oid() can only be called in a table_rewrite event trigger function

CREATE SCHEMA shop;
--> CREATE SCHEMA
CREATE TABLE shop.maker (id serial PRIMARY KEY, name text UNIQUE);
--> CREATE TABLE
CREATE TABLE shop.part (id int CHECK (id > 0), maker int REFERENCES shop.maker, price int DEFAULT 1);
--> CREATE TABLE
CREATE TABLE IF NOT EXISTS shop.part (id int);
--> NOTICE: relation "part" already exists, skipping
--> CREATE TABLE
CREATE INDEX CONCURRENTLY by_price ON shop.part (price);
--> CREATE INDEX
CREATE VIEW shop.cheap AS SELECT id FROM shop.part;
--> CREATE VIEW
CREATE MATERIALIZED VIEW shop.kept AS SELECT 1 AS one;
--> SELECT 1
REFRESH MATERIALIZED VIEW shop.kept;
--> REFRESH MATERIALIZED VIEW
CREATE TABLE shop.copy AS SELECT 1 AS one;
--> SELECT 1
SELECT 1 AS one INTO shop.other;
--> SELECT 1
CREATE TYPE shop.color AS ENUM ('red');
--> CREATE TYPE
CREATE TYPE shop.pair AS (a int, b int);
--> CREATE TYPE
CREATE DOMAIN shop.positive AS int CONSTRAINT above CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE FUNCTION shop.f(int, text, shop.color[], varchar) RETURNS int LANGUAGE sql AS 'SELECT 1';
--> CREATE FUNCTION
CREATE AGGREGATE shop.total(int) (sfunc = int4pl, stype = int);
--> CREATE AGGREGATE
CREATE OPERATOR shop.=== (leftarg = int, rightarg = int, function = int4eq);
--> CREATE OPERATOR
CREATE CAST (shop.color AS int) WITH INOUT;
--> CREATE CAST
CREATE COLLATION shop.plain FROM "C";
--> CREATE COLLATION
CREATE TRIGGER t AFTER INSERT ON shop.part EXECUTE FUNCTION nothing();
--> CREATE TRIGGER
CREATE POLICY p ON shop.part USING (true);
--> CREATE POLICY
CREATE RULE r AS ON DELETE TO shop.part DO NOTHING;
--> CREATE RULE
CREATE OR REPLACE RULE r AS ON UPDATE TO shop.part DO NOTHING;
--> CREATE RULE
ALTER TRIGGER t ON shop.part RENAME TO u;
--> ALTER TRIGGER
ALTER POLICY p ON shop.part USING (false);
--> ALTER POLICY
ALTER TYPE shop.color ADD VALUE 'blue';
--> ALTER TYPE
ALTER FUNCTION shop.f RENAME TO g;
--> ALTER FUNCTION
ALTER TABLE shop.part RENAME price TO cost;
--> ALTER TABLE
ALTER TABLE shop.part ADD weight float8 DEFAULT random(), ADD note text DEFAULT 'x';
--> NOTICE: ALTER TABLE shop.part 2
--> ALTER TABLE
ALTER TABLE shop.part ALTER weight TYPE numeric;
--> NOTICE: ALTER TABLE shop.part 4
--> ALTER TABLE
ALTER TABLE shop.copy SET UNLOGGED;
--> NOTICE: ALTER TABLE shop.copy 1
--> ALTER TABLE
ALTER TABLE shop.copy ADD PRIMARY KEY (one);
--> ALTER TABLE
ALTER TABLE shop.other RENAME TO another;
--> ALTER TABLE
ALTER INDEX shop.by_price RENAME TO by_cost;
--> ALTER INDEX
COMMENT ON COLUMN shop.part.cost IS 'in cents';
--> COMMENT
COMMENT ON SCHEMA shop IS 'a shop';
--> COMMENT
GRANT SELECT ON shop.part TO PUBLIC;
--> GRANT
ALTER DEFAULT PRIVILEGES IN SCHEMA shop REVOKE SELECT ON TABLES FROM PUBLIC;
--> ALTER DEFAULT PRIVILEGES
TRUNCATE shop.part;
--> TRUNCATE TABLE
DO $$ BEGIN CREATE TEMP TABLE scratch (a int); DROP TABLE scratch; END $$;
--> DO
SELECT what FROM seen ORDER BY n;
--> what
--> CREATE SCHEMA | CREATE SCHEMA | pg_namespace | 0 | schema | shop
--> CREATE TABLE | CREATE SEQUENCE | pg_class | 0 | sequence | shop | shop.maker_id_seq
--> CREATE TABLE | CREATE TABLE | pg_class | 0 | table | shop | shop.maker
--> CREATE TABLE | CREATE INDEX | pg_class | 0 | index | shop | shop.maker_pkey
--> CREATE TABLE | CREATE INDEX | pg_class | 0 | index | shop | shop.maker_name_key
--> CREATE TABLE | ALTER SEQUENCE | pg_class | 0 | sequence | shop | shop.maker_id_seq
--> CREATE TABLE | CREATE TABLE | pg_class | 0 | table | shop | shop.part
--> CREATE TABLE | ALTER TABLE | pg_class | 0 | table | shop | shop.part
--> CREATE INDEX | CREATE INDEX | pg_class | 0 | index | shop | shop.by_price
--> CREATE VIEW | CREATE VIEW | pg_class | 0 | view | shop | shop.cheap
--> CREATE MATERIALIZED VIEW | CREATE MATERIALIZED VIEW | pg_class | 0 | materialized view | shop | shop.kept
--> REFRESH MATERIALIZED VIEW | REFRESH MATERIALIZED VIEW | pg_class | 0 | materialized view | shop | shop.kept
--> CREATE TABLE AS | CREATE TABLE AS | pg_class | 0 | table | shop | shop.copy
--> SELECT INTO | SELECT INTO | pg_class | 0 | table | shop | shop.other
--> CREATE TYPE | CREATE TYPE | pg_type | 0 | type | shop | shop.color
--> CREATE TYPE | CREATE TYPE | pg_type | 0 | type | shop | shop.pair
--> CREATE DOMAIN | CREATE DOMAIN | pg_type | 0 | type | shop | shop.positive
--> CREATE FUNCTION | CREATE FUNCTION | pg_proc | 0 | function | shop | shop.f(integer,pg_catalog.text,shop.color[],character varying)
--> CREATE AGGREGATE | CREATE AGGREGATE | pg_proc | 0 | aggregate | shop | shop.total(integer)
--> CREATE OPERATOR | CREATE OPERATOR | pg_operator | 0 | operator | shop | shop.===(integer,integer)
--> CREATE CAST | CREATE CAST | pg_cast | 0 | cast | (shop.color AS integer)
--> CREATE COLLATION | CREATE COLLATION | pg_collation | 0 | collation | shop | shop.plain
--> CREATE TRIGGER | CREATE TRIGGER | pg_trigger | 0 | trigger | t on shop.part
--> CREATE POLICY | CREATE POLICY | pg_policy | 0 | policy | p on shop.part
--> CREATE RULE | CREATE RULE | pg_rewrite | 0 | rule | r on shop.part
--> CREATE RULE | CREATE RULE | pg_rewrite | 0 | rule | r on shop.part
--> ALTER TRIGGER | ALTER TRIGGER | pg_trigger | 0 | trigger | u on shop.part
--> ALTER POLICY | ALTER POLICY | pg_policy | 0 | policy | p on shop.part
--> ALTER TYPE | ALTER TYPE | pg_type | 0 | type | shop | shop.color
--> ALTER FUNCTION | ALTER FUNCTION | pg_proc | 0 | function | shop | shop.g(integer,pg_catalog.text,shop.color[],character varying)
--> ALTER TABLE | ALTER TABLE | pg_class | 3 | table column | shop | shop.part.cost
--> ALTER TABLE | ALTER TABLE | pg_class | 0 | table | shop | shop.part
--> ALTER TABLE | ALTER TABLE | pg_class | 0 | table | shop | shop.part
--> ALTER TABLE | ALTER TABLE | pg_class | 0 | table | shop | shop.copy
--> ALTER TABLE | ALTER TABLE | pg_class | 0 | table | shop | shop.copy
--> ALTER TABLE | ALTER TABLE | pg_class | 0 | table | shop | shop.another
--> ALTER INDEX | ALTER INDEX | pg_class | 0 | index | shop | shop.by_cost
--> COMMENT | COMMENT | pg_class | 3 | table column | shop | shop.part.cost
--> COMMENT | COMMENT | pg_namespace | 0 | schema | shop
--> GRANT | GRANT | TABLE
--> ALTER DEFAULT PRIVILEGES | ALTER DEFAULT PRIVILEGES | TABLES
--> CREATE TABLE | CREATE TABLE | pg_class | 0 | table | pg_temp | pg_temp.scratch
--> DROP TABLE | t | f | t | table | pg_temp | scratch | pg_temp.scratch | {pg_temp,scratch} | {}
--> DROP TABLE | f | f | t | type | pg_temp | scratch | pg_temp.scratch | {pg_temp.scratch} | {}
--> DROP TABLE | f | f | t | type | pg_temp | _scratch | pg_temp.scratch[] | {pg_temp.scratch[]} | {}
TRUNCATE seen;
--> TRUNCATE TABLE
ALTER TABLE shop.part DROP cost;
--> ALTER TABLE
ALTER TABLE shop.maker DROP CONSTRAINT maker_name_key;
--> ALTER TABLE
DROP CAST (shop.color AS int);
--> DROP CAST
DROP TRIGGER u ON shop.part;
--> DROP TRIGGER
DROP TABLE IF EXISTS shop.missing;
--> NOTICE: table "missing" does not exist, skipping
--> DROP TABLE
DROP TABLE shop.maker CASCADE;
--> NOTICE: drop cascades to constraint part_maker_fkey on table shop.part
--> DROP TABLE
DROP SCHEMA shop CASCADE;
--> NOTICE: drop cascades to 12 other objects
--> DETAIL: drop cascades to table shop.part
--> drop cascades to view shop.cheap
--> drop cascades to materialized view shop.kept
--> drop cascades to table shop.copy
--> drop cascades to table shop.another
--> drop cascades to type shop.color
--> drop cascades to type shop.pair
--> drop cascades to type shop.positive
--> drop cascades to function shop.g(integer,text,shop.color[],character varying)
--> drop cascades to function shop.total(integer)
--> drop cascades to operator shop.===(integer,integer)
--> drop cascades to collation shop.plain
--> DROP SCHEMA
SELECT what FROM seen ORDER BY n;
--> what
--> ALTER TABLE | f | f | f | default value | shop | for shop.part.cost | {shop,part,cost} | {}
--> ALTER TABLE | f | f | f | index | shop | by_cost | shop.by_cost | {shop,by_cost} | {}
--> ALTER TABLE | t | f | f | table column | shop | shop.part.cost | {shop,part,cost} | {}
--> ALTER TABLE | ALTER TABLE | pg_class | 0 | table | shop | shop.part
--> ALTER TABLE | t | f | f | table constraint | shop | maker_name_key on shop.maker | {shop,maker,maker_name_key} | {}
--> ALTER TABLE | f | f | f | index | shop | maker_name_key | shop.maker_name_key | {shop,maker_name_key} | {}
--> ALTER TABLE | ALTER TABLE | pg_class | 0 | table | shop | shop.maker
--> DROP CAST | t | f | f | cast | (shop.color AS integer) | {shop.color} | {integer}
--> DROP TRIGGER | t | f | f | trigger | shop | u on shop.part | {shop,part,u} | {}
--> DROP TABLE | f | t | f | default value | shop | for shop.maker.id | {shop,maker,id} | {}
--> DROP TABLE | f | f | f | table constraint | shop | maker_pkey on shop.maker | {shop,maker,maker_pkey} | {}
--> DROP TABLE | f | t | f | table constraint | shop | part_maker_fkey on shop.part | {shop,part,part_maker_fkey} | {}
--> DROP TABLE | t | f | f | table | shop | maker | shop.maker | {shop,maker} | {}
--> DROP TABLE | f | f | f | type | shop | maker | shop.maker | {shop.maker} | {}
--> DROP TABLE | f | f | f | type | shop | _maker | shop.maker[] | {shop.maker[]} | {}
--> DROP TABLE | f | f | f | sequence | shop | maker_id_seq | shop.maker_id_seq | {shop,maker_id_seq} | {}
--> DROP TABLE | f | f | f | index | shop | maker_pkey | shop.maker_pkey | {shop,maker_pkey} | {}
--> DROP SCHEMA | f | t | f | rule | "_RETURN" on shop.cheap | {shop,cheap,_RETURN} | {}
--> DROP SCHEMA | f | f | f | rule | "_RETURN" on shop.kept | {shop,kept,_RETURN} | {}
--> DROP SCHEMA | f | f | f | domain constraint | shop | above on shop.positive | {shop.positive} | {above}
--> DROP SCHEMA | f | f | f | table constraint | shop | copy_pkey on shop.copy | {shop,copy,copy_pkey} | {}
--> DROP SCHEMA | f | f | f | default value | shop | for shop.part.note | {shop,part,note} | {}
--> DROP SCHEMA | f | f | f | default value | shop | for shop.part.weight | {shop,part,weight} | {}
--> DROP SCHEMA | f | f | f | policy | shop | p on shop.part | {shop,part,p} | {}
--> DROP SCHEMA | f | t | f | table constraint | shop | part_id_check on shop.part | {shop,part,part_id_check} | {}
--> DROP SCHEMA | f | t | f | rule | r on shop.part | {shop,part,r} | {}
--> DROP SCHEMA | t | f | f | schema | shop | shop | {shop} | {}
--> DROP SCHEMA | f | t | f | operator | shop | shop.===(integer,integer) | {shop,===} | {integer,integer}
--> DROP SCHEMA | f | t | f | table | shop | another | shop.another | {shop,another} | {}
--> DROP SCHEMA | f | f | f | type | shop | another | shop.another | {shop.another} | {}
--> DROP SCHEMA | f | f | f | type | shop | _another | shop.another[] | {shop.another[]} | {}
--> DROP SCHEMA | f | f | f | type | shop | cheap | shop.cheap | {shop.cheap} | {}
--> DROP SCHEMA | f | t | f | view | shop | cheap | shop.cheap | {shop,cheap} | {}
--> DROP SCHEMA | f | f | f | type | shop | _cheap | shop.cheap[] | {shop.cheap[]} | {}
--> DROP SCHEMA | f | t | f | type | shop | color | shop.color | {shop.color} | {}
--> DROP SCHEMA | f | f | f | type | shop | _color | shop.color[] | {shop.color[]} | {}
--> DROP SCHEMA | f | t | f | table | shop | copy | shop.copy | {shop,copy} | {}
--> DROP SCHEMA | f | f | f | type | shop | copy | shop.copy | {shop.copy} | {}
--> DROP SCHEMA | f | f | f | type | shop | _copy | shop.copy[] | {shop.copy[]} | {}
--> DROP SCHEMA | f | f | f | index | shop | copy_pkey | shop.copy_pkey | {shop,copy_pkey} | {}
--> DROP SCHEMA | f | t | f | function | shop | shop.g(integer,pg_catalog.text,shop.color[],character varying) | {shop,g} | {integer,pg_catalog.text,shop.color[],"character varying"}
--> DROP SCHEMA | f | t | f | materialized view | shop | kept | shop.kept | {shop,kept} | {}
--> DROP SCHEMA | f | f | f | type | shop | kept | shop.kept | {shop.kept} | {}
--> DROP SCHEMA | f | f | f | type | shop | _kept | shop.kept[] | {shop.kept[]} | {}
--> DROP SCHEMA | f | f | f | composite type | shop | pair | shop.pair | {shop,pair} | {}
--> DROP SCHEMA | f | t | f | type | shop | pair | shop.pair | {shop.pair} | {}
--> DROP SCHEMA | f | f | f | type | shop | _pair | shop.pair[] | {shop.pair[]} | {}
--> DROP SCHEMA | f | t | f | table | shop | part | shop.part | {shop,part} | {}
--> DROP SCHEMA | f | f | f | type | shop | part | shop.part | {shop.part} | {}
--> DROP SCHEMA | f | f | f | type | shop | _part | shop.part[] | {shop.part[]} | {}
--> DROP SCHEMA | f | t | f | collation | shop | plain | shop.plain | {shop,plain} | {}
--> DROP SCHEMA | f | t | f | type | shop | positive | shop.positive | {shop.positive} | {}
--> DROP SCHEMA | f | f | f | type | shop | _positive | shop.positive[] | {shop.positive[]} | {}
--> DROP SCHEMA | f | t | f | aggregate | shop | shop.total(integer) | {shop,total} | {integer}

-- A trigger can change the schema itself.
CREATE FUNCTION publish() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE (SELECT 'GRANT SELECT ON ' || object_identity || ' TO PUBLIC' FROM pg_event_trigger_ddl_commands());
END $$;
--> CREATE FUNCTION
CREATE EVENT TRIGGER publish ON ddl_command_end WHEN TAG IN ('CREATE VIEW') EXECUTE FUNCTION publish();
--> CREATE EVENT TRIGGER
CREATE VIEW published AS SELECT 1;
--> CREATE VIEW
SELECT has_table_privilege('public', 'published', 'SELECT');
--> has_table_privilege
--> t
DROP EVENT TRIGGER publish;
--> DROP EVENT TRIGGER

-- An error undoes the statement, also if it builds an index online.
CREATE EVENT TRIGGER guard ON ddl_command_end WHEN TAG IN ('create index', 'CREATE TABLE') EXECUTE FUNCTION refuse();
--> CREATE EVENT TRIGGER
CREATE TABLE refused (a int);
--> ERROR P0001: no CREATE TABLE at ddl_command_end
--> CONTEXT: PL/pgSQL function refuse() line 1 at RAISE
CREATE INDEX CONCURRENTLY refused_index ON seen (n);
--> ERROR P0001: no CREATE INDEX at ddl_command_end
--> CONTEXT: PL/pgSQL function refuse() line 1 at RAISE
SELECT to_regclass('refused'), (SELECT count(*) FROM pg_index WHERE indrelid = 'seen'::regclass AND indisvalid);
--> to_regclass | count
--> NULL | 0
ALTER EVENT TRIGGER guard ENABLE REPLICA;
--> ALTER EVENT TRIGGER
CREATE TABLE allowed (a int);
--> CREATE TABLE
SET session_replication_role = replica;
--> SET
CREATE TABLE refused (a int);
--> ERROR P0001: no CREATE TABLE at ddl_command_end
--> CONTEXT: PL/pgSQL function refuse() line 1 at RAISE
RESET session_replication_role;
--> RESET
ALTER EVENT TRIGGER guard RENAME TO sentry;
--> ALTER EVENT TRIGGER
COMMENT ON EVENT TRIGGER sentry IS 'on guard';
--> COMMENT
SELECT evtname, evtevent, evtfoid::regproc, evtenabled, evttags, obj_description(oid, 'pg_event_trigger') FROM pg_event_trigger ORDER BY 1;
--> evtname | evtevent | evtfoid | evtenabled | evttags | obj_description
--> d | sql_drop | on_drop | O | NULL | NULL
--> e | ddl_command_end | on_end | O | NULL | NULL
--> r | table_rewrite | on_rewrite | O | NULL | NULL
--> sentry | ddl_command_end | refuse | R | {"CREATE INDEX","CREATE TABLE"} | on guard
DROP FUNCTION refuse();
--> ERROR 2BP01: cannot drop function refuse() because other objects depend on it
--> DETAIL: event trigger sentry depends on function refuse()
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP FUNCTION refuse() CASCADE;
--> NOTICE: drop cascades to event trigger sentry
--> DROP FUNCTION
DROP EVENT TRIGGER IF EXISTS sentry, e, d, r;
--> NOTICE: event trigger "sentry" does not exist, skipping
--> DROP EVENT TRIGGER
SELECT count(*) FROM pg_event_trigger;
--> count
--> 0

-- A trigger can prevent DROP INDEX CONCURRENTLY.
CREATE INDEX guarded ON allowed (a);
--> CREATE INDEX
CREATE FUNCTION keep_all() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'kept'; END$$;
--> CREATE FUNCTION
CREATE EVENT TRIGGER keep_all ON sql_drop EXECUTE FUNCTION keep_all();
--> CREATE EVENT TRIGGER
DROP INDEX CONCURRENTLY guarded;
--> ERROR P0001: kept
--> CONTEXT: PL/pgSQL function keep_all() line 1 at RAISE
DROP EVENT TRIGGER keep_all;
--> DROP EVENT TRIGGER
SELECT 'guarded'::regclass::text;
--> text
--> guarded
