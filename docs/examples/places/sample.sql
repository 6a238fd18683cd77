-- The places lie on a spiral around the center of Lisbon.
INSERT INTO places.places
SELECT n, (ARRAY['cafe', 'bakery', 'pharmacy', 'food truck'])[1 + n % 4],
    ST_Project('POINT(-9.14 38.72)'::geography, 100 * sqrt(n), 2.4 * n)
FROM generate_series(1, 5000) n;

ANALYZE places.places;
