-- A sample of the comparisons in test/sql/answers.
\set VERBOSITY terse
CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
--> CREATE COLLATION
CREATE TABLE words (id int PRIMARY KEY, w varchar(4) COLLATE caseless, c char(2) COLLATE "en-x-icu");
--> CREATE TABLE
INSERT INTO words VALUES (1, 'a', 'a'), (2, 'B', 'B'), (3, 'c', 'c');
--> INSERT 0 3
SELECT w = ANY ('{b}'), w <> ANY ('{b}'), w < ANY ('{b}'), c >= ANY ('{b}'), c < ANY (SELECT c FROM words),
  ARRAY[w] <@ ARRAY['A'::varchar(4), 'b'::varchar(4)] FROM words ORDER BY id;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> f | t | t | f | t | t
--> t | f | f | t | t | t
--> f | t | f | t | f | f
SELECT to_number(t, f) FROM (VALUES ('7,654.32', '9999999D99'), ('7 654', '9G999'), ('12-', '99S'), ('12.5-', '99.9MI'),
  ('<3>', '9PR'), ('€12', 'L99'), ('1234', '99V99')) v (t, f);
--> to_number
--> 7654.32
--> 7654
--> -12
--> -12.5
--> -3
--> 12
--> 12.340000000000000000
SELECT to_number('123', '9.9');
--> ERROR 22003: numeric field overflow
SELECT to_char(date '2024-07-01', 'TMMonth TMDay.'), to_date('2460000 5', 'J DD'), to_char(7, 'Fm9');
--> to_char | to_date | to_char
--> July Monday. | 2023-02-05 | Fm 7
SELECT to_timestamp('1 2', 'HH24 HH24');
--> ERROR 22007: conflicting values for "HH24" field in formatting string
SELECT 'ς' COLLATE pg_c_utf8 ~* 'σ',
  '१' COLLATE pg_c_utf8 ~ '\w', '१' COLLATE "en-x-icu" ~ '\d';
--> ?column? | ?column? | ?column?
--> f | f | t
SET TimeZone = 'America/New_York';
--> SET
SELECT timestamptz(date '2020-01-01', time '12:00'), timestamptz(date '2020-07-01', time '12:00');
--> timestamptz | timestamptz
--> 2020-01-01 12:00:00-05 | 2020-07-01 12:00:00-04
SELECT '{"a": 1}'::jsonb #- '{a,NULL}';
--> ERROR 22004: path element at position 2 is null
