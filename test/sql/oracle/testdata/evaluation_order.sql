-- An expression is evaluated only for the rows, and only as often, as in PostgreSQL.
CREATE TABLE t (id int PRIMARY KEY, d int, s text);
INSERT INTO t SELECT g, 1500 - g, CASE WHEN g = 1500 THEN 'n/a' ELSE g::text END FROM generate_series(1, 3000) g;
CREATE TABLE u (id int PRIMARY KEY, k int);
INSERT INTO u SELECT g, g % 3 FROM generate_series(1, 9) g;
CREATE SEQUENCE s;

-- FILTER and index predicates guard their expressions.
SELECT sum(6000 / d) FILTER (WHERE d <> 0), max(s::int) FILTER (WHERE s ~ '^[0-9]+$') FROM t;
SELECT k, array_agg(id ORDER BY 6 / k, id) FILTER (WHERE k > 0), count(DISTINCT 6 / k) FILTER (WHERE k > 0) FROM u GROUP BY k ORDER BY k;
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY 6 / k) FILTER (WHERE k > 0) FROM u;
SELECT id, sum(6 / k) FILTER (WHERE k <> 0) OVER (ORDER BY id) FROM u ORDER BY id;
SELECT count(nextval('s')) FILTER (WHERE k = 1), count(*) FROM u;
SELECT array_agg(DISTINCT nextval('s') ORDER BY nextval('s') DESC) FROM u;
CREATE INDEX guarded ON u ((6 / k)) WHERE k <> 0;
INSERT INTO u VALUES (10, 0), (11, 6);
UPDATE u SET k = 0 WHERE id = 11;
DELETE FROM u WHERE id > 9;
SELECT id FROM u WHERE 6 / k = 3 AND k <> 0 ORDER BY id;
DROP INDEX guarded;
MERGE INTO u USING (VALUES (3, 0), (4, 2), (20, 0)) v (id, k) ON u.id = v.id
WHEN MATCHED AND v.k <> 0 THEN UPDATE SET k = 2 / v.k
WHEN MATCHED AND v.k = 0 THEN DO NOTHING
WHEN MATCHED AND 1 / v.k = 1 THEN DELETE
WHEN NOT MATCHED AND v.k <> 0 THEN INSERT VALUES (v.id, 1 / v.k);

-- Operands are evaluated once, except by BETWEEN and by IN with columns in its list.
SELECT setval('s', 100);
SELECT nullif(nextval('s'), 0), nullif(nextval('s'), 102);
SELECT CASE nextval('s') WHEN 1 THEN 'a' WHEN 2 THEN 'b' WHEN 103 THEN 'c' WHEN nextval('s') THEN 'd' END;
SELECT nextval('s') IN (1, 2, 104), (nextval('s'), 1) < (105, 2), (nextval('s'), 1) >= (SELECT 106::bigint, 1);
SELECT nextval('s') BETWEEN 107 AND 107, currval('s');
CREATE FUNCTION twice(x bigint) RETURNS bigint LANGUAGE sql AS 'SELECT x + x';
CREATE FUNCTION below(x bigint) RETURNS bigint STRICT LANGUAGE sql AS 'SELECT count(*) FROM u WHERE id < x % 10';
SELECT twice(twice(nextval('s'))), below(nextval('s')) FROM u WHERE id < 4;
CREATE VIEW chosen AS SELECT CASE (SELECT max(k) FROM u) WHEN 1 THEN 'one' WHEN 2 THEN 'two' END AS name;
SELECT *, pg_get_viewdef('chosen') FROM chosen;
SELECT CASE (SELECT max(k) FROM u v WHERE v.id <= u.id) WHEN 1 THEN 'a' WHEN 2 THEN 'b' END, count(*) FROM u GROUP BY 1 ORDER BY 1;

-- Nesting takes linear time.
SET statement_timeout = '20s';
SELECT 'SELECT ' || repeat(before, 40) || 'k' || repeat(after, 40) || ' AS k FROM u WHERE id = 1' FROM (VALUES
  ('nullif(', ', 0)'), ('CASE ', ' WHEN 0 THEN 1 WHEN 1 THEN 2 ELSE 0 END'), ('twice(', ')'),
  ('((', ', 1) < (1, 2))::int'), ('(', ' IN (1, 2.5))::int'), ('int4(', ')')) v (before, after) \gexec
SELECT 'CREATE TABLE deep (k int CHECK (' || repeat('CASE ', 40) || 'k' || repeat(' WHEN 0 THEN 1 WHEN 1 THEN 0 END', 40) || ' = 0))' \gexec
INSERT INTO deep VALUES (0);
INSERT INTO deep VALUES (1);
RESET statement_timeout;

-- Volatile functions run row by row.
SELECT setval('s', 200);
CREATE TABLE invoice (id int DEFAULT nextval('s'), label text DEFAULT 'R' || currval('s'), amount bigint);
INSERT INTO invoice (amount) VALUES (10), (20);
INSERT INTO invoice (amount) SELECT nextval('s') FROM u WHERE id < 3 RETURNING lastval();
INSERT INTO invoice (amount) VALUES (currval('s'));
UPDATE invoice SET amount = currval('s'), id = nextval('s') WHERE id = 201;
SELECT * FROM invoice ORDER BY id;
SELECT nextval('s'), nextval('s') FROM u WHERE id < 4;
SELECT id, nextval('s') FROM u WHERE id < 4 ORDER BY -id;
SELECT set_config('app.id', id::text, false), current_setting('app.id') FROM u WHERE id < 4;

-- They run only on demand.
SELECT setval('s', 300);
SELECT id FROM t WHERE nextval('s') % 3 = 0 LIMIT 2 OFFSET 1;
SELECT id, nextval('s') FROM t ORDER BY s DESC LIMIT 2;
SELECT EXISTS (SELECT FROM t WHERE nextval('s') > 315);
WITH c AS (SELECT nextval('s') AS n FROM t) SELECT n FROM c WHERE n % 2 = 0 LIMIT 2;
SELECT u.id, n FROM u, LATERAL (SELECT nextval('s') + u.id AS n FROM t OFFSET 0) l LIMIT 2;
SELECT generate_series(nextval('s'), currval('s') + 1) FROM u LIMIT 3;
SELECT * FROM (VALUES (nextval('s')), (nextval('s')), (nextval('s'))) v LIMIT 1;
SELECT currval('s');
BEGIN;
DECLARE c CURSOR FOR SELECT nextval('s') FROM t;
FETCH 2 FROM c;
SELECT nextval('s');
FETCH 1 FROM c;
COMMIT;

SELECT EXISTS (SELECT nextval('s') FROM t), count(*) FROM u WHERE id < ANY (SELECT nextval('s') - 325 FROM u);
SELECT currval('s');

-- An error in a row that is never read does not surface.
SELECT 1 UNION ALL (SELECT 2 LIMIT (SELECT 1 / d FROM t WHERE id = 1500)) LIMIT 1;
SELECT count(*) FROM (SELECT FROM t WHERE 1 / d < 5 LIMIT 1499) x;
SELECT count(*) FROM (SELECT FROM t WHERE 1 / d < 5 LIMIT 1500) x;
SELECT * FROM (SELECT s::int AS n FROM t OFFSET 0) x WHERE n > 1497 LIMIT 2;
SELECT EXISTS (SELECT FROM t WHERE s::int = 1499), 1499 = ANY (SELECT s::int FROM t WHERE u.id > 0) FROM u WHERE id = 1;
SELECT id FROM u WHERE id < 3 AND EXISTS (SELECT FROM t WHERE t.id > u.id AND u.id / t.d = 0) ORDER BY id;
SELECT u.id, n FROM u, LATERAL (SELECT 6 / u.k AS n OFFSET 0) l LIMIT 2;
SELECT generate_series(1, 2 / k) FROM u LIMIT 3;
SELECT id, (SELECT 1 FROM u v WHERE v.id <= u.id) FROM u ORDER BY id + 0 LIMIT 1;
WITH RECURSIVE r (n) AS (VALUES (3) UNION ALL SELECT n - 1 + 0 / n FROM r) SELECT * FROM r LIMIT 4;
BEGIN;
DECLARE c CURSOR FOR SELECT 6 / k FROM u WHERE id <> 4;
FETCH 2 FROM c;
FETCH 1 FROM c;
ROLLBACK;
-- The first failing row decides which error is reported.
SELECT 1 / (id - 1600), s::int FROM t;

-- Batches of large values are split.
SELECT sum(length(repeat(s, 20000))), count(*) FILTER (WHERE repeat(s, 20000) LIKE '1%') FROM t WHERE id <= 600;
