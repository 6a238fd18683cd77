-- The equality of citext ignores a nondeterministic collation, and its order does not.
-- Cairn only
CREATE EXTENSION citext;
--> CREATE EXTENSION
CREATE COLLATION ai (provider = icu, locale = 'und-u-ks-level1', deterministic = false);
--> CREATE COLLATION
CREATE TABLE w (c citext COLLATE ai, k int);
--> CREATE TABLE
INSERT INTO w VALUES ('a', 1), ('Á', 2), ('A', 3);
--> INSERT 0 3
SELECT k, c = 'á' AS eq, c <> 'á' AS ne, c <= 'á' AND c >= 'á' AS between, c IN ('á', 'b') AS list,
  c = ANY ('{á}'::citext[]) AS any, c IS DISTINCT FROM 'á' AS distinct, (c, 1) = ('á', 1) AS row,
  c IN (SELECT c FROM w WHERE k = 2) AS subquery FROM w ORDER BY k;
--> k | eq | ne | between | list | any | distinct | row | subquery
--> 1 | f | t | t | f | f | t | f | f
--> 2 | t | f | t | t | t | f | t | t
--> 3 | f | t | t | f | f | t | f | f
CREATE INDEX ON w (c);
--> CREATE INDEX
SELECT k FROM w WHERE c = 'á';
--> k
--> 2
SELECT ARRAY[c] = ARRAY['á'::citext] FROM w;
--> ERROR 0A000: nondeterministic collations are not supported for arrays of citext
