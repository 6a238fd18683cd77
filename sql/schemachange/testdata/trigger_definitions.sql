-- Defining, describing and dropping triggers, the built-in trigger functions, and switching off foreign keys.
CREATE TABLE note (id int PRIMARY KEY, gone int, title text, body varchar(80), words tsvector, config regconfig);
--> CREATE TABLE
ALTER TABLE note DROP COLUMN gone;
--> ALTER TABLE
CREATE VIEW note_view AS SELECT id, title FROM note;
--> CREATE VIEW
CREATE SEQUENCE note_ids;
--> CREATE SEQUENCE
CREATE TRIGGER index_words BEFORE INSERT OR UPDATE OF title, body ON note FOR EACH ROW
    EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.english', title, body);
--> CREATE TRIGGER
CREATE TRIGGER "Z last" BEFORE UPDATE ON note FOR EACH ROW WHEN (old.id > 0 AND new.title <> 'it''s')
    EXECUTE PROCEDURE suppress_redundant_updates_trigger();
--> CREATE TRIGGER
CREATE TRIGGER whole AFTER UPDATE ON note FOR EACH ROW WHEN (old.* IS DISTINCT FROM new.* AND false)
    EXECUTE FUNCTION suppress_redundant_updates_trigger(1, 2.5, 'a''b');
--> CREATE TRIGGER
CREATE TRIGGER sets AFTER UPDATE ON note REFERENCING NEW TABLE AS fresh OLD TABLE stale WHEN (1 > 2)
    EXECUTE FUNCTION suppress_redundant_updates_trigger();
--> CREATE TRIGGER
CREATE TABLE other (n int);
--> CREATE TABLE
CREATE CONSTRAINT TRIGGER late AFTER DELETE ON note FROM other DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    WHEN (old IS NULL) EXECUTE FUNCTION suppress_redundant_updates_trigger();
--> CREATE TRIGGER
CREATE TRIGGER through INSTEAD OF DELETE OR INSERT ON note_view FOR EACH ROW
    EXECUTE FUNCTION suppress_redundant_updates_trigger();
--> CREATE TRIGGER
INSERT INTO note (id, title, body) VALUES (1, 'Running cats', 'jumped over'), (2, NULL, 'dogs') RETURNING words;
--> words
--> 'cat':2 'jump':3 'run':1
--> 'dog':1
--> INSERT 0 2
UPDATE note SET title = title;
--> UPDATE 1
UPDATE note SET body = 'horses' WHERE id = 1 RETURNING words;
--> words
--> 'cat':2 'hors':3 'run':1
--> UPDATE 1
UPDATE note SET words = NULL WHERE id = 1 RETURNING words;
--> words
--> NULL
--> UPDATE 1
INSERT INTO note (id, title) VALUES (1, 'mice') ON CONFLICT (id) DO UPDATE SET title = excluded.title RETURNING words;
--> words
--> 'hors':2 'mice':1
--> INSERT 0 1
INSERT INTO note (id, title) VALUES (1, 'mice') ON CONFLICT (id) DO UPDATE SET title = excluded.title RETURNING words;
--> words
--> INSERT 0 0
INSERT INTO note_view VALUES (3, 'x');
--> ERROR 39P01: suppress_redundant_updates_trigger: must be called on update
EXPLAIN (COSTS OFF) INSERT INTO note_view VALUES (3, 'x');
--> QUERY PLAN
--> Insert on note_view
-->   ->  Result
--> EXPLAIN
CREATE OR REPLACE TRIGGER index_words BEFORE INSERT ON note FOR EACH ROW
    EXECUTE FUNCTION tsvector_update_trigger_column(words, config, title);
--> CREATE TRIGGER
INSERT INTO note (id, title, config) VALUES (3, 'Running', 'simple') RETURNING words;
--> words
--> 'running':1
--> INSERT 0 1
INSERT INTO note (id, title) VALUES (4, 'Running');
--> ERROR 22004: configuration column "config" must not be null

COMMENT ON TRIGGER whole ON note IS 'never fires';
--> COMMENT
COMMENT ON CONSTRAINT late ON note IS 'at commit';
--> COMMENT
ALTER TABLE note DISABLE TRIGGER whole, ENABLE REPLICA TRIGGER sets, ENABLE ALWAYS TRIGGER late;
--> ALTER TABLE
ALTER TABLE note RENAME COLUMN title TO heading;
--> ALTER TABLE
ALTER TABLE note RENAME TO memo;
--> ALTER TABLE
ALTER TRIGGER late ON memo RENAME TO later;
--> ALTER TRIGGER
\d memo
-->                        Table "public.memo"
-->  Column  |         Type          | Collation | Nullable | Default
--> ---------+-----------------------+-----------+----------+---------
-->  id      | integer               |           | not null |
-->  heading | text                  |           |          |
-->  body    | character varying(80) |           |          |
-->  words   | tsvector              |           |          |
-->  config  | regconfig             |           |          |
--> Indexes:
-->     "note_pkey" PRIMARY KEY, btree (id)
--> Triggers:
-->     "Z last" BEFORE UPDATE ON memo FOR EACH ROW WHEN (old.id > 0 AND new.heading <> 'it''s'::text) EXECUTE FUNCTION suppress_redundant_updates_trigger()
-->     index_words BEFORE INSERT ON memo FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger_column('words', 'config', 'title')
--> Disabled user triggers:
-->     whole AFTER UPDATE ON memo FOR EACH ROW WHEN (old.* IS DISTINCT FROM new.* AND false) EXECUTE FUNCTION suppress_redundant_updates_trigger('1', '2.5', 'a''b')
--> Triggers firing always:
-->     later AFTER DELETE ON memo FROM other DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN (old.* IS NULL) EXECUTE FUNCTION suppress_redundant_updates_trigger()
--> Triggers firing on replica only:
-->     sets AFTER UPDATE ON memo REFERENCING OLD TABLE AS stale NEW TABLE AS fresh FOR EACH STATEMENT WHEN (1 > 2) EXECUTE FUNCTION suppress_redundant_updates_trigger()
\d note_view
-->               View "public.note_view"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  id     | integer |           |          |
-->  title  | text    |           |          |
--> Triggers:
-->     through INSTEAD OF INSERT OR DELETE ON note_view FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()
SELECT tgname, tgtype, tgenabled, tgnargs, tgattr, tgargs, tgconstrrelid::regclass, tgdeferrable, tgoldtable,
    tgfoid::regproc, obj_description(oid, 'pg_trigger'), pg_get_triggerdef(oid)
FROM pg_trigger WHERE tgrelid IN ('memo'::regclass, 'note_view'::regclass) ORDER BY 1;
--> tgname | tgtype | tgenabled | tgnargs | tgattr | tgargs | tgconstrrelid | tgdeferrable | tgoldtable | tgfoid | obj_description | pg_get_triggerdef
--> Z last | 19 | O | 0 | "" | \x | - | f | NULL | suppress_redundant_updates_trigger | NULL | CREATE TRIGGER "Z last" BEFORE UPDATE ON public.memo FOR EACH ROW WHEN (((old.id > 0) AND (new.heading <> 'it''s'::text))) EXECUTE FUNCTION suppress_redundant_updates_trigger()
--> index_words | 7 | O | 3 | "" | \x776f72647300636f6e666967007469746c6500 | - | f | NULL | tsvector_update_trigger_column | NULL | CREATE TRIGGER index_words BEFORE INSERT ON public.memo FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger_column('words', 'config', 'title')
--> later | 9 | A | 0 | "" | \x | other | t | NULL | suppress_redundant_updates_trigger | NULL | CREATE CONSTRAINT TRIGGER later AFTER DELETE ON public.memo FROM other DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((old.* IS NULL)) EXECUTE FUNCTION suppress_redundant_updates_trigger()
--> sets | 16 | R | 0 | "" | \x | - | f | stale | suppress_redundant_updates_trigger | NULL | CREATE TRIGGER sets AFTER UPDATE ON public.memo REFERENCING OLD TABLE AS stale NEW TABLE AS fresh FOR EACH STATEMENT WHEN ((1 > 2)) EXECUTE FUNCTION suppress_redundant_updates_trigger()
--> through | 77 | O | 0 | "" | \x | - | f | NULL | suppress_redundant_updates_trigger | NULL | CREATE TRIGGER through INSTEAD OF INSERT OR DELETE ON public.note_view FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()
--> whole | 17 | D | 3 | "" | \x3100322e350061276200 | - | f | NULL | suppress_redundant_updates_trigger | never fires | CREATE TRIGGER whole AFTER UPDATE ON public.memo FOR EACH ROW WHEN (((old.* IS DISTINCT FROM new.*) AND false)) EXECUTE FUNCTION suppress_redundant_updates_trigger('1', '2.5', 'a''b')
SELECT conname, contype, condeferrable, conkey, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint')
FROM pg_constraint WHERE conrelid = 'memo'::regclass ORDER BY 1;
--> conname | contype | condeferrable | conkey | pg_get_constraintdef | obj_description
--> late | t | t | NULL | TRIGGER DEFERRABLE INITIALLY DEFERRED | at commit
--> note_pkey | p | f | {1} | PRIMARY KEY (id) | NULL
SELECT trigger_name, event_manipulation, event_object_table, action_order, action_condition, action_statement,
    action_orientation, action_timing, action_reference_new_table
FROM information_schema.triggers WHERE event_object_table IN ('memo', 'note_view') ORDER BY 1, 2;
--> trigger_name | event_manipulation | event_object_table | action_order | action_condition | action_statement | action_orientation | action_timing | action_reference_new_table
--> Z last | UPDATE | memo | 1 | ((old.id > 0) AND (new.heading <> 'it''s'::text)) | EXECUTE FUNCTION suppress_redundant_updates_trigger() | ROW | BEFORE | NULL
--> index_words | INSERT | memo | 1 | NULL | EXECUTE FUNCTION tsvector_update_trigger_column('words', 'config', 'title') | ROW | BEFORE | NULL
--> later | DELETE | memo | 1 | (old.* IS NULL) | EXECUTE FUNCTION suppress_redundant_updates_trigger() | ROW | AFTER | NULL
--> sets | UPDATE | memo | 1 | (1 > 2) | EXECUTE FUNCTION suppress_redundant_updates_trigger() | STATEMENT | AFTER | fresh
--> through | DELETE | note_view | 1 | NULL | EXECUTE FUNCTION suppress_redundant_updates_trigger() | ROW | INSTEAD OF | NULL
--> through | INSERT | note_view | 1 | NULL | EXECUTE FUNCTION suppress_redundant_updates_trigger() | ROW | INSTEAD OF | NULL
--> whole | UPDATE | memo | 1 | ((old.* IS DISTINCT FROM new.*) AND false) | EXECUTE FUNCTION suppress_redundant_updates_trigger('1', '2.5', 'a''b') | ROW | AFTER | NULL
SELECT relname, relhastriggers FROM pg_class WHERE relname IN ('memo', 'note_view', 'other') ORDER BY 1;
--> relname | relhastriggers
--> memo | t
--> note_view | t
--> other | f
SELECT is_trigger_insertable_into, is_trigger_updatable FROM information_schema.views WHERE table_name = 'note_view';
--> is_trigger_insertable_into | is_trigger_updatable
--> YES | NO

-- Dependencies.
CREATE TRIGGER on_body BEFORE UPDATE OF body ON memo FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
--> CREATE TRIGGER
SELECT trigger_name, event_object_column FROM information_schema.triggered_update_columns
WHERE event_object_table = 'memo';
--> trigger_name | event_object_column
--> on_body | body
DROP VIEW note_view;
--> DROP VIEW
ALTER TABLE memo ALTER body TYPE text;
--> ERROR 0A000: cannot alter type of a column used in a trigger definition
--> DETAIL: trigger on_body on table memo depends on column "body"
ALTER TABLE memo ALTER heading TYPE varchar;
--> ERROR 0A000: cannot alter type of a column used in a trigger definition
--> DETAIL: trigger Z last on table memo depends on column "heading"
ALTER TABLE memo DROP heading;
--> ERROR 2BP01: cannot drop column heading of table memo because other objects depend on it
--> DETAIL: trigger Z last on table memo depends on column heading of table memo
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER TABLE memo DROP body CASCADE;
--> NOTICE: drop cascades to trigger on_body on table memo
--> ALTER TABLE
ALTER TABLE memo DROP CONSTRAINT late;
--> ERROR 2BP01: cannot drop constraint late on table memo because trigger later on table memo requires it
--> HINT: You can drop trigger later on table memo instead.
ALTER TABLE memo DROP config, ADD extra int;
--> ALTER TABLE
CREATE TYPE tone AS ENUM ('low');
--> CREATE TYPE
CREATE TRIGGER toned BEFORE UPDATE ON memo FOR EACH ROW WHEN (new.heading::tone = 'low')
    EXECUTE FUNCTION suppress_redundant_updates_trigger();
--> CREATE TRIGGER
ALTER TYPE tone RENAME VALUE 'low' TO 'deep';
--> ALTER TYPE
SELECT pg_get_triggerdef(oid, true) FROM pg_trigger WHERE tgname IN ('toned', 'whole') ORDER BY 1;
--> pg_get_triggerdef
--> CREATE TRIGGER toned BEFORE UPDATE ON memo FOR EACH ROW WHEN (new.heading::tone = 'deep'::tone) EXECUTE FUNCTION suppress_redundant_updates_trigger()
--> CREATE TRIGGER whole AFTER UPDATE ON memo FOR EACH ROW WHEN (old.* IS DISTINCT FROM new.* AND false) EXECUTE FUNCTION suppress_redundant_updates_trigger('1', '2.5', 'a''b')
DROP TYPE tone;
--> ERROR 2BP01: cannot drop type tone because other objects depend on it
--> DETAIL: trigger toned on table memo depends on type tone
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TYPE tone CASCADE;
--> NOTICE: drop cascades to trigger toned on table memo
--> DROP TYPE
DROP TABLE other;
--> DROP TABLE
SELECT tgname FROM pg_trigger WHERE tgrelid = 'memo'::regclass ORDER BY 1;
--> tgname
--> Z last
--> index_words
--> sets
--> whole

-- Mistakes.
\set f 'EXECUTE FUNCTION suppress_redundant_updates_trigger()'
CREATE VIEW v AS SELECT 1 AS n;
--> CREATE VIEW
CREATE TABLE twice (n int, double int GENERATED ALWAYS AS (2 * n) STORED);
--> CREATE TABLE
CREATE TRIGGER whole BEFORE UPDATE ON memo :f;
--> ERROR 42710: trigger "whole" for relation "memo" already exists
CREATE TRIGGER x INSTEAD OF UPDATE ON memo FOR EACH ROW :f;
--> ERROR 42809: "memo" is a table
--> DETAIL: Tables cannot have INSTEAD OF triggers.
CREATE TRIGGER x BEFORE UPDATE ON v FOR EACH ROW :f;
--> ERROR 42809: "v" is a view
--> DETAIL: Views cannot have row-level BEFORE or AFTER triggers.
CREATE TRIGGER x BEFORE TRUNCATE ON v :f;
--> ERROR 42809: "v" is a view
--> DETAIL: Views cannot have TRUNCATE triggers.
CREATE TRIGGER x INSTEAD OF UPDATE ON v :f;
--> ERROR 0A000: INSTEAD OF triggers must be FOR EACH ROW
CREATE TRIGGER x INSTEAD OF UPDATE OF n ON v FOR EACH ROW :f;
--> ERROR 0A000: INSTEAD OF triggers cannot have column lists
CREATE TRIGGER x BEFORE UPDATE ON note_ids :f;
--> ERROR 42809: relation "note_ids" cannot have triggers
--> DETAIL: This operation is not supported for sequences.
CREATE TRIGGER x BEFORE UPDATE ON pg_class :f;
--> ERROR 42501: permission denied: "pg_class" is a system catalog
CREATE TRIGGER x BEFORE TRUNCATE ON memo FOR EACH ROW :f;
--> ERROR 0A000: TRUNCATE FOR EACH ROW triggers are not supported
CREATE TRIGGER x BEFORE UPDATE OF id, id ON memo :f;
--> ERROR 42701: column "id" specified more than once
CREATE TRIGGER x BEFORE UPDATE OF missing ON memo :f;
--> ERROR 42703: column "missing" of relation "memo" does not exist
CREATE TRIGGER x BEFORE UPDATE ON memo REFERENCING NEW TABLE n :f;
--> ERROR 42P17: transition table name can only be specified for an AFTER trigger
CREATE TRIGGER x AFTER INSERT ON memo REFERENCING OLD TABLE n :f;
--> ERROR 42P17: OLD TABLE can only be specified for a DELETE or UPDATE trigger
CREATE TRIGGER x AFTER INSERT OR UPDATE ON memo REFERENCING NEW TABLE n :f;
--> ERROR 0A000: transition tables cannot be specified for triggers with more than one event
CREATE TRIGGER x AFTER UPDATE ON memo REFERENCING NEW TABLE n OLD TABLE n :f;
--> ERROR 42P17: OLD TABLE name and NEW TABLE name cannot be the same
CREATE TRIGGER x AFTER UPDATE ON memo WHEN (new.id = 1) :f;
--> ERROR 42P17 at 45: statement trigger's WHEN condition cannot reference column values
CREATE TRIGGER x AFTER INSERT ON memo FOR EACH ROW WHEN (old.id = 1) :f;
--> ERROR 42P17 at 58: INSERT trigger's WHEN condition cannot reference OLD values
CREATE TRIGGER x AFTER DELETE ON memo FOR EACH ROW WHEN (new.id = 1) :f;
--> ERROR 42P17 at 58: DELETE trigger's WHEN condition cannot reference NEW values
CREATE TRIGGER x AFTER UPDATE ON memo FOR EACH ROW WHEN (id = 1) :f;
--> ERROR 42702 at 58: column reference "id" is ambiguous
CREATE TRIGGER x AFTER UPDATE ON memo FOR EACH ROW WHEN (new.id) :f;
--> ERROR 42804 at 58: argument of WHEN must be type boolean, not type integer
CREATE TRIGGER x AFTER UPDATE ON memo FOR EACH ROW WHEN (count(*) > 0) :f;
--> ERROR 42803 at 58: aggregate functions are not allowed in trigger WHEN conditions
CREATE TRIGGER x AFTER UPDATE ON memo FOR EACH ROW WHEN (new.id = (SELECT 1)) :f;
--> ERROR 0A000 at 67: cannot use subquery in trigger WHEN condition
CREATE TRIGGER x BEFORE UPDATE ON twice FOR EACH ROW WHEN (new.double > 0) :f;
--> ERROR 42P17 at 60: BEFORE trigger's WHEN condition cannot reference NEW generated columns
--> DETAIL: Column "double" is a generated column.
CREATE TRIGGER x BEFORE UPDATE ON twice FOR EACH ROW WHEN (new.* IS NULL) :f;
--> ERROR 42P17 at 60: BEFORE trigger's WHEN condition cannot reference NEW generated columns
--> DETAIL: A whole-row reference is used and the table contains generated columns.
CREATE TRIGGER x BEFORE UPDATE ON memo EXECUTE FUNCTION now();
--> ERROR 42P17: function now must return type trigger
CREATE TRIGGER x BEFORE UPDATE ON memo EXECUTE FUNCTION missing();
--> ERROR 42883: function missing() does not exist
ALTER TRIGGER whole ON memo RENAME TO sets;
--> ERROR 42710: trigger "sets" for relation "memo" already exists
ALTER TRIGGER missing ON memo RENAME TO x;
--> ERROR 42704: trigger "missing" for table "memo" does not exist
ALTER TABLE memo DISABLE TRIGGER missing;
--> ERROR 42704: trigger "missing" for table "memo" does not exist
ALTER TABLE v DISABLE TRIGGER ALL;
--> ERROR 42809: ALTER action DISABLE TRIGGER ALL cannot be performed on relation "v"
--> DETAIL: This operation is not supported for views.
DROP TRIGGER missing ON memo;
--> ERROR 42704: trigger "missing" for table "memo" does not exist
DROP TRIGGER IF EXISTS missing ON memo;
--> NOTICE: trigger "missing" for relation "memo" does not exist, skipping
--> DROP TRIGGER
DROP TRIGGER IF EXISTS missing ON missing;
--> NOTICE: relation "missing" does not exist, skipping
--> DROP TRIGGER
DROP TRIGGER IF EXISTS missing ON missing.missing;
--> NOTICE: schema "missing" does not exist, skipping
--> DROP TRIGGER

-- The triggers of foreign keys.
CREATE TABLE shelf (id int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE book (shelf int REFERENCES shelf ON DELETE CASCADE DEFERRABLE);
--> CREATE TABLE
SELECT tgrelid::regclass, tgfoid, tgtype, tgconstrrelid::regclass, tgconstrindid::regclass, tgdeferrable,
    regexp_replace(pg_get_triggerdef(oid), '\d+', '')
FROM pg_trigger WHERE tgisinternal AND tgrelid IN ('shelf'::regclass, 'book'::regclass) ORDER BY tgfoid;
--> tgrelid | tgfoid | tgtype | tgconstrrelid | tgconstrindid | tgdeferrable | regexp_replace
--> book | 1644 | 5 | shelf | shelf_pkey | t | CREATE CONSTRAINT TRIGGER "RI_ConstraintTrigger_c_" AFTER INSERT ON public.book FROM shelf DEFERRABLE INITIALLY IMMEDIATE FOR EACH ROW EXECUTE FUNCTION "RI_FKey_check_ins"()
--> book | 1645 | 17 | shelf | shelf_pkey | t | CREATE CONSTRAINT TRIGGER "RI_ConstraintTrigger_c_" AFTER UPDATE ON public.book FROM shelf DEFERRABLE INITIALLY IMMEDIATE FOR EACH ROW EXECUTE FUNCTION "RI_FKey_check_upd"()
--> shelf | 1646 | 9 | book | shelf_pkey | f | CREATE CONSTRAINT TRIGGER "RI_ConstraintTrigger_a_" AFTER DELETE ON public.shelf FROM book NOT DEFERRABLE INITIALLY IMMEDIATE FOR EACH ROW EXECUTE FUNCTION "RI_FKey_cascade_del"()
--> shelf | 1655 | 17 | book | shelf_pkey | t | CREATE CONSTRAINT TRIGGER "RI_ConstraintTrigger_a_" AFTER UPDATE ON public.shelf FROM book DEFERRABLE INITIALLY IMMEDIATE FOR EACH ROW EXECUTE FUNCTION "RI_FKey_noaction_upd"()
ALTER TABLE book DISABLE TRIGGER USER;
--> ALTER TABLE
INSERT INTO book VALUES (1);
--> ERROR 23503: insert or update on table "book" violates foreign key constraint "book_shelf_fkey"
--> DETAIL: Key (shelf)=(1) is not present in table "shelf".
ALTER TABLE book DISABLE TRIGGER ALL;
--> ALTER TABLE
INSERT INTO book VALUES (1), (2), (3);
--> INSERT 0 3
ALTER TABLE book ENABLE TRIGGER ALL;
--> ALTER TABLE
INSERT INTO book VALUES (4);
--> ERROR 23503: insert or update on table "book" violates foreign key constraint "book_shelf_fkey"
--> DETAIL: Key (shelf)=(4) is not present in table "shelf".
SELECT count(book.*) FROM book JOIN shelf ON id = book.shelf;
--> count
--> 0
INSERT INTO shelf VALUES (1), (2), (3);
--> INSERT 0 3
ALTER TABLE shelf DISABLE TRIGGER ALL;
--> ALTER TABLE
DELETE FROM shelf WHERE id = 1;
--> DELETE 1
ALTER TABLE shelf ENABLE TRIGGER ALL;
--> ALTER TABLE
SET session_replication_role = replica;
--> SET
DELETE FROM shelf WHERE id = 2;
--> DELETE 1
INSERT INTO book VALUES (5);
--> INSERT 0 1
RESET session_replication_role;
--> RESET
DELETE FROM shelf;
--> DELETE 1
SELECT * FROM book ORDER BY 1;
--> shelf
--> 1
--> 2
--> 5
DELETE FROM book;
--> DELETE 3

-- Privileges.
CREATE ROLE trigger_author;
--> CREATE ROLE
SET ROLE trigger_author;
--> SET
CREATE TRIGGER x BEFORE UPDATE ON memo :f;
--> ERROR 42501: permission denied for table memo
RESET ROLE;
--> RESET
GRANT TRIGGER ON memo TO trigger_author;
--> GRANT
SET ROLE trigger_author;
--> SET
CREATE TRIGGER x BEFORE UPDATE ON memo :f;
--> CREATE TRIGGER
DROP TRIGGER x ON memo;
--> ERROR 42501: must be owner of relation memo
ALTER TRIGGER x ON memo RENAME TO y;
--> ERROR 42501: must be owner of table memo
COMMENT ON TRIGGER x ON memo IS 'mine';
--> ERROR 42501: must be owner of relation memo
ALTER TABLE memo DISABLE TRIGGER x;
--> ERROR 42501: must be owner of table memo
SET session_replication_role = replica;
--> ERROR 42501: permission denied to set parameter "session_replication_role"
RESET ROLE;
--> RESET
DROP TABLE memo;
--> DROP TABLE
DROP ROLE trigger_author;
--> DROP ROLE
