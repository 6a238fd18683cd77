-- Stored expressions and views follow renamed schemas, types, labels, attributes, relations and columns.
\set VERBOSITY terse
CREATE SCHEMA staging;
CREATE TYPE staging.state AS ENUM ('open', 'closed');
CREATE TYPE staging.pair AS (s staging.state, n int);
CREATE DOMAIN staging.unfinished AS staging.state DEFAULT 'open' CHECK (VALUE <> 'closed');
CREATE TABLE staging.ticket (
  id serial PRIMARY KEY,
  state staging.state DEFAULT 'open' CHECK (state IN ('open', 'closed')),
  history staging.state[] DEFAULT '{open,closed}',
  p staging.pair DEFAULT '(open,1)' CHECK ((p).n > 0),
  u staging.unfinished,
  note text DEFAULT '''open''::staging.state',
  is_open boolean GENERATED ALWAYS AS (state = 'open') STORED);
CREATE UNIQUE INDEX ticket_open ON staging.ticket (((p).n)) WHERE state = 'open';
CREATE TABLE staging.owner (id int, name text);
CREATE VIEW open_tickets AS
  SELECT t.id, (t.p).n, o.name FROM staging.ticket t LEFT JOIN staging.owner o ON o.id = t.id WHERE t.state = 'open';
CREATE VIEW pairs AS SELECT p FROM staging.ticket;
CREATE VIEW numbers AS SELECT (p).n FROM pairs;
CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM staging.ticket WHERE 'open' = ANY (history) WITH NO DATA;
CREATE FUNCTION describe(s staging.state DEFAULT 'open') RETURNS text LANGUAGE sql AS 'SELECT s::text';
INSERT INTO staging.ticket DEFAULT VALUES;
ALTER SCHEMA staging RENAME TO live;
INSERT INTO live.ticket (p) VALUES ('(closed,2)') RETURNING *;
ALTER TYPE live.state RENAME VALUE 'open' TO 'it''s new';
ALTER TYPE live.state RENAME VALUE 'closed' TO 'open';
INSERT INTO live.ticket (state) VALUES ('open') RETURNING *;
INSERT INTO live.ticket DEFAULT VALUES;
INSERT INTO live.ticket (state, u) VALUES ('open', 'open');
ALTER TYPE live.pair RENAME ATTRIBUTE n TO number;
ALTER TYPE live.state RENAME TO status;
ALTER TYPE live.status SET SCHEMA public;
ALTER DOMAIN live.unfinished RENAME TO pending;
INSERT INTO live.ticket (state, p) VALUES ('open', '(open,0)');
UPDATE live.ticket SET id = id + 10;
SELECT * FROM live.ticket ORDER BY id;
SELECT * FROM open_tickets ORDER BY id;
SELECT * FROM numbers ORDER BY 1;
REFRESH MATERIALIZED VIEW counted;
SELECT *, describe() FROM counted;
\d live.ticket
\d+ open_tickets
SELECT column_name, column_default FROM information_schema.columns WHERE table_name = 'ticket' ORDER BY 1;
SELECT pg_get_function_arguments(oid) FROM pg_proc WHERE proname = 'describe';

-- A type of the same name earlier in the search path does not capture a stored expression.
CREATE TYPE live.status AS ENUM ('other');
SET search_path = live, public;
INSERT INTO ticket (p) VALUES ('(open,7)') RETURNING state, history;
SELECT count(*) FROM open_tickets;
RESET search_path;

-- A transaction sees its own changes of labels, and a rollback leaves no trace of them.
CREATE TYPE tone AS ENUM ('low', 'high');
CREATE TABLE bells (id int PRIMARY KEY, t tone DEFAULT 'low', ts tone[], label text);
PREPARE ring (int, tone) AS INSERT INTO bells (id, t, ts) VALUES ($1, $2, ARRAY[$2]) RETURNING *;
EXECUTE ring (1, 'low');
BEGIN;
ALTER TYPE tone RENAME VALUE 'low' TO 'deep';
UPDATE bells SET label = t::text || ts::text RETURNING *;
SAVEPOINT s;
ALTER TYPE tone RENAME VALUE 'high' TO 'low';
EXECUTE ring (2, 'low');
ROLLBACK TO s;
EXECUTE ring (2, 'high');
EXECUTE ring (3, 'low');
ROLLBACK;
EXECUTE ring (4, 'deep');
EXECUTE ring (4, 'low');
BEGIN;
ALTER TYPE tone ADD VALUE 'middle' BEFORE 'high';
SAVEPOINT s;
EXECUTE ring (5, 'middle');
ROLLBACK TO s;
SELECT enum_range(NULL::tone);
ROLLBACK;
EXECUTE ring (5, 'middle');
ALTER TYPE tone ADD VALUE 'middle' BEFORE 'high';
EXECUTE ring (5, 'middle');
BEGIN;
CREATE TYPE fresh AS ENUM ('a', 'b');
SAVEPOINT s;
ALTER TYPE fresh RENAME VALUE 'a' TO 'c';
ROLLBACK TO s;
SELECT enum_range(NULL::fresh);
ROLLBACK;
SELECT * FROM bells ORDER BY t, id;

-- Views keep their meaning when columns are renamed or dropped.
CREATE TABLE l (unused int, id int, x int, y int);
CREATE TABLE r (id int, x int, z int);
INSERT INTO l VALUES (0, 1, 10, 100), (0, 2, 20, 200);
INSERT INTO r VALUES (1, 11, 111);
CREATE VIEW joined AS SELECT id, y, z FROM l JOIN r USING (id);
CREATE VIEW shadowed AS SELECT a.x, (SELECT a.x FROM r a) AS inner_x FROM l a;
CREATE VIEW aliased AS SELECT b, c FROM l AS t (a, b, c);
CREATE VIEW nested AS SELECT s.x FROM (SELECT x, y FROM l) s WHERE s.y > 100;
CREATE VIEW wrapped AS SELECT j.y, j.z FROM (l CROSS JOIN r) j;
ALTER TABLE l RENAME id TO key;
ALTER TABLE l RENAME x TO ex;
ALTER TABLE l RENAME y TO z;
ALTER VIEW nested RENAME x TO renamed;
ALTER TABLE l DROP COLUMN ex;
ALTER TABLE l DROP COLUMN key;
ALTER TABLE l DROP COLUMN unused;
ALTER TABLE r RENAME TO other;
TABLE joined;
SELECT * FROM shadowed ORDER BY 1;
SELECT * FROM aliased ORDER BY 1;
TABLE nested;
SELECT * FROM wrapped ORDER BY 1;

-- Dropping a type takes only the attributes and columns that have it.
DROP VIEW open_tickets, pairs, numbers;
DROP MATERIALIZED VIEW counted;
ALTER TABLE live.ticket DROP COLUMN p;
SET client_min_messages = warning;
DROP TYPE status CASCADE;
SELECT ROW(3)::live.pair;
\d live.ticket

-- A view that groups by a primary key depends on it.
RESET client_min_messages;
CREATE TABLE keyed (id int PRIMARY KEY, name text);
CREATE VIEW by_key AS SELECT id, name, count(*) FROM keyed GROUP BY id;
CREATE VIEW by_both AS SELECT id, name, count(*) FROM keyed GROUP BY id, name;
ALTER TABLE keyed DROP CONSTRAINT keyed_pkey;
ALTER TABLE keyed DROP CONSTRAINT keyed_pkey CASCADE;
TABLE by_key;
TABLE by_both;
