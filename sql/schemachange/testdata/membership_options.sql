-- The options of memberships, the limits of CREATEROLE, and MAINTAIN.
\set VERBOSITY terse
CREATE ROLE readers;
--> CREATE ROLE
CREATE ROLE heir;
--> CREATE ROLE
CREATE ROLE actor;
--> CREATE ROLE
CREATE ROLE manager CREATEROLE;
--> CREATE ROLE
CREATE TABLE t (a int PRIMARY KEY);
--> CREATE TABLE
GRANT SELECT, MAINTAIN ON t TO readers;
--> GRANT
GRANT readers TO heir WITH INHERIT TRUE, SET FALSE;
--> GRANT ROLE
GRANT readers TO actor WITH INHERIT FALSE, ADMIN TRUE;
--> GRANT ROLE
SELECT r, pg_has_role(r, 'readers', 'USAGE') AS usage, pg_has_role(r, 'readers', 'SET') AS set,
  has_table_privilege(r, 't', 'MAINTAIN') AS maintain FROM unnest('{heir,actor}'::name[]) r;
--> r | usage | set | maintain
--> heir | t | f | t
--> actor | f | t | f
SET SESSION AUTHORIZATION heir;
--> SET
TABLE t;
--> a
REINDEX TABLE t;
--> REINDEX
ANALYZE t;
--> ANALYZE
SET ROLE readers;
--> ERROR 42501: permission denied to set role "readers"
SET SESSION AUTHORIZATION actor;
--> SET
TABLE t;
--> ERROR 42501: permission denied for table t
REINDEX TABLE t;
--> ERROR 42501: permission denied for table t
ANALYZE t;
--> WARNING: permission denied to analyze "t", skipping it
--> ANALYZE
GRANT readers TO manager;
--> GRANT ROLE
SET ROLE readers;
--> SET
TABLE t;
--> a
SET SESSION AUTHORIZATION manager;
--> SET
CREATE ROLE own;
--> CREATE ROLE
ALTER ROLE own LOGIN;
--> ALTER ROLE
ALTER ROLE own CREATEDB;
--> ERROR 42501: permission denied to alter role
ALTER ROLE heir LOGIN;
--> ERROR 42501: permission denied to alter role
DROP ROLE heir;
--> ERROR 42501: permission denied to drop role
GRANT pg_read_all_data TO manager;
--> ERROR 42501: permission denied to grant role "pg_read_all_data"
SET ROLE own;
--> ERROR 42501: permission denied to set role "own"
SET createrole_self_grant = 'set';
--> SET
CREATE ROLE usable;
--> CREATE ROLE
SET ROLE usable;
--> SET
RESET SESSION AUTHORIZATION;
--> RESET
SELECT roleid::regrole::text, member::regrole::text, grantor::regrole::text, admin_option, inherit_option, set_option
FROM pg_auth_members WHERE roleid::regrole::text !~ '^pg_' ORDER BY 1, 2, 3;
--> roleid | member | grantor | admin_option | inherit_option | set_option
--> own | manager | postgres | t | f | f
--> readers | actor | postgres | t | f | t
--> readers | heir | postgres | f | t | f
--> readers | manager | actor | f | t | t
--> usable | manager | manager | f | f | t
--> usable | manager | postgres | t | f | f
REVOKE ADMIN OPTION FOR readers FROM actor;
--> ERROR 2BP01: dependent privileges exist
DROP ROLE actor;
--> ERROR 2BP01: role "actor" cannot be dropped because some objects depend on it
REVOKE readers FROM actor CASCADE;
--> REVOKE ROLE
SELECT pg_has_role('manager', 'readers', 'MEMBER');
--> pg_has_role
--> f
