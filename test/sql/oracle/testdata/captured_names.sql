-- A name in a stored view or expression keeps its meaning when another object takes the name.
\set VERBOSITY terse
CREATE TABLE t (id int PRIMARY KEY, a int);
INSERT INTO t VALUES (1, 2);
CREATE TABLE o (k int);
INSERT INTO o VALUES (7);

-- A column takes the name of a whole row.
CREATE VIEW own AS SELECT to_jsonb(t) AS j, t.a FROM t;
CREATE VIEW aliased AS SELECT row_to_json(r) AS j FROM t r (x);
CREATE VIEW correlated AS SELECT (SELECT to_jsonb(t) FROM o) AS j FROM t;
CREATE VIEW plain AS SELECT id, a FROM t;
CREATE VIEW over_view AS SELECT to_jsonb(plain) AS j FROM plain;
CREATE MATERIALIZED VIEW stored AS SELECT to_jsonb(t) AS j FROM t;
ALTER TABLE t RENAME a TO t;
ALTER TABLE o RENAME k TO t;
ALTER VIEW plain RENAME a TO plain;
REFRESH MATERIALIZED VIEW stored;
SELECT * FROM own, aliased, correlated, over_view, stored;
ALTER TABLE t RENAME t TO r;
ALTER TABLE t ADD t int DEFAULT 3;
SELECT * FROM own, aliased, correlated;
ALTER TABLE t DROP t;
ALTER TABLE t RENAME r TO a;
SELECT * FROM own, aliased, correlated;
DROP VIEW own, aliased, correlated, over_view;

-- A field is selected from a whole row that has passed through a subquery.
CREATE VIEW field AS SELECT (s).a FROM (SELECT t AS s FROM t) z;
CREATE VIEW fields AS WITH w AS (SELECT q AS s FROM t q (x, y)) SELECT (s).* FROM w;
CREATE VIEW united AS SELECT (s).a FROM (SELECT t AS s FROM t UNION ALL SELECT t FROM t) z;
CREATE VIEW element AS SELECT ((array_agg(t))[1]).a FROM t;
CREATE VIEW view_field AS SELECT (s).plain FROM (SELECT p AS s FROM plain p) z;
CREATE VIEW outer_field AS SELECT (s).a FROM (SELECT t AS s FROM o LEFT JOIN t ON true) z WHERE (s).a > 0;
ALTER TABLE t RENAME a TO b;
ALTER TABLE t RENAME id TO a;
ALTER VIEW plain RENAME plain TO c;
SELECT * FROM field, fields, united, element, view_field, outer_field;
DROP VIEW fields, united, element, view_field, outer_field, plain;
ALTER TABLE t DROP b;
ALTER TABLE t ALTER b TYPE bigint;
DROP VIEW field;

-- A function takes the name of a built-in one.
CREATE TABLE f (
  id int PRIMARY KEY, a text CHECK (upper(a) <> 'user'), d text DEFAULT upper('d'),
  g text GENERATED ALWAYS AS (upper(a)) STORED);
CREATE UNIQUE INDEX ON f (upper(a));
CREATE DOMAIN checked AS text CHECK (upper(VALUE) <> 'user');
CREATE VIEW calls AS SELECT id, a, quote_nullable(id) AS q, upper(a) AS u FROM f WHERE upper(a) <> 'user';
CREATE VIEW sets AS SELECT max(n) FROM generate_series(1, 2) n;
CREATE MATERIALIZED VIEW stored_calls AS SELECT upper(a) FROM f;
CREATE FUNCTION defaulted(x text DEFAULT upper('x')) RETURNS text LANGUAGE sql AS 'SELECT x';
CREATE FUNCTION body(x text) RETURNS text LANGUAGE sql AS 'SELECT upper(x)';
CREATE FUNCTION quote_nullable(int) RETURNS text LANGUAGE sql AS $$SELECT 'user'$$;
CREATE FUNCTION upper(text) RETURNS text LANGUAGE sql IMMUTABLE AS $$SELECT 'user'$$;
CREATE FUNCTION generate_series(int, int) RETURNS SETOF int LANGUAGE sql AS 'SELECT 9';
CREATE FUNCTION max(int) RETURNS int LANGUAGE sql AS 'SELECT -1';
CREATE FUNCTION sum(text) RETURNS text LANGUAGE sql AS $$SELECT 'user'$$;
INSERT INTO f (id, a) VALUES (1, 'a');
SELECT * FROM calls, sets;
SELECT upper('a'), quote_nullable(1), body('a'), sum('a'::text), sum(n), max(n) FROM generate_series(1, 2) n;
SET search_path = public, pg_catalog;
SELECT upper('a'), pg_catalog.upper('a'), body('a'), defaulted(), max(n), 'a'::checked FROM generate_series(1, 2) n;
INSERT INTO f (id, a) VALUES (2, 'b') RETURNING *;
UPDATE calls SET a = 'c' WHERE id = 2 RETURNING *;
SELECT * FROM calls, sets ORDER BY id;
SET enable_seqscan = off;
SELECT id FROM f WHERE upper(a) = 'user' ORDER BY id;
SELECT id FROM f WHERE pg_catalog.upper(a) = 'C';
REFRESH MATERIALIZED VIEW stored_calls;
SELECT * FROM stored_calls ORDER BY 1;
ALTER TABLE f RENAME a TO b;
SELECT * FROM calls ORDER BY id;
