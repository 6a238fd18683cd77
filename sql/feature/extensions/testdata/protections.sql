-- Cairn only
\set VERBOSITY terse
SELECT count(cairn.install_extension(
    json_build_object(name || '.control', E'default_version = 1\n' || control, name || '--1.sql', script)))
  FROM (VALUES ('guarded', '', ''), ('plain', 'superuser = false', 'CREATE TABLE mine ()'),
    ('trusting', 'trusted = true', $$CREATE TABLE log (who text, owner text, place text);
      INSERT INTO log VALUES (current_user, '@extowner@', '@extschema@'); GRANT SELECT ON log TO PUBLIC$$),
    ('replaces', 'trusted = true', 'CREATE OR REPLACE FUNCTION planted() RETURNS int RETURN 1'),
    ('skips', 'trusted = true', 'CREATE TABLE IF NOT EXISTS planted ()'), ('commits', '', 'COMMIT'),
    ('nests', '', 'CREATE EXTENSION guarded'), ('vanishes', '', 'DROP EXTENSION vanishes'),
    ('circular', 'requires = circular', ''), ('fixed', 'schema = home', '')) p(name, control, script);
--> count
--> 10
CREATE EXTENSION commits;
--> ERROR 0A000: transaction control statements are not allowed within an extension script
CREATE EXTENSION nests;
--> ERROR 0A000: nested CREATE EXTENSION is not supported
CREATE EXTENSION vanishes;
--> ERROR 55000: cannot drop extension "vanishes" because it is being modified
CREATE EXTENSION circular CASCADE;
--> ERROR 42P19: cyclic dependency detected between extensions "circular" and "circular"
CREATE EXTENSION fixed SCHEMA public;
--> ERROR 0A000: extension "fixed" must be installed in schema "home"
CREATE ROLE ann;
--> CREATE ROLE
SET ROLE ann;
--> SET
SELECT cairn.install_extension('{"x.control": "", "x--1.sql": ""}');
--> ERROR 42501: must be superuser to call cairn.install_extension()
SELECT cairn.remove_extension('plain');
--> ERROR 42501: must be superuser to call cairn.remove_extension()
CREATE EXTENSION trusting;
--> ERROR 42501: permission denied to create extension "trusting"
CREATE EXTENSION plain;
--> ERROR 42501: permission denied for schema public
CREATE EXTENSION plain SCHEMA pg_catalog;
--> ERROR 42501: permission denied to create in schema "pg_catalog"
RESET ROLE;
--> RESET
GRANT CREATE ON DATABASE postgres TO ann;
--> GRANT
SET ROLE ann;
--> SET
CREATE SCHEMA ann;
--> CREATE SCHEMA
CREATE SCHEMA "a'b";
--> CREATE SCHEMA
CREATE SCHEMA "$user";
--> CREATE SCHEMA
CREATE EXTENSION guarded;
--> ERROR 42501: permission denied to create extension "guarded"
CREATE EXTENSION plain;
--> CREATE EXTENSION
CREATE EXTENSION trusting SCHEMA "a'b";
--> ERROR 22P02: invalid character in extension "trusting" schema: must not contain any of ""$'\"
CREATE EXTENSION trusting SCHEMA "$user";
--> ERROR 42939: unacceptable extension schema name "$user"
CREATE TEMP TABLE log (who text, owner text, place text);
--> CREATE TABLE
CREATE EXTENSION trusting;
--> CREATE EXTENSION
SELECT *, current_user FROM ann.log;
--> who | owner | place | current_user
--> postgres | ann | ann | ann
SELECT tablename, tableowner FROM pg_tables WHERE schemaname = 'ann' ORDER BY 1;
--> tablename | tableowner
--> log | postgres
--> mine | ann
CREATE FUNCTION planted() RETURNS int RETURN 0;
--> CREATE FUNCTION
CREATE TABLE planted ();
--> CREATE TABLE
CREATE EXTENSION replaces;
--> ERROR 55000: function planted() is not a member of extension "replaces"
CREATE EXTENSION skips;
--> ERROR 55000: table planted is not a member of extension "skips"
SELECT current_user, current_setting('search_path');
--> current_user | current_setting
--> ann | "$user", public
