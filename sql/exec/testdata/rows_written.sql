\set VERBOSITY verbose
CREATE TABLE inserttest (col1 int4, col2 int4 NOT NULL, col3 text DEFAULT 'testing');
--> CREATE TABLE
INSERT INTO inserttest (col1, col2, col3) VALUES (DEFAULT, DEFAULT, DEFAULT);
--> ERROR 23502: null value in column "col2" of relation "inserttest" violates not-null constraint
--> DETAIL: Failing row contains (null, null, testing).
--> SCHEMA: public
--> TABLE: inserttest
--> COLUMN: col2
INSERT INTO inserttest (col2, col3) VALUES (3, DEFAULT);
--> INSERT 0 1
INSERT INTO inserttest (col1, col2, col3) VALUES (DEFAULT, 5, DEFAULT);
--> INSERT 0 1
INSERT INTO inserttest VALUES (DEFAULT, 5, 'test');
--> INSERT 0 1
INSERT INTO inserttest VALUES (DEFAULT, 7);
--> INSERT 0 1
INSERT INTO inserttest (col1, col2, col3) VALUES (DEFAULT, DEFAULT);
--> ERROR 42601 at 37: INSERT has more target columns than expressions
INSERT INTO inserttest (col1, col2, col3) VALUES (1, 2);
--> ERROR 42601 at 37: INSERT has more target columns than expressions
INSERT INTO inserttest (col1) VALUES (1, 2);
--> ERROR 42601 at 42: INSERT has more expressions than target columns
INSERT INTO inserttest (col1) VALUES (DEFAULT, DEFAULT);
--> ERROR 42601 at 48: INSERT has more expressions than target columns
INSERT INTO inserttest (col1, col1) VALUES (1, 2);
--> ERROR 42701 at 31: column "col1" specified more than once
INSERT INTO inserttest (nosuch) VALUES (1);
--> ERROR 42703 at 25: column "nosuch" of relation "inserttest" does not exist
INSERT INTO inserttest VALUES (1, 2, 'x', 4);
--> ERROR 42601 at 43: INSERT has more expressions than target columns
INSERT INTO inserttest VALUES (10, 20, '40'), (-1, 2, DEFAULT), ((SELECT 2), (SELECT i FROM (VALUES (3)) AS foo (i)), 'values are fun!');
--> INSERT 0 3
INSERT INTO inserttest VALUES (30, 50, repeat('x', 10)), (1, 'y', 'z');
--> ERROR 22P02 at 62: invalid input syntax for type integer: "y"
INSERT INTO inserttest SELECT 1;
--> ERROR 23502: null value in column "col2" of relation "inserttest" violates not-null constraint
--> DETAIL: Failing row contains (1, null, testing).
--> SCHEMA: public
--> TABLE: inserttest
--> COLUMN: col2
INSERT INTO inserttest SELECT 1, 2, 3, 4;
--> ERROR 42601 at 40: INSERT has more expressions than target columns
INSERT INTO inserttest SELECT 1, 'x';
--> ERROR 22P02 at 34: invalid input syntax for type integer: "x"
INSERT INTO inserttest SELECT 1, 2, 3;
--> INSERT 0 1
INSERT INTO inserttest VALUES (1, 2, 3), (4, 5, DEFAULT);
--> INSERT 0 2
INSERT INTO inserttest (col3, col2) SELECT 'a', 1 ORDER BY 1 LIMIT 1;
--> INSERT 0 1
INSERT INTO inserttest VALUES (1, true);
--> ERROR 42804 at 35: column "col2" is of type integer but expression is of type boolean
--> HINT: You will need to rewrite or cast the expression.
INSERT INTO inserttest VALUES (1, 2.6);
--> INSERT 0 1
INSERT INTO inserttest VALUES ('1', '2.6');
--> ERROR 22P02 at 37: invalid input syntax for type integer: "2.6"
INSERT INTO inserttest AS i (col2) VALUES (100) RETURNING i.col2, inserttest.col2;
--> ERROR 42P01 at 67: invalid reference to FROM-clause entry for table "inserttest"
--> HINT: Perhaps you meant to reference the table alias "i".
INSERT INTO inserttest AS i (col2) VALUES (100) RETURNING i.*, col2 + 1 AS next;
--> col1 | col2 | col3 | next
--> NULL | 100 | testing | 101
--> INSERT 0 1
INSERT INTO inserttest (inserttest.col2) VALUES (1);
--> ERROR 42703 at 25: column "inserttest" of relation "inserttest" does not exist
INSERT INTO nosuch VALUES (1);
--> ERROR 42P01 at 13: relation "nosuch" does not exist
INSERT INTO inserttest DEFAULT VALUES;
--> ERROR 23502: null value in column "col2" of relation "inserttest" violates not-null constraint
--> DETAIL: Failing row contains (null, null, testing).
--> SCHEMA: public
--> TABLE: inserttest
--> COLUMN: col2
INSERT INTO inserttest (col1) DEFAULT VALUES;
--> ERROR 42601 at 31: syntax error at or near "DEFAULT"
INSERT INTO inserttest VALUES (DEFAULT + 1, 2);
--> ERROR 42601 at 32: DEFAULT is not allowed in this context
INSERT INTO inserttest VALUES (sum(1), 2);
--> ERROR 42803 at 32: aggregate functions are not allowed in VALUES
INSERT INTO inserttest VALUES (col1, 2);
--> ERROR 42703 at 32: column "col1" does not exist
--> DETAIL: There is a column named "col1" in table "inserttest", but it cannot be referenced from this part of the query.
SELECT * FROM inserttest ORDER BY col1, col2, col3;
--> col1 | col2 | col3
--> -1 | 2 | testing
--> 1 | 2 | 3
--> 1 | 2 | 3
--> 1 | 3 | testing
--> 2 | 3 | values are fun!
--> 4 | 5 | testing
--> 10 | 20 | 40
--> NULL | 1 | a
--> NULL | 3 | testing
--> NULL | 5 | test
--> NULL | 5 | testing
--> NULL | 7 | testing
--> NULL | 100 | testing
-- Composite columns.
CREATE TYPE insert_test_type AS (if1 int, if2 text[]);
--> CREATE TYPE
CREATE TABLE inserttest2 (f1 int, f2 int[], f3 insert_test_type, f4 insert_test_type[]);
--> CREATE TABLE
UPDATE inserttest2 SET f3 = ROW(1, '{a}'), f3.if1 = 2;
--> ERROR 42601: multiple assignments to same column "f3"
-- Updates.
CREATE TABLE update_test (a int DEFAULT 10, b int, c text);
--> CREATE TABLE
INSERT INTO update_test VALUES (5, 10, 'foo');
--> INSERT 0 1
INSERT INTO update_test (b, a) VALUES (15, 10);
--> INSERT 0 1
UPDATE update_test SET a = DEFAULT, b = DEFAULT;
--> UPDATE 2
SELECT * FROM update_test;
--> a | b | c
--> 10 | NULL | foo
--> 10 | NULL | NULL
UPDATE update_test AS t SET b = 10 WHERE t.a = 10;
--> UPDATE 2
UPDATE update_test t SET b = t.b + 10 WHERE t.a = 10;
--> UPDATE 2
UPDATE update_test AS t SET t.b = t.b + 10 WHERE t.a = 10;
--> ERROR 42703 at 29: column "t" of relation "update_test" does not exist
--> HINT: SET target columns cannot be qualified with the relation name.
UPDATE update_test t SET b = update_test.b + 10;
--> ERROR 42P01 at 30: invalid reference to FROM-clause entry for table "update_test"
--> HINT: Perhaps you meant to reference the table alias "t".
UPDATE update_test SET a = v.i FROM (VALUES (100, 20)) AS v (i, j) WHERE update_test.b = v.j;
--> UPDATE 2
SELECT * FROM update_test;
--> a | b | c
--> 100 | 20 | foo
--> 100 | 20 | NULL
UPDATE update_test SET a = v.* FROM (VALUES (100, 20)) AS v (i, j) WHERE update_test.b = v.j;
--> ERROR 42804 at 28: column "a" is of type integer but expression is of type record
--> HINT: You will need to rewrite or cast the expression.
INSERT INTO update_test SELECT a, b + 1, c FROM update_test;
--> INSERT 0 2
UPDATE update_test SET (c, b, a) = ('bugle', b + 11, DEFAULT) WHERE c = 'foo';
--> UPDATE 2
UPDATE update_test SET (c, b) = ('car', a + b), a = a + 1 WHERE a = 10;
--> UPDATE 2
SELECT * FROM update_test ORDER BY a, b, c;
--> a | b | c
--> 11 | 41 | car
--> 11 | 42 | car
--> 100 | 20 | NULL
--> 100 | 21 | NULL
UPDATE update_test SET (c, b) = ('car', a + b), b = a + 1 WHERE a = 10;
--> ERROR 42601: multiple assignments to same column "b"
UPDATE update_test SET (a, b) = (SELECT b, a FROM update_test s WHERE s.a = update_test.a LIMIT 1) WHERE a = 100;
--> UPDATE 2
UPDATE update_test SET (b, a) = (SELECT a + 1, b FROM update_test) WHERE a = 1000;
--> UPDATE 0
UPDATE update_test SET (a, b) = (1, 2, 3);
--> ERROR 42601 at 33: number of columns does not match number of values
UPDATE update_test SET (a, b) = (SELECT 1);
--> ERROR 42601 at 33: number of columns does not match number of values
UPDATE update_test SET (a, b) = ROW(1, 2) WHERE false;
--> UPDATE 0
UPDATE update_test SET (a, b) = v.* FROM (VALUES (21, 100)) AS v (i, j) WHERE update_test.a = v.i;
--> ERROR 0A000 at 33: source for a multiple-column UPDATE item must be a sub-SELECT or ROW() expression
UPDATE update_test SET a = 1, a = 2;
--> ERROR 42601: multiple assignments to same column "a"
UPDATE update_test SET nosuch = 1;
--> ERROR 42703 at 24: column "nosuch" of relation "update_test" does not exist
UPDATE update_test SET a = 'x';
--> ERROR 22P02 at 28: invalid input syntax for type integer: "x"
UPDATE update_test SET a = true;
--> ERROR 42804 at 28: column "a" is of type integer but expression is of type boolean
--> HINT: You will need to rewrite or cast the expression.
UPDATE update_test SET a = sum(b);
--> ERROR 42803 at 28: aggregate functions are not allowed in UPDATE
UPDATE update_test SET a = 1 FROM update_test;
--> ERROR 42712: table name "update_test" specified more than once
UPDATE nosuch SET a = 1;
--> ERROR 42P01 at 8: relation "nosuch" does not exist
UPDATE update_test SET a = 1 WHERE a = 'x' RETURNING *;
--> ERROR 22P02 at 40: invalid input syntax for type integer: "x"
UPDATE update_test SET c = repeat('x', 5) WHERE c = 'car' RETURNING a, b, char_length(c), update_test.*;
--> a | b | char_length | a | b | c
--> 11 | 41 | 5 | 11 | 41 | xxxxx
--> 11 | 42 | 5 | 11 | 42 | xxxxx
--> UPDATE 2
UPDATE update_test t SET a = 1 FROM gx;
--> ERROR 42P01 at 37: relation "gx" does not exist
UPDATE update_test SET a = 1 ORDER BY a;
--> ERROR 42601 at 30: syntax error at or near "ORDER"
UPDATE ONLY update_test SET b = 7 WHERE a IS NULL;
--> UPDATE 0
UPDATE update_test * SET b = 7 WHERE a IS NULL;
--> UPDATE 0
-- Deletes.
CREATE TABLE delete_test (id SERIAL PRIMARY KEY, a INT, b text);
--> CREATE TABLE
INSERT INTO delete_test (a) VALUES (10), (50), (100);
--> INSERT 0 3
DELETE FROM delete_test AS dt WHERE dt.a > 75;
--> DELETE 1
DELETE FROM delete_test dt WHERE delete_test.a > 25;
--> ERROR 42P01 at 34: invalid reference to FROM-clause entry for table "delete_test"
--> HINT: Perhaps you meant to reference the table alias "dt".
SELECT id, a, char_length(b) FROM delete_test;
--> id | a | char_length
--> 1 | 10 | NULL
--> 2 | 50 | NULL
DELETE FROM delete_test WHERE a > 25 RETURNING *;
--> id | a | b
--> 2 | 50 | NULL
--> DELETE 1
DELETE FROM delete_test USING delete_test;
--> ERROR 42712: table name "delete_test" specified more than once
DELETE FROM delete_test USING nosuch;
--> ERROR 42P01 at 31: relation "nosuch" does not exist
DELETE FROM delete_test WHERE a = sum(a);
--> ERROR 42803 at 35: aggregate functions are not allowed in WHERE
DELETE FROM delete_test LIMIT 1;
--> ERROR 42601 at 25: syntax error at or near "LIMIT"
DELETE FROM delete_test d USING (VALUES (10), (10)) v (x) WHERE d.a = v.x RETURNING d.id, v.x;
--> id | x
--> 1 | 10
--> DELETE 1
-- Conflicts.
CREATE TABLE ic (key int4 UNIQUE, fruit text, n int DEFAULT 0, CONSTRAINT fruity UNIQUE (fruit));
--> CREATE TABLE
INSERT INTO ic VALUES (1, 'Apple') ON CONFLICT (key) DO UPDATE SET fruit = excluded.fruit;
--> INSERT 0 1
INSERT INTO ic VALUES (1, 'Pear') ON CONFLICT (key) DO UPDATE SET fruit = excluded.fruit, n = ic.n + 1 RETURNING *;
--> key | fruit | n
--> 1 | Pear | 1
--> INSERT 0 1
INSERT INTO ic VALUES (1, 'Fig') ON CONFLICT (key) DO UPDATE SET fruit = excluded.fruit WHERE ic.n > 5 RETURNING *;
--> key | fruit | n
--> INSERT 0 0
INSERT INTO ic VALUES (1, 'Fig') ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT (key) DO NOTHING;
--> ERROR 23505: duplicate key value violates unique constraint "fruity"
--> DETAIL: Key (fruit)=(Pear) already exists.
--> SCHEMA: public
--> TABLE: ic
--> CONSTRAINT: fruity
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT ON CONSTRAINT fruity DO UPDATE SET key = 5;
--> INSERT 0 1
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT ON CONSTRAINT nosuch DO NOTHING;
--> ERROR 42704: constraint "nosuch" for table "ic" does not exist
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT (n) DO NOTHING;
--> ERROR 42P10: there is no unique or exclusion constraint matching the ON CONFLICT specification
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT (key, fruit) DO NOTHING;
--> ERROR 42P10: there is no unique or exclusion constraint matching the ON CONFLICT specification
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT (lower(fruit)) DO NOTHING;
--> ERROR 42P10: there is no unique or exclusion constraint matching the ON CONFLICT specification
INSERT INTO ic VALUES (2, 'Pear') ON CONFLICT DO UPDATE SET fruit = 'x';
--> ERROR 42601 at 35: ON CONFLICT DO UPDATE requires inference specification or constraint name
--> HINT: For example, ON CONFLICT (column_name).
INSERT INTO ic VALUES (7, 'A'), (7, 'B') ON CONFLICT (key) DO UPDATE SET fruit = excluded.fruit;
--> ERROR 21000: ON CONFLICT DO UPDATE command cannot affect row a second time
--> HINT: Ensure that no rows proposed for insertion within the same command have duplicate constrained values.
INSERT INTO ic VALUES (7, 'A'), (7, 'B') ON CONFLICT (key) DO NOTHING;
--> INSERT 0 1
INSERT INTO ic AS i VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET fruit = i.fruit || excluded.fruit RETURNING i.*;
--> key | fruit | n
--> 7 | AC | 0
--> INSERT 0 1
INSERT INTO ic AS i VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET fruit = ic.fruit;
--> ERROR 42P01 at 77: invalid reference to FROM-clause entry for table "ic"
--> HINT: Perhaps you meant to reference the table alias "i".
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET fruit = fruit;
--> ERROR 42702 at 72: column reference "fruit" is ambiguous
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET fruit = fruit || 'x';
--> ERROR 42702 at 72: column reference "fruit" is ambiguous
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET excluded.fruit = 'x';
--> ERROR 42703 at 64: column "excluded" of relation "ic" does not exist
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET fruit = excluded.nosuch;
--> ERROR 42703 at 72: column excluded.nosuch does not exist
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET (fruit, n) = (SELECT 'sub' || excluded.fruit, ic.n + 10) RETURNING *;
--> key | fruit | n
--> 7 | subC | 10
--> INSERT 0 1
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key int4_ops) DO NOTHING;
--> INSERT 0 0
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) WHERE true DO NOTHING;
--> INSERT 0 0
INSERT INTO ic VALUES (7, 'C') ON CONFLICT (key) DO UPDATE SET n = DEFAULT WHERE excluded.key = 7 RETURNING n;
--> n
--> 0
--> INSERT 0 1
SELECT * FROM ic ORDER BY 1;
--> key | fruit | n
--> 5 | Pear | 1
--> 7 | subC | 0
-- COPY.
COPY ic TO STDOUT;
--> "5\tPear\t1\n"
--> "7\tsubC\t0\n"
--> COPY 2
COPY ic (fruit, key) TO STDOUT (FORMAT csv, HEADER, FORCE_QUOTE (fruit));
--> "fruit,key\n"
--> "\"Pear\",5\n"
--> "\"subC\",7\n"
--> COPY 2
COPY (SELECT 'a,b', 'q"q', NULL, '', E'n\nl', E'\\') TO STDOUT (FORMAT csv);
--> "\"a,b\",\"q\"\"q\",,\"\",\"n\nl\",\\\n"
--> COPY 1
COPY (SELECT 'a	b', NULL, '', E'n\nl\r', E'\\') TO STDOUT;
--> "a\\tb\t\\N\t\tn\\nl\\r\t\\\\\n"
--> COPY 1
COPY (SELECT 1, NULL) TO STDOUT (NULL 'null', DELIMITER '|');
--> "1|null\n"
--> COPY 1
COPY (SELECT 1, 'a b') TO STDOUT CSV DELIMITER ' ' QUOTE '''' FORCE QUOTE *;
--> "'1' 'a b'\n"
--> COPY 1
COPY (SELECT 1) TO STDOUT (FORMAT nosuch);
--> ERROR 22023 at 28: COPY format "nosuch" not recognized
COPY ic TO STDOUT (DELIMITER 'ab');
--> ERROR 0A000: COPY delimiter must be a single one-byte character
COPY ic TO STDOUT (DELIMITER 'a');
--> ERROR 22023: COPY delimiter cannot be "a"
COPY ic TO STDOUT (QUOTE '"');
--> ERROR 0A000: COPY QUOTE requires CSV mode
COPY ic TO STDOUT (FORMAT csv, QUOTE 'ab');
--> ERROR 0A000: COPY quote must be a single one-byte character
COPY ic TO STDOUT (FORMAT csv, DELIMITER '"');
--> ERROR 22023: COPY delimiter and quote must be different
COPY ic TO STDOUT (NULL E'\n');
--> ERROR 22023: COPY null representation cannot use newline or carriage return
COPY ic TO STDOUT (nosuch 1);
--> ERROR 42601 at 20: option "nosuch" not recognized
COPY ic TO STDOUT (FORMAT csv, FORMAT text);
--> ERROR 42601 at 32: conflicting or redundant options
COPY ic TO STDOUT (FORCE_QUOTE (key));
--> ERROR 0A000: COPY FORCE_QUOTE requires CSV mode
COPY ic (nosuch) TO STDOUT;
--> ERROR 42703: column "nosuch" of relation "ic" does not exist
COPY ic (key, key) TO STDOUT;
--> ERROR 42701: column "key" specified more than once
COPY nosuch TO STDOUT;
--> ERROR 42P01: relation "nosuch" does not exist
COPY ic FROM stdin;
10	Kiwi	1
11	\N	\N
12	a\tb\\c\x41\101	3
\.
--> COPY 3
COPY ic (key, fruit) FROM stdin (FORMAT csv, HEADER);
k,f
20,"quo""ted"
21,
22,""
\.
--> COPY 3
COPY ic FROM stdin;
30	x
\.
--> ERROR 22P04: missing data for column "n"
--> CONTEXT: COPY ic, line 1: "30	x"
COPY ic FROM stdin;
30	x	1	2
\.
--> ERROR 22P04: extra data after last expected column
--> CONTEXT: COPY ic, line 1: "30	x	1	2"
COPY ic FROM stdin;
x	x	1
\.
--> ERROR 22P02: invalid input syntax for type integer: "x"
--> CONTEXT: COPY ic, line 1, column key: "x"
COPY ic FROM stdin;
1	x	1
\.
--> COPY 1
COPY ic FROM stdin (FORMAT csv);
30,"x
\.
--> ERROR 22P04: unterminated CSV quoted field
--> CONTEXT: COPY ic, line 1: "30,"x
--> "
COPY ic FROM stdin (FORMAT csv, HEADER match);
key,nosuch,n
\.
--> ERROR 22P04: column name mismatch in header line field 2: got "nosuch", expected "fruit"
--> CONTEXT: COPY ic, line 1: "key,nosuch,n"
COPY ic FROM stdin (FORMAT csv, FORCE_NULL (fruit), NULL 'x');
40,"x",1
41,"y",1
\.
--> COPY 2
COPY ic FROM stdin WHERE key > 50;
49	p	0
51	q	0
\.
--> COPY 1
SELECT * FROM ic ORDER BY 1;
--> key | fruit | n
--> 1 | x | 1
--> 5 | Pear | 1
--> 7 | subC | 0
--> 10 | Kiwi | 1
--> 11 | NULL | NULL
--> 12 | "a\tb\\cAA" | 3
--> 20 | quo"ted | 0
--> 21 | NULL | 0
--> 22 | "" | 0
--> 40 | NULL | 1
--> 41 | y | 1
--> 51 | q | 0
-- RETURNING and generated columns.
CREATE TABLE gtest (a int PRIMARY KEY, b int GENERATED ALWAYS AS (a * 2) STORED, c text GENERATED ALWAYS AS (a::text || 'x') STORED);
--> CREATE TABLE
\d gtest
-->                                     Table "public.gtest"
-->  Column |  Type   | Collation | Nullable |                      Default
--> --------+---------+-----------+----------+---------------------------------------------------
-->  a      | integer |           | not null |
-->  b      | integer |           |          | generated always as (a * 2) stored
-->  c      | text    |           |          | generated always as (a::text || 'x'::text) stored
--> Indexes:
-->     "gtest_pkey" PRIMARY KEY, btree (a)
INSERT INTO gtest VALUES (1), (2, DEFAULT) RETURNING *;
--> ERROR 42601 at 32: VALUES lists must all be the same length
INSERT INTO gtest VALUES (3, 33);
--> ERROR 428C9: cannot insert a non-DEFAULT value into column "b"
--> DETAIL: Column "b" is a generated column.
INSERT INTO gtest VALUES (3, NULL);
--> ERROR 428C9: cannot insert a non-DEFAULT value into column "b"
--> DETAIL: Column "b" is a generated column.
INSERT INTO gtest (a, b) SELECT 3, 4;
--> ERROR 428C9: cannot insert a non-DEFAULT value into column "b"
--> DETAIL: Column "b" is a generated column.
UPDATE gtest SET b = DEFAULT WHERE a = 1;
--> UPDATE 0
UPDATE gtest SET b = 11 WHERE a = 1;
--> ERROR 428C9: column "b" can only be updated to DEFAULT
--> DETAIL: Column "b" is a generated column.
UPDATE gtest SET a = 11 WHERE a = 1 RETURNING b, c;
--> b | c
--> UPDATE 0
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (b * 2) STORED);
--> ERROR 42P17 at 59: cannot use generated column "b" in column generation expression
--> DETAIL: A generated column cannot reference another generated column.
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (a * 2) STORED, c int GENERATED ALWAYS AS (b * 3) STORED);
--> ERROR 42P17 at 101: cannot use generated column "b" in column generation expression
--> DETAIL: A generated column cannot reference another generated column.
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (nosuch * 2) STORED);
--> ERROR 42703 at 59: column "nosuch" does not exist
CREATE TABLE gtest_bad (a int, b float8 GENERATED ALWAYS AS (random()) STORED);
--> ERROR 42P17: generation expression is not immutable
CREATE TABLE gtest_bad (a int, b int DEFAULT 5 GENERATED ALWAYS AS (a * 2) STORED);
--> ERROR 42601 at 48: both default and generation expression specified for column "b" of table "gtest_bad"
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (a * 2) STORED GENERATED ALWAYS AS (a * 3) STORED);
--> ERROR 42601 at 73: multiple generation clauses specified for column "b" of table "gtest_bad"
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS IDENTITY GENERATED ALWAYS AS (a * 2) STORED);
--> ERROR 42601 at 67: both identity and generation expression specified for column "b" of table "gtest_bad"
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (sum(a)) STORED);
--> ERROR 42803 at 59: aggregate functions are not allowed in column generation expressions
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (row_number() OVER ()) STORED);
--> ERROR 42P20 at 59: window functions are not allowed in column generation expressions
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS ((SELECT 1)) STORED);
--> ERROR 0A000 at 59: cannot use subquery in column generation expression
CREATE TABLE gtest_bad (a int, b int GENERATED ALWAYS AS (generate_series(1, a)) STORED);
--> ERROR 0A000 at 59: set-returning functions are not allowed in column generation expressions
CREATE TABLE gtest_bad (a int, b int GENERATED BY DEFAULT AS (a * 2) STORED);
--> ERROR 42601 at 48: for a generated column, GENERATED ALWAYS must be specified
ALTER TABLE gtest ALTER b SET DEFAULT 5;
--> ERROR 42601: column "b" of relation "gtest" is a generated column
--> HINT: Use ALTER TABLE ... ALTER COLUMN ... SET EXPRESSION instead.
ALTER TABLE gtest ALTER b DROP DEFAULT;
--> ERROR 42601: column "b" of relation "gtest" is a generated column
--> HINT: Use ALTER TABLE ... ALTER COLUMN ... DROP EXPRESSION instead.
ALTER TABLE gtest DROP COLUMN a;
--> ERROR 2BP01: cannot drop column a of table gtest because other objects depend on it
--> DETAIL: column b of table gtest depends on column a of table gtest
--> column c of table gtest depends on column a of table gtest
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER TABLE gtest ADD d int GENERATED ALWAYS AS (a + 1) STORED;
--> ALTER TABLE
ALTER TABLE gtest ALTER a TYPE bigint;
--> ERROR 0A000: cannot alter type of a column used by a generated column
--> DETAIL: Column "a" is used by generated column "b".
SELECT * FROM gtest ORDER BY a;
--> a | b | c | d
-- Identity.
CREATE TABLE itest (a int GENERATED ALWAYS AS IDENTITY, b text);
--> CREATE TABLE
CREATE TABLE itest2 (a bigint GENERATED BY DEFAULT AS IDENTITY (START WITH 7 INCREMENT BY 5), b text);
--> CREATE TABLE
CREATE TABLE itest_bad (a text GENERATED ALWAYS AS IDENTITY);
--> ERROR 22023: identity column type must be smallint, integer, or bigint
CREATE TABLE itest_bad (a int GENERATED ALWAYS AS IDENTITY DEFAULT 5);
--> ERROR 42601 at 60: both default and identity specified for column "a" of table "itest_bad"
CREATE TABLE itest_bad (a serial GENERATED ALWAYS AS IDENTITY);
--> ERROR 42601: both default and identity specified for column "a" of table "itest_bad"
CREATE TABLE itest_bad (a int GENERATED ALWAYS AS IDENTITY GENERATED ALWAYS AS IDENTITY);
--> ERROR 42601 at 60: multiple identity specifications for column "a" of table "itest_bad"
\d itest
-->                           Table "public.itest"
-->  Column |  Type   | Collation | Nullable |           Default
--> --------+---------+-----------+----------+------------------------------
-->  a      | integer |           | not null | generated always as identity
-->  b      | text    |           |          |
\d itest2
-->                            Table "public.itest2"
-->  Column |  Type  | Collation | Nullable |             Default
--> --------+--------+-----------+----------+----------------------------------
-->  a      | bigint |           | not null | generated by default as identity
-->  b      | text   |           |          |
INSERT INTO itest VALUES (1, 'a');
--> ERROR 428C9: cannot insert a non-DEFAULT value into column "a"
--> DETAIL: Column "a" is an identity column defined as GENERATED ALWAYS.
--> HINT: Use OVERRIDING SYSTEM VALUE to override.
INSERT INTO itest VALUES (DEFAULT, 'a') RETURNING a;
--> a
--> 1
--> INSERT 0 1
INSERT INTO itest OVERRIDING SYSTEM VALUE VALUES (10, 'b') RETURNING a;
--> a
--> 10
--> INSERT 0 1
INSERT INTO itest OVERRIDING USER VALUE VALUES (10, 'c') RETURNING a;
--> a
--> 2
--> INSERT 0 1
INSERT INTO itest2 OVERRIDING USER VALUE VALUES (10, 'c') RETURNING a;
--> a
--> 7
--> INSERT 0 1
INSERT INTO itest2 VALUES (10, 'c'), (DEFAULT, 'd') RETURNING a;
--> a
--> 10
--> 12
--> INSERT 0 2
INSERT INTO itest2 (b) VALUES ('x'), ('y') RETURNING a;
--> a
--> 17
--> 22
--> INSERT 0 2
UPDATE itest SET a = 101 WHERE a = 1;
--> ERROR 428C9: column "a" can only be updated to DEFAULT
--> DETAIL: Column "a" is an identity column defined as GENERATED ALWAYS.
UPDATE itest SET a = DEFAULT WHERE a = 1 RETURNING a;
--> a
--> 3
--> UPDATE 1
ALTER TABLE itest ALTER a DROP NOT NULL;
--> ERROR 42601: column "a" of relation "itest" is an identity column
ALTER TABLE itest ALTER a SET DEFAULT 1;
--> ERROR 42601: column "a" of relation "itest" is an identity column
ALTER TABLE itest ALTER b ADD GENERATED ALWAYS AS IDENTITY;
--> ERROR 22023: identity column type must be smallint, integer, or bigint
ALTER TABLE itest ALTER a DROP IDENTITY;
--> ALTER TABLE
ALTER TABLE itest ALTER a DROP IDENTITY;
--> ERROR 55000: column "a" of relation "itest" is not an identity column
ALTER TABLE itest ALTER a DROP IDENTITY IF EXISTS;
--> NOTICE 00000: column "a" of relation "itest" is not an identity column, skipping
--> ALTER TABLE
ALTER TABLE itest ALTER a ADD GENERATED BY DEFAULT AS IDENTITY (START 50);
--> ALTER TABLE
INSERT INTO itest DEFAULT VALUES RETURNING a;
--> a
--> 50
--> INSERT 0 1
ALTER TABLE itest ALTER a RESTART WITH 70;
--> ALTER TABLE
INSERT INTO itest DEFAULT VALUES RETURNING a;
--> a
--> 70
--> INSERT 0 1
DROP SEQUENCE itest_a_seq;
--> ERROR 2BP01: cannot drop sequence itest_a_seq because column a of table itest requires it
--> HINT: You can drop column a of table itest instead.
-- TRUNCATE, foreign keys.
CREATE TABLE pk (a int PRIMARY KEY, b text);
--> CREATE TABLE
CREATE TABLE fk (a int, b int REFERENCES pk ON UPDATE CASCADE ON DELETE SET NULL);
--> CREATE TABLE
CREATE TABLE fk2 (a int PRIMARY KEY, b int CONSTRAINT fk2b REFERENCES pk ON DELETE RESTRICT);
--> CREATE TABLE
INSERT INTO pk VALUES (1, 'a'), (2, 'b'), (3, 'c');
--> INSERT 0 3
INSERT INTO fk VALUES (1, 1), (2, 2), (3, NULL);
--> INSERT 0 3
INSERT INTO fk VALUES (1, 4);
--> ERROR 23503: insert or update on table "fk" violates foreign key constraint "fk_b_fkey"
--> DETAIL: Key (b)=(4) is not present in table "pk".
--> SCHEMA: public
--> TABLE: fk
--> CONSTRAINT: fk_b_fkey
INSERT INTO fk2 VALUES (1, 3), (2, 9);
--> ERROR 23503: insert or update on table "fk2" violates foreign key constraint "fk2b"
--> DETAIL: Key (b)=(9) is not present in table "pk".
--> SCHEMA: public
--> TABLE: fk2
--> CONSTRAINT: fk2b
INSERT INTO fk2 VALUES (1, 3);
--> INSERT 0 1
UPDATE pk SET a = a + 10 WHERE a < 3;
--> UPDATE 2
SELECT * FROM fk ORDER BY 1;
--> a | b
--> 1 | 11
--> 2 | 12
--> 3 | NULL
DELETE FROM pk WHERE a = 3;
--> ERROR 23503: update or delete on table "pk" violates foreign key constraint "fk2b" on table "fk2"
--> DETAIL: Key (a)=(3) is still referenced from table "fk2".
--> SCHEMA: public
--> TABLE: fk2
--> CONSTRAINT: fk2b
DELETE FROM pk WHERE a = 11;
--> DELETE 1
UPDATE pk SET a = 4 WHERE a = 3;
--> ERROR 23503: update or delete on table "pk" violates foreign key constraint "fk2b" on table "fk2"
--> DETAIL: Key (a)=(3) is still referenced from table "fk2".
--> SCHEMA: public
--> TABLE: fk2
--> CONSTRAINT: fk2b
SELECT * FROM fk ORDER BY 1;
--> a | b
--> 1 | NULL
--> 2 | 12
--> 3 | NULL
TRUNCATE pk;
--> ERROR 0A000: cannot truncate a table referenced in a foreign key constraint
--> DETAIL: Table "fk" references "pk".
--> HINT: Truncate table "fk" at the same time, or use TRUNCATE ... CASCADE.
TRUNCATE pk, fk, fk2;
--> TRUNCATE TABLE
DROP TABLE pk;
--> ERROR 2BP01: cannot drop table pk because other objects depend on it
--> DETAIL: constraint fk_b_fkey on table fk depends on table pk
--> constraint fk2b on table fk2 depends on table pk
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
CREATE TABLE fkm (a int, b int, FOREIGN KEY (a, b) REFERENCES pk (a, b));
--> ERROR 42830: there is no unique constraint matching given keys for referenced table "pk"
CREATE TABLE pk2 (a int, b int, PRIMARY KEY (a, b));
--> CREATE TABLE
CREATE TABLE fkf (a int, b int, FOREIGN KEY (a, b) REFERENCES pk2 MATCH FULL);
--> CREATE TABLE
CREATE TABLE fks (a int, b int, FOREIGN KEY (a, b) REFERENCES pk2 MATCH SIMPLE ON DELETE SET NULL (b));
--> CREATE TABLE
CREATE TABLE fkp (a int, b int, FOREIGN KEY (a, b) REFERENCES pk2 MATCH PARTIAL);
--> ERROR 0A000 at 67: MATCH PARTIAL not yet implemented
INSERT INTO pk2 VALUES (1, 1);
--> INSERT 0 1
INSERT INTO fkf VALUES (1, NULL);
--> ERROR 23503: insert or update on table "fkf" violates foreign key constraint "fkf_a_b_fkey"
--> DETAIL: MATCH FULL does not allow mixing of null and nonnull key values.
--> SCHEMA: public
--> TABLE: fkf
--> CONSTRAINT: fkf_a_b_fkey
INSERT INTO fkf VALUES (NULL, NULL), (1, 1);
--> INSERT 0 2
INSERT INTO fks VALUES (1, NULL), (5, NULL), (1, 1);
--> INSERT 0 3
INSERT INTO fks VALUES (5, 5);
--> ERROR 23503: insert or update on table "fks" violates foreign key constraint "fks_a_b_fkey"
--> DETAIL: Key (a, b)=(5, 5) is not present in table "pk2".
--> SCHEMA: public
--> TABLE: fks
--> CONSTRAINT: fks_a_b_fkey
DELETE FROM fkf;
--> DELETE 2
DELETE FROM pk2;
--> DELETE 1
SELECT * FROM fks ORDER BY 1, 2;
--> a | b
--> 1 | NULL
--> 1 | NULL
--> 5 | NULL
\d fks
-->                 Table "public.fks"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  a      | integer |           |          |
-->  b      | integer |           |          |
--> Foreign-key constraints:
-->     "fks_a_b_fkey" FOREIGN KEY (a, b) REFERENCES pk2(a, b) ON DELETE SET NULL (b)
\d pk2
-->                 Table "public.pk2"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  a      | integer |           | not null |
-->  b      | integer |           | not null |
--> Indexes:
-->     "pk2_pkey" PRIMARY KEY, btree (a, b)
--> Referenced by:
-->     TABLE "fkf" CONSTRAINT "fkf_a_b_fkey" FOREIGN KEY (a, b) REFERENCES pk2(a, b) MATCH FULL
-->     TABLE "fks" CONSTRAINT "fks_a_b_fkey" FOREIGN KEY (a, b) REFERENCES pk2(a, b) ON DELETE SET NULL (b)
