-- PostgreSQL 18
-- pg_dump 18 names NOT NULL constraints.
\set VERBOSITY terse
CREATE TABLE t (a int CONSTRAINT has_a NOT NULL, b int, c int, CONSTRAINT has_b NOT NULL b);
--> CREATE TABLE
ALTER TABLE t ADD CONSTRAINT has_c NOT NULL c;
--> ALTER TABLE
INSERT INTO t VALUES (1, NULL, 1);
--> ERROR 23502: null value in column "b" of relation "t" violates not-null constraint
INSERT INTO t VALUES (1, 1, NULL);
--> ERROR 23502: null value in column "c" of relation "t" violates not-null constraint
ALTER TABLE t DROP CONSTRAINT has_a, DROP CONSTRAINT has_b, DROP CONSTRAINT has_c;
--> ALTER TABLE
INSERT INTO t DEFAULT VALUES;
--> INSERT 0 1

CREATE FUNCTION step() RETURNS TABLE (before int, after int) BEGIN ATOMIC
  UPDATE t SET c = coalesce(c, 0) + 1 RETURNING old.c, new.c;
END;
SELECT * FROM step();
ALTER TABLE t RENAME c TO counter;
SELECT * FROM step();
SELECT pg_get_function_sqlbody('step'::regproc);

-- A foreign key of a partitioned table can be NOT VALID.
CREATE TABLE keys (k int PRIMARY KEY);
CREATE TABLE p (k int) PARTITION BY LIST (k);
CREATE TABLE middle PARTITION OF p DEFAULT PARTITION BY LIST (k);
CREATE TABLE leaf PARTITION OF middle DEFAULT;
INSERT INTO p VALUES (1);
ALTER TABLE p ADD CONSTRAINT known FOREIGN KEY (k) REFERENCES keys NOT VALID;
INSERT INTO p VALUES (2);
ALTER TABLE p VALIDATE CONSTRAINT known;
ALTER TABLE p VALIDATE CONSTRAINT known, ADD other int;
INSERT INTO keys VALUES (1);
DELETE FROM keys;
BEGIN;
ALTER TABLE p VALIDATE CONSTRAINT known, ADD other int;
SELECT count(*) FROM pg_constraint WHERE conname = 'known' AND convalidated;
ROLLBACK;
ALTER TABLE p VALIDATE CONSTRAINT known;
SELECT count(*) FROM pg_constraint WHERE conname = 'known' AND convalidated;

-- Statistics.
SELECT pg_restore_relation_stats('version', 180000, 'schemaname', 'public', 'relname', 'keys', 'relpages', 9,
  'reltuples', 900::real, 'relallvisible', 0);
SELECT relpages, reltuples FROM pg_class WHERE relname = 'keys';
SELECT pg_restore_relation_stats('schemaname', 'public', 'relname', 'absent');
CREATE ROLE visitor;
SET ROLE visitor;
SELECT pg_restore_relation_stats('schemaname', 'public', 'relname', 'keys', 'reltuples', 1::real);
