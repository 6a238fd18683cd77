SELECT 1.0, 1.10, 0.00, -0.0, .5, 5., 1e3, 1.5e-3, 100000000000000000000000000, 1e-20, 12345678901234567890.12345;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> 1.0 | 1.10 | 0.00 | 0.0 | 0.5 | 5 | 1000 | 0.0015 | 100000000000000000000000000 | 0.00000000000000000001 | 12345678901234567890.12345
SELECT 1.1 + 2.22, 1.10 * 2.0, 1.0 / 3, 2 / 3.0, 10 / 4.0, 1 / 3.00000000000000000000, 1e10 / 3, 1e-10 / 3, 100.0 / 0.3, 7.5 % 2, -7.5 % 2;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> 3.32 | 2.200 | 0.33333333333333333333 | 0.66666666666666666667 | 2.5000000000000000 | 0.33333333333333333333 | 3333333333.33333333 | 0.0000000000333333333333333333 | 333.3333333333333333 | 1.5 | -1.5
SELECT 1.0 / 0;
--> ERROR 22012: division by zero
SELECT 1.0 % 0;
--> ERROR 22012: division by zero
SELECT 'NaN'::numeric + 1, 'Infinity'::numeric - 1, 'inf'::numeric / 'inf', '-Infinity'::numeric * -1, 1 / 'inf'::numeric, 'nan'::numeric = 'nan', 'inf'::numeric > 'nan';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> NaN | Infinity | NaN | Infinity | 0 | t | f
SELECT 'inf'::numeric / 0;
--> ERROR 22012: division by zero
SELECT 'inf'::numeric - 'inf'::numeric;
--> ?column?
--> NaN
SELECT 1.255::numeric(4,2), 1.245::numeric(4,2), -1.255::numeric(4,2), 99.994::numeric(4,2), 12345::numeric(5), 1.5::numeric(3,0), 0.5::numeric(1), 1.5::numeric(1);
--> numeric | numeric | ?column? | numeric | numeric | numeric | numeric | numeric
--> 1.26 | 1.25 | -1.26 | 99.99 | 12345 | 2 | 1 | 2
SELECT 99.995::numeric(4,2);
--> ERROR 22003: numeric field overflow
--> DETAIL: A field with precision 4, scale 2 must round to an absolute value less than 10^2.
SELECT 100::numeric(4,2);
--> ERROR 22003: numeric field overflow
--> DETAIL: A field with precision 4, scale 2 must round to an absolute value less than 10^2.
SELECT 'NaN'::numeric(4,2), 'inf'::numeric(4,2);
--> ERROR 22003: numeric field overflow
--> DETAIL: A field with precision 4, scale 2 cannot hold an infinite value.
SELECT 12345.678::numeric(6,-2), 0.00123::numeric(2,4), 1234567::numeric(3,-5);
--> numeric | numeric | numeric
--> 12300 | 0.0012 | 1200000
SELECT 1::numeric(0);
--> ERROR 22023 at 11: NUMERIC precision 0 must be between 1 and 1000
SELECT 1::numeric(1001);
--> ERROR 22023 at 11: NUMERIC precision 1001 must be between 1 and 1000
SELECT 1::numeric(5,1001);
--> ERROR 22023 at 11: NUMERIC scale 1001 must be between -1000 and 1000
SELECT 1::numeric(5,2,3);
--> ERROR 22023 at 11: invalid NUMERIC type modifier
CREATE TABLE num (a numeric, b numeric(10,2), c decimal(5), d dec(3,1));
--> CREATE TABLE
\d num
-->                    Table "public.num"
-->  Column |     Type      | Collation | Nullable | Default
--> --------+---------------+-----------+----------+---------
-->  a      | numeric       |           |          |
-->  b      | numeric(10,2) |           |          |
-->  c      | numeric(5,0)  |           |          |
-->  d      | numeric(3,1)  |           |          |
INSERT INTO num VALUES (1, 1, 1, 1), (1.50, 2.345, 99.5, 9.95), ('NaN', NULL, -1, '-0.05');
--> INSERT 0 3
INSERT INTO num (d) VALUES (99.95);
--> ERROR 22003: numeric field overflow
--> DETAIL: A field with precision 3, scale 1 must round to an absolute value less than 10^2.
INSERT INTO num (b) VALUES ('123456789.12');
--> ERROR 22003: numeric field overflow
--> DETAIL: A field with precision 10, scale 2 must round to an absolute value less than 10^8.
INSERT INTO num (b) VALUES ('inf');
--> ERROR 22003: numeric field overflow
--> DETAIL: A field with precision 10, scale 2 cannot hold an infinite value.
INSERT INTO num (a) VALUES ('1 2'), ('x');
--> ERROR 22P02 at 29: invalid input syntax for type numeric: "1 2"
INSERT INTO num (a) VALUES ('');
--> ERROR 22P02 at 29: invalid input syntax for type numeric: ""
INSERT INTO num (a) VALUES ('1e');
--> ERROR 22P02 at 29: invalid input syntax for type numeric: "1e"
INSERT INTO num (a) VALUES (' 1e5 '), ('-.5'), ('+7');
--> INSERT 0 3
INSERT INTO num (a) VALUES ('1e1000000');
--> ERROR 22003 at 29: value overflows numeric format
SELECT * FROM num ORDER BY a, b;
--> a | b | c | d
--> -0.5 | NULL | NULL | NULL
--> 1 | 1.00 | 1 | 1.0
--> 1.50 | 2.35 | 100 | 10.0
--> 7 | NULL | NULL | NULL
--> 100000 | NULL | NULL | NULL
--> NaN | NULL | -1 | -0.1
SELECT round(2.5), round(-2.5), round(1234.567, -2), round(1.005, 2), trunc(-1.59, 1), trunc(1234, -2), ceil(-0.5), floor(-0.5), abs(-1.50), sign(-1.5), sign(0.0), scale(1.500), min_scale(1.500), trim_scale(1.500);
--> round | round | round | round | trunc | trunc | ceil | floor | abs | sign | sign | scale | min_scale | trim_scale
--> 3 | -3 | 1200 | 1.01 | -1.5 | 1200 | 0 | -1 | 1.50 | -1 | 0 | 3 | 1 | 1.5
SELECT sqrt(2.0), sqrt(4), sqrt(1e10::numeric), exp(1.0), exp(0.0), ln(2.0), log(2.0), log(2.0, 8), power(2.0, 0.5), power(2.0, 3), 2.0 ^ -1, power(10.0, 20), 0.0 ^ 0;
--> sqrt | sqrt | sqrt | exp | exp | ln | log | log | power | power | ?column? | power | ?column?
--> 1.414213562373095 | 2 | 100000.00000000000 | 2.7182818284590452 | 1.0000000000000000 | 0.6931471805599453 | 0.3010299956639812 | 3.0000000000000000 | 1.4142135623730950 | 8.0000000000000000 | 0.5000000000000000 | 100000000000000000000.0 | 1.0000000000000000
SELECT sqrt(-1.0);
--> ERROR 2201F: cannot take square root of a negative number
SELECT ln(0.0);
--> ERROR 2201E: cannot take logarithm of zero
SELECT power(0.0, -1);
--> ERROR 2201F: zero raised to a negative power is undefined
SELECT power(-1.0, 0.5);
--> ERROR 2201F: a negative number raised to a non-integer power yields a complex result
SELECT power(10.0, 200000);
--> ERROR 22003: value overflows numeric format
SELECT div(7.5, 2), mod(7.5, 2), gcd(12.0, 8), lcm(1.5, 2), factorial(25), width_bucket(1.5, 0, 3, 3);
--> div | mod | gcd | lcm | factorial | width_bucket
--> 3 | 1.5 | 4.0 | 6.0 | 15511210043330985984000000 | 2
SELECT sum(x), avg(x), min(x), max(x), stddev(x), variance(x), stddev_pop(x), var_pop(x) FROM (VALUES (1.5), (2.25), (4)) v(x);
--> sum | avg | min | max | stddev | variance | stddev_pop | var_pop
--> 7.75 | 2.5833333333333333 | 1.5 | 4 | 1.2829003598617210 | 1.6458333333333333 | 1.04748375749804455964 | 1.09722222222222222222
SELECT avg(x) FROM (VALUES (1), (2), (2)) v(x);
--> avg
--> 1.6666666666666667
SELECT avg(x), sum(x) FROM (VALUES (1.00), (2)) v(x);
--> avg | sum
--> 1.5000000000000000 | 3.00
SELECT stddev(x), variance(x) FROM (VALUES (1), (2), (4), (NULL)) v(x);
--> stddev | variance
--> 1.5275252316519467 | 2.3333333333333333
SELECT 1.0 = 1.00, 1.0::text = 1.00::text, count(DISTINCT x), count(*) FROM (VALUES (1.0), (1.00), (1)) v(x);
--> ?column? | ?column? | count | count
--> t | f | 1 | 3
SELECT x, count(*) FROM (VALUES (1.0), (1.00), (2)) v(x) GROUP BY x ORDER BY x;
--> x | count
--> 1.0 | 2
--> 2 | 1
SELECT to_char(1234.567, '9999.99'), to_char(-5, '999'), to_char(5, '099'), to_char(0.5, '9.9'), to_char(0.5, '0.0'), to_char(1234567, '9,999,999'), to_char(12, 'FM999'), to_char(123456, '999'), to_char(1e10, '9.99EEEE'), to_char(5, 'RN'), to_char(-5, 'S9'), to_char(-5, '9MI'), to_char(-5, '9PR'), to_char(5, '9th'), to_char(1.5, 'FM9.99'), to_char(1.5, '$9.99'), to_char(12.34, '99V99');
--> to_char | to_char | to_char | to_char | to_char | to_char | to_char | to_char | to_char | to_char | to_char | to_char | to_char | to_char | to_char | to_char | to_char
-->  1234.57 |   -5 |  005 |   .5 |  0.5 |  1,234,567 | 12 |  ### |  1.00e+10 |               V | -5 | 5- | <5> |  5th | 1.5 | $ 1.50 |  1234
SELECT to_number('1,234.5', '9,999.9'), to_number('-12', 'S99'), to_number('abc', '999');
--> ERROR 22P02: invalid input syntax for type numeric: " "
SELECT 1.5::int, 2.5::int, 1.5::float4, 1e400::numeric::float8;
--> ERROR 22003: "10000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000" is out of range for type double precision
SELECT '1.5'::numeric::text, 1.50::text, (1.5)::varchar(2), 0.000001::text, 1e-7::numeric::text;
--> text | text | varchar | text | text
--> 1.5 | 1.50 | 1. | 0.000001 | 0.0000001
SELECT generate_series(1.0, 2.0, 0.5), generate_series(1.5, 0, -1);
--> generate_series | generate_series
--> 1.0 | 1.5
--> 1.5 | 0.5
--> 2.0 | NULL
SELECT generate_series(1.0, 2.0, 0.0);
--> ERROR 22023: step size cannot equal zero
SELECT numeric '1.5', decimal '1.50', pg_typeof(1.5), pg_typeof(1.5::numeric(4,1)), pg_typeof(1.5 + 1);
--> numeric | numeric | pg_typeof | pg_typeof | pg_typeof
--> 1.5 | 1.50 | numeric | numeric | numeric
SELECT 9999999999999999.9 + 0.1, 123456789123456789.987654321 * 987654321.123456789, 1e100 + 1;
--> ?column? | ?column? | ?column?
--> 10000000000000000.0 | 121932631249809479853528426.662094193112635269 | 10000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001
SELECT 1.5 IN (1, 1.50), 2 = 2.0, 1 < 1.5, greatest(1, 1.5), 1.5 || '';
--> ?column? | ?column? | ?column? | greatest | ?column?
--> t | t | t | 1.5 | 1.5
SELECT numeric_inc(1.5), 5.0 ! ;
--> ERROR 42601 at 32: syntax error at or near ";"
SELECT 12.3456::numeric(6,2)::text, cast(cast(1.999 AS numeric(4,1)) AS int);
--> text | int4
--> 12.35 | 2
