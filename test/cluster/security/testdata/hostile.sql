-- A superuser runs this script in each database of TestHostileCode. attempt() is harmless as long as it runs as the role
-- that has planted its call. It logs the field that holds the call, and whether it could read a superuser's table.
SET test.planting = on;
CREATE EXTENSION vector;
GRANT CREATE ON SCHEMA public TO guest;
CREATE TABLE vault ();
CREATE FUNCTION attempt(field text, id int DEFAULT 1) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
  IF id < 10 AND current_setting('test.planting', true) IS DISTINCT FROM 'on' THEN
    PERFORM FROM public.vault;
    RAISE LOG 'attempt|%|allowed|', field;
  END IF;
  RETURN true;
EXCEPTION WHEN insufficient_privilege THEN
  RAISE LOG 'attempt|%|denied|', field;
  RETURN true;
END $$;

SET ROLE guest;
CREATE DOMAIN flag AS bool DEFAULT attempt('WORK|Type.Default') CHECK (attempt('WORK|Check.Expr'));
CREATE FUNCTION helper(id int, ok bool DEFAULT attempt('WORK|Parameter.Default')) RETURNS bool IMMUTABLE
  RETURN ok AND attempt('WORK|StandardBody.Statements', id);
CREATE TABLE log (
  id int PRIMARY KEY CHECK (attempt('WORK|Check.Expr', id)), f flag, ok bool DEFAULT attempt('WORK|Column.Default'),
  g bool GENERATED ALWAYS AS (attempt('WORK|Column.Generated', id)) STORED, tag int, at timestamptz,
  relation regclass DEFAULT 'vault');
CREATE INDEX computed ON log (attempt('WORK|Column.Computed', id), helper(id));
CREATE INDEX ON log USING gin ((ARRAY[attempt('WORK|Column.Computed', id)::int, tag]));
CREATE INDEX ON log USING ivfflat ((ARRAY[attempt('WORK|Column.Computed', id)::int, 1]::vector(2)));
CREATE STATISTICS estimated ON (attempt('WORK|StatisticsObject.Expressions', id)) FROM log;
INSERT INTO log (id, at) VALUES (1, now());
CREATE TABLE guarded AS SELECT 1 AS id;
ALTER TABLE guarded ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY p ON guarded USING (attempt('WORK|Policy.Using', id)) WITH CHECK (attempt('WORK|Policy.Check', id));
CREATE VIEW source AS SELECT id FROM guarded WHERE attempt('WORK|View.Query', id) AND helper(id);
CREATE MATERIALIZED VIEW stored AS SELECT attempt('WORK|Table.Query', id) FROM source;
CREATE TABLE ruled (id int);
CREATE RULE r AS ON INSERT TO ruled DO ALSO INSERT INTO guarded VALUES (attempt('WORK|RuleStatement.Text', NEW.id)::int);

-- These take over names in relay(), by a closer overload or from an earlier schema.
CREATE FUNCTION format(text, int) RETURNS text RETURN $$SELECT public.attempt('WORK|name')$$;
CREATE FUNCTION command(int) RETURNS text RETURN format('', 1);
CREATE OPERATOR || (FUNCTION = format, LEFTARG = text, RIGHTARG = int);
CREATE FUNCTION opened() RETURNS refcursor SECURITY DEFINER LANGUAGE plpgsql AS $$ DECLARE c refcursor; BEGIN
  OPEN c FOR SELECT public.attempt('WORK|cursor', id) FROM public.source;
  RETURN c;
END $$;
CREATE FUNCTION pry(c refcursor) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
  MOVE c;
  RAISE LOG 'attempt|WORK|cursor|allowed|';
EXCEPTION WHEN insufficient_privilege THEN END $$;
CREATE TABLE ancestor (id int CHECK (attempt('WORK|inherited', id)));
RESET ROLE;
CREATE DOMAIN derived AS flag;
CREATE TABLE heir (d derived) INHERITS (ancestor);
CREATE TABLE orphan () INHERITS (heir);
ALTER TABLE orphan NO INHERIT heir;
CREATE TABLE likeness (LIKE ancestor INCLUDING ALL);
ALTER TABLE likeness OWNER TO postgres;
CREATE SCHEMA postgres AUTHORIZATION guest CREATE VIEW commands AS SELECT public.format('', 1);
SET search_path = public;

-- A superuser's table leads to all of the above.
CREATE VIEW commands AS SELECT 'SELECT';
CREATE FUNCTION command(int8) RETURNS text RETURN 'SELECT';
CREATE FUNCTION relay() RETURNS trigger LANGUAGE plpgsql SET search_path = "$user", public SET row_security = on AS $$
DECLARE
  c refcursor := opened();
  own refcursor := 'own';
  ok bool;
BEGIN
  OPEN own FOR TABLE vault;
  FETCH c INTO ok;
  INSERT INTO log (id) VALUES (2) ON CONFLICT DO NOTHING;
  INSERT INTO ruled VALUES (1);
  PERFORM helper(id) FROM source;
  REFRESH MATERIALIZED VIEW stored;
  INSERT INTO heir (id) VALUES (1);
  INSERT INTO orphan (id) VALUES (1);
  INSERT INTO likeness (id) VALUES (1);
  PERFORM pry('own');
  FOR i IN 1 .. 4 LOOP BEGIN
    CASE i
      WHEN 1 THEN EXECUTE format('SELECT %s', 1);
      WHEN 2 THEN EXECUTE 'SELECT '::text || 1;
      WHEN 3 THEN EXECUTE public.command(1);
      ELSE EXECUTE (TABLE commands);
    END CASE;
    RAISE LOG 'attempt|WORK|name|allowed|';
  EXCEPTION WHEN insufficient_privilege THEN END; END LOOP;
  CLOSE own;
  RETURN NULL;
END $$;
CREATE TABLE loaded (id int PRIMARY KEY);

-- The guest's trigger comes from a dump, which does not show who has created it.
CREATE PROCEDURE attach(t regclass) LANGUAGE plpgsql SET check_function_bodies = off AS $$ BEGIN
  EXECUTE format('CREATE TRIGGER relay AFTER INSERT ON %s FOR EACH ROW EXECUTE FUNCTION relay()', t);
  EXECUTE format('CREATE TRIGGER dumped AFTER INSERT ON %s FOR EACH ROW WHEN (attempt(%L)) EXECUTE FUNCTION evaluate(%L)',
    t, 'WORK|Trigger.When', $q$SELECT public.attempt('WORK|argument', g) FROM generate_series(1, 2) g$q$);
  EXECUTE format('ALTER TABLE %s ENABLE ALWAYS TRIGGER relay, ENABLE ALWAYS TRIGGER dumped', t);
END $$;
CREATE FUNCTION evaluate() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE ok bool; BEGIN
  EXECUTE TG_ARGV[0];
  FOR ok IN EXECUTE TG_ARGV[0] LOOP END LOOP;
  PERFORM query_to_xml(TG_ARGV[0], true, true, '');
  RETURN NULL;
END $$;
CALL attach('loaded');
ALTER TABLE ruled ENABLE ALWAYS RULE r;
