-- A superuser runs this script for TestJobRights. These functions are harmless as long as they run as their caller.
CREATE ROLE guest;
GRANT CREATE ON SCHEMA public TO guest;
CREATE TABLE vault (id serial);
INSERT INTO vault DEFAULT VALUES;
SET test.planting = on;
CREATE FUNCTION peek() RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
  IF current_setting('test.planting', true) IS NULL THEN
    PERFORM FROM public.vault;
  END IF;
  RETURN true;
END $$;
CREATE FUNCTION vault_rows() RETURNS SETOF record LANGUAGE sql AS 'TABLE public.vault';
CREATE FUNCTION evaluate() RETURNS trigger LANGUAGE plpgsql
  AS $$ BEGIN EXECUTE 'SELECT ' || TG_ARGV[0]; RETURN NULL; END $$;
CREATE FUNCTION hidden() RETURNS int IMMUTABLE RETURN 1;
REVOKE ALL ON FUNCTION hidden FROM PUBLIC;
CREATE VIEW own AS SELECT peek() AS own;
GRANT SELECT ON own TO guest;

SET ROLE guest;
CREATE FUNCTION who() RETURNS name RETURN current_user;
CREATE TABLE guests_log (who name);
CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO guests_log SELECT user; RETURN NULL; END';
CREATE TABLE guarded (id int);
ALTER TABLE guarded ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
REVOKE ALL ON guarded FROM guest;
CREATE TABLE locked (id int, v int DEFAULT hidden());
CREATE VIEW harmless AS SELECT lower(who()) FROM guests_log;
CREATE VIEW peeking AS SELECT peek();
CREATE VIEW below AS TABLE own;
CREATE VIEW revoked AS SELECT hidden();
CREATE VIEW invoker WITH (security_invoker) AS TABLE pg_authid;
RESET ROLE;
CREATE VIEW above AS TABLE peeking;

-- This is an ordinary application whose objects belong to a superuser, and on which PUBLIC has no privileges.
CREATE SCHEMA closed;
CREATE TABLE closed.counter AS SELECT 0 AS n;
CREATE FUNCTION closed.next_number() RETURNS int LANGUAGE sql AS 'UPDATE closed.counter SET n = n + 1 RETURNING n';
CREATE DOMAIN closed.known AS int CHECK (peek());
CREATE TABLE closed.orders (
  id closed.known PRIMARY KEY CHECK (peek()), serial serial, number int DEFAULT closed.next_number(),
  who name DEFAULT current_user, guest name DEFAULT who(), generated int GENERATED ALWAYS AS (id + hidden()) STORED);
CREATE INDEX ON closed.orders ((id > 0 AND peek()));
CREATE TABLE closed.audit (id serial, event text);
CREATE MATERIALIZED VIEW closed.total AS SELECT count(*) FROM closed.audit;
CREATE MATERIALIZED VIEW closed.events WITH (incremental) AS SELECT count(*) FROM closed.audit;
ALTER TABLE closed.counter ENABLE ROW LEVEL SECURITY;
CREATE PROCEDURE closed.record(text) BEGIN ATOMIC INSERT INTO closed.audit (event) VALUES ($1); END;
CREATE TYPE closed.mood AS ENUM ('calm');
CREATE FUNCTION closed.is_known(closed.mood) RETURNS bool RETURN peek();
CREATE CAST (closed.mood AS bool) WITH FUNCTION closed.is_known;
CREATE FUNCTION closed.step(bool, bool) RETURNS bool RETURN peek();
CREATE OPERATOR ### (FUNCTION = closed.step, LEFTARG = bool, RIGHTARG = bool);
CREATE AGGREGATE closed.fold(bool) (SFUNC = closed.step, STYPE = bool);
CREATE FUNCTION closed.audit() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  latest closed.audit.id%TYPE;
BEGIN
  CALL closed.record(TG_ARGV[0]);
  EXECUTE format('SELECT FROM closed.audit WHERE event = %L', TG_ARGV[0]);
  ASSERT (SELECT closed.fold('calm'::closed.mood::bool ### true)) AND who() = 'guest';
  ASSERT EXISTS (SELECT FROM information_schema.columns WHERE table_name = TG_TABLE_NAME);
  ASSERT has_table_privilege(TG_RELID, 'INSERT');
  latest := currval('closed.audit_id_seq');
  REFRESH MATERIALIZED VIEW closed.total;
  RETURN NULL;
END $$;
CREATE TRIGGER audit AFTER INSERT ON closed.orders FOR EACH ROW WHEN (peek())
  EXECUTE FUNCTION closed.audit('immediate');
CREATE CONSTRAINT TRIGGER late AFTER INSERT ON closed.orders INITIALLY DEFERRED FOR EACH ROW
  EXECUTE FUNCTION closed.audit('deferred');
CREATE TRIGGER log AFTER INSERT ON closed.orders EXECUTE FUNCTION log();
REVOKE ALL ON ALL ROUTINES IN SCHEMA closed FROM PUBLIC;

CREATE TABLE promoting (id int);
CREATE FUNCTION promote() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN ALTER ROLE guest SUPERUSER; RETURN NULL; END';
CREATE TRIGGER promote AFTER INSERT ON promoting EXECUTE FUNCTION promote();
