-- A CTE is computed again whenever an outer column that it uses changes, whatever reads it.
CREATE TABLE sale (shop int, amount int);
--> CREATE TABLE
INSERT INTO sale VALUES (1, 10), (1, 20), (2, 300), (2, 400), (3, 5000);
--> INSERT 0 5
CREATE TABLE shop (id int PRIMARY KEY, spread int);
--> CREATE TABLE
INSERT INTO shop VALUES (1), (2), (3);
--> INSERT 0 3
SELECT n, (WITH c AS MATERIALIZED (SELECT n v) SELECT (SELECT v FROM c)) FROM generate_series(1, 3) n;
--> n | v
--> 1 | 1
--> 2 | 2
--> 3 | 3
SELECT n, (WITH c AS (SELECT n v) SELECT (SELECT v FROM c)) FROM generate_series(1, 3) n;
--> n | v
--> 1 | 1
--> 2 | 2
--> 3 | 3
SELECT n, (WITH c AS MATERIALIZED (SELECT n v), d AS MATERIALIZED (SELECT v + 1 v FROM c) SELECT 3 IN (SELECT v FROM d))
FROM generate_series(1, 3) n;
--> n | ?column?
--> 1 | f
--> 2 | t
--> 3 | f
SELECT id FROM shop WHERE EXISTS (WITH c AS (SELECT id v) SELECT FROM sale WHERE shop > (SELECT v FROM c)) ORDER BY 1;
--> id
--> 1
--> 2
UPDATE shop SET spread = (WITH own AS (SELECT amount FROM sale WHERE shop = id)
  SELECT (SELECT max(amount) FROM own) + (SELECT min(amount) FROM own));
--> UPDATE 3
SELECT * FROM shop ORDER BY id;
--> id | spread
--> 1 | 30
--> 2 | 700
--> 3 | 10000
CREATE FUNCTION has_big_sale(s int) RETURNS boolean LANGUAGE sql STABLE AS $$
  WITH own AS MATERIALIZED (SELECT amount FROM sale WHERE shop = s)
  SELECT (SELECT EXISTS (SELECT FROM own WHERE amount > 100)) $$;
--> CREATE FUNCTION
SELECT id, has_big_sale(id) FROM shop ORDER BY id;
--> id | has_big_sale
--> 1 | f
--> 2 | t
--> 3 | t

-- A subquery can read the work table of a recursive query through a CTE.
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL
  (WITH last AS (SELECT n FROM r) SELECT m FROM (SELECT (SELECT max(n) FROM last) + 1 m OFFSET 0) x WHERE m < 5))
SELECT * FROM r LIMIT 10;
--> n
--> 1
--> 2
--> 3
--> 4
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL
  (WITH last AS MATERIALIZED (SELECT n FROM r) SELECT (SELECT max(n) FROM last) + 1 FROM last WHERE n < 4))
SELECT * FROM r LIMIT 10;
--> n
--> 1
--> 2
--> 3
--> 4

-- A condition with a CTE is copied into both sides of a set operation.
SELECT * FROM (SELECT id v FROM shop UNION ALL SELECT amount FROM sale) u
WHERE (WITH c AS MATERIALIZED (SELECT u.v w) SELECT w FROM c) % 2 = 0 ORDER BY 1;
--> v
--> 2
--> 10
--> 20
--> 300
--> 400
--> 5000

-- Volatile functions run once for each change of the outer columns that their CTE or subquery uses.
CREATE SEQUENCE calls;
--> CREATE SEQUENCE
SELECT n, (WITH c AS (SELECT nextval('calls') v) SELECT v + 100 * n FROM c) FROM generate_series(1, 3) n;
--> n | ?column?
--> 1 | 101
--> 2 | 201
--> 3 | 301
SELECT n, (WITH c AS (SELECT nextval('calls') + 100 * n v) SELECT (SELECT v FROM c)) FROM (VALUES (1), (1), (2)) t(n);
--> n | v
--> 1 | 102
--> 1 | 103
--> 2 | 204
SELECT n, (SELECT array_agg((SELECT nextval('calls') + 100 * n) + 0 * id) FROM shop) FROM generate_series(1, 2) n;
--> n | array_agg
--> 1 | {105,105,105}
--> 2 | {206,206,206}
SELECT n, (SELECT v FROM nextval('calls') v WHERE n > 0), (SELECT v FROM abs(nextval('calls') + 0 * n) v)
FROM generate_series(1, 3) n;
--> n | v | v
--> 1 | 7 | 8
--> 2 | 7 | 9
--> 3 | 7 | 10

-- A subquery above a lateral join does not disturb the join's outer columns between two batches.
SELECT n, count(*), sum(CASE WHEN n = 1 THEN (SELECT count(*) FROM generate_series(1, n)) END), sum(v)
FROM generate_series(1, 2) n, LATERAL (SELECT n + 0 * g v FROM generate_series(1, 1500) g OFFSET 0) l
GROUP BY n ORDER BY n;
--> n | count | sum | sum
--> 1 | 1500 | 1500 | 1500
--> 2 | 1500 | NULL | 3000
