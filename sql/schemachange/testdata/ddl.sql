CREATE TABLE t (a int, b text);
--> CREATE TABLE
CREATE TABLE t (a int);
--> ERROR 42P07: relation "t" already exists
CREATE TABLE IF NOT EXISTS t (a int);
--> NOTICE: relation "t" already exists, skipping
--> CREATE TABLE
INSERT INTO t VALUES (1, 'x'), (2, 'y'), (3, 'x');
--> INSERT 0 3
ALTER TABLE t ADD COLUMN c int DEFAULT 7;
--> ALTER TABLE
ALTER TABLE t ADD COLUMN c int;
--> ERROR 42701: column "c" of relation "t" already exists
SELECT * FROM t ORDER BY a;
--> a | b | c
--> 1 | x | 7
--> 2 | y | 7
--> 3 | x | 7
ALTER TABLE t ADD COLUMN d int NOT NULL;
--> ERROR 23502: column "d" of relation "t" contains null values
ALTER TABLE t RENAME COLUMN c TO cc;
--> ALTER TABLE
ALTER TABLE t DROP COLUMN cc;
--> ALTER TABLE
ALTER TABLE t DROP COLUMN missing;
--> ERROR 42703: column "missing" of relation "t" does not exist
ALTER TABLE t ADD PRIMARY KEY (a);
--> ALTER TABLE
\d t
-->                  Table "public.t"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  a      | integer |           | not null |
-->  b      | text    |           |          |
--> Indexes:
-->     "t_pkey" PRIMARY KEY, btree (a)
ALTER TABLE t ADD CONSTRAINT t_b_unique UNIQUE (b);
--> ERROR 23505: could not create unique index "t_b_unique"
--> DETAIL: Key (b)=(x) is duplicated.
ALTER TABLE t ADD CONSTRAINT positive CHECK (a > 0);
--> ALTER TABLE
ALTER TABLE t ADD CONSTRAINT big CHECK (a > 2);
--> ERROR 23514: check constraint "big" of relation "t" is violated by some row
INSERT INTO t VALUES (-1, 'n');
--> ERROR 23514: new row for relation "t" violates check constraint "positive"
--> DETAIL: Failing row contains (-1, n).
ALTER TABLE t DROP CONSTRAINT positive;
--> ALTER TABLE
ALTER TABLE t DROP CONSTRAINT positive;
--> ERROR 42704: constraint "positive" of relation "t" does not exist
ALTER TABLE t ALTER COLUMN b SET NOT NULL;
--> ALTER TABLE
ALTER TABLE t ALTER COLUMN b SET DEFAULT 'dflt';
--> ALTER TABLE
INSERT INTO t (a) VALUES (10);
--> INSERT 0 1
SELECT * FROM t ORDER BY a;
--> a | b
--> 1 | x
--> 2 | y
--> 3 | x
--> 10 | dflt
CREATE INDEX t_b ON t (b);
--> CREATE INDEX
CREATE UNIQUE INDEX t_b_u ON t (b);
--> ERROR 23505: could not create unique index "t_b_u"
--> DETAIL: Key (b)=(x) is duplicated.
CREATE UNIQUE INDEX t_ab ON t (a, b DESC);
--> CREATE INDEX
\d t
-->                     Table "public.t"
-->  Column |  Type   | Collation | Nullable |   Default
--> --------+---------+-----------+----------+--------------
-->  a      | integer |           | not null |
-->  b      | text    |           | not null | 'dflt'::text
--> Indexes:
-->     "t_pkey" PRIMARY KEY, btree (a)
-->     "t_ab" UNIQUE, btree (a, b DESC)
-->     "t_b" btree (b)
DROP INDEX t_b;
--> DROP INDEX
DROP INDEX t_b;
--> ERROR 42704: index "t_b" does not exist
DROP INDEX IF EXISTS t_b;
--> NOTICE: index "t_b" does not exist, skipping
--> DROP INDEX
CREATE VIEW w AS SELECT a, b || '!' AS bang FROM t WHERE a > 1;
--> CREATE VIEW
SELECT * FROM w ORDER BY a;
--> a | bang
--> 2 | y!
--> 3 | x!
--> 10 | dflt!
\dv
-->         List of relations
-->  Schema | Name | Type |  Owner
--> --------+------+------+----------
-->  public | w    | view | postgres
--> (1 row)
DROP TABLE t;
--> ERROR 2BP01: cannot drop table t because other objects depend on it
--> DETAIL: view w depends on table t
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP VIEW w;
--> DROP VIEW
CREATE OR REPLACE VIEW w AS SELECT 1 AS one;
--> CREATE VIEW
SELECT * FROM w;
--> one
--> 1
DROP VIEW w;
--> DROP VIEW
CREATE SEQUENCE s START 5 INCREMENT 2;
--> CREATE SEQUENCE
SELECT nextval('s'), nextval('s'), currval('s');
--> nextval | nextval | currval
--> 5 | 7 | 7
SELECT setval('s', 100), nextval('s');
--> setval | nextval
--> 100 | 102
SELECT lastval();
--> lastval
--> 102
\ds
-->           List of relations
-->  Schema | Name |   Type   |  Owner
--> --------+------+----------+----------
-->  public | s    | sequence | postgres
--> (1 row)
DROP SEQUENCE s;
--> DROP SEQUENCE
SELECT nextval('s');
--> ERROR 42P01 at 16: relation "s" does not exist
CREATE SCHEMA app;
--> CREATE SCHEMA
CREATE TABLE app.t (x int PRIMARY KEY);
--> CREATE TABLE
INSERT INTO app.t VALUES (1);
--> INSERT 0 1
SELECT * FROM app.t;
--> x
--> 1
\dn
-->       List of schemas
-->   Name  |       Owner
--> --------+-------------------
-->  app    | postgres
-->  public | pg_database_owner
--> (2 rows)
DROP SCHEMA app;
--> ERROR 2BP01: cannot drop schema app because other objects depend on it
--> DETAIL: table app.t depends on schema app
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP SCHEMA app CASCADE;
--> NOTICE: drop cascades to table app.t
--> DROP SCHEMA
CREATE TABLE g (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, x text);
--> CREATE TABLE
INSERT INTO g (x) VALUES ('a'), ('b') RETURNING id;
--> id
--> 1
--> 2
--> INSERT 0 2
INSERT INTO g (id, x) VALUES (5, 'c');
--> ERROR 428C9: cannot insert a non-DEFAULT value into column "id"
--> DETAIL: Column "id" is an identity column defined as GENERATED ALWAYS.
--> HINT: Use OVERRIDING SYSTEM VALUE to override.
INSERT INTO g (id, x) OVERRIDING SYSTEM VALUE VALUES (5, 'c');
--> INSERT 0 1
SELECT * FROM g ORDER BY id;
--> id | x
--> 1 | a
--> 2 | b
--> 5 | c
\d g
-->                             Table "public.g"
-->  Column |  Type   | Collation | Nullable |           Default
--> --------+---------+-----------+----------+------------------------------
-->  id     | integer |           | not null | generated always as identity
-->  x      | text    |           |          |
--> Indexes:
-->     "g_pkey" PRIMARY KEY, btree (id)
ALTER TABLE g RENAME TO h;
--> ALTER TABLE
SELECT count(*) FROM h;
--> count
--> 3
TRUNCATE h RESTART IDENTITY;
--> TRUNCATE TABLE
INSERT INTO h (x) VALUES ('z') RETURNING *;
--> id | x
--> 1 | z
--> INSERT 0 1
DROP TABLE h, missing;
--> ERROR 42P01: table "missing" does not exist
DROP TABLE IF EXISTS h, missing;
--> NOTICE: table "missing" does not exist, skipping
--> DROP TABLE
CREATE TABLE bad (a int, a text);
--> ERROR 42701: column "a" specified more than once
CREATE TABLE bad (a nonexistent);
--> ERROR 42704 at 21: type "nonexistent" does not exist
CREATE TABLE bad (a int REFERENCES missing(id));
--> ERROR 42P01: relation "missing" does not exist
CREATE TABLE bad (a int PRIMARY KEY, b int PRIMARY KEY);
--> ERROR 42P16 at 44: multiple primary keys for table "bad" are not allowed
COMMENT ON TABLE t IS 'a comment';
--> COMMENT
CREATE TABLE multi (a int, b int, c int, PRIMARY KEY (a, b), UNIQUE (b, c), FOREIGN KEY (c, a) REFERENCES multi (a, b));
--> CREATE TABLE
\d multi
-->                Table "public.multi"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  a      | integer |           | not null |
-->  b      | integer |           | not null |
-->  c      | integer |           |          |
--> Indexes:
-->     "multi_pkey" PRIMARY KEY, btree (a, b)
-->     "multi_b_c_key" UNIQUE CONSTRAINT, btree (b, c)
--> Foreign-key constraints:
-->     "multi_c_a_fkey" FOREIGN KEY (c, a) REFERENCES multi(a, b)
--> Referenced by:
-->     TABLE "multi" CONSTRAINT "multi_c_a_fkey" FOREIGN KEY (c, a) REFERENCES multi(a, b)
