CREATE ROLE rs_owner;
--> CREATE ROLE
CREATE ROLE rs_ada;
--> CREATE ROLE
CREATE ROLE rs_bob;
--> CREATE ROLE
CREATE ROLE rs_staff ROLE rs_ada, rs_bob;
--> CREATE ROLE
CREATE ROLE rs_audit BYPASSRLS IN ROLE rs_staff;
--> CREATE ROLE
GRANT CREATE ON SCHEMA public TO PUBLIC;
--> GRANT
SET ROLE rs_owner;
--> SET
CREATE TYPE level AS ENUM ('open', 'secret');
--> CREATE TYPE
CREATE TABLE members (team int, who name, PRIMARY KEY (team, who));
--> CREATE TABLE
CREATE TABLE notes (id int PRIMARY KEY, author name NOT NULL, team int, body text CHECK (body <> ''), kind level);
--> CREATE TABLE
CREATE INDEX ON notes (team);
--> CREATE INDEX
CREATE TABLE replies (id int PRIMARY KEY, note int REFERENCES notes ON DELETE CASCADE);
--> CREATE TABLE
INSERT INTO members VALUES (1, 'rs_ada'), (2, 'rs_bob'), (1, 'rs_bob');
--> INSERT 0 3
INSERT INTO notes VALUES (1, 'rs_ada', 1, '10', 'open'), (2, 'rs_bob', 2, 'hidden', 'open'),
  (3, 'rs_bob', 1, '30', 'secret'), (4, 'rs_ada', 3, '40', 'secret');
--> INSERT 0 4
INSERT INTO replies VALUES (1, 1), (2, 2);
--> INSERT 0 2
ANALYZE notes;
--> ANALYZE
GRANT ALL ON ALL TABLES IN SCHEMA public TO rs_staff;
--> GRANT
ALTER TABLE notes ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE

-- Without a policy nothing is visible, except to the owner.
SELECT count(*), row_security_active('notes') FROM notes;
--> count | row_security_active
--> 4 | f
SET ROLE rs_ada;
--> SET
SELECT count(*), row_security_active('notes') FROM notes;
--> count | row_security_active
--> 0 | t
INSERT INTO notes VALUES (5, 'rs_ada');
--> ERROR 42501: new row violates row-level security policy for table "notes"
CREATE POLICY mine ON notes USING (true);
--> ERROR 42501: must be owner of table notes
SET ROLE rs_owner;
--> SET
CREATE POLICY own ON notes USING (author = current_user);
--> CREATE POLICY
CREATE POLICY own ON notes USING (true);
--> ERROR 42710: policy "own" for table "notes" already exists
CREATE POLICY bad ON notes FOR SELECT WITH CHECK (true);
--> ERROR 42601: WITH CHECK cannot be applied to SELECT or DELETE
CREATE POLICY bad ON notes FOR INSERT USING (true);
--> ERROR 42601: only WITH CHECK expression allowed for INSERT
CREATE POLICY bad ON notes USING (id);
--> ERROR 42804: argument of POLICY must be type boolean, not type integer
CREATE POLICY bad ON notes USING (count(*) > 0);
--> ERROR 42803: aggregate functions are not allowed in policy expressions
CREATE POLICY bad ON notes USING (nothing);
--> ERROR 42703: column "nothing" does not exist
CREATE POLICY bad ON notes TO nobody USING (true);
--> ERROR 42704: role "nobody" does not exist

-- The user's expressions never see a hidden row, whichever plan is chosen.
SET ROLE rs_ada;
--> SET
PREPARE visible AS SELECT id FROM notes ORDER BY id;
--> PREPARE
EXECUTE visible;
--> id
--> 1
--> 4
SELECT id FROM notes WHERE body::int > 0 ORDER BY id;
--> id
--> 1
--> 4
SELECT id FROM notes WHERE team = 2 AND body::int > 0;
--> id
SELECT n.id FROM replies r JOIN notes n ON n.id = r.note AND n.body::int > r.id;
--> id
--> 1
SELECT r.id, n.body FROM replies r LEFT JOIN notes n ON n.id = r.note ORDER BY 1;
--> id | body
--> 1 | 10
--> 2 | NULL
SELECT id FROM replies WHERE id * 10 IN (SELECT body::int FROM notes);
--> id
--> 1
SELECT id FROM replies r WHERE EXISTS (SELECT FROM notes n WHERE n.id = r.note AND n.body::int > 0);
--> id
--> 1
SELECT x FROM (SELECT body::int AS x FROM notes) s WHERE x > 10;
--> x
--> 40
WITH n AS (SELECT body AS b FROM notes UNION ALL SELECT '1') SELECT count(*) FROM n WHERE b::int > 0;
--> count
--> 3
SELECT min(id), max(id), count(*) FROM notes;
--> min | max | count
--> 1 | 4 | 2
SELECT count(*) FROM replies JOIN notes ON notes.id = note;
--> count
--> 1
SELECT id FROM notes TABLESAMPLE bernoulli (100) ORDER BY id;
--> id
--> 1
--> 4
SELECT count(*) FROM pg_stats WHERE tablename = 'notes';
--> count
--> 0
COPY notes (id) TO STDOUT;
--> "1\n"
--> "4\n"
--> COPY 2
SET row_security = off;
--> SET
EXECUTE visible;
--> ERROR 42501: query would be affected by row-level security policy for table "notes"
RESET row_security;
--> RESET
SET ROLE rs_bob;
--> SET
EXECUTE visible;
--> id
--> 2
--> 3
SET ROLE rs_audit;
--> SET
EXECUTE visible;
--> id
--> 1
--> 2
--> 3
--> 4

-- Writes. Policies are checked before constraints, and errors show no values.
SET ROLE rs_ada;
--> SET
INSERT INTO notes VALUES (5, 'rs_bob', 1, '');
--> ERROR 42501: new row violates row-level security policy for table "notes"
INSERT INTO notes VALUES (5, NULL);
--> ERROR 42501: new row violates row-level security policy for table "notes"
INSERT INTO notes VALUES (5, 'rs_ada', 1, '');
--> ERROR 23514: new row for relation "notes" violates check constraint "notes_body_check"
INSERT INTO notes VALUES (2, 'rs_ada');
--> ERROR 23505: duplicate key value violates unique constraint "notes_pkey"
INSERT INTO notes SELECT g, 'rs_bob' FROM generate_series(1, 0) g;
--> INSERT 0 0
INSERT INTO replies VALUES (3, 2);
--> INSERT 0 1
UPDATE notes SET body = body || '0' WHERE body::int > 0 RETURNING id, body;
--> id | body
--> 1 | 100
--> 4 | 400
--> UPDATE 2
UPDATE notes SET author = 'rs_bob';
--> ERROR 42501: new row violates row-level security policy for table "notes"
DELETE FROM notes WHERE id = 2;
--> DELETE 0
INSERT INTO notes VALUES (2, 'rs_ada') ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO notes VALUES (2, 'rs_ada') ON CONFLICT (id) DO UPDATE SET author = 'rs_ada';
--> ERROR 42501: new row violates row-level security policy (USING expression) for table "notes"
-- Differs in postgres: version 17.10 lacks this security fix.
INSERT INTO notes VALUES (2, 'rs_ada') ON CONFLICT (id) DO UPDATE SET team = 7 WHERE notes.author = excluded.author;
--> ERROR 42501: new row violates row-level security policy (USING expression) for table "notes"
INSERT INTO notes VALUES (1, 'rs_ada') ON CONFLICT (id) DO UPDATE SET author = 'rs_bob';
--> ERROR 42501: new row violates row-level security policy for table "notes"
INSERT INTO notes VALUES (1, 'rs_ada'), (6, 'rs_ada') ON CONFLICT (id) DO UPDATE SET body = '11' RETURNING id, body;
--> id | body
--> 1 | 11
--> 6 | NULL
--> INSERT 0 2
MERGE INTO notes USING (VALUES (2)) v (k) ON id = k WHEN MATCHED THEN DELETE;
--> MERGE 0
MERGE INTO notes USING (VALUES (7)) v (k) ON id = k WHEN NOT MATCHED THEN INSERT VALUES (k, 'rs_bob');
--> ERROR 42501: new row violates row-level security policy for table "notes"
MERGE INTO notes USING (VALUES (6)) v (k) ON id = k WHEN MATCHED THEN UPDATE SET author = 'rs_bob';
--> ERROR 42501: new row violates row-level security policy for table "notes"
WITH gone AS (DELETE FROM notes WHERE id > 4 RETURNING id) SELECT * FROM gone;
--> id
--> 6
\set VERBOSITY terse
COPY notes FROM STDIN;
--> ERROR 0A000: COPY FROM not supported with row-level security
\set VERBOSITY default

-- Policies for single commands, with subqueries, and restrictive ones.
SET ROLE rs_owner;
--> SET
CREATE POLICY shared ON notes FOR SELECT TO rs_staff
  USING (EXISTS (SELECT FROM members m WHERE m.team = notes.team AND m.who = current_user));
--> CREATE POLICY
CREATE POLICY no_secrets ON notes AS RESTRICTIVE TO rs_ada USING (kind IS DISTINCT FROM 'secret') WITH CHECK (id < 100);
--> CREATE POLICY
CREATE POLICY drop_box ON notes FOR INSERT TO rs_bob, rs_ada WITH CHECK (team IN (SELECT team + 8 FROM members));
--> CREATE POLICY
\d notes
-->                Table "public.notes"
-->  Column |  Type   | Collation | Nullable | Default
--> --------+---------+-----------+----------+---------
-->  id     | integer |           | not null |
-->  author | name    |           | not null |
-->  team   | integer |           |          |
-->  body   | text    |           |          |
-->  kind   | level   |           |          |
--> Indexes:
-->     "notes_pkey" PRIMARY KEY, btree (id)
-->     "notes_team_idx" btree (team)
--> Check constraints:
-->     "notes_body_check" CHECK (body <> ''::text)
--> Referenced by:
-->     TABLE "replies" CONSTRAINT "replies_note_fkey" FOREIGN KEY (note) REFERENCES notes(id) ON DELETE CASCADE
--> Policies:
-->     POLICY "drop_box" FOR INSERT
-->       TO rs_ada,rs_bob
-->       WITH CHECK ((team IN ( SELECT (members.team + 8)
-->    FROM members)))
-->     POLICY "no_secrets" AS RESTRICTIVE
-->       TO rs_ada
-->       USING ((kind IS DISTINCT FROM 'secret'::level))
-->       WITH CHECK ((id < 100))
-->     POLICY "own"
-->       USING ((author = CURRENT_USER))
-->     POLICY "shared" FOR SELECT
-->       TO rs_staff
-->       USING ((EXISTS ( SELECT
-->    FROM members m
-->   WHERE ((m.team = notes.team) AND (m.who = CURRENT_USER)))))
\dp notes
-->                                                            Access privileges
-->  Schema | Name  | Type  |     Access privileges      | Column privileges |                           Policies
--> --------+-------+-------+----------------------------+-------------------+--------------------------------------------------------------
-->  public | notes | table | rs_owner=arwdDxtm/rs_owner+|                   | own:                                                        +
-->         |       |       | rs_staff=arwdDxtm/rs_owner |                   |   (u): (author = CURRENT_USER)                              +
-->         |       |       |                            |                   | shared (r):                                                 +
-->         |       |       |                            |                   |   (u): (EXISTS ( SELECT                                     +
-->         |       |       |                            |                   |    FROM members m                                           +
-->         |       |       |                            |                   |   WHERE ((m.team = notes.team) AND (m.who = CURRENT_USER))))+
-->         |       |       |                            |                   |   to: rs_staff                                              +
-->         |       |       |                            |                   | no_secrets (RESTRICTIVE):                                   +
-->         |       |       |                            |                   |   (u): (kind IS DISTINCT FROM 'secret'::level)              +
-->         |       |       |                            |                   |   (c): (id < 100)                                           +
-->         |       |       |                            |                   |   to: rs_ada                                                +
-->         |       |       |                            |                   | drop_box (a):                                               +
-->         |       |       |                            |                   |   (c): (team IN ( SELECT (members.team + 8)                 +
-->         |       |       |                            |                   |    FROM members))                                           +
-->         |       |       |                            |                   |   to: rs_ada, rs_bob
--> (1 row)
SELECT * FROM pg_policies ORDER BY policyname;
--> schemaname | tablename | policyname | permissive | roles | cmd | qual | with_check
--> public | notes | drop_box | PERMISSIVE | {rs_ada,rs_bob} | INSERT | NULL | (team IN ( SELECT (members.team + 8)
-->    FROM members))
--> public | notes | no_secrets | RESTRICTIVE | {rs_ada} | ALL | (kind IS DISTINCT FROM 'secret'::level) | (id < 100)
--> public | notes | own | PERMISSIVE | {public} | ALL | (author = CURRENT_USER) | NULL
--> public | notes | shared | PERMISSIVE | {rs_staff} | SELECT | (EXISTS ( SELECT
-->    FROM members m
-->   WHERE ((m.team = notes.team) AND (m.who = CURRENT_USER)))) | NULL
SELECT relrowsecurity, relforcerowsecurity FROM pg_class WHERE relname ~ '^notes' ORDER BY relname;
--> relrowsecurity | relforcerowsecurity
--> t | f
--> f | f
--> f | f
SET ROLE rs_bob;
--> SET
EXECUTE visible;
--> id
--> 1
--> 2
--> 3
SELECT id FROM notes ORDER BY id FOR UPDATE;
--> id
--> 2
--> 3
UPDATE notes SET team = team;
--> UPDATE 2
MERGE INTO notes USING (VALUES (1)) v (k) ON id = k WHEN MATCHED THEN UPDATE SET body = 'x';
--> ERROR 42501: target row violates row-level security policy (USING expression) for table "notes"
MERGE INTO notes USING (VALUES (1)) v (k) ON id = k WHEN MATCHED THEN DELETE;
--> ERROR 42501: target row violates row-level security policy (USING expression) for table "notes"
INSERT INTO notes VALUES (8, 'nobody', 9);
--> INSERT 0 1
INSERT INTO notes VALUES (9, 'nobody', 9) RETURNING id;
--> ERROR 42501: new row violates row-level security policy for table "notes"
INSERT INTO notes VALUES (9, 'nobody', 5);
--> ERROR 42501: new row violates row-level security policy for table "notes"
SET ROLE rs_ada;
--> SET
EXECUTE visible;
--> id
--> 1
SELECT id FROM notes WHERE body::int > 0;
--> id
--> 1
INSERT INTO notes VALUES (100, 'rs_ada');
--> ERROR 42501: new row violates row-level security policy "no_secrets" for table "notes"
BEGIN;
--> BEGIN
DECLARE c CURSOR FOR SELECT id FROM notes FOR UPDATE;
--> DECLARE CURSOR
FETCH c;
--> id
--> 1
--> FETCH 1
UPDATE notes SET body = '12' WHERE CURRENT OF c;
--> UPDATE 1
COMMIT;
--> COMMIT

-- A view has its owner's policies, unless it is security_invoker.
SET ROLE rs_owner;
--> SET
CREATE VIEW everything AS SELECT id, author FROM notes;
--> CREATE VIEW
CREATE VIEW as_caller WITH (security_invoker) AS SELECT id, author FROM notes;
--> CREATE VIEW
GRANT ALL ON everything, as_caller TO rs_staff;
--> GRANT
SET ROLE rs_ada;
--> SET
SELECT count(*) FROM everything;
--> count
--> 5
SELECT count(*) FROM as_caller;
--> count
--> 1
UPDATE as_caller SET author = 'rs_bob';
--> ERROR 42501: new row violates row-level security policy for table "notes"
INSERT INTO as_caller VALUES (20, 'rs_bob');
--> ERROR 42501: new row violates row-level security policy for table "notes"
DELETE FROM as_caller WHERE id = 2;
--> DELETE 0
SET ROLE rs_owner;
--> SET
ALTER TABLE notes FORCE ROW LEVEL SECURITY;
--> ALTER TABLE
SELECT count(*) FROM notes;
--> count
--> 0
SET ROLE rs_ada;
--> SET
SELECT count(*) FROM everything;
--> count
--> 2
SET ROLE rs_owner;
--> SET
ALTER TABLE notes NO FORCE ROW LEVEL SECURITY;
--> ALTER TABLE
ALTER VIEW everything ENABLE ROW LEVEL SECURITY;
--> ERROR 42809: ALTER action ENABLE ROW SECURITY cannot be performed on relation "everything"
--> DETAIL: This operation is not supported for views.
CREATE POLICY p ON everything USING (true);
--> ERROR 42809: "everything" is not a table
DROP VIEW everything, as_caller;
--> DROP VIEW

-- The subqueries of a policy are checked like the user's own.
REVOKE SELECT ON members FROM rs_staff;
--> REVOKE
SET ROLE rs_ada;
--> SET
EXECUTE visible;
--> ERROR 42501: permission denied for table members
SET ROLE rs_owner;
--> SET
GRANT SELECT ON members TO rs_staff;
--> GRANT
ALTER TABLE members ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
CREATE POLICY circle ON members USING (team IN (SELECT team FROM notes));
--> CREATE POLICY
SET ROLE rs_ada;
--> SET
EXECUTE visible;
--> ERROR 42P17: infinite recursion detected in policy for relation "notes"
SET ROLE rs_owner;
--> SET
ALTER POLICY circle ON members USING (team = current_setting('app.team')::int);
--> ALTER POLICY
SET app.team = 2;
--> SET
SET ROLE rs_bob;
--> SET
EXECUTE visible;
--> id
--> 2
--> 3
SET app.team = 1;
--> SET
EXECUTE visible;
--> id
--> 1
--> 2
--> 3

-- Policies follow renames, and keep what they use from being dropped.
RESET ROLE;
--> RESET
ALTER TABLE notes RENAME author TO writer;
--> ALTER TABLE
ALTER TABLE notes RENAME TO memos;
--> ALTER TABLE
ALTER TABLE members RENAME team TO unit;
--> ALTER TABLE
ALTER TYPE level RENAME VALUE 'secret' TO 'closed';
--> ALTER TYPE
ALTER POLICY own ON memos RENAME TO writers;
--> ALTER POLICY
ALTER POLICY writers ON memos TO rs_staff WITH CHECK (writer <> 'nobody');
--> ALTER POLICY
ALTER POLICY nothing ON memos USING (true);
--> ERROR 42704: policy "nothing" for table "memos" does not exist
ALTER ROLE rs_ada RENAME TO rs_eve;
--> ALTER ROLE
SELECT policyname, roles, qual, with_check FROM pg_policies ORDER BY policyname;
--> policyname | roles | qual | with_check
--> circle | {public} | (unit = (current_setting('app.team'::text))::integer) | NULL
--> drop_box | {rs_bob,rs_eve} | NULL | (team IN ( SELECT (members.unit + 8)
-->    FROM members))
--> no_secrets | {rs_eve} | (kind IS DISTINCT FROM 'closed'::level) | (id < 100)
--> shared | {rs_staff} | (EXISTS ( SELECT
-->    FROM members m
-->   WHERE ((m.unit = memos.team) AND (m.who = CURRENT_USER)))) | NULL
--> writers | {rs_staff} | (writer = CURRENT_USER) | (writer <> 'nobody'::name)
SET ROLE rs_bob;
--> SET
SELECT id FROM memos ORDER BY id;
--> id
--> 1
--> 2
--> 3
RESET ROLE;
--> RESET
ALTER TABLE memos ALTER writer TYPE text;
--> ERROR 0A000: cannot alter type of a column used in a policy definition
--> DETAIL: policy writers on table memos depends on column "writer"
ALTER TABLE memos DROP writer;
--> ERROR 2BP01: cannot drop column writer of table memos because other objects depend on it
--> DETAIL: policy writers on table memos depends on column writer of table memos
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER TABLE members DROP who;
--> ERROR 2BP01: cannot drop column who of table members because other objects depend on it
--> DETAIL: policy shared on table memos depends on column who of table members
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER TABLE members DROP who CASCADE;
--> NOTICE: drop cascades to policy shared on table memos
--> ALTER TABLE
DROP TABLE members;
--> ERROR 2BP01: cannot drop table members because other objects depend on it
--> DETAIL: policy drop_box on table memos depends on table members
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP ROLE rs_bob;
--> ERROR 2BP01: role "rs_bob" cannot be dropped because some objects depend on it
--> DETAIL: target of policy drop_box on table memos
DROP OWNED BY rs_bob;
--> DROP OWNED
DROP TABLE members CASCADE;
--> NOTICE: drop cascades to policy drop_box on table memos
--> DROP TABLE
\set VERBOSITY terse
DROP TYPE level CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DROP TYPE
SELECT policyname, roles FROM pg_policies ORDER BY policyname;
--> policyname | roles
--> writers | {rs_staff}
DROP POLICY nothing ON memos;
--> ERROR 42704: policy "nothing" for table "memos" does not exist
DROP POLICY IF EXISTS nothing ON memos;
--> NOTICE: policy "nothing" for relation "memos" does not exist, skipping
--> DROP POLICY
DROP POLICY IF EXISTS nothing ON nowhere;
--> NOTICE: relation "nowhere" does not exist, skipping
--> DROP POLICY
DROP POLICY writers ON memos;
--> DROP POLICY
ALTER TABLE memos DISABLE ROW LEVEL SECURITY;
--> ALTER TABLE
DROP OWNED BY rs_owner, rs_staff, rs_eve;
--> DROP OWNED
DROP ROLE rs_owner, rs_staff, rs_eve, rs_bob, rs_audit;
--> DROP ROLE
-- The output is that of version 17.12, which checks policies before the condition of an upsert.

-- A row that moves to another partition is checked after that partition's triggers.
RESET ROLE;
--> RESET
CREATE ROLE mover;
--> CREATE ROLE
CREATE TABLE moving (id int, fate text NOT NULL) PARTITION BY LIST (id);
--> CREATE TABLE
CREATE TABLE moving_low PARTITION OF moving FOR VALUES IN (1, 5);
--> CREATE TABLE
CREATE TABLE moving_high PARTITION OF moving DEFAULT;
--> CREATE TABLE
CREATE FUNCTION skip_moved() RETURNS trigger LANGUAGE plpgsql
  AS $$ BEGIN IF NEW.fate = 'skip' THEN RETURN NULL; END IF; RETURN NEW; END $$;
--> CREATE FUNCTION
CREATE TRIGGER skip_moved BEFORE INSERT ON moving_high FOR EACH ROW EXECUTE FUNCTION skip_moved();
--> CREATE TRIGGER
INSERT INTO moving VALUES (1, '');
--> INSERT 0 1
CREATE POLICY low ON moving USING (id < 3);
--> CREATE POLICY
ALTER TABLE moving ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
GRANT ALL ON moving TO mover;
--> GRANT
SET ROLE mover;
--> SET
UPDATE moving SET id = 5, fate = NULL;
--> ERROR 42501: new row violates row-level security policy for table "moving"
UPDATE moving SET id = 9;
--> ERROR 42501: new row violates row-level security policy for table "moving"
UPDATE moving SET id = 9, fate = 'skip' RETURNING id;
--> id
--> UPDATE 0
RESET ROLE;
--> RESET
SELECT count(*) FROM moving;
--> count
--> 0
DROP TABLE moving;
--> DROP TABLE
DROP ROLE mover;
--> DROP ROLE
