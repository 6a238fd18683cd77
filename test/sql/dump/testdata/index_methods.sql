-- Indexes of every method, operator classes of extensions, and exclusion constraints.
CREATE SCHEMA tools;
CREATE EXTENSION pg_trgm SCHEMA tools;
CREATE EXTENSION btree_gist;
CREATE EXTENSION ltree;
CREATE TABLE stays (id int, room int, during daterange, guest text, details jsonb, spot point, path ltree,
  PRIMARY KEY (id) INCLUDE (guest),
  EXCLUDE USING gist (room WITH =, during WITH &&) WITH (fillfactor = 70) WHERE (id > 0) DEFERRABLE,
  EXCLUDE USING gist (path WITH =));
INSERT INTO stays VALUES (1, 7, '[2024-01-01,2024-01-05)', 'Ann', '{"pets": 2}', '(1,2)', 'a.b');
CREATE INDEX ON stays USING gin (details jsonb_path_ops, guest tools.gin_trgm_ops) WITH (fastupdate = off);
CREATE INDEX ON stays USING gist (lower(guest) tools.gist_trgm_ops (siglen = 24));
CREATE INDEX ON stays USING spgist (spot kd_point_ops) INCLUDE (id);
CREATE INDEX ON stays USING hash (guest);
CREATE INDEX ON stays USING brin (id, room int4_bloom_ops);
CREATE INDEX ON stays (room NULLS FIRST, guest DESC NULLS LAST);
CREATE TABLE seats (place int PRIMARY KEY DEFERRABLE INITIALLY DEFERRED);
INSERT INTO seats VALUES (1);
