-- Cairn only
\set VERBOSITY terse
SELECT ST_3DDistance(1, 2);
--> ERROR 42883 at 8: function st_3ddistance(integer, integer) does not exist
CREATE EXTENSION postgis;
--> CREATE EXTENSION
SELECT ST_3DDistance('POINT(0 0 0)', 'POINT(1 1 1)');
--> ERROR 0A000 at 8: the function st_3ddistance of postgis is not supported by Cairn yet
SELECT 'POINT(0 0)'::geometry <<->> 'POINT(1 1)';
--> ERROR 0A000: the operator <<->> is not supported by Cairn yet
CREATE TABLE arcs (g geometry(CircularString));
--> ERROR 0A000 at 22: the geometry type CircularString is not supported by Cairn yet
CREATE EXTENSION postgis_raster;
--> ERROR 0A000: extension "postgis_raster" is not available
SELECT ST_Transform(ST_Point(0, 0, 4326), 3031);
--> ERROR 0A000: the spatial reference system 3031 is not supported by Cairn yet
SELECT ST_Intersects(ST_Point(0, 0, 4326), ST_Point(0, 0));
--> ERROR 22023: Operation on mixed SRID geometries (Point, 4326) != (Point, 0)
SELECT ST_Point(0, 0, 3857)::geography;
--> ERROR 22023: Only lon/lat coordinate systems are supported in geography.
-- The tile is byte for byte that of PostGIS 3.3.
SELECT ST_AsMVT(t, 'roads', 256, 'g', 'id')
FROM (SELECT 7 AS id, 'A1' AS name, ST_AsMVTGeom('LINESTRING(1 1,5 5,50 5)', 'BOX(0 0,16 16)', 256, 8) AS g) t;
--> st_asmvt
--> \x1a2f0a05726f61647312150807120200001802220b0920e0031280017ff002001a046e616d6522040a0241312880027802
CREATE TABLE stops (id int PRIMARY KEY, g geometry(Point, 4326));
--> CREATE TABLE
CREATE INDEX flat ON stops USING gist (g);
--> CREATE INDEX
CREATE INDEX round ON stops USING gist (geography(g));
--> CREATE INDEX
INSERT INTO stops SELECT i, ST_Point(i % 60, i / 60) FROM generate_series(1, 3000) i;
--> INSERT 0 3000
ANALYZE stops;
--> ANALYZE
EXPLAIN (COSTS OFF) SELECT id FROM stops WHERE ST_DWithin(g::geography, 'POINT(1 1)', 1000);
--> QUERY PLAN
--> Bitmap Heap Scan on stops
-->   Filter: (st_dwithin((g)::geography, '0101000020E6100000000000000000F03F000000000000F03F'::geography, '1000'::double precision, true))
-->   ->  Bitmap Index Scan on round
-->         Index Cond: (geography(g) && '0101000020E6100000000000000000F03F000000000000F03F'::geography)
-->         Index Radius: '1000'::double precision
--> EXPLAIN
EXPLAIN (COSTS OFF) SELECT a.id, b.id FROM stops a JOIN stops b ON ST_DWithin(a.g, b.g, 1);
--> QUERY PLAN
--> Nested Loop
-->   ->  Seq Scan on stops b
-->   ->  Bitmap Heap Scan on stops a
-->         Filter: (st_dwithin(g, b.g, '1'::double precision))
-->         ->  Bitmap Index Scan on flat
-->               Index Cond: (g && b.g)
-->               Index Radius: '1'::double precision
--> EXPLAIN
EXPLAIN (COSTS OFF) SELECT a.id, n.id FROM stops a, LATERAL (SELECT id FROM stops b ORDER BY a.g <-> b.g LIMIT 2) n;
--> QUERY PLAN
--> Nested Loop
-->   ->  Seq Scan on stops a
-->   ->  Limit
-->         ->  Sort
-->               Sort Key: (a.g <-> b.g)
-->               ->  Index Scan using flat on stops b
-->                     Order By: (g <-> a.g)
--> EXPLAIN
SELECT ST_MakeEnvelope(-180, -90, 180, 90)::geography;
--> ERROR 22023: Antipodal (180 degrees long) edge detected!
-- A frame covers itself, but neither its hole nor an area around that.
SELECT ST_Covers(f, f), ST_Covers(f, 'POLYGON((2 2,3 2,3 3,2 2))'), ST_Covers(f, ST_MakeEnvelope(1, 1, 4, 4))
FROM ST_GeogFromText('POLYGON((0 0,5 0,5 5,0 5,0 0),(2 2,3 2,3 3,2 2))') f;
--> st_covers | st_covers | st_covers
--> t | f | f
-- This is an eighth of the sphere.
SELECT (4 * pi() * 6371008.7714 ^ 2 / ST_Area('POLYGON((0 0,90 0,0 90,0 0))'::geography, false))::numeric(9, 6);
--> numeric
--> 8.000000
