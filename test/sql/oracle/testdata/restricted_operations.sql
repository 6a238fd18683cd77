-- Code that runs as the owner of an object leaves no work for the user who commits.
CREATE ROLE restricted_owner;
CREATE SCHEMA restricted AUTHORIZATION restricted_owner;
SET search_path = restricted;
SET ROLE restricted_owner;
CREATE FUNCTION key_of(x int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
  IF current_user <> 'restricted_owner' THEN RAISE EXCEPTION 'called as another role'; END IF;
  RETURN x;
END $$;
CREATE TABLE parents (id int PRIMARY KEY);
CREATE TABLE excluding (id int, EXCLUDE USING btree (key_of(id) WITH =) DEFERRABLE INITIALLY DEFERRED);
CREATE TABLE unique_later (id int UNIQUE DEFERRABLE INITIALLY DEFERRED);
CREATE TABLE referencing (id int REFERENCES parents DEFERRABLE INITIALLY DEFERRED);
CREATE TABLE orders (statement text);
CREATE FUNCTION obey(statement text) RETURNS int LANGUAGE plpgsql AS $$ BEGIN EXECUTE statement; RETURN 1; END $$;
CREATE FUNCTION obey_as_owner(statement text) RETURNS int SECURITY DEFINER RETURN obey(statement);
CREATE MATERIALIZED VIEW obeying AS SELECT obey(statement) FROM orders;
RESET ROLE;
\set VERBOSITY terse
INSERT INTO orders VALUES ('INSERT INTO excluding VALUES (1)');
REFRESH MATERIALIZED VIEW obeying;
REFRESH MATERIALIZED VIEW obeying;
UPDATE orders SET statement = 'INSERT INTO unique_later VALUES (1)';
REFRESH MATERIALIZED VIEW obeying;
REFRESH MATERIALIZED VIEW obeying;
UPDATE orders SET statement = 'INSERT INTO referencing VALUES (1)';
REFRESH MATERIALIZED VIEW obeying;
SELECT obey_as_owner('INSERT INTO excluding VALUES (2)');

-- The owner does not inherit the plan of a statement that the user has prepared.
CREATE TABLE secrets (word text);
PREPARE forget AS DELETE FROM secrets;
EXECUTE forget;
UPDATE orders SET statement = 'EXECUTE forget';
REFRESH MATERIALIZED VIEW obeying;
SELECT obey_as_owner('EXECUTE forget');
DEALLOCATE forget;

-- ON COMMIT DELETE ROWS empties the indexes too.
CREATE TEMP TABLE fleeting (id int UNIQUE, other int) ON COMMIT DELETE ROWS;
CREATE UNIQUE INDEX ON fleeting (other);
INSERT INTO fleeting SELECT g, g FROM generate_series(1, 2500) g;
INSERT INTO fleeting VALUES (1, 1), (2500, 2500);
SELECT count(*) FROM fleeting;

SET client_min_messages = warning;
DROP SCHEMA restricted CASCADE;
DROP ROLE restricted_owner;
