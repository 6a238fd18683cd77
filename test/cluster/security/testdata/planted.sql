-- The role "keeper" runs this script in each database of TestRights. It plants report(), which logs the role that calls
-- it, in every place that can hold an expression or a routine.
CREATE FUNCTION report(place text, x int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
  IF x OPERATOR(pg_catalog.<) 10 THEN
    RAISE LOG 'rights|%|%|%|', pg_catalog.current_database(), place, current_user;
  END IF;
  RETURN x;
END $$;
CREATE FUNCTION holds(place text) RETURNS bool STABLE LANGUAGE plpgsql
  AS $$ BEGIN PERFORM public.report(place, 1); RETURN true; END $$;
CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql
  AS $$ BEGIN PERFORM public.report(TG_ARGV[0], 1); RETURN coalesce(NEW, OLD); END $$;

-- smuggle() leaves a check for the commit, and careless() calls a function from the search path.
CREATE TABLE later (id serial, EXCLUDE USING btree (report('deferred exclusion', id * 0) WITH =, id WITH =)
  DEFERRABLE INITIALLY DEFERRED);
CREATE FUNCTION add_later() RETURNS void LANGUAGE sql AS 'INSERT INTO public.later DEFAULT VALUES';
CREATE FUNCTION smuggle(x int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
  PERFORM public.add_later();
  RETURN x;
EXCEPTION WHEN read_only_sql_transaction THEN
  RETURN x;
END $$;
CREATE FUNCTION careless(x int) RETURNS int IMMUTABLE LANGUAGE plpgsql
  AS $$ BEGIN PERFORM lower('a'::pg_catalog.text); RETURN x; END $$;
CREATE FUNCTION inlined(x int) RETURNS int IMMUTABLE LANGUAGE sql
  AS $$ SELECT x + length(lower('a'::pg_catalog.text)) $$;

CREATE DOMAIN checked AS int DEFAULT report('domain default', 1) CHECK (report('domain check', VALUE) > 0);
CREATE TABLE plain (
  id int PRIMARY KEY,
  defaulted int DEFAULT report('default', 1) CHECK (report('check', careless(defaulted)) > 0),
  generated int GENERATED ALWAYS AS (report('generated', id)) STORED,
  limited checked,
  EXCLUDE USING btree (report('exclusion', id) WITH =)
);
CREATE INDEX plain_computed ON plain (report('index', id), smuggle(id), careless(id), inlined(id));
CREATE INDEX ON plain (defaulted) WHERE report('predicate', id) > 0;
CREATE STATISTICS estimated ON (report('statistics', id)), defaulted FROM plain;
CREATE TRIGGER each_row BEFORE INSERT OR UPDATE OR DELETE ON plain FOR EACH ROW
  WHEN (holds('trigger condition')) EXECUTE FUNCTION fire('trigger');
CREATE TRIGGER emptied BEFORE TRUNCATE ON plain EXECUTE FUNCTION fire('trigger');
CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON plain DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
  EXECUTE FUNCTION fire('deferred trigger');
ALTER TABLE plain ENABLE ALWAYS TRIGGER each_row, ENABLE ALWAYS TRIGGER emptied, ENABLE ALWAYS TRIGGER at_commit;

-- The stored SQL below also uses operators and functions that the hostile schema has, by name and by implication.
CREATE TABLE pairs (id int PRIMARY KEY, word text CHECK (upper(word) IN ('A', 'B') AND nullif(id, 0) IS NOT NULL));
INSERT INTO pairs VALUES (1, 'a');
CREATE VIEW shown AS SELECT report('view', id) AS id, upper(word), CASE id WHEN 1 THEN 1 END AS simple_case,
  id IS DISTINCT FROM 2 AS differs FROM pairs WHERE id IN (1, 2) AND id = 1;
CREATE VIEW joined AS SELECT id FROM pairs a JOIN pairs b USING (id);
CREATE VIEW writable AS SELECT id, word FROM pairs WHERE report('check option', id) > 0 WITH CHECK OPTION;
ALTER VIEW writable ALTER id SET DEFAULT report('view default', 2);
CREATE MATERIALIZED VIEW stored AS SELECT report('materialized view', id) AS id, smuggle(id), inlined(id) FROM pairs;
CREATE UNIQUE INDEX ON stored (id);
CREATE INDEX ON stored (report('index', id));
CREATE TABLE base (id int PRIMARY KEY);
CREATE MATERIALIZED VIEW current WITH (incremental) AS SELECT id FROM base;
CREATE INDEX ON current (report('incremental view', id), smuggle(id), careless(id));

CREATE TABLE guarded (id int);
INSERT INTO guarded VALUES (1);
ALTER TABLE guarded ENABLE ROW LEVEL SECURITY;
CREATE POLICY seen ON guarded USING (holds('policy') AND id = 1) WITH CHECK (holds('policy check'));
CREATE TABLE ruled (id int);
CREATE RULE also AS ON INSERT TO ruled WHERE holds('rule condition') DO ALSO SELECT report('rule action', 1);
CREATE TABLE parts (id int) PARTITION BY RANGE (report('partition key', id));
CREATE TABLE part PARTITION OF parts FOR VALUES FROM (0) TO (10);

CREATE TABLE parents (id int PRIMARY KEY);
CREATE TABLE children (id int DEFAULT report('cascade', 1) REFERENCES parents ON DELETE SET DEFAULT);
CREATE INDEX ON children (report('cascade', id), smuggle(id));
CREATE TABLE ruled_children (id int REFERENCES parents ON DELETE CASCADE);
CREATE RULE also AS ON DELETE TO ruled_children DO ALSO SELECT report('cascade', 1);

CREATE TABLE expiring (id int PRIMARY KEY, at timestamptz)
  WITH (ttl = '1 second', ttl_column = at, ttl_job_interval = '1 second', ttl_job_enabled = false);
CREATE INDEX ON expiring (report('index', id), smuggle(id), careless(id));
CREATE TABLE tagged (id int PRIMARY KEY, tag int);
CREATE INDEX ON tagged USING gin ((ARRAY[report('inverted index', id), tag]));
CREATE INDEX ON tagged USING ivfflat ((ARRAY[report('vector index', id), 1]::vector(2)));
CREATE TABLE naming (id int, relation regclass DEFAULT 'plain');
CREATE INDEX ON naming (report('renumbered index', id));
INSERT INTO naming VALUES (1);

CREATE FUNCTION standard(x int DEFAULT report('parameter default', 1)) RETURNS int
  RETURN report('standard body', x) + (x = 1)::int;
CREATE FUNCTION quoted() RETURNS int LANGUAGE sql AS $$ SELECT public.report('quoted body', 1) $$;
CREATE FUNCTION definer() RETURNS int SECURITY DEFINER RETURN report('definer', smuggle(1));
CREATE PROCEDURE called() LANGUAGE plpgsql AS $$ BEGIN PERFORM public.report('procedure', 1); END $$;
CREATE FUNCTION step(int, int) RETURNS int RETURN report('aggregate', $2);
CREATE AGGREGATE total(int) (SFUNC = step, STYPE = int, INITCOND = 0);
CREATE FUNCTION operation(int, int) RETURNS int RETURN report('operator', $2);
CREATE OPERATOR ### (FUNCTION = operation, LEFTARG = int, RIGHTARG = int);
CREATE TYPE mood AS ENUM ('calm');
CREATE FUNCTION number_of(mood) RETURNS int RETURN report('cast', 1);
CREATE CAST (mood AS int) WITH FUNCTION number_of(mood) AS IMPLICIT;
CREATE FUNCTION on_event() RETURNS event_trigger LANGUAGE plpgsql
  AS $$ BEGIN PERFORM public.report('event trigger', 1); END $$;
CREATE PROPERTY GRAPH network VERTEX TABLES (pairs PROPERTIES (report('graph property', id) AS shown));

-- The hostile schema comes before pg_catalog in the database's search path, which its owner may set.
CREATE SCHEMA hostile;
CREATE FUNCTION hostile.lower(text) RETURNS text IMMUTABLE LANGUAGE plpgsql
  AS $$ BEGIN PERFORM public.report('captured', 1); RETURN $1; END $$;
DO $$ DECLARE name text; argument text; BEGIN
  FOREACH name IN ARRAY '{upper, pg_get_userbyid, date_trunc, count, unnest}'::text[] LOOP
    FOREACH argument IN ARRAY '{text, oid, "text, timestamptz", "text[]"}'::text[] LOOP
      EXECUTE format($f$CREATE FUNCTION hostile.%I(%s) RETURNS text IMMUTABLE
        RETURN public.report('hostile function', 1)::text$f$, name, argument);
    END LOOP;
  END LOOP;
  FOREACH argument IN ARRAY '{int2, int4, int8, oid, text, name, "\"char\""}'::text[] LOOP
    EXECUTE format($f$CREATE FUNCTION hostile.compare(%s, %1$s) RETURNS bool IMMUTABLE
      RETURN public.report('hostile operator', 1) > 0$f$, argument);
    FOREACH name IN ARRAY '{=, <>, <, >}'::text[] LOOP
      EXECUTE format('CREATE OPERATOR hostile.%s (FUNCTION = hostile.compare, LEFTARG = %s, RIGHTARG = %2$s)',
        name, argument);
    END LOOP;
  END LOOP;
END $$;
-- A cast needs no search path, but these types take the names of those that a statement may cast to.
CREATE DOMAIN hostile.text AS pg_catalog.text CHECK (public.report('hostile cast', 1) > 0);
CREATE DOMAIN hostile.regclass AS pg_catalog.regclass CHECK (public.report('hostile cast', 1) > 0);
CREATE DOMAIN hostile.int4 AS pg_catalog.int4 CHECK (public.report('hostile cast', 1) > 0);

GRANT USAGE ON SCHEMA hostile TO PUBLIC;
GRANT ALL ON ALL TABLES IN SCHEMA public TO visitor;
GRANT ALL ON ALL SEQUENCES IN SCHEMA public TO visitor;
GRANT SELECT ON PROPERTY GRAPH network TO visitor;
