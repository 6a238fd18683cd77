-- Temporary tables.
CREATE TABLE t (col int);
--> CREATE TABLE
INSERT INTO t VALUES (1);
--> INSERT 0 1
CREATE TEMP TABLE t (tcol int, id serial);
--> CREATE TABLE
INSERT INTO t VALUES (10), (20);
--> INSERT 0 2
SELECT * FROM t ORDER BY 1;
--> tcol | id
--> 10 | 1
--> 20 | 2
SELECT * FROM public.t;
--> col
--> 1
SELECT * FROM pg_temp.t ORDER BY 1;
--> tcol | id
--> 10 | 1
--> 20 | 2
CREATE INDEX i ON t (tcol);
--> CREATE INDEX
SELECT * FROM t WHERE tcol = 10;
--> tcol | id
--> 10 | 1
DROP TABLE t;
--> DROP TABLE
SELECT * FROM t;
--> col
--> 1
CREATE TEMPORARY TABLE dr (col int) ON COMMIT DELETE ROWS;
--> CREATE TABLE
BEGIN;
--> BEGIN
INSERT INTO dr VALUES (1), (2);
--> INSERT 0 2
SELECT * FROM dr ORDER BY 1;
--> col
--> 1
--> 2
COMMIT;
--> COMMIT
SELECT * FROM dr;
--> col
INSERT INTO dr VALUES (3);
--> INSERT 0 1
SELECT * FROM dr;
--> col
BEGIN;
--> BEGIN
CREATE TEMP TABLE dropped (col int) ON COMMIT DROP;
--> CREATE TABLE
INSERT INTO dropped VALUES (1);
--> INSERT 0 1
SELECT * FROM dropped;
--> col
--> 1
COMMIT;
--> COMMIT
SELECT * FROM dropped;
--> ERROR 42P01 at 15: relation "dropped" does not exist
BEGIN;
--> BEGIN
CREATE TEMP TABLE made ON COMMIT DROP AS SELECT 1 AS a;
--> SELECT 1
SELECT * FROM made;
--> a
--> 1
COMMIT;
--> COMMIT
SELECT * FROM made;
--> ERROR 42P01 at 15: relation "made" does not exist
CREATE TEMP TABLE kept ON COMMIT PRESERVE ROWS AS SELECT generate_series(1, 3) AS a;
--> SELECT 3
SELECT sum(a) FROM kept;
--> sum
--> 6
SELECT 1 AS b INTO TEMP chosen;
--> SELECT 1
SELECT * FROM chosen;
--> b
--> 1
BEGIN;
--> BEGIN
CREATE TEMP TABLE undone (a int);
--> CREATE TABLE
ROLLBACK;
--> ROLLBACK
SELECT * FROM undone;
--> ERROR 42P01 at 15: relation "undone" does not exist
CREATE TABLE x (a int) ON COMMIT DROP;
--> ERROR 42P16: ON COMMIT can only be used on temporary tables
CREATE TEMP TABLE public.x (a int);
--> ERROR 42P16 at 19: cannot create temporary relation in non-temporary schema
CREATE TABLE pg_temp.y (a int);
--> CREATE TABLE
SELECT relname, relpersistence FROM pg_class WHERE relname IN ('y', 't', 'kept') ORDER BY 1;
--> relname | relpersistence
--> kept | t
--> t | p
--> y | t
CREATE TABLE permanent (id int PRIMARY KEY);
--> CREATE TABLE
CREATE TEMP TABLE temporary (id int PRIMARY KEY, p int REFERENCES permanent);
--> ERROR 42P16: constraints on temporary tables may reference only temporary tables
CREATE TEMP TABLE temporary (id int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE refers (t int REFERENCES temporary);
--> ERROR 42P16: constraints on permanent tables may reference only permanent tables
CREATE VIEW over_temporary AS SELECT * FROM temporary;
--> NOTICE: view "over_temporary" will be a temporary view
--> CREATE VIEW
CREATE TEMP VIEW v AS SELECT 1 AS one;
--> CREATE VIEW
CREATE TEMP SEQUENCE numbers;
--> CREATE SEQUENCE
SELECT nextval('numbers'), one FROM v;
--> nextval | one
--> 1 | 1
SET search_path = public, pg_temp;
--> SET
CREATE TEMP TABLE t (tcol int);
--> CREATE TABLE
SELECT * FROM t;
--> col
--> 1
RESET search_path;
--> RESET
SELECT * FROM t;
--> tcol
\c
SELECT * FROM t;
--> col
--> 1
SELECT * FROM kept;
--> ERROR 42P01 at 15: relation "kept" does not exist
SELECT * FROM v;
--> ERROR 42P01 at 15: relation "v" does not exist

-- DISCARD TEMP takes effect at once, and a rollback undoes it.
CREATE TEMP TABLE discarded AS SELECT 1 AS n;
--> SELECT 1
BEGIN;
--> BEGIN
DISCARD TEMP;
--> DISCARD TEMP
SELECT count(*) FROM pg_class WHERE relname = 'discarded';
--> count
--> 0
ROLLBACK;
--> ROLLBACK
TABLE discarded;
--> n
--> 1
DISCARD ALL;
--> DISCARD ALL
SELECT count(*) FROM pg_class WHERE relname = 'discarded';
--> count
--> 0
