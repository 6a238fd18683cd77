-- Functions and subqueries that return rows, vectors and arrays.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE TYPE inner_row AS (a int, b positive);
--> CREATE TYPE
CREATE TYPE outer_row AS (r inner_row, j jsonb);
--> CREATE TYPE
CREATE TYPE wrapped AS (r inner_row);
--> CREATE TYPE
SELECT n, json_populate_recordset(ROW(n, 1)::inner_row, '[{"b": 2}, {"a": 0}]') FROM generate_series(1, 2) n;
--> n | json_populate_recordset
--> 1 | (1,2)
--> 1 | (0,1)
--> 2 | (2,2)
--> 2 | (0,1)
SELECT * FROM jsonb_populate_recordset(NULL::wrapped, '[{"r": {"a": 1}}]');
--> r
--> (1,)
SELECT * FROM json_to_recordset('[{"a": 1}]') AS t (a int);
--> a
--> 1
SELECT *, j IS NULL FROM json_populate_record(ROW(ROW(1, 2), '1')::outer_row, '{"r": {"a": 5}, "j": null}');
--> r | j | ?column?
--> (5,2) | NULL | t
SELECT json_populate_record(NULL::inner_row, '{"b": -1}');
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
SELECT json_populate_recordset(NULL::inner_row, '[{"b": -1}]');
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
SELECT * FROM json_populate_recordset(NULL::inner_row, '[{"b": -1}]');
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
SELECT ARRAY(SELECT '1 2'::int2vector FROM generate_series(1, 2)), ARRAY(SELECT ARRAY[g] FROM generate_series(1, 2) g);
--> array | array
--> {"1 2","1 2"} | {{1},{2}}
SELECT ARRAY(SELECT NULL::int[]);
--> ERROR 22004: cannot accumulate null arrays
SELECT count(*) FROM (VALUES ('25'::oidvector)) a (v) JOIN (VALUES (25::oid), (26)) b (t) ON v = ARRAY[t]::oidvector;
--> count
--> 1
CREATE TABLE signatures AS SELECT (ARRAY['', '1', '1 2'])[g % 3 + 1]::oidvector AS v FROM generate_series(1, 30) g;
--> SELECT 30
ANALYZE signatures;
--> ANALYZE
SELECT count(*) FROM signatures a JOIN signatures b USING (v) WHERE a.v < '2';
--> count
--> 200
SELECT jsonb_path_query_array('[{"a": 1}, 2]', 'strict $[*].a', silent => true), '[{"a": 1}, 2]' @? 'strict $[*].a',
  '["x", 2]' @? '-$[*]';
--> jsonb_path_query_array | ?column? | ?column?
--> [1] | NULL | t

-- An outer join with more matches than unmatched rows, over columns that are held by reference.
CREATE TABLE owners (id int PRIMARY KEY, tags int[], age interval);
--> CREATE TABLE
CREATE TABLE pets (owner int);
--> CREATE TABLE
INSERT INTO owners SELECT g, ARRAY[g], g * interval '1 day' FROM generate_series(1, 110) g;
--> INSERT 0 110
INSERT INTO pets SELECT g % 100 + 1 FROM generate_series(1, 2000) g;
--> INSERT 0 2000
ANALYZE owners, pets;
--> ANALYZE
SELECT count(*), count(owner), max(tags), max(age) FROM owners LEFT JOIN pets ON owner = id;
--> count | count | max | max
--> 2010 | 2000 | {110} | 110 days

SELECT a, rank(a) WITHIN GROUP (ORDER BY b) FROM (VALUES (1, 1), (1, 2), (2, 1)) v (a, b) GROUP BY ROLLUP (a) ORDER BY a;
--> a | rank
--> 1 | 1
--> 2 | 2
--> NULL | 4
SELECT x FROM (VALUES (1)) a (x) JOIN (VALUES (1.0)) b (x) USING (x);
--> x
--> 1.0
SELECT count(*) FROM owners a, pets JOIN LATERAL (VALUES (a.id), (1)) v (x) ON owner = x;
--> count
--> 4200
SELECT count(b.id) FROM owners a LEFT JOIN owners b ON a.id = b.id AND EXISTS (SELECT FROM pets WHERE owner = b.id);
--> count
--> 100
SELECT FROM owners a, LATERAL (SELECT max(a.id)) m;
--> ERROR 42803 at 39: aggregate functions are not allowed in FROM clause of their own query level
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r FOR UPDATE) SELECT * FROM r;
--> ERROR 0A000: FOR UPDATE/SHARE in a recursive query is not implemented
