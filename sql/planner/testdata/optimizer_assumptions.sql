-- A cast of a value that is not NULL can be NULL.
CREATE TABLE event (at timestamp NOT NULL);
--> CREATE TABLE
CREATE TABLE slot (start time NOT NULL);
--> CREATE TABLE
INSERT INTO event VALUES ('infinity'), ('2020-01-01 10:00');
--> INSERT 0 2
INSERT INTO slot VALUES ('09:00');
--> INSERT 0 1
SELECT * FROM event WHERE at::time NOT IN (SELECT start FROM slot);
--> at
--> 2020-01-01 10:00:00
SELECT * FROM slot WHERE start NOT IN (SELECT at::time FROM event);
--> start

-- An aggregate need not be NULL for no rows.
CREATE TABLE t (id int PRIMARY KEY, x int, y int);
--> CREATE TABLE
CREATE INDEX ON t (y);
--> CREATE INDEX
INSERT INTO t VALUES (1, 1, 3), (2, 2, 2), (3, 3, 1), (4, 4, 0);
--> INSERT 0 4
CREATE AGGREGATE total(int) (SFUNC = int4pl, STYPE = int, INITCOND = 0);
--> CREATE AGGREGATE
SELECT id, (SELECT total(u.id) FROM t u WHERE u.x = t.y) FROM t ORDER BY id;
--> id | total
--> 1 | 3
--> 2 | 2
--> 3 | 1
--> 4 | 0

-- Columns that a join equates are not yet equal below it.
SET enable_sort = off;
--> SET
SELECT s.x FROM (SELECT x, y FROM t ORDER BY x LIMIT 2) s JOIN t ON s.x = t.id AND s.y = t.id;
--> x
--> 2
SELECT s.x FROM (SELECT x, y FROM t ORDER BY x DESC LIMIT 2) s JOIN t ON s.x = t.id AND s.y = t.id;
--> x
RESET enable_sort;
--> RESET

-- An aggregate belongs to the query whose columns it mentions, even if constant folding drops them.
SELECT id, (SELECT sum(CASE WHEN true THEN t.x ELSE u.x END) FROM t u) FROM t ORDER BY id;
--> id | sum
--> 1 | 4
--> 2 | 8
--> 3 | 12
--> 4 | 16
SELECT y, total(coalesce(1, x)) FROM t GROUP BY y ORDER BY y;
--> y | total
--> 0 | 1
--> 1 | 1
--> 2 | 1
--> 3 | 1

-- A cast drops the modifier of its operand.
CREATE TABLE price (amount numeric(6, 2));
--> CREATE TABLE
INSERT INTO price VALUES (1);
--> INSERT 0 1
WITH RECURSIVE r(n) AS (SELECT amount::numeric FROM price UNION ALL SELECT n + 1 FROM r WHERE n < 2) SELECT * FROM r;
--> n
--> 1.00
--> 2.00

-- The recursive term can read its work table several times through a CTE.
WITH RECURSIVE r(n) AS (SELECT 1 UNION (WITH p AS NOT MATERIALIZED (SELECT * FROM r)
  SELECT a.n + b.n FROM p a, p b WHERE a.n < 8)) SELECT * FROM r;
--> n
--> 1
--> 2
--> 4
--> 8

-- Views keep the meaning of their queries.
CREATE TABLE parted (a int) PARTITION BY LIST (a);
--> CREATE TABLE
CREATE VIEW v1 AS SELECT id FROM t WHERE (x, y) < (SELECT x, y FROM t WHERE id = 3);
--> CREATE VIEW
CREATE VIEW v2 AS SELECT id FROM t WHERE ARRAY[x] IN ('{1}', '{2}');
--> CREATE VIEW
CREATE VIEW v3 AS SELECT x % 2 AS odd, rank() OVER (ORDER BY x % 2) FROM t GROUP BY ROLLUP (x % 2);
--> CREATE VIEW
CREATE VIEW v4 AS SELECT DISTINCT (SELECT max(a) FROM parted) AS a ORDER BY a;
--> CREATE VIEW
SELECT * FROM v1 ORDER BY 1;
--> id
--> 1
--> 2
SELECT * FROM v2 ORDER BY 1;
--> id
--> 1
--> 2
SELECT * FROM v3 ORDER BY 1;
--> odd | rank
--> 0 | 1
--> 1 | 2
--> NULL | 3
SELECT * FROM v4;
--> a
--> NULL

-- Not every operator = agrees with grouping.
CREATE TABLE shape (id int PRIMARY KEY, b box);
--> CREATE TABLE
INSERT INTO shape VALUES (1, '(0,0),(1,2)'), (2, '(0,0),(2,1)'), (3, '(0,0),(3,3)');
--> INSERT 0 3
SELECT id, (SELECT count(*) FROM shape s WHERE s.b = shape.b) FROM shape ORDER BY id;
--> id | count
--> 1 | 2
--> 2 | 2
--> 3 | 1
SET TimeZone = 'Europe/Berlin';
--> SET
CREATE TABLE wall_clock (at timestamp PRIMARY KEY);
--> CREATE TABLE
INSERT INTO wall_clock VALUES ('2020-03-29 02:30'), ('2020-03-29 03:30');
--> INSERT 0 2
CREATE TABLE instant AS SELECT timestamptz '2020-03-29 03:30' AS at;
--> SELECT 1
SELECT (SELECT count(*) FROM wall_clock w WHERE w.at = instant.at) FROM instant;
--> count
--> 2
SELECT (SELECT w.at FROM wall_clock w WHERE w.at = instant.at) FROM instant;
--> ERROR 21000: more than one row returned by a subquery used as an expression
RESET TimeZone;
--> RESET

-- A subquery raises no error for the rows that match no outer row.
CREATE TABLE detail (id int, n int, a int[], key text, j jsonb);
--> CREATE TABLE
INSERT INTO detail VALUES (1, 1, '{1}', 'a', '[1]'), (9, 2147483647, NULL, NULL, '5');
--> INSERT 0 2
SELECT id, (SELECT sum(n + 1) FROM detail d WHERE d.id = t.id), (SELECT array_agg(a) FROM detail d WHERE d.id = t.id),
  (SELECT jsonb_object_agg(key, n) FROM detail d WHERE d.id = t.id),
  (SELECT count(*) FROM detail d, jsonb_array_elements(j) WHERE d.id = t.id)
FROM t ORDER BY id;
--> id | sum | array_agg | jsonb_object_agg | count
--> 1 | 2 | {{1}} | {"a": 1} | 1
--> 2 | NULL | NULL | NULL | 0
--> 3 | NULL | NULL | NULL | 0
--> 4 | NULL | NULL | NULL | 0

-- A key of a lateral subquery holds only for one row of the left input.
SELECT id FROM shape WHERE EXISTS (SELECT FROM t JOIN LATERAL (SELECT max(id) m FROM t u WHERE u.x = t.x) s ON s.m = t.id)
ORDER BY id;
--> id
--> 1
--> 2
--> 3

-- Equal text can differ under a nondeterministic collation.
CREATE COLLATION blind (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
--> CREATE COLLATION
SELECT key FROM (SELECT key COLLATE blind FROM detail EXCEPT SELECT 'A') s WHERE key COLLATE "C" = 'a';
--> key

-- A time zone can skip a whole day.
SET TimeZone = 'Pacific/Apia';
--> SET
INSERT INTO wall_clock VALUES ('2011-12-30 12:00');
--> INSERT 0 1
SELECT * FROM wall_clock WHERE at >= timestamptz '2011-12-31 11:00' ORDER BY at;
--> at
--> 2011-12-30 12:00:00
--> 2020-03-29 02:30:00
--> 2020-03-29 03:30:00
RESET TimeZone;
--> RESET

-- Grouping sets distinguish expressions that have the same value.
SELECT 1 + 1, 2, count(*) FROM t GROUP BY ROLLUP (1 + 1) ORDER BY 1;
--> ?column? | ?column? | count
--> 2 | 2 | 4
--> NULL | 2 | 4
CREATE FUNCTION totals(int, int) RETURNS TABLE (a int, b int, n bigint) STABLE LANGUAGE sql
AS 'SELECT $1, $2, count(*) FROM t GROUP BY ROLLUP ($1, $2)';
--> CREATE FUNCTION
SELECT * FROM totals(1, 1) ORDER BY 1, 2;
--> a | b | n
--> 1 | 1 | 4
--> 1 | NULL | 4
--> NULL | NULL | 4

-- IN compares each item that has columns with an operator of its own.
SELECT v IN ('b', c), i IN (j, f), a IN (16777216, r), a NOT IN (1, 2, r), (SELECT i) IN (j, f)
FROM (VALUES ('a '::varchar, 'a'::char(3), 9007199254740993, 9007199254740992, 0::float8, 16777217, 0::real))
    x(v, c, i, j, f, a, r);
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> t | f | f | t | f
SELECT '10.0.0.1/8' = ANY (SELECT '10.0.0.0/8'::cidr), '{"a": 1}' ? ANY (SELECT 'a'::text);
--> ?column? | ?column?
--> f | t

-- Constant folding and inlining change neither how a row is compared nor the modifier of a type.
CREATE FUNCTION equal_values(anyelement, anyelement) RETURNS boolean IMMUTABLE LANGUAGE sql AS 'SELECT $1 = $2';
--> CREATE FUNCTION
SELECT equal_values(ROW(a, b), ROW(a, b)), coalesce(NULL, ROW(a, b)) = ROW(a, b), (ROW(ROW(a, b))).f1 = ROW(a, b)
FROM (VALUES (1, NULL::integer)) x(a, b);
--> equal_values | ?column? | ?column?
--> t | t | t
CREATE VIEW folded AS
SELECT CASE WHEN true THEN 1::numeric(3, 1) ELSE 2 END AS a, CASE WHEN true THEN v ELSE 'abc' END AS b
FROM (VALUES ('a'::varchar(1))) x(v);
--> CREATE VIEW
SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'folded'::regclass AND attnum > 0;
--> format_type
--> numeric
--> character varying

-- A frame that ends before the current row can still reach later ones.
SELECT count(*) OVER (ORDER BY d RANGE BETWEEN UNBOUNDED PRECEDING AND '1 mon -30 days' PRECEDING)
FROM generate_series(timestamp '2021-03-01', '2021-03-09', '1 day') d ORDER BY d LIMIT 2;
--> count
--> 3
--> 4

-- The columns of a lookup in a semi join are not references to an outer query.
CREATE TABLE looked_up (id integer PRIMARY KEY, n integer);
--> CREATE TABLE
CREATE TABLE looking (id bigint);
--> CREATE TABLE
BEGIN;
--> BEGIN
DECLARE locking CURSOR FOR SELECT * FROM looking l WHERE EXISTS (SELECT FROM looked_up WHERE id = l.id AND n = 1) FOR SHARE;
--> DECLARE CURSOR
FETCH locking;
--> id
--> FETCH 0
COMMIT;
--> COMMIT
