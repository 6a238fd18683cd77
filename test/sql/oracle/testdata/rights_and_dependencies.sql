-- Attempts to bypass privileges, and dependencies that are easy to miss.

-- CREATEROLE does not allow creating superusers.
CREATE ROLE rad_maker CREATEROLE;
CREATE ROLE rad_boss SUPERUSER;
CREATE ROLE rad_ada;
CREATE ROLE rad_bob;
SET ROLE rad_maker;
CREATE ROLE rad_sneaky IN ROLE rad_boss;
GRANT rad_boss TO rad_maker;
GRANT pg_database_owner TO rad_maker;
ALTER ROLE rad_boss RENAME TO rad_nobody;
ALTER ROLE rad_boss PASSWORD 'x';
COMMENT ON ROLE rad_boss IS 'x';
CREATE ROLE rad_fine IN ROLE rad_ada;
DROP ROLE rad_fine;
RESET ROLE;

-- After switching users, a session has only the new user's memberships.
SET SESSION AUTHORIZATION rad_bob;
SET ROLE rad_ada;
RESET SESSION AUTHORIZATION;

-- A materialized view is refreshed with its owner's privileges.
CREATE TABLE hidden (a int);
INSERT INTO hidden VALUES (42);
GRANT CREATE ON SCHEMA public TO rad_ada;
SET ROLE rad_ada;
CREATE MATERIALIZED VIEW peep AS SELECT *, current_user AS reader FROM hidden WITH NO DATA;
RESET ROLE;
REFRESH MATERIALIZED VIEW peep;
GRANT SELECT ON hidden TO rad_ada;
REFRESH MATERIALIZED VIEW peep;
SELECT * FROM peep;
SELECT current_user;

-- Names in a schema cannot be resolved without USAGE on the schema.
CREATE SCHEMA cellar;
CREATE TABLE cellar.wine (a int);
CREATE TYPE cellar.grape AS ENUM ('riesling');
SET ROLE rad_ada;
CREATE TABLE copied (LIKE cellar.wine);
CREATE TABLE copied (a cellar.grape);
CREATE TABLE copied (LIKE hidden);
DROP TABLE copied;
CREATE VIEW copied AS SELECT * FROM cellar.wine;
SELECT 'riesling'::cellar.grape;
ALTER TABLE cellar.wine ADD b int;
COPY cellar.wine FROM STDIN;
SET search_path = cellar, public;
SELECT * FROM wine;
RESET search_path;
RESET ROLE;
GRANT USAGE ON SCHEMA cellar TO rad_ada;
REVOKE USAGE ON TYPE cellar.grape FROM public;
SET ROLE rad_ada;
CREATE TABLE copied (a cellar.grape);
SET search_path = cellar, public;
SELECT * FROM wine;
RESET search_path;
RESET ROLE;

-- Materialized views do not support all operations on tables.
CREATE MATERIALIZED VIEW one AS SELECT 1 AS a;
CREATE UNIQUE INDEX ON one (a);
ALTER TABLE one ADD b int;
ALTER TABLE one ADD CHECK (a > 0);
ALTER TABLE one ALTER a SET DEFAULT 3;
ALTER TABLE one ALTER a TYPE text;
CREATE TABLE points (a int REFERENCES one (a));
MERGE INTO one USING (VALUES (1)) v (x) ON true WHEN MATCHED THEN DELETE;
COPY one TO STDOUT;

-- The queries of materialized views and the expressions of indexes depend on types.
CREATE TYPE mood AS ENUM ('sad', 'ok');
CREATE TABLE people (m mood, t text DEFAULT 'ok'::mood::text);
INSERT INTO people VALUES ('sad');
CREATE MATERIALIZED VIEW sadness AS SELECT m = 'sad'::mood AS sad FROM people;
CREATE MATERIALIZED VIEW word AS SELECT 'ok'::mood::text AS x;
ALTER TYPE mood RENAME VALUE 'sad' TO 'blue';
ALTER TYPE mood RENAME TO temper;
REFRESH MATERIALIZED VIEW sadness;
REFRESH MATERIALIZED VIEW word;
SELECT * FROM sadness, word;
DROP TYPE temper;
CREATE DOMAIN positive AS int CHECK (value > 0);
CREATE TABLE measured (a int);
CREATE INDEX measured_positive ON measured ((a::positive));
DROP DOMAIN positive;
DROP DOMAIN positive CASCADE;
INSERT INTO measured VALUES (1);

-- Defaults and views depend on the sequences that they name, also inside larger expressions.
CREATE SEQUENCE counter;
CREATE TABLE labelled (a text DEFAULT 'x' || nextval('counter'), b numeric DEFAULT nextval('counter'));
CREATE VIEW next AS SELECT nextval('counter') AS n;
DROP SEQUENCE counter;
ALTER SEQUENCE counter RENAME TO tally;
INSERT INTO labelled DEFAULT VALUES;
SELECT * FROM labelled, next;
DROP SEQUENCE tally CASCADE;
INSERT INTO labelled DEFAULT VALUES;
SELECT * FROM labelled;
CREATE TABLE numbered (a serial);
CREATE TABLE likewise (LIKE numbered INCLUDING DEFAULTS);
DROP TABLE numbered;

DROP MATERIALIZED VIEW peep, one;
DROP TABLE hidden, people, measured, labelled, numbered, likewise CASCADE;
DROP SCHEMA cellar CASCADE;
REVOKE ALL ON SCHEMA public FROM rad_ada;
DROP ROLE rad_maker, rad_boss, rad_ada, rad_bob;
