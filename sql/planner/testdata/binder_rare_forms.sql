-- Rare forms of queries, calls and rules, and the mistakes that can be made with them.
CREATE TYPE pair AS (x int, y text);
--> CREATE TYPE
CREATE TABLE t (a int PRIMARY KEY, b text, f bool);
--> CREATE TABLE
CREATE TABLE log (a int, b text);
--> CREATE TABLE
CREATE SEQUENCE s;
--> CREATE SEQUENCE
INSERT INTO t VALUES (1, 'one', true), (2, NULL, false), (3, 'three', NULL);
--> INSERT 0 3

-- Grouping
SELECT a, b, count(*) FROM t GROUP BY GROUPING SETS ((a, b), (), (b)) ORDER BY 1, 2, 3;
--> a | b | count
--> 1 | one | 1
--> 2 | NULL | 1
--> 3 | three | 1
--> NULL | one | 1
--> NULL | three | 1
--> NULL | NULL | 1
--> NULL | NULL | 3
SELECT count(*) FROM t GROUP BY CUBE (a, a, a, a, a, a, a), CUBE (b, b, b, b, b, b, b);
--> ERROR 54001: too many grouping sets present (maximum 4096)
SELECT count(*) FROM t GROUP BY GROUPING SETS (CUBE (a, a, a, a, a, a, a, a, a, a, a, a), b);
--> ERROR 54001: too many grouping sets present (maximum 4096)
SELECT count(*) AS n FROM t GROUP BY n;
--> ERROR 42803 at 8: aggregate functions are not allowed in GROUP BY
SELECT rank() OVER () AS n FROM t GROUP BY n;
--> ERROR 42P20 at 8: window functions are not allowed in GROUP BY
SELECT a, grouping(a) FROM t GROUP BY a ORDER BY a;
--> a | grouping
--> 1 | 0
--> 2 | 0
--> 3 | 0
SELECT NOT (a IN (1, 2)), NOT (f IS TRUE), NOT (b IS DISTINCT FROM 'one') FROM t
GROUP BY a IN (1, 2), f IS TRUE, b IS DISTINCT FROM 'one' ORDER BY 1, 2, 3;
--> ?column? | ?column? | ?column?
--> f | f | t
--> f | t | f
--> t | t | f
SELECT generate_series(1, count(*)) FROM t GROUP BY f IS NULL ORDER BY 1;
--> generate_series
--> 1
--> 1
--> 2
SELECT 1 FROM t GROUP BY b HAVING a > 1;
--> ERROR 42803 at 35: column "t.a" must appear in the GROUP BY clause or be used in an aggregate function
SELECT rank() OVER (ORDER BY a) FROM t GROUP BY b;
--> ERROR 42803 at 30: column "t.a" must appear in the GROUP BY clause or be used in an aggregate function
SELECT generate_series(1, a) FROM t GROUP BY b;
--> ERROR 42803 at 27: column "t.a" must appear in the GROUP BY clause or be used in an aggregate function
SELECT percentile_disc(a) WITHIN GROUP (ORDER BY b) FROM t GROUP BY b;
--> ERROR 42803 at 24: column "t.a" must appear in the GROUP BY clause or be used in an aggregate function
--> DETAIL: Direct arguments of an ordered-set aggregate must use only grouped columns.
SELECT coalesce(NULL, b, 'none', b), CASE WHEN false THEN 0 WHEN f THEN 1 WHEN true THEN 2 END,
  false OR (f OR a = 2) FROM t ORDER BY a;
--> coalesce | case | ?column?
--> one | 1 | t
--> none | 2 | t
--> three | 2 | NULL

-- FROM items
SELECT * FROM count(1);
--> ERROR 42803 at 15: aggregate functions are not allowed in functions in FROM
SELECT * FROM abs(generate_series(1, 2));
--> ERROR 0A000 at 19: set-returning functions must appear at top level of FROM
SELECT * FROM json_to_record('{}') AS r(a int, a text);
--> ERROR 42701: column name "a" specified more than once
SELECT * FROM t JOIN log USING (a) AS t;
--> ERROR 42712: table name "t" specified more than once
SELECT a, c FROM (t JOIN (SELECT 1 AS a) one USING (a) AS j) NATURAL JOIN (SELECT 1 AS a, 5 AS c) five;
--> a | c
--> 1 | 5

-- Locking clauses
SELECT 1 FROM t HAVING true FOR UPDATE;
--> ERROR 0A000: FOR UPDATE is not allowed with HAVING clause
SELECT rank() OVER () FROM t FOR SHARE;
--> ERROR 0A000: FOR SHARE is not allowed with window functions
SELECT generate_series(1, a) FROM t FOR KEY SHARE;
--> ERROR 0A000: FOR KEY SHARE is not allowed with set-returning functions in the target list
SELECT a FROM t FOR UPDATE OF public.t;
--> ERROR 42601 at 31: FOR UPDATE must specify unqualified relation names
SELECT last_value FROM s FOR UPDATE;
--> ERROR 42809: cannot lock rows in sequence "s"
SELECT a FROM t ORDER BY a FOR SHARE OF t FOR UPDATE OF t NOWAIT;
--> a
--> 1
--> 2
--> 3

-- Changes
INSERT INTO t VALUES (4, 'a'), (5);
--> ERROR 42601 at 33: VALUES lists must all be the same length
INSERT INTO t VALUES (generate_series(4, 5)), (6);
--> ERROR 0A000 at 23: set-returning functions are not allowed in VALUES
WITH RECURSIVE c AS (SELECT 1 AS a) MERGE INTO t USING c ON t.a = c.a WHEN MATCHED THEN DELETE;
--> ERROR 42601: WITH RECURSIVE is not supported for MERGE statement
CREATE TABLE counted (id int GENERATED ALWAYS AS IDENTITY, b text);
--> CREATE TABLE
INSERT INTO counted OVERRIDING USER VALUE SELECT a * 10, b FROM t ORDER BY a RETURNING *;
--> id | b
--> 1 | one
--> 2 | NULL
--> 3 | three
--> INSERT 0 3
CREATE TABLE parts (a int PRIMARY KEY, b text) PARTITION BY RANGE (a);
--> CREATE TABLE
CREATE TABLE low PARTITION OF parts DEFAULT;
--> CREATE TABLE
INSERT INTO parts VALUES (1, 'x'), (1, 'y') ON CONFLICT (a) DO NOTHING RETURNING *;
--> a | b
--> 1 | x
--> INSERT 0 1
CREATE EXTENSION hstore;
--> CREATE EXTENSION
CREATE TABLE maps (h hstore);
--> CREATE TABLE
SELECT h[1] FROM maps;
--> h
UPDATE maps SET h['a'] = point(1, 2);
--> UPDATE 0

-- Routines
CREATE PROCEDURE p(int) LANGUAGE sql AS 'SELECT 1';
--> CREATE PROCEDURE
CALL p('a'::text);
--> ERROR 42883 at 6: procedure p(text) does not exist
--> HINT: No procedure matches the given name and argument types. You might need to add explicit type casts.
CALL p((SELECT 1));
--> ERROR 0A000 at 8: cannot use subquery in CALL argument
CALL abs(1);
--> ERROR 42809 at 6: abs(integer) is not a procedure
--> HINT: To call a function, use SELECT.
CREATE FUNCTION pairs() RETURNS SETOF pair LANGUAGE sql STABLE AS 'SELECT ROW(a, b)::pair FROM t ORDER BY a';
--> CREATE FUNCTION
CREATE FUNCTION first_pair() RETURNS pair LANGUAGE sql STABLE AS 'SELECT a, b FROM t ORDER BY a';
--> CREATE FUNCTION
CREATE FUNCTION anything() RETURNS record LANGUAGE sql STABLE AS 'SELECT ROW(1, 2)';
--> CREATE FUNCTION
CREATE FUNCTION short(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT $1::varchar(2)';
--> CREATE FUNCTION
CREATE FUNCTION left_of(pair) RETURNS int LANGUAGE sql STRICT IMMUTABLE AS 'SELECT coalesce($1.x, -1)';
--> CREATE FUNCTION
SELECT * FROM pairs();
--> x | y
--> 1 | one
--> 2 | NULL
--> 3 | three
SELECT first_pair(), (first_pair()).y, anything(), short('abc'), left_of(ROW(NULL, NULL)), left_of(NULL);
--> first_pair | y | anything | short | left_of | left_of
--> (1,one) | one | (1,2) | ab | -1 | NULL
CREATE FUNCTION wide() RETURNS pair LANGUAGE sql AS 'SELECT 1, ''a''::text, 2';
--> ERROR 42P13: return type mismatch in function declared to return pair
--> DETAIL: Final statement returns too many columns.
--> CONTEXT: SQL function "wide"

-- Publications
CREATE TYPE mood AS ENUM ('good');
--> CREATE TYPE
CREATE TABLE published (a int PRIMARY KEY, m mood);
--> CREATE TABLE
\set VERBOSITY sqlstate
CREATE PUBLICATION filtered FOR TABLE published WHERE (xmin IS NOT NULL);
--> ERROR 0A000
CREATE PUBLICATION filtered FOR TABLE published WHERE (published IS NOT NULL);
--> ERROR 0A000
CREATE PUBLICATION filtered FOR TABLE published WHERE (a > random());
--> ERROR 0A000
CREATE PUBLICATION filtered FOR TABLE published WHERE (m IS NULL);
--> ERROR 0A000
\set VERBOSITY default

-- Rules
CREATE VIEW v AS SELECT a, b FROM t;
--> CREATE VIEW
CREATE RULE r AS ON INSERT TO v DO INSTEAD
  (INSERT INTO log VALUES (1) RETURNING *; INSERT INTO log VALUES (2) RETURNING *);
--> ERROR 0A000: cannot have multiple RETURNING lists in a rule
CREATE RULE r AS ON INSERT TO v WHERE new.a > 0 DO INSTEAD INSERT INTO log VALUES (1) RETURNING *;
--> ERROR 0A000: RETURNING lists are not supported in conditional rules
CREATE RULE r AS ON INSERT TO v DO INSTEAD INSERT INTO log VALUES (1) RETURNING a, b, a;
--> ERROR 42P17: RETURNING list has too many entries
CREATE RULE r AS ON INSERT TO v DO INSTEAD INSERT INTO log VALUES (1) RETURNING a;
--> ERROR 42P17: RETURNING list has too few entries
CREATE RULE r AS ON INSERT TO v WHERE new.a > 0 DO INSTEAD SELECT 2 UNION SELECT 1;
--> ERROR 0A000: conditional UNION/INTERSECT/EXCEPT statements are not implemented
CREATE RULE r AS ON INSERT TO v WHERE new.a > 0 DO INSTEAD INSERT INTO log VALUES (new.a);
--> CREATE RULE
INSERT INTO v VALUES (7, 'seven');
--> ERROR 55000: cannot insert into view "v"
--> DETAIL: Views with conditional DO INSTEAD rules are not automatically updatable.
--> HINT: To enable inserting into the view, provide an INSTEAD OF INSERT trigger or an unconditional ON INSERT DO INSTEAD rule.
WITH c AS (INSERT INTO v VALUES (7, 'seven') RETURNING a) SELECT * FROM c;
--> ERROR 55000: cannot insert into view "v"
--> DETAIL: Views with conditional DO INSTEAD rules are not automatically updatable.
--> HINT: To enable inserting into the view, provide an INSTEAD OF INSERT trigger or an unconditional ON INSERT DO INSTEAD rule.
CREATE OR REPLACE RULE r AS ON INSERT TO v DO INSTEAD NOTHING;
--> CREATE RULE
WITH c AS (INSERT INTO v VALUES (7, 'seven')) SELECT 1;
--> ERROR 0A000: DO INSTEAD NOTHING rules are not supported for data-modifying statements in WITH
CREATE OR REPLACE RULE r AS ON INSERT TO v DO INSTEAD (INSERT INTO log VALUES (1); INSERT INTO log VALUES (2));
--> CREATE RULE
WITH c AS (INSERT INTO v VALUES (7, 'seven')) SELECT 1;
--> ERROR 0A000: multi-statement DO INSTEAD rules are not supported for data-modifying statements in WITH
SELECT * FROM log;
--> a | b

-- Rare forms in stored SQL keep their meaning.
CREATE TABLE stored (a integer PRIMARY KEY, b integer, c text);
--> CREATE TABLE
CREATE UNIQUE INDEX ON stored (lower(c));
--> CREATE INDEX
INSERT INTO stored VALUES (1, 2, 'x'), (2, 2, 'y');
--> INSERT 0 2
CREATE VIEW stored_forms AS SELECT DISTINCT ON (b, a) a, b, (ROW(a, c)).f2 FROM stored
GROUP BY DISTINCT ROLLUP (a, b, c), ROLLUP (a) ORDER BY b, a, c, -1 + 0, +1;
--> CREATE VIEW
SELECT * FROM stored_forms;
--> a | b | f2
--> 1 | 2 | x
--> 2 | 2 | y
--> 1 | NULL | NULL
--> 2 | NULL | NULL
--> NULL | NULL | NULL
CREATE FUNCTION stored_writes() RETURNS bigint LANGUAGE sql BEGIN ATOMIC
    UPDATE stored SET (b, c) = (b + 1, c || '!'), a = a + 10 WHERE a = 1;
    INSERT INTO stored VALUES (3, 0, 'Y') ON CONFLICT ((lower(c))) DO UPDATE SET b = 7;
    SELECT sum(a * b) FROM stored;
END;
--> CREATE FUNCTION
SELECT stored_writes();
--> stored_writes
--> 47
CREATE TABLE ruled (a integer, b integer);
--> CREATE TABLE
CREATE RULE copy_b AS ON INSERT TO ruled DO ALSO UPDATE stored SET b = new.b;
--> CREATE RULE
ALTER TABLE ruled DROP COLUMN a;
--> ALTER TABLE
ALTER TABLE ruled ALTER COLUMN b TYPE bigint;
--> ERROR 0A000: cannot alter type of a column used by a view or rule
--> DETAIL: rule copy_b on table ruled depends on column "b"
SELECT 1 + 1, rank() OVER (ORDER BY 1 + 1) FROM stored GROUP BY 1 + 1;
--> ?column? | rank
--> 2 | 1
SELECT (ARRAY[ROW(1, 2, 'z')::stored])[1].*;
--> a | b | c
--> 1 | 2 | z
SELECT * FROM stored s, LATERAL (SELECT sum(sum(s.a))) q;
--> ERROR 42803 at 45: aggregate functions are not allowed in FROM clause of their own query level
SELECT (SELECT sum(rank() OVER ()) FROM stored);
--> ERROR 42803 at 20: aggregate function calls cannot contain window function calls
SELECT (a, b) = (SELECT 1) FROM stored;
--> ERROR 42601 at 15: subquery has too few columns
SELECT (a, b) = (SELECT 1, 2, 3) FROM stored;
--> ERROR 42601 at 15: subquery has too many columns
SELECT 1 AS x, 2 AS x UNION SELECT 3, 4 ORDER BY x;
--> ERROR 42702 at 50: ORDER BY "x" is ambiguous
SELECT 1 UNION SELECT 2 ORDER BY 'x';
--> ERROR 42601 at 34: non-integer constant in ORDER BY
SELECT s.a FROM (SELECT 1 AS a, 2 AS a) s;
--> ERROR 42702 at 8: column reference "a" is ambiguous
\set VERBOSITY sqlstate
SELECT make_interval(days => 1, days => 2);
--> ERROR 42601
WITH q AS (SELECT 1) SELECT FROM q FOR UPDATE OF q;
--> ERROR 0A000
SELECT FROM generate_series(1, 2) q FOR UPDATE OF q;
--> ERROR 0A000
WITH RECURSIVE q AS (SELECT 1 AS n UNION SELECT n, n FROM q) SELECT * FROM q;
--> ERROR 42601
INSERT INTO stored VALUES (1) ON CONFLICT (other) DO NOTHING;
--> ERROR 42703
