-- These queries are nested so deeply that they end only if planning does not take exponential time.
SELECT repeat('SELECT count(*) OVER w + rank() OVER w FROM (SELECT 1) s WINDOW w AS (ORDER BY (', 30)
    || 'SELECT 1' || repeat('))', 30) AS query \gset
:query;
--> ?column?
--> 2
SELECT g, sum(g) OVER w, rank() OVER (w ORDER BY g) FROM generate_series(1, 4) g
WINDOW w AS (PARTITION BY (SELECT count(*) FROM generate_series(1, 2) h WHERE h < g)) ORDER BY g;
--> g | sum | rank
--> 1 | 1 | 1
--> 2 | 2 | 1
--> 3 | 7 | 1
--> 4 | 7 | 2
CREATE FUNCTION positive(n int) RETURNS SETOF int LANGUAGE sql STABLE STRICT AS 'SELECT n + 1 WHERE n > 0';
--> CREATE FUNCTION
SELECT repeat('SELECT * FROM positive((', 25) || 'SELECT 1' || repeat('))', 25) AS query \gset
:query;
--> positive
--> 26
SELECT 'SELECT * FROM generate_series(-1, 1) g LEFT JOIN positive(g' || repeat(' + g', 40) || ') p ON true ORDER BY g'
    AS query \gset
:query;
--> g | p
--> -1 | NULL
--> 0 | NULL
--> 1 | 42
-- A lateral subquery's result is reused only for the very same outer values.
SELECT n, s.* FROM (VALUES (1, 1.0), (2, 1.00), (3, NULL), (4, 1.0), (5, NULL)) v (i, n),
    LATERAL (SELECT n::text, h FROM generate_series(1, 2) h WHERE h > n OR n IS NULL OFFSET 0) s ORDER BY i, h;
--> ERROR 42702 at 8: column reference "n" is ambiguous
SELECT g, (SELECT sum(s.x) FROM (VALUES (1), (1), (2)) v (n), LATERAL (SELECT n * g AS x OFFSET 0) s)
FROM generate_series(1, 3) g;
--> g | sum
--> 1 | 4
--> 2 | 8
--> 3 | 12
SELECT count(*), sum(h) FROM generate_series(1, 6) g, LATERAL (SELECT generate_series(1, g % 3 * 700) h OFFSET 0) s;
--> count | sum
--> 4200 | 2452100
CREATE SEQUENCE calls;
--> CREATE SEQUENCE
SELECT s.* FROM (VALUES (1), (1)) v (n), LATERAL (SELECT n + nextval('calls') OFFSET 0) s;
--> ?column?
--> 2
--> 3
