-- Domains, functions and constraints depend on the sequences and types that their expressions name.
CREATE SCHEMA old;
--> CREATE SCHEMA
CREATE SEQUENCE old.s;
--> CREATE SEQUENCE
CREATE DOMAIN old.d AS bigint DEFAULT nextval('old.s');
--> CREATE DOMAIN
CREATE DOMAIN derived AS old.d;
--> CREATE DOMAIN
CREATE DOMAIN altered AS int;
--> CREATE DOMAIN
ALTER DOMAIN altered SET DEFAULT nextval('old.s');
--> ALTER DOMAIN
CREATE DOMAIN computed AS text DEFAULT 'n' || nextval('old.s');
--> CREATE DOMAIN
CREATE TABLE u (id int, a old.d, b derived, c altered, d computed);
--> CREATE TABLE
ALTER SEQUENCE old.s RENAME TO r;
--> ALTER SEQUENCE
INSERT INTO u DEFAULT VALUES RETURNING *;
--> id | a | b | c | d
--> NULL | 1 | 2 | 3 | n4
--> INSERT 0 1
ALTER SCHEMA old RENAME TO new;
--> ALTER SCHEMA
INSERT INTO u DEFAULT VALUES RETURNING *;
--> id | a | b | c | d
--> NULL | 5 | 6 | 7 | n8
--> INSERT 0 1
ALTER SEQUENCE new.r SET SCHEMA public;
--> ALTER SEQUENCE
INSERT INTO u DEFAULT VALUES RETURNING *;
--> id | a | b | c | d
--> NULL | 9 | 10 | 11 | n12
--> INSERT 0 1
\set VERBOSITY terse
DROP SEQUENCE r;
--> ERROR 2BP01: cannot drop sequence r because other objects depend on it
DROP SEQUENCE r CASCADE;
--> NOTICE: drop cascades to 8 other objects
--> DROP SEQUENCE
\set VERBOSITY default
SELECT * FROM u;
--> id
--> NULL
--> NULL
--> NULL

CREATE SEQUENCE s;
--> CREATE SEQUENCE
CREATE DOMAIN d AS bigint DEFAULT nextval('s');
--> CREATE DOMAIN
CREATE TABLE v (x d);
--> CREATE TABLE
DROP SEQUENCE s;
--> ERROR 2BP01: cannot drop sequence s because other objects depend on it
--> DETAIL: type d depends on sequence s
--> column x of table v depends on type d
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER DOMAIN d DROP DEFAULT;
--> ALTER DOMAIN
DROP SEQUENCE s;
--> DROP SEQUENCE

CREATE SEQUENCE s;
--> CREATE SEQUENCE
CREATE DOMAIN bounded AS int CHECK (VALUE < nextval('s'));
--> CREATE DOMAIN
CREATE FUNCTION f(n bigint DEFAULT nextval('s')) RETURNS bigint LANGUAGE sql AS 'SELECT n';
--> CREATE FUNCTION
CREATE TABLE w (x int CHECK (x < nextval('s')));
--> CREATE TABLE
ALTER SEQUENCE s RENAME TO r;
--> ALTER SEQUENCE
SELECT 0::bounded, f();
--> bounded | f
--> 0 | 2
DROP SEQUENCE r;
--> ERROR 2BP01: cannot drop sequence r because other objects depend on it
--> DETAIL: constraint bounded_check depends on sequence r
--> function f(bigint) depends on sequence r
--> constraint w_x_check on table w depends on sequence r
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP SEQUENCE r CASCADE;
--> NOTICE: drop cascades to 3 other objects
--> DETAIL: drop cascades to constraint bounded_check
--> drop cascades to function f(bigint)
--> drop cascades to constraint w_x_check on table w
--> DROP SEQUENCE
INSERT INTO w VALUES (100::bounded) RETURNING *;
--> x
--> 100
--> INSERT 0 1
SELECT f();
--> ERROR 42883 at 8: function f() does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.

CREATE TYPE e AS ENUM ('a', 'b');
--> CREATE TYPE
CREATE DOMAIN label AS text;
--> CREATE DOMAIN
ALTER DOMAIN label ADD CHECK (VALUE <> 'a'::e::text);
--> ALTER DOMAIN
ALTER TYPE e RENAME VALUE 'a' TO 'z';
--> ALTER TYPE
ALTER TYPE e RENAME TO renamed;
--> ALTER TYPE
SELECT 'a'::label;
--> label
--> a
SELECT 'z'::label;
--> ERROR 23514: value for domain label violates check constraint "label_check"
