-- Recording this script needs a PostgreSQL that has PostGIS 3.6.
\set VERBOSITY terse
CREATE EXTENSION postgis;
CREATE TABLE shapes (id serial PRIMARY KEY, g geometry);
INSERT INTO shapes (g) VALUES ('POINT(3 1)'), ('LINESTRING(-1 2,5 2,5 10)'), ('MULTIPOINT Z (1 1 7,8 3 9)'),
    ('POLYGON((0 0,0 6,8 6,8 0,0 0),(1 3,3 3,3 5,1 5,1 3))'), ('MULTILINESTRINGM((0 0 1,3 4 2),(3 4 5,3 9 6))'),
    ('MULTIPOLYGON(((6 4,6 8,10 4,6 4)),((12 0,12 1,13 1,12 0)))'), ('POLYGON EMPTY');
SELECT ST_AsText(g), ST_AsEWKT(ST_SetSRID(g, 3857)), ST_AsGeoJSON(g), md5(ST_AsBinary(g, 'XDR')), md5(g::text)
FROM shapes ORDER BY id;
SELECT ST_AsGML(3, g), ST_AsKML(ST_SetSRID(g, 4326)), ST_AsSVG(g, 1), ST_GeoHash(g, 6) FROM shapes ORDER BY id;
SELECT GeometryType(g), ST_Dimension(g), ST_NPoints(g), ST_NumGeometries(g), ST_IsClosed(g), ST_IsSimple(g), ST_Area(g),
    ST_Length(g), ST_Perimeter(g)::numeric(9, 6), g::box3d, ST_AsText(ST_Centroid(g), 6), ST_AsText(ST_ConvexHull(g))
FROM shapes ORDER BY id;
SELECT a.id, b.id, ST_Relate(a.g, b.g), ST_Within(a.g, b.g), ST_Crosses(a.g, b.g), ST_Overlaps(a.g, b.g), a.g && b.g,
    ST_Distance(a.g, b.g)::numeric(9, 6), ST_AsText(ST_Normalize(ST_Force2D(ST_Intersection(a.g, b.g)))),
    round(ST_Distance(a.g::geography, b.g::geography))
FROM shapes a JOIN shapes b ON a.id < b.id AND b.id < 7 ORDER BY 1, 2;
SELECT ST_Area(ST_Buffer(g, 1))::numeric(9, 4), ST_Area(ST_Buffer(g, 1, 'join=mitre endcap=square'))::numeric(9, 4),
    round(ST_Area(g::geography) / 1e3), round(ST_Length(g::geography)), ST_AsText(ST_Rotate(ST_Envelope(g), 1), 2)
FROM shapes ORDER BY id;
SELECT ST_Extent(g), ST_Area(ST_Union(g)), ST_NPoints(ST_Collect(ST_Force2D(g))) FROM shapes;
SELECT id, ST_ClusterDBSCAN(g, 0.1, 2) OVER (PARTITION BY id > 3 ORDER BY id) FROM shapes ORDER BY id;
SELECT (d).path, ST_AsText((d).geom) FROM (SELECT ST_DumpPoints(g) AS d FROM shapes WHERE id = 5) s;
SELECT ST_AsGeoJSON(shapes.*), to_jsonb(shapes), ARRAY[g, g] FROM shapes WHERE id = 1;
SELECT ST_IsValidReason(g), ST_AsText(ST_Normalize(ST_MakeValid(g))) FROM geometry('POLYGON((0 0,4 2,4 0,0 2,0 0))'::text) g;
SELECT ST_AsText(ST_LineSubstring(g, 0.25, 0.5)), ST_LineLocatePoint(g, 'POINT(9 3)'), ST_AsText(ST_Segmentize(g, 4)),
    ST_AsText(ST_Simplify(g, 5)), ST_AsText(ST_Split(g, 'POINT(0 2)')) FROM shapes WHERE id = 2;
SELECT srid, ST_AsText(ST_Transform(ST_Point(x, y, 4326), srid), 3)
FROM (VALUES (3857, 13.4, 52.5), (32633, 13.4, 52.5), (32633, 50, 10), (32756, 151.2, -33.9), (2154, 2.35, 48.85),
    (3035, -9.1, 38.7), (5070, -87.6, 41.9), (2263, -74, 40.7), (27700, -0.1, 51.5), (3395, 100, -60)) v (srid, x, y);
SELECT ST_AsText(ST_TileEnvelope(3, 4, 2), 3), (SELECT count(*) FROM ST_HexagonGrid(1, ST_MakeEnvelope(0.1, 0.1, 5, 5)));
-- These areas contain the antimeridian and a pole.
SELECT ST_Covers(a, p), ST_DWithin(a, p, 1e6), round(a <-> p)
FROM unnest('{"POLYGON((170 -5,-170 -5,-170 5,170 5,170 -5))":"POLYGON((0 80,120 80,-120 80,0 80))"}'::geography[]) a,
    unnest('{POINT(-179 1):POINT(0 0):POINT(33 89):POINT(165 0)}'::geography[]) p ORDER BY 3;
CREATE TABLE sites (area geometry(MultiPolygon, 3857), peak geography(PointZ));
INSERT INTO sites VALUES ('POLYGON((0 0,0 1,1 1,0 0))', 'POINT(7 46 4000)') RETURNING ST_AsEWKT(area), ST_AsEWKT(peak);
INSERT INTO sites (area) SELECT g FROM shapes WHERE id = 1;
INSERT INTO sites (area) SELECT ST_SetSRID(g, 4326) FROM shapes WHERE id = 4;
INSERT INTO sites (peak) SELECT g FROM shapes WHERE id = 1;
SELECT AddGeometryColumn('sites', 'track', 4326, 'LINESTRING', 3), UpdateGeometrySRID('sites', 'area', 3395);
SELECT atttypmod, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'sites'::regclass AND attnum > 0
ORDER BY attnum;
SELECT f_table_name, f_geometry_column, coord_dimension, srid, type FROM geometry_columns ORDER BY 1, 2;
SELECT srtext, proj4text FROM spatial_ref_sys WHERE srid = 4326;
CREATE VIEW zones AS SELECT ST_Buffer(peak, 10)::geometry(Polygon, 4326) AS zone FROM sites WHERE area && 'POINT(0 0)'::geometry;
SELECT pg_get_viewdef('zones');
