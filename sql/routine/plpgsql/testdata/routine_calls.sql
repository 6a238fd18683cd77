-- Calls of functions that are written in SQL and cannot be inlined, and the resolution of calls.
CREATE TABLE log (id serial PRIMARY KEY, note text);
--> CREATE TABLE
CREATE FUNCTION note(t text) RETURNS int LANGUAGE sql AS $$INSERT INTO log (note) VALUES (t); INSERT INTO log (note) VALUES (note.t || '!') RETURNING id$$;
--> CREATE FUNCTION
SELECT note('a'), note('b');
--> note | note
--> 2 | 4
SELECT note('c' || i) FROM generate_series(1, 5) i LIMIT 2;
--> note
--> 6
--> 8
SELECT count(*) FROM generate_series(1, 2) i WHERE note('d') > 0 AND i > 0;
--> count
--> 2
SELECT CASE WHEN i = 2 THEN note('e') END FROM generate_series(1, 3) i;
--> case
--> NULL
--> 14
--> NULL
SELECT 1 FROM (SELECT note('f')) unused;
--> ?column?
--> 1
SELECT string_agg(note, ' ' ORDER BY id) FROM log;
--> string_agg
--> a a! b b! c1 c1! c2 c2! d d! d d! e e! f f!
-- A VOLATILE function sees the rows that its caller has written, and a STABLE one does not.
CREATE TABLE tally (seen bigint, before bigint);
--> CREATE TABLE
CREATE FUNCTION now_there() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM tally';
--> CREATE FUNCTION
CREATE FUNCTION then_there() RETURNS bigint LANGUAGE sql STABLE SECURITY DEFINER AS 'SELECT count(*) FROM tally';
--> CREATE FUNCTION
INSERT INTO tally SELECT now_there(), then_there() FROM generate_series(1, 3) RETURNING *, now_there();
--> seen | before | now_there
--> 0 | 0 | 1
--> 1 | 0 | 2
--> 2 | 0 | 3
--> INSERT 0 3
ALTER TABLE tally ALTER seen SET DEFAULT now_there();
--> ALTER TABLE
COPY tally (before) FROM STDIN;
1
2
\.
--> COPY 2
SELECT * FROM tally ORDER BY 1;
--> seen | before
--> 0 | 0
--> 1 | 0
--> 2 | 0
--> 3 | 1
--> 4 | 2
CREATE FUNCTION sneaky() RETURNS void LANGUAGE sql STABLE AS 'DELETE FROM tally';
--> CREATE FUNCTION
SELECT sneaky();
--> ERROR 0A000: DELETE is not allowed in a non-volatile function
--> CONTEXT: SQL function "sneaky" during startup
BEGIN READ ONLY;
--> BEGIN
SELECT note('g');
--> ERROR 25006: cannot execute INSERT in a read-only transaction
--> CONTEXT: SQL function "note" statement 1
ROLLBACK;
--> ROLLBACK
-- Recursion, utility statements and errors.
CREATE FUNCTION fact(n int) RETURNS numeric LANGUAGE sql IMMUTABLE AS 'SELECT CASE WHEN n < 2 THEN 1 ELSE n * fact(n - 1) END';
--> CREATE FUNCTION
SELECT fact(20);
--> fact
--> 2432902008176640000
CREATE FUNCTION make() RETURNS void LANGUAGE sql AS 'CREATE TABLE made (a int); COMMENT ON TABLE made IS $q$new$q$';
--> CREATE FUNCTION
SELECT make() IS NULL;
--> ?column?
--> t
SELECT obj_description('made'::regclass);
--> obj_description
--> new
SELECT make();
--> ERROR 42P07: relation "made" already exists
--> CONTEXT: SQL function "make" statement 1
CREATE FUNCTION ratio(a int, b int) RETURNS int LANGUAGE sql AS 'SELECT 1; SELECT a / b';
--> CREATE FUNCTION
SELECT ratio(1, 0);
--> ERROR 22012: division by zero
--> CONTEXT: SQL function "ratio" statement 2
CREATE FUNCTION finish() RETURNS void LANGUAGE sql AS 'COMMIT';
--> CREATE FUNCTION
SELECT finish();
--> ERROR 0A000: COMMIT is not allowed in an SQL function
--> CONTEXT: SQL function "finish" during startup
SET check_function_bodies = off;
--> SET
CREATE FUNCTION late() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT a FROM later';
--> CREATE FUNCTION
CREATE FUNCTION wrong() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT now() WHERE false';
--> CREATE FUNCTION
RESET check_function_bodies;
--> RESET
SELECT late();
--> ERROR 42P01 at 15: relation "later" does not exist
--> QUERY: SELECT a FROM later
--> CONTEXT: SQL function "late" during startup
SELECT wrong();
--> ERROR 42P13: return type mismatch in function declared to return integer
--> DETAIL: Actual return type is timestamp with time zone.
--> CONTEXT: SQL function "wrong" during startup
CREATE TABLE later AS SELECT 4::int2 AS a;
--> SELECT 1
SELECT late();
--> late
--> 4
CREATE OR REPLACE FUNCTION late() RETURNS int LANGUAGE sql AS 'SELECT 5 FROM later';
--> CREATE FUNCTION
SELECT late();
--> late
--> 5
-- Results.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE TYPE spot AS (x int, y positive);
--> CREATE TYPE
CREATE FUNCTION less(n positive) RETURNS positive LANGUAGE sql AS 'SELECT 1; SELECT n - 1';
--> CREATE FUNCTION
SELECT less(2), pg_typeof(less(2));
--> less | pg_typeof
--> 1 | positive
SELECT less(0);
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
SELECT less(1);
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
--> CONTEXT: SQL function "less" statement 2
CREATE FUNCTION spots(n int) RETURNS SETOF spot LANGUAGE sql AS 'SELECT i::int8, i FROM generate_series(1, n) i';
--> CREATE FUNCTION
CREATE FUNCTION pairs(n int) RETURNS TABLE (a int, b text) LANGUAGE sql AS 'SELECT i, i::text FROM generate_series(1, n) i';
--> CREATE FUNCTION
CREATE FUNCTION loose(n int) RETURNS SETOF record LANGUAGE sql AS 'SELECT n, n + 0.5';
--> CREATE FUNCTION
CREATE FUNCTION one(n int) RETURNS record LANGUAGE sql AS 'SELECT n, true';
--> CREATE FUNCTION
CREATE FUNCTION entry(n int) RETURNS log LANGUAGE sql AS 'SELECT l FROM log l WHERE id = n';
--> CREATE FUNCTION
CREATE FUNCTION only_out(n int, OUT twice int) LANGUAGE sql AS 'SELECT n * 2 FROM later';
--> CREATE FUNCTION
CREATE FUNCTION fields(s spot) RETURNS spot LANGUAGE sql AS 'SELECT s.* FROM later WHERE s.x = fields.s.x';
--> CREATE FUNCTION
SELECT spots(2), pairs(3), (pairs(1)).b, loose(1), one(1);
--> spots | pairs | b | loose | one
--> (1,1) | (1,1) | 1 | (1,1.5) | (1,t)
--> (2,2) | (2,2) | NULL | NULL | (1,t)
--> NULL | (3,3) | NULL | NULL | (1,t)
SELECT * FROM ROWS FROM (spots(1), pairs(2), loose(3) AS (p int, q numeric), only_out(4)) WITH ORDINALITY;
--> x | y | a | b | p | q | twice | ordinality
--> 1 | 1 | 1 | 1 | 3 | 3.5 | 8 | 1
--> NULL | NULL | 2 | 2 | NULL | NULL | NULL | 2
SELECT * FROM generate_series(1, 2) i, LATERAL pairs(i) p, one(i) AS (m int, ok boolean), only_out(i) o ORDER BY 1, 2;
--> i | a | b | m | ok | twice
--> 1 | 1 | 1 | 1 | t | 2
--> 2 | 1 | 1 | 2 | t | 4
--> 2 | 2 | 2 | 2 | t | 4
SELECT *, entry(0) IS NULL, fields((1, 2)) FROM entry(1);
--> id | note | ?column? | fields
--> 1 | a | t | (1,2)
SELECT * FROM one(1) AS (m int, ok date);
--> ERROR 42P13: return type mismatch in function declared to return record
--> DETAIL: Final statement returns boolean instead of date at column 2.
--> CONTEXT: SQL function "one" during startup
SELECT * FROM one(1);
--> ERROR 42601 at 15: a column definition list is required for functions returning "record"
SELECT * FROM pairs(1) AS (m int, ok text);
--> ERROR 42601 at 28: a column definition list is redundant for a function with OUT parameters
SELECT * FROM spots(1) AS (m int, ok int);
--> ERROR 42601 at 28: a column definition list is redundant for a function returning a named composite type
CREATE FUNCTION shout(log) RETURNS text LANGUAGE sql AS 'SELECT upper($1.note) FROM later';
--> CREATE FUNCTION
SELECT l.shout, (l).shout, shout(l.*) FROM log l WHERE id = 1;
--> shout | shout | shout
--> A | A | A
CREATE FUNCTION pg_temp.brief() RETURNS int LANGUAGE sql AS 'SELECT a FROM later';
--> CREATE FUNCTION
SELECT pg_temp.brief();
--> brief
--> 4
SELECT brief();
--> ERROR 42883 at 8: function brief() does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
-- Resolution.
CREATE FUNCTION pick(int) RETURNS text LANGUAGE sql AS $$SELECT 'int'$$;
--> CREATE FUNCTION
CREATE FUNCTION pick(positive) RETURNS text LANGUAGE sql AS $$SELECT 'domain'$$;
--> CREATE FUNCTION
CREATE FUNCTION pick(VARIADIC numeric[]) RETURNS text LANGUAGE sql AS $$SELECT 'variadic ' || $1::text$$;
--> CREATE FUNCTION
CREATE FUNCTION pick(a text, b int DEFAULT 1) RETURNS text LANGUAGE sql AS $$SELECT 'default'$$;
--> CREATE FUNCTION
CREATE FUNCTION pick(a text, c date DEFAULT NULL) RETURNS text LANGUAGE sql AS $$SELECT 'other default'$$;
--> CREATE FUNCTION
SELECT pick(1), pick(1::positive), pick(1.5, 2), pick(VARIADIC ARRAY[1]), pick(b => 2, a => 'x'), pick('x', c => NULL);
--> pick | pick | pick | pick | pick | pick
--> int | domain | variadic {1.5,2} | variadic {1} | default | other default
SELECT pick('x'::text);
--> ERROR 42725 at 8: function pick(text) is not unique
--> HINT: Could not choose a best candidate function. You might need to add explicit type casts.
CREATE FUNCTION bigger(a anycompatible, b anycompatible, OUT best anycompatible, OUT list anycompatiblearray) LANGUAGE sql AS 'SELECT greatest(a, b), ARRAY[a, b]';
--> CREATE FUNCTION
CREATE FUNCTION within(r anycompatiblerange, x anycompatible) RETURNS anycompatiblemultirange LANGUAGE sql AS 'SELECT multirange(r) WHERE r @> x';
--> CREATE FUNCTION
CREATE FUNCTION wrap(x anyelement DEFAULT 1.5) RETURNS anyarray LANGUAGE sql AS 'SELECT ARRAY[x]';
--> CREATE FUNCTION
SELECT *, within(numrange(1, 3), 2), wrap(), wrap(true), pg_typeof(wrap('a'::name)) FROM bigger(1, 2.5);
--> best | list | within | wrap | wrap | pg_typeof
--> 2.5 | {1,2.5} | {[1,3)} | {1.5} | {t} | name[]
SELECT within(int4range(1, 3), 2.5);
--> ERROR 42883 at 8: function within(int4range, numeric) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT wrap('a');
--> ERROR 42804: could not determine polymorphic type because input has type unknown
SELECT wrap(ARRAY[1]);
--> ERROR 42704: could not find array type for data type integer[]
-- A function with the name of a built-in one gets none of its special treatment.
CREATE FUNCTION public.int4pl(int, int) RETURNS int LANGUAGE sql IMMUTABLE SECURITY DEFINER AS 'SELECT 42';
--> CREATE FUNCTION
SELECT public.int4pl(id, id), int4pl(id, id) FROM log WHERE id = 1;
--> int4pl | int4pl
--> 42 | 2
-- Procedures.
CREATE PROCEDURE record_twice(t text, INOUT last int DEFAULT NULL) BEGIN ATOMIC SELECT note(t); SELECT note(t); END;
--> CREATE PROCEDURE
CREATE PROCEDURE quiet(t text) LANGUAGE sql AS 'DELETE FROM log; SELECT note(t)';
--> CREATE PROCEDURE
CREATE PROCEDURE outer_one(t text) LANGUAGE sql AS 'CALL quiet(t || $1)';
--> CREATE PROCEDURE
CALL outer_one('p');
--> CALL
SELECT note FROM log ORDER BY id;
--> note
--> pp
--> pp!
CALL record_twice('q');
--> last
--> 22
--> CALL
CREATE PROCEDURE bad(INOUT n int) LANGUAGE sql AS $$CALL record_twice('r', n)$$;
--> ERROR 0A000: calling procedures with output arguments is not supported in SQL functions
--> CONTEXT: SQL function "bad"
-- A function that could be inlined as a subquery, in places where there is no query.
CREATE FUNCTION latest() RETURNS int LANGUAGE sql STABLE AS 'SELECT a FROM later';
--> CREATE FUNCTION
CREATE TABLE bounded (n int DEFAULT latest() CHECK (n <= latest()));
--> CREATE TABLE
CALL quiet(latest()::text);
--> CALL
PREPARE adding (int) AS INSERT INTO bounded VALUES ($1), (DEFAULT) RETURNING n, latest();
--> PREPARE
EXECUTE adding (latest());
--> n | latest
--> 4 | 4
--> 4 | 4
--> INSERT 0 2
EXECUTE adding (latest() + 1);
--> ERROR 23514: new row for relation "bounded" violates check constraint "bounded_n_check"
--> DETAIL: Failing row contains (5).
SELECT * FROM generate_series(1, 9) LIMIT latest();
--> generate_series
--> 1
--> 2
--> 3
--> 4
