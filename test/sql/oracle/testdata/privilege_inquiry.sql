-- USAGE on types, GRANTED BY, and the functions that ask about privileges.
\set VERBOSITY terse
CREATE ROLE inquiry_user;
CREATE ROLE inquiry_chief SUPERUSER;
SELECT rolsuper, rolreplication, rolbypassrls FROM pg_roles WHERE rolname = 'inquiry_chief';
GRANT CREATE ON SCHEMA public TO inquiry_user GRANTED BY inquiry_chief;
GRANT CREATE ON SCHEMA public TO inquiry_user GRANTED BY inquiry_nobody;
GRANT CREATE ON SCHEMA public TO inquiry_user GRANTED BY CURRENT_USER;
CREATE TYPE secret AS ENUM ('hush');
CREATE TABLE vault (id int, old int, s secret);
ALTER TABLE vault DROP COLUMN old;
GRANT ALL ON ALL FUNCTIONS IN SCHEMA public TO inquiry_user;
GRANT SELECT ON ALL FUNCTIONS IN SCHEMA public TO inquiry_user;
SELECT has_table_privilege('inquiry_user', 'vault', 'SELECT');
GRANT SELECT ON vault TO inquiry_user;
GRANT inquiry_user TO inquiry_chief GRANTED BY inquiry_nobody;
GRANT inquiry_user TO inquiry_chief GRANTED BY inquiry_chief;
REVOKE USAGE ON DOMAIN secret FROM PUBLIC;
REVOKE USAGE ON TYPE secret FROM PUBLIC;
SET ROLE inquiry_user;
SELECT has_type_privilege('secret', 'USAGE'), has_type_privilege('secret[]', 'USAGE'),
  has_type_privilege('int4', 'USAGE');
CREATE DOMAIN leak AS secret;
CREATE TABLE leak AS SELECT s FROM vault;
CREATE TABLE leak (LIKE vault);
CREATE VIEW leak AS SELECT s FROM vault;
CREATE FUNCTION leak(secret) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION leak() RETURNS secret LANGUAGE sql AS 'SELECT s FROM vault';
SELECT has_column_privilege('vault', 's', 'SELECT'), has_column_privilege('vault', 2::int2, 'SELECT');
SELECT has_column_privilege('vault', 'old', 'SELECT');
SELECT has_sequence_privilege('vault', 'USAGE');
SELECT has_table_privilege(4000000000::oid, 'vault', 'SELECT');
RESET ROLE;
DROP TABLE vault;
REVOKE CREATE ON SCHEMA public FROM inquiry_user;
DROP ROLE inquiry_user, inquiry_chief;
