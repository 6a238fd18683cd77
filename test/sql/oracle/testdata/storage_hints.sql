CREATE TABLE crates (id int PRIMARY KEY, body text COMPRESSION pglz, code int NOT NULL, tag text);
CREATE UNIQUE INDEX crates_code ON crates (code);
CREATE UNIQUE INDEX crates_tag ON crates (tag);
CREATE INDEX crates_sum ON crates (id, (id + code)) INCLUDE (tag);
ALTER TABLE crates ALTER body SET STORAGE external, ALTER tag SET COMPRESSION lz4, ALTER code SET (n_distinct = -0.5),
  SET TABLESPACE pg_default, SET ACCESS METHOD heap, REPLICA IDENTITY USING INDEX crates_code;
ALTER INDEX crates_sum ALTER 2 SET STATISTICS 20, SET TABLESPACE pg_default;
ALTER TABLE crates_sum SET (fillfactor = 50);
\d+ crates
\d+ crates_sum
CREATE TABLE twins (LIKE crates INCLUDING STORAGE INCLUDING COMPRESSION);
ALTER TABLE twins ALTER body TYPE varchar, REPLICA IDENTITY FULL, ADD extra int DEFAULT 4;
SELECT attrelid::regclass, attname, attstorage, attcompression, attoptions, atthasmissing, attmissingval
FROM pg_attribute WHERE attrelid IN ('crates'::regclass, 'twins'::regclass) AND attnum > 0 ORDER BY 1, attnum;
SELECT relname, relreplident FROM pg_class WHERE relname IN ('crates', 'twins') ORDER BY 1;
ALTER TABLE crates ALTER id SET STORAGE main;
ALTER TABLE crates ALTER body SET STORAGE loose;
ALTER TABLE crates ALTER id SET COMPRESSION pglz;
ALTER TABLE crates ALTER body SET COMPRESSION zip;
ALTER TABLE crates ALTER body SET (colour = 1);
ALTER TABLE crates ALTER gone RESET (n_distinct);
ALTER TABLE crates ALTER code DROP NOT NULL;
ALTER TABLE crates REPLICA IDENTITY USING INDEX crates_tag;
ALTER TABLE crates REPLICA IDENTITY USING INDEX crates_sum;
ALTER TABLE twins REPLICA IDENTITY USING INDEX crates_code;
ALTER TABLE crates SET TABLESPACE elsewhere;
ALTER INDEX crates_sum ALTER 1 SET STATISTICS 5;
ALTER INDEX crates_sum ALTER 3 SET STATISTICS 5;
ALTER INDEX crates_sum ALTER 4 SET STATISTICS 5;
ALTER INDEX crates_sum ADD x int;
CREATE VIEW labels AS SELECT tag FROM crates;
ALTER TABLE labels ALTER tag SET STORAGE plain;
ALTER TABLE labels REPLICA IDENTITY FULL;

-- Statistics objects.
CREATE SCHEMA aside;
CREATE FUNCTION half(int) RETURNS int IMMUTABLE RETURN $1 / 2;
CREATE STATISTICS mixed (mcv) ON code, lower(tag), (id + 1) FROM crates;
CREATE STATISTICS halves ON half(id) FROM crates;
CREATE STATISTICS aside.pairs ON id, code FROM crates;
CREATE STATISTICS twice ON (id + 1), (id + 1) FROM crates;
CREATE STATISTICS single (mcv) ON (id + 1) FROM crates;
ALTER STATISTICS mixed SET STATISTICS 30;
ALTER STATISTICS mixed RENAME TO pairs;
ALTER STATISTICS pairs SET SCHEMA aside;
ALTER STATISTICS IF EXISTS gone SET STATISTICS 1;
ALTER TABLE crates RENAME id TO serial;
ANALYZE crates;
SELECT pg_get_statisticsobjdef(oid), stxkind, stxstattarget FROM pg_statistic_ext ORDER BY 1;
DROP FUNCTION half;
DROP FUNCTION half CASCADE;
DROP SCHEMA aside;
DROP SCHEMA aside CASCADE;
ALTER TABLE crates DROP serial;
SELECT count(*) FROM pg_statistic_ext;

-- Subcommands run in passes, whatever their order is.
CREATE TYPE shade AS ENUM ('dark', 'light');
CREATE TABLE lamps (id int, glow text DEFAULT 'dark', watts int NOT NULL);
ALTER TABLE lamps ALTER glow SET DEFAULT 'light', ALTER glow TYPE shade USING glow::shade, ALTER glow DROP DEFAULT;
ALTER TABLE lamps ADD FOREIGN KEY (watts) REFERENCES lamps (id), ADD UNIQUE (id),
  ALTER id ADD GENERATED ALWAYS AS IDENTITY, ALTER id SET NOT NULL, ALTER watts SET NOT NULL, ALTER watts DROP NOT NULL;
ALTER TABLE lamps ADD low int CHECK (low < high), ADD high int;
\d lamps

-- ON DELETE SET NULL and SET DEFAULT with a list of columns.
CREATE TABLE members (club int, id int, PRIMARY KEY (club, id));
CREATE TABLE posts (club int, author int, editor int DEFAULT 0,
  FOREIGN KEY (club, author) REFERENCES members ON DELETE SET NULL (author) ON UPDATE SET NULL,
  FOREIGN KEY (club, editor) REFERENCES members ON DELETE SET DEFAULT (editor));
ALTER TABLE posts ADD FOREIGN KEY (club, author) REFERENCES members ON DELETE SET NULL (editor);
INSERT INTO members VALUES (1, 0), (1, 1), (1, 2);
INSERT INTO posts VALUES (1, 1, 1), (1, 2, 0);
DELETE FROM members WHERE id = 1;
UPDATE members SET id = 3 WHERE id = 2;
TABLE posts;
SELECT pg_get_constraintdef(oid), confdelsetcols FROM pg_constraint WHERE conrelid = 'posts'::regclass ORDER BY 1;

-- Definitions read back as the pg_get functions print them.
CREATE POLICY own ON posts USING (true);
COMMENT ON POLICY own ON posts IS 'all rows';
COMMENT ON POLICY gone ON posts IS 'none';
SELECT obj_description(oid, 'pg_policy') FROM pg_policy;
CREATE SEQUENCE tickets;
CREATE TABLE queue (n bigint DEFAULT nextval('tickets') + 1, s shade DEFAULT 'dark' CHECK (s <> 'light'));
SELECT column_default FROM information_schema.columns WHERE table_name = 'queue' ORDER BY ordinal_position;
SELECT check_clause FROM information_schema.check_constraints WHERE constraint_name = 'queue_s_check';
CREATE DOMAIN counter AS int DEFAULT 1;
CREATE TABLE blanks (a varchar(9) DEFAULT NULL, b char(2) DEFAULT NULL, c numeric(5, 1) DEFAULT NULL,
  d timestamp(3) DEFAULT NULL, e text DEFAULT NULL, f counter DEFAULT NULL, g bit(2) DEFAULT NULL,
  h varchar(3)[] DEFAULT NULL, i text DEFAULT NULL::text, j varchar(3) DEFAULT NULL::varchar);
ALTER TABLE blanks ALTER a TYPE text;
INSERT INTO blanks DEFAULT VALUES RETURNING f;
\d blanks
CREATE MATERIALIZED VIEW waiting AS SELECT n FROM queue;
SELECT view_definition FROM information_schema.views WHERE table_name = 'labels';
SELECT definition FROM pg_views WHERE viewname = 'labels' UNION ALL SELECT definition FROM pg_matviews;
CREATE SCHEMA aside;
ALTER VIEW waiting SET SCHEMA aside;
ALTER MATERIALIZED VIEW waiting SET SCHEMA aside;
REFRESH MATERIALIZED VIEW aside.waiting;

-- CLUSTER of a partitioned table marks the indexes of its partitions.
CREATE TABLE zoned (a int PRIMARY KEY, b int) PARTITION BY LIST (a);
CREATE TABLE zoned_rest PARTITION OF zoned DEFAULT;
CLUSTER zoned USING zoned_pkey;
CREATE INDEX zoned_b ON zoned USING brin (b);
CLUSTER zoned USING zoned_b;
SELECT indexrelid::regclass::text, indisclustered FROM pg_index WHERE indrelid::regclass::text LIKE 'zoned%' ORDER BY 1;
SELECT brin_summarize_new_values('zoned_rest_b_idx'), brin_desummarize_range('zoned_rest_b_idx', 0);
SELECT gin_clean_pending_list('zoned_rest_b_idx');
SELECT gin_clean_pending_list('zoned_rest');
INSERT INTO zoned VALUES (1, 1);
ANALYZE zoned;
SELECT tablename, attname, inherited FROM pg_stats WHERE tablename LIKE 'zoned%' ORDER BY 1, 2;

-- The type of a generated column can be changed.
CREATE TABLE boxes (side int, area int GENERATED ALWAYS AS (side * side) STORED);
CREATE INDEX ON boxes (area);
INSERT INTO boxes VALUES (3);
ALTER TABLE boxes ALTER area TYPE numeric(6, 1);
ALTER TABLE boxes ALTER area TYPE int USING area + 1;
INSERT INTO boxes VALUES (4);
SELECT * FROM boxes WHERE area > 1 ORDER BY 1;
ALTER TABLE boxes ALTER area TYPE text;
UPDATE boxes SET side = 5 WHERE area = '9.0';
SELECT * FROM boxes ORDER BY 1;
