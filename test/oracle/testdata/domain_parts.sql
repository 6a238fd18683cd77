-- A domain is checked after all parts of its value have been assigned.
\set VERBOSITY terse
CREATE TYPE bounds AS (low int, high int);
CREATE DOMAIN span AS bounds CHECK (coalesce((VALUE).low < (VALUE).high, false));
CREATE DOMAIN couple AS int[] CHECK (cardinality(VALUE) = 2 AND VALUE[1] < VALUE[2]);
CREATE TABLE measure (s span, c couple);
INSERT INTO measure (s.low, c[1], s.high, c[2]) VALUES (1, 2, 3, 4);
INSERT INTO measure (s.low, s.high, c[1], c[2]) SELECT 5, 6, 7, 8;
INSERT INTO measure (s.low, s.high, c[1], c[2]) VALUES (9, 0, 1, 2);
UPDATE measure SET s.low = (s).low + 10, s.high = (s).high + 10, c[1] = c[1] + 10, c[2] = c[2] + 10;
UPDATE measure SET s.low = 100, s.high = 50;
UPDATE measure SET c[3] = 0;
SELECT * FROM measure ORDER BY c;
