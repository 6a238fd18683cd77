-- Database: LOCALE 'en_US.UTF-8'
-- The default collation of a database applies to every string that has no other.
\set VERBOSITY terse
CREATE TABLE words (w text PRIMARY KEY, v varchar(20), c char(12), bytes text COLLATE "C", list text[]);
--> CREATE TABLE
INSERT INTO words SELECT w, w, w, w, ARRAY[w] FROM unnest('{a,A,ab,a b,a-c,B,b,Éclair,eclair,zoo,Zebra,_x,10,9,Я,ß}'::text[]) w;
--> INSERT 0 16
SELECT string_agg(w, ' ' ORDER BY w) AS text, string_agg(w, ' ' ORDER BY bytes) AS bytes FROM words;
--> text | bytes
--> 10 9 a A a b ab a-c b B eclair Éclair ß _x Zebra zoo Я | 10 9 A B Zebra _x a a b a-c ab b eclair zoo Éclair ß Я
SELECT string_agg(w, ' ' ORDER BY v DESC) AS varchar, string_agg(w, ' ' ORDER BY c) AS char FROM words;
--> varchar | char
--> Я zoo Zebra _x ß Éclair eclair B b a-c ab a b A a 9 10 | 10 9 a A a b ab a-c b B eclair Éclair ß _x Zebra zoo Я
SELECT string_agg(w, ' ' ORDER BY list) AS arrays, string_agg(w, ' ' ORDER BY (1, w)) AS rows FROM words;
--> arrays | rows
--> 10 9 a A a b ab a-c b B eclair Éclair ß _x Zebra zoo Я | 10 9 a A a b ab a-c b B eclair Éclair ß _x Zebra zoo Я
SELECT min(w), max(v), min(list), count(*) FILTER (WHERE w < 'B') FROM words;
--> min | max | min | count
--> 10 | Я | {10} | 8
SELECT 'a' < 'B', 'a' < 'B' COLLATE "C", 'a'::name < 'B', chr(97) < chr(66), greatest('a', 'B'), true::text < 'U';
--> ?column? | ?column? | ?column? | ?column? | greatest | ?column?
--> t | f | f | t | B | t
SELECT x FROM (VALUES ('B'), ('a')) v (x) UNION SELECT 'C' ORDER BY 1;
--> x
--> a
--> B
--> C
SELECT key FROM jsonb_each_text('{"B": 1, "a": 2}') ORDER BY 1;
--> key
--> a
--> B
SELECT upper('éßя'), lower('ÉЯ'), initcap('élan vital'), upper('é' COLLATE "C");
--> upper | lower | initcap | upper
--> ÉßЯ | éя | Élan Vital | é
SELECT 'É' ILIKE 'é', 'É' ~* 'é', 'é' ~ '^[[:alpha:]]$', 'é' ~ '\w', 'É' COLLATE "C" ILIKE 'é';
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | t | f

-- Indexes.
CREATE INDEX ON words (v DESC);
--> CREATE INDEX
CREATE INDEX ON words (lower(v) text_pattern_ops);
--> CREATE INDEX
CREATE UNIQUE INDEX in_bytes ON words (v COLLATE "C");
--> CREATE INDEX
SET enable_seqscan = off;
--> SET
SELECT w FROM words WHERE w BETWEEN 'a' AND 'b' ORDER BY w;
--> w
--> a
--> A
--> a b
--> ab
--> a-c
--> b
SELECT v FROM words WHERE v LIKE 'a%' ORDER BY v DESC;
--> v
--> a-c
--> ab
--> a b
--> a
SELECT v FROM words WHERE lower(v) LIKE 'é%';
--> v
--> Éclair
SELECT v FROM words WHERE v COLLATE "C" < 'B' ORDER BY v COLLATE "C";
--> v
--> 10
--> 9
--> A
SELECT count(*) FROM words a JOIN words b ON a.w = b.bytes;
--> count
--> 16
RESET enable_seqscan;
--> RESET
INSERT INTO words (w, v) VALUES ('new', 'a') ON CONFLICT (v) DO NOTHING;
--> INSERT 0 0
INSERT INTO words (w, v) VALUES ('new', 'a') ON CONFLICT (v COLLATE "C") DO NOTHING;
--> INSERT 0 0
INSERT INTO words (w) VALUES ('a') ON CONFLICT (w COLLATE "C") DO NOTHING;
--> ERROR 42P10: there is no unique or exclusion constraint matching the ON CONFLICT specification
SELECT indkey, indexprs IS NULL, pg_get_indexdef(indexrelid) FROM pg_index WHERE indexrelid = 'in_bytes'::regclass;
--> indkey | ?column? | pg_get_indexdef
--> 2 | t | CREATE UNIQUE INDEX in_bytes ON public.words USING btree (v COLLATE "C")

-- Partitions, constraints and stored expressions.
CREATE TABLE parts (w text CHECK (w < 'ZZ'), u text GENERATED ALWAYS AS (upper(w)) STORED) PARTITION BY RANGE (w);
--> CREATE TABLE
CREATE TABLE low PARTITION OF parts FOR VALUES FROM ('a') TO ('M');
--> CREATE TABLE
CREATE TABLE high PARTITION OF parts FOR VALUES FROM ('M') TO (MAXVALUE);
--> CREATE TABLE
INSERT INTO parts VALUES ('B'), ('é'), ('n'), ('Z');
--> INSERT 0 4
SELECT tableoid::regclass, * FROM parts WHERE w > 'b' ORDER BY w;
--> tableoid | w | u
--> low | B | B
--> low | é | É
--> high | n | N
--> high | Z | Z
SELECT w FROM parts WHERE w COLLATE "C" > 'Z' ORDER BY w;
--> w
--> é
--> n
CREATE FUNCTION precedes(a text, b text) RETURNS bool LANGUAGE plpgsql AS 'DECLARE x text := a; BEGIN RETURN x < b; END';
--> CREATE FUNCTION
SELECT precedes('a', 'B'), precedes('a', 'B' COLLATE "C");
--> precedes | precedes
--> t | f
PREPARE precedes(text, text) AS SELECT $1 < $2;
--> PREPARE
EXECUTE precedes('a', 'B');
--> ?column?
--> t
CREATE TYPE span AS RANGE (SUBTYPE = text);
--> CREATE TYPE
SELECT span('a', 'C') @> 'B'::text;
--> ?column?
--> t
SELECT datlocprovider, datcollate, datctype, datcollversion = pg_database_collation_actual_version(oid)
FROM pg_database WHERE datname = current_database();
--> datlocprovider | datcollate | datctype | ?column?
--> c | en_US.UTF-8 | en_US.UTF-8 | t
CREATE DATABASE nowhere TEMPLATE template0 LOCALE 'xx_NOWHERE';
--> ERROR 42809: invalid LC_COLLATE locale name: "xx_NOWHERE"

-- The strings in jsonb have the collation too.
CREATE TABLE documents (d jsonb PRIMARY KEY);
--> CREATE TABLE
INSERT INTO documents SELECT jsonb_build_object('k', w) FROM words WHERE length(w) = 1;
--> INSERT 0 7
SELECT jsonb_agg(DISTINCT d->'k'), bool_and('"a"'::jsonb < '"B"'), array_agg(d->>'k' ORDER BY ARRAY[d]) FROM documents;
--> jsonb_agg | bool_and | array_agg
--> ["9", "a", "A", "b", "B", "ß", "Я"] | t | {9,a,A,b,B,ß,Я}
SELECT d FROM documents WHERE d BETWEEN '{"k": "A"}' AND '{"k": "B"}' ORDER BY d;
--> d
--> {"k": "A"}
--> {"k": "b"}
--> {"k": "B"}
SELECT text_lt('a', 'B'), text_larger('a', 'B'), bpcharlt('a', 'B');
--> text_lt | text_larger | bpcharlt
--> t | B | t
CREATE TABLE settings (LIKE pg_settings);
--> CREATE TABLE

-- Collations with the same order can have different rules for case.
CREATE TABLE lowered (s text COLLATE "C" CHECK (s = lower(s)));
--> CREATE TABLE
INSERT INTO lowered VALUES ('É');
--> INSERT 0 1
SELECT lower(x) FROM (SELECT s COLLATE pg_c_utf8 AS x FROM lowered) y;
--> lower
--> é
ALTER TABLE lowered ALTER s TYPE text COLLATE pg_c_utf8;
--> ERROR 23514: check constraint "lowered_s_check" of relation "lowered" is violated by some row
SELECT name FROM pg_settings WHERE name IN ('DateStyle', 'application_name') ORDER BY 1;
--> name
--> application_name
--> DateStyle

SELECT jsonb_agg(bytes) FROM words WHERE w IN ('a', 'B') GROUP BY bytes ORDER BY 1;
--> jsonb_agg
--> ["a"]
--> ["B"]
SELECT JSON_ARRAYAGG(w RETURNING text) FROM words WHERE w IN ('a', 'B') GROUP BY w ORDER BY 1;
--> json_arrayagg
--> ["a"]
--> ["B"]
