-- Rules that schema changes must enforce.
\set VERBOSITY terse

-- A bound at the limit of a sequence's type follows the type, whichever way the sequence counts.
CREATE SEQUENCE rising AS int MINVALUE -2147483648 START -5;
CREATE SEQUENCE falling AS int INCREMENT -2 MAXVALUE 2147483647 START 5;
ALTER SEQUENCE rising AS bigint;
ALTER SEQUENCE falling AS smallint;
SELECT sequencename, min_value, max_value FROM pg_sequences ORDER BY 1;

-- A view's columns keep their collations.
CREATE VIEW greeting AS SELECT 'hello'::text AS word;
CREATE OR REPLACE VIEW greeting AS SELECT 'hello'::text COLLATE "C" AS word;
CREATE OR REPLACE VIEW greeting AS SELECT 'hello'::text COLLATE "default" AS word;
CREATE VIEW bytewise AS SELECT word COLLATE "C" AS word FROM greeting;
CREATE OR REPLACE VIEW bytewise AS SELECT word COLLATE "POSIX" AS word FROM greeting;

-- Only a plain unique index can become a constraint.
CREATE TABLE part (id int, code text);
CREATE UNIQUE INDEX part_down ON part (code, id DESC);
CREATE UNIQUE INDEX part_some ON part (id) WHERE id > 0;
CREATE UNIQUE INDEX part_lower ON part (lower(code));
CREATE UNIQUE INDEX part_plain ON part (id);
ALTER TABLE part ADD UNIQUE USING INDEX part_down;
ALTER TABLE part ADD UNIQUE USING INDEX part_some;
ALTER TABLE part ADD UNIQUE USING INDEX part_lower;
ALTER TABLE part ADD CONSTRAINT greeting UNIQUE USING INDEX part_plain;
ALTER TABLE part ADD UNIQUE USING INDEX part_plain;

-- A foreign key cannot be dropped while the referenced table has pending checks.
CREATE TABLE usage (part int CONSTRAINT uses_part REFERENCES part (id) INITIALLY DEFERRED);
INSERT INTO part VALUES (1, 'bolt');
INSERT INTO usage VALUES (1);
BEGIN;
DELETE FROM part;
ALTER TABLE usage DROP CONSTRAINT uses_part;
COMMIT;
TABLE part;

-- An index stores values of a composite type just as a table does.
CREATE TYPE tag AS (n int, s text);
CREATE INDEX part_tag ON part ((ROW(id, code)::tag));
ALTER TYPE tag ALTER ATTRIBUTE n TYPE numeric;
DROP INDEX part_tag;
ALTER TYPE tag ALTER ATTRIBUTE n TYPE numeric;

-- Unlogged tables and sequences.
CREATE UNLOGGED TABLE scratch (id serial PRIMARY KEY);
CREATE UNLOGGED TABLE scratch_note (id int REFERENCES scratch);
CREATE UNLOGGED SEQUENCE scratch_counter;
CREATE TABLE lasting (id int REFERENCES scratch);
ALTER TABLE scratch_note SET LOGGED;
ALTER TABLE part SET UNLOGGED;
SELECT relname, relpersistence FROM pg_class WHERE relname LIKE 'scratch%' ORDER BY 1;
ALTER TABLE scratch SET LOGGED;
ALTER TABLE scratch_note SET LOGGED;
ALTER SEQUENCE scratch_counter SET LOGGED;
SELECT relname, relpersistence FROM pg_class WHERE relname LIKE 'scratch%' ORDER BY 1;
CREATE TEMP TABLE fleeting (id int);
ALTER TABLE fleeting SET UNLOGGED;
CREATE UNLOGGED SEQUENCE pg_temp.misplaced;
CREATE UNLOGGED TABLE pg_temp.misplaced ();

-- The elements of CREATE SCHEMA belong to the new schema and to its owner.
CREATE ROLE depot_keeper;
CREATE SCHEMA depot CREATE TABLE public.shelf (id int);
CREATE SCHEMA depot CREATE TEMP TABLE shelf (id int);
CREATE SCHEMA depot AUTHORIZATION depot_keeper
  CREATE INDEX ON shelf (id) CREATE VIEW shelves AS SELECT * FROM shelf CREATE TABLE shelf (id int);
SELECT relname, pg_get_userbyid(relowner) FROM pg_class WHERE relnamespace = 'depot'::regnamespace ORDER BY 1;
DROP VIEW depot.shelves;
DROP SCHEMA depot CASCADE;
DROP ROLE depot_keeper;

-- A definition does not run its query. Dumps create materialized views over unpopulated ones.
CREATE MATERIALIZED VIEW first_step AS SELECT 1 AS n WITH NO DATA;
CREATE VIEW second_step AS SELECT n FROM first_step;
CREATE MATERIALIZED VIEW third_step AS SELECT n, 2 % 0 AS never FROM second_step WITH NO DATA;
CREATE TABLE fourth_step AS SELECT * FROM third_step WITH NO DATA;
CREATE TABLE fifth_step AS SELECT * FROM third_step;
TABLE second_step;
REFRESH MATERIALIZED VIEW first_step;
REFRESH MATERIALIZED VIEW third_step;

-- Statements that name another kind of relation.
REINDEX TABLE CONCURRENTLY pg_type;
ALTER INDEX fourth_step RENAME TO last_step;
