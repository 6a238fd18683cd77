-- SEARCH and CYCLE of recursive queries.
CREATE TABLE road (f int, t int, label text, PRIMARY KEY (f, t));
--> CREATE TABLE
INSERT INTO road VALUES (1, 2, 'a'), (1, 3, 'b'), (2, 3, 'c'), (1, 4, 'd'), (4, 5, 'e'), (5, 1, 'f');
--> INSERT 0 6
WITH RECURSIVE w (f, t, label) AS (SELECT * FROM road r WHERE f = 4 UNION ALL SELECT r.* FROM road r, w WHERE r.f = w.t AND r.t <> 5) SEARCH DEPTH FIRST BY f, t SET seq SELECT * FROM w ORDER BY seq;
--> f | t | label | seq
--> 4 | 5 | e | {"(4,5)"}
--> 5 | 1 | f | {"(4,5)","(5,1)"}
--> 1 | 2 | a | {"(4,5)","(5,1)","(1,2)"}
--> 2 | 3 | c | {"(4,5)","(5,1)","(1,2)","(2,3)"}
--> 1 | 3 | b | {"(4,5)","(5,1)","(1,3)"}
--> 1 | 4 | d | {"(4,5)","(5,1)","(1,4)"}
WITH RECURSIVE w (f, t, label) AS (SELECT * FROM road r WHERE f = 4 UNION ALL SELECT r.* FROM road r JOIN w AS x ON r.f = x.t AND r.t <> 5) SEARCH BREADTH FIRST BY t SET seq SELECT * FROM w ORDER BY seq, t;
--> f | t | label | seq
--> 4 | 5 | e | (0,5)
--> 5 | 1 | f | (1,1)
--> 1 | 2 | a | (2,2)
--> 1 | 3 | b | (2,3)
--> 1 | 4 | d | (2,4)
--> 2 | 3 | c | (3,3)
WITH RECURSIVE w AS (SELECT f, t FROM road UNION ALL SELECT r.f, r.t FROM road r, w WHERE r.f = w.t) CYCLE f, t SET again USING path SELECT * FROM w ORDER BY path;
--> f | t | again | path
--> 1 | 2 | f | {"(1,2)"}
--> 2 | 3 | f | {"(1,2)","(2,3)"}
--> 1 | 3 | f | {"(1,3)"}
--> 1 | 4 | f | {"(1,4)"}
--> 4 | 5 | f | {"(1,4)","(4,5)"}
--> 5 | 1 | f | {"(1,4)","(4,5)","(5,1)"}
--> 1 | 2 | f | {"(1,4)","(4,5)","(5,1)","(1,2)"}
--> 2 | 3 | f | {"(1,4)","(4,5)","(5,1)","(1,2)","(2,3)"}
--> 1 | 3 | f | {"(1,4)","(4,5)","(5,1)","(1,3)"}
--> 1 | 4 | t | {"(1,4)","(4,5)","(5,1)","(1,4)"}
--> 2 | 3 | f | {"(2,3)"}
--> 4 | 5 | f | {"(4,5)"}
--> 5 | 1 | f | {"(4,5)","(5,1)"}
--> 1 | 2 | f | {"(4,5)","(5,1)","(1,2)"}
--> 2 | 3 | f | {"(4,5)","(5,1)","(1,2)","(2,3)"}
--> 1 | 3 | f | {"(4,5)","(5,1)","(1,3)"}
--> 1 | 4 | f | {"(4,5)","(5,1)","(1,4)"}
--> 4 | 5 | t | {"(4,5)","(5,1)","(1,4)","(4,5)"}
--> 5 | 1 | f | {"(5,1)"}
--> 1 | 2 | f | {"(5,1)","(1,2)"}
--> 2 | 3 | f | {"(5,1)","(1,2)","(2,3)"}
--> 1 | 3 | f | {"(5,1)","(1,3)"}
--> 1 | 4 | f | {"(5,1)","(1,4)"}
--> 4 | 5 | f | {"(5,1)","(1,4)","(4,5)"}
--> 5 | 1 | t | {"(5,1)","(1,4)","(4,5)","(5,1)"}
WITH RECURSIVE w AS (SELECT f, t FROM road WHERE f = 1 UNION SELECT r.f, r.t FROM road r, w WHERE r.f = w.t) CYCLE f SET again TO 'yes' DEFAULT 'no' USING path SELECT again, path FROM w ORDER BY path, again;
--> again | path
--> no | {(1)}
--> no | {(1)}
--> no | {(1)}
--> no | {(1),(2)}
--> no | {(1),(4)}
--> no | {(1),(4),(5)}
--> yes | {(1),(4),(5),(1)}
--> yes | {(1),(4),(5),(1)}
--> yes | {(1),(4),(5),(1)}
WITH RECURSIVE w AS (SELECT f, t FROM road WHERE f = 1 UNION ALL SELECT r.f, r.t FROM road r, w WHERE r.f = w.t) SEARCH DEPTH FIRST BY f SET seq CYCLE f, t SET again TO 1 DEFAULT 0 USING path SELECT f, t, again FROM w ORDER BY seq, t, again;
--> f | t | again
--> 1 | 2 | 0
--> 1 | 3 | 0
--> 1 | 4 | 0
--> 2 | 3 | 0
--> 4 | 5 | 0
--> 5 | 1 | 0
--> 1 | 2 | 0
--> 1 | 3 | 0
--> 1 | 4 | 1
--> 2 | 3 | 0
CREATE VIEW around AS WITH RECURSIVE w AS (SELECT f, t FROM road UNION ALL SELECT r.f, r.t FROM road r, w WHERE r.f = w.t) SEARCH BREADTH FIRST BY f SET seq CYCLE f, t SET again TO 'y' DEFAULT 'n' USING path SELECT f, t, again FROM w;
--> CREATE VIEW
SELECT again, count(*) FROM around GROUP BY again ORDER BY again;
--> again | count
--> n | 22
--> y | 3
CREATE VIEW plain AS WITH RECURSIVE w (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM w WHERE n < 3) CYCLE n SET again USING path SELECT n, again FROM w;
--> CREATE VIEW
TABLE plain;
--> n | again
--> 1 | f
--> 2 | f
--> 3 | f
-- Refusals.
WITH RECURSIVE w (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM w WHERE n < 3) SEARCH DEPTH FIRST BY m SET seq SELECT * FROM w;
--> ERROR 42601 at 80: search column "m" not in WITH query column list
WITH RECURSIVE w (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM w WHERE n < 3) SEARCH DEPTH FIRST BY n, n SET seq SELECT * FROM w;
--> ERROR 42701 at 80: search column "n" specified more than once
WITH RECURSIVE w (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM w WHERE n < 3) CYCLE m SET again USING path SELECT * FROM w;
--> ERROR 42601 at 80: cycle column "m" not in WITH query column list
WITH RECURSIVE w (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM w WHERE n < 3) CYCLE n SET again TO true DEFAULT 5 USING path SELECT * FROM w;
--> ERROR 42804 at 114: CYCLE types boolean and integer cannot be matched
WITH RECURSIVE w (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM w WHERE n < 3) CYCLE n SET again USING again SELECT * FROM w;
--> ERROR 42601 at 80: cycle mark column name and cycle path column name are the same
WITH RECURSIVE w (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM w WHERE n < 3) SEARCH DEPTH FIRST BY n SET x CYCLE n SET x USING path SELECT * FROM w;
--> ERROR 42601 at 80: search sequence column name and cycle mark column name are the same
WITH RECURSIVE w (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM w WHERE n < 3) SEARCH DEPTH FIRST BY n SET x CYCLE n SET again USING x SELECT * FROM w;
--> ERROR 42601 at 80: search sequence column name and cycle path column name are the same
WITH w (n) AS (VALUES (1)) SEARCH DEPTH FIRST BY n SET seq SELECT * FROM w;
--> ERROR 42601 at 6: WITH query is not recursive
WITH RECURSIVE w (n) AS (VALUES (1) UNION ALL SELECT 2) SEARCH DEPTH FIRST BY n SET seq SELECT * FROM w;
--> ERROR 42601 at 16: WITH query is not recursive
WITH RECURSIVE w (n) AS (VALUES (1) UNION ALL (SELECT 2 UNION ALL SELECT n + 1 FROM w WHERE n < 3)) SEARCH DEPTH FIRST BY n SET seq SELECT * FROM w;
--> ERROR 42601: with a SEARCH or CYCLE clause, the right side of the UNION must be a SELECT
-- CTEs that refer to later CTEs.
WITH RECURSIVE a AS (SELECT n + 1 AS m FROM b), b (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM b WHERE n < 3) SELECT * FROM a;
--> m
--> 2
--> 3
--> 4
WITH RECURSIVE a (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM b), b (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM a WHERE n < 3) SELECT * FROM a;
--> ERROR 0A000 at 16: mutual recursion between WITH items is not implemented
WITH a AS (SELECT * FROM b), b AS (SELECT 1) SELECT * FROM a;
--> ERROR 42P01 at 26: relation "b" does not exist
--> DETAIL: There is a WITH item named "b", but it cannot be referenced from this part of the query.
--> HINT: Use WITH RECURSIVE, or re-order the WITH items to remove forward references.
