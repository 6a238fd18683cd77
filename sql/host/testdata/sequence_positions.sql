-- last_value and is_called.
CREATE SEQUENCE s;
--> CREATE SEQUENCE
CREATE VIEW state AS SELECT s.last_value, is_called, l.last_value AS listed FROM s, pg_sequences l WHERE sequencename = 's';
--> CREATE VIEW
TABLE state;
--> last_value | is_called | listed
--> 1 | f | NULL
SELECT nextval('s'), nextval('s'), nextval('s');
--> nextval | nextval | nextval
--> 1 | 2 | 3
TABLE state;
--> last_value | is_called | listed
--> 3 | t | 3
SELECT setval('s', 10, false);
--> setval
--> 10
TABLE state;
--> last_value | is_called | listed
--> 10 | f | NULL
ALTER SEQUENCE s INCREMENT 5;
--> ALTER SEQUENCE
TABLE state;
--> last_value | is_called | listed
--> 10 | f | NULL
SELECT nextval('s'), nextval('s');
--> nextval | nextval
--> 10 | 15
ALTER SEQUENCE s RESTART 50 INCREMENT 1;
--> ALTER SEQUENCE
TABLE state;
--> last_value | is_called | listed
--> 50 | f | NULL
SELECT setval('s', 49);
--> setval
--> 49
TABLE state;
--> last_value | is_called | listed
--> 49 | t | 49
CREATE ROLE sequence_guest;
--> CREATE ROLE
SET ROLE sequence_guest;
--> SET
SELECT last_value FROM pg_sequences;
--> last_value
--> NULL
SELECT pg_sequence_last_value('s');
--> ERROR 42501: permission denied for sequence s
SELECT pg_sequence_parameters('s'::regclass);
--> ERROR 42501: permission denied for sequence s
RESET ROLE;
--> RESET
DROP ROLE sequence_guest;
--> DROP ROLE

-- Values taken after an ALTER that is rolled back leave no trace.
BEGIN;
--> BEGIN
ALTER SEQUENCE s INCREMENT -1;
--> ALTER SEQUENCE
SELECT nextval('s'), nextval('s');
--> nextval | nextval
--> 48 | 47
TABLE state;
--> last_value | is_called | listed
--> 47 | t | 47
ROLLBACK;
--> ROLLBACK
SELECT nextval('s');
--> nextval
--> 50
BEGIN;
--> BEGIN
ALTER SEQUENCE s INCREMENT 100;
--> ALTER SEQUENCE
SELECT nextval('s');
--> nextval
--> 150
SAVEPOINT a;
--> SAVEPOINT
ALTER SEQUENCE s MAXVALUE 151 CYCLE;
--> ALTER SEQUENCE
SELECT nextval('s'), setval('s', 7);
--> nextval | setval
--> 1 | 7
ROLLBACK TO a;
--> ROLLBACK
SELECT nextval('s');
--> nextval
--> 250
COMMIT;
--> COMMIT
SELECT nextval('s');
--> nextval
--> 350
BEGIN;
--> BEGIN
ALTER SEQUENCE s INCREMENT -10;
--> ALTER SEQUENCE
SELECT nextval('s');
--> nextval
--> 340
ALTER SEQUENCE s RENAME TO renamed;
--> ALTER SEQUENCE
SELECT nextval('renamed');
--> nextval
--> 330
COMMIT;
--> COMMIT
ALTER SEQUENCE renamed RENAME TO s;
--> ALTER SEQUENCE
SELECT nextval('s');
--> nextval
--> 320
BEGIN;
--> BEGIN
ALTER SEQUENCE s INCREMENT 1 MAXVALUE 400;
--> ALTER SEQUENCE
SELECT setval('s', 400, false);
--> setval
--> 400
COMMIT;
--> COMMIT
TABLE state;
--> last_value | is_called | listed
--> 400 | f | NULL
BEGIN;
--> BEGIN
ALTER SEQUENCE s CACHE 1;
--> ALTER SEQUENCE
SELECT nextval('s');
--> nextval
--> 400
SELECT nextval('s');
--> ERROR 2200H: nextval: reached maximum value of sequence "s" (400)
ROLLBACK;
--> ROLLBACK

-- A restart that was rolled back does not affect the next one.
BEGIN;
--> BEGIN
ALTER SEQUENCE s RESTART;
--> ALTER SEQUENCE
SELECT nextval('s'), nextval('s');
--> nextval | nextval
--> 1 | 2
ROLLBACK;
--> ROLLBACK
ALTER SEQUENCE s RESTART;
--> ALTER SEQUENCE
SELECT nextval('s');
--> nextval
--> 1
CREATE TABLE t (id serial);
--> CREATE TABLE
BEGIN;
--> BEGIN
TRUNCATE t RESTART IDENTITY;
--> TRUNCATE TABLE
INSERT INTO t DEFAULT VALUES;
--> INSERT 0 1
ROLLBACK;
--> ROLLBACK
TRUNCATE t RESTART IDENTITY;
--> TRUNCATE TABLE
INSERT INTO t DEFAULT VALUES RETURNING id;
--> id
--> 1
--> INSERT 0 1
