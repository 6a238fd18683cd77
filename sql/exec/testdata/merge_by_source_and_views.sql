CREATE TABLE t (id int PRIMARY KEY, v int, note text DEFAULT 'table');
--> CREATE TABLE
CREATE TABLE s (id int, v int);
--> CREATE TABLE
INSERT INTO t VALUES (1, 10), (2, 20), (3, 30), (9, 900);
--> INSERT 0 4
INSERT INTO s VALUES (1, 11), (4, 44), (NULL, NULL);
--> INSERT 0 3
PREPARE sync AS WITH m AS (
  MERGE INTO t USING s ON t.id = s.id
  WHEN MATCHED THEN UPDATE SET v = s.v
  WHEN NOT MATCHED BY TARGET AND s.id > 0 THEN INSERT VALUES (s.id, s.v)
  WHEN NOT MATCHED BY SOURCE AND v = 20 THEN DELETE
  WHEN NOT MATCHED BY SOURCE THEN UPDATE SET v = -v
  RETURNING merge_action(), s, t.*)
SELECT * FROM m ORDER BY id;
--> PREPARE
BEGIN ISOLATION LEVEL SERIALIZABLE;
--> BEGIN
EXECUTE sync;
--> merge_action | s | id | v | note
--> UPDATE | (1,11) | 1 | 11 | table
--> DELETE | NULL | 2 | 20 | table
--> UPDATE | NULL | 3 | -30 | table
--> INSERT | (4,44) | 4 | 44 | table
--> UPDATE | NULL | 9 | -900 | table
ROLLBACK;
--> ROLLBACK
BEGIN ISOLATION LEVEL READ COMMITTED;
--> BEGIN
EXECUTE sync;
--> merge_action | s | id | v | note
--> UPDATE | (1,11) | 1 | 11 | table
--> DELETE | NULL | 2 | 20 | table
--> UPDATE | NULL | 3 | -30 | table
--> INSERT | (4,44) | 4 | 44 | table
--> UPDATE | NULL | 9 | -900 | table
WITH unread AS (MERGE INTO t USING (SELECT 1 AS id) s ON t.id = s.id WHEN NOT MATCHED BY SOURCE THEN DELETE)
INSERT INTO s VALUES (0);
--> INSERT 0 1
TABLE t;
--> id | v | note
--> 1 | 11 | table
ROLLBACK;
--> ROLLBACK
-- Rows that a view or a policy hides are not unmatched rows.
CREATE VIEW small AS SELECT v AS amount, id, note, v * 2 AS twice FROM t WHERE v < 100 WITH CHECK OPTION;
--> CREATE VIEW
ALTER VIEW small ALTER note SET DEFAULT 'view';
--> ALTER VIEW
BEGIN;
--> BEGIN
WITH m AS (MERGE INTO small USING s ON small.id = s.id WHEN MATCHED THEN UPDATE SET amount = twice
  WHEN NOT MATCHED AND s.id > 0 THEN INSERT VALUES (s.v, s.id) WHEN NOT MATCHED BY SOURCE THEN DELETE RETURNING small.*)
SELECT * FROM m ORDER BY id;
--> amount | id | note | twice
--> 20 | 1 | table | 40
--> 20 | 2 | table | 40
--> 30 | 3 | table | 60
--> 44 | 4 | view | 88
SELECT * FROM t ORDER BY id;
--> id | v | note
--> 1 | 20 | table
--> 4 | 44 | view
--> 9 | 900 | table
ROLLBACK;
--> ROLLBACK
CREATE ROLE merger;
--> CREATE ROLE
GRANT SELECT ON s, small TO merger;
--> GRANT
GRANT SELECT, DELETE ON t TO merger;
--> GRANT
BEGIN;
--> BEGIN
ALTER TABLE t ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
CREATE POLICY low ON t USING (id < 3);
--> CREATE POLICY
SET ROLE merger;
--> SET
MERGE INTO t USING s ON t.id = s.id WHEN NOT MATCHED BY SOURCE THEN DELETE;
--> MERGE 1
SAVEPOINT blind;
--> SAVEPOINT
MERGE INTO t USING s ON false WHEN NOT MATCHED BY SOURCE THEN DELETE;
--> ERROR 42501: target row violates row-level security policy (USING expression) for table "t"
ROLLBACK TO blind;
--> ROLLBACK
MERGE INTO small USING s ON small.id = s.id WHEN MATCHED THEN DELETE;
--> ERROR 42501: permission denied for view small
ROLLBACK;
--> ROLLBACK
CREATE VIEW totals AS SELECT id, sum(v)::int AS v FROM t WHERE id < 3 GROUP BY id;
--> CREATE VIEW
CREATE TABLE log (entry text);
--> CREATE TABLE
CREATE FUNCTION logs() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN INSERT INTO log VALUES (concat(TG_OP, OLD, NEW)); RETURN coalesce(NEW, OLD); END $$;
--> CREATE FUNCTION
CREATE TRIGGER logs INSTEAD OF INSERT OR UPDATE ON totals FOR EACH ROW EXECUTE FUNCTION logs();
--> CREATE TRIGGER
MERGE INTO totals t USING s ON t.id = s.id WHEN MATCHED THEN UPDATE SET v = s.v
  WHEN NOT MATCHED THEN INSERT VALUES (s.id) WHEN NOT MATCHED BY SOURCE THEN UPDATE SET v = 0;
--> MERGE 4
SELECT * FROM log ORDER BY 1;
--> entry
--> INSERT(,)
--> INSERT(4,)
--> UPDATE(1,10)(1,11)
--> UPDATE(2,20)(2,0)
CREATE VIEW mixed AS TABLE t;
--> CREATE VIEW
CREATE TRIGGER logs INSTEAD OF INSERT ON mixed FOR EACH ROW EXECUTE FUNCTION logs();
--> CREATE TRIGGER
MERGE INTO mixed t USING s ON t.id = s.id WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (s.id);
--> ERROR 0A000: cannot merge into view "mixed"
--> DETAIL: MERGE is not supported for views with INSTEAD OF triggers for some actions but not all.
--> HINT: To enable merging into the view, either provide a full set of INSTEAD OF triggers or drop the existing INSTEAD OF triggers.
CREATE PROCEDURE prune() BEGIN ATOMIC
  MERGE INTO t USING s ON t.id = s.id WHEN NOT MATCHED THEN DO NOTHING WHEN NOT MATCHED BY SOURCE AND v > 100 THEN DELETE;
END;
--> CREATE PROCEDURE
CALL prune();
--> CALL
SELECT count(*), pg_get_function_sqlbody('prune'::regproc) ~ 'BY TARGET.*BY SOURCE' FROM t;
--> count | ?column?
--> 3 | t
\set VERBOSITY sqlstate
MERGE INTO totals t USING s ON t.id = s.id WHEN MATCHED THEN DELETE;
--> ERROR 55000
MERGE INTO small USING s ON small.id = s.id WHEN MATCHED THEN UPDATE SET amount = 100;
--> ERROR 44000
MERGE INTO small USING s ON false WHEN NOT MATCHED AND s.id = 4 THEN INSERT VALUES (100, 4);
--> ERROR 44000
MERGE INTO small USING s ON small.id = s.id WHEN MATCHED THEN UPDATE SET twice = 1;
--> ERROR 0A000
MERGE INTO t USING s ON t.id = s.id WHEN NOT MATCHED BY SOURCE THEN UPDATE SET v = s.v;
--> ERROR 42P01
CREATE VIEW writes AS WITH m AS (MERGE INTO t USING s ON false WHEN MATCHED THEN DELETE) SELECT 1;
--> ERROR 0A000
BEGIN READ ONLY;
--> BEGIN
EXECUTE sync;
--> ERROR 25006
ROLLBACK;
--> ROLLBACK
CREATE RULE keep AS ON DELETE TO t DO INSTEAD NOTHING;
--> CREATE RULE
MERGE INTO small USING s ON small.id = s.id WHEN MATCHED THEN DELETE;
--> ERROR 0A000
