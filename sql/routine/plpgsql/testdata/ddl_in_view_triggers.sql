-- An INSTEAD OF trigger can change other objects.
CREATE VIEW commands AS SELECT '' AS command;
--> CREATE VIEW
CREATE FUNCTION run() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN EXECUTE NEW.command; RETURN NEW; END';
--> CREATE FUNCTION
CREATE TRIGGER run INSTEAD OF INSERT OR UPDATE ON commands FOR EACH ROW EXECUTE FUNCTION run();
--> CREATE TRIGGER
INSERT INTO commands VALUES ('CREATE TABLE t (a int)'), ('GRANT SELECT ON t, commands TO PUBLIC');
--> INSERT 0 2
UPDATE commands SET command = 'ALTER TABLE t ADD b int';
--> UPDATE 1
SELECT count(b), has_table_privilege('public', 't', 'SELECT') FROM t;
--> count | has_table_privilege
--> 0 | t
DO $$BEGIN UPDATE commands SET command = 'DROP VIEW commands'; EXCEPTION WHEN object_in_use THEN END$$;
--> DO
SELECT count(*) FROM commands;
--> count
--> 1
