-- Rare mistakes in expressions and queries, and the rare forms beside them that are valid.
CREATE TYPE pair AS (x int, y text);
--> CREATE TYPE
CREATE TABLE t (a int PRIMARY KEY, b text, j jsonb, p point, c pair, n int[]);
--> CREATE TABLE
INSERT INTO t VALUES (1, 'one', '{"k": [1, 2]}', '(1,2)', (1, 'x'), '{1,2,3}'), (2, NULL, NULL, NULL, NULL, NULL);
--> INSERT 0 2
CREATE VIEW v AS SELECT a, b FROM t;
--> CREATE VIEW

-- Aggregates
SELECT sum((SELECT sum(t.a))) FROM t;
--> ERROR 42803 at 20: aggregate function calls cannot be nested
SELECT sum(row_number() OVER ()) FROM t;
--> ERROR 42803 at 12: aggregate function calls cannot contain window function calls
SELECT abs(DISTINCT a) FROM t;
--> ERROR 42809 at 8: DISTINCT specified, but abs is not an aggregate function
SELECT abs(a ORDER BY a) FROM t;
--> ERROR 42809 at 8: ORDER BY specified, but abs is not an aggregate function
SELECT abs(a) FILTER (WHERE true) FROM t;
--> ERROR 42809 at 8: FILTER specified, but abs is not an aggregate function
SELECT now(*);
--> ERROR 42809 at 8: now(*) specified, but now is not an aggregate function
SELECT sum() WITHIN GROUP (ORDER BY a) FROM t;
--> ERROR 42809 at 8: sum is not an ordered-set aggregate, so it cannot have WITHIN GROUP
SELECT a FROM t WHERE grouping(a) = 0 GROUP BY a;
--> ERROR 42803 at 23: grouping operations are not allowed in WHERE
SELECT grouping(1) FROM t GROUP BY a;
--> ERROR 42803 at 17: arguments to GROUPING must be grouping expressions of the associated query level
SELECT grouping(a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a, a)
FROM t GROUP BY a;
--> ERROR 54023 at 8: GROUPING must have fewer than 32 arguments

-- Calls and casts
SELECT make_interval(days => 1, 2);
--> ERROR 42601 at 33: positional argument cannot follow named argument
SELECT x(c), y(c) FROM t ORDER BY a;
--> x | y
--> 1 | x
--> NULL | NULL
SELECT ROW(1)::pair;
--> ERROR 42846 at 14: cannot cast type record to pair
--> DETAIL: Input has too few columns.
SELECT ROW(1, 'a', 2)::pair;
--> ERROR 42846 at 22: cannot cast type record to pair
--> DETAIL: Input has too many columns.
SELECT ROW(point(1, 2), 'a')::pair;
--> ERROR 42846 at 29: cannot cast type record to pair
--> DETAIL: Cannot cast type point to integer in column 1.
SELECT 1::numeric(1 + 1);
--> ERROR 42601 at 11: type modifiers must be simple constants or identifiers
SELECT ARRAY[ARRAY['1', '2'], ARRAY['3', '4']]::int[];
--> array
--> {{1,2},{3,4}}
(SELECT (SELECT 1 AS one UNION SELECT 1));
--> one
--> 1

-- Comparisons
SELECT ROW(1, 2) IS DISTINCT FROM ROW(1, 2, 3);
--> ERROR 42601 at 18: unequal number of entries in row expressions
SELECT ROW(a, b) IS NOT DISTINCT FROM ROW(2, NULL), NULL IS DISTINCT FROM b FROM t ORDER BY a;
--> ?column? | ?column?
--> f | t
--> t | f
SELECT ROW('a', 'b') ~~ ROW('a', 'b');
--> ERROR 0A000 at 22: could not determine interpretation of row comparison operator ~~
--> HINT: Row comparison operators must be associated with btree operator families.
SELECT nullif(a + (random() * 0)::int, 1), nullif((SELECT a), 2) FROM t ORDER BY a;
--> nullif | nullif
--> NULL | 1
--> 2 | NULL
SELECT (a, b) NOT IN ((1, 'one'), (3, 'three')), a NOT IN (a + 1, 2.5, length(b)) FROM t ORDER BY a;
--> ?column? | ?column?
--> f | t
--> t | NULL

-- Subscripts and fields
SELECT j[:1] FROM t;
--> ERROR 42804 at 11: jsonb subscript does not support slices
SELECT j[1.5] FROM t;
--> ERROR 42804 at 10: subscript type numeric is not supported
--> HINT: jsonb subscript must be coercible to either integer or text.
SELECT p[true] FROM t;
--> ERROR 42804 at 10: array subscript must have type integer
SELECT ('1 2 3'::int2vector)[0:1];
--> int2vector
--> {1,2}
UPDATE t SET c.* = NULL;
--> ERROR 0A000 at 14: row expansion via "*" is not supported here
UPDATE t SET n.x = 1;
--> ERROR 42804 at 14: cannot assign to field "x" of column "n" because its type integer[] is not a composite type
UPDATE t SET j['k':'l'] = '1';
--> ERROR 42804 at 20: jsonb subscript does not support slices

-- Recursion
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL (SELECT n FROM r INTERSECT ALL SELECT 2)) SELECT * FROM r;
--> ERROR 42P19 at 59: recursive reference to query "r" must not appear within INTERSECT
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL (SELECT 2 EXCEPT SELECT n FROM r)) SELECT * FROM r;
--> ERROR 42P19 at 75: recursive reference to query "r" must not appear within EXCEPT
WITH RECURSIVE r(n) AS (SELECT 2 UNION ALL SELECT 1 ORDER BY 1) SELECT * FROM r;
--> n
--> 1
--> 2
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r OFFSET 1) SELECT * FROM r;
--> ERROR 0A000 at 71: OFFSET in a recursive query is not implemented
WITH RECURSIVE r(n) AS (SELECT 1 UNION SELECT NULL FROM r) SELECT * FROM r;
--> n
--> 1
--> NULL
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT 2 FROM r WHERE false) SEARCH DEPTH FIRST BY n SET n
SELECT * FROM r;
--> ERROR 42601 at 73: search sequence column name "n" already used in WITH query column list
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t JOIN r ON n = a) CYCLE n SET seen USING path
SELECT * FROM r;
--> ERROR 42702 at 74: column reference "n" is ambiguous

BEGIN;
--> BEGIN
DECLARE c CURSOR FOR SELECT * FROM v;
--> DECLARE CURSOR
FETCH c;
--> a | b
--> 1 | one
--> FETCH 1
DELETE FROM v WHERE CURRENT OF c;
--> ERROR 0A000: WHERE CURRENT OF on a view is not implemented
ROLLBACK;
--> ROLLBACK
