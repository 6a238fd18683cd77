-- Calls that differ only in VARIADIC or in the order of named arguments are different expressions.
SELECT concat(VARIADIC ARRAY[t, 'x']), concat(ARRAY[t, 'x']) FROM (VALUES ('a')) v(t);
--> concat | concat
--> ax | {a,x}
SELECT make_interval(days => n), make_interval(hours => n) FROM generate_series(1, 1) n;
--> make_interval | make_interval
--> 1 day | 01:00:00

-- The operand of a simple CASE is compared as a whole.
CREATE FUNCTION classify(x int) RETURNS int RETURN CASE ROW(x, 1) WHEN ROW(NULL::int, 1) THEN 1 ELSE 0 END;
--> CREATE FUNCTION
SELECT classify(NULL), classify(2);
--> classify | classify
--> 1 | 0

-- A row exists even if the fields of its composite key are NULL.
CREATE TYPE two AS (a int, b int);
--> CREATE TYPE
CREATE TABLE keyed (k two PRIMARY KEY, v int);
--> CREATE TABLE
INSERT INTO keyed VALUES ((1, NULL), 1), ((NULL, NULL), 2), ((1, 1), 3);
--> INSERT 0 3
SELECT to_json(y), y.tableoid::regclass FROM keyed x LEFT JOIN keyed y ON x.v = y.v ORDER BY x.v;
--> to_json | tableoid
--> {"k":{"a":1,"b":null},"v":1} | keyed
--> {"k":{"a":null,"b":null},"v":2} | keyed
--> {"k":{"a":1,"b":1},"v":3} | keyed
MERGE INTO keyed USING (SELECT k FROM keyed) s ON keyed.k = s.k
WHEN MATCHED THEN UPDATE SET v = v + 10 WHEN NOT MATCHED THEN INSERT VALUES ((9, 9), 9);
--> MERGE 3
CREATE FUNCTION given(two) RETURNS int STRICT LANGUAGE sql AS 'SELECT 1';
--> CREATE FUNCTION
SELECT *, given(k), given(NULL) FROM keyed ORDER BY v;
--> k | v | given | given
--> (1,) | 11 | 1 | NULL
--> (,) | 12 | 1 | NULL
--> (1,1) | 13 | 1 | NULL

-- A set-returning function that is not a sort key runs after the sort and after DISTINCT ON.
CREATE TABLE post (id int PRIMARY KEY, author int, tags text[]);
--> CREATE TABLE
INSERT INTO post VALUES (1, 1, '{a,b}'), (2, 1, '{d,c}'), (3, 2, '{e,f}');
--> INSERT 0 3
SELECT DISTINCT ON (author) author, unnest(tags) FROM post ORDER BY author, id DESC;
--> author | unnest
--> 1 | d
--> 1 | c
--> 2 | e
--> 2 | f
SELECT DISTINCT ON (author) author, unnest(tags) AS tag FROM post ORDER BY author, tag;
--> author | tag
--> 1 | a
--> 2 | e
SELECT id, unnest(ARRAY[1 / (id - 1)]) + 1 FROM post ORDER BY id DESC LIMIT 2;
--> id | ?column?
--> 3 | 1
--> 2 | 2

-- A subquery computes a grouping expression again.
SELECT id, id + 1, (SELECT id + 1) FROM post GROUP BY id, ROLLUP (id + 1) ORDER BY 1, 2;
--> id | ?column? | ?column?
--> 1 | 2 | 2
--> 1 | NULL | 2
--> 2 | 3 | 3
--> 2 | NULL | 3
--> 3 | 4 | 4
--> 3 | NULL | 4

-- A negative sort key in a view is not a position.
CREATE VIEW negative AS SELECT DISTINCT -(4::int) AS n ORDER BY n;
--> CREATE VIEW
SELECT * FROM negative;
--> n
--> -4

-- A grouping expression is not found in a whole row, in a simple CASE, as an equal constant or without its COLLATE.
CREATE TABLE single (id int PRIMARY KEY, x int, t text);
--> CREATE TABLE
INSERT INTO single VALUES (1, 1, 'a');
--> INSERT 0 1
SELECT single::text, x FROM single GROUP BY id, ROLLUP (x) ORDER BY x;
--> single | x
--> (1,1,a) | 1
--> (1,1,a) | NULL
SELECT 5 AS five, 5 AS other, sum(5) OVER () FROM single GROUP BY ROLLUP (five) ORDER BY five;
--> five | other | sum
--> 5 | 5 | 10
--> NULL | 5 | 10
SELECT CASE x WHEN 1 THEN 'y' END, grouping(x = 1) FROM single GROUP BY x, ROLLUP (x = 1) ORDER BY 2;
--> case | grouping
--> y | 0
--> y | 1
SELECT CASE x WHEN 1 THEN 'y' END FROM single GROUP BY ROLLUP (CASE x WHEN 1 THEN 'y' END) ORDER BY 1;
--> case
--> y
--> NULL
SELECT t COLLATE "C", grouping(t COLLATE "C") FROM single GROUP BY ROLLUP (t COLLATE "C"), t ORDER BY 2;
--> t | grouping
--> a | 0
--> NULL | 1

-- The columns that depend on the primary key of an inheritance parent do not split its groups.
CREATE TABLE single_child () INHERITS (single);
--> CREATE TABLE
INSERT INTO single_child VALUES (1, 2, 'b');
--> INSERT 0 1
SELECT id, count(*), x > 0, t < 'c' FROM single GROUP BY id;
--> id | count | ?column? | ?column?
--> 1 | 2 | t | t

-- A condition that all arms of an OR over two tables share is checked even if it refers to neither table.
PREPARE either (int) AS
SELECT count(*) FROM single a JOIN single b ON $1 IS NOT NULL AND a.x = 1 OR $1 IS NOT NULL AND b.x = 2;
--> PREPARE
EXECUTE either (NULL);
--> count
--> 0
SELECT n, (SELECT count(*) FROM single a, single b WHERE n > 1 AND a.x = 1 OR n > 1 AND b.x = 2)
FROM generate_series(1, 2) n;
--> n | count
--> 1 | 0
--> 2 | 3
