-- Views keep their meaning when the relations that they read gain or lose columns.
\set VERBOSITY terse
CREATE TABLE town (id int, name text);
--> CREATE TABLE
CREATE TABLE street (town int, label text);
--> CREATE TABLE
CREATE TABLE house (label text, floors int);
--> CREATE TABLE
INSERT INTO town VALUES (1, 'Ely');
--> INSERT 0 1
INSERT INTO street VALUES (1, 'Fore Hill');
--> INSERT 0 1
INSERT INTO house VALUES ('Fore Hill', 3);
--> INSERT 0 1
CREATE VIEW by_position AS SELECT * FROM (town CROSS JOIN street) AS j (a, b, c, d);
--> CREATE VIEW
CREATE VIEW by_name AS SELECT j.name, j.label FROM (town JOIN street ON id = town) AS j;
--> CREATE VIEW
CREATE VIEW chained AS SELECT name, floors FROM town JOIN street ON id = town JOIN house USING (label);
--> CREATE VIEW
CREATE VIEW aliased AS SELECT t.label FROM town AS t (n, label);
--> CREATE VIEW
CREATE VIEW twice AS SELECT p, r FROM ((town a CROSS JOIN town b) AS i (p, q, r) CROSS JOIN (SELECT 7 AS z) s) AS o;
--> CREATE VIEW
CREATE VIEW last_only AS SELECT e FROM (town CROSS JOIN (street JOIN house USING (label))) AS j (a, b, c, d, e);
--> CREATE VIEW
CREATE VIEW whole AS SELECT place IS NULL AS missing FROM town AS place;
--> CREATE VIEW
CREATE MATERIALIZED VIEW kept AS SELECT c, d FROM (town CROSS JOIN street) AS j (a, b, c, d);
--> SELECT 1
CREATE VIEW everything AS SELECT by_position.*, by_name.label AS l, floors, aliased.label AS m, p, r, e, missing
  FROM by_position, by_name, chained, aliased, twice, last_only, whole;
--> CREATE VIEW
TABLE everything;
--> a | b | c | d | l | floors | m | p | r | e | missing
--> 1 | Ely | 1 | Fore Hill | Fore Hill | 3 | Ely | 1 | 1 | 3 | f
ALTER TABLE town ADD COLUMN spare int DEFAULT 40;
--> ALTER TABLE
TABLE everything;
--> a | b | c | d | l | floors | m | p | r | e | missing
--> 1 | Ely | 1 | Fore Hill | Fore Hill | 3 | Ely | 1 | 1 | 3 | f
SELECT pg_get_viewdef('by_position', true);
--> pg_get_viewdef
-->  SELECT j.a,
-->     j.b,
-->     j.c,
-->     j.d
-->    FROM (town
-->      CROSS JOIN street) j(a, b, spare, c, d);
ALTER TABLE town ADD COLUMN label text DEFAULT 'new', ADD COLUMN c int DEFAULT 41, ADD COLUMN place int;
--> ALTER TABLE
ALTER TABLE street ADD COLUMN name text DEFAULT 'other';
--> ALTER TABLE
TABLE everything;
--> a | b | c | d | l | floors | m | p | r | e | missing
--> 1 | Ely | 1 | Fore Hill | Fore Hill | 3 | Ely | 1 | 1 | 3 | f
SELECT pg_get_viewdef('chained', true);
--> pg_get_viewdef
-->  SELECT town.name,
-->     house.floors
-->    FROM town town(id, name, spare, label_1, c, place)
-->      JOIN street ON town.id = street.town
-->      JOIN house USING (label);
ALTER TABLE town DROP COLUMN spare;
--> ALTER TABLE
ALTER TABLE town DROP COLUMN c, ADD COLUMN c text DEFAULT 'again';
--> ALTER TABLE
TABLE everything;
--> a | b | c | d | l | floors | m | p | r | e | missing
--> 1 | Ely | 1 | Fore Hill | Fore Hill | 3 | Ely | 1 | 1 | 3 | f
REFRESH MATERIALIZED VIEW kept;
--> REFRESH MATERIALIZED VIEW
TABLE kept;
--> c | d
--> 1 | Fore Hill

CREATE VIEW narrow AS SELECT 1 AS x;
--> CREATE VIEW
CREATE VIEW above AS SELECT * FROM (narrow CROSS JOIN house) AS j (a, b, c);
--> CREATE VIEW
CREATE OR REPLACE VIEW narrow AS SELECT 1 AS x, 'wider' AS y;
--> CREATE VIEW
TABLE above;
--> a | b | c
--> 1 | Fore Hill | 3

-- The fields of a whole row keep the names of the columns, whatever aliases the query has or is given.
CREATE TABLE wr (id int, x int);
--> CREATE TABLE
INSERT INTO wr VALUES (1, 10);
--> INSERT 0 1
SELECT row_to_json(w), to_jsonb(w.*), (w).p, (w).* FROM wr w(p);
--> row_to_json | to_jsonb | p | p | x
--> {"id":1,"x":10} | {"x": 10, "id": 1} | 1 | 1 | 10
SELECT (w).id FROM wr w(p);
--> ERROR 42703 at 9: column w.id does not exist
SELECT row_to_json(w), (w).q FROM (VALUES (1), (2)) v(n) LEFT JOIN wr w(p, q) ON p = n ORDER BY n;
--> row_to_json | q
--> {"id":1,"x":10} | 10
--> NULL | NULL
SELECT row_to_json(s) FROM (SELECT * FROM wr) s(p);
--> row_to_json
--> {"p":1,"x":10}
CREATE VIEW wr_plain AS SELECT row_to_json(wr) FROM wr;
--> CREATE VIEW
CREATE VIEW wr_using AS SELECT row_to_json(wr), (wr).x FROM wr JOIN (VALUES (10)) v(x) USING (x);
--> CREATE VIEW
SELECT row_to_json(v) FROM wr_using v(a, b);
--> row_to_json
--> {"row_to_json":{"id":1,"x":10},"x":10}
ALTER TABLE wr RENAME x TO y;
--> ALTER TABLE
ALTER TABLE wr ADD wr int DEFAULT 8;
--> ALTER TABLE
SELECT * FROM wr_plain;
--> row_to_json
--> {"id":1,"y":10,"wr":8}
SELECT * FROM wr_using;
--> row_to_json | x
--> {"id":1,"y":10,"wr":8} | 10

-- A view depends on the columns that it names.
CREATE TABLE pantry (id int, gone int, item text, amount int);
--> CREATE TABLE
ALTER TABLE pantry DROP gone;
--> ALTER TABLE
CREATE TABLE recipes (id int, item text);
--> CREATE TABLE
CREATE VIEW stock AS SELECT amount FROM pantry JOIN recipes USING (item);
--> CREATE VIEW
CREATE VIEW stock_size AS SELECT count(*), (SELECT max(amount) FROM stock) FROM pantry;
--> CREATE VIEW
CREATE MATERIALIZED VIEW stock_copy AS SELECT p.id FROM pantry p;
--> SELECT 0
REFRESH MATERIALIZED VIEW stock_copy;
--> REFRESH MATERIALIZED VIEW
CREATE OR REPLACE VIEW stock AS SELECT amount, r.id FROM pantry JOIN recipes r USING (item);
--> CREATE VIEW
SELECT ev_class::regclass::text, refobjid::regclass::text, refobjsubid
FROM pg_depend JOIN pg_rewrite r ON r.oid = objid
WHERE classid = 'pg_rewrite'::regclass AND ev_class::regclass::text LIKE 'stock%' AND refobjid <> ev_class
ORDER BY 1, 2, 3;
--> ev_class | refobjid | refobjsubid
--> stock | pantry | 3
--> stock | pantry | 4
--> stock | recipes | 1
--> stock | recipes | 2
--> stock_copy | pantry | 1
--> stock_size | pantry | 0
--> stock_size | stock | 1
DROP TABLE pantry, recipes CASCADE;
--> NOTICE: drop cascades to 3 other objects
--> DROP TABLE
CREATE TABLE retyped (v int);
--> CREATE TABLE
INSERT INTO retyped VALUES (5);
--> INSERT 0 1
ALTER TABLE retyped ALTER v TYPE numeric, ALTER v TYPE int;
--> ERROR 0A000: cannot alter type of column "v" twice
ALTER TABLE retyped ALTER v TYPE int USING v + 1, ALTER v TYPE float8;
--> ALTER TABLE
SELECT * FROM retyped;
--> v
--> 5
