-- Attempts to bypass privileges, and dependencies that are easy to miss.

-- CREATEROLE does not allow creating superusers.
CREATE ROLE rad_maker CREATEROLE;
--> CREATE ROLE
CREATE ROLE rad_boss SUPERUSER;
--> CREATE ROLE
CREATE ROLE rad_ada;
--> CREATE ROLE
CREATE ROLE rad_bob;
--> CREATE ROLE
SET ROLE rad_maker;
--> SET
CREATE ROLE rad_sneaky IN ROLE rad_boss;
--> ERROR 42501: permission denied to grant role "rad_boss"
--> DETAIL: Only roles with the SUPERUSER attribute may grant roles with the SUPERUSER attribute.
GRANT rad_boss TO rad_maker;
--> ERROR 42501: permission denied to grant role "rad_boss"
--> DETAIL: Only roles with the SUPERUSER attribute may grant roles with the SUPERUSER attribute.
-- Differs in postgres: PostgreSQL gives this error no SQLSTATE of its own, and so reports an internal error.
GRANT pg_database_owner TO rad_maker;
--> ERROR 0LP01: role "pg_database_owner" cannot have explicit members
ALTER ROLE rad_boss RENAME TO rad_nobody;
--> ERROR 42501: permission denied to rename role
--> DETAIL: Only roles with the SUPERUSER attribute may rename roles with the SUPERUSER attribute.
ALTER ROLE rad_boss PASSWORD 'x';
--> ERROR 42501: permission denied to alter role
--> DETAIL: Only roles with the SUPERUSER attribute may alter roles with the SUPERUSER attribute.
COMMENT ON ROLE rad_boss IS 'x';
--> ERROR 42501: permission denied
--> DETAIL: The current user must have the SUPERUSER attribute.
CREATE ROLE rad_fine IN ROLE rad_ada;
--> ERROR 42501: permission denied to grant role "rad_ada"
--> DETAIL: Only roles with the ADMIN option on role "rad_ada" may grant this role.
DROP ROLE rad_fine;
--> ERROR 42704: role "rad_fine" does not exist
RESET ROLE;
--> RESET

-- After switching users, a session has only the new user's memberships.
SET SESSION AUTHORIZATION rad_bob;
--> SET
SET ROLE rad_ada;
--> ERROR 42501: permission denied to set role "rad_ada"
RESET SESSION AUTHORIZATION;
--> RESET

-- A materialized view is refreshed with its owner's privileges.
CREATE TABLE hidden (a int);
--> CREATE TABLE
INSERT INTO hidden VALUES (42);
--> INSERT 0 1
GRANT CREATE ON SCHEMA public TO rad_ada;
--> GRANT
SET ROLE rad_ada;
--> SET
CREATE MATERIALIZED VIEW peep AS SELECT *, current_user AS reader FROM hidden WITH NO DATA;
--> CREATE MATERIALIZED VIEW
RESET ROLE;
--> RESET
REFRESH MATERIALIZED VIEW peep;
--> ERROR 42501: permission denied for table hidden
GRANT SELECT ON hidden TO rad_ada;
--> GRANT
REFRESH MATERIALIZED VIEW peep;
--> REFRESH MATERIALIZED VIEW
SELECT * FROM peep;
--> a | reader
--> 42 | rad_ada
SELECT current_user;
--> current_user
--> postgres

-- Names in a schema cannot be resolved without USAGE on the schema.
CREATE SCHEMA cellar;
--> CREATE SCHEMA
CREATE TABLE cellar.wine (a int);
--> CREATE TABLE
CREATE TYPE cellar.grape AS ENUM ('riesling');
--> CREATE TYPE
SET ROLE rad_ada;
--> SET
CREATE TABLE copied (LIKE cellar.wine);
--> ERROR 42501 at 27: permission denied for schema cellar
CREATE TABLE copied (a cellar.grape);
--> ERROR 42501 at 24: permission denied for schema cellar
CREATE TABLE copied (LIKE hidden);
--> CREATE TABLE
DROP TABLE copied;
--> DROP TABLE
CREATE VIEW copied AS SELECT * FROM cellar.wine;
--> ERROR 42501 at 37: permission denied for schema cellar
SELECT 'riesling'::cellar.grape;
--> ERROR 42501 at 20: permission denied for schema cellar
ALTER TABLE cellar.wine ADD b int;
--> ERROR 42501: permission denied for schema cellar
COPY cellar.wine FROM STDIN;
--> ERROR 42501: permission denied for schema cellar
SET search_path = cellar, public;
--> SET
SELECT * FROM wine;
--> ERROR 42P01 at 15: relation "wine" does not exist
RESET search_path;
--> RESET
RESET ROLE;
--> RESET
GRANT USAGE ON SCHEMA cellar TO rad_ada;
--> GRANT
REVOKE USAGE ON TYPE cellar.grape FROM public;
--> REVOKE
SET ROLE rad_ada;
--> SET
CREATE TABLE copied (a cellar.grape);
--> ERROR 42501: permission denied for type cellar.grape
SET search_path = cellar, public;
--> SET
SELECT * FROM wine;
--> ERROR 42501: permission denied for table wine
RESET search_path;
--> RESET
RESET ROLE;
--> RESET

-- Materialized views do not support all operations on tables.
CREATE MATERIALIZED VIEW one AS SELECT 1 AS a;
--> SELECT 1
CREATE UNIQUE INDEX ON one (a);
--> CREATE INDEX
ALTER TABLE one ADD b int;
--> ERROR 42809: ALTER action ADD COLUMN cannot be performed on relation "one"
--> DETAIL: This operation is not supported for materialized views.
ALTER TABLE one ADD CHECK (a > 0);
--> ERROR 42809: ALTER action ADD CONSTRAINT cannot be performed on relation "one"
--> DETAIL: This operation is not supported for materialized views.
ALTER TABLE one ALTER a SET DEFAULT 3;
--> ERROR 42809: ALTER action ALTER COLUMN ... SET DEFAULT cannot be performed on relation "one"
--> DETAIL: This operation is not supported for materialized views.
ALTER TABLE one ALTER a TYPE text;
--> ERROR 42809: ALTER action ALTER COLUMN ... SET DATA TYPE cannot be performed on relation "one"
--> DETAIL: This operation is not supported for materialized views.
CREATE TABLE points (a int REFERENCES one (a));
--> ERROR 42809: referenced relation "one" is not a table
MERGE INTO one USING (VALUES (1)) v (x) ON true WHEN MATCHED THEN DELETE;
--> ERROR 0A000: cannot execute MERGE on relation "one"
--> DETAIL: This operation is not supported for materialized views.
COPY one TO STDOUT;
--> ERROR 42809: cannot copy from materialized view "one"
--> HINT: Try the COPY (SELECT ...) TO variant.

-- The queries of materialized views and the expressions of indexes depend on types.
CREATE TYPE mood AS ENUM ('sad', 'ok');
--> CREATE TYPE
CREATE TABLE people (m mood, t text DEFAULT 'ok'::mood::text);
--> CREATE TABLE
INSERT INTO people VALUES ('sad');
--> INSERT 0 1
CREATE MATERIALIZED VIEW sadness AS SELECT m = 'sad'::mood AS sad FROM people;
--> SELECT 1
CREATE MATERIALIZED VIEW word AS SELECT 'ok'::mood::text AS x;
--> SELECT 1
ALTER TYPE mood RENAME VALUE 'sad' TO 'blue';
--> ALTER TYPE
ALTER TYPE mood RENAME TO temper;
--> ALTER TYPE
REFRESH MATERIALIZED VIEW sadness;
--> REFRESH MATERIALIZED VIEW
REFRESH MATERIALIZED VIEW word;
--> REFRESH MATERIALIZED VIEW
SELECT * FROM sadness, word;
--> sad | x
--> t | ok
DROP TYPE temper;
--> ERROR 2BP01: cannot drop type temper because other objects depend on it
--> DETAIL: column m of table people depends on type temper
--> default value for column t of table people depends on type temper
--> materialized view sadness depends on type temper
--> materialized view word depends on type temper
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
CREATE DOMAIN positive AS int CHECK (value > 0);
--> CREATE DOMAIN
CREATE TABLE measured (a int);
--> CREATE TABLE
CREATE INDEX measured_positive ON measured ((a::positive));
--> CREATE INDEX
DROP DOMAIN positive;
--> ERROR 2BP01: cannot drop type positive because other objects depend on it
--> DETAIL: index measured_positive depends on type positive
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP DOMAIN positive CASCADE;
--> NOTICE: drop cascades to index measured_positive
--> DROP DOMAIN
INSERT INTO measured VALUES (1);
--> INSERT 0 1

-- Defaults and views depend on the sequences that they name, also inside larger expressions.
CREATE SEQUENCE counter;
--> CREATE SEQUENCE
CREATE TABLE labelled (a text DEFAULT 'x' || nextval('counter'), b numeric DEFAULT nextval('counter'));
--> CREATE TABLE
CREATE VIEW next AS SELECT nextval('counter') AS n;
--> CREATE VIEW
DROP SEQUENCE counter;
--> ERROR 2BP01: cannot drop sequence counter because other objects depend on it
--> DETAIL: default value for column a of table labelled depends on sequence counter
--> default value for column b of table labelled depends on sequence counter
--> view next depends on sequence counter
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER SEQUENCE counter RENAME TO tally;
--> ALTER SEQUENCE
INSERT INTO labelled DEFAULT VALUES;
--> INSERT 0 1
SELECT * FROM labelled, next;
--> a | b | n
--> x1 | 2 | 3
DROP SEQUENCE tally CASCADE;
--> NOTICE: drop cascades to 3 other objects
--> DETAIL: drop cascades to default value for column a of table labelled
--> drop cascades to default value for column b of table labelled
--> drop cascades to view next
--> DROP SEQUENCE
INSERT INTO labelled DEFAULT VALUES;
--> INSERT 0 1
SELECT * FROM labelled;
--> a | b
--> x1 | 2
--> NULL | NULL
CREATE TABLE numbered (a serial);
--> CREATE TABLE
CREATE TABLE likewise (LIKE numbered INCLUDING DEFAULTS);
--> CREATE TABLE
DROP TABLE numbered;
--> ERROR 2BP01: cannot drop table numbered because other objects depend on it
--> DETAIL: default value for column a of table likewise depends on sequence numbered_a_seq
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.

DROP MATERIALIZED VIEW peep, one;
--> DROP MATERIALIZED VIEW
DROP TABLE hidden, people, measured, labelled, numbered, likewise CASCADE;
--> NOTICE: drop cascades to materialized view sadness
--> DROP TABLE
DROP SCHEMA cellar CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to table cellar.wine
--> drop cascades to type cellar.grape
--> DROP SCHEMA
REVOKE ALL ON SCHEMA public FROM rad_ada;
--> REVOKE
DROP ROLE rad_maker, rad_boss, rad_ada, rad_bob;
--> DROP ROLE
