-- Partitions share the identity of their parent, and children can have their own generation expressions.
\set VERBOSITY terse
CREATE TABLE p (id int GENERATED ALWAYS AS IDENTITY, k int, n int, m int, g int GENERATED ALWAYS AS (n * 2) STORED,
  UNIQUE (k)) PARTITION BY LIST (k);
--> CREATE TABLE
CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1, 11);
--> CREATE TABLE
CREATE TABLE p2 PARTITION OF p (g GENERATED ALWAYS AS (m * 3) STORED) FOR VALUES IN (2, 12);
--> CREATE TABLE
CREATE TABLE p3 PARTITION OF p (n GENERATED ALWAYS AS (m) STORED) FOR VALUES IN (3);
--> ERROR 42611: child column "n" specifies generation expression
INSERT INTO p (k, n, m) VALUES (1, 1, 10), (2, 2, 20) RETURNING *;
--> id | k | n | m | g
--> 1 | 1 | 1 | 10 | 2
--> 2 | 2 | 2 | 20 | 60
--> INSERT 0 2
INSERT INTO p1 (k, n, m) VALUES (11, 3, 30) RETURNING *;
--> id | k | n | m | g
--> 3 | 11 | 3 | 30 | 6
--> INSERT 0 1
INSERT INTO p1 (id, k) VALUES (9, 1);
--> ERROR 428C9: cannot insert a non-DEFAULT value into column "id"
UPDATE p SET m = m + 1 WHERE k = 2 RETURNING *;
--> id | k | n | m | g
--> 2 | 2 | 2 | 21 | 63
--> UPDATE 1
UPDATE p SET k = 12 WHERE k = 11 RETURNING *;
--> id | k | n | m | g
--> 3 | 12 | 3 | 30 | 90
--> UPDATE 1
INSERT INTO p (k, n, m) VALUES (2, 0, 5) ON CONFLICT (k) DO UPDATE SET m = excluded.g RETURNING *;
--> id | k | n | m | g
--> 2 | 2 | 2 | 15 | 45
--> INSERT 0 1
MERGE INTO p USING (VALUES (2)) s (k) ON p.k = s.k WHEN MATCHED THEN UPDATE SET m = 7 RETURNING p.*;
--> id | k | n | m | g
--> 2 | 2 | 2 | 7 | 21
--> MERGE 1
ALTER TABLE p1 ALTER g SET EXPRESSION AS (-n);
--> ALTER TABLE
SELECT * FROM p ORDER BY k;
--> id | k | n | m | g
--> 1 | 1 | 1 | 10 | -1
--> 2 | 2 | 2 | 7 | 21
--> 3 | 12 | 3 | 30 | 90
ALTER TABLE p1 ALTER id DROP IDENTITY;
--> ERROR 42P16: cannot drop identity from a column of a partition
ALTER TABLE p DETACH PARTITION p1;
--> ALTER TABLE
INSERT INTO p1 (k) VALUES (11);
--> ERROR 23502: null value in column "id" of relation "p1" violates not-null constraint
ALTER TABLE p ATTACH PARTITION p1 FOR VALUES IN (1, 11);
--> ALTER TABLE
INSERT INTO p1 (k, n) VALUES (11, 4) RETURNING *;
--> id | k | n | m | g
--> 5 | 11 | 4 | NULL | -4
--> INSERT 0 1
ALTER TABLE p ALTER id DROP IDENTITY;
--> ALTER TABLE
SELECT attidentity FROM pg_attribute WHERE attrelid = 'p2'::regclass AND attname = 'id';
--> attidentity
--> ""

CREATE TABLE parent (a int, b int, g int GENERATED ALWAYS AS (a) STORED);
--> CREATE TABLE
CREATE TABLE child (a int, b int, g int GENERATED ALWAYS AS (b) STORED) INHERITS (parent);
--> NOTICE: merging column "a" with inherited definition
--> NOTICE: merging column "b" with inherited definition
--> NOTICE: merging column "g" with inherited definition
--> CREATE TABLE
INSERT INTO child VALUES (1, 2);
--> INSERT 0 1
UPDATE parent SET b = 3 RETURNING *;
--> a | b | g
--> 1 | 3 | 3
--> UPDATE 1
CREATE TABLE other (a int, b int GENERATED ALWAYS AS (a) STORED, g int GENERATED ALWAYS AS (a) STORED);
--> CREATE TABLE
ALTER TABLE other INHERIT parent;
--> ERROR 42804: column "b" in child table must not be a generated column
