CREATE TABLE j1 (i int, j int, t text);
--> CREATE TABLE
CREATE TABLE j2 (i int, k int);
--> CREATE TABLE
INSERT INTO j1 VALUES (1, 4, 'one'), (2, 3, 'two'), (3, 2, 'three'), (4, 1, 'four'), (5, 0, 'five'), (0, NULL, 'zero'), (NULL, NULL, 'null'), (NULL, 0, 'zero');
--> INSERT 0 8
INSERT INTO j2 VALUES (1, -1), (2, 2), (3, -3), (2, 4), (5, -5), (5, -5), (0, NULL), (NULL, NULL), (NULL, 0);
--> INSERT 0 9
SELECT * FROM j1 AS x CROSS JOIN j2 AS y WHERE x.i = 1 ORDER BY y.i, y.k;
--> i | j | t | i | k
--> 1 | 4 | one | 0 | NULL
--> 1 | 4 | one | 1 | -1
--> 1 | 4 | one | 2 | 2
--> 1 | 4 | one | 2 | 4
--> 1 | 4 | one | 3 | -3
--> 1 | 4 | one | 5 | -5
--> 1 | 4 | one | 5 | -5
--> 1 | 4 | one | NULL | 0
--> 1 | 4 | one | NULL | NULL
SELECT i, k, t FROM j1 CROSS JOIN j2;
--> ERROR 42702 at 8: column reference "i" is ambiguous
SELECT * FROM j1 JOIN j2 USING (i) ORDER BY i, k;
--> i | j | t | k
--> 0 | NULL | zero | NULL
--> 1 | 4 | one | -1
--> 2 | 3 | two | 2
--> 2 | 3 | two | 4
--> 3 | 2 | three | -3
--> 5 | 0 | five | -5
--> 5 | 0 | five | -5
SELECT * FROM j1 INNER JOIN j2 USING (i) WHERE k = 4;
--> i | j | t | k
--> 2 | 3 | two | 4
SELECT * FROM j1 NATURAL JOIN j2 ORDER BY i, k;
--> i | j | t | k
--> 0 | NULL | zero | NULL
--> 1 | 4 | one | -1
--> 2 | 3 | two | 2
--> 2 | 3 | two | 4
--> 3 | 2 | three | -3
--> 5 | 0 | five | -5
--> 5 | 0 | five | -5
SELECT * FROM j1 LEFT JOIN j2 USING (i) ORDER BY i, k, t;
--> i | j | t | k
--> 0 | NULL | zero | NULL
--> 1 | 4 | one | -1
--> 2 | 3 | two | 2
--> 2 | 3 | two | 4
--> 3 | 2 | three | -3
--> 4 | 1 | four | NULL
--> 5 | 0 | five | -5
--> 5 | 0 | five | -5
--> NULL | NULL | null | NULL
--> NULL | 0 | zero | NULL
SELECT * FROM j1 RIGHT JOIN j2 USING (i) ORDER BY i, k, t;
--> i | j | t | k
--> 0 | NULL | zero | NULL
--> 1 | 4 | one | -1
--> 2 | 3 | two | 2
--> 2 | 3 | two | 4
--> 3 | 2 | three | -3
--> 5 | 0 | five | -5
--> 5 | 0 | five | -5
--> NULL | NULL | NULL | 0
--> NULL | NULL | NULL | NULL
SELECT * FROM j1 FULL JOIN j2 USING (i) ORDER BY i, k, t;
--> i | j | t | k
--> 0 | NULL | zero | NULL
--> 1 | 4 | one | -1
--> 2 | 3 | two | 2
--> 2 | 3 | two | 4
--> 3 | 2 | three | -3
--> 4 | 1 | four | NULL
--> 5 | 0 | five | -5
--> 5 | 0 | five | -5
--> NULL | NULL | NULL | 0
--> NULL | NULL | null | NULL
--> NULL | 0 | zero | NULL
--> NULL | NULL | NULL | NULL
SELECT j1.i, j2.i, i FROM j1 FULL JOIN j2 USING (i) ORDER BY i, k, t;
--> ERROR 42702 at 62: ORDER BY "i" is ambiguous
SELECT * FROM j1 LEFT JOIN j2 USING (i) WHERE k = 1;
--> i | j | t | k
SELECT * FROM j1 LEFT JOIN j2 ON j1.i = j2.k WHERE j2.i IS NULL ORDER BY j1.i, t;
--> i | j | t | i | k
--> 0 | NULL | zero | NULL | 0
--> 1 | 4 | one | NULL | NULL
--> 3 | 2 | three | NULL | NULL
--> 5 | 0 | five | NULL | NULL
--> NULL | NULL | null | NULL | NULL
--> NULL | 0 | zero | NULL | NULL
SELECT * FROM j1 JOIN j2 ON j1.i <= j2.k ORDER BY 1, 2, 3, 4, 5;
--> i | j | t | i | k
--> 0 | NULL | zero | 2 | 2
--> 0 | NULL | zero | 2 | 4
--> 0 | NULL | zero | NULL | 0
--> 1 | 4 | one | 2 | 2
--> 1 | 4 | one | 2 | 4
--> 2 | 3 | two | 2 | 2
--> 2 | 3 | two | 2 | 4
--> 3 | 2 | three | 2 | 4
--> 4 | 1 | four | 2 | 4
SELECT * FROM j1 FULL JOIN j2 ON j1.i = j2.k AND j1.j > 0 ORDER BY 1, 2, 3, 4, 5;
--> i | j | t | i | k
--> 0 | NULL | zero | NULL | NULL
--> 1 | 4 | one | NULL | NULL
--> 2 | 3 | two | 2 | 2
--> 3 | 2 | three | NULL | NULL
--> 4 | 1 | four | 2 | 4
--> 5 | 0 | five | NULL | NULL
--> NULL | 0 | zero | NULL | NULL
--> NULL | NULL | null | NULL | NULL
--> NULL | NULL | NULL | 0 | NULL
--> NULL | NULL | NULL | 1 | -1
--> NULL | NULL | NULL | 3 | -3
--> NULL | NULL | NULL | 5 | -5
--> NULL | NULL | NULL | 5 | -5
--> NULL | NULL | NULL | NULL | 0
--> NULL | NULL | NULL | NULL | NULL
SELECT * FROM j1 FULL JOIN j2 ON true ORDER BY 1, 2, 3, 4, 5 LIMIT 3;
--> i | j | t | i | k
--> 0 | NULL | zero | 0 | NULL
--> 0 | NULL | zero | 1 | -1
--> 0 | NULL | zero | 2 | 2
SELECT * FROM j1 JOIN j2 USING (nosuch);
--> ERROR 42703: column "nosuch" specified in USING clause does not exist in left table
SELECT * FROM j1 JOIN j2 USING (t);
--> ERROR 42703: column "t" specified in USING clause does not exist in right table
SELECT * FROM j1 JOIN j2 USING (i, i);
--> ERROR 42701: column name "i" appears more than once in USING clause
SELECT * FROM j1 x JOIN j1 y USING (i) JOIN j2 USING (j);
--> ERROR 42702: common column name "j" appears more than once in left table
SELECT * FROM j1 x JOIN (SELECT i, i FROM j2) y USING (i);
--> ERROR 42702: common column name "i" appears more than once in right table
SELECT * FROM j1 JOIN j2 ON j1.i = z.i;
--> ERROR 42P01 at 36: missing FROM-clause entry for table "z"
SELECT * FROM j1, j2 JOIN j1 x ON j1.i = x.i;
--> ERROR 42P01 at 35: invalid reference to FROM-clause entry for table "j1"
--> DETAIL: There is an entry for table "j1", but it cannot be referenced from this part of the query.
SELECT * FROM j1 JOIN (SELECT 'x' AS i) y USING (i);
--> ERROR 42883: operator does not exist: integer = text
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT * FROM j1 JOIN (SELECT '1'::text AS i) y USING (i);
--> ERROR 42883: operator does not exist: integer = text
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT * FROM (j1 JOIN j2 USING (i)) AS x WHERE x.i = 1;
--> i | j | t | k
--> 1 | 4 | one | -1
SELECT j1.i FROM (j1 JOIN j2 USING (i)) AS x;
--> ERROR 42P01 at 8: invalid reference to FROM-clause entry for table "j1"
--> DETAIL: There is an entry for table "j1", but it cannot be referenced from this part of the query.
SELECT x.* FROM j1 JOIN j2 USING (i) AS x ORDER BY 1 LIMIT 2;
--> i
--> 0
--> 1
SELECT x.t FROM j1 JOIN j2 USING (i) AS x;
--> ERROR 42703 at 8: column x.t does not exist
--> HINT: Perhaps you meant to reference the column "j1.t".
SELECT ii, tt, kk FROM (j1 JOIN j2 USING (i)) AS tx (ii, jj, tt, kk) ORDER BY 1, 3, 2 LIMIT 3;
--> ii | tt | kk
--> 0 | zero | NULL
--> 1 | one | -1
--> 2 | two | 2
SELECT * FROM (j1 CROSS JOIN j2) AS tx (a, b, c, d, e, f);
--> ERROR 42P10: join expression "tx" has 5 columns available but 6 columns specified
SELECT a.t, b.t FROM j1 a, j1 b WHERE a.i = b.j ORDER BY 1, 2;
--> t | t
--> four | one
--> one | four
--> three | two
--> two | three
--> zero | five
--> zero | zero
SELECT * FROM j1 a JOIN j1 b ON a.i = b.i AND a.t > b.t;
--> i | j | t | i | j | t
SELECT a.i, b.i, c.k FROM j1 a LEFT JOIN j1 b ON a.i = b.j LEFT JOIN j2 c ON b.i = c.i AND c.k > 0 ORDER BY 1, 2, 3;
--> i | i | k
--> 0 | 5 | NULL
--> 0 | NULL | NULL
--> 1 | 4 | NULL
--> 2 | 3 | NULL
--> 3 | 2 | 2
--> 3 | 2 | 4
--> 4 | 1 | NULL
--> 5 | NULL | NULL
--> NULL | NULL | NULL
--> NULL | NULL | NULL
SELECT a.i, c.k FROM j1 a LEFT JOIN (j1 b JOIN j2 c ON b.i = c.i) ON a.i = b.j ORDER BY 1, 2;
--> i | k
--> 0 | -5
--> 0 | -5
--> 1 | NULL
--> 2 | -3
--> 3 | 2
--> 3 | 4
--> 4 | -1
--> 5 | NULL
--> NULL | NULL
--> NULL | NULL
SELECT * FROM j1 NATURAL FULL JOIN j2 NATURAL LEFT JOIN (SELECT 1 AS i, 'x' AS w) z ORDER BY 1, 2, 3, 4 LIMIT 4;
--> i | j | t | k | w
--> 0 | NULL | zero | NULL | NULL
--> 1 | 4 | one | -1 | x
--> 2 | 3 | two | 2 | NULL
--> 2 | 3 | two | 4 | NULL
SELECT count(*) FROM j1 NATURAL JOIN (SELECT 1 AS q) z;
--> count
--> 8
SELECT count(*) FROM j1, j1 b, j1 c, j1 d WHERE j1.i = b.i AND b.j = c.i AND c.j = d.i;
--> count
--> 4
SELECT * FROM generate_series(1, 3) g JOIN j1 ON j1.i = g ORDER BY 1;
--> g | i | j | t
--> 1 | 1 | 4 | one
--> 2 | 2 | 3 | two
--> 3 | 3 | 2 | three
SELECT * FROM j1, generate_series(1, i) g WHERE i < 3 ORDER BY 1, g;
--> i | j | t | g
--> 1 | 4 | one | 1
--> 2 | 3 | two | 1
--> 2 | 3 | two | 2
SELECT * FROM j1 LEFT JOIN generate_series(1, j1.i) g ON g = j ORDER BY 1, 2, 3;
--> i | j | t | g
--> 0 | NULL | zero | NULL
--> 1 | 4 | one | NULL
--> 2 | 3 | two | NULL
--> 3 | 2 | three | 2
--> 4 | 1 | four | 1
--> 5 | 0 | five | NULL
--> NULL | 0 | zero | NULL
--> NULL | NULL | null | NULL
SELECT * FROM generate_series(1, 2) WITH ORDINALITY;
--> generate_series | ordinality
--> 1 | 1
--> 2 | 2
SELECT * FROM generate_series(1, 2) WITH ORDINALITY AS x(a, b);
--> a | b
--> 1 | 1
--> 2 | 2
SELECT * FROM unnest(ARRAY['a', 'b'], ARRAY[1, 2, 3]) AS u(x, y);
--> x | y
--> a | 1
--> b | 2
--> NULL | 3
SELECT * FROM unnest(ARRAY['a', 'b'], ARRAY[1, 2, 3]) WITH ORDINALITY;
--> unnest | unnest | ordinality
--> a | 1 | 1
--> b | 2 | 2
--> NULL | 3 | 3
SELECT * FROM ROWS FROM (generate_series(1, 2), generate_series(5, 7)) AS r(a, b);
--> a | b
--> 1 | 5
--> 2 | 6
--> NULL | 7
SELECT * FROM lower('X');
--> lower
--> x
SELECT * FROM lower('X') AS q(w), upper('y') z;
--> w | z
--> x | Y
SELECT * FROM jsonb_each('{"a":1,"b":2}'), jsonb_array_elements('[1,2]') AS e ORDER BY 1, 3;
--> key | value | value
--> a | 1 | 1
--> a | 1 | 2
--> b | 2 | 1
--> b | 2 | 2
SELECT * FROM json_to_recordset('[{"a":1,"b":"x"},{"a":2}]') AS x(a int, b text);
--> a | b
--> 1 | x
--> 2 | NULL
SELECT * FROM json_to_recordset('[{"a":1,"b":"x"},{"a":2}]') AS x;
--> ERROR 42601 at 15: a column definition list is required for functions returning "record"
SELECT * FROM nosuch(1);
--> ERROR 42883 at 15: function nosuch(integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT * FROM sum(1);
--> ERROR 42803 at 15: aggregate functions are not allowed in functions in FROM
UPDATE j1 SET t = 'up' FROM j2 WHERE j1.i = j2.i AND j2.k = 4 RETURNING *;
--> i | j | t | i | k
--> 2 | 3 | up | 2 | 4
--> UPDATE 1
DELETE FROM j1 USING j2, j2 z WHERE j1.i = j2.i AND j2.k = z.k AND z.k = -3 RETURNING j1.*, z.k;
--> i | j | t | k
--> 3 | 2 | three | -3
--> DELETE 1
DELETE FROM j1 USING j1 WHERE true;
--> ERROR 42712: table name "j1" specified more than once
UPDATE j1 SET t = 'x' FROM j1 WHERE true;
--> ERROR 42712: table name "j1" specified more than once
UPDATE j1 SET t = j2.q FROM j2;
--> ERROR 42703 at 19: column j2.q does not exist
SELECT a.i FROM j1 a LEFT JOIN j2 b ON a.i = b.i AND false WHERE b.i IS NULL ORDER BY 1;
--> i
--> 0
--> 1
--> 2
--> 4
--> 5
--> NULL
--> NULL
SELECT * FROM j1 LEFT JOIN j2 ON NULL WHERE j1.i = 1;
--> i | j | t | i | k
--> 1 | 4 | one | NULL | NULL
SELECT * FROM j1 x WHERE EXISTS (SELECT 1 FROM j2 WHERE j2.i = x.i) AND x.i NOT IN (SELECT k FROM j2 WHERE k IS NOT NULL) ORDER BY 1;
--> i | j | t
--> 1 | 4 | one
--> 5 | 0 | five
-- The column of USING has a domain only if both sides have it.
CREATE DOMAIN shelf_number AS int;
--> CREATE DOMAIN
CREATE TABLE numbered_shelves (shelf shelf_number PRIMARY KEY);
--> CREATE TABLE
INSERT INTO numbered_shelves VALUES (1);
--> INSERT 0 1
SELECT pg_typeof(shelf) FROM numbered_shelves LEFT JOIN (VALUES (1)) v (shelf) USING (shelf) WHERE shelf = 1;
--> pg_typeof
--> integer
SELECT pg_typeof(shelf) FROM (SELECT * FROM (VALUES (1)) v (shelf) RIGHT JOIN numbered_shelves USING (shelf)) s;
--> pg_typeof
--> integer
SELECT pg_typeof(shelf) FROM numbered_shelves a LEFT JOIN numbered_shelves b USING (shelf) GROUP BY shelf;
--> pg_typeof
--> shelf_number
SELECT shelf FROM numbered_shelves LEFT JOIN (VALUES (1)) v (shelf) USING (shelf) GROUP BY numbered_shelves.shelf;
--> shelf
--> 1
