CREATE TABLE crates (id int PRIMARY KEY, body text COMPRESSION pglz, code int NOT NULL, tag text);
--> CREATE TABLE
CREATE UNIQUE INDEX crates_code ON crates (code);
--> CREATE INDEX
CREATE UNIQUE INDEX crates_tag ON crates (tag);
--> CREATE INDEX
CREATE INDEX crates_sum ON crates (id, (id + code)) INCLUDE (tag);
--> CREATE INDEX
ALTER TABLE crates ALTER body SET STORAGE external, ALTER tag SET COMPRESSION lz4, ALTER code SET (n_distinct = -0.5),
  SET TABLESPACE pg_default, SET ACCESS METHOD heap, REPLICA IDENTITY USING INDEX crates_code;
--> ALTER TABLE
ALTER INDEX crates_sum ALTER 2 SET STATISTICS 20, SET TABLESPACE pg_default;
--> ALTER INDEX
ALTER TABLE crates_sum SET (fillfactor = 50);
--> ALTER TABLE
\d+ crates
-->                                           Table "public.crates"
-->  Column |  Type   | Collation | Nullable | Default | Storage  | Compression | Stats target | Description
--> --------+---------+-----------+----------+---------+----------+-------------+--------------+-------------
-->  id     | integer |           | not null |         | plain    |             |              |
-->  body   | text    |           |          |         | external | pglz        |              |
-->  code   | integer |           | not null |         | plain    |             |              |
-->  tag    | text    |           |          |         | extended | lz4         |              |
--> Indexes:
-->     "crates_pkey" PRIMARY KEY, btree (id)
-->     "crates_code" UNIQUE, btree (code) REPLICA IDENTITY
-->     "crates_sum" btree (id, (id + code)) INCLUDE (tag) WITH (fillfactor='50')
-->     "crates_tag" UNIQUE, btree (tag)
--> Access method: heap
\d+ crates_sum
-->                     Index "public.crates_sum"
-->  Column |  Type   | Key? | Definition  | Storage  | Stats target
--> --------+---------+------+-------------+----------+--------------
-->  id     | integer | yes  | id          | plain    |
-->  expr   | integer | yes  | (id + code) | plain    | 20
-->  tag    | text    | no   | tag         | extended |
--> btree, for table "public.crates"
--> Options: fillfactor=50
CREATE TABLE twins (LIKE crates INCLUDING STORAGE INCLUDING COMPRESSION);
--> CREATE TABLE
ALTER TABLE twins ALTER body TYPE varchar, REPLICA IDENTITY FULL, ADD extra int DEFAULT 4;
--> ALTER TABLE
SELECT attrelid::regclass, attname, attstorage, attcompression, attoptions, atthasmissing, attmissingval
FROM pg_attribute WHERE attrelid IN ('crates'::regclass, 'twins'::regclass) AND attnum > 0 ORDER BY 1, attnum;
--> attrelid | attname | attstorage | attcompression | attoptions | atthasmissing | attmissingval
--> crates | id | p | "" | NULL | f | NULL
--> crates | body | e | p | NULL | f | NULL
--> crates | code | p | "" | {n_distinct=-0.5} | f | NULL
--> crates | tag | x | l | NULL | f | NULL
--> twins | id | p | "" | NULL | f | NULL
--> twins | body | x | "" | NULL | f | NULL
--> twins | code | p | "" | NULL | f | NULL
--> twins | tag | x | l | NULL | f | NULL
--> twins | extra | p | "" | NULL | t | {4}
SELECT relname, relreplident FROM pg_class WHERE relname IN ('crates', 'twins') ORDER BY 1;
--> relname | relreplident
--> crates | i
--> twins | f
ALTER TABLE crates ALTER id SET STORAGE main;
--> ERROR 0A000: column data type integer can only have storage PLAIN
ALTER TABLE crates ALTER body SET STORAGE loose;
--> ERROR 22023: invalid storage type "loose"
ALTER TABLE crates ALTER id SET COMPRESSION pglz;
--> ERROR 0A000: column data type integer does not support compression
ALTER TABLE crates ALTER body SET COMPRESSION zip;
--> ERROR 22023: invalid compression method "zip"
ALTER TABLE crates ALTER body SET (colour = 1);
--> ERROR 22023: unrecognized parameter "colour"
ALTER TABLE crates ALTER gone RESET (n_distinct);
--> ERROR 42703: column "gone" of relation "crates" does not exist
ALTER TABLE crates ALTER code DROP NOT NULL;
--> ERROR 42P16: column "code" is in index used as replica identity
ALTER TABLE crates REPLICA IDENTITY USING INDEX crates_tag;
--> ERROR 42809: index "crates_tag" cannot be used as replica identity because column "tag" is nullable
ALTER TABLE crates REPLICA IDENTITY USING INDEX crates_sum;
--> ERROR 42809: cannot use non-unique index "crates_sum" as replica identity
ALTER TABLE twins REPLICA IDENTITY USING INDEX crates_code;
--> ERROR 42809: "crates_code" is not an index for table "twins"
ALTER TABLE crates SET TABLESPACE elsewhere;
--> ERROR 42704: tablespace "elsewhere" does not exist
ALTER INDEX crates_sum ALTER 1 SET STATISTICS 5;
--> ERROR 0A000: cannot alter statistics on non-expression column "id" of index "crates_sum"
--> HINT: Alter statistics on table column instead.
ALTER INDEX crates_sum ALTER 3 SET STATISTICS 5;
--> ERROR 0A000: cannot alter statistics on included column "tag" of index "crates_sum"
ALTER INDEX crates_sum ALTER 4 SET STATISTICS 5;
--> ERROR 42703: column number 4 of relation "crates_sum" does not exist
ALTER INDEX crates_sum ADD x int;
--> ERROR 42809: ALTER action ADD COLUMN cannot be performed on relation "crates_sum"
--> DETAIL: This operation is not supported for indexes.
CREATE VIEW labels AS SELECT tag FROM crates;
--> CREATE VIEW
ALTER TABLE labels ALTER tag SET STORAGE plain;
--> ERROR 42809: ALTER action ALTER COLUMN ... SET STORAGE cannot be performed on relation "labels"
--> DETAIL: This operation is not supported for views.
ALTER TABLE labels REPLICA IDENTITY FULL;
--> ERROR 42809: ALTER action REPLICA IDENTITY cannot be performed on relation "labels"
--> DETAIL: This operation is not supported for views.

-- Statistics objects.
CREATE SCHEMA aside;
--> CREATE SCHEMA
CREATE FUNCTION half(int) RETURNS int IMMUTABLE RETURN $1 / 2;
--> CREATE FUNCTION
CREATE STATISTICS mixed (mcv) ON code, lower(tag), (id + 1) FROM crates;
--> CREATE STATISTICS
CREATE STATISTICS halves ON half(id) FROM crates;
--> CREATE STATISTICS
CREATE STATISTICS aside.pairs ON id, code FROM crates;
--> CREATE STATISTICS
CREATE STATISTICS twice ON (id + 1), (id + 1) FROM crates;
--> ERROR 42701: duplicate expression in statistics definition
CREATE STATISTICS single (mcv) ON (id + 1) FROM crates;
--> ERROR 0A000: when building statistics on a single expression, statistics kinds may not be specified
ALTER STATISTICS mixed SET STATISTICS 30;
--> ALTER STATISTICS
ALTER STATISTICS mixed RENAME TO pairs;
--> ALTER STATISTICS
ALTER STATISTICS pairs SET SCHEMA aside;
--> ERROR 42710: statistics object "pairs" already exists in schema "aside"
ALTER STATISTICS IF EXISTS gone SET STATISTICS 1;
--> NOTICE: statistics object "gone" does not exist, skipping
--> ALTER STATISTICS
ALTER TABLE crates RENAME id TO serial;
--> ALTER TABLE
ANALYZE crates;
--> ANALYZE
SELECT pg_get_statisticsobjdef(oid), stxkind, stxstattarget FROM pg_statistic_ext ORDER BY 1;
--> pg_get_statisticsobjdef | stxkind | stxstattarget
--> CREATE STATISTICS aside.pairs ON serial, code FROM crates | {d,f,m} | NULL
--> CREATE STATISTICS public.halves ON half(serial) FROM crates | {e} | NULL
--> CREATE STATISTICS public.pairs (mcv) ON code, lower(tag), (serial + 1) FROM crates | {m,e} | 30
DROP FUNCTION half;
--> ERROR 2BP01: cannot drop function half(integer) because other objects depend on it
--> DETAIL: statistics object halves depends on function half(integer)
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP FUNCTION half CASCADE;
--> NOTICE: drop cascades to statistics object halves
--> DROP FUNCTION
DROP SCHEMA aside;
--> ERROR 2BP01: cannot drop schema aside because other objects depend on it
--> DETAIL: statistics object aside.pairs depends on schema aside
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP SCHEMA aside CASCADE;
--> NOTICE: drop cascades to statistics object aside.pairs
--> DROP SCHEMA
ALTER TABLE crates DROP serial;
--> ALTER TABLE
SELECT count(*) FROM pg_statistic_ext;
--> count
--> 0

-- Subcommands run in passes, whatever their order is.
CREATE TYPE shade AS ENUM ('dark', 'light');
--> CREATE TYPE
CREATE TABLE lamps (id int, glow text DEFAULT 'dark', watts int NOT NULL);
--> CREATE TABLE
ALTER TABLE lamps ALTER glow SET DEFAULT 'light', ALTER glow TYPE shade USING glow::shade, ALTER glow DROP DEFAULT;
--> ALTER TABLE
ALTER TABLE lamps ADD FOREIGN KEY (watts) REFERENCES lamps (id), ADD UNIQUE (id),
  ALTER id ADD GENERATED ALWAYS AS IDENTITY, ALTER id SET NOT NULL, ALTER watts SET NOT NULL, ALTER watts DROP NOT NULL;
--> ALTER TABLE
ALTER TABLE lamps ADD low int CHECK (low < high), ADD high int;
--> ALTER TABLE
\d lamps
-->                           Table "public.lamps"
-->  Column |  Type   | Collation | Nullable |           Default
--> --------+---------+-----------+----------+------------------------------
-->  id     | integer |           | not null | generated always as identity
-->  glow   | shade   |           |          | 'light'::shade
-->  watts  | integer |           | not null |
-->  low    | integer |           |          |
-->  high   | integer |           |          |
--> Indexes:
-->     "lamps_id_key" UNIQUE CONSTRAINT, btree (id)
--> Check constraints:
-->     "lamps_check" CHECK (low < high)
--> Foreign-key constraints:
-->     "lamps_watts_fkey" FOREIGN KEY (watts) REFERENCES lamps(id)
--> Referenced by:
-->     TABLE "lamps" CONSTRAINT "lamps_watts_fkey" FOREIGN KEY (watts) REFERENCES lamps(id)

-- ON DELETE SET NULL and SET DEFAULT with a list of columns.
CREATE TABLE members (club int, id int, PRIMARY KEY (club, id));
--> CREATE TABLE
CREATE TABLE posts (club int, author int, editor int DEFAULT 0,
  FOREIGN KEY (club, author) REFERENCES members ON DELETE SET NULL (author) ON UPDATE SET NULL,
  FOREIGN KEY (club, editor) REFERENCES members ON DELETE SET DEFAULT (editor));
--> CREATE TABLE
ALTER TABLE posts ADD FOREIGN KEY (club, author) REFERENCES members ON DELETE SET NULL (editor);
--> ERROR 42P10: column "editor" referenced in ON DELETE SET action must be part of foreign key
INSERT INTO members VALUES (1, 0), (1, 1), (1, 2);
--> INSERT 0 3
INSERT INTO posts VALUES (1, 1, 1), (1, 2, 0);
--> INSERT 0 2
DELETE FROM members WHERE id = 1;
--> DELETE 1
UPDATE members SET id = 3 WHERE id = 2;
--> UPDATE 1
TABLE posts;
--> club | author | editor
--> 1 | NULL | 0
--> NULL | NULL | 0
SELECT pg_get_constraintdef(oid), confdelsetcols FROM pg_constraint WHERE conrelid = 'posts'::regclass ORDER BY 1;
--> pg_get_constraintdef | confdelsetcols
--> FOREIGN KEY (club, author) REFERENCES members(club, id) ON UPDATE SET NULL ON DELETE SET NULL (author) | {2}
--> FOREIGN KEY (club, editor) REFERENCES members(club, id) ON DELETE SET DEFAULT (editor) | {3}

-- Definitions read back as the pg_get functions print them.
CREATE POLICY own ON posts USING (true);
--> CREATE POLICY
COMMENT ON POLICY own ON posts IS 'all rows';
--> COMMENT
COMMENT ON POLICY gone ON posts IS 'none';
--> ERROR 42704: policy "gone" for table "posts" does not exist
SELECT obj_description(oid, 'pg_policy') FROM pg_policy;
--> obj_description
--> all rows
CREATE SEQUENCE tickets;
--> CREATE SEQUENCE
CREATE TABLE queue (n bigint DEFAULT nextval('tickets') + 1, s shade DEFAULT 'dark' CHECK (s <> 'light'));
--> CREATE TABLE
SELECT column_default FROM information_schema.columns WHERE table_name = 'queue' ORDER BY ordinal_position;
--> column_default
--> (nextval('tickets'::regclass) + 1)
--> 'dark'::shade
SELECT check_clause FROM information_schema.check_constraints WHERE constraint_name = 'queue_s_check';
--> check_clause
--> (s <> 'light'::shade)
CREATE DOMAIN counter AS int DEFAULT 1;
--> CREATE DOMAIN
CREATE TABLE blanks (a varchar(9) DEFAULT NULL, b char(2) DEFAULT NULL, c numeric(5, 1) DEFAULT NULL,
  d timestamp(3) DEFAULT NULL, e text DEFAULT NULL, f counter DEFAULT NULL, g bit(2) DEFAULT NULL,
  h varchar(3)[] DEFAULT NULL, i text DEFAULT NULL::text, j varchar(3) DEFAULT NULL::varchar);
--> CREATE TABLE
ALTER TABLE blanks ALTER a TYPE text;
--> ALTER TABLE
INSERT INTO blanks DEFAULT VALUES RETURNING f;
--> f
--> NULL
--> INSERT 0 1
\d blanks
-->                                        Table "public.blanks"
-->  Column |              Type              | Collation | Nullable |              Default
--> --------+--------------------------------+-----------+----------+-----------------------------------
-->  a      | text                           |           |          | NULL::character varying
-->  b      | character(2)                   |           |          | NULL::bpchar
-->  c      | numeric(5,1)                   |           |          | NULL::numeric
-->  d      | timestamp(3) without time zone |           |          | NULL::timestamp without time zone
-->  e      | text                           |           |          |
-->  f      | counter                        |           |          | NULL::integer
-->  g      | bit(2)                         |           |          | NULL::"bit"
-->  h      | character varying(3)[]         |           |          | NULL::character varying[]
-->  i      | text                           |           |          |
-->  j      | character varying(3)           |           |          | NULL::character varying
CREATE MATERIALIZED VIEW waiting AS SELECT n FROM queue;
--> SELECT 0
SELECT view_definition FROM information_schema.views WHERE table_name = 'labels';
--> view_definition
-->  SELECT tag
-->    FROM crates;
SELECT definition FROM pg_views WHERE viewname = 'labels' UNION ALL SELECT definition FROM pg_matviews;
--> definition
-->  SELECT tag
-->    FROM crates;
-->  SELECT n
-->    FROM queue;
CREATE SCHEMA aside;
--> CREATE SCHEMA
ALTER VIEW waiting SET SCHEMA aside;
--> ERROR 42809: "waiting" is not a view
ALTER MATERIALIZED VIEW waiting SET SCHEMA aside;
--> ALTER MATERIALIZED VIEW
REFRESH MATERIALIZED VIEW aside.waiting;
--> REFRESH MATERIALIZED VIEW

-- CLUSTER of a partitioned table marks the indexes of its partitions.
CREATE TABLE zoned (a int PRIMARY KEY, b int) PARTITION BY LIST (a);
--> CREATE TABLE
CREATE TABLE zoned_rest PARTITION OF zoned DEFAULT;
--> CREATE TABLE
CLUSTER zoned USING zoned_pkey;
--> CLUSTER
CREATE INDEX zoned_b ON zoned USING brin (b);
--> CREATE INDEX
CLUSTER zoned USING zoned_b;
--> ERROR 0A000: cannot cluster on index "zoned_b" because access method does not support clustering
SELECT indexrelid::regclass::text, indisclustered FROM pg_index WHERE indrelid::regclass::text LIKE 'zoned%' ORDER BY 1;
--> indexrelid | indisclustered
--> zoned_b | f
--> zoned_pkey | f
--> zoned_rest_b_idx | f
--> zoned_rest_pkey | t
SELECT brin_summarize_new_values('zoned_rest_b_idx'), brin_desummarize_range('zoned_rest_b_idx', 0);
--> brin_summarize_new_values | brin_desummarize_range
--> 0 | ""
SELECT gin_clean_pending_list('zoned_rest_b_idx');
--> ERROR 42809: "zoned_rest_b_idx" is not a GIN index
SELECT gin_clean_pending_list('zoned_rest');
--> ERROR 42809: "zoned_rest" is not an index
INSERT INTO zoned VALUES (1, 1);
--> INSERT 0 1
ANALYZE zoned;
--> ANALYZE
SELECT tablename, attname, inherited FROM pg_stats WHERE tablename LIKE 'zoned%' ORDER BY 1, 2;
--> tablename | attname | inherited
--> zoned | a | t
--> zoned | b | t
--> zoned_rest | a | f
--> zoned_rest | b | f

-- The type of a generated column can be changed.
CREATE TABLE boxes (side int, area int GENERATED ALWAYS AS (side * side) STORED);
--> CREATE TABLE
CREATE INDEX ON boxes (area);
--> CREATE INDEX
INSERT INTO boxes VALUES (3);
--> INSERT 0 1
ALTER TABLE boxes ALTER area TYPE numeric(6, 1);
--> ALTER TABLE
ALTER TABLE boxes ALTER area TYPE int USING area + 1;
--> ERROR 42611: cannot specify USING when altering type of generated column
--> DETAIL: Column "area" is a generated column.
INSERT INTO boxes VALUES (4);
--> INSERT 0 1
SELECT * FROM boxes WHERE area > 1 ORDER BY 1;
--> side | area
--> 3 | 9.0
--> 4 | 16.0
ALTER TABLE boxes ALTER area TYPE text;
--> ALTER TABLE
UPDATE boxes SET side = 5 WHERE area = '9.0';
--> UPDATE 1
SELECT * FROM boxes ORDER BY 1;
--> side | area
--> 4 | 16.0
--> 5 | 25
