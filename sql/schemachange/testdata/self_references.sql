-- The checks and defaults of a new table can name that table.
CREATE TABLE own (a regclass DEFAULT 'own', CHECK (tableoid = 'public.own'::regclass), CHECK (('(1)'::own).a IS NOT NULL));
--> CREATE TABLE
ALTER TABLE own RENAME TO renamed;
--> ALTER TABLE
INSERT INTO renamed DEFAULT VALUES RETURNING a;
--> a
--> renamed
--> INSERT 0 1
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'renamed'::regclass ORDER BY 1;
--> pg_get_constraintdef
--> CHECK ((('(1)'::renamed).a IS NOT NULL))
--> CHECK ((tableoid = ('renamed'::regclass)::oid))
BEGIN;
--> BEGIN
DROP TABLE renamed;
--> DROP TABLE
CREATE TABLE renamed (a bool DEFAULT 'renamed'::regclass = to_regclass('renamed'));
--> CREATE TABLE
INSERT INTO renamed DEFAULT VALUES RETURNING a;
--> a
--> t
--> INSERT 0 1
COMMIT;
--> COMMIT
CREATE TABLE failed (a regclass DEFAULT 'failed', CHECK (b));
--> ERROR 42703 at 58: column "b" does not exist
SELECT to_regclass('failed');
--> to_regclass
--> NULL

-- A function or a domain that mentions itself depends on itself, and can still be dropped.
CREATE FUNCTION again(n int) RETURNS int RETURN 0;
--> CREATE FUNCTION
CREATE OR REPLACE FUNCTION again(n int) RETURNS int RETURN CASE WHEN n > 0 THEN again(n - 1) ELSE 0 END;
--> CREATE FUNCTION
CREATE DOMAIN circular AS int;
--> CREATE DOMAIN
ALTER DOMAIN circular SET DEFAULT 1::circular;
--> ALTER DOMAIN
SELECT pg_describe_object(classid, objid, 0) FROM pg_depend WHERE (classid, objid) = (refclassid, refobjid) ORDER BY 1;
--> pg_describe_object
--> function again(integer)
--> type circular
DROP FUNCTION again;
--> DROP FUNCTION
DROP DOMAIN circular;
--> DROP DOMAIN
