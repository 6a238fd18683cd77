-- The index method of the extension bloom.
CREATE TABLE parts (id int PRIMARY KEY, shelf int, color text, maker varchar(9), weight bigint);
--> CREATE TABLE
INSERT INTO parts SELECT i, nullif(i % 7, 0), 'c' || i % 5, 'm' || i % 3, i FROM generate_series(1, 200) i;
--> INSERT 0 200
CREATE INDEX ON parts USING bloom (shelf);
--> ERROR 42704: access method "bloom" does not exist
CREATE EXTENSION bloom;
--> CREATE EXTENSION
CREATE INDEX parts_any ON parts USING bloom (shelf, color text_ops, maker) WITH (length = 96, col1 = 3, col3 = 1);
--> CREATE INDEX
SELECT pg_get_indexdef(c.oid), amname, reloptions FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname = 'parts_any';
--> pg_get_indexdef | amname | reloptions
--> CREATE INDEX parts_any ON public.parts USING bloom (shelf, color, maker) WITH (length='96', col1='3', col3='1') | bloom | {length=96,col1=3,col3=1}
SELECT opcname, opcintype::regtype, opcdefault FROM pg_opclass JOIN pg_am a ON a.oid = opcmethod WHERE amname = 'bloom' ORDER BY 1;
--> opcname | opcintype | opcdefault
--> int4_ops | integer | t
--> text_ops | text | t
SELECT p, pg_index_has_property('parts_any'::regclass, p), pg_index_column_has_property('parts_any'::regclass, 1, p)
FROM unnest('{clusterable,index_scan,bitmap_scan,backward_scan,search_nulls,search_array,returnable}'::text[]) p;
--> p | pg_index_has_property | pg_index_column_has_property
--> clusterable | f | NULL
--> index_scan | f | NULL
--> bitmap_scan | t | NULL
--> backward_scan | f | NULL
--> search_nulls | NULL | f
--> search_array | NULL | f
--> returnable | NULL | f
SET enable_seqscan = off;
--> SET
UPDATE parts SET color = 'c9' WHERE id = 16;
--> UPDATE 1
SELECT id FROM parts WHERE shelf = 2 AND maker = 'm1' AND color IN ('c1', 'c9') ORDER BY 1;
--> id
--> 16
--> 121
SELECT count(*) FROM parts WHERE color = 'c2';
--> count
--> 40
RESET enable_seqscan;
--> RESET
CREATE INDEX ON parts USING bloom (weight);
--> ERROR 42704: data type bigint has no default operator class for access method "bloom"
--> HINT: You must specify an operator class for the index or define a default operator class for the data type.
CREATE UNIQUE INDEX ON parts USING bloom (shelf);
--> ERROR 0A000: access method "bloom" does not support unique indexes
CREATE INDEX ON parts USING bloom (shelf) WITH (length = 0);
--> ERROR 22023: value 0 out of bounds for option "length"
--> DETAIL: Valid values are between "1" and "4096".
CREATE INDEX ON parts USING bloom (shelf) WITH (col33 = 1);
--> ERROR 22023: unrecognized parameter "col33"
ALTER INDEX parts_any SET (col2 = 4096);
--> ERROR 22023: value 4096 out of bounds for option "col2"
--> DETAIL: Valid values are between "1" and "4095".
DROP EXTENSION bloom CASCADE;
--> NOTICE: drop cascades to index parts_any
--> DROP EXTENSION
SELECT to_regclass('parts_any');
--> to_regclass
--> NULL
