CREATE TABLE t (id int PRIMARY KEY, a int, b text DEFAULT 'none', CHECK (a > 0));
--> CREATE TABLE
INSERT INTO t VALUES (1, 1, 'x'), (2, 2, DEFAULT), (3, 3, NULL);
--> INSERT 0 3
INSERT INTO t (id) VALUES (4);
--> INSERT 0 1
INSERT INTO t VALUES (5, -1);
--> ERROR 23514: new row for relation "t" violates check constraint "t_a_check"
--> DETAIL: Failing row contains (5, -1, none).
INSERT INTO t DEFAULT VALUES;
--> ERROR 23502: null value in column "id" of relation "t" violates not-null constraint
--> DETAIL: Failing row contains (null, null, none).
INSERT INTO t SELECT id + 10, a * 10, upper(b) FROM t WHERE a IS NOT NULL;
--> INSERT 0 3
SELECT * FROM t ORDER BY id;
--> id | a | b
--> 1 | 1 | x
--> 2 | 2 | none
--> 3 | 3 | NULL
--> 4 | NULL | none
--> 11 | 10 | X
--> 12 | 20 | NONE
--> 13 | 30 | NULL
INSERT INTO t VALUES (1, 100, 'conflict') ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO t VALUES (1, 100, 'conflict') ON CONFLICT (id) DO UPDATE SET a = t.a + excluded.a, b = excluded.b RETURNING *;
--> id | a | b
--> 1 | 101 | conflict
--> INSERT 0 1
INSERT INTO t VALUES (1, 5, 'z'), (1, 6, 'z') ON CONFLICT (id) DO UPDATE SET a = excluded.a;
--> ERROR 21000: ON CONFLICT DO UPDATE command cannot affect row a second time
--> HINT: Ensure that no rows proposed for insertion within the same command have duplicate constrained values.
INSERT INTO t VALUES (1, 5, 'z') ON CONFLICT (a) DO NOTHING;
--> ERROR 42P10: there is no unique or exclusion constraint matching the ON CONFLICT specification
INSERT INTO t VALUES (1, 5, 'w') ON CONFLICT (id) DO UPDATE SET b = 'never' WHERE t.a > 1000;
--> INSERT 0 0
UPDATE t SET a = a + 1 WHERE id < 3;
--> UPDATE 2
UPDATE t SET a = s.total FROM (SELECT sum(a) AS total FROM t) s WHERE t.id = 3 RETURNING t.id, t.a;
--> id | a
--> 3 | 168
--> UPDATE 1
UPDATE t SET (a, b) = (7, 'seven') WHERE id = 2;
--> UPDATE 1
UPDATE t SET (a, b) = (SELECT 8, 'eight') WHERE id = 2 RETURNING *;
--> id | a | b
--> 2 | 8 | eight
--> UPDATE 1
UPDATE t SET id = 1 WHERE id = 2;
--> ERROR 23505: duplicate key value violates unique constraint "t_pkey"
--> DETAIL: Key (id)=(1) already exists.
UPDATE t SET nothing = 1;
--> ERROR 42703 at 14: column "nothing" of relation "t" does not exist
UPDATE t SET a = 'text';
--> ERROR 22P02 at 18: invalid input syntax for type integer: "text"
DELETE FROM t USING (VALUES (11), (12)) v(x) WHERE t.id = v.x RETURNING id;
--> id
--> 11
--> 12
--> DELETE 2
DELETE FROM t WHERE id = 99;
--> DELETE 0
SELECT * FROM t ORDER BY id;
--> id | a | b
--> 1 | 102 | conflict
--> 2 | 8 | eight
--> 3 | 168 | NULL
--> 4 | NULL | none
--> 13 | 30 | NULL
INSERT INTO t (id, id) VALUES (1, 2);
--> ERROR 42701 at 20: column "id" specified more than once
INSERT INTO t (id, a) VALUES (20);
--> ERROR 42601 at 20: INSERT has more target columns than expressions
INSERT INTO t (id) VALUES (20, 21);
--> ERROR 42601 at 32: INSERT has more expressions than target columns
INSERT INTO missing VALUES (1);
--> ERROR 42P01 at 13: relation "missing" does not exist
WITH moved AS (DELETE FROM t WHERE id = 13 RETURNING *) SELECT count(*) FROM moved;
--> count
--> 1
CREATE TABLE parent (id int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE child (id int PRIMARY KEY, p int REFERENCES parent ON DELETE CASCADE ON UPDATE CASCADE, q int REFERENCES parent ON DELETE SET NULL);
--> CREATE TABLE
INSERT INTO parent VALUES (1), (2), (3);
--> INSERT 0 3
INSERT INTO child VALUES (1, 1, 2), (2, 2, 2), (3, 3, NULL);
--> INSERT 0 3
DELETE FROM parent WHERE id = 1;
--> DELETE 1
SELECT * FROM child ORDER BY id;
--> id | p | q
--> 2 | 2 | 2
--> 3 | 3 | NULL
UPDATE parent SET id = 30 WHERE id = 3;
--> UPDATE 1
SELECT * FROM child ORDER BY id;
--> id | p | q
--> 2 | 2 | 2
--> 3 | 30 | NULL
DELETE FROM parent;
--> DELETE 2
SELECT * FROM child ORDER BY id;
--> id | p | q
TRUNCATE parent;
--> ERROR 0A000: cannot truncate a table referenced in a foreign key constraint
--> DETAIL: Table "child" references "parent".
--> HINT: Truncate table "child" at the same time, or use TRUNCATE ... CASCADE.
TRUNCATE parent CASCADE;
--> NOTICE: truncate cascades to table "child"
--> TRUNCATE TABLE
SELECT count(*) FROM child;
--> count
--> 0
