-- User-defined functions in views, defaults, constraints, generated columns, indexes and policies.
CREATE SCHEMA lib;
--> CREATE SCHEMA
CREATE FUNCTION lib.norm(t text, pad text DEFAULT '') RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT lower(t) || pad';
--> CREATE FUNCTION
CREATE FUNCTION small(n int) RETURNS boolean LANGUAGE sql IMMUTABLE AS 'SELECT n < 100';
--> CREATE FUNCTION
CREATE FUNCTION total(VARIADIC n int[]) RETURNS bigint LANGUAGE sql IMMUTABLE AS 'SELECT sum(x) FROM unnest(n) x';
--> CREATE FUNCTION
CREATE FUNCTION upto(n int, OUT i int, OUT square int) RETURNS SETOF record LANGUAGE sql AS 'SELECT i, i * i FROM generate_series(1, n) i';
--> CREATE FUNCTION
CREATE FUNCTION shaky(n int) RETURNS int LANGUAGE sql AS 'SELECT n + (random() * 0)::int';
--> CREATE FUNCTION
CREATE DOMAIN little AS int CHECK (small(VALUE));
--> CREATE DOMAIN
CREATE TABLE word (id int PRIMARY KEY CHECK (small(id)), w text DEFAULT lib.norm('NONE'), n little, s bigint GENERATED ALWAYS AS (total(id, 1)) STORED);
--> CREATE TABLE
CREATE UNIQUE INDEX word_norm ON word (lib.norm(w)) WHERE small(id);
--> CREATE INDEX
CREATE INDEX ON word (shaky(id));
--> ERROR 42P17: functions in index expression must be marked IMMUTABLE
CREATE VIEW shown AS SELECT lib.norm(pad => '!', t => w), total(id, n), u.square FROM word, upto(id) u;
--> CREATE VIEW
CREATE POLICY few ON word USING (small(id));
--> CREATE POLICY
SELECT pg_get_viewdef('shown'), pg_get_indexdef('word_norm'::regclass);
--> pg_get_viewdef | pg_get_indexdef
-->  SELECT lib.norm(pad => '!'::text, t => word.w) AS norm,
-->     total(VARIADIC ARRAY[word.id, (word.n)::integer]) AS total,
-->     u.square
-->    FROM word,
-->     LATERAL upto(word.id) u(i, square); | CREATE UNIQUE INDEX word_norm ON public.word USING btree (lib.norm(w)) WHERE small(id)
ALTER FUNCTION lib.norm RENAME TO "Normal";
--> ALTER FUNCTION
ALTER SCHEMA lib RENAME TO library;
--> ALTER SCHEMA
ALTER FUNCTION small SET SCHEMA library;
--> ALTER FUNCTION
CREATE FUNCTION small(n int) RETURNS boolean LANGUAGE sql AS 'SELECT false';
--> CREATE FUNCTION
SELECT pg_get_viewdef('shown'), definition LIKE '%library."Normal"(pad%' FROM pg_views WHERE viewname = 'shown';
--> pg_get_viewdef | ?column?
-->  SELECT library."Normal"(pad => '!'::text, t => word.w) AS norm,
-->     total(VARIADIC ARRAY[word.id, (word.n)::integer]) AS total,
-->     u.square
-->    FROM word,
-->     LATERAL upto(word.id) u(i, square); | t
SELECT indexdef FROM pg_indexes WHERE indexname = 'word_norm';
--> indexdef
--> CREATE UNIQUE INDEX word_norm ON public.word USING btree (library."Normal"(w)) WHERE library.small(id)
SELECT column_default, generation_expression FROM information_schema.columns WHERE table_name = 'word' ORDER BY ordinal_position;
--> column_default | generation_expression
--> NULL | NULL
--> library."Normal"('NONE'::text) | NULL
--> NULL | NULL
--> NULL | total(VARIADIC ARRAY[id, 1])
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname IN ('word_id_check', 'little_check') ORDER BY 1;
--> pg_get_constraintdef
--> CHECK (library.small(VALUE))
--> CHECK (library.small(id))
SELECT qual FROM pg_policies;
--> qual
--> library.small(id)
SELECT classid::regclass::text, count(*) FROM pg_depend WHERE refobjid = 'library.small'::regproc AND refclassid = 'pg_proc'::regclass GROUP BY 1 ORDER BY 1;
--> classid | count
--> pg_class | 1
--> pg_constraint | 2
--> pg_policy | 1
-- Calls.
INSERT INTO word (id, w, n) VALUES (1, 'One', 5), (2, DEFAULT, 6) RETURNING *;
--> id | w | n | s
--> 1 | One | 5 | 2
--> 2 | none | 6 | 3
--> INSERT 0 2
SET search_path = public, library;
--> SET
INSERT INTO word (id, w) VALUES (3, 'ONE');
--> ERROR 23505: duplicate key value violates unique constraint "word_norm"
--> DETAIL: Key ("Normal"(w))=(one) already exists.
RESET search_path;
--> RESET
INSERT INTO word (id) VALUES (100);
--> ERROR 23514: new row for relation "word" violates check constraint "word_id_check"
--> DETAIL: Failing row contains (100, none, null, 101).
INSERT INTO word (id, n) VALUES (4, 100);
--> ERROR 23514: value for domain little violates check constraint "little_check"
SELECT * FROM shown ORDER BY 1, 3;
--> norm | total | square
--> none! | 8 | 1
--> none! | 8 | 4
--> one! | 6 | 1
SELECT id FROM word WHERE library."Normal"(w) = 'one' AND library.small(id);
--> id
--> 1
CREATE INDEX CONCURRENTLY word_total ON word (total(id, n));
--> CREATE INDEX
SELECT id FROM word WHERE total(id, n) = 8;
--> id
--> 2
ALTER TABLE word ADD CHECK (total(id, n) < 8);
--> ERROR 23514: check constraint "word_check" of relation "word" is violated by some row
ALTER TABLE word ADD COLUMN r int DEFAULT shaky(3);
--> ALTER TABLE
ALTER TABLE word ALTER r TYPE bigint USING total(r, r);
--> ALTER TABLE
CREATE MATERIALIZED VIEW kept AS SELECT shaky(id) FROM word;
--> SELECT 2
UPDATE word SET id = id + 10;
--> UPDATE 2
REFRESH MATERIALIZED VIEW kept;
--> REFRESH MATERIALIZED VIEW
SELECT * FROM kept ORDER BY 1;
--> shaky
--> 11
--> 12
SELECT * FROM word ORDER BY id;
--> id | w | n | s | r
--> 11 | One | 5 | 12 | 6
--> 12 | none | 6 | 13 | 6
-- A change of a column's type resolves the calls again.
CREATE TABLE retyped (n int CHECK (small(n) IS NOT NULL));
--> CREATE TABLE
ALTER TABLE retyped ALTER n TYPE bigint;
--> ERROR 42883: function small(bigint) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
CREATE FUNCTION small(n bigint) RETURNS boolean RETURN true;
--> CREATE FUNCTION
ALTER TABLE retyped ALTER n TYPE bigint;
--> ALTER TABLE
DROP FUNCTION small(int);
--> DROP FUNCTION
DROP FUNCTION small(bigint);
--> ERROR 2BP01: cannot drop function small(bigint) because other objects depend on it
--> DETAIL: constraint retyped_n_check on table retyped depends on function small(bigint)
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
-- Dependencies.
DROP FUNCTION upto;
--> ERROR 2BP01: cannot drop function upto(integer) because other objects depend on it
--> DETAIL: view shown depends on function upto(integer)
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP FUNCTION library."Normal";
--> ERROR 2BP01: cannot drop function library."Normal"(text,text) because other objects depend on it
--> DETAIL: default value for column w of table word depends on function library."Normal"(text,text)
--> index word_norm depends on function library."Normal"(text,text)
--> view shown depends on function library."Normal"(text,text)
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP FUNCTION shaky CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to default value for column r of table word
--> drop cascades to materialized view kept
--> DROP FUNCTION
SET client_min_messages = warning;
--> SET
DROP FUNCTION library.small, total CASCADE;
--> DROP FUNCTION
INSERT INTO word (id, n) VALUES (200, 200) RETURNING *;
--> id | w | n | r
--> 200 | none | 200 | NULL
--> INSERT 0 1
SELECT indexname FROM pg_indexes WHERE tablename = 'word' UNION ALL SELECT policyname FROM pg_policies;
--> indexname
--> word_pkey
DROP SCHEMA library CASCADE;
--> DROP SCHEMA
INSERT INTO word (id) VALUES (201) RETURNING w;
--> w
--> NULL
--> INSERT 0 1
DROP FUNCTION upto;
--> DROP FUNCTION
