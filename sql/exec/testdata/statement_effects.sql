-- A subquery of DO UPDATE runs a CTE that writes to the same table.
CREATE TABLE stock (id int PRIMARY KEY, label text UNIQUE);
--> CREATE TABLE
INSERT INTO stock VALUES (1, 'one'), (2, 'two');
--> INSERT 0 2
WITH first AS (UPDATE stock SET label = 'inner' WHERE id = 1 RETURNING label)
INSERT INTO stock VALUES (1, 'x') ON CONFLICT (id) DO UPDATE SET label = (SELECT label || '!' FROM first) RETURNING *;
--> id | label
--> INSERT 0 0
SELECT label FROM stock WHERE label > '' ORDER BY label;
--> label
--> inner
--> two
WITH first AS (INSERT INTO stock VALUES (3, 'three') RETURNING label)
INSERT INTO stock VALUES (2, 'x'), (3, 'y') ON CONFLICT (id) DO UPDATE SET label = (SELECT label || '!' FROM first);
--> ERROR 21000: ON CONFLICT DO UPDATE command cannot affect row a second time
--> HINT: Ensure that no rows proposed for insertion within the same command have duplicate constrained values.
WITH first AS (DELETE FROM stock WHERE id = 2 RETURNING label)
INSERT INTO stock VALUES (1, 'x'), (2, 'y') ON CONFLICT (id) DO UPDATE SET label = (SELECT label || '!' FROM first);
--> INSERT 0 2
SELECT * FROM stock ORDER BY id;
--> id | label
--> 1 | two!
--> 2 | y
-- READ ONLY does not apply to temporary tables and sequences.
CREATE TEMPORARY TABLE scratch (id serial PRIMARY KEY, label text);
--> CREATE TABLE
CREATE TEMPORARY TABLE per_transaction (id int) ON COMMIT DELETE ROWS;
--> CREATE TABLE
CREATE TEMPORARY VIEW stock_alias AS SELECT * FROM stock;
--> CREATE VIEW
BEGIN READ ONLY;
--> BEGIN
INSERT INTO scratch (label) SELECT label FROM stock ORDER BY id;
--> INSERT 0 2
UPDATE scratch SET label = upper(stock.label) FROM stock WHERE stock.id = scratch.id;
--> UPDATE 2
COPY scratch (label) FROM STDIN;
copied
\.
--> COPY 1
DELETE FROM scratch WHERE id = 1;
--> DELETE 1
SELECT * FROM scratch ORDER BY id FOR UPDATE;
--> id | label
--> 2 | Y
--> 3 | copied
INSERT INTO per_transaction VALUES (1);
--> INSERT 0 1
COMMIT;
--> COMMIT
SELECT count(*) FROM per_transaction;
--> count
--> 0
SET default_transaction_read_only = on;
--> SET
INSERT INTO scratch (label) VALUES ('alone') RETURNING *;
--> id | label
--> 4 | alone
--> INSERT 0 1
DELETE FROM stock_alias;
--> ERROR 25006: cannot execute DELETE in a read-only transaction
WITH gone AS (DELETE FROM scratch RETURNING id) DELETE FROM stock WHERE id IN (SELECT id FROM gone);
--> ERROR 25006: cannot execute DELETE in a read-only transaction
SELECT * FROM scratch, stock FOR UPDATE;
--> ERROR 25006: cannot execute SELECT FOR UPDATE in a read-only transaction
CREATE TEMPORARY TABLE another (id int);
--> ERROR 25006: cannot execute CREATE TABLE in a read-only transaction
RESET default_transaction_read_only;
--> RESET
-- A VOLATILE function may compute the values of a single row from the table that the row is written to.
CREATE FUNCTION next_stock_id() RETURNS int LANGUAGE sql AS 'SELECT max(id) + 1 FROM stock';
--> CREATE FUNCTION
CREATE FUNCTION last_stock_id() RETURNS int LANGUAGE sql STABLE AS 'SELECT max(id) FROM stock';
--> CREATE FUNCTION
INSERT INTO stock VALUES (next_stock_id(), 'next') RETURNING *, last_stock_id();
--> id | label | last_stock_id
--> 3 | next | 2
--> INSERT 0 1
UPDATE stock SET label = next_stock_id() WHERE id = 1;
--> UPDATE 1
UPDATE stock SET id = id + last_stock_id();
--> UPDATE 3
INSERT INTO scratch (label) SELECT next_stock_id() FROM generate_series(1, 2) RETURNING label;
--> label
--> 7
--> 7
--> INSERT 0 2
SELECT * FROM stock ORDER BY id;
--> id | label
--> 4 | 4
--> 5 | y
--> 6 | next
-- A cursor that locks rows only goes forward.
BEGIN;
--> BEGIN
DECLARE locking CURSOR FOR SELECT id FROM stock ORDER BY id FOR UPDATE;
--> DECLARE CURSOR
FETCH 2 FROM locking;
--> id
--> 4
--> 5
--> FETCH 2
SELECT is_scrollable FROM pg_cursors WHERE name = 'locking';
--> is_scrollable
--> f
FETCH PRIOR FROM locking;
--> ERROR 55000: cursor can only scan forward
--> HINT: Declare it with SCROLL option to enable backward scan.
ROLLBACK;
--> ROLLBACK
PREPARE counted (int) AS SELECT label FROM stock WHERE id = $1;
--> PREPARE
EXECUTE counted (0);
--> label
EXECUTE counted (-1);
--> label
SELECT generic_plans + custom_plans FROM pg_prepared_statements WHERE name = 'counted';
--> ?column?
--> 2
