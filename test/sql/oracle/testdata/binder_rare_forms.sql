-- Rare forms of queries, calls and rules, and the mistakes that can be made with them.
CREATE TYPE pair AS (x int, y text);
CREATE TABLE t (a int PRIMARY KEY, b text, f bool);
CREATE TABLE log (a int, b text);
CREATE SEQUENCE s;
INSERT INTO t VALUES (1, 'one', true), (2, NULL, false), (3, 'three', NULL);

-- Grouping
SELECT a, b, count(*) FROM t GROUP BY GROUPING SETS ((a, b), (), (b)) ORDER BY 1, 2, 3;
SELECT count(*) FROM t GROUP BY CUBE (a, a, a, a, a, a, a), CUBE (b, b, b, b, b, b, b);
SELECT count(*) FROM t GROUP BY GROUPING SETS (CUBE (a, a, a, a, a, a, a, a, a, a, a, a), b);
SELECT count(*) AS n FROM t GROUP BY n;
SELECT rank() OVER () AS n FROM t GROUP BY n;
SELECT a, grouping(a) FROM t GROUP BY a ORDER BY a;
SELECT NOT (a IN (1, 2)), NOT (f IS TRUE), NOT (b IS DISTINCT FROM 'one') FROM t
GROUP BY a IN (1, 2), f IS TRUE, b IS DISTINCT FROM 'one' ORDER BY 1, 2, 3;
SELECT generate_series(1, count(*)) FROM t GROUP BY f IS NULL ORDER BY 1;
SELECT 1 FROM t GROUP BY b HAVING a > 1;
SELECT rank() OVER (ORDER BY a) FROM t GROUP BY b;
SELECT generate_series(1, a) FROM t GROUP BY b;
SELECT percentile_disc(a) WITHIN GROUP (ORDER BY b) FROM t GROUP BY b;
SELECT coalesce(NULL, b, 'none', b), CASE WHEN false THEN 0 WHEN f THEN 1 WHEN true THEN 2 END,
  false OR (f OR a = 2) FROM t ORDER BY a;

-- FROM items
SELECT * FROM count(1);
SELECT * FROM abs(generate_series(1, 2));
SELECT * FROM json_to_record('{}') AS r(a int, a text);
SELECT * FROM t JOIN log USING (a) AS t;
SELECT a, c FROM (t JOIN (SELECT 1 AS a) one USING (a) AS j) NATURAL JOIN (SELECT 1 AS a, 5 AS c) five;

-- Locking clauses
SELECT 1 FROM t HAVING true FOR UPDATE;
SELECT rank() OVER () FROM t FOR SHARE;
SELECT generate_series(1, a) FROM t FOR KEY SHARE;
SELECT a FROM t FOR UPDATE OF public.t;
SELECT last_value FROM s FOR UPDATE;
SELECT a FROM t ORDER BY a FOR SHARE OF t FOR UPDATE OF t NOWAIT;

-- Changes
INSERT INTO t VALUES (4, 'a'), (5);
INSERT INTO t VALUES (generate_series(4, 5)), (6);
WITH RECURSIVE c AS (SELECT 1 AS a) MERGE INTO t USING c ON t.a = c.a WHEN MATCHED THEN DELETE;
CREATE TABLE counted (id int GENERATED ALWAYS AS IDENTITY, b text);
INSERT INTO counted OVERRIDING USER VALUE SELECT a * 10, b FROM t ORDER BY a RETURNING *;
CREATE TABLE parts (a int PRIMARY KEY, b text) PARTITION BY RANGE (a);
CREATE TABLE low PARTITION OF parts DEFAULT;
INSERT INTO parts VALUES (1, 'x'), (1, 'y') ON CONFLICT (a) DO NOTHING RETURNING *;
CREATE EXTENSION hstore;
CREATE TABLE maps (h hstore);
SELECT h[1] FROM maps;
UPDATE maps SET h['a'] = point(1, 2);

-- Routines
CREATE PROCEDURE p(int) LANGUAGE sql AS 'SELECT 1';
CALL p('a'::text);
CALL p((SELECT 1));
CALL abs(1);
CREATE FUNCTION pairs() RETURNS SETOF pair LANGUAGE sql STABLE AS 'SELECT ROW(a, b)::pair FROM t ORDER BY a';
CREATE FUNCTION first_pair() RETURNS pair LANGUAGE sql STABLE AS 'SELECT a, b FROM t ORDER BY a';
CREATE FUNCTION anything() RETURNS record LANGUAGE sql STABLE AS 'SELECT ROW(1, 2)';
CREATE FUNCTION short(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT $1::varchar(2)';
CREATE FUNCTION left_of(pair) RETURNS int LANGUAGE sql STRICT IMMUTABLE AS 'SELECT coalesce($1.x, -1)';
SELECT * FROM pairs();
SELECT first_pair(), (first_pair()).y, anything(), short('abc'), left_of(ROW(NULL, NULL)), left_of(NULL);
CREATE FUNCTION wide() RETURNS pair LANGUAGE sql AS 'SELECT 1, ''a''::text, 2';

-- Publications
CREATE TYPE mood AS ENUM ('good');
CREATE TABLE published (a int PRIMARY KEY, m mood);
\set VERBOSITY sqlstate
CREATE PUBLICATION filtered FOR TABLE published WHERE (xmin IS NOT NULL);
CREATE PUBLICATION filtered FOR TABLE published WHERE (published IS NOT NULL);
CREATE PUBLICATION filtered FOR TABLE published WHERE (a > random());
CREATE PUBLICATION filtered FOR TABLE published WHERE (m IS NULL);
\set VERBOSITY default

-- Rules
CREATE VIEW v AS SELECT a, b FROM t;
CREATE RULE r AS ON INSERT TO v DO INSTEAD
  (INSERT INTO log VALUES (1) RETURNING *; INSERT INTO log VALUES (2) RETURNING *);
CREATE RULE r AS ON INSERT TO v WHERE new.a > 0 DO INSTEAD INSERT INTO log VALUES (1) RETURNING *;
CREATE RULE r AS ON INSERT TO v DO INSTEAD INSERT INTO log VALUES (1) RETURNING a, b, a;
CREATE RULE r AS ON INSERT TO v DO INSTEAD INSERT INTO log VALUES (1) RETURNING a;
CREATE RULE r AS ON INSERT TO v WHERE new.a > 0 DO INSTEAD SELECT 2 UNION SELECT 1;
CREATE RULE r AS ON INSERT TO v WHERE new.a > 0 DO INSTEAD INSERT INTO log VALUES (new.a);
INSERT INTO v VALUES (7, 'seven');
WITH c AS (INSERT INTO v VALUES (7, 'seven') RETURNING a) SELECT * FROM c;
CREATE OR REPLACE RULE r AS ON INSERT TO v DO INSTEAD NOTHING;
WITH c AS (INSERT INTO v VALUES (7, 'seven')) SELECT 1;
CREATE OR REPLACE RULE r AS ON INSERT TO v DO INSTEAD (INSERT INTO log VALUES (1); INSERT INTO log VALUES (2));
WITH c AS (INSERT INTO v VALUES (7, 'seven')) SELECT 1;
SELECT * FROM log;

-- Rare forms in stored SQL keep their meaning.
CREATE TABLE stored (a integer PRIMARY KEY, b integer, c text);
CREATE UNIQUE INDEX ON stored (lower(c));
INSERT INTO stored VALUES (1, 2, 'x'), (2, 2, 'y');
CREATE VIEW stored_forms AS SELECT DISTINCT ON (b, a) a, b, (ROW(a, c)).f2 FROM stored
GROUP BY DISTINCT ROLLUP (a, b, c), ROLLUP (a) ORDER BY b, a, c, -1 + 0, +1;
SELECT * FROM stored_forms;
CREATE FUNCTION stored_writes() RETURNS bigint LANGUAGE sql BEGIN ATOMIC
    UPDATE stored SET (b, c) = (b + 1, c || '!'), a = a + 10 WHERE a = 1;
    INSERT INTO stored VALUES (3, 0, 'Y') ON CONFLICT ((lower(c))) DO UPDATE SET b = 7;
    SELECT sum(a * b) FROM stored;
END;
SELECT stored_writes();
CREATE TABLE ruled (a integer, b integer);
CREATE RULE copy_b AS ON INSERT TO ruled DO ALSO UPDATE stored SET b = new.b;
ALTER TABLE ruled DROP COLUMN a;
ALTER TABLE ruled ALTER COLUMN b TYPE bigint;
SELECT 1 + 1, rank() OVER (ORDER BY 1 + 1) FROM stored GROUP BY 1 + 1;
SELECT (ARRAY[ROW(1, 2, 'z')::stored])[1].*;
SELECT * FROM stored s, LATERAL (SELECT sum(sum(s.a))) q;
SELECT (SELECT sum(rank() OVER ()) FROM stored);
SELECT (a, b) = (SELECT 1) FROM stored;
SELECT (a, b) = (SELECT 1, 2, 3) FROM stored;
SELECT 1 AS x, 2 AS x UNION SELECT 3, 4 ORDER BY x;
SELECT 1 UNION SELECT 2 ORDER BY 'x';
SELECT s.a FROM (SELECT 1 AS a, 2 AS a) s;
\set VERBOSITY sqlstate
SELECT make_interval(days => 1, days => 2);
WITH q AS (SELECT 1) SELECT FROM q FOR UPDATE OF q;
SELECT FROM generate_series(1, 2) q FOR UPDATE OF q;
WITH RECURSIVE q AS (SELECT 1 AS n UNION SELECT n, n FROM q) SELECT * FROM q;
INSERT INTO stored VALUES (1) ON CONFLICT (other) DO NOTHING;
