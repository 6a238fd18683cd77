-- Index access methods and operator classes: definitions, catalogs and errors.
CREATE TABLE docs (id int, body jsonb, tags text[], words tsvector, title varchar(20), spot point, span int4range,
    net inet, raw json);
--> CREATE TABLE
CREATE INDEX ON docs USING gin (body);
--> CREATE INDEX
CREATE INDEX ON docs USING gin (body jsonb_path_ops, tags array_ops) WITH (fastupdate = off) WHERE id > 0;
--> CREATE INDEX
CREATE INDEX ON docs USING gin (to_tsvector('english', title));
--> CREATE INDEX
CREATE INDEX ON docs USING gist (words tsvector_ops (siglen = 32), spot) INCLUDE (id);
--> CREATE INDEX
CREATE INDEX ON docs USING spgist (spot kd_point_ops);
--> CREATE INDEX
CREATE INDEX ON docs USING rtree (span);
--> NOTICE: substituting access method "gist" for obsolete method "rtree"
--> CREATE INDEX
CREATE INDEX ON docs USING hash (title);
--> CREATE INDEX
CREATE INDEX ON docs USING brin (id int4_minmax_multi_ops (values_per_range = 16), net) WITH (pages_per_range = 4);
--> CREATE INDEX
CREATE INDEX ON docs (id NULLS FIRST, title varchar_ops DESC NULLS LAST);
--> CREATE INDEX
SELECT pg_get_indexdef(indexrelid), amname, indoption, array(SELECT opcname FROM pg_opclass WHERE oid = ANY (indclass) ORDER BY 1)
FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_am a ON a.oid = relam WHERE indrelid = 'docs'::regclass ORDER BY 1;
--> pg_get_indexdef | amname | indoption | array
--> CREATE INDEX docs_body_idx ON public.docs USING gin (body) | gin | 0 | {jsonb_ops}
--> CREATE INDEX docs_body_tags_idx ON public.docs USING gin (body jsonb_path_ops, tags) WITH (fastupdate=off) WHERE (id > 0) | gin | 0 0 | {array_ops,jsonb_path_ops}
--> CREATE INDEX docs_id_net_idx ON public.docs USING brin (id int4_minmax_multi_ops (values_per_range='16'), net) WITH (pages_per_range='4') | brin | 0 0 | {inet_inclusion_ops,int4_minmax_multi_ops}
--> CREATE INDEX docs_id_title_idx ON public.docs USING btree (id NULLS FIRST, title varchar_ops DESC NULLS LAST) | btree | 2 1 | {int4_ops,varchar_ops}
--> CREATE INDEX docs_span_idx ON public.docs USING gist (span) | gist | 0 | {range_ops}
--> CREATE INDEX docs_spot_idx ON public.docs USING spgist (spot kd_point_ops) | spgist | 0 | {kd_point_ops}
--> CREATE INDEX docs_title_idx ON public.docs USING hash (title) | hash | 0 | {text_ops}
--> CREATE INDEX docs_to_tsvector_idx ON public.docs USING gin (to_tsvector('english'::regconfig, (title)::text)) | gin | 0 | {tsvector_ops}
--> CREATE INDEX docs_words_spot_id_idx ON public.docs USING gist (words tsvector_ops (siglen='32'), spot) INCLUDE (id) | gist | 0 0 | {point_ops,tsvector_ops}
SELECT indexdef FROM pg_indexes WHERE tablename = 'docs' ORDER BY 1;
--> indexdef
--> CREATE INDEX docs_body_idx ON public.docs USING gin (body)
--> CREATE INDEX docs_body_tags_idx ON public.docs USING gin (body jsonb_path_ops, tags) WITH (fastupdate=off) WHERE (id > 0)
--> CREATE INDEX docs_id_net_idx ON public.docs USING brin (id int4_minmax_multi_ops (values_per_range='16'), net) WITH (pages_per_range='4')
--> CREATE INDEX docs_id_title_idx ON public.docs USING btree (id NULLS FIRST, title varchar_ops DESC NULLS LAST)
--> CREATE INDEX docs_span_idx ON public.docs USING gist (span)
--> CREATE INDEX docs_spot_idx ON public.docs USING spgist (spot kd_point_ops)
--> CREATE INDEX docs_title_idx ON public.docs USING hash (title)
--> CREATE INDEX docs_to_tsvector_idx ON public.docs USING gin (to_tsvector('english'::regconfig, (title)::text))
--> CREATE INDEX docs_words_spot_id_idx ON public.docs USING gist (words tsvector_ops (siglen='32'), spot) INCLUDE (id)
CREATE TABLE docs_copy (LIKE docs INCLUDING INDEXES);
--> CREATE TABLE
SELECT indexdef FROM pg_indexes WHERE tablename = 'docs_copy' ORDER BY 1;
--> indexdef
--> CREATE INDEX docs_copy_body_idx ON public.docs_copy USING gin (body)
--> CREATE INDEX docs_copy_body_tags_idx ON public.docs_copy USING gin (body jsonb_path_ops, tags) WITH (fastupdate=off) WHERE (id > 0)
--> CREATE INDEX docs_copy_id_net_idx ON public.docs_copy USING brin (id int4_minmax_multi_ops (values_per_range='16'), net) WITH (pages_per_range='4')
--> CREATE INDEX docs_copy_id_title_idx ON public.docs_copy USING btree (id NULLS FIRST, title varchar_ops DESC NULLS LAST)
--> CREATE INDEX docs_copy_span_idx ON public.docs_copy USING gist (span)
--> CREATE INDEX docs_copy_spot_idx ON public.docs_copy USING spgist (spot kd_point_ops)
--> CREATE INDEX docs_copy_title_idx ON public.docs_copy USING hash (title)
--> CREATE INDEX docs_copy_to_tsvector_idx ON public.docs_copy USING gin (to_tsvector('english'::regconfig, (title)::text))
--> CREATE INDEX docs_copy_words_spot_id_idx ON public.docs_copy USING gist (words tsvector_ops (siglen='32'), spot) INCLUDE (id)
SELECT amname, p, pg_indexam_has_property(oid, p) FROM pg_am,
    unnest('{can_order,can_unique,can_multi_col,can_exclude,can_include,other}'::text[]) p ORDER BY 1, 2;
--> amname | p | pg_indexam_has_property
--> brin | can_exclude | f
--> brin | can_include | f
--> brin | can_multi_col | t
--> brin | can_order | f
--> brin | can_unique | f
--> brin | other | NULL
--> btree | can_exclude | t
--> btree | can_include | t
--> btree | can_multi_col | t
--> btree | can_order | t
--> btree | can_unique | t
--> btree | other | NULL
--> gin | can_exclude | f
--> gin | can_include | f
--> gin | can_multi_col | t
--> gin | can_order | f
--> gin | can_unique | f
--> gin | other | NULL
--> gist | can_exclude | t
--> gist | can_include | t
--> gist | can_multi_col | t
--> gist | can_order | f
--> gist | can_unique | f
--> gist | other | NULL
--> hash | can_exclude | t
--> hash | can_include | f
--> hash | can_multi_col | f
--> hash | can_order | f
--> hash | can_unique | f
--> hash | other | NULL
--> heap | can_exclude | NULL
--> heap | can_include | NULL
--> heap | can_multi_col | NULL
--> heap | can_order | NULL
--> heap | can_unique | NULL
--> heap | other | NULL
--> spgist | can_exclude | t
--> spgist | can_include | t
--> spgist | can_multi_col | f
--> spgist | can_order | f
--> spgist | can_unique | f
--> spgist | other | NULL
SELECT indexrelid::regclass::text, p, pg_index_has_property(indexrelid, p) FROM pg_index,
    unnest('{clusterable,index_scan,bitmap_scan,backward_scan}'::text[]) p WHERE indrelid = 'docs'::regclass ORDER BY 1, 2;
--> indexrelid | p | pg_index_has_property
--> docs_body_idx | backward_scan | f
--> docs_body_idx | bitmap_scan | t
--> docs_body_idx | clusterable | f
--> docs_body_idx | index_scan | f
--> docs_body_tags_idx | backward_scan | f
--> docs_body_tags_idx | bitmap_scan | t
--> docs_body_tags_idx | clusterable | f
--> docs_body_tags_idx | index_scan | f
--> docs_id_net_idx | backward_scan | f
--> docs_id_net_idx | bitmap_scan | t
--> docs_id_net_idx | clusterable | f
--> docs_id_net_idx | index_scan | f
--> docs_id_title_idx | backward_scan | t
--> docs_id_title_idx | bitmap_scan | t
--> docs_id_title_idx | clusterable | t
--> docs_id_title_idx | index_scan | t
--> docs_span_idx | backward_scan | f
--> docs_span_idx | bitmap_scan | t
--> docs_span_idx | clusterable | t
--> docs_span_idx | index_scan | t
--> docs_spot_idx | backward_scan | f
--> docs_spot_idx | bitmap_scan | t
--> docs_spot_idx | clusterable | f
--> docs_spot_idx | index_scan | t
--> docs_title_idx | backward_scan | t
--> docs_title_idx | bitmap_scan | t
--> docs_title_idx | clusterable | f
--> docs_title_idx | index_scan | t
--> docs_to_tsvector_idx | backward_scan | f
--> docs_to_tsvector_idx | bitmap_scan | t
--> docs_to_tsvector_idx | clusterable | f
--> docs_to_tsvector_idx | index_scan | f
--> docs_words_spot_id_idx | backward_scan | f
--> docs_words_spot_id_idx | bitmap_scan | t
--> docs_words_spot_id_idx | clusterable | t
--> docs_words_spot_id_idx | index_scan | t
SELECT i, n, p, pg_index_column_has_property(i::regclass, n, p)
FROM unnest('{docs_id_title_idx,docs_body_idx,docs_words_spot_id_idx}'::text[]) i, generate_series(1, 3) n,
    unnest('{asc,desc,nulls_first,nulls_last,orderable,distance_orderable,search_array,search_nulls}'::text[]) p
ORDER BY 1, 2, 3;
--> i | n | p | pg_index_column_has_property
--> docs_body_idx | 1 | asc | f
--> docs_body_idx | 1 | desc | f
--> docs_body_idx | 1 | distance_orderable | f
--> docs_body_idx | 1 | nulls_first | f
--> docs_body_idx | 1 | nulls_last | f
--> docs_body_idx | 1 | orderable | f
--> docs_body_idx | 1 | search_array | f
--> docs_body_idx | 1 | search_nulls | f
--> docs_body_idx | 2 | asc | NULL
--> docs_body_idx | 2 | desc | NULL
--> docs_body_idx | 2 | distance_orderable | NULL
--> docs_body_idx | 2 | nulls_first | NULL
--> docs_body_idx | 2 | nulls_last | NULL
--> docs_body_idx | 2 | orderable | NULL
--> docs_body_idx | 2 | search_array | NULL
--> docs_body_idx | 2 | search_nulls | NULL
--> docs_body_idx | 3 | asc | NULL
--> docs_body_idx | 3 | desc | NULL
--> docs_body_idx | 3 | distance_orderable | NULL
--> docs_body_idx | 3 | nulls_first | NULL
--> docs_body_idx | 3 | nulls_last | NULL
--> docs_body_idx | 3 | orderable | NULL
--> docs_body_idx | 3 | search_array | NULL
--> docs_body_idx | 3 | search_nulls | NULL
--> docs_id_title_idx | 1 | asc | t
--> docs_id_title_idx | 1 | desc | f
--> docs_id_title_idx | 1 | distance_orderable | f
--> docs_id_title_idx | 1 | nulls_first | t
--> docs_id_title_idx | 1 | nulls_last | f
--> docs_id_title_idx | 1 | orderable | t
--> docs_id_title_idx | 1 | search_array | t
--> docs_id_title_idx | 1 | search_nulls | t
--> docs_id_title_idx | 2 | asc | f
--> docs_id_title_idx | 2 | desc | t
--> docs_id_title_idx | 2 | distance_orderable | f
--> docs_id_title_idx | 2 | nulls_first | f
--> docs_id_title_idx | 2 | nulls_last | t
--> docs_id_title_idx | 2 | orderable | t
--> docs_id_title_idx | 2 | search_array | t
--> docs_id_title_idx | 2 | search_nulls | t
--> docs_id_title_idx | 3 | asc | NULL
--> docs_id_title_idx | 3 | desc | NULL
--> docs_id_title_idx | 3 | distance_orderable | NULL
--> docs_id_title_idx | 3 | nulls_first | NULL
--> docs_id_title_idx | 3 | nulls_last | NULL
--> docs_id_title_idx | 3 | orderable | NULL
--> docs_id_title_idx | 3 | search_array | NULL
--> docs_id_title_idx | 3 | search_nulls | NULL
--> docs_words_spot_id_idx | 1 | asc | f
--> docs_words_spot_id_idx | 1 | desc | f
--> docs_words_spot_id_idx | 1 | distance_orderable | f
--> docs_words_spot_id_idx | 1 | nulls_first | f
--> docs_words_spot_id_idx | 1 | nulls_last | f
--> docs_words_spot_id_idx | 1 | orderable | f
--> docs_words_spot_id_idx | 1 | search_array | f
--> docs_words_spot_id_idx | 1 | search_nulls | t
--> docs_words_spot_id_idx | 2 | asc | f
--> docs_words_spot_id_idx | 2 | desc | f
--> docs_words_spot_id_idx | 2 | distance_orderable | t
--> docs_words_spot_id_idx | 2 | nulls_first | f
--> docs_words_spot_id_idx | 2 | nulls_last | f
--> docs_words_spot_id_idx | 2 | orderable | f
--> docs_words_spot_id_idx | 2 | search_array | f
--> docs_words_spot_id_idx | 2 | search_nulls | t
--> docs_words_spot_id_idx | 3 | asc | NULL
--> docs_words_spot_id_idx | 3 | desc | NULL
--> docs_words_spot_id_idx | 3 | distance_orderable | NULL
--> docs_words_spot_id_idx | 3 | nulls_first | NULL
--> docs_words_spot_id_idx | 3 | nulls_last | NULL
--> docs_words_spot_id_idx | 3 | orderable | f
--> docs_words_spot_id_idx | 3 | search_array | NULL
--> docs_words_spot_id_idx | 3 | search_nulls | NULL
CREATE UNIQUE INDEX ON docs USING gin (body);
--> ERROR 0A000: access method "gin" does not support unique indexes
CREATE INDEX ON docs USING gin (body) INCLUDE (id);
--> ERROR 0A000: access method "gin" does not support included columns
CREATE INDEX ON docs USING hash (id, title);
--> ERROR 0A000: access method "hash" does not support multicolumn indexes
CREATE INDEX ON docs USING gist (span ASC);
--> ERROR 0A000: access method "gist" does not support ASC/DESC options
CREATE INDEX ON docs USING gist (span NULLS FIRST);
--> ERROR 0A000: access method "gist" does not support NULLS FIRST/LAST options
CREATE INDEX ON docs USING gin (raw);
--> ERROR 42704: data type json has no default operator class for access method "gin"
--> HINT: You must specify an operator class for the index or define a default operator class for the data type.
CREATE INDEX ON docs USING gin (id);
--> ERROR 42704: data type integer has no default operator class for access method "gin"
--> HINT: You must specify an operator class for the index or define a default operator class for the data type.
CREATE INDEX ON docs USING gist (net);
--> ERROR 42704: data type inet has no default operator class for access method "gist"
--> HINT: You must specify an operator class for the index or define a default operator class for the data type.
CREATE INDEX ON docs USING gin (title gin_trgm_ops);
--> ERROR 42704: operator class "gin_trgm_ops" does not exist for access method "gin"
CREATE INDEX ON docs USING gin (tags jsonb_ops);
--> ERROR 42804: operator class "jsonb_ops" does not accept data type text[]
CREATE INDEX ON docs USING gin (body jsonb_ops (siglen = 1));
--> ERROR 22023: operator class jsonb_ops has no options
CREATE INDEX ON docs USING gist (words tsvector_ops (siglen = 0));
--> ERROR 22023: value 0 out of bounds for option "siglen"
--> DETAIL: Valid values are between "1" and "2024".
CREATE INDEX ON docs USING gin (body) WITH (fillfactor = 50);
--> ERROR 22023: unrecognized parameter "fillfactor"
CREATE INDEX ON docs USING hnsw (body);
--> ERROR 42704: access method "hnsw" does not exist
CLUSTER docs USING docs_body_idx;
--> ERROR 0A000: cannot cluster on index "docs_body_idx" because access method does not support clustering
ALTER TABLE docs ALTER body TYPE json;
--> ERROR 42704: data type json has no default operator class for access method "gin"
--> HINT: You must specify an operator class for the index or define a default operator class for the data type.
ALTER TABLE docs ALTER span TYPE int8range USING int8range(lower(span), upper(span));
--> ALTER TABLE

-- The operator classes of an extension are in its schema, and indexes depend on it.
CREATE SCHEMA more;
--> CREATE SCHEMA
CREATE EXTENSION pg_trgm SCHEMA more;
--> CREATE EXTENSION
CREATE EXTENSION btree_gin;
--> CREATE EXTENSION
CREATE INDEX ON docs USING gin (title gin_trgm_ops);
--> ERROR 42704: operator class "gin_trgm_ops" does not exist for access method "gin"
CREATE INDEX docs_similar ON docs USING gin (title more.gin_trgm_ops, id);
--> CREATE INDEX
SELECT pg_get_indexdef('docs_similar'::regclass);
--> pg_get_indexdef
--> CREATE INDEX docs_similar ON public.docs USING gin (title more.gin_trgm_ops, id)
DROP EXTENSION btree_gin;
--> ERROR 2BP01: cannot drop extension btree_gin because other objects depend on it
--> DETAIL: index docs_similar depends on operator class int4_ops for access method gin
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP EXTENSION pg_trgm CASCADE;
--> NOTICE: drop cascades to index docs_similar
--> DROP EXTENSION
SELECT to_regclass('docs_similar');
--> to_regclass
--> NULL

-- Exclusion constraints.
CREATE EXTENSION btree_gist;
--> CREATE EXTENSION
CREATE TABLE bookings (id int PRIMARY KEY, room int, during int4range, canceled bool DEFAULT false,
    EXCLUDE USING gist (during WITH &&, room WITH =) WHERE (NOT canceled));
--> CREATE TABLE
SELECT conname, contype, pg_get_constraintdef(oid), conkey, conexclop FROM pg_constraint WHERE conrelid = 'bookings'::regclass ORDER BY 1;
--> conname | contype | pg_get_constraintdef | conkey | conexclop
--> bookings_during_room_excl | x | EXCLUDE USING gist (during WITH &&, room WITH =) WHERE ((NOT canceled)) | {3,2} | {3888,96}
--> bookings_pkey | p | PRIMARY KEY (id) | {1} | NULL
SELECT indisexclusion, indisunique FROM pg_index WHERE indexrelid = 'bookings_during_room_excl'::regclass;
--> indisexclusion | indisunique
--> t | f
SELECT count(*) FROM information_schema.table_constraints WHERE constraint_name = 'bookings_during_room_excl';
--> count
--> 0
INSERT INTO bookings VALUES (1, 1, '[1,5)'), (2, 1, '[5,9)'), (3, 2, '[1,9)'), (4, NULL, '[1,9)'), (5, 1, 'empty'), (6, 1, 'empty');
--> INSERT 0 6
INSERT INTO bookings VALUES (7, 1, '[4,5)');
--> ERROR 23P01: conflicting key value violates exclusion constraint "bookings_during_room_excl"
--> DETAIL: Key (during, room)=([4,5), 1) conflicts with existing key (during, room)=([1,5), 1).
INSERT INTO bookings VALUES (7, 3, '[4,6)'), (8, 3, '[5,)');
--> ERROR 23P01: conflicting key value violates exclusion constraint "bookings_during_room_excl"
--> DETAIL: Key (during, room)=([5,), 3) conflicts with existing key (during, room)=([4,6), 3).
INSERT INTO bookings VALUES (7, 1, '[4,5)', true);
--> INSERT 0 1
UPDATE bookings SET canceled = false;
--> ERROR 23P01: conflicting key value violates exclusion constraint "bookings_during_room_excl"
--> DETAIL: Key (during, room)=([4,5), 1) conflicts with existing key (during, room)=([1,5), 1).
UPDATE bookings SET during = '[0,4)' WHERE id = 1;
--> UPDATE 1
UPDATE bookings SET canceled = false, id = id + 10;
--> UPDATE 7
INSERT INTO bookings VALUES (20, 1, '[8,20)'), (21, 1, '[9,20)'), (22, 1, '[19,21)'), (11, 9, '[1,2)') ON CONFLICT DO NOTHING RETURNING id;
--> id
--> 21
--> INSERT 0 1
INSERT INTO bookings VALUES (23, 2, '[2,3)') ON CONFLICT ON CONSTRAINT bookings_during_room_excl DO NOTHING;
--> INSERT 0 0
INSERT INTO bookings VALUES (23, 2, '[2,3)') ON CONFLICT ON CONSTRAINT bookings_during_room_excl DO UPDATE SET room = 3;
--> ERROR 42809: ON CONFLICT DO UPDATE not supported with exclusion constraints
INSERT INTO bookings VALUES (23, 2, '[2,3)') ON CONFLICT (during, room) DO NOTHING;
--> ERROR 42P10: there is no unique or exclusion constraint matching the ON CONFLICT specification
INSERT INTO bookings VALUES (11, 2, '[20,30)') ON CONFLICT (id) DO UPDATE SET room = 2;
--> ERROR 23P01: conflicting key value violates exclusion constraint "bookings_during_room_excl"
--> DETAIL: Key (during, room)=([0,4), 2) conflicts with existing key (during, room)=([1,9), 2).
ALTER TABLE bookings ADD EXCLUDE USING gist (room WITH =, canceled WITH <>);
--> ALTER TABLE
ALTER TABLE bookings ADD EXCLUDE USING gist ((id / 20) WITH <>, room WITH =) WHERE (id IN (12, 21));
--> ERROR 23P01: could not create exclusion constraint "bookings_expr_room_excl"
--> DETAIL: Key ((id / 20), room)=(0, 1) conflicts with key ((id / 20), room)=(1, 1).
DROP INDEX bookings_during_room_excl;
--> ERROR 2BP01: cannot drop index bookings_during_room_excl because constraint bookings_during_room_excl on table bookings requires it
--> HINT: You can drop constraint bookings_during_room_excl on table bookings instead.
CREATE TABLE bookings_copy (LIKE bookings INCLUDING ALL);
--> CREATE TABLE
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'bookings_copy'::regclass ORDER BY 1;
--> conname | pg_get_constraintdef
--> bookings_copy_during_room_excl | EXCLUDE USING gist (during WITH &&, room WITH =) WHERE ((NOT canceled))
--> bookings_copy_pkey | PRIMARY KEY (id)
--> bookings_copy_room_canceled_excl | EXCLUDE USING gist (room WITH =, canceled WITH <>)
REINDEX TABLE bookings;
--> REINDEX
ALTER TABLE bookings ALTER room TYPE bigint;
--> ALTER TABLE
INSERT INTO bookings VALUES (30, 2, '[2,3)');
--> ERROR 23P01: conflicting key value violates exclusion constraint "bookings_during_room_excl"
--> DETAIL: Key (during, room)=([2,3), 2) conflicts with existing key (during, room)=([1,9), 2).
ALTER TABLE bookings DROP CONSTRAINT bookings_during_room_excl;
--> ALTER TABLE
INSERT INTO bookings VALUES (30, 2, '[2,3)');
--> INSERT 0 1
CREATE TABLE bad (r int4range, EXCLUDE USING gist (r WITH @>));
--> ERROR 42809: operator @>(anyrange,anyrange) is not commutative
--> DETAIL: Only commutative operators can be used in exclusion constraints.
CREATE TABLE bad (n int, EXCLUDE (n WITH <>));
--> ERROR 42809: operator <>(integer,integer) is not a member of operator family "integer_ops"
--> DETAIL: The exclusion operator must be related to the index operator class for the constraint.
CREATE TABLE bad (j jsonb, EXCLUDE USING gin (j WITH =));
--> ERROR 0A000: access method "gin" does not support exclusion constraints
CREATE TABLE zones (name varchar(9), area circle, EXCLUDE USING hash (name WITH =),
    CONSTRAINT apart EXCLUDE USING gist (area WITH &&) DEFERRABLE INITIALLY DEFERRED);
--> CREATE TABLE
INSERT INTO zones VALUES ('a', '<(0,0),1>'), ('a', '<(9,9),1>');
--> ERROR 23P01: conflicting key value violates exclusion constraint "zones_name_excl"
--> DETAIL: Key (name)=(a) conflicts with existing key (name)=(a).
BEGIN;
--> BEGIN
INSERT INTO zones VALUES ('a', '<(0,0),1>'), ('b', '<(1,1),1>');
--> INSERT 0 2
UPDATE zones SET area = '<(5,5),1>' WHERE name = 'b';
--> UPDATE 1
COMMIT;
--> COMMIT
BEGIN;
--> BEGIN
INSERT INTO zones VALUES ('c', '<(5,6),1>');
--> INSERT 0 1
SET CONSTRAINTS apart IMMEDIATE;
--> ERROR 23P01: conflicting key value violates exclusion constraint "apart"
--> DETAIL: Key (area)=(<(5,6),1>) conflicts with existing key (area)=(<(5,5),1>).
ROLLBACK;
--> ROLLBACK
INSERT INTO zones VALUES ('c', '<(5,6),1>') ON CONFLICT DO NOTHING;
--> ERROR 55000: ON CONFLICT does not support deferrable unique constraints/exclusion constraints as arbiters

-- Primary keys from an index, with included columns, and deferrable.
CREATE TABLE parts (id int, code text);
--> CREATE TABLE
INSERT INTO parts VALUES (1, 'a'), (2, 'b'), (NULL, 'c');
--> INSERT 0 3
CREATE UNIQUE INDEX parts_id ON parts (id) INCLUDE (code);
--> CREATE INDEX
CREATE TABLE uses (part int REFERENCES parts (id));
--> CREATE TABLE
ALTER TABLE parts ADD PRIMARY KEY USING INDEX parts_id;
--> ERROR 23502: column "id" of relation "parts" contains null values
DELETE FROM parts WHERE id IS NULL;
--> DELETE 1
ALTER TABLE parts ADD CONSTRAINT parts_pkey PRIMARY KEY USING INDEX parts_id;
--> NOTICE: ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index "parts_id" to "parts_pkey"
--> ALTER TABLE
SELECT conname, pg_get_constraintdef(oid), conindid::regclass FROM pg_constraint WHERE conrelid IN ('parts'::regclass, 'uses'::regclass) ORDER BY 1;
--> conname | pg_get_constraintdef | conindid
--> parts_pkey | PRIMARY KEY (id) INCLUDE (code) | parts_pkey
--> uses_part_fkey | FOREIGN KEY (part) REFERENCES parts(id) | parts_pkey
INSERT INTO uses VALUES (2);
--> INSERT 0 1
INSERT INTO uses VALUES (3);
--> ERROR 23503: insert or update on table "uses" violates foreign key constraint "uses_part_fkey"
--> DETAIL: Key (part)=(3) is not present in table "parts".
INSERT INTO parts VALUES (2, 'x');
--> ERROR 23505: duplicate key value violates unique constraint "parts_pkey"
--> DETAIL: Key (id)=(2) already exists.
DROP TABLE uses;
--> DROP TABLE
ALTER TABLE parts DROP code;
--> ALTER TABLE
SELECT count(*) FROM pg_index WHERE indrelid = 'parts'::regclass;
--> count
--> 0
CREATE UNIQUE INDEX parts_id ON parts (id);
--> CREATE INDEX
ALTER TABLE parts ADD PRIMARY KEY USING INDEX parts_id DEFERRABLE;
--> ALTER TABLE
UPDATE parts SET id = 3 - id RETURNING id;
--> id
--> 2
--> 1
--> UPDATE 2
UPDATE parts SET id = 1;
--> ERROR 23505: duplicate key value violates unique constraint "parts_id"
--> DETAIL: Key (id)=(1) already exists.
CREATE TABLE ranks (n int PRIMARY KEY DEFERRABLE INITIALLY DEFERRED);
--> CREATE TABLE
BEGIN;
--> BEGIN
INSERT INTO ranks VALUES (1), (1);
--> INSERT 0 2
COMMIT;
--> ERROR 23505: duplicate key value violates unique constraint "ranks_pkey"
--> DETAIL: Key (n)=(1) already exists.
INSERT INTO ranks VALUES (NULL);
--> ERROR 23502: null value in column "n" of relation "ranks" violates not-null constraint
--> DETAIL: Failing row contains (null).
ALTER TABLE ranks ALTER n DROP NOT NULL;
--> ERROR 42P16: column "n" is in a primary key
ALTER TABLE ranks ADD PRIMARY KEY (n);
--> ERROR 42P16: multiple primary keys for table "ranks" are not allowed
CREATE TABLE uses (n int REFERENCES ranks);
--> ERROR 55000: cannot use a deferrable primary key for referenced table "ranks"
SELECT contype, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'ranks'::regclass;
--> contype | pg_get_constraintdef
--> p | PRIMARY KEY (n) DEFERRABLE INITIALLY DEFERRED
ALTER TABLE ranks DROP CONSTRAINT ranks_pkey;
--> ALTER TABLE
INSERT INTO ranks VALUES (1), (1);
--> INSERT 0 2

-- ORDER BY can use the operators of text_pattern_ops.
CREATE TABLE tags (tag text COLLATE "en-x-icu");
--> CREATE TABLE
INSERT INTO tags VALUES ('b'), ('a'), ('C'), (NULL);
--> INSERT 0 4
SELECT tag FROM tags ORDER BY tag USING ~<~;
--> tag
--> C
--> a
--> b
--> NULL
SELECT tag AS t FROM tags ORDER BY t USING ~>~ NULLS LAST;
--> t
--> b
--> a
--> C
--> NULL
SELECT string_agg(tag, '' ORDER BY tag USING ~<~), string_agg(tag, '' ORDER BY tag) FROM tags;
--> string_agg | string_agg
--> Cab | abC
CREATE VIEW ranked_tags AS SELECT tag, rank() OVER (ORDER BY tag USING ~>~) FROM tags ORDER BY 1 USING ~<~;
--> CREATE VIEW
SELECT * FROM ranked_tags;
--> tag | rank
--> C | 4
--> a | 3
--> b | 2
--> NULL | 1
