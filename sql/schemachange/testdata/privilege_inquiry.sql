-- USAGE on types, GRANTED BY, and the functions that ask about privileges.
\set VERBOSITY terse
CREATE ROLE inquiry_user;
--> CREATE ROLE
CREATE ROLE inquiry_chief SUPERUSER;
--> CREATE ROLE
SELECT rolsuper, rolreplication, rolbypassrls FROM pg_roles WHERE rolname = 'inquiry_chief';
--> rolsuper | rolreplication | rolbypassrls
--> t | f | f
GRANT CREATE ON SCHEMA public TO inquiry_user GRANTED BY inquiry_chief;
--> ERROR 0A000: grantor must be current user
GRANT CREATE ON SCHEMA public TO inquiry_user GRANTED BY inquiry_nobody;
--> ERROR 42704: role "inquiry_nobody" does not exist
GRANT CREATE ON SCHEMA public TO inquiry_user GRANTED BY CURRENT_USER;
--> GRANT
CREATE TYPE secret AS ENUM ('hush');
--> CREATE TYPE
CREATE TABLE vault (id int, old int, s secret);
--> CREATE TABLE
ALTER TABLE vault DROP COLUMN old;
--> ALTER TABLE
GRANT ALL ON ALL FUNCTIONS IN SCHEMA public TO inquiry_user;
--> GRANT
GRANT SELECT ON ALL FUNCTIONS IN SCHEMA public TO inquiry_user;
--> ERROR 0LP01: invalid privilege type SELECT for function
SELECT has_table_privilege('inquiry_user', 'vault', 'SELECT');
--> has_table_privilege
--> f
GRANT SELECT ON vault TO inquiry_user;
--> GRANT
GRANT inquiry_user TO inquiry_chief GRANTED BY inquiry_nobody;
--> ERROR 42704: role "inquiry_nobody" does not exist
GRANT inquiry_user TO inquiry_chief GRANTED BY inquiry_chief;
--> ERROR 42501: permission denied to grant privileges as role "inquiry_chief"
REVOKE USAGE ON DOMAIN secret FROM PUBLIC;
--> ERROR 42809: "secret" is not a domain
REVOKE USAGE ON TYPE secret FROM PUBLIC;
--> REVOKE
SET ROLE inquiry_user;
--> SET
SELECT has_type_privilege('secret', 'USAGE'), has_type_privilege('secret[]', 'USAGE'),
  has_type_privilege('int4', 'USAGE');
--> has_type_privilege | has_type_privilege | has_type_privilege
--> f | f | t
CREATE DOMAIN leak AS secret;
--> ERROR 42501: permission denied for type secret
CREATE TABLE leak AS SELECT s FROM vault;
--> ERROR 42501: permission denied for type secret
CREATE TABLE leak (LIKE vault);
--> ERROR 42501: permission denied for type secret
CREATE VIEW leak AS SELECT s FROM vault;
--> ERROR 42501: permission denied for type secret
CREATE FUNCTION leak(secret) RETURNS int LANGUAGE sql AS 'SELECT 1';
--> ERROR 42501: permission denied for type secret
CREATE FUNCTION leak() RETURNS secret LANGUAGE sql AS 'SELECT s FROM vault';
--> ERROR 42501: permission denied for type secret
SELECT has_column_privilege('vault', 's', 'SELECT'), has_column_privilege('vault', 2::int2, 'SELECT');
--> has_column_privilege | has_column_privilege
--> t | NULL
SELECT has_column_privilege('vault', 'old', 'SELECT');
--> ERROR 42703: column "old" of relation "vault" does not exist
SELECT has_sequence_privilege('vault', 'USAGE');
--> ERROR 42809: "vault" is not a sequence
SELECT has_table_privilege(4000000000::oid, 'vault', 'SELECT');
--> has_table_privilege
--> f
RESET ROLE;
--> RESET
DROP TABLE vault;
--> DROP TABLE
REVOKE CREATE ON SCHEMA public FROM inquiry_user;
--> REVOKE
DROP ROLE inquiry_user, inquiry_chief;
--> DROP ROLE
