-- The statements of PL/pgSQL.
CREATE TABLE fruit (id int PRIMARY KEY, name varchar(10) NOT NULL, price numeric(5, 2));
--> CREATE TABLE
INSERT INTO fruit VALUES (1, 'apple', 0.5), (2, 'pear', 0.75), (3, 'plum', NULL);
--> INSERT 0 3
CREATE TYPE spot AS (x int, y text);
--> CREATE TYPE
CREATE TYPE route AS (start spot, stops spot[]);
--> CREATE TYPE
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE DOMAIN required AS text NOT NULL;
--> CREATE DOMAIN
CREATE DOMAIN corner AS spot CHECK ((VALUE).x < 10);
--> CREATE DOMAIN

-- Declarations, scopes and labels.
CREATE FUNCTION scopes(n int, int) RETURNS text LANGUAGE plpgsql AS $$
<<top>>
DECLARE
    n CONSTANT int NOT NULL := scopes.n * 10;
    second ALIAS FOR $2;
    price fruit.price%TYPE DEFAULT 1.239;
    same price%TYPE = 2.345;
    item fruit%ROWTYPE;
    "Mixed Case" text COLLATE "C" := 'a';
BEGIN
    DECLARE n text := n + 1;
    BEGIN
        RETURN concat_ws('|', n, top.n, scopes.n, $1, second, price, same, item, item IS NULL, "Mixed Case");
    END;
END top$$;
--> CREATE FUNCTION
SELECT scopes(1, 2);
--> scopes
--> 11|10|1|1|2|1.24|2.35|t|a

-- Assignments convert by assignment casts, or through text.
DO $$
DECLARE i int; t varchar(3); b bool; d date; c char(4); a numeric(3, 1)[]; j jsonb := '{}'; p positive := 1;
BEGIN
    i := '12'::text; t := i; b := 'yes'::text; d := 20240229; c := 'x'; a := '{1.26, 2}';
    a[4] := 9.99; j['k']['l'] := 1; i = 2.5;
    RAISE NOTICE '% % % % [%] % %', i, t, b, d, c, a, j;
    BEGIN t := 1234; EXCEPTION WHEN OTHERS THEN RAISE NOTICE '% %', SQLSTATE, SQLERRM; END;
    BEGIN p := p - 1; EXCEPTION WHEN check_violation THEN RAISE NOTICE '% %', p, SQLERRM; END;
    BEGIN SELECT -1 INTO p; EXCEPTION WHEN check_violation THEN RAISE NOTICE '% %', p, SQLERRM; END;
    i := max(id) FROM fruit WHERE price IS NOT NULL;
    t := name FROM fruit WHERE false;
    RAISE NOTICE '% %', i, t;
END$$;
--> NOTICE: 3 12 t 2024-02-29 [x   ] {1.3,2.0,NULL,10.0} {"k": {"l": 1}}
--> NOTICE: 22001 value too long for type character varying(3)
--> NOTICE: 1 value for domain positive violates check constraint "positive_check"
--> NOTICE: 1 value for domain positive violates check constraint "positive_check"
--> NOTICE: 2 <NULL>
--> DO
DO $$DECLARE r required; BEGIN END$$;
--> ERROR 23502: domain required does not allow null values
--> CONTEXT: PL/pgSQL function inline_code_block line 1 during statement block local variable initialization
DO $$DECLARE i int NOT NULL := 1; BEGIN i := NULL; END$$;
--> ERROR 22004: null value cannot be assigned to variable "i" declared NOT NULL
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at assignment
DO $$DECLARE i int; BEGIN i := id FROM fruit; END$$;
--> ERROR 21000: query returned more than one row
--> CONTEXT: query: i := id FROM fruit
--> PL/pgSQL function inline_code_block line 1 at assignment
DO $$DECLARE i int; BEGIN i := 1, 2; END$$;
--> ERROR 42601: assignment source returned 2 columns
--> CONTEXT: PL/pgSQL assignment "i := 1, 2"
--> PL/pgSQL function inline_code_block line 1 at assignment

-- Arrays are values: assigning an element never changes a copy.
DO $$
DECLARE a int[]; b int[]; m int[] := '{{1,2},{3,4}}'; s text[] := '{}'; kept int[] := '{}';
BEGIN
    FOR i IN 1..5 LOOP a[i] := coalesce(a[i - 1], 0) + i; END LOOP;
    b := a; a[1] := 100; b[2] := 200; a[0] := -1; a[8] := 8; m[2][1] := 30; b[4:5] := '{40,50}';
    RAISE NOTICE '% % %', a, b, m;
    a := '{}';
    FOR i IN 1..40 LOOP a := a || i; IF i = 35 THEN kept := a; END IF; END LOOP;
    kept := array_append(kept, -1); b := kept || -2; kept := kept || -3; a[36] := 0;
    RAISE NOTICE '% % %', a[34:], kept[34:], b[34:];
    FOREACH a SLICE 1 IN ARRAY m LOOP a[1] := 0; RAISE NOTICE '% %', a, m; END LOOP;
    s[NULL] := 'x';
END$$;
--> NOTICE: [0:8]={-1,100,3,6,10,15,NULL,NULL,8} {1,200,6,40,50} {{1,2},{30,4}}
--> NOTICE: {34,35,0,37,38,39,40} {34,35,-1,-3} {34,35,-1,-2}
--> NOTICE: {0,2} {{1,2},{30,4}}
--> NOTICE: {0,4} {{1,2},{30,4}}
--> ERROR 22004: array subscript in assignment must not be null
--> CONTEXT: PL/pgSQL function inline_code_block line 12 at assignment

-- Rows and records.
DO $$
DECLARE s spot; r record; w route; f fruit; c corner := (1, 'a'); x int; y text;
BEGIN
    RAISE NOTICE '% %', s, s.x;
    s.y := 5; RAISE NOTICE '% %', s, s IS NULL;
    s := ROW('7', 8, 9); RAISE NOTICE '%', s;
    s := '(3,c)'; w.start := s; w.start.x := 4; w.stops[2].y := 'deep'; RAISE NOTICE '% %', s, w;
    SELECT * INTO f FROM fruit WHERE id = 2; f.price := f.price / 7; RAISE NOTICE '% %', f, to_json(f);
    r := f; r.name := 'changed'; RAISE NOTICE '% % %', r, f.name, pg_typeof(r);
    SELECT 1 AS a, 'b' AS b INTO r; RAISE NOTICE '% % %', r.b, row_to_json(r), ROW(f.*, 3);
    SELECT 1.5 AS b INTO r WHERE false; RAISE NOTICE '% % %', r, r IS NULL, FOUND;
    FOREACH x, y IN ARRAY ARRAY[(1, 'a')::spot, NULL, s] LOOP RAISE NOTICE '% %', x, y; END LOOP;
    f.id := 4; INSERT INTO fruit VALUES (f.*); f.id := 5; INSERT INTO fruit SELECT f.*; DELETE FROM fruit WHERE id > 3;
    c.x := 10;
END$$;
--> NOTICE: <NULL> <NULL>
--> NOTICE: (,5) f
--> NOTICE: (7,8)
--> NOTICE: (3,c) ("(4,c)","[2:2]={""(,deep)""}")
--> NOTICE: (2,pear,0.11) {"id":2,"name":"pear","price":0.11}
--> NOTICE: (2,changed,0.11) pear fruit
--> NOTICE: b {"a":1,"b":"b"} (2,pear,0.11,3)
--> NOTICE: () t f
--> NOTICE: 1 a
--> NOTICE: <NULL> <NULL>
--> NOTICE: 3 c
--> ERROR 23514: value for domain corner violates check constraint "corner_check"
--> CONTEXT: PL/pgSQL function inline_code_block line 14 at assignment
DO $$DECLARE r record; BEGIN RAISE NOTICE '%', r; RAISE NOTICE '%', r.a; END$$;
--> NOTICE: <NULL>
--> ERROR 55000: record "r" is not assigned yet
--> DETAIL: The tuple structure of a not-yet-assigned record is indeterminate.
--> CONTEXT: SQL expression "r.a"
--> PL/pgSQL function inline_code_block line 1 at RAISE
DO $$DECLARE r record; BEGIN SELECT 1 AS a INTO r; r.b := 1; EXCEPTION WHEN OTHERS THEN RAISE '%', SQLERRM; END$$;
--> ERROR P0001: record "r" has no field "b"
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at RAISE

-- Names that are both variables and columns.
DO $$DECLARE id int := 2; BEGIN PERFORM name FROM fruit WHERE id = 1; END$$;
--> ERROR 42702 at 30: column reference "id" is ambiguous
--> DETAIL: It could refer to either a PL/pgSQL variable or a table column.
--> QUERY: SELECT name FROM fruit WHERE id = 1
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at PERFORM
DO $$#variable_conflict use_column
DECLARE id int := 2; BEGIN RAISE NOTICE '%', (SELECT count(*) FROM fruit WHERE id = 2); END$$;
--> NOTICE: 1
--> DO
DO $$#variable_conflict use_variable
DECLARE id int := 2; BEGIN RAISE NOTICE '%', (SELECT count(*) FROM fruit WHERE id = 2); END$$;
--> NOTICE: 3
--> DO
CREATE VIEW cheap AS SELECT name FROM fruit WHERE price < 0.6;
--> CREATE VIEW
DO $$<<b>> DECLARE price int := 9; id int := 7; name text := 'fig'; BEGIN
    INSERT INTO fruit (id, name, price) VALUES (id, name, price);
    UPDATE fruit SET price = b.price + 1 WHERE fruit.id = b.id;
    RAISE NOTICE '% %', (SELECT count(*) FROM cheap), (SELECT f.price FROM fruit f WHERE f.id = 7);
    DELETE FROM fruit WHERE fruit.id = b.id;
END$$;
--> NOTICE: 1 10.00
--> DO

-- Control structures.
CREATE FUNCTION flow(n int) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE path text := '';
BEGIN
    <<outer>> FOR i IN REVERSE n..1 BY 2 LOOP
        <<middle>> BEGIN
            FOR j IN 1..3 LOOP
                CONTINUE outer WHEN i = 7;
                EXIT middle WHEN i = 5 AND j = 2;
                EXIT outer WHEN i = 1;
                path := path || i || j || ' ';
                j := 100;
            END LOOP;
            path := path || '. ';
        END;
    END LOOP outer;
    WHILE n > 0 LOOP n := n - 4; END LOOP;
    LOOP n := n + 1; IF n < 0 THEN CONTINUE; ELSIF n = 0 THEN NULL; ELSE EXIT; END IF; END LOOP;
    FOR i IN 2147483646..2147483647 LOOP path := path || i % 10; END LOOP;
    CASE length(path) % 3 WHEN 0, 1 THEN path := path || ' low'; WHEN 2 THEN path := path || ' high'; END CASE;
    CASE WHEN FOUND THEN RETURN path; END CASE;
END$$;
--> CREATE FUNCTION
SELECT flow(7), flow(0);
--> flow | flow
--> 51 31 32 33 . 67 low | 67 high
DO $$BEGIN CASE 'b' WHEN 'a' THEN NULL; END CASE; END$$;
--> ERROR 20000: case not found
--> HINT: CASE statement is missing ELSE part.
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at CASE
DO $$BEGIN FOR i IN 1..NULL LOOP END LOOP; END$$;
--> ERROR 22004: upper bound of FOR loop cannot be null
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at FOR with integer loop variable
DO $$BEGIN FOR i IN 1..2 BY 0 LOOP END LOOP; END$$;
--> ERROR 22023: BY value of FOR loop must be greater than zero
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at FOR with integer loop variable

-- SQL statements, INTO, FOUND and ROW_COUNT.
DO $$
DECLARE n bigint; a text; b text; r record;
BEGIN
    UPDATE fruit SET price = price WHERE id < 3; GET DIAGNOSTICS n = ROW_COUNT; RAISE NOTICE '% %', n, FOUND;
    PERFORM 1 WHERE false; RAISE NOTICE '%', FOUND;
    SELECT INTO a, b name FROM fruit ORDER BY id DESC; RAISE NOTICE '% %', a, b;
    EXECUTE 'SELECT $1 || name, $2::text FROM fruit WHERE id = $2' INTO STRICT a, b USING '>', 1;
    RAISE NOTICE '% %', a, b;
    CREATE TEMP TABLE copy AS SELECT * FROM fruit WHERE id <= n; GET DIAGNOSTICS n = ROW_COUNT; RAISE NOTICE '%', n;
    EXECUTE 'CREATE TEMP TABLE other AS SELECT $1 AS v' USING n;
    EXECUTE 'INSERT INTO other VALUES (5); SELECT sum(v) FROM other' INTO n; RAISE NOTICE '%', n;
    EXECUTE '';
    FOR r IN DELETE FROM copy RETURNING name LOOP RAISE NOTICE '%', r; END LOOP;
    FOR a IN EXECUTE 'SHOW DateStyle' LOOP RAISE NOTICE '%', a; END LOOP;
    FOR n, a IN SELECT id, name FROM fruit ORDER BY id LOOP UPDATE fruit SET name = name || '!'; END LOOP;
    RAISE NOTICE '% %', n, a;
    MERGE INTO other USING (SELECT n AS k) s ON v = k WHEN NOT MATCHED THEN INSERT VALUES (k);
    DROP TABLE copy, other;
    UPDATE fruit SET name = rtrim(name, '!');
END$$;
--> NOTICE: 2 t
--> NOTICE: f
--> NOTICE: plum <NULL>
--> NOTICE: >apple 1
--> NOTICE: 2
--> NOTICE: 7
--> NOTICE: (apple)
--> NOTICE: (pear)
--> NOTICE: ISO, MDY
--> NOTICE: 3 plum
--> DO
DO $$BEGIN SELECT 1; END$$;
--> ERROR 42601: query has no destination for result data
--> HINT: If you want to discard the results of a SELECT, use PERFORM instead.
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at SQL statement
DO $$DECLARE n int; BEGIN SELECT id INTO STRICT n FROM fruit; END$$;
--> ERROR P0003: query returned more than one row
--> HINT: Make sure the query returns a single row, or use LIMIT 1.
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at SQL statement
DO $$#print_strict_params on
DECLARE n int; k text := 'it''s'; BEGIN SELECT id INTO STRICT n FROM fruit WHERE name = k; END$$;
--> ERROR P0002: query returned no rows
--> DETAIL: parameters: k = 'it''s'
--> CONTEXT: PL/pgSQL function inline_code_block line 2 at SQL statement
DO $$DECLARE n int; BEGIN UPDATE fruit SET price = 0 RETURNING id INTO n; END$$;
--> ERROR P0003: query returned more than one row
--> HINT: Make sure the query returns a single row, or use LIMIT 1.
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at SQL statement
DO $$BEGIN EXECUTE NULL; END$$;
--> ERROR 22004: query string argument of EXECUTE is null
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at EXECUTE
DO $$BEGIN EXECUTE 'SELECT nonsense'; END$$;
--> ERROR 42703 at 8: column "nonsense" does not exist
--> QUERY: SELECT nonsense
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at EXECUTE
DO $$BEGIN EXECUTE 'COMMIT'; END$$;
--> ERROR 0A000: EXECUTE of transaction commands is not implemented
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at EXECUTE
DO $$BEGIN SAVEPOINT a; END$$;
--> ERROR 0A000: unsupported transaction command in PL/pgSQL
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at SQL statement
DO $$BEGIN VACUUM fruit; END$$;
--> ERROR 25001: VACUUM cannot be executed from a function
--> CONTEXT: SQL statement "VACUUM fruit"
--> PL/pgSQL function inline_code_block line 1 at SQL statement
DO $$BEGIN COPY fruit TO STDOUT; END$$;
--> ERROR 0A000: cannot COPY to/from client in PL/pgSQL
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at SQL statement

-- Results.
CREATE FUNCTION pair(INOUT a int, b int, OUT text) LANGUAGE plpgsql AS $$BEGIN a := a + b; $3 := 'sum'; END$$;
--> CREATE FUNCTION
SELECT pair(1, 2), (pair(3, 4)).*;
--> pair | a | column2
--> (3,sum) | 7 | sum
CREATE FUNCTION listing(most int) RETURNS TABLE (n int, label text) LANGUAGE plpgsql STABLE AS $$
BEGIN
    n := 0; RETURN NEXT;
    RETURN QUERY SELECT id, name::text FROM fruit WHERE id <= most ORDER BY id;
    RETURN QUERY EXECUTE 'SELECT $1, $2' USING 9, FOUND::text;
    RETURN;
    RETURN NEXT;
END$$;
--> CREATE FUNCTION
SELECT * FROM listing(2) WITH ORDINALITY;
--> n | label | ordinality
--> 0 | NULL | 1
--> 1 | apple | 2
--> 2 | pear | 3
--> 9 | true | 4
SELECT k, listing(k) FROM generate_series(0, 1) k;
--> k | listing
--> 0 | (0,)
--> 0 | (9,false)
--> 1 | (0,)
--> 1 | (1,apple)
--> 1 | (9,true)
CREATE FUNCTION basket() RETURNS SETOF fruit LANGUAGE plpgsql AS $$
DECLARE f fruit;
BEGIN
    RETURN NEXT f;
    FOR f IN SELECT * FROM fruit ORDER BY id LOOP f.price := 1.005; RETURN NEXT f; END LOOP;
END$$;
--> CREATE FUNCTION
SELECT b.name, b FROM basket() b LIMIT 3;
--> name | b
--> NULL | (,,)
--> apple | (1,apple,1.01)
--> pear | (2,pear,1.01)
CREATE FUNCTION anything(q text) RETURNS SETOF record LANGUAGE plpgsql AS $$BEGIN RETURN QUERY EXECUTE q; END$$;
--> CREATE FUNCTION
SELECT * FROM anything('VALUES (1, true)') AS (a int, b bool);
--> a | b
--> 1 | t
SELECT * FROM anything('VALUES (1, true)') AS (a bigint, b bool);
--> ERROR 42804: structure of query does not match function result type
--> DETAIL: Returned type integer does not match expected type bigint in column 1.
--> CONTEXT: SQL statement "VALUES (1, true)"
--> PL/pgSQL function anything(text) line 1 at RETURN QUERY
SELECT * FROM anything('SELECT 1') AS (a int, b bool);
--> ERROR 42804: structure of query does not match function result type
--> DETAIL: Number of returned columns (1) does not match expected column count (2).
--> CONTEXT: SQL statement "SELECT 1"
--> PL/pgSQL function anything(text) line 1 at RETURN QUERY
CREATE FUNCTION one_record() RETURNS record LANGUAGE plpgsql AS $$
DECLARE r record; BEGIN SELECT 1 AS a, 'x'::text AS b INTO r; RETURN r; END$$;
--> CREATE FUNCTION
SELECT one_record(), to_jsonb(one_record());
--> one_record | to_jsonb
--> (1,x) | {"a": 1, "b": "x"}
SELECT * FROM one_record() AS (p int, q text);
--> p | q
--> 1 | x
SELECT * FROM one_record() AS (p int);
--> ERROR 42804: returned record type does not match expected record type
--> DETAIL: Number of returned columns (2) does not match expected column count (1).
--> CONTEXT: PL/pgSQL function one_record() while casting return value to function's return type
CREATE FUNCTION largest(VARIADIC items anyarray) RETURNS anyelement LANGUAGE plpgsql AS $$
DECLARE best ALIAS FOR $0; item $0%TYPE;
BEGIN FOREACH item IN ARRAY items LOOP best := greatest(best, item); END LOOP; RETURN best; END$$;
--> CREATE FUNCTION
SELECT largest(1, 3, 2), largest('a'::text, 'b'), largest(1.5, 0.5);
--> largest | largest | largest
--> 3 | b | 1.5
CREATE FUNCTION field_of(r record) RETURNS text LANGUAGE plpgsql AS $$BEGIN RETURN r.x; END$$;
--> CREATE FUNCTION
SELECT field_of((1, 'a')::spot), field_of(t) FROM (SELECT 2 AS x) t;
--> field_of | field_of
--> 1 | 2
CREATE FUNCTION fibonacci(n int) RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN RETURN CASE WHEN n < 2 THEN n ELSE fibonacci(n - 1) + (SELECT fibonacci(n - 2)) END; END$$;
--> CREATE FUNCTION
SELECT fibonacci(12);
--> fibonacci
--> 144
CREATE FUNCTION forgetful() RETURNS positive LANGUAGE plpgsql AS $$BEGIN IF random() > 2 THEN RETURN 1; END IF; END$$;
--> CREATE FUNCTION
SELECT forgetful();
--> ERROR 2F005: control reached end of function without RETURN
--> CONTEXT: PL/pgSQL function forgetful()
CREATE OR REPLACE FUNCTION forgetful() RETURNS positive LANGUAGE plpgsql AS $$BEGIN RETURN 0; END$$;
--> CREATE FUNCTION
SELECT forgetful();
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
--> CONTEXT: PL/pgSQL function forgetful() while casting return value to function's return type

-- Cursors.
CREATE FUNCTION open_fruit(INOUT c refcursor, least_id int) LANGUAGE plpgsql AS $$
BEGIN OPEN c SCROLL FOR SELECT name FROM fruit WHERE id >= least_id ORDER BY id; END$$;
--> CREATE FUNCTION
BEGIN;
--> BEGIN
SELECT open_fruit('mine', 2);
--> open_fruit
--> mine
FETCH LAST FROM mine;
--> name
--> plum
--> FETCH 1
DO $$
DECLARE
    c refcursor := 'mine'; t text; n int;
    part CURSOR (low int, high int) FOR SELECT * FROM fruit WHERE id BETWEEN low AND high FOR UPDATE;
BEGIN
    FETCH PRIOR FROM c INTO t; MOVE FORWARD ALL IN c; GET DIAGNOSTICS n = ROW_COUNT; RAISE NOTICE '% %', t, n;
    FETCH c INTO t; RAISE NOTICE '% %', t, FOUND;
    FETCH ABSOLUTE n + 1 FROM c INTO t; RAISE NOTICE '%', t;
    CLOSE c;
    FOR r IN part(high := 2, low := 1) LOOP UPDATE fruit SET price = r.id WHERE CURRENT OF part; END LOOP;
    c := NULL;
    OPEN c FOR EXECUTE 'SELECT * FROM fruit WHERE id = $1' USING 3;
    MOVE c; DELETE FROM fruit WHERE CURRENT OF c;
    BEGIN OPEN part(1, 1); OPEN part(1, 1); EXCEPTION WHEN duplicate_cursor THEN RAISE NOTICE '%', SQLERRM; END;
    BEGIN CLOSE part; EXCEPTION WHEN invalid_cursor_name THEN RAISE NOTICE '%', SQLERRM; END;
    FOR r IN part(1, 1) LOOP CLOSE part; END LOOP;
END$$;
--> NOTICE: pear 1
--> NOTICE: <NULL> f
--> NOTICE: plum
--> NOTICE: cursor "<unnamed portal 7>" already in use
--> NOTICE: cursor "<unnamed portal 7>" does not exist
--> ERROR 24000: cannot drop pinned portal "<unnamed portal 7>"
--> CONTEXT: PL/pgSQL function inline_code_block line 16 at CLOSE
ROLLBACK;
--> ROLLBACK
DO $$DECLARE r record; BEGIN FOR r IN SELECT * FROM fruit LOOP ALTER TABLE fruit ADD n int; END LOOP; END$$;
--> ERROR 55006: cannot ALTER TABLE "fruit" because it is being used by active queries in this session
--> CONTEXT: SQL statement "ALTER TABLE fruit ADD n int"
--> PL/pgSQL function inline_code_block line 1 at SQL statement

-- Exceptions undo the changes to the database and to settings, but not to variables.
DO $$
DECLARE n int := 0; c text; d text; t text; context text;
BEGIN
    INSERT INTO fruit VALUES (10, 'kept');
    BEGIN
        n := 1;
        PERFORM set_config('application_name', 'undone', false);
        CREATE TABLE undone ();
        INSERT INTO fruit VALUES (11, 'undone');
        INSERT INTO fruit VALUES (10, 'again');
    EXCEPTION
        WHEN division_by_zero OR SQLSTATE '22003' THEN RAISE;
        WHEN integrity_constraint_violation THEN
            GET STACKED DIAGNOSTICS c = CONSTRAINT_NAME, d = PG_EXCEPTION_DETAIL, t = TABLE_NAME,
                context = PG_EXCEPTION_CONTEXT;
            RAISE NOTICE '% % % % % %', n, c, d, t, to_regclass('undone'), context;
    END;
    RAISE NOTICE '% %', (SELECT array_agg(id ORDER BY id) FROM fruit), current_setting('application_name');
    BEGIN
        RAISE unique_violation USING DETAIL = 'some detail', HINT = n;
    EXCEPTION WHEN OTHERS THEN
        BEGIN RAISE SQLSTATE 'ZZ001'; EXCEPTION WHEN SQLSTATE 'ZZ000' THEN RAISE WARNING '100%% %', SQLERRM; END;
        RAISE;
    END;
END$$;
--> NOTICE: 1 fruit_pkey Key (id)=(10) already exists. fruit <NULL> SQL statement "INSERT INTO fruit VALUES (10, 'again')"
--> PL/pgSQL function inline_code_block line 10 at SQL statement
--> NOTICE: {1,2,3,10}
--> WARNING: 100% ZZ001
--> ERROR 23505: unique_violation
--> DETAIL: some detail
--> HINT: 1
--> CONTEXT: PL/pgSQL function inline_code_block line 20 at RAISE
DO $$BEGIN ASSERT 1 < 2; ASSERT NULL, 'not ' || 'true'; EXCEPTION WHEN OTHERS THEN NULL; END$$;
--> ERROR P0004: not true
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at ASSERT
DO $$BEGIN RAISE 'a' USING MESSAGE = 'b'; END$$;
--> ERROR 42601: RAISE option already specified: MESSAGE
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at RAISE
DO $$BEGIN RAISE; END$$;
--> ERROR 0Z002: RAISE without parameters cannot be used outside an exception handler
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at RAISE

-- An exception block does not undo the rows that the calling statement has written so far.
CREATE TABLE log (n int PRIMARY KEY);
--> CREATE TABLE
CREATE FUNCTION try_log(k int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN INSERT INTO log VALUES (-k); RETURN 10 / (k % 2); EXCEPTION WHEN division_by_zero THEN RETURN 0; END$$;
--> CREATE FUNCTION
INSERT INTO log SELECT k * 100 + try_log(k) FROM generate_series(1, 4) k;
--> INSERT 0 4
SELECT * FROM log ORDER BY n;
--> n
--> -3
--> -1
--> 110
--> 200
--> 310
--> 400

-- A VOLATILE function sees the rows that its statement has written, and a STABLE one does not.
CREATE FUNCTION volatile_count() RETURNS bigint LANGUAGE plpgsql AS $$BEGIN RETURN count(*) FROM log; END$$;
--> CREATE FUNCTION
CREATE FUNCTION stable_count(int) RETURNS bigint LANGUAGE plpgsql STABLE AS $$BEGIN RETURN count(*) FROM log; END$$;
--> CREATE FUNCTION
INSERT INTO log SELECT k * 10000 + volatile_count() * 100 + stable_count(k) FROM generate_series(1, 3) k RETURNING n;
--> n
--> 10606
--> 20706
--> 30806
--> INSERT 0 3
DO $$BEGIN DELETE FROM log; RAISE NOTICE '%', stable_count(0); END$$;
--> NOTICE: 0
--> DO
ALTER FUNCTION try_log STABLE;
--> ALTER FUNCTION
SELECT try_log(1);
--> ERROR 0A000: INSERT is not allowed in a non-volatile function
--> CONTEXT: SQL statement "INSERT INTO log VALUES (-k)"
--> PL/pgSQL function try_log(integer) line 2 at SQL statement

-- Plans follow the schema and the search path.
CREATE SCHEMA elsewhere;
--> CREATE SCHEMA
CREATE TABLE elsewhere.log AS SELECT 1 AS n;
--> SELECT 1
BEGIN;
--> BEGIN
SELECT volatile_count();
--> volatile_count
--> 0
SET LOCAL search_path = elsewhere, public;
--> SET
SELECT volatile_count();
--> volatile_count
--> 1
DROP TABLE elsewhere.log;
--> DROP TABLE
SELECT volatile_count();
--> volatile_count
--> 0
ROLLBACK;
--> ROLLBACK
CREATE FUNCTION tuned() RETURNS text LANGUAGE plpgsql SET search_path = elsewhere SET app.a = 'clause' AS $$
BEGIN
    SET app.b = 'session';
    RETURN public.volatile_count() || current_setting('app.a');
END$$;
--> CREATE FUNCTION
SELECT tuned(), current_setting('search_path'), current_setting('app.a'), current_setting('app.b');
--> tuned | current_setting | current_setting | current_setting
--> 1clause | "$user", public | "" | session

-- Mistakes in a body.
DO $$BEGIN x := 1; END$$;
--> ERROR 42601 at 12: "x" is not a known variable
DO $$BEGIN IF true RETURN; END IF; END$$;
--> ERROR 42601 at 26: missing "THEN" at end of SQL expression
DO $$BEGIN PERFORM (1; END$$;
--> ERROR 42601 at 22: mismatched parentheses at or near ";"
DO $$BEGIN SELECT 1 FROM WHERE; END$$;
--> ERROR 42601 at 26: syntax error at or near "WHERE"
DO 'BEGIN RAISE ''%'', 1 +; END';
--> ERROR 42601 at 27: syntax error at end of input
DO $$BEGIN RAISE '% %', 1; END$$;
--> ERROR 42601: too few parameters specified for RAISE
--> CONTEXT: compilation of PL/pgSQL function "inline_code_block" near line 1
DO $$DECLARE a int; a int; BEGIN END$$;
--> ERROR 42601 at 21: duplicate declaration at or near "a"
DO $$DECLARE a nonsense; BEGIN END$$;
--> ERROR 42704 at 16: type "nonsense" does not exist
DO $$DECLARE a CONSTANT int := 1; BEGIN a := 2; END$$;
--> ERROR 22005 at 41: variable "a" is declared CONSTANT
DO $$DECLARE a anyelement; BEGIN END$$;
--> ERROR 0A000: variable "a" has pseudo-type anyelement
--> CONTEXT: compilation of PL/pgSQL function "inline_code_block" near line 1
DO $$DECLARE a missing%ROWTYPE; BEGIN END$$;
--> ERROR 42P01: relation "missing" does not exist
--> CONTEXT: compilation of PL/pgSQL function "inline_code_block" near line 1
DO $$BEGIN EXIT; END$$;
--> ERROR 42601 at 12: EXIT cannot be used outside a loop, unless it has a label
DO $$<<a>> BEGIN LOOP CONTINUE a; END LOOP; END$$;
--> ERROR 42601 at 32: block label "a" cannot be used in CONTINUE
DO $$<<a>> BEGIN END b$$;
--> ERROR 42601 at 22: end label "b" differs from block's label "a"
DO $$BEGIN RETURN 1; END$$;
--> ERROR 42804 at 19: RETURN cannot have a parameter in function returning void
DO $$BEGIN RETURN NEXT 1; END$$;
--> ERROR 42804 at 12: cannot use RETURN NEXT in a non-SETOF function
DO $$BEGIN FOR r IN SELECT 1 LOOP END LOOP; END$$;
--> ERROR 42601 at 16: loop variable of loop over rows must be a record variable or list of scalar variables
DO $$BEGIN EXCEPTION WHEN nonsense THEN END$$;
--> ERROR 42704: unrecognized exception condition "nonsense"
--> CONTEXT: compilation of PL/pgSQL function "inline_code_block" near line 1
DO $$BEGIN RAISE 'unfinished; END$$;
--> ERROR 42601 at 18: unterminated quoted string at or near "'unfinished; END"
DO $$BEGIN$$;
--> ERROR 42601 at 11: syntax error at end of input
DO LANGUAGE sql 'SELECT 1';
--> ERROR 0A000: language "sql" does not support inline code execution
SET check_function_bodies = off;
--> SET
CREATE FUNCTION broken() RETURNS int LANGUAGE plpgsql AS $$
BEGIN RETURN 1; END LOOP; END$$;
--> CREATE FUNCTION
SELECT broken();
--> ERROR 42601 at 22: syntax error at or near "LOOP"
--> QUERY:
--> BEGIN RETURN 1; END LOOP; END
--> CONTEXT: compilation of PL/pgSQL function "broken" near line 2

-- Test frameworks turn the name of a prepared statement into a table.
PREPARE named(int) AS SELECT id, $1 AS given FROM fruit WHERE id <= $1;
--> PREPARE
PREPARE writing AS DELETE FROM fruit;
--> PREPARE
DO $$BEGIN EXECUTE 'CREATE TEMP TABLE result AS EXECUTE named(1 + 1)'; END$$;
--> DO
SELECT * FROM result ORDER BY id;
--> id | given
--> 1 | 2
--> 2 | 2
CREATE TABLE nothing AS EXECUTE writing;
--> ERROR 42809: prepared statement is not a SELECT

-- SET TRANSACTION READ ONLY ends with its block, and a function can turn off the check of its own body.
CREATE TABLE written (a int);
--> CREATE TABLE
DO $$BEGIN BEGIN SET TRANSACTION READ ONLY; EXCEPTION WHEN OTHERS THEN END; INSERT INTO written VALUES (1); END$$;
--> DO
CREATE FUNCTION unchecked() RETURNS int LANGUAGE sql SET check_function_bodies = false AS 'SELECT a FROM missing';
--> CREATE FUNCTION

-- Parameters have the collation of the arguments.
CREATE FUNCTION before(a text, b text) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN a < b; END';
--> CREATE FUNCTION
SELECT before('a', 'B'), before('a' COLLATE "de-x-icu", 'B'), before('a', 'B');
--> before | before | before
--> f | t | f
