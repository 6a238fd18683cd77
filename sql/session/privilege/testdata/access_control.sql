-- Role attributes, memberships and settings.
CREATE ROLE ac_admin LOGIN CONNECTION LIMIT 2 VALID UNTIL '2090-01-02 03:04:05+00';
--> CREATE ROLE
CREATE ROLE ac_reader ADMIN ac_admin;
--> CREATE ROLE
CREATE ROLE ac_app LOGIN NOINHERIT IN ROLE ac_reader REPLICATION BYPASSRLS;
--> CREATE ROLE
CREATE ROLE ac_twice LOGIN NOLOGIN;
--> ERROR 42601 at 28: conflicting or redundant options
ALTER ROLE ac_app NOREPLICATION NOBYPASSRLS CONNECTION LIMIT 0 VALID UNTIL 'infinity';
--> ALTER ROLE
ALTER ROLE ac_app CONNECTION LIMIT -2;
--> ERROR 22023: invalid connection limit: -2
ALTER ROLE pg_monitor LOGIN;
--> ERROR 42939: role name "pg_monitor" is reserved
--> DETAIL: Cannot alter reserved roles.
DROP ROLE pg_monitor;
--> ERROR 2BP01: cannot drop role pg_monitor because it is required by the database system
ALTER ROLE ac_app SET statement_timeout = '605s';
--> ALTER ROLE
ALTER ROLE ac_app SET search_path = a, "B";
--> ALTER ROLE
ALTER ROLE ac_app SET datestyle = 'German';
--> ALTER ROLE
ALTER ROLE ac_app SET statement_timeout = 607000;
--> ALTER ROLE
ALTER ROLE ac_app SET app.tenant = 'first';
--> ALTER ROLE
ALTER ROLE ac_app IN DATABASE :DBNAME SET app.tenant = 'second';
--> ALTER ROLE
ALTER ROLE ac_app SET nothing = 1;
--> ERROR 42704: unrecognized configuration parameter "nothing"
ALTER ROLE ac_app SET work_mem = 'much';
--> ERROR 22023: invalid value for parameter "work_mem": "much"
ALTER ROLE ac_app SET port = 1;
--> ERROR 55P02: parameter "port" cannot be changed without restarting the server
ALTER DATABASE :DBNAME SET lock_timeout = '603s';
--> ALTER DATABASE
ALTER DATABASE :DBNAME SET statement_timeout = '609s';
--> ALTER DATABASE
SELECT rolname, rolinherit, rolreplication, rolbypassrls, rolconnlimit, rolvaliduntil, rolconfig
FROM pg_roles WHERE rolname ~ '^ac_' ORDER BY 1;
--> rolname | rolinherit | rolreplication | rolbypassrls | rolconnlimit | rolvaliduntil | rolconfig
--> ac_admin | t | f | f | 2 | 2090-01-02 03:04:05+00 | NULL
--> ac_app | f | f | f | 0 | infinity | {statement_timeout=607000,"search_path=a, \"B\"",DateStyle=German,app.tenant=first}
--> ac_reader | t | f | f | -1 | NULL | NULL
SELECT setrole::regrole, setdatabase <> 0, setconfig FROM pg_db_role_setting
WHERE setrole = 'ac_app'::regrole OR setdatabase = (SELECT oid FROM pg_database WHERE datname = current_database())
ORDER BY setrole::regrole::text, 2;
--> setrole | ?column? | setconfig
--> - | t | {lock_timeout=603s,statement_timeout=609s}
--> ac_app | f | {statement_timeout=607000,"search_path=a, \"B\"",DateStyle=German,app.tenant=first}
--> ac_app | t | {app.tenant=second}
SELECT oid, rolname FROM pg_roles WHERE rolname ~ '^pg_' ORDER BY 1;
--> oid | rolname
--> 3373 | pg_monitor
--> 3374 | pg_read_all_settings
--> 3375 | pg_read_all_stats
--> 3377 | pg_stat_scan_tables
--> 4200 | pg_signal_backend
--> 4544 | pg_checkpoint
--> 4550 | pg_use_reserved_connections
--> 4569 | pg_read_server_files
--> 4570 | pg_write_server_files
--> 4571 | pg_execute_server_program
--> 6171 | pg_database_owner
--> 6181 | pg_read_all_data
--> 6182 | pg_write_all_data
--> 6304 | pg_create_subscription
--> 6337 | pg_maintain
SELECT roleid::regrole::text, member::regrole::text, admin_option FROM pg_auth_members
WHERE roleid::regrole::text ~ '^ac_' OR member = 'pg_monitor'::regrole ORDER BY 1, 2;
--> roleid | member | admin_option
--> ac_reader | ac_admin | t
--> ac_reader | ac_app | f
--> pg_read_all_settings | pg_monitor | f
--> pg_read_all_stats | pg_monitor | f
--> pg_stat_scan_tables | pg_monitor | f

-- Logins. A refusal is shown without the server's address.
\! psql -XAt -U ac_app -c 'SELECT 1' 2>&1 | grep -o 'FATAL.*'
--> FATAL:  too many connections for role "ac_app"
\! psql -XAt -U ac_reader -c 'SELECT 1' 2>&1 | grep -o 'FATAL.*'
--> FATAL:  role "ac_reader" is not permitted to log in
ALTER ROLE ac_app CONNECTION LIMIT -1;
--> ALTER ROLE
\! psql -XAt -U ac_app -c 'SHOW statement_timeout' -c 'SHOW lock_timeout' -c 'SHOW app.tenant' -c 'SHOW search_path'
--> 607s
--> 603s
--> second
--> a, "B"
\! PGOPTIONS='-c lock_timeout=1s' psql -XAt -U ac_app -c 'SET lock_timeout = 2' -c 'RESET ALL' -c 'SHOW lock_timeout'
--> SET
--> RESET
--> 1s
\! PGOPTIONS='-c role=ac_reader' psql -XAt -U ac_app -c 'SELECT session_user, current_user'
--> ac_app|ac_reader
\! PGOPTIONS='-c role=postgres' psql -XAt -U ac_app -c 'SELECT current_user' 2>&1 | grep -o 'FATAL.*'
--> FATAL:  permission denied to set role "postgres"
\! PGOPTIONS='-c temp_file_limit=-1' psql -XAt -U ac_app -c 'SELECT 1' 2>&1 | grep -o 'FATAL.*'
--> FATAL:  permission denied to set parameter "temp_file_limit"
ALTER ROLE ac_app SET role = postgres;
--> ALTER ROLE
\! psql -XAt -U ac_app -c 'SELECT current_user' 2>/dev/null
--> ac_app
ALTER ROLE ac_app SET role = ac_reader;
--> ALTER ROLE
\! psql -XAt -U ac_app -c 'SELECT current_user' -c 'SET ROLE NONE' -c 'SELECT current_user' -c 'RESET ROLE' -c 'SELECT current_user'
--> ac_reader
--> SET
--> ac_app
--> RESET
--> ac_reader
ALTER DATABASE :DBNAME CONNECTION LIMIT 1;
--> ALTER DATABASE
\! psql -XAt -U ac_app -c 'SELECT 1' 2>&1 | grep -o 'FATAL.*for database'
--> FATAL:  too many connections for database
ALTER DATABASE :DBNAME CONNECTION LIMIT -1;
--> ALTER DATABASE
ALTER DATABASE :DBNAME RESET ALL;
--> ALTER DATABASE
ALTER ROLE ac_app SET temp_file_limit = 5;
--> ALTER ROLE
SET ROLE ac_app;
--> SET
SHOW is_superuser;
--> is_superuser
--> off
--> SHOW
ALTER ROLE ac_app RESET ALL;
--> ALTER ROLE
RESET ROLE;
--> RESET
SHOW is_superuser;
--> is_superuser
--> on
--> SHOW
SELECT rolconfig FROM pg_roles WHERE rolname = 'ac_app';
--> rolconfig
--> {app.tenant=first,temp_file_limit=5}

-- The admin option.
SET ROLE ac_app;
--> SET
GRANT ac_reader TO ac_admin;
--> ERROR 42501: permission denied to grant role "ac_reader"
--> DETAIL: Only roles with the ADMIN option on role "ac_reader" may grant this role.
SET ROLE ac_admin;
--> SET
REVOKE ac_reader FROM ac_app;
--> WARNING: role "ac_app" has not been granted membership in role "ac_reader" by role "ac_admin"
--> REVOKE ROLE
GRANT ac_reader TO ac_app WITH ADMIN OPTION;
--> GRANT ROLE
REVOKE ADMIN OPTION FOR ac_reader FROM ac_admin;
--> WARNING: role "ac_admin" has not been granted membership in role "ac_reader" by role "ac_admin"
--> REVOKE ROLE
REVOKE ac_reader FROM ac_app;
--> REVOKE ROLE
RESET ROLE;
--> RESET
SELECT pg_has_role('ac_app', 'ac_reader', 'member with admin option'), pg_has_role('ac_app', 'ac_reader', 'usage');
--> pg_has_role | pg_has_role
--> f | f
GRANT ac_app TO ac_reader;
--> ERROR 0LP01: role "ac_app" is a member of role "ac_reader"
REVOKE ac_reader FROM ac_admin;
--> REVOKE ROLE

-- Column privileges follow their columns, owners and roles.
CREATE TABLE people (id int PRIMARY KEY, name text, pay int);
--> CREATE TABLE
GRANT SELECT (id, name), UPDATE (name) ON people TO ac_admin WITH GRANT OPTION;
--> GRANT
GRANT ALL (pay) ON people TO ac_app;
--> GRANT
GRANT DELETE (pay) ON people TO ac_app;
--> ERROR 0LP01: invalid privilege type DELETE for column
GRANT SELECT (nothing) ON people TO ac_app;
--> ERROR 42703: column "nothing" of relation "people" does not exist
SET ROLE ac_admin;
--> SET
GRANT SELECT (name) ON people TO ac_reader WITH GRANT OPTION;
--> GRANT
GRANT SELECT (pay) ON people TO ac_reader;
--> ERROR 42501: permission denied for column "pay" of relation "people"
GRANT UPDATE (id) ON people TO ac_reader;
--> WARNING: no privileges were granted for column "id" of relation "people"
--> GRANT
SET ROLE ac_reader;
--> SET
GRANT SELECT (name) ON people TO ac_admin WITH GRANT OPTION;
--> ERROR 0LP01: grant options cannot be granted back to your own grantor
RESET ROLE;
--> RESET
\dp people
-->                                  Access privileges
-->  Schema |  Name  | Type  | Access privileges |    Column privileges     | Policies
--> --------+--------+-------+-------------------+--------------------------+----------
-->  public | people | table |                   | id:                     +|
-->         |        |       |                   |   ac_admin=r*/postgres  +|
-->         |        |       |                   | name:                   +|
-->         |        |       |                   |   ac_admin=r*w*/postgres+|
-->         |        |       |                   |   ac_reader=r*/ac_admin +|
-->         |        |       |                   | pay:                    +|
-->         |        |       |                   |   ac_app=arwx/postgres   |
--> (1 row)
REVOKE SELECT ON people FROM ac_admin;
--> ERROR 2BP01: dependent privileges exist
--> HINT: Use CASCADE to revoke them too.
REVOKE SELECT ON people FROM ac_admin CASCADE;
--> REVOKE
ALTER TABLE people ALTER pay TYPE bigint;
--> ALTER TABLE
ALTER TABLE people RENAME name TO surname;
--> ALTER TABLE
ALTER TABLE people OWNER TO ac_reader;
--> ALTER TABLE
ALTER ROLE ac_admin RENAME TO ac_boss;
--> ALTER ROLE
\dp people
-->                                       Access privileges
-->  Schema |  Name  | Type  |      Access privileges       |    Column privileges    | Policies
--> --------+--------+-------+------------------------------+-------------------------+----------
-->  public | people | table | ac_reader=arwdDxtm/ac_reader | surname:               +|
-->         |        |       |                              |   ac_boss=w*/ac_reader +|
-->         |        |       |                              | pay:                   +|
-->         |        |       |                              |   ac_app=arwx/ac_reader |
--> (1 row)
DROP ROLE ac_boss;
--> ERROR 2BP01: role "ac_boss" cannot be dropped because some objects depend on it
--> DETAIL: privileges for column surname of table people
ALTER TABLE people DROP surname;
--> ALTER TABLE
DROP ROLE ac_boss;
--> DROP ROLE
CREATE VIEW pays WITH (security_barrier, check_option = local) AS SELECT id, pay FROM people WHERE pay > 0;
--> CREATE VIEW
GRANT SELECT (id) ON pays TO ac_app;
--> GRANT
CREATE OR REPLACE VIEW pays WITH (security_invoker = on) AS SELECT id, pay, 1 AS one FROM people;
--> CREATE VIEW
ALTER VIEW pays SET (security_barrier = true), RESET (security_invoker);
--> ALTER VIEW
ALTER VIEW pays SET (fillfactor = 50);
--> ERROR 22023: unrecognized parameter "fillfactor"
SELECT reloptions FROM pg_class WHERE relname = 'pays';
--> reloptions
--> {security_barrier=true}
\dp pays
-->                              Access privileges
-->  Schema | Name | Type | Access privileges |  Column privileges  | Policies
--> --------+------+------+-------------------+---------------------+----------
-->  public | pays | view |                   | id:                +|
-->         |      |      |                   |   ac_app=r/postgres |
--> (1 row)

-- Default privileges.
CREATE SCHEMA shop;
--> CREATE SCHEMA
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO ac_app, ac_reader;
--> ALTER DEFAULT PRIVILEGES
ALTER DEFAULT PRIVILEGES IN SCHEMA shop GRANT INSERT ON TABLES TO ac_app WITH GRANT OPTION;
--> ALTER DEFAULT PRIVILEGES
ALTER DEFAULT PRIVILEGES IN SCHEMA shop GRANT USAGE ON SEQUENCES TO ac_app;
--> ALTER DEFAULT PRIVILEGES
ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
--> ALTER DEFAULT PRIVILEGES
ALTER DEFAULT PRIVILEGES REVOKE USAGE ON TYPES FROM PUBLIC;
--> ALTER DEFAULT PRIVILEGES
ALTER DEFAULT PRIVILEGES GRANT USAGE ON TYPES TO PUBLIC;
--> ALTER DEFAULT PRIVILEGES
ALTER DEFAULT PRIVILEGES FOR ROLE ac_reader GRANT ALL ON SCHEMAS TO ac_app;
--> ALTER DEFAULT PRIVILEGES
ALTER DEFAULT PRIVILEGES IN SCHEMA shop GRANT ALL ON SCHEMAS TO ac_app;
--> ERROR 0LP01: cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS
ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON TABLES TO ac_app;
--> ERROR 0LP01: invalid privilege type EXECUTE for relation
ALTER DEFAULT PRIVILEGES GRANT SELECT (a) ON TABLES TO ac_app;
--> ERROR 0LP01: default privileges cannot be set for columns
\ddp
-->                  Default access privileges
-->    Owner   | Schema |   Type   |     Access privileges
--> -----------+--------+----------+----------------------------
-->  ac_reader |        | schema   | ac_reader=UC/ac_reader    +
-->            |        |          | ac_app=UC/ac_reader
-->  postgres  | shop   | sequence | ac_app=U/postgres
-->  postgres  | shop   | table    | ac_app=a*/postgres
-->  postgres  |        | function | postgres=X/postgres
-->  postgres  |        | table    | postgres=arwdDxtm/postgres+
-->            |        |          | ac_reader=r/postgres      +
-->            |        |          | ac_app=r/postgres
--> (5 rows)
CREATE TABLE shop.items (id serial);
--> CREATE TABLE
CREATE VIEW shop.ids AS SELECT id FROM shop.items;
--> CREATE VIEW
CREATE TABLE outside (id serial);
--> CREATE TABLE
CREATE FUNCTION shop.one() RETURNS int LANGUAGE sql AS 'SELECT 1';
--> CREATE FUNCTION
CREATE SCHEMA readers AUTHORIZATION ac_reader;
--> CREATE SCHEMA
SELECT relname, relacl FROM pg_class WHERE relname ~ '^(items|ids|outside)' ORDER BY 1;
--> relname | relacl
--> ids | {postgres=arwdDxtm/postgres,ac_reader=r/postgres,ac_app=a*r/postgres}
--> items | {postgres=arwdDxtm/postgres,ac_reader=r/postgres,ac_app=a*r/postgres}
--> items_id_seq | {postgres=rwU/postgres,ac_app=U/postgres}
--> outside | {postgres=arwdDxtm/postgres,ac_reader=r/postgres,ac_app=r/postgres}
--> outside_id_seq | NULL
SELECT proacl FROM pg_proc WHERE proname = 'one';
--> proacl
--> {postgres=X/postgres}
SELECT nspacl FROM pg_namespace WHERE nspname = 'readers';
--> nspacl
--> {ac_reader=UC/ac_reader,ac_app=UC/ac_reader}

-- DROP OWNED and REASSIGN OWNED.
CREATE TABLE readers.notes (id int);
--> CREATE TABLE
\set VERBOSITY terse
DROP ROLE ac_app;
--> ERROR 2BP01: role "ac_app" cannot be dropped because some objects depend on it
DROP OWNED BY ac_reader;
--> ERROR 2BP01: cannot drop desired object(s) because other objects depend on them
DROP OWNED BY postgres;
--> ERROR 2BP01: cannot drop objects owned by role postgres because they are required by the database system
REASSIGN OWNED BY ac_reader TO ac_app;
--> REASSIGN OWNED
DROP OWNED BY ac_reader;
--> DROP OWNED
DROP ROLE ac_reader;
--> DROP ROLE
\dp people
-->                                  Access privileges
-->  Schema |  Name  | Type  |   Access privileges    |  Column privileges   | Policies
--> --------+--------+-------+------------------------+----------------------+----------
-->  public | people | table | ac_app=arwdDxtm/ac_app | pay:                +|
-->         |        |       |                        |   ac_app=arwx/ac_app |
--> (1 row)
\ddp
-->                  Default access privileges
-->   Owner   | Schema |   Type   |     Access privileges
--> ----------+--------+----------+----------------------------
-->  postgres | shop   | sequence | ac_app=U/postgres
-->  postgres | shop   | table    | ac_app=a*/postgres
-->  postgres |        | function | postgres=X/postgres
-->  postgres |        | table    | postgres=arwdDxtm/postgres+
-->           |        |          | ac_app=r/postgres
--> (4 rows)
DROP OWNED BY ac_app CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DROP OWNED
DROP ROLE ac_app;
--> DROP ROLE
\ddp
-->              Default access privileges
-->   Owner   | Schema |   Type   |  Access privileges
--> ----------+--------+----------+---------------------
-->  postgres |        | function | postgres=X/postgres
--> (1 row)
\dt
-->           List of relations
-->  Schema |  Name   | Type  |  Owner
--> --------+---------+-------+----------
-->  public | outside | table | postgres
--> (1 row)
DROP SCHEMA shop CASCADE;
--> NOTICE: drop cascades to 3 other objects
--> DROP SCHEMA

-- Temporary tables have privileges like others.
CREATE ROLE ac_guest;
--> CREATE ROLE
CREATE TEMP TABLE scratch (a int) ON COMMIT DELETE ROWS;
--> CREATE TABLE
SET ROLE ac_guest;
--> SET
SELECT * FROM scratch;
--> ERROR 42501: permission denied for table scratch
CREATE TEMP TABLE guests (a int);
--> CREATE TABLE
INSERT INTO guests VALUES (1);
--> INSERT 0 1
RESET ROLE;
--> RESET
DROP TABLE guests;
--> DROP TABLE
DROP ROLE ac_guest;
--> DROP ROLE

-- Only the schema that a database is created with is open to everybody, whatever its name.
ALTER SCHEMA public RENAME TO first_public;
--> ALTER SCHEMA
CREATE SCHEMA public;
--> CREATE SCHEMA
SELECT has_schema_privilege('public', 'first_public', 'USAGE'), has_schema_privilege('public', 'public', 'USAGE');
--> has_schema_privilege | has_schema_privilege
--> t | f
DROP SCHEMA public;
--> DROP SCHEMA
CREATE SCHEMA closed_schema;
--> CREATE SCHEMA
ALTER SCHEMA closed_schema RENAME TO public;
--> ALTER SCHEMA
SELECT has_schema_privilege('public', 'public', 'USAGE');
--> has_schema_privilege
--> f
DROP SCHEMA public;
--> DROP SCHEMA
ALTER SCHEMA first_public RENAME TO public;
--> ALTER SCHEMA

-- Expressions that one role has written do not run with the privileges of another, or change its settings.
CREATE ROLE ac_author;
--> CREATE ROLE
CREATE SCHEMA authored AUTHORIZATION ac_author;
--> CREATE SCHEMA
CREATE SEQUENCE guarded;
--> CREATE SEQUENCE
CREATE TABLE parent (id int PRIMARY KEY);
--> CREATE TABLE
INSERT INTO parent VALUES (1), (2), (3);
--> INSERT 0 3
GRANT REFERENCES ON parent TO ac_author;
--> GRANT
SET ROLE ac_author;
--> SET
CREATE MATERIALIZED VIEW authored.m AS SELECT set_config('search_path', 'authored', false) WITH NO DATA;
--> CREATE MATERIALIZED VIEW
CREATE TABLE authored.defaulted (a int DEFAULT setval('public.guarded', 2) REFERENCES parent ON DELETE SET DEFAULT);
--> CREATE TABLE
CREATE TABLE authored.checked (a int REFERENCES parent ON UPDATE CASCADE CHECK (current_user = 'ac_author'));
--> CREATE TABLE
INSERT INTO authored.defaulted VALUES (1);
--> INSERT 0 1
INSERT INTO authored.checked VALUES (3);
--> INSERT 0 1
-- Validating a constraint does not show an owner the rows that a forced policy hides.
CREATE TABLE authored.hidden (k int);
--> CREATE TABLE
INSERT INTO authored.hidden VALUES (77), (77);
--> INSERT 0 2
ALTER TABLE authored.hidden ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
--> ALTER TABLE
ALTER TABLE authored.hidden ADD FOREIGN KEY (k) REFERENCES parent;
--> ERROR 23503: insert or update on table "hidden" violates foreign key constraint "hidden_k_fkey"
CREATE UNIQUE INDEX ON authored.hidden (k);
--> ERROR 23505: could not create unique index "hidden_k_idx"
RESET ROLE;
--> RESET
REFRESH MATERIALIZED VIEW authored.m;
--> REFRESH MATERIALIZED VIEW
SHOW search_path;
--> search_path
--> "$user", public
--> SHOW
DELETE FROM parent WHERE id = 1;
--> ERROR 42501: permission denied for sequence guarded
UPDATE parent SET id = 4 WHERE id = 3;
--> UPDATE 1
TABLE authored.checked;
--> a
--> 4
DROP OWNED BY ac_author;
--> DROP OWNED
DROP ROLE ac_author;
--> DROP ROLE
