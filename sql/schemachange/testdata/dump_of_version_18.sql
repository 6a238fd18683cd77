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
--> CREATE FUNCTION
SELECT * FROM step();
--> before | after
--> NULL | 1
ALTER TABLE t RENAME c TO counter;
--> ALTER TABLE
SELECT * FROM step();
--> before | after
--> 1 | 2
SELECT pg_get_function_sqlbody('step'::regproc);
--> pg_get_function_sqlbody
--> BEGIN ATOMIC
-->  UPDATE t SET counter = (COALESCE(t.counter, 0) + 1)
-->    RETURNING old.counter AS c,
-->      new.counter AS c;
--> END

-- A foreign key of a partitioned table can be NOT VALID.
CREATE TABLE keys (k int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE p (k int) PARTITION BY LIST (k);
--> CREATE TABLE
CREATE TABLE middle PARTITION OF p DEFAULT PARTITION BY LIST (k);
--> CREATE TABLE
CREATE TABLE leaf PARTITION OF middle DEFAULT;
--> CREATE TABLE
INSERT INTO p VALUES (1);
--> INSERT 0 1
ALTER TABLE p ADD CONSTRAINT known FOREIGN KEY (k) REFERENCES keys NOT VALID;
--> ALTER TABLE
INSERT INTO p VALUES (2);
--> ERROR 23503: insert or update on table "leaf" violates foreign key constraint "known"
ALTER TABLE p VALIDATE CONSTRAINT known;
--> ERROR 23503: insert or update on table "leaf" violates foreign key constraint "known"
ALTER TABLE p VALIDATE CONSTRAINT known, ADD other int;
--> ERROR 23503: insert or update on table "leaf" violates foreign key constraint "known"
INSERT INTO keys VALUES (1);
--> INSERT 0 1
DELETE FROM keys;
--> ERROR 23503: update or delete on table "keys" violates foreign key constraint "known" on table "p"
BEGIN;
--> BEGIN
ALTER TABLE p VALIDATE CONSTRAINT known, ADD other int;
--> ALTER TABLE
SELECT count(*) FROM pg_constraint WHERE conname = 'known' AND convalidated;
--> count
--> 3
ROLLBACK;
--> ROLLBACK
ALTER TABLE p VALIDATE CONSTRAINT known;
--> ALTER TABLE
SELECT count(*) FROM pg_constraint WHERE conname = 'known' AND convalidated;
--> count
--> 3

-- Statistics.
SELECT pg_restore_relation_stats('version', 180000, 'schemaname', 'public', 'relname', 'keys', 'relpages', 9,
  'reltuples', 900::real, 'relallvisible', 0);
--> pg_restore_relation_stats
--> t
SELECT relpages, reltuples FROM pg_class WHERE relname = 'keys';
--> relpages | reltuples
--> 9 | 900
SELECT pg_restore_relation_stats('schemaname', 'public', 'relname', 'absent');
--> ERROR 42P01: relation "public.absent" does not exist
CREATE ROLE visitor;
--> CREATE ROLE
SET ROLE visitor;
--> SET
SELECT pg_restore_relation_stats('schemaname', 'public', 'relname', 'keys', 'reltuples', 1::real);
--> ERROR 42501: permission denied for table keys
