-- GRANT, REVOKE and the enforcement of privileges.
CREATE ROLE priv_ada;
CREATE ROLE priv_bob;
CREATE ROLE priv_clerks;
GRANT priv_clerks TO priv_bob;
CREATE TABLE letters (id int PRIMARY KEY, body text);
CREATE TABLE stamps (id serial PRIMARY KEY, letter int);
INSERT INTO letters VALUES (1, 'one'), (2, 'two');
CREATE VIEW bodies AS SELECT body FROM letters;
CREATE SEQUENCE numbers;
CREATE SCHEMA office;
CREATE TABLE office.files (id int PRIMARY KEY);

SET ROLE priv_ada;
SELECT * FROM letters;
INSERT INTO letters VALUES (3, 'three');
UPDATE letters SET body = 'x';
DELETE FROM letters;
TRUNCATE letters;
SELECT * FROM bodies;
SELECT nextval('numbers');
SELECT * FROM office.files;
CREATE TABLE mine (a int);
CREATE TABLE office.mine (a int);
DROP TABLE letters;
ALTER TABLE letters ADD c int;
CREATE INDEX ON letters (body);
GRANT SELECT ON letters TO priv_bob;
COMMENT ON TABLE letters IS 'x';
RESET ROLE;

GRANT SELECT ON letters TO priv_ada;
SET ROLE priv_ada;
SELECT * FROM letters ORDER BY id;
SELECT * FROM letters FOR UPDATE;
DELETE FROM letters WHERE id = 1;
GRANT SELECT ON letters TO priv_bob;
RESET ROLE;
GRANT INSERT, UPDATE ON TABLE letters TO priv_ada WITH GRANT OPTION;
SET ROLE priv_ada;
INSERT INTO letters VALUES (3, 'three') RETURNING id;
UPDATE letters SET body = 'drei' WHERE id = 3;
DELETE FROM letters WHERE id = 3;
GRANT ALL ON letters TO priv_clerks;
GRANT DELETE ON letters TO priv_clerks;
RESET ROLE;
\dp letters
SET ROLE priv_bob;
INSERT INTO letters VALUES (4, 'four');
UPDATE letters SET body = 'vier';
UPDATE letters SET body = 'vier' WHERE id = 4;
SELECT count(*) FROM letters;
RESET ROLE;
REVOKE INSERT ON letters FROM priv_ada;
REVOKE INSERT ON letters FROM priv_ada CASCADE;
REVOKE GRANT OPTION FOR UPDATE ON letters FROM priv_ada CASCADE;
\dp letters
SET ROLE priv_bob;
INSERT INTO letters VALUES (5, 'five');
UPDATE letters SET body = 'vier';
RESET ROLE;

-- Views use their owners' privileges.
GRANT SELECT ON bodies TO priv_bob;
SET ROLE priv_bob;
SELECT * FROM bodies ORDER BY 1;
UPDATE bodies SET body = 'five';
SELECT * FROM letters;
RESET ROLE;

-- Sequences.
GRANT USAGE ON SEQUENCE numbers TO priv_bob;
SET ROLE priv_bob;
SELECT nextval('numbers');
SELECT currval('numbers');
SELECT setval('numbers', 10);
SELECT last_value FROM numbers;
RESET ROLE;
GRANT INSERT ON stamps TO priv_bob;
SET ROLE priv_bob;
INSERT INTO stamps (letter) VALUES (1);
RESET ROLE;
GRANT USAGE ON stamps_id_seq TO priv_bob;
SET ROLE priv_bob;
INSERT INTO stamps (letter) VALUES (1);
INSERT INTO stamps (letter) VALUES (1) RETURNING id;
RESET ROLE;
\dp numbers

-- Schemas.
GRANT SELECT ON office.files TO priv_bob;
SET ROLE priv_bob;
SELECT * FROM office.files;
RESET ROLE;
GRANT USAGE ON SCHEMA office TO priv_bob;
SET ROLE priv_bob;
SELECT * FROM office.files;
CREATE TABLE office.mine (a int);
RESET ROLE;
GRANT CREATE ON SCHEMA office TO priv_bob;
SET ROLE priv_bob;
CREATE TABLE office.mine (a int);
SELECT * FROM office.mine;
REVOKE SELECT ON office.mine FROM priv_bob;
SELECT * FROM office.mine;
INSERT INTO office.mine VALUES (1);
GRANT SELECT ON office.mine TO PUBLIC;
SELECT * FROM office.mine;
RESET ROLE;
\dp office.*
\dn+ office
GRANT SELECT ON ALL TABLES IN SCHEMA office TO priv_ada;
\dp office.*

-- Privileges in the catalogs.
SELECT has_table_privilege('priv_ada', 'letters', 'SELECT'), has_table_privilege('priv_ada', 'letters', 'DELETE'), has_table_privilege('priv_ada', 'letters', 'SELECT, DELETE'),
    has_table_privilege('priv_ada', 'letters', 'UPDATE WITH GRANT OPTION'), has_schema_privilege('priv_ada', 'office', 'USAGE'), has_schema_privilege('priv_bob', 'office', 'CREATE'),
    has_sequence_privilege('priv_bob', 'numbers', 'USAGE'), has_sequence_privilege('priv_bob', 'numbers', 'UPDATE');
SELECT has_table_privilege('priv_nobody', 'letters', 'SELECT');
SELECT has_table_privilege('priv_ada', 'letters', 'FLY');

-- Errors.
GRANT USAGE ON letters TO priv_ada;
GRANT FLY ON letters TO priv_ada;
GRANT SELECT ON nothing TO priv_ada;
GRANT SELECT ON letters TO priv_nobody;
GRANT SELECT ON SCHEMA office TO priv_ada;
GRANT SELECT ON letters TO PUBLIC WITH GRANT OPTION;
GRANT USAGE ON SEQUENCE letters TO priv_ada;

-- Attempts to bypass privileges.
CREATE TABLE ledger (id int PRIMARY KEY, v int);
CREATE TABLE entries (ledger int REFERENCES ledger);
GRANT UPDATE, TRUNCATE ON ledger TO priv_ada;
SET ROLE priv_ada;
UPDATE ledger SET v = 1;
UPDATE ledger SET v = 1 RETURNING 'changed';
UPDATE ledger SET v = coalesce(v, 1);
UPDATE ledger SET v = 1 RETURNING v IS NULL;
BEGIN;
LOCK TABLE ledger;
LOCK TABLE ledger IN ACCESS SHARE MODE;
ROLLBACK;
BEGIN;
LOCK TABLE entries;
ROLLBACK;
TRUNCATE ledger CASCADE;
ANALYZE ledger;
VACUUM entries;
CREATE SCHEMA studio;
RESET ROLE;
SELECT current_database() AS here \gset
GRANT CREATE ON DATABASE :here TO priv_ada;
SELECT datacl FROM pg_database WHERE datname = current_database();
REVOKE TEMPORARY, CONNECT ON DATABASE :here FROM PUBLIC;
SET ROLE priv_ada;
CREATE SCHEMA studio;
\set VERBOSITY sqlstate
CREATE TEMP TABLE passing (a int);
\set VERBOSITY default
DROP SCHEMA studio;
RESET ROLE;
REVOKE CREATE ON DATABASE :here FROM priv_ada;
DROP TABLE entries, ledger;
-- A NOINHERIT member has a group's privileges only after SET ROLE.
CREATE ROLE priv_temp NOINHERIT;
GRANT priv_clerks TO priv_temp;
CREATE TABLE joint (a int);
ALTER TABLE joint OWNER TO priv_clerks;
SET SESSION AUTHORIZATION priv_temp;
ALTER TABLE joint ADD b int;
SET ROLE priv_clerks;
ALTER TABLE joint ADD b int;
RESET SESSION AUTHORIZATION;
DROP TABLE joint;
DROP ROLE priv_temp;

-- Grants are transactional.
BEGIN;
GRANT DELETE ON letters TO priv_ada;
SELECT has_table_privilege('priv_ada', 'letters', 'DELETE');
ROLLBACK;
SELECT has_table_privilege('priv_ada', 'letters', 'DELETE');

DROP ROLE priv_ada;
DROP TABLE office.mine, office.files;
REVOKE ALL ON letters FROM priv_ada;
REVOKE ALL ON bodies, numbers, stamps, stamps_id_seq FROM priv_bob;
REVOKE ALL ON SCHEMA office FROM priv_bob;
\dp
DROP ROLE priv_ada, priv_bob;
DROP ROLE priv_clerks;
