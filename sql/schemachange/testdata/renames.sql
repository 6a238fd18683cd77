-- Stored expressions and views follow renamed schemas, types, labels, attributes, relations and columns.
\set VERBOSITY terse
CREATE SCHEMA staging;
--> CREATE SCHEMA
CREATE TYPE staging.state AS ENUM ('open', 'closed');
--> CREATE TYPE
CREATE TYPE staging.pair AS (s staging.state, n int);
--> CREATE TYPE
CREATE DOMAIN staging.unfinished AS staging.state DEFAULT 'open' CHECK (VALUE <> 'closed');
--> CREATE DOMAIN
CREATE TABLE staging.ticket (
  id serial PRIMARY KEY,
  state staging.state DEFAULT 'open' CHECK (state IN ('open', 'closed')),
  history staging.state[] DEFAULT '{open,closed}',
  p staging.pair DEFAULT '(open,1)' CHECK ((p).n > 0),
  u staging.unfinished,
  note text DEFAULT '''open''::staging.state',
  is_open boolean GENERATED ALWAYS AS (state = 'open') STORED);
--> CREATE TABLE
CREATE UNIQUE INDEX ticket_open ON staging.ticket (((p).n)) WHERE state = 'open';
--> CREATE INDEX
CREATE TABLE staging.owner (id int, name text);
--> CREATE TABLE
CREATE VIEW open_tickets AS
  SELECT t.id, (t.p).n, o.name FROM staging.ticket t LEFT JOIN staging.owner o ON o.id = t.id WHERE t.state = 'open';
--> CREATE VIEW
CREATE VIEW pairs AS SELECT p FROM staging.ticket;
--> CREATE VIEW
CREATE VIEW numbers AS SELECT (p).n FROM pairs;
--> CREATE VIEW
CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM staging.ticket WHERE 'open' = ANY (history) WITH NO DATA;
--> CREATE MATERIALIZED VIEW
CREATE FUNCTION describe(s staging.state DEFAULT 'open') RETURNS text LANGUAGE sql AS 'SELECT s::text';
--> CREATE FUNCTION
INSERT INTO staging.ticket DEFAULT VALUES;
--> INSERT 0 1
ALTER SCHEMA staging RENAME TO live;
--> ALTER SCHEMA
INSERT INTO live.ticket (p) VALUES ('(closed,2)') RETURNING *;
--> id | state | history | p | u | note | is_open
--> 2 | open | {open,closed} | (closed,2) | open | 'open'::staging.state | t
--> INSERT 0 1
ALTER TYPE live.state RENAME VALUE 'open' TO 'it''s new';
--> ALTER TYPE
ALTER TYPE live.state RENAME VALUE 'closed' TO 'open';
--> ALTER TYPE
INSERT INTO live.ticket (state) VALUES ('open') RETURNING *;
--> id | state | history | p | u | note | is_open
--> 3 | open | {"it's new",open} | ("it's new",1) | it's new | 'open'::staging.state | f
--> INSERT 0 1
INSERT INTO live.ticket DEFAULT VALUES;
--> ERROR 23505: duplicate key value violates unique constraint "ticket_open"
INSERT INTO live.ticket (state, u) VALUES ('open', 'open');
--> ERROR 23514: value for domain live.unfinished violates check constraint "unfinished_check"
ALTER TYPE live.pair RENAME ATTRIBUTE n TO number;
--> ALTER TYPE
ALTER TYPE live.state RENAME TO status;
--> ALTER TYPE
ALTER TYPE live.status SET SCHEMA public;
--> ALTER TYPE
ALTER DOMAIN live.unfinished RENAME TO pending;
--> ALTER DOMAIN
INSERT INTO live.ticket (state, p) VALUES ('open', '(open,0)');
--> ERROR 23514: new row for relation "ticket" violates check constraint "ticket_p_check"
UPDATE live.ticket SET id = id + 10;
--> UPDATE 3
SELECT * FROM live.ticket ORDER BY id;
--> id | state | history | p | u | note | is_open
--> 11 | it's new | {"it's new",open} | ("it's new",1) | it's new | 'open'::staging.state | t
--> 12 | it's new | {"it's new",open} | (open,2) | it's new | 'open'::staging.state | t
--> 13 | open | {"it's new",open} | ("it's new",1) | it's new | 'open'::staging.state | f
SELECT * FROM open_tickets ORDER BY id;
--> id | n | name
--> 11 | 1 | NULL
--> 12 | 2 | NULL
SELECT * FROM numbers ORDER BY 1;
--> n
--> 1
--> 1
--> 2
REFRESH MATERIALIZED VIEW counted;
--> REFRESH MATERIALIZED VIEW
SELECT *, describe() FROM counted;
--> count | describe
--> 3 | it's new
\d live.ticket
-->                                            Table "live.ticket"
-->  Column  |     Type     | Collation | Nullable |                         Default
--> ---------+--------------+-----------+----------+----------------------------------------------------------
-->  id      | integer      |           | not null | nextval('live.ticket_id_seq'::regclass)
-->  state   | status       |           |          | 'it''s new'::status
-->  history | status[]     |           |          | '{"it''s new",open}'::status[]
-->  p       | live.pair    |           |          | '("it''s new",1)'::live.pair
-->  u       | live.pending |           |          |
-->  note    | text         |           |          | '''open''::staging.state'::text
-->  is_open | boolean      |           |          | generated always as (state = 'it''s new'::status) stored
--> Indexes:
-->     "ticket_pkey" PRIMARY KEY, btree (id)
-->     "ticket_open" UNIQUE, btree (((p).number)) WHERE state = 'it''s new'::status
--> Check constraints:
-->     "ticket_p_check" CHECK ((p).number > 0)
-->     "ticket_state_check" CHECK (state = ANY (ARRAY['it''s new'::status, 'open'::status]))
\d+ open_tickets
-->                          View "public.open_tickets"
-->  Column |  Type   | Collation | Nullable | Default | Storage  | Description
--> --------+---------+-----------+----------+---------+----------+-------------
-->  id     | integer |           |          |         | plain    |
-->  n      | integer |           |          |         | plain    |
-->  name   | text    |           |          |         | extended |
--> View definition:
-->  SELECT t.id,
-->     (t.p).number AS n,
-->     o.name
-->    FROM live.ticket t
-->      LEFT JOIN live.owner o ON o.id = t.id
-->   WHERE t.state = 'it''s new'::status;
SELECT column_name, column_default FROM information_schema.columns WHERE table_name = 'ticket' ORDER BY 1;
--> column_name | column_default
--> history | '{"it''s new",open}'::status[]
--> id | nextval('live.ticket_id_seq'::regclass)
--> is_open | NULL
--> note | '''open''::staging.state'::text
--> p | '("it''s new",1)'::live.pair
--> state | 'it''s new'::status
--> u | NULL
SELECT pg_get_function_arguments(oid) FROM pg_proc WHERE proname = 'describe';
--> pg_get_function_arguments
--> s status DEFAULT 'it''s new'::status

-- A type of the same name earlier in the search path does not capture a stored expression.
CREATE TYPE live.status AS ENUM ('other');
--> CREATE TYPE
SET search_path = live, public;
--> SET
INSERT INTO ticket (p) VALUES ('(open,7)') RETURNING state, history;
--> state | history
--> it's new | {"it's new",open}
--> INSERT 0 1
SELECT count(*) FROM open_tickets;
--> count
--> 3
RESET search_path;
--> RESET

-- A transaction sees its own changes of labels, and a rollback leaves no trace of them.
CREATE TYPE tone AS ENUM ('low', 'high');
--> CREATE TYPE
CREATE TABLE bells (id int PRIMARY KEY, t tone DEFAULT 'low', ts tone[], label text);
--> CREATE TABLE
PREPARE ring (int, tone) AS INSERT INTO bells (id, t, ts) VALUES ($1, $2, ARRAY[$2]) RETURNING *;
--> PREPARE
EXECUTE ring (1, 'low');
--> id | t | ts | label
--> 1 | low | {low} | NULL
--> INSERT 0 1
BEGIN;
--> BEGIN
ALTER TYPE tone RENAME VALUE 'low' TO 'deep';
--> ALTER TYPE
UPDATE bells SET label = t::text || ts::text RETURNING *;
--> id | t | ts | label
--> 1 | deep | {deep} | deep{deep}
--> UPDATE 1
SAVEPOINT s;
--> SAVEPOINT
ALTER TYPE tone RENAME VALUE 'high' TO 'low';
--> ALTER TYPE
EXECUTE ring (2, 'low');
--> id | t | ts | label
--> 2 | low | {low} | NULL
--> INSERT 0 1
ROLLBACK TO s;
--> ROLLBACK
EXECUTE ring (2, 'high');
--> id | t | ts | label
--> 2 | high | {high} | NULL
--> INSERT 0 1
EXECUTE ring (3, 'low');
--> ERROR 22P02 at 18: invalid input value for enum tone: "low"
ROLLBACK;
--> ROLLBACK
EXECUTE ring (4, 'deep');
--> ERROR 22P02 at 18: invalid input value for enum tone: "deep"
EXECUTE ring (4, 'low');
--> id | t | ts | label
--> 4 | low | {low} | NULL
--> INSERT 0 1
BEGIN;
--> BEGIN
ALTER TYPE tone ADD VALUE 'middle' BEFORE 'high';
--> ALTER TYPE
SAVEPOINT s;
--> SAVEPOINT
EXECUTE ring (5, 'middle');
--> ERROR 55P04 at 18: unsafe use of new value "middle" of enum type tone
ROLLBACK TO s;
--> ROLLBACK
SELECT enum_range(NULL::tone);
--> ERROR 55P04: unsafe use of new value "middle" of enum type tone
ROLLBACK;
--> ROLLBACK
EXECUTE ring (5, 'middle');
--> ERROR 22P02 at 18: invalid input value for enum tone: "middle"
ALTER TYPE tone ADD VALUE 'middle' BEFORE 'high';
--> ALTER TYPE
EXECUTE ring (5, 'middle');
--> id | t | ts | label
--> 5 | middle | {middle} | NULL
--> INSERT 0 1
BEGIN;
--> BEGIN
CREATE TYPE fresh AS ENUM ('a', 'b');
--> CREATE TYPE
SAVEPOINT s;
--> SAVEPOINT
ALTER TYPE fresh RENAME VALUE 'a' TO 'c';
--> ALTER TYPE
ROLLBACK TO s;
--> ROLLBACK
SELECT enum_range(NULL::fresh);
--> enum_range
--> {a,b}
ROLLBACK;
--> ROLLBACK
SELECT * FROM bells ORDER BY t, id;
--> id | t | ts | label
--> 1 | low | {low} | NULL
--> 4 | low | {low} | NULL
--> 5 | middle | {middle} | NULL

-- Views keep their meaning when columns are renamed or dropped.
CREATE TABLE l (unused int, id int, x int, y int);
--> CREATE TABLE
CREATE TABLE r (id int, x int, z int);
--> CREATE TABLE
INSERT INTO l VALUES (0, 1, 10, 100), (0, 2, 20, 200);
--> INSERT 0 2
INSERT INTO r VALUES (1, 11, 111);
--> INSERT 0 1
CREATE VIEW joined AS SELECT id, y, z FROM l JOIN r USING (id);
--> CREATE VIEW
CREATE VIEW shadowed AS SELECT a.x, (SELECT a.x FROM r a) AS inner_x FROM l a;
--> CREATE VIEW
CREATE VIEW aliased AS SELECT b, c FROM l AS t (a, b, c);
--> CREATE VIEW
CREATE VIEW nested AS SELECT s.x FROM (SELECT x, y FROM l) s WHERE s.y > 100;
--> CREATE VIEW
CREATE VIEW wrapped AS SELECT j.y, j.z FROM (l CROSS JOIN r) j;
--> CREATE VIEW
ALTER TABLE l RENAME id TO key;
--> ALTER TABLE
ALTER TABLE l RENAME x TO ex;
--> ALTER TABLE
ALTER TABLE l RENAME y TO z;
--> ALTER TABLE
ALTER VIEW nested RENAME x TO renamed;
--> ALTER VIEW
ALTER TABLE l DROP COLUMN ex;
--> ERROR 2BP01: cannot drop column ex of table l because other objects depend on it
ALTER TABLE l DROP COLUMN key;
--> ERROR 2BP01: cannot drop column key of table l because other objects depend on it
ALTER TABLE l DROP COLUMN unused;
--> ALTER TABLE
ALTER TABLE r RENAME TO other;
--> ALTER TABLE
TABLE joined;
--> id | y | z
--> 1 | 100 | 111
SELECT * FROM shadowed ORDER BY 1;
--> x | inner_x
--> 10 | 11
--> 20 | 11
SELECT * FROM aliased ORDER BY 1;
--> b | c
--> 1 | 10
--> 2 | 20
TABLE nested;
--> renamed
--> 20
SELECT * FROM wrapped ORDER BY 1;
--> y | z
--> 100 | 111
--> 200 | 111

-- Dropping a type takes only the attributes and columns that have it.
DROP VIEW open_tickets, pairs, numbers;
--> DROP VIEW
DROP MATERIALIZED VIEW counted;
--> DROP MATERIALIZED VIEW
ALTER TABLE live.ticket DROP COLUMN p;
--> ALTER TABLE
SET client_min_messages = warning;
--> SET
DROP TYPE status CASCADE;
--> DROP TYPE
SELECT ROW(3)::live.pair;
--> row
--> (3)
\d live.ticket
-->                                 Table "live.ticket"
-->  Column |  Type   | Collation | Nullable |                 Default
--> --------+---------+-----------+----------+-----------------------------------------
-->  id     | integer |           | not null | nextval('live.ticket_id_seq'::regclass)
-->  note   | text    |           |          | '''open''::staging.state'::text
--> Indexes:
-->     "ticket_pkey" PRIMARY KEY, btree (id)

-- A view that groups by a primary key depends on it.
RESET client_min_messages;
--> RESET
CREATE TABLE keyed (id int PRIMARY KEY, name text);
--> CREATE TABLE
CREATE VIEW by_key AS SELECT id, name, count(*) FROM keyed GROUP BY id;
--> CREATE VIEW
CREATE VIEW by_both AS SELECT id, name, count(*) FROM keyed GROUP BY id, name;
--> CREATE VIEW
ALTER TABLE keyed DROP CONSTRAINT keyed_pkey;
--> ERROR 2BP01: cannot drop constraint keyed_pkey on table keyed because other objects depend on it
ALTER TABLE keyed DROP CONSTRAINT keyed_pkey CASCADE;
--> NOTICE: drop cascades to view by_key
--> ALTER TABLE
TABLE by_key;
--> ERROR 42P01 at 7: relation "by_key" does not exist
TABLE by_both;
--> id | name | count
