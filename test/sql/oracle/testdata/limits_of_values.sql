-- Arithmetic at the limits of its types fails instead of wrapping around.
SELECT justify_interval('2147483647 days 24:00'), justify_interval('-1 mon 1 us'), justify_days('1 mon -1 day');
SELECT justify_hours('2147483647 days 24:00');
SELECT justify_days('2147483647 mons 30 days');
SELECT justify_interval('-2147483648 mons -30 days');
SELECT date_part('epoch', timestamp '294270-01-01'), extract(week FROM date '5874897-12-31');
SELECT date '294276-12-31' + time '24:00';
SELECT timestamp '294276-12-31 12:00' + interval '1 day -24:00';
SELECT timestamptz '294276-12-31 23:00Z' AT TIME ZONE 'Asia/Tokyo';
SELECT date_bin('2147483647 days', timestamp '2001-01-01', timestamp '2000-01-01');
SELECT interval '1 mon 2147483 days' * 1000.0003;
SELECT interval '-1 day' - interval '-2147483648 days', interval '-9223372036854775808 us';
SELECT interval '-2147483648 days ago';
SELECT interval '1.5 s 2 ms';
SELECT count(*) FROM generate_series(timestamp '2000-01-01', '2001-01-01', '-200000000 days');
SELECT '[2147483645:2147483646]={1,2}'::int[] || 3;
SELECT (-1)::int2::oid, round(15e3000, -3001) = 2e3001, trunc(1e-3000, 3000) > 0;
SELECT md5((0.12 ^ -2000.5)::text), round((1 - 2e-500) ^ 3e501 * 1e40), (-1.0) ^ 3000000001, 4 ^ 0.5, 1e400 ^ 0.25, 1 ^ 0.5;
SELECT 10.0 ^ 3000.5;

-- Window frames whose limit is infinite or lies beyond midnight.
CREATE TABLE measured (f float8, n numeric, t time);
INSERT INTO measured VALUES ('-inf', '-inf', '00:30'), (1, 1, '01:00'), (2, 2, '23:00'), ('inf', 'inf', '23:30'), ('nan', 'nan', NULL);
SELECT f, count(*) OVER (ORDER BY f RANGE BETWEEN 'inf' PRECEDING AND 'inf' FOLLOWING),
  count(*) OVER (ORDER BY n DESC RANGE BETWEEN 'inf' PRECEDING AND 'inf' PRECEDING),
  count(*) OVER (ORDER BY t RANGE BETWEEN '2 hours' PRECEDING AND '45 min' FOLLOWING),
  count(*) OVER (ORDER BY t DESC RANGE '25 hours' PRECEDING)
FROM measured ORDER BY f;
SELECT count(*) OVER (ORDER BY f RANGE 'nan' PRECEDING) FROM measured;

-- Time zone abbreviations take precedence over names, and some have changed their offset.
SELECT timestamptz '2022-07-01 12:00Z' AT TIME ZONE 'CET', timestamp '2022-07-01 12:00' AT TIME ZONE '+02:00';
SELECT timestamptz '2005-07-01 12:00 MSK', timestamptz '2012-07-01 12:00 MSK', timestamp '2020-01-01' AT TIME ZONE 'MSK',
  timestamptz '2010-01-01 12:00 VET';
SET TIME ZONE 'AAA5BBB,M4.1.0,M10.5.0/3';
SELECT timestamptz '2020-04-04 12:00' + interval '24 hours', to_char(timestamptz '2020-07-01', 'TZ');
RESET TIME ZONE;
SELECT to_timestamp('2020-01-02 03:04 -05', 'YYYY-MM-DD HH24:MI TZH'), to_timestamp('2020 59.96', 'YYYY SS.FF1'), to_char(1, '');
SET datestyle = 'SQL, YMD';
SET datestyle = 'DMY';
SET datestyle = 'ISO';
SHOW datestyle;
RESET datestyle;
