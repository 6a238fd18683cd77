CREATE SCHEMA gis;
CREATE EXTENSION postgis SCHEMA gis;
SET search_path = public, gis;
INSERT INTO spatial_ref_sys (srid, proj4text) VALUES (990001, '+proj=laea +lon_0=3');
CREATE DOMAIN outline AS geometry(MultiPolygon, 4326) CHECK (ST_IsValid(VALUE));
CREATE TABLE plots (
    id int PRIMARY KEY, area outline, marks geometry(PointZ)[], bounds box2d DEFAULT 'BOX(0 0,1.5 2)',
    center geography(Point) GENERATED ALWAYS AS (ST_Envelope(ST_StartPoint(area))::geography) STORED,
    EXCLUDE USING gist (area WITH &&));
INSERT INTO plots SELECT i, ST_Multi(ST_Buffer(ST_Point(i, 9, 4326), 0.4, 4 * i)), '{POINT(1 2 3):NULL}'
FROM generate_series(1, 20) i;
CREATE INDEX ON plots USING gist (center);
CREATE INDEX ON plots USING gist (ST_Transform(area, 3857) gist_geometry_ops_nd);
CREATE VIEW pieces AS SELECT id, (ST_Dump(area)).geom::geometry(Polygon, 4326) FROM plots
WHERE ST_DWithin(center, 'POINT(3 9)', 200000) ORDER BY area <-> ST_Point(0, 0, 4326);
CREATE MATERIALIZED VIEW whole AS SELECT ST_Extent(area), ST_NPoints(ST_Union(area)) FROM plots;

CREATE EXTENSION vector;
CREATE TABLE embeddings (id int PRIMARY KEY, dense halfvec(3), sparse sparsevec(3));
INSERT INTO embeddings SELECT i, ARRAY[i, 0, 1], ARRAY[0, i, 1] FROM generate_series(1, 20) i;
CREATE INDEX ON embeddings USING hnsw (dense halfvec_l2_ops) WITH (m = 8);
CREATE INDEX ON embeddings USING hnsw (sparse sparsevec_ip_ops);
