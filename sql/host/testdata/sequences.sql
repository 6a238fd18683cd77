-- The values that a sequence returns and the state that it reports.
CREATE SEQUENCE numbers;
--> CREATE SEQUENCE
SELECT last_value, is_called FROM numbers;
--> last_value | is_called
--> 1 | f
SELECT nextval('numbers');
--> nextval
--> 1
SELECT last_value, is_called FROM numbers;
--> last_value | is_called
--> 1 | t
SELECT nextval('numbers');
--> nextval
--> 2
SELECT last_value, is_called FROM numbers;
--> last_value | is_called
--> 2 | t
SELECT setval('numbers', 10);
--> setval
--> 10
SELECT last_value, is_called FROM numbers;
--> last_value | is_called
--> 10 | t
SELECT nextval('numbers');
--> nextval
--> 11
SELECT last_value FROM numbers;
--> last_value
--> 11
ALTER SEQUENCE numbers INCREMENT 5;
--> ALTER SEQUENCE
SELECT nextval('numbers');
--> nextval
--> 16
ALTER SEQUENCE numbers MAXVALUE 20;
--> ALTER SEQUENCE
SELECT nextval('numbers');
--> ERROR 2200H: nextval: reached maximum value of sequence "numbers" (20)
SELECT nextval('numbers');
--> ERROR 2200H: nextval: reached maximum value of sequence "numbers" (20)
ALTER SEQUENCE numbers CYCLE;
--> ALTER SEQUENCE
SELECT nextval('numbers');
--> nextval
--> 1
SELECT nextval('numbers');
--> nextval
--> 6
BEGIN;
--> BEGIN
SELECT nextval('numbers');
--> nextval
--> 11
ROLLBACK;
--> ROLLBACK
SELECT nextval('numbers');
--> nextval
--> 16
-- Near the ends of bigint, and of its own bounds.
CREATE SEQUENCE few CACHE 5 MAXVALUE 8;
--> CREATE SEQUENCE
SELECT nextval('few');
--> nextval
--> 1
SELECT last_value, is_called FROM few;
--> last_value | is_called
--> 5 | t
SELECT nextval('few'), nextval('few'), nextval('few'), nextval('few'), nextval('few');
--> nextval | nextval | nextval | nextval | nextval
--> 2 | 3 | 4 | 5 | 6
SELECT last_value, is_called FROM few;
--> last_value | is_called
--> 8 | t
SELECT nextval('few'), nextval('few');
--> nextval | nextval
--> 7 | 8
SELECT nextval('few');
--> ERROR 2200H: nextval: reached maximum value of sequence "few" (8)
CREATE SEQUENCE lowest MINVALUE -9223372036854775808 START -9223372036854775808;
--> CREATE SEQUENCE
SELECT nextval('lowest');
--> nextval
--> -9223372036854775808
SELECT nextval('lowest');
--> nextval
--> -9223372036854775807
CREATE SEQUENCE highest START 9223372036854775806;
--> CREATE SEQUENCE
SELECT nextval('highest');
--> nextval
--> 9223372036854775806
SELECT nextval('highest');
--> nextval
--> 9223372036854775807
SELECT nextval('highest');
--> ERROR 2200H: nextval: reached maximum value of sequence "highest" (9223372036854775807)
CREATE SEQUENCE falling INCREMENT -4 MINVALUE -10 MAXVALUE 3 CYCLE;
--> CREATE SEQUENCE
SELECT nextval('falling') FROM generate_series(1, 7);
--> nextval
--> 3
--> -1
--> -5
--> -9
--> 3
--> -1
--> -5
DROP SEQUENCE numbers, few, lowest, highest, falling;
--> DROP SEQUENCE

-- Steps that are as large as the range of bigint allows.
CREATE SEQUENCE leaps INCREMENT 4000000000000000000 CYCLE;
--> CREATE SEQUENCE
SELECT nextval('leaps'), nextval('leaps');
--> nextval | nextval
--> 1 | 4000000000000000001
CREATE SEQUENCE strides INCREMENT 3000000000000000000 START 3000000000000000001 CYCLE;
--> CREATE SEQUENCE
SELECT nextval('strides') FROM generate_series(1, 6);
--> nextval
--> 3000000000000000001
--> 6000000000000000001
--> 9000000000000000001
--> 1
--> 3000000000000000001
--> 6000000000000000001
CREATE SEQUENCE tens INCREMENT 10 CYCLE;
--> CREATE SEQUENCE
SELECT setval('tens', 9223372036854775798), nextval('tens');
--> setval | nextval
--> 9223372036854775798 | 1
