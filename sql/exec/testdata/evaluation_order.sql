-- An expression is evaluated only for the rows, and only as often, as in PostgreSQL.
CREATE TABLE t (id int PRIMARY KEY, d int, s text);
--> CREATE TABLE
INSERT INTO t SELECT g, 1500 - g, CASE WHEN g = 1500 THEN 'n/a' ELSE g::text END FROM generate_series(1, 3000) g;
--> INSERT 0 3000
CREATE TABLE u (id int PRIMARY KEY, k int);
--> CREATE TABLE
INSERT INTO u SELECT g, g % 3 FROM generate_series(1, 9) g;
--> INSERT 0 9
CREATE SEQUENCE s;
--> CREATE SEQUENCE

-- FILTER and index predicates guard their expressions.
SELECT sum(6000 / d) FILTER (WHERE d <> 0), max(s::int) FILTER (WHERE s ~ '^[0-9]+$') FROM t;
--> sum | max
--> -4 | 3000
SELECT k, array_agg(id ORDER BY 6 / k, id) FILTER (WHERE k > 0), count(DISTINCT 6 / k) FILTER (WHERE k > 0) FROM u GROUP BY k ORDER BY k;
--> k | array_agg | count
--> 0 | NULL | 0
--> 1 | {1,4,7} | 1
--> 2 | {2,5,8} | 1
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY 6 / k) FILTER (WHERE k > 0) FROM u;
--> percentile_disc
--> 3
SELECT id, sum(6 / k) FILTER (WHERE k <> 0) OVER (ORDER BY id) FROM u ORDER BY id;
--> id | sum
--> 1 | 6
--> 2 | 9
--> 3 | 9
--> 4 | 15
--> 5 | 18
--> 6 | 18
--> 7 | 24
--> 8 | 27
--> 9 | 27
SELECT count(nextval('s')) FILTER (WHERE k = 1), count(*) FROM u;
--> count | count
--> 3 | 9
SELECT array_agg(DISTINCT nextval('s') ORDER BY nextval('s') DESC) FROM u;
--> array_agg
--> {12,11,10,9,8,7,6,5,4}
CREATE INDEX guarded ON u ((6 / k)) WHERE k <> 0;
--> CREATE INDEX
INSERT INTO u VALUES (10, 0), (11, 6);
--> INSERT 0 2
UPDATE u SET k = 0 WHERE id = 11;
--> UPDATE 1
DELETE FROM u WHERE id > 9;
--> DELETE 2
SELECT id FROM u WHERE 6 / k = 3 AND k <> 0 ORDER BY id;
--> id
--> 2
--> 5
--> 8
DROP INDEX guarded;
--> DROP INDEX
MERGE INTO u USING (VALUES (3, 0), (4, 2), (20, 0)) v (id, k) ON u.id = v.id
WHEN MATCHED AND v.k <> 0 THEN UPDATE SET k = 2 / v.k
WHEN MATCHED AND v.k = 0 THEN DO NOTHING
WHEN MATCHED AND 1 / v.k = 1 THEN DELETE
WHEN NOT MATCHED AND v.k <> 0 THEN INSERT VALUES (v.id, 1 / v.k);
--> MERGE 1

-- Operands are evaluated once, except by BETWEEN and by IN with columns in its list.
SELECT setval('s', 100);
--> setval
--> 100
SELECT nullif(nextval('s'), 0), nullif(nextval('s'), 102);
--> nullif | nullif
--> 101 | NULL
SELECT CASE nextval('s') WHEN 1 THEN 'a' WHEN 2 THEN 'b' WHEN 103 THEN 'c' WHEN nextval('s') THEN 'd' END;
--> case
--> c
SELECT nextval('s') IN (1, 2, 104), (nextval('s'), 1) < (105, 2), (nextval('s'), 1) >= (SELECT 106::bigint, 1);
--> ?column? | ?column? | ?column?
--> t | t | t
SELECT nextval('s') BETWEEN 107 AND 107, currval('s');
--> ?column? | currval
--> f | 108
CREATE FUNCTION twice(x bigint) RETURNS bigint LANGUAGE sql AS 'SELECT x + x';
--> CREATE FUNCTION
CREATE FUNCTION below(x bigint) RETURNS bigint STRICT LANGUAGE sql AS 'SELECT count(*) FROM u WHERE id < x % 10';
--> CREATE FUNCTION
SELECT twice(twice(nextval('s'))), below(nextval('s')) FROM u WHERE id < 4;
--> twice | below
--> 436 | 0
--> 444 | 1
--> 452 | 3
CREATE VIEW chosen AS SELECT CASE (SELECT max(k) FROM u) WHEN 1 THEN 'one' WHEN 2 THEN 'two' END AS name;
--> CREATE VIEW
SELECT *, pg_get_viewdef('chosen') FROM chosen;
--> name | pg_get_viewdef
--> two |  SELECT
-->         CASE ( SELECT max(u.k) AS max
-->                FROM u)
-->             WHEN 1 THEN 'one'::text
-->             WHEN 2 THEN 'two'::text
-->             ELSE NULL::text
-->         END AS name;
SELECT CASE (SELECT max(k) FROM u v WHERE v.id <= u.id) WHEN 1 THEN 'a' WHEN 2 THEN 'b' END, count(*) FROM u GROUP BY 1 ORDER BY 1;
--> case | count
--> a | 1
--> b | 8

-- Nesting takes linear time.
SET statement_timeout = '3min';
--> SET
SELECT 'SELECT ' || repeat(before, 40) || 'k' || repeat(after, 40) || ' AS k FROM u WHERE id = 1' FROM (VALUES
  ('nullif(', ', 0)'), ('CASE ', ' WHEN 0 THEN 1 WHEN 1 THEN 2 ELSE 0 END'), ('twice(', ')'),
  ('((', ', 1) < (1, 2))::int'), ('(', ' IN (1, 2.5))::int'), ('int4(', ')')) v (before, after) \gexec
--> k
--> 1
--> k
--> 2
--> k
--> 1099511627776
--> k
--> 1
--> k
--> 1
--> k
--> 1
SELECT 'CREATE TABLE deep (k int CHECK (' || repeat('CASE ', 40) || 'k' || repeat(' WHEN 0 THEN 1 WHEN 1 THEN 0 END', 40) || ' = 0))' \gexec
--> CREATE TABLE
INSERT INTO deep VALUES (0);
--> INSERT 0 1
INSERT INTO deep VALUES (1);
--> ERROR 23514: new row for relation "deep" violates check constraint "deep_k_check"
--> DETAIL: Failing row contains (1).
RESET statement_timeout;
--> RESET

-- Volatile functions run row by row.
SELECT setval('s', 200);
--> setval
--> 200
CREATE TABLE invoice (id int DEFAULT nextval('s'), label text DEFAULT 'R' || currval('s'), amount bigint);
--> CREATE TABLE
INSERT INTO invoice (amount) VALUES (10), (20);
--> INSERT 0 2
INSERT INTO invoice (amount) SELECT nextval('s') FROM u WHERE id < 3 RETURNING lastval();
--> lastval
--> 204
--> 206
--> INSERT 0 2
INSERT INTO invoice (amount) VALUES (currval('s'));
--> INSERT 0 1
UPDATE invoice SET amount = currval('s'), id = nextval('s') WHERE id = 201;
--> UPDATE 1
SELECT * FROM invoice ORDER BY id;
--> id | label | amount
--> 202 | R202 | 20
--> 204 | R204 | 203
--> 206 | R206 | 205
--> 207 | R207 | 207
--> 208 | R201 | 208
SELECT nextval('s'), nextval('s') FROM u WHERE id < 4;
--> nextval | nextval
--> 209 | 210
--> 211 | 212
--> 213 | 214
SELECT id, nextval('s') FROM u WHERE id < 4 ORDER BY -id;
--> id | nextval
--> 3 | 215
--> 2 | 216
--> 1 | 217
SELECT set_config('app.id', id::text, false), current_setting('app.id') FROM u WHERE id < 4;
--> set_config | current_setting
--> 1 | 1
--> 2 | 2
--> 3 | 3

-- They run only on demand.
SELECT setval('s', 300);
--> setval
--> 300
SELECT id FROM t WHERE nextval('s') % 3 = 0 LIMIT 2 OFFSET 1;
--> id
--> 6
--> 9
SELECT id, nextval('s') FROM t ORDER BY s DESC LIMIT 2;
--> id | nextval
--> 1500 | 310
--> 999 | 311
SELECT EXISTS (SELECT FROM t WHERE nextval('s') > 315);
--> exists
--> t
WITH c AS (SELECT nextval('s') AS n FROM t) SELECT n FROM c WHERE n % 2 = 0 LIMIT 2;
--> n
--> 318
--> 320
SELECT u.id, n FROM u, LATERAL (SELECT nextval('s') + u.id AS n FROM t OFFSET 0) l LIMIT 2;
--> id | n
--> 1 | 322
--> 1 | 323
SELECT generate_series(nextval('s'), currval('s') + 1) FROM u LIMIT 3;
--> generate_series
--> 323
--> 324
--> 324
SELECT * FROM (VALUES (nextval('s')), (nextval('s')), (nextval('s'))) v LIMIT 1;
--> column1
--> 325
SELECT currval('s');
--> currval
--> 325
BEGIN;
--> BEGIN
DECLARE c CURSOR FOR SELECT nextval('s') FROM t;
--> DECLARE CURSOR
FETCH 2 FROM c;
--> nextval
--> 326
--> 327
--> FETCH 2
SELECT nextval('s');
--> nextval
--> 328
FETCH 1 FROM c;
--> nextval
--> 329
--> FETCH 1
COMMIT;
--> COMMIT

SELECT EXISTS (SELECT nextval('s') FROM t), count(*) FROM u WHERE id < ANY (SELECT nextval('s') - 325 FROM u);
--> exists | count
--> t | 9
SELECT currval('s');
--> currval
--> 335

-- An error in a row that is never read does not surface.
SELECT 1 UNION ALL (SELECT 2 LIMIT (SELECT 1 / d FROM t WHERE id = 1500)) LIMIT 1;
--> ?column?
--> 1
SELECT count(*) FROM (SELECT FROM t WHERE 1 / d < 5 LIMIT 1499) x;
--> count
--> 1499
SELECT count(*) FROM (SELECT FROM t WHERE 1 / d < 5 LIMIT 1500) x;
--> ERROR 22012: division by zero
SELECT * FROM (SELECT s::int AS n FROM t OFFSET 0) x WHERE n > 1497 LIMIT 2;
--> n
--> 1498
--> 1499
SELECT EXISTS (SELECT FROM t WHERE s::int = 1499), 1499 = ANY (SELECT s::int FROM t WHERE u.id > 0) FROM u WHERE id = 1;
--> exists | ?column?
--> t | t
SELECT id FROM u WHERE id < 3 AND EXISTS (SELECT FROM t WHERE t.id > u.id AND u.id / t.d = 0) ORDER BY id;
--> id
--> 1
--> 2
SELECT u.id, n FROM u, LATERAL (SELECT 6 / u.k AS n OFFSET 0) l LIMIT 2;
--> id | n
--> 1 | 6
--> 2 | 3
SELECT generate_series(1, 2 / k) FROM u LIMIT 3;
--> generate_series
--> 1
--> 2
--> 1
SELECT id, (SELECT 1 FROM u v WHERE v.id <= u.id) FROM u ORDER BY id + 0 LIMIT 1;
--> id | ?column?
--> 1 | 1
WITH RECURSIVE r (n) AS (VALUES (3) UNION ALL SELECT n - 1 + 0 / n FROM r) SELECT * FROM r LIMIT 4;
--> n
--> 3
--> 2
--> 1
--> 0
BEGIN;
--> BEGIN
DECLARE c CURSOR FOR SELECT 6 / k FROM u WHERE id <> 4;
--> DECLARE CURSOR
FETCH 2 FROM c;
--> ?column?
--> 6
--> 3
--> FETCH 2
FETCH 1 FROM c;
--> ERROR 22012: division by zero
ROLLBACK;
--> ROLLBACK
-- The first failing row decides which error is reported.
SELECT 1 / (id - 1600), s::int FROM t;
--> ERROR 22P02: invalid input syntax for type integer: "n/a"

-- Batches of large values are split.
SELECT sum(length(repeat(s, 20000))), count(*) FILTER (WHERE repeat(s, 20000) LIKE '1%') FROM t WHERE id <= 600;
--> sum | count
--> 33840000 | 111
