\set VERBOSITY terse
CREATE TABLE t (k int PRIMARY KEY, n int);
--> CREATE TABLE
INSERT INTO t VALUES (1, NULL), (2, 2);
--> INSERT 0 2
CREATE VIEW never AS SELECT k FROM t WHERE n = NULL;
--> CREATE VIEW
CREATE FUNCTION own(n int) RETURNS boolean LANGUAGE plpgsql SET transform_null_equals = on
    AS 'BEGIN RETURN n = NULL; END';
--> CREATE FUNCTION
CREATE FUNCTION inlined(n int) RETURNS boolean LANGUAGE sql AS 'SELECT n = NULL';
--> CREATE FUNCTION
CREATE FUNCTION stored(n int) RETURNS boolean RETURN n = NULL;
--> CREATE FUNCTION
SELECT k FROM t WHERE n = NULL;
--> k
SELECT k, own(n), inlined(n), stored(n) FROM t ORDER BY k;
--> k | own | inlined | stored
--> 1 | t | NULL | NULL
--> 2 | f | NULL | NULL
SET transform_null_equals = on;
--> SET
SELECT k FROM t WHERE n = NULL;
--> k
--> 1
SELECT k, own(n), inlined(n), stored(n) FROM t ORDER BY k;
--> k | own | inlined | stored
--> 1 | t | t | NULL
--> 2 | f | f | NULL
SELECT NULL = n AS a, n <> NULL AS b, n = NULL::int AS c, n IN (NULL) AS d, CASE n WHEN NULL THEN 1 END AS e,
    n OPERATOR(pg_catalog.=) NULL AS f, (n, n) = NULL AS g, NULL = NULL AS h, nullif(n, NULL) AS i
FROM t ORDER BY k;
--> a | b | c | d | e | f | g | h | i
--> t | NULL | NULL | NULL | NULL | NULL | t | t | NULL
--> f | NULL | NULL | NULL | NULL | NULL | f | t | 2
TABLE never;
--> k
UPDATE t SET n = 1 WHERE n = NULL RETURNING k;
--> k
--> 1
--> UPDATE 1
INSERT INTO t VALUES (3, NULL);
--> INSERT 0 1
RESET transform_null_equals;
--> RESET
SELECT k FROM t WHERE n = NULL;
--> k
