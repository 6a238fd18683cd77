-- MERGE.
CREATE TABLE target (tid int PRIMARY KEY, balance int CHECK (balance >= 0), note text DEFAULT 'new');
--> CREATE TABLE
CREATE TABLE source (sid int, delta int);
--> CREATE TABLE
INSERT INTO target VALUES (1, 10, 'a'), (2, 20, 'b'), (3, 30, 'c');
--> INSERT 0 3
INSERT INTO source VALUES (2, 5), (3, 20), (4, 40);
--> INSERT 0 3
MERGE INTO target t USING source AS s ON t.tid = s.sid
WHEN MATCHED THEN UPDATE SET balance = t.balance + s.delta
WHEN NOT MATCHED THEN INSERT VALUES (s.sid, s.delta);
--> MERGE 3
SELECT * FROM target ORDER BY tid;
--> tid | balance | note
--> 1 | 10 | a
--> 2 | 25 | b
--> 3 | 50 | c
--> 4 | 40 | new
MERGE INTO target t USING source AS s ON t.tid = s.sid
WHEN MATCHED AND t.balance > 45 THEN DELETE
WHEN MATCHED AND s.delta = 5 THEN DO NOTHING
WHEN MATCHED THEN UPDATE SET balance = 0, note = DEFAULT
WHEN NOT MATCHED THEN INSERT (tid) VALUES (sid);
--> MERGE 2
SELECT * FROM target ORDER BY tid;
--> tid | balance | note
--> 1 | 10 | a
--> 2 | 25 | b
--> 4 | 0 | new
INSERT INTO source VALUES (2, 1);
--> INSERT 0 1
MERGE INTO target t USING source AS s ON t.tid = s.sid WHEN MATCHED THEN UPDATE SET balance = t.balance + s.delta;
--> ERROR 21000: MERGE command cannot affect row a second time
--> HINT: Ensure that not more than one source row matches any one target row.
MERGE INTO target t USING source AS s ON t.tid = s.sid WHEN MATCHED THEN DELETE;
--> ERROR 21000: MERGE command cannot affect row a second time
--> HINT: Ensure that not more than one source row matches any one target row.
MERGE INTO target t USING (SELECT sid, sum(delta) AS total FROM source GROUP BY sid) AS s ON t.tid = s.sid
WHEN MATCHED THEN UPDATE SET (balance, note) = (total, 'sum')
WHEN NOT MATCHED AND total > 100 THEN INSERT (tid, balance) VALUES (sid, total)
WHEN NOT MATCHED THEN DO NOTHING;
--> MERGE 2
SELECT * FROM target ORDER BY tid;
--> tid | balance | note
--> 1 | 10 | a
--> 2 | 6 | sum
--> 4 | 40 | sum
WITH more AS (SELECT generate_series(1, 6) AS id)
MERGE INTO target USING more ON tid = id
WHEN MATCHED THEN DELETE
WHEN NOT MATCHED THEN INSERT (tid, balance) VALUES (id, id);
--> MERGE 6
SELECT * FROM target ORDER BY tid;
--> tid | balance | note
--> 3 | 3 | new
--> 5 | 5 | new
--> 6 | 6 | new
MERGE INTO target USING (VALUES (7), (8)) v (id) ON tid = id WHEN NOT MATCHED THEN INSERT (tid, balance) VALUES (id, -1);
--> ERROR 23514: new row for relation "target" violates check constraint "target_balance_check"
--> DETAIL: Failing row contains (7, -1, new).
MERGE INTO target USING (VALUES (7), (8)) v (id) ON false WHEN NOT MATCHED THEN INSERT (tid, balance) VALUES (7, 1);
--> ERROR 23505: duplicate key value violates unique constraint "target_pkey"
--> DETAIL: Key (tid)=(7) already exists.
MERGE INTO target USING (VALUES (9)) v (id) ON tid = id WHEN NOT MATCHED THEN INSERT DEFAULT VALUES;
--> ERROR 23502: null value in column "tid" of relation "target" violates not-null constraint
--> DETAIL: Failing row contains (null, null, new).
MERGE INTO target USING (VALUES (9)) v (id) ON tid = id WHEN MATCHED THEN UPDATE SET tid = 0 WHEN MATCHED THEN DELETE;
--> ERROR 42601: unreachable WHEN clause specified after unconditional WHEN clause
MERGE INTO target USING target ON true WHEN MATCHED THEN DELETE;
--> ERROR 42712: name "target" specified more than once
--> DETAIL: The name is used both as MERGE target table and data source.
MERGE INTO target t USING source s ON t.tid = s.sid WHEN NOT MATCHED THEN INSERT (tid, nothing) VALUES (1, 2);
--> ERROR 42703 at 88: column "nothing" of relation "target" does not exist
MERGE INTO target t USING source s ON t.tid = s.sid WHEN NOT MATCHED THEN INSERT (tid) VALUES (1, 2);
--> ERROR 42601 at 99: INSERT has more expressions than target columns
MERGE INTO nothing USING source s ON true WHEN MATCHED THEN DELETE;
--> ERROR 42P01 at 12: relation "nothing" does not exist
CREATE MATERIALIZED VIEW stored AS SELECT 1 AS tid;
--> SELECT 1
MERGE INTO stored USING source s ON tid = sid WHEN MATCHED THEN DELETE;
--> ERROR 0A000: cannot execute MERGE on relation "stored"
--> DETAIL: This operation is not supported for materialized views.
CREATE TABLE child (tid int REFERENCES target);
--> CREATE TABLE
INSERT INTO child SELECT min(tid) FROM target;
--> INSERT 0 1
MERGE INTO target USING child ON target.tid = child.tid WHEN MATCHED THEN DELETE;
--> ERROR 23503: update or delete on table "target" violates foreign key constraint "child_tid_fkey" on table "child"
--> DETAIL: Key (tid)=(3) is still referenced from table "child".
PREPARE m (int, int) AS MERGE INTO target USING (SELECT $1 AS id, $2 AS b) s ON tid = id WHEN MATCHED THEN UPDATE SET balance = b WHEN NOT MATCHED THEN INSERT VALUES (id, b, 'prepared');
--> PREPARE
EXECUTE m (100, 1);
--> MERGE 1
EXECUTE m (100, 2);
--> MERGE 1
SELECT * FROM target WHERE tid = 100;
--> tid | balance | note
--> 100 | 2 | prepared
BEGIN READ ONLY;
--> BEGIN
EXECUTE m (100, 3);
--> ERROR 25006: cannot execute MERGE in a read-only transaction
ROLLBACK;
--> ROLLBACK

-- The whole row of a subquery on the nullable side of an outer join.
CREATE TABLE whole_rows (id int PRIMARY KEY, v text);
--> CREATE TABLE
INSERT INTO whole_rows VALUES (1, ''), (2, '');
--> INSERT 0 2
MERGE INTO whole_rows w USING (VALUES (1), (2)) s (id) LEFT JOIN (VALUES (1)) z (k) ON k = s.id ON w.id = s.id
    WHEN MATCHED THEN UPDATE SET v = z::text;
--> MERGE 2
SELECT * FROM whole_rows ORDER BY id;
--> id | v
--> 1 | (1)
--> 2 | NULL
UPDATE whole_rows w SET v = 'x' FROM (VALUES (1), (2)) s (id) LEFT JOIN (VALUES (1)) z (k) ON k = s.id
    WHERE w.id = s.id AND w.id = 2 RETURNING z IS NULL, z;
--> ?column? | z
--> t | NULL
--> UPDATE 1
