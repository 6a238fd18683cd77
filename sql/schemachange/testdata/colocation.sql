-- Cairn only
-- Colocated tables behave like any others, although their ranges are divided by tenants.
CREATE TABLE shops (id int PRIMARY KEY, name text UNIQUE) WITH (colocate_by = id);
--> CREATE TABLE
CREATE TABLE orders (shop bigint REFERENCES shops ON UPDATE CASCADE ON DELETE CASCADE, id int, total int, note text,
    PRIMARY KEY (shop, id)) WITH (colocate_by = shop);
--> CREATE TABLE
ALTER TABLE shops SPLIT AT VALUES (3), (6);
--> ALTER TABLE
INSERT INTO shops SELECT n, 'shop ' || n FROM generate_series(1, 8) n;
--> INSERT 0 8
INSERT INTO orders SELECT n % 8 + 1, n, n % 100 FROM generate_series(1, 12000) n;
--> INSERT 0 12000
CREATE INDEX CONCURRENTLY ON orders (shop, total);
--> CREATE INDEX
CREATE INDEX ON orders (total);
--> CREATE INDEX
ANALYZE orders;
--> ANALYZE
SELECT shop, count(*), sum(total) FROM orders GROUP BY shop ORDER BY shop DESC LIMIT 4;
--> shop | count | sum
--> 8 | 1500 | 76500
--> 7 | 1500 | 75000
--> 6 | 1500 | 73500
--> 5 | 1500 | 72000
SELECT shop, id FROM orders WHERE (shop, id) < (3, 11) ORDER BY shop DESC, id DESC LIMIT 3;
--> shop | id
--> 3 | 10
--> 3 | 2
--> 2 | 11993
BEGIN;
--> BEGIN
UPDATE shops SET id = 9 WHERE id = 1;
--> UPDATE 1
SAVEPOINT s;
--> SAVEPOINT
UPDATE orders SET total = total + 1;
--> UPDATE 12000
ROLLBACK TO s;
--> ROLLBACK
UPDATE orders SET note = repeat(md5('x'), 1000) WHERE id < 4;
--> UPDATE 3
DELETE FROM shops WHERE id = 5;
--> DELETE 1
PREPARE TRANSACTION 'moved';
--> PREPARE TRANSACTION
COMMIT PREPARED 'moved';
--> COMMIT PREPARED
SELECT count(*), sum(total), sum(length(note)), max(name) FROM orders JOIN shops ON shops.id = shop;
--> count | sum | sum | max
--> 10500 | 522000 | 96000 | shop 8

-- Rewrites, also into and out of the group.
ALTER TABLE orders ALTER shop TYPE int;
--> ALTER TABLE
ALTER TABLE orders RESET (colocate_by);
--> ALTER TABLE
ALTER TABLE orders SET (colocate_by = shop);
--> ALTER TABLE
REINDEX TABLE orders;
--> REINDEX
ALTER TABLE orders RENAME shop TO shop_id;
--> ALTER TABLE
SELECT reloptions FROM pg_class WHERE relname = 'orders';
--> reloptions
--> {colocate_by=shop_id}
SELECT count(*), sum(total), sum(length(note)) FROM orders WHERE shop_id > 0 AND total >= 0;
--> count | sum | sum
--> 10500 | 522000 | 96000
INSERT INTO orders VALUES (5, 0);
--> ERROR 23503: insert or update on table "orders" violates foreign key constraint "orders_shop_fkey"
--> DETAIL: Key (shop_id)=(5) is not present in table "shops".
SELECT * FROM cairn.check('orders');
--> relation | object | kind | key | detail
TRUNCATE orders;
--> TRUNCATE TABLE
SELECT count(*), (SELECT count(*) FROM shops) AS shops FROM orders;
--> count | shops
--> 0 | 7

-- pg_dump adds the primary key last.
CREATE TABLE events (shop int, id int) WITH (colocate_by = shop);
--> NOTICE: the rows of table "events" will be colocated once it has a primary key
--> CREATE TABLE
INSERT INTO events VALUES (7, 1), (2, 1);
--> INSERT 0 2
ALTER TABLE events ADD PRIMARY KEY (id, shop);
--> ERROR 42P16: the primary key of colocated table "events" must begin with column "shop"
--> DETAIL: It must also be neither deferrable nor sharded.
ALTER TABLE events ADD PRIMARY KEY (shop, id);
--> ALTER TABLE
SELECT * FROM events ORDER BY shop;
--> shop | id
--> 2 | 1
--> 7 | 1

-- Partitions are colocated like their parent.
CREATE TABLE visits (shop int, day int, PRIMARY KEY (shop, day)) PARTITION BY RANGE (day);
--> CREATE TABLE
CREATE TABLE visits_1 PARTITION OF visits FOR VALUES FROM (0) TO (10);
--> CREATE TABLE
INSERT INTO visits VALUES (1, 1), (7, 2);
--> INSERT 0 2
ALTER TABLE ONLY visits SET (colocate_by = shop);
--> ERROR 42P16: cannot change the colocation from only the partitioned table when partitions exist
--> HINT: Do not specify the ONLY keyword.
ALTER TABLE visits SET (colocate_by = shop);
--> ALTER TABLE
CREATE TABLE visits_2 PARTITION OF visits FOR VALUES FROM (10) TO (20);
--> CREATE TABLE
UPDATE visits SET day = day + 8 RETURNING tableoid::regclass, *;
--> tableoid | shop | day
--> visits_1 | 1 | 9
--> visits_2 | 7 | 10
--> UPDATE 2
SELECT relname, reloptions FROM pg_class WHERE relname ~ '^visits(_.)?$' ORDER BY 1;
--> relname | reloptions
--> visits | {colocate_by=shop}
--> visits_1 | {colocate_by=shop}
--> visits_2 | {colocate_by=shop}
ALTER TABLE visits_1 RESET (colocate_by);
--> ERROR 42P16: partition "visits_1" must have the same colocate_by as its parent "visits"
CREATE TABLE visits_3 (LIKE visits);
--> CREATE TABLE
ALTER TABLE visits ATTACH PARTITION visits_3 DEFAULT;
--> ERROR 42P16: partition "visits_3" must have the same colocate_by as its parent "visits"

-- What is refused.
CREATE TABLE refused (a int PRIMARY KEY) WITH (colocate_by = b);
--> ERROR 42703: column "b" named in colocate_by does not exist
CREATE TABLE refused (a numeric PRIMARY KEY) WITH (colocate_by = a);
--> ERROR 42804: tables cannot be colocated by a column of type numeric
--> HINT: Use an integer, a string or a UUID.
CREATE TABLE refused (a int PRIMARY KEY WITH (shards = 4)) WITH (colocate_by = a);
--> ERROR 42P16: the primary key of colocated table "refused" must begin with column "a"
--> DETAIL: It must also be neither deferrable nor sharded.
CREATE TABLE refused (a int PRIMARY KEY DEFERRABLE) WITH (colocate_by = a);
--> ERROR 42P16: the primary key of colocated table "refused" must begin with column "a"
--> DETAIL: It must also be neither deferrable nor sharded.
CREATE TEMP TABLE refused (a int PRIMARY KEY) WITH (colocate_by = a);
--> ERROR 0A000: colocate_by on a materialized view or a temporary table is not supported by Cairn yet
CREATE MATERIALIZED VIEW refused WITH (colocate_by = a) AS SELECT 1 AS a;
--> ERROR 0A000: colocate_by on a materialized view or a temporary table is not supported by Cairn yet
ALTER TABLE events SET (replication_factor = 5);
--> ERROR 42P16: colocated table "events" cannot have its own replication_factor
--> HINT: The colocated tables of a database share their ranges. Set it with ALTER DATABASE.
ALTER TABLE events DROP shop;
--> ERROR 2BP01: cannot drop column shop of table events because the table is colocated by it
--> HINT: Use ALTER TABLE ... RESET (colocate_by) first.
ALTER TABLE events DROP shop, RESET (colocate_by);
--> ALTER TABLE
SELECT * FROM events;
--> id
--> 1
--> 1

-- The owner of one table cannot remove the split points of the others.
CREATE ROLE tenant_owner;
--> CREATE ROLE
ALTER TABLE shops OWNER TO tenant_owner;
--> ALTER TABLE
SET ROLE tenant_owner;
--> SET
ALTER TABLE shops UNSPLIT AT VALUES (3);
--> ERROR 42501: permission denied to split ranges
--> HINT: A superuser can allow it for new sessions with ALTER ROLE postgres SET allow_range_management = on.
