\set SHOW_CONTEXT never
-- Enums, domains and composite types.
CREATE TYPE rainbow AS ENUM ('red', 'orange', 'yellow', 'green', 'blue', 'purple');
SELECT typname, typlen, typbyval, typtype, typcategory FROM pg_type WHERE typname IN ('rainbow', '_rainbow') ORDER BY 1;
SELECT enumlabel, enumsortorder FROM pg_enum WHERE enumtypid = 'rainbow'::regtype ORDER BY enumsortorder;
SELECT 'red'::rainbow;
SELECT 'mauve'::rainbow;
CREATE TYPE rainbow AS ENUM ('x');
CREATE TYPE planets AS ENUM ('venus', 'earth', 'mars');
ALTER TYPE planets ADD VALUE 'uranus';
ALTER TYPE planets ADD VALUE 'mercury' BEFORE 'venus';
ALTER TYPE planets ADD VALUE 'saturn' BEFORE 'uranus';
ALTER TYPE planets ADD VALUE 'jupiter' AFTER 'mars';
ALTER TYPE planets ADD VALUE 'neptune' AFTER 'uranus';
SELECT enumlabel FROM pg_enum WHERE enumtypid = 'planets'::regtype ORDER BY enumsortorder;
ALTER TYPE planets ADD VALUE 'plutoplutoplutoplutoplutoplutoplutoplutoplutoplutoplutoplutoplutoplutopluto';
ALTER TYPE planets ADD VALUE 'pluto' AFTER 'zeus';
ALTER TYPE planets ADD VALUE IF NOT EXISTS 'mercury';
ALTER TYPE planets ADD VALUE 'mercury';
SELECT max(enumlabel) FROM pg_enum WHERE enumtypid = 'planets'::regtype;
CREATE TABLE enumtest (col rainbow);
INSERT INTO enumtest VALUES ('red'), ('orange'), ('yellow'), ('green');
INSERT INTO enumtest VALUES ('mauve');
COPY enumtest FROM stdin;
blue
purple
\.
SELECT * FROM enumtest ORDER BY col;
SELECT * FROM enumtest WHERE col = 'orange';
SELECT * FROM enumtest WHERE col <> 'orange' ORDER BY col;
SELECT * FROM enumtest WHERE col > 'yellow' ORDER BY col DESC;
SELECT * FROM enumtest WHERE col <= 'green' ORDER BY col;
SELECT 'red'::rainbow::text || 'hithere';
SELECT 'red'::text::rainbow = 'red'::rainbow;
SELECT min(col), max(col), max(col) FILTER (WHERE col < 'green') FROM enumtest;
CREATE UNIQUE INDEX enumtest_btree ON enumtest (col);
SELECT * FROM enumtest WHERE col = 'orange';
SELECT * FROM enumtest WHERE col >= 'blue' ORDER BY col;
INSERT INTO enumtest VALUES ('red');
SELECT col, count(*) FROM enumtest GROUP BY col ORDER BY col LIMIT 2;
SELECT enum_first(NULL::rainbow), enum_last('green'::rainbow), enum_range(NULL::rainbow);
SELECT enum_range('orange'::rainbow, 'green'::rainbow), enum_range(NULL, 'green'::rainbow), enum_range('orange'::rainbow, NULL);
SELECT '{red,green,blue}'::rainbow[], ('{red,green,blue}'::rainbow[])[2], 'red' = ANY ('{red,green,blue}'::rainbow[]), array_agg(col ORDER BY col DESC) FROM enumtest;
SELECT 'red'::rainbow = 'venus'::planets;
SELECT 'red'::rainbow = 'red'::text;
SELECT row_to_json(enumtest), to_json(col) FROM enumtest WHERE col = 'red';
CREATE TABLE enumtest_parent (id rainbow PRIMARY KEY, other rainbow DEFAULT 'red');
CREATE TABLE enumtest_child (parent rainbow REFERENCES enumtest_parent);
INSERT INTO enumtest_parent VALUES ('red');
INSERT INTO enumtest_child VALUES ('red');
INSERT INTO enumtest_child VALUES ('blue');
DELETE FROM enumtest_parent;
\d enumtest_parent
\dT rainbow
\dT+ planets
ALTER TYPE rainbow RENAME VALUE 'red' TO 'crimson';
SELECT * FROM enumtest_parent;
ALTER TYPE rainbow RENAME VALUE 'red' TO 'crimson';
ALTER TYPE rainbow RENAME VALUE 'blue' TO 'green';
ALTER TYPE rainbow RENAME TO colours;
\d enumtest_parent
INSERT INTO enumtest_parent (id) VALUES ('blue') RETURNING *;
DROP TYPE colours;
DROP TYPE colours CASCADE;
\d enumtest_parent
BEGIN;
CREATE TYPE bogus AS ENUM ('good');
SELECT 'good'::bogus;
ROLLBACK;
SELECT 'good'::bogus;
DROP TYPE bogus;
DROP TYPE IF EXISTS bogus;
-- domains
CREATE DOMAIN posint AS int CHECK (VALUE > 0);
CREATE DOMAIN shortname AS varchar(5) NOT NULL DEFAULT 'anon';
CREATE DOMAIN even AS posint CONSTRAINT is_even CHECK (VALUE % 2 = 0);
CREATE TABLE domains (id int, n posint, s shortname, e even);
INSERT INTO domains VALUES (1, 5, 'abc', 4);
INSERT INTO domains VALUES (2, 0, 'abc', 4);
INSERT INTO domains VALUES (2, 1, NULL, 4);
INSERT INTO domains VALUES (2, 1, 'abcdef', 4);
INSERT INTO domains VALUES (2, 1, 'abc', 3);
INSERT INTO domains VALUES (2, 1, 'abc', -2);
INSERT INTO domains (id) VALUES (3);
UPDATE domains SET n = n - 5 WHERE id = 1;
UPDATE domains SET e = e + 1;
UPDATE domains SET n = n + 1, e = e + 2 RETURNING *;
COPY domains FROM stdin;
4	-1	x	2
\.
COPY domains FROM stdin;
4	1	x	2
\.
SELECT * FROM domains ORDER BY id;
SELECT 5::posint, 4::even + 1, NULL::posint;
SELECT (-5)::posint;
SELECT NULL::shortname;
SELECT 'abcdefgh'::shortname;
SELECT 3::even;
\d domains
\dD posint
\dD shortname
SELECT typname, typtype, typnotnull, typbasetype::regtype, typtypmod, typdefault FROM pg_type WHERE typname IN ('posint', 'shortname', 'even') ORDER BY 1;
ALTER DOMAIN posint ADD CONSTRAINT small CHECK (VALUE < 5);
ALTER DOMAIN posint ADD CONSTRAINT small CHECK (VALUE < 100);
INSERT INTO domains VALUES (5, 100, 'x', 2);
INSERT INTO domains VALUES (5, 10, 'x', 100);
ALTER DOMAIN posint DROP CONSTRAINT small;
ALTER DOMAIN posint DROP CONSTRAINT small;
ALTER DOMAIN posint DROP CONSTRAINT IF EXISTS small;
INSERT INTO domains VALUES (5, NULL, 'x', 100);
ALTER DOMAIN posint SET NOT NULL;
ALTER DOMAIN shortname DROP NOT NULL;
ALTER DOMAIN shortname SET DEFAULT 'new';
INSERT INTO domains (id, s) VALUES (6, NULL);
INSERT INTO domains (id) VALUES (7) RETURNING *;
ALTER TABLE domains ADD COLUMN p posint;
ALTER TABLE domains ADD COLUMN q posint DEFAULT 0;
ALTER TABLE domains ALTER COLUMN id TYPE even;
CREATE DOMAIN bad AS int UNIQUE;
CREATE DOMAIN bad AS int NOT NULL NULL;
CREATE DOMAIN bad AS nothing;
CREATE DOMAIN bad AS int CHECK (VALUE > x);
CREATE TABLE plain_key (id int PRIMARY KEY);
CREATE TABLE domain_key (id posint REFERENCES plain_key ON UPDATE CASCADE);
INSERT INTO plain_key VALUES (1);
INSERT INTO domain_key VALUES (1);
UPDATE plain_key SET id = -1;
UPDATE plain_key SET id = 2;
SELECT * FROM domain_key;
PREPARE next (posint) AS SELECT $1 + 1;
EXECUTE next (1);
EXECUTE next (-1);
DROP TABLE domain_key, plain_key;
DROP DOMAIN posint;
DROP DOMAIN posint CASCADE;
\d domains
-- composite types
CREATE TYPE complex AS (r float8, i float8);
CREATE TYPE person AS (name text, age int, at complex);
SELECT (1, 2)::complex, '(1.5,2)'::complex, ((1, 2)::complex).r;
CREATE TABLE people (id int PRIMARY KEY, p person, c complex[]);
INSERT INTO people VALUES (1, ROW('Ada', 36, ROW(1, 2)), ARRAY[(1, 2)::complex]), (2, '("Bob B",,)', NULL), (3, NULL, '{"(1,2)","(3,4)"}');
SELECT * FROM people ORDER BY id;
SELECT id, (p).name, ((p).at).i, (c)[1] FROM people ORDER BY id;
SELECT id FROM people WHERE (p).age > 30;
SELECT id, p IS NULL, p IS NOT NULL FROM people ORDER BY id;
UPDATE people SET p = ROW('Cy', 1, NULL) WHERE id = 3 RETURNING p;
SELECT count(DISTINCT p), max((p).name) FROM people;
CREATE INDEX ON people (p);
SELECT id FROM people WHERE p = ROW('Cy', 1, NULL)::person;
SELECT id FROM people ORDER BY p;
\d person
\dT person
ALTER TYPE person ALTER ATTRIBUTE age TYPE bigint;
CREATE TYPE unused AS (a int);
ALTER TYPE unused ADD ATTRIBUTE b text, DROP ATTRIBUTE a;
ALTER TYPE unused RENAME ATTRIBUTE b TO c;
\d unused
DROP TYPE person;
DROP TYPE person CASCADE;
\d people
CREATE SCHEMA s;
CREATE TYPE s.mood AS ENUM ('ok');
CREATE TABLE s.t (m s.mood);
SELECT 'ok'::mood;
SELECT 'ok'::s.mood;
DROP SCHEMA s CASCADE;
-- New enum labels become usable after commit.
CREATE TYPE phase AS ENUM ('new', 'old');
BEGIN;
ALTER TYPE phase ADD VALUE 'older';
SELECT 'new'::phase < 'old'::phase;
SELECT 'older'::phase;
ROLLBACK;
ALTER TYPE phase ADD VALUE 'older';
SELECT 'older'::phase;

-- Columns of these types in information_schema.
CREATE SCHEMA kinds;
CREATE TYPE kinds.shade AS ENUM ('light', 'dark');
CREATE DOMAIN kinds.short AS varchar(5);
CREATE DOMAIN shades AS kinds.shade;
CREATE TABLE shaded (a kinds.shade, b kinds.shade[], c kinds.short, d shades, e int[], f numeric(5, 2));
SELECT column_name, data_type, udt_schema, udt_name, domain_schema, domain_name, character_maximum_length, numeric_scale
  FROM information_schema.columns WHERE table_name = 'shaded' ORDER BY ordinal_position;

-- A composite type has an entry in pg_class, by which drivers find its attributes.
CREATE SCHEMA elsewhere;
CREATE TYPE listed AS (x int);
CREATE TYPE elsewhere.listed AS (y int);
SELECT c.oid::regclass, c.reltype::regtype, c.reltype = t.oid
  FROM pg_class c JOIN pg_type t ON t.typrelid = c.oid WHERE relname = 'listed' ORDER BY c.oid;
SELECT 'listed'::regclass, attname FROM pg_attribute WHERE attrelid = 'elsewhere.listed'::regclass;

-- The empty string is a label like any other.
CREATE TYPE blank AS ENUM ('a', '', 'b');
ALTER TYPE blank ADD VALUE 'before' BEFORE '';
ALTER TYPE blank ADD VALUE 'after' AFTER '';
ALTER TYPE blank RENAME VALUE '' TO 'none';
ALTER TYPE blank ADD VALUE '';
SELECT enum_range(NULL::blank);
