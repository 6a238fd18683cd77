-- Triggers of every kind, with their states, conditions and comments.
CREATE SCHEMA audit;
CREATE FUNCTION audit.stamp() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.changes := coalesce(OLD.changes, 0) + 1;
    RETURN NEW;
END $$;
CREATE FUNCTION nothing() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE FUNCTION is_large(n int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN n > 9; END';
CREATE TABLE shelf (id int PRIMARY KEY);
CREATE TABLE book (id int PRIMARY KEY, shelf int REFERENCES shelf, title text, words tsvector, changes int);
CREATE VIEW titles AS SELECT DISTINCT title FROM book;

CREATE TRIGGER stamp BEFORE INSERT OR UPDATE OF title, shelf ON book FOR EACH ROW EXECUTE FUNCTION audit.stamp();
CREATE TRIGGER "index words" BEFORE INSERT ON book FOR EACH ROW
    EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.english', title);
CREATE TRIGGER changed AFTER UPDATE ON book FOR EACH ROW WHEN (old.* IS DISTINCT FROM new.* AND is_large(new.id))
    EXECUTE FUNCTION nothing('it''s', 2);
CREATE TRIGGER sets AFTER UPDATE ON book REFERENCING OLD TABLE stale NEW TABLE fresh EXECUTE FUNCTION nothing();
CREATE TRIGGER emptied BEFORE TRUNCATE ON book EXECUTE FUNCTION nothing();
CREATE CONSTRAINT TRIGGER late AFTER DELETE ON book FROM shelf INITIALLY DEFERRED FOR EACH ROW
    EXECUTE FUNCTION nothing();
CREATE TRIGGER through INSTEAD OF INSERT OR DELETE ON titles FOR EACH ROW EXECUTE FUNCTION nothing();
ALTER TABLE book DISABLE TRIGGER emptied, ENABLE REPLICA TRIGGER sets, ENABLE ALWAYS TRIGGER late;
COMMENT ON TRIGGER stamp ON book IS 'Counts the changes.';
COMMENT ON TRIGGER through ON titles IS 'Ignores the changes.';

INSERT INTO shelf VALUES (1);
INSERT INTO book VALUES (1, 1, 'Stones');
UPDATE book SET title = 'Rivers';
