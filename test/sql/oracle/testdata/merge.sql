-- MERGE.
CREATE TABLE target (tid int PRIMARY KEY, balance int CHECK (balance >= 0), note text DEFAULT 'new');
CREATE TABLE source (sid int, delta int);
INSERT INTO target VALUES (1, 10, 'a'), (2, 20, 'b'), (3, 30, 'c');
INSERT INTO source VALUES (2, 5), (3, 20), (4, 40);
MERGE INTO target t USING source AS s ON t.tid = s.sid
WHEN MATCHED THEN UPDATE SET balance = t.balance + s.delta
WHEN NOT MATCHED THEN INSERT VALUES (s.sid, s.delta);
SELECT * FROM target ORDER BY tid;
MERGE INTO target t USING source AS s ON t.tid = s.sid
WHEN MATCHED AND t.balance > 45 THEN DELETE
WHEN MATCHED AND s.delta = 5 THEN DO NOTHING
WHEN MATCHED THEN UPDATE SET balance = 0, note = DEFAULT
WHEN NOT MATCHED THEN INSERT (tid) VALUES (sid);
SELECT * FROM target ORDER BY tid;
INSERT INTO source VALUES (2, 1);
MERGE INTO target t USING source AS s ON t.tid = s.sid WHEN MATCHED THEN UPDATE SET balance = t.balance + s.delta;
MERGE INTO target t USING source AS s ON t.tid = s.sid WHEN MATCHED THEN DELETE;
MERGE INTO target t USING (SELECT sid, sum(delta) AS total FROM source GROUP BY sid) AS s ON t.tid = s.sid
WHEN MATCHED THEN UPDATE SET (balance, note) = (total, 'sum')
WHEN NOT MATCHED AND total > 100 THEN INSERT (tid, balance) VALUES (sid, total)
WHEN NOT MATCHED THEN DO NOTHING;
SELECT * FROM target ORDER BY tid;
WITH more AS (SELECT generate_series(1, 6) AS id)
MERGE INTO target USING more ON tid = id
WHEN MATCHED THEN DELETE
WHEN NOT MATCHED THEN INSERT (tid, balance) VALUES (id, id);
SELECT * FROM target ORDER BY tid;
MERGE INTO target USING (VALUES (7), (8)) v (id) ON tid = id WHEN NOT MATCHED THEN INSERT (tid, balance) VALUES (id, -1);
MERGE INTO target USING (VALUES (7), (8)) v (id) ON false WHEN NOT MATCHED THEN INSERT (tid, balance) VALUES (7, 1);
MERGE INTO target USING (VALUES (9)) v (id) ON tid = id WHEN NOT MATCHED THEN INSERT DEFAULT VALUES;
MERGE INTO target USING (VALUES (9)) v (id) ON tid = id WHEN MATCHED THEN UPDATE SET tid = 0 WHEN MATCHED THEN DELETE;
MERGE INTO target USING target ON true WHEN MATCHED THEN DELETE;
MERGE INTO target t USING source s ON t.tid = s.sid WHEN NOT MATCHED THEN INSERT (tid, nothing) VALUES (1, 2);
MERGE INTO target t USING source s ON t.tid = s.sid WHEN NOT MATCHED THEN INSERT (tid) VALUES (1, 2);
MERGE INTO nothing USING source s ON true WHEN MATCHED THEN DELETE;
CREATE VIEW v AS SELECT * FROM target;
MERGE INTO v USING source s ON tid = sid WHEN MATCHED THEN DELETE;
CREATE TABLE child (tid int REFERENCES target);
INSERT INTO child SELECT min(tid) FROM target;
MERGE INTO target USING child ON target.tid = child.tid WHEN MATCHED THEN DELETE;
PREPARE m (int, int) AS MERGE INTO target USING (SELECT $1 AS id, $2 AS b) s ON tid = id WHEN MATCHED THEN UPDATE SET balance = b WHEN NOT MATCHED THEN INSERT VALUES (id, b, 'prepared');
EXECUTE m (100, 1);
EXECUTE m (100, 2);
SELECT * FROM target WHERE tid = 100;
BEGIN READ ONLY;
EXECUTE m (100, 3);
ROLLBACK;

-- The whole row of a subquery on the nullable side of an outer join.
CREATE TABLE whole_rows (id int PRIMARY KEY, v text);
INSERT INTO whole_rows VALUES (1, ''), (2, '');
MERGE INTO whole_rows w USING (VALUES (1), (2)) s (id) LEFT JOIN (VALUES (1)) z (k) ON k = s.id ON w.id = s.id
    WHEN MATCHED THEN UPDATE SET v = z::text;
SELECT * FROM whole_rows ORDER BY id;
UPDATE whole_rows w SET v = 'x' FROM (VALUES (1), (2)) s (id) LEFT JOIN (VALUES (1)) z (k) ON k = s.id
    WHERE w.id = s.id AND w.id = 2 RETURNING z IS NULL, z;
