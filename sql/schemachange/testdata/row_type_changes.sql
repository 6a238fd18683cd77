-- Changes of tables, views and composite types whose values are stored elsewhere.
CREATE TABLE part (id int, label text);
--> CREATE TABLE
CREATE TYPE pair AS (a part, n int);
--> CREATE TYPE
CREATE DOMAIN some_part AS part CHECK ((VALUE).id > 0);
--> CREATE DOMAIN
CREATE TABLE bin (p part PRIMARY KEY, many part[], nested pair, d some_part, fixed part DEFAULT '(0,none)',
  CHECK (p <> ROW(-1, 'bad')::part));
--> CREATE TABLE
CREATE INDEX ON bin (many);
--> CREATE INDEX
CREATE INDEX ON bin (((p).id)) WHERE p > '(0,a)'::part;
--> CREATE INDEX
CREATE TABLE crate (b bin UNIQUE, p part REFERENCES bin);
--> CREATE TABLE
INSERT INTO part VALUES (1, 'bolt'), (2, 'nut'), (3, NULL);
--> INSERT 0 3
INSERT INTO bin SELECT p, ARRAY[p, NULL], ROW(p, id)::pair, p FROM part p;
--> INSERT 0 3
INSERT INTO crate SELECT b, p FROM bin b;
--> INSERT 0 3
ALTER TABLE bin ADD late part DEFAULT NULL;
--> ALTER TABLE
CREATE VIEW whole AS SELECT p, (p).id, ROW(5, 'five')::part AS made, '{"(6,six)"}'::part[] AS list FROM part p;
--> CREATE VIEW
CREATE VIEW parsed AS SELECT r.id FROM json_populate_record(NULL::part, '{"id": 4}') r;
--> CREATE VIEW
CREATE MATERIALIZED VIEW kept AS SELECT p FROM part p;
--> SELECT 3
ALTER TABLE part ADD weight int;
--> ALTER TABLE
SELECT * FROM bin ORDER BY p;
--> p | many | nested | d | fixed | late
--> (1,bolt,) | {"(1,bolt,)",NULL} | ("(1,bolt,)",1) | (1,bolt,) | (0,none,) | NULL
--> (2,nut,) | {"(2,nut,)",NULL} | ("(2,nut,)",2) | (2,nut,) | (0,none,) | NULL
--> (3,,) | {"(3,,)",NULL} | ("(3,,)",3) | (3,,) | (0,none,) | NULL
SELECT * FROM crate ORDER BY b;
--> b | p
--> ("(1,bolt,)","{""(1,bolt,)"",NULL}","(""(1,bolt,)"",1)","(1,bolt,)","(0,none,)",) | (1,bolt,)
--> ("(2,nut,)","{""(2,nut,)"",NULL}","(""(2,nut,)"",2)","(2,nut,)","(0,none,)",) | (2,nut,)
--> ("(3,,)","{""(3,,)"",NULL}","(""(3,,)"",3)","(3,,)","(0,none,)",) | (3,,)
SELECT * FROM whole, parsed, kept k WHERE k.p = whole.p ORDER BY 1;
--> p | id | made | list | id | p
--> (1,bolt,) | 1 | (5,five,) | {"(6,six,)"} | 4 | (1,bolt,)
--> (2,nut,) | 2 | (5,five,) | {"(6,six,)"} | 4 | (2,nut,)
--> (3,,) | 3 | (5,five,) | {"(6,six,)"} | 4 | (3,,)
INSERT INTO bin (p) VALUES ('(1,bolt,)');
--> ERROR 23505: duplicate key value violates unique constraint "bin_pkey"
--> DETAIL: Key (p)=((1,bolt,)) already exists.
INSERT INTO bin (p) VALUES ('(-1,bad,)');
--> ERROR 23514: new row for relation "bin" violates check constraint "bin_p_check"
--> DETAIL: Failing row contains ((-1,bad,), null, null, null, (0,none,), null).
INSERT INTO bin (p) VALUES ('(1,bolt,7)') RETURNING fixed;
--> fixed
--> (0,none,)
--> INSERT 0 1
INSERT INTO crate (p) VALUES ('(2,nut,)');
--> INSERT 0 1
INSERT INTO crate (p) VALUES ('(2,nut,1)');
--> ERROR 23503: insert or update on table "crate" violates foreign key constraint "crate_p_fkey"
--> DETAIL: Key (p)=((2,nut,1)) is not present in table "bin".
SET enable_seqscan = off;
--> SET
SELECT p FROM bin WHERE p = '(2,nut,)'::part;
--> p
--> (2,nut,)
SELECT p FROM bin WHERE many = '{"(2,nut,)",NULL}';
--> p
--> (2,nut,)
SELECT p FROM bin WHERE (p).id = 1 AND p > '(0,a,)'::part ORDER BY 1;
--> p
--> (1,bolt,7)
--> (1,bolt,)
RESET enable_seqscan;
--> RESET
DROP VIEW parsed;
--> DROP VIEW
BEGIN;
--> BEGIN
ALTER TABLE part DROP label;
--> ALTER TABLE
SELECT * FROM crate ORDER BY b, p;
--> b | p
--> ("(1,)","{""(1,)"",NULL}","(""(1,)"",1)","(1,)","(0,)",) | (1,)
--> ("(2,)","{""(2,)"",NULL}","(""(2,)"",2)","(2,)","(0,)",) | (2,)
--> ("(3,)","{""(3,)"",NULL}","(""(3,)"",3)","(3,)","(0,)",) | (3,)
--> NULL | (2,)
SAVEPOINT s;
--> SAVEPOINT
ALTER TABLE part ADD label int;
--> ALTER TABLE
SELECT * FROM bin ORDER BY p;
--> p | many | nested | d | fixed | late
--> (1,7,) | NULL | NULL | NULL | (0,,) | NULL
--> (1,,) | {"(1,,)",NULL} | ("(1,,)",1) | (1,,) | (0,,) | NULL
--> (2,,) | {"(2,,)",NULL} | ("(2,,)",2) | (2,,) | (0,,) | NULL
--> (3,,) | {"(3,,)",NULL} | ("(3,,)",3) | (3,,) | (0,,) | NULL
ROLLBACK TO s;
--> ROLLBACK
SELECT * FROM whole ORDER BY 1;
--> p | id | made | list
--> (1,) | 1 | (5,) | {"(6,)"}
--> (2,) | 2 | (5,) | {"(6,)"}
--> (3,) | 3 | (5,) | {"(6,)"}
ROLLBACK;
--> ROLLBACK
SELECT * FROM crate ORDER BY b, p;
--> b | p
--> ("(1,bolt,)","{""(1,bolt,)"",NULL}","(""(1,bolt,)"",1)","(1,bolt,)","(0,none,)",) | (1,bolt,)
--> ("(2,nut,)","{""(2,nut,)"",NULL}","(""(2,nut,)"",2)","(2,nut,)","(0,none,)",) | (2,nut,)
--> ("(3,,)","{""(3,,)"",NULL}","(""(3,,)"",3)","(3,,)","(0,none,)",) | (3,,)
--> NULL | (2,nut,)
DROP VIEW whole;
--> DROP VIEW
DROP MATERIALIZED VIEW kept;
--> DROP MATERIALIZED VIEW
DROP TABLE crate;
--> DROP TABLE
ALTER TYPE pair ALTER ATTRIBUTE n TYPE bigint;
--> ERROR 0A000: cannot alter type "pair" because column "bin.nested" uses it
ALTER TYPE pair DROP ATTRIBUTE n, ADD ATTRIBUTE n text;
--> ALTER TYPE
SELECT nested FROM bin ORDER BY p;
--> nested
--> NULL
--> ("(1,bolt,)",)
--> ("(2,nut,)",)
--> ("(3,,)",)
-- Renames.
CREATE VIEW labels AS SELECT (p).label, (nested).a.id, NULL::part AS nothing FROM bin;
--> CREATE VIEW
ALTER TABLE part RENAME id TO number;
--> ALTER TABLE
ALTER TYPE part RENAME ATTRIBUTE label TO caption;
--> ALTER TYPE
ALTER TABLE part RENAME TO piece;
--> ALTER TABLE
SELECT pg_get_viewdef('labels'), pg_typeof(p), to_json(p) FROM bin ORDER BY p LIMIT 1;
--> pg_get_viewdef | pg_typeof | to_json
-->  SELECT (p).caption AS label,
-->     (nested).a.number AS id,
-->     NULL::piece AS nothing
-->    FROM bin; | piece | {"number":1,"caption":"bolt","weight":7}
CREATE SCHEMA row_types_a;
--> CREATE SCHEMA
ALTER TABLE piece SET SCHEMA row_types_a;
--> ALTER TABLE
ALTER SCHEMA row_types_a RENAME TO row_types_b;
--> ALTER SCHEMA
SELECT * FROM labels ORDER BY 1, 2;
--> label | id | nothing
--> bolt | 1 | NULL
--> bolt | NULL | NULL
--> nut | 2 | NULL
--> NULL | 3 | NULL
INSERT INTO bin (p, d) VALUES ('(8,,)', '(0,,)');
--> ERROR 23514: value for domain some_part violates check constraint "some_part_check"
INSERT INTO bin (p) VALUES ('(8,,)') RETURNING fixed, pg_typeof(fixed);
--> fixed | pg_typeof
--> (0,none,) | row_types_b.piece
--> INSERT 0 1
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'bin'::regclass;
--> pg_get_expr
--> '(0,none,)'::row_types_b.piece
SET client_min_messages = warning;
--> SET
DROP SCHEMA row_types_b CASCADE;
--> DROP SCHEMA
RESET client_min_messages;
--> RESET
SELECT count(*), count(nested) FROM bin;
--> count | count
--> 5 | 3
SELECT attname FROM pg_attribute WHERE attrelid = 'bin'::regclass AND attnum > 0 AND NOT attisdropped;
--> attname
--> nested
-- No type contains itself.
CREATE TABLE inside (a int);
--> CREATE TABLE
CREATE TABLE outside (i inside);
--> CREATE TABLE
CREATE TYPE around AS (o outside[]);
--> CREATE TYPE
CREATE DOMAIN also_inside AS inside;
--> CREATE DOMAIN
ALTER TABLE inside ADD b int DEFAULT 1;
--> ERROR 0A000: cannot alter table "inside" because column "outside.i" uses its row type
ALTER TABLE inside ADD b serial;
--> ERROR 0A000: cannot alter table "inside" because column "outside.i" uses its row type
ALTER TABLE inside ALTER a TYPE bigint;
--> ERROR 0A000: cannot alter table "inside" because column "outside.i" uses its row type
ALTER TABLE inside ADD self inside;
--> ERROR 42P16: composite type inside cannot be made a member of itself
ALTER TABLE inside ADD self around;
--> ERROR 42P16: composite type inside cannot be made a member of itself
ALTER TABLE inside ADD self also_inside;
--> ERROR 42P16: composite type inside cannot be made a member of itself
ALTER TABLE inside ALTER a TYPE inside[] USING NULL;
--> ERROR 42P16: composite type inside cannot be made a member of itself
ALTER TYPE around ADD ATTRIBUTE self around;
--> ERROR 42P16: composite type around cannot be made a member of itself
-- Dependencies.
DROP TABLE inside;
--> ERROR 2BP01: cannot drop table inside because other objects depend on it
--> DETAIL: column i of table outside depends on type inside
--> type also_inside depends on type inside
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP DOMAIN also_inside;
--> DROP DOMAIN
DROP TYPE around;
--> DROP TYPE
ALTER TABLE outside DROP i;
--> ALTER TABLE
ALTER TABLE inside ADD o outside;
--> ALTER TABLE
DROP TABLE outside;
--> ERROR 2BP01: cannot drop table outside because other objects depend on it
--> DETAIL: column o of table inside depends on type outside
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
CREATE VIEW mention AS SELECT (NULL::inside).a;
--> CREATE VIEW
CREATE OR REPLACE VIEW mention AS SELECT 1 AS a;
--> CREATE VIEW
CREATE TABLE follower (v mention);
--> CREATE TABLE
INSERT INTO follower SELECT m FROM mention m;
--> INSERT 0 1
CREATE OR REPLACE VIEW mention AS SELECT 1 AS a, 2 AS b;
--> CREATE VIEW
SELECT * FROM follower;
--> v
--> (1,)
DROP TABLE inside, outside;
--> DROP TABLE
DROP VIEW mention;
--> ERROR 2BP01: cannot drop view mention because other objects depend on it
--> DETAIL: column v of table follower depends on type mention
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP VIEW mention CASCADE;
--> NOTICE: drop cascades to column v of table follower
--> DROP VIEW
CREATE TABLE argument (a int);
--> CREATE TABLE
CREATE FUNCTION doubled(r argument) RETURNS SETOF argument LANGUAGE sql AS 'SELECT ($1).a * 2';
--> CREATE FUNCTION
SELECT * FROM doubled(ROW(2));
--> a
--> 4
DROP TABLE argument;
--> ERROR 2BP01: cannot drop table argument because other objects depend on it
--> DETAIL: function doubled(argument) depends on type argument
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TABLE argument CASCADE;
--> NOTICE: drop cascades to function doubled(argument)
--> DROP TABLE
CREATE TYPE color AS ENUM ('red');
--> CREATE TYPE
CREATE TABLE paint (id int, c color);
--> CREATE TABLE
CREATE TYPE tint AS (c color, id int);
--> CREATE TYPE
CREATE TABLE bucket (p paint, t tint);
--> CREATE TABLE
INSERT INTO bucket VALUES ('(1,red)', '(red,2)');
--> INSERT 0 1
ALTER TYPE color RENAME VALUE 'red' TO 'pink';
--> ALTER TYPE
SELECT * FROM bucket;
--> p | t
--> (1,pink) | (pink,2)
DROP TYPE color CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to column c of table paint
--> drop cascades to column c of composite type tint
--> DROP TYPE
SELECT * FROM bucket;
--> p | t
--> (1) | (2)
CREATE DOMAIN small AS int;
--> CREATE DOMAIN
CREATE TABLE measured (s small);
--> CREATE TABLE
CREATE TABLE measures (m measured);
--> CREATE TABLE
ALTER DOMAIN small ADD CHECK (VALUE < 10);
--> ERROR 0A000: cannot alter type "small" because column "measures.m" uses it
CREATE TEMPORARY TABLE passing (a int);
--> CREATE TABLE
CREATE TABLE lasting (id int, p passing);
--> CREATE TABLE
INSERT INTO lasting VALUES (1, '(2)');
--> INSERT 0 1
SELECT pg_typeof(p), p FROM lasting;
--> pg_typeof | p
--> passing | (2)
DISCARD TEMP;
--> DISCARD TEMP
SELECT * FROM lasting;
--> id
--> 1
-- A table can use its own row type in an index.
CREATE TABLE mirror (a int);
--> CREATE TABLE
CREATE UNIQUE INDEX mirror_key ON mirror ((ROW(a)::mirror));
--> CREATE INDEX
INSERT INTO mirror VALUES (1);
--> INSERT 0 1
ALTER TABLE mirror ADD b int;
--> ALTER TABLE
INSERT INTO mirror VALUES (1, 2) ON CONFLICT DO NOTHING;
--> INSERT 0 0
ALTER TABLE mirror RENAME TO glass;
--> ALTER TABLE
SELECT * FROM glass;
--> a | b
--> 1 | NULL
DROP TABLE glass;
--> DROP TABLE
-- A statement that reaches a table indirectly can also rewrite one that is too large for the usual transaction.
CREATE TYPE large_pair AS (a int, b int);
--> CREATE TYPE
CREATE DOMAIN large_key AS int;
--> CREATE DOMAIN
CREATE TABLE large_part (a int);
--> CREATE TABLE
CREATE TABLE large_parent (n int);
--> CREATE TABLE
CREATE TABLE large_holder (id large_key PRIMARY KEY, pair large_pair, part large_part) INHERITS (large_parent);
--> CREATE TABLE
INSERT INTO large_holder SELECT i, i, (i, -i)::large_pair, ROW(i)::large_part FROM generate_series(1, 4000) i;
--> INSERT 0 4000
ALTER TYPE large_pair DROP ATTRIBUTE a;
--> ALTER TYPE
ALTER TABLE large_part ADD b int;
--> ALTER TABLE
ALTER TABLE large_parent ALTER n TYPE text;
--> ALTER TABLE
DROP DOMAIN large_key CASCADE;
--> NOTICE: drop cascades to column id of table large_holder
--> DROP DOMAIN
SELECT * FROM large_holder WHERE n = '7';
--> n | pair | part
--> 7 | (-7) | (7,)

-- CASCADE drops an attribute together with the indexes and constraints that use it, also in a table that it drops.
CREATE SCHEMA doomed;
--> CREATE SCHEMA
CREATE TYPE doomed.shade AS ENUM ('light', 'dark');
--> CREATE TYPE
CREATE TYPE shaded AS (shade doomed.shade, depth int);
--> CREATE TYPE
CREATE TABLE painted (p shaded CHECK ((p).shade IS NOT NULL));
--> CREATE TABLE
CREATE INDEX ON painted (((p).shade));
--> CREATE INDEX
CREATE INDEX ON painted (((p).depth));
--> CREATE INDEX
CREATE TABLE doomed.painted (LIKE painted INCLUDING ALL);
--> CREATE TABLE
INSERT INTO painted VALUES (('dark', 2));
--> INSERT 0 1
INSERT INTO doomed.painted TABLE painted;
--> INSERT 0 1
SET client_min_messages = warning;
--> SET
DROP SCHEMA doomed CASCADE;
--> DROP SCHEMA
RESET client_min_messages;
--> RESET
SELECT (p).*, (SELECT string_agg(indexname, ',') FROM pg_indexes WHERE tablename = 'painted') FROM painted;
--> depth | string_agg
--> 2 | painted_depth_idx
DROP TABLE painted;
--> DROP TABLE
DROP TYPE shaded;
--> DROP TYPE
