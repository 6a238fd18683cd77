-- Recording this script needs a PostgreSQL that has PostGIS 3.6.
\set VERBOSITY terse
CREATE EXTENSION postgis;
--> CREATE EXTENSION
CREATE TABLE shapes (id serial PRIMARY KEY, g geometry);
--> CREATE TABLE
INSERT INTO shapes (g) VALUES ('POINT(3 1)'), ('LINESTRING(-1 2,5 2,5 10)'), ('MULTIPOINT Z (1 1 7,8 3 9)'),
    ('POLYGON((0 0,0 6,8 6,8 0,0 0),(1 3,3 3,3 5,1 5,1 3))'), ('MULTILINESTRINGM((0 0 1,3 4 2),(3 4 5,3 9 6))'),
    ('MULTIPOLYGON(((6 4,6 8,10 4,6 4)),((12 0,12 1,13 1,12 0)))'), ('POLYGON EMPTY');
--> INSERT 0 7
SELECT ST_AsText(g), ST_AsEWKT(ST_SetSRID(g, 3857)), ST_AsGeoJSON(g), md5(ST_AsBinary(g, 'XDR')), md5(g::text)
FROM shapes ORDER BY id;
--> st_astext | st_asewkt | st_asgeojson | md5 | md5
--> POINT(3 1) | SRID=3857;POINT(3 1) | {"type":"Point","coordinates":[3,1]} | d9939ee9fb85b73b2d483af34eb2e094 | ecf0e533b715d821259635425ae968d2
--> LINESTRING(-1 2,5 2,5 10) | SRID=3857;LINESTRING(-1 2,5 2,5 10) | {"type":"LineString","coordinates":[[-1,2],[5,2],[5,10]]} | 082ed4599defcb90a3da944039d0c6d0 | 6731d4123258be8c61da20d30f102e1f
--> MULTIPOINT Z ((1 1 7),(8 3 9)) | SRID=3857;MULTIPOINT(1 1 7,8 3 9) | {"type":"MultiPoint","coordinates":[[1,1,7],[8,3,9]]} | 3db6ecd837640a1e948751fa5163155c | 039efbd88d1a0c3df84799bc8ad4d92a
--> POLYGON((0 0,0 6,8 6,8 0,0 0),(1 3,3 3,3 5,1 5,1 3)) | SRID=3857;POLYGON((0 0,0 6,8 6,8 0,0 0),(1 3,3 3,3 5,1 5,1 3)) | {"type":"Polygon","coordinates":[[[0,0],[0,6],[8,6],[8,0],[0,0]],[[1,3],[3,3],[3,5],[1,5],[1,3]]]} | a807f1bf8b9314d122e92784ab129e46 | 39a67d1b66f23dfe8df6c445f3ca7925
--> MULTILINESTRING M ((0 0 1,3 4 2),(3 4 5,3 9 6)) | SRID=3857;MULTILINESTRINGM((0 0 1,3 4 2),(3 4 5,3 9 6)) | {"type":"MultiLineString","coordinates":[[[0,0],[3,4]],[[3,4],[3,9]]]} | e60874e74cd91284e01136ccc2e51a99 | 95b1cf804432dc2216c468985f3bc825
--> MULTIPOLYGON(((6 4,6 8,10 4,6 4)),((12 0,12 1,13 1,12 0))) | SRID=3857;MULTIPOLYGON(((6 4,6 8,10 4,6 4)),((12 0,12 1,13 1,12 0))) | {"type":"MultiPolygon","coordinates":[[[[6,4],[6,8],[10,4],[6,4]]],[[[12,0],[12,1],[13,1],[12,0]]]]} | b41c5e2eae3c8bc181b46832af8e3f89 | 3b33825cde03c8331e346989c3c54878
--> POLYGON EMPTY | SRID=3857;POLYGON EMPTY | {"type":"Polygon","coordinates":[]} | 6d0b12afd184766eeadeed1df33ac358 | 3e6dd738dc61dbfa171b6cf6cf9664c0
SELECT ST_AsGML(3, g), ST_AsKML(ST_SetSRID(g, 4326)), ST_AsSVG(g, 1), ST_GeoHash(g, 6) FROM shapes ORDER BY id;
--> st_asgml | st_askml | st_assvg | st_geohash
--> <gml:Point><gml:pos srsDimension="2">3 1</gml:pos></gml:Point> | <Point><coordinates>3,1</coordinates></Point> | x="3" y="-1" | s04jsq
--> <gml:Curve><gml:segments><gml:LineStringSegment><gml:posList srsDimension="2">-1 2 5 2 5 10</gml:posList></gml:LineStringSegment></gml:segments></gml:Curve> | <LineString><coordinates>-1,2 5,2 5,10</coordinates></LineString> | M -1 -2 l 6 0 0 -8 | s116js
--> <gml:MultiPoint><gml:pointMember><gml:Point><gml:pos srsDimension="3">1 1 7</gml:pos></gml:Point></gml:pointMember><gml:pointMember><gml:Point><gml:pos srsDimension="3">8 3 9</gml:pos></gml:Point></gml:pointMember></gml:MultiPoint> | <MultiGeometry><Point><coordinates>1,1,7</coordinates></Point><Point><coordinates>8,3,9</coordinates></Point></MultiGeometry> | x="1" y="-1",x="8" y="-3" | s075qk
--> <gml:Polygon><gml:exterior><gml:LinearRing><gml:posList srsDimension="2">0 0 0 6 8 6 8 0 0 0</gml:posList></gml:LinearRing></gml:exterior><gml:interior><gml:LinearRing><gml:posList srsDimension="2">1 3 3 3 3 5 1 5 1 3</gml:posList></gml:LinearRing></gml:interior></gml:Polygon> | <Polygon><outerBoundaryIs><LinearRing><coordinates>0,0 0,6 8,6 8,0 0,0</coordinates></LinearRing></outerBoundaryIs><innerBoundaryIs><LinearRing><coordinates>1,3 3,3 3,5 1,5 1,3</coordinates></LinearRing></innerBoundaryIs></Polygon> | M 0 0 l 0 -6 8 0 0 6 z M 1 -3 l 2 0 0 -2 -2 0 z | s0dc54
--> <gml:MultiCurve><gml:curveMember><gml:Curve><gml:segments><gml:LineStringSegment><gml:posList srsDimension="2">0 0 3 4</gml:posList></gml:LineStringSegment></gml:segments></gml:Curve></gml:curveMember><gml:curveMember><gml:Curve><gml:segments><gml:LineStringSegment><gml:posList srsDimension="2">3 4 3 9</gml:posList></gml:LineStringSegment></gml:segments></gml:Curve></gml:curveMember></gml:MultiCurve> | <MultiGeometry><LineString><coordinates>0,0 3,4</coordinates></LineString><LineString><coordinates>3,4 3,9</coordinates></LineString></MultiGeometry> | M 0 0 l 3 -4 M 3 -4 l 0 -5 | s0c1d5
--> <gml:MultiSurface><gml:surfaceMember><gml:Polygon><gml:exterior><gml:LinearRing><gml:posList srsDimension="2">6 4 6 8 10 4 6 4</gml:posList></gml:LinearRing></gml:exterior></gml:Polygon></gml:surfaceMember><gml:surfaceMember><gml:Polygon><gml:exterior><gml:LinearRing><gml:posList srsDimension="2">12 0 12 1 13 1 12 0</gml:posList></gml:LinearRing></gml:exterior></gml:Polygon></gml:surfaceMember></gml:MultiSurface> | <MultiGeometry><Polygon><outerBoundaryIs><LinearRing><coordinates>6,4 6,8 10,4 6,4</coordinates></LinearRing></outerBoundaryIs></Polygon><Polygon><outerBoundaryIs><LinearRing><coordinates>12,0 12,1 13,1 12,0</coordinates></LinearRing></outerBoundaryIs></Polygon></MultiGeometry> | M 6 -4 l 0 -4 4 4 z M 12 0 l 0 -1 1 0 z | s0wyb0
--> NULL | NULL | "" | NULL
SELECT GeometryType(g), ST_Dimension(g), ST_NPoints(g), ST_NumGeometries(g), ST_IsClosed(g), ST_IsSimple(g), ST_Area(g),
    ST_Length(g), ST_Perimeter(g)::numeric(9, 6), g::box3d, ST_AsText(ST_Centroid(g), 6), ST_AsText(ST_ConvexHull(g))
FROM shapes ORDER BY id;
--> geometrytype | st_dimension | st_npoints | st_numgeometries | st_isclosed | st_issimple | st_area | st_length | st_perimeter | g | st_astext | st_astext
--> POINT | 0 | 1 | 1 | t | t | 0 | 0 | 0.000000 | BOX3D(3 1 0,3 1 0) | POINT(3 1) | POINT(3 1)
--> LINESTRING | 1 | 3 | 1 | f | t | 0 | 14 | 0.000000 | BOX3D(-1 2 0,5 10 0) | POINT(3.714286 4.285714) | POLYGON((-1 2,5 10,5 2,-1 2))
--> MULTIPOINT | 0 | 2 | 2 | t | t | 0 | 0 | 0.000000 | BOX3D(1 1 7,8 3 9) | POINT(4.5 2) | LINESTRING Z (1 1 7,8 3 9)
--> POLYGON | 2 | 10 | 1 | t | t | 44 | 0 | 36.000000 | BOX3D(0 0 0,8 6 0) | POINT(4.181818 2.909091) | POLYGON((0 0,0 6,8 6,8 0,0 0))
--> MULTILINESTRINGM | 1 | 4 | 2 | f | t | 0 | 10 | 0.000000 | BOX3D(0 0 0,3 9 0) | POINT(2.25 4.25) | POLYGON((0 0,3 9,3 4,0 0))
--> MULTIPOLYGON | 2 | 8 | 2 | t | t | 8.5 | 0 | 17.071068 | BOX3D(6 0 0,13 8 0) | POINT(7.627451 5.058824) | POLYGON((12 0,6 4,6 8,13 1,12 0))
--> POLYGON | 2 | 0 | 0 | f | t | 0 | 0 | 0.000000 | NULL | POINT EMPTY | POLYGON EMPTY
SELECT a.id, b.id, ST_Relate(a.g, b.g), ST_Within(a.g, b.g), ST_Crosses(a.g, b.g), ST_Overlaps(a.g, b.g), a.g && b.g,
    ST_Distance(a.g, b.g)::numeric(9, 6), ST_AsText(ST_Normalize(ST_Force2D(ST_Intersection(a.g, b.g)))),
    round(ST_Distance(a.g::geography, b.g::geography))
FROM shapes a JOIN shapes b ON a.id < b.id AND b.id < 7 ORDER BY 1, 2;
--> id | id | st_relate | st_within | st_crosses | st_overlaps | ?column? | st_distance | st_astext | round
--> 1 | 2 | FF0FFF102 | f | f | f | f | 1.000000 | POINT EMPTY | 110845
--> 1 | 3 | FF0FFF0F2 | f | f | f | t | 2.000000 | POINT EMPTY | 222605
--> 1 | 4 | 0FFFFF212 | t | f | f | t | 0.000000 | POINT(3 1) | 0
--> 1 | 5 | FF0FFF102 | f | f | f | t | 1.800000 | POINT EMPTY | 200057
--> 1 | 6 | FF0FFF212 | f | f | f | f | 4.242641 | POINT EMPTY | 470464
--> 2 | 3 | FF1FF00F2 | f | f | f | t | 1.000000 | POINT EMPTY | 110845
--> 2 | 4 | 101FF0212 | f | t | f | t | 0.000000 | LINESTRING(0 2,5 2,5 6) | 0
--> 2 | 5 | 0F1FF0102 | f | t | f | t | 0.000000 | POINT(1.5 2) | 0
--> 2 | 6 | FF1FF0212 | f | f | f | f | 1.000000 | LINESTRING EMPTY | 110243
--> 3 | 4 | 00FFFF212 | t | f | f | t | 0.000000 | MULTIPOINT((8 3),(1 1)) | 0
--> 3 | 5 | FF0FFF102 | f | f | f | t | 0.200000 | POINT EMPTY | 22351
--> 3 | 6 | FF0FFF212 | f | f | f | t | 1.000000 | POINT EMPTY | 110847
--> 4 | 5 | 1F2101102 | f | t | f | t | 0.000000 | MULTILINESTRING((3 5,3 6),(3 4,3 5),(0 0,2.25 3)) | 0
--> 4 | 6 | 212101212 | f | f | t | t | 0.000000 | POLYGON((6 4,6 6,8 6,8 4,6 4)) | 0
--> 5 | 6 | FF1FF0212 | f | f | f | f | 3.000000 | LINESTRING EMPTY | 330727
SELECT ST_Area(ST_Buffer(g, 1))::numeric(9, 4), ST_Area(ST_Buffer(g, 1, 'join=mitre endcap=square'))::numeric(9, 4),
    round(ST_Area(g::geography) / 1e3), round(ST_Length(g::geography)), ST_AsText(ST_Rotate(ST_Envelope(g), 1), 2)
FROM shapes ORDER BY id;
--> st_area | st_area | round | round | st_astext
--> 3.1214 | 4.0000 | 0 | 0 | POINT(0.78 3.06)
--> 30.9018 | 32.0000 | 0 | 1552218 | POLYGON((-2.22 0.24,-8.96 4.56,-5.71 9.61,1.02 5.29,-2.22 0.24))
--> 6.2429 | 8.0000 | 0 | 0 | POLYGON((-0.3 1.38,-1.98 2.46,1.8 8.35,3.48 7.27,-0.3 1.38))
--> 79.1214 | 80.0000 | 541618836 | 0 | POLYGON((0 0,-5.05 3.24,-0.73 9.97,4.32 6.73,0 0))
--> 23.1085 | 24.3333 | 0 | 1107005 | POLYGON((0 0,-7.57 4.86,-5.95 7.39,1.62 2.52,0 0))
--> 31.8140 | 37.2279 | 104478336 | 0 | POLYGON((3.24 5.05,-3.49 9.37,0.29 15.26,7.02 10.94,3.24 5.05))
--> 0.0000 | 0.0000 | 0 | 0 | POLYGON EMPTY
SELECT ST_Extent(g), ST_Area(ST_Union(ST_Force2D(g))), ST_NPoints(ST_Collect(ST_Force2D(g))) FROM shapes;
--> st_extent | st_area | st_npoints
--> BOX(-1 0,13 10) | 48.5 | 28
SELECT id, ST_ClusterDBSCAN(g, 0.1, 2) OVER (PARTITION BY id > 3 ORDER BY id) FROM shapes ORDER BY id;
--> id | st_clusterdbscan
--> 1 | NULL
--> 2 | NULL
--> 3 | NULL
--> 4 | 0
--> 5 | 0
--> 6 | 0
--> 7 | NULL
SELECT (d).path, ST_AsText((d).geom) FROM (SELECT ST_DumpPoints(g) AS d FROM shapes WHERE id = 5) s;
--> path | st_astext
--> {1,1} | POINT M (0 0 1)
--> {1,2} | POINT M (3 4 2)
--> {2,1} | POINT M (3 4 5)
--> {2,2} | POINT M (3 9 6)
SELECT ST_AsGeoJSON(shapes.*), to_jsonb(shapes), ARRAY[g, g] FROM shapes WHERE id = 1;
--> st_asgeojson | to_jsonb | array
--> {"type": "Feature", "geometry": {"type":"Point","coordinates":[3,1]}, "properties": {"id": 1}} | {"g": {"type": "Point", "coordinates": [3, 1]}, "id": 1} | {01010000000000000000000840000000000000F03F:01010000000000000000000840000000000000F03F}
SELECT ST_IsValidReason(g), ST_AsText(ST_Normalize(ST_MakeValid(g))) FROM geometry('POLYGON((0 0,4 2,4 0,0 2,0 0))'::text) g;
--> st_isvalidreason | st_astext
--> Self-intersection[2 1] | MULTIPOLYGON(((2 1,4 2,4 0,2 1)),((0 0,0 2,2 1,0 0)))
SELECT ST_AsText(ST_LineSubstring(g, 0.25, 0.5)), ST_LineLocatePoint(g, 'POINT(9 3)'), ST_AsText(ST_Segmentize(g, 4)),
    ST_AsText(ST_Simplify(g, 5)), ST_AsText(ST_Split(g, 'POINT(0 2)')) FROM shapes WHERE id = 2;
--> st_astext | st_linelocatepoint | st_astext | st_astext | st_astext
--> LINESTRING(2.5 2,5 2,5 3) | 0.5 | LINESTRING(-1 2,2 2,5 2,5 6,5 10) | LINESTRING(-1 2,5 10) | GEOMETRYCOLLECTION(LINESTRING(-1 2,0 2),LINESTRING(0 2,5 2,5 10))
SELECT srid, ST_AsText(ST_Transform(ST_Point(x, y, 4326), srid), 3)
FROM (VALUES (3857, 13.4, 52.5), (32633, 13.4, 52.5), (32633, 50, 10), (32756, 151.2, -33.9), (2154, 2.35, 48.85),
    (3035, -9.1, 38.7), (5070, -87.6, 41.9), (2263, -74, 40.7), (27700, -0.1, 51.5), (3395, 100, -60)) v (srid, x, y);
--> srid | st_astext
--> 3857 | POINT(1491681.177 6891041.724)
--> 32633 | POINT(391390.731 5817855.241)
--> 32633 | POINT(4582350.708 1344969.662)
--> 32756 | POINT(333568.941 6247473.337)
--> 2154 | POINT(652301.565 6861302.726)
--> 3035 | POINT(2668283.441 1943501.024)
--> 5070 | POINT(691124.518 2130289.694)
--> 2263 | POINT(984250 194305.339)
--> 27700 | POINT(531979.293 179606.909)
--> 3395 | POINT(11131949.079 -8362698.549)
SELECT ST_AsText(ST_TileEnvelope(3, 4, 2), 3), (SELECT count(*) FROM ST_HexagonGrid(1, ST_MakeEnvelope(0.1, 0.1, 5, 5)));
--> st_astext | count
--> POLYGON((0 5009377.086,0 10018754.171,5009377.086 10018754.171,5009377.086 5009377.086,0 5009377.086)) | 18
-- These areas contain the antimeridian and a pole.
SELECT ST_Covers(a, p), ST_DWithin(a, p, 1e6), round(a <-> p)
FROM unnest('{"POLYGON((170 -5,-170 -5,-170 5,170 5,170 -5))":"POLYGON((0 80,120 80,-120 80,0 80))"}'::geography[]) a,
    unnest('{POINT(-179 1):POINT(0 0):POINT(33 89):POINT(165 0)}'::geography[]) p ORDER BY 3;
--> st_covers | st_dwithin | round
--> t | t | 0
--> t | t | 0
--> f | t | 555975
--> f | f | 8895606
--> f | f | 9223296
--> f | f | 9327057
--> f | f | 9532440
--> f | f | 18773182
CREATE TABLE sites (area geometry(MultiPolygon, 3857), peak geography(PointZ));
--> CREATE TABLE
INSERT INTO sites VALUES ('POLYGON((0 0,0 1,1 1,0 0))', 'POINT(7 46 4000)') RETURNING ST_AsEWKT(area), ST_AsEWKT(peak);
--> st_asewkt | st_asewkt
--> SRID=3857;MULTIPOLYGON(((0 0,0 1,1 1,0 0))) | SRID=4326;POINT(7 46 4000)
--> INSERT 0 1
INSERT INTO sites (area) SELECT g FROM shapes WHERE id = 1;
--> ERROR 22023: Geometry type (Point) does not match column type (MultiPolygon)
INSERT INTO sites (area) SELECT ST_SetSRID(g, 4326) FROM shapes WHERE id = 4;
--> ERROR 22023: Geometry SRID (4326) does not match column SRID (3857)
INSERT INTO sites (peak) SELECT g FROM shapes WHERE id = 1;
--> ERROR 22023: Column has Z dimension but geometry does not
SELECT AddGeometryColumn('sites', 'track', 4326, 'LINESTRING', 3), UpdateGeometrySRID('sites', 'area', 3395);
--> addgeometrycolumn | updategeometrysrid
--> "public.sites.track SRID:4326 TYPE:LINESTRING DIMS:3 " | public.sites.area SRID changed to 3395
SELECT atttypmod, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'sites'::regclass AND attnum > 0
ORDER BY attnum;
--> atttypmod | format_type
--> 869144 | geometry(MultiPolygon,3395)
--> 1107462 | geography(PointZ,4326)
--> 1107466 | geometry(LineStringZ,4326)
SELECT f_table_name, f_geometry_column, coord_dimension, srid, type FROM geometry_columns ORDER BY 1, 2;
--> f_table_name | f_geometry_column | coord_dimension | srid | type
--> shapes | g | 2 | 0 | GEOMETRY
--> sites | area | 2 | 3395 | MULTIPOLYGON
--> sites | track | 3 | 4326 | LINESTRING
SELECT srtext, proj4text FROM spatial_ref_sys WHERE srid = 4326;
--> srtext | proj4text
--> GEOGCS["WGS 84",DATUM["WGS_1984",SPHEROID["WGS 84",6378137,298.257223563,AUTHORITY["EPSG","7030"]],AUTHORITY["EPSG","6326"]],PRIMEM["Greenwich",0,AUTHORITY["EPSG","8901"]],UNIT["degree",0.0174532925199433,AUTHORITY["EPSG","9122"]],AUTHORITY["EPSG","4326"]] | "+proj=longlat +datum=WGS84 +no_defs "
CREATE VIEW zones AS SELECT ST_Buffer(peak, 10)::geometry(Polygon, 4326) AS zone FROM sites WHERE area && 'POINT(0 0)'::geometry;
--> CREATE VIEW
SELECT pg_get_viewdef('zones');
--> pg_get_viewdef
-->  SELECT (st_buffer(peak, (10)::double precision))::geometry(Polygon,4326) AS zone
-->    FROM sites
-->   WHERE (area && '010100000000000000000000000000000000000000'::geometry);
-- An edge of the hole snaps onto the shell.
SELECT ST_Area(ST_ReducePrecision('POLYGON((0 0,12 0,12 9,0 9,0 0),(2 0.2,8 0.2,5 4,2 0.2))', 1));
--> st_area
--> 96
SELECT ST_AsText(ST_SnapToGrid(ST_Point(0.31, 52.79), 0.1));
--> st_astext
--> POINT(0.3 52.8)
SELECT ST_Covers(g::geography, ST_MakeEnvelope(x, 2, x + 3, 5.5)::geography),
    ST_Covers(ST_Collect(g, 'POINT(5 3)')::geography, ST_MakeEnvelope(4, 2, 7, 5)::geography)
FROM shapes, (VALUES (4), (6)) v (x) WHERE id = 4;
--> st_covers | st_covers
--> t | t
--> f | t
SELECT ST_Length(ST_ClipByBox2D('LINESTRING(1 1,7 1,1 1,1 9)', 'BOX(0 0,4 4)')), ST_AsText(ST_Buffer(ST_Point(1, 1), -1));
--> st_length | st_astext
--> 9 | POLYGON EMPTY
-- These grids have older datums. Each point lies where one Helmert transformation is clearly the best.
SELECT srid, ST_AsText(p, 1), ST_AsText(ST_Transform(p, 4326), 5)
FROM (VALUES (28992, 4.9, 52.37), (2056, 8.54, 47.37), (31370, 4.35, 50.85), (31287, 11.4, 47.27), (31467, 8.7, 50.1),
    (2100, 23.7, 38), (29903, -6.3, 53.3)) v (srid, x, y), ST_Transform(ST_Point(x, y, 4326), srid) p;
--> srid | st_astext | st_astext
--> 28992 | POINT(121819.4 487013.8) | POINT(4.9 52.37)
--> 2056 | POINT(2683186.3 1247156.7) | POINT(8.54 47.37)
--> 31370 | POINT(148679.4 171066.8) | POINT(4.35 50.85)
--> 31287 | POINT(253818.7 376319.7) | POINT(11.4 47.27)
--> 31467 | POINT(3478610.3 5551573) | POINT(8.7 50.1)
--> 2100 | POINT(473511.1 4205569.6) | POINT(23.7 38)
--> 29903 | POINT(313389 229065.8) | POINT(-6.3 53.3)
SELECT ST_AsText(ST_Transform(ST_Point(14.42, 50.09, 4156), 5514), 2),
    ST_AsText(ST_Transform(ST_Point(-740000, -1040000, 5514), 4156), 7);
--> st_astext | st_astext
--> POINT(-742949.43 -1042796.97) | POINT(14.4555318 50.1185257)
