-- Cairn only
SET statement_timeout = '3min';
--> SET
CREATE TABLE t (id int PRIMARY KEY, name text, secret text);
--> CREATE TABLE
INSERT INTO t VALUES (1, 'a', 'x'), (2, 'b', 'y');
--> INSERT 0 2

-- An initial scan, with a filter and a choice of columns. The first message of a feed describes the table.
SELECT c->'after' AS after FROM (
  SELECT cairn.changes('{t}', columns => '{id,name}', filter => 'id > 1', initial_scan => true, resolved => false) c
  OFFSET 1 LIMIT 1) s;
--> after
--> {"id":2,"name":"b"}

-- The changes of one row arrive in order.
SELECT set_config('test.start', clock_timestamp()::text, false) IS NOT NULL AS started;
--> started
--> t
INSERT INTO t VALUES (3, 'c');
--> INSERT 0 1
UPDATE t SET name = 'C' WHERE id = 3;
--> UPDATE 1
DELETE FROM t WHERE id = 3;
--> DELETE 1
SELECT c->'before' AS before, c->'after' AS after FROM (
  SELECT cairn.changes('{t}', since => current_setting('test.start'), before => true, resolved => false) c
  OFFSET 1 LIMIT 3) s;
--> before | after
--> null | {"id":3,"name":"c","secret":null}
--> {"id":3,"name":"c","secret":null} | {"id":3,"name":"C","secret":null}
--> {"id":3,"name":"C","secret":null} | null

SELECT cairn.changes('{t}', columns => '{missing}');
--> ERROR 42703: column "missing" of relation "t" does not exist
SELECT cairn.changes('{t}', filter => 'random() > 0.5');
--> ERROR 0A000: invalid row filter
--> DETAIL: User-defined or built-in mutable functions are not allowed.
SELECT cairn.changes('{t}', envelope => 'other');
--> ERROR 22023: envelope must be cairn or debezium
SELECT cairn.changes('{t}', since => '2200-01-01');
--> ERROR 22023: since must be between 1970 and now

CREATE ROLE guest;
--> CREATE ROLE
SET ROLE guest;
--> SET
SELECT cairn.changes('{t}');
--> ERROR 42501: must be superuser to call cairn.changes()
