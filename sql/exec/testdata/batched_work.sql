-- Work that Cairn does for many rows at once must have the results of doing it row by row.
CREATE TABLE customer (id int PRIMARY KEY, code text);
--> CREATE TABLE
INSERT INTO customer SELECT i, CASE WHEN i % 50 > 0 THEN (i % 450)::text END FROM generate_series(1, 700) i;
--> INSERT 0 700
CREATE TABLE orders (id int PRIMARY KEY, customer int, price int, code text UNIQUE);
--> CREATE TABLE
CREATE INDEX ON orders (customer);
--> CREATE INDEX
INSERT INTO orders SELECT i, CASE WHEN i < 300 THEN 5 ELSE i % 600 END, i * 37 % 101, i FROM generate_series(1, 3000) i;
--> INSERT 0 3000
ANALYZE;
--> ANALYZE
SET enable_seqscan = off;
--> SET
-- Correlated subqueries and lateral joins.
SELECT count(*), sum(o.price * c.id) FROM customer c, LATERAL (SELECT price FROM orders WHERE customer = c.id ORDER BY id DESC LIMIT 2) o;
--> count | sum
--> 1198 | 18009635
SELECT count(*), sum(o.price * c.id) FROM customer c LEFT JOIN LATERAL (SELECT price FROM orders WHERE customer = c.id AND price > 50 ORDER BY id OFFSET 1) o ON true;
--> count | sum
--> 1049 | 17134850
SELECT sum(id * (SELECT price FROM orders WHERE code = c.code LIMIT 1)), sum(id * (SELECT id FROM orders WHERE id > c.id * 4 ORDER BY id LIMIT 1)) FROM customer c;
--> sum | sum
--> 11966428 | 458559150
SELECT sum(CASE WHEN id <> 300 THEN (SELECT price FROM orders WHERE id = 3000 / (c.id - 300) LIMIT 1) END) FROM customer c;
--> sum
--> 21125
SELECT c.id, o.id FROM customer c, LATERAL (SELECT id FROM orders WHERE customer = 12 / (4 - c.id) ORDER BY id LIMIT 1) o WHERE c.id < 9 ORDER BY c.id LIMIT 3;
--> id | id
--> 1 | 604
--> 2 | 606
--> 3 | 612
BEGIN;
--> BEGIN
DELETE FROM orders WHERE id > 2500;
--> DELETE 500
INSERT INTO orders SELECT 5000 + i, i * 3, 1000 FROM generate_series(1, 200) i;
--> INSERT 0 200
UPDATE orders o SET price = (SELECT price FROM orders WHERE customer = o.customer + 1 ORDER BY id DESC LIMIT 1) WHERE id > 1000;
--> UPDATE 1700
SELECT count(*), sum(o.price * c.id) FROM customer c, LATERAL (SELECT price FROM orders WHERE customer = c.id ORDER BY id DESC LIMIT 2) o;
--> count | sum
--> 1199 | 132212290
ROLLBACK;
--> ROLLBACK
RESET enable_seqscan;
--> RESET
-- A loop leaves no gap in a sequence, however it ends.
CREATE SEQUENCE s;
--> CREATE SEQUENCE
CREATE SEQUENCE short MAXVALUE 100;
--> CREATE SEQUENCE
DO $$ BEGIN FOR i IN 1..100 LOOP ASSERT nextval('s') = i; END LOOP; END $$;
--> DO
SELECT last_value, currval('s'), nextval('s') FROM s;
--> last_value | currval | nextval
--> 100 | 100 | 101
DO $$ BEGIN FOR i IN 1..50 LOOP PERFORM nextval('s'); END LOOP; RAISE 'stop'; END $$;
--> ERROR P0001: stop
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at RAISE
SELECT last_value FROM s;
--> last_value
--> 151
DO $$ BEGIN FOR i IN 1..50 LOOP PERFORM nextval('s'); END LOOP; ASSERT (SELECT last_value FROM s) = 201; PERFORM setval('s', 10); FOR i IN 11..60 LOOP ASSERT nextval('s') = i; IF i = 45 THEN COMMIT; END IF; END LOOP; ALTER SEQUENCE s INCREMENT -2; FOR i IN 1..20 LOOP ASSERT nextval('s') = 60 - 2 * i; END LOOP; END $$;
--> DO
SELECT last_value FROM s;
--> last_value
--> 20
DO $$ BEGIN FOR i IN 1..101 LOOP ASSERT nextval('short') = i; END LOOP; END $$;
--> ERROR 2200H: nextval: reached maximum value of sequence "short" (100)
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at ASSERT
SELECT last_value FROM short;
--> last_value
--> 100
CREATE SEQUENCE altered;
--> CREATE SEQUENCE
DO $$ BEGIN FOR i IN 1..40 LOOP PERFORM nextval('altered'); END LOOP; ALTER SEQUENCE altered INCREMENT 2 MAXVALUE 200; FOR i IN 1..40 LOOP PERFORM nextval('altered'); END LOOP; DISCARD SEQUENCES; RAISE NOTICE '%', nextval('altered'); END $$;
--> NOTICE: 122
--> DO
-- An upsert sees what a function has written to its table.
CREATE TABLE seen (id int PRIMARY KEY, n int);
--> CREATE TABLE
CREATE FUNCTION also(i int) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN IF i % 3 = 0 AND i < 100 THEN INSERT INTO seen VALUES (i + 1, 100); END IF; RETURN true; END $$;
--> CREATE FUNCTION
ALTER TABLE seen ADD CHECK (also(n));
--> ALTER TABLE
INSERT INTO seen SELECT i, i FROM generate_series(1, 20) i ON CONFLICT DO NOTHING;
--> INSERT 0 14
SELECT count(*), sum(n) FROM seen;
--> count | sum
--> 20 | 741
-- Referential actions on partitions.
CREATE TABLE head (id int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE line (id int, head int REFERENCES head ON DELETE CASCADE ON UPDATE CASCADE, other int REFERENCES head ON DELETE SET NULL, CHECK (head < 1000)) PARTITION BY RANGE (id);
--> CREATE TABLE
CREATE TABLE line_1 PARTITION OF line FOR VALUES FROM (0) TO (20) PARTITION BY HASH (id);
--> CREATE TABLE
CREATE TABLE line_11 PARTITION OF line_1 FOR VALUES WITH (MODULUS 1, REMAINDER 0);
--> CREATE TABLE
CREATE TABLE line_2 (other int, head int, id int, CONSTRAINT line_head_check CHECK (head < 1000));
--> CREATE TABLE
ALTER TABLE line ATTACH PARTITION line_2 DEFAULT;
--> ALTER TABLE
CREATE TABLE fired (name text, op text, id int);
--> CREATE TABLE
CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO fired VALUES (TG_TABLE_NAME, TG_OP, OLD.id); RETURN NULL; END $$;
--> CREATE FUNCTION
CREATE TRIGGER each_row AFTER UPDATE OR DELETE ON line FOR EACH ROW EXECUTE FUNCTION fire();
--> CREATE TRIGGER
INSERT INTO head SELECT generate_series(1, 20);
--> INSERT 0 20
INSERT INTO line SELECT i, i % 15 + 1, 16 + i % 5 FROM generate_series(1, 40) i;
--> INSERT 0 40
DELETE FROM head WHERE id IN (1, 2, 3, 16, 17);
--> DELETE 5
UPDATE head SET id = id + 100 WHERE id < 8;
--> UPDATE 4
DO $$ BEGIN UPDATE head SET id = id + 1000 WHERE id BETWEEN 8 AND 12; EXCEPTION WHEN check_violation THEN RAISE NOTICE 'refused'; END $$;
--> NOTICE: refused
--> DO
CREATE TRIGGER on_partition AFTER DELETE ON line_2 EXECUTE FUNCTION fire();
--> CREATE TRIGGER
DELETE FROM head WHERE id BETWEEN 8 AND 12;
--> DELETE 5
SELECT count(*), sum(head), count(other) FROM line;
--> count | sum | count
--> 18 | 1350 | 12
SELECT name, op, count(*), sum(id) FROM fired GROUP BY 1, 2 ORDER BY 1, 2;
--> name | op | count | sum
--> line_11 | DELETE | 10 | 96
--> line_11 | UPDATE | 10 | 87
--> line_2 | DELETE | 12 | 367
--> line_2 | UPDATE | 13 | 382
-- A large transaction writes a row many times, and returns to a savepoint after a flush.
CREATE TABLE counter (id int PRIMARY KEY, n int, filler text);
--> CREATE TABLE
BEGIN;
--> BEGIN
INSERT INTO counter VALUES (0, 0);
--> INSERT 0 1
DO $$ BEGIN FOR i IN 1..50 LOOP UPDATE counter SET n = n + 1 WHERE id = 0; END LOOP; END $$;
--> DO
SAVEPOINT s;
--> SAVEPOINT
DO $$ BEGIN FOR i IN 1..50 LOOP UPDATE counter SET n = n + 1 WHERE id = 0; END LOOP; END $$;
--> DO
INSERT INTO counter SELECT i, 0, repeat('x', 1000000) FROM generate_series(1, 10) i;
--> INSERT 0 10
SELECT count(*), sum(n) FROM counter;
--> count | sum
--> 11 | 100
ROLLBACK TO s;
--> ROLLBACK
COMMIT;
--> COMMIT
SELECT count(*), sum(n) FROM counter;
--> count | sum
--> 1 | 50
