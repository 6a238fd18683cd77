CREATE TABLE t (a int, b int, c text, d numeric(6,2));
--> CREATE TABLE
INSERT INTO t VALUES (1, 1, 'x', 1.5), (2, 1, 'y', 2.5), (3, 2, NULL, NULL), (NULL, 2, 'x', 4), (5, NULL, 'z', 0);
--> INSERT 0 5
CREATE TABLE u (a int, e text);
--> CREATE TABLE
INSERT INTO u VALUES (1, 'one'), (2, 'two'), (2, 'zwei'), (7, 'seven'), (NULL, 'null');
--> INSERT 0 5
SELECT;
-->
-->
SELECT FROM t;
-->
-->
-->
-->
-->
-->
SELECT * FROM nosuch;
--> ERROR 42P01 at 15: relation "nosuch" does not exist
SELECT nosuch FROM t;
--> ERROR 42703 at 8: column "nosuch" does not exist
SELECT t.nosuch FROM t;
--> ERROR 42703 at 8: column t.nosuch does not exist
SELECT x.a FROM t;
--> ERROR 42P01 at 8: missing FROM-clause entry for table "x"
SELECT a FROM t, u;
--> ERROR 42702 at 8: column reference "a" is ambiguous
SELECT t.a FROM t AS x;
--> ERROR 42P01 at 8: invalid reference to FROM-clause entry for table "t"
--> HINT: Perhaps you meant to reference the table alias "x".
SELECT T.A, "A" FROM t;
--> ERROR 42703 at 13: column "A" does not exist
SELECT a1 FROM t;
--> ERROR 42703 at 8: column "a1" does not exist
--> HINT: Perhaps you meant to reference the column "t.a".
SELECT t.* FROM u;
--> ERROR 42P01 at 8: missing FROM-clause entry for table "t"
SELECT *;
--> ERROR 42601 at 8: SELECT * with no tables specified is not valid
SELECT nosuch.t.a FROM t;
--> ERROR 42P01 at 8: invalid reference to FROM-clause entry for table "t"
--> DETAIL: There is an entry for table "t", but it cannot be referenced from this part of the query.
SELECT public.t.a FROM t ORDER BY 1;
--> a
--> 1
--> 2
--> 3
--> 5
--> NULL
SELECT t FROM t ORDER BY a;
--> t
--> (1,1,x,1.50)
--> (2,1,y,2.50)
--> (3,2,,)
--> (5,,z,0.00)
--> (,2,x,4.00)
SELECT (t).a, (t).* FROM t ORDER BY 1;
--> a | a | b | c | d
--> 1 | 1 | 1 | x | 1.50
--> 2 | 2 | 1 | y | 2.50
--> 3 | 3 | 2 | NULL | NULL
--> 5 | 5 | NULL | z | 0.00
--> NULL | NULL | 2 | x | 4.00
SELECT (a).b FROM t;
--> ERROR 42809 at 9: column notation .b applied to type integer, which is not a composite type
SELECT a AS x, b x FROM t ORDER BY x;
--> ERROR 42702 at 36: ORDER BY "x" is ambiguous
SELECT a AS x FROM t ORDER BY x + 1;
--> ERROR 42703 at 31: column "x" does not exist
SELECT a AS x FROM t WHERE x = 1;
--> ERROR 42703 at 28: column "x" does not exist
SELECT a AS b, b AS a FROM t ORDER BY a, b;
--> b | a
--> 1 | 1
--> 2 | 1
--> 3 | 2
--> NULL | 2
--> 5 | NULL
SELECT a + b AS s FROM t GROUP BY s ORDER BY s;
--> s
--> 2
--> 3
--> 5
--> NULL
SELECT a FROM t ORDER BY 2;
--> ERROR 42P10 at 26: ORDER BY position 2 is not in select list
SELECT a FROM t ORDER BY 0;
--> ERROR 42P10 at 26: ORDER BY position 0 is not in select list
SELECT a FROM t ORDER BY 'a';
--> ERROR 42601 at 26: non-integer constant in ORDER BY
SELECT a FROM t ORDER BY 1.5;
--> ERROR 42601 at 26: non-integer constant in ORDER BY
SELECT a FROM t ORDER BY NULL::int, a;
--> a
--> 1
--> 2
--> 3
--> 5
--> NULL
SELECT a FROM t GROUP BY 3;
--> ERROR 42P10 at 26: GROUP BY position 3 is not in select list
SELECT a, b FROM t GROUP BY a;
--> ERROR 42803 at 11: column "t.b" must appear in the GROUP BY clause or be used in an aggregate function
SELECT a, sum(b) FROM t;
--> ERROR 42803 at 8: column "t.a" must appear in the GROUP BY clause or be used in an aggregate function
SELECT a FROM t HAVING true;
--> ERROR 42803 at 8: column "t.a" must appear in the GROUP BY clause or be used in an aggregate function
SELECT sum(a) FROM t WHERE sum(a) > 1;
--> ERROR 42803 at 28: aggregate functions are not allowed in WHERE
SELECT sum(sum(a)) FROM t;
--> ERROR 42803 at 12: aggregate function calls cannot be nested
SELECT a FROM t GROUP BY sum(a);
--> ERROR 42803 at 26: aggregate functions are not allowed in GROUP BY
SELECT sum(a) OVER () FROM t GROUP BY b;
--> ERROR 42803 at 12: column "t.a" must appear in the GROUP BY clause or be used in an aggregate function
SELECT sum(a) FILTER (WHERE b) FROM t;
--> ERROR 42804 at 29: argument of FILTER must be type boolean, not type integer
SELECT b, count(*) FROM t GROUP BY b HAVING count(*) > 1 ORDER BY b;
--> b | count
--> 1 | 2
--> 2 | 2
SELECT b, count(*) AS n FROM t GROUP BY b HAVING n > 1;
--> ERROR 42703 at 50: column "n" does not exist
SELECT 1 FROM t HAVING count(*) > 3;
--> ?column?
--> 1
SELECT count(*) FROM t WHERE false GROUP BY b;
--> count
SELECT count(*), sum(a), max(c) FROM t WHERE false;
--> count | sum | max
--> 0 | NULL | NULL
SELECT DISTINCT b FROM t ORDER BY b;
--> b
--> 1
--> 2
--> NULL
SELECT DISTINCT b FROM t ORDER BY a;
--> ERROR 42P10 at 35: for SELECT DISTINCT, ORDER BY expressions must appear in select list
SELECT DISTINCT b, c FROM t ORDER BY c DESC NULLS LAST, b;
--> b | c
--> NULL | z
--> 1 | y
--> 1 | x
--> 2 | x
--> 2 | NULL
SELECT DISTINCT ON (b) b, a FROM t ORDER BY b, a DESC;
--> b | a
--> 1 | 2
--> 2 | NULL
--> NULL | 5
SELECT DISTINCT ON (b) b, a FROM t ORDER BY a;
--> ERROR 42P10 at 21: SELECT DISTINCT ON expressions must match initial ORDER BY expressions
SELECT DISTINCT ON (1) b, a FROM t ORDER BY 1, 2;
--> b | a
--> 1 | 1
--> 2 | 3
--> NULL | 5
SELECT DISTINCT ON (5) b FROM t;
--> ERROR 42P10 at 21: DISTINCT ON position 5 is not in select list
SELECT DISTINCT ON (b + 1) b, a FROM t ORDER BY b + 1, a;
--> b | a
--> 1 | 1
--> 2 | 3
--> NULL | 5
SELECT DISTINCT count(*) FROM t GROUP BY b ORDER BY 1;
--> count
--> 1
--> 2
SELECT a FROM t ORDER BY a NULLS FIRST LIMIT 2;
--> a
--> NULL
--> 1
SELECT a FROM t ORDER BY a DESC LIMIT 2 OFFSET 1;
--> a
--> 5
--> 3
SELECT a FROM t ORDER BY a LIMIT 0;
--> a
SELECT a FROM t ORDER BY a LIMIT NULL OFFSET NULL;
--> a
--> 1
--> 2
--> 3
--> 5
--> NULL
SELECT a FROM t ORDER BY a LIMIT ALL OFFSET 3;
--> a
--> 5
--> NULL
SELECT a FROM t ORDER BY a LIMIT -1;
--> ERROR 2201W: LIMIT must not be negative
SELECT a FROM t ORDER BY a OFFSET -1;
--> ERROR 2201X: OFFSET must not be negative
SELECT a FROM t LIMIT 'x';
--> ERROR 22P02 at 23: invalid input syntax for type bigint: "x"
SELECT a FROM t LIMIT '2' OFFSET 4;
--> a
--> 5
SELECT a FROM t LIMIT a;
--> ERROR 42P10 at 23: argument of LIMIT must not contain variables
SELECT a FROM t ORDER BY a LIMIT 1.5;
--> a
--> 1
--> 2
SELECT a FROM t ORDER BY a LIMIT (SELECT count(*) FROM u) - 3;
--> a
--> 1
--> 2
SELECT b FROM t ORDER BY b FETCH FIRST 3 ROWS WITH TIES;
--> b
--> 1
--> 1
--> 2
--> 2
SELECT b FROM t FETCH FIRST 3 ROWS WITH TIES;
--> ERROR 42601: WITH TIES cannot be specified without ORDER BY clause
SELECT b FROM t ORDER BY b FETCH FIRST ROW ONLY;
--> b
--> 1
SELECT b FROM t ORDER BY b OFFSET 1 ROW FETCH NEXT 2 ROWS ONLY;
--> b
--> 1
--> 2
SELECT a FROM t ORDER BY a USING >;
--> a
--> NULL
--> 5
--> 3
--> 2
--> 1
SELECT a FROM t ORDER BY a USING <;
--> a
--> 1
--> 2
--> 3
--> 5
--> NULL
SELECT a FROM t ORDER BY a USING +;
--> ERROR 42809 at 34: operator + is not a valid ordering operator
--> HINT: Ordering operators must be "<" or ">" members of btree operator families.
SELECT * FROM (SELECT a FROM t) s(x, y);
--> ERROR 42P10: table "s" has 1 columns available but 2 columns specified
SELECT * FROM t s(x) ORDER BY x;
--> x | b | c | d
--> 1 | 1 | x | 1.50
--> 2 | 1 | y | 2.50
--> 3 | 2 | NULL | NULL
--> 5 | NULL | z | 0.00
--> NULL | 2 | x | 4.00
SELECT s.x FROM t s(x, y, z, w, q);
--> ERROR 42P10: table "s" has 4 columns available but 5 columns specified
SELECT * FROM t, t;
--> ERROR 42712: table name "t" specified more than once
SELECT * FROM t JOIN t ON true;
--> ERROR 42712: table name "t" specified more than once
VALUES (1, 'a'), (2, 'b') ORDER BY 1 DESC LIMIT 1;
--> column1 | column2
--> 2 | b
VALUES (1), (2, 3);
--> ERROR 42601 at 14: VALUES lists must all be the same length
VALUES (1), ('x');
--> ERROR 22P02 at 14: invalid input syntax for type integer: "x"
SELECT * FROM (VALUES (1, 2.5), (2, NULL)) v ORDER BY column1 DESC;
--> column1 | column2
--> 2 | NULL
--> 1 | 2.5
SELECT column3 FROM (VALUES (1, 2)) v;
--> ERROR 42703 at 8: column "column3" does not exist
--> HINT: Perhaps you meant to reference the column "v.column1" or the column "v.column2".
VALUES (DEFAULT);
--> ERROR 42601 at 9: DEFAULT is not allowed in this context
TABLE t ORDER BY a LIMIT 1;
--> a | b | c | d
--> 1 | 1 | x | 1.50
SELECT a FROM t ORDER BY c COLLATE "C", a;
--> a
--> 1
--> NULL
--> 2
--> 5
--> 3
SELECT a, c INTO t2 FROM t;
--> SELECT 5
SELECT a, c INTO t2 FROM t;
--> ERROR 42P07: relation "t2" already exists
SELECT * FROM t2 ORDER BY a;
--> a | c
--> 1 | x
--> 2 | y
--> 3 | NULL
--> 5 | z
--> NULL | x
SELECT ALL a FROM t ORDER BY 1;
--> a
--> 1
--> 2
--> 3
--> 5
--> NULL
SELECT a FROM ONLY t ORDER BY 1;
--> a
--> 1
--> 2
--> 3
--> 5
--> NULL
SELECT a a, b b, 1 AS select FROM t LIMIT 0;
--> a | b | select
SELECT 1 AS "Quoted Name", 2 "x""y";
--> Quoted Name | x"y
--> 1 | 2
SELECT "1", 1 FROM t;
--> ERROR 42703 at 8: column "1" does not exist
SELECT upper(c), c::int4, c IS NULL, CASE WHEN true THEN 1 END, (SELECT a FROM t LIMIT 1), ARRAY[1], ROW(1), EXISTS (SELECT 1), coalesce(a, 1), -a, a::numeric(4,2), current_date IS NULL, t.a, NULL, 'x', nullif(1,2), greatest(1), extract(year FROM now()), b IN (1), c LIKE 'x', (ARRAY[1])[1], count(*) OVER () FROM t LIMIT 0;
--> upper | c | ?column? | case | a | array | row | exists | coalesce | ?column? | a | ?column? | a | ?column? | ?column? | nullif | greatest | extract | ?column? | ?column? | array | count
SELECT 'a' FROM t GROUP BY 'a';
--> ERROR 42601 at 28: non-integer constant in GROUP BY
SELECT count(*) c1, count(a) c2, count(DISTINCT b) c3, count(DISTINCT (a, b)) FROM t;
--> c1 | c2 | c3 | count
--> 5 | 4 | 2 | 5
SELECT count() FROM t;
--> ERROR 42809 at 8: count(*) must be used to call a parameterless aggregate function
SELECT count(DISTINCT *) FROM t;
--> ERROR 42601 at 23: syntax error at or near "*"
SELECT max(*) FROM t;
--> ERROR 42883 at 8: function max() does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT nosuch(*) FROM t;
--> ERROR 42883 at 8: function nosuch() does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT lower(DISTINCT c) FROM t;
--> ERROR 42809 at 8: DISTINCT specified, but lower is not an aggregate function
SELECT lower(c) FILTER (WHERE true) FROM t;
--> ERROR 42809 at 8: FILTER specified, but lower is not an aggregate function
SELECT lower(c ORDER BY c) FROM t;
--> ERROR 42809 at 8: ORDER BY specified, but lower is not an aggregate function
SELECT lower(c) OVER () FROM t;
--> ERROR 42809 at 8: OVER specified, but lower is not a window function nor an aggregate function
SELECT rank() FROM t;
--> ERROR 42809 at 8: window function rank requires an OVER clause
SELECT generate_series(1, 2) FROM t WHERE generate_series(1, 2) = 1;
--> ERROR 0A000 at 43: set-returning functions are not allowed in WHERE
SELECT a FROM t WHERE a = (SELECT a FROM t);
--> ERROR 21000: more than one row returned by a subquery used as an expression
SELECT a FROM t WHERE a = (SELECT a, b FROM t);
--> ERROR 42601 at 27: subquery must return only one column
SELECT a FROM t WHERE (a, b) = (SELECT 1, 1);
--> a
--> 1
SELECT a FROM t WHERE (a, b) = (1, 2, 3);
--> ERROR 42601 at 30: unequal number of entries in row expressions
SELECT a FROM t WHERE (a, b) IN ((1, 1), (2, 1)) ORDER BY a;
--> a
--> 1
--> 2
SELECT a FROM t WHERE (a, b) < (2, 2) ORDER BY a;
--> a
--> 1
--> 2
SELECT ROW(1, NULL) = ROW(1, NULL), ROW(1, 2) = ROW(1, 3), ROW(1, NULL) IS NULL, ROW(NULL, NULL) IS NULL, ROW(1, NULL) IS NOT NULL, ROW(1, 2) < ROW(1, 3), ROW(1, 2) IS DISTINCT FROM ROW(1, NULL);
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> NULL | f | f | t | f | t | t
SELECT ROW(1, 'a', NULL), ROW(), (1, 2), ROW('a b', 'c"d', '');
--> row | row | row | row
--> (1,a,) | () | (1,2) | ("a b","c""d","")
SELECT a FROM t FOR UPDATE;
--> a
--> 1
--> 2
--> 3
--> NULL
--> 5
SELECT count(*) FROM t FOR UPDATE;
--> ERROR 0A000: FOR UPDATE is not allowed with aggregate functions
SELECT DISTINCT a FROM t FOR UPDATE;
--> ERROR 0A000: FOR UPDATE is not allowed with DISTINCT clause
SELECT a FROM t GROUP BY a FOR SHARE;
--> ERROR 0A000: FOR SHARE is not allowed with GROUP BY clause
SELECT a FROM t FOR UPDATE OF x;
--> ERROR 42P01 at 31: relation "x" in FOR UPDATE clause not found in FROM clause
SELECT a FROM t UNION SELECT 1 FOR UPDATE;
--> ERROR 0A000: FOR UPDATE is not allowed with UNION/INTERSECT/EXCEPT
SELEC 1;
--> ERROR 42601 at 1: syntax error at or near "SELEC"
SELECT 1 FRM t;
--> ERROR 42601 at 14: syntax error at or near "t"
SELECT a, FROM t;
--> ERROR 42601 at 11: syntax error at or near "FROM"
SELECT (1;
SELECT 1);
--> ERROR 42601 at 10: syntax error at or near ";"
SELECT 'abc;
';
--> ?column?
--> abc;
-->
SELECT "";
--> ERROR 42601 at 8: zero-length delimited identifier at or near """"
SELECT a FROM t WHERE;
--> ERROR 42601 at 22: syntax error at or near ";"
SELECT * FROM t WHERE a = $1;
--> ERROR 42P02 at 27: there is no parameter $1
SELECT $0;
--> ERROR 42P02 at 8: there is no parameter $0
SELECT 1 +;
--> ERROR 42601 at 11: syntax error at or near ";"
SELECT a b c FROM t;
--> ERROR 42601 at 12: syntax error at or near "c"
SELECT /* comment /* nested */ */ 1 -- end
;
--> ?column?
--> 1
