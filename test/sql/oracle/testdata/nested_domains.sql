-- Domains within arrays and rows are checked, wherever their values come from.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE DOMAIN code AS varchar(3) NOT NULL;
CREATE TYPE item AS (count positive, codes code[]);
CREATE DOMAIN few AS positive[] CHECK (cardinality(VALUE) < 3);
CREATE TABLE stock (id positive, counts positive[], one item, several item[], pair few);
\d stock
SELECT '{1,NULL}'::positive[], ARRAY[2]::positive[], pg_typeof(ARRAY[1::positive]), pg_typeof(1::positive), pg_typeof(1::positive::int), pg_typeof(1::positive + 1);
INSERT INTO stock VALUES (1, '{1,2}', '(3,{ab})', ARRAY[ROW(4, NULL)::item], '{5}');
SELECT pg_typeof(counts[1]), pg_typeof((one).count), pg_typeof(coalesce(id, 0)), pg_typeof(id::int) FROM stock;
SELECT ARRAY[1, 0]::positive[];
SELECT ROW(1, ARRAY[NULL])::item;
INSERT INTO stock (counts) VALUES (ARRAY[[1], [-1]]);
INSERT INTO stock (pair) VALUES (ARRAY[0]);
INSERT INTO stock (pair) VALUES (ARRAY[1, 2, 3]);
INSERT INTO stock (id) SELECT id FROM stock UNION ALL SELECT -1;
INSERT INTO stock (id) SELECT coalesce(nullif(id, 1), 0) FROM stock;
UPDATE stock SET counts[3] = 0;
UPDATE stock SET counts = counts || 0;
UPDATE stock SET one.count = 0;
UPDATE stock SET several[1].count = -4;
UPDATE stock SET counts[3] = 7, one.count = 8 RETURNING *;
CREATE TABLE plain AS SELECT ARRAY[0] AS a;
ALTER TABLE plain ALTER a TYPE positive[];
\set VERBOSITY sqlstate
COPY stock (several) FROM STDIN;
{"(0,)"}
\.
DROP DOMAIN code;
ALTER DOMAIN positive ADD CHECK (VALUE < 5);

-- A domain copies the default of its base domain when it is created.
CREATE DOMAIN first_d AS int DEFAULT 1;
CREATE DOMAIN copied_d AS first_d;
CREATE DOMAIN null_d AS first_d DEFAULT NULL;
CREATE DOMAIN dropped_d AS first_d;
ALTER DOMAIN dropped_d DROP DEFAULT;
ALTER DOMAIN first_d SET DEFAULT 2;
CREATE TABLE copied_defaults (a first_d, b copied_d, c null_d, d dropped_d);
INSERT INTO copied_defaults DEFAULT VALUES RETURNING *;
SELECT typdefault FROM pg_type WHERE typname = 'copied_d';
