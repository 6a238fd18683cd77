-- Cairn only
SELECT count(cairn.install_extension(json_build_object('knot.control', 'default_version = 1', 'knot--1.sql',
  'CREATE TYPE pair AS (x int, y int); CREATE TABLE t (p pair, z int); CREATE VIEW v AS SELECT (p).y, z FROM t')));
--> count
--> 1
CREATE EXTENSION knot;
--> CREATE EXTENSION
ALTER TABLE t DROP z CASCADE;
--> ERROR 55006: cannot drop column z of table t because that would also drop table t
ALTER TYPE pair DROP ATTRIBUTE y CASCADE;
--> ERROR 55006: cannot drop column y of composite type pair because that would also drop type pair
ALTER EXTENSION knot DROP TABLE t;
--> ALTER EXTENSION
ALTER EXTENSION knot DROP TYPE pair;
--> ALTER EXTENSION
ALTER TABLE t DROP z CASCADE;
--> NOTICE: drop cascades to extension knot
--> ALTER TABLE
TABLE t;
--> p
