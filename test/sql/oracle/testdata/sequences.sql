-- The values that a sequence returns and the state that it reports.
CREATE SEQUENCE numbers;
SELECT last_value, is_called FROM numbers;
SELECT nextval('numbers');
SELECT last_value, is_called FROM numbers;
SELECT nextval('numbers');
SELECT last_value, is_called FROM numbers;
SELECT setval('numbers', 10);
SELECT last_value, is_called FROM numbers;
SELECT nextval('numbers');
SELECT last_value FROM numbers;
ALTER SEQUENCE numbers INCREMENT 5;
SELECT nextval('numbers');
ALTER SEQUENCE numbers MAXVALUE 20;
SELECT nextval('numbers');
SELECT nextval('numbers');
ALTER SEQUENCE numbers CYCLE;
SELECT nextval('numbers');
SELECT nextval('numbers');
BEGIN;
SELECT nextval('numbers');
ROLLBACK;
SELECT nextval('numbers');
-- Near the ends of bigint, and of its own bounds.
CREATE SEQUENCE few CACHE 5 MAXVALUE 8;
SELECT nextval('few');
SELECT last_value, is_called FROM few;
SELECT nextval('few'), nextval('few'), nextval('few'), nextval('few'), nextval('few');
SELECT last_value, is_called FROM few;
SELECT nextval('few'), nextval('few');
SELECT nextval('few');
CREATE SEQUENCE lowest MINVALUE -9223372036854775808 START -9223372036854775808;
SELECT nextval('lowest');
SELECT nextval('lowest');
CREATE SEQUENCE highest START 9223372036854775806;
SELECT nextval('highest');
SELECT nextval('highest');
SELECT nextval('highest');
CREATE SEQUENCE falling INCREMENT -4 MINVALUE -10 MAXVALUE 3 CYCLE;
SELECT nextval('falling') FROM generate_series(1, 7);
DROP SEQUENCE numbers, few, lowest, highest, falling;

-- Steps that are as large as the range of bigint allows.
CREATE SEQUENCE leaps INCREMENT 4000000000000000000 CYCLE;
SELECT nextval('leaps'), nextval('leaps');
CREATE SEQUENCE strides INCREMENT 3000000000000000000 START 3000000000000000001 CYCLE;
SELECT nextval('strides') FROM generate_series(1, 6);
CREATE SEQUENCE tens INCREMENT 10 CYCLE;
SELECT setval('tens', 9223372036854775798), nextval('tens');
