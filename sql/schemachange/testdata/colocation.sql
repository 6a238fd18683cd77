-- Cairn only
-- Colocated tables behave like any others, although their ranges are divided by tenants.
CREATE TABLE shops (id int PRIMARY KEY, name text UNIQUE) WITH (colocate_by = id);
CREATE TABLE orders (shop bigint REFERENCES shops ON UPDATE CASCADE ON DELETE CASCADE, id int, total int, note text,
    PRIMARY KEY (shop, id)) WITH (colocate_by = shop);
ALTER TABLE shops SPLIT AT VALUES (3), (6);
INSERT INTO shops SELECT n, 'shop ' || n FROM generate_series(1, 8) n;
INSERT INTO orders SELECT n % 8 + 1, n, n % 100 FROM generate_series(1, 12000) n;
CREATE INDEX CONCURRENTLY ON orders (shop, total);
CREATE INDEX ON orders (total);
ANALYZE orders;
SELECT shop, count(*), sum(total) FROM orders GROUP BY shop ORDER BY shop DESC LIMIT 4;
SELECT shop, id FROM orders WHERE (shop, id) < (3, 11) ORDER BY shop DESC, id DESC LIMIT 3;
BEGIN;
UPDATE shops SET id = 9 WHERE id = 1;
SAVEPOINT s;
UPDATE orders SET total = total + 1;
ROLLBACK TO s;
UPDATE orders SET note = repeat(md5('x'), 1000) WHERE id < 4;
DELETE FROM shops WHERE id = 5;
PREPARE TRANSACTION 'moved';
COMMIT PREPARED 'moved';
SELECT count(*), sum(total), sum(length(note)), max(name) FROM orders JOIN shops ON shops.id = shop;

-- Rewrites, also into and out of the group.
ALTER TABLE orders ALTER shop TYPE int;
ALTER TABLE orders RESET (colocate_by);
ALTER TABLE orders SET (colocate_by = shop);
REINDEX TABLE orders;
ALTER TABLE orders RENAME shop TO shop_id;
SELECT reloptions FROM pg_class WHERE relname = 'orders';
SELECT count(*), sum(total), sum(length(note)) FROM orders WHERE shop_id > 0 AND total >= 0;
INSERT INTO orders VALUES (5, 0);
SELECT * FROM cairn.check('orders');
TRUNCATE orders;
SELECT count(*), (SELECT count(*) FROM shops) AS shops FROM orders;

-- pg_dump adds the primary key last.
CREATE TABLE events (shop int, id int) WITH (colocate_by = shop);
INSERT INTO events VALUES (7, 1), (2, 1);
ALTER TABLE events ADD PRIMARY KEY (id, shop);
ALTER TABLE events ADD PRIMARY KEY (shop, id);
SELECT * FROM events ORDER BY shop;

-- Partitions are colocated like their parent.
CREATE TABLE visits (shop int, day int, PRIMARY KEY (shop, day)) PARTITION BY RANGE (day);
CREATE TABLE visits_1 PARTITION OF visits FOR VALUES FROM (0) TO (10);
INSERT INTO visits VALUES (1, 1), (7, 2);
ALTER TABLE ONLY visits SET (colocate_by = shop);
ALTER TABLE visits SET (colocate_by = shop);
CREATE TABLE visits_2 PARTITION OF visits FOR VALUES FROM (10) TO (20);
UPDATE visits SET day = day + 8 RETURNING tableoid::regclass, *;
SELECT relname, reloptions FROM pg_class WHERE relname ~ '^visits(_.)?$' ORDER BY 1;
ALTER TABLE visits_1 RESET (colocate_by);
CREATE TABLE visits_3 (LIKE visits);
ALTER TABLE visits ATTACH PARTITION visits_3 DEFAULT;

-- What is refused.
CREATE TABLE refused (a int PRIMARY KEY) WITH (colocate_by = b);
CREATE TABLE refused (a numeric PRIMARY KEY) WITH (colocate_by = a);
CREATE TABLE refused (a int PRIMARY KEY WITH (shards = 4)) WITH (colocate_by = a);
CREATE TABLE refused (a int PRIMARY KEY DEFERRABLE) WITH (colocate_by = a);
CREATE TEMP TABLE refused (a int PRIMARY KEY) WITH (colocate_by = a);
CREATE MATERIALIZED VIEW refused WITH (colocate_by = a) AS SELECT 1 AS a;
ALTER TABLE events SET (replication_factor = 5);
ALTER TABLE events DROP shop;
ALTER TABLE events DROP shop, RESET (colocate_by);
SELECT * FROM events;
