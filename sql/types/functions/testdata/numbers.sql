\set VERBOSITY verbose
\set SHOW_CONTEXT never
-- Small integers, from text of every kind.
CREATE TABLE two (f1 int2);
--> CREATE TABLE
INSERT INTO two VALUES ('0   '), ('  1234 '), ('    -1234'), ('32767'), ('-32767');
--> INSERT 0 5
INSERT INTO two VALUES ('34.5');
--> ERROR 22P02 at 25: invalid input syntax for type smallint: "34.5"
INSERT INTO two VALUES ('100000');
--> ERROR 22003 at 25: value "100000" is out of range for type smallint
INSERT INTO two VALUES ('asdf');
--> ERROR 22P02 at 25: invalid input syntax for type smallint: "asdf"
INSERT INTO two VALUES ('    ');
--> ERROR 22P02 at 25: invalid input syntax for type smallint: "    "
INSERT INTO two VALUES ('- 1234');
--> ERROR 22P02 at 25: invalid input syntax for type smallint: "- 1234"
INSERT INTO two VALUES ('4 444');
--> ERROR 22P02 at 25: invalid input syntax for type smallint: "4 444"
INSERT INTO two VALUES ('123 dt');
--> ERROR 22P02 at 25: invalid input syntax for type smallint: "123 dt"
INSERT INTO two VALUES ('');
--> ERROR 22P02 at 25: invalid input syntax for type smallint: ""
INSERT INTO two VALUES (32768);
--> ERROR 22003: smallint out of range
INSERT INTO two VALUES (32767.4), (-32768.4), (1.5::float4), (2.5::float8), (3.5::numeric);
--> INSERT 0 5
INSERT INTO two VALUES (32767.5);
--> ERROR 22003: smallint out of range
INSERT INTO two VALUES ('+5'), ('-0'), ('007');
--> INSERT 0 3
SELECT * FROM two;
--> f1
--> 0
--> 1234
--> -1234
--> 32767
--> -32767
--> 32767
--> -32768
--> 2
--> 2
--> 4
--> 5
--> 0
--> 7
SELECT * FROM two AS f(a, b);
--> ERROR 42P10: table "f" has 1 columns available but 2 columns specified
SELECT * FROM (TABLE two) AS s (a, b);
--> ERROR 42P10: table "s" has 1 columns available but 2 columns specified
SELECT f1 FROM two WHERE f1 <> int2 '0';
--> f1
--> 1234
--> -1234
--> 32767
--> -32767
--> 32767
--> -32768
--> 2
--> 2
--> 4
--> 5
--> 7
SELECT f1 FROM two WHERE f1 <> int4 '0';
--> f1
--> 1234
--> -1234
--> 32767
--> -32767
--> 32767
--> -32768
--> 2
--> 2
--> 4
--> 5
--> 7
SELECT f1 FROM two WHERE f1 = int2 '0';
--> f1
--> 0
--> 0
SELECT f1 FROM two WHERE f1 < int8 '0';
--> f1
--> -1234
--> -32767
--> -32768
SELECT f1 FROM two WHERE f1 < 0.5;
--> f1
--> 0
--> -1234
--> -32767
--> -32768
--> 0
SELECT f1 FROM two WHERE (f1 % int2 '2') = int2 '1';
--> f1
--> 32767
--> 32767
--> 5
--> 7
SELECT f1 FROM two WHERE (f1 % 2) = -1;
--> f1
--> -32767
SELECT f1, f1 * int2 '2' AS x FROM two;
--> ERROR 22003: smallint out of range
SELECT f1, f1 * int2 '2' AS x FROM two WHERE abs(f1) < 16384;
--> ERROR 22003: smallint out of range
SELECT f1, f1 + int2 '2' AS x FROM two WHERE f1 < 32766;
--> f1 | x
--> 0 | 2
--> 1234 | 1236
--> -1234 | -1232
--> -32767 | -32765
--> -32768 | -32766
--> 2 | 4
--> 2 | 4
--> 4 | 6
--> 5 | 7
--> 0 | 2
--> 7 | 9
SELECT f1, f1 + int2 '2' AS x FROM two;
--> ERROR 22003: smallint out of range
SELECT f1, f1 - int2 '2' AS x FROM two;
--> ERROR 22003: smallint out of range
SELECT f1, f1 / int2 '2' AS x, f1 / 2.0 AS y, f1 / 2::int8 AS z FROM two;
--> f1 | x | y | z
--> 0 | 0 | 0.00000000000000000000 | 0
--> 1234 | 617 | 617.0000000000000000 | 617
--> -1234 | -617 | -617.0000000000000000 | -617
--> 32767 | 16383 | 16383.500000000000 | 16383
--> -32767 | -16383 | -16383.500000000000 | -16383
--> 32767 | 16383 | 16383.500000000000 | 16383
--> -32768 | -16384 | -16384.000000000000 | -16384
--> 2 | 1 | 1.00000000000000000000 | 1
--> 2 | 1 | 1.00000000000000000000 | 1
--> 4 | 2 | 2.0000000000000000 | 2
--> 5 | 2 | 2.5000000000000000 | 2
--> 0 | 0 | 0.00000000000000000000 | 0
--> 7 | 3 | 3.5000000000000000 | 3
SELECT f1 / 0 FROM two;
--> ERROR 22012: division by zero
SELECT f1 % 0::int2 FROM two;
--> ERROR 22012: division by zero
SELECT (-1::int2 << 15)::text, ((-1::int2 << 15) + 1::int2)::text;
--> text | text
--> -32768 | -32767
SELECT (-32768)::int2 * (-1)::int2;
--> ERROR 22003: smallint out of range
SELECT (-32768)::int2 / (-1)::int2;
--> ERROR 22003: smallint out of range
SELECT (-32768)::int2 % (-1)::int2;
--> ?column?
--> 0
SELECT abs((-32768)::int2);
--> ERROR 22003: smallint out of range
SELECT -((-32768)::int2);
--> ERROR 22003: smallint out of range
SELECT x, x::int2 AS int2_value FROM (VALUES (-2.5::float8), (-1.5), (-0.5), (0.0), (0.5), (1.5), (2.5)) t(x);
--> x | int2_value
--> -2.5 | -2
--> -1.5 | -2
--> -0.5 | 0
--> 0 | 0
--> 0.5 | 0
--> 1.5 | 2
--> 2.5 | 2
SELECT x, x::int2 AS int2_value FROM (VALUES (-2.5::numeric), (-1.5), (-0.5), (0.0), (0.5), (1.5), (2.5)) t(x);
--> x | int2_value
--> -2.5 | -3
--> -1.5 | -2
--> -0.5 | -1
--> 0.0 | 0
--> 0.5 | 1
--> 1.5 | 2
--> 2.5 | 3
SELECT 1::int2 << 20, 1::int2 >> 1, 5::int2 & 3::int2, 5::int2 | 3::int2, 5::int2 # 3::int2, ~5::int2;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> 0 | 0 | 1 | 7 | 6 | -6
SELECT '1e3'::int2;
--> ERROR 22P02 at 8: invalid input syntax for type smallint: "1e3"
SELECT int2 '5' + '7', int2 '5' = '5', '5' < int2 '7';
--> ?column? | ?column? | ?column?
--> 12 | t | t
SELECT int2 '5' + '7.5';
--> ERROR 22P02 at 19: invalid input syntax for type smallint: "7.5"
-- Integers.
SELECT int4 '2147483647', int4 '-2147483648';
--> int4 | int4
--> 2147483647 | -2147483648
SELECT int4 '2147483648';
--> ERROR 22003 at 13: value "2147483648" is out of range for type integer
SELECT int4 '-2147483649';
--> ERROR 22003 at 13: value "-2147483649" is out of range for type integer
SELECT int4 '1000000000000';
--> ERROR 22003 at 13: value "1000000000000" is out of range for type integer
SELECT int4 '99999999999999999999999';
--> ERROR 22003 at 13: value "99999999999999999999999" is out of range for type integer
SELECT 2147483647 + 1;
--> ERROR 22003: integer out of range
SELECT -2147483648 - 1;
--> ERROR 22003: integer out of range
SELECT 2147483647 * 2;
--> ERROR 22003: integer out of range
SELECT (-2147483648)::int4 / -1;
--> ERROR 22003: integer out of range
SELECT (-2147483648)::int4 % -1;
--> ?column?
--> 0
SELECT (-2147483648)::int4 * -1::int2;
--> ERROR 22003: integer out of range
SELECT (-2147483648)::int4 / -1::int2;
--> ERROR 22003: integer out of range
SELECT (-2147483648)::int4 % -1::int2;
--> ?column?
--> 0
SELECT abs((-2147483648)::int4);
--> ERROR 22003: integer out of range
SELECT -2147483648::int4;
--> ERROR 22003: integer out of range
SELECT - - 5, -(-5), + 5, - + - 5, 2 - - 2;
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> 5 | 5 | 5 | 5 | 4
SELECT 2 !=-1, 1<-1, 5--3
;
--> ERROR 42883 at 10: operator does not exist: integer !=- integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT int4 '1000' < int4 '999', (2 + 2) * 2, 2 + 2 / 2, 2 * 3 % 4, -7 / 2, -7 % 3, 7 % -3, 2 ^ 3 ^ 2, -2 ^ 2;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> f | 8 | 3 | 2 | -3 | -1 | 1 | 64 | 4
SELECT gcd(0, 0), gcd(0, -6), gcd(330, -462), gcd(-2147483648, 0::int4 + 5), gcd(2147483647, 2147483647);
--> gcd | gcd | gcd | gcd | gcd
--> 0 | 6 | 66 | 1 | 2147483647
SELECT gcd((-2147483648)::int4, 0);
--> ERROR 22003: integer out of range
SELECT gcd((-2147483648)::int4, (-2147483648)::int4);
--> ERROR 22003: integer out of range
SELECT lcm(0, 0), lcm(0, 42), lcm(330, 462), lcm(-330, 462);
--> lcm | lcm | lcm | lcm
--> 0 | 0 | 2310 | 2310
SELECT lcm((-2147483648)::int4, 1);
--> ERROR 22003: integer out of range
SELECT lcm(2147483647, 2147483646);
--> ERROR 22003: integer out of range
SELECT 1 << 31, 1 << 32, 1 << 33, -1 >> 40, 1 >> -1, 5 # 6, ~0;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> -2147483648 | 1 | 2 | -1 | 0 | 3 | -1
SELECT 10 / 3 * 3.0, 10 / 4, 10 / 4., 10. / 4, 10 / 4e0;
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> 9.0 | 2 | 2.5000000000000000 | 2.5000000000000000 | 2.5000000000000000
SELECT 1 = 1.0, 1 = 1.0::float4, 1::int2 = 1::int8, 1 IN (1.0, 2), 2147483648 = 2147483648::numeric;
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | t | t
SELECT int4(2.5), int4(3.5::float8), int4(-2.5), int4(-0.5::float4), int8(2.5), int2(1.5::real);
--> int4 | int4 | int4 | int4 | int8 | int2
--> 3 | 4 | -3 | 0 | 3 | 2
SELECT 3000000000::int4;
--> ERROR 22003: integer out of range
SELECT 3e9::float8::int4;
--> ERROR 22003: integer out of range
SELECT 3e9::float4::int4;
--> ERROR 22003: integer out of range
SELECT 3e9::numeric::int4;
--> ERROR 22003: integer out of range
SELECT 'NaN'::float8::int4;
--> ERROR 22003: integer out of range
SELECT 'NaN'::numeric::int4;
--> ERROR 0A000: cannot convert NaN to integer
SELECT 'Infinity'::numeric::int4;
--> ERROR 0A000: cannot convert infinity to integer
SELECT 'Infinity'::float4::int8;
--> ERROR 22003: bigint out of range
-- Long integers.
CREATE TABLE eight (q1 int8, q2 int8);
--> CREATE TABLE
INSERT INTO eight VALUES ('  123   ', '  456'), ('123   ', '4567890123456789'), ('4567890123456789', '123'), (+4567890123456789, '4567890123456789'), ('+4567890123456789', '-4567890123456789');
--> INSERT 0 5
INSERT INTO eight (q1) VALUES ('      ');
--> ERROR 22P02 at 32: invalid input syntax for type bigint: "      "
INSERT INTO eight (q1) VALUES ('xxx');
--> ERROR 22P02 at 32: invalid input syntax for type bigint: "xxx"
INSERT INTO eight (q1) VALUES ('3908203590239580293850293850329485');
--> ERROR 22003 at 32: value "3908203590239580293850293850329485" is out of range for type bigint
INSERT INTO eight (q1) VALUES ('-1204982019841029840928340329840934');
--> ERROR 22003 at 32: value "-1204982019841029840928340329840934" is out of range for type bigint
INSERT INTO eight (q1) VALUES ('- 123');
--> ERROR 22P02 at 32: invalid input syntax for type bigint: "- 123"
INSERT INTO eight (q1) VALUES ('  345     5');
--> ERROR 22P02 at 32: invalid input syntax for type bigint: "  345     5"
INSERT INTO eight (q1) VALUES ('');
--> ERROR 22P02 at 32: invalid input syntax for type bigint: ""
SELECT * FROM eight;
--> q1 | q2
--> 123 | 456
--> 123 | 4567890123456789
--> 4567890123456789 | 123
--> 4567890123456789 | 4567890123456789
--> 4567890123456789 | -4567890123456789
SELECT * FROM eight WHERE q2 = 4567890123456789;
--> q1 | q2
--> 123 | 4567890123456789
--> 4567890123456789 | 4567890123456789
SELECT * FROM eight WHERE q2 <> 4567890123456789;
--> q1 | q2
--> 123 | 456
--> 4567890123456789 | 123
--> 4567890123456789 | -4567890123456789
SELECT * FROM eight WHERE q2 < 4567890123456789;
--> q1 | q2
--> 123 | 456
--> 4567890123456789 | 123
--> 4567890123456789 | -4567890123456789
SELECT * FROM eight WHERE q2 > 4567890123456789::numeric;
--> q1 | q2
SELECT * FROM eight WHERE q2 <= 456::int2;
--> q1 | q2
--> 123 | 456
--> 4567890123456789 | 123
--> 4567890123456789 | -4567890123456789
SELECT * FROM eight WHERE '123' = q1;
--> q1 | q2
--> 123 | 456
--> 123 | 4567890123456789
SELECT * FROM eight WHERE 123::int2 >= q2;
--> q1 | q2
--> 4567890123456789 | 123
--> 4567890123456789 | -4567890123456789
SELECT q1 AS five, q1 + q2 AS plus, q1 - q2 AS minus, -q1 AS neg FROM eight;
--> five | plus | minus | neg
--> 123 | 579 | -333 | -123
--> 123 | 4567890123456912 | -4567890123456666 | -123
--> 4567890123456789 | 4567890123456912 | 4567890123456666 | -4567890123456789
--> 4567890123456789 | 9135780246913578 | 0 | -4567890123456789
--> 4567890123456789 | 0 | 9135780246913578 | -4567890123456789
SELECT q1, q2, q1 * q2 AS multiply FROM eight;
--> ERROR 22003: bigint out of range
SELECT q1, q2, q1 * q2 AS multiply FROM eight WHERE q1 < 1000 OR (q2 > 0 AND q2 < 1000);
--> q1 | q2 | multiply
--> 123 | 456 | 56088
--> 123 | 4567890123456789 | 561850485185185047
--> 4567890123456789 | 123 | 561850485185185047
SELECT q1, q2, q1 / q2 AS divide, q1 % q2 AS mod FROM eight;
--> q1 | q2 | divide | mod
--> 123 | 456 | 0 | 123
--> 123 | 4567890123456789 | 0 | 123
--> 4567890123456789 | 123 | 37137318076884 | 57
--> 4567890123456789 | 4567890123456789 | 1 | 0
--> 4567890123456789 | -4567890123456789 | -1 | 0
SELECT q1, float8(q1), q2::float4 FROM eight;
--> q1 | float8 | q2
--> 123 | 123 | 456
--> 123 | 123 | 4.56789e+15
--> 4567890123456789 | 4.567890123456789e+15 | 123
--> 4567890123456789 | 4.567890123456789e+15 | 4.56789e+15
--> 4567890123456789 | 4.567890123456789e+15 | -4.56789e+15
SELECT 37 + q1 AS plus4, 37 - q1, 2 * q1, 9999999999999999 / q1, q1 + 42::int2, q1 / 2::int2 FROM eight;
--> plus4 | ?column? | ?column? | ?column? | ?column? | ?column?
--> 160 | -86 | 246 | 81300813008130 | 165 | 61
--> 160 | -86 | 246 | 81300813008130 | 165 | 61
--> 4567890123456826 | -4567890123456752 | 9135780246913578 | 2 | 4567890123456831 | 2283945061728394
--> 4567890123456826 | -4567890123456752 | 9135780246913578 | 2 | 4567890123456831 | 2283945061728394
--> 4567890123456826 | -4567890123456752 | 9135780246913578 | 2 | 4567890123456831 | 2283945061728394
SELECT 246::int2 + q1, 246::int2 - q1, 246::int2 * q1, 246::int2 / q1 FROM eight;
--> ?column? | ?column? | ?column? | ?column?
--> 369 | 123 | 30258 | 2
--> 369 | 123 | 30258 | 2
--> 4567890123457035 | -4567890123456543 | 1123700970370370094 | 0
--> 4567890123457035 | -4567890123456543 | 1123700970370370094 | 0
--> 4567890123457035 | -4567890123456543 | 1123700970370370094 | 0
SELECT q2, abs(q2), sign(q2::numeric), @ q2 FROM eight;
--> q2 | abs | sign | ?column?
--> 456 | 456 | 1 | 456
--> 4567890123456789 | 4567890123456789 | 1 | 4567890123456789
--> 123 | 123 | 1 | 123
--> 4567890123456789 | 4567890123456789 | 1 | 4567890123456789
--> -4567890123456789 | 4567890123456789 | -1 | 4567890123456789
SELECT min(q1), min(q2), max(q1), max(q2), sum(q1), avg(q2), count(*) FROM eight;
--> min | min | max | max | sum | avg | count
--> 123 | -4567890123456789 | 4567890123456789 | 4567890123456789 | 13703670370370613 | 913578024691473.6000 | 5
SELECT to_char(q1, '9G999G999G999G999G999'), to_char(q2, '9,999,999,999,999,999') FROM eight;
--> to_char | to_char
-->                    123 |                    456
-->                    123 |  4,567,890,123,456,789
-->  4,567,890,123,456,789 |                    123
-->  4,567,890,123,456,789 |  4,567,890,123,456,789
-->  4,567,890,123,456,789 | -4,567,890,123,456,789
SELECT to_char(q1, '9G999G999G999G999G999D999G999'), to_char(q2, '9,999,999,999,999,999.999,999') FROM eight;
--> to_char | to_char
-->                    123.000,000 |                    456.000,000
-->                    123.000,000 |  4,567,890,123,456,789.000,000
-->  4,567,890,123,456,789.000,000 |                    123.000,000
-->  4,567,890,123,456,789.000,000 |  4,567,890,123,456,789.000,000
-->  4,567,890,123,456,789.000,000 | -4,567,890,123,456,789.000,000
SELECT to_char((q1 * -1), '9999999999999999PR'), to_char((q2 * -1), '9999999999999999.999PR') FROM eight;
--> to_char | to_char
-->              <123> |              <456.000>
-->              <123> | <4567890123456789.000>
--> <4567890123456789> |              <123.000>
--> <4567890123456789> | <4567890123456789.000>
--> <4567890123456789> | " 4567890123456789.000 "
SELECT to_char((q1 * -1), '9999999999999999S'), to_char((q2 * -1), 'S9999999999999999') FROM eight;
--> to_char | to_char
-->              123- |              -456
-->              123- | -4567890123456789
--> 4567890123456789- |              -123
--> 4567890123456789- | -4567890123456789
--> 4567890123456789- | +4567890123456789
SELECT to_char(q2, 'MI9999999999999999'), to_char(q2, 'FMS9999999999999999'), to_char(q2, 'FM9999999999999999THPR') FROM eight;
--> to_char | to_char | to_char
-->               456 | +456 | 456TH
-->  4567890123456789 | +4567890123456789 | 4567890123456789TH
-->               123 | +123 | 123RD
-->  4567890123456789 | +4567890123456789 | 4567890123456789TH
--> -4567890123456789 | -4567890123456789 | <4567890123456789>
SELECT to_char(q2, 'SG9999999999999999th'), to_char(q2, '0999999999999999'), to_char(q2, 'S0999999999999999'), to_char(q2, 'FM0999999999999999') FROM eight;
--> to_char | to_char | to_char | to_char
--> +             456th |  0000000000000456 | +0000000000000456 | 0000000000000456
--> +4567890123456789th |  4567890123456789 | +4567890123456789 | 4567890123456789
--> +             123rd |  0000000000000123 | +0000000000000123 | 0000000000000123
--> +4567890123456789th |  4567890123456789 | +4567890123456789 | 4567890123456789
--> -4567890123456789 | -4567890123456789 | -4567890123456789 | -4567890123456789
SELECT to_char(q2, 'FM9999999999999999.000'), to_char(q2, 'L9999999999999999.000'), to_char(q2, 'FM9999999999999999.999') FROM eight;
--> to_char | to_char | to_char
--> 456.000 |                456.000 | 456.
--> 4567890123456789.000 |   4567890123456789.000 | 4567890123456789.
--> 123.000 |                123.000 | 123.
--> 4567890123456789.000 |   4567890123456789.000 | 4567890123456789.
--> -4567890123456789.000 |  -4567890123456789.000 | -4567890123456789.
SELECT to_char(q2, 'S 9 9 9 9 9 9 9 9 9 9 9 9 9 9 9 9 . 9 9 9') FROM eight;
--> to_char
-->                            +4 5 6 . 0 0 0
-->  +4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 . 0 0 0
-->                            +1 2 3 . 0 0 0
-->  +4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 . 0 0 0
-->  -4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 . 0 0 0
SELECT to_char(q2, E'99999 "text" 9999 "9999" 999 "\\"text between quote marks\\"" 9999'), to_char(q2, '999999SG9999999999') FROM eight;
--> to_char | to_char
-->       text      9999     "text between quote marks"   456 |       +       456
-->  45678 text 9012 9999 345 "text between quote marks" 6789 | 456789+0123456789
-->       text      9999     "text between quote marks"   123 |       +       123
-->  45678 text 9012 9999 345 "text between quote marks" 6789 | 456789+0123456789
--> -45678 text 9012 9999 345 "text between quote marks" 6789 | 456789-0123456789
SELECT '-9223372036854775808'::int8, '9223372036854775807'::int8;
--> int8 | int8
--> -9223372036854775808 | 9223372036854775807
SELECT '-9223372036854775809'::int8;
--> ERROR 22003 at 8: value "-9223372036854775809" is out of range for type bigint
SELECT '9223372036854775808'::int8;
--> ERROR 22003 at 8: value "9223372036854775808" is out of range for type bigint
SELECT -('-9223372036854775807'::int8), -('-9223372036854775808'::int8);
--> ERROR 22003: bigint out of range
SELECT 0::int8 - '-9223372036854775808'::int8;
--> ERROR 22003: bigint out of range
SELECT '9223372036854775800'::int8 + '9223372036854775800'::int8;
--> ERROR 22003: bigint out of range
SELECT '-9223372036854775800'::int8 + '-9223372036854775800'::int8;
--> ERROR 22003: bigint out of range
SELECT '9223372036854775800'::int8 - '-9223372036854775800'::int8;
--> ERROR 22003: bigint out of range
SELECT '9223372036854775800'::int8 * '9223372036854775800'::int8;
--> ERROR 22003: bigint out of range
SELECT '9223372036854775800'::int8 / '0'::int8;
--> ERROR 22012: division by zero
SELECT '9223372036854775800'::int8 % '0'::int8;
--> ERROR 22012: division by zero
SELECT abs('-9223372036854775808'::int8);
--> ERROR 22003: bigint out of range
SELECT '9223372036854775800'::int8 + '100'::int4;
--> ERROR 22003: bigint out of range
SELECT '-9223372036854775800'::int8 - '100'::int4;
--> ERROR 22003: bigint out of range
SELECT '9223372036854775800'::int8 * '100'::int4;
--> ERROR 22003: bigint out of range
SELECT '100'::int4 + '9223372036854775800'::int8;
--> ERROR 22003: bigint out of range
SELECT '-100'::int4 - '9223372036854775800'::int8;
--> ERROR 22003: bigint out of range
SELECT '100'::int4 * '9223372036854775800'::int8;
--> ERROR 22003: bigint out of range
SELECT '100'::int2 * '9223372036854775800'::int8;
--> ERROR 22003: bigint out of range
SELECT '-9223372036854775808'::int8 * '-1'::int8;
--> ERROR 22003: bigint out of range
SELECT '-9223372036854775808'::int8 / '-1'::int8;
--> ERROR 22003: bigint out of range
SELECT '-9223372036854775808'::int8 % '-1'::int8, '-9223372036854775808'::int8 % '-1'::int4, '-9223372036854775808'::int8 % '-1'::int2;
--> ?column? | ?column? | ?column?
--> 0 | 0 | 0
SELECT cast(q1 AS int4) FROM eight WHERE q2 = 456;
--> q1
--> 123
SELECT cast(q1 AS int4) FROM eight WHERE q2 <> 456;
--> ERROR 22003: integer out of range
SELECT cast(q1 AS int2) FROM eight WHERE q2 <> 456;
--> ERROR 22003: smallint out of range
SELECT cast('42'::int2 AS int8), cast('-37'::int2 AS int8), cast(q1 AS float4), cast(q2 AS float8) FROM eight;
--> int8 | int8 | q1 | q2
--> 42 | -37 | 123 | 456
--> 42 | -37 | 123 | 4.567890123456789e+15
--> 42 | -37 | 4.56789e+15 | 123
--> 42 | -37 | 4.56789e+15 | 4.567890123456789e+15
--> 42 | -37 | 4.56789e+15 | -4.567890123456789e+15
SELECT cast('36854775807.0'::float4 AS int8);
--> int8
--> 36854775808
SELECT cast('922337203685477580700.0'::float8 AS int8);
--> ERROR 22003: bigint out of range
SELECT cast(q1 AS oid) FROM eight;
--> ERROR 22003: OID out of range
SELECT oid::int8 FROM pg_class WHERE relname = 'pg_class';
--> oid
--> 1259
SELECT q1, q2, q1 & q2 AS "and", q1 | q2 AS "or", q1 # q2 AS "xor", ~q1 AS "not", q1 << 2 AS "shl", q1 >> 3 AS "shr" FROM eight;
--> q1 | q2 | and | or | xor | not | shl | shr
--> 123 | 456 | 72 | 507 | 435 | -124 | 492 | 15
--> 123 | 4567890123456789 | 17 | 4567890123456895 | 4567890123456878 | -124 | 492 | 15
--> 4567890123456789 | 123 | 17 | 4567890123456895 | 4567890123456878 | -4567890123456790 | 18271560493827156 | 570986265432098
--> 4567890123456789 | 4567890123456789 | 4567890123456789 | 4567890123456789 | 0 | -4567890123456790 | 18271560493827156 | 570986265432098
--> 4567890123456789 | -4567890123456789 | 1 | -1 | -2 | -4567890123456790 | 18271560493827156 | 570986265432098
SELECT * FROM generate_series('+4567890123456789'::int8, '+4567890123456799'::int8);
--> generate_series
--> 4567890123456789
--> 4567890123456790
--> 4567890123456791
--> 4567890123456792
--> 4567890123456793
--> 4567890123456794
--> 4567890123456795
--> 4567890123456796
--> 4567890123456797
--> 4567890123456798
--> 4567890123456799
SELECT * FROM generate_series('+4567890123456789'::int8, '+4567890123456799'::int8, 0);
--> ERROR 22023: step size cannot equal zero
SELECT * FROM generate_series('+4567890123456789'::int8, '+4567890123456799'::int8, 2);
--> generate_series
--> 4567890123456789
--> 4567890123456791
--> 4567890123456793
--> 4567890123456795
--> 4567890123456797
--> 4567890123456799
SELECT * FROM generate_series(9223372036854775806, 9223372036854775807);
--> generate_series
--> 9223372036854775806
--> 9223372036854775807
SELECT * FROM generate_series(2147483646, 2147483647), generate_series(1, -1, -1) AS g(h);
--> generate_series | h
--> 2147483646 | 1
--> 2147483646 | 0
--> 2147483646 | -1
--> 2147483647 | 1
--> 2147483647 | 0
--> 2147483647 | -1
SELECT * FROM generate_series(1, 3, NULL);
--> generate_series
SELECT gcd(61866666666::int8, 0), gcd(9223372036854775807, 6), lcm(9223372036854775807, 2);
--> ERROR 22003: bigint out of range
SELECT 12345678901234567890, pg_typeof(12345678901234567890), pg_typeof(1234567890123), pg_typeof(2147483648), pg_typeof(-2147483648), pg_typeof(1e3), pg_typeof(.5), pg_typeof(5.);
--> ?column? | pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof
--> 12345678901234567890 | numeric | bigint | bigint | integer | numeric | numeric | numeric
-- Identifiers of objects.
CREATE TABLE o (f1 oid);
--> CREATE TABLE
INSERT INTO o VALUES ('1234'), ('1235'), ('987'), ('-1040'), ('99999999'), ('5     '), ('   10  '), ('	  15 	  ');
--> INSERT 0 8
INSERT INTO o VALUES ('');
--> ERROR 22P02 at 23: invalid input syntax for type oid: ""
INSERT INTO o VALUES ('    ');
--> ERROR 22P02 at 23: invalid input syntax for type oid: "    "
INSERT INTO o VALUES ('asdfasd');
--> ERROR 22P02 at 23: invalid input syntax for type oid: "asdfasd"
INSERT INTO o VALUES ('99asdfasd');
--> ERROR 22P02 at 23: invalid input syntax for type oid: "99asdfasd"
INSERT INTO o VALUES ('5    d');
--> ERROR 22P02 at 23: invalid input syntax for type oid: "5    d"
INSERT INTO o VALUES ('    5d');
--> ERROR 22P02 at 23: invalid input syntax for type oid: "    5d"
INSERT INTO o VALUES ('5    5');
--> ERROR 22P02 at 23: invalid input syntax for type oid: "5    5"
INSERT INTO o VALUES (' - 500');
--> ERROR 22P02 at 23: invalid input syntax for type oid: " - 500"
INSERT INTO o VALUES ('32958209582039852935');
--> ERROR 22003 at 23: value "32958209582039852935" is out of range for type oid
INSERT INTO o VALUES ('-23582358720398502385');
--> ERROR 22003 at 23: value "-23582358720398502385" is out of range for type oid
INSERT INTO o VALUES (-1);
--> INSERT 0 1
INSERT INTO o VALUES (4294967295), (4294967296);
--> ERROR 22003: OID out of range
INSERT INTO o VALUES (1.5);
--> ERROR 42804 at 23: column "f1" is of type oid but expression is of type numeric
--> HINT: You will need to rewrite or cast the expression.
SELECT * FROM o;
--> f1
--> 1234
--> 1235
--> 987
--> 4294966256
--> 99999999
--> 5
--> 10
--> 15
--> 4294967295
SELECT o.* FROM o WHERE f1 = 1234;
--> f1
--> 1234
SELECT o.* FROM o WHERE f1 <> '1234';
--> f1
--> 1235
--> 987
--> 4294966256
--> 99999999
--> 5
--> 10
--> 15
--> 4294967295
SELECT o.* FROM o WHERE f1 <= '1234' ORDER BY f1;
--> f1
--> 5
--> 10
--> 15
--> 987
--> 1234
SELECT o.* FROM o WHERE f1 > '1234' ORDER BY f1 DESC;
--> f1
--> 4294967295
--> 4294966256
--> 99999999
--> 1235
SELECT max(f1), min(f1) FROM o;
--> max | min
--> 4294967295 | 5
SELECT f1 + 1 FROM o;
--> ERROR 42883 at 11: operator does not exist: oid + integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT sum(f1) FROM o;
--> ERROR 42883 at 8: function sum(oid) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT f1::int4, f1::int8, f1::text FROM o;
--> f1 | f1 | f1
--> 1234 | 1234 | 1234
--> 1235 | 1235 | 1235
--> 987 | 987 | 987
--> -1040 | 4294966256 | 4294966256
--> 99999999 | 99999999 | 99999999
--> 5 | 5 | 5
--> 10 | 10 | 10
--> 15 | 15 | 15
--> -1 | 4294967295 | 4294967295
SELECT 5::oid = 5::int8, 5::oid = 5::int2, 5::oid < -1;
--> ?column? | ?column? | ?column?
--> t | t | t
-- Floating point.
CREATE TABLE four (f1 float4);
--> CREATE TABLE
INSERT INTO four VALUES ('    0.0'), ('1004.30   '), ('     -34.84    '), ('1.2345678901234e+20'), ('1.2345678901234e-20');
--> INSERT 0 5
INSERT INTO four VALUES ('10e70');
--> ERROR 22003 at 26: "10e70" is out of range for type real
INSERT INTO four VALUES ('-10e70');
--> ERROR 22003 at 26: "-10e70" is out of range for type real
INSERT INTO four VALUES ('10e-70');
--> ERROR 22003 at 26: "10e-70" is out of range for type real
INSERT INTO four VALUES ('-10e-70');
--> ERROR 22003 at 26: "-10e-70" is out of range for type real
INSERT INTO four VALUES ('10e70'::float8);
--> ERROR 22003: value out of range: overflow
INSERT INTO four VALUES ('10e-70'::float8);
--> ERROR 22003: value out of range: underflow
INSERT INTO four VALUES ('10e400');
--> ERROR 22003 at 26: "10e400" is out of range for type real
INSERT INTO four VALUES ('10e-400');
--> ERROR 22003 at 26: "10e-400" is out of range for type real
INSERT INTO four VALUES ('');
--> ERROR 22P02 at 26: invalid input syntax for type real: ""
INSERT INTO four VALUES ('       ');
--> ERROR 22P02 at 26: invalid input syntax for type real: "       "
INSERT INTO four VALUES ('xyz');
--> ERROR 22P02 at 26: invalid input syntax for type real: "xyz"
INSERT INTO four VALUES ('5.0.0');
--> ERROR 22P02 at 26: invalid input syntax for type real: "5.0.0"
INSERT INTO four VALUES ('5 . 0');
--> ERROR 22P02 at 26: invalid input syntax for type real: "5 . 0"
INSERT INTO four VALUES ('5.   0');
--> ERROR 22P02 at 26: invalid input syntax for type real: "5.   0"
INSERT INTO four VALUES ('     - 3.0');
--> ERROR 22P02 at 26: invalid input syntax for type real: "     - 3.0"
INSERT INTO four VALUES ('123            5');
--> ERROR 22P02 at 26: invalid input syntax for type real: "123            5"
SELECT 'NaN'::float4, 'nan'::float4, '   NAN  '::float4, 'infinity'::float4, '          -INFINiTY   '::float4, 'inf'::float4, '+inf'::float4;
--> float4 | float4 | float4 | float4 | float4 | float4 | float4
--> NaN | NaN | NaN | Infinity | -Infinity | Infinity | Infinity
SELECT 'N A N'::float4;
--> ERROR 22P02 at 8: invalid input syntax for type real: "N A N"
SELECT 'NaN x'::float4;
--> ERROR 22P02 at 8: invalid input syntax for type real: "NaN x"
SELECT ' INFINITY    x'::float4;
--> ERROR 22P02 at 8: invalid input syntax for type real: " INFINITY    x"
SELECT 'Infinity'::float4 + 100.0, 'Infinity'::float4 / 'Infinity'::float4, 'nan'::float4 / 'nan'::float4, 'nan'::numeric::float4, 'inf'::float4 - 'inf'::float4, 0 * 'inf'::float4;
--> ?column? | ?column? | ?column? | float4 | ?column? | ?column?
--> Infinity | NaN | NaN | NaN | NaN | NaN
SELECT * FROM four WHERE f1 <> '1004.3' ORDER BY f1;
--> f1
--> -34.84
--> 0
--> 1.2345679e-20
--> 1.2345679e+20
SELECT * FROM four WHERE f1 = '1004.3';
--> f1
--> 1004.3
SELECT * FROM four WHERE f1 = 1004.3;
--> f1
SELECT * FROM four WHERE '1004.3' > f1;
--> f1
--> 0
--> -34.84
--> 1.2345679e-20
SELECT f1, f1 * '-10' AS x, f1 + '-10', f1 / '-10', f1 - '-10' FROM four WHERE f1 > '0.0';
--> f1 | x | ?column? | ?column? | ?column?
--> 1004.3 | -10043 | 994.3 | -100.43 | 1014.3
--> 1.2345679e+20 | -1.2345678e+21 | 1.2345679e+20 | -1.2345679e+19 | 1.2345679e+20
--> 1.2345679e-20 | -1.2345678e-19 | -10 | -1.2345679e-21 | 10
SELECT f1 / '0.0' FROM four;
--> ERROR 22012: division by zero
SELECT f1, @f1 AS abs_f1, -f1, sqrt(f1 * f1) FROM four;
--> ERROR 22003: value out of range: overflow
UPDATE four SET f1 = four.f1 * '-1' WHERE four.f1 > '0.0';
--> UPDATE 3
SELECT '32767.4'::float4::int2, '-32768.4'::float4::int2;
--> int2 | int2
--> 32767 | -32768
SELECT '32767.6'::float4::int2;
--> ERROR 22003: smallint out of range
SELECT '-32768.6'::float4::int2;
--> ERROR 22003: smallint out of range
SELECT '2147483520'::float4::int4, '-2147483648.5'::float4::int4, '9223369837831520256'::float4::int8;
--> int4 | int4 | int8
--> 2147483520 | -2147483648 | 9223369837831520256
SELECT '2147483647'::float4::int4;
--> ERROR 22003: integer out of range
SELECT '-2147483900'::float4::int4;
--> ERROR 22003: integer out of range
SELECT '9223372036854775807'::float4::int8;
--> ERROR 22003: bigint out of range
SELECT float4 '1e-45', float4 '3.4e38', float4 '1.17549435e-38', float4 '16777217', float4 '0.1', float4 '1e15', float4 '1e16', float4 '123456789', float4 '1234567', float4 '1e-5', float4 '0.0001';
--> float4 | float4 | float4 | float4 | float4 | float4 | float4 | float4 | float4 | float4 | float4
--> 1e-45 | 3.4e+38 | 1.1754944e-38 | 1.6777216e+07 | 0.1 | 1e+15 | 1e+16 | 1.2345679e+08 | 1.234567e+06 | 1e-05 | 0.0001
SELECT float4 '3.5e38';
--> ERROR 22003 at 15: "3.5e38" is out of range for type real
SELECT float4 '1e-46';
--> ERROR 22003 at 15: "1e-46" is out of range for type real
SELECT float4 '1e30' * float4 '1e30';
--> ERROR 22003: value out of range: overflow
SELECT float4 '1e-30' * float4 '1e-30';
--> ERROR 22003: value out of range: underflow
SELECT float8 '1e300' * float8 '1e300';
--> ERROR 22003: value out of range: overflow
SELECT float8 '1e-300' * float8 '1e-300';
--> ERROR 22003: value out of range: underflow
SELECT float8 '1e300' / float8 '1e-300';
--> ERROR 22003: value out of range: overflow
SELECT 0.1::float4 = 0.1::float8, 0.1::float4::float8, 0.1::float4 + 0.2::float4, 0.1::float8 + 0.2::float8, 0.5::float4 = 0.5;
--> ?column? | float8 | ?column? | ?column? | ?column?
--> f | 0.10000000149011612 | 0.3 | 0.30000000000000004 | t
SET extra_float_digits = 0;
--> SET
SELECT 0.1::float8 + 0.2::float8, 1/3.0::float8, float4 '1.2345678', pi();
--> ?column? | ?column? | float4 | pi
--> 0.3 | 0.333333333333333 | 1.23457 | 3.14159265358979
SET extra_float_digits = -5;
--> SET
SELECT 0.1::float8 + 0.2::float8, 1/3.0::float8, float4 '1.2345678', pi(), 1e20::float8, 123456789012.5::float8;
--> ?column? | ?column? | float4 | pi | float8 | float8
--> 0.3 | 0.3333333333 | 1 | 3.141592654 | 1e+20 | 1.23456789e+11
SET extra_float_digits = -15;
--> SET
SELECT 1/3.0::float8, float4 '1.2345678', pi(), 12345.678::float8;
--> ?column? | float4 | pi | float8
--> 0.3 | 1 | 3 | 1e+04
SET extra_float_digits = 4;
--> ERROR 22023: 4 is outside the valid range for parameter "extra_float_digits" (-15 .. 3)
RESET extra_float_digits;
--> RESET
SELECT float8 'NaN' = float8 'NaN', float8 'NaN' > float8 'Infinity', float8 '-0', float8 '-0' = 0::float8, 0::float8 / -5, abs(float8 '-0'), float4 '-0';
--> ?column? | ?column? | float8 | ?column? | ?column? | abs | float4
--> t | t | -0 | t | -0 | 0 | -0
SELECT ceil(f) AS ceil, ceiling(f), floor(f), trunc(f), round(f), sign(f) FROM (VALUES (-1004.3::float8), (-0.5), (0.5), (1.5), (2.5), (1e20), ('nan'), ('-inf')) v(f);
--> ceil | ceiling | floor | trunc | round | sign
--> -1004 | -1004 | -1005 | -1004 | -1004 | -1
--> -0 | -0 | -1 | -0 | -0 | -1
--> 1 | 1 | 0 | 0 | 0 | 1
--> 2 | 2 | 1 | 1 | 2 | 1
--> 3 | 3 | 2 | 2 | 2 | 1
--> 1e+20 | 1e+20 | 1e+20 | 1e+20 | 1e+20 | 1
--> NaN | NaN | NaN | NaN | NaN | 0
--> -Infinity | -Infinity | -Infinity | -Infinity | -Infinity | -1
SELECT sqrt(float8 '-1');
--> ERROR 2201F: cannot take square root of a negative number
SELECT |/ float8 '-4';
--> ERROR 2201F: cannot take square root of a negative number
SELECT power(float8 '0', float8 '-1');
--> ERROR 2201F: zero raised to a negative power is undefined
SELECT power(float8 '-1', float8 '0.5');
--> ERROR 2201F: a negative number raised to a non-integer power yields a complex result
SELECT exp(float8 '1000');
--> ERROR 22003: value out of range: overflow
SELECT exp(float8 '-1000');
--> ERROR 22003: value out of range: underflow
SELECT ln(float8 '0');
--> ERROR 2201E: cannot take logarithm of zero
SELECT ln(float8 '-1');
--> ERROR 2201E: cannot take logarithm of a negative number
SELECT log(float8 '0');
--> ERROR 2201E: cannot take logarithm of zero
SELECT acos(float8 '2');
--> ERROR 22003: input is out of range
SELECT asin(float8 'NaN'), cos(float8 'NaN'), acosh(float8 '1'), atanh(float8 '0.5'), sinh(float8 '1'), cosh(float8 '1'), tanh(float8 '1'), asinh(float8 '1');
--> asin | cos | acosh | atanh | sinh | cosh | tanh | asinh
--> NaN | NaN | 0 | 0.5493061443340548 | 1.1752011936438014 | 1.5430806348152437 | 0.7615941559557649 | 0.881373587019543
SELECT acosh(float8 '0');
--> ERROR 22003: input is out of range
SELECT atanh(float8 '2');
--> ERROR 22003: input is out of range
SELECT cos(float8 'inf');
--> ERROR 22003: input is out of range
SELECT tan(float8 '-inf');
--> ERROR 22003: input is out of range
SELECT power(float8 x, float8 y) FROM (VALUES (1, 2)) v(x, y);
--> ERROR 42601 at 21: syntax error at or near "x"
SELECT x, y, power(x, y) FROM (VALUES (float8 '1', float8 'NaN'), ('NaN', 0), ('inf', -2), ('-inf', 3), ('-inf', 2), ('inf', 0), (0.5, 'inf'), (-1, 'inf'), (2, '-inf'), (0, 'inf')) v(x, y);
--> x | y | power
--> 1 | NaN | 1
--> NaN | 0 | 1
--> Infinity | -2 | 0
--> -Infinity | 3 | -Infinity
--> -Infinity | 2 | Infinity
--> Infinity | 0 | 1
--> 0.5 | Infinity | 0
--> -1 | Infinity | 1
--> 2 | -Infinity | 0
--> 0 | Infinity | 0
SELECT asind(1.1);
--> ERROR 22003: input is out of range
SELECT width_bucket(5.35, 0.024, 10.06, 5), width_bucket(float8 '5.35', 0.024, 10.06, 5), width_bucket(0, 0, 1, 3), width_bucket(10, 10, 1, 4), width_bucket(5, ARRAY[1, 5, 9]);
--> width_bucket | width_bucket | width_bucket | width_bucket | width_bucket
--> 3 | 3 | 1 | 1 | 2
SELECT width_bucket(5.0, 3.0, 4.0, 0);
--> ERROR 2201G: count must be greater than zero
SELECT width_bucket(5.0, 3.0, 3.0, 5);
--> ERROR 2201G: lower bound cannot equal upper bound
SELECT width_bucket(5.0::float8, 3.0, 'NaN', 5);
--> ERROR 2201G: operand, lower bound, and upper bound cannot be NaN
SELECT width_bucket('NaN', 3.0, 4.0, 888);
--> ERROR 2201G: operand, lower bound, and upper bound cannot be NaN
SELECT width_bucket(5, ARRAY[3, NULL]);
--> ERROR 22004: thresholds array must not contain NULLs
SELECT width_bucket(5, ARRAY[[3]]);
--> ERROR 2202E: thresholds must be one-dimensional array
SELECT width_bucket(5, '{}'::int[]), width_bucket('b', ARRAY['a', 'c']);
--> width_bucket | width_bucket
--> 0 | 1

SELECT i IN (1::real, 16777216::real), n IN (0.1::real, 2), n NOT IN (0.1, 2::real) FROM (VALUES (16777217, 0.1)) v(i, n);
--> ?column? | ?column? | ?column?
--> f | f | t
SELECT max(x), min(x), max(i) FROM (VALUES (1.0, interval '1 mon'), (1.00, '30 days')) v(x, i);
--> max | min | max
--> 1.00 | 1.00 | 30 days
SELECT max(x) OVER () FROM (VALUES (1.0), (1.00)) v(x);
--> max
--> 1.00
--> 1.00
