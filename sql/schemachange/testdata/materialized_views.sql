-- Materialized views.
CREATE TABLE t (id int PRIMARY KEY, type text NOT NULL, amt numeric NOT NULL);
--> CREATE TABLE
INSERT INTO t VALUES (1, 'x', 2), (2, 'x', 3), (3, 'y', 5), (4, 'y', 7), (5, 'z', 11);
--> INSERT 0 5
CREATE VIEW tv AS SELECT type, sum(amt) AS totamt FROM t GROUP BY type;
--> CREATE VIEW
CREATE MATERIALIZED VIEW tm AS SELECT type, sum(amt) AS totamt FROM t GROUP BY type WITH NO DATA;
--> CREATE MATERIALIZED VIEW
SELECT relispopulated, relkind FROM pg_class WHERE oid = 'tm'::regclass;
--> relispopulated | relkind
--> f | m
SELECT * FROM tm ORDER BY type;
--> ERROR 55000: materialized view "tm" has not been populated
--> HINT: Use the REFRESH MATERIALIZED VIEW command.
REFRESH MATERIALIZED VIEW tm;
--> REFRESH MATERIALIZED VIEW
SELECT relispopulated FROM pg_class WHERE oid = 'tm'::regclass;
--> relispopulated
--> t
CREATE UNIQUE INDEX tm_type ON tm (type);
--> CREATE INDEX
SELECT * FROM tm ORDER BY type;
--> type | totamt
--> x | 5
--> y | 12
--> z | 11
CREATE MATERIALIZED VIEW tvm AS SELECT * FROM tv ORDER BY type;
--> SELECT 3
CREATE MATERIALIZED VIEW tmm (grandtot) AS SELECT sum(totamt) AS grandtot FROM tm;
--> SELECT 1
CREATE MATERIALIZED VIEW IF NOT EXISTS tmm AS SELECT 1;
--> NOTICE: relation "tmm" already exists, skipping
--> CREATE MATERIALIZED VIEW
CREATE MATERIALIZED VIEW tmm AS SELECT 1;
--> ERROR 42P07: relation "tmm" already exists
\d tm
-->            Materialized view "public.tm"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  type   | text    |           |          |
-->  totamt | numeric |           |          |
--> Indexes:
-->     "tm_type" UNIQUE, btree (type)
\d+ tvm
-->                                      Materialized view "public.tvm"
-->  Column |  Type   | Collation | Nullable | Default | Storage  | Compression | Stats target | Description
--> --------+---------+-----------+----------+---------+----------+-------------+--------------+-------------
-->  type   | text    |           |          |         | extended |             |              |
-->  totamt | numeric |           |          |         | main     |             |              |
--> View definition:
-->  SELECT type,
-->     totamt
-->    FROM tv
-->   ORDER BY type;
--> Access method: heap
\dm
-->               List of relations
-->  Schema | Name |       Type        |  Owner
--> --------+------+-------------------+----------
-->  public | tm   | materialized view | postgres
-->  public | tmm  | materialized view | postgres
-->  public | tvm  | materialized view | postgres
--> (3 rows)
SELECT schemaname, matviewname, hasindexes, ispopulated FROM pg_matviews ORDER BY 2;
--> schemaname | matviewname | hasindexes | ispopulated
--> public | tm | t | t
--> public | tmm | f | t
--> public | tvm | f | t
INSERT INTO t VALUES (6, 'z', 13);
--> INSERT 0 1
SELECT * FROM tvm ORDER BY type;
--> type | totamt
--> x | 5
--> y | 12
--> z | 11
SELECT * FROM tmm;
--> grandtot
--> 28
REFRESH MATERIALIZED VIEW CONCURRENTLY tm;
--> REFRESH MATERIALIZED VIEW
REFRESH MATERIALIZED VIEW CONCURRENTLY tvm;
--> ERROR 55000: cannot refresh materialized view "public.tvm" concurrently
--> HINT: Create a unique index with no WHERE clause on one or more columns of the materialized view.
REFRESH MATERIALIZED VIEW tvm;
--> REFRESH MATERIALIZED VIEW
REFRESH MATERIALIZED VIEW tmm;
--> REFRESH MATERIALIZED VIEW
SELECT * FROM tvm ORDER BY type;
--> type | totamt
--> x | 5
--> y | 12
--> z | 24
SELECT * FROM tmm;
--> grandtot
--> 41
SELECT * FROM tm WHERE type = 'z';
--> type | totamt
--> z | 24
REFRESH MATERIALIZED VIEW tv;
--> ERROR 42809: "tv" is not a table or materialized view
REFRESH MATERIALIZED VIEW nothing;
--> ERROR 42P01: relation "nothing" does not exist
INSERT INTO tm VALUES ('a', 1);
--> ERROR 42809: cannot change materialized view "tm"
UPDATE tm SET totamt = 1;
--> ERROR 42809: cannot change materialized view "tm"
DELETE FROM tm;
--> ERROR 42809: cannot change materialized view "tm"
DROP VIEW tm;
--> ERROR 42809: "tm" is not a view
--> HINT: Use DROP MATERIALIZED VIEW to remove a materialized view.
DROP TABLE tm;
--> ERROR 42809: "tm" is not a table
--> HINT: Use DROP MATERIALIZED VIEW to remove a materialized view.
DROP MATERIALIZED VIEW tv;
--> ERROR 42809: "tv" is not a materialized view
--> HINT: Use DROP VIEW to remove a view.
DROP VIEW tv;
--> ERROR 2BP01: cannot drop view tv because other objects depend on it
--> DETAIL: materialized view tvm depends on view tv
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TABLE t;
--> ERROR 2BP01: cannot drop table t because other objects depend on it
--> DETAIL: view tv depends on table t
--> materialized view tvm depends on view tv
--> materialized view tm depends on table t
--> materialized view tmm depends on materialized view tm
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER TABLE t RENAME COLUMN amt TO amount;
--> ALTER TABLE
REFRESH MATERIALIZED VIEW tm;
--> REFRESH MATERIALIZED VIEW
ALTER MATERIALIZED VIEW tm RENAME TO totals;
--> ALTER MATERIALIZED VIEW
SELECT * FROM totals ORDER BY type;
--> type | totamt
--> x | 5
--> y | 12
--> z | 24
BEGIN;
--> BEGIN
DELETE FROM t WHERE type = 'x';
--> DELETE 2
REFRESH MATERIALIZED VIEW totals;
--> REFRESH MATERIALIZED VIEW
SELECT * FROM totals ORDER BY type;
--> type | totamt
--> y | 12
--> z | 24
ROLLBACK;
--> ROLLBACK
SELECT * FROM totals ORDER BY type;
--> type | totamt
--> x | 5
--> y | 12
--> z | 24
REFRESH MATERIALIZED VIEW totals WITH NO DATA;
--> REFRESH MATERIALIZED VIEW
SELECT * FROM totals;
--> ERROR 55000: materialized view "totals" has not been populated
--> HINT: Use the REFRESH MATERIALIZED VIEW command.
DROP MATERIALIZED VIEW totals;
--> ERROR 2BP01: cannot drop materialized view totals because other objects depend on it
--> DETAIL: materialized view tmm depends on materialized view totals
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP MATERIALIZED VIEW IF EXISTS nothing;
--> NOTICE: materialized view "nothing" does not exist, skipping
--> DROP MATERIALIZED VIEW
DROP TABLE t CASCADE;
--> NOTICE: drop cascades to 4 other objects
--> DETAIL: drop cascades to view tv
--> drop cascades to materialized view tvm
--> drop cascades to materialized view totals
--> drop cascades to materialized view tmm
--> DROP TABLE
