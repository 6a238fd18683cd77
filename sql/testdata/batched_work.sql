-- Work that Cairn does for many rows at once must have the results of doing it row by row.
CREATE TABLE customer (id int PRIMARY KEY, code text);
INSERT INTO customer SELECT i, CASE WHEN i % 50 > 0 THEN (i % 450)::text END FROM generate_series(1, 700) i;
CREATE TABLE orders (id int PRIMARY KEY, customer int, price int, code text UNIQUE);
CREATE INDEX ON orders (customer);
INSERT INTO orders SELECT i, CASE WHEN i < 300 THEN 5 ELSE i % 600 END, i * 37 % 101, i FROM generate_series(1, 3000) i;
ANALYZE;
SET enable_seqscan = off;
-- Correlated subqueries and lateral joins.
SELECT count(*), sum(o.price * c.id) FROM customer c, LATERAL (SELECT price FROM orders WHERE customer = c.id ORDER BY id DESC LIMIT 2) o;
SELECT count(*), sum(o.price * c.id) FROM customer c LEFT JOIN LATERAL (SELECT price FROM orders WHERE customer = c.id AND price > 50 ORDER BY id OFFSET 1) o ON true;
SELECT sum(id * (SELECT price FROM orders WHERE code = c.code LIMIT 1)), sum(id * (SELECT id FROM orders WHERE id > c.id * 4 ORDER BY id LIMIT 1)) FROM customer c;
SELECT sum(CASE WHEN id <> 300 THEN (SELECT price FROM orders WHERE id = 3000 / (c.id - 300) LIMIT 1) END) FROM customer c;
SELECT c.id, o.id FROM customer c, LATERAL (SELECT id FROM orders WHERE customer = 12 / (4 - c.id) ORDER BY id LIMIT 1) o WHERE c.id < 9 ORDER BY c.id LIMIT 3;
BEGIN;
DELETE FROM orders WHERE id > 2500;
INSERT INTO orders SELECT 5000 + i, i * 3, 1000 FROM generate_series(1, 200) i;
UPDATE orders o SET price = (SELECT price FROM orders WHERE customer = o.customer + 1 ORDER BY id DESC LIMIT 1) WHERE id > 1000;
SELECT count(*), sum(o.price * c.id) FROM customer c, LATERAL (SELECT price FROM orders WHERE customer = c.id ORDER BY id DESC LIMIT 2) o;
ROLLBACK;
RESET enable_seqscan;
-- A loop leaves no gap in a sequence, however it ends.
CREATE SEQUENCE s;
CREATE SEQUENCE short MAXVALUE 100;
DO $$ BEGIN FOR i IN 1..100 LOOP ASSERT nextval('s') = i; END LOOP; END $$;
SELECT last_value, currval('s'), nextval('s') FROM s;
DO $$ BEGIN FOR i IN 1..50 LOOP PERFORM nextval('s'); END LOOP; RAISE 'stop'; END $$;
SELECT last_value FROM s;
DO $$ BEGIN FOR i IN 1..50 LOOP PERFORM nextval('s'); END LOOP; ASSERT (SELECT last_value FROM s) = 201; PERFORM setval('s', 10); FOR i IN 11..60 LOOP ASSERT nextval('s') = i; IF i = 45 THEN COMMIT; END IF; END LOOP; ALTER SEQUENCE s INCREMENT -2; FOR i IN 1..20 LOOP ASSERT nextval('s') = 60 - 2 * i; END LOOP; END $$;
SELECT last_value FROM s;
DO $$ BEGIN FOR i IN 1..101 LOOP ASSERT nextval('short') = i; END LOOP; END $$;
SELECT last_value FROM short;
-- An upsert sees what a function has written to its table.
CREATE TABLE seen (id int PRIMARY KEY, n int);
CREATE FUNCTION also(i int) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN IF i % 3 = 0 AND i < 100 THEN INSERT INTO seen VALUES (i + 1, 100); END IF; RETURN true; END $$;
ALTER TABLE seen ADD CHECK (also(n));
INSERT INTO seen SELECT i, i FROM generate_series(1, 20) i ON CONFLICT DO NOTHING;
SELECT count(*), sum(n) FROM seen;
-- Referential actions on partitions.
CREATE TABLE head (id int PRIMARY KEY);
CREATE TABLE line (id int, head int REFERENCES head ON DELETE CASCADE ON UPDATE CASCADE, other int REFERENCES head ON DELETE SET NULL, CHECK (head < 1000)) PARTITION BY RANGE (id);
CREATE TABLE line_1 PARTITION OF line FOR VALUES FROM (0) TO (20) PARTITION BY HASH (id);
CREATE TABLE line_11 PARTITION OF line_1 FOR VALUES WITH (MODULUS 1, REMAINDER 0);
CREATE TABLE line_2 (other int, head int, id int, CONSTRAINT line_head_check CHECK (head < 1000));
ALTER TABLE line ATTACH PARTITION line_2 DEFAULT;
CREATE TABLE fired (name text, op text, id int);
CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO fired VALUES (TG_TABLE_NAME, TG_OP, OLD.id); RETURN NULL; END $$;
CREATE TRIGGER each_row AFTER UPDATE OR DELETE ON line FOR EACH ROW EXECUTE FUNCTION fire();
INSERT INTO head SELECT generate_series(1, 20);
INSERT INTO line SELECT i, i % 15 + 1, 16 + i % 5 FROM generate_series(1, 40) i;
DELETE FROM head WHERE id IN (1, 2, 3, 16, 17);
UPDATE head SET id = id + 100 WHERE id < 8;
UPDATE head SET id = id + 1000 WHERE id BETWEEN 8 AND 12;
CREATE TRIGGER on_partition AFTER DELETE ON line_2 EXECUTE FUNCTION fire();
DELETE FROM head WHERE id BETWEEN 8 AND 12;
SELECT count(*), sum(head), count(other) FROM line;
SELECT name, op, count(*), sum(id) FROM fired GROUP BY 1, 2 ORDER BY 1, 2;
-- A large transaction writes a row many times, and returns to a savepoint after a flush.
CREATE TABLE counter (id int PRIMARY KEY, n int, filler text);
BEGIN;
INSERT INTO counter VALUES (0, 0);
DO $$ BEGIN FOR i IN 1..50 LOOP UPDATE counter SET n = n + 1 WHERE id = 0; END LOOP; END $$;
SAVEPOINT s;
DO $$ BEGIN FOR i IN 1..50 LOOP UPDATE counter SET n = n + 1 WHERE id = 0; END LOOP; END $$;
INSERT INTO counter SELECT i, 0, repeat('x', 1000000) FROM generate_series(1, 10) i;
SELECT count(*), sum(n) FROM counter;
ROLLBACK TO s;
COMMIT;
SELECT count(*), sum(n) FROM counter;
