-- Defining, describing and dropping triggers, the built-in trigger functions, and switching off foreign keys.
CREATE TABLE note (id int PRIMARY KEY, gone int, title text, body varchar(80), words tsvector, config regconfig);
ALTER TABLE note DROP COLUMN gone;
CREATE VIEW note_view AS SELECT id, title FROM note;
CREATE SEQUENCE note_ids;
CREATE TRIGGER index_words BEFORE INSERT OR UPDATE OF title, body ON note FOR EACH ROW
    EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.english', title, body);
CREATE TRIGGER "Z last" BEFORE UPDATE ON note FOR EACH ROW WHEN (old.id > 0 AND new.title <> 'it''s')
    EXECUTE PROCEDURE suppress_redundant_updates_trigger();
CREATE TRIGGER whole AFTER UPDATE ON note FOR EACH ROW WHEN (old.* IS DISTINCT FROM new.* AND false)
    EXECUTE FUNCTION suppress_redundant_updates_trigger(1, 2.5, 'a''b');
CREATE TRIGGER sets AFTER UPDATE ON note REFERENCING NEW TABLE AS fresh OLD TABLE stale WHEN (1 > 2)
    EXECUTE FUNCTION suppress_redundant_updates_trigger();
CREATE TABLE other (n int);
CREATE CONSTRAINT TRIGGER late AFTER DELETE ON note FROM other DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
    WHEN (old IS NULL) EXECUTE FUNCTION suppress_redundant_updates_trigger();
CREATE TRIGGER through INSTEAD OF DELETE OR INSERT ON note_view FOR EACH ROW
    EXECUTE FUNCTION suppress_redundant_updates_trigger();
INSERT INTO note (id, title, body) VALUES (1, 'Running cats', 'jumped over'), (2, NULL, 'dogs') RETURNING words;
UPDATE note SET title = title;
UPDATE note SET body = 'horses' WHERE id = 1 RETURNING words;
UPDATE note SET words = NULL WHERE id = 1 RETURNING words;
INSERT INTO note (id, title) VALUES (1, 'mice') ON CONFLICT (id) DO UPDATE SET title = excluded.title RETURNING words;
INSERT INTO note (id, title) VALUES (1, 'mice') ON CONFLICT (id) DO UPDATE SET title = excluded.title RETURNING words;
INSERT INTO note_view VALUES (3, 'x');
EXPLAIN (COSTS OFF) INSERT INTO note_view VALUES (3, 'x');
CREATE OR REPLACE TRIGGER index_words BEFORE INSERT ON note FOR EACH ROW
    EXECUTE FUNCTION tsvector_update_trigger_column(words, config, title);
INSERT INTO note (id, title, config) VALUES (3, 'Running', 'simple') RETURNING words;
INSERT INTO note (id, title) VALUES (4, 'Running');

COMMENT ON TRIGGER whole ON note IS 'never fires';
COMMENT ON CONSTRAINT late ON note IS 'at commit';
ALTER TABLE note DISABLE TRIGGER whole, ENABLE REPLICA TRIGGER sets, ENABLE ALWAYS TRIGGER late;
ALTER TABLE note RENAME COLUMN title TO heading;
ALTER TABLE note RENAME TO memo;
ALTER TRIGGER late ON memo RENAME TO later;
\d memo
\d note_view
SELECT tgname, tgtype, tgenabled, tgnargs, tgattr, tgargs, tgconstrrelid::regclass, tgdeferrable, tgoldtable,
    tgfoid::regproc, obj_description(oid, 'pg_trigger'), pg_get_triggerdef(oid)
FROM pg_trigger WHERE tgrelid IN ('memo'::regclass, 'note_view'::regclass) ORDER BY 1;
SELECT conname, contype, condeferrable, conkey, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint')
FROM pg_constraint WHERE conrelid = 'memo'::regclass ORDER BY 1;
SELECT trigger_name, event_manipulation, event_object_table, action_order, action_condition, action_statement,
    action_orientation, action_timing, action_reference_new_table
FROM information_schema.triggers WHERE event_object_table IN ('memo', 'note_view') ORDER BY 1, 2;
SELECT relname, relhastriggers FROM pg_class WHERE relname IN ('memo', 'note_view', 'other') ORDER BY 1;
SELECT is_trigger_insertable_into, is_trigger_updatable FROM information_schema.views WHERE table_name = 'note_view';

-- Dependencies.
CREATE TRIGGER on_body BEFORE UPDATE OF body ON memo FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
SELECT trigger_name, event_object_column FROM information_schema.triggered_update_columns
WHERE event_object_table = 'memo';
DROP VIEW note_view;
ALTER TABLE memo ALTER body TYPE text;
ALTER TABLE memo ALTER heading TYPE varchar;
ALTER TABLE memo DROP heading;
ALTER TABLE memo DROP body CASCADE;
ALTER TABLE memo DROP CONSTRAINT late;
ALTER TABLE memo DROP config, ADD extra int;
CREATE TYPE tone AS ENUM ('low');
CREATE TRIGGER toned BEFORE UPDATE ON memo FOR EACH ROW WHEN (new.heading::tone = 'low')
    EXECUTE FUNCTION suppress_redundant_updates_trigger();
ALTER TYPE tone RENAME VALUE 'low' TO 'deep';
SELECT pg_get_triggerdef(oid, true) FROM pg_trigger WHERE tgname IN ('toned', 'whole') ORDER BY 1;
DROP TYPE tone;
DROP TYPE tone CASCADE;
DROP TABLE other;
SELECT tgname FROM pg_trigger WHERE tgrelid = 'memo'::regclass ORDER BY 1;

-- Mistakes.
\set f 'EXECUTE FUNCTION suppress_redundant_updates_trigger()'
CREATE VIEW v AS SELECT 1 AS n;
CREATE TABLE twice (n int, double int GENERATED ALWAYS AS (2 * n) STORED);
CREATE TRIGGER whole BEFORE UPDATE ON memo :f;
CREATE TRIGGER x INSTEAD OF UPDATE ON memo FOR EACH ROW :f;
CREATE TRIGGER x BEFORE UPDATE ON v FOR EACH ROW :f;
CREATE TRIGGER x BEFORE TRUNCATE ON v :f;
CREATE TRIGGER x INSTEAD OF UPDATE ON v :f;
CREATE TRIGGER x INSTEAD OF UPDATE OF n ON v FOR EACH ROW :f;
CREATE TRIGGER x BEFORE UPDATE ON note_ids :f;
CREATE TRIGGER x BEFORE UPDATE ON pg_class :f;
CREATE TRIGGER x BEFORE TRUNCATE ON memo FOR EACH ROW :f;
CREATE TRIGGER x BEFORE UPDATE OF id, id ON memo :f;
CREATE TRIGGER x BEFORE UPDATE OF missing ON memo :f;
CREATE TRIGGER x BEFORE UPDATE ON memo REFERENCING NEW TABLE n :f;
CREATE TRIGGER x AFTER INSERT ON memo REFERENCING OLD TABLE n :f;
CREATE TRIGGER x AFTER INSERT OR UPDATE ON memo REFERENCING NEW TABLE n :f;
CREATE TRIGGER x AFTER UPDATE ON memo REFERENCING NEW TABLE n OLD TABLE n :f;
CREATE TRIGGER x AFTER UPDATE ON memo WHEN (new.id = 1) :f;
CREATE TRIGGER x AFTER INSERT ON memo FOR EACH ROW WHEN (old.id = 1) :f;
CREATE TRIGGER x AFTER DELETE ON memo FOR EACH ROW WHEN (new.id = 1) :f;
CREATE TRIGGER x AFTER UPDATE ON memo FOR EACH ROW WHEN (id = 1) :f;
CREATE TRIGGER x AFTER UPDATE ON memo FOR EACH ROW WHEN (new.id) :f;
CREATE TRIGGER x AFTER UPDATE ON memo FOR EACH ROW WHEN (count(*) > 0) :f;
CREATE TRIGGER x AFTER UPDATE ON memo FOR EACH ROW WHEN (new.id = (SELECT 1)) :f;
CREATE TRIGGER x BEFORE UPDATE ON twice FOR EACH ROW WHEN (new.double > 0) :f;
CREATE TRIGGER x BEFORE UPDATE ON twice FOR EACH ROW WHEN (new.* IS NULL) :f;
CREATE TRIGGER x BEFORE UPDATE ON memo EXECUTE FUNCTION now();
CREATE TRIGGER x BEFORE UPDATE ON memo EXECUTE FUNCTION missing();
ALTER TRIGGER whole ON memo RENAME TO sets;
ALTER TRIGGER missing ON memo RENAME TO x;
ALTER TABLE memo DISABLE TRIGGER missing;
ALTER TABLE v DISABLE TRIGGER ALL;
DROP TRIGGER missing ON memo;
DROP TRIGGER IF EXISTS missing ON memo;
DROP TRIGGER IF EXISTS missing ON missing;
DROP TRIGGER IF EXISTS missing ON missing.missing;

-- The triggers of foreign keys.
CREATE TABLE shelf (id int PRIMARY KEY);
CREATE TABLE book (shelf int REFERENCES shelf ON DELETE CASCADE DEFERRABLE);
SELECT tgrelid::regclass, tgfoid, tgtype, tgconstrrelid::regclass, tgconstrindid::regclass, tgdeferrable,
    regexp_replace(pg_get_triggerdef(oid), '\d+', '')
FROM pg_trigger WHERE tgisinternal AND tgrelid IN ('shelf'::regclass, 'book'::regclass) ORDER BY tgfoid;
ALTER TABLE book DISABLE TRIGGER USER;
INSERT INTO book VALUES (1);
ALTER TABLE book DISABLE TRIGGER ALL;
INSERT INTO book VALUES (1), (2), (3);
ALTER TABLE book ENABLE TRIGGER ALL;
INSERT INTO book VALUES (4);
SELECT count(book.*) FROM book JOIN shelf ON id = book.shelf;
INSERT INTO shelf VALUES (1), (2), (3);
ALTER TABLE shelf DISABLE TRIGGER ALL;
DELETE FROM shelf WHERE id = 1;
ALTER TABLE shelf ENABLE TRIGGER ALL;
SET session_replication_role = replica;
DELETE FROM shelf WHERE id = 2;
INSERT INTO book VALUES (5);
RESET session_replication_role;
DELETE FROM shelf;
SELECT * FROM book ORDER BY 1;
DELETE FROM book;

-- Privileges.
CREATE ROLE trigger_author;
SET ROLE trigger_author;
CREATE TRIGGER x BEFORE UPDATE ON memo :f;
RESET ROLE;
GRANT TRIGGER ON memo TO trigger_author;
SET ROLE trigger_author;
CREATE TRIGGER x BEFORE UPDATE ON memo :f;
DROP TRIGGER x ON memo;
ALTER TRIGGER x ON memo RENAME TO y;
COMMENT ON TRIGGER x ON memo IS 'mine';
ALTER TABLE memo DISABLE TRIGGER x;
SET session_replication_role = replica;
RESET ROLE;
DROP TABLE memo;
DROP ROLE trigger_author;
