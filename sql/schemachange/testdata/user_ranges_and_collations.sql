-- User-defined range types and collations.
CREATE TYPE weightrange AS RANGE (SUBTYPE = float8, SUBTYPE_DIFF = float8mi);
--> CREATE TYPE
CREATE TYPE span AS RANGE (SUBTYPE = int, MULTIRANGE_TYPE_NAME = spans);
--> CREATE TYPE
CREATE TYPE words AS RANGE (SUBTYPE = text, COLLATION = "C");
--> CREATE TYPE
CREATE TABLE class (w weightrange PRIMARY KEY, s spans, list span[]);
--> CREATE TABLE
INSERT INTO class VALUES (weightrange(1.5, 3), spans(span(1, 2, '[]'), span(2, 5)), '{"(1,2]"}'), ('(,1]', '{}', NULL);
--> INSERT 0 2
SELECT w, w @> 2::float8, upper(w), w * '[0,2]', s, s - spans(span(2, 3)), list, w::weightmultirange FROM class ORDER BY w;
--> ERROR 42702 at 122: ORDER BY "w" is ambiguous
SELECT range_agg(w), spans(), words('a', 'c') @> 'b'::text, words_multirange(words('a', NULL)) FROM class;
--> range_agg | spans | ?column? | words_multirange
--> {(,1],[1.5,3)} | {} | t | {[a,)}
SELECT rngtypid::regtype::text, rngsubtype::regtype, rngmultitypid::regtype, rngcollation, rngsubdiff::text
    FROM pg_range WHERE rngtypid >= 16384 ORDER BY 1;
--> rngtypid | rngsubtype | rngmultitypid | rngcollation | rngsubdiff
--> span | integer | spans | 0 | -
--> weightrange | double precision | weightmultirange | 0 | float8mi
--> words | text | words_multirange | 950 | -
ALTER TABLE class DROP list;
--> ALTER TABLE
DROP TYPE spans;
--> ERROR 2BP01: cannot drop type spans because type span requires it
--> HINT: You can drop type span instead.
DROP FUNCTION span(int, int);
--> ERROR 2BP01: cannot drop function span(integer,integer) because type span requires it
--> HINT: You can drop type span instead.
DROP TYPE span;
--> ERROR 2BP01: cannot drop type span because other objects depend on it
--> DETAIL: column s of table class depends on type spans
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TYPE span CASCADE;
--> NOTICE: drop cascades to column s of table class
--> DROP TYPE
DROP TYPE words;
--> DROP TYPE
SELECT count(*) FROM pg_proc WHERE proname IN ('span', 'spans', 'words');
--> count
--> 0
TABLE class ORDER BY 1;
--> w
--> (,1]
--> [1.5,3)

CREATE COLLATION caseless (PROVIDER = icu, LOCALE = 'und-u-ks-level2', DETERMINISTIC = false);
--> CREATE COLLATION
CREATE COLLATION numbers (PROVIDER = icu, LOCALE = '@colCaseFirst=lower;colNumeric=yes');
--> NOTICE: using standard form "und-u-kf-lower-kn" for ICU locale "@colCaseFirst=lower;colNumeric=yes"
--> CREATE COLLATION
CREATE COLLATION bytes FROM "C";
--> CREATE COLLATION
CREATE COLLATION IF NOT EXISTS numbers (PROVIDER = icu, LOCALE = 'de');
--> NOTICE: collation "numbers" already exists, skipping
--> CREATE COLLATION
CREATE TABLE person (name text COLLATE caseless UNIQUE, room text);
--> CREATE TABLE
INSERT INTO person VALUES ('Ann', 'r10'), ('bob', 'r9'), ('Änn', 'R9');
--> INSERT 0 3
INSERT INTO person VALUES ('ANN', 'r1');
--> ERROR 23505: duplicate key value violates unique constraint "person_name_key"
--> DETAIL: Key (name)=(ANN) already exists.
CREATE INDEX by_room ON person (room COLLATE numbers);
--> CREATE INDEX
SELECT name FROM person WHERE name = 'BOB' OR name IN ('ann', 'x') ORDER BY name;
--> name
--> Ann
--> bob
SELECT count(DISTINCT x COLLATE caseless) FROM unnest('{a,A,b}'::text[]) x;
--> count
--> 2
SELECT count(DISTINCT x::char(3) COLLATE caseless) FROM unnest('{a,A,b}'::text[]) x;
--> count
--> 2
SELECT x FROM unnest('{a10,a2,a0b,a0,a1b,a01}'::text[]) x ORDER BY x COLLATE numbers;
--> x
--> a0
--> a0b
--> a01
--> a1b
--> a2
--> a10
SELECT name FROM person WHERE name LIKE 'a%';
--> ERROR 0A000: nondeterministic collations are not supported for LIKE
CREATE VIEW rooms AS SELECT room FROM person ORDER BY room COLLATE numbers;
--> CREATE VIEW
ALTER COLLATION numbers RENAME TO natural_order;
--> ALTER COLLATION
TABLE rooms;
--> room
--> r9
--> R9
--> r10
SELECT pg_get_viewdef('rooms'), pg_get_indexdef('by_room'::regclass), collation for (name) FROM person LIMIT 1;
--> pg_get_viewdef | pg_get_indexdef | pg_collation_for
-->  SELECT room
-->    FROM person
-->   ORDER BY (room COLLATE natural_order); | CREATE INDEX by_room ON public.person USING btree (room COLLATE natural_order) | caseless
DROP COLLATION caseless;
--> ERROR 2BP01: cannot drop collation caseless because other objects depend on it
--> DETAIL: column name of table person depends on collation caseless
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP COLLATION natural_order CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to index by_room
--> drop cascades to view rooms
--> DROP COLLATION
DROP COLLATION caseless, bytes CASCADE;
--> NOTICE: drop cascades to column name of table person
--> DROP COLLATION
DROP COLLATION IF EXISTS caseless;
--> NOTICE: collation "caseless" does not exist, skipping
--> DROP COLLATION
TABLE person ORDER BY 1;
--> room
--> R9
--> r10
--> r9
