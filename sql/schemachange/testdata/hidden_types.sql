-- A type before pg_catalog makes its built-in namesake need a schema. That affects neither keywords nor stored SQL.
CREATE SCHEMA early;
--> CREATE SCHEMA
CREATE TYPE early.text AS ENUM ('b', 'a');
--> CREATE TYPE
CREATE DOMAIN early.int4 AS bool;
--> CREATE DOMAIN
CREATE VIEW stored AS SELECT 'a'::text < 'b'::text AS less;
--> CREATE VIEW
CREATE FUNCTION takes(text) RETURNS int RETURN 1;
--> CREATE FUNCTION
SELECT 'a'::text < 'b'::text AS less;
--> less
--> t
SET search_path = early, pg_catalog, public;
--> SET
TABLE stored;
--> less
--> t
SELECT pg_get_viewdef('stored'), 'takes'::regproc::oid::regprocedure;
--> pg_get_viewdef | regprocedure
-->  SELECT ('a'::pg_catalog.text < 'b'::pg_catalog.text) AS less; | takes(pg_catalog.text)
SELECT 't'::early.int4, 1::integer, 'integer'::regtype::oid, E'char\n'::regtype;
--> int4 | int4 | oid | regtype
--> t | 1 | 23 | character
SELECT 25::regtype, format_type(1009, NULL), pg_type_is_visible(25);
--> regtype | format_type | pg_type_is_visible
--> pg_catalog.text | pg_catalog.text[] | f
CREATE TABLE typed (t early.text, n int, CHECK (n > 0 OR t = 'a'));
--> CREATE TABLE
ALTER TABLE typed ALTER n TYPE bigint;
--> ALTER TABLE
SELECT 'early.text'::regtype::varchar::regtype = 'early.text'::regtype AS round_trip;
--> round_trip
--> t
SET search_path = early, public;
--> SET
SELECT 25::regtype, 'early.text'::regtype, pg_type_is_visible(25), pg_type_is_visible('early.text'::regtype);
--> regtype | regtype | pg_type_is_visible | pg_type_is_visible
--> text | early.text | t | f
DO 'BEGIN ALTER TYPE text ADD VALUE ''c''; EXCEPTION WHEN OTHERS THEN RAISE NOTICE ''refused''; END';
--> NOTICE: refused
--> DO
-- A new type for a column keeps the types in its default and its check.
CREATE TABLE codes (a char(3) DEFAULT 'abc' CHECK (a <> 'xyz'));
--> CREATE TABLE
CREATE DOMAIN pg_temp.bpchar AS varchar(1);
--> CREATE DOMAIN
SELECT format_type(1042, -1), format_type(1042, 7), format_type(1042, NULL);
--> format_type | format_type | format_type
--> pg_catalog.bpchar | character(3) | character
ALTER TABLE codes ALTER a TYPE char(5);
--> ALTER TABLE
INSERT INTO codes DEFAULT VALUES RETURNING a;
--> a
--> "abc  "
--> INSERT 0 1
INSERT INTO codes VALUES ('xyz');
--> ERROR 23514: new row for relation "codes" violates check constraint "codes_a_check"
--> DETAIL: Failing row contains (xyz  ).
-- Nothing temporary hides a system object from the functions of a materialized view.
CREATE FUNCTION tables() RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN EXISTS (SELECT FROM pg_class); END';
--> CREATE FUNCTION
CREATE TEMP TABLE pg_class ();
--> CREATE TABLE
CREATE MATERIALIZED VIEW filled AS SELECT tables(), current_setting('search_path');
--> SELECT 1
TABLE filled;
--> tables | current_setting
--> t | pg_catalog, pg_temp
