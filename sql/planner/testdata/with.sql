CREATE TABLE tree (id int PRIMARY KEY, parent int REFERENCES tree, name text);
--> CREATE TABLE
INSERT INTO tree VALUES (1, NULL, 'root'), (2, 1, 'a'), (3, 1, 'b'), (4, 2, 'aa'), (5, 4, 'aaa');
--> INSERT 0 5
WITH q AS (SELECT 1 AS x) SELECT * FROM q, q AS q2;
--> x | x
--> 1 | 1
WITH q (a, b) AS (SELECT 1, 2) SELECT b, a FROM q;
--> b | a
--> 2 | 1
WITH q (a, b, c) AS (SELECT 1, 2) SELECT * FROM q;
--> ERROR 42P10 at 6: WITH query "q" has 2 columns available but 3 columns specified
WITH q AS (SELECT 1), q AS (SELECT 2) SELECT * FROM q;
--> ERROR 42712 at 23: WITH query name "q" specified more than once
WITH q AS (SELECT * FROM r), r AS (SELECT 1) SELECT * FROM q;
--> ERROR 42P01 at 26: relation "r" does not exist
--> DETAIL: There is a WITH item named "r", but it cannot be referenced from this part of the query.
--> HINT: Use WITH RECURSIVE, or re-order the WITH items to remove forward references.
WITH q AS (SELECT * FROM q) SELECT * FROM q;
--> ERROR 42P01 at 26: relation "q" does not exist
--> DETAIL: There is a WITH item named "q", but it cannot be referenced from this part of the query.
--> HINT: Use WITH RECURSIVE, or re-order the WITH items to remove forward references.
WITH RECURSIVE t(n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM t WHERE n < 5) SELECT sum(n) FROM t;
--> sum
--> 15
WITH RECURSIVE t(n) AS (SELECT 1 UNION SELECT n % 3 + 1 FROM t) SELECT n FROM t ORDER BY n;
--> n
--> 1
--> 2
--> 3
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t) SELECT n FROM t LIMIT 3;
--> n
--> 1
--> 2
--> 3
WITH RECURSIVE t AS (SELECT id, name, 0 AS depth FROM tree WHERE parent IS NULL UNION ALL SELECT c.id, c.name, depth + 1 FROM tree c JOIN t ON c.parent = t.id) SELECT * FROM t ORDER BY id;
--> id | name | depth
--> 1 | root | 0
--> 2 | a | 1
--> 3 | b | 1
--> 4 | aa | 2
--> 5 | aaa | 3
WITH RECURSIVE t AS (SELECT id, ARRAY[id] AS path FROM tree WHERE parent IS NULL UNION ALL SELECT c.id, path || c.id FROM tree c, t WHERE c.parent = t.id) SELECT * FROM t ORDER BY path;
--> id | path
--> 1 | {1}
--> 2 | {1,2}
--> 4 | {1,2,4}
--> 5 | {1,2,4,5}
--> 3 | {1,3}
WITH RECURSIVE t(n) AS (SELECT n FROM t UNION ALL SELECT 1) SELECT * FROM t;
--> ERROR 42P19 at 39: recursive reference to query "t" must not appear within its non-recursive term
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n FROM t, t AS t2) SELECT * FROM t;
--> ERROR 42P19 at 61: recursive reference to query "t" must not appear more than once
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT max(n) FROM t) SELECT * FROM t;
--> ERROR 42P19 at 51: aggregate functions are not allowed in a recursive query's recursive term
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT 1 FROM tree LEFT JOIN t ON true) SELECT * FROM t;
--> ERROR 42P19 at 73: recursive reference to query "t" must not appear within an outer join
WITH RECURSIVE t(n) AS (SELECT 1 INTERSECT SELECT n FROM t) SELECT * FROM t;
--> ERROR 42P19 at 16: recursive query "t" does not have the form non-recursive-term UNION [ALL] recursive-term
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1.5 FROM t WHERE n < 3) SELECT * FROM t;
--> ERROR 42804 at 32: recursive query "t" column 1 has type integer in non-recursive term but type numeric overall
--> HINT: Cast the output of the non-recursive term to the correct type.
WITH RECURSIVE t(n) AS (SELECT 'a' UNION ALL SELECT n || 'b' FROM t WHERE length(n) < 3) SELECT * FROM t;
--> n
--> a
--> ab
--> abb
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t ORDER BY 1) SELECT * FROM t;
--> ERROR 0A000 at 73: ORDER BY in a recursive query is not implemented
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL (SELECT n + 1 FROM t WHERE n IN (SELECT n FROM t))) SELECT * FROM t;
--> ERROR 42P19 at 91: recursive reference to query "t" must not appear within a subquery
WITH RECURSIVE x AS (SELECT 1 AS i), y AS (SELECT i + 1 AS i FROM x) SELECT * FROM y;
--> i
--> 2
WITH q AS MATERIALIZED (SELECT random() AS r) SELECT (SELECT r FROM q) = (SELECT r FROM q);
--> ?column?
--> t
WITH q AS NOT MATERIALIZED (SELECT 1 AS r) SELECT * FROM q WHERE r = 1;
--> r
--> 1
WITH ins AS (INSERT INTO tree VALUES (6, 5, 'x') RETURNING id) SELECT (SELECT count(*) FROM tree), id FROM ins;
--> count | id
--> 5 | 6
WITH del AS (DELETE FROM tree WHERE id = 6 RETURNING *), ins AS (INSERT INTO tree SELECT id + 1, parent, name FROM del RETURNING *) SELECT * FROM ins;
--> id | parent | name
--> 7 | 5 | x
WITH x AS (INSERT INTO tree VALUES (8, 1, 'q')) SELECT 1;
--> ?column?
--> 1
WITH x AS (INSERT INTO tree VALUES (9, 1, 'q')) SELECT * FROM x;
--> ERROR 0A000 at 63: WITH query "x" does not have a RETURNING clause
SELECT * FROM (WITH x AS (INSERT INTO tree VALUES (9, 1, 'q') RETURNING *) SELECT * FROM x) s;
--> ERROR 0A000 at 21: WITH clause containing a data-modifying statement must be at the top level
WITH q AS (SELECT 5 AS id) UPDATE tree SET name = 'five' FROM q WHERE tree.id = q.id RETURNING tree.*;
--> id | parent | name
--> 5 | 4 | five
--> UPDATE 1
WITH q AS (SELECT 8 AS id) DELETE FROM tree USING q WHERE tree.id = q.id;
--> DELETE 1
SELECT (WITH q AS (SELECT id FROM tree WHERE id = t.id) SELECT count(*) FROM q) FROM tree t ORDER BY t.id;
--> count
--> 1
--> 1
--> 1
--> 1
--> 1
--> 1
SELECT * FROM tree WHERE id IN (WITH q AS (SELECT 2 AS z) SELECT z FROM q);
--> id | parent | name
--> 2 | 1 | a
WITH q AS (SELECT 1 AS x UNION ALL SELECT 2) SELECT * FROM q ORDER BY x DESC LIMIT 1;
--> x
--> 2
WITH q AS (VALUES (1, 'a'), (2, 'b')) SELECT column2 FROM q ORDER BY column1;
--> column2
--> a
--> b
WITH q AS (SELECT * FROM tree) SELECT q.name, count(*) OVER () FROM q WHERE parent = 1 ORDER BY 1;
--> name | count
--> a | 2
--> b | 2
WITH outermost(x) AS (SELECT 1 UNION (WITH innermost AS (SELECT 2) SELECT * FROM innermost UNION SELECT 3)) SELECT * FROM outermost ORDER BY 1;
--> x
--> 1
--> 2
--> 3
CREATE VIEW tv AS WITH RECURSIVE t(n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM t WHERE n < 3) SELECT n FROM t;
--> CREATE VIEW
SELECT * FROM tv;
--> n
--> 1
--> 2
--> 3
WITH tree AS (SELECT 42 AS only) SELECT * FROM tree;
--> only
--> 42
WITH a AS (SELECT 1 AS v), b AS (SELECT v + 1 AS v FROM a), c AS (SELECT v + 1 AS v FROM b) SELECT a.v, b.v, c.v FROM a, b, c;
--> v | v | v
--> 1 | 2 | 3
WITH nosuch AS (SELECT nosuch) SELECT 1;
--> ERROR 42703 at 24: column "nosuch" does not exist
WITH u AS (UPDATE tree SET name = upper(name) RETURNING id, name) SELECT * FROM u ORDER BY id;
--> id | name
--> 1 | ROOT
--> 2 | A
--> 3 | B
--> 4 | AA
--> 5 | FIVE
--> 7 | X
TRUNCATE tree;
--> TRUNCATE TABLE
