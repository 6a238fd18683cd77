-- An index survives a function that is marked IMMUTABLE but is not. Its entries keep the values that they were made
-- with, and UPDATE and DELETE remove them whatever the function returns by then.
CREATE EXTENSION btree_gist;
--> CREATE EXTENSION
SET enable_seqscan = off;
--> SET
CREATE FUNCTION day_of(timestamptz) RETURNS date IMMUTABLE LANGUAGE sql AS 'SELECT $1::date';
--> CREATE FUNCTION
CREATE TABLE visits (id int PRIMARY KEY, at timestamptz, note text);
--> CREATE TABLE
CREATE UNIQUE INDEX visits_day ON visits (day_of(at)) INCLUDE (note);
--> CREATE INDEX
SET TimeZone = 'UTC';
--> SET
INSERT INTO visits SELECT i, '2024-01-01 23:00+00'::timestamptz + i * interval '10 days' FROM generate_series(0, 5) i;
--> INSERT 0 6
SET TimeZone = 'Asia/Tokyo';
--> SET
DELETE FROM visits WHERE id = 0;
--> DELETE 1
UPDATE visits SET at = at + interval '3 days' WHERE id = 1;
--> UPDATE 1
UPDATE visits SET id = 12 WHERE id = 2;
--> UPDATE 1
UPDATE visits SET note = 'changed' WHERE id = 3;
--> UPDATE 1
INSERT INTO visits VALUES (4, now()) ON CONFLICT (id) DO UPDATE SET at = '2025-01-01 12:00+00';
--> INSERT 0 1
MERGE INTO visits USING (VALUES (5)) s(id) ON s.id = visits.id WHEN MATCHED THEN DELETE;
--> MERGE 1
SET TimeZone = 'UTC';
--> SET
SELECT id FROM visits WHERE day_of(at) > '2000-01-01' ORDER BY day_of(at);
--> id
--> 1
--> 12
--> 3
--> 4
INSERT INTO visits SELECT i + 20, '2024-01-01 23:00+00'::timestamptz + i * interval '10 days' FROM generate_series(0, 5) i;
--> INSERT 0 6
SELECT count(*) FROM visits WHERE day_of(at) > '2000-01-01';
--> count
--> 10

-- A function that reads a table, in every kind of index. Each index is created once before and once after the rows.
CREATE TABLE shift (n int);
--> CREATE TABLE
INSERT INTO shift VALUES (0);
--> INSERT 0 1
CREATE FUNCTION shifted(v int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN v + (SELECT n FROM public.shift); END';
--> CREATE FUNCTION
CREATE OPERATOR +! (rightarg = int, function = shifted);
--> CREATE OPERATOR
CREATE TABLE owners (id int PRIMARY KEY);
--> CREATE TABLE
INSERT INTO owners VALUES (1), (2);
--> INSERT 0 2
CREATE TABLE early (v int, owner int REFERENCES owners ON DELETE CASCADE,
  EXCLUDE USING gist (int4range(shifted(v), shifted(v) + 1) WITH &&));
--> CREATE TABLE
CREATE UNIQUE INDEX ON early ((+! v));
--> CREATE INDEX
CREATE UNIQUE INDEX ON early (v) WHERE shifted(v) < 1000;
--> CREATE INDEX
CREATE INDEX ON early USING gin ((ARRAY[shifted(v)]));
--> CREATE INDEX
CREATE INDEX ON early USING hash (shifted(v));
--> CREATE INDEX
INSERT INTO early SELECT i, i % 2 + 1 FROM generate_series(1, 40) i;
--> INSERT 0 40
CREATE TABLE late AS TABLE early;
--> SELECT 40
ALTER TABLE late ADD EXCLUDE USING gist (int4range(shifted(v), shifted(v) + 1) WITH &&);
--> ALTER TABLE
CREATE UNIQUE INDEX CONCURRENTLY ON late (shifted(v));
--> CREATE INDEX
CREATE UNIQUE INDEX ON late (v) WHERE shifted(v) < 1000;
--> CREATE INDEX
CREATE INDEX ON late USING gin ((ARRAY[shifted(v)]));
--> CREATE INDEX
REINDEX INDEX CONCURRENTLY late_shifted_idx;
--> REINDEX
CREATE TABLE parted (v int) PARTITION BY RANGE (v);
--> CREATE TABLE
CREATE INDEX ON parted (shifted(v));
--> CREATE INDEX
CREATE TABLE parted_low PARTITION OF parted FOR VALUES FROM (0) TO (100);
--> CREATE TABLE
CREATE TABLE parted_high PARTITION OF parted DEFAULT;
--> CREATE TABLE
INSERT INTO parted SELECT generate_series(1, 40);
--> INSERT 0 40

UPDATE shift SET n = 5000;
--> UPDATE 1
DELETE FROM owners WHERE id = 1;
--> DELETE 1
DELETE FROM late WHERE owner = 1;
--> DELETE 20
UPDATE early SET v = v + 100 WHERE v > 20;
--> UPDATE 10
UPDATE late SET v = v + 100 WHERE v > 20;
--> UPDATE 10
UPDATE parted SET v = v + 100 WHERE v > 20;
--> UPDATE 20
VACUUM early, late;
--> VACUUM
UPDATE shift SET n = 0;
--> UPDATE 1
INSERT INTO early SELECT i FROM generate_series(1, 40) i WHERE i % 2 = 0 OR i > 20;
--> INSERT 0 30
INSERT INTO late SELECT i FROM generate_series(1, 40) i WHERE i % 2 = 0 OR i > 20;
--> INSERT 0 30
SELECT count(*) FROM early WHERE shifted(v) = 3;
--> count
--> 1
SELECT count(*) FROM early WHERE ARRAY[shifted(v)] && '{3,4,23}';
--> count
--> 3
SELECT count(*) FROM late WHERE ARRAY[shifted(v)] && '{3,4,23}';
--> count
--> 3
SELECT count(*) FROM late WHERE v < 50 AND shifted(v) < 1000;
--> count
--> 40
SELECT count(*) FROM parted WHERE shifted(v) < 50;
--> count
--> 20
\set VERBOSITY sqlstate
INSERT INTO visits VALUES (30, '2024-01-01 01:00+00');
--> ERROR 23505
\set VERBOSITY default

-- DELETE does not call the function, and replacing it leaves the entries as they are.
CREATE OR REPLACE FUNCTION shifted(v int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RAISE ''called''; END';
--> CREATE FUNCTION
DELETE FROM early;
--> DELETE 50
UPDATE late SET owner = owner;
--> UPDATE 50
DELETE FROM late;
--> DELETE 50

-- The same holds for a text search configuration that changes or is dropped.
CREATE TEXT SEARCH CONFIGURATION own (COPY = english);
--> CREATE TEXT SEARCH CONFIGURATION
CREATE TABLE documents (id int, language regconfig, body text);
--> CREATE TABLE
CREATE UNIQUE INDEX ON documents (to_tsvector(language, body));
--> CREATE INDEX
CREATE INDEX ON documents USING gin (to_tsvector(language, body));
--> CREATE INDEX
INSERT INTO documents VALUES (1, 'own', 'running cats'), (2, 'own', 'barking dogs');
--> INSERT 0 2
ALTER TEXT SEARCH CONFIGURATION own ALTER MAPPING FOR asciiword WITH simple;
--> ALTER TEXT SEARCH CONFIGURATION
DELETE FROM documents WHERE id = 1;
--> DELETE 1
INSERT INTO documents VALUES (3, 'english', 'running cats');
--> INSERT 0 1
DROP TEXT SEARCH CONFIGURATION own;
--> DROP TEXT SEARCH CONFIGURATION
DELETE FROM documents WHERE id = 2;
--> DELETE 1
INSERT INTO documents VALUES (4, 'english', 'barking dogs');
--> INSERT 0 1
SELECT id FROM documents ORDER BY id;
--> id
--> 3
--> 4

-- An exclusion constraint compares the values that were indexed.
SET mislabeled.shift = 0;
--> SET
CREATE FUNCTION shifted_range(n int) RETURNS int4range LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE shift int := current_setting('mislabeled.shift');
BEGIN RETURN int4range(n + shift, n + shift + 1); END $$;
--> CREATE FUNCTION
CREATE TABLE slots (id int PRIMARY KEY, n int, EXCLUDE USING gist (shifted_range(n) WITH &&) WHERE (id < 10));
--> CREATE TABLE
SET mislabeled.shift = 10;
--> SET
INSERT INTO slots VALUES (1, 2), (10, 3);
--> INSERT 0 2
SET mislabeled.shift = 0;
--> SET
DO $$ BEGIN INSERT INTO slots VALUES (2, 12); EXCEPTION WHEN exclusion_violation THEN RAISE 'conflict'; END $$;
--> ERROR P0001: conflict
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at RAISE
INSERT INTO slots VALUES (2, 12) ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO slots VALUES (3, 2), (4, 13);
--> INSERT 0 2
SELECT * FROM slots ORDER BY id;
--> id | n
--> 1 | 2
--> 3 | 2
--> 4 | 13
--> 10 | 3
CREATE TABLE late_slots AS SELECT id, n FROM (VALUES (1, 1), (2, 1), (3, 2)) v(id, n);
--> SELECT 3
-- Differs in postgres: Cairn keeps the owner's search path while it builds an index (see differences.md).
ALTER TABLE late_slots ADD EXCLUDE USING gist (shifted_range(n) WITH &&) WHERE (id < 10);
--> ERROR 23P01: could not create exclusion constraint "late_slots_shifted_range_excl"
--> DETAIL: Key (shifted_range(n))=([1,2)) conflicts with key (shifted_range(n))=([1,2)).
ALTER TABLE late_slots ADD EXCLUDE USING gist (shifted_range(n) WITH &&) WHERE (id > 1);
--> ALTER TABLE

-- Any update moves a row whose partition key has changed its value.
CREATE FUNCTION shard_of(integer) RETURNS integer IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 0; END';
--> CREATE FUNCTION
CREATE TABLE sharded (id integer, note text) PARTITION BY LIST (shard_of(id));
--> CREATE TABLE
CREATE TABLE sharded_0 PARTITION OF sharded FOR VALUES IN (0);
--> CREATE TABLE
CREATE TABLE sharded_1 PARTITION OF sharded FOR VALUES IN (1);
--> CREATE TABLE
INSERT INTO sharded VALUES (1), (2);
--> INSERT 0 2
CREATE OR REPLACE FUNCTION shard_of(integer) RETURNS integer IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 % 2; END';
--> CREATE FUNCTION
UPDATE sharded SET note = 'moved';
--> UPDATE 2
SELECT tableoid::regclass, * FROM sharded ORDER BY id;
--> tableoid | id | note
--> sharded_1 | 1 | moved
--> sharded_0 | 2 | moved
