-- Cairn only
\set VERBOSITY terse
SELECT ST_3DDistance(1, 2);
CREATE EXTENSION postgis;
SELECT ST_3DDistance('POINT(0 0 0)', 'POINT(1 1 1)');
SELECT 'POINT(0 0)'::geometry <<->> 'POINT(1 1)';
CREATE TABLE arcs (g geometry(CircularString));
CREATE EXTENSION postgis_raster;
SELECT ST_Transform(ST_Point(0, 0, 4326), 3031);
SELECT ST_Intersects(ST_Point(0, 0, 4326), ST_Point(0, 0));
SELECT ST_Point(0, 0, 3857)::geography;
-- The tile is byte for byte that of PostGIS 3.3.
SELECT ST_AsMVT(t, 'roads', 256, 'g', 'id')
FROM (SELECT 7 AS id, 'A1' AS name, ST_AsMVTGeom('LINESTRING(1 1,5 5,50 5)', 'BOX(0 0,16 16)', 256, 8) AS g) t;
CREATE TABLE stops (id int PRIMARY KEY, g geometry(Point, 4326));
CREATE INDEX flat ON stops USING gist (g);
CREATE INDEX round ON stops USING gist (geography(g));
INSERT INTO stops SELECT i, ST_Point(i % 60, i / 60) FROM generate_series(1, 3000) i;
ANALYZE stops;
EXPLAIN (COSTS OFF) SELECT id FROM stops WHERE ST_DWithin(g::geography, 'POINT(1 1)', 1000);
EXPLAIN (COSTS OFF) SELECT a.id, b.id FROM stops a JOIN stops b ON ST_DWithin(a.g, b.g, 1);
EXPLAIN (COSTS OFF) SELECT a.id, n.id FROM stops a, LATERAL (SELECT id FROM stops b ORDER BY a.g <-> b.g LIMIT 2) n;
