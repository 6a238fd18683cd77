-- A type hides a built-in one if its schema precedes pg_catalog. That affects neither keywords nor stored SQL.
CREATE SCHEMA early;
--> CREATE SCHEMA
CREATE TYPE early.text AS ENUM ('b', 'a');
--> CREATE TYPE
CREATE DOMAIN early.int4 AS bool;
--> CREATE DOMAIN
CREATE VIEW stored AS SELECT 'a'::text < 'b'::text AS less;
--> CREATE VIEW
CREATE FUNCTION takes(text, early.text) RETURNS int RETURN 1;
--> CREATE FUNCTION
SELECT 'a'::text < 'b'::text AS less;
--> less
--> t
SET search_path = early, pg_catalog, public;
--> SET
SELECT 'a'::text < 'b'::text AS less;
--> less
--> f
TABLE stored;
--> less
--> t
SELECT pg_get_viewdef('stored'), 'takes'::regproc::oid::regprocedure;
--> pg_get_viewdef | regprocedure
-->  SELECT ('a'::pg_catalog.text < 'b'::pg_catalog.text) AS less; | takes(pg_catalog.text,text)
SELECT 't'::int4, 1::integer, 'integer'::regtype::oid, 'text'::regtype = 'early.text'::regtype;
--> int4 | int4 | oid | ?column?
--> t | 1 | 23 | t
SELECT 25::regtype, 'early.text'::regtype, format_type(1009, NULL), pg_type_is_visible(25);
--> regtype | regtype | format_type | pg_type_is_visible
--> pg_catalog.text | text | pg_catalog.text[] | f
CREATE TABLE typed (t text);
--> CREATE TABLE
SELECT udt_schema FROM information_schema.columns WHERE table_name = 'typed';
--> udt_schema
--> early
SET search_path = early, public;
--> SET
SELECT 25::regtype, 'early.text'::regtype, pg_type_is_visible(25), pg_type_is_visible('early.text'::regtype);
--> regtype | regtype | pg_type_is_visible | pg_type_is_visible
--> text | early.text | t | f
DO 'BEGIN ALTER TYPE text ADD VALUE ''c''; EXCEPTION WHEN OTHERS THEN RAISE NOTICE ''refused''; END';
--> NOTICE: refused
--> DO
