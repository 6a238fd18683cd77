-- A rule on a view depends on the tables of its actions.
CREATE TABLE target (n int);
--> CREATE TABLE
CREATE VIEW front AS SELECT 1 AS n;
--> CREATE VIEW
CREATE RULE forward AS ON INSERT TO front DO INSTEAD INSERT INTO target VALUES (new.n);
--> CREATE RULE
DROP TABLE target;
--> ERROR 2BP01: cannot drop table target because other objects depend on it
--> DETAIL: rule forward on view front depends on table target
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER TABLE target DROP n;
--> ERROR 2BP01: cannot drop column n of table target because other objects depend on it
--> DETAIL: rule forward on view front depends on column n of table target
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TABLE target CASCADE;
--> NOTICE: drop cascades to rule forward on view front
--> DROP TABLE
SELECT count(*) FROM pg_rules WHERE tablename = 'front';
--> count
--> 0
TABLE front;
--> n
--> 1

-- The parts of a database are described and reported by their names.
SET client_min_messages = error;
--> SET
CREATE SUBSCRIPTION incoming CONNECTION '' PUBLICATION p WITH (connect = false);
--> CREATE SUBSCRIPTION
SELECT pg_describe_object(tableoid, oid, 0) FROM pg_subscription;
--> pg_describe_object
--> subscription incoming
CREATE PUBLICATION outgoing;
--> CREATE PUBLICATION
RESET client_min_messages;
--> RESET
CREATE FUNCTION report() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
  RAISE NOTICE '%', (SELECT array_agg(object_type || ' ' || object_identity) FROM pg_event_trigger_dropped_objects());
END$$;
--> CREATE FUNCTION
CREATE EVENT TRIGGER report ON sql_drop EXECUTE FUNCTION report();
--> CREATE EVENT TRIGGER
DROP PUBLICATION outgoing;
--> NOTICE: {"publication outgoing"}
--> DROP PUBLICATION
