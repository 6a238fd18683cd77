-- Cairn only
-- No temporary domain takes the place of any built-in type. The name is refused.
DO $$
DECLARE
  t record;
  use text;
  found oid;
  refused int := 0;
BEGIN
  FOR t IN SELECT oid, typname FROM pg_type WHERE oid < 10000 AND typtype <> 'c' AND typname !~ '^_' LOOP
    FOREACH use IN ARRAY ARRAY['SELECT pg_typeof(NULL::%I)', $q$SELECT pg_catalog.to_regtype('%I')$q$] LOOP
      BEGIN
        EXECUTE format('CREATE DOMAIN pg_temp.%I AS integer', t.typname);
        EXECUTE format(use, t.typname) INTO found;
        RAISE WARNING '% means %', t.typname, found;
        RAISE no_data_found;
      EXCEPTION
        WHEN feature_not_supported THEN refused := refused + 1;
        WHEN no_data_found THEN NULL;
      END;
    END LOOP;
  END LOOP;
  RAISE NOTICE 'more than 100 refusals: %', refused > 100;
END $$;
--> NOTICE: more than 100 refusals: t
--> DO
CREATE FUNCTION label() RETURNS text LANGUAGE plpgsql SECURITY DEFINER SET search_path = ''
  AS 'DECLARE s text := 1; BEGIN RETURN s; END';
--> CREATE FUNCTION
CREATE DOMAIN pg_temp.text AS pg_catalog.text CHECK (false);
--> CREATE DOMAIN
SELECT label();
--> ERROR 0A000 at 11: hiding the built-in type "text" is not supported
--> HINT: The search path has another type of this name before pg_catalog. Qualify the name.
--> QUERY: DECLARE s text := 1; BEGIN RETURN s; END
--> CONTEXT: compilation of PL/pgSQL function "label" near line 1
