-- Constraints that are checked at the end of a statement or of the transaction.
CREATE TABLE pk (id int PRIMARY KEY, v int);
--> CREATE TABLE
CREATE TABLE fk (id int PRIMARY KEY, pk int REFERENCES pk DEFERRABLE INITIALLY DEFERRED, other int REFERENCES pk (id) DEFERRABLE, plain int REFERENCES pk);
--> CREATE TABLE
\d fk
-->                  Table "public.fk"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  id     | integer |           | not null |
-->  pk     | integer |           |          |
-->  other  | integer |           |          |
-->  plain  | integer |           |          |
--> Indexes:
-->     "fk_pkey" PRIMARY KEY, btree (id)
--> Foreign-key constraints:
-->     "fk_other_fkey" FOREIGN KEY (other) REFERENCES pk(id) DEFERRABLE
-->     "fk_pk_fkey" FOREIGN KEY (pk) REFERENCES pk(id) DEFERRABLE INITIALLY DEFERRED
-->     "fk_plain_fkey" FOREIGN KEY (plain) REFERENCES pk(id)
SELECT conname, condeferrable, condeferred FROM pg_constraint WHERE conrelid = 'fk'::regclass ORDER BY 1;
--> conname | condeferrable | condeferred
--> fk_other_fkey | t | f
--> fk_pk_fkey | t | t
--> fk_pkey | f | f
--> fk_plain_fkey | f | f
BEGIN;
--> BEGIN
INSERT INTO fk VALUES (1, 10);
--> INSERT 0 1
INSERT INTO pk VALUES (10);
--> INSERT 0 1
COMMIT;
--> COMMIT
INSERT INTO fk VALUES (2, 20);
--> ERROR 23503: insert or update on table "fk" violates foreign key constraint "fk_pk_fkey"
--> DETAIL: Key (pk)=(20) is not present in table "pk".
BEGIN;
--> BEGIN
INSERT INTO fk VALUES (2, 20);
--> INSERT 0 1
COMMIT;
--> ERROR 23503: insert or update on table "fk" violates foreign key constraint "fk_pk_fkey"
--> DETAIL: Key (pk)=(20) is not present in table "pk".
SELECT * FROM fk;
--> id | pk | other | plain
--> 1 | 10 | NULL | NULL
BEGIN;
--> BEGIN
INSERT INTO fk VALUES (3, 30);
--> INSERT 0 1
DELETE FROM fk WHERE id = 3;
--> DELETE 1
INSERT INTO fk VALUES (3, 30);
--> INSERT 0 1
UPDATE fk SET pk = 10 WHERE id = 3;
--> UPDATE 1
COMMIT;
--> COMMIT
BEGIN;
--> BEGIN
DELETE FROM pk WHERE id = 10;
--> DELETE 1
SELECT count(*) FROM pk;
--> count
--> 0
COMMIT;
--> ERROR 23503: update or delete on table "pk" violates foreign key constraint "fk_pk_fkey" on table "fk"
--> DETAIL: Key (id)=(10) is still referenced from table "fk".
BEGIN;
--> BEGIN
DELETE FROM pk WHERE id = 10;
--> DELETE 1
INSERT INTO pk VALUES (10, 2);
--> INSERT 0 1
COMMIT;
--> COMMIT
BEGIN;
--> BEGIN
INSERT INTO fk VALUES (4, NULL, 40);
--> ERROR 23503: insert or update on table "fk" violates foreign key constraint "fk_other_fkey"
--> DETAIL: Key (other)=(40) is not present in table "pk".
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
SET CONSTRAINTS fk_other_fkey DEFERRED;
--> SET CONSTRAINTS
INSERT INTO fk VALUES (4, NULL, 40);
--> INSERT 0 1
SET CONSTRAINTS fk_other_fkey IMMEDIATE;
--> ERROR 23503: insert or update on table "fk" violates foreign key constraint "fk_other_fkey"
--> DETAIL: Key (other)=(40) is not present in table "pk".
COMMIT;
--> ROLLBACK
BEGIN;
--> BEGIN
SET CONSTRAINTS ALL DEFERRED;
--> SET CONSTRAINTS
INSERT INTO fk VALUES (4, NULL, 40);
--> INSERT 0 1
SAVEPOINT a;
--> SAVEPOINT
INSERT INTO pk VALUES (40);
--> INSERT 0 1
SET CONSTRAINTS ALL IMMEDIATE;
--> SET CONSTRAINTS
ROLLBACK TO a;
--> ROLLBACK
INSERT INTO pk VALUES (40);
--> INSERT 0 1
COMMIT;
--> COMMIT
BEGIN;
--> BEGIN
SET CONSTRAINTS ALL IMMEDIATE;
--> SET CONSTRAINTS
INSERT INTO fk VALUES (5, 50);
--> ERROR 23503: insert or update on table "fk" violates foreign key constraint "fk_pk_fkey"
--> DETAIL: Key (pk)=(50) is not present in table "pk".
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
SET CONSTRAINTS fk_plain_fkey DEFERRED;
--> ERROR 42809: constraint "fk_plain_fkey" is not deferrable
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
SET CONSTRAINTS nothing DEFERRED;
--> ERROR 42704: constraint "nothing" does not exist
ROLLBACK;
--> ROLLBACK
SET CONSTRAINTS ALL DEFERRED;
--> WARNING: SET CONSTRAINTS can only be used in transaction blocks
--> SET CONSTRAINTS
BEGIN;
--> BEGIN
INSERT INTO fk VALUES (5, 50);
--> INSERT 0 1
ALTER TABLE fk ADD COLUMN x int;
--> ERROR 55006: cannot ALTER TABLE "fk" because it has pending trigger events
ROLLBACK;
--> ROLLBACK
SELECT * FROM fk ORDER BY id;
--> id | pk | other | plain
--> 1 | 10 | NULL | NULL
--> 3 | 10 | NULL | NULL
--> 4 | NULL | 40 | NULL
ALTER TABLE fk ALTER CONSTRAINT fk_other_fkey DEFERRABLE INITIALLY DEFERRED;
--> ALTER TABLE
BEGIN;
--> BEGIN
INSERT INTO fk VALUES (6, NULL, 60);
--> INSERT 0 1
INSERT INTO pk VALUES (60);
--> INSERT 0 1
COMMIT;
--> COMMIT
ALTER TABLE fk ALTER CONSTRAINT fk_pkey DEFERRABLE;
--> ERROR 42809: constraint "fk_pkey" of relation "fk" is not a foreign key constraint
-- unique constraints
CREATE TABLE u (i int UNIQUE DEFERRABLE, t text);
--> CREATE TABLE
\d u
-->                  Table "public.u"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  i      | integer |           |          |
-->  t      | text    |           |          |
--> Indexes:
-->     "u_i_key" UNIQUE CONSTRAINT, btree (i) DEFERRABLE
INSERT INTO u VALUES (0, 'one'), (1, 'two'), (2, 'tree'), (3, 'four');
--> INSERT 0 4
UPDATE u SET i = i + 1;
--> UPDATE 4
SELECT * FROM u ORDER BY i;
--> i | t
--> 1 | one
--> 2 | two
--> 3 | tree
--> 4 | four
INSERT INTO u VALUES (3, 'three');
--> ERROR 23505: duplicate key value violates unique constraint "u_i_key"
--> DETAIL: Key (i)=(3) already exists.
BEGIN;
--> BEGIN
SET CONSTRAINTS u_i_key DEFERRED;
--> SET CONSTRAINTS
INSERT INTO u VALUES (3, 'three');
--> INSERT 0 1
DELETE FROM u WHERE t = 'tree';
--> DELETE 1
COMMIT;
--> COMMIT
SELECT * FROM u ORDER BY i, t;
--> i | t
--> 1 | one
--> 2 | two
--> 3 | three
--> 4 | four
ALTER TABLE u DROP CONSTRAINT u_i_key;
--> ALTER TABLE
ALTER TABLE u ADD CONSTRAINT u_i_key UNIQUE (i) DEFERRABLE INITIALLY DEFERRED;
--> ALTER TABLE
\d u
-->                  Table "public.u"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  i      | integer |           |          |
-->  t      | text    |           |          |
--> Indexes:
-->     "u_i_key" UNIQUE CONSTRAINT, btree (i) DEFERRABLE INITIALLY DEFERRED
BEGIN;
--> BEGIN
INSERT INTO u VALUES (1, 'five');
--> INSERT 0 1
INSERT INTO u VALUES (5, 'one');
--> INSERT 0 1
UPDATE u SET i = 4 WHERE i = 2;
--> UPDATE 1
UPDATE u SET i = 2 WHERE i = 4 AND t = 'four';
--> UPDATE 1
DELETE FROM u WHERE i = 1 AND t = 'one';
--> DELETE 1
DELETE FROM u WHERE i = 5;
--> DELETE 1
COMMIT;
--> COMMIT
SELECT * FROM u ORDER BY i, t;
--> i | t
--> 1 | five
--> 2 | four
--> 3 | three
--> 4 | two
BEGIN;
--> BEGIN
INSERT INTO u VALUES (3, 'Three');
--> INSERT 0 1
COMMIT;
--> ERROR 23505: duplicate key value violates unique constraint "u_i_key"
--> DETAIL: Key (i)=(3) already exists.
BEGIN;
--> BEGIN
INSERT INTO u VALUES (3, 'Three');
--> INSERT 0 1
SET CONSTRAINTS ALL IMMEDIATE;
--> ERROR 23505: duplicate key value violates unique constraint "u_i_key"
--> DETAIL: Key (i)=(3) already exists.
COMMIT;
--> ROLLBACK
INSERT INTO u VALUES (3, 'x') ON CONFLICT (i) DO NOTHING;
--> ERROR 55000: ON CONFLICT does not support deferrable unique constraints/exclusion constraints as arbiters
INSERT INTO u VALUES (NULL), (NULL);
--> INSERT 0 2
CREATE TABLE refers (i int REFERENCES u (i));
--> ERROR 55000: cannot use a deferrable unique constraint for referenced table "u"
ALTER TABLE u DROP CONSTRAINT u_i_key;
--> ALTER TABLE
INSERT INTO u VALUES (3, 'again');
--> INSERT 0 1
ALTER TABLE u ADD UNIQUE (i) DEFERRABLE;
--> ERROR 23505: could not create unique index "u_i_key"
--> DETAIL: Key (i)=(3) is duplicated.
\set SHOW_CONTEXT never
-- Values that are unique only at the end, written by other kinds of statement.
CREATE TABLE loaded (i int UNIQUE DEFERRABLE, t text);
--> CREATE TABLE
INSERT INTO loaded VALUES (1, 'a') ON CONFLICT DO NOTHING;
--> ERROR 55000: ON CONFLICT does not support deferrable unique constraints/exclusion constraints as arbiters
SELECT string_agg(i || E'\tlong enough for a load', E'\n') AS rows FROM generate_series(1, 20000) i \gset
COPY loaded FROM STDIN;
:rows
7	x
\.
--> ERROR 23505: duplicate key value violates unique constraint "loaded_i_key"
--> DETAIL: Key (i)=(7) already exists.
COPY loaded FROM STDIN;
:rows
\.
--> COPY 20000
SELECT count(*), count(DISTINCT i) FROM loaded;
--> count | count
--> 20000 | 20000
ALTER TABLE loaded ALTER COLUMN i TYPE int USING CASE WHEN i = 2 THEN 1 ELSE i END;
--> ERROR 23505: could not create unique index "loaded_i_key"
--> DETAIL: Key (i)=(1) is duplicated.
BEGIN;
--> BEGIN
SET CONSTRAINTS ALL DEFERRED;
--> SET CONSTRAINTS
INSERT INTO loaded VALUES (1, 'again');
--> INSERT 0 1
CREATE INDEX ON loaded (t);
--> ERROR 55006: cannot CREATE INDEX "loaded" because it has pending trigger events
ROLLBACK;
--> ROLLBACK
CREATE TABLE refers_later (i int, p int REFERENCES pk DEFERRABLE INITIALLY DEFERRED);
--> CREATE TABLE
COPY refers_later FROM STDIN;
1	10
2	77
\.
--> ERROR 23503: insert or update on table "refers_later" violates foreign key constraint "refers_later_p_fkey"
--> DETAIL: Key (p)=(77) is not present in table "pk".
SELECT * FROM refers_later;
--> i | p
