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
