-- Code that runs as the owner of an object leaves no work for the user who commits.
CREATE ROLE restricted_owner;
--> CREATE ROLE
CREATE SCHEMA restricted AUTHORIZATION restricted_owner;
--> CREATE SCHEMA
SET search_path = restricted;
--> SET
SET ROLE restricted_owner;
--> SET
CREATE FUNCTION key_of(x int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
  IF current_user <> 'restricted_owner' THEN RAISE EXCEPTION 'called as another role'; END IF;
  RETURN x;
END $$;
--> CREATE FUNCTION
CREATE TABLE parents (id int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE excluding (id int, EXCLUDE USING btree (key_of(id) WITH =) DEFERRABLE INITIALLY DEFERRED);
--> CREATE TABLE
CREATE TABLE unique_later (id int UNIQUE DEFERRABLE INITIALLY DEFERRED);
--> CREATE TABLE
CREATE TABLE referencing (id int REFERENCES parents DEFERRABLE INITIALLY DEFERRED);
--> CREATE TABLE
CREATE TABLE orders (statement text);
--> CREATE TABLE
CREATE FUNCTION obey(statement text) RETURNS int LANGUAGE plpgsql SET search_path = restricted
  AS $$ BEGIN EXECUTE statement; RETURN 1; END $$;
--> CREATE FUNCTION
CREATE FUNCTION obey_as_owner(statement text) RETURNS int SECURITY DEFINER RETURN obey(statement);
--> CREATE FUNCTION
CREATE MATERIALIZED VIEW obeying AS SELECT obey(statement) FROM orders;
--> SELECT 0
RESET ROLE;
--> RESET
\set VERBOSITY terse
INSERT INTO orders VALUES ('INSERT INTO excluding VALUES (1)');
--> INSERT 0 1
REFRESH MATERIALIZED VIEW obeying;
--> REFRESH MATERIALIZED VIEW
REFRESH MATERIALIZED VIEW obeying;
--> ERROR 42501: cannot fire deferred trigger within security-restricted operation
UPDATE orders SET statement = 'INSERT INTO unique_later VALUES (1)';
--> UPDATE 1
REFRESH MATERIALIZED VIEW obeying;
--> REFRESH MATERIALIZED VIEW
REFRESH MATERIALIZED VIEW obeying;
--> ERROR 42501: cannot fire deferred trigger within security-restricted operation
UPDATE orders SET statement = 'INSERT INTO referencing VALUES (1)';
--> UPDATE 1
REFRESH MATERIALIZED VIEW obeying;
--> ERROR 42501: cannot fire deferred trigger within security-restricted operation
SELECT obey_as_owner('INSERT INTO excluding VALUES (2)');
--> obey_as_owner
--> 1

-- The owner does not inherit the plan of a statement that the user has prepared.
CREATE TABLE secrets (word text);
--> CREATE TABLE
PREPARE forget AS DELETE FROM secrets;
--> PREPARE
EXECUTE forget;
--> DELETE 0
UPDATE orders SET statement = 'EXECUTE forget';
--> UPDATE 1
REFRESH MATERIALIZED VIEW obeying;
--> ERROR 42501: permission denied for table secrets
SELECT obey_as_owner('EXECUTE forget');
--> ERROR 42501: permission denied for table secrets
DEALLOCATE forget;
--> DEALLOCATE

-- ON COMMIT DELETE ROWS empties the indexes too.
CREATE TEMP TABLE fleeting (id int UNIQUE, other int) ON COMMIT DELETE ROWS;
--> CREATE TABLE
CREATE UNIQUE INDEX ON fleeting (other);
--> CREATE INDEX
INSERT INTO fleeting SELECT g, g FROM generate_series(1, 2500) g;
--> INSERT 0 2500
INSERT INTO fleeting VALUES (1, 1), (2500, 2500);
--> INSERT 0 2
SELECT count(*) FROM fleeting;
--> count
--> 0

SET client_min_messages = warning;
--> SET
DROP SCHEMA restricted CASCADE;
--> DROP SCHEMA
DROP ROLE restricted_owner;
--> DROP ROLE
