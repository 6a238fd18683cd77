-- The entries of an existing row are found even if its index expressions would now fail or print differently.
SET enable_seqscan = off;
CREATE DOMAIN amount AS int;
CREATE TABLE t (id int PRIMARY KEY, b int);
CREATE UNIQUE INDEX ON t ((b::amount));
CREATE INDEX ON t (id) WHERE b::amount < 0;
INSERT INTO t VALUES (1, -1), (2, -2), (3, NULL), (4, -4);
ALTER DOMAIN amount ADD CONSTRAINT positive CHECK (VALUE > 0);
ALTER DOMAIN amount SET NOT NULL;
DELETE FROM t WHERE id IN (1, 3);
UPDATE t SET b = 2 WHERE id = 2;
INSERT INTO t VALUES (4, 4) ON CONFLICT (id) DO UPDATE SET b = excluded.b;
ALTER DOMAIN amount DROP CONSTRAINT positive;
ALTER DOMAIN amount DROP NOT NULL;
SELECT id FROM t WHERE b::amount < 0;
INSERT INTO t VALUES (1, 5), (5, -1), (6, -2), (7, -4);
SELECT * FROM t WHERE b::amount < 0 ORDER BY id;

CREATE TABLE printed (id int PRIMARY KEY, f float8, b bytea);
CREATE UNIQUE INDEX ON printed ((f::text));
CREATE UNIQUE INDEX ON printed ((b::text));
INSERT INTO printed VALUES (1, 0.1::float8 + 0.2, 'ab');
SET extra_float_digits = 0;
SET bytea_output = escape;
DELETE FROM printed;
RESET extra_float_digits;
RESET bytea_output;
INSERT INTO printed VALUES (2, 0.1::float8 + 0.2, 'ab');

-- Referential actions do not evaluate the key of a partial index for rows outside of it.
CREATE TABLE parent (id int PRIMARY KEY);
CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent ON UPDATE CASCADE ON DELETE CASCADE, n int);
CREATE INDEX ON child ((10 / n)) WHERE n <> 0;
INSERT INTO parent VALUES (1);
INSERT INTO child VALUES (1, 1, 0), (2, 1, 5);
UPDATE parent SET id = 2;
SELECT * FROM child ORDER BY id;
DELETE FROM parent;
SELECT id FROM child WHERE n <> 0 AND 10 / n = 2;
