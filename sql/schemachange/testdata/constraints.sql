CREATE TABLE p (id int PRIMARY KEY, code text UNIQUE, x int, y int, UNIQUE (x, y));
--> CREATE TABLE
INSERT INTO p VALUES (1, 'a', 1, 1), (2, 'b', 2, 2), (3, 'c', NULL, 3);
--> INSERT 0 3
CREATE TABLE c1 (id int PRIMARY KEY, pid int REFERENCES p);
--> CREATE TABLE
INSERT INTO c1 VALUES (1, 1), (2, NULL), (3, 9);
--> ERROR 23503: insert or update on table "c1" violates foreign key constraint "c1_pid_fkey"
--> DETAIL: Key (pid)=(9) is not present in table "p".
INSERT INTO c1 VALUES (1, 1), (2, NULL);
--> INSERT 0 2
UPDATE c1 SET pid = 7 WHERE id = 1;
--> ERROR 23503: insert or update on table "c1" violates foreign key constraint "c1_pid_fkey"
--> DETAIL: Key (pid)=(7) is not present in table "p".
DELETE FROM p WHERE id = 1;
--> ERROR 23503: update or delete on table "p" violates foreign key constraint "c1_pid_fkey" on table "c1"
--> DETAIL: Key (id)=(1) is still referenced from table "c1".
UPDATE p SET id = 10 WHERE id = 1;
--> ERROR 23503: update or delete on table "p" violates foreign key constraint "c1_pid_fkey" on table "c1"
--> DETAIL: Key (id)=(1) is still referenced from table "c1".
UPDATE p SET id = id, code = 'aa' WHERE id = 1;
--> UPDATE 1
CREATE TABLE c2 (id int, pid int REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE);
--> CREATE TABLE
CREATE TABLE c3 (id int, pid int DEFAULT 2 REFERENCES p ON DELETE SET NULL ON UPDATE SET DEFAULT);
--> CREATE TABLE
CREATE TABLE c4 (id int, x int, y int, FOREIGN KEY (x, y) REFERENCES p (x, y) MATCH FULL);
--> CREATE TABLE
CREATE TABLE c5 (id int, code text REFERENCES p (code) ON UPDATE CASCADE ON DELETE RESTRICT);
--> CREATE TABLE
INSERT INTO c2 VALUES (1, 1), (2, 2);
--> INSERT 0 2
INSERT INTO c3 VALUES (1, 1), (2, 2), (3, DEFAULT);
--> INSERT 0 3
INSERT INTO c4 VALUES (1, 1, 1), (2, NULL, NULL);
--> INSERT 0 2
INSERT INTO c4 VALUES (3, 1, NULL);
--> ERROR 23503: insert or update on table "c4" violates foreign key constraint "c4_x_y_fkey"
--> DETAIL: MATCH FULL does not allow mixing of null and nonnull key values.
INSERT INTO c4 VALUES (3, 1, 2);
--> ERROR 23503: insert or update on table "c4" violates foreign key constraint "c4_x_y_fkey"
--> DETAIL: Key (x, y)=(1, 2) is not present in table "p".
INSERT INTO c5 VALUES (1, 'aa'), (2, 'c');
--> INSERT 0 2
UPDATE p SET code = 'AAA' WHERE id = 1;
--> UPDATE 1
SELECT * FROM c5 ORDER BY id;
--> id | code
--> 1 | AAA
--> 2 | c
DELETE FROM p WHERE id = 3;
--> ERROR 23503: update or delete on table "p" violates foreign key constraint "c5_code_fkey" on table "c5"
--> DETAIL: Key (code)=(c) is still referenced from table "c5".
DELETE FROM c1;
--> DELETE 2
UPDATE p SET id = 100 WHERE id = 1;
--> UPDATE 1
SELECT * FROM c2 ORDER BY id;
--> id | pid
--> 1 | 100
--> 2 | 2
SELECT * FROM c3 ORDER BY id;
--> id | pid
--> 1 | 2
--> 2 | 2
--> 3 | 2
DELETE FROM p WHERE id = 2;
--> DELETE 1
SELECT * FROM c2 ORDER BY id;
--> id | pid
--> 1 | 100
SELECT * FROM c3 ORDER BY id;
--> id | pid
--> 1 | NULL
--> 2 | NULL
--> 3 | NULL
TRUNCATE p;
--> ERROR 0A000: cannot truncate a table referenced in a foreign key constraint
--> DETAIL: Table "c1" references "p".
--> HINT: Truncate table "c1" at the same time, or use TRUNCATE ... CASCADE.
TRUNCATE p CASCADE;
--> NOTICE: truncate cascades to table "c1"
--> NOTICE: truncate cascades to table "c2"
--> NOTICE: truncate cascades to table "c3"
--> NOTICE: truncate cascades to table "c4"
--> NOTICE: truncate cascades to table "c5"
--> TRUNCATE TABLE
SELECT count(*) FROM c5;
--> count
--> 0
DROP TABLE p;
--> ERROR 2BP01: cannot drop table p because other objects depend on it
--> DETAIL: constraint c1_pid_fkey on table c1 depends on table p
--> constraint c2_pid_fkey on table c2 depends on table p
--> constraint c3_pid_fkey on table c3 depends on table p
--> constraint c4_x_y_fkey on table c4 depends on table p
--> constraint c5_code_fkey on table c5 depends on table p
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER TABLE c1 ADD CONSTRAINT self FOREIGN KEY (pid) REFERENCES c1 ON DELETE CASCADE;
--> ALTER TABLE
INSERT INTO c1 VALUES (1, 1);
--> ERROR 23503: insert or update on table "c1" violates foreign key constraint "c1_pid_fkey"
--> DETAIL: Key (pid)=(1) is not present in table "p".
ALTER TABLE c1 DROP CONSTRAINT c1_pid_fkey;
--> ALTER TABLE
INSERT INTO c1 VALUES (1, 1), (2, 1), (3, 2);
--> INSERT 0 3
DELETE FROM c1 WHERE id = 1;
--> DELETE 1
SELECT * FROM c1;
--> id | pid
INSERT INTO c1 VALUES (5, 50);
--> ERROR 23503: insert or update on table "c1" violates foreign key constraint "self"
--> DETAIL: Key (pid)=(50) is not present in table "c1".
ALTER TABLE c1 DROP CONSTRAINT self;
--> ALTER TABLE
INSERT INTO c1 VALUES (5, 50);
--> INSERT 0 1
ALTER TABLE c1 ADD FOREIGN KEY (pid) REFERENCES p;
--> ERROR 23503: insert or update on table "c1" violates foreign key constraint "c1_pid_fkey"
--> DETAIL: Key (pid)=(50) is not present in table "p".
ALTER TABLE c1 ADD FOREIGN KEY (pid) REFERENCES p NOT VALID;
--> ALTER TABLE
\d c1
-->                  Table "public.c1"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  id     | integer |           | not null |
-->  pid    | integer |           |          |
--> Indexes:
-->     "c1_pkey" PRIMARY KEY, btree (id)
--> Foreign-key constraints:
-->     "c1_pid_fkey" FOREIGN KEY (pid) REFERENCES p(id) NOT VALID
ALTER TABLE c1 VALIDATE CONSTRAINT c1_pid_fkey;
--> ERROR 23503: insert or update on table "c1" violates foreign key constraint "c1_pid_fkey"
--> DETAIL: Key (pid)=(50) is not present in table "p".
INSERT INTO c1 VALUES (6, 60);
--> ERROR 23503: insert or update on table "c1" violates foreign key constraint "c1_pid_fkey"
--> DETAIL: Key (pid)=(60) is not present in table "p".
\d p
-->                  Table "public.p"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  id     | integer |           | not null |
-->  code   | text    |           |          |
-->  x      | integer |           |          |
-->  y      | integer |           |          |
--> Indexes:
-->     "p_pkey" PRIMARY KEY, btree (id)
-->     "p_code_key" UNIQUE CONSTRAINT, btree (code)
-->     "p_x_y_key" UNIQUE CONSTRAINT, btree (x, y)
--> Referenced by:
-->     TABLE "c1" CONSTRAINT "c1_pid_fkey" FOREIGN KEY (pid) REFERENCES p(id) NOT VALID
-->     TABLE "c2" CONSTRAINT "c2_pid_fkey" FOREIGN KEY (pid) REFERENCES p(id) ON UPDATE CASCADE ON DELETE CASCADE
-->     TABLE "c3" CONSTRAINT "c3_pid_fkey" FOREIGN KEY (pid) REFERENCES p(id) ON UPDATE SET DEFAULT ON DELETE SET NULL
-->     TABLE "c4" CONSTRAINT "c4_x_y_fkey" FOREIGN KEY (x, y) REFERENCES p(x, y) MATCH FULL
-->     TABLE "c5" CONSTRAINT "c5_code_fkey" FOREIGN KEY (code) REFERENCES p(code) ON UPDATE CASCADE ON DELETE RESTRICT
DROP TABLE p CASCADE;
--> NOTICE: drop cascades to 5 other objects
--> DETAIL: drop cascades to constraint c2_pid_fkey on table c2
--> drop cascades to constraint c3_pid_fkey on table c3
--> drop cascades to constraint c4_x_y_fkey on table c4
--> drop cascades to constraint c5_code_fkey on table c5
--> drop cascades to constraint c1_pid_fkey on table c1
--> DROP TABLE
CREATE TABLE chk (a int CHECK (a > 0), b int, CONSTRAINT ab CHECK (a > b), c text CHECK (c IN ('x', 'y')) DEFAULT 'x');
--> CREATE TABLE
\d chk
-->                  Table "public.chk"
-->  Column |  Type   | Collation | Nullable |  Default
--> --------+---------+-----------+----------+-----------
-->  a      | integer |           |          |
-->  b      | integer |           |          |
-->  c      | text    |           |          | 'x'::text
--> Check constraints:
-->     "ab" CHECK (a > b)
-->     "chk_a_check" CHECK (a > 0)
-->     "chk_c_check" CHECK (c = ANY (ARRAY['x'::text, 'y'::text]))
INSERT INTO chk VALUES (0, 0);
--> ERROR 23514: new row for relation "chk" violates check constraint "ab"
--> DETAIL: Failing row contains (0, 0, x).
INSERT INTO chk VALUES (1, 2);
--> ERROR 23514: new row for relation "chk" violates check constraint "ab"
--> DETAIL: Failing row contains (1, 2, x).
INSERT INTO chk VALUES (NULL, 5, 'z');
--> ERROR 23514: new row for relation "chk" violates check constraint "chk_c_check"
--> DETAIL: Failing row contains (null, 5, z).
INSERT INTO chk VALUES (NULL, 5, NULL);
--> INSERT 0 1
UPDATE chk SET a = 3;
--> ERROR 23514: new row for relation "chk" violates check constraint "ab"
--> DETAIL: Failing row contains (3, 5, null).
ALTER TABLE chk ADD CHECK (b < 5);
--> ERROR 23514: check constraint "chk_b_check" of relation "chk" is violated by some row
ALTER TABLE chk ADD CONSTRAINT ab CHECK (true);
--> ERROR 42710: constraint "ab" for relation "chk" already exists
CREATE TABLE un (a int UNIQUE, b text, UNIQUE NULLS NOT DISTINCT (b));
--> CREATE TABLE
INSERT INTO un VALUES (NULL, 'x'), (NULL, 'y');
--> INSERT 0 2
INSERT INTO un VALUES (1, NULL), (2, NULL);
--> ERROR 23505: duplicate key value violates unique constraint "un_b_key"
--> DETAIL: Key (b)=(null) already exists.
INSERT INTO un VALUES (1, 'a'), (1, 'b');
--> ERROR 23505: duplicate key value violates unique constraint "un_a_key"
--> DETAIL: Key (a)=(1) already exists.
UPDATE un SET b = 'x';
--> ERROR 23505: duplicate key value violates unique constraint "un_b_key"
--> DETAIL: Key (b)=(x) already exists.
\d un
-->                  Table "public.un"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  a      | integer |           |          |
-->  b      | text    |           |          |
--> Indexes:
-->     "un_a_key" UNIQUE CONSTRAINT, btree (a)
-->     "un_b_key" UNIQUE CONSTRAINT, btree (b) NULLS NOT DISTINCT
CREATE TABLE cpk (a int, b text, c int, PRIMARY KEY (a, b));
--> CREATE TABLE
INSERT INTO cpk VALUES (1, 'x', 1), (1, 'y', 2);
--> INSERT 0 2
INSERT INTO cpk VALUES (1, 'x', 3);
--> ERROR 23505: duplicate key value violates unique constraint "cpk_pkey"
--> DETAIL: Key (a, b)=(1, x) already exists.
INSERT INTO cpk VALUES (NULL, 'x', 3);
--> ERROR 23502: null value in column "a" of relation "cpk" violates not-null constraint
--> DETAIL: Failing row contains (null, x, 3).
INSERT INTO cpk (a) VALUES (1);
--> ERROR 23502: null value in column "b" of relation "cpk" violates not-null constraint
--> DETAIL: Failing row contains (1, null, null).
SELECT * FROM cpk WHERE (a, b) = (1, 'y');
--> a | b | c
--> 1 | y | 2
SELECT * FROM cpk WHERE a = 1 AND b > 'x';
--> a | b | c
--> 1 | y | 2
UPDATE cpk SET b = 'z' WHERE c = 1 RETURNING *;
--> a | b | c
--> 1 | z | 1
--> UPDATE 1

-- conkey lists the columns of a check in the order of their first mention.
CREATE TABLE mentions (a int, b int, c int, CHECK (c > a AND b + c > 0));
--> CREATE TABLE
SELECT conkey FROM pg_constraint WHERE conrelid = 'mentions'::regclass;
--> conkey
--> {3,1,2}
