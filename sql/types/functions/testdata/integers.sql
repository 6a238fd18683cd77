CREATE TABLE n2 (a int2, b int4, c int8);
--> CREATE TABLE
INSERT INTO n2 VALUES ('0   ', '  1234 ', '123'), (-1234, -1234, -123), (32767, 2147483647, 9223372036854775807), (-32768, -2147483648, -9223372036854775808), (NULL, NULL, NULL);
--> INSERT 0 5
INSERT INTO n2 (a) VALUES ('34.5');
--> ERROR 22P02 at 28: invalid input syntax for type smallint: "34.5"
INSERT INTO n2 (a) VALUES ('100000');
--> ERROR 22003 at 28: value "100000" is out of range for type smallint
INSERT INTO n2 (a) VALUES (100000);
--> ERROR 22003: smallint out of range
INSERT INTO n2 (a) VALUES ('asdf');
--> ERROR 22P02 at 28: invalid input syntax for type smallint: "asdf"
INSERT INTO n2 (a) VALUES ('    ');
--> ERROR 22P02 at 28: invalid input syntax for type smallint: "    "
INSERT INTO n2 (a) VALUES ('');
--> ERROR 22P02 at 28: invalid input syntax for type smallint: ""
INSERT INTO n2 (a) VALUES ('- 1234');
--> ERROR 22P02 at 28: invalid input syntax for type smallint: "- 1234"
INSERT INTO n2 (a) VALUES ('4 444');
--> ERROR 22P02 at 28: invalid input syntax for type smallint: "4 444"
INSERT INTO n2 (b) VALUES ('1000000000000');
--> ERROR 22003 at 28: value "1000000000000" is out of range for type integer
INSERT INTO n2 (b) VALUES (1000000000000);
--> ERROR 22003: integer out of range
INSERT INTO n2 (b) VALUES (1.6), (-0.5), (2.5);
--> INSERT 0 3
INSERT INTO n2 (b) VALUES (1e10);
--> ERROR 22003: integer out of range
INSERT INTO n2 (c) VALUES ('123 dt'), ('1');
--> ERROR 22P02 at 28: invalid input syntax for type bigint: "123 dt"
INSERT INTO n2 (c) VALUES (9223372036854775808);
--> ERROR 22003: bigint out of range
INSERT INTO n2 (c) VALUES ('-9223372036854775809');
--> ERROR 22003 at 28: value "-9223372036854775809" is out of range for type bigint
INSERT INTO n2 (b) VALUES ('a'::text);
--> ERROR 42804 at 28: column "b" is of type integer but expression is of type text
--> HINT: You will need to rewrite or cast the expression.
INSERT INTO n2 (b) VALUES (true);
--> ERROR 42804 at 28: column "b" is of type integer but expression is of type boolean
--> HINT: You will need to rewrite or cast the expression.
INSERT INTO n2 (b) VALUES (now());
--> ERROR 42804 at 28: column "b" is of type integer but expression is of type timestamp with time zone
--> HINT: You will need to rewrite or cast the expression.
SELECT * FROM n2 ORDER BY a, b, c;
--> a | b | c
--> -32768 | -2147483648 | -9223372036854775808
--> -1234 | -1234 | -123
--> 0 | 1234 | 123
--> 32767 | 2147483647 | 9223372036854775807
--> NULL | -1 | NULL
--> NULL | 2 | NULL
--> NULL | 3 | NULL
--> NULL | NULL | NULL
SELECT a + 1::int2 FROM n2 WHERE a = 32767;
--> ERROR 22003: smallint out of range
SELECT a - 2::int2 FROM n2 WHERE a = -32768;
--> ERROR 22003: smallint out of range
SELECT a * 2::int2 FROM n2 WHERE a = 32767;
--> ERROR 22003: smallint out of range
SELECT b + 1 FROM n2 WHERE b = 2147483647;
--> ERROR 22003: integer out of range
SELECT b * 2 FROM n2 WHERE b = 2147483647;
--> ERROR 22003: integer out of range
SELECT c + 1 FROM n2 WHERE c = 9223372036854775807;
--> ERROR 22003: bigint out of range
SELECT c * 2 FROM n2 WHERE c = 9223372036854775807;
--> ERROR 22003: bigint out of range
SELECT -c FROM n2 WHERE c = -9223372036854775808;
--> ERROR 22003: bigint out of range
SELECT a + b, a + c, b * 1.5, a / 2, b % 7, -a, @ b FROM n2 WHERE b = -1234;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> -2468 | -1357 | -1851.0 | -617 | -2 | 1234 | 1234
SELECT pg_typeof(a + a), pg_typeof(a + b), pg_typeof(b + c), pg_typeof(a / 2.0), pg_typeof(a * 1::real), pg_typeof(a % a), pg_typeof(-a) FROM n2 LIMIT 1;
--> ERROR 22012: division by zero
SELECT 1 / 0;
--> ERROR 22012: division by zero
SELECT 1 % 0;
--> ERROR 22012: division by zero
SELECT 1::int2 / 0::int2, 1;
--> ERROR 22012: division by zero
SELECT 5::bigint / 0;
--> ERROR 22012: division by zero
SELECT (-32768)::int2 / (-1)::int2;
--> ERROR 22003: smallint out of range
SELECT (-2147483648)::int4 / (-1);
--> ERROR 22003: integer out of range
SELECT (-9223372036854775808)::int8 / (-1);
--> ERROR 22003: bigint out of range
SELECT (-9223372036854775808)::int8 % (-1), (-2147483648) % (-1);
--> ?column? | ?column?
--> 0 | 0
SELECT 7 / 2, -7 / 2, 7 % -3, -7 % 3, 7 / -2;
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> 3 | -3 | 1 | -1 | -3
SELECT 2147483648, pg_typeof(2147483648), pg_typeof(9223372036854775808), pg_typeof(2147483647), pg_typeof(-2147483648);
--> ?column? | pg_typeof | pg_typeof | pg_typeof | pg_typeof
--> 2147483648 | bigint | numeric | integer | integer
SELECT -32768::int2;
--> ERROR 22003: smallint out of range
SELECT (-32768)::int2, abs((-32767)::int2);
--> int2 | abs
--> -32768 | 32767
SELECT abs((-32768)::int2);
--> ERROR 22003: smallint out of range
SELECT abs(-2147483648);
--> ERROR 22003: integer out of range
SELECT 1::int2 << 3, 255 >> 4, 6 & 3, 6 | 1, 6 # 3, ~5, 1 << 33, 1::bigint << 33;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> 8 | 15 | 2 | 7 | 5 | -6 | 2 | 8589934592
SELECT 2.5::int2, 3.5::int, (-2.5)::int, 0.5::float8::int, 1.5::float8::int, 2.5::float8::int;
--> int2 | int4 | int4 | int4 | int4 | int4
--> 3 | 4 | -3 | 0 | 2 | 2
SELECT 1e5::int2;
--> ERROR 22003: smallint out of range
SELECT 3e9::int4;
--> ERROR 22003: integer out of range
SELECT 1e19::int8;
--> ERROR 22003: bigint out of range
SELECT 'NaN'::float8::int;
--> ERROR 22003: integer out of range
SELECT 'NaN'::numeric::int;
--> ERROR 0A000: cannot convert NaN to integer
SELECT 'Infinity'::numeric::int8;
--> ERROR 0A000: cannot convert infinity to bigint
SELECT gcd(12, 18), lcm(4, 6), gcd(0, 0), lcm(0, 5), gcd(-4, 6), mod(-7, 3), div(7, 2), factorial(5), sign(-3), power(2, 10), 2 ^ 10, |/ 16;
--> gcd | lcm | gcd | lcm | gcd | mod | div | factorial | sign | power | ?column? | ?column?
--> 6 | 12 | 0 | 0 | 2 | -1 | 3 | 120 | -1 | 1024 | 1024 | 4
SELECT factorial(-1);
--> ERROR 22003: factorial of a negative number is undefined
SELECT lcm(2147483647, 2);
--> ERROR 22003: integer out of range
SELECT 123abc;
--> ERROR 42601 at 8: trailing junk after numeric literal at or near "123abc"
SELECT +5, - -5, -(-5), + - 5;
--> ?column? | ?column? | ?column? | ?column?
--> 5 | 5 | 5 | -5
SELECT 1 < 2 < 3;
--> ERROR 42601 at 14: syntax error at or near "<"
SELECT 1 BETWEEN 0 AND 2, 1 NOT BETWEEN 2 AND 3, 5 BETWEEN SYMMETRIC 9 AND 1, NULL BETWEEN 1 AND 2;
--> ?column? | ?column? | ?column? | ?column?
--> t | t | t | NULL
SELECT 1 IN (1, NULL), 2 IN (1, NULL), 2 NOT IN (1, NULL), 1 IN ('1', 2);
--> ?column? | ?column? | ?column? | ?column?
--> t | NULL | NULL | t
SELECT 1 IN ('x');
--> ERROR 22P02 at 14: invalid input syntax for type integer: "x"
SELECT 1 = ANY (ARRAY[1, 2]), 3 = ALL (ARRAY[3]), 1 = ANY ('{1,2}'), 1 > ANY (ARRAY[]::int[]), 1 > ALL (ARRAY[]::int[]);
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | f | t
SELECT 1 = ANY (1);
--> ERROR 42809 at 10: op ANY/ALL (array) requires array on right side
SELECT 1 IS DISTINCT FROM NULL, NULL IS NOT DISTINCT FROM NULL, 1 IS DISTINCT FROM 1;
--> ?column? | ?column? | ?column?
--> t | t | f
SELECT greatest(1, NULL, 3), least(2, 1.5), greatest(NULL, NULL), coalesce(NULL, 2), nullif(1, 1), nullif(1, 2);
--> greatest | least | greatest | coalesce | nullif | nullif
--> 3 | 1.5 | NULL | 2 | NULL | 1
SELECT greatest(1, 'a');
--> ERROR 22P02 at 20: invalid input syntax for type integer: "a"
SELECT width_bucket(5, 0, 10, 5), width_bucket(5.35, 0.024, 10.06, 5), width_bucket(-1, 0, 10, 5), width_bucket(11, 0, 10, 5);
--> width_bucket | width_bucket | width_bucket | width_bucket
--> 3 | 3 | 0 | 6
SELECT 'a'::int2vector, '1 2'::int2vector, '1 2'::oidvector;
--> ERROR 22P02 at 8: invalid input syntax for type smallint: "a"
SELECT 4294967295::oid, '-1'::oid, 4294967296::oid;
--> ERROR 22003: OID out of range
SELECT int4(2.7), int8 '5', int2 'x';
--> ERROR 22P02 at 34: invalid input syntax for type smallint: "x"
SELECT generate_series(1, 3), generate_series(1, 10, 4), generate_series(3, 1, -1);
--> generate_series | generate_series | generate_series
--> 1 | 1 | 3
--> 2 | 5 | 2
--> 3 | 9 | 1
SELECT generate_series(1, 3, 0);
--> ERROR 22023: step size cannot equal zero
SELECT sum(a), sum(b), sum(c), avg(a), avg(b), avg(c), min(c), max(a), count(b), count(*) FROM n2;
--> sum | sum | sum | avg | avg | avg | min | max | count | count
--> -1235 | 3 | -1 | -308.7500000000000000 | 0.42857142857142857143 | -0.25000000000000000000 | -9223372036854775808 | 32767 | 7 | 8
SELECT pg_typeof(sum(a)), pg_typeof(sum(b)), pg_typeof(sum(c)), pg_typeof(avg(a)) FROM n2;
--> pg_typeof | pg_typeof | pg_typeof | pg_typeof
--> bigint | bigint | numeric | numeric
SELECT bit_and(a), bit_or(b), bit_xor(b) FROM n2 WHERE a > 0;
--> bit_and | bit_or | bit_xor
--> 32767 | 2147483647 | 2147483647
