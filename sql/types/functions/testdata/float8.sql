SELECT 0.1::float8 + 0.2::float8, 1::float8 / 3, 1::float4 / 3, 100::float8, 1e15::float8, 1e16::float8, 1e-5::float8, 0.0001::float8, 123456789012345678::float8, 1e6::float4, 16777217::float4;
--> ?column? | ?column? | ?column? | float8 | float8 | float8 | float8 | float8 | float8 | float4 | float4
--> 0.30000000000000004 | 0.3333333333333333 | 0.3333333333333333 | 100 | 1e+15 | 1e+16 | 1e-05 | 0.0001 | 1.2345678901234568e+17 | 1e+06 | 1.6777216e+07
SELECT '1e400'::float8;
--> ERROR 22003 at 8: "1e400" is out of range for type double precision
SELECT '1e-400'::float8;
--> ERROR 22003 at 8: "1e-400" is out of range for type double precision
SELECT '1e40'::float4;
--> ERROR 22003 at 8: "1e40" is out of range for type real
SELECT '1e-50'::float4;
--> ERROR 22003 at 8: "1e-50" is out of range for type real
SELECT 1e300::float8::float4;
--> ERROR 22003: value out of range: overflow
SELECT 1e-300::float8::float4;
--> ERROR 22003: value out of range: underflow
SELECT 'xyz'::float8;
--> ERROR 22P02 at 8: invalid input syntax for type double precision: "xyz"
SELECT '5.0.0'::float8;
--> ERROR 22P02 at 8: invalid input syntax for type double precision: "5.0.0"
SELECT '5 . 0'::float8;
--> ERROR 22P02 at 8: invalid input syntax for type double precision: "5 . 0"
SELECT '     - 3'::float8;
--> ERROR 22P02 at 8: invalid input syntax for type double precision: "     - 3"
SELECT ''::float8;
--> ERROR 22P02 at 8: invalid input syntax for type double precision: ""
SELECT '123            5'::float8;
--> ERROR 22P02 at 8: invalid input syntax for type double precision: "123            5"
SELECT ' NaN '::float8, 'nan'::float4, ' infinity'::float8, 'INF'::float8, '-inf'::float4, '+1.5e+3'::float8, '.5'::float8, '5.'::float8;
--> float8 | float4 | float8 | float8 | float4 | float8 | float8 | float8
--> NaN | NaN | Infinity | Infinity | -Infinity | 1500 | 0.5 | 5
SELECT 'N A N'::float8;
--> ERROR 22P02 at 8: invalid input syntax for type double precision: "N A N"
SELECT ' INFINITY    x'::float8;
--> ERROR 22P02 at 8: invalid input syntax for type double precision: " INFINITY    x"
SELECT 'inf'::float8 + 100, 'inf'::float8 / 'inf'::float8, 42 / 'inf'::float8, 'nan'::float8 / 'nan', 'nan'::float8 / 0;
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> Infinity | NaN | 0 | NaN | NaN
SELECT 1::float8 / 0;
--> ERROR 22012: division by zero
SELECT 'inf'::float8 / 0;
--> ERROR 22012: division by zero
SELECT 1::float4 / 0::float4;
--> ERROR 22012: division by zero
SELECT 1e308::float8 * 10;
--> ERROR 22003: value out of range: overflow
SELECT 1e308::float8 + 1e308::float8;
--> ERROR 22003: value out of range: overflow
SELECT 1e-300::float8 * 1e-300::float8;
--> ERROR 22003: value out of range: underflow
SELECT 1e38::float4 * 1e38::float4;
--> ERROR 22003: value out of range: overflow
SELECT 'NaN'::float8 = 'NaN', 'NaN'::float8 > 'Infinity', 'NaN'::float8 < 1, -0.0::float8, 0.0::float8 = -0.0::float8;
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | f | -0 | t
SELECT sqrt(2::float8), exp(1::float8), ln(2::float8), log(1000::float8), log10(100), power(9::float8, 0.5), 2::float8 ^ 0.5;
--> sqrt | exp | ln | log | log10 | power | ?column?
--> 1.4142135623730951 | 2.718281828459045 | 0.6931471805599453 | 3 | 2 | 3 | 1.4142135623730951
SELECT sqrt(-1::float8);
--> ERROR 2201F: cannot take square root of a negative number
SELECT ln(0::float8);
--> ERROR 2201E: cannot take logarithm of zero
SELECT ln(-1::float8);
--> ERROR 2201E: cannot take logarithm of a negative number
SELECT power(0::float8, -1);
--> ERROR 2201F: zero raised to a negative power is undefined
SELECT power(-1::float8, 0.5);
--> ERROR 2201F: a negative number raised to a non-integer power yields a complex result
SELECT power(1e200::float8, 2);
--> ERROR 22003: value out of range: overflow
SELECT exp(1000::float8);
--> ERROR 22003: value out of range: overflow
SELECT exp(-1000::float8);
--> ERROR 22003: value out of range: underflow
SELECT sin(0), cos(0), tan(0), asin(1), acos(1), atan(1), atan2(1, 1), pi(), degrees(pi()), radians(180), sinh(1), cosh(1), tanh(1), asinh(1), acosh(1), atanh(0.5), sind(30), cosd(60), tand(45), asind(0.5), acosd(0.5), atand(1), atan2d(1, 1), cotd(45);
--> sin | cos | tan | asin | acos | atan | atan2 | pi | degrees | radians | sinh | cosh | tanh | asinh | acosh | atanh | sind | cosd | tand | asind | acosd | atand | atan2d | cotd
--> 0 | 1 | 0 | 1.5707963267948966 | 0 | 0.7853981633974483 | 0.7853981633974483 | 3.141592653589793 | 180 | 3.141592653589793 | 1.1752011936438014 | 1.5430806348152437 | 0.7615941559557649 | 0.881373587019543 | 0 | 0.5493061443340548 | 0.5 | 0.5 | 1 | 30 | 60 | 45 | 45 | 1
SELECT asin(2);
--> ERROR 22003: input is out of range
SELECT acosh(0.5);
--> ERROR 22003: input is out of range
SELECT sin('inf');
--> ERROR 22003: input is out of range
SELECT ceil(1.5::float8), ceiling(-1.5::float8), floor(1.5::float8), round(2.5::float8), round(3.5::float8), round(-2.5::float8), trunc(-1.9::float8), sign(-2::float8), abs(-1.5::float8);
--> ceil | ceiling | floor | round | round | round | trunc | sign | abs
--> 2 | -1 | 1 | 2 | 4 | -2 | -1 | -1 | 1.5
SELECT round(2.5::float8, 1);
--> ERROR 42883 at 8: function round(double precision, integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT 32767.6::float8::int2;
--> ERROR 22003: smallint out of range
SELECT 32767.4::float8::int2, (-32768.4)::float8::int2;
--> int2 | int2
--> 32767 | -32768
SELECT 2147483647.6::float8::int4;
--> ERROR 22003: integer out of range
SELECT 9223372036854775807::float8::int8;
--> ERROR 22003: bigint out of range
SELECT 1.5::float8::numeric, 1e20::float8::numeric, 1.23456789012345678::float8::numeric, 0.1::float4::numeric, 0.1::float4::float8, 'inf'::float8::numeric;
--> numeric | numeric | numeric | numeric | float8 | numeric
--> 1.5 | 100000000000000000000 | 1.23456789012346 | 0.1 | 0.10000000149011612 | Infinity
SELECT 1.1::float4 = 1.1::float8, 1.5::float4 = 1.5, pg_typeof(1.5::float4 * 2), pg_typeof(1.5::float4 * 2.0), pg_typeof(1.5::float8 + 1::numeric);
--> ?column? | ?column? | pg_typeof | pg_typeof | pg_typeof
--> f | t | double precision | double precision | double precision
SET extra_float_digits = 0;
--> SET
SELECT 0.1::float8 + 0.2::float8, 1::float8 / 3, 1::float4 / 3, 1e15::float8, 1e-5::float8;
--> ?column? | ?column? | ?column? | float8 | float8
--> 0.3 | 0.333333333333333 | 0.333333333333333 | 1e+15 | 1e-05
RESET extra_float_digits;
--> RESET
CREATE TABLE f8 (x float8, y real, z float(10), w float(53), v double precision);
--> CREATE TABLE
\d f8
-->                      Table "public.f8"
-->  Column |       Type       | Collation | Nullable | Default
--> --------+------------------+-----------+----------+---------
-->  x      | double precision |           |          |
-->  y      | real             |           |          |
-->  z      | real             |           |          |
-->  w      | double precision |           |          |
-->  v      | double precision |           |          |
CREATE TABLE f8bad (x float(54));
--> ERROR 22023 at 29: precision for type float must be less than 54 bits
CREATE TABLE f8bad (x float(0));
--> ERROR 22023 at 29: precision for type float must be at least 1 bit
INSERT INTO f8 VALUES (0), (1004.30), (-34.84), ('1.2345678901234e+200'), ('nan'), (NULL), ('-inf');
--> INSERT 0 7
SELECT x FROM f8 ORDER BY x;
--> x
--> -Infinity
--> -34.84
--> 0
--> 1004.3
--> 1.2345678901234e+200
--> NaN
--> NULL
SELECT x FROM f8 ORDER BY x DESC NULLS LAST LIMIT 3;
--> x
--> NaN
--> 1.2345678901234e+200
--> 1004.3
SELECT avg(x), sum(x), min(x), max(x), count(x) FROM f8 WHERE x > -100 AND x < 1e100;
--> avg | sum | min | max | count
--> 323.1533333333333 | 969.4599999999999 | -34.84 | 1004.3 | 3
SELECT stddev(x), variance(x), var_pop(x), stddev_pop(x), var_samp(x) FROM (VALUES (1::float8), (2), (4)) v(x);
--> stddev | variance | var_pop | stddev_pop | var_samp
--> 1.5275252316519468 | 2.3333333333333335 | 1.5555555555555556 | 1.247219128924647 | 2.3333333333333335
SELECT stddev(x), variance(x), var_pop(x), stddev_pop(x) FROM (VALUES (1::float8)) v(x);
--> stddev | variance | var_pop | stddev_pop
--> NULL | NULL | 0 | 0
SELECT corr(y, x), covar_pop(y, x), covar_samp(y, x), regr_slope(y, x), regr_intercept(y, x), regr_r2(y, x), regr_count(y, x), regr_avgx(y, x), regr_sxx(y, x), regr_sxy(y, x), regr_syy(y, x) FROM (VALUES (1::float8, 2::float8), (2, 4.5), (3, 5)) v(x, y);
--> corr | covar_pop | covar_samp | regr_slope | regr_intercept | regr_r2 | regr_count | regr_avgx | regr_sxx | regr_sxy | regr_syy
--> 0.9332565252573828 | 1 | 1.5 | 1.5 | 0.8333333333333334 | 0.870967741935484 | 3 | 2 | 2 | 3 | 5.166666666666666
UPDATE f8 SET x = x * 1e200 WHERE x = '1.2345678901234e+200';
--> ERROR 22003: value out of range: overflow
SELECT float8 '1.5', float4 '1.5', float '2';
--> float8 | float4 | float8
--> 1.5 | 1.5 | 2
SELECT random() BETWEEN 0 AND 1, setseed(0.5);
--> ?column? | setseed
--> t | ""
SELECT setseed(2);
--> ERROR 22023: setseed parameter 2 is out of allowed range [-1,1]
SELECT width_bucket(3.5::float8, 0, 10, 4), width_bucket(3.5::float8, ARRAY[1, 3, 5]::float8[]);
--> width_bucket | width_bucket
--> 2 | 2
