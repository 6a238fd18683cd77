-- Changes of the writable system catalogs have the effect of the equivalent statements.
CREATE DOMAIN positive AS int CONSTRAINT above_zero CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE TABLE "Odd name" (k int CONSTRAINT odd_key PRIMARY KEY, "V" text);
--> CREATE TABLE
CREATE TABLE other (k int);
--> CREATE TABLE
CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql RETURN 2 * $1;
--> CREATE FUNCTION
CREATE VIEW described AS
    SELECT pg_describe_object(classoid, objoid, objsubid) COLLATE "C" AS object, description FROM pg_description
    WHERE description LIKE 'note%' ORDER BY 1;
--> CREATE VIEW
INSERT INTO pg_description VALUES
    ('"Odd name"'::regclass, 'pg_class'::regclass, 0, 'note on a table'),
    ('"Odd name"'::regclass, 'pg_class'::regclass, 2, 'note on a column'),
    ('odd_key'::regclass, 'pg_class'::regclass, 0, 'note on an index'),
    ('positive'::regtype, 'pg_type'::regclass, 0, 'note on a domain'),
    ('twice'::regproc, 'pg_proc'::regclass, 0, 'note with '' and \');
--> INSERT 0 5
INSERT INTO pg_description
    SELECT oid, tableoid, 0, 'note on a constraint' FROM pg_constraint WHERE conname IN ('odd_key', 'above_zero');
--> INSERT 0 2
TABLE described;
--> object | description
--> column V of table "Odd name" | note on a column
--> constraint above_zero | note on a constraint
--> constraint odd_key on table "Odd name" | note on a constraint
--> function twice(integer) | note with ' and \
--> index odd_key | note on an index
--> table "Odd name" | note on a table
--> type positive | note on a domain
SELECT obj_description('"Odd name"'::regclass, 'pg_class'), col_description('"Odd name"'::regclass, 2);
--> obj_description | col_description
--> note on a table | note on a column
UPDATE pg_description SET description = description || '!' WHERE objoid = 'twice'::regproc RETURNING description;
--> description
--> note with ' and \!
--> UPDATE 1
UPDATE pg_description SET objoid = 'other'::regclass WHERE objoid = '"Odd name"'::regclass AND objsubid = 0;
--> UPDATE 1
BEGIN;
--> BEGIN
DELETE FROM pg_description WHERE description LIKE 'note%';
--> DELETE 7
TABLE described;
--> object | description
ROLLBACK;
--> ROLLBACK
-- A row may describe an object that does not exist.
UPDATE pg_description SET objoid = 'other'::regclass WHERE objoid = 'twice'::regproc;
--> UPDATE 1
SELECT obj_description('twice'::regproc, 'pg_proc'), obj_description('other'::regclass, 'pg_class');
--> obj_description | obj_description
--> NULL | note on a table
DELETE FROM pg_description WHERE objoid = 'other'::regclass AND classoid = 'pg_proc'::regclass RETURNING description;
--> description
--> note with ' and \!
--> DELETE 1
TABLE described;
--> object | description
--> column V of table "Odd name" | note on a column
--> constraint above_zero | note on a constraint
--> constraint odd_key on table "Odd name" | note on a constraint
--> index odd_key | note on an index
--> table other | note on a table
--> type positive | note on a domain
\set VERBOSITY sqlstate
INSERT INTO pg_description VALUES ('other'::regclass, 'pg_class'::regclass, 0, 'note again');
--> ERROR 23505
UPDATE pg_description SET description = NULL WHERE objoid = 'other'::regclass;
--> ERROR 23502
BEGIN READ ONLY;
--> BEGIN
DELETE FROM pg_description WHERE objoid = 'other'::regclass;
--> ERROR 25006
ROLLBACK;
--> ROLLBACK
\set VERBOSITY default

CREATE DATABASE catalog_writes_other;
--> CREATE DATABASE
UPDATE pg_database SET datallowconn = false, datconnlimit = 7 WHERE datname = 'catalog_writes_other';
--> UPDATE 1
UPDATE pg_database SET datallowconn = false WHERE datname = 'catalog_writes_other';
--> UPDATE 1
SELECT datallowconn, datconnlimit, datistemplate FROM pg_database WHERE datname = 'catalog_writes_other';
--> datallowconn | datconnlimit | datistemplate
--> f | 7 | f
DROP DATABASE catalog_writes_other;
--> DROP DATABASE

CREATE ROLE catalog_writes_user;
--> CREATE ROLE
SET ROLE catalog_writes_user;
--> SET
DELETE FROM pg_description WHERE false;
--> ERROR 42501: permission denied for table pg_description
UPDATE pg_database SET datconnlimit = 1 WHERE false;
--> ERROR 42501: permission denied for table pg_database
-- PostgreSQL's rule returns a row here, so only the effect is compared.
UPDATE pg_settings SET setting = 'escape' WHERE name = 'bytea_output' \g /dev/null
SHOW bytea_output;
--> bytea_output
--> escape
--> SHOW
RESET ROLE;
--> RESET
DROP ROLE catalog_writes_user;
--> DROP ROLE
SELECT relname, cardinality(relacl) FROM pg_class WHERE relname IN ('pg_class', 'pg_authid') ORDER BY 1;
--> relname | cardinality
--> pg_authid | 1
--> pg_class | 2
