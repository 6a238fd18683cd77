CREATE TABLE tx (a int PRIMARY KEY, b int);
--> CREATE TABLE
COMMIT;
--> WARNING: there is no transaction in progress
--> COMMIT
ROLLBACK;
--> WARNING: there is no transaction in progress
--> ROLLBACK
BEGIN;
--> BEGIN
BEGIN;
--> WARNING: there is already a transaction in progress
--> BEGIN
INSERT INTO tx VALUES (1, 1);
--> INSERT 0 1
SAVEPOINT s1;
--> SAVEPOINT
INSERT INTO tx VALUES (1, 2);
--> ERROR 23505: duplicate key value violates unique constraint "tx_pkey"
--> DETAIL: Key (a)=(1) already exists.
SELECT 1;
--> ERROR 25P02: current transaction is aborted, commands ignored until end of transaction block
ROLLBACK TO s1;
--> ROLLBACK
SELECT * FROM tx;
--> a | b
--> 1 | 1
SAVEPOINT s2;
--> SAVEPOINT
INSERT INTO tx VALUES (2, 2);
--> INSERT 0 1
RELEASE s2;
--> RELEASE
ROLLBACK TO s2;
--> ERROR 3B001: savepoint "s2" does not exist
ROLLBACK;
--> ROLLBACK
SELECT * FROM tx;
--> a | b
SAVEPOINT x;
--> ERROR 25P01: SAVEPOINT can only be used in transaction blocks
RELEASE x;
--> ERROR 25P01: RELEASE SAVEPOINT can only be used in transaction blocks
ROLLBACK TO x;
--> ERROR 25P01: ROLLBACK TO SAVEPOINT can only be used in transaction blocks
BEGIN;
--> BEGIN
RELEASE nosuch;
--> ERROR 3B001: savepoint "nosuch" does not exist
COMMIT;
--> ROLLBACK
START TRANSACTION ISOLATION LEVEL SERIALIZABLE READ ONLY;
--> START TRANSACTION
INSERT INTO tx VALUES (1, 1);
--> ERROR 25006: cannot execute INSERT in a read-only transaction
ROLLBACK;
--> ROLLBACK
BEGIN READ ONLY;
--> BEGIN
CREATE TABLE ro (a int);
--> ERROR 25006: cannot execute CREATE TABLE in a read-only transaction
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
SET LOCAL search_path = nosuch;
--> SET
SHOW search_path;
--> search_path
--> nosuch
--> SHOW
COMMIT;
--> COMMIT
SHOW search_path;
--> search_path
--> "$user", public
--> SHOW
BEGIN ISOLATION LEVEL REPEATABLE READ;
--> BEGIN
SHOW transaction_isolation;
--> transaction_isolation
--> repeatable read
--> SHOW
SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
--> SET
SELECT 1;
--> ?column?
--> 1
SET TRANSACTION ISOLATION LEVEL SERIALIZABLE;
--> ERROR 25001: SET TRANSACTION ISOLATION LEVEL must be called before any query
ROLLBACK;
--> ROLLBACK
SET TRANSACTION READ ONLY;
--> WARNING: SET TRANSACTION can only be used in transaction blocks
--> SET
BEGIN; INSERT INTO tx VALUES (5, 5); COMMIT AND CHAIN; SELECT count(*) FROM tx; ROLLBACK AND CHAIN; ROLLBACK;
--> BEGIN
--> INSERT 0 1
--> COMMIT
--> count
--> 1
--> ROLLBACK
--> ROLLBACK
COMMIT AND CHAIN;
--> ERROR 25P01: COMMIT AND CHAIN can only be used in transaction blocks
INSERT INTO tx VALUES (6, 6)\; INSERT INTO tx VALUES (6, 7);
--> ERROR 42601 at 29: syntax error at or near "\"
--> INSERT 0 1
SELECT * FROM tx ORDER BY a;
--> a | b
--> 5 | 5
--> 6 | 7
INSERT INTO tx VALUES (7, 7)\; COMMIT\; INSERT INTO tx VALUES (7, 7);
--> ERROR 42601 at 29: syntax error at or near "\"
--> ERROR 42601 at 7: syntax error at or near "\"
--> INSERT 0 1
SELECT * FROM tx ORDER BY a;
--> a | b
--> 5 | 5
--> 6 | 7
--> 7 | 7
BEGIN\; SELECT 1/0;
--> ERROR 42601 at 6: syntax error at or near "\"
--> ERROR 22012: division by zero
SELECT 1;
--> ?column?
--> 1
END;
--> WARNING: there is no transaction in progress
--> COMMIT
BEGIN;
--> BEGIN
DECLARE c CURSOR FOR SELECT * FROM tx ORDER BY a;
--> DECLARE CURSOR
FETCH c;
--> a | b
--> 5 | 5
--> FETCH 1
FETCH 5 FROM c;
--> a | b
--> 6 | 7
--> 7 | 7
--> FETCH 2
FETCH c;
--> a | b
--> FETCH 0
FETCH BACKWARD 1 FROM c;
--> a | b
--> 7 | 7
--> FETCH 1
MOVE FORWARD 1 FROM c;
--> MOVE 0
FETCH ALL FROM c;
--> a | b
--> FETCH 0
CLOSE c;
--> CLOSE CURSOR
CLOSE c;
--> ERROR 34000: cursor "c" does not exist
FETCH c;
--> ERROR 25P02: current transaction is aborted, commands ignored until end of transaction block
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
DECLARE s SCROLL CURSOR FOR SELECT generate_series(1, 5);
--> DECLARE CURSOR
FETCH 2 FROM s;
--> generate_series
--> 1
--> 2
--> FETCH 2
FETCH PRIOR FROM s;
--> generate_series
--> 1
--> FETCH 1
FETCH FIRST FROM s;
--> generate_series
--> 1
--> FETCH 1
FETCH LAST FROM s;
--> generate_series
--> 5
--> FETCH 1
FETCH ABSOLUTE 3 FROM s;
--> generate_series
--> 3
--> FETCH 1
FETCH RELATIVE -1 FROM s;
--> generate_series
--> 2
--> FETCH 1
FETCH BACKWARD ALL FROM s;
--> generate_series
--> 1
--> FETCH 1
FETCH FORWARD ALL FROM s;
--> generate_series
--> 1
--> 2
--> 3
--> 4
--> 5
--> FETCH 5
FETCH 0 FROM s;
--> generate_series
--> FETCH 0
MOVE ABSOLUTE 2 IN s;
--> MOVE 1
FETCH 0 FROM s;
--> generate_series
--> 2
--> FETCH 1
DECLARE s CURSOR FOR SELECT 1;
--> ERROR 42P03: cursor "s" already exists
ROLLBACK;
--> ROLLBACK
DECLARE d CURSOR FOR SELECT 1;
--> ERROR 25P01: DECLARE CURSOR can only be used in transaction blocks
DECLARE h CURSOR WITH HOLD FOR SELECT a FROM tx ORDER BY a;
--> DECLARE CURSOR
FETCH h;
--> a
--> 5
--> FETCH 1
FETCH ALL h;
--> a
--> 6
--> 7
--> FETCH 2
CLOSE h;
--> CLOSE CURSOR
CLOSE ALL;
--> CLOSE CURSOR ALL
BEGIN;
--> BEGIN
DECLARE n NO SCROLL CURSOR FOR SELECT generate_series(1, 3);
--> DECLARE CURSOR
FETCH n;
--> generate_series
--> 1
--> FETCH 1
FETCH PRIOR FROM n;
--> ERROR 55000: cursor can only scan forward
--> HINT: Declare it with SCROLL option to enable backward scan.
COMMIT;
--> ROLLBACK
BEGIN;
--> BEGIN
DECLARE u CURSOR FOR SELECT * FROM tx;
--> DECLARE CURSOR
FETCH u;
--> a | b
--> 5 | 5
--> FETCH 1
ROLLBACK;
--> ROLLBACK
PREPARE p AS SELECT $1::int + 1 AS r;
--> PREPARE
EXECUTE p (1);
--> r
--> 2
EXECUTE p;
--> ERROR 42601: wrong number of parameters for prepared statement "p"
--> DETAIL: Expected 1 parameters but got 0.
EXECUTE p (1, 2);
--> ERROR 42601: wrong number of parameters for prepared statement "p"
--> DETAIL: Expected 1 parameters but got 2.
EXECUTE p ('x');
--> ERROR 22P02 at 12: invalid input syntax for type integer: "x"
EXECUTE p ('5');
--> r
--> 6
EXECUTE p (NULL);
--> r
--> NULL
EXECUTE nosuch;
--> ERROR 26000: prepared statement "nosuch" does not exist
PREPARE p AS SELECT 1;
--> ERROR 42P05: prepared statement "p" already exists
PREPARE q (int, text) AS SELECT $1, $2, $3;
--> PREPARE
PREPARE q (int, text) AS INSERT INTO tx VALUES ($1, $1) RETURNING *, $2 AS t;
--> ERROR 42P05: prepared statement "q" already exists
EXECUTE q (100, 'abc');
--> ERROR 42601: wrong number of parameters for prepared statement "q"
--> DETAIL: Expected 3 parameters but got 2.
EXECUTE q (100, 'abc');
--> ERROR 42601: wrong number of parameters for prepared statement "q"
--> DETAIL: Expected 3 parameters but got 2.
EXECUTE q ('y', 'abc');
--> ERROR 42601: wrong number of parameters for prepared statement "q"
--> DETAIL: Expected 3 parameters but got 2.
PREPARE r AS SELECT * FROM tx WHERE a = $1;
--> PREPARE
EXECUTE r (100);
--> a | b
ALTER TABLE tx ADD c int;
--> ALTER TABLE
EXECUTE r (100);
--> ERROR 0A000: cached plan must not change result type
PREPARE z AS SELECT $1;
--> PREPARE
EXECUTE z ('a');
--> ?column?
--> a
PREPARE z2 AS SELECT $2::int;
--> ERROR 42P18: could not determine data type of parameter $1
PREPARE bad AS CREATE TABLE foo (a int);
--> ERROR 42601 at 16: syntax error at or near "CREATE"
DEALLOCATE r;
--> DEALLOCATE
DEALLOCATE r;
--> ERROR 26000: prepared statement "r" does not exist
DEALLOCATE ALL;
--> DEALLOCATE ALL
EXECUTE p (1);
--> ERROR 26000: prepared statement "p" does not exist
SELECT * FROM tx WHERE a = 100;
--> a | b | c
ALTER TABLE tx DROP b;
--> ALTER TABLE
SELECT * FROM tx WHERE a = 100;
--> a | c
SET nosuch = 1;
--> ERROR 42704: unrecognized configuration parameter "nosuch"
SET work_mem = 'abc';
--> ERROR 22023: invalid value for parameter "work_mem": "abc"
SET work_mem = '1MB';
--> SET
SHOW work_mem;
--> work_mem
--> 1MB
--> SHOW
SHOW nosuch;
--> ERROR 42704: unrecognized configuration parameter "nosuch"
RESET work_mem;
--> RESET
SET datestyle = 'ISO, DMY';
--> SET
SHOW datestyle;
--> DateStyle
--> ISO, DMY
--> SHOW
SET timezone = 'nosuch';
--> ERROR 22023: invalid value for parameter "TimeZone": "nosuch"
SET TIME ZONE 5;
--> SET
SHOW timezone;
--> TimeZone
--> <+05>-05
--> SHOW
SET TIME ZONE LOCAL;
--> SET
SET statement_timeout = '601s';
--> SET
SHOW statement_timeout;
--> statement_timeout
--> 601s
--> SHOW
SET statement_timeout = -5;
--> ERROR 22023: -5 ms is outside the valid range for parameter "statement_timeout" (0 ms .. 2147483647 ms)
SET client_min_messages = 'foo';
--> ERROR 22023: invalid value for parameter "client_min_messages": "foo"
--> HINT: Available values: debug5, debug4, debug3, debug2, debug1, log, notice, warning, error.
SET a.b = 'custom';
--> SET
SHOW a.b;
--> a.b
--> custom
--> SHOW
SELECT current_setting('a.b'), current_setting('a.c', true);
--> current_setting | current_setting
--> custom | NULL
SELECT current_setting('a.c');
--> ERROR 42704: unrecognized configuration parameter "a.c"
SET enable_seqscan = maybe;
--> ERROR 22023: parameter "enable_seqscan" requires a Boolean value
SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY;
--> SET
SHOW default_transaction_read_only;
--> default_transaction_read_only
--> on
--> SHOW
INSERT INTO tx VALUES (500);
--> ERROR 25006: cannot execute INSERT in a read-only transaction
DISCARD ALL;
--> DISCARD ALL
SHOW default_transaction_read_only;
--> default_transaction_read_only
--> off
--> SHOW
LOCK TABLE tx;
--> ERROR 25P01: LOCK TABLE can only be used in transaction blocks
VACUUM tx;
--> VACUUM
ANALYZE tx;
--> ANALYZE
ANALYZE nosuch;
--> ERROR 42P01: relation "nosuch" does not exist
BEGIN; VACUUM; ROLLBACK;
--> BEGIN
--> ERROR 25001: VACUUM cannot run inside a transaction block
--> ROLLBACK
CHECKPOINT;
--> CHECKPOINT
EXPLAIN (NOSUCH) SELECT 1;
--> ERROR 42601 at 10: unrecognized EXPLAIN option "nosuch"
EXPLAIN SELECT nosuch;
--> ERROR 42703 at 16: column "nosuch" does not exist
SELECT pg_sleep(0), pg_backend_pid() > 0, current_database() LIKE 's%';
--> pg_sleep | ?column? | ?column?
--> "" | t | f
SELECT txid_current() > 0, pg_is_in_recovery(), version() ~ 'PostgreSQL 15';
--> ?column? | pg_is_in_recovery | ?column?
--> t | f | f
SET client_encoding = 'nosuch';
--> ERROR 22023: invalid value for parameter "client_encoding": "nosuch"
SHOW server_version_num \gset
SELECT :server_version_num / 10000 AS major_version;
--> major_version
--> 17
SELECT set_config('search_path', 'public', true), set_config('x.y', 'z', false);
--> set_config | set_config
--> public | z

-- An open cursor protects the materialized views and indexes that it reads.
CREATE TABLE busy (id int PRIMARY KEY, v int, w int);
--> CREATE TABLE
CREATE INDEX busy_v ON busy (v);
--> CREATE INDEX
CREATE INDEX busy_w ON busy (w);
--> CREATE INDEX
CREATE MATERIALIZED VIEW busy_copy AS SELECT * FROM busy;
--> SELECT 0
BEGIN;
--> BEGIN
SET LOCAL enable_seqscan = off;
--> SET
DECLARE c CURSOR FOR SELECT * FROM busy_copy;
--> DECLARE CURSOR
REFRESH MATERIALIZED VIEW busy_copy;
--> ERROR 55006: cannot REFRESH MATERIALIZED VIEW "busy_copy" because it is being used by active queries in this session
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
SET LOCAL enable_seqscan = off;
--> SET
DECLARE c CURSOR FOR SELECT * FROM busy_copy;
--> DECLARE CURSOR
DROP MATERIALIZED VIEW busy_copy;
--> ERROR 55006: cannot DROP TABLE "busy_copy" because it is being used by active queries in this session
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
SET LOCAL enable_seqscan = off;
--> SET
DECLARE c CURSOR FOR SELECT v FROM busy WHERE v = 1;
--> DECLARE CURSOR
DROP INDEX busy_w;
--> DROP INDEX
DROP INDEX busy_v;
--> ERROR 55006: cannot DROP INDEX "busy_v" because it is being used by active queries in this session
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
SET LOCAL enable_seqscan = off;
--> SET
DECLARE c CURSOR FOR SELECT v FROM busy WHERE v = 1;
--> DECLARE CURSOR
REINDEX INDEX busy_v;
--> ERROR 55006: cannot REINDEX INDEX "busy_v" because it is being used by active queries in this session
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
SET LOCAL enable_seqscan = off;
--> SET
DECLARE c CURSOR FOR SELECT v FROM busy;
--> DECLARE CURSOR
CLUSTER busy USING busy_v;
--> ERROR 55006: cannot CLUSTER "busy" because it is being used by active queries in this session
ROLLBACK;
--> ROLLBACK
