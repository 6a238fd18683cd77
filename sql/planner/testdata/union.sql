SELECT 1 AS two UNION SELECT 2 ORDER BY 1;
--> two
--> 1
--> 2
SELECT 1 AS one UNION SELECT 1.0 ORDER BY 1;
--> one
--> 1
SELECT 1.0::float8 UNION ALL SELECT 2 ORDER BY 1;
--> float8
--> 1
--> 2
SELECT 'a' UNION SELECT 1;
--> ERROR 22P02 at 8: invalid input syntax for type integer: "a"
SELECT 1 UNION SELECT 'a';
--> ERROR 22P02 at 23: invalid input syntax for type integer: "a"
SELECT 'a' UNION SELECT 'b' ORDER BY 1;
--> ?column?
--> a
--> b
SELECT NULL UNION SELECT 1 ORDER BY 1;
--> ?column?
--> 1
--> NULL
SELECT NULL UNION SELECT NULL;
--> ?column?
--> NULL
SELECT 1, 2 UNION SELECT 3;
--> ERROR 42601 at 26: each UNION query must have the same number of columns
SELECT 1 UNION SELECT true;
--> ERROR 42804 at 23: UNION types integer and boolean cannot be matched
SELECT date '2024-01-01' UNION SELECT timestamp '2024-01-02' ORDER BY 1;
--> date
--> 2024-01-01 00:00:00
--> 2024-01-02 00:00:00
SELECT 1 EXCEPT SELECT 1;
--> ?column?
SELECT 1 INTERSECT SELECT 1.0;
--> ?column?
--> 1
SELECT * FROM (VALUES (1), (1), (2), (2), (2), (NULL), (NULL)) a EXCEPT ALL SELECT * FROM (VALUES (1), (2), (2), (NULL)) b ORDER BY 1;
--> column1
--> 1
--> 2
--> NULL
SELECT * FROM (VALUES (1), (1), (2), (2), (2), (NULL), (NULL)) a INTERSECT ALL SELECT * FROM (VALUES (1), (2), (2), (NULL)) b ORDER BY 1;
--> column1
--> 1
--> 2
--> 2
--> NULL
SELECT * FROM (VALUES (1), (1), (NULL), (NULL)) a INTERSECT SELECT * FROM (VALUES (1), (NULL)) b ORDER BY 1;
--> column1
--> 1
--> NULL
SELECT 1 UNION SELECT 2 INTERSECT SELECT 2 ORDER BY 1;
--> ?column?
--> 1
--> 2
(SELECT 1 UNION SELECT 2) INTERSECT SELECT 2 ORDER BY 1;
--> ?column?
--> 2
SELECT 1 UNION ALL SELECT 1 UNION SELECT 1;
--> ?column?
--> 1
SELECT 1 UNION (SELECT 1 UNION ALL SELECT 1);
--> ?column?
--> 1
SELECT 1 UNION SELECT 1 UNION ALL SELECT 1;
--> ?column?
--> 1
--> 1
SELECT 1 AS a UNION SELECT 2 AS b ORDER BY a DESC;
--> a
--> 2
--> 1
SELECT 1 AS a UNION SELECT 2 ORDER BY a + 1;
--> ERROR 0A000 at 39: invalid UNION/INTERSECT/EXCEPT ORDER BY clause
--> DETAIL: Only result column names can be used, not expressions or functions.
--> HINT: Add the expression/function to every SELECT, or move the UNION into a FROM clause.
SELECT 1 AS a UNION SELECT 2 ORDER BY 2;
--> ERROR 42P10 at 39: ORDER BY position 2 is not in select list
SELECT 1 AS a ORDER BY a UNION SELECT 2;
--> ERROR 42601 at 26: syntax error at or near "UNION"
SELECT 1 LIMIT 1 UNION SELECT 2;
--> ERROR 42601 at 18: syntax error at or near "UNION"
(SELECT 1 LIMIT 1) UNION ALL (SELECT 2 ORDER BY 1) ORDER BY 1 LIMIT 1 OFFSET 1;
--> ?column?
--> 2
SELECT 1 FROM (SELECT 1 UNION SELECT 2) x;
--> ?column?
--> 1
--> 1
(((SELECT 1)));
--> ?column?
--> 1
SELECT 'abc'::varchar(3) UNION ALL SELECT 'abcdef'::text ORDER BY 1;
--> varchar
--> abc
--> abcdef
SELECT pg_typeof(x) FROM (SELECT 'a'::varchar(3) x UNION ALL SELECT 'b'::varchar(3)) q;
--> pg_typeof
--> character varying
--> character varying
SELECT 1::int2 UNION ALL SELECT 1::int8 UNION ALL SELECT 1.5 ORDER BY 1;
--> int2
--> 1
--> 1
--> 1.5
SELECT ARRAY[1] UNION SELECT ARRAY[2] ORDER BY 1;
--> array
--> {1}
--> {2}
SELECT '1'::json UNION SELECT '2'::json;
--> ERROR 42883 at 8: could not identify an equality operator for type json
SELECT '1'::json UNION ALL SELECT '2'::json;
--> json
--> 1
--> 2
SELECT '{"a":1}'::jsonb UNION SELECT '{"a":1}'::jsonb;
--> jsonb
--> {"a": 1}
SELECT '5' UNION SELECT 5 UNION SELECT '5';
--> ?column?
--> 5
SELECT x FROM (SELECT '1' x UNION SELECT '2') q WHERE x = 1;
--> ERROR 42883 at 57: operator does not exist: text = integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
VALUES (1), (2) UNION VALUES (2), (3) ORDER BY 1;
--> column1
--> 1
--> 2
--> 3
TABLE nosuch UNION SELECT 1;
--> ERROR 42P01 at 7: relation "nosuch" does not exist
SELECT 1 UNION SELECT nosuch;
--> ERROR 42703 at 23: column "nosuch" does not exist
SELECT 1 UNION DISTINCT SELECT 1;
--> ?column?
--> 1
SELECT count(*) FROM (SELECT 1 UNION SELECT NULL UNION SELECT NULL) q;
--> count
--> 2
CREATE TABLE ua AS SELECT 1 AS x UNION SELECT 2;
--> SELECT 2
CREATE VIEW uv AS SELECT x FROM ua UNION ALL SELECT 3 ORDER BY 1;
--> CREATE VIEW
SELECT * FROM uv;
--> x
--> 1
--> 2
--> 3
\d+ uv
-->                              View "public.uv"
-->  Column |  Type   | Collation | Nullable | Default | Storage | Description
--> --------+---------+-----------+----------+---------+---------+-------------
-->  x      | integer |           |          |         | plain   |
--> View definition:
-->  SELECT ua.x
-->    FROM ua
--> UNION ALL
-->  SELECT 3 AS x
-->   ORDER BY 1;
INSERT INTO ua SELECT x FROM ua UNION SELECT 5;
--> INSERT 0 3
SELECT * FROM ua WHERE x IN (SELECT 1 UNION SELECT 5) ORDER BY x;
--> x
--> 1
--> 1
--> 5
WITH c AS (SELECT 1 AS n UNION SELECT 2) SELECT n FROM c UNION ALL SELECT n + 10 FROM c ORDER BY n;
--> n
--> 1
--> 2
--> 11
--> 12
SELECT x::text FROM ua UNION SELECT 'q' EXCEPT SELECT '1' ORDER BY 1;
--> x
--> 2
--> 5
--> q
SELECT 1 UNION SELECT 2 UNION SELECT 3 ORDER BY 1 FETCH FIRST 2 ROWS ONLY;
--> ?column?
--> 1
--> 2
SELECT DISTINCT x, (SELECT count(*) FROM ua) FROM ua UNION SELECT 9, 9 ORDER BY 1, 2;
--> x | count
--> 1 | 5
--> 2 | 5
--> 5 | 5
--> 9 | 9
