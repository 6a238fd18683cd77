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
