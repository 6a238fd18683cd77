-- Domains within arrays and rows are checked, wherever their values come from.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE DOMAIN code AS varchar(3) NOT NULL;
--> CREATE DOMAIN
CREATE TYPE item AS (count positive, codes code[]);
--> CREATE TYPE
CREATE DOMAIN few AS positive[] CHECK (cardinality(VALUE) < 3);
--> CREATE DOMAIN
CREATE TABLE stock (id positive, counts positive[], one item, several item[], pair few);
--> CREATE TABLE
\d stock
-->                  Table "public.stock"
-->  Column  |    Type    | Collation | Nullable | Default
--> ---------+------------+-----------+----------+---------
-->  id      | positive   |           |          |
-->  counts  | positive[] |           |          |
-->  one     | item       |           |          |
-->  several | item[]     |           |          |
-->  pair    | few        |           |          |
SELECT '{1,NULL}'::positive[], ARRAY[2]::positive[], pg_typeof(ARRAY[1::positive]), pg_typeof(1::positive), pg_typeof(1::positive::int), pg_typeof(1::positive + 1);
--> positive | array | pg_typeof | pg_typeof | pg_typeof | pg_typeof
--> {1,NULL} | {2} | positive[] | positive | integer | integer
INSERT INTO stock VALUES (1, '{1,2}', '(3,{ab})', ARRAY[ROW(4, NULL)::item], '{5}');
--> INSERT 0 1
SELECT pg_typeof(counts[1]), pg_typeof((one).count), pg_typeof(coalesce(id, 0)), pg_typeof(id::int) FROM stock;
--> pg_typeof | pg_typeof | pg_typeof | pg_typeof
--> positive | positive | integer | integer
SELECT ARRAY[1, 0]::positive[];
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
SELECT ROW(1, ARRAY[NULL])::item;
--> ERROR 23502: domain code does not allow null values
INSERT INTO stock (counts) VALUES (ARRAY[[1], [-1]]);
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
INSERT INTO stock (pair) VALUES (ARRAY[0]);
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
INSERT INTO stock (pair) VALUES (ARRAY[1, 2, 3]);
--> ERROR 23514: value for domain few violates check constraint "few_check"
INSERT INTO stock (id) SELECT id FROM stock UNION ALL SELECT -1;
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
INSERT INTO stock (id) SELECT coalesce(nullif(id, 1), 0) FROM stock;
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
UPDATE stock SET counts[3] = 0;
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
UPDATE stock SET counts = counts || 0;
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
UPDATE stock SET one.count = 0;
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
UPDATE stock SET several[1].count = -4;
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
UPDATE stock SET counts[3] = 7, one.count = 8 RETURNING *;
--> id | counts | one | several | pair
--> 1 | {1,2,7} | (8,{ab}) | {"(4,)"} | {5}
--> UPDATE 1
CREATE TABLE plain AS SELECT ARRAY[0] AS a;
--> SELECT 1
ALTER TABLE plain ALTER a TYPE positive[];
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
\set VERBOSITY sqlstate
COPY stock (several) FROM STDIN;
{"(0,)"}
\.
--> ERROR 23514
DROP DOMAIN code;
--> ERROR 2BP01
ALTER DOMAIN positive ADD CHECK (VALUE < 5);
--> ERROR 0A000

-- A domain copies the default of its base domain when it is created.
CREATE DOMAIN first_d AS int DEFAULT 1;
--> CREATE DOMAIN
CREATE DOMAIN copied_d AS first_d;
--> CREATE DOMAIN
CREATE DOMAIN null_d AS first_d DEFAULT NULL;
--> CREATE DOMAIN
CREATE DOMAIN dropped_d AS first_d;
--> CREATE DOMAIN
ALTER DOMAIN dropped_d DROP DEFAULT;
--> ALTER DOMAIN
ALTER DOMAIN first_d SET DEFAULT 2;
--> ALTER DOMAIN
CREATE TABLE copied_defaults (a first_d, b copied_d, c null_d, d dropped_d);
--> CREATE TABLE
INSERT INTO copied_defaults DEFAULT VALUES RETURNING *;
--> a | b | c | d
--> 2 | 1 | NULL | NULL
--> INSERT 0 1
SELECT typdefault FROM pg_type WHERE typname = 'copied_d';
--> typdefault
--> 1
