-- An index survives a function that is marked IMMUTABLE but is not. Its entries keep the values that they were made
-- with, and UPDATE and DELETE remove them whatever the function returns by then.
CREATE EXTENSION btree_gist;
SET enable_seqscan = off;
CREATE FUNCTION day_of(timestamptz) RETURNS date IMMUTABLE LANGUAGE sql AS 'SELECT $1::date';
CREATE TABLE visits (id int PRIMARY KEY, at timestamptz, note text);
CREATE UNIQUE INDEX visits_day ON visits (day_of(at)) INCLUDE (note);
SET TimeZone = 'UTC';
INSERT INTO visits SELECT i, '2024-01-01 23:00+00'::timestamptz + i * interval '10 days' FROM generate_series(0, 5) i;
SET TimeZone = 'Asia/Tokyo';
DELETE FROM visits WHERE id = 0;
UPDATE visits SET at = at + interval '3 days' WHERE id = 1;
UPDATE visits SET id = 12 WHERE id = 2;
UPDATE visits SET note = 'changed' WHERE id = 3;
INSERT INTO visits VALUES (4, now()) ON CONFLICT (id) DO UPDATE SET at = '2025-01-01 12:00+00';
MERGE INTO visits USING (VALUES (5)) s(id) ON s.id = visits.id WHEN MATCHED THEN DELETE;
SET TimeZone = 'UTC';
SELECT id FROM visits WHERE day_of(at) > '2000-01-01' ORDER BY day_of(at);
INSERT INTO visits SELECT i + 20, '2024-01-01 23:00+00'::timestamptz + i * interval '10 days' FROM generate_series(0, 5) i;
SELECT count(*) FROM visits WHERE day_of(at) > '2000-01-01';

-- A function that reads a table, in every kind of index. Each index is created once before and once after the rows.
CREATE TABLE shift (n int);
INSERT INTO shift VALUES (0);
CREATE FUNCTION shifted(v int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN v + (SELECT n FROM public.shift); END';
CREATE OPERATOR +! (rightarg = int, function = shifted);
CREATE TABLE owners (id int PRIMARY KEY);
INSERT INTO owners VALUES (1), (2);
CREATE TABLE early (v int, owner int REFERENCES owners ON DELETE CASCADE,
  EXCLUDE USING gist (int4range(shifted(v), shifted(v) + 1) WITH &&));
CREATE UNIQUE INDEX ON early ((+! v));
CREATE UNIQUE INDEX ON early (v) WHERE shifted(v) < 1000;
CREATE INDEX ON early USING gin ((ARRAY[shifted(v)]));
CREATE INDEX ON early USING hash (shifted(v));
INSERT INTO early SELECT i, i % 2 + 1 FROM generate_series(1, 40) i;
CREATE TABLE late AS TABLE early;
ALTER TABLE late ADD EXCLUDE USING gist (int4range(shifted(v), shifted(v) + 1) WITH &&);
CREATE UNIQUE INDEX CONCURRENTLY ON late (shifted(v));
CREATE UNIQUE INDEX ON late (v) WHERE shifted(v) < 1000;
CREATE INDEX ON late USING gin ((ARRAY[shifted(v)]));
REINDEX INDEX CONCURRENTLY late_shifted_idx;
CREATE TABLE parted (v int) PARTITION BY RANGE (v);
CREATE INDEX ON parted (shifted(v));
CREATE TABLE parted_low PARTITION OF parted FOR VALUES FROM (0) TO (100);
CREATE TABLE parted_high PARTITION OF parted DEFAULT;
INSERT INTO parted SELECT generate_series(1, 40);

UPDATE shift SET n = 5000;
DELETE FROM owners WHERE id = 1;
DELETE FROM late WHERE owner = 1;
UPDATE early SET v = v + 100 WHERE v > 20;
UPDATE late SET v = v + 100 WHERE v > 20;
UPDATE parted SET v = v + 100 WHERE v > 20;
VACUUM early, late;
UPDATE shift SET n = 0;
INSERT INTO early SELECT i FROM generate_series(1, 40) i WHERE i % 2 = 0 OR i > 20;
INSERT INTO late SELECT i FROM generate_series(1, 40) i WHERE i % 2 = 0 OR i > 20;
SELECT count(*) FROM early WHERE shifted(v) = 3;
SELECT count(*) FROM early WHERE ARRAY[shifted(v)] && '{3,4,23}';
SELECT count(*) FROM late WHERE ARRAY[shifted(v)] && '{3,4,23}';
SELECT count(*) FROM late WHERE v < 50 AND shifted(v) < 1000;
SELECT count(*) FROM parted WHERE shifted(v) < 50;
\set VERBOSITY sqlstate
INSERT INTO visits VALUES (30, '2024-01-01 01:00+00');
\set VERBOSITY default

-- DELETE does not call the function, and replacing it leaves the entries as they are.
CREATE OR REPLACE FUNCTION shifted(v int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RAISE ''called''; END';
DELETE FROM early;
UPDATE late SET owner = owner;
DELETE FROM late;

-- The same holds for a text search configuration that changes or is dropped.
CREATE TEXT SEARCH CONFIGURATION own (COPY = english);
CREATE TABLE documents (id int, language regconfig, body text);
CREATE UNIQUE INDEX ON documents (to_tsvector(language, body));
CREATE INDEX ON documents USING gin (to_tsvector(language, body));
INSERT INTO documents VALUES (1, 'own', 'running cats'), (2, 'own', 'barking dogs');
ALTER TEXT SEARCH CONFIGURATION own ALTER MAPPING FOR asciiword WITH simple;
DELETE FROM documents WHERE id = 1;
INSERT INTO documents VALUES (3, 'english', 'running cats');
DROP TEXT SEARCH CONFIGURATION own;
DELETE FROM documents WHERE id = 2;
INSERT INTO documents VALUES (4, 'english', 'barking dogs');
SELECT id FROM documents ORDER BY id;

-- An exclusion constraint compares the values that were indexed.
SET mislabeled.shift = 0;
CREATE FUNCTION shifted_range(n int) RETURNS int4range LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE shift int := current_setting('mislabeled.shift');
BEGIN RETURN int4range(n + shift, n + shift + 1); END $$;
CREATE TABLE slots (id int PRIMARY KEY, n int, EXCLUDE USING gist (shifted_range(n) WITH &&) WHERE (id < 10));
SET mislabeled.shift = 10;
INSERT INTO slots VALUES (1, 2), (10, 3);
SET mislabeled.shift = 0;
DO $$ BEGIN INSERT INTO slots VALUES (2, 12); EXCEPTION WHEN exclusion_violation THEN RAISE 'conflict'; END $$;
INSERT INTO slots VALUES (2, 12) ON CONFLICT DO NOTHING;
INSERT INTO slots VALUES (3, 2), (4, 13);
SELECT * FROM slots ORDER BY id;
CREATE TABLE late_slots AS SELECT id, n FROM (VALUES (1, 1), (2, 1), (3, 2)) v(id, n);
ALTER TABLE late_slots ADD EXCLUDE USING gist (shifted_range(n) WITH &&) WHERE (id < 10);
ALTER TABLE late_slots ADD EXCLUDE USING gist (shifted_range(n) WITH &&) WHERE (id > 1);

-- Any update moves a row whose partition key has changed its value.
CREATE FUNCTION shard_of(integer) RETURNS integer IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 0; END';
CREATE TABLE sharded (id integer, note text) PARTITION BY LIST (shard_of(id));
CREATE TABLE sharded_0 PARTITION OF sharded FOR VALUES IN (0);
CREATE TABLE sharded_1 PARTITION OF sharded FOR VALUES IN (1);
INSERT INTO sharded VALUES (1), (2);
CREATE OR REPLACE FUNCTION shard_of(integer) RETURNS integer IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 % 2; END';
UPDATE sharded SET note = 'moved';
SELECT tableoid::regclass, * FROM sharded ORDER BY id;
