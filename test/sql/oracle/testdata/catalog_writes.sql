-- Changes of the writable system catalogs have the effect of the equivalent statements.
CREATE DOMAIN positive AS int CONSTRAINT above_zero CHECK (VALUE > 0);
CREATE TABLE "Odd name" (k int CONSTRAINT odd_key PRIMARY KEY, "V" text);
CREATE TABLE other (k int);
CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql RETURN 2 * $1;
CREATE VIEW described AS
    SELECT pg_describe_object(classoid, objoid, objsubid) COLLATE "C" AS object, description FROM pg_description
    WHERE description LIKE 'note%' ORDER BY 1;
INSERT INTO pg_description VALUES
    ('"Odd name"'::regclass, 'pg_class'::regclass, 0, 'note on a table'),
    ('"Odd name"'::regclass, 'pg_class'::regclass, 2, 'note on a column'),
    ('odd_key'::regclass, 'pg_class'::regclass, 0, 'note on an index'),
    ('positive'::regtype, 'pg_type'::regclass, 0, 'note on a domain'),
    ('twice'::regproc, 'pg_proc'::regclass, 0, 'note with '' and \');
INSERT INTO pg_description
    SELECT oid, tableoid, 0, 'note on a constraint' FROM pg_constraint WHERE conname IN ('odd_key', 'above_zero');
TABLE described;
SELECT obj_description('"Odd name"'::regclass, 'pg_class'), col_description('"Odd name"'::regclass, 2);
UPDATE pg_description SET description = description || '!' WHERE objoid = 'twice'::regproc RETURNING description;
UPDATE pg_description SET objoid = 'other'::regclass WHERE objoid = '"Odd name"'::regclass AND objsubid = 0;
BEGIN;
DELETE FROM pg_description WHERE description LIKE 'note%';
TABLE described;
ROLLBACK;
-- A row may describe an object that does not exist.
UPDATE pg_description SET objoid = 'other'::regclass WHERE objoid = 'twice'::regproc;
SELECT obj_description('twice'::regproc, 'pg_proc'), obj_description('other'::regclass, 'pg_class');
DELETE FROM pg_description WHERE objoid = 'other'::regclass AND classoid = 'pg_proc'::regclass RETURNING description;
TABLE described;
\set VERBOSITY sqlstate
INSERT INTO pg_description VALUES ('other'::regclass, 'pg_class'::regclass, 0, 'note again');
UPDATE pg_description SET description = NULL WHERE objoid = 'other'::regclass;
BEGIN READ ONLY;
DELETE FROM pg_description WHERE objoid = 'other'::regclass;
ROLLBACK;
\set VERBOSITY default

CREATE DATABASE catalog_writes_other;
UPDATE pg_database SET datallowconn = false, datconnlimit = 7 WHERE datname = 'catalog_writes_other';
UPDATE pg_database SET datallowconn = false WHERE datname = 'catalog_writes_other';
SELECT datallowconn, datconnlimit, datistemplate FROM pg_database WHERE datname = 'catalog_writes_other';
DROP DATABASE catalog_writes_other;

CREATE ROLE catalog_writes_user;
SET ROLE catalog_writes_user;
DELETE FROM pg_description WHERE false;
UPDATE pg_database SET datconnlimit = 1 WHERE false;
-- PostgreSQL's rule returns a row here, so only the effect is compared.
\o /dev/null
UPDATE pg_settings SET setting = 'escape' WHERE name = 'bytea_output';
\o
SHOW bytea_output;
RESET ROLE;
DROP ROLE catalog_writes_user;
SELECT relname, cardinality(relacl) FROM pg_class WHERE relname IN ('pg_class', 'pg_authid') ORDER BY 1;
