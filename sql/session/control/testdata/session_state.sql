-- State of a session that ends with a savepoint, an object or a privilege.
BEGIN;
--> BEGIN
SAVEPOINT a;
--> SAVEPOINT
SET TRANSACTION READ ONLY;
--> SET
ROLLBACK TO a;
--> ROLLBACK
SHOW transaction_read_only;
--> transaction_read_only
--> off
--> SHOW
SET TRANSACTION READ ONLY;
--> SET
RELEASE a;
--> RELEASE
SHOW transaction_read_only;
--> transaction_read_only
--> off
--> SHOW
COMMIT;
--> COMMIT

CREATE SEQUENCE dropped;
--> CREATE SEQUENCE
SELECT nextval('dropped'), lastval();
--> nextval | lastval
--> 1 | 1
DROP SEQUENCE dropped;
--> DROP SEQUENCE
SELECT lastval();
--> ERROR 55000: lastval is not yet defined in this session

CREATE ROLE session_state_owner;
--> CREATE ROLE
CREATE SEQUENCE revoked;
--> CREATE SEQUENCE
ALTER SEQUENCE revoked OWNER TO session_state_owner;
--> ALTER SEQUENCE
SET ROLE session_state_owner;
--> SET
SELECT nextval('revoked');
--> nextval
--> 1
REVOKE ALL ON revoked FROM session_state_owner;
--> REVOKE
SELECT nextval('revoked');
--> ERROR 42501: permission denied for sequence revoked
SELECT lastval();
--> ERROR 42501: permission denied for sequence revoked
RESET ROLE;
--> RESET
DROP SEQUENCE revoked;
--> DROP SEQUENCE
DROP ROLE session_state_owner;
--> DROP ROLE

-- A temporary function is found only by its qualified name.
CREATE TEMP TABLE scratch ();
--> CREATE TABLE
CREATE FUNCTION origin() RETURNS text LANGUAGE sql AS $$SELECT 'public'$$;
--> CREATE FUNCTION
CREATE FUNCTION pg_temp.origin() RETURNS text LANGUAGE sql AS $$SELECT 'temporary'$$;
--> CREATE FUNCTION
SELECT origin(), pg_temp.origin();
--> origin | origin
--> public | temporary

CREATE TABLE numbered (id int NOT NULL);
--> CREATE TABLE
ALTER TABLE numbered ALTER id ADD GENERATED ALWAYS AS IDENTITY, ALTER id SET INCREMENT 10;
--> ALTER TABLE
INSERT INTO numbered VALUES (DEFAULT), (DEFAULT) RETURNING id;
--> id
--> 1
--> 11
--> INSERT 0 2
-- The simple protocol has no parameters, not even inside a utility statement.
EXPLAIN SELECT $1 + 1;
--> ERROR 42P02 at 16: there is no parameter $1
COPY (SELECT $1 + 1) TO STDOUT;
--> ERROR 42P02 at 14: there is no parameter $1
BEGIN;
--> BEGIN
DECLARE with_parameter CURSOR FOR SELECT $1 + 1;
--> ERROR 42P02 at 42: there is no parameter $1
ROLLBACK;
--> ROLLBACK
