-- Partial indexes and indexes on expressions.
CREATE TABLE users (id int PRIMARY KEY, name text, email varchar(40), active boolean DEFAULT true, age int, deleted_at timestamp);
--> CREATE TABLE
INSERT INTO users SELECT i, 'User ' || i, 'U' || i || '@example.org', i % 3 <> 0, i % 50, CASE WHEN i % 7 = 0 THEN timestamp '2024-01-01' END FROM generate_series(1, 200) i;
--> INSERT 0 200
CREATE INDEX ON users (lower(name));
--> CREATE INDEX
CREATE INDEX ON users ((age + 1), (age * 2) DESC);
--> CREATE INDEX
CREATE UNIQUE INDEX users_email ON users (lower(email)) WHERE deleted_at IS NULL;
--> CREATE INDEX
CREATE INDEX active_age ON users (age) INCLUDE (name) WHERE active AND age > 10;
--> CREATE INDEX
CREATE INDEX ON users ((name || ' <' || email || '>'));
--> CREATE INDEX
CREATE INDEX ON users (upper(name), lower(email), (age));
--> CREATE INDEX
CREATE INDEX ON users (COALESCE(name, email::text), (CASE WHEN active THEN 1 ELSE 0 END));
--> CREATE INDEX
\d users
-->                            Table "public.users"
-->    Column   |            Type             | Collation | Nullable | Default
--> ------------+-----------------------------+-----------+----------+---------
-->  id         | integer                     |           | not null |
-->  name       | text                        |           |          |
-->  email      | character varying(40)       |           |          |
-->  active     | boolean                     |           |          | true
-->  age        | integer                     |           |          |
-->  deleted_at | timestamp without time zone |           |          |
--> Indexes:
-->     "users_pkey" PRIMARY KEY, btree (id)
-->     "active_age" btree (age) INCLUDE (name) WHERE active AND age > 10
-->     "users_coalesce_case_idx" btree (COALESCE(name, email::text), (
--> CASE
-->     WHEN active THEN 1
-->     ELSE 0
--> END))
-->     "users_email" UNIQUE, btree (lower(email::text)) WHERE deleted_at IS NULL
-->     "users_expr_expr1_idx" btree ((age + 1), (age * 2) DESC)
-->     "users_expr_idx" btree ((((name || ' <'::text) || email::text) || '>'::text))
-->     "users_lower_idx" btree (lower(name))
-->     "users_upper_lower_age_idx" btree (upper(name), lower(email::text), age)
\d users_lower_idx
-->    Index "public.users_lower_idx"
-->  Column | Type | Key? | Definition
--> --------+------+------+-------------
-->  lower  | text | yes  | lower(name)
--> btree, for table "public.users"
\d users_expr_expr1_idx
-->  Index "public.users_expr_expr1_idx"
-->  Column |  Type   | Key? | Definition
--> --------+---------+------+------------
-->  expr   | integer | yes  | (age + 1)
-->  expr1  | integer | yes  | (age * 2)
--> btree, for table "public.users"
\d active_age
-->       Index "public.active_age"
-->  Column |  Type   | Key? | Definition
--> --------+---------+------+------------
-->  age    | integer | yes  | age
-->  name   | text    | no   | name
--> btree, for table "public.users", predicate (active AND age > 10)
SELECT indexname, indexdef FROM pg_indexes WHERE tablename = 'users' AND indexname <> 'users_coalesce_case_idx' ORDER BY 1;
--> indexname | indexdef
--> active_age | CREATE INDEX active_age ON public.users USING btree (age) INCLUDE (name) WHERE (active AND (age > 10))
--> users_email | CREATE UNIQUE INDEX users_email ON public.users USING btree (lower((email)::text)) WHERE (deleted_at IS NULL)
--> users_expr_expr1_idx | CREATE INDEX users_expr_expr1_idx ON public.users USING btree (((age + 1)), ((age * 2)) DESC)
--> users_expr_idx | CREATE INDEX users_expr_idx ON public.users USING btree (((((name || ' <'::text) || (email)::text) || '>'::text)))
--> users_lower_idx | CREATE INDEX users_lower_idx ON public.users USING btree (lower(name))
--> users_pkey | CREATE UNIQUE INDEX users_pkey ON public.users USING btree (id)
--> users_upper_lower_age_idx | CREATE INDEX users_upper_lower_age_idx ON public.users USING btree (upper(name), lower((email)::text), age)
SELECT pg_get_indexdef('users_coalesce_case_idx'::regclass);
--> pg_get_indexdef
--> CREATE INDEX users_coalesce_case_idx ON public.users USING btree (COALESCE(name, (email)::text), (
--> CASE
-->     WHEN active THEN 1
-->     ELSE 0
--> END))
SELECT c.relname, i.indkey, i.indnatts, i.indnkeyatts, pg_get_expr(i.indpred, i.indrelid) AS predicate, i.indexprs IS NULL AS plain
FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid WHERE i.indrelid = 'users'::regclass ORDER BY 1;
--> relname | indkey | indnatts | indnkeyatts | predicate | plain
--> active_age | 5 2 | 2 | 1 | (active AND (age > 10)) | t
--> users_coalesce_case_idx | 0 0 | 2 | 2 | NULL | f
--> users_email | 0 | 1 | 1 | (deleted_at IS NULL) | f
--> users_expr_expr1_idx | 0 0 | 2 | 2 | NULL | f
--> users_expr_idx | 0 | 1 | 1 | NULL | f
--> users_lower_idx | 0 | 1 | 1 | NULL | f
--> users_pkey | 1 | 1 | 1 | NULL | t
--> users_upper_lower_age_idx | 0 0 5 | 3 | 3 | NULL | f
SELECT pg_get_indexdef('users_email'::regclass), pg_get_indexdef('users_email'::regclass, 1, false), pg_get_indexdef('users_expr_expr1_idx'::regclass, 2, true);
--> pg_get_indexdef | pg_get_indexdef | pg_get_indexdef
--> CREATE UNIQUE INDEX users_email ON public.users USING btree (lower((email)::text)) WHERE (deleted_at IS NULL) | lower((email)::text) | (age * 2)
SELECT id, name FROM users WHERE lower(name) = 'user 17';
--> id | name
--> 17 | User 17
SELECT id, age FROM users WHERE age + 1 = 18 ORDER BY id;
--> id | age
--> 17 | 17
--> 67 | 17
--> 117 | 17
--> 167 | 17
SELECT id FROM users WHERE age + 1 IN (3, 4) AND id < 60 ORDER BY id;
--> id
--> 2
--> 3
--> 52
--> 53
SELECT count(*) FROM users WHERE active AND age > 10;
--> count
--> 104
SELECT count(*) FROM users WHERE active AND age = 20;
--> count
--> 3
SELECT count(*) FROM users WHERE age = 20;
--> count
--> 4
SELECT id FROM users WHERE active AND age BETWEEN 20 AND 22 AND id < 100 ORDER BY id;
--> id
--> 20
--> 22
--> 70
--> 71
SELECT id FROM users WHERE lower(email) = 'u5@example.org' AND deleted_at IS NULL;
--> id
--> 5
SELECT id FROM users WHERE lower(email) = 'u7@example.org' AND deleted_at IS NULL;
--> id
SELECT id FROM users WHERE lower(email) = 'u7@example.org';
--> id
--> 7
-- Uniqueness applies only to the rows in the index.
INSERT INTO users VALUES (1001, 'x', 'u5@EXAMPLE.org');
--> ERROR 23505: duplicate key value violates unique constraint "users_email"
--> DETAIL: Key (lower(email::text))=(u5@example.org) already exists.
INSERT INTO users VALUES (1001, 'x', 'u7@EXAMPLE.org');
--> INSERT 0 1
INSERT INTO users VALUES (1002, 'x', 'u7@example.ORG');
--> ERROR 23505: duplicate key value violates unique constraint "users_email"
--> DETAIL: Key (lower(email::text))=(u7@example.org) already exists.
UPDATE users SET deleted_at = NULL WHERE id = 7;
--> ERROR 23505: duplicate key value violates unique constraint "users_email"
--> DETAIL: Key (lower(email::text))=(u7@example.org) already exists.
UPDATE users SET deleted_at = now() WHERE id = 1001;
--> UPDATE 1
UPDATE users SET deleted_at = NULL WHERE id = 7;
--> UPDATE 1
UPDATE users SET email = upper(email) WHERE id < 10;
--> UPDATE 9
SELECT id FROM users WHERE lower(email) = 'u7@example.org' AND deleted_at IS NULL;
--> id
--> 7
DELETE FROM users WHERE id = 7;
--> DELETE 1
UPDATE users SET deleted_at = NULL WHERE id = 1001;
--> UPDATE 1
-- As arbiters of ON CONFLICT.
INSERT INTO users (id, name, email) VALUES (2001, 'again', 'U5@example.org') ON CONFLICT (lower(email)) WHERE deleted_at IS NULL DO UPDATE SET name = excluded.name RETURNING id, name;
--> id | name
--> 5 | again
--> INSERT 0 1
INSERT INTO users (id, name, email) VALUES (2001, 'again', 'U5@example.org') ON CONFLICT (lower(email)) WHERE deleted_at IS NULL AND age > 3 DO NOTHING RETURNING id, name;
--> id | name
--> INSERT 0 0
INSERT INTO users (id, name, email) VALUES (2001, 'again', 'U5@example.org') ON CONFLICT (lower(email)) DO NOTHING;
--> ERROR 42P10: there is no unique or exclusion constraint matching the ON CONFLICT specification
INSERT INTO users (id, name, email) VALUES (2001, 'again', 'U5@example.org') ON CONFLICT (email) WHERE deleted_at IS NULL DO NOTHING;
--> ERROR 42P10: there is no unique or exclusion constraint matching the ON CONFLICT specification
INSERT INTO users (id, name, email) VALUES (2001, 'again', 'U5@example.org') ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO users (id, name, email) VALUES (2001, 'new', 'U2001@example.org'), (2002, 'newer', 'u2001@example.org') ON CONFLICT (lower(email)) WHERE deleted_at IS NULL DO NOTHING;
--> INSERT 0 1
INSERT INTO users (id, name, email) VALUES (2003, 'a', 'a@b'), (2004, 'b', 'A@B') ON CONFLICT (lower(email)) WHERE deleted_at IS NULL DO UPDATE SET name = 'twice';
--> ERROR 21000: ON CONFLICT DO UPDATE command cannot affect row a second time
--> HINT: Ensure that no rows proposed for insertion within the same command have duplicate constrained values.
SELECT id, name, email FROM users WHERE id > 2000 OR id = 5 ORDER BY id;
--> id | name | email
--> 5 | again | U5@EXAMPLE.ORG
--> 2001 | new | U2001@example.org
CREATE TABLE plain (a int, b text);
--> CREATE TABLE
CREATE UNIQUE INDEX ON plain ((a % 10));
--> CREATE INDEX
INSERT INTO plain VALUES (1, 'one'), (2, 'two');
--> INSERT 0 2
INSERT INTO plain VALUES (11, 'eleven');
--> ERROR 23505: duplicate key value violates unique constraint "plain_expr_idx"
--> DETAIL: Key ((a % 10))=(1) already exists.
INSERT INTO plain VALUES (11, 'eleven') ON CONFLICT ((a % 10)) DO UPDATE SET a = excluded.a, b = plain.b || excluded.b RETURNING *;
--> a | b
--> 11 | oneeleven
--> INSERT 0 1
SELECT * FROM plain WHERE a % 10 = 1;
--> a | b
--> 11 | oneeleven
INSERT INTO plain VALUES (NULL, 'x'), (NULL, 'y');
--> INSERT 0 2
SELECT * FROM plain ORDER BY a, b;
--> a | b
--> 2 | two
--> 11 | oneeleven
--> NULL | x
--> NULL | y
CREATE UNIQUE INDEX plain_b ON plain (b) WHERE a > 100;
--> CREATE INDEX
INSERT INTO plain VALUES (103, 'two'), (204, 'two');
--> ERROR 23505: duplicate key value violates unique constraint "plain_b"
--> DETAIL: Key (b)=(two) already exists.
INSERT INTO plain VALUES (103, 'two'), (204, 'three');
--> INSERT 0 2
UPDATE plain SET b = 'three' WHERE a = 103;
--> ERROR 23505: duplicate key value violates unique constraint "plain_b"
--> DETAIL: Key (b)=(three) already exists.
-- errors
CREATE INDEX ON plain ((random()));
--> ERROR 42P17: functions in index expression must be marked IMMUTABLE
CREATE INDEX ON plain (a) WHERE b;
--> ERROR 42804 at 33: argument of WHERE must be type boolean, not type text
CREATE INDEX ON plain (a) WHERE random() > 0.5;
--> ERROR 42P17: functions in index predicate must be marked IMMUTABLE
CREATE TABLE moments (at timestamptz, local timestamp, on_day date, amount int);
--> CREATE TABLE
CREATE INDEX ON moments ((at::date));
--> ERROR 42P17: functions in index expression must be marked IMMUTABLE
CREATE INDEX ON moments ((local::timestamptz));
--> ERROR 42P17: functions in index expression must be marked IMMUTABLE
CREATE INDEX ON moments (amount) WHERE at::time > '12:00';
--> ERROR 42P17: functions in index predicate must be marked IMMUTABLE
CREATE INDEX ON moments ((amount::money));
--> ERROR 42P17: functions in index expression must be marked IMMUTABLE
CREATE INDEX ON moments ((local::date));
--> CREATE INDEX
CREATE INDEX ON plain ((SELECT 1));
--> ERROR 42601 at 25: syntax error at or near "SELECT"
CREATE INDEX ON plain (a) WHERE a = (SELECT 1);
--> ERROR 0A000 at 37: cannot use subquery in index predicate
CREATE INDEX ON plain (sum(a));
--> ERROR 42803 at 24: aggregate functions are not allowed in index expressions
CREATE INDEX ON plain (a) WHERE nothing = 1;
--> ERROR 42703 at 33: column "nothing" does not exist
CREATE INDEX ON plain (lower(nothing));
--> ERROR 42703 at 30: column "nothing" does not exist
CREATE INDEX ON plain ((b::json));
--> ERROR 42704: data type json has no default operator class for access method "btree"
--> HINT: You must specify an operator class for the index or define a default operator class for the data type.
CREATE UNIQUE INDEX ON plain (length(b));
--> ERROR 23505: could not create unique index "plain_length_idx"
--> DETAIL: Key (length(b))=(1) is duplicated.
CREATE INDEX ON plain ((1 / (a - 1)));
--> CREATE INDEX
SELECT a, b FROM plain ORDER BY a, b;
--> a | b
--> 2 | two
--> 11 | oneeleven
--> 103 | two
--> 204 | three
--> NULL | x
--> NULL | y
DELETE FROM plain WHERE a = 11;
--> DELETE 1
INSERT INTO plain VALUES (1, 'fails');
--> ERROR 22012: division by zero
-- Effects of ALTER TABLE on these indexes.
ALTER TABLE users RENAME COLUMN age TO years;
--> ALTER TABLE
ALTER TABLE users RENAME COLUMN name TO "full name";
--> ALTER TABLE
ALTER TABLE users RENAME TO people;
--> ALTER TABLE
\d people
-->                            Table "public.people"
-->    Column   |            Type             | Collation | Nullable | Default
--> ------------+-----------------------------+-----------+----------+---------
-->  id         | integer                     |           | not null |
-->  full name  | text                        |           |          |
-->  email      | character varying(40)       |           |          |
-->  active     | boolean                     |           |          | true
-->  years      | integer                     |           |          |
-->  deleted_at | timestamp without time zone |           |          |
--> Indexes:
-->     "users_pkey" PRIMARY KEY, btree (id)
-->     "active_age" btree (years) INCLUDE ("full name") WHERE active AND years > 10
-->     "users_coalesce_case_idx" btree (COALESCE("full name", email::text), (
--> CASE
-->     WHEN active THEN 1
-->     ELSE 0
--> END))
-->     "users_email" UNIQUE, btree (lower(email::text)) WHERE deleted_at IS NULL
-->     "users_expr_expr1_idx" btree ((years + 1), (years * 2) DESC)
-->     "users_expr_idx" btree (((("full name" || ' <'::text) || email::text) || '>'::text))
-->     "users_lower_idx" btree (lower("full name"))
-->     "users_upper_lower_age_idx" btree (upper("full name"), lower(email::text), years)
SELECT count(*) FROM people WHERE active AND years > 10;
--> count
--> 104
ALTER TABLE people DROP COLUMN email;
--> ALTER TABLE
\d people
-->                            Table "public.people"
-->    Column   |            Type             | Collation | Nullable | Default
--> ------------+-----------------------------+-----------+----------+---------
-->  id         | integer                     |           | not null |
-->  full name  | text                        |           |          |
-->  active     | boolean                     |           |          | true
-->  years      | integer                     |           |          |
-->  deleted_at | timestamp without time zone |           |          |
--> Indexes:
-->     "users_pkey" PRIMARY KEY, btree (id)
-->     "active_age" btree (years) INCLUDE ("full name") WHERE active AND years > 10
-->     "users_expr_expr1_idx" btree ((years + 1), (years * 2) DESC)
-->     "users_lower_idx" btree (lower("full name"))
ALTER TABLE people ALTER COLUMN years TYPE bigint;
--> ALTER TABLE
\d people
-->                            Table "public.people"
-->    Column   |            Type             | Collation | Nullable | Default
--> ------------+-----------------------------+-----------+----------+---------
-->  id         | integer                     |           | not null |
-->  full name  | text                        |           |          |
-->  active     | boolean                     |           |          | true
-->  years      | bigint                      |           |          |
-->  deleted_at | timestamp without time zone |           |          |
--> Indexes:
-->     "users_pkey" PRIMARY KEY, btree (id)
-->     "active_age" btree (years) INCLUDE ("full name") WHERE active AND years > 10
-->     "users_expr_expr1_idx" btree ((years + 1), (years * 2) DESC)
-->     "users_lower_idx" btree (lower("full name"))
SELECT id FROM people WHERE years + 1 = 18 AND id < 100 ORDER BY id;
--> id
--> 17
--> 67
DROP INDEX users_lower_idx;
--> DROP INDEX
CREATE TABLE copy (LIKE people INCLUDING INDEXES);
--> CREATE TABLE
\d copy
-->                             Table "public.copy"
-->    Column   |            Type             | Collation | Nullable | Default
--> ------------+-----------------------------+-----------+----------+---------
-->  id         | integer                     |           | not null |
-->  full name  | text                        |           |          |
-->  active     | boolean                     |           |          |
-->  years      | bigint                      |           |          |
-->  deleted_at | timestamp without time zone |           |          |
--> Indexes:
-->     "copy_pkey" PRIMARY KEY, btree (id)
-->     "copy_expr_expr1_idx" btree ((years + 1), (years * 2) DESC)
-->     "copy_years_full name_idx" btree (years) INCLUDE ("full name") WHERE active AND years > 10
INSERT INTO copy (id, "full name", years) VALUES (1, 'Ada', 36);
--> INSERT 0 1
SELECT id FROM copy WHERE years + 1 = 37;
--> id
--> 1
TRUNCATE people;
--> TRUNCATE TABLE
INSERT INTO people (id, "full name", years) VALUES (1, 'Ada', 36);
--> INSERT 0 1
SELECT id FROM people WHERE years + 1 = 37;
--> id
--> 1
BEGIN;
--> BEGIN
CREATE INDEX rolled_back ON people (length("full name"));
--> CREATE INDEX
ROLLBACK;
--> ROLLBACK
INSERT INTO people (id, "full name", years) VALUES (2, 'Bob', 36);
--> INSERT 0 1
-- Foreign keys cannot reference them.
CREATE TABLE parent (id int, code text);
--> CREATE TABLE
CREATE UNIQUE INDEX ON parent (code) WHERE id > 0;
--> CREATE INDEX
CREATE TABLE child (code text REFERENCES parent (code));
--> ERROR 42830: there is no unique constraint matching given keys for referenced table "parent"
-- Referential actions maintain them.
\set SHOW_CONTEXT never
CREATE TABLE owner (id int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE pet (id int PRIMARY KEY, owner int REFERENCES owner ON UPDATE CASCADE ON DELETE SET NULL, CHECK (owner <> 13));
--> CREATE TABLE
CREATE UNIQUE INDEX ON pet ((owner * 10));
--> CREATE INDEX
CREATE INDEX homeless ON pet (id) WHERE owner IS NULL;
--> CREATE INDEX
INSERT INTO owner VALUES (1), (2);
--> INSERT 0 2
INSERT INTO pet VALUES (1, 1), (2, 2);
--> INSERT 0 2
UPDATE owner SET id = 13 WHERE id = 1;
--> ERROR 23514: new row for relation "pet" violates check constraint "pet_owner_check"
--> DETAIL: Failing row contains (1, 13).
UPDATE owner SET id = 3 WHERE id = 1;
--> UPDATE 1
SELECT * FROM pet WHERE owner * 10 = 30;
--> id | owner
--> 1 | 3
DELETE FROM owner WHERE id = 3;
--> DELETE 1
SELECT * FROM pet WHERE owner IS NULL;
--> id | owner
--> 1 | NULL
SELECT * FROM pet WHERE owner * 10 = 30;
--> id | owner
COPY pet FROM STDIN;
3	\N
4	2
\.
--> ERROR 23505: duplicate key value violates unique constraint "pet_expr_idx"
--> DETAIL: Key ((owner * 10))=(20) already exists.
COPY pet FROM STDIN;
3	\N
\.
--> COPY 1
SELECT * FROM pet WHERE owner IS NULL ORDER BY id;
--> id | owner
--> 1 | NULL
--> 3 | NULL
