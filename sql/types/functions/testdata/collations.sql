-- Collations order strings, propagate through expressions, and are stored with columns and indexes.
CREATE TABLE words (id int, plain text, de varchar(20) COLLATE "de-x-icu" PRIMARY KEY, sv text COLLATE "sv-SE-x-icu", c text COLLATE "C", pad char(8) COLLATE "en-x-icu");
--> CREATE TABLE
INSERT INTO words SELECT n, w, w, w, w, w FROM unnest('{Zebra,ärger,apfel,Apfel,öl,ober,Äpfel,a b,ab,a-b,10,9,"",straße,strasse}'::text[]) WITH ORDINALITY AS u (w, n);
--> INSERT 0 15
CREATE INDEX ON words (sv DESC);
--> CREATE INDEX
CREATE UNIQUE INDEX ON words (pad);
--> CREATE INDEX
\d words
-->                        Table "public.words"
-->  Column |         Type          |  Collation  | Nullable | Default
--> --------+-----------------------+-------------+----------+---------
-->  id     | integer               |             |          |
-->  plain  | text                  |             |          |
-->  de     | character varying(20) | de-x-icu    | not null |
-->  sv     | text                  | sv-SE-x-icu |          |
-->  c      | text                  | C           |          |
-->  pad    | character(8)          | en-x-icu    |          |
--> Indexes:
-->     "words_pkey" PRIMARY KEY, btree (de)
-->     "words_pad_idx" UNIQUE, btree (pad)
-->     "words_sv_idx" btree (sv DESC)
SELECT column_name, collation_name FROM information_schema.columns WHERE table_name = 'words' ORDER BY ordinal_position;
--> column_name | collation_name
--> id | NULL
--> plain | NULL
--> de | de-x-icu
--> sv | sv-SE-x-icu
--> c | C
--> pad | en-x-icu
SELECT de FROM words ORDER BY de;
--> de
--> ""
--> 10
--> 9
--> a b
--> a-b
--> ab
--> apfel
--> Apfel
--> Äpfel
--> ärger
--> ober
--> öl
--> strasse
--> straße
--> Zebra
SELECT sv FROM words ORDER BY sv DESC LIMIT 4;
--> sv
--> öl
--> ärger
--> Äpfel
--> Zebra
SELECT pad FROM words WHERE pad >= 'ö' ORDER BY pad;
--> pad
--> "ober    "
--> "öl      "
--> "strasse "
--> "straße  "
--> "Zebra   "
SELECT string_agg(plain, ',' ORDER BY plain COLLATE "und-x-icu"), string_agg(de, ',' ORDER BY de COLLATE "C") FROM words;
--> string_agg | string_agg
--> ,10,9,a b,a-b,ab,apfel,Apfel,Äpfel,ärger,ober,öl,strasse,straße,Zebra | ,10,9,Apfel,Zebra,a b,a-b,ab,apfel,ober,strasse,straße,Äpfel,ärger,öl
SELECT id FROM words ORDER BY de COLLATE "default" LIMIT 5;
--> id
--> 13
--> 11
--> 12
--> 4
--> 1
SELECT max(plain), max(de), max(sv), max(c), max(pad), max(de COLLATE "sv-x-icu") FROM words;
--> max | max | max | max | max | max
--> öl | Zebra | öl | öl | "Zebra   " | öl
SELECT max(de) FROM words WHERE de < 'b';
--> max
--> ärger
SELECT id FROM words WHERE de > 'p' ORDER BY id;
--> id
--> 1
--> 14
--> 15
SELECT id FROM words WHERE de > 'p' COLLATE "C" ORDER BY id;
--> id
--> 2
--> 5
--> 7
--> 14
--> 15
SELECT id FROM words WHERE sv BETWEEN 'A' AND 'b' ORDER BY id;
--> id
--> 3
--> 4
--> 8
--> 9
--> 10
SELECT id FROM words WHERE de LIKE 'a%' ORDER BY id;
--> id
--> 3
--> 8
--> 9
--> 10
SELECT id FROM words WHERE de IN ('apfel', 'ÖL', '') OR pad = 'ab' ORDER BY id;
--> id
--> 3
--> 9
--> 13
SELECT id FROM words WHERE de = ANY ('{öl,ol}') OR sv > ALL ('{z,a}') ORDER BY id;
--> id
--> 1
--> 2
--> 5
--> 7
SELECT id FROM words WHERE (de, id) > ('strasse', 0) ORDER BY id;
--> id
--> 1
--> 14
--> 15
SELECT id FROM words WHERE plain > ALL (SELECT de FROM words WHERE id > 1) ORDER BY id;
--> id
--> 1
SELECT count(*) FROM words a JOIN words b ON a.de = b.plain;
--> count
--> 15
SELECT a.plain FROM words a JOIN words b ON a.plain = b.de ORDER BY a.plain LIMIT 6;
--> plain
--> ""
--> 10
--> 9
--> Apfel
--> Zebra
--> a b
SELECT count(*), count(DISTINCT de) FROM words WHERE plain IN (SELECT sv FROM words);
--> count | count
--> 15 | 15
SELECT left(de, 1) AS first, count(*) FROM words GROUP BY 1 ORDER BY 1;
--> first | count
--> "" | 1
--> 1 | 1
--> 9 | 1
--> a | 4
--> A | 1
--> ä | 1
--> Ä | 1
--> o | 1
--> ö | 1
--> s | 2
--> Z | 1
SELECT id, rank() OVER (ORDER BY sv), greatest(de, 'b'), coalesce(de, plain) < 'B', de::text < 'B', CASE WHEN id > 1 THEN de ELSE 'x' END < 'B' FROM words WHERE id < 5 ORDER BY id;
--> id | rank | greatest | ?column? | ?column? | ?column?
--> 1 | 3 | Zebra | f | f | f
--> 2 | 4 | b | t | t | t
--> 3 | 1 | b | t | t | t
--> 4 | 2 | b | t | t | t
SELECT de FROM words WHERE id < 3 UNION SELECT plain FROM words WHERE id = 5 ORDER BY 1;
--> de
--> ärger
--> öl
--> Zebra
SELECT ARRAY[de] FROM words WHERE ARRAY[de] > '{p}' ORDER BY 1;
--> array
--> {strasse}
--> {straße}
--> {Zebra}
SELECT x FROM words, unnest(string_to_array(de || ',a', ',')) AS x WHERE id < 3 ORDER BY x;
--> x
--> a
--> a
--> ärger
--> Zebra
SELECT ROW(de, id) FROM words WHERE id < 5 ORDER BY 1;
--> row
--> (apfel,3)
--> (Apfel,4)
--> (ärger,2)
--> (Zebra,1)
SELECT 'a' < 'B', 'a' < 'B' COLLATE "en-US-x-icu", 'ch' > 'h' COLLATE "cs-x-icu", 'ñ' > 'nz' COLLATE "es-x-icu", 'a' = 'A' COLLATE "en-x-icu";
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> f | t | t | t | f
SELECT upper('iäß' COLLATE "tr-x-icu"), upper('iäß' COLLATE "C"), lower('IÄ' COLLATE "tr-x-icu"), initcap('ärger im ALL' COLLATE "de-x-icu"), initcap('ärger' COLLATE "POSIX");
--> upper | upper | lower | initcap | initcap
--> İÄSS | Iäß | ıä | Ärger Im All | äRger
SELECT COLLATION FOR (plain), COLLATION FOR (de || plain), COLLATION FOR (de || sv), COLLATION FOR (de || sv COLLATE "C"), COLLATION FOR ('x') FROM words WHERE id = 1;
--> pg_collation_for | pg_collation_for | pg_collation_for | pg_collation_for | pg_collation_for
--> "default" | "de-x-icu" | NULL | "C" | NULL
SELECT '"de-x-icu"'::regcollation, 100::regcollation, to_regcollation('none');
--> regcollation | regcollation | to_regcollation
--> "de-x-icu" | "default" | NULL
PREPARE after (text) AS SELECT count(*) FILTER (WHERE de > $1), count(*) FILTER (WHERE plain > $1) FROM words;
--> PREPARE
EXECUTE after ('b');
--> count | count
--> 5 | 6

-- An expression with two conflicting implicit collations has no collation.
SELECT de || sv FROM words WHERE id = 1;
--> ?column?
--> ZebraZebra
SELECT 1 COLLATE "C";
--> ERROR 42804 at 10: collations are not supported by type integer
SELECT 'a' COLLATE "nowhere";
--> ERROR 42704 at 12: collation "nowhere" for encoding "UTF8" does not exist
CREATE TABLE wrong (a int COLLATE "C");
--> ERROR 42804 at 27: collations are not supported by type integer
CREATE TABLE wrong AS SELECT de || sv AS two FROM words;
--> ERROR 42P22: no collation was derived for column "two" with collatable type text
--> HINT: Use the COLLATE clause to set the collation explicitly.
\set VERBOSITY sqlstate
SELECT id FROM words WHERE de < sv;
--> ERROR 42P22
SELECT id FROM words ORDER BY de || sv;
--> ERROR 42P21
SELECT de FROM words UNION SELECT sv FROM words;
--> ERROR 42P21
SELECT 'a' COLLATE "C" < 'b' COLLATE "POSIX";
--> ERROR 42P21
\set VERBOSITY default

-- Collations in stored objects.
INSERT INTO words (de) VALUES ('öl');
--> ERROR 23505: duplicate key value violates unique constraint "words_pkey"
--> DETAIL: Key (de)=(öl) already exists.
INSERT INTO words (de) VALUES ('öl') ON CONFLICT (de) DO UPDATE SET id = 50 RETURNING id, de;
--> id | de
--> 50 | öl
--> INSERT 0 1
CREATE VIEW late AS SELECT plain COLLATE "sv-x-icu" AS word FROM words WHERE plain > 'z' COLLATE "sv-x-icu";
--> CREATE VIEW
\d+ late
-->                            View "public.late"
-->  Column | Type | Collation | Nullable | Default | Storage  | Description
--> --------+------+-----------+----------+---------+----------+-------------
-->  word   | text | sv-x-icu  |          |         | extended |
--> View definition:
-->  SELECT plain COLLATE "sv-x-icu" AS word
-->    FROM words
-->   WHERE plain > ('z'::text COLLATE "sv-x-icu");
SELECT * FROM late ORDER BY word;
--> word
--> Zebra
--> Äpfel
--> ärger
--> öl
CREATE TABLE copied AS SELECT * FROM late;
--> SELECT 4
CREATE INDEX ON copied (word COLLATE "de-x-icu");
--> CREATE INDEX
SELECT * FROM copied WHERE word COLLATE "de-x-icu" < 'p' ORDER BY word;
--> word
--> Äpfel
--> ärger
--> öl
CREATE TABLE uses (word text REFERENCES words ON UPDATE CASCADE ON DELETE CASCADE, CHECK (word < 'p' COLLATE "de-x-icu"));
--> CREATE TABLE
CREATE INDEX ON uses (word);
--> CREATE INDEX
INSERT INTO uses VALUES ('öl'), ('Apfel');
--> INSERT 0 2
INSERT INTO uses VALUES ('Zebra');
--> ERROR 23514: new row for relation "uses" violates check constraint "uses_word_check"
--> DETAIL: Failing row contains (Zebra).
INSERT INTO uses VALUES ('Öl');
--> ERROR 23503: insert or update on table "uses" violates foreign key constraint "uses_word_fkey"
--> DETAIL: Key (word)=(Öl) is not present in table "words".
UPDATE words SET de = 'Öl' WHERE de = 'öl';
--> UPDATE 1
DELETE FROM words WHERE de = 'Apfel';
--> DELETE 1
SELECT * FROM uses;
--> word
--> Öl
ALTER TABLE words ALTER sv TYPE text COLLATE "de-x-icu";
--> ALTER TABLE
ANALYZE words;
--> ANALYZE
SELECT sv FROM words WHERE sv > 'o' ORDER BY sv DESC;
--> sv
--> Zebra
--> straße
--> strasse
--> öl
--> ober
CREATE DOMAIN german AS text COLLATE "de-x-icu";
--> CREATE DOMAIN
CREATE TYPE entry AS (word text COLLATE "de-x-icu");
--> CREATE TYPE
SELECT 'ä'::german < 'b', (ROW('ä')::entry).word < 'b', ROW('ä')::entry < ROW('b')::entry;
--> ?column? | ?column? | ?column?
--> t | t | t

-- An explicit collation in one branch of a set operation overrides the implicit one of the other.
CREATE TABLE branches (c text COLLATE "C", p text COLLATE "POSIX");
--> CREATE TABLE
INSERT INTO branches VALUES ('a', 'B'), ('b', 'a');
--> INSERT 0 2
SELECT c FROM branches UNION SELECT p COLLATE "C" FROM branches ORDER BY 1;
--> c
--> B
--> a
--> b
SELECT c COLLATE "POSIX" FROM branches EXCEPT SELECT c FROM branches;
--> c
SELECT collation for (c) FROM (SELECT c FROM branches INTERSECT SELECT p COLLATE "POSIX" FROM branches) s;
--> pg_collation_for
--> "POSIX"
\set VERBOSITY sqlstate
SELECT c COLLATE "C" FROM branches UNION ALL SELECT p COLLATE "POSIX" FROM branches;
--> ERROR 42P21
\set VERBOSITY default
