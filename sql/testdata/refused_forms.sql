-- These statements must fail, as they do in PostgreSQL.
CREATE TABLE parted (a int UNIQUE, b int) PARTITION BY RANGE (a);
--> CREATE TABLE
CREATE TABLE part PARTITION OF parted DEFAULT;
--> CREATE TABLE
INSERT INTO parted VALUES (1, 1), (2, 1);
--> INSERT 0 2
SET client_min_messages = error;
--> SET
CREATE PUBLICATION changes FOR TABLE parted;
--> CREATE PUBLICATION
INSERT INTO parted VALUES (1, 2) ON CONFLICT (a) DO UPDATE SET b = 2;
--> ERROR 55000: cannot update table "part" because it does not have a replica identity and publishes updates
--> HINT: To enable updating the table, set REPLICA IDENTITY using ALTER TABLE.
UPDATE parted SET b = 2;
--> ERROR 55000: cannot update table "part" because it does not have a replica identity and publishes updates
--> HINT: To enable updating the table, set REPLICA IDENTITY using ALTER TABLE.
DELETE FROM parted;
--> ERROR 55000: cannot delete from table "part" because it does not have a replica identity and publishes deletes
--> HINT: To enable deleting from the table, set REPLICA IDENTITY using ALTER TABLE.
MERGE INTO parted USING (VALUES (1)) v (x) ON a = x WHEN MATCHED THEN UPDATE SET b = 2;
--> ERROR 55000: cannot update table "part" because it does not have a replica identity and publishes updates
--> HINT: To enable updating the table, set REPLICA IDENTITY using ALTER TABLE.
MERGE INTO parted USING (VALUES (1)) v (x) ON a = x WHEN MATCHED THEN DELETE;
--> ERROR 55000: cannot delete from table "part" because it does not have a replica identity and publishes deletes
--> HINT: To enable deleting from the table, set REPLICA IDENTITY using ALTER TABLE.
DROP PUBLICATION changes;
--> DROP PUBLICATION
BEGIN;
--> BEGIN
DECLARE one CURSOR FOR SELECT y.a FROM part x, part y WHERE x.a < y.a FOR UPDATE OF y;
--> DECLARE CURSOR
FETCH one;
--> a
--> 2
--> FETCH 1
UPDATE part SET b = 3 WHERE CURRENT OF one RETURNING a;
--> a
--> 2
--> UPDATE 1
DECLARE two CURSOR FOR SELECT y.a FROM part x, part y WHERE x.a < y.a FOR UPDATE;
--> DECLARE CURSOR
FETCH two;
--> a
--> 2
--> FETCH 1
SAVEPOINT s;
--> SAVEPOINT
DO $$ BEGIN UPDATE part SET b = 4 WHERE CURRENT OF two; EXCEPTION WHEN invalid_cursor_state THEN END $$;
--> DO
SELECT a, b FROM part ORDER BY a;
--> a | b
--> 1 | 1
--> 2 | 3
ROLLBACK;
--> ROLLBACK
SELECT interval '-2147483648 months -2147483648 days -9223372036854775808 microseconds ago';
--> ERROR 22015 at 17: interval field value out of range: "-2147483648 months -2147483648 days -9223372036854775808 microseconds ago"
SELECT date 'J J 1520447';
--> ERROR 22007 at 13: invalid input syntax for type date: "J J 1520447"
SELECT pg_input_is_valid('-', 'regoper'), pg_input_is_valid('-', 'regoperator'), pg_input_is_valid('-', 'regproc');
--> pg_input_is_valid | pg_input_is_valid | pg_input_is_valid
--> f | f | t
CREATE INDEX ranges ON part USING brin (b);
--> CREATE INDEX
SELECT brin_summarize_range('ranges', -1);
--> ERROR 22003: block number out of range: -1
CREATE TABLE inline (a text STORAGE MAIN);
--> CREATE TABLE
CREATE TABLE outline (a text STORAGE EXTERNAL);
--> CREATE TABLE
CREATE TABLE mixed (LIKE inline INCLUDING STORAGE) INHERITS (outline);
--> ERROR 42804: column "a" has a storage parameter conflict
--> DETAIL: EXTERNAL versus MAIN
CREATE OPERATOR === (leftarg = int, rightarg = int, procedure = int4eq, commutator = =);
--> ERROR 42P13: commutator operator = is already the commutator of operator =
CREATE OPERATOR === (leftarg = int, rightarg = int, procedure = int4eq, negator = <>);
--> ERROR 42P13: negator operator <> is already the negator of operator =
