CREATE TABLE span (id int PRIMARY KEY, v interval day);
--> CREATE TABLE
CREATE INDEX ON span (v DESC);
--> CREATE INDEX
INSERT INTO span VALUES (1, 'infinity'), (2, ' -Infinity'), (3, '3 days'), (4, '178000000 years'), (5, '+infinity');
--> INSERT 0 5
SELECT v, -v, isfinite(v), justify_interval(v), date_trunc('hour', v), to_char(v, 'DD'), to_json(v) FROM span ORDER BY v DESC;
--> v | ?column? | isfinite | justify_interval | date_trunc | to_char | to_json
--> infinity | -infinity | f | infinity | infinity | NULL | "infinity"
--> infinity | -infinity | f | infinity | infinity | NULL | "infinity"
--> 178000000 years | -178000000 years | t | 178000000 years | 178000000 years | 00 | "178000000 years"
--> 3 days | -3 days | t | 3 days | 3 days | 03 | "3 days"
--> -infinity | infinity | f | -infinity | -infinity | NULL | "-infinity"
SELECT id FROM span WHERE v > '178000000 years' ORDER BY id;
--> id
--> 1
--> 5
SELECT extract(epoch FROM v), extract(day FROM v), extract(month FROM v), date_part('year', v) FROM span WHERE id < 3 ORDER BY id;
--> extract | extract | extract | date_part
--> Infinity | Infinity | NULL | Infinity
--> -Infinity | -Infinity | NULL | -Infinity
SELECT v + '1 day', '1 day' - v, v * -2, v / -0.5, v * 'inf', timestamptz '2020-01-01' - v, date '2020-01-01' + v FROM span WHERE id < 4 ORDER BY id;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> infinity | -infinity | -infinity | -infinity | infinity | -infinity | infinity
--> -infinity | infinity | infinity | infinity | -infinity | infinity | -infinity
--> 4 days | -2 days | -6 days | -6 days | infinity | 2019-12-29 00:00:00+00 | 2020-01-04 00:00:00
SELECT timestamp 'infinity' - timestamp '2020-01-01', age(timestamp '2020-01-01', 'infinity');
--> ?column? | age
--> infinity | -infinity
SELECT sum(v), avg(v), max(v) FROM span WHERE id IN (1, 3);
--> sum | avg | max
--> infinity | infinity | infinity
SELECT id, sum(v) OVER (ORDER BY id ROWS 1 PRECEDING) FROM span WHERE id > 1;
--> id | sum
--> 2 | -infinity
--> 3 | -infinity
--> 4 | 178000000 years 3 days
--> 5 | infinity
SELECT v, count(*) OVER (ORDER BY v RANGE 'infinity' PRECEDING), count(*) OVER (ORDER BY v RANGE '1 day' PRECEDING),
  count(*) OVER (ORDER BY v RANGE BETWEEN 'infinity' FOLLOWING AND 'infinity' FOLLOWING) FROM span;
--> v | count | count | count
--> -infinity | 1 | 1 | 5
--> 3 days | 2 | 1 | 2
--> 178000000 years | 3 | 1 | 2
--> infinity | 5 | 2 | 2
--> infinity | 5 | 2 | 2
\set VERBOSITY sqlstate
SELECT sum(v) FROM span;
--> ERROR 22008
SELECT interval 'infinity' - 'infinity';
--> ERROR 22008
SELECT interval 'infinity' * 0;
--> ERROR 22008
SELECT interval '0' * 'inf';
--> ERROR 22008
SELECT interval 'infinity' / 'inf';
--> ERROR 22008
SELECT timestamp '-infinity' + interval 'infinity';
--> ERROR 22008
SELECT timestamp 'infinity' - timestamp 'infinity';
--> ERROR 22008
SELECT time '12:00' + interval 'infinity';
--> ERROR 22008
SELECT interval 'infinity'::time;
--> ERROR 22008
SELECT now() AT TIME ZONE interval 'infinity';
--> ERROR 22023
SELECT date_bin('infinity', now(), now());
--> ERROR 22008
SELECT generate_series(now(), now(), 'infinity');
--> ERROR 22023
SELECT interval '2147483647 months 2147483647 days 9223372036854775806 us' + '1 us';
--> ERROR 22008

SELECT (time '1:00', interval 'infinity') OVERLAPS (time '2:00', time '3:00');
--> ERROR 22008
