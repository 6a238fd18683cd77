-- A CTE is computed again whenever an outer column that it uses changes, whatever reads it.
CREATE TABLE sale (shop int, amount int);
INSERT INTO sale VALUES (1, 10), (1, 20), (2, 300), (2, 400), (3, 5000);
CREATE TABLE shop (id int PRIMARY KEY, spread int);
INSERT INTO shop VALUES (1), (2), (3);
SELECT n, (WITH c AS MATERIALIZED (SELECT n v) SELECT (SELECT v FROM c)) FROM generate_series(1, 3) n;
SELECT n, (WITH c AS (SELECT n v) SELECT (SELECT v FROM c)) FROM generate_series(1, 3) n;
SELECT n, (WITH c AS MATERIALIZED (SELECT n v), d AS MATERIALIZED (SELECT v + 1 v FROM c) SELECT 3 IN (SELECT v FROM d))
FROM generate_series(1, 3) n;
SELECT id FROM shop WHERE EXISTS (WITH c AS (SELECT id v) SELECT FROM sale WHERE shop > (SELECT v FROM c)) ORDER BY 1;
UPDATE shop SET spread = (WITH own AS (SELECT amount FROM sale WHERE shop = id)
  SELECT (SELECT max(amount) FROM own) + (SELECT min(amount) FROM own));
SELECT * FROM shop ORDER BY id;
CREATE FUNCTION has_big_sale(s int) RETURNS boolean LANGUAGE sql STABLE AS $$
  WITH own AS MATERIALIZED (SELECT amount FROM sale WHERE shop = s)
  SELECT (SELECT EXISTS (SELECT FROM own WHERE amount > 100)) $$;
SELECT id, has_big_sale(id) FROM shop ORDER BY id;

-- A subquery can read the work table of a recursive query through a CTE.
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL
  (WITH last AS (SELECT n FROM r) SELECT m FROM (SELECT (SELECT max(n) FROM last) + 1 m OFFSET 0) x WHERE m < 5))
SELECT * FROM r LIMIT 10;
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL
  (WITH last AS MATERIALIZED (SELECT n FROM r) SELECT (SELECT max(n) FROM last) + 1 FROM last WHERE n < 4))
SELECT * FROM r LIMIT 10;

-- A condition with a CTE is copied into both sides of a set operation.
SELECT * FROM (SELECT id v FROM shop UNION ALL SELECT amount FROM sale) u
WHERE (WITH c AS MATERIALIZED (SELECT u.v w) SELECT w FROM c) % 2 = 0 ORDER BY 1;

-- Volatile functions run once for each change of the outer columns that their CTE or subquery uses.
CREATE SEQUENCE calls;
SELECT n, (WITH c AS (SELECT nextval('calls') v) SELECT v + 100 * n FROM c) FROM generate_series(1, 3) n;
SELECT n, (WITH c AS (SELECT nextval('calls') + 100 * n v) SELECT (SELECT v FROM c)) FROM (VALUES (1), (1), (2)) t(n);
SELECT n, (SELECT array_agg((SELECT nextval('calls') + 100 * n) + 0 * id) FROM shop) FROM generate_series(1, 2) n;
SELECT n, (SELECT v FROM nextval('calls') v WHERE n > 0), (SELECT v FROM abs(nextval('calls') + 0 * n) v)
FROM generate_series(1, 3) n;

-- A subquery above a lateral join does not disturb the join's outer columns between two batches.
SELECT n, count(*), sum(CASE WHEN n = 1 THEN (SELECT count(*) FROM generate_series(1, n)) END), sum(v)
FROM generate_series(1, 2) n, LATERAL (SELECT n + 0 * g v FROM generate_series(1, 1500) g OFFSET 0) l
GROUP BY n ORDER BY n;
