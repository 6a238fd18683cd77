-- State of a session that ends with a savepoint, an object or a privilege.
BEGIN;
SAVEPOINT a;
SET TRANSACTION READ ONLY;
ROLLBACK TO a;
SHOW transaction_read_only;
SET TRANSACTION READ ONLY;
RELEASE a;
SHOW transaction_read_only;
COMMIT;

CREATE SEQUENCE dropped;
SELECT nextval('dropped'), lastval();
DROP SEQUENCE dropped;
SELECT lastval();

CREATE ROLE session_state_owner;
CREATE SEQUENCE revoked;
ALTER SEQUENCE revoked OWNER TO session_state_owner;
SET ROLE session_state_owner;
SELECT nextval('revoked');
REVOKE ALL ON revoked FROM session_state_owner;
SELECT nextval('revoked');
SELECT lastval();
RESET ROLE;
DROP SEQUENCE revoked;
DROP ROLE session_state_owner;

-- A temporary function is found only by its qualified name.
CREATE TEMP TABLE scratch ();
CREATE FUNCTION origin() RETURNS text LANGUAGE sql AS $$SELECT 'public'$$;
CREATE FUNCTION pg_temp.origin() RETURNS text LANGUAGE sql AS $$SELECT 'temporary'$$;
SELECT origin(), pg_temp.origin();

CREATE TABLE numbered (id int NOT NULL);
ALTER TABLE numbered ALTER id ADD GENERATED ALWAYS AS IDENTITY, ALTER id SET INCREMENT 10;
INSERT INTO numbered VALUES (DEFAULT), (DEFAULT) RETURNING id;
-- The simple protocol has no parameters, not even inside a utility statement.
EXPLAIN SELECT $1 + 1;
COPY (SELECT $1 + 1) TO STDOUT;
BEGIN;
DECLARE with_parameter CURSOR FOR SELECT $1 + 1;
ROLLBACK;
