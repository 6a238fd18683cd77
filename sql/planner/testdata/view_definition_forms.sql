-- pg_get_viewdef prints the rarer forms of expressions and FROM items as PostgreSQL does, plain and pretty.
CREATE TYPE pair AS (x bigint, n int[]);
--> CREATE TYPE
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE TABLE t (a int, b int, s text, f bool, j jsonb, n int[], p pair, x xml);
--> CREATE TABLE
CREATE TABLE u (a int, c bigint);
--> CREATE TABLE
CREATE TABLE w (a bigint, d int);
--> CREATE TABLE

CREATE VIEW logic AS SELECT f AND (a > 1 OR NOT f) AS c1, NOT (f AND a > 1) AS c2, NOT NOT f AS c3,
  (f OR a > 1) OR (f AND b > 1) AS c4, coalesce(f AND a > 1, NOT f, f OR b > 1) AS c5, (f AND a > 1) = (NOT f) AS c6,
  a * b + a - (a - b) * (a / b) AS c7, a IS NOT DISTINCT FROM b AS c8 FROM t;
--> CREATE VIEW
CREATE VIEW casts AS SELECT (a + b)::text AS c1, (a IS NULL)::int AS c2, abs(a)::text AS c3, (f AND f)::text AS c4,
  1::positive AS c5, '1'::positive AS c6, ROW(a, n)::pair AS c7, a::text::varchar(3) AS c8 FROM t;
--> CREATE VIEW
CREATE VIEW subscripts AS SELECT n[1:2] AS c1, n[:2] AS c2, n[a:] AS c3, (p).n[1] AS c4, j['k'][0] AS c5 FROM t;
--> CREATE VIEW
CREATE VIEW calls AS SELECT make_interval(days => a) AS c1, substring(s SIMILAR 'a' ESCAPE '#') AS c2,
  substring(s FROM 'a') AS c3, concat_ws(',', VARIADIC n) AS c4, jsonb_extract_path(j, 'a', s) AS c5 FROM t;
--> CREATE VIEW
CREATE VIEW aggregates AS SELECT count(DISTINCT a) FILTER (WHERE b > 0) AS c1,
  string_agg(s, ',' ORDER BY a, b DESC) AS c2, grouping(a, b) AS c3 FROM t GROUP BY ROLLUP (a, b);
--> CREATE VIEW
CREATE VIEW windows AS SELECT count(*) FILTER (WHERE f) OVER base AS c1,
  sum(a) OVER (base ORDER BY b ROWS 2 PRECEDING) AS c2,
  sum(a) OVER (ORDER BY b GROUPS BETWEEN 1 PRECEDING AND UNBOUNDED FOLLOWING EXCLUDE TIES) AS c3,
  sum(a) OVER (ORDER BY b RANGE BETWEEN CURRENT ROW AND 3 FOLLOWING EXCLUDE CURRENT ROW) AS c4
  FROM t WINDOW base AS (PARTITION BY a, s);
--> CREATE VIEW
CREATE VIEW markup AS SELECT xmlconcat(x, x) AS c2,
  xmlelement(NAME "a b", xmlattributes(a, s AS "the text"), x, b) AS c3, xmlforest(a, s AS other) AS c4,
  xmlpi(NAME php, s) AS c5, xmlparse(DOCUMENT s) AS c6, xmlserialize(CONTENT x AS text) AS c7,
  xmlroot(x, VERSION '1.0', STANDALONE YES) AS c8, xmlroot(x, VERSION NO VALUE) AS c9 FROM t;
--> CREATE VIEW
CREATE VIEW functions AS SELECT l.v, z.e, z.g, r.i, r.k FROM ONLY t, LATERAL (SELECT t.a AS v) l,
  unnest(t.n, ARRAY['a']) WITH ORDINALITY z(e, g, o),
  ROWS FROM (generate_series(1, 2), jsonb_to_record(t.j) AS (k int)) r(i, k);
--> CREATE VIEW
CREATE VIEW natural_join AS SELECT a, c FROM t NATURAL JOIN u;
--> CREATE VIEW
CREATE VIEW merged AS SELECT a, c, d FROM u FULL JOIN w USING (a);
--> CREATE VIEW
CREATE VIEW nested_join AS SELECT c, d FROM w LEFT JOIN (t JOIN u USING (a) AS shared) ON true;
--> CREATE VIEW
CREATE VIEW locked AS SELECT a FROM u AS mine FOR UPDATE OF mine;
--> CREATE VIEW

SELECT relname, pg_get_viewdef(oid), pg_get_viewdef(oid, true) FROM pg_class
WHERE relkind = 'v' AND relnamespace = 'public'::regnamespace ORDER BY 1;
--> relname | pg_get_viewdef | pg_get_viewdef
--> aggregates |  SELECT count(DISTINCT a) FILTER (WHERE (b > 0)) AS c1,
-->     string_agg(s, ','::text ORDER BY a, b DESC) AS c2,
-->     GROUPING(a, b) AS c3
-->    FROM t
-->   GROUP BY ROLLUP(a, b); |  SELECT count(DISTINCT a) FILTER (WHERE b > 0) AS c1,
-->     string_agg(s, ','::text ORDER BY a, b DESC) AS c2,
-->     GROUPING(a, b) AS c3
-->    FROM t
-->   GROUP BY ROLLUP(a, b);
--> calls |  SELECT make_interval(days => a) AS c1,
-->     SUBSTRING(s SIMILAR 'a'::text ESCAPE '#'::text) AS c2,
-->     "substring"(s, 'a'::text) AS c3,
-->     concat_ws(','::text, VARIADIC n) AS c4,
-->     jsonb_extract_path(j, VARIADIC ARRAY['a'::text, s]) AS c5
-->    FROM t; |  SELECT make_interval(days => a) AS c1,
-->     SUBSTRING(s SIMILAR 'a'::text ESCAPE '#'::text) AS c2,
-->     "substring"(s, 'a'::text) AS c3,
-->     concat_ws(','::text, VARIADIC n) AS c4,
-->     jsonb_extract_path(j, VARIADIC ARRAY['a'::text, s]) AS c5
-->    FROM t;
--> casts |  SELECT ((a + b))::text AS c1,
-->     ((a IS NULL))::integer AS c2,
-->     (abs(a))::text AS c3,
-->     ((f AND f))::text AS c4,
-->     (1)::positive AS c5,
-->     (1)::positive AS c6,
-->     ROW((a)::bigint, n)::pair AS c7,
-->     ((a)::text)::character varying(3) AS c8
-->    FROM t; |  SELECT (a + b)::text AS c1,
-->     (a IS NULL)::integer AS c2,
-->     abs(a)::text AS c3,
-->     (f AND f)::text AS c4,
-->     1::positive AS c5,
-->     1::positive AS c6,
-->     ROW(a::bigint, n)::pair AS c7,
-->     a::text::character varying(3) AS c8
-->    FROM t;
--> functions |  SELECT l.v,
-->     z.e,
-->     z.g,
-->     r.i,
-->     r.k
-->    FROM ONLY t,
-->     LATERAL ( SELECT t.a AS v) l,
-->     LATERAL UNNEST(t.n, ARRAY['a'::text]) WITH ORDINALITY z(e, g, o),
-->     LATERAL ROWS FROM(generate_series(1, 2), jsonb_to_record(t.j) AS (k integer)) r(i, k); |  SELECT l.v,
-->     z.e,
-->     z.g,
-->     r.i,
-->     r.k
-->    FROM ONLY t,
-->     LATERAL ( SELECT t.a AS v) l,
-->     LATERAL UNNEST(t.n, ARRAY['a'::text]) WITH ORDINALITY z(e, g, o),
-->     LATERAL ROWS FROM(generate_series(1, 2), jsonb_to_record(t.j) AS (k integer)) r(i, k);
--> locked |  SELECT a
-->    FROM u mine
-->  FOR UPDATE OF mine; |  SELECT a
-->    FROM u mine
-->  FOR UPDATE OF mine;
--> logic |  SELECT (f AND ((a > 1) OR (NOT f))) AS c1,
-->     (NOT (f AND (a > 1))) AS c2,
-->     (NOT (NOT f)) AS c3,
-->     (f OR (a > 1) OR (f AND (b > 1))) AS c4,
-->     COALESCE((f AND (a > 1)), (NOT f), (f OR (b > 1))) AS c5,
-->     ((f AND (a > 1)) = (NOT f)) AS c6,
-->     (((a * b) + a) - ((a - b) * (a / b))) AS c7,
-->     (NOT (a IS DISTINCT FROM b)) AS c8
-->    FROM t; |  SELECT f AND (a > 1 OR NOT f) AS c1,
-->     NOT (f AND a > 1) AS c2,
-->     NOT (NOT f) AS c3,
-->     f OR a > 1 OR f AND b > 1 AS c4,
-->     COALESCE(f AND a > 1, NOT f, f OR b > 1) AS c5,
-->     (f AND a > 1) = (NOT f) AS c6,
-->     a * b + a - (a - b) * (a / b) AS c7,
-->     NOT a IS DISTINCT FROM b AS c8
-->    FROM t;
--> markup |  SELECT XMLCONCAT(x, x) AS c2,
-->     XMLELEMENT(NAME "a b", XMLATTRIBUTES(a AS a, s AS "the text"), x, b) AS c3,
-->     XMLFOREST(a AS a, s AS other) AS c4,
-->     XMLPI(NAME php, s) AS c5,
-->     XMLPARSE(DOCUMENT s STRIP WHITESPACE) AS c6,
-->     XMLSERIALIZE(CONTENT x AS text NO INDENT) AS c7,
-->     XMLROOT(x, VERSION '1.0'::text, STANDALONE YES) AS c8,
-->     XMLROOT(x, VERSION NO VALUE) AS c9
-->    FROM t; |  SELECT XMLCONCAT(x, x) AS c2,
-->     XMLELEMENT(NAME "a b", XMLATTRIBUTES(a AS a, s AS "the text"), x, b) AS c3,
-->     XMLFOREST(a AS a, s AS other) AS c4,
-->     XMLPI(NAME php, s) AS c5,
-->     XMLPARSE(DOCUMENT s STRIP WHITESPACE) AS c6,
-->     XMLSERIALIZE(CONTENT x AS text NO INDENT) AS c7,
-->     XMLROOT(x, VERSION '1.0'::text, STANDALONE YES) AS c8,
-->     XMLROOT(x, VERSION NO VALUE) AS c9
-->    FROM t;
--> merged |  SELECT a,
-->     u.c,
-->     w.d
-->    FROM (u
-->      FULL JOIN w USING (a)); |  SELECT a,
-->     u.c,
-->     w.d
-->    FROM u
-->      FULL JOIN w USING (a);
--> natural_join |  SELECT t.a,
-->     u.c
-->    FROM (t
-->      JOIN u USING (a)); |  SELECT t.a,
-->     u.c
-->    FROM t
-->      JOIN u USING (a);
--> nested_join |  SELECT u.c,
-->     w.d
-->    FROM (w
-->      LEFT JOIN (t
-->      JOIN u USING (a) AS shared) ON (true)); |  SELECT u.c,
-->     w.d
-->    FROM w
-->      LEFT JOIN (t
-->      JOIN u USING (a) AS shared) ON true;
--> subscripts |  SELECT n[1:2] AS c1,
-->     n[:2] AS c2,
-->     n[a:] AS c3,
-->     (p).n[1] AS c4,
-->     j['k'::text][0] AS c5
-->    FROM t; |  SELECT n[1:2] AS c1,
-->     n[:2] AS c2,
-->     n[a:] AS c3,
-->     (p).n[1] AS c4,
-->     j['k'::text][0] AS c5
-->    FROM t;
--> windows |  SELECT count(*) FILTER (WHERE f) OVER base AS c1,
-->     sum(a) OVER (base ORDER BY b ROWS 2 PRECEDING) AS c2,
-->     sum(a) OVER (ORDER BY b GROUPS BETWEEN 1 PRECEDING AND UNBOUNDED FOLLOWING EXCLUDE TIES) AS c3,
-->     sum(a) OVER (ORDER BY b RANGE BETWEEN CURRENT ROW AND 3 FOLLOWING EXCLUDE CURRENT ROW) AS c4
-->    FROM t
-->   WINDOW base AS (PARTITION BY a, s); |  SELECT count(*) FILTER (WHERE f) OVER base AS c1,
-->     sum(a) OVER (base ORDER BY b ROWS 2 PRECEDING) AS c2,
-->     sum(a) OVER (ORDER BY b GROUPS BETWEEN 1 PRECEDING AND UNBOUNDED FOLLOWING EXCLUDE TIES) AS c3,
-->     sum(a) OVER (ORDER BY b RANGE BETWEEN CURRENT ROW AND 3 FOLLOWING EXCLUDE CURRENT ROW) AS c4
-->    FROM t
-->   WINDOW base AS (PARTITION BY a, s);

-- A stored cast to an array of bpchar or "bit" does not get a length of 1.
CREATE VIEW unlimited_elements AS SELECT t::bpchar[] AS c, t::"bit"[] AS b FROM (VALUES ('{101}')) v(t);
--> CREATE VIEW
SELECT * FROM unlimited_elements;
--> c | b
--> {101} | {101}
CREATE TABLE unlimited_defaults (n integer, c text[] DEFAULT '{abc}'::bpchar[], CHECK (c::bpchar[] <> '{a}'));
--> CREATE TABLE
INSERT INTO unlimited_defaults VALUES (1) RETURNING *;
--> n | c
--> 1 | {abc}
--> INSERT 0 1
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'unlimited_defaults'::regclass;
--> pg_get_constraintdef
--> CHECK (((c)::bpchar[] <> '{a}'::bpchar[]))

-- Stored SQL keeps the meaning of rows.
CREATE TABLE with_null (a integer, b integer, same boolean GENERATED ALWAYS AS ((1, (a, b)) = (1, (a, b))) STORED);
--> CREATE TABLE
INSERT INTO with_null VALUES (1, NULL), (2, NULL);
--> INSERT 0 2
CREATE VIEW stored_rows AS
SELECT -a AS x, x AS whole, (1, (a, b)) <> (1, (a, b)) AS differs, to_json(jsonb_each_text('{"a": 1}')) AS named
FROM with_null x ORDER BY whole LIMIT 1;
--> CREATE VIEW
SELECT * FROM stored_rows;
--> x | whole | differs | named
--> -1 | (1,,t) | f | {"key":"a","value":"1"}
