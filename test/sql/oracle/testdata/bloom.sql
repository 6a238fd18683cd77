-- The index method of the extension bloom.
CREATE TABLE parts (id int PRIMARY KEY, shelf int, color text, maker varchar(9), weight bigint);
INSERT INTO parts SELECT i, nullif(i % 7, 0), 'c' || i % 5, 'm' || i % 3, i FROM generate_series(1, 200) i;
CREATE INDEX ON parts USING bloom (shelf);
CREATE EXTENSION bloom;
CREATE INDEX parts_any ON parts USING bloom (shelf, color text_ops, maker) WITH (length = 96, col1 = 3, col3 = 1);
SELECT pg_get_indexdef(c.oid), amname, reloptions FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname = 'parts_any';
SELECT opcname, opcintype::regtype, opcdefault FROM pg_opclass JOIN pg_am a ON a.oid = opcmethod WHERE amname = 'bloom' ORDER BY 1;
SELECT p, pg_index_has_property('parts_any'::regclass, p), pg_index_column_has_property('parts_any'::regclass, 1, p)
FROM unnest('{clusterable,index_scan,bitmap_scan,backward_scan,search_nulls,search_array,returnable}'::text[]) p;
SET enable_seqscan = off;
UPDATE parts SET color = 'c9' WHERE id = 16;
SELECT id FROM parts WHERE shelf = 2 AND maker = 'm1' AND color IN ('c1', 'c9') ORDER BY 1;
SELECT count(*) FROM parts WHERE color = 'c2';
RESET enable_seqscan;
CREATE INDEX ON parts USING bloom (weight);
CREATE UNIQUE INDEX ON parts USING bloom (shelf);
CREATE INDEX ON parts USING bloom (shelf) WITH (length = 0);
CREATE INDEX ON parts USING bloom (shelf) WITH (col33 = 1);
ALTER INDEX parts_any SET (col2 = 4096);
DROP EXTENSION bloom CASCADE;
SELECT to_regclass('parts_any');
