-- Functions written in SQL.
CREATE SCHEMA tools;
CREATE TYPE tools.size AS ENUM ('small', 'large');
CREATE TYPE pair AS (a int, b int);
CREATE TABLE items (id int PRIMARY KEY, size tools.size);

CREATE FUNCTION twice(x int) RETURNS int LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE COST 2.5 AS 'SELECT x * 2';
CREATE FUNCTION twice(text) RETURNS text LANGUAGE sql AS $body$ SELECT $1 || $1 || '$$' $body$;
CREATE FUNCTION tools."Sized"(wanted tools.size DEFAULT 'small', "limit" bigint DEFAULT 10)
    RETURNS TABLE (id int, size tools.size) LANGUAGE sql STABLE ROWS 5
    AS 'SELECT id, size FROM public.items WHERE size = wanted LIMIT "limit"';
CREATE FUNCTION divide(a int, INOUT b int, OUT rest int) LANGUAGE sql AS 'SELECT a / b, a % b';
CREATE FUNCTION pairs(sizes tools.size[], c char(3), v varchar(5) DEFAULT NULL) RETURNS SETOF pair LANGUAGE sql
    AS 'SELECT 1, 2';

COMMENT ON FUNCTION twice(int) IS 'a function';
COMMENT ON FUNCTION divide IS 'with output parameters';

-- Routines that are called, and the objects that depend on them.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE FUNCTION tools.first_of(VARIADIC items anyarray) RETURNS anyelement LANGUAGE plpgsql IMMUTABLE LEAKPROOF
    SECURITY DEFINER SET search_path = tools, "A, b" SET work_mem = '8MB' AS $$BEGIN RETURN items[1]; END$$;
CREATE FUNCTION half(n positive) RETURNS int IMMUTABLE RETURN n / 2;
CREATE FUNCTION add_ints(int, int) RETURNS int LANGUAGE internal IMMUTABLE STRICT AS 'int4pl';
CREATE TABLE halves (
    n int PRIMARY KEY DEFAULT twice(4) CHECK (half(n) < 100),
    h int GENERATED ALWAYS AS (add_ints(half(n), 1)) STORED
);
CREATE INDEX ON halves (twice(x => n)) WHERE half(n) > 1;
INSERT INTO halves VALUES (3), (DEFAULT);
CREATE VIEW sized AS SELECT tools.first_of(s.id, 1), twice('a') FROM tools."Sized"("limit" => 3) s;
CREATE PROCEDURE tools.add_half(value int, OUT added int)
BEGIN ATOMIC
    DELETE FROM halves WHERE n = value;
    INSERT INTO halves VALUES (value) ON CONFLICT (n) DO UPDATE SET n = excluded.n + 1 RETURNING h;
END;
COMMENT ON PROCEDURE tools.add_half IS 'a procedure';
REVOKE EXECUTE ON PROCEDURE tools.add_half FROM PUBLIC;
CREATE PROCEDURE tools.keep_half(value int)
BEGIN ATOMIC
    INSERT INTO halves VALUES (value) ON CONFLICT ON CONSTRAINT halves_pkey DO NOTHING;
END;
ALTER VIEW sized ALTER twice SET DEFAULT twice('b');
