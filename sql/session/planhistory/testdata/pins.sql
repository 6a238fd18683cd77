-- Cairn only
CREATE TABLE t (id int PRIMARY KEY, x int, note text);
--> CREATE TABLE
CREATE INDEX t_x ON t (x);
--> CREATE INDEX
INSERT INTO t VALUES (1, 2, ''), (2, 1, '');
--> INSERT 0 2
CREATE VIEW q AS SELECT cairn.query_id('SELECT id FROM t WHERE note <> $1 LIMIT 1') AS id;
--> CREATE VIEW

-- The table begins with row 1, and the index with row 2. The history has neither constants nor comments.
SELECT /* token=hunter2 */ id FROM t WHERE note <> 'hunter2' /* hunter2 */ LIMIT 1;
--> id
--> 1
SELECT /*+ IndexScan(t t_x) */ id FROM t WHERE note <> 'hunter2' LIMIT 1;
--> id
--> 2
SELECT query, hints, calls, plan ~ 'hunter2' FROM cairn.plan_history, q WHERE queryid = id ORDER BY first_executed;
--> query | hints | calls | ?column?
--> SELECT id FROM t WHERE note <> $1 LIMIT $2 | SeqScan(t) | 1 | f
--> SELECT id FROM t WHERE note <> $1 LIMIT $2 | IndexScan(t t_x) | 1 | f
SELECT sum(calls), sum(rows), count(DISTINCT planid) FROM cairn.statement_history, q WHERE queryid = id;
--> sum | sum | count
--> 2 | 2 | 2

-- A pin is transactional, and replaces the hints in the text.
BEGIN;
--> BEGIN
SELECT cairn.pin_plan(id) FROM q;
--> pin_plan
--> IndexScan(t t_x)
SELECT id FROM t WHERE note <> 'a' LIMIT 1;
--> id
--> 2
ROLLBACK;
--> ROLLBACK
SELECT id FROM t WHERE note <> 'a' LIMIT 1;
--> id
--> 1
SELECT cairn.pin_plan(queryid, planid) FROM cairn.plan_history, q WHERE queryid = id AND hints ~ 't_x';
--> pin_plan
--> IndexScan(t t_x)
SELECT id FROM t WHERE note <> 'a' LIMIT 1;
--> id
--> 2
SELECT /*+ SeqScan(t) */ id FROM t WHERE note <> 'b' LIMIT 1;
--> id
--> 2
EXPLAIN (COSTS OFF) SELECT id FROM t WHERE note <> 'a' LIMIT 1;
--> QUERY PLAN
--> Limit
-->   ->  Index Scan using t_x on t
-->         Filter: (note <> 'a'::text)
--> Pinned Hints Followed: IndexScan(t t_x)
--> EXPLAIN
SELECT hints, pinned FROM cairn.plan_history, q WHERE queryid = id ORDER BY hints;
--> hints | pinned
--> IndexScan(t t_x) | t
--> SeqScan(t) | f
SELECT query, hints, pinned_by, valid, problem FROM cairn.pinned_plans;
--> query | hints | pinned_by | valid | problem
--> SELECT id FROM t WHERE note <> $1 LIMIT $2 | IndexScan(t t_x) | postgres | t | NULL

-- It survives a backup.
SELECT set_config('my.job', cairn.backup(:'dir', database => 'postgres')::text, false) <> '';
--> ?column?
--> t
SELECT count(*) FROM cairn.await_job(current_setting('my.job')::int8);
--> count
--> 1
SELECT set_config('my.job', cairn.restore(:'dir', database => 'postgres', into_database => 'restored')::text, false) <> '';
--> ?column?
--> t
SELECT count(*) FROM cairn.await_job(current_setting('my.job')::int8);
--> count
--> 1
SELECT database, hints, valid FROM cairn.pinned_plans ORDER BY 1;
--> database | hints | valid
--> postgres | IndexScan(t t_x) | t
--> restored | IndexScan(t t_x) | t
SELECT cairn.unpin_plan(id, 'restored') FROM q;
--> unpin_plan
--> t

-- It is reported while it cannot be followed.
DROP INDEX t_x;
--> DROP INDEX
SELECT valid, problem FROM cairn.pinned_plans;
--> valid | problem
--> f | IndexScan(t t_x): index "t_x" does not exist
SELECT id FROM t WHERE note <> 'a' LIMIT 1;
--> WARNING: pinned hint IndexScan(t t_x) was not followed: the table has no index "t_x"
--> id
--> 1
CREATE INDEX t_x ON t (x);
--> CREATE INDEX
SELECT id FROM t WHERE note <> 'a' LIMIT 1;
--> id
--> 2
SELECT valid, problem FROM cairn.pinned_plans;
--> valid | problem
--> t | NULL
SELECT cairn.pin_plan(id, hints => '/*+ SeqScan(u) */') FROM q;
--> pin_plan
--> SeqScan(u)
SELECT id FROM t WHERE note <> 'a' LIMIT 1;
--> WARNING: pinned hint SeqScan(u) was not followed: the statement has no relation "u"
--> id
--> 1
SELECT valid, problem FROM cairn.pinned_plans;
--> valid | problem
--> f | SeqScan(u): the statement has no relation "u"

-- It reaches a routine's statement that has been planned.
CREATE FUNCTION f(bound int) RETURNS int LANGUAGE plpgsql AS $$
DECLARE n int;
BEGIN
    SELECT id INTO n FROM t WHERE id < bound;
    RETURN n;
END $$;
--> CREATE FUNCTION
SELECT f(9);
--> f
--> 1
SELECT cairn.pin_plan(cairn.query_id('SELECT id FROM t WHERE id < bound'), hints => 'IndexScan(t t_x)');
--> pin_plan
--> IndexScan(t t_x)
SELECT f(9);
--> f
--> 2

SELECT cairn.pin_plan(1);
--> ERROR 42704: statement 1 has no such plan in database "postgres"
--> HINT: See cairn.plan_history.
SELECT cairn.pin_plan(1, 2, 'SeqScan(t)');
--> ERROR 22023: planid must be null if hints are given
SELECT cairn.pin_plan(1, hints => 'SeqScan(t');
--> ERROR 22023: cannot pin the plan: SeqScan(t: syntax error: a name or a parenthesis is missing
SELECT cairn.pin_plan(1, hints => ' ');
--> ERROR 22023: cannot pin the plan: there are no hints
SELECT cairn.pin_plan(1, hints => 'SeqScan(t)', database => 'nowhere');
--> ERROR 3D000: database "nowhere" does not exist
BEGIN READ ONLY;
--> BEGIN
SELECT cairn.pin_plan(1, hints => 'SeqScan(t)');
--> ERROR 25006: cannot execute cairn.pin_plan() in a read-only transaction
ROLLBACK;
--> ROLLBACK

CREATE ROLE guest;
--> CREATE ROLE
SET ROLE guest;
--> SET
SELECT cairn.pin_plan(1, hints => 'SeqScan(t)');
--> ERROR 42501: must be owner of database postgres
SELECT cairn.unpin_plan(1);
--> ERROR 42501: must be owner of database postgres
SELECT username FROM cairn.plan_history UNION SELECT username FROM cairn.statement_history;
--> username
--> guest
SELECT count(*) FROM cairn.pinned_plans;
--> count
--> 0
RESET ROLE;
--> RESET
SELECT cairn.unpin_plan(queryid) FROM cairn.pinned_plans;
--> unpin_plan
--> t
--> t
SELECT cairn.unpin_plan(1), f(9);
--> unpin_plan | f
--> f | 1

-- A pin reaches a query within another statement, as the warnings show.
RESET ROLE;
--> RESET
CREATE TABLE enclosed (id int);
--> CREATE TABLE
SELECT cairn.pin_plan(cairn.query_id('SELECT id FROM enclosed WHERE (id = 1); -- '), hints => 'SeqScan(other)');
--> pin_plan
--> SeqScan(other)
PREPARE enclosing (int) AS SELECT id FROM enclosed WHERE (id = $1);
--> PREPARE
EXECUTE enclosing (2);
--> WARNING: pinned hint SeqScan(other) was not followed: the statement has no relation "other"
--> id
DECLARE enclosing CURSOR WITH HOLD FOR SELECT id FROM enclosed WHERE (id = 3);
--> WARNING: pinned hint SeqScan(other) was not followed: the statement has no relation "other"
--> DECLARE CURSOR
COPY (SELECT id FROM enclosed WHERE (id = 4)) TO STDOUT;
--> WARNING: pinned hint SeqScan(other) was not followed: the statement has no relation "other"
--> COPY 0
CREATE TABLE enclosing AS SELECT id FROM enclosed WHERE (id = 5);
--> WARNING: pinned hint SeqScan(other) was not followed: the statement has no relation "other"
--> SELECT 0
