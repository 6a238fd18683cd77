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

-- An assignment through text checks the fields, even if the value is a row of another named type.
CREATE DOMAIN above_zero AS int CHECK (VALUE > 0);
CREATE TYPE checked_pair AS (a above_zero, b int);
CREATE TYPE plain_pair AS (a int, b int);
CREATE FUNCTION checked_pairs(p plain_pair[]) RETURNS checked_pair[] LANGUAGE plpgsql
  AS 'DECLARE c checked_pair[]; BEGIN c := p; RETURN c; END';
SELECT checked_pairs('{"(1,0)"}');
SELECT checked_pairs('{"(0,1)"}');

-- The literal of an array is not truncated to the length of its elements' domain, unlike the operand of a cast.
CREATE DOMAIN two_letters AS varchar(2);
SELECT '{abc}'::two_letters[];
SELECT t::two_letters[] FROM (VALUES ('{abc}')) v(t);
SELECT '{abc}'::text[]::two_letters[], 'abc'::two_letters, '{abc}'::varchar(2)[];

-- The rows of json_populate_recordset are checked where they are made, whatever the query does with them.
CREATE DOMAIN required_positive AS integer NOT NULL CHECK (VALUE > 0);
CREATE TYPE populated AS (q required_positive, r integer);
SELECT * FROM (VALUES (1), (2)) t(id) LEFT JOIN json_populate_recordset(NULL::populated, '[{"q": 1}]') x ON id = 1
ORDER BY 1;
SELECT r FROM json_populate_recordset(NULL::populated, '[{"q": -1, "r": 1}]') WHERE r = 2;

-- A polymorphic type resolves to a domain even if its base type has a modifier.
CREATE DOMAIN price AS numeric(5, 2) CHECK (VALUE > 0);
CREATE FUNCTION negated(x anyelement) RETURNS anyelement LANGUAGE plpgsql AS 'BEGIN RETURN -x; END';
SELECT negated(1::price);
SELECT array_append('{1}'::price[], '1.2345'), pg_typeof(array_append('{1}'::price[], 2::price));
SELECT array_append('{1}'::price[], '-1');
