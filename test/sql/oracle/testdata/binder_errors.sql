-- Rare mistakes in expressions and queries, and the rare forms beside them that are valid.
CREATE TYPE pair AS (x int, y text);
CREATE TABLE t (a int PRIMARY KEY, b text, j jsonb, p point, c pair, n int[]);
INSERT INTO t VALUES (1, 'one', '{"k": [1, 2]}', '(1,2)', (1, 'x'), '{1,2,3}'), (2, NULL, NULL, NULL, NULL, NULL);
CREATE VIEW v AS SELECT a, b FROM t;

-- Aggregates
SELECT sum((SELECT sum(t.a))) FROM t;
SELECT sum(row_number() OVER ()) FROM t;
SELECT abs(DISTINCT a) FROM t;
SELECT abs(a ORDER BY a) FROM t;
SELECT abs(a) FILTER (WHERE true) FROM t;
SELECT now(*);
SELECT sum() WITHIN GROUP (ORDER BY a) FROM t;
SELECT a FROM t WHERE grouping(a) = 0 GROUP BY a;
SELECT grouping(1) FROM t GROUP BY a;
SELECT grouping(a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a)
FROM t GROUP BY a;

-- Calls and casts
SELECT make_interval(days => 1, 2);
SELECT x(c), y(c) FROM t ORDER BY a;
SELECT ROW(1)::pair;
SELECT ROW(1, 'a', 2)::pair;
SELECT ROW(point(1, 2), 'a')::pair;
SELECT 1::numeric(1 + 1);
SELECT ARRAY[ARRAY['1', '2'], ARRAY['3', '4']]::int[];
(SELECT (SELECT 1 AS one UNION SELECT 1));

-- Comparisons
SELECT ROW(1, 2) IS DISTINCT FROM ROW(1, 2, 3);
SELECT ROW(a, b) IS NOT DISTINCT FROM ROW(2, NULL), NULL IS DISTINCT FROM b FROM t ORDER BY a;
SELECT ROW('a', 'b') ~~ ROW('a', 'b');
SELECT nullif(a + (random() * 0)::int, 1), nullif((SELECT a), 2) FROM t ORDER BY a;
SELECT (a, b) NOT IN ((1, 'one'), (3, 'three')), a NOT IN (a + 1, 2.5, length(b)) FROM t ORDER BY a;

-- Subscripts and fields
SELECT j[:1] FROM t;
SELECT j[1.5] FROM t;
SELECT p[true] FROM t;
SELECT ('1 2 3'::int2vector)[0:1];
UPDATE t SET c.* = NULL;
UPDATE t SET n.x = 1;
UPDATE t SET j['k':'l'] = '1';

-- Recursion
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL (SELECT n FROM r INTERSECT ALL SELECT 2)) SELECT * FROM r;
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL (SELECT 2 EXCEPT SELECT n FROM r)) SELECT * FROM r;
WITH RECURSIVE r(n) AS (SELECT 2 UNION ALL SELECT 1 ORDER BY 1) SELECT * FROM r;
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r OFFSET 1) SELECT * FROM r;
WITH RECURSIVE r(n) AS (SELECT 1 UNION SELECT NULL FROM r) SELECT * FROM r;
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT 2 FROM r WHERE false) SEARCH DEPTH FIRST BY n SET n
SELECT * FROM r;
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t JOIN r ON n = a) CYCLE n SET seen USING path
SELECT * FROM r;

BEGIN;
DECLARE c CURSOR FOR SELECT * FROM v;
FETCH c;
DELETE FROM v WHERE CURRENT OF c;
ROLLBACK;
