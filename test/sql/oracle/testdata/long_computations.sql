-- statement_timeout ends statements that compute for minutes within one batch of rows or one function call.
SET statement_timeout = '100ms';
SELECT count(*) FROM generate_series(1, 1000) g WHERE length(md5(repeat('x', 20000000 + g))) = 1;
SELECT jsonb_path_exists(jsonb_agg(g), '$[*] ? (exists($[*] ? (exists($[*] ? (@ < 0)))))')
FROM generate_series(1, 2000) g;
RESET statement_timeout;

-- A cursor goes on after another statement has been canceled.
CREATE TABLE t AS SELECT g FROM generate_series(1, 40000) g;
BEGIN;
DECLARE c CURSOR FOR SELECT md5(g::text) FROM t WHERE md5(g::text) <> '' AND g::text LIKE '_%';
MOVE 20000 IN c;
SAVEPOINT s;
SET LOCAL statement_timeout = '10ms';
SELECT pg_sleep(10);
ROLLBACK TO s;
MOVE ALL IN c;
COMMIT;
