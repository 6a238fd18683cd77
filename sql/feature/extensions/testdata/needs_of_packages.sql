-- pg_partman passes the parent to pg_get_expr.
CREATE TABLE whole (k int) PARTITION BY LIST (k);
--> CREATE TABLE
CREATE TABLE part1 PARTITION OF whole FOR VALUES IN (1) PARTITION BY LIST (k);
--> CREATE TABLE
CREATE TABLE part2 PARTITION OF part1 DEFAULT;
--> CREATE TABLE
SELECT pg_get_expr(relpartbound, inhparent), pg_get_expr(relpartbound, 0)
  FROM pg_class JOIN pg_inherits ON inhrelid = oid ORDER BY relname;
--> pg_get_expr | pg_get_expr
--> FOR VALUES IN (1) | FOR VALUES IN (1)
--> DEFAULT | DEFAULT
-- pgTAP normalizes the names of types.
SELECT to_regtype('interval second(0)'), to_regtype('INTERVAL day to hour[]');
--> to_regtype | to_regtype
--> interval | interval[]
-- The tests of pgmq expect these notices, and use isolationtester.
SELECT 1 AS A123456789012345678901234567890123456789012345678901234567890123,
  E'a123456789012345678901234567890123456789012345678901234567890123' AS text;
--> NOTICE: identifier "a123456789012345678901234567890123456789012345678901234567890123" will be truncated to "a12345678901234567890123456789012345678901234567890123456789012"
--> a12345678901234567890123456789012345678901234567890123456789012 | text
--> 1 | a123456789012345678901234567890123456789012345678901234567890123
DO $$ BEGIN EXECUTE format('SELECT 1 AS %I', repeat('É', 32)); END $$;
--> NOTICE: identifier "ÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉ" will be truncated to "ÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉÉ"
--> DO
SELECT pg_isolation_test_session_is_blocked(pg_backend_pid(), '{1}');
--> pg_isolation_test_session_is_blocked
--> f
