-- The statements of PL/pgSQL.
CREATE TABLE fruit (id int PRIMARY KEY, name varchar(10) NOT NULL, price numeric(5, 2));
INSERT INTO fruit VALUES (1, 'apple', 0.5), (2, 'pear', 0.75), (3, 'plum', NULL);
CREATE TYPE spot AS (x int, y text);
CREATE TYPE route AS (start spot, stops spot[]);
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE DOMAIN required AS text NOT NULL;
CREATE DOMAIN corner AS spot CHECK ((VALUE).x < 10);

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
SELECT scopes(1, 2);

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
DO $$DECLARE r required; BEGIN END$$;
DO $$DECLARE i int NOT NULL := 1; BEGIN i := NULL; END$$;
DO $$DECLARE i int; BEGIN i := id FROM fruit; END$$;
DO $$DECLARE i int; BEGIN i := 1, 2; END$$;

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
DO $$DECLARE r record; BEGIN RAISE NOTICE '%', r; RAISE NOTICE '%', r.a; END$$;
DO $$DECLARE r record; BEGIN SELECT 1 AS a INTO r; r.b := 1; EXCEPTION WHEN OTHERS THEN RAISE '%', SQLERRM; END$$;

-- Names that are both variables and columns.
DO $$DECLARE id int := 2; BEGIN PERFORM name FROM fruit WHERE id = 1; END$$;
DO $$#variable_conflict use_column
DECLARE id int := 2; BEGIN RAISE NOTICE '%', (SELECT count(*) FROM fruit WHERE id = 2); END$$;
DO $$#variable_conflict use_variable
DECLARE id int := 2; BEGIN RAISE NOTICE '%', (SELECT count(*) FROM fruit WHERE id = 2); END$$;
CREATE VIEW cheap AS SELECT name FROM fruit WHERE price < 0.6;
DO $$<<b>> DECLARE price int := 9; id int := 7; name text := 'fig'; BEGIN
    INSERT INTO fruit (id, name, price) VALUES (id, name, price);
    UPDATE fruit SET price = b.price + 1 WHERE fruit.id = b.id;
    RAISE NOTICE '% %', (SELECT count(*) FROM cheap), (SELECT f.price FROM fruit f WHERE f.id = 7);
    DELETE FROM fruit WHERE fruit.id = b.id;
END$$;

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
SELECT flow(7), flow(0);
DO $$BEGIN CASE 'b' WHEN 'a' THEN NULL; END CASE; END$$;
DO $$BEGIN FOR i IN 1..NULL LOOP END LOOP; END$$;
DO $$BEGIN FOR i IN 1..2 BY 0 LOOP END LOOP; END$$;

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
DO $$BEGIN SELECT 1; END$$;
DO $$DECLARE n int; BEGIN SELECT id INTO STRICT n FROM fruit; END$$;
DO $$#print_strict_params on
DECLARE n int; k text := 'it''s'; BEGIN SELECT id INTO STRICT n FROM fruit WHERE name = k; END$$;
DO $$DECLARE n int; BEGIN UPDATE fruit SET price = 0 RETURNING id INTO n; END$$;
DO $$BEGIN EXECUTE NULL; END$$;
DO $$BEGIN EXECUTE 'SELECT nonsense'; END$$;
DO $$BEGIN EXECUTE 'COMMIT'; END$$;
DO $$BEGIN SAVEPOINT a; END$$;
DO $$BEGIN VACUUM fruit; END$$;
DO $$BEGIN COPY fruit TO STDOUT; END$$;

-- Results.
CREATE FUNCTION pair(INOUT a int, b int, OUT text) LANGUAGE plpgsql AS $$BEGIN a := a + b; $3 := 'sum'; END$$;
SELECT pair(1, 2), (pair(3, 4)).*;
CREATE FUNCTION listing(most int) RETURNS TABLE (n int, label text) LANGUAGE plpgsql STABLE AS $$
BEGIN
    n := 0; RETURN NEXT;
    RETURN QUERY SELECT id, name::text FROM fruit WHERE id <= most ORDER BY id;
    RETURN QUERY EXECUTE 'SELECT $1, $2' USING 9, FOUND::text;
    RETURN;
    RETURN NEXT;
END$$;
SELECT * FROM listing(2) WITH ORDINALITY;
SELECT k, listing(k) FROM generate_series(0, 1) k;
CREATE FUNCTION basket() RETURNS SETOF fruit LANGUAGE plpgsql AS $$
DECLARE f fruit;
BEGIN
    RETURN NEXT f;
    FOR f IN SELECT * FROM fruit ORDER BY id LOOP f.price := 1.005; RETURN NEXT f; END LOOP;
END$$;
SELECT b.name, b FROM basket() b LIMIT 3;
CREATE FUNCTION anything(q text) RETURNS SETOF record LANGUAGE plpgsql AS $$BEGIN RETURN QUERY EXECUTE q; END$$;
SELECT * FROM anything('VALUES (1, true)') AS (a int, b bool);
SELECT * FROM anything('VALUES (1, true)') AS (a bigint, b bool);
SELECT * FROM anything('SELECT 1') AS (a int, b bool);
CREATE FUNCTION one_record() RETURNS record LANGUAGE plpgsql AS $$
DECLARE r record; BEGIN SELECT 1 AS a, 'x'::text AS b INTO r; RETURN r; END$$;
SELECT one_record(), to_jsonb(one_record());
SELECT * FROM one_record() AS (p int, q text);
SELECT * FROM one_record() AS (p int);
CREATE FUNCTION largest(VARIADIC items anyarray) RETURNS anyelement LANGUAGE plpgsql AS $$
DECLARE best ALIAS FOR $0; item $0%TYPE;
BEGIN FOREACH item IN ARRAY items LOOP best := greatest(best, item); END LOOP; RETURN best; END$$;
SELECT largest(1, 3, 2), largest('a'::text, 'b'), largest(1.5, 0.5);
CREATE FUNCTION field_of(r record) RETURNS text LANGUAGE plpgsql AS $$BEGIN RETURN r.x; END$$;
SELECT field_of((1, 'a')::spot), field_of(t) FROM (SELECT 2 AS x) t;
CREATE FUNCTION fibonacci(n int) RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN RETURN CASE WHEN n < 2 THEN n ELSE fibonacci(n - 1) + (SELECT fibonacci(n - 2)) END; END$$;
SELECT fibonacci(12);
CREATE FUNCTION forgetful() RETURNS positive LANGUAGE plpgsql AS $$BEGIN IF random() > 2 THEN RETURN 1; END IF; END$$;
SELECT forgetful();
CREATE OR REPLACE FUNCTION forgetful() RETURNS positive LANGUAGE plpgsql AS $$BEGIN RETURN 0; END$$;
SELECT forgetful();

-- Cursors.
CREATE FUNCTION open_fruit(INOUT c refcursor, least_id int) LANGUAGE plpgsql AS $$
BEGIN OPEN c SCROLL FOR SELECT name FROM fruit WHERE id >= least_id ORDER BY id; END$$;
BEGIN;
SELECT open_fruit('mine', 2);
FETCH LAST FROM mine;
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
ROLLBACK;
DO $$DECLARE r record; BEGIN FOR r IN SELECT * FROM fruit LOOP ALTER TABLE fruit ADD n int; END LOOP; END$$;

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
DO $$BEGIN ASSERT 1 < 2; ASSERT NULL, 'not ' || 'true'; EXCEPTION WHEN OTHERS THEN NULL; END$$;
DO $$BEGIN RAISE 'a' USING MESSAGE = 'b'; END$$;
DO $$BEGIN RAISE; END$$;

-- An exception block does not undo the rows that the calling statement has written so far.
CREATE TABLE log (n int PRIMARY KEY);
CREATE FUNCTION try_log(k int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN INSERT INTO log VALUES (-k); RETURN 10 / (k % 2); EXCEPTION WHEN division_by_zero THEN RETURN 0; END$$;
INSERT INTO log SELECT k * 100 + try_log(k) FROM generate_series(1, 4) k;
SELECT * FROM log ORDER BY n;

-- A VOLATILE function sees the rows that its statement has written, and a STABLE one does not.
CREATE FUNCTION volatile_count() RETURNS bigint LANGUAGE plpgsql AS $$BEGIN RETURN count(*) FROM log; END$$;
CREATE FUNCTION stable_count(int) RETURNS bigint LANGUAGE plpgsql STABLE AS $$BEGIN RETURN count(*) FROM log; END$$;
INSERT INTO log SELECT k * 10000 + volatile_count() * 100 + stable_count(k) FROM generate_series(1, 3) k RETURNING n;
DO $$BEGIN DELETE FROM log; RAISE NOTICE '%', stable_count(0); END$$;
ALTER FUNCTION try_log STABLE;
SELECT try_log(1);

-- Plans follow the schema and the search path.
CREATE SCHEMA elsewhere;
CREATE TABLE elsewhere.log AS SELECT 1 AS n;
BEGIN;
SELECT volatile_count();
SET LOCAL search_path = elsewhere, public;
SELECT volatile_count();
DROP TABLE elsewhere.log;
SELECT volatile_count();
ROLLBACK;
CREATE FUNCTION tuned() RETURNS text LANGUAGE plpgsql SET search_path = elsewhere SET app.a = 'clause' AS $$
BEGIN
    SET app.b = 'session';
    RETURN public.volatile_count() || current_setting('app.a');
END$$;
SELECT tuned(), current_setting('search_path'), current_setting('app.a'), current_setting('app.b');

-- Mistakes in a body.
DO $$BEGIN x := 1; END$$;
DO $$BEGIN IF true RETURN; END IF; END$$;
DO $$BEGIN PERFORM (1; END$$;
DO $$BEGIN SELECT 1 FROM WHERE; END$$;
DO 'BEGIN RAISE ''%'', 1 +; END';
DO $$BEGIN RAISE '% %', 1; END$$;
DO $$DECLARE a int; a int; BEGIN END$$;
DO $$DECLARE a nonsense; BEGIN END$$;
DO $$DECLARE a CONSTANT int := 1; BEGIN a := 2; END$$;
DO $$DECLARE a anyelement; BEGIN END$$;
DO $$DECLARE a missing%ROWTYPE; BEGIN END$$;
DO $$BEGIN EXIT; END$$;
DO $$<<a>> BEGIN LOOP CONTINUE a; END LOOP; END$$;
DO $$<<a>> BEGIN END b$$;
DO $$BEGIN RETURN 1; END$$;
DO $$BEGIN RETURN NEXT 1; END$$;
DO $$BEGIN FOR r IN SELECT 1 LOOP END LOOP; END$$;
DO $$BEGIN EXCEPTION WHEN nonsense THEN END$$;
DO $$BEGIN RAISE 'unfinished; END$$;
DO $$BEGIN$$;
DO LANGUAGE sql 'SELECT 1';
SET check_function_bodies = off;
CREATE FUNCTION broken() RETURNS int LANGUAGE plpgsql AS $$
BEGIN RETURN 1; END LOOP; END$$;
SELECT broken();

-- Test frameworks turn the name of a prepared statement into a table.
PREPARE named(int) AS SELECT id, $1 AS given FROM fruit WHERE id <= $1;
PREPARE writing AS DELETE FROM fruit;
DO $$BEGIN EXECUTE 'CREATE TEMP TABLE result AS EXECUTE named(1 + 1)'; END$$;
SELECT * FROM result ORDER BY id;
CREATE TABLE nothing AS EXECUTE writing;

-- SET TRANSACTION READ ONLY ends with its block, and a function can turn off the check of its own body.
CREATE TABLE written (a int);
DO $$BEGIN BEGIN SET TRANSACTION READ ONLY; EXCEPTION WHEN OTHERS THEN END; INSERT INTO written VALUES (1); END$$;
CREATE FUNCTION unchecked() RETURNS int LANGUAGE sql SET check_function_bodies = false AS 'SELECT a FROM missing';

-- Parameters have the collation of the arguments.
CREATE FUNCTION before(a text, b text) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN a < b; END';
SELECT before('a', 'B'), before('a' COLLATE "de-x-icu", 'B'), before('a', 'B');
