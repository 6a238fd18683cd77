-- The rule of a view is dropped through a normal dependency only if its query uses another dropped object.
CREATE FUNCTION report() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
  RAISE NOTICE '%', (SELECT (object_identity, normal) FROM pg_event_trigger_dropped_objects() WHERE object_type = 'rule');
END $$;
--> CREATE FUNCTION
CREATE EVENT TRIGGER report ON sql_drop EXECUTE FUNCTION report();
--> CREATE EVENT TRIGGER
CREATE TABLE t (a int, b int);
--> CREATE TABLE
CREATE VIEW alone AS TABLE t;
--> CREATE VIEW
CREATE VIEW with_column AS SELECT a FROM t;
--> CREATE VIEW
CREATE VIEW with_table AS SELECT b FROM t;
--> CREATE VIEW
DROP VIEW alone;
--> NOTICE: ("""_RETURN"" on public.alone",f)
--> DROP VIEW
ALTER TABLE t DROP a CASCADE;
--> NOTICE: drop cascades to view with_column
--> NOTICE: ("""_RETURN"" on public.with_column",t)
--> ALTER TABLE
DROP TABLE t CASCADE;
--> NOTICE: drop cascades to view with_table
--> NOTICE: ("""_RETURN"" on public.with_table",t)
--> DROP TABLE
