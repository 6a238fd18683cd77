-- Query rewrites must change neither the rows nor whether an error occurs.
CREATE TABLE a (x int, z int);
--> CREATE TABLE
INSERT INTO a VALUES (1, 1), (1, 2), (2, NULL);
--> INSERT 0 3
CREATE TABLE b (k int PRIMARY KEY, z int, v text);
--> CREATE TABLE
INSERT INTO b VALUES (1, 1, 'v'), (2, 2, 'w');
--> INSERT 0 2

-- A constant in the optional side of an outer join is NULL where there is no match.
SELECT a.x, count(*) FROM a LEFT JOIN b ON a.z = b.z AND b.k = 1 GROUP BY a.x, b.v ORDER BY 1, 2;
--> x | count
--> 1 | 1
--> 1 | 1
--> 2 | 1
SELECT a.x, count(*) FROM a LEFT JOIN (SELECT 1 AS one, z FROM b WHERE k = 1) s ON a.z = s.z GROUP BY a.x, s.one ORDER BY 1, 2;
--> x | count
--> 1 | 1
--> 1 | 1
--> 2 | 1
SELECT a.x, count(*) FROM a FULL JOIN (SELECT 1 AS one, z FROM b WHERE k = 1) s ON a.z = s.z GROUP BY a.x, s.one ORDER BY 1, 2;
--> x | count
--> 1 | 1
--> 1 | 1
--> 2 | 1

-- Equal numbers may look different.
CREATE TABLE n (id int PRIMARY KEY, v numeric);
--> CREATE TABLE
INSERT INTO n VALUES (1, 1.0), (2, 1.00), (3, 2);
--> INSERT 0 3
SELECT count(*) FROM (SELECT v, v::text AS t, count(*) FROM n GROUP BY v, v::text) s;
--> count
--> 3
SELECT count(*) AS c FROM n GROUP BY v, v::text ORDER BY 1;
--> c
--> 1
--> 1
--> 1
SELECT count(*) AS c FROM (SELECT v, v::text AS t FROM n) s GROUP BY v, t ORDER BY 1;
--> c
--> 1
--> 1
--> 1
SELECT * FROM (SELECT v FROM n WHERE id = 1 EXCEPT SELECT v FROM n WHERE id = 2) s WHERE v::text = '1.0';
--> v
SELECT * FROM (SELECT v FROM n WHERE id = 1 EXCEPT ALL SELECT v FROM n WHERE id = 2) s WHERE scale(v) = 1;
--> v

-- The rows that a partial index contains.
CREATE TABLE p (id int PRIMARY KEY, x int, y int, s text);
--> CREATE TABLE
INSERT INTO p SELECT i, CASE WHEN i % 3 = 0 THEN NULL ELSE i END, i % 7, 's' || i FROM generate_series(1, 2000) i;
--> INSERT 0 2000
CREATE INDEX p_x ON p (y) WHERE x IS NOT NULL;
--> CREATE INDEX
ANALYZE p;
--> ANALYZE
SELECT count(*) FROM p WHERE y = 3 AND NOT (x = 1 AND y = 2);
--> count
--> 286
SELECT count(*) FROM p WHERE y = 3 AND (x = 1 AND y = 2) = false;
--> count
--> 286
SELECT count(*) FROM p WHERE y = 3 AND NOT (x IS NOT NULL);
--> count
--> 96
SELECT count(*) FROM p WHERE y = 3 AND (x IS NOT NULL) = false;
--> count
--> 96
SELECT count(*) FROM p WHERE y = 3 AND NOT (x = ANY ('{}'::int[]));
--> count
--> 286
SELECT count(*) FROM p WHERE y = 3 AND NOT (x = ANY (string_to_array('', ',')::int[]));
--> count
--> 286
SELECT count(*) FROM p WHERE y = 3 AND (x = 1 OR y = 3) = true;
--> count
--> 286
SELECT count(*) FROM p WHERE y = 3 AND (x = 1 AND y = 2) IS NOT TRUE;
--> count
--> 286
SELECT count(*) FROM p WHERE y = 3 AND x > 5;
--> count
--> 190

-- Expressions that a condition guards.
CREATE TABLE g (id int PRIMARY KEY, k int, d int, s text);
--> CREATE TABLE
INSERT INTO g VALUES (1, 1, 1, '1'), (2, 1, 2, '2'), (3, 2, 0, 'x');
--> INSERT 0 3
CREATE TABLE o (id int PRIMARY KEY, k int);
--> CREATE TABLE
INSERT INTO o VALUES (1, 1), (2, 3);
--> INSERT 0 2
ANALYZE g, o;
--> ANALYZE
SELECT * FROM g WHERE 10 / d > 1 AND d <> 0;
--> id | k | d | s
--> 1 | 1 | 1 | 1
--> 2 | 1 | 2 | 2
SELECT * FROM g WHERE d <> 0 AND 10 / d > 1;
--> id | k | d | s
--> 1 | 1 | 1 | 1
--> 2 | 1 | 2 | 2
SELECT g.id FROM g JOIN o ON g.k = o.k AND g.d <> 0 WHERE 10 / g.d > 1 ORDER BY 1;
--> id
--> 1
--> 2
SELECT id FROM (SELECT * FROM g WHERE d <> 0) s WHERE 10 / d > 1 ORDER BY 1;
--> id
--> 1
--> 2
SELECT o.id, (SELECT sum(10 / d) FROM g WHERE g.k = o.k) FROM o ORDER BY 1;
--> id | sum
--> 1 | 15
--> 2 | NULL
SELECT o.id, (SELECT sum(s::int) FROM g WHERE g.k = o.k) FROM o ORDER BY 1;
--> id | sum
--> 1 | 3
--> 2 | NULL
SELECT o.id, (SELECT 10 / d FROM g WHERE g.id = o.id) FROM o ORDER BY 1;
--> id | ?column?
--> 1 | 10
--> 2 | 5
SELECT o.id, (SELECT count(*) FROM g WHERE g.k = o.k AND 10 / d > 1) FROM o ORDER BY 1;
--> id | count
--> 1 | 2
--> 2 | 0
SELECT o.id FROM o WHERE (SELECT sum(10 / d) FROM g WHERE g.k = o.k) > 1 ORDER BY 1;
--> id
--> 1
SELECT o.id FROM o WHERE o.k = 1 OR (SELECT sum(10 / d) FROM g WHERE g.k = o.k - 1) > 1 ORDER BY 1;
--> ERROR 22012: division by zero
SELECT o.id, s.q FROM o LEFT JOIN LATERAL (SELECT 10 / d AS q FROM g WHERE g.id = o.id) s ON true ORDER BY 1;
--> id | q
--> 1 | 10
--> 2 | 5
SELECT o.id, s.q FROM o, LATERAL (SELECT sum(10 / d) AS q FROM g WHERE g.k = o.k) s ORDER BY 1;
--> id | q
--> 1 | 15
--> 2 | NULL

-- Expressions are not evaluated for rows that a join discards.
SELECT s.id, s.q FROM (SELECT id, 10 / d AS q FROM g) s JOIN o ON o.id = s.id ORDER BY 1;
--> id | q
--> 1 | 10
--> 2 | 5
SELECT s.id, s.q, o.k FROM (SELECT id, k, 10 / d AS q FROM g) s LEFT JOIN o ON o.id = s.id WHERE s.k = 1 ORDER BY 1;
--> id | q | k
--> 1 | 10 | 1
--> 2 | 5 | 3
SELECT s.q FROM (SELECT id, 10 / d AS q FROM g) s WHERE EXISTS (SELECT 1 FROM o WHERE o.id = s.id) ORDER BY 1;
--> q
--> 5
--> 10
SELECT s.q FROM (SELECT id, 10 / d AS q FROM g) s WHERE s.id NOT IN (SELECT k FROM o) ORDER BY 1;
--> q
--> 5
SELECT o.id, s.q FROM o JOIN LATERAL (SELECT id, 10 / d + o.k AS q FROM g) s ON s.id = o.id ORDER BY 1;
--> id | q
--> 1 | 11
--> 2 | 8
SELECT o.id, s.q FROM g JOIN o ON g.id = o.id, LATERAL (SELECT 10 / g.d AS q) s ORDER BY 1;
--> id | q
--> 1 | 10
--> 2 | 5
SELECT s.q, u.r FROM (SELECT id, 10 / d AS q FROM g) s JOIN o ON o.id = s.id, LATERAL (SELECT s.q + 1 AS r) u ORDER BY 1;
--> q | r
--> 5 | 6
--> 10 | 11
WITH s AS (SELECT id, 10 / d AS q FROM g) SELECT s.q, t.s::int FROM s JOIN o USING (id) JOIN (SELECT id, s::int FROM g) t USING (id) ORDER BY 1;
--> q | s
--> 5 | 2
--> 10 | 1
SELECT count(*), max(s.q) FROM (SELECT g.id, 10 / d AS q FROM g JOIN o ON g.k <= o.k) s JOIN o ON o.id = s.id;
--> count | max
--> 4 | 10
SELECT o.id, s.q FROM o LEFT JOIN (SELECT id + 1 AS id, 1 AS one, d AS q FROM g) s ON s.id = o.id ORDER BY 1;
--> id | q
--> 1 | NULL
--> 2 | 1

-- Aggregates over empty input.
SELECT o.id, (SELECT count(*) FROM g WHERE g.k = o.k), (SELECT count(*) + 1 FROM g WHERE g.k > o.k), (SELECT coalesce(sum(d), -1) FROM g WHERE g.k = o.k) FROM o ORDER BY 1;
--> id | count | ?column? | coalesce
--> 1 | 2 | 2 | 3
--> 2 | 0 | 1 | -1
SELECT o.id, (SELECT regr_count(d, k) FROM g WHERE g.k = o.k) FROM o ORDER BY 1;
--> id | regr_count
--> 1 | 2
--> 2 | 0
SELECT o.id, (SELECT 7 FROM g WHERE g.k = o.k HAVING count(*) = 0) FROM o ORDER BY 1;
--> id | ?column?
--> 1 | NULL
--> 2 | 7
SELECT o.id FROM o WHERE EXISTS (SELECT count(*) FROM g WHERE g.k = o.k) ORDER BY 1;
--> id
--> 1
--> 2
SELECT o.id FROM o WHERE NOT EXISTS (SELECT 1 FROM g WHERE g.k = o.k OFFSET 1) ORDER BY 1;
--> id
--> 2
SELECT o.id FROM o WHERE EXISTS (SELECT 1 FROM g WHERE g.k = o.k LIMIT 0) ORDER BY 1;
--> id
SELECT o.id FROM o WHERE 0 = (SELECT count(*) FROM g WHERE g.k = o.k) ORDER BY 1;
--> id
--> 2
SELECT o.id FROM o WHERE 2 IN (SELECT count(*) FROM g WHERE g.k = o.k) ORDER BY 1;
--> id
--> 1
SELECT o.id FROM o WHERE 0 IN (SELECT count(*) FROM g WHERE g.k = o.k) ORDER BY 1;
--> id
--> 2
SELECT o.id FROM o WHERE o.id IN (SELECT max(id) FROM g GROUP BY k HAVING max(k) < o.k) ORDER BY 1;
--> id
--> 2
SELECT o.id, (SELECT string_agg(id::text, ',' ORDER BY id DESC) FROM g WHERE g.k = o.k) FROM o ORDER BY 1;
--> id | string_agg
--> 1 | 2,1
--> 2 | NULL

-- NULLs under NOT IN and ALL.
CREATE TABLE l (v int);
--> CREATE TABLE
INSERT INTO l VALUES (1), (2), (NULL);
--> INSERT 0 3
CREATE TABLE r (v int, w int);
--> CREATE TABLE
INSERT INTO r VALUES (1, 1), (NULL, 2), (3, 3);
--> INSERT 0 3
SELECT * FROM l WHERE v NOT IN (SELECT v FROM r) ORDER BY 1;
--> v
SELECT * FROM l WHERE v NOT IN (SELECT v FROM r WHERE w = 3) ORDER BY 1;
--> v
--> 1
--> 2
SELECT * FROM l WHERE v NOT IN (SELECT v FROM r WHERE w = 7) ORDER BY 1;
--> v
--> 1
--> 2
--> NULL
SELECT * FROM l WHERE v NOT IN (SELECT v FROM r WHERE r.w = l.v) ORDER BY 1;
--> v
--> NULL
SELECT * FROM l WHERE v NOT IN (SELECT v FROM r WHERE r.w > l.v) ORDER BY 1;
--> v
--> 2
--> NULL
SELECT * FROM l WHERE (v, 1) NOT IN (SELECT v, w FROM r) ORDER BY 1;
--> v
--> 2
SELECT * FROM l WHERE v < ALL (SELECT v FROM r WHERE w <> 2) ORDER BY 1;
--> v
SELECT * FROM l WHERE v < ALL (SELECT v FROM r) ORDER BY 1;
--> v
SELECT * FROM l WHERE NOT v < ALL (SELECT v FROM r) ORDER BY 1;
--> v
--> 1
--> 2
SELECT * FROM l WHERE v <> ALL (SELECT v FROM r WHERE w = 3) ORDER BY 1;
--> v
--> 1
--> 2
SELECT * FROM l WHERE (v IN (SELECT v FROM r)) IS NULL ORDER BY 1;
--> v
--> 2
--> NULL
SELECT v, v IN (SELECT v FROM r), v NOT IN (SELECT v FROM r) FROM l ORDER BY 1;
--> v | ?column? | ?column?
--> 1 | t | f
--> 2 | NULL | NULL
--> NULL | NULL | NULL

-- The planner may rely on a key only where the key is enforced.
CREATE TABLE u (id int PRIMARY KEY, k int UNIQUE, d int UNIQUE DEFERRABLE INITIALLY DEFERRED, q int NOT NULL, f boolean);
--> CREATE TABLE
CREATE UNIQUE INDEX u_q ON u (q) WHERE f;
--> CREATE INDEX
INSERT INTO u VALUES (1, NULL, 1, 5, true), (2, NULL, 2, 5, false), (3, 3, 3, 5, false);
--> INSERT 0 3
SELECT DISTINCT k FROM u ORDER BY 1;
--> k
--> 3
--> NULL
SELECT DISTINCT q FROM u ORDER BY 1;
--> q
--> 5
SELECT DISTINCT q FROM u WHERE f ORDER BY 1;
--> q
--> 5
SELECT k, count(*) FROM u GROUP BY k ORDER BY 1;
--> k | count
--> 3 | 1
--> NULL | 2
SELECT count(*) FROM l LEFT JOIN u ON u.q = 5;
--> count
--> 9
BEGIN;
--> BEGIN
UPDATE u SET d = 1;
--> UPDATE 3
SELECT DISTINCT d FROM u;
--> d
--> 1
SELECT count(*) FROM l LEFT JOIN u ON u.d = l.v;
--> count
--> 5
SELECT * FROM l WHERE v IN (SELECT d FROM u) ORDER BY 1;
--> v
--> 1
ROLLBACK;
--> ROLLBACK
SELECT * FROM (SELECT id FROM u UNION ALL SELECT id FROM u) s GROUP BY id ORDER BY 1;
--> id
--> 1
--> 2
--> 3

-- Foreign keys.
CREATE TABLE parent (id int PRIMARY KEY, v int);
--> CREATE TABLE
CREATE TABLE child (id int PRIMARY KEY, p int REFERENCES parent, e int REFERENCES parent DEFERRABLE INITIALLY DEFERRED);
--> CREATE TABLE
INSERT INTO parent VALUES (1, 1), (2, 2);
--> INSERT 0 2
INSERT INTO child VALUES (1, 1, 1), (2, NULL, NULL), (3, 2, 2);
--> INSERT 0 3
SELECT child.id FROM child JOIN parent ON parent.id = child.p ORDER BY 1;
--> id
--> 1
--> 3
BEGIN;
--> BEGIN
INSERT INTO child VALUES (4, 1, 7);
--> INSERT 0 1
SELECT child.id FROM child JOIN parent ON parent.id = child.e ORDER BY 1;
--> id
--> 1
--> 3
ROLLBACK;
--> ROLLBACK

-- Outer joins in other orders.
SELECT * FROM a LEFT JOIN b ON a.z = b.z LEFT JOIN r ON r.w = coalesce(b.k, 3) ORDER BY 1, 2, 3, 6;
--> x | z | k | z | v | v | w
--> 1 | 1 | 1 | 1 | v | 1 | 1
--> 1 | 2 | 2 | 2 | w | NULL | 2
--> 2 | NULL | NULL | NULL | NULL | 3 | 3
SELECT a.*, b.k FROM a LEFT JOIN b ON a.z = b.z WHERE b.k IS NULL ORDER BY 1, 2;
--> x | z | k
--> 2 | NULL | NULL
SELECT a.*, b.k FROM a LEFT JOIN b ON a.z = b.z AND b.k IS NULL ORDER BY 1, 2;
--> x | z | k
--> 1 | 1 | NULL
--> 1 | 2 | NULL
--> 2 | NULL | NULL
SELECT a.*, b.k FROM a LEFT JOIN (b JOIN r ON r.w = b.k) ON a.z = b.z AND a.x = 1 ORDER BY 1, 2;
--> x | z | k
--> 1 | 1 | 1
--> 1 | 2 | 2
--> 2 | NULL | NULL
SELECT a.*, b.k FROM a FULL JOIN b ON a.z = b.z AND b.k = 1 ORDER BY 1, 2, 3;
--> x | z | k
--> 1 | 1 | 1
--> 1 | 2 | NULL
--> 2 | NULL | NULL
--> NULL | NULL | 2
SELECT a.*, b.k FROM a RIGHT JOIN b ON a.z = b.z AND a.x = 2 ORDER BY 1, 2, 3;
--> x | z | k
--> NULL | NULL | 1
--> NULL | NULL | 2
SELECT * FROM l WHERE EXISTS (SELECT 1 FROM r LEFT JOIN b ON b.k = l.v WHERE r.w = l.v AND b.k IS NULL) ORDER BY 1;
--> v
SELECT * FROM l WHERE EXISTS (SELECT 1 FROM r WHERE r.w = l.v AND EXISTS (SELECT 1 FROM b WHERE b.k = l.v AND b.z = r.v)) ORDER BY 1;
--> v
--> 1
SELECT * FROM l WHERE EXISTS (SELECT 1 FROM r WHERE NOT EXISTS (SELECT 1 FROM b WHERE b.k = l.v AND b.z = r.w)) ORDER BY 1;
--> v
--> 1
--> 2
--> NULL
SELECT l.v, (SELECT count(*) FROM r WHERE EXISTS (SELECT 1 FROM b WHERE b.k = l.v AND b.z = r.w)) FROM l ORDER BY 1;
--> v | count
--> 1 | 1
--> 2 | 1
--> NULL | 0

-- Trailing spaces are insignificant.
CREATE TABLE c (v char(5) PRIMARY KEY, t text);
--> CREATE TABLE
INSERT INTO c VALUES ('a', 'a'), ('b', 'b ');
--> INSERT 0 2
SELECT * FROM c WHERE v = 'a  ';
--> v | t
--> "a    " | a
SELECT * FROM c x JOIN c y ON x.v = y.t ORDER BY 1;
--> v | t | v | t
--> "a    " | a | "a    " | a
SELECT * FROM c WHERE v IN (SELECT t FROM c) ORDER BY 1;
--> v | t
--> "a    " | a

-- Signed zeros and NaN.
CREATE TABLE f (v float8);
--> CREATE TABLE
INSERT INTO f VALUES ('0'), ('-0'), ('NaN'), ('NaN'), (NULL);
--> INSERT 0 5
CREATE INDEX ON f (v);
--> CREATE INDEX
SELECT count(*) FROM f WHERE v = 0;
--> count
--> 2
SELECT count(*) FROM f WHERE v = '-0';
--> count
--> 2
SELECT count(*) FROM f x JOIN f y ON x.v = y.v;
--> count
--> 8
SELECT count(*) FROM (SELECT DISTINCT v FROM f) s;
--> count
--> 3
SELECT min(v), max(v) FROM f WHERE v < 0;
--> min | max
--> NULL | NULL

-- Grouping sets and the operators above them.
SELECT x, z, count(*) FROM a GROUP BY GROUPING SETS ((x), (z), ()) HAVING x = 1 ORDER BY 1, 2, 3;
--> x | z | count
--> 1 | NULL | 2
SELECT * FROM (SELECT x, z, count(*) AS c FROM a GROUP BY ROLLUP (x, z)) s WHERE x = 1 ORDER BY 1, 2, 3;
--> x | z | c
--> 1 | 1 | 1
--> 1 | 2 | 1
--> 1 | NULL | 2
SELECT * FROM (SELECT x, count(*) AS c FROM a GROUP BY GROUPING SETS ((x), ())) s WHERE x IS NULL;
--> x | c
--> NULL | 3
SELECT DISTINCT x FROM (SELECT x FROM a GROUP BY GROUPING SETS ((x), (x))) s ORDER BY 1;
--> x
--> 1
--> 2

-- A condition that every arm of an OR implies can be pushed down to its table.
SELECT a.x, r.w FROM a, r WHERE a.x = 1 AND r.w = 1 OR a.x = 2 AND r.w = 2 ORDER BY 1, 2;
--> x | w
--> 1 | 1
--> 1 | 1
--> 2 | 2
SELECT a.x, r.w FROM a LEFT JOIN r ON a.x = 1 AND r.w = 1 OR a.x = 2 AND r.w = 3 ORDER BY 1, 2;
--> x | w
--> 1 | 1
--> 1 | 1
--> 2 | 3
SELECT a.x, r.w FROM a LEFT JOIN r ON a.x = r.w WHERE a.x = 1 AND r.v IS NULL OR a.z = 2 AND r.v = 1 ORDER BY 1, 2;
--> x | w
--> 1 | 1
SELECT a.x FROM a WHERE NOT EXISTS (SELECT 1 FROM r WHERE a.x = 1 AND r.w = 1 OR a.x = 2 AND r.w = 7) ORDER BY 1;
--> x
--> 2
SELECT o.id, g.id FROM o, g WHERE o.k = 1 AND g.d <> 0 AND 10 / g.d > 1 OR o.k = 3 AND g.d = 2 ORDER BY 1, 2;
--> id | id
--> 1 | 1
--> 1 | 2
--> 2 | 2

-- Skewed values, correlated columns, long lists and a star join.
CREATE TABLE facts (id int PRIMARY KEY, k int, c int, d int, v numeric(8, 2));
--> CREATE TABLE
INSERT INTO facts SELECT i, CASE WHEN i % 10 < 9 THEN 1 ELSE i END, i % 50, i % 50 * 2, i / 8.0 FROM generate_series(1, 5000) i;
--> INSERT 0 5000
CREATE INDEX ON facts (k);
--> CREATE INDEX
CREATE INDEX ON facts (c, d);
--> CREATE INDEX
CREATE TABLE kinds (k int PRIMARY KEY, name text);
--> CREATE TABLE
INSERT INTO kinds SELECT i, 'kind ' || i % 7 FROM generate_series(0, 100) i;
--> INSERT 0 101
ANALYZE facts, kinds;
--> ANALYZE
SELECT count(*), sum(v) FROM facts WHERE k = 1;
--> count | sum
--> 4500 | 1406322.50
SELECT count(*), sum(v) FROM facts WHERE k = 19 OR c = 7 AND d = 14;
--> count | sum
--> 101 | 31027.88
SELECT count(*), sum(f.v) FROM facts f JOIN facts g ON f.k = g.k WHERE g.id <= 20;
--> count | sum
--> 81002 | 25313808.51
SELECT x.name, y.name, count(*), sum(v) FROM facts f JOIN kinds x ON f.c = x.k JOIN kinds y ON f.d = y.k LEFT JOIN kinds z ON f.k = z.k
WHERE x.name = 'kind 1' AND y.name IN ('kind 2', 'kind 4') OR x.name = 'kind 3' AND y.k < 20 GROUP BY 1, 2 ORDER BY 1, 2;
--> name | name | count | sum
--> kind 1 | kind 2 | 700 | 218489.50
--> kind 3 | kind 6 | 100 | 30975.50
SELECT f.id FROM facts f WHERE c = 7 AND NOT EXISTS (SELECT 1 FROM facts g WHERE g.k = f.k AND g.v > f.v AND g.id < 4000) ORDER BY 1 DESC LIMIT 5;
--> id
--> 4957
--> 4907
--> 4857
--> 4807
--> 4757
SELECT 'SELECT count(*), sum(v) FROM facts WHERE id IN (' || string_agg((3 * i)::text, ', ') || ')' FROM generate_series(1, 10000) i \gexec
--> count | sum
--> 1666 | 520733.29
SELECT 'SELECT count(*) FROM facts f JOIN kinds x ON f.c = x.k WHERE f.v NOT IN (' || string_agg(i || '.5', ', ') || ')' FROM generate_series(1, 10000) i \gexec
--> count
--> 4376
