-- Calls of functions that are written in SQL and cannot be inlined, and the resolution of calls.
CREATE TABLE log (id serial PRIMARY KEY, note text);
CREATE FUNCTION note(t text) RETURNS int LANGUAGE sql AS $$INSERT INTO log (note) VALUES (t); INSERT INTO log (note) VALUES (note.t || '!') RETURNING id$$;
SELECT note('a'), note('b');
SELECT note('c' || i) FROM generate_series(1, 5) i LIMIT 2;
SELECT count(*) FROM generate_series(1, 2) i WHERE note('d') > 0 AND i > 0;
SELECT CASE WHEN i = 2 THEN note('e') END FROM generate_series(1, 3) i;
SELECT 1 FROM (SELECT note('f')) unused;
SELECT string_agg(note, ' ' ORDER BY id) FROM log;
-- A VOLATILE function sees the rows that its caller has written, and a STABLE one does not.
CREATE TABLE tally (seen bigint, before bigint);
CREATE FUNCTION now_there() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM tally';
CREATE FUNCTION then_there() RETURNS bigint LANGUAGE sql STABLE SECURITY DEFINER AS 'SELECT count(*) FROM tally';
INSERT INTO tally SELECT now_there(), then_there() FROM generate_series(1, 3) RETURNING *, now_there();
ALTER TABLE tally ALTER seen SET DEFAULT now_there();
COPY tally (before) FROM STDIN;
1
2
\.
SELECT * FROM tally ORDER BY 1;
CREATE FUNCTION sneaky() RETURNS void LANGUAGE sql STABLE AS 'DELETE FROM tally';
SELECT sneaky();
BEGIN READ ONLY;
SELECT note('g');
ROLLBACK;
-- Recursion, utility statements and errors.
CREATE FUNCTION fact(n int) RETURNS numeric LANGUAGE sql IMMUTABLE AS 'SELECT CASE WHEN n < 2 THEN 1 ELSE n * fact(n - 1) END';
SELECT fact(20);
CREATE FUNCTION make() RETURNS void LANGUAGE sql AS 'CREATE TABLE made (a int); COMMENT ON TABLE made IS $q$new$q$';
SELECT make() IS NULL;
SELECT obj_description('made'::regclass);
SELECT make();
CREATE FUNCTION ratio(a int, b int) RETURNS int LANGUAGE sql AS 'SELECT 1; SELECT a / b';
SELECT ratio(1, 0);
CREATE FUNCTION finish() RETURNS void LANGUAGE sql AS 'COMMIT';
SELECT finish();
SET check_function_bodies = off;
CREATE FUNCTION late() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT a FROM later';
CREATE FUNCTION wrong() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT now() WHERE false';
RESET check_function_bodies;
SELECT late();
SELECT wrong();
CREATE TABLE later AS SELECT 4::int2 AS a;
SELECT late();
CREATE OR REPLACE FUNCTION late() RETURNS int LANGUAGE sql AS 'SELECT 5 FROM later';
SELECT late();
-- Results.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TYPE spot AS (x int, y positive);
CREATE FUNCTION less(n positive) RETURNS positive LANGUAGE sql AS 'SELECT 1; SELECT n - 1';
SELECT less(2), pg_typeof(less(2));
SELECT less(0);
SELECT less(1);
CREATE FUNCTION spots(n int) RETURNS SETOF spot LANGUAGE sql AS 'SELECT i::int8, i FROM generate_series(1, n) i';
CREATE FUNCTION pairs(n int) RETURNS TABLE (a int, b text) LANGUAGE sql AS 'SELECT i, i::text FROM generate_series(1, n) i';
CREATE FUNCTION loose(n int) RETURNS SETOF record LANGUAGE sql AS 'SELECT n, n + 0.5';
CREATE FUNCTION one(n int) RETURNS record LANGUAGE sql AS 'SELECT n, true';
CREATE FUNCTION entry(n int) RETURNS log LANGUAGE sql AS 'SELECT l FROM log l WHERE id = n';
CREATE FUNCTION only_out(n int, OUT twice int) LANGUAGE sql AS 'SELECT n * 2 FROM later';
CREATE FUNCTION fields(s spot) RETURNS spot LANGUAGE sql AS 'SELECT s.* FROM later WHERE s.x = fields.s.x';
SELECT spots(2), pairs(3), (pairs(1)).b, loose(1), one(1);
SELECT * FROM ROWS FROM (spots(1), pairs(2), loose(3) AS (p int, q numeric), only_out(4)) WITH ORDINALITY;
SELECT * FROM generate_series(1, 2) i, LATERAL pairs(i) p, one(i) AS (m int, ok boolean), only_out(i) o ORDER BY 1, 2;
SELECT *, entry(0) IS NULL, fields((1, 2)) FROM entry(1);
SELECT * FROM one(1) AS (m int, ok date);
SELECT * FROM one(1);
SELECT * FROM pairs(1) AS (m int, ok text);
SELECT * FROM spots(1) AS (m int, ok int);
CREATE FUNCTION shout(log) RETURNS text LANGUAGE sql AS 'SELECT upper($1.note) FROM later';
SELECT l.shout, (l).shout, shout(l.*) FROM log l WHERE id = 1;
CREATE FUNCTION pg_temp.brief() RETURNS int LANGUAGE sql AS 'SELECT a FROM later';
SELECT pg_temp.brief();
SELECT brief();
-- Resolution.
CREATE FUNCTION pick(int) RETURNS text LANGUAGE sql AS $$SELECT 'int'$$;
CREATE FUNCTION pick(positive) RETURNS text LANGUAGE sql AS $$SELECT 'domain'$$;
CREATE FUNCTION pick(VARIADIC numeric[]) RETURNS text LANGUAGE sql AS $$SELECT 'variadic ' || $1::text$$;
CREATE FUNCTION pick(a text, b int DEFAULT 1) RETURNS text LANGUAGE sql AS $$SELECT 'default'$$;
CREATE FUNCTION pick(a text, c date DEFAULT NULL) RETURNS text LANGUAGE sql AS $$SELECT 'other default'$$;
SELECT pick(1), pick(1::positive), pick(1.5, 2), pick(VARIADIC ARRAY[1]), pick(b => 2, a => 'x'), pick('x', c => NULL);
SELECT pick('x'::text);
CREATE FUNCTION bigger(a anycompatible, b anycompatible, OUT best anycompatible, OUT list anycompatiblearray) LANGUAGE sql AS 'SELECT greatest(a, b), ARRAY[a, b]';
CREATE FUNCTION within(r anycompatiblerange, x anycompatible) RETURNS anycompatiblemultirange LANGUAGE sql AS 'SELECT multirange(r) WHERE r @> x';
CREATE FUNCTION wrap(x anyelement DEFAULT 1.5) RETURNS anyarray LANGUAGE sql AS 'SELECT ARRAY[x]';
SELECT *, within(numrange(1, 3), 2), wrap(), wrap(true), pg_typeof(wrap('a'::name)) FROM bigger(1, 2.5);
SELECT within(int4range(1, 3), 2.5);
SELECT wrap('a');
SELECT wrap(ARRAY[1]);
-- A function with the name of a built-in one gets none of its special treatment.
CREATE FUNCTION public.int4pl(int, int) RETURNS int LANGUAGE sql IMMUTABLE SECURITY DEFINER AS 'SELECT 42';
SELECT public.int4pl(id, id), int4pl(id, id) FROM log WHERE id = 1;
-- Procedures.
CREATE PROCEDURE record_twice(t text, INOUT last int DEFAULT NULL) BEGIN ATOMIC SELECT note(t); SELECT note(t); END;
CREATE PROCEDURE quiet(t text) LANGUAGE sql AS 'DELETE FROM log; SELECT note(t)';
CREATE PROCEDURE outer_one(t text) LANGUAGE sql AS 'CALL quiet(t || $1)';
CALL outer_one('p');
SELECT note FROM log ORDER BY id;
CALL record_twice('q');
CREATE PROCEDURE bad(INOUT n int) LANGUAGE sql AS $$CALL record_twice('r', n)$$;
-- A function that could be inlined as a subquery, in places where there is no query.
CREATE FUNCTION latest() RETURNS int LANGUAGE sql STABLE AS 'SELECT a FROM later';
CREATE TABLE bounded (n int DEFAULT latest() CHECK (n <= latest()));
CALL quiet(latest()::text);
PREPARE adding (int) AS INSERT INTO bounded VALUES ($1), (DEFAULT) RETURNING n, latest();
EXECUTE adding (latest());
EXECUTE adding (latest() + 1);
SELECT * FROM generate_series(1, 9) LIMIT latest();
