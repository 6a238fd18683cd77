-- A parameter of type record has the fields of its argument even if that is NULL.
CREATE TABLE t (id int, deleted bool);
--> CREATE TABLE
INSERT INTO t VALUES (1, false);
--> INSERT 0 1
CREATE FUNCTION is_deleted(r record) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN RETURN r.deleted; END $$;
--> CREATE FUNCTION
CREATE FUNCTION report() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '% %', is_deleted(OLD), is_deleted(NEW); RETURN NULL; END $$;
--> CREATE FUNCTION
CREATE TRIGGER report AFTER DELETE ON t FOR EACH ROW EXECUTE FUNCTION report();
--> CREATE TRIGGER
DELETE FROM t;
--> NOTICE: f <NULL>
--> DELETE 1
SELECT is_deleted(NULL::t);
--> is_deleted
--> NULL
