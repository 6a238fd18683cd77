-- The random generators found these definitions.

CREATE TABLE correlated (a int, b int, c int);
--> CREATE TABLE
CREATE STATISTICS twice ON a, b FROM correlated;
--> CREATE STATISTICS
CREATE STATISTICS twice ON a, c FROM correlated;
--> ERROR 42710: statistics object "twice" already exists

CREATE INDEX ON correlated (a, a) INCLUDE (a);
--> CREATE INDEX
CREATE TABLE correlated_copy (LIKE correlated INCLUDING INDEXES);
--> CREATE TABLE
SELECT indexname FROM pg_indexes WHERE tablename = 'correlated_copy';
--> indexname
--> correlated_copy_a_a1_a2_idx

CREATE EXTENSION IF NOT EXISTS hstore;
--> CREATE EXTENSION
CREATE TYPE hstore_range AS RANGE (SUBTYPE = hstore);
--> CREATE TYPE
SELECT hstore_range('a=>1', 'a=>3') @> h FROM unnest('{a=>2,a=>4}'::hstore[]) h;
--> ?column?
--> t
--> f

-- The rewrite of the partition renumbers the index that its parent references.
CREATE TABLE tree (id int PRIMARY KEY, parent int) PARTITION BY RANGE (id);
--> CREATE TABLE
CREATE TABLE roots PARTITION OF tree DEFAULT;
--> CREATE TABLE
INSERT INTO tree VALUES (1, 1);
--> INSERT 0 1
ALTER TABLE tree ADD FOREIGN KEY (parent) REFERENCES roots;
--> ERROR 55006: cannot ALTER TABLE "roots" because it is being used by active queries in this session
ALTER TABLE tree ALTER parent TYPE bigint;
--> ALTER TABLE
INSERT INTO tree VALUES (2, 1);
--> INSERT 0 1
