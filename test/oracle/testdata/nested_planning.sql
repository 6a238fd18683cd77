-- These queries are nested so deeply that they end only if planning does not take exponential time.
SELECT repeat('SELECT count(*) OVER w + rank() OVER w FROM (SELECT 1) s WINDOW w AS (ORDER BY (', 30)
    || 'SELECT 1' || repeat('))', 30) AS query \gset
:query;
SELECT g, sum(g) OVER w, rank() OVER (w ORDER BY g) FROM generate_series(1, 4) g
WINDOW w AS (PARTITION BY (SELECT count(*) FROM generate_series(1, 2) h WHERE h < g)) ORDER BY g;
