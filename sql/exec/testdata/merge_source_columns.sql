-- A trigger of a partition changes the target's row, but not the source columns from which it was made.
CREATE TABLE t (id int, b int, c int) PARTITION BY RANGE (id);
--> CREATE TABLE
CREATE TABLE rest PARTITION OF t DEFAULT;
--> CREATE TABLE
CREATE FUNCTION negate() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.b := -NEW.b; RETURN NEW; END';
--> CREATE FUNCTION
CREATE TRIGGER negate BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION negate();
--> CREATE TRIGGER
CREATE TABLE s AS SELECT 1 AS id, 2 AS n;
--> SELECT 1
MERGE INTO t USING s ON t.id = s.id WHEN NOT MATCHED THEN INSERT VALUES (id, n, n) RETURNING *;
--> id | n | id | b | c
--> 1 | 2 | 1 | -2 | 2
--> MERGE 1
MERGE INTO t USING s ON t.id = s.id WHEN MATCHED THEN UPDATE SET b = n, c = n RETURNING *;
--> id | n | id | b | c
--> 1 | 2 | 1 | -2 | 2
--> MERGE 1
UPDATE t SET b = n, c = n FROM s RETURNING *;
--> id | b | c | id | n
--> 1 | -2 | 2 | 1 | 2
--> UPDATE 1
