CREATE ROLE rs_owner;
CREATE ROLE rs_ada;
CREATE ROLE rs_bob;
CREATE ROLE rs_staff ROLE rs_ada, rs_bob;
CREATE ROLE rs_audit BYPASSRLS IN ROLE rs_staff;
GRANT CREATE ON SCHEMA public TO PUBLIC;
SET ROLE rs_owner;
CREATE TYPE level AS ENUM ('open', 'secret');
CREATE TABLE members (team int, who name, PRIMARY KEY (team, who));
CREATE TABLE notes (id int PRIMARY KEY, author name NOT NULL, team int, body text CHECK (body <> ''), kind level);
CREATE INDEX ON notes (team);
CREATE TABLE replies (id int PRIMARY KEY, note int REFERENCES notes ON DELETE CASCADE);
INSERT INTO members VALUES (1, 'rs_ada'), (2, 'rs_bob'), (1, 'rs_bob');
INSERT INTO notes VALUES (1, 'rs_ada', 1, '10', 'open'), (2, 'rs_bob', 2, 'hidden', 'open'),
  (3, 'rs_bob', 1, '30', 'secret'), (4, 'rs_ada', 3, '40', 'secret');
INSERT INTO replies VALUES (1, 1), (2, 2);
ANALYZE notes;
GRANT ALL ON ALL TABLES IN SCHEMA public TO rs_staff;
ALTER TABLE notes ENABLE ROW LEVEL SECURITY;

-- Without a policy nothing is visible, except to the owner.
SELECT count(*), row_security_active('notes') FROM notes;
SET ROLE rs_ada;
SELECT count(*), row_security_active('notes') FROM notes;
INSERT INTO notes VALUES (5, 'rs_ada');
CREATE POLICY mine ON notes USING (true);
SET ROLE rs_owner;
CREATE POLICY own ON notes USING (author = current_user);
CREATE POLICY own ON notes USING (true);
CREATE POLICY bad ON notes FOR SELECT WITH CHECK (true);
CREATE POLICY bad ON notes FOR INSERT USING (true);
CREATE POLICY bad ON notes USING (id);
CREATE POLICY bad ON notes USING (count(*) > 0);
CREATE POLICY bad ON notes USING (nothing);
CREATE POLICY bad ON notes TO nobody USING (true);

-- The user's expressions never see a hidden row, whichever plan is chosen.
SET ROLE rs_ada;
PREPARE visible AS SELECT id FROM notes ORDER BY id;
EXECUTE visible;
SELECT id FROM notes WHERE body::int > 0 ORDER BY id;
SELECT id FROM notes WHERE team = 2 AND body::int > 0;
SELECT n.id FROM replies r JOIN notes n ON n.id = r.note AND n.body::int > r.id;
SELECT r.id, n.body FROM replies r LEFT JOIN notes n ON n.id = r.note ORDER BY 1;
SELECT id FROM replies WHERE id * 10 IN (SELECT body::int FROM notes);
SELECT id FROM replies r WHERE EXISTS (SELECT FROM notes n WHERE n.id = r.note AND n.body::int > 0);
SELECT x FROM (SELECT body::int AS x FROM notes) s WHERE x > 10;
WITH n AS (SELECT body AS b FROM notes UNION ALL SELECT '1') SELECT count(*) FROM n WHERE b::int > 0;
SELECT min(id), max(id), count(*) FROM notes;
SELECT count(*) FROM replies JOIN notes ON notes.id = note;
SELECT id FROM notes TABLESAMPLE bernoulli (100) ORDER BY id;
SELECT count(*) FROM pg_stats WHERE tablename = 'notes';
COPY notes (id) TO STDOUT;
SET row_security = off;
EXECUTE visible;
RESET row_security;
SET ROLE rs_bob;
EXECUTE visible;
SET ROLE rs_audit;
EXECUTE visible;

-- Writes. Policies are checked before constraints, and errors show no values.
SET ROLE rs_ada;
INSERT INTO notes VALUES (5, 'rs_bob', 1, '');
INSERT INTO notes VALUES (5, NULL);
INSERT INTO notes VALUES (5, 'rs_ada', 1, '');
INSERT INTO notes VALUES (2, 'rs_ada');
INSERT INTO notes SELECT g, 'rs_bob' FROM generate_series(1, 0) g;
INSERT INTO replies VALUES (3, 2);
UPDATE notes SET body = body || '0' WHERE body::int > 0 RETURNING id, body;
UPDATE notes SET author = 'rs_bob';
DELETE FROM notes WHERE id = 2;
INSERT INTO notes VALUES (2, 'rs_ada') ON CONFLICT DO NOTHING;
INSERT INTO notes VALUES (2, 'rs_ada') ON CONFLICT (id) DO UPDATE SET author = 'rs_ada';
INSERT INTO notes VALUES (2, 'rs_ada') ON CONFLICT (id) DO UPDATE SET team = 7 WHERE notes.author = excluded.author;
INSERT INTO notes VALUES (1, 'rs_ada') ON CONFLICT (id) DO UPDATE SET author = 'rs_bob';
INSERT INTO notes VALUES (1, 'rs_ada'), (6, 'rs_ada') ON CONFLICT (id) DO UPDATE SET body = '11' RETURNING id, body;
MERGE INTO notes USING (VALUES (2)) v (k) ON id = k WHEN MATCHED THEN DELETE;
MERGE INTO notes USING (VALUES (7)) v (k) ON id = k WHEN NOT MATCHED THEN INSERT VALUES (k, 'rs_bob');
MERGE INTO notes USING (VALUES (6)) v (k) ON id = k WHEN MATCHED THEN UPDATE SET author = 'rs_bob';
WITH gone AS (DELETE FROM notes WHERE id > 4 RETURNING id) SELECT * FROM gone;
\set VERBOSITY terse
COPY notes FROM STDIN;
\set VERBOSITY default

-- Policies for single commands, with subqueries, and restrictive ones.
SET ROLE rs_owner;
CREATE POLICY shared ON notes FOR SELECT TO rs_staff
  USING (EXISTS (SELECT FROM members m WHERE m.team = notes.team AND m.who = current_user));
CREATE POLICY no_secrets ON notes AS RESTRICTIVE TO rs_ada USING (kind IS DISTINCT FROM 'secret') WITH CHECK (id < 100);
CREATE POLICY drop_box ON notes FOR INSERT TO rs_bob, rs_ada WITH CHECK (team IN (SELECT team + 8 FROM members));
\d notes
\dp notes
SELECT * FROM pg_policies ORDER BY policyname;
SELECT relrowsecurity, relforcerowsecurity FROM pg_class WHERE relname ~ '^notes' ORDER BY relname;
SET ROLE rs_bob;
EXECUTE visible;
SELECT id FROM notes ORDER BY id FOR UPDATE;
UPDATE notes SET team = team;
MERGE INTO notes USING (VALUES (1)) v (k) ON id = k WHEN MATCHED THEN UPDATE SET body = 'x';
MERGE INTO notes USING (VALUES (1)) v (k) ON id = k WHEN MATCHED THEN DELETE;
INSERT INTO notes VALUES (8, 'nobody', 9);
INSERT INTO notes VALUES (9, 'nobody', 9) RETURNING id;
INSERT INTO notes VALUES (9, 'nobody', 5);
SET ROLE rs_ada;
EXECUTE visible;
SELECT id FROM notes WHERE body::int > 0;
INSERT INTO notes VALUES (100, 'rs_ada');
BEGIN;
DECLARE c CURSOR FOR SELECT id FROM notes FOR UPDATE;
FETCH c;
UPDATE notes SET body = '12' WHERE CURRENT OF c;
COMMIT;

-- A view has its owner's policies, unless it is security_invoker.
SET ROLE rs_owner;
CREATE VIEW everything AS SELECT id, author FROM notes;
CREATE VIEW as_caller WITH (security_invoker) AS SELECT id, author FROM notes;
GRANT ALL ON everything, as_caller TO rs_staff;
SET ROLE rs_ada;
SELECT count(*) FROM everything;
SELECT count(*) FROM as_caller;
UPDATE as_caller SET author = 'rs_bob';
INSERT INTO as_caller VALUES (20, 'rs_bob');
DELETE FROM as_caller WHERE id = 2;
SET ROLE rs_owner;
ALTER TABLE notes FORCE ROW LEVEL SECURITY;
SELECT count(*) FROM notes;
SET ROLE rs_ada;
SELECT count(*) FROM everything;
SET ROLE rs_owner;
ALTER TABLE notes NO FORCE ROW LEVEL SECURITY;
ALTER VIEW everything ENABLE ROW LEVEL SECURITY;
CREATE POLICY p ON everything USING (true);
DROP VIEW everything, as_caller;

-- The subqueries of a policy are checked like the user's own.
REVOKE SELECT ON members FROM rs_staff;
SET ROLE rs_ada;
EXECUTE visible;
SET ROLE rs_owner;
GRANT SELECT ON members TO rs_staff;
ALTER TABLE members ENABLE ROW LEVEL SECURITY;
CREATE POLICY circle ON members USING (team IN (SELECT team FROM notes));
SET ROLE rs_ada;
EXECUTE visible;
SET ROLE rs_owner;
ALTER POLICY circle ON members USING (team = current_setting('app.team')::int);
SET app.team = 2;
SET ROLE rs_bob;
EXECUTE visible;
SET app.team = 1;
EXECUTE visible;

-- Policies follow renames, and keep what they use from being dropped.
RESET ROLE;
ALTER TABLE notes RENAME author TO writer;
ALTER TABLE notes RENAME TO memos;
ALTER TABLE members RENAME team TO unit;
ALTER TYPE level RENAME VALUE 'secret' TO 'closed';
ALTER POLICY own ON memos RENAME TO writers;
ALTER POLICY writers ON memos TO rs_staff WITH CHECK (writer <> 'nobody');
ALTER POLICY nothing ON memos USING (true);
ALTER ROLE rs_ada RENAME TO rs_eve;
SELECT policyname, roles, qual, with_check FROM pg_policies ORDER BY policyname;
SET ROLE rs_bob;
SELECT id FROM memos ORDER BY id;
RESET ROLE;
ALTER TABLE memos ALTER writer TYPE text;
ALTER TABLE memos DROP writer;
ALTER TABLE members DROP who;
ALTER TABLE members DROP who CASCADE;
DROP TABLE members;
DROP ROLE rs_bob;
DROP OWNED BY rs_bob;
DROP TABLE members CASCADE;
\set VERBOSITY terse
DROP TYPE level CASCADE;
SELECT policyname, roles FROM pg_policies ORDER BY policyname;
DROP POLICY nothing ON memos;
DROP POLICY IF EXISTS nothing ON memos;
DROP POLICY IF EXISTS nothing ON nowhere;
DROP POLICY writers ON memos;
ALTER TABLE memos DISABLE ROW LEVEL SECURITY;
DROP OWNED BY rs_owner, rs_staff, rs_eve;
DROP ROLE rs_owner, rs_staff, rs_eve, rs_bob, rs_audit;
