-- Behavior on which drivers rely, but which applications seldom write themselves.

-- A parameter of the type void stands for an OUT parameter, and is not an argument.
CREATE FUNCTION halves(n int, OUT low int, OUT high int) LANGUAGE sql AS 'SELECT n / 2, n - n / 2';
--> CREATE FUNCTION
PREPARE in_from(void, int, void) AS SELECT * FROM halves($1, $2, $3);
--> PREPARE
EXECUTE in_from(NULL, 7, NULL);
--> low | high
--> 3 | 4
PREPARE in_list AS SELECT halves($1::void, n => 9), pi($2::void) > 3 AS above;
--> PREPARE
EXECUTE in_list(NULL, '');
--> halves | above
--> (4,5) | t
SELECT halves(1, NULL::void);
--> ERROR 42883 at 8: function halves(integer, void) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.

-- VARIADIC "any" gives a parameter no type.
PREPARE untyped AS SELECT concat('a', $1);
--> ERROR 42P18: could not determine data type of parameter $1
PREPARE typed AS SELECT format($1, $2::int);
--> PREPARE
EXECUTE typed('%s!', 1);
--> format
--> 1!

-- A statement may have more parameters than Bind can supply.
PREPARE many AS SELECT $65536::int;
--> ERROR 42P18: could not determine data type of parameter $1

-- Errors name the domain.
CREATE DOMAIN "Small" AS int NOT NULL CHECK (VALUE < 10);
--> CREATE DOMAIN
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
--> NOTICE: 23502 public Small
--> NOTICE: 23514 public Small
--> DO

SET client_min_messages = debug1;
--> SET
CREATE TABLE numbered (id serial);
--> DEBUG: CREATE TABLE will create implicit sequence "numbered_id_seq" for serial column "numbered.id"
--> CREATE TABLE
RESET client_min_messages;
--> RESET

SET TimeZone = 'FAR-120:30';
--> SET
SELECT timestamptz '2020-01-01 00:00Z';
--> timestamptz
--> 2020-01-06 00:30:00+120:30
RESET TimeZone;
--> RESET

-- A cursor reads the clock when it is fetched.
BEGIN;
--> BEGIN
DECLARE times CURSOR FOR SELECT clock_timestamp() AS at FROM generate_series(1, 2);
--> DECLARE CURSOR
MOVE times;
--> MOVE 1
SELECT clock_timestamp() AS between_fetches \gset
FETCH times \gset
SELECT :'at'::timestamptz >= :'between_fetches' AS is_later;
--> is_later
--> t
COMMIT;
--> COMMIT

DO $$
DECLARE
    plan json;
BEGIN
    EXECUTE 'EXPLAIN (FORMAT json) DELETE FROM numbered' INTO plan;
    RAISE NOTICE '%', plan -> 0 -> 'Plan' ->> 'Operation';
    EXECUTE 'EXPLAIN (FORMAT json) SELECT * FROM numbered a FULL JOIN numbered b USING (id)' INTO plan;
    RAISE NOTICE '%', jsonb_path_query_first(plan::jsonb, '$.**."Join Type"');
END $$;
--> NOTICE: Delete
--> NOTICE: "Full"
--> DO

-- The trigger of the extension lo removes the large objects that rows cease to refer to.
CREATE EXTENSION lo;
--> CREATE EXTENSION
CREATE TABLE picture (name text, content lo);
--> CREATE TABLE
CREATE TRIGGER manage BEFORE UPDATE OR DELETE ON picture FOR EACH ROW EXECUTE FUNCTION lo_manage(content);
--> CREATE TRIGGER
INSERT INTO picture VALUES ('a', lo_create(900001)), ('b', lo_create(900002)), ('c', lo_create(900003)), ('d', NULL);
--> INSERT 0 4
UPDATE picture SET name = upper(name);
--> UPDATE 4
UPDATE picture SET content = lo_create(900004) WHERE name = 'A';
--> UPDATE 1
DELETE FROM picture WHERE name IN ('B', 'D');
--> DELETE 2
SELECT oid, (SELECT name FROM picture WHERE lo_oid(content) = m.oid) FROM pg_largeobject_metadata m ORDER BY 1;
--> oid | name
--> 900003 | C
--> 900004 | A
CREATE TRIGGER wrong AFTER DELETE ON picture FOR EACH ROW EXECUTE FUNCTION lo_manage(missing);
--> CREATE TRIGGER
DELETE FROM picture;
--> ERROR XX000: wrong: column "missing" does not exist
DROP EXTENSION lo;
--> ERROR 2BP01: cannot drop extension lo because other objects depend on it
--> DETAIL: column content of table picture depends on type lo
--> trigger manage on table picture depends on function lo_manage()
--> trigger wrong on table picture depends on function lo_manage()
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.

-- The older type has the shorter array name.
CREATE TYPE pair AS (a int);
--> CREATE TYPE
CREATE TYPE _pair AS (a int);
--> CREATE TYPE
SELECT typname FROM pg_type WHERE typelem = 'pair'::regtype;
--> typname
--> __pair
SELECT typname FROM pg_type WHERE oid = '_pair[]'::regtype;
--> typname
--> __pair_1
