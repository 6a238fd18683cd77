-- Partial indexes and indexes on expressions.
CREATE TABLE users (id int PRIMARY KEY, name text, email varchar(40), active boolean DEFAULT true, age int, deleted_at timestamp);
INSERT INTO users SELECT i, 'User ' || i, 'U' || i || '@example.org', i % 3 <> 0, i % 50, CASE WHEN i % 7 = 0 THEN timestamp '2024-01-01' END FROM generate_series(1, 200) i;
CREATE INDEX ON users (lower(name));
CREATE INDEX ON users ((age + 1), (age * 2) DESC);
CREATE UNIQUE INDEX users_email ON users (lower(email)) WHERE deleted_at IS NULL;
CREATE INDEX active_age ON users (age) INCLUDE (name) WHERE active AND age > 10;
CREATE INDEX ON users ((name || ' <' || email || '>'));
CREATE INDEX ON users (upper(name), lower(email), (age));
CREATE INDEX ON users (COALESCE(name, email::text), (CASE WHEN active THEN 1 ELSE 0 END));
\d users
\d users_lower_idx
\d users_expr_expr1_idx
\d active_age
SELECT indexname, indexdef FROM pg_indexes WHERE tablename = 'users' AND indexname <> 'users_coalesce_case_idx' ORDER BY 1;
SELECT pg_get_indexdef('users_coalesce_case_idx'::regclass);
SELECT c.relname, i.indkey, i.indnatts, i.indnkeyatts, pg_get_expr(i.indpred, i.indrelid) AS predicate, i.indexprs IS NULL AS plain
FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid WHERE i.indrelid = 'users'::regclass ORDER BY 1;
SELECT pg_get_indexdef('users_email'::regclass), pg_get_indexdef('users_email'::regclass, 1, false), pg_get_indexdef('users_expr_expr1_idx'::regclass, 2, true);
SELECT id, name FROM users WHERE lower(name) = 'user 17';
SELECT id, age FROM users WHERE age + 1 = 18 ORDER BY id;
SELECT id FROM users WHERE age + 1 IN (3, 4) AND id < 60 ORDER BY id;
SELECT count(*) FROM users WHERE active AND age > 10;
SELECT count(*) FROM users WHERE active AND age = 20;
SELECT count(*) FROM users WHERE age = 20;
SELECT id FROM users WHERE active AND age BETWEEN 20 AND 22 AND id < 100 ORDER BY id;
SELECT id FROM users WHERE lower(email) = 'u5@example.org' AND deleted_at IS NULL;
SELECT id FROM users WHERE lower(email) = 'u7@example.org' AND deleted_at IS NULL;
SELECT id FROM users WHERE lower(email) = 'u7@example.org';
-- Uniqueness applies only to the rows in the index.
INSERT INTO users VALUES (1001, 'x', 'u5@EXAMPLE.org');
INSERT INTO users VALUES (1001, 'x', 'u7@EXAMPLE.org');
INSERT INTO users VALUES (1002, 'x', 'u7@example.ORG');
UPDATE users SET deleted_at = NULL WHERE id = 7;
UPDATE users SET deleted_at = now() WHERE id = 1001;
UPDATE users SET deleted_at = NULL WHERE id = 7;
UPDATE users SET email = upper(email) WHERE id < 10;
SELECT id FROM users WHERE lower(email) = 'u7@example.org' AND deleted_at IS NULL;
DELETE FROM users WHERE id = 7;
UPDATE users SET deleted_at = NULL WHERE id = 1001;
-- As arbiters of ON CONFLICT.
INSERT INTO users (id, name, email) VALUES (2001, 'again', 'U5@example.org') ON CONFLICT (lower(email)) WHERE deleted_at IS NULL DO UPDATE SET name = excluded.name RETURNING id, name;
INSERT INTO users (id, name, email) VALUES (2001, 'again', 'U5@example.org') ON CONFLICT (lower(email)) WHERE deleted_at IS NULL AND age > 3 DO NOTHING RETURNING id, name;
INSERT INTO users (id, name, email) VALUES (2001, 'again', 'U5@example.org') ON CONFLICT (lower(email)) DO NOTHING;
INSERT INTO users (id, name, email) VALUES (2001, 'again', 'U5@example.org') ON CONFLICT (email) WHERE deleted_at IS NULL DO NOTHING;
INSERT INTO users (id, name, email) VALUES (2001, 'again', 'U5@example.org') ON CONFLICT DO NOTHING;
INSERT INTO users (id, name, email) VALUES (2001, 'new', 'U2001@example.org'), (2002, 'newer', 'u2001@example.org') ON CONFLICT (lower(email)) WHERE deleted_at IS NULL DO NOTHING;
INSERT INTO users (id, name, email) VALUES (2003, 'a', 'a@b'), (2004, 'b', 'A@B') ON CONFLICT (lower(email)) WHERE deleted_at IS NULL DO UPDATE SET name = 'twice';
SELECT id, name, email FROM users WHERE id > 2000 OR id = 5 ORDER BY id;
CREATE TABLE plain (a int, b text);
CREATE UNIQUE INDEX ON plain ((a % 10));
INSERT INTO plain VALUES (1, 'one'), (2, 'two');
INSERT INTO plain VALUES (11, 'eleven');
INSERT INTO plain VALUES (11, 'eleven') ON CONFLICT ((a % 10)) DO UPDATE SET a = excluded.a, b = plain.b || excluded.b RETURNING *;
SELECT * FROM plain WHERE a % 10 = 1;
INSERT INTO plain VALUES (NULL, 'x'), (NULL, 'y');
SELECT * FROM plain ORDER BY a, b;
CREATE UNIQUE INDEX plain_b ON plain (b) WHERE a > 100;
INSERT INTO plain VALUES (103, 'two'), (204, 'two');
INSERT INTO plain VALUES (103, 'two'), (204, 'three');
UPDATE plain SET b = 'three' WHERE a = 103;
-- errors
CREATE INDEX ON plain ((random()));
CREATE INDEX ON plain (a) WHERE b;
CREATE INDEX ON plain (a) WHERE random() > 0.5;
CREATE TABLE moments (at timestamptz, local timestamp, on_day date, amount int);
CREATE INDEX ON moments ((at::date));
CREATE INDEX ON moments ((local::timestamptz));
CREATE INDEX ON moments (amount) WHERE at::time > '12:00';
CREATE INDEX ON moments ((amount::money));
CREATE INDEX ON moments ((local::date));
CREATE INDEX ON plain ((SELECT 1));
CREATE INDEX ON plain (a) WHERE a = (SELECT 1);
CREATE INDEX ON plain (sum(a));
CREATE INDEX ON plain (a) WHERE nothing = 1;
CREATE INDEX ON plain (lower(nothing));
CREATE INDEX ON plain ((b::json));
CREATE UNIQUE INDEX ON plain (length(b));
CREATE INDEX ON plain ((1 / (a - 1)));
SELECT a, b FROM plain ORDER BY a, b;
DELETE FROM plain WHERE a = 11;
INSERT INTO plain VALUES (1, 'fails');
-- Effects of ALTER TABLE on these indexes.
ALTER TABLE users RENAME COLUMN age TO years;
ALTER TABLE users RENAME COLUMN name TO "full name";
ALTER TABLE users RENAME TO people;
\d people
SELECT count(*) FROM people WHERE active AND years > 10;
ALTER TABLE people DROP COLUMN email;
\d people
ALTER TABLE people ALTER COLUMN years TYPE bigint;
\d people
SELECT id FROM people WHERE years + 1 = 18 AND id < 100 ORDER BY id;
DROP INDEX users_lower_idx;
CREATE TABLE copy (LIKE people INCLUDING INDEXES);
\d copy
INSERT INTO copy (id, "full name", years) VALUES (1, 'Ada', 36);
SELECT id FROM copy WHERE years + 1 = 37;
TRUNCATE people;
INSERT INTO people (id, "full name", years) VALUES (1, 'Ada', 36);
SELECT id FROM people WHERE years + 1 = 37;
BEGIN;
CREATE INDEX rolled_back ON people (length("full name"));
ROLLBACK;
INSERT INTO people (id, "full name", years) VALUES (2, 'Bob', 36);
-- Foreign keys cannot reference them.
CREATE TABLE parent (id int, code text);
CREATE UNIQUE INDEX ON parent (code) WHERE id > 0;
CREATE TABLE child (code text REFERENCES parent (code));
-- Referential actions maintain them.
\set SHOW_CONTEXT never
CREATE TABLE owner (id int PRIMARY KEY);
CREATE TABLE pet (id int PRIMARY KEY, owner int REFERENCES owner ON UPDATE CASCADE ON DELETE SET NULL, CHECK (owner <> 13));
CREATE UNIQUE INDEX ON pet ((owner * 10));
CREATE INDEX homeless ON pet (id) WHERE owner IS NULL;
INSERT INTO owner VALUES (1), (2);
INSERT INTO pet VALUES (1, 1), (2, 2);
UPDATE owner SET id = 13 WHERE id = 1;
UPDATE owner SET id = 3 WHERE id = 1;
SELECT * FROM pet WHERE owner * 10 = 30;
DELETE FROM owner WHERE id = 3;
SELECT * FROM pet WHERE owner IS NULL;
SELECT * FROM pet WHERE owner * 10 = 30;
COPY pet FROM STDIN;
3	\N
4	2
\.
COPY pet FROM STDIN;
3	\N
\.
SELECT * FROM pet WHERE owner IS NULL ORDER BY id;
