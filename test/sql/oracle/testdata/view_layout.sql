-- Views keep their meaning when the relations that they read gain or lose columns.
\set VERBOSITY terse
CREATE TABLE town (id int, name text);
CREATE TABLE street (town int, label text);
CREATE TABLE house (label text, floors int);
INSERT INTO town VALUES (1, 'Ely');
INSERT INTO street VALUES (1, 'Fore Hill');
INSERT INTO house VALUES ('Fore Hill', 3);
CREATE VIEW by_position AS SELECT * FROM (town CROSS JOIN street) AS j (a, b, c, d);
CREATE VIEW by_name AS SELECT j.name, j.label FROM (town JOIN street ON id = town) AS j;
CREATE VIEW chained AS SELECT name, floors FROM town JOIN street ON id = town JOIN house USING (label);
CREATE VIEW aliased AS SELECT t.label FROM town AS t (n, label);
CREATE VIEW twice AS SELECT p, r FROM ((town a CROSS JOIN town b) AS i (p, q, r) CROSS JOIN (SELECT 7 AS z) s) AS o;
CREATE VIEW last_only AS SELECT e FROM (town CROSS JOIN (street JOIN house USING (label))) AS j (a, b, c, d, e);
CREATE VIEW whole AS SELECT place IS NULL AS missing FROM town AS place;
CREATE MATERIALIZED VIEW kept AS SELECT c, d FROM (town CROSS JOIN street) AS j (a, b, c, d);
CREATE VIEW everything AS SELECT by_position.*, by_name.label AS l, floors, aliased.label AS m, p, r, e, missing
  FROM by_position, by_name, chained, aliased, twice, last_only, whole;
TABLE everything;
ALTER TABLE town ADD COLUMN spare int DEFAULT 40;
TABLE everything;
SELECT pg_get_viewdef('by_position', true);
ALTER TABLE town ADD COLUMN label text DEFAULT 'new', ADD COLUMN c int DEFAULT 41, ADD COLUMN place int;
ALTER TABLE street ADD COLUMN name text DEFAULT 'other';
TABLE everything;
SELECT pg_get_viewdef('chained', true);
ALTER TABLE town DROP COLUMN spare;
ALTER TABLE town DROP COLUMN c, ADD COLUMN c text DEFAULT 'again';
TABLE everything;
REFRESH MATERIALIZED VIEW kept;
TABLE kept;

CREATE VIEW narrow AS SELECT 1 AS x;
CREATE VIEW above AS SELECT * FROM (narrow CROSS JOIN house) AS j (a, b, c);
CREATE OR REPLACE VIEW narrow AS SELECT 1 AS x, 'wider' AS y;
TABLE above;

-- The fields of a whole row keep the names of the columns, whatever aliases the query has or is given.
CREATE TABLE wr (id int, x int);
INSERT INTO wr VALUES (1, 10);
SELECT row_to_json(w), to_jsonb(w.*), (w).p, (w).* FROM wr w(p);
SELECT (w).id FROM wr w(p);
SELECT row_to_json(w), (w).q FROM (VALUES (1), (2)) v(n) LEFT JOIN wr w(p, q) ON p = n ORDER BY n;
SELECT row_to_json(s) FROM (SELECT * FROM wr) s(p);
CREATE VIEW wr_plain AS SELECT row_to_json(wr) FROM wr;
CREATE VIEW wr_using AS SELECT row_to_json(wr), (wr).x FROM wr JOIN (VALUES (10)) v(x) USING (x);
SELECT row_to_json(v) FROM wr_using v(a, b);
ALTER TABLE wr RENAME x TO y;
ALTER TABLE wr ADD wr int DEFAULT 8;
SELECT * FROM wr_plain;
SELECT * FROM wr_using;

-- A view depends on the columns that it names.
CREATE TABLE pantry (id int, gone int, item text, amount int);
ALTER TABLE pantry DROP gone;
CREATE TABLE recipes (id int, item text);
CREATE VIEW stock AS SELECT amount FROM pantry JOIN recipes USING (item);
CREATE VIEW stock_size AS SELECT count(*), (SELECT max(amount) FROM stock) FROM pantry;
CREATE MATERIALIZED VIEW stock_copy AS SELECT p.id FROM pantry p;
REFRESH MATERIALIZED VIEW stock_copy;
CREATE OR REPLACE VIEW stock AS SELECT amount, r.id FROM pantry JOIN recipes r USING (item);
SELECT ev_class::regclass::text, refobjid::regclass::text, refobjsubid
FROM pg_depend JOIN pg_rewrite r ON r.oid = objid
WHERE classid = 'pg_rewrite'::regclass AND ev_class::regclass::text LIKE 'stock%' AND refobjid <> ev_class
ORDER BY 1, 2, 3;
DROP TABLE pantry, recipes CASCADE;
CREATE TABLE retyped (v int);
INSERT INTO retyped VALUES (5);
ALTER TABLE retyped ALTER v TYPE numeric, ALTER v TYPE int;
ALTER TABLE retyped ALTER v TYPE int USING v + 1, ALTER v TYPE float8;
SELECT * FROM retyped;
