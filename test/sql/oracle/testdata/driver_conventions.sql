-- Behavior on which drivers rely, but which applications seldom write themselves.

-- A parameter of the type void stands for an OUT parameter, and is not an argument.
CREATE FUNCTION halves(n int, OUT low int, OUT high int) LANGUAGE sql AS 'SELECT n / 2, n - n / 2';
PREPARE in_from(void, int, void) AS SELECT * FROM halves($1, $2, $3);
EXECUTE in_from(NULL, 7, NULL);
PREPARE in_list AS SELECT halves($1::void, n => 9), pi($2::void) > 3 AS above;
EXECUTE in_list(NULL, '');
SELECT halves(1, NULL::void);

-- VARIADIC "any" gives a parameter no type.
PREPARE untyped AS SELECT concat('a', $1);
PREPARE typed AS SELECT format($1, $2::int);
EXECUTE typed('%s!', 1);

-- A statement may have more parameters than Bind can supply.
PREPARE many AS SELECT $65536::int;

-- Errors name the domain.
CREATE DOMAIN "Small" AS int NOT NULL CHECK (VALUE < 10);
DO $$
DECLARE
    value int; in_schema text; of_type text;
BEGIN
    FOREACH value IN ARRAY ARRAY[NULL, 10] LOOP
        BEGIN
            PERFORM value::"Small";
        EXCEPTION WHEN OTHERS THEN
            GET STACKED DIAGNOSTICS in_schema = SCHEMA_NAME, of_type = PG_DATATYPE_NAME;
            RAISE NOTICE '% % %', SQLSTATE, in_schema, of_type;
        END;
    END LOOP;
END $$;

SET client_min_messages = debug1;
CREATE TABLE numbered (id serial);
RESET client_min_messages;

SET TimeZone = 'FAR-120:30';
SELECT timestamptz '2020-01-01 00:00Z';
RESET TimeZone;

-- A cursor reads the clock when it is fetched.
BEGIN;
DECLARE times CURSOR FOR SELECT clock_timestamp() AS at FROM generate_series(1, 2);
MOVE times;
SELECT clock_timestamp() AS between_fetches \gset
FETCH times \gset
SELECT :'at'::timestamptz >= :'between_fetches' AS is_later;
COMMIT;

DO $$
DECLARE
    plan json;
BEGIN
    EXECUTE 'EXPLAIN (FORMAT json) DELETE FROM numbered' INTO plan;
    RAISE NOTICE '%', plan -> 0 -> 'Plan' ->> 'Operation';
    EXECUTE 'EXPLAIN (FORMAT json) SELECT * FROM numbered a FULL JOIN numbered b USING (id)' INTO plan;
    RAISE NOTICE '%', jsonb_path_query_first(plan::jsonb, '$.**."Join Type"');
END $$;

-- The trigger of the extension lo removes the large objects that rows cease to refer to.
CREATE EXTENSION lo;
CREATE TABLE picture (name text, content lo);
CREATE TRIGGER manage BEFORE UPDATE OR DELETE ON picture FOR EACH ROW EXECUTE FUNCTION lo_manage(content);
INSERT INTO picture VALUES ('a', lo_create(900001)), ('b', lo_create(900002)), ('c', lo_create(900003)), ('d', NULL);
UPDATE picture SET name = upper(name);
UPDATE picture SET content = lo_create(900004) WHERE name = 'A';
DELETE FROM picture WHERE name IN ('B', 'D');
SELECT oid, (SELECT name FROM picture WHERE lo_oid(content) = m.oid) FROM pg_largeobject_metadata m ORDER BY 1;
CREATE TRIGGER wrong AFTER DELETE ON picture FOR EACH ROW EXECUTE FUNCTION lo_manage(missing);
DELETE FROM picture;
DROP EXTENSION lo;

-- The older type has the shorter array name.
CREATE TYPE pair AS (a int);
CREATE TYPE _pair AS (a int);
SELECT typname FROM pg_type WHERE typelem = 'pair'::regtype;
SELECT typname FROM pg_type WHERE oid = '_pair[]'::regtype;
