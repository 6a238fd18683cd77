-- These queries are nested so deeply that they end only if planning does not take exponential time.
SELECT repeat('SELECT count(*) OVER w + rank() OVER w FROM (SELECT 1) s WINDOW w AS (ORDER BY (', 30)
    || 'SELECT 1' || repeat('))', 30) AS query \gset
:query;
SELECT g, sum(g) OVER w, rank() OVER (w ORDER BY g) FROM generate_series(1, 4) g
WINDOW w AS (PARTITION BY (SELECT count(*) FROM generate_series(1, 2) h WHERE h < g)) ORDER BY g;
CREATE FUNCTION positive(n int) RETURNS SETOF int LANGUAGE sql STABLE STRICT AS 'SELECT n + 1 WHERE n > 0';
SELECT repeat('SELECT * FROM positive((', 25) || 'SELECT 1' || repeat('))', 25) AS query \gset
:query;
SELECT 'SELECT * FROM generate_series(-1, 1) g LEFT JOIN positive(g' || repeat(' + g', 40) || ') p ON true ORDER BY g'
    AS query \gset
:query;
