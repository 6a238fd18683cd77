-- A name in a stored view or expression keeps its meaning when another object takes the name.
\set VERBOSITY terse
CREATE TABLE t (id int PRIMARY KEY, a int);
--> CREATE TABLE
INSERT INTO t VALUES (1, 2);
--> INSERT 0 1
CREATE TABLE o (k int);
--> CREATE TABLE
INSERT INTO o VALUES (7);
--> INSERT 0 1

-- A column takes the name of a whole row.
CREATE VIEW own AS SELECT to_jsonb(t) AS j, t.a FROM t;
--> CREATE VIEW
CREATE VIEW aliased AS SELECT row_to_json(r) AS j FROM t r (x);
--> CREATE VIEW
CREATE VIEW correlated AS SELECT (SELECT to_jsonb(t) FROM o) AS j FROM t;
--> CREATE VIEW
CREATE VIEW plain AS SELECT id, a FROM t;
--> CREATE VIEW
CREATE VIEW over_view AS SELECT to_jsonb(plain) AS j FROM plain;
--> CREATE VIEW
CREATE MATERIALIZED VIEW stored AS SELECT to_jsonb(t) AS j FROM t;
--> SELECT 1
ALTER TABLE t RENAME a TO t;
--> ALTER TABLE
ALTER TABLE o RENAME k TO t;
--> ALTER TABLE
ALTER VIEW plain RENAME a TO plain;
--> ALTER VIEW
REFRESH MATERIALIZED VIEW stored;
--> REFRESH MATERIALIZED VIEW
SELECT * FROM own, aliased, correlated, over_view, stored;
--> j | a | j | j | j | j
--> {"t": 2, "id": 1} | 2 | {"id":1,"t":2} | {"t": 2, "id": 1} | {"id": 1, "plain": 2} | {"t": 2, "id": 1}
ALTER TABLE t RENAME t TO r;
--> ALTER TABLE
ALTER TABLE t ADD t int DEFAULT 3;
--> ALTER TABLE
SELECT * FROM own, aliased, correlated;
--> j | a | j | j
--> {"r": 2, "t": 3, "id": 1} | 2 | {"id":1,"r":2,"t":3} | {"r": 2, "t": 3, "id": 1}
ALTER TABLE t DROP t;
--> ALTER TABLE
ALTER TABLE t RENAME r TO a;
--> ALTER TABLE
SELECT * FROM own, aliased, correlated;
--> j | a | j | j
--> {"a": 2, "id": 1} | 2 | {"id":1,"a":2} | {"a": 2, "id": 1}
DROP VIEW own, aliased, correlated, over_view;
--> DROP VIEW

-- A field is selected from a whole row that has passed through a subquery.
CREATE VIEW field AS SELECT (s).a FROM (SELECT t AS s FROM t) z;
--> CREATE VIEW
CREATE VIEW fields AS WITH w AS (SELECT q AS s FROM t q (x, y)) SELECT (s).* FROM w;
--> CREATE VIEW
CREATE VIEW united AS SELECT (s).a FROM (SELECT t AS s FROM t UNION ALL SELECT t FROM t) z;
--> CREATE VIEW
CREATE VIEW element AS SELECT ((array_agg(t))[1]).a FROM t;
--> CREATE VIEW
CREATE VIEW view_field AS SELECT (s).plain FROM (SELECT p AS s FROM plain p) z;
--> CREATE VIEW
CREATE VIEW outer_field AS SELECT (s).a FROM (SELECT t AS s FROM o LEFT JOIN t ON true) z WHERE (s).a > 0;
--> ERROR 42809 at 36: column notation .a applied to type integer, which is not a composite type
ALTER TABLE t RENAME a TO b;
--> ALTER TABLE
ALTER TABLE t RENAME id TO a;
--> ALTER TABLE
ALTER VIEW plain RENAME plain TO c;
--> ALTER VIEW
SELECT * FROM field, fields, united, element, view_field, outer_field;
--> ERROR 42P01 at 59: relation "outer_field" does not exist
DROP VIEW fields, united, element, view_field, outer_field, plain;
--> ERROR 42P01: view "outer_field" does not exist
ALTER TABLE t DROP b;
--> ERROR 2BP01: cannot drop column b of table t because other objects depend on it
ALTER TABLE t ALTER b TYPE bigint;
--> ERROR 0A000: cannot alter type of a column used by a view or rule
DROP VIEW field;
--> DROP VIEW

-- A function takes the name of a built-in one.
CREATE TABLE f (
  id int PRIMARY KEY, a text CHECK (upper(a) <> 'user'), d text DEFAULT upper('d'),
  g text GENERATED ALWAYS AS (upper(a)) STORED);
--> CREATE TABLE
CREATE UNIQUE INDEX ON f (upper(a));
--> CREATE INDEX
CREATE DOMAIN checked AS text CHECK (upper(VALUE) <> 'user');
--> CREATE DOMAIN
CREATE VIEW calls AS SELECT id, a, quote_nullable(id) AS q, upper(a) AS u FROM f WHERE upper(a) <> 'user';
--> CREATE VIEW
CREATE VIEW sets AS SELECT max(n) FROM generate_series(1, 2) n;
--> CREATE VIEW
CREATE MATERIALIZED VIEW stored_calls AS SELECT upper(a) FROM f;
--> SELECT 0
CREATE FUNCTION defaulted(x text DEFAULT upper('x')) RETURNS text LANGUAGE sql AS 'SELECT x';
--> CREATE FUNCTION
CREATE FUNCTION body(x text) RETURNS text LANGUAGE sql AS 'SELECT upper(x)';
--> CREATE FUNCTION
CREATE FUNCTION quote_nullable(int) RETURNS text LANGUAGE sql AS $$SELECT 'user'$$;
--> CREATE FUNCTION
CREATE FUNCTION upper(text) RETURNS text LANGUAGE sql IMMUTABLE AS $$SELECT 'user'$$;
--> CREATE FUNCTION
CREATE FUNCTION generate_series(int, int) RETURNS SETOF int LANGUAGE sql AS 'SELECT 9';
--> CREATE FUNCTION
CREATE FUNCTION max(int) RETURNS int LANGUAGE sql AS 'SELECT -1';
--> CREATE FUNCTION
CREATE FUNCTION sum(text) RETURNS text LANGUAGE sql AS $$SELECT 'user'$$;
--> CREATE FUNCTION
INSERT INTO f (id, a) VALUES (1, 'a');
--> INSERT 0 1
SELECT * FROM calls, sets;
--> id | a | q | u | max
--> 1 | a | '1' | A | 2
SELECT upper('a'), quote_nullable(1), body('a'), sum('a'::text), sum(n), max(n) FROM generate_series(1, 2) n;
--> upper | quote_nullable | body | sum | sum | max
--> A | user | A | user | 3 | 2
SET search_path = public, pg_catalog;
--> SET
SELECT upper('a'), pg_catalog.upper('a'), body('a'), defaulted(), max(n), 'a'::checked FROM generate_series(1, 2) n;
--> upper | upper | body | defaulted | max | checked
--> user | A | user | X | -1 | a
INSERT INTO f (id, a) VALUES (2, 'b') RETURNING *;
--> id | a | d | g
--> 2 | b | D | B
--> INSERT 0 1
UPDATE calls SET a = 'c' WHERE id = 2 RETURNING *;
--> id | a | q | u
--> 2 | c | '2' | C
--> UPDATE 1
SELECT * FROM calls, sets ORDER BY id;
--> id | a | q | u | max
--> 1 | a | '1' | A | 2
--> 2 | c | '2' | C | 2
SET enable_seqscan = off;
--> SET
SELECT id FROM f WHERE upper(a) = 'user' ORDER BY id;
--> id
--> 1
--> 2
SELECT id FROM f WHERE pg_catalog.upper(a) = 'C';
--> id
--> 2
REFRESH MATERIALIZED VIEW stored_calls;
--> REFRESH MATERIALIZED VIEW
SELECT * FROM stored_calls ORDER BY 1;
--> upper
--> A
--> C
ALTER TABLE f RENAME a TO b;
--> ALTER TABLE
SELECT * FROM calls ORDER BY id;
--> id | a | q | u
--> 1 | a | '1' | A
--> 2 | c | '2' | C
