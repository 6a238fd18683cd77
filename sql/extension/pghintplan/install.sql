-- Hints need no extension. This table exists so that a dump in which it is empty can be restored, from any version of
-- pg_hint_plan. It refuses rows, because they would have no effect: PostgreSQL's query IDs differ from Cairn's.
CREATE TABLE hints (id serial PRIMARY KEY, query_id int8, norm_query_string text, application_name text, hints text);

GRANT USAGE ON SCHEMA @extschema@ TO PUBLIC;
GRANT SELECT ON hints TO PUBLIC;

CREATE FUNCTION refuse_hint() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE feature_not_supported USING MESSAGE = 'the hint table of pg_hint_plan is not supported by Cairn',
        HINT = 'Use cairn.pin_plan() instead.';
END $$;

CREATE TRIGGER refuse_hint BEFORE INSERT ON hints FOR EACH ROW EXECUTE FUNCTION refuse_hint();
