-- GRANT, REVOKE and the enforcement of privileges.
CREATE ROLE priv_ada;
--> CREATE ROLE
CREATE ROLE priv_bob;
--> CREATE ROLE
CREATE ROLE priv_clerks;
--> CREATE ROLE
GRANT priv_clerks TO priv_bob;
--> GRANT ROLE
CREATE TABLE letters (id int PRIMARY KEY, body text);
--> CREATE TABLE
CREATE TABLE stamps (id serial PRIMARY KEY, letter int);
--> CREATE TABLE
INSERT INTO letters VALUES (1, 'one'), (2, 'two');
--> INSERT 0 2
CREATE VIEW bodies AS SELECT body FROM letters;
--> CREATE VIEW
CREATE SEQUENCE numbers;
--> CREATE SEQUENCE
CREATE SCHEMA office;
--> CREATE SCHEMA
CREATE TABLE office.files (id int PRIMARY KEY);
--> CREATE TABLE

SET ROLE priv_ada;
--> SET
SELECT * FROM letters;
--> ERROR 42501: permission denied for table letters
INSERT INTO letters VALUES (3, 'three');
--> ERROR 42501: permission denied for table letters
UPDATE letters SET body = 'x';
--> ERROR 42501: permission denied for table letters
DELETE FROM letters;
--> ERROR 42501: permission denied for table letters
TRUNCATE letters;
--> ERROR 42501: permission denied for table letters
SELECT * FROM bodies;
--> ERROR 42501: permission denied for view bodies
SELECT nextval('numbers');
--> ERROR 42501: permission denied for sequence numbers
SELECT * FROM office.files;
--> ERROR 42501 at 15: permission denied for schema office
CREATE TABLE mine (a int);
--> ERROR 42501 at 14: permission denied for schema public
CREATE TABLE office.mine (a int);
--> ERROR 42501 at 14: permission denied for schema office
DROP TABLE letters;
--> ERROR 42501: must be owner of table letters
ALTER TABLE letters ADD c int;
--> ERROR 42501: must be owner of table letters
CREATE INDEX ON letters (body);
--> ERROR 42501: must be owner of table letters
GRANT SELECT ON letters TO priv_bob;
--> ERROR 42501: permission denied for table letters
COMMENT ON TABLE letters IS 'x';
--> ERROR 42501: must be owner of table letters
RESET ROLE;
--> RESET

GRANT SELECT ON letters TO priv_ada;
--> GRANT
SET ROLE priv_ada;
--> SET
SELECT * FROM letters ORDER BY id;
--> id | body
--> 1 | one
--> 2 | two
SELECT * FROM letters FOR UPDATE;
--> ERROR 42501: permission denied for table letters
DELETE FROM letters WHERE id = 1;
--> ERROR 42501: permission denied for table letters
GRANT SELECT ON letters TO priv_bob;
--> WARNING: no privileges were granted for "letters"
--> GRANT
RESET ROLE;
--> RESET
GRANT INSERT, UPDATE ON TABLE letters TO priv_ada WITH GRANT OPTION;
--> GRANT
SET ROLE priv_ada;
--> SET
INSERT INTO letters VALUES (3, 'three') RETURNING id;
--> id
--> 3
--> INSERT 0 1
UPDATE letters SET body = 'drei' WHERE id = 3;
--> UPDATE 1
DELETE FROM letters WHERE id = 3;
--> ERROR 42501: permission denied for table letters
GRANT ALL ON letters TO priv_clerks;
--> GRANT
GRANT DELETE ON letters TO priv_clerks;
--> WARNING: no privileges were granted for "letters"
--> GRANT
RESET ROLE;
--> RESET
\dp letters
-->                                   Access privileges
-->  Schema |  Name   | Type  |     Access privileges      | Column privileges | Policies
--> --------+---------+-------+----------------------------+-------------------+----------
-->  public | letters | table | postgres=arwdDxtm/postgres+|                   |
-->         |         |       | priv_ada=a*rw*/postgres   +|                   |
-->         |         |       | priv_clerks=aw/priv_ada    |                   |
--> (1 row)
SET ROLE priv_bob;
--> SET
INSERT INTO letters VALUES (4, 'four');
--> INSERT 0 1
UPDATE letters SET body = 'vier';
--> UPDATE 4
UPDATE letters SET body = 'vier' WHERE id = 4;
--> ERROR 42501: permission denied for table letters
SELECT count(*) FROM letters;
--> ERROR 42501: permission denied for table letters
RESET ROLE;
--> RESET
REVOKE INSERT ON letters FROM priv_ada;
--> ERROR 2BP01: dependent privileges exist
--> HINT: Use CASCADE to revoke them too.
REVOKE INSERT ON letters FROM priv_ada CASCADE;
--> REVOKE
REVOKE GRANT OPTION FOR UPDATE ON letters FROM priv_ada CASCADE;
--> REVOKE
\dp letters
-->                                   Access privileges
-->  Schema |  Name   | Type  |     Access privileges      | Column privileges | Policies
--> --------+---------+-------+----------------------------+-------------------+----------
-->  public | letters | table | postgres=arwdDxtm/postgres+|                   |
-->         |         |       | priv_ada=rw/postgres       |                   |
--> (1 row)
SET ROLE priv_bob;
--> SET
INSERT INTO letters VALUES (5, 'five');
--> ERROR 42501: permission denied for table letters
UPDATE letters SET body = 'vier';
--> ERROR 42501: permission denied for table letters
RESET ROLE;
--> RESET

-- Views use their owners' privileges.
GRANT SELECT ON bodies TO priv_bob;
--> GRANT
SET ROLE priv_bob;
--> SET
SELECT * FROM bodies ORDER BY 1;
--> body
--> vier
--> vier
--> vier
--> vier
UPDATE bodies SET body = 'five';
--> ERROR 42501: permission denied for view bodies
SELECT * FROM letters;
--> ERROR 42501: permission denied for table letters
RESET ROLE;
--> RESET

-- Sequences.
GRANT USAGE ON SEQUENCE numbers TO priv_bob;
--> GRANT
SET ROLE priv_bob;
--> SET
SELECT nextval('numbers');
--> nextval
--> 1
SELECT currval('numbers');
--> currval
--> 1
SELECT setval('numbers', 10);
--> ERROR 42501: permission denied for sequence numbers
SELECT last_value FROM numbers;
--> ERROR 42501: permission denied for sequence numbers
RESET ROLE;
--> RESET
GRANT INSERT ON stamps TO priv_bob;
--> GRANT
SET ROLE priv_bob;
--> SET
INSERT INTO stamps (letter) VALUES (1);
--> ERROR 42501: permission denied for sequence stamps_id_seq
RESET ROLE;
--> RESET
GRANT USAGE ON stamps_id_seq TO priv_bob;
--> GRANT
SET ROLE priv_bob;
--> SET
INSERT INTO stamps (letter) VALUES (1);
--> INSERT 0 1
INSERT INTO stamps (letter) VALUES (1) RETURNING id;
--> ERROR 42501: permission denied for table stamps
RESET ROLE;
--> RESET
\dp numbers
-->                                  Access privileges
-->  Schema |  Name   |   Type   |   Access privileges   | Column privileges | Policies
--> --------+---------+----------+-----------------------+-------------------+----------
-->  public | numbers | sequence | postgres=rwU/postgres+|                   |
-->         |         |          | priv_bob=U/postgres   |                   |
--> (1 row)

-- Schemas.
GRANT SELECT ON office.files TO priv_bob;
--> GRANT
SET ROLE priv_bob;
--> SET
SELECT * FROM office.files;
--> ERROR 42501 at 15: permission denied for schema office
RESET ROLE;
--> RESET
GRANT USAGE ON SCHEMA office TO priv_bob;
--> GRANT
SET ROLE priv_bob;
--> SET
SELECT * FROM office.files;
--> id
CREATE TABLE office.mine (a int);
--> ERROR 42501 at 14: permission denied for schema office
RESET ROLE;
--> RESET
GRANT CREATE ON SCHEMA office TO priv_bob;
--> GRANT
SET ROLE priv_bob;
--> SET
CREATE TABLE office.mine (a int);
--> CREATE TABLE
SELECT * FROM office.mine;
--> a
REVOKE SELECT ON office.mine FROM priv_bob;
--> REVOKE
SELECT * FROM office.mine;
--> ERROR 42501: permission denied for table mine
INSERT INTO office.mine VALUES (1);
--> INSERT 0 1
GRANT SELECT ON office.mine TO PUBLIC;
--> GRANT
SELECT * FROM office.mine;
--> a
--> 1
RESET ROLE;
--> RESET
\dp office.*
-->                                  Access privileges
-->  Schema | Name  | Type  |     Access privileges      | Column privileges | Policies
--> --------+-------+-------+----------------------------+-------------------+----------
-->  office | files | table | postgres=arwdDxtm/postgres+|                   |
-->         |       |       | priv_bob=r/postgres        |                   |
-->  office | mine  | table | priv_bob=awdDxtm/priv_bob +|                   |
-->         |       |       | =r/priv_bob                |                   |
--> (2 rows)
\dn+ office
-->                     List of schemas
-->   Name  |  Owner   |  Access privileges   | Description
--> --------+----------+----------------------+-------------
-->  office | postgres | postgres=UC/postgres+|
-->         |          | priv_bob=UC/postgres |
--> (1 row)
GRANT SELECT ON ALL TABLES IN SCHEMA office TO priv_ada;
--> GRANT
\dp office.*
-->                                  Access privileges
-->  Schema | Name  | Type  |     Access privileges      | Column privileges | Policies
--> --------+-------+-------+----------------------------+-------------------+----------
-->  office | files | table | postgres=arwdDxtm/postgres+|                   |
-->         |       |       | priv_bob=r/postgres       +|                   |
-->         |       |       | priv_ada=r/postgres        |                   |
-->  office | mine  | table | priv_bob=awdDxtm/priv_bob +|                   |
-->         |       |       | =r/priv_bob               +|                   |
-->         |       |       | priv_ada=r/priv_bob        |                   |
--> (2 rows)

-- Privileges in the catalogs.
SELECT has_table_privilege('priv_ada', 'letters', 'SELECT'), has_table_privilege('priv_ada', 'letters', 'DELETE'), has_table_privilege('priv_ada', 'letters', 'SELECT, DELETE'),
    has_table_privilege('priv_ada', 'letters', 'UPDATE WITH GRANT OPTION'), has_schema_privilege('priv_ada', 'office', 'USAGE'), has_schema_privilege('priv_bob', 'office', 'CREATE'),
    has_sequence_privilege('priv_bob', 'numbers', 'USAGE'), has_sequence_privilege('priv_bob', 'numbers', 'UPDATE');
--> has_table_privilege | has_table_privilege | has_table_privilege | has_table_privilege | has_schema_privilege | has_schema_privilege | has_sequence_privilege | has_sequence_privilege
--> t | f | t | f | f | t | t | f
SELECT has_table_privilege('priv_nobody', 'letters', 'SELECT');
--> ERROR 42704: role "priv_nobody" does not exist
SELECT has_table_privilege('priv_ada', 'letters', 'FLY');
--> ERROR 22023: unrecognized privilege type: "FLY"

-- Errors.
GRANT USAGE ON letters TO priv_ada;
--> ERROR 0LP01: invalid privilege type USAGE for table
GRANT FLY ON letters TO priv_ada;
--> ERROR 42601: unrecognized privilege type "fly"
GRANT SELECT ON nothing TO priv_ada;
--> ERROR 42P01: relation "nothing" does not exist
GRANT SELECT ON letters TO priv_nobody;
--> ERROR 42704: role "priv_nobody" does not exist
GRANT SELECT ON SCHEMA office TO priv_ada;
--> ERROR 0LP01: invalid privilege type SELECT for schema
GRANT SELECT ON letters TO PUBLIC WITH GRANT OPTION;
--> ERROR 0LP01: grant options can only be granted to roles
GRANT USAGE ON SEQUENCE letters TO priv_ada;
--> ERROR 42809: "letters" is not a sequence

-- Attempts to bypass privileges.
CREATE TABLE ledger (id int PRIMARY KEY, v int);
--> CREATE TABLE
CREATE TABLE entries (ledger int REFERENCES ledger);
--> CREATE TABLE
GRANT UPDATE, TRUNCATE ON ledger TO priv_ada;
--> GRANT
SET ROLE priv_ada;
--> SET
UPDATE ledger SET v = 1;
--> UPDATE 0
UPDATE ledger SET v = 1 RETURNING 'changed';
--> ?column?
--> UPDATE 0
UPDATE ledger SET v = coalesce(v, 1);
--> ERROR 42501: permission denied for table ledger
UPDATE ledger SET v = 1 RETURNING v IS NULL;
--> ERROR 42501: permission denied for table ledger
BEGIN;
--> BEGIN
LOCK TABLE ledger;
--> LOCK TABLE
LOCK TABLE ledger IN ACCESS SHARE MODE;
--> LOCK TABLE
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
LOCK TABLE entries;
--> ERROR 42501: permission denied for table entries
ROLLBACK;
--> ROLLBACK
TRUNCATE ledger CASCADE;
--> NOTICE: truncate cascades to table "entries"
--> ERROR 42501: permission denied for table entries
ANALYZE ledger;
--> WARNING: permission denied to analyze "ledger", skipping it
--> ANALYZE
VACUUM entries;
--> WARNING: permission denied to vacuum "entries", skipping it
--> VACUUM
CREATE SCHEMA studio;
--> ERROR 42501: permission denied for database postgres
RESET ROLE;
--> RESET
SELECT current_database() AS here \gset
GRANT CREATE ON DATABASE :here TO priv_ada;
--> GRANT
SELECT datacl FROM pg_database WHERE datname = current_database();
--> datacl
--> {=Tc/postgres,postgres=CTc/postgres,priv_ada=C/postgres}
REVOKE TEMPORARY, CONNECT ON DATABASE :here FROM PUBLIC;
--> REVOKE
SET ROLE priv_ada;
--> SET
CREATE SCHEMA studio;
--> CREATE SCHEMA
\set VERBOSITY sqlstate
CREATE TEMP TABLE passing (a int);
--> ERROR 42501
\set VERBOSITY default
DROP SCHEMA studio;
--> DROP SCHEMA
RESET ROLE;
--> RESET
REVOKE CREATE ON DATABASE :here FROM priv_ada;
--> REVOKE
DROP TABLE entries, ledger;
--> DROP TABLE
-- A NOINHERIT member has a group's privileges only after SET ROLE.
CREATE ROLE priv_temp NOINHERIT;
--> CREATE ROLE
GRANT priv_clerks TO priv_temp;
--> GRANT ROLE
CREATE TABLE joint (a int);
--> CREATE TABLE
ALTER TABLE joint OWNER TO priv_clerks;
--> ALTER TABLE
SET SESSION AUTHORIZATION priv_temp;
--> SET
ALTER TABLE joint ADD b int;
--> ERROR 42501: must be owner of table joint
SET ROLE priv_clerks;
--> SET
ALTER TABLE joint ADD b int;
--> ALTER TABLE
RESET SESSION AUTHORIZATION;
--> RESET
DROP TABLE joint;
--> DROP TABLE
DROP ROLE priv_temp;
--> DROP ROLE

-- Grants are transactional.
BEGIN;
--> BEGIN
GRANT DELETE ON letters TO priv_ada;
--> GRANT
SELECT has_table_privilege('priv_ada', 'letters', 'DELETE');
--> has_table_privilege
--> t
ROLLBACK;
--> ROLLBACK
SELECT has_table_privilege('priv_ada', 'letters', 'DELETE');
--> has_table_privilege
--> f

DROP ROLE priv_ada;
--> ERROR 2BP01: role "priv_ada" cannot be dropped because some objects depend on it
--> DETAIL: privileges for table letters
--> privileges for table office.files
--> privileges for table office.mine
DROP TABLE office.mine, office.files;
--> DROP TABLE
REVOKE ALL ON letters FROM priv_ada;
--> REVOKE
REVOKE ALL ON bodies, numbers, stamps, stamps_id_seq FROM priv_bob;
--> REVOKE
REVOKE ALL ON SCHEMA office FROM priv_bob;
--> REVOKE
\dp
-->                                        Access privileges
-->  Schema |     Name      |   Type   |     Access privileges      | Column privileges | Policies
--> --------+---------------+----------+----------------------------+-------------------+----------
-->  public | bodies        | view     | postgres=arwdDxtm/postgres |                   |
-->  public | letters       | table    | postgres=arwdDxtm/postgres |                   |
-->  public | numbers       | sequence | postgres=rwU/postgres      |                   |
-->  public | stamps        | table    | postgres=arwdDxtm/postgres |                   |
-->  public | stamps_id_seq | sequence | postgres=rwU/postgres      |                   |
--> (5 rows)
DROP ROLE priv_ada, priv_bob;
--> DROP ROLE
DROP ROLE priv_clerks;
--> DROP ROLE
