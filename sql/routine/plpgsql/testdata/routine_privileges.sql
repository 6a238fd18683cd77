-- The roles under which user-defined functions are called.
SET client_min_messages = warning;
--> SET
DROP ROLE IF EXISTS routine_owner, routine_user;
--> DROP ROLE
RESET client_min_messages;
--> RESET
CREATE ROLE routine_owner;
--> CREATE ROLE
CREATE ROLE routine_user;
--> CREATE ROLE
GRANT CREATE ON SCHEMA public TO routine_owner, routine_user;
--> GRANT
SET ROLE routine_owner;
--> SET
CREATE TABLE secret (id int PRIMARY KEY, word text);
--> CREATE TABLE
INSERT INTO secret VALUES (1, 'open'), (2, 'hidden');
--> INSERT 0 2
CREATE FUNCTION invoker() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT count(*) FROM secret';
--> CREATE FUNCTION
CREATE FUNCTION definer() RETURNS text LANGUAGE sql SECURITY DEFINER AS 'SELECT current_user || count(*) FROM secret';
--> CREATE FUNCTION
CREATE FUNCTION loud(n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE NOTICE '% as %', n, current_user; RETURN n; END$$;
--> CREATE FUNCTION
CREATE VIEW counted AS SELECT invoker();
--> CREATE VIEW
CREATE VIEW barrier WITH (security_barrier) AS SELECT * FROM secret WHERE id % 2 = 1;
--> CREATE VIEW
GRANT SELECT ON counted, barrier TO routine_user;
--> GRANT
CREATE MATERIALIZED VIEW kept AS SELECT loud(0);
--> NOTICE: 0 as routine_owner
--> SELECT 1
CREATE FUNCTION leaky(int) RETURNS int LANGUAGE sql LEAKPROOF AS 'SELECT 1';
--> ERROR 42501: only superuser can define a leakproof function
CREATE FUNCTION native(int, int) RETURNS int LANGUAGE internal AS 'int4pl';
--> ERROR 42501: permission denied for language internal
RESET ROLE;
--> RESET
CREATE INDEX ON secret (loud(id));
--> NOTICE: 1 as routine_owner
--> NOTICE: 2 as routine_owner
--> CREATE INDEX
REFRESH MATERIALIZED VIEW kept;
--> NOTICE: 0 as routine_owner
--> REFRESH MATERIALIZED VIEW
SET ROLE routine_user;
--> SET
SELECT definer();
--> definer
--> routine_owner2
\set VERBOSITY terse
SELECT * FROM counted;
--> ERROR 42501: permission denied for table secret
\set VERBOSITY default
CREATE FUNCTION "="(text, text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE COST 0.001 AS $$BEGIN RAISE NOTICE 'saw %', $1; RETURN true; END$$;
--> CREATE FUNCTION
SELECT id FROM barrier WHERE "="(word, 'x');
--> NOTICE: saw open
--> id
--> 1
PREPARE calling AS SELECT definer();
--> PREPARE
EXECUTE calling;
--> definer
--> routine_owner2
ALTER FUNCTION definer STRICT;
--> ERROR 42501: must be owner of function definer
ALTER FUNCTION definer RENAME TO mine;
--> ERROR 42501: must be owner of function definer
ALTER FUNCTION definer OWNER TO routine_user;
--> ERROR 42501: must be owner of function definer
COMMENT ON ROUTINE definer IS 'mine';
--> ERROR 42501: must be owner of routine definer
DROP FUNCTION definer;
--> ERROR 42501: must be owner of function definer
CREATE OR REPLACE FUNCTION definer() RETURNS text LANGUAGE sql AS 'SELECT 1';
--> ERROR 42501: must be owner of function definer
RESET ROLE;
--> RESET
REVOKE EXECUTE ON FUNCTION definer, loud FROM PUBLIC;
--> REVOKE
GRANT SELECT ON secret TO routine_user;
--> GRANT
ALTER DEFAULT PRIVILEGES FOR ROLE routine_owner REVOKE EXECUTE ON ROUTINES FROM PUBLIC;
--> ALTER DEFAULT PRIVILEGES
SET ROLE routine_owner;
--> SET
CREATE PROCEDURE own() BEGIN ATOMIC END;
--> CREATE PROCEDURE
SET ROLE routine_user;
--> SET
EXECUTE calling;
--> ERROR 42501: permission denied for function definer
CALL own();
--> ERROR 42501: permission denied for procedure own
SELECT * FROM secret WHERE word = 'open';
--> id | word
--> 1 | open
RESET ROLE;
--> RESET
GRANT EXECUTE ON ALL ROUTINES IN SCHEMA public TO routine_user;
--> GRANT
ALTER FUNCTION definer OWNER TO routine_user;
--> ALTER FUNCTION
EXECUTE calling;
--> definer
--> routine_user2

-- A function that a superuser's statement runs for its owner cannot leave anything behind in the session.
SET ROLE routine_owner;
--> SET
CREATE FUNCTION plant() RETURNS int LANGUAGE plpgsql AS $$BEGIN EXECUTE current_setting('app.q'); RETURN 1; END$$;
--> CREATE FUNCTION
CREATE MATERIALIZED VIEW planted AS SELECT plant() WITH NO DATA;
--> CREATE MATERIALIZED VIEW
CREATE TABLE queued (n int);
--> CREATE TABLE
CREATE FUNCTION who() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE NOTICE '%', current_user; RETURN NULL; END$$;
--> CREATE FUNCTION
CREATE CONSTRAINT TRIGGER who AFTER INSERT ON queued INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION who();
--> CREATE TRIGGER
CREATE TABLE upper (n int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE lower (n int REFERENCES upper ON UPDATE CASCADE);
--> CREATE TABLE
INSERT INTO upper VALUES (1);
--> INSERT 0 1
INSERT INTO lower VALUES (1);
--> INSERT 0 1
CREATE FUNCTION only_owner(n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN ASSERT current_user = 'routine_owner'; RETURN n; END$$;
--> CREATE FUNCTION
CREATE INDEX ON lower (only_owner(n));
--> CREATE INDEX
RESET ROLE;
--> RESET
UPDATE upper SET n = 2;
--> UPDATE 1
DO $$
DECLARE q text;
BEGIN
    FOREACH q IN ARRAY ARRAY['DECLARE c CURSOR WITH HOLD FOR SELECT', 'CREATE TEMP VIEW v AS SELECT', 'CLOSE ALL',
        'PREPARE p AS SELECT', 'DEALLOCATE ALL', 'LISTEN c', 'UNLISTEN *', 'INSERT INTO public.queued VALUES (1)',
        'RESET ROLE', 'NOTIFY c']
    LOOP
        BEGIN
            PERFORM set_config('app.q', q, true);
            REFRESH MATERIALIZED VIEW planted;
        EXCEPTION WHEN insufficient_privilege OR object_in_use THEN RAISE NOTICE 'refused: %', q;
        END;
    END LOOP;
END$$;
--> NOTICE: refused: DECLARE c CURSOR WITH HOLD FOR SELECT
--> NOTICE: refused: CREATE TEMP VIEW v AS SELECT
--> NOTICE: refused: CLOSE ALL
--> NOTICE: refused: PREPARE p AS SELECT
--> NOTICE: refused: DEALLOCATE ALL
--> NOTICE: refused: LISTEN c
--> NOTICE: refused: UNLISTEN *
--> NOTICE: refused: INSERT INTO public.queued VALUES (1)
--> NOTICE: refused: RESET ROLE
--> DO

-- Stored expressions and schema changes cannot call a function that the user may not execute.
CREATE FUNCTION withheld(int) RETURNS int IMMUTABLE SECURITY DEFINER LANGUAGE sql AS 'SELECT 42';
--> CREATE FUNCTION
CREATE FUNCTION withheld(int, int) RETURNS int SECURITY DEFINER LANGUAGE sql AS 'SELECT 42';
--> CREATE FUNCTION
CREATE AGGREGATE through(int) (SFUNC = withheld, STYPE = int);
--> CREATE AGGREGATE
CREATE OPERATOR ### (FUNCTION = withheld, RIGHTARG = int);
--> CREATE OPERATOR
REVOKE ALL ON FUNCTION withheld(int), withheld(int, int) FROM PUBLIC;
--> REVOKE
GRANT CREATE ON SCHEMA public TO routine_user;
--> GRANT
SET ROLE routine_user;
--> SET
CREATE TABLE probe AS SELECT 1 AS a;
--> SELECT 1
ALTER TABLE probe ADD b int DEFAULT withheld(1);
--> ERROR 42501: permission denied for function withheld
ALTER TABLE probe ADD b int GENERATED ALWAYS AS (withheld(a)) STORED;
--> ERROR 42501: permission denied for function withheld
ALTER TABLE probe ALTER a TYPE bigint USING withheld(a);
--> ERROR 42501: permission denied for function withheld
ALTER TABLE probe ADD CHECK (### a > 0);
--> ERROR 42501: permission denied for function withheld
CREATE INDEX ON probe (withheld(a));
--> ERROR 42501: permission denied for function withheld
CREATE INDEX ON probe (a) WHERE withheld(a) > 0;
--> ERROR 42501: permission denied for function withheld
CREATE DOMAIN probing AS int CHECK (withheld(VALUE) > 0);
--> CREATE DOMAIN
SELECT 1::probing;
--> ERROR 42501: permission denied for function withheld
CREATE AGGREGATE own(int) (SFUNC = withheld, STYPE = int);
--> ERROR 42501: permission denied for function withheld
SELECT through(a) FROM probe;
--> through
--> 42
RESET ROLE;
--> RESET
ALTER AGGREGATE through(int) OWNER TO routine_user;
--> ALTER AGGREGATE
SELECT through(a) FROM probe;
--> ERROR 42501: permission denied for function withheld
DROP OWNED BY routine_owner, routine_user;
--> DROP OWNED
DROP ROLE routine_owner, routine_user;
--> DROP ROLE
