-- Functions written in SQL.
CREATE TABLE item (id int PRIMARY KEY, parent int, price numeric);
--> CREATE TABLE
INSERT INTO item VALUES (1, NULL, 10), (2, 1, 20), (3, 1, 30), (4, 2, 40);
--> INSERT 0 4
CREATE FUNCTION twice(x int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT x * 2';
--> CREATE FUNCTION
CREATE FUNCTION twice(text) RETURNS text LANGUAGE sql AS $$ SELECT $1 || $1 $$;
--> CREATE FUNCTION
SELECT twice(4), twice('ab'), twice(twice(id)) FROM item ORDER BY id;
--> twice | twice | twice
--> 8 | abab | 4
--> 8 | abab | 8
--> 8 | abab | 12
--> 8 | abab | 16
SELECT twice(id + 1) AS t, count(*) FROM item GROUP BY twice(id + 1) ORDER BY 1;
--> t | count
--> 4 | 1
--> 6 | 1
--> 8 | 1
--> 10 | 1
CREATE FUNCTION total(of int DEFAULT 1) RETURNS numeric STABLE LANGUAGE sql AS 'SELECT sum(price) FROM item WHERE parent = of';
--> CREATE FUNCTION
SELECT id, total(id), total() FROM item ORDER BY id;
--> id | total | total
--> 1 | 50 | 50
--> 2 | 40 | 50
--> 3 | NULL | 50
--> 4 | NULL | 50
SELECT id FROM item WHERE total(id) > 30;
--> id
--> 1
--> 2
CREATE FUNCTION cheapest() RETURNS int LANGUAGE sql AS 'SELECT id FROM item ORDER BY price';
--> CREATE FUNCTION
SELECT cheapest();
--> cheapest
--> 1
CREATE FUNCTION careful(a int, b int) RETURNS int LANGUAGE sql STRICT AS 'SELECT coalesce(a, 0) + coalesce(b, 0)';
--> CREATE FUNCTION
CREATE FUNCTION careless(a int, b int) RETURNS int LANGUAGE sql CALLED ON NULL INPUT AS 'SELECT coalesce(a, 0) + coalesce(b, 0)';
--> CREATE FUNCTION
SELECT careful(1, 2), careful(1, NULL), careless(1, NULL), careless(b => 5, a => 1);
--> careful | careful | careless | careless
--> 3 | NULL | 1 | 6
CREATE FUNCTION children(of int) RETURNS SETOF int LANGUAGE sql AS 'SELECT id FROM item WHERE parent = of ORDER BY id';
--> CREATE FUNCTION
SELECT * FROM children(1);
--> children
--> 2
--> 3
SELECT i.id, c FROM item i, children(i.id) c ORDER BY 1, 2;
--> id | c
--> 1 | 2
--> 1 | 3
--> 2 | 4
SELECT i.id, c.c FROM item i LEFT JOIN children(i.id) AS c (c) ON true ORDER BY 1, 2;
--> id | c
--> 1 | 2
--> 1 | 3
--> 2 | 4
--> 3 | NULL
--> 4 | NULL
CREATE FUNCTION priced(at_least numeric) RETURNS TABLE (item int, cost numeric) LANGUAGE sql AS 'SELECT id, price FROM item WHERE price >= at_least';
--> CREATE FUNCTION
SELECT * FROM priced(30) ORDER BY item;
--> item | cost
--> 3 | 30
--> 4 | 40
SELECT p.cost * 2 FROM priced(30) p ORDER BY 1;
--> ?column?
--> 60
--> 80
CREATE FUNCTION bounds(OUT low numeric, OUT high numeric) LANGUAGE sql AS 'SELECT min(price), max(price) FROM item';
--> CREATE FUNCTION
SELECT * FROM bounds();
--> low | high
--> 10 | 40
SELECT (bounds()).high;
--> high
--> 40
CREATE TYPE spot AS (x int, y int);
--> CREATE TYPE
CREATE FUNCTION corner(n int) RETURNS spot LANGUAGE sql AS 'SELECT n, n + 1';
--> CREATE FUNCTION
SELECT (corner(5)).y, corner(6);
--> y | corner
--> 6 | (6,7)
SELECT * FROM corner(7);
--> x | y
--> 7 | 8
CREATE SCHEMA apart;
--> CREATE SCHEMA
CREATE FUNCTION apart.here() RETURNS text LANGUAGE sql AS $$SELECT 'apart'$$;
--> CREATE FUNCTION
SELECT apart.here();
--> here
--> apart
SELECT here();
--> ERROR 42883 at 8: function here() does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT proname, pg_get_function_arguments(oid), pg_get_function_identity_arguments(oid), pg_get_function_result(oid), provolatile, proisstrict, proretset
FROM pg_proc WHERE pronamespace = 'public'::regnamespace ORDER BY 1, 2;
--> proname | pg_get_function_arguments | pg_get_function_identity_arguments | pg_get_function_result | provolatile | proisstrict | proretset
--> bounds | OUT low numeric, OUT high numeric | OUT low numeric, OUT high numeric | record | v | f | f
--> careful | a integer, b integer | a integer, b integer | integer | v | t | f
--> careless | a integer, b integer | a integer, b integer | integer | v | f | f
--> cheapest | "" | "" | integer | v | f | f
--> children | of integer | of integer | SETOF integer | v | f | t
--> corner | n integer | n integer | spot | v | f | f
--> priced | at_least numeric | at_least numeric | TABLE(item integer, cost numeric) | v | f | t
--> total | of integer DEFAULT 1 | of integer | numeric | s | f | f
--> twice | text | text | text | v | f | f
--> twice | x integer | x integer | integer | i | f | f
\df twice
-->                        List of functions
-->  Schema | Name  | Result data type | Argument data types | Type
--> --------+-------+------------------+---------------------+------
-->  public | twice | text             | text                | func
-->  public | twice | integer          | x integer           | func
--> (2 rows)
CREATE OR REPLACE FUNCTION twice(x int) RETURNS int LANGUAGE sql AS 'SELECT x + x + 1';
--> CREATE FUNCTION
SELECT twice(4);
--> twice
--> 9
-- Refusals.
CREATE FUNCTION twice(x int) RETURNS int LANGUAGE sql AS 'SELECT 1';
--> ERROR 42723: function "twice" already exists with same argument types
CREATE OR REPLACE FUNCTION twice(x int) RETURNS text LANGUAGE sql AS 'SELECT ''a''';
--> ERROR 42P13: cannot change return type of existing function
--> HINT: Use DROP FUNCTION twice(integer) first.
CREATE OR REPLACE FUNCTION twice(y int) RETURNS int LANGUAGE sql AS 'SELECT 1';
--> ERROR 42P13: cannot change name of input parameter "x"
--> HINT: Use DROP FUNCTION twice(integer) first.
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS 'SELECT ''a''::text';
--> ERROR 42P13: return type mismatch in function declared to return integer
--> DETAIL: Actual return type is text.
--> CONTEXT: SQL function "bad"
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS 'SELECT 1, 2';
--> ERROR 42P13: return type mismatch in function declared to return integer
--> DETAIL: Final statement must return exactly one column.
--> CONTEXT: SQL function "bad"
CREATE FUNCTION bad(a int DEFAULT 1, b int) RETURNS int LANGUAGE sql AS 'SELECT 1';
--> ERROR 42P13: input parameters after one with a default value must also have defaults
CREATE FUNCTION bad(a int, a int) RETURNS int LANGUAGE sql AS 'SELECT 1';
--> ERROR 42P13: parameter name "a" used more than once
CREATE FUNCTION bad() LANGUAGE sql AS 'SELECT 1';
--> ERROR 42P13: function result type must be specified
CREATE FUNCTION bad() RETURNS int AS 'SELECT 1';
--> ERROR 42P13: no language specified
SELECT twice(1, 2);
--> ERROR 42883 at 8: function twice(integer, integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT twice(now());
--> ERROR 42883 at 8: function twice(timestamp with time zone) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
DROP FUNCTION twice;
--> ERROR 42725: function name "twice" is not unique
--> HINT: Specify the argument list to select the function unambiguously.
DROP FUNCTION twice(date);
--> ERROR 42883: function twice(date) does not exist
DROP FUNCTION IF EXISTS twice(date);
--> NOTICE: function twice(date) does not exist, skipping
--> DROP FUNCTION
DROP FUNCTION IF EXISTS missing;
--> NOTICE: function missing() does not exist, skipping
--> DROP FUNCTION
DROP FUNCTION missing;
--> ERROR 42883: could not find a function named "missing"
DROP FUNCTION twice(int), twice(text);
--> DROP FUNCTION
SELECT twice(1);
--> ERROR 42883 at 8: function twice(integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
DROP TYPE spot;
--> ERROR 2BP01: cannot drop type spot because other objects depend on it
--> DETAIL: function corner(integer) depends on type spot
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TYPE spot CASCADE;
--> NOTICE: drop cascades to function corner(integer)
--> DROP TYPE
DROP SCHEMA apart CASCADE;
--> NOTICE: drop cascades to function apart.here()
--> DROP SCHEMA
BEGIN;
--> BEGIN
CREATE FUNCTION short() RETURNS int LANGUAGE sql AS 'SELECT 1';
--> CREATE FUNCTION
SELECT short();
--> short
--> 1
ROLLBACK;
--> ROLLBACK
SELECT short();
--> ERROR 42883 at 8: function short() does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
CREATE TYPE spot AS (x int, y int);
--> CREATE TYPE
CREATE FUNCTION spots() RETURNS SETOF spot LANGUAGE sql AS 'SELECT ROW(1, 2)::spot UNION ALL SELECT ROW(3, NULL)::spot';
--> CREATE FUNCTION
SELECT * FROM spots();
--> x | y
--> 1 | 2
--> 3 | NULL
SELECT s.y, s FROM spots() s;
--> y | s
--> 2 | (1,2)
--> NULL | (3,)

-- An inlined body sees its parameters as a call would.
CREATE DOMAIN inlined_positive AS numeric CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE FUNCTION type_of_parameter(x numeric) RETURNS regtype STABLE LANGUAGE sql AS 'SELECT pg_typeof(x)';
--> CREATE FUNCTION
CREATE FUNCTION among(r real, n numeric) RETURNS boolean IMMUTABLE LANGUAGE sql AS 'SELECT r IN (n, 0.1)';
--> CREATE FUNCTION
SELECT type_of_parameter(n), among(r, n), (SELECT r IN (n, 0.1)) FROM (VALUES (0.1::real, 2::inlined_positive)) v(r, n);
--> type_of_parameter | among | ?column?
--> numeric | t | t
CREATE FUNCTION literal_now() RETURNS timestamptz STABLE LANGUAGE sql AS $$ SELECT 'now'::timestamptz $$;
--> CREATE FUNCTION
PREPARE is_now(integer) AS SELECT literal_now() = now(), $1;
--> PREPARE
EXECUTE is_now(1);
--> ?column? | ?column?
--> t | 1
