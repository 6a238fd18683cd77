-- Cairn only
-- The hints of a plan bring it back after the statistics have changed, from large tables to tiny ones and back.
CREATE TABLE a (id int PRIMARY KEY, x int, y int, z int);
--> CREATE TABLE
CREATE TABLE b (id int PRIMARY KEY, a int, n int);
--> CREATE TABLE
CREATE INDEX ON a (x);
--> CREATE INDEX
CREATE INDEX ON a (y);
--> CREATE INDEX
CREATE INDEX ON b (a);
--> CREATE INDEX
CREATE PROCEDURE fill(size int) LANGUAGE plpgsql AS $$
BEGIN
    TRUNCATE a, b;
    INSERT INTO a SELECT i, i % 200, i % 199, i FROM generate_series(1, size) i;
    INSERT INTO b SELECT i, i / 2, i FROM generate_series(1, size) i;
    ANALYZE a, b;
END $$;
--> CREATE PROCEDURE
CREATE FUNCTION explained(hints text, query text, OUT document jsonb) LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('EXPLAIN (HINTS, COSTS OFF, FORMAT JSON) /*+ %s */ %s', hints, query) INTO document;
    document := (document->0) - 'Hints Followed';
    IF document#>>'{Plan,Node Type}' = 'Hedge' THEN -- Its fallback follows the statistics.
        document := document #- '{Plan,Plans,1}';
    END IF;
END $$;
--> CREATE FUNCTION
CREATE TABLE queries AS SELECT *, NULL::jsonb AS large, NULL::jsonb AS tiny FROM unnest(ARRAY[
    'SELECT * FROM a WHERE x = 1 AND y = 1', 'SELECT * FROM a WHERE x = 1 OR y = 1 OR id = 7',
    'SELECT min(x), max(y) FROM a', 'SELECT * FROM a WHERE x < 2 ORDER BY id LIMIT 1',
    'SELECT * FROM a JOIN b ON b.a = a.id WHERE x = 1', 'SELECT * FROM a LEFT JOIN b ON b.a = a.id WHERE x = 1',
    'SELECT * FROM a WHERE id IN (SELECT n FROM b WHERE b.a = 1)', 'SELECT * FROM a JOIN b USING (id) ORDER BY id',
    'SELECT (SELECT sum(n) FROM b WHERE b.a = a.id) FROM a WHERE x = 1',
    'SELECT (SELECT sum(n) FROM b WHERE b.a = a.id) FROM a WHERE id < 4',
    'SELECT * FROM a JOIN b ON b.a BETWEEN x AND y WHERE a.id = 1',
    'UPDATE a SET z = n FROM b WHERE n = a.id AND b.a = 1']) WITH ORDINALITY q(query, n);
--> SELECT 12
CALL fill(2);
--> CALL
UPDATE queries SET tiny = explained('', query);
--> UPDATE 12
CALL fill(12000);
--> CALL
UPDATE queries SET large = explained('', query);
--> UPDATE 12
SELECT n, large <> tiny AS changed, explained(tiny->>'Plan Hints', query) = tiny AS returns FROM queries ORDER BY n;
--> n | changed | returns
--> 1 | t | t
--> 2 | t | t
--> 3 | t | t
--> 4 | t | t
--> 5 | t | t
--> 6 | t | t
--> 7 | t | t
--> 8 | f | t
--> 9 | t | t
--> 10 | t | t
--> 11 | t | t
--> 12 | t | t
CALL fill(2);
--> CALL
SELECT n, explained(large->>'Plan Hints', query) = large AS returns, large->>'Plan Hints' FROM queries ORDER BY n;
--> n | returns | ?column?
--> 1 | t | BitmapScan(a a_x_idx a_y_idx)
--> 2 | t | BitmapScan(a a_pkey a_x_idx a_y_idx)
--> 3 | t | IndexScan(a a_x_idx a_y_idx)
--> 4 | t | Fallback(a) SeqScan(a)
--> 5 | t | IndexScan(a a_x_idx) IndexScan(b b_a_idx) Leading((a b)) NestLoop(a b)
--> 6 | t | IndexScan(a a_x_idx) IndexScan(b b_a_idx) Leading((a b)) NestLoop(a b)
--> 7 | t | IndexScan(a a_pkey) IndexScan(b b_a_idx) Leading((b a)) NestLoop(a b)
--> 8 | t | Leading((a b)) MergeJoin(a b) SeqScan(a) SeqScan(b)
--> 9 | t | IndexScan(a a_x_idx) IndexScan(b b_a_idx) Leading((a b)) ReducedJoin(a b)
--> 10 | t | IndexScan(a a_pkey) IndexScan(b b_a_idx) Leading((a b)) NestLoop(a b)
--> 11 | t | IndexScan(a a_pkey) IndexScan(b b_a_idx) Leading((a b)) NestLoop(a b)
--> 12 | t | IndexScan(a a_pkey) IndexScan(b b_a_idx) Leading((b a)) NestLoop(a b)
