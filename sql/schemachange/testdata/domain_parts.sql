-- A domain is checked after all parts of its value have been assigned.
\set VERBOSITY terse
CREATE TYPE bounds AS (low int, high int);
--> CREATE TYPE
CREATE DOMAIN span AS bounds CHECK (coalesce((VALUE).low < (VALUE).high, false));
--> CREATE DOMAIN
CREATE DOMAIN couple AS int[] CHECK (cardinality(VALUE) = 2 AND VALUE[1] < VALUE[2]);
--> CREATE DOMAIN
CREATE TABLE measure (s span, c couple);
--> CREATE TABLE
INSERT INTO measure (s.low, c[1], s.high, c[2]) VALUES (1, 2, 3, 4);
--> INSERT 0 1
INSERT INTO measure (s.low, s.high, c[1], c[2]) SELECT 5, 6, 7, 8;
--> INSERT 0 1
INSERT INTO measure (s.low, s.high, c[1], c[2]) VALUES (9, 0, 1, 2);
--> ERROR 23514: value for domain span violates check constraint "span_check"
UPDATE measure SET s.low = (s).low + 10, s.high = (s).high + 10, c[1] = c[1] + 10, c[2] = c[2] + 10;
--> UPDATE 2
UPDATE measure SET s.low = 100, s.high = 50;
--> ERROR 23514: value for domain span violates check constraint "span_check"
UPDATE measure SET c[3] = 0;
--> ERROR 23514: value for domain couple violates check constraint "couple_check"
SELECT * FROM measure ORDER BY c;
--> s | c
--> (11,13) | {12,14}
--> (15,16) | {17,18}

-- An assignment through text checks the fields, even if the value is a row of another named type.
CREATE DOMAIN above_zero AS int CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE TYPE checked_pair AS (a above_zero, b int);
--> CREATE TYPE
CREATE TYPE plain_pair AS (a int, b int);
--> CREATE TYPE
CREATE FUNCTION checked_pairs(p plain_pair[]) RETURNS checked_pair[] LANGUAGE plpgsql
  AS 'DECLARE c checked_pair[]; BEGIN c := p; RETURN c; END';
--> CREATE FUNCTION
SELECT checked_pairs('{"(1,0)"}');
--> checked_pairs
--> {"(1,0)"}
SELECT checked_pairs('{"(0,1)"}');
--> ERROR 23514: value for domain above_zero violates check constraint "above_zero_check"

-- The literal of an array is not truncated to the length of its elements' domain, unlike the operand of a cast.
CREATE DOMAIN two_letters AS varchar(2);
--> CREATE DOMAIN
SELECT '{abc}'::two_letters[];
--> ERROR 22001 at 8: value too long for type character varying(2)
SELECT t::two_letters[] FROM (VALUES ('{abc}')) v(t);
--> ERROR 22001: value too long for type character varying(2)
SELECT '{abc}'::text[]::two_letters[], 'abc'::two_letters, '{abc}'::varchar(2)[];
--> two_letters | two_letters | varchar
--> {ab} | ab | {ab}

-- The rows of json_populate_recordset are checked where they are made, whatever the query does with them.
CREATE DOMAIN required_positive AS integer NOT NULL CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE TYPE populated AS (q required_positive, r integer);
--> CREATE TYPE
SELECT * FROM (VALUES (1), (2)) t(id) LEFT JOIN json_populate_recordset(NULL::populated, '[{"q": 1}]') x ON id = 1
ORDER BY 1;
--> id | q | r
--> 1 | 1 | NULL
--> 2 | NULL | NULL
SELECT r FROM json_populate_recordset(NULL::populated, '[{"q": -1, "r": 1}]') WHERE r = 2;
--> ERROR 23514: value for domain required_positive violates check constraint "required_positive_check"

-- A polymorphic type resolves to a domain even if its base type has a modifier.
CREATE DOMAIN price AS numeric(5, 2) CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE FUNCTION negated(x anyelement) RETURNS anyelement LANGUAGE plpgsql AS 'BEGIN RETURN -x; END';
--> CREATE FUNCTION
SELECT negated(1::price);
--> ERROR 23514: value for domain price violates check constraint "price_check"
SELECT array_append('{1}'::price[], '1.2345'), pg_typeof(array_append('{1}'::price[], 2::price));
--> array_append | pg_typeof
--> {1.00,1.23} | price[]
SELECT array_append('{1}'::price[], '-1');
--> ERROR 23514: value for domain price violates check constraint "price_check"
