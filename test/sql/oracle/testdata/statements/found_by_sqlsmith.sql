CREATE TABLE t AS SELECT a, a % 3 AS b FROM generate_series(1, 6) a;
SELECT count(*) FROM t r, LATERAL (SELECT FROM t s, t g WHERE s.a + g.b > r.a LIMIT 20) z;
