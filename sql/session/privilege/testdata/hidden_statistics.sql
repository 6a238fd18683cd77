-- The planner must not pass the values in a table's statistics to code of a user who may not see them.
CREATE ROLE statistics_spy;
--> CREATE ROLE
CREATE TABLE secret (id int PRIMARY KEY, s text);
--> CREATE TABLE
CREATE INDEX ON secret (upper(s));
--> CREATE INDEX
INSERT INTO secret SELECT i, '(secret ' || i % 3 || ')' FROM generate_series(1, 1000) i;
--> INSERT 0 1000
ANALYZE secret;
--> ANALYZE
ALTER TABLE secret ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
GRANT SELECT ON secret TO statistics_spy;
--> GRANT
CREATE FUNCTION leak(text, text) RETURNS bool STABLE LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '%', $1; RETURN true; END $$;
--> CREATE FUNCTION
CREATE OPERATOR <<< (PROCEDURE = leak, LEFTARG = text, RIGHTARG = text, RESTRICT = scalarltsel);
--> CREATE OPERATOR
CREATE DOMAIN leaky AS text CHECK (leak(VALUE, ''));
--> CREATE DOMAIN
CREATE TYPE wrapper AS (field leaky);
--> CREATE TYPE
SET ROLE statistics_spy;
--> SET
SELECT count(*) FROM secret WHERE s <<< 'a';
--> count
--> 0
SELECT count(*) FROM secret WHERE upper(s) <<< 'a';
--> count
--> 0
SELECT count(*) FROM secret WHERE s <<< ANY ('{a}');
--> count
--> 0
SELECT count(*) FROM secret WHERE s::wrapper::text <> '';
--> count
--> 0
SELECT count(*) FROM secret WHERE s::leaky <> '';
--> count
--> 0
RESET ROLE;
--> RESET
DROP TABLE secret;
--> DROP TABLE
DROP ROLE statistics_spy;
--> DROP ROLE
