-- Collations order strings, propagate through expressions, and are stored with columns and indexes.
CREATE TABLE words (id int, plain text, de varchar(20) COLLATE "de-x-icu" PRIMARY KEY, sv text COLLATE "sv-SE-x-icu", c text COLLATE "C", pad char(8) COLLATE "en-x-icu");
INSERT INTO words SELECT n, w, w, w, w, w FROM unnest('{Zebra,ärger,apfel,Apfel,öl,ober,Äpfel,a b,ab,a-b,10,9,"",straße,strasse}'::text[]) WITH ORDINALITY AS u (w, n);
CREATE INDEX ON words (sv DESC);
CREATE UNIQUE INDEX ON words (pad);
\d words
SELECT column_name, collation_name FROM information_schema.columns WHERE table_name = 'words' ORDER BY ordinal_position;
SELECT de FROM words ORDER BY de;
SELECT sv FROM words ORDER BY sv DESC LIMIT 4;
SELECT pad FROM words WHERE pad >= 'ö' ORDER BY pad;
SELECT string_agg(plain, ',' ORDER BY plain COLLATE "und-x-icu"), string_agg(de, ',' ORDER BY de COLLATE "C") FROM words;
SELECT id FROM words ORDER BY de COLLATE "default" LIMIT 5;
SELECT max(plain), max(de), max(sv), max(c), max(pad), max(de COLLATE "sv-x-icu") FROM words;
SELECT max(de) FROM words WHERE de < 'b';
SELECT id FROM words WHERE de > 'p' ORDER BY id;
SELECT id FROM words WHERE de > 'p' COLLATE "C" ORDER BY id;
SELECT id FROM words WHERE sv BETWEEN 'A' AND 'b' ORDER BY id;
SELECT id FROM words WHERE de LIKE 'a%' ORDER BY id;
SELECT id FROM words WHERE de IN ('apfel', 'ÖL', '') OR pad = 'ab' ORDER BY id;
SELECT id FROM words WHERE de = ANY ('{öl,ol}') OR sv > ALL ('{z,a}') ORDER BY id;
SELECT id FROM words WHERE (de, id) > ('strasse', 0) ORDER BY id;
SELECT id FROM words WHERE plain > ALL (SELECT de FROM words WHERE id > 1) ORDER BY id;
SELECT count(*) FROM words a JOIN words b ON a.de = b.plain;
SELECT a.plain FROM words a JOIN words b ON a.plain = b.de ORDER BY a.plain LIMIT 6;
SELECT count(*), count(DISTINCT de) FROM words WHERE plain IN (SELECT sv FROM words);
SELECT left(de, 1) AS first, count(*) FROM words GROUP BY 1 ORDER BY 1;
SELECT id, rank() OVER (ORDER BY sv), greatest(de, 'b'), coalesce(de, plain) < 'B', de::text < 'B', CASE WHEN id > 1 THEN de ELSE 'x' END < 'B' FROM words WHERE id < 5 ORDER BY id;
SELECT de FROM words WHERE id < 3 UNION SELECT plain FROM words WHERE id = 5 ORDER BY 1;
SELECT ARRAY[de] FROM words WHERE ARRAY[de] > '{p}' ORDER BY 1;
SELECT x FROM words, unnest(string_to_array(de || ',a', ',')) AS x WHERE id < 3 ORDER BY x;
SELECT ROW(de, id) FROM words WHERE id < 5 ORDER BY 1;
SELECT 'a' < 'B', 'a' < 'B' COLLATE "en-US-x-icu", 'ch' > 'h' COLLATE "cs-x-icu", 'ñ' > 'nz' COLLATE "es-x-icu", 'a' = 'A' COLLATE "en-x-icu";
SELECT upper('iäß' COLLATE "tr-x-icu"), upper('iäß' COLLATE "C"), lower('IÄ' COLLATE "tr-x-icu"), initcap('ärger im ALL' COLLATE "de-x-icu"), initcap('ärger' COLLATE "POSIX");
SELECT COLLATION FOR (plain), COLLATION FOR (de || plain), COLLATION FOR (de || sv), COLLATION FOR (de || sv COLLATE "C"), COLLATION FOR ('x') FROM words WHERE id = 1;
SELECT '"de-x-icu"'::regcollation, 100::regcollation, to_regcollation('none');
PREPARE after (text) AS SELECT count(*) FILTER (WHERE de > $1), count(*) FILTER (WHERE plain > $1) FROM words;
EXECUTE after ('b');

-- An expression with two conflicting implicit collations has no collation.
SELECT de || sv FROM words WHERE id = 1;
SELECT 1 COLLATE "C";
SELECT 'a' COLLATE "nowhere";
CREATE TABLE wrong (a int COLLATE "C");
CREATE TABLE wrong AS SELECT de || sv AS two FROM words;
\set VERBOSITY sqlstate
SELECT id FROM words WHERE de < sv;
SELECT id FROM words ORDER BY de || sv;
SELECT de FROM words UNION SELECT sv FROM words;
SELECT 'a' COLLATE "C" < 'b' COLLATE "POSIX";
\set VERBOSITY default

-- Collations in stored objects.
INSERT INTO words (de) VALUES ('öl');
INSERT INTO words (de) VALUES ('öl') ON CONFLICT (de) DO UPDATE SET id = 50 RETURNING id, de;
CREATE VIEW late AS SELECT plain COLLATE "sv-x-icu" AS word FROM words WHERE plain > 'z' COLLATE "sv-x-icu";
\d+ late
SELECT * FROM late ORDER BY word;
CREATE TABLE copied AS SELECT * FROM late;
CREATE INDEX ON copied (word COLLATE "de-x-icu");
SELECT * FROM copied WHERE word COLLATE "de-x-icu" < 'p' ORDER BY word;
CREATE TABLE uses (word text REFERENCES words ON UPDATE CASCADE ON DELETE CASCADE, CHECK (word < 'p' COLLATE "de-x-icu"));
CREATE INDEX ON uses (word);
INSERT INTO uses VALUES ('öl'), ('Apfel');
INSERT INTO uses VALUES ('Zebra');
INSERT INTO uses VALUES ('Öl');
UPDATE words SET de = 'Öl' WHERE de = 'öl';
DELETE FROM words WHERE de = 'Apfel';
SELECT * FROM uses;
ALTER TABLE words ALTER sv TYPE text COLLATE "de-x-icu";
ANALYZE words;
SELECT sv FROM words WHERE sv > 'o' ORDER BY sv DESC;
CREATE DOMAIN german AS text COLLATE "de-x-icu";
CREATE TYPE entry AS (word text COLLATE "de-x-icu");
SELECT 'ä'::german < 'b', (ROW('ä')::entry).word < 'b', ROW('ä')::entry < ROW('b')::entry;

-- An explicit collation in one branch of a set operation overrides the implicit one of the other.
CREATE TABLE branches (c text COLLATE "C", p text COLLATE "POSIX");
INSERT INTO branches VALUES ('a', 'B'), ('b', 'a');
SELECT c FROM branches UNION SELECT p COLLATE "C" FROM branches ORDER BY 1;
SELECT c COLLATE "POSIX" FROM branches EXCEPT SELECT c FROM branches;
SELECT collation for (c) FROM (SELECT c FROM branches INTERSECT SELECT p COLLATE "POSIX" FROM branches) s;
\set VERBOSITY sqlstate
SELECT c COLLATE "C" FROM branches UNION ALL SELECT p COLLATE "POSIX" FROM branches;
\set VERBOSITY default
