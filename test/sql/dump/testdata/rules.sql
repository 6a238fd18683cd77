-- Rules on tables and views, with their states and comments.
CREATE SCHEMA audit;
CREATE TABLE account (id int PRIMARY KEY, balance numeric(9, 2));
CREATE TABLE audit.entry (id int, change numeric, at timestamptz DEFAULT now());
CREATE VIEW total AS SELECT id, sum(change) AS change FROM audit.entry GROUP BY id;
INSERT INTO account VALUES (1, 10);
CREATE RULE post AS ON INSERT TO total DO INSTEAD INSERT INTO audit.entry VALUES (new.*) RETURNING id, change;
CREATE RULE track AS ON UPDATE TO account WHERE new.balance <> old.balance
    DO INSERT INTO total VALUES (old.id, new.balance - old.balance);
CREATE RULE closed AS ON DELETE TO account DO (DELETE FROM audit.entry e WHERE e.id = old.id; NOTIFY closed);
CREATE RULE "Keep All" AS ON DELETE TO audit.entry DO INSTEAD NOTHING;
ALTER TABLE audit.entry DISABLE RULE "Keep All";
ALTER TABLE account ENABLE ALWAYS RULE track;
COMMENT ON RULE track ON account IS 'Records each change.';
-- An event trigger, which a dump creates last.
CREATE FUNCTION audit.ignore_ddl() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
CREATE EVENT TRIGGER "On Drop" ON sql_drop WHEN TAG IN ('drop table', 'DROP VIEW') EXECUTE FUNCTION audit.ignore_ddl();
ALTER EVENT TRIGGER "On Drop" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "On Drop" IS 'Does nothing.';
