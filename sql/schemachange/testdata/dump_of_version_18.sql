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
