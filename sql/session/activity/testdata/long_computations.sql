-- statement_timeout ends statements that compute for minutes within one batch of rows or one function call.
BEGIN;
--> BEGIN
SET LOCAL statement_timeout = '100ms';
--> SET
SELECT count(*) FROM generate_series(1, 1000) g WHERE length(md5(repeat('x', 20000000 + g))) = 1;
--> ERROR 57014: canceling statement due to statement timeout
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
SET LOCAL statement_timeout = '100ms';
--> SET
SELECT jsonb_path_exists(jsonb_agg(g), '$[*] ? (exists($[*] ? (exists($[*] ? (@ < 0)))))')
FROM generate_series(1, 2000) g;
--> ERROR 57014: canceling statement due to statement timeout
ROLLBACK;
--> ROLLBACK

-- A cursor goes on after another statement has been canceled.
CREATE TABLE t AS SELECT g FROM generate_series(1, 40000) g;
--> SELECT 40000
BEGIN;
--> BEGIN
DECLARE c CURSOR FOR SELECT md5(g::text) FROM t WHERE md5(g::text) <> '' AND g::text LIKE '_%';
--> DECLARE CURSOR
MOVE 20000 IN c;
--> MOVE 20000
SAVEPOINT s;
--> SAVEPOINT
SET LOCAL statement_timeout = '10ms';
--> SET
SELECT pg_sleep(3600);
--> ERROR 57014: canceling statement due to statement timeout
ROLLBACK TO s;
--> ROLLBACK
MOVE ALL IN c;
--> MOVE 20000
COMMIT;
--> COMMIT
