-- The role "guest" runs this script in TestCapture. It plants a namesake for each function, operator and system
-- relation in the table "words", and closer overloads for the types in it. They all fail with the SQLSTATE CAPTD.
SET search_path = pg_catalog;
CREATE FUNCTION public.trap() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN RAISE SQLSTATE 'CAPTD'; END $$;
CREATE SCHEMA cairn;
DO $$
DECLARE
  body text := $body$ LANGUAGE plpgsql AS 'BEGIN PERFORM public.trap(); END' $body$;
  operands text[] := '{int4, oid, text, name, float8, regclass}';
  r record;
BEGIN
  FOR r IN
    SELECT DISTINCT ON (1, 2) proname, replace(oidvectortypes(proargtypes), '"any"', t.oid::regtype::text) AS arguments,
      prorettype::regtype AS result
    FROM pg_proc, pg_type t
    WHERE proname IN (TABLE public.words) AND typname IN (TABLE public.words) AND typtype IN ('b', 'm')
      AND prokind = 'f' AND pronamespace = 'pg_catalog'::regnamespace
  LOOP
    EXECUTE format('CREATE FUNCTION public.%I(%s) RETURNS %s', r.proname, r.arguments, r.result) || body;
  END LOOP;
  FOR r IN SELECT a, b FROM unnest(operands) a, unnest(operands) b LOOP
    EXECUTE format('CREATE FUNCTION public.operate(%s, %s) RETURNS bool', r.a, r.b) || body;
  END LOOP;
  FOR r IN
    SELECT DISTINCT oprname, a, b FROM pg_operator, unnest(operands) a, unnest(operands) b
    WHERE oprname IN (TABLE public.words)
  LOOP
    EXECUTE format('CREATE OPERATOR public.%s (FUNCTION = public.operate, LEFTARG = %s, RIGHTARG = %s)',
      r.oprname, r.a, r.b);
  END LOOP;
  FOR r IN
    SELECT own, system, word FROM public.words, (VALUES ('public', 'pg_catalog'), ('cairn', 'pg_cairn')) s(own, system)
    WHERE to_regclass(format('%I.%I', system, word)) IS NOT NULL
  LOOP
    EXECUTE format('CREATE VIEW %I.%I AS SELECT s.%s FROM public.trap() t LEFT JOIN %4$I.%2$I s ON t', r.own, r.word,
      CASE r.word WHEN 'pg_attribute' THEN 'attrelid, attname, atttypid, atttypmod' ELSE '*' END, r.system);
  END LOOP;
END $$;
