-- Role attributes, memberships and settings.
CREATE ROLE ac_admin LOGIN CONNECTION LIMIT 2 VALID UNTIL '2090-01-02 03:04:05+00';
CREATE ROLE ac_reader ADMIN ac_admin;
CREATE ROLE ac_app LOGIN NOINHERIT IN ROLE ac_reader REPLICATION BYPASSRLS;
CREATE ROLE ac_twice LOGIN NOLOGIN;
ALTER ROLE ac_app NOREPLICATION NOBYPASSRLS CONNECTION LIMIT 0 VALID UNTIL 'infinity';
ALTER ROLE ac_app CONNECTION LIMIT -2;
ALTER ROLE pg_monitor LOGIN;
DROP ROLE pg_monitor;
ALTER ROLE ac_app SET statement_timeout = '5s';
ALTER ROLE ac_app SET search_path = a, "B";
ALTER ROLE ac_app SET datestyle = 'German';
ALTER ROLE ac_app SET statement_timeout = 7000;
ALTER ROLE ac_app SET app.tenant = 'first';
ALTER ROLE ac_app IN DATABASE :DBNAME SET app.tenant = 'second';
ALTER ROLE ac_app SET nothing = 1;
ALTER ROLE ac_app SET work_mem = 'much';
ALTER ROLE ac_app SET port = 1;
ALTER DATABASE :DBNAME SET lock_timeout = '3s';
ALTER DATABASE :DBNAME SET statement_timeout = '9s';
SELECT rolname, rolinherit, rolreplication, rolbypassrls, rolconnlimit, rolvaliduntil, rolconfig
FROM pg_roles WHERE rolname ~ '^ac_' ORDER BY 1;
SELECT setrole::regrole, setdatabase <> 0, setconfig FROM pg_db_role_setting
WHERE setrole = 'ac_app'::regrole OR setdatabase = (SELECT oid FROM pg_database WHERE datname = current_database())
ORDER BY setrole::regrole::text, 2;
SELECT oid, rolname FROM pg_roles WHERE rolname ~ '^pg_' ORDER BY 1;
SELECT roleid::regrole::text, member::regrole::text, admin_option FROM pg_auth_members
WHERE roleid::regrole::text ~ '^ac_' OR member = 'pg_monitor'::regrole ORDER BY 1, 2;

-- Logins. A refusal is shown without the server's address.
\setenv PGHOST :HOST
\setenv PGPORT :PORT
\setenv PGDATABASE :DBNAME
\! psql -XAt -U ac_app -c 'SELECT 1' 2>&1 | grep -o 'FATAL.*'
\! psql -XAt -U ac_reader -c 'SELECT 1' 2>&1 | grep -o 'FATAL.*'
ALTER ROLE ac_app CONNECTION LIMIT -1;
\! psql -XAt -U ac_app -c 'SHOW statement_timeout' -c 'SHOW lock_timeout' -c 'SHOW app.tenant' -c 'SHOW search_path'
\! PGOPTIONS='-c lock_timeout=1s' psql -XAt -U ac_app -c 'SET lock_timeout = 2' -c 'RESET ALL' -c 'SHOW lock_timeout'
\! PGOPTIONS='-c role=ac_reader' psql -XAt -U ac_app -c 'SELECT session_user, current_user'
\! PGOPTIONS='-c role=postgres' psql -XAt -U ac_app -c 'SELECT current_user' 2>&1 | grep -o 'FATAL.*'
\! PGOPTIONS='-c temp_file_limit=-1' psql -XAt -U ac_app -c 'SELECT 1' 2>&1 | grep -o 'FATAL.*'
ALTER ROLE ac_app SET role = postgres;
\! psql -XAt -U ac_app -c 'SELECT current_user' 2>/dev/null
ALTER ROLE ac_app SET role = ac_reader;
\! psql -XAt -U ac_app -c 'SELECT current_user' -c 'SET ROLE NONE' -c 'SELECT current_user' -c 'RESET ROLE' -c 'SELECT current_user'
ALTER DATABASE :DBNAME CONNECTION LIMIT 1;
\! psql -XAt -U ac_app -c 'SELECT 1' 2>&1 | grep -o 'FATAL.*for database'
ALTER DATABASE :DBNAME CONNECTION LIMIT -1;
ALTER DATABASE :DBNAME RESET ALL;
ALTER ROLE ac_app SET temp_file_limit = 5;
SET ROLE ac_app;
SHOW is_superuser;
ALTER ROLE ac_app RESET ALL;
RESET ROLE;
SHOW is_superuser;
SELECT rolconfig FROM pg_roles WHERE rolname = 'ac_app';

-- The admin option.
SET ROLE ac_app;
GRANT ac_reader TO ac_admin;
SET ROLE ac_admin;
REVOKE ac_reader FROM ac_app;
GRANT ac_reader TO ac_app WITH ADMIN OPTION;
REVOKE ADMIN OPTION FOR ac_reader FROM ac_admin;
REVOKE ac_reader FROM ac_app;
RESET ROLE;
SELECT pg_has_role('ac_app', 'ac_reader', 'member with admin option'), pg_has_role('ac_app', 'ac_reader', 'usage');
GRANT ac_app TO ac_reader;
REVOKE ac_reader FROM ac_admin;

-- Column privileges follow their columns, owners and roles.
CREATE TABLE people (id int PRIMARY KEY, name text, pay int);
GRANT SELECT (id, name), UPDATE (name) ON people TO ac_admin WITH GRANT OPTION;
GRANT ALL (pay) ON people TO ac_app;
GRANT DELETE (pay) ON people TO ac_app;
GRANT SELECT (nothing) ON people TO ac_app;
SET ROLE ac_admin;
GRANT SELECT (name) ON people TO ac_reader WITH GRANT OPTION;
GRANT SELECT (pay) ON people TO ac_reader;
GRANT UPDATE (id) ON people TO ac_reader;
SET ROLE ac_reader;
GRANT SELECT (name) ON people TO ac_admin WITH GRANT OPTION;
RESET ROLE;
\dp people
REVOKE SELECT ON people FROM ac_admin;
REVOKE SELECT ON people FROM ac_admin CASCADE;
ALTER TABLE people ALTER pay TYPE bigint;
ALTER TABLE people RENAME name TO surname;
ALTER TABLE people OWNER TO ac_reader;
ALTER ROLE ac_admin RENAME TO ac_boss;
\dp people
DROP ROLE ac_boss;
ALTER TABLE people DROP surname;
DROP ROLE ac_boss;
CREATE VIEW pays WITH (security_barrier, check_option = local) AS SELECT id, pay FROM people WHERE pay > 0;
GRANT SELECT (id) ON pays TO ac_app;
CREATE OR REPLACE VIEW pays WITH (security_invoker = on) AS SELECT id, pay, 1 AS one FROM people;
ALTER VIEW pays SET (security_barrier = true), RESET (security_invoker);
ALTER VIEW pays SET (fillfactor = 50);
SELECT reloptions FROM pg_class WHERE relname = 'pays';
\dp pays

-- Default privileges.
CREATE SCHEMA shop;
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO ac_app, ac_reader;
ALTER DEFAULT PRIVILEGES IN SCHEMA shop GRANT INSERT ON TABLES TO ac_app WITH GRANT OPTION;
ALTER DEFAULT PRIVILEGES IN SCHEMA shop GRANT USAGE ON SEQUENCES TO ac_app;
ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
ALTER DEFAULT PRIVILEGES REVOKE USAGE ON TYPES FROM PUBLIC;
ALTER DEFAULT PRIVILEGES GRANT USAGE ON TYPES TO PUBLIC;
ALTER DEFAULT PRIVILEGES FOR ROLE ac_reader GRANT ALL ON SCHEMAS TO ac_app;
ALTER DEFAULT PRIVILEGES IN SCHEMA shop GRANT ALL ON SCHEMAS TO ac_app;
ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON TABLES TO ac_app;
ALTER DEFAULT PRIVILEGES GRANT SELECT (a) ON TABLES TO ac_app;
\ddp
CREATE TABLE shop.items (id serial);
CREATE VIEW shop.ids AS SELECT id FROM shop.items;
CREATE TABLE outside (id serial);
CREATE FUNCTION shop.one() RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE SCHEMA readers AUTHORIZATION ac_reader;
SELECT relname, relacl FROM pg_class WHERE relname ~ '^(items|ids|outside)' ORDER BY 1;
SELECT proacl FROM pg_proc WHERE proname = 'one';
SELECT nspacl FROM pg_namespace WHERE nspname = 'readers';

-- DROP OWNED and REASSIGN OWNED.
CREATE TABLE readers.notes (id int);
\set VERBOSITY terse
DROP ROLE ac_app;
DROP OWNED BY ac_reader;
DROP OWNED BY postgres;
REASSIGN OWNED BY ac_reader TO ac_app;
DROP OWNED BY ac_reader;
DROP ROLE ac_reader;
\dp people
\ddp
DROP OWNED BY ac_app CASCADE;
DROP ROLE ac_app;
\ddp
\dt
DROP SCHEMA shop CASCADE;

-- Temporary tables have privileges like others.
CREATE ROLE ac_guest;
CREATE TEMP TABLE scratch (a int) ON COMMIT DELETE ROWS;
SET ROLE ac_guest;
SELECT * FROM scratch;
CREATE TEMP TABLE guests (a int);
INSERT INTO guests VALUES (1);
RESET ROLE;
DROP TABLE guests;
DROP ROLE ac_guest;

-- Only the schema that a database is created with is open to everybody, whatever its name.
ALTER SCHEMA public RENAME TO first_public;
CREATE SCHEMA public;
SELECT has_schema_privilege('public', 'first_public', 'USAGE'), has_schema_privilege('public', 'public', 'USAGE');
DROP SCHEMA public;
CREATE SCHEMA closed_schema;
ALTER SCHEMA closed_schema RENAME TO public;
SELECT has_schema_privilege('public', 'public', 'USAGE');
DROP SCHEMA public;
ALTER SCHEMA first_public RENAME TO public;

-- Expressions that one role has written do not run with the privileges of another, or change its settings.
CREATE ROLE ac_author;
CREATE SCHEMA authored AUTHORIZATION ac_author;
CREATE SEQUENCE guarded;
CREATE TABLE parent (id int PRIMARY KEY);
INSERT INTO parent VALUES (1), (2), (3);
GRANT REFERENCES ON parent TO ac_author;
SET ROLE ac_author;
CREATE MATERIALIZED VIEW authored.m AS SELECT set_config('search_path', 'authored', false) WITH NO DATA;
CREATE TABLE authored.defaulted (a int DEFAULT setval('public.guarded', 2) REFERENCES parent ON DELETE SET DEFAULT);
CREATE TABLE authored.checked (a int REFERENCES parent ON UPDATE CASCADE CHECK (current_user = 'ac_author'));
INSERT INTO authored.defaulted VALUES (1);
INSERT INTO authored.checked VALUES (3);
-- Validating a constraint does not show an owner the rows that a forced policy hides.
CREATE TABLE authored.hidden (k int);
INSERT INTO authored.hidden VALUES (77), (77);
ALTER TABLE authored.hidden ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
ALTER TABLE authored.hidden ADD FOREIGN KEY (k) REFERENCES parent;
CREATE UNIQUE INDEX ON authored.hidden (k);
RESET ROLE;
REFRESH MATERIALIZED VIEW authored.m;
SHOW search_path;
DELETE FROM parent WHERE id = 1;
UPDATE parent SET id = 4 WHERE id = 3;
TABLE authored.checked;
DROP OWNED BY ac_author;
DROP ROLE ac_author;
