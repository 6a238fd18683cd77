\set SHOW_CONTEXT never
-- Enums, domains and composite types.
CREATE TYPE rainbow AS ENUM ('red', 'orange', 'yellow', 'green', 'blue', 'purple');
--> CREATE TYPE
SELECT typname, typlen, typbyval, typtype, typcategory FROM pg_type WHERE typname IN ('rainbow', '_rainbow') ORDER BY 1;
--> typname | typlen | typbyval | typtype | typcategory
--> _rainbow | -1 | f | b | A
--> rainbow | 4 | t | e | E
SELECT enumlabel, enumsortorder FROM pg_enum WHERE enumtypid = 'rainbow'::regtype ORDER BY enumsortorder;
--> enumlabel | enumsortorder
--> red | 1
--> orange | 2
--> yellow | 3
--> green | 4
--> blue | 5
--> purple | 6
SELECT 'red'::rainbow;
--> rainbow
--> red
SELECT 'mauve'::rainbow;
--> ERROR 22P02 at 8: invalid input value for enum rainbow: "mauve"
CREATE TYPE rainbow AS ENUM ('x');
--> ERROR 42710: type "rainbow" already exists
CREATE TYPE planets AS ENUM ('venus', 'earth', 'mars');
--> CREATE TYPE
ALTER TYPE planets ADD VALUE 'uranus';
--> ALTER TYPE
ALTER TYPE planets ADD VALUE 'mercury' BEFORE 'venus';
--> ALTER TYPE
ALTER TYPE planets ADD VALUE 'saturn' BEFORE 'uranus';
--> ALTER TYPE
ALTER TYPE planets ADD VALUE 'jupiter' AFTER 'mars';
--> ALTER TYPE
ALTER TYPE planets ADD VALUE 'neptune' AFTER 'uranus';
--> ALTER TYPE
SELECT enumlabel FROM pg_enum WHERE enumtypid = 'planets'::regtype ORDER BY enumsortorder;
--> enumlabel
--> mercury
--> venus
--> earth
--> mars
--> jupiter
--> saturn
--> uranus
--> neptune
ALTER TYPE planets ADD VALUE 'plutoplutoplutoplutoplutoplutoplutoplutoplutoplutoplutoplutoplutoplutopluto';
--> ERROR 42602: invalid enum label "plutoplutoplutoplutoplutoplutoplutoplutoplutoplutoplutoplutoplutoplutopluto"
--> DETAIL: Labels must be 63 bytes or less.
ALTER TYPE planets ADD VALUE 'pluto' AFTER 'zeus';
--> ERROR 22023: "zeus" is not an existing enum label
ALTER TYPE planets ADD VALUE IF NOT EXISTS 'mercury';
--> NOTICE: enum label "mercury" already exists, skipping
--> ALTER TYPE
ALTER TYPE planets ADD VALUE 'mercury';
--> ERROR 42710: enum label "mercury" already exists
SELECT max(enumlabel) FROM pg_enum WHERE enumtypid = 'planets'::regtype;
--> max
--> venus
CREATE TABLE enumtest (col rainbow);
--> CREATE TABLE
INSERT INTO enumtest VALUES ('red'), ('orange'), ('yellow'), ('green');
--> INSERT 0 4
INSERT INTO enumtest VALUES ('mauve');
--> ERROR 22P02 at 30: invalid input value for enum rainbow: "mauve"
COPY enumtest FROM stdin;
blue
purple
\.
--> COPY 2
SELECT * FROM enumtest ORDER BY col;
--> col
--> red
--> orange
--> yellow
--> green
--> blue
--> purple
SELECT * FROM enumtest WHERE col = 'orange';
--> col
--> orange
SELECT * FROM enumtest WHERE col <> 'orange' ORDER BY col;
--> col
--> red
--> yellow
--> green
--> blue
--> purple
SELECT * FROM enumtest WHERE col > 'yellow' ORDER BY col DESC;
--> col
--> purple
--> blue
--> green
SELECT * FROM enumtest WHERE col <= 'green' ORDER BY col;
--> col
--> red
--> orange
--> yellow
--> green
SELECT 'red'::rainbow::text || 'hithere';
--> ?column?
--> redhithere
SELECT 'red'::text::rainbow = 'red'::rainbow;
--> ?column?
--> t
SELECT min(col), max(col), max(col) FILTER (WHERE col < 'green') FROM enumtest;
--> min | max | max
--> red | purple | yellow
CREATE UNIQUE INDEX enumtest_btree ON enumtest (col);
--> CREATE INDEX
SELECT * FROM enumtest WHERE col = 'orange';
--> col
--> orange
SELECT * FROM enumtest WHERE col >= 'blue' ORDER BY col;
--> col
--> blue
--> purple
INSERT INTO enumtest VALUES ('red');
--> ERROR 23505: duplicate key value violates unique constraint "enumtest_btree"
--> DETAIL: Key (col)=(red) already exists.
SELECT col, count(*) FROM enumtest GROUP BY col ORDER BY col LIMIT 2;
--> col | count
--> red | 1
--> orange | 1
SELECT enum_first(NULL::rainbow), enum_last('green'::rainbow), enum_range(NULL::rainbow);
--> enum_first | enum_last | enum_range
--> red | purple | {red,orange,yellow,green,blue,purple}
SELECT enum_range('orange'::rainbow, 'green'::rainbow), enum_range(NULL, 'green'::rainbow), enum_range('orange'::rainbow, NULL);
--> enum_range | enum_range | enum_range
--> {orange,yellow,green} | {red,orange,yellow,green} | {orange,yellow,green,blue,purple}
SELECT '{red,green,blue}'::rainbow[], ('{red,green,blue}'::rainbow[])[2], 'red' = ANY ('{red,green,blue}'::rainbow[]), array_agg(col ORDER BY col DESC) FROM enumtest;
--> rainbow | rainbow | ?column? | array_agg
--> {red,green,blue} | green | t | {purple,blue,green,yellow,orange,red}
SELECT 'red'::rainbow = 'venus'::planets;
--> ERROR 42883 at 23: operator does not exist: rainbow = planets
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT 'red'::rainbow = 'red'::text;
--> ERROR 42883 at 23: operator does not exist: rainbow = text
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT row_to_json(enumtest), to_json(col) FROM enumtest WHERE col = 'red';
--> row_to_json | to_json
--> {"col":"red"} | "red"
CREATE TABLE enumtest_parent (id rainbow PRIMARY KEY, other rainbow DEFAULT 'red');
--> CREATE TABLE
CREATE TABLE enumtest_child (parent rainbow REFERENCES enumtest_parent);
--> CREATE TABLE
INSERT INTO enumtest_parent VALUES ('red');
--> INSERT 0 1
INSERT INTO enumtest_child VALUES ('red');
--> INSERT 0 1
INSERT INTO enumtest_child VALUES ('blue');
--> ERROR 23503: insert or update on table "enumtest_child" violates foreign key constraint "enumtest_child_parent_fkey"
--> DETAIL: Key (parent)=(blue) is not present in table "enumtest_parent".
DELETE FROM enumtest_parent;
--> ERROR 23503: update or delete on table "enumtest_parent" violates foreign key constraint "enumtest_child_parent_fkey" on table "enumtest_child"
--> DETAIL: Key (id)=(red) is still referenced from table "enumtest_child".
\d enumtest_parent
-->               Table "public.enumtest_parent"
-->  Column |  Type   | Collation | Nullable |    Default
--> --------+---------+-----------+----------+----------------
-->  id     | rainbow |           | not null |
-->  other  | rainbow |           |          | 'red'::rainbow
--> Indexes:
-->     "enumtest_parent_pkey" PRIMARY KEY, btree (id)
--> Referenced by:
-->     TABLE "enumtest_child" CONSTRAINT "enumtest_child_parent_fkey" FOREIGN KEY (parent) REFERENCES enumtest_parent(id)
\dT rainbow
-->        List of data types
-->  Schema |  Name   | Description
--> --------+---------+-------------
-->  public | rainbow |
--> (1 row)
\dT+ planets
-->                                        List of data types
-->  Schema |  Name   | Internal name | Size | Elements |  Owner   | Access privileges | Description
--> --------+---------+---------------+------+----------+----------+-------------------+-------------
-->  public | planets | planets       | 4    | mercury +| postgres |                   |
-->         |         |               |      | venus   +|          |                   |
-->         |         |               |      | earth   +|          |                   |
-->         |         |               |      | mars    +|          |                   |
-->         |         |               |      | jupiter +|          |                   |
-->         |         |               |      | saturn  +|          |                   |
-->         |         |               |      | uranus  +|          |                   |
-->         |         |               |      | neptune  |          |                   |
--> (1 row)
ALTER TYPE rainbow RENAME VALUE 'red' TO 'crimson';
--> ALTER TYPE
SELECT * FROM enumtest_parent;
--> id | other
--> crimson | crimson
ALTER TYPE rainbow RENAME VALUE 'red' TO 'crimson';
--> ERROR 22023: "red" is not an existing enum label
ALTER TYPE rainbow RENAME VALUE 'blue' TO 'green';
--> ERROR 42710: enum label "green" already exists
ALTER TYPE rainbow RENAME TO colours;
--> ALTER TYPE
\d enumtest_parent
-->                 Table "public.enumtest_parent"
-->  Column |  Type   | Collation | Nullable |      Default
--> --------+---------+-----------+----------+--------------------
-->  id     | colours |           | not null |
-->  other  | colours |           |          | 'crimson'::colours
--> Indexes:
-->     "enumtest_parent_pkey" PRIMARY KEY, btree (id)
--> Referenced by:
-->     TABLE "enumtest_child" CONSTRAINT "enumtest_child_parent_fkey" FOREIGN KEY (parent) REFERENCES enumtest_parent(id)
INSERT INTO enumtest_parent (id) VALUES ('blue') RETURNING *;
--> id | other
--> blue | crimson
--> INSERT 0 1
DROP TYPE colours;
--> ERROR 2BP01: cannot drop type colours because other objects depend on it
--> DETAIL: column col of table enumtest depends on type colours
--> column other of table enumtest_parent depends on type colours
--> column id of table enumtest_parent depends on type colours
--> column parent of table enumtest_child depends on type colours
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TYPE colours CASCADE;
--> NOTICE: drop cascades to 4 other objects
--> DETAIL: drop cascades to column col of table enumtest
--> drop cascades to column other of table enumtest_parent
--> drop cascades to column id of table enumtest_parent
--> drop cascades to column parent of table enumtest_child
--> DROP TYPE
\d enumtest_parent
-->          Table "public.enumtest_parent"
-->  Column | Type | Collation | Nullable | Default
--> --------+------+-----------+----------+---------
BEGIN;
--> BEGIN
CREATE TYPE bogus AS ENUM ('good');
--> CREATE TYPE
SELECT 'good'::bogus;
--> bogus
--> good
ROLLBACK;
--> ROLLBACK
SELECT 'good'::bogus;
--> ERROR 42704 at 16: type "bogus" does not exist
DROP TYPE bogus;
--> ERROR 42704: type "bogus" does not exist
DROP TYPE IF EXISTS bogus;
--> NOTICE: type "bogus" does not exist, skipping
--> DROP TYPE
-- domains
CREATE DOMAIN posint AS int CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE DOMAIN shortname AS varchar(5) NOT NULL DEFAULT 'anon';
--> CREATE DOMAIN
CREATE DOMAIN even AS posint CONSTRAINT is_even CHECK (VALUE % 2 = 0);
--> CREATE DOMAIN
CREATE TABLE domains (id int, n posint, s shortname, e even);
--> CREATE TABLE
INSERT INTO domains VALUES (1, 5, 'abc', 4);
--> INSERT 0 1
INSERT INTO domains VALUES (2, 0, 'abc', 4);
--> ERROR 23514: value for domain posint violates check constraint "posint_check"
INSERT INTO domains VALUES (2, 1, NULL, 4);
--> ERROR 23502: domain shortname does not allow null values
INSERT INTO domains VALUES (2, 1, 'abcdef', 4);
--> ERROR 22001: value too long for type character varying(5)
INSERT INTO domains VALUES (2, 1, 'abc', 3);
--> ERROR 23514: value for domain even violates check constraint "is_even"
INSERT INTO domains VALUES (2, 1, 'abc', -2);
--> ERROR 23514: value for domain even violates check constraint "posint_check"
INSERT INTO domains (id) VALUES (3);
--> INSERT 0 1
UPDATE domains SET n = n - 5 WHERE id = 1;
--> ERROR 23514: value for domain posint violates check constraint "posint_check"
UPDATE domains SET e = e + 1;
--> ERROR 23514: value for domain even violates check constraint "is_even"
UPDATE domains SET n = n + 1, e = e + 2 RETURNING *;
--> id | n | s | e
--> 1 | 6 | abc | 6
--> 3 | NULL | anon | NULL
--> UPDATE 2
COPY domains FROM stdin;
4	-1	x	2
\.
--> ERROR 23514: value for domain posint violates check constraint "posint_check"
COPY domains FROM stdin;
4	1	x	2
\.
--> COPY 1
SELECT * FROM domains ORDER BY id;
--> id | n | s | e
--> 1 | 6 | abc | 6
--> 3 | NULL | anon | NULL
--> 4 | 1 | x | 2
SELECT 5::posint, 4::even + 1, NULL::posint;
--> posint | ?column? | posint
--> 5 | 5 | NULL
SELECT (-5)::posint;
--> ERROR 23514: value for domain posint violates check constraint "posint_check"
SELECT NULL::shortname;
--> ERROR 23502: domain shortname does not allow null values
SELECT 'abcdefgh'::shortname;
--> shortname
--> abcde
SELECT 3::even;
--> ERROR 23514: value for domain even violates check constraint "is_even"
\d domains
-->                Table "public.domains"
-->  Column |   Type    | Collation | Nullable | Default
--> --------+-----------+-----------+----------+---------
-->  id     | integer   |           |          |
-->  n      | posint    |           |          |
-->  s      | shortname |           |          |
-->  e      | even      |           |          |
\dD posint
-->                                 List of domains
-->  Schema |  Name  |  Type   | Collation | Nullable | Default |       Check
--> --------+--------+---------+-----------+----------+---------+-------------------
-->  public | posint | integer |           |          |         | CHECK (VALUE > 0)
--> (1 row)
\dD shortname
-->                                            List of domains
-->  Schema |   Name    |         Type         | Collation | Nullable |          Default          | Check
--> --------+-----------+----------------------+-----------+----------+---------------------------+-------
-->  public | shortname | character varying(5) |           | not null | 'anon'::character varying |
--> (1 row)
SELECT typname, typtype, typnotnull, typbasetype::regtype, typtypmod, typdefault FROM pg_type WHERE typname IN ('posint', 'shortname', 'even') ORDER BY 1;
--> typname | typtype | typnotnull | typbasetype | typtypmod | typdefault
--> even | d | f | posint | -1 | NULL
--> posint | d | f | integer | -1 | NULL
--> shortname | d | t | character varying | 9 | 'anon'::character varying
ALTER DOMAIN posint ADD CONSTRAINT small CHECK (VALUE < 5);
--> ERROR 23514: column "n" of table "domains" contains values that violate the new constraint
ALTER DOMAIN posint ADD CONSTRAINT small CHECK (VALUE < 100);
--> ALTER DOMAIN
INSERT INTO domains VALUES (5, 100, 'x', 2);
--> ERROR 23514: value for domain posint violates check constraint "small"
INSERT INTO domains VALUES (5, 10, 'x', 100);
--> ERROR 23514: value for domain even violates check constraint "small"
ALTER DOMAIN posint DROP CONSTRAINT small;
--> ALTER DOMAIN
ALTER DOMAIN posint DROP CONSTRAINT small;
--> ERROR 42704: constraint "small" of domain "posint" does not exist
ALTER DOMAIN posint DROP CONSTRAINT IF EXISTS small;
--> NOTICE: constraint "small" of domain "posint" does not exist, skipping
--> ALTER DOMAIN
INSERT INTO domains VALUES (5, NULL, 'x', 100);
--> INSERT 0 1
ALTER DOMAIN posint SET NOT NULL;
--> ERROR 23502: column "n" of table "domains" contains null values
ALTER DOMAIN shortname DROP NOT NULL;
--> ALTER DOMAIN
ALTER DOMAIN shortname SET DEFAULT 'new';
--> ALTER DOMAIN
INSERT INTO domains (id, s) VALUES (6, NULL);
--> INSERT 0 1
INSERT INTO domains (id) VALUES (7) RETURNING *;
--> id | n | s | e
--> 7 | NULL | new | NULL
--> INSERT 0 1
ALTER TABLE domains ADD COLUMN p posint;
--> ALTER TABLE
ALTER TABLE domains ADD COLUMN q posint DEFAULT 0;
--> ERROR 23514: value for domain posint violates check constraint "posint_check"
ALTER TABLE domains ALTER COLUMN id TYPE even;
--> ERROR 23514: value for domain even violates check constraint "is_even"
CREATE DOMAIN bad AS int UNIQUE;
--> ERROR 42601: unique constraints not possible for domains
CREATE DOMAIN bad AS int NOT NULL NULL;
--> ERROR 42601: conflicting NULL/NOT NULL constraints
CREATE DOMAIN bad AS nothing;
--> ERROR 42704: type "nothing" does not exist
CREATE DOMAIN bad AS int CHECK (VALUE > x);
--> ERROR 42703: column "x" does not exist
CREATE TABLE plain_key (id int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE domain_key (id posint REFERENCES plain_key ON UPDATE CASCADE);
--> CREATE TABLE
INSERT INTO plain_key VALUES (1);
--> INSERT 0 1
INSERT INTO domain_key VALUES (1);
--> INSERT 0 1
UPDATE plain_key SET id = -1;
--> ERROR 23514: value for domain posint violates check constraint "posint_check"
UPDATE plain_key SET id = 2;
--> UPDATE 1
SELECT * FROM domain_key;
--> id
--> 2
PREPARE next (posint) AS SELECT $1 + 1;
--> PREPARE
EXECUTE next (1);
--> ?column?
--> 2
EXECUTE next (-1);
--> ERROR 23514: value for domain posint violates check constraint "posint_check"
DROP TABLE domain_key, plain_key;
--> DROP TABLE
DROP DOMAIN posint;
--> ERROR 2BP01: cannot drop type posint because other objects depend on it
--> DETAIL: type even depends on type posint
--> column e of table domains depends on type even
--> column p of table domains depends on type posint
--> column n of table domains depends on type posint
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP DOMAIN posint CASCADE;
--> NOTICE: drop cascades to 4 other objects
--> DETAIL: drop cascades to type even
--> drop cascades to column e of table domains
--> drop cascades to column p of table domains
--> drop cascades to column n of table domains
--> DROP DOMAIN
\d domains
-->                Table "public.domains"
-->  Column |   Type    | Collation | Nullable | Default
--> --------+-----------+-----------+----------+---------
-->  id     | integer   |           |          |
-->  s      | shortname |           |          |
-- composite types
CREATE TYPE complex AS (r float8, i float8);
--> CREATE TYPE
CREATE TYPE person AS (name text, age int, at complex);
--> CREATE TYPE
SELECT (1, 2)::complex, '(1.5,2)'::complex, ((1, 2)::complex).r;
--> row | complex | r
--> (1,2) | (1.5,2) | 1
CREATE TABLE people (id int PRIMARY KEY, p person, c complex[]);
--> CREATE TABLE
INSERT INTO people VALUES (1, ROW('Ada', 36, ROW(1, 2)), ARRAY[(1, 2)::complex]), (2, '("Bob B",,)', NULL), (3, NULL, '{"(1,2)","(3,4)"}');
--> INSERT 0 3
SELECT * FROM people ORDER BY id;
--> id | p | c
--> 1 | (Ada,36,"(1,2)") | {"(1,2)"}
--> 2 | ("Bob B",,) | NULL
--> 3 | NULL | {"(1,2)","(3,4)"}
SELECT id, (p).name, ((p).at).i, (c)[1] FROM people ORDER BY id;
--> id | name | i | c
--> 1 | Ada | 2 | (1,2)
--> 2 | Bob B | NULL | NULL
--> 3 | NULL | NULL | (1,2)
SELECT id FROM people WHERE (p).age > 30;
--> id
--> 1
SELECT id, p IS NULL, p IS NOT NULL FROM people ORDER BY id;
--> id | ?column? | ?column?
--> 1 | f | t
--> 2 | f | f
--> 3 | t | f
UPDATE people SET p = ROW('Cy', 1, NULL) WHERE id = 3 RETURNING p;
--> p
--> (Cy,1,)
--> UPDATE 1
SELECT count(DISTINCT p), max((p).name) FROM people;
--> count | max
--> 3 | Cy
CREATE INDEX ON people (p);
--> CREATE INDEX
SELECT id FROM people WHERE p = ROW('Cy', 1, NULL)::person;
--> id
--> 3
SELECT id FROM people ORDER BY p;
--> id
--> 1
--> 2
--> 3
\d person
-->           Composite type "public.person"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  name   | text    |           |          |
-->  age    | integer |           |          |
-->  at     | complex |           |          |
\dT person
-->       List of data types
-->  Schema |  Name  | Description
--> --------+--------+-------------
-->  public | person |
--> (1 row)
ALTER TYPE person ALTER ATTRIBUTE age TYPE bigint;
--> ERROR 0A000: cannot alter type "person" because column "people.p" uses it
CREATE TYPE unused AS (a int);
--> CREATE TYPE
ALTER TYPE unused ADD ATTRIBUTE b text, DROP ATTRIBUTE a;
--> ALTER TYPE
ALTER TYPE unused RENAME ATTRIBUTE b TO c;
--> ALTER TYPE
\d unused
-->          Composite type "public.unused"
-->  Column | Type | Collation | Nullable | Default
--> --------+------+-----------+----------+---------
-->  c      | text |           |          |
DROP TYPE person;
--> ERROR 2BP01: cannot drop type person because other objects depend on it
--> DETAIL: column p of table people depends on type person
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TYPE person CASCADE;
--> NOTICE: drop cascades to column p of table people
--> DROP TYPE
\d people
-->                 Table "public.people"
-->  Column |   Type    | Collation | Nullable | Default
--> --------+-----------+-----------+----------+---------
-->  id     | integer   |           | not null |
-->  c      | complex[] |           |          |
--> Indexes:
-->     "people_pkey" PRIMARY KEY, btree (id)
CREATE SCHEMA s;
--> CREATE SCHEMA
CREATE TYPE s.mood AS ENUM ('ok');
--> CREATE TYPE
CREATE TABLE s.t (m s.mood);
--> CREATE TABLE
SELECT 'ok'::mood;
--> ERROR 42704 at 14: type "mood" does not exist
SELECT 'ok'::s.mood;
--> mood
--> ok
DROP SCHEMA s CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to type s.mood
--> drop cascades to table s.t
--> DROP SCHEMA
-- New enum labels become usable after commit.
CREATE TYPE phase AS ENUM ('new', 'old');
--> CREATE TYPE
BEGIN;
--> BEGIN
ALTER TYPE phase ADD VALUE 'older';
--> ALTER TYPE
SELECT 'new'::phase < 'old'::phase;
--> ?column?
--> t
SELECT 'older'::phase;
--> ERROR 55P04 at 8: unsafe use of new value "older" of enum type phase
--> HINT: New enum values must be committed before they can be used.
ROLLBACK;
--> ROLLBACK
ALTER TYPE phase ADD VALUE 'older';
--> ALTER TYPE
SELECT 'older'::phase;
--> phase
--> older

-- Columns of these types in information_schema.
CREATE SCHEMA kinds;
--> CREATE SCHEMA
CREATE TYPE kinds.shade AS ENUM ('light', 'dark');
--> CREATE TYPE
CREATE DOMAIN kinds.short AS varchar(5);
--> CREATE DOMAIN
CREATE DOMAIN shades AS kinds.shade;
--> CREATE DOMAIN
CREATE TABLE shaded (a kinds.shade, b kinds.shade[], c kinds.short, d shades, e int[], f numeric(5, 2));
--> CREATE TABLE
SELECT column_name, data_type, udt_schema, udt_name, domain_schema, domain_name, character_maximum_length, numeric_scale
  FROM information_schema.columns WHERE table_name = 'shaded' ORDER BY ordinal_position;
--> column_name | data_type | udt_schema | udt_name | domain_schema | domain_name | character_maximum_length | numeric_scale
--> a | USER-DEFINED | kinds | shade | NULL | NULL | NULL | NULL
--> b | ARRAY | kinds | _shade | NULL | NULL | NULL | NULL
--> c | character varying | pg_catalog | varchar | kinds | short | 5 | NULL
--> d | USER-DEFINED | kinds | shade | public | shades | NULL | NULL
--> e | ARRAY | pg_catalog | _int4 | NULL | NULL | NULL | NULL
--> f | numeric | pg_catalog | numeric | NULL | NULL | NULL | 2

-- A composite type has an entry in pg_class, by which drivers find its attributes.
CREATE SCHEMA elsewhere;
--> CREATE SCHEMA
CREATE TYPE listed AS (x int);
--> CREATE TYPE
CREATE TYPE elsewhere.listed AS (y int);
--> CREATE TYPE
SELECT c.oid::regclass, c.reltype::regtype, c.reltype = t.oid
  FROM pg_class c JOIN pg_type t ON t.typrelid = c.oid WHERE relname = 'listed' ORDER BY c.oid;
--> oid | reltype | ?column?
--> listed | listed | t
--> elsewhere.listed | elsewhere.listed | t
SELECT 'listed'::regclass, attname FROM pg_attribute WHERE attrelid = 'elsewhere.listed'::regclass;
--> regclass | attname
--> listed | y

-- The empty string is a label like any other.
CREATE TYPE blank AS ENUM ('a', '', 'b');
--> CREATE TYPE
ALTER TYPE blank ADD VALUE 'before' BEFORE '';
--> ALTER TYPE
ALTER TYPE blank ADD VALUE 'after' AFTER '';
--> ALTER TYPE
ALTER TYPE blank RENAME VALUE '' TO 'none';
--> ALTER TYPE
ALTER TYPE blank ADD VALUE '';
--> ALTER TYPE
SELECT enum_range(NULL::blank);
--> enum_range
--> {a,before,none,after,b,""}
