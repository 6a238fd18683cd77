-- A subquery of DO UPDATE runs a CTE that writes to the same table.
CREATE TABLE stock (id int PRIMARY KEY, label text UNIQUE);
INSERT INTO stock VALUES (1, 'one'), (2, 'two');
WITH first AS (UPDATE stock SET label = 'inner' WHERE id = 1 RETURNING label)
INSERT INTO stock VALUES (1, 'x') ON CONFLICT (id) DO UPDATE SET label = (SELECT label || '!' FROM first) RETURNING *;
SELECT label FROM stock WHERE label > '' ORDER BY label;
WITH first AS (INSERT INTO stock VALUES (3, 'three') RETURNING label)
INSERT INTO stock VALUES (2, 'x'), (3, 'y') ON CONFLICT (id) DO UPDATE SET label = (SELECT label || '!' FROM first);
WITH first AS (DELETE FROM stock WHERE id = 2 RETURNING label)
INSERT INTO stock VALUES (1, 'x'), (2, 'y') ON CONFLICT (id) DO UPDATE SET label = (SELECT label || '!' FROM first);
SELECT * FROM stock ORDER BY id;
-- READ ONLY does not apply to temporary tables and sequences.
CREATE TEMPORARY TABLE scratch (id serial PRIMARY KEY, label text);
CREATE TEMPORARY TABLE per_transaction (id int) ON COMMIT DELETE ROWS;
CREATE TEMPORARY VIEW stock_alias AS SELECT * FROM stock;
BEGIN READ ONLY;
INSERT INTO scratch (label) SELECT label FROM stock ORDER BY id;
UPDATE scratch SET label = upper(stock.label) FROM stock WHERE stock.id = scratch.id;
COPY scratch (label) FROM STDIN;
copied
\.
DELETE FROM scratch WHERE id = 1;
SELECT * FROM scratch ORDER BY id FOR UPDATE;
INSERT INTO per_transaction VALUES (1);
COMMIT;
SELECT count(*) FROM per_transaction;
SET default_transaction_read_only = on;
INSERT INTO scratch (label) VALUES ('alone') RETURNING *;
DELETE FROM stock_alias;
WITH gone AS (DELETE FROM scratch RETURNING id) DELETE FROM stock WHERE id IN (SELECT id FROM gone);
SELECT * FROM scratch, stock FOR UPDATE;
CREATE TEMPORARY TABLE another (id int);
RESET default_transaction_read_only;
-- A VOLATILE function may compute the values of a single row from the table that the row is written to.
CREATE FUNCTION next_stock_id() RETURNS int LANGUAGE sql AS 'SELECT max(id) + 1 FROM stock';
CREATE FUNCTION last_stock_id() RETURNS int LANGUAGE sql STABLE AS 'SELECT max(id) FROM stock';
INSERT INTO stock VALUES (next_stock_id(), 'next') RETURNING *, last_stock_id();
UPDATE stock SET label = next_stock_id() WHERE id = 1;
UPDATE stock SET id = id + last_stock_id();
INSERT INTO scratch (label) SELECT next_stock_id() FROM generate_series(1, 2) RETURNING label;
SELECT * FROM stock ORDER BY id;
-- A cursor that locks rows only goes forward.
BEGIN;
DECLARE locking CURSOR FOR SELECT id FROM stock ORDER BY id FOR UPDATE;
FETCH 2 FROM locking;
SELECT is_scrollable FROM pg_cursors WHERE name = 'locking';
FETCH PRIOR FROM locking;
ROLLBACK;
PREPARE counted (int) AS SELECT label FROM stock WHERE id = $1;
EXECUTE counted (0);
EXECUTE counted (-1);
SELECT generic_plans + custom_plans FROM pg_prepared_statements WHERE name = 'counted';
