-- Subqueries on tables without an index become joins, with the same results as row-by-row
-- evaluation.
CREATE TABLE shelf (id int PRIMARY KEY, room int, label text, extra json);
--> CREATE TABLE
CREATE TABLE book (title text, shelf int, pages int);
--> CREATE TABLE
INSERT INTO shelf VALUES (1, 30, 'c', '{}'), (2, 20, NULL, '[]'), (3, NULL, 'a', NULL), (4, 10, 'b', '1'), (5, 0, NULL, '2');
--> INSERT 0 5
INSERT INTO book VALUES ('p', 1, 30), ('q', 1, 10), ('r', 1, 50), ('s', 1, 30), ('t', 2, 20), ('u', 3, NULL), ('v', 3, 5), ('w', NULL, 7), ('x', 9, 0), ('y', 9, 1);
--> INSERT 0 10

-- A scalar subquery may return at most one row, but only for the outer rows that evaluate it.
SELECT id, (SELECT title FROM book WHERE shelf = id) FROM shelf ORDER BY id;
--> ERROR 21000: more than one row returned by a subquery used as an expression
SELECT id, (SELECT title FROM book WHERE shelf = id) FROM shelf WHERE id IN (2, 4) ORDER BY id;
--> id | title
--> 2 | t
--> 4 | NULL
SELECT id, CASE WHEN id % 2 = 0 THEN (SELECT title FROM book WHERE shelf = id) END FROM shelf ORDER BY id;
--> id | case
--> 1 | NULL
--> 2 | t
--> 3 | NULL
--> 4 | NULL
--> 5 | NULL
SELECT id, coalesce(label, (SELECT title FROM book WHERE shelf = id)) FROM shelf ORDER BY id;
--> id | coalesce
--> 1 | c
--> 2 | t
--> 3 | a
--> 4 | b
--> 5 | NULL
SELECT id FROM shelf WHERE (SELECT title FROM book WHERE shelf = id) = 't' AND room < 25;
--> id
--> 2
SELECT id FROM shelf WHERE id % 2 = 1 OR (SELECT title FROM book WHERE shelf = id) = 't' ORDER BY id;
--> id
--> 1
--> 2
--> 3
--> 5
SELECT id, (SELECT title FROM book WHERE shelf = id) FROM shelf ORDER BY room LIMIT 3;
--> id | title
--> 5 | NULL
--> 4 | NULL
--> 2 | t
SELECT id, CASE WHEN room <> 0 THEN (SELECT count(*) FROM book WHERE shelf = 30 / room) END FROM shelf ORDER BY id;
--> id | case
--> 1 | 4
--> 2 | 4
--> 3 | NULL
--> 4 | 2
--> 5 | NULL
SELECT id, CASE WHEN room < 5 THEN (SELECT count(*) FROM book WHERE pages = room * 1000000000) END FROM shelf ORDER BY id;
--> id | case
--> 1 | NULL
--> 2 | NULL
--> 3 | NULL
--> 4 | NULL
--> 5 | 1

-- LIMIT applies per outer row, and aggregates see the rows in order.
SELECT id, x.* FROM shelf, LATERAL (SELECT title FROM book WHERE shelf = id ORDER BY pages DESC, title LIMIT 2 OFFSET 1) x ORDER BY 1, 2;
--> id | title
--> 1 | p
--> 1 | s
--> 3 | v
SELECT id, x.* FROM shelf LEFT JOIN LATERAL (SELECT pages FROM book WHERE shelf = id ORDER BY pages FETCH FIRST 2 ROWS WITH TIES) x ON true ORDER BY 1, 2;
--> id | pages
--> 1 | 10
--> 1 | 30
--> 1 | 30
--> 2 | 20
--> 3 | 5
--> 3 | NULL
--> 4 | NULL
--> 5 | NULL
SELECT id, (SELECT json_agg(title) FROM (SELECT title FROM book WHERE shelf = id ORDER BY pages DESC, title LIMIT 3) x) FROM shelf ORDER BY id;
--> id | json_agg
--> 1 | ["r", "p", "s"]
--> 2 | ["t"]
--> 3 | ["u", "v"]
--> 4 | NULL
--> 5 | NULL
SELECT id, array_agg(title) FROM shelf LEFT JOIN LATERAL (SELECT title FROM book WHERE shelf = id ORDER BY pages DESC, title LIMIT 3) x ON true GROUP BY id ORDER BY id;
--> id | array_agg
--> 1 | {r,p,s}
--> 2 | {t}
--> 3 | {u,v}
--> 4 | {NULL}
--> 5 | {NULL}
SELECT id, (SELECT title FROM book WHERE shelf = id ORDER BY title LIMIT 1 OFFSET 1), (SELECT title FROM book WHERE shelf = id LIMIT 1) FROM shelf ORDER BY id;
--> id | title | title
--> 1 | q | p
--> 2 | NULL | t
--> 3 | v | u
--> 4 | NULL | NULL
--> 5 | NULL | NULL
SELECT id, (SELECT title FROM (SELECT * FROM book ORDER BY title DESC) b WHERE shelf = id LIMIT 1) FROM shelf ORDER BY id;
--> id | title
--> 1 | s
--> 2 | t
--> 3 | v
--> 4 | NULL
--> 5 | NULL
SELECT id, (SELECT upper(title) || id FROM book WHERE shelf = id ORDER BY pages DESC, title LIMIT 1) FROM shelf ORDER BY id;
--> id | ?column?
--> 1 | R1
--> 2 | T2
--> 3 | U3
--> 4 | NULL
--> 5 | NULL
SELECT id, x.* FROM shelf, LATERAL (SELECT DISTINCT pages FROM book WHERE shelf = id ORDER BY 1 DESC LIMIT 2) x ORDER BY 1, 2;
--> id | pages
--> 1 | 30
--> 1 | 50
--> 2 | 20
--> 3 | 5
--> 3 | NULL
SELECT id, x.* FROM shelf, LATERAL (SELECT title FROM (SELECT * FROM book WHERE shelf = id ORDER BY title DESC LIMIT 3) b LIMIT 2) x ORDER BY 1, 2;
--> id | title
--> 1 | r
--> 1 | s
--> 2 | t
--> 3 | u
--> 3 | v
SELECT id FROM shelf WHERE EXISTS (SELECT FROM book WHERE shelf = id LIMIT 1 OFFSET 1) ORDER BY id;
--> id
--> 1
--> 3

-- Set operations.
SELECT id, x.* FROM shelf, LATERAL (SELECT pages FROM book WHERE shelf = id EXCEPT ALL SELECT pages + 20 FROM book WHERE id = shelf) x ORDER BY 1, 2;
--> id | pages
--> 1 | 10
--> 1 | 30
--> 2 | 20
--> 3 | 5
SELECT id FROM shelf WHERE room NOT IN (SELECT pages FROM book WHERE shelf = id INTERSECT SELECT 30 FROM book WHERE shelf = id) ORDER BY id;
--> id
--> 2
--> 3
--> 4
--> 5
SELECT id, (SELECT count(*) FROM (SELECT shelf FROM book WHERE shelf = id UNION SELECT pages FROM book WHERE pages = id) x) FROM shelf ORDER BY id;
--> id | count
--> 1 | 1
--> 2 | 1
--> 3 | 1
--> 4 | 0
--> 5 | 1
SELECT id FROM shelf WHERE id < 6 AND EXISTS (SELECT 30 / pages FROM book WHERE shelf = id EXCEPT SELECT 1 FROM book WHERE shelf = id) ORDER BY id;
--> id
--> 1
--> 3

-- Arrays.
SELECT id, ARRAY(SELECT title FROM book WHERE shelf = id), ARRAY(SELECT pages FROM book WHERE shelf = id ORDER BY title DESC) FROM shelf ORDER BY id;
--> id | array | array
--> 1 | {p,q,r,s} | {30,50,10,30}
--> 2 | {t} | {20}
--> 3 | {u,v} | {5,NULL}
--> 4 | {} | {}
--> 5 | {} | {}
SELECT id, ARRAY(SELECT DISTINCT pages FROM book WHERE shelf = id ORDER BY 1 DESC LIMIT 2), ARRAY(SELECT ARRAY[pages] FROM book WHERE shelf = id) FROM shelf ORDER BY id;
--> id | array | array
--> 1 | {50,30} | {{30},{10},{50},{30}}
--> 2 | {20} | {{20}}
--> 3 | {NULL,5} | {{NULL},{5}}
--> 4 | {} | {}
--> 5 | {} | {}

-- ANY and ALL as values.
SELECT id, room IN (SELECT pages FROM book WHERE shelf = id), 6 > ALL (SELECT pages FROM book WHERE shelf = id), 5 <> ALL (SELECT pages FROM book WHERE shelf = id) FROM shelf ORDER BY room DESC;
--> id | ?column? | ?column? | ?column?
--> 3 | NULL | NULL | f
--> 1 | t | f | t
--> 2 | t | f | t
--> 4 | f | t | t
--> 5 | f | t | t
ALTER TABLE shelf DROP COLUMN extra;
--> ALTER TABLE
SELECT id, room IN (SELECT pages FROM book WHERE shelf = id), 6 > ALL (SELECT pages FROM book WHERE shelf = id), 5 <> ALL (SELECT pages FROM book WHERE shelf = id) FROM shelf ORDER BY room DESC;
--> id | ?column? | ?column? | ?column?
--> 3 | NULL | NULL | f
--> 1 | t | f | t
--> 2 | t | f | t
--> 4 | f | t | t
--> 5 | f | t | t
SELECT id FROM shelf WHERE id = 5 OR room IN (SELECT pages FROM book WHERE shelf = id) ORDER BY room LIMIT 2 FOR UPDATE;
--> id
--> 5
--> 2
UPDATE shelf SET label = (SELECT title FROM book WHERE shelf = id) WHERE id = 4 OR room = ALL (SELECT pages FROM book WHERE shelf = id);
--> UPDATE 3
DELETE FROM shelf WHERE id = 5 OR 50 IN (SELECT pages FROM book WHERE shelf = id);
--> DELETE 2
SELECT * FROM shelf ORDER BY id;
--> id | room | label
--> 2 | 20 | t
--> 3 | NULL | a
--> 4 | 10 | NULL
DROP TABLE shelf, book;
--> DROP TABLE

-- A correlated subquery does not change the order of rows that the query has sorted or listed.
CREATE TABLE named (id integer PRIMARY KEY, name text);
--> CREATE TABLE
INSERT INTO named VALUES (1, 'c'), (2, 'a'), (3, 'b'), (400, '0');
--> INSERT 0 4
CREATE TABLE amounts AS SELECT n % 50 AS k, n AS v, CASE WHEN n % 50 = 7 THEN '5' ELSE '{}' END::jsonb AS d
FROM generate_series(1, 1000) n;
--> SELECT 1000
ANALYZE named, amounts;
--> ANALYZE
SELECT string_agg(name || (SELECT count(*) FROM amounts WHERE k = q.id), ' ') FROM (SELECT * FROM named ORDER BY name) q;
--> string_agg
--> 00 a20 b20 c20
WITH q AS MATERIALIZED (SELECT * FROM named ORDER BY name)
SELECT name, (SELECT sum(v) FROM amounts WHERE k = q.id) FROM q LIMIT 1;
--> name | sum
--> 0 | NULL
SELECT array_agg(x * s) FROM generate_series(3, 1, -1) x LEFT JOIN LATERAL (SELECT sum(v) s FROM amounts WHERE k = x) l ON true;
--> array_agg
--> {28680,19080,9520}
SELECT array_agg(x) FROM (VALUES (3), (1), (2)) v(x) WHERE (SELECT count(*) FROM amounts WHERE k = x) > 0;
--> array_agg
--> {3,1,2}

-- It is not computed for rows that no outer row selects, if that could fail.
SELECT id, (SELECT max((d - 'a')::text) FROM amounts WHERE k = id) FROM named ORDER BY id;
--> id | max
--> 1 | {}
--> 2 | {}
--> 3 | {}
--> 400 | NULL

-- Its cache tells records of different shapes apart.
SELECT (SELECT to_json(x)), (SELECT to_json(ARRAY[x]))
FROM (SELECT a AS x FROM (SELECT 1 AS k) a UNION ALL SELECT b FROM (SELECT 1 AS j) b UNION ALL SELECT ROW(true)) q;
--> to_json | to_json
--> {"k":1} | [{"k":1}]
--> {"j":1} | [{"j":1}]
--> {"f1":true} | [{"f1":true}]
SELECT to_json(CASE WHEN n = 1 THEN a ELSE b END) FROM (SELECT 1 AS k) a, (SELECT 1 AS j) b, generate_series(1, 2) n;
--> to_json
--> {"k":1}
--> {"j":1}
WITH RECURSIVE r(n, x) AS (SELECT 1, a FROM (SELECT 1 AS k) a UNION ALL SELECT 2, b FROM r, (SELECT 2 AS j) b WHERE n < 2)
SELECT to_json(x), to_jsonb(x) FROM r;
--> to_json | to_jsonb
--> {"k":1} | {"k": 1}
--> {"j":2} | {"j": 2}
SELECT (x).k FROM (SELECT a AS x FROM (SELECT 1 AS k) a UNION ALL SELECT ROW(2)) q;
--> k
--> 1
--> 2

-- Neither does NOT IN change the order, nor a subquery in RETURNING.
SELECT string_agg(name, ' ') FROM (SELECT * FROM named ORDER BY name) q
WHERE id NOT IN (SELECT k + 100 FROM amounts) AND (SELECT count(*) FROM amounts WHERE k = q.id) >= 0;
--> string_agg
--> 0 a b c
INSERT INTO named VALUES (500, 'x'), (6, 'y'), (4, 'z'), (5, 'w')
RETURNING name, (SELECT count(*) FROM amounts WHERE k = id);
--> name | count
--> x | 0
--> y | 20
--> z | 20
--> w | 20
--> INSERT 0 4
