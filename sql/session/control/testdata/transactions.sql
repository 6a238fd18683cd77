CREATE TABLE t (a int PRIMARY KEY, b text);
--> CREATE TABLE
BEGIN;
--> BEGIN
INSERT INTO t VALUES (1, 'one');
--> INSERT 0 1
SAVEPOINT s;
--> SAVEPOINT
INSERT INTO t VALUES (2, 'two');
--> INSERT 0 1
ROLLBACK TO s;
--> ROLLBACK
INSERT INTO t VALUES (3, 'three');
--> INSERT 0 1
RELEASE s;
--> RELEASE
COMMIT;
--> COMMIT
SELECT * FROM t ORDER BY a;
--> a | b
--> 1 | one
--> 3 | three
BEGIN;
--> BEGIN
INSERT INTO t VALUES (1, 'again');
--> ERROR 23505: duplicate key value violates unique constraint "t_pkey"
--> DETAIL: Key (a)=(1) already exists.
SELECT 1;
--> ERROR 25P02: current transaction is aborted, commands ignored until end of transaction block
COMMIT;
--> ROLLBACK
SELECT * FROM t ORDER BY a;
--> a | b
--> 1 | one
--> 3 | three
BEGIN;
--> BEGIN
SAVEPOINT x;
--> SAVEPOINT
INSERT INTO t VALUES (1, 'again');
--> ERROR 23505: duplicate key value violates unique constraint "t_pkey"
--> DETAIL: Key (a)=(1) already exists.
ROLLBACK TO SAVEPOINT x;
--> ROLLBACK
INSERT INTO t VALUES (4, 'four');
--> INSERT 0 1
COMMIT;
--> COMMIT
SELECT * FROM t ORDER BY a;
--> a | b
--> 1 | one
--> 3 | three
--> 4 | four
COMMIT;
--> WARNING: there is no transaction in progress
--> COMMIT
ROLLBACK;
--> WARNING: there is no transaction in progress
--> ROLLBACK
SAVEPOINT s;
--> ERROR 25P01: SAVEPOINT can only be used in transaction blocks
BEGIN;
--> BEGIN
BEGIN;
--> WARNING: there is already a transaction in progress
--> BEGIN
ROLLBACK TO nowhere;
--> ERROR 3B001: savepoint "nowhere" does not exist
ROLLBACK;
--> ROLLBACK
-- DDL is transactional
BEGIN;
--> BEGIN
CREATE TABLE u (x int);
--> CREATE TABLE
INSERT INTO u VALUES (1), (2);
--> INSERT 0 2
SELECT sum(x) FROM u;
--> sum
--> 3
ROLLBACK;
--> ROLLBACK
SELECT * FROM u;
--> ERROR 42P01 at 15: relation "u" does not exist
BEGIN;
--> BEGIN
DROP TABLE t;
--> DROP TABLE
SELECT * FROM t;
--> ERROR 42P01 at 15: relation "t" does not exist
ROLLBACK;
--> ROLLBACK
SELECT count(*) FROM t;
--> count
--> 3
START TRANSACTION READ ONLY;
--> START TRANSACTION
INSERT INTO t VALUES (9, 'nine');
--> ERROR 25006: cannot execute INSERT in a read-only transaction
ROLLBACK;
--> ROLLBACK
