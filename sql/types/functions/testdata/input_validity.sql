CREATE DOMAIN positive AS int NOT NULL CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE DOMAIN small AS positive CHECK (10 / (VALUE - 5) < 9);
--> CREATE DOMAIN
CREATE TYPE pair AS (a positive, b varchar(2));
--> CREATE TYPE
SELECT v, t, pg_input_is_valid(v, t), e.* FROM (VALUES ('7', 'int'), ('x', 'integer'), ('70000', 'int2'),
  ('100', 'numeric(3,1)'), ('abc', 'character varying(2)'), ('2023-02-29', 'date'), ('{', 'jsonb'), ('nope', 'regclass'),
  ('0', 'positive'), ('6', 'public.small'), ('{1,NULL}', 'positive[]'), ('(0,a)', 'pair'), ('(1,a)', 'pair'), (NULL, 'int')) c (v, t),
  pg_input_error_info(v, t) e;
--> v | t | pg_input_is_valid | message | detail | hint | sql_error_code
--> 7 | int | t | NULL | NULL | NULL | NULL
--> x | integer | f | invalid input syntax for type integer: "x" | NULL | NULL | 22P02
--> 70000 | int2 | f | value "70000" is out of range for type smallint | NULL | NULL | 22003
--> 100 | numeric(3,1) | f | numeric field overflow | A field with precision 3, scale 1 must round to an absolute value less than 10^2. | NULL | 22003
--> abc | character varying(2) | f | value too long for type character varying(2) | NULL | NULL | 22001
--> 2023-02-29 | date | f | date/time field value out of range: "2023-02-29" | NULL | NULL | 22008
--> { | jsonb | f | invalid input syntax for type json | The input string ended unexpectedly. | NULL | 22P02
--> nope | regclass | f | relation "nope" does not exist | NULL | NULL | 42P01
--> 0 | positive | f | value for domain positive violates check constraint "positive_check" | NULL | NULL | 23514
--> 6 | public.small | f | value for domain small violates check constraint "small_check" | NULL | NULL | 23514
--> {1,NULL} | positive[] | f | domain positive does not allow null values | NULL | NULL | 23502
--> (0,a) | pair | f | value for domain positive violates check constraint "positive_check" | NULL | NULL | 23514
--> (1,a) | pair | t | NULL | NULL | NULL | NULL
--> NULL | int | NULL | NULL | NULL | NULL | NULL
SELECT jsonb_populate_record_valid(NULL::pair, j) FROM unnest(ARRAY['{"a": 1}', '{"a": 0}', '{"a": 1, "b": "abc"}']::jsonb[]) j;
--> jsonb_populate_record_valid
--> t
--> f
--> f
SELECT pg_basetype('small'), pg_basetype('small[]'), pg_basetype(1), to_regtypemod('varchar(7)'), to_regtypemod('nope');
--> pg_basetype | pg_basetype | pg_basetype | to_regtypemod | to_regtypemod
--> integer | small[] | NULL | 11 | NULL
SELECT v, CASE WHEN pg_input_is_valid(v, 'int2') THEN v::int2 END, CASE WHEN pg_input_is_valid(v, 'numeric') THEN v::numeric END
FROM unnest('{0x7fff,-0X8000,0x8000,0o17,0b_1,017,1_0,1__0,_1,1_,1_0.0_1e0_1,1_.0,0x,0x1.8,--0x1}'::text[]) v;
--> v | case | case
--> 0x7fff | 32767 | 32767
--> -0X8000 | -32768 | -32768
--> 0x8000 | NULL | 32768
--> 0o17 | 15 | 15
--> 0b_1 | 1 | 1
--> 017 | 17 | 17
--> 1_0 | 10 | 10
--> 1__0 | NULL | NULL
--> _1 | NULL | NULL
--> 1_ | NULL | NULL
--> 1_0.0_1e0_1 | NULL | 100.1
--> 1_.0 | NULL | NULL
--> 0x | NULL | NULL
--> 0x1.8 | NULL | NULL
--> --0x1 | NULL | NULL
\set VERBOSITY sqlstate
SELECT pg_input_is_valid('5', 'small');
--> ERROR 22012
SELECT pg_input_is_valid('5', 'nope');
--> ERROR 42704
SELECT pg_input_is_valid('5', 'int); SELECT (1');
--> ERROR 42601
-- The error of a function in a constraint is not caught, because its writes would remain.
CREATE FUNCTION raises(int) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN RAISE check_violation; END $$;
--> CREATE FUNCTION
CREATE DOMAIN raising AS int CHECK (raises(VALUE));
--> CREATE DOMAIN
SELECT pg_input_is_valid('5', 'raising');
--> ERROR 23514
