CREATE TABLE ins (id int PRIMARY KEY, a int NOT NULL DEFAULT 5, b text DEFAULT 'd', c numeric(5,2) CHECK (c > 0), d varchar(3), UNIQUE (a, b));
--> CREATE TABLE
INSERT INTO ins VALUES (1);
--> INSERT 0 1
INSERT INTO ins DEFAULT VALUES;
--> ERROR 23502: null value in column "id" of relation "ins" violates not-null constraint
--> DETAIL: Failing row contains (null, 5, d, null, null).
INSERT INTO ins VALUES (1, 6);
--> ERROR 23505: duplicate key value violates unique constraint "ins_pkey"
--> DETAIL: Key (id)=(1) already exists.
INSERT INTO ins VALUES (2, NULL);
--> ERROR 23502: null value in column "a" of relation "ins" violates not-null constraint
--> DETAIL: Failing row contains (2, null, d, null, null).
INSERT INTO ins VALUES (2, 5, 'd');
--> ERROR 23505: duplicate key value violates unique constraint "ins_a_b_key"
--> DETAIL: Key (a, b)=(5, d) already exists.
INSERT INTO ins VALUES (2, 5, 'x', -1);
--> ERROR 23514: new row for relation "ins" violates check constraint "ins_c_check"
--> DETAIL: Failing row contains (2, 5, x, -1.00, null).
INSERT INTO ins VALUES (2, 5, 'x', 1000);
--> ERROR 22003: numeric field overflow
--> DETAIL: A field with precision 5, scale 2 must round to an absolute value less than 10^3.
INSERT INTO ins VALUES (2, 5, 'x', 1, 'abcd');
--> ERROR 22001: value too long for type character varying(3)
INSERT INTO ins VALUES (2, 5, 'x', 1, 'abc', 7);
--> ERROR 42601 at 46: INSERT has more expressions than target columns
INSERT INTO ins (id, a) VALUES (2);
--> ERROR 42601 at 22: INSERT has more target columns than expressions
INSERT INTO ins (id) VALUES (2, 3);
--> ERROR 42601 at 33: INSERT has more expressions than target columns
INSERT INTO ins (id, nosuch) VALUES (2, 3);
--> ERROR 42703 at 22: column "nosuch" of relation "ins" does not exist
INSERT INTO ins (id, id) VALUES (2, 3);
--> ERROR 42701 at 22: column "id" specified more than once
INSERT INTO ins (ins.id) VALUES (3);
--> ERROR 42703 at 18: column "ins" of relation "ins" does not exist
INSERT INTO nosuch VALUES (1);
--> ERROR 42P01 at 13: relation "nosuch" does not exist
INSERT INTO ins (id, a) SELECT 1;
--> ERROR 42601 at 22: INSERT has more target columns than expressions
INSERT INTO ins (id) SELECT 1, 2;
--> ERROR 42601 at 32: INSERT has more expressions than target columns
INSERT INTO ins VALUES (2, DEFAULT, DEFAULT), (3, 7, DEFAULT);
--> ERROR 23505: duplicate key value violates unique constraint "ins_a_b_key"
--> DETAIL: Key (a, b)=(5, d) already exists.
INSERT INTO ins VALUES (2, DEFAULT, 'x'), (3, 7, DEFAULT) RETURNING *, id + a AS s;
--> id | a | b | c | d | s
--> 2 | 5 | x | NULL | NULL | 7
--> 3 | 7 | d | NULL | NULL | 10
--> INSERT 0 2
INSERT INTO ins (id, a) VALUES (4, 'x');
--> ERROR 22P02 at 36: invalid input syntax for type integer: "x"
INSERT INTO ins (id, a) VALUES (4, true);
--> ERROR 42804 at 36: column "a" is of type integer but expression is of type boolean
--> HINT: You will need to rewrite or cast the expression.
INSERT INTO ins (id, a) VALUES (4, '8'), (5, 9.5) RETURNING id, a;
--> id | a
--> 4 | 8
--> 5 | 10
--> INSERT 0 2
INSERT INTO ins VALUES (6, 1, 'z') RETURNING nosuch;
--> ERROR 42703 at 46: column "nosuch" does not exist
INSERT INTO ins VALUES (6, 1, 'z') RETURNING count(*);
--> ERROR 42803 at 46: aggregate functions are not allowed in RETURNING
INSERT INTO ins AS i VALUES (6, 1, 'z') RETURNING i.id, ins.id;
--> ERROR 42P01 at 57: invalid reference to FROM-clause entry for table "ins"
--> HINT: Perhaps you meant to reference the table alias "i".
INSERT INTO ins AS i VALUES (6, 1, 'z') RETURNING i.id, i;
--> id | i
--> 6 | (6,1,z,,)
--> INSERT 0 1
INSERT INTO ins (id, a) VALUES (7, (SELECT max(a) FROM ins)) RETURNING a;
--> ERROR 23505: duplicate key value violates unique constraint "ins_a_b_key"
--> DETAIL: Key (a, b)=(10, d) already exists.
INSERT INTO ins (id, a) VALUES (8, id);
--> ERROR 42703 at 36: column "id" does not exist
--> DETAIL: There is a column named "id" in table "ins", but it cannot be referenced from this part of the query.
INSERT INTO ins (id, a) SELECT id + 100, a + 100 FROM ins WHERE id < 3 ORDER BY id RETURNING id;
--> ERROR 23505: duplicate key value violates unique constraint "ins_a_b_key"
--> DETAIL: Key (a, b)=(105, d) already exists.
WITH n AS (SELECT 50 AS id, 51 AS a) INSERT INTO ins (id, a) SELECT * FROM n RETURNING *;
--> id | a | b | c | d
--> 50 | 51 | d | NULL | NULL
--> INSERT 0 1
TABLE ins;
--> id | a | b | c | d
--> 1 | 5 | d | NULL | NULL
--> 2 | 5 | x | NULL | NULL
--> 3 | 7 | d | NULL | NULL
--> 4 | 8 | d | NULL | NULL
--> 5 | 10 | d | NULL | NULL
--> 6 | 1 | z | NULL | NULL
--> 50 | 51 | d | NULL | NULL
INSERT INTO ins VALUES (1, 9) ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO ins VALUES (1, 9) ON CONFLICT (id) DO NOTHING RETURNING *;
--> id | a | b | c | d
--> INSERT 0 0
INSERT INTO ins VALUES (1, 9, 'up') ON CONFLICT (id) DO UPDATE SET b = excluded.b, a = ins.a + 1 RETURNING *;
--> id | a | b | c | d
--> 1 | 6 | up | NULL | NULL
--> INSERT 0 1
INSERT INTO ins VALUES (1, 9, 'up') ON CONFLICT (id) DO UPDATE SET b = excluded.b WHERE ins.a > 100;
--> INSERT 0 0
INSERT INTO ins VALUES (1, 9, 'up') ON CONFLICT (a) DO NOTHING;
--> ERROR 42P10: there is no unique or exclusion constraint matching the ON CONFLICT specification
INSERT INTO ins VALUES (1, 9, 'up') ON CONFLICT DO UPDATE SET b = 'x';
--> ERROR 42601 at 37: ON CONFLICT DO UPDATE requires inference specification or constraint name
--> HINT: For example, ON CONFLICT (column_name).
INSERT INTO ins VALUES (1, 9, 'up') ON CONFLICT (id) DO UPDATE SET b = b || 'x';
--> ERROR 42702 at 72: column reference "b" is ambiguous
INSERT INTO ins VALUES (1, 9, 'up') ON CONFLICT (id) DO UPDATE SET id = 2;
--> ERROR 23505: duplicate key value violates unique constraint "ins_pkey"
--> DETAIL: Key (id)=(2) already exists.
INSERT INTO ins VALUES (60, 9, 'p'), (60, 9, 'q') ON CONFLICT (id) DO UPDATE SET b = 'x';
--> ERROR 21000: ON CONFLICT DO UPDATE command cannot affect row a second time
--> HINT: Ensure that no rows proposed for insertion within the same command have duplicate constrained values.
INSERT INTO ins VALUES (60, 9, 'p'), (60, 9, 'q') ON CONFLICT DO NOTHING;
--> INSERT 0 1
INSERT INTO ins VALUES (1, 9, 'up') ON CONFLICT ON CONSTRAINT ins_pkey DO UPDATE SET (a, b) = (excluded.a, 'row') RETURNING a, b;
--> a | b
--> 9 | row
--> INSERT 0 1
INSERT INTO ins VALUES (1, 9, 'up') ON CONFLICT ON CONSTRAINT nosuch DO NOTHING;
--> ERROR 42704: constraint "nosuch" for table "ins" does not exist
INSERT INTO ins VALUES (61, 9, 'row') ON CONFLICT (a, b) DO UPDATE SET d = 'new', c = DEFAULT RETURNING id, d;
--> id | d
--> 1 | new
--> INSERT 0 1
INSERT INTO ins VALUES (1, 9) ON CONFLICT (id) DO UPDATE SET c = -5;
--> ERROR 23514: new row for relation "ins" violates check constraint "ins_c_check"
--> DETAIL: Failing row contains (1, 9, row, -5.00, new).
INSERT INTO ins VALUES (1, 9) ON CONFLICT (id) DO UPDATE SET a = NULL;
--> ERROR 23502: null value in column "a" of relation "ins" violates not-null constraint
--> DETAIL: Failing row contains (1, null, row, null, new).
INSERT INTO ins VALUES (62, NULL) ON CONFLICT (id) DO UPDATE SET a = 1;
--> ERROR 23502: null value in column "a" of relation "ins" violates not-null constraint
--> DETAIL: Failing row contains (62, null, d, null, null).
INSERT INTO ins VALUES (1, 9) ON CONFLICT (id, a) DO NOTHING;
--> ERROR 42P10: there is no unique or exclusion constraint matching the ON CONFLICT specification
INSERT INTO ins VALUES (1, 9) ON CONFLICT (id) DO UPDATE SET a = (SELECT 77), d = upper(excluded.b) WHERE excluded.id = 1 RETURNING *;
--> id | a | b | c | d
--> 1 | 77 | row | NULL | D
--> INSERT 0 1
INSERT INTO ins VALUES (1, 9) ON CONFLICT (id) DO UPDATE SET excluded.a = 1;
--> ERROR 42703 at 62: column "excluded" of relation "ins" does not exist
UPDATE ins SET a = a + 1 WHERE id = 1;
--> UPDATE 1
UPDATE ins SET nosuch = 1;
--> ERROR 42703 at 16: column "nosuch" of relation "ins" does not exist
UPDATE ins SET a = 1, a = 2;
--> ERROR 42601: multiple assignments to same column "a"
UPDATE ins SET ins.a = 1;
--> ERROR 42703 at 16: column "ins" of relation "ins" does not exist
--> HINT: SET target columns cannot be qualified with the relation name.
UPDATE ins AS i SET i.a = 1;
--> ERROR 42703 at 21: column "i" of relation "ins" does not exist
--> HINT: SET target columns cannot be qualified with the relation name.
UPDATE ins AS i SET a = i.a WHERE ins.id = 1;
--> ERROR 42P01 at 35: invalid reference to FROM-clause entry for table "ins"
--> HINT: Perhaps you meant to reference the table alias "i".
UPDATE ins SET a = NULL WHERE id = 1;
--> ERROR 23502: null value in column "a" of relation "ins" violates not-null constraint
--> DETAIL: Failing row contains (1, null, row, null, D).
UPDATE ins SET a = DEFAULT, b = DEFAULT WHERE id = 1 RETURNING *;
--> id | a | b | c | d
--> 1 | 5 | d | NULL | D
--> UPDATE 1
UPDATE ins SET id = 2 WHERE id = 1;
--> ERROR 23505: duplicate key value violates unique constraint "ins_pkey"
--> DETAIL: Key (id)=(2) already exists.
UPDATE ins SET id = id + 1000;
--> UPDATE 8
UPDATE ins SET c = 0 WHERE id = 1001;
--> ERROR 23514: new row for relation "ins" violates check constraint "ins_c_check"
--> DETAIL: Failing row contains (1001, 5, d, 0.00, D).
UPDATE ins SET a = 'x';
--> ERROR 22P02 at 20: invalid input syntax for type integer: "x"
UPDATE ins SET d = 'long' WHERE false;
--> ERROR 22001: value too long for type character varying(3)
UPDATE ins SET a = count(*);
--> ERROR 42803 at 20: aggregate functions are not allowed in UPDATE
UPDATE ins SET a = 1 WHERE count(*) > 1;
--> ERROR 42803 at 28: aggregate functions are not allowed in WHERE
UPDATE ins SET (a, b) = (1, 'tup') WHERE id = 1001 RETURNING a, b;
--> a | b
--> 1 | tup
--> UPDATE 1
UPDATE ins SET (a, b) = ROW (2, DEFAULT) WHERE id = 1001 RETURNING a, b;
--> a | b
--> 2 | d
--> UPDATE 1
UPDATE ins SET (a, b) = (SELECT 3, 'sub' WHERE false) WHERE id = 1001;
--> ERROR 23502: null value in column "a" of relation "ins" violates not-null constraint
--> DETAIL: Failing row contains (1001, null, null, null, D).
UPDATE ins SET a = x.v FROM (VALUES (1001, 70), (1002, 71)) AS x (id, v) WHERE ins.id = x.id RETURNING ins.id, x.v, a;
--> id | v | a
--> 1001 | 70 | 70
--> 1002 | 71 | 71
--> UPDATE 2
UPDATE nosuch SET a = 1;
--> ERROR 42P01 at 8: relation "nosuch" does not exist
UPDATE ins SET a = 1 RETURNING sum(a);
--> ERROR 42803 at 32: aggregate functions are not allowed in RETURNING
UPDATE ins SET b = 'q' WHERE id = 1001 OR id = 1002;
--> UPDATE 2
UPDATE ins SET b = b WHERE false RETURNING *;
--> id | a | b | c | d
--> UPDATE 0
DELETE FROM ins WHERE nosuch = 1;
--> ERROR 42703 at 23: column "nosuch" does not exist
DELETE FROM ins WHERE id = 1001 RETURNING *;
--> id | a | b | c | d
--> 1001 | 70 | q | NULL | D
--> DELETE 1
DELETE FROM ins i WHERE ins.id = 1;
--> ERROR 42P01 at 25: invalid reference to FROM-clause entry for table "ins"
--> HINT: Perhaps you meant to reference the table alias "i".
DELETE FROM ins USING (VALUES (1002)) v(x) WHERE id = x RETURNING x, b;
--> x | b
--> 1002 | q
--> DELETE 1
DELETE FROM ins WHERE a;
--> ERROR 42804 at 23: argument of WHERE must be type boolean, not type integer
WITH gone AS (DELETE FROM ins WHERE id > 1050 RETURNING id) SELECT count(*) FROM gone;
--> count
--> 1
WITH u AS (UPDATE ins SET a = a RETURNING *) SELECT count(*) > 0 FROM u;
--> ?column?
--> t
WITH d AS (DELETE FROM ins) SELECT 1 FROM d;
--> ERROR 0A000 at 43: WITH query "d" does not have a RETURNING clause
DELETE FROM ins;
--> DELETE 5
DELETE FROM ins;
--> DELETE 0
SELECT * FROM ins;
--> id | a | b | c | d
CREATE TABLE gen (a int, b int GENERATED ALWAYS AS (a * 2) STORED, c int GENERATED ALWAYS AS IDENTITY, e int GENERATED BY DEFAULT AS IDENTITY (START 10 INCREMENT 5));
--> CREATE TABLE
\d gen
-->                               Table "public.gen"
-->  Column |  Type   | Collation | Nullable |              Default
--> --------+---------+-----------+----------+------------------------------------
-->  a      | integer |           |          |
-->  b      | integer |           |          | generated always as (a * 2) stored
-->  c      | integer |           | not null | generated always as identity
-->  e      | integer |           | not null | generated by default as identity
INSERT INTO gen (a) VALUES (1), (2) RETURNING *;
--> a | b | c | e
--> 1 | 2 | 1 | 10
--> 2 | 4 | 2 | 15
--> INSERT 0 2
INSERT INTO gen (a, b) VALUES (1, 5);
--> ERROR 428C9: cannot insert a non-DEFAULT value into column "b"
--> DETAIL: Column "b" is a generated column.
INSERT INTO gen (a, b) VALUES (1, DEFAULT) RETURNING *;
--> a | b | c | e
--> 1 | 2 | 3 | 20
--> INSERT 0 1
INSERT INTO gen (a, c) VALUES (1, 5);
--> ERROR 428C9: cannot insert a non-DEFAULT value into column "c"
--> DETAIL: Column "c" is an identity column defined as GENERATED ALWAYS.
--> HINT: Use OVERRIDING SYSTEM VALUE to override.
INSERT INTO gen (a, c) OVERRIDING SYSTEM VALUE VALUES (1, 50) RETURNING *;
--> a | b | c | e
--> 1 | 2 | 50 | 25
--> INSERT 0 1
INSERT INTO gen (a, c, e) OVERRIDING USER VALUE VALUES (1, 50, 60) RETURNING *;
--> a | b | c | e
--> 1 | 2 | 4 | 30
--> INSERT 0 1
INSERT INTO gen (a, e) VALUES (7, 99) RETURNING *;
--> a | b | c | e
--> 7 | 14 | 5 | 99
--> INSERT 0 1
UPDATE gen SET b = 1;
--> ERROR 428C9: column "b" can only be updated to DEFAULT
--> DETAIL: Column "b" is a generated column.
UPDATE gen SET c = 1;
--> ERROR 428C9: column "c" can only be updated to DEFAULT
--> DETAIL: Column "c" is an identity column defined as GENERATED ALWAYS.
UPDATE gen SET c = DEFAULT WHERE a = 7 RETURNING c;
--> c
--> 6
--> UPDATE 1
UPDATE gen SET a = 10, b = DEFAULT WHERE a = 7 RETURNING a, b;
--> a | b
--> 10 | 20
--> UPDATE 1
CREATE TABLE genbad (a int GENERATED ALWAYS AS (b) STORED, b int GENERATED ALWAYS AS (1) STORED);
--> ERROR 42P17 at 49: cannot use generated column "b" in column generation expression
--> DETAIL: A generated column cannot reference another generated column.
CREATE TABLE genbad (a int GENERATED ALWAYS AS (random()) STORED);
--> ERROR 42P17: generation expression is not immutable
CREATE TABLE genbad (a int GENERATED ALWAYS AS (nosuch) STORED);
--> ERROR 42703 at 49: column "nosuch" does not exist
CREATE TABLE genbad (a int DEFAULT 1 GENERATED ALWAYS AS (1) STORED);
--> ERROR 42601 at 38: both default and generation expression specified for column "a" of table "genbad"
CREATE TABLE genbad (a int GENERATED ALWAYS AS (sum(1)) STORED);
--> ERROR 42803 at 49: aggregate functions are not allowed in column generation expressions
CREATE TABLE idbad (a text GENERATED ALWAYS AS IDENTITY);
--> ERROR 22023: identity column type must be smallint, integer, or bigint
CREATE TABLE idbad (a int DEFAULT 1 GENERATED ALWAYS AS IDENTITY);
--> ERROR 42601 at 37: both default and identity specified for column "a" of table "idbad"
CREATE TABLE idbad (a int GENERATED ALWAYS AS IDENTITY GENERATED ALWAYS AS IDENTITY);
--> ERROR 42601 at 56: multiple identity specifications for column "a" of table "idbad"
ALTER TABLE gen ALTER c DROP IDENTITY;
--> ALTER TABLE
ALTER TABLE gen ALTER c DROP IDENTITY;
--> ERROR 55000: column "c" of relation "gen" is not an identity column
ALTER TABLE gen ALTER c DROP IDENTITY IF EXISTS;
--> NOTICE: column "c" of relation "gen" is not an identity column, skipping
--> ALTER TABLE
\d gen
-->                               Table "public.gen"
-->  Column |  Type   | Collation | Nullable |              Default
--> --------+---------+-----------+----------+------------------------------------
-->  a      | integer |           |          |
-->  b      | integer |           |          | generated always as (a * 2) stored
-->  c      | integer |           | not null |
-->  e      | integer |           | not null | generated by default as identity
ALTER TABLE gen ALTER a ADD GENERATED ALWAYS AS IDENTITY;
--> ERROR 55000: column "a" of relation "gen" must be declared NOT NULL before identity can be added
