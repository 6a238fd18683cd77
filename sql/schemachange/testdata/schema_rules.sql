-- Rules that schema changes must enforce.
\set VERBOSITY terse

-- A bound at the limit of a sequence's type follows the type, whichever way the sequence counts.
CREATE SEQUENCE rising AS int MINVALUE -2147483648 START -5;
--> CREATE SEQUENCE
CREATE SEQUENCE falling AS int INCREMENT -2 MAXVALUE 2147483647 START 5;
--> CREATE SEQUENCE
ALTER SEQUENCE rising AS bigint;
--> ALTER SEQUENCE
ALTER SEQUENCE falling AS smallint;
--> ALTER SEQUENCE
SELECT sequencename, min_value, max_value FROM pg_sequences ORDER BY 1;
--> sequencename | min_value | max_value
--> falling | -32768 | 32767
--> rising | -9223372036854775808 | 9223372036854775807

-- A view's columns keep their collations.
CREATE VIEW greeting AS SELECT 'hello'::text AS word;
--> CREATE VIEW
CREATE OR REPLACE VIEW greeting AS SELECT 'hello'::text COLLATE "C" AS word;
--> ERROR 42P16: cannot change collation of view column "word" from "default" to "C"
CREATE OR REPLACE VIEW greeting AS SELECT 'hello'::text COLLATE "default" AS word;
--> CREATE VIEW
CREATE VIEW bytewise AS SELECT word COLLATE "C" AS word FROM greeting;
--> CREATE VIEW
CREATE OR REPLACE VIEW bytewise AS SELECT word COLLATE "POSIX" AS word FROM greeting;
--> ERROR 42P16: cannot change collation of view column "word" from "C" to "POSIX"

-- Only a plain unique index can become a constraint.
CREATE TABLE part (id int, code text);
--> CREATE TABLE
CREATE UNIQUE INDEX part_down ON part (code, id DESC);
--> CREATE INDEX
CREATE UNIQUE INDEX part_some ON part (id) WHERE id > 0;
--> CREATE INDEX
CREATE UNIQUE INDEX part_lower ON part (lower(code));
--> CREATE INDEX
CREATE UNIQUE INDEX part_plain ON part (id);
--> CREATE INDEX
ALTER TABLE part ADD UNIQUE USING INDEX part_down;
--> ERROR 42809 at 22: index "part_down" column number 2 does not have default sorting behavior
ALTER TABLE part ADD UNIQUE USING INDEX part_some;
--> ERROR 42809 at 22: "part_some" is a partial index
ALTER TABLE part ADD UNIQUE USING INDEX part_lower;
--> ERROR 42809 at 22: index "part_lower" contains expressions
ALTER TABLE part ADD CONSTRAINT greeting UNIQUE USING INDEX part_plain;
--> NOTICE: ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index "part_plain" to "greeting"
--> ERROR 42P07: relation "greeting" already exists
ALTER TABLE part ADD UNIQUE USING INDEX part_plain;
--> ALTER TABLE

-- A foreign key cannot be dropped while the referenced table has pending checks.
CREATE TABLE usage (part int CONSTRAINT uses_part REFERENCES part (id) INITIALLY DEFERRED);
--> CREATE TABLE
INSERT INTO part VALUES (1, 'bolt');
--> INSERT 0 1
INSERT INTO usage VALUES (1);
--> INSERT 0 1
BEGIN;
--> BEGIN
DELETE FROM part;
--> DELETE 1
ALTER TABLE usage DROP CONSTRAINT uses_part;
--> ERROR 55006: cannot ALTER TABLE "part" because it has pending trigger events
COMMIT;
--> ROLLBACK
TABLE part;
--> id | code
--> 1 | bolt

-- An index stores values of a composite type just as a table does.
CREATE TYPE tag AS (n int, s text);
--> CREATE TYPE
CREATE INDEX part_tag ON part ((ROW(id, code)::tag));
--> CREATE INDEX
ALTER TYPE tag ALTER ATTRIBUTE n TYPE numeric;
--> ERROR 0A000: cannot alter type "tag" because column "part_tag.row" uses it
DROP INDEX part_tag;
--> DROP INDEX
ALTER TYPE tag ALTER ATTRIBUTE n TYPE numeric;
--> ALTER TYPE

-- Unlogged tables and sequences.
CREATE UNLOGGED TABLE scratch (id serial PRIMARY KEY);
--> CREATE TABLE
CREATE UNLOGGED TABLE scratch_note (id int REFERENCES scratch);
--> CREATE TABLE
CREATE UNLOGGED SEQUENCE scratch_counter;
--> CREATE SEQUENCE
CREATE TABLE lasting (id int REFERENCES scratch);
--> ERROR 42P16: constraints on permanent tables may reference only permanent tables
ALTER TABLE scratch_note SET LOGGED;
--> ERROR 42P16: could not change table "scratch_note" to logged because it references unlogged table "scratch"
ALTER TABLE part SET UNLOGGED;
--> ERROR 42P16: could not change table "part" to unlogged because it references logged table "usage"
SELECT relname, relpersistence FROM pg_class WHERE relname LIKE 'scratch%' ORDER BY 1;
--> relname | relpersistence
--> scratch | u
--> scratch_counter | u
--> scratch_id_seq | u
--> scratch_note | u
--> scratch_pkey | u
ALTER TABLE scratch SET LOGGED;
--> ALTER TABLE
ALTER TABLE scratch_note SET LOGGED;
--> ALTER TABLE
ALTER SEQUENCE scratch_counter SET LOGGED;
--> ALTER SEQUENCE
SELECT relname, relpersistence FROM pg_class WHERE relname LIKE 'scratch%' ORDER BY 1;
--> relname | relpersistence
--> scratch | p
--> scratch_counter | p
--> scratch_id_seq | p
--> scratch_note | p
--> scratch_pkey | p
CREATE TEMP TABLE fleeting (id int);
--> CREATE TABLE
ALTER TABLE fleeting SET UNLOGGED;
--> ERROR 42P16: cannot change logged status of table "fleeting" because it is temporary
CREATE UNLOGGED SEQUENCE pg_temp.misplaced;
--> ERROR 42P16: only temporary relations may be created in temporary schemas
CREATE UNLOGGED TABLE pg_temp.misplaced ();
--> ERROR 42P16 at 23: only temporary relations may be created in temporary schemas

-- The elements of CREATE SCHEMA belong to the new schema and to its owner.
CREATE ROLE depot_keeper;
--> CREATE ROLE
CREATE SCHEMA depot CREATE TABLE public.shelf (id int);
--> ERROR 42P15: CREATE specifies a schema (public) different from the one being created (depot)
CREATE SCHEMA depot CREATE TEMP TABLE shelf (id int);
--> ERROR 42P16 at 39: cannot create temporary relation in non-temporary schema
CREATE SCHEMA depot AUTHORIZATION depot_keeper
  CREATE INDEX ON shelf (id) CREATE VIEW shelves AS SELECT * FROM shelf CREATE TABLE shelf (id int);
--> CREATE SCHEMA
SELECT relname, pg_get_userbyid(relowner) FROM pg_class WHERE relnamespace = 'depot'::regnamespace ORDER BY 1;
--> relname | pg_get_userbyid
--> shelf | depot_keeper
--> shelf_id_idx | depot_keeper
--> shelves | depot_keeper
DROP VIEW depot.shelves;
--> DROP VIEW
DROP SCHEMA depot CASCADE;
--> NOTICE: drop cascades to table depot.shelf
--> DROP SCHEMA
DROP ROLE depot_keeper;
--> DROP ROLE

-- A definition does not run its query. Dumps create materialized views over unpopulated ones.
CREATE MATERIALIZED VIEW first_step AS SELECT 1 AS n WITH NO DATA;
--> CREATE MATERIALIZED VIEW
CREATE VIEW second_step AS SELECT n FROM first_step;
--> CREATE VIEW
CREATE MATERIALIZED VIEW third_step AS SELECT n, 2 % 0 AS never FROM second_step WITH NO DATA;
--> CREATE MATERIALIZED VIEW
CREATE TABLE fourth_step AS SELECT * FROM third_step WITH NO DATA;
--> CREATE TABLE AS
CREATE TABLE fifth_step AS SELECT * FROM third_step;
--> ERROR 55000: materialized view "third_step" has not been populated
TABLE second_step;
--> ERROR 55000: materialized view "first_step" has not been populated
REFRESH MATERIALIZED VIEW first_step;
--> REFRESH MATERIALIZED VIEW
REFRESH MATERIALIZED VIEW third_step;
--> ERROR 22012: division by zero

-- Statements that name another kind of relation.
REINDEX TABLE CONCURRENTLY pg_type;
--> ERROR 0A000: cannot reindex system catalogs concurrently
ALTER INDEX fourth_step RENAME TO last_step;
--> ALTER INDEX
