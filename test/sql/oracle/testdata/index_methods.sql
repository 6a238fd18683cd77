-- Index access methods and operator classes: definitions, catalogs and errors.
CREATE TABLE docs (id int, body jsonb, tags text[], words tsvector, title varchar(20), spot point, span int4range,
    net inet, raw json);
CREATE INDEX ON docs USING gin (body);
CREATE INDEX ON docs USING gin (body jsonb_path_ops, tags array_ops) WITH (fastupdate = off) WHERE id > 0;
CREATE INDEX ON docs USING gin (to_tsvector('english', title));
CREATE INDEX ON docs USING gist (words tsvector_ops (siglen = 32), spot) INCLUDE (id);
CREATE INDEX ON docs USING spgist (spot kd_point_ops);
CREATE INDEX ON docs USING rtree (span);
CREATE INDEX ON docs USING hash (title);
CREATE INDEX ON docs USING brin (id int4_minmax_multi_ops (values_per_range = 16), net) WITH (pages_per_range = 4);
CREATE INDEX ON docs (id NULLS FIRST, title varchar_ops DESC NULLS LAST);
SELECT pg_get_indexdef(indexrelid), amname, indoption, array(SELECT opcname FROM pg_opclass WHERE oid = ANY (indclass) ORDER BY 1)
FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_am a ON a.oid = relam WHERE indrelid = 'docs'::regclass ORDER BY 1;
SELECT indexdef FROM pg_indexes WHERE tablename = 'docs' ORDER BY 1;
CREATE TABLE docs_copy (LIKE docs INCLUDING INDEXES);
SELECT indexdef FROM pg_indexes WHERE tablename = 'docs_copy' ORDER BY 1;
SELECT amname, p, pg_indexam_has_property(oid, p) FROM pg_am,
    unnest('{can_order,can_unique,can_multi_col,can_exclude,can_include,other}'::text[]) p ORDER BY 1, 2;
SELECT indexrelid::regclass::text, p, pg_index_has_property(indexrelid, p) FROM pg_index,
    unnest('{clusterable,index_scan,bitmap_scan,backward_scan}'::text[]) p WHERE indrelid = 'docs'::regclass ORDER BY 1, 2;
SELECT i, n, p, pg_index_column_has_property(i::regclass, n, p)
FROM unnest('{docs_id_title_idx,docs_body_idx,docs_words_spot_id_idx}'::text[]) i, generate_series(1, 3) n,
    unnest('{asc,desc,nulls_first,nulls_last,orderable,distance_orderable,search_array,search_nulls}'::text[]) p
ORDER BY 1, 2, 3;
CREATE UNIQUE INDEX ON docs USING gin (body);
CREATE INDEX ON docs USING gin (body) INCLUDE (id);
CREATE INDEX ON docs USING hash (id, title);
CREATE INDEX ON docs USING gist (span ASC);
CREATE INDEX ON docs USING gist (span NULLS FIRST);
CREATE INDEX ON docs USING gin (raw);
CREATE INDEX ON docs USING gin (id);
CREATE INDEX ON docs USING gist (net);
CREATE INDEX ON docs USING gin (title gin_trgm_ops);
CREATE INDEX ON docs USING gin (tags jsonb_ops);
CREATE INDEX ON docs USING gin (body jsonb_ops (siglen = 1));
CREATE INDEX ON docs USING gist (words tsvector_ops (siglen = 0));
CREATE INDEX ON docs USING gin (body) WITH (fillfactor = 50);
CREATE INDEX ON docs USING hnsw (body);
CLUSTER docs USING docs_body_idx;
ALTER TABLE docs ALTER body TYPE json;
ALTER TABLE docs ALTER span TYPE int8range USING int8range(lower(span), upper(span));

-- The operator classes of an extension are in its schema, and indexes depend on it.
CREATE SCHEMA more;
CREATE EXTENSION pg_trgm SCHEMA more;
CREATE EXTENSION btree_gin;
CREATE INDEX ON docs USING gin (title gin_trgm_ops);
CREATE INDEX docs_similar ON docs USING gin (title more.gin_trgm_ops, id);
SELECT pg_get_indexdef('docs_similar'::regclass);
DROP EXTENSION btree_gin;
DROP EXTENSION pg_trgm CASCADE;
SELECT to_regclass('docs_similar');

-- Exclusion constraints.
CREATE EXTENSION btree_gist;
CREATE TABLE bookings (id int PRIMARY KEY, room int, during int4range, canceled bool DEFAULT false,
    EXCLUDE USING gist (during WITH &&, room WITH =) WHERE (NOT canceled));
SELECT conname, contype, pg_get_constraintdef(oid), conkey, conexclop FROM pg_constraint WHERE conrelid = 'bookings'::regclass ORDER BY 1;
SELECT indisexclusion, indisunique FROM pg_index WHERE indexrelid = 'bookings_during_room_excl'::regclass;
SELECT count(*) FROM information_schema.table_constraints WHERE constraint_name = 'bookings_during_room_excl';
INSERT INTO bookings VALUES (1, 1, '[1,5)'), (2, 1, '[5,9)'), (3, 2, '[1,9)'), (4, NULL, '[1,9)'), (5, 1, 'empty'), (6, 1, 'empty');
INSERT INTO bookings VALUES (7, 1, '[4,5)');
INSERT INTO bookings VALUES (7, 3, '[4,6)'), (8, 3, '[5,)');
INSERT INTO bookings VALUES (7, 1, '[4,5)', true);
UPDATE bookings SET canceled = false;
UPDATE bookings SET during = '[0,4)' WHERE id = 1;
UPDATE bookings SET canceled = false, id = id + 10;
INSERT INTO bookings VALUES (20, 1, '[8,20)'), (21, 1, '[9,20)'), (22, 1, '[19,21)'), (11, 9, '[1,2)') ON CONFLICT DO NOTHING RETURNING id;
INSERT INTO bookings VALUES (23, 2, '[2,3)') ON CONFLICT ON CONSTRAINT bookings_during_room_excl DO NOTHING;
INSERT INTO bookings VALUES (23, 2, '[2,3)') ON CONFLICT ON CONSTRAINT bookings_during_room_excl DO UPDATE SET room = 3;
INSERT INTO bookings VALUES (23, 2, '[2,3)') ON CONFLICT (during, room) DO NOTHING;
INSERT INTO bookings VALUES (11, 2, '[20,30)') ON CONFLICT (id) DO UPDATE SET room = 2;
ALTER TABLE bookings ADD EXCLUDE USING gist (room WITH =, canceled WITH <>);
ALTER TABLE bookings ADD EXCLUDE USING gist ((id / 20) WITH <>, room WITH =) WHERE (id IN (12, 21));
DROP INDEX bookings_during_room_excl;
CREATE TABLE bookings_copy (LIKE bookings INCLUDING ALL);
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'bookings_copy'::regclass ORDER BY 1;
REINDEX TABLE bookings;
ALTER TABLE bookings ALTER room TYPE bigint;
INSERT INTO bookings VALUES (30, 2, '[2,3)');
ALTER TABLE bookings DROP CONSTRAINT bookings_during_room_excl;
INSERT INTO bookings VALUES (30, 2, '[2,3)');
CREATE TABLE bad (r int4range, EXCLUDE USING gist (r WITH @>));
CREATE TABLE bad (n int, EXCLUDE (n WITH <>));
CREATE TABLE bad (j jsonb, EXCLUDE USING gin (j WITH =));
CREATE TABLE zones (name varchar(9), area circle, EXCLUDE USING hash (name WITH =),
    CONSTRAINT apart EXCLUDE USING gist (area WITH &&) DEFERRABLE INITIALLY DEFERRED);
INSERT INTO zones VALUES ('a', '<(0,0),1>'), ('a', '<(9,9),1>');
BEGIN;
INSERT INTO zones VALUES ('a', '<(0,0),1>'), ('b', '<(1,1),1>');
UPDATE zones SET area = '<(5,5),1>' WHERE name = 'b';
COMMIT;
BEGIN;
INSERT INTO zones VALUES ('c', '<(5,6),1>');
SET CONSTRAINTS apart IMMEDIATE;
ROLLBACK;
INSERT INTO zones VALUES ('c', '<(5,6),1>') ON CONFLICT DO NOTHING;

-- Primary keys from an index, with included columns, and deferrable.
CREATE TABLE parts (id int, code text);
INSERT INTO parts VALUES (1, 'a'), (2, 'b'), (NULL, 'c');
CREATE UNIQUE INDEX parts_id ON parts (id) INCLUDE (code);
CREATE TABLE uses (part int REFERENCES parts (id));
ALTER TABLE parts ADD PRIMARY KEY USING INDEX parts_id;
DELETE FROM parts WHERE id IS NULL;
ALTER TABLE parts ADD CONSTRAINT parts_pkey PRIMARY KEY USING INDEX parts_id;
SELECT conname, pg_get_constraintdef(oid), conindid::regclass FROM pg_constraint WHERE conrelid IN ('parts'::regclass, 'uses'::regclass) ORDER BY 1;
INSERT INTO uses VALUES (2);
INSERT INTO uses VALUES (3);
INSERT INTO parts VALUES (2, 'x');
DROP TABLE uses;
ALTER TABLE parts DROP code;
SELECT count(*) FROM pg_index WHERE indrelid = 'parts'::regclass;
CREATE UNIQUE INDEX parts_id ON parts (id);
ALTER TABLE parts ADD PRIMARY KEY USING INDEX parts_id DEFERRABLE;
UPDATE parts SET id = 3 - id RETURNING id;
UPDATE parts SET id = 1;
CREATE TABLE ranks (n int PRIMARY KEY DEFERRABLE INITIALLY DEFERRED);
BEGIN;
INSERT INTO ranks VALUES (1), (1);
COMMIT;
INSERT INTO ranks VALUES (NULL);
ALTER TABLE ranks ALTER n DROP NOT NULL;
ALTER TABLE ranks ADD PRIMARY KEY (n);
CREATE TABLE uses (n int REFERENCES ranks);
SELECT contype, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'ranks'::regclass;
ALTER TABLE ranks DROP CONSTRAINT ranks_pkey;
INSERT INTO ranks VALUES (1), (1);

-- ORDER BY can use the operators of text_pattern_ops.
CREATE TABLE tags (tag text COLLATE "en-x-icu");
INSERT INTO tags VALUES ('b'), ('a'), ('C'), (NULL);
SELECT tag FROM tags ORDER BY tag USING ~<~;
SELECT tag AS t FROM tags ORDER BY t USING ~>~ NULLS LAST;
SELECT string_agg(tag, '' ORDER BY tag USING ~<~), string_agg(tag, '' ORDER BY tag) FROM tags;
CREATE VIEW ranked_tags AS SELECT tag, rank() OVER (ORDER BY tag USING ~>~) FROM tags ORDER BY 1 USING ~<~;
SELECT * FROM ranked_tags;
