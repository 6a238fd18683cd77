-- The entries of an existing row are found even if its index expressions would now fail or print differently.
SET enable_seqscan = off;
--> SET
CREATE DOMAIN amount AS int;
--> CREATE DOMAIN
CREATE TABLE t (id int PRIMARY KEY, b int);
--> CREATE TABLE
CREATE UNIQUE INDEX ON t ((b::amount));
--> CREATE INDEX
CREATE INDEX ON t (id) WHERE b::amount < 0;
--> CREATE INDEX
INSERT INTO t VALUES (1, -1), (2, -2), (3, NULL), (4, -4);
--> INSERT 0 4
ALTER DOMAIN amount ADD CONSTRAINT positive CHECK (VALUE > 0);
--> ALTER DOMAIN
ALTER DOMAIN amount SET NOT NULL;
--> ALTER DOMAIN
DELETE FROM t WHERE id IN (1, 3);
--> DELETE 2
UPDATE t SET b = 2 WHERE id = 2;
--> UPDATE 1
INSERT INTO t VALUES (4, 4) ON CONFLICT (id) DO UPDATE SET b = excluded.b;
--> INSERT 0 1
ALTER DOMAIN amount DROP CONSTRAINT positive;
--> ALTER DOMAIN
ALTER DOMAIN amount DROP NOT NULL;
--> ALTER DOMAIN
SELECT id FROM t WHERE b::amount < 0;
--> id
INSERT INTO t VALUES (1, 5), (5, -1), (6, -2), (7, -4);
--> INSERT 0 4
SELECT * FROM t WHERE b::amount < 0 ORDER BY id;
--> id | b
--> 5 | -1
--> 6 | -2
--> 7 | -4

CREATE TABLE printed (id int PRIMARY KEY, f float8, b bytea);
--> CREATE TABLE
CREATE UNIQUE INDEX ON printed ((f::text));
--> CREATE INDEX
CREATE UNIQUE INDEX ON printed ((b::text));
--> CREATE INDEX
INSERT INTO printed VALUES (1, 0.1::float8 + 0.2, 'ab');
--> INSERT 0 1
SET extra_float_digits = 0;
--> SET
SET bytea_output = escape;
--> SET
DELETE FROM printed;
--> DELETE 1
RESET extra_float_digits;
--> RESET
RESET bytea_output;
--> RESET
INSERT INTO printed VALUES (2, 0.1::float8 + 0.2, 'ab');
--> INSERT 0 1

-- Referential actions do not evaluate the key of a partial index for rows outside of it.
CREATE TABLE parent (id int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent ON UPDATE CASCADE ON DELETE CASCADE, n int);
--> CREATE TABLE
CREATE INDEX ON child ((10 / n)) WHERE n <> 0;
--> CREATE INDEX
INSERT INTO parent VALUES (1);
--> INSERT 0 1
INSERT INTO child VALUES (1, 1, 0), (2, 1, 5);
--> INSERT 0 2
UPDATE parent SET id = 2;
--> UPDATE 1
SELECT * FROM child ORDER BY id;
--> id | parent | n
--> 1 | 2 | 0
--> 2 | 2 | 5
DELETE FROM parent;
--> DELETE 1
SELECT id FROM child WHERE n <> 0 AND 10 / n = 2;
--> id
