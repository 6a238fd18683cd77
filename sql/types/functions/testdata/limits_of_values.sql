-- Arithmetic at the limits of its types fails instead of wrapping around.
SELECT justify_interval('2147483647 days 24:00'), justify_interval('-1 mon 1 us'), justify_days('1 mon -1 day');
--> justify_interval | justify_interval | justify_days
--> 5965232 years 4 mons 8 days | -29 days -23:59:59.999999 | 29 days
SELECT justify_hours('2147483647 days 24:00');
--> ERROR 22008: interval out of range
SELECT justify_days('2147483647 mons 30 days');
--> ERROR 22008: interval out of range
SELECT justify_interval('-2147483648 mons -30 days');
--> ERROR 22008: interval out of range
SELECT date_part('epoch', timestamp '294270-01-01'), extract(week FROM date '5874897-12-31');
--> date_part | extract
--> 9224097091200 | 1
SELECT date '294276-12-31' + time '24:00';
--> ERROR 22008: timestamp out of range
SELECT timestamp '294276-12-31 12:00' + interval '1 day -24:00';
--> ERROR 22008: timestamp out of range
SELECT timestamptz '294276-12-31 23:00Z' AT TIME ZONE 'Asia/Tokyo';
--> ERROR 22008: timestamp out of range
SELECT date_bin('2147483647 days', timestamp '2001-01-01', timestamp '2000-01-01');
--> ERROR 22008: interval out of range
SELECT interval '1 mon 2147483 days' * 1000.0003;
--> ?column?
--> 83 years 4 mons 2147483644 days 06:05:36.958978
SELECT interval '-1 day' - interval '-2147483648 days', interval '-9223372036854775808 us';
--> ?column? | interval
--> 2147483647 days | -2562047788:00:54.775808
SELECT interval '-2147483648 days ago';
--> ERROR 22015 at 17: interval field value out of range: "-2147483648 days ago"
SELECT interval '1.5 s 2 ms';
--> ERROR 22007 at 17: invalid input syntax for type interval: "1.5 s 2 ms"
SELECT count(*) FROM generate_series(timestamp '2000-01-01', '2001-01-01', '-200000000 days');
--> count
--> 0
SELECT '[2147483645:2147483646]={1,2}'::int[] || 3;
--> ERROR 54000: array lower bound is too large: 2147483645
SELECT (-1)::int2::oid, round(15e3000, -3001) = 2e3001, trunc(1e-3000, 3000) > 0;
--> oid | ?column? | ?column?
--> 4294967295 | t | t
SELECT md5((0.12 ^ -2000.5)::text), round((1 - 2e-500) ^ 3e501 * 1e40), (-1.0) ^ 3000000001, 4 ^ 0.5, 1e400 ^ 0.25, 1 ^ 0.5;
--> md5 | round | ?column? | ?column? | ?column? | ?column?
--> 21e03ece5de7477b440adb749f4b3066 | 87565107626965 | -1.0000000000000000 | 2.0000000000000000 | 10000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000.00 | 1.0000000000000000
SELECT 10.0 ^ 3000.5;
--> ERROR 22003: value overflows numeric format

-- Window frames whose limit is infinite or lies beyond midnight.
CREATE TABLE measured (f float8, n numeric, t time);
--> CREATE TABLE
INSERT INTO measured VALUES ('-inf', '-inf', '00:30'), (1, 1, '01:00'), (2, 2, '23:00'), ('inf', 'inf', '23:30'), ('nan', 'nan', NULL);
--> INSERT 0 5
SELECT f, count(*) OVER (ORDER BY f RANGE BETWEEN 'inf' PRECEDING AND 'inf' FOLLOWING),
  count(*) OVER (ORDER BY n DESC RANGE BETWEEN 'inf' PRECEDING AND 'inf' PRECEDING),
  count(*) OVER (ORDER BY t RANGE BETWEEN '2 hours' PRECEDING AND '45 min' FOLLOWING),
  count(*) OVER (ORDER BY t DESC RANGE '25 hours' PRECEDING)
FROM measured ORDER BY f;
--> f | count | count | count | count
--> -Infinity | 4 | 4 | 2 | 4
--> 1 | 4 | 1 | 2 | 3
--> 2 | 4 | 1 | 2 | 2
--> Infinity | 4 | 1 | 2 | 1
--> NaN | 1 | 1 | 1 | 1
SELECT count(*) OVER (ORDER BY f RANGE 'nan' PRECEDING) FROM measured;
--> ERROR 22013: invalid preceding or following size in window function

-- Time zone abbreviations take precedence over names, and some have changed their offset.
SELECT timestamptz '2022-07-01 12:00Z' AT TIME ZONE 'CET', timestamp '2022-07-01 12:00' AT TIME ZONE '+02:00';
--> timezone | timezone
--> 2022-07-01 13:00:00 | 2022-07-01 14:00:00+00
SELECT timestamptz '2005-07-01 12:00 MSK', timestamptz '2012-07-01 12:00 MSK', timestamp '2020-01-01' AT TIME ZONE 'MSK',
  timestamptz '2010-01-01 12:00 VET';
--> timestamptz | timestamptz | timezone | timestamptz
--> 2005-07-01 09:00:00+00 | 2012-07-01 08:00:00+00 | 2019-12-31 21:00:00+00 | 2010-01-01 16:30:00+00
SET TIME ZONE 'AAA5BBB,M4.1.0,M10.5.0/3';
--> SET
SELECT timestamptz '2020-04-04 12:00' + interval '24 hours', to_char(timestamptz '2020-07-01', 'TZ');
--> ?column? | to_char
--> 2020-04-05 13:00:00-04 | BBB
RESET TIME ZONE;
--> RESET
SELECT to_timestamp('2020-01-02 03:04 -05', 'YYYY-MM-DD HH24:MI TZH'), to_timestamp('2020 59.96', 'YYYY SS.FF1'), to_char(1, '');
--> to_timestamp | to_timestamp | to_char
--> 2020-01-02 08:04:00+00 | 2020-01-01 00:01:00+00 | ""
SET datestyle = 'SQL, YMD';
--> SET
SET datestyle = 'DMY';
--> SET
SET datestyle = 'ISO';
--> SET
SHOW datestyle;
--> DateStyle
--> ISO, DMY
--> SHOW
RESET datestyle;
--> RESET
