-- Domains, functions and constraints depend on the sequences and types that their expressions name.
CREATE SCHEMA old;
CREATE SEQUENCE old.s;
CREATE DOMAIN old.d AS bigint DEFAULT nextval('old.s');
CREATE DOMAIN derived AS old.d;
CREATE DOMAIN altered AS int;
ALTER DOMAIN altered SET DEFAULT nextval('old.s');
CREATE DOMAIN computed AS text DEFAULT 'n' || nextval('old.s');
CREATE TABLE u (id int, a old.d, b derived, c altered, d computed);
ALTER SEQUENCE old.s RENAME TO r;
INSERT INTO u DEFAULT VALUES RETURNING *;
ALTER SCHEMA old RENAME TO new;
INSERT INTO u DEFAULT VALUES RETURNING *;
ALTER SEQUENCE new.r SET SCHEMA public;
INSERT INTO u DEFAULT VALUES RETURNING *;
\set VERBOSITY terse
DROP SEQUENCE r;
DROP SEQUENCE r CASCADE;
\set VERBOSITY default
SELECT * FROM u;

CREATE SEQUENCE s;
CREATE DOMAIN d AS bigint DEFAULT nextval('s');
CREATE TABLE v (x d);
DROP SEQUENCE s;
ALTER DOMAIN d DROP DEFAULT;
DROP SEQUENCE s;

CREATE SEQUENCE s;
CREATE DOMAIN bounded AS int CHECK (VALUE < nextval('s'));
CREATE FUNCTION f(n bigint DEFAULT nextval('s')) RETURNS bigint LANGUAGE sql AS 'SELECT n';
CREATE TABLE w (x int CHECK (x < nextval('s')));
ALTER SEQUENCE s RENAME TO r;
SELECT 0::bounded, f();
DROP SEQUENCE r;
DROP SEQUENCE r CASCADE;
INSERT INTO w VALUES (100::bounded) RETURNING *;
SELECT f();

CREATE TYPE e AS ENUM ('a', 'b');
CREATE DOMAIN label AS text;
ALTER DOMAIN label ADD CHECK (VALUE <> 'a'::e::text);
ALTER TYPE e RENAME VALUE 'a' TO 'z';
ALTER TYPE e RENAME TO renamed;
SELECT 'a'::label;
SELECT 'z'::label;
