-- Cairn only
SELECT cairn.install_extension(json_build_object(
  'kit.control', E'default_version = 3\nrelocatable = true\ncomment = kit', 'kit--3.control', 'requires = citext',
  'kit--1.sql', $s$
    CREATE TABLE parts (id serial PRIMARY KEY, note text);
    INSERT INTO parts (note) VALUES (current_setting('search_path'));
    SELECT pg_extension_config_dump('parts', 'WHERE id > 1');
    GRANT SELECT (note) ON parts TO PUBLIC;
    CREATE TYPE span AS RANGE (subtype = text);
    CREATE SCHEMA inside;
    DO 'BEGIN RAISE NOTICE ''hidden''; CREATE VIEW old AS SELECT 1; END';
    CREATE FUNCTION quiet() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
    CREATE EVENT TRIGGER quiet ON sql_drop EXECUTE FUNCTION quiet()$s$,
  'kit--1--2.sql', 'DROP VIEW old; CREATE TABLE IF NOT EXISTS parts ()',
  'kit--2--3.sql', 'ALTER TABLE parts ADD name citext', 'kit--3--4.sql', E'DROP TABLE parts;\nSELECT 1 / 0'));
--> install_extension
--> kit
SELECT version, requires FROM pg_available_extension_versions WHERE name = 'kit' ORDER BY 1;
--> version | requires
--> 1 | NULL
--> 2 | NULL
--> 3 | {citext}
--> 4 | NULL
SELECT * FROM pg_extension_update_paths('kit') WHERE source = '2' ORDER BY 2;
--> source | target | path
--> 2 | 1 | NULL
--> 2 | 3 | 2--3
--> 2 | 4 | 2--3--4
CREATE EXTENSION kit;
--> ERROR 42704: required extension "citext" is not installed
--> HINT: Use CREATE EXTENSION ... CASCADE to install required extensions too.
CREATE EXTENSION kit VERSION '1';
--> CREATE EXTENSION
SELECT note, current_setting('search_path') FROM parts;
--> note | current_setting
--> public, pg_temp | "$user", public
SELECT extconfig::regclass[], extcondition FROM pg_extension WHERE extname = 'kit';
--> extconfig | extcondition
--> {parts} | {"WHERE id > 1"}
SELECT objoid::regclass, objsubid, initprivs FROM pg_init_privs WHERE privtype = 'e';
--> objoid | objsubid | initprivs
--> parts | 2 | {=r/postgres}
DROP VIEW old;
--> ERROR 2BP01: cannot drop view old because extension kit requires it
--> HINT: You can drop extension kit instead.
DROP EVENT TRIGGER quiet;
--> ERROR 2BP01: cannot drop event trigger quiet because extension kit requires it
--> HINT: You can drop extension kit instead.
DROP SCHEMA inside;
--> ERROR 2BP01: cannot drop schema inside because extension kit requires it
--> HINT: You can drop extension kit instead.
CREATE EXTENSION citext;
--> CREATE EXTENSION
ALTER EXTENSION kit UPDATE;
--> ALTER EXTENSION
ALTER EXTENSION kit UPDATE TO '4';
--> ERROR 22012: division by zero
--> CONTEXT: extension script file "kit--3--4.sql", near line 2
ALTER EXTENSION kit UPDATE TO '1';
--> ERROR 22023: extension "kit" has no update path from version "3" to version "1"
ALTER EXTENSION kit SET SCHEMA inside;
--> ERROR 55000: cannot move extension "kit" into schema "inside" because the extension contains the schema
CREATE SCHEMA moved;
--> CREATE SCHEMA
ALTER EXTENSION kit SET SCHEMA moved;
--> ALTER EXTENSION
SELECT pg_describe_object(classid, objid, 0) COLLATE "C" AS member FROM pg_depend JOIN pg_extension e ON e.oid = refobjid
  WHERE extname = 'kit' AND deptype = 'e' ORDER BY 1;
--> member
--> cast from moved.span to moved.span_multirange
--> event trigger quiet
--> function moved.quiet()
--> function moved.span(text,text)
--> function moved.span(text,text,text)
--> function moved.span_multirange()
--> function moved.span_multirange(moved.span)
--> function moved.span_multirange(moved.span[])
--> schema inside
--> sequence moved.parts_id_seq
--> table moved.parts
--> type moved.parts
--> type moved.parts[]
--> type moved.span
--> type moved.span[]
--> type moved.span_multirange
--> type moved.span_multirange[]
ALTER EXTENSION kit DROP TABLE moved.parts;
--> ALTER EXTENSION
ALTER EXTENSION kit DROP SEQUENCE moved.parts_id_seq;
--> ALTER EXTENSION
SELECT extversion, extconfig FROM pg_extension WHERE extname = 'kit';
--> extversion | extconfig
--> 3 | NULL
SELECT cairn.remove_extension('kit');
--> ERROR 2BP01: cannot remove extension "kit" because database "postgres" uses it
--> HINT: Run DROP EXTENSION there first.
DROP EXTENSION citext CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to column name of table moved.parts
--> drop cascades to extension kit
--> DROP EXTENSION
SELECT id, to_regnamespace('inside'), (SELECT count(*) FROM pg_event_trigger) FROM moved.parts;
--> id | to_regnamespace | count
--> 1 | NULL | 0
SELECT cairn.remove_extension('kit');
--> remove_extension
--> ""
CREATE EXTENSION kit;
--> ERROR 0A000: extension "kit" is not available
--> HINT: See pg_available_extensions. "cairn extension install" adds extensions that are written in SQL.
SELECT cairn.install_extension('{"hstore.control": "", "hstore--1.sql": ""}');
--> ERROR 42939: extension "hstore" is built into Cairn
SELECT cairn.install_extension('[]');
--> ERROR 22023: files must be an object that maps the names of files to their texts
SELECT pg_extension_config_dump('moved.parts', '');
--> ERROR 0A000: pg_extension_config_dump() can only be called from an SQL script executed by CREATE EXTENSION
SELECT cairn.install_extension(json_build_object('native.control', '',
  'native--1.sql', $$CREATE FUNCTION f() RETURNS int LANGUAGE c AS 'native'$$,
  'native--2.sql', $$DO 'BEGIN CREATE FUNCTION f() RETURNS int LANGUAGE c AS ''native'';
    EXCEPTION WHEN undefined_file THEN END'$$));
--> install_extension
--> native
CREATE EXTENSION native VERSION '1';
--> ERROR 0A000: CREATE FUNCTION … LANGUAGE c is not supported by Cairn yet
--> HINT: A C function can only be another name for a function of a built-in extension.
--> CONTEXT: extension script file "native--1.sql", near line 1
CREATE EXTENSION native VERSION '2';
--> CREATE EXTENSION
