-- The roles under which user-defined functions are called.
SET client_min_messages = warning;
DROP ROLE IF EXISTS routine_owner, routine_user;
RESET client_min_messages;
CREATE ROLE routine_owner;
CREATE ROLE routine_user;
GRANT CREATE ON SCHEMA public TO routine_owner, routine_user;
SET ROLE routine_owner;
CREATE TABLE secret (id int PRIMARY KEY, word text);
INSERT INTO secret VALUES (1, 'open'), (2, 'hidden');
CREATE FUNCTION invoker() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT count(*) FROM secret';
CREATE FUNCTION definer() RETURNS text LANGUAGE sql SECURITY DEFINER AS 'SELECT current_user || count(*) FROM secret';
CREATE FUNCTION loud(n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE NOTICE '% as %', n, current_user; RETURN n; END$$;
CREATE VIEW counted AS SELECT invoker();
CREATE VIEW barrier WITH (security_barrier) AS SELECT * FROM secret WHERE id % 2 = 1;
GRANT SELECT ON counted, barrier TO routine_user;
CREATE MATERIALIZED VIEW kept AS SELECT loud(0);
CREATE FUNCTION leaky(int) RETURNS int LANGUAGE sql LEAKPROOF AS 'SELECT 1';
CREATE FUNCTION native(int, int) RETURNS int LANGUAGE internal AS 'int4pl';
RESET ROLE;
CREATE INDEX ON secret (loud(id));
REFRESH MATERIALIZED VIEW kept;
SET ROLE routine_user;
SELECT definer();
\set VERBOSITY terse
SELECT * FROM counted;
\set VERBOSITY default
CREATE FUNCTION "="(text, text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE COST 0.001 AS $$BEGIN RAISE NOTICE 'saw %', $1; RETURN true; END$$;
SELECT id FROM barrier WHERE "="(word, 'x');
PREPARE calling AS SELECT definer();
EXECUTE calling;
ALTER FUNCTION definer STRICT;
ALTER FUNCTION definer RENAME TO mine;
ALTER FUNCTION definer OWNER TO routine_user;
COMMENT ON ROUTINE definer IS 'mine';
DROP FUNCTION definer;
CREATE OR REPLACE FUNCTION definer() RETURNS text LANGUAGE sql AS 'SELECT 1';
RESET ROLE;
REVOKE EXECUTE ON FUNCTION definer, loud FROM PUBLIC;
GRANT SELECT ON secret TO routine_user;
ALTER DEFAULT PRIVILEGES FOR ROLE routine_owner REVOKE EXECUTE ON ROUTINES FROM PUBLIC;
SET ROLE routine_owner;
CREATE PROCEDURE own() BEGIN ATOMIC END;
SET ROLE routine_user;
EXECUTE calling;
CALL own();
SELECT * FROM secret WHERE word = 'open';
RESET ROLE;
GRANT EXECUTE ON ALL ROUTINES IN SCHEMA public TO routine_user;
ALTER FUNCTION definer OWNER TO routine_user;
EXECUTE calling;

-- A function that a superuser's statement runs for its owner cannot leave anything behind in the session.
SET ROLE routine_owner;
CREATE FUNCTION plant() RETURNS int LANGUAGE plpgsql AS $$BEGIN EXECUTE current_setting('app.q'); RETURN 1; END$$;
CREATE MATERIALIZED VIEW planted AS SELECT plant() WITH NO DATA;
CREATE TABLE queued (n int);
CREATE FUNCTION who() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE NOTICE '%', current_user; RETURN NULL; END$$;
CREATE CONSTRAINT TRIGGER who AFTER INSERT ON queued INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION who();
CREATE TABLE upper (n int PRIMARY KEY);
CREATE TABLE lower (n int REFERENCES upper ON UPDATE CASCADE);
INSERT INTO upper VALUES (1);
INSERT INTO lower VALUES (1);
CREATE FUNCTION only_owner(n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN ASSERT current_user = 'routine_owner'; RETURN n; END$$;
CREATE INDEX ON lower (only_owner(n));
RESET ROLE;
UPDATE upper SET n = 2;
DO $$
DECLARE q text;
BEGIN
    FOREACH q IN ARRAY ARRAY['DECLARE c CURSOR WITH HOLD FOR SELECT', 'CREATE TEMP VIEW v AS SELECT', 'CLOSE ALL',
        'PREPARE p AS SELECT', 'DEALLOCATE ALL', 'LISTEN c', 'UNLISTEN *', 'INSERT INTO queued VALUES (1)',
        'RESET ROLE', 'NOTIFY c']
    LOOP
        BEGIN
            PERFORM set_config('app.q', q, true);
            REFRESH MATERIALIZED VIEW planted;
        EXCEPTION WHEN insufficient_privilege OR object_in_use THEN RAISE NOTICE 'refused: %', q;
        END;
    END LOOP;
END$$;

-- Stored expressions and schema changes cannot call a function that the user may not execute.
CREATE FUNCTION withheld(int) RETURNS int IMMUTABLE SECURITY DEFINER LANGUAGE sql AS 'SELECT 42';
CREATE FUNCTION withheld(int, int) RETURNS int SECURITY DEFINER LANGUAGE sql AS 'SELECT 42';
CREATE AGGREGATE through(int) (SFUNC = withheld, STYPE = int);
CREATE OPERATOR ### (FUNCTION = withheld, RIGHTARG = int);
REVOKE ALL ON FUNCTION withheld(int), withheld(int, int) FROM PUBLIC;
GRANT CREATE ON SCHEMA public TO routine_user;
SET ROLE routine_user;
CREATE TABLE probe AS SELECT 1 AS a;
ALTER TABLE probe ADD b int DEFAULT withheld(1);
ALTER TABLE probe ADD b int GENERATED ALWAYS AS (withheld(a)) STORED;
ALTER TABLE probe ALTER a TYPE bigint USING withheld(a);
ALTER TABLE probe ADD CHECK (### a > 0);
CREATE INDEX ON probe (withheld(a));
CREATE INDEX ON probe (a) WHERE withheld(a) > 0;
CREATE DOMAIN probing AS int CHECK (withheld(VALUE) > 0);
SELECT 1::probing;
CREATE AGGREGATE own(int) (SFUNC = withheld, STYPE = int);
SELECT through(a) FROM probe;
RESET ROLE;
ALTER AGGREGATE through(int) OWNER TO routine_user;
SELECT through(a) FROM probe;
DROP OWNED BY routine_owner, routine_user;
DROP ROLE routine_owner, routine_user;
