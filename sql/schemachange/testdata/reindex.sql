-- REINDEX keeps the identity of indexes and the constraints that rely on them.
CREATE TABLE maker (id int PRIMARY KEY, code text UNIQUE, rank int UNIQUE DEFERRABLE, boss text REFERENCES maker (code));
--> CREATE TABLE
CREATE INDEX maker_lower ON maker (lower(code)) INCLUDE (rank) WHERE rank > 1;
--> CREATE INDEX
COMMENT ON INDEX maker_lower IS 'kept';
--> COMMENT
CREATE TABLE part (code text REFERENCES maker (code) ON UPDATE CASCADE);
--> CREATE TABLE
CREATE VIEW parts AS SELECT * FROM part;
--> CREATE VIEW
INSERT INTO maker SELECT i, 'M' || i, i FROM generate_series(1, 1500) i;
--> INSERT 0 1500
INSERT INTO part VALUES ('M1'), ('M2');
--> INSERT 0 2
REINDEX INDEX maker_pkey;
--> REINDEX
REINDEX INDEX maker_code_key;
--> REINDEX
REINDEX TABLE maker;
--> REINDEX
REINDEX INDEX CONCURRENTLY maker_lower;
--> REINDEX
REINDEX (CONCURRENTLY, TABLESPACE pg_default, VERBOSE off) TABLE maker;
--> REINDEX
REINDEX SCHEMA public;
--> REINDEX
BEGIN;
--> BEGIN
INSERT INTO maker VALUES (0, 'M0', 0);
--> INSERT 0 1
SAVEPOINT s;
--> SAVEPOINT
REINDEX TABLE maker;
--> REINDEX
ROLLBACK TO s;
--> ROLLBACK
REINDEX TABLE maker;
--> REINDEX
SELECT id FROM maker WHERE code = 'M0';
--> id
--> 0
ROLLBACK;
--> ROLLBACK
SELECT id FROM maker WHERE code = 'M0';
--> id
SELECT count(*) FROM pg_index WHERE indrelid = 'maker'::regclass AND indisvalid;
--> count
--> 4
SELECT obj_description('maker_lower'::regclass);
--> obj_description
--> kept
\d maker
-->                Table "public.maker"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  id     | integer |           | not null |
-->  code   | text    |           |          |
-->  rank   | integer |           |          |
-->  boss   | text    |           |          |
--> Indexes:
-->     "maker_pkey" PRIMARY KEY, btree (id)
-->     "maker_code_key" UNIQUE CONSTRAINT, btree (code)
-->     "maker_lower" btree (lower(code)) INCLUDE (rank) WHERE rank > 1
-->     "maker_rank_key" UNIQUE CONSTRAINT, btree (rank) DEFERRABLE
--> Foreign-key constraints:
-->     "maker_boss_fkey" FOREIGN KEY (boss) REFERENCES maker(code)
--> Referenced by:
-->     TABLE "maker" CONSTRAINT "maker_boss_fkey" FOREIGN KEY (boss) REFERENCES maker(code)
-->     TABLE "part" CONSTRAINT "part_code_fkey" FOREIGN KEY (code) REFERENCES maker(code) ON UPDATE CASCADE
SELECT rank FROM maker WHERE lower(code) = 'm7' AND rank > 1;
--> rank
--> 7
INSERT INTO maker VALUES (2000, 'M1', 2000);
--> ERROR 23505: duplicate key value violates unique constraint "maker_code_key"
--> DETAIL: Key (code)=(M1) already exists.
INSERT INTO maker VALUES (2000, 'M2000', 1);
--> ERROR 23505: duplicate key value violates unique constraint "maker_rank_key"
--> DETAIL: Key (rank)=(1) already exists.
INSERT INTO maker VALUES (2000, 'M2000', 2000, 'nobody');
--> ERROR 23503: insert or update on table "maker" violates foreign key constraint "maker_boss_fkey"
--> DETAIL: Key (boss)=(nobody) is not present in table "maker".
INSERT INTO part VALUES ('nobody');
--> ERROR 23503: insert or update on table "part" violates foreign key constraint "part_code_fkey"
--> DETAIL: Key (code)=(nobody) is not present in table "maker".
DELETE FROM maker WHERE id = 1;
--> ERROR 23503: update or delete on table "maker" violates foreign key constraint "part_code_fkey" on table "part"
--> DETAIL: Key (code)=(M1) is still referenced from table "part".
UPDATE maker SET code = 'N2' WHERE id = 2;
--> UPDATE 1
SELECT * FROM part ORDER BY 1;
--> code
--> M1
--> N2

-- Errors and notices.
CREATE TABLE bare (n int);
--> CREATE TABLE
REINDEX TABLE bare;
--> NOTICE: table "bare" has no indexes to reindex
--> REINDEX
REINDEX TABLE CONCURRENTLY bare;
--> NOTICE: table "bare" has no indexes that can be reindexed concurrently
--> REINDEX
REINDEX TABLE parts;
--> ERROR 42809: "parts" is not a table or materialized view
REINDEX TABLE maker_lower;
--> ERROR 42809: "maker_lower" is not a table or materialized view
REINDEX TABLE nothing;
--> ERROR 42P01: relation "nothing" does not exist
REINDEX INDEX maker;
--> ERROR 42809: "maker" is not an index
REINDEX INDEX nothing;
--> ERROR 42P01: relation "nothing" does not exist
REINDEX SCHEMA nothing;
--> ERROR 3F000: schema "nothing" does not exist
REINDEX DATABASE template1;
--> ERROR 0A000: can only reindex the currently open database
REINDEX (FAST) TABLE maker;
--> ERROR 42601 at 10: unrecognized REINDEX option "fast"
REINDEX (VERBOSE maybe) TABLE maker;
--> ERROR 42601: verbose requires a Boolean value
REINDEX (TABLESPACE nowhere) TABLE maker;
--> ERROR 42704: tablespace "nowhere" does not exist
BEGIN;
--> BEGIN
REINDEX TABLE CONCURRENTLY maker;
--> ERROR 25001: REINDEX CONCURRENTLY cannot run inside a transaction block
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
REINDEX SCHEMA public;
--> ERROR 25001: REINDEX SCHEMA cannot run inside a transaction block
ROLLBACK;
--> ROLLBACK
CREATE ROLE reindex_guest;
--> CREATE ROLE
SET ROLE reindex_guest;
--> SET
REINDEX TABLE maker;
--> ERROR 42501: permission denied for table maker
REINDEX INDEX maker_lower;
--> ERROR 42501: permission denied for index maker_lower
REINDEX SCHEMA public;
--> ERROR 42501: must be owner of schema public
RESET ROLE;
--> RESET
DROP ROLE reindex_guest;
--> DROP ROLE
