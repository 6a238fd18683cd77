\set VERBOSITY verbose
CREATE TABLE case_tbl (i integer, f double precision);
--> CREATE TABLE
CREATE TABLE case2_tbl (i integer, j integer);
--> CREATE TABLE
INSERT INTO case_tbl VALUES (1, 10.1), (2, 20.2), (3, -30.3), (4, NULL);
--> INSERT 0 4
INSERT INTO case2_tbl VALUES (1, -1), (2, -2), (3, -3), (2, -4), (1, NULL), (NULL, -6);
--> INSERT 0 6
SELECT '3' AS "One", CASE WHEN 1 < 2 THEN 3 END AS "Simple WHEN", CASE WHEN 1 > 2 THEN 3 END AS "<NULL>", CASE WHEN 1 < 2 THEN 3 ELSE 4 END, CASE WHEN 1 > 2 THEN 3 WHEN 4 < 5 THEN 6 ELSE 7 END, CASE WHEN random() < 0 THEN 1 END;
--> One | Simple WHEN | <NULL> | case | case | case
--> 3 | 3 | NULL | 3 | 6 | NULL
SELECT CASE WHEN 1 = 0 THEN 1 / 0 WHEN 1 = 1 THEN 1 ELSE 2 / 0 END, CASE 1 WHEN 0 THEN 1 / 0 WHEN 1 THEN 1 ELSE 2 / 0 END;
--> case | case
--> 1 | 1
SELECT CASE 'a' WHEN 'a' THEN 1 ELSE 2 END, CASE WHEN 'a' = 'b' THEN 1 END, CASE NULL WHEN NULL THEN 1 ELSE 0 END, CASE 1 WHEN 1.0 THEN 'eq' END, CASE 'a' WHEN 'a'::char(3) THEN 1 END;
--> case | case | case | case | case
--> 1 | NULL | 0 | eq | 1
SELECT CASE 1 WHEN 'x' THEN 1 END;
--> ERROR 22P02 at 20: invalid input syntax for type integer: "x"
SELECT CASE WHEN true THEN 1 ELSE 'x' END;
--> ERROR 22P02 at 35: invalid input syntax for type integer: "x"
SELECT CASE WHEN true THEN 1 ELSE true END;
--> ERROR 42804 at 28: CASE types boolean and integer cannot be matched
SELECT CASE WHEN 1 THEN 2 END;
--> ERROR 42804 at 18: argument of CASE/WHEN must be type boolean, not type integer
SELECT CASE 1 WHEN true THEN 2 END;
--> ERROR 42883 at 15: operator does not exist: integer = boolean
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT CASE END;
--> ERROR 42601 at 13: syntax error at or near "END"
SELECT CASE WHEN true THEN NULL END, pg_typeof(CASE WHEN true THEN NULL END), pg_typeof(CASE WHEN true THEN 1 ELSE 2.5 END), pg_typeof(CASE WHEN true THEN 'a' ELSE 'b' END), pg_typeof(CASE WHEN true THEN 1::int2 ELSE 2::int8 END), pg_typeof(CASE WHEN true THEN 'a'::varchar(3) ELSE 'b'::varchar(4) END);
--> case | pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof
--> NULL | text | numeric | text | bigint | character varying
SELECT CASE WHEN i >= 3 THEN i END AS ">= 3 or Null" FROM case_tbl;
--> >= 3 or Null
--> NULL
--> NULL
--> 3
--> 4
SELECT CASE WHEN i >= 3 THEN (i + i) ELSE i END AS "Simplest Math" FROM case_tbl;
--> Simplest Math
--> 1
--> 2
--> 6
--> 8
SELECT i AS "Value", CASE WHEN (i < 0) THEN 'small' WHEN (i = 0) THEN 'zero' WHEN (i = 1) THEN 'one' WHEN (i = 2) THEN 'two' ELSE 'big' END AS "Category" FROM case_tbl;
--> Value | Category
--> 1 | one
--> 2 | two
--> 3 | big
--> 4 | big
SELECT * FROM case_tbl WHERE COALESCE(f, i) = 4;
--> i | f
--> 4 | NULL
SELECT * FROM case_tbl WHERE NULLIF(f, i) = 2;
--> i | f
SELECT COALESCE(a.f, b.i, b.j) FROM case_tbl a, case2_tbl b ORDER BY 1;
--> coalesce
--> -30.3
--> -30.3
--> -30.3
--> -30.3
--> -30.3
--> -30.3
--> -6
--> 1
--> 1
--> 2
--> 2
--> 3
--> 10.1
--> 10.1
--> 10.1
--> 10.1
--> 10.1
--> 10.1
--> 20.2
--> 20.2
--> 20.2
--> 20.2
--> 20.2
--> 20.2
SELECT * FROM case_tbl a, case2_tbl b WHERE COALESCE(a.f, b.i, b.j) = 2;
--> i | f | i | j
--> 4 | NULL | 2 | -2
--> 4 | NULL | 2 | -4
SELECT NULLIF(a.i, b.i) AS "NULLIF(a.i,b.i)", NULLIF(b.i, 4) AS "NULLIF(b.i,4)" FROM case_tbl a, case2_tbl b ORDER BY 1, 2;
--> NULLIF(a.i,b.i) | NULLIF(b.i,4)
--> 1 | 2
--> 1 | 2
--> 1 | 3
--> 1 | NULL
--> 2 | 1
--> 2 | 1
--> 2 | 3
--> 2 | NULL
--> 3 | 1
--> 3 | 1
--> 3 | 2
--> 3 | 2
--> 3 | NULL
--> 4 | 1
--> 4 | 1
--> 4 | 2
--> 4 | 2
--> 4 | 3
--> 4 | NULL
--> NULL | 1
--> NULL | 1
--> NULL | 2
--> NULL | 2
--> NULL | 3
SELECT * FROM case_tbl a, case2_tbl b WHERE COALESCE(f, b.i) = 2 ORDER BY 1, 2, 3, 4;
--> i | f | i | j
--> 4 | NULL | 2 | -4
--> 4 | NULL | 2 | -2
UPDATE case_tbl SET i = CASE WHEN i >= 3 THEN (-i) ELSE (2 * i) END;
--> UPDATE 4
SELECT * FROM case_tbl;
--> i | f
--> 2 | 10.1
--> 4 | 20.2
--> -3 | -30.3
--> -4 | NULL
UPDATE case_tbl SET i = CASE WHEN b.i >= 2 THEN (2 * j) ELSE (3 * j) END FROM case2_tbl b WHERE j = -case_tbl.i;
--> UPDATE 2
SELECT coalesce(), 1;
--> ERROR 42601 at 17: syntax error at or near ")"
SELECT coalesce(1, 'x');
--> ERROR 22P02 at 20: invalid input syntax for type integer: "x"
SELECT coalesce(1, 2.5), pg_typeof(coalesce(1, 2.5)), coalesce(NULL), coalesce(NULL, 'a'), coalesce('a', NULL::text), coalesce(1, 1 / 0);
--> coalesce | pg_typeof | coalesce | coalesce | coalesce | coalesce
--> 1 | numeric | NULL | a | a | 1
SELECT nullif(1, 1), nullif(1, 2), nullif(1, NULL), nullif(NULL, 1), nullif('a', 'a'), nullif(1, 1.0), pg_typeof(nullif(1, 1.5)), pg_typeof(nullif(1::int2, 1));
--> nullif | nullif | nullif | nullif | nullif | nullif | pg_typeof | pg_typeof
--> NULL | 1 | 1 | NULL | NULL | NULL | numeric | smallint
SELECT nullif(1, 'x');
--> ERROR 22P02 at 18: invalid input syntax for type integer: "x"
SELECT nullif(1);
--> ERROR 42601 at 16: syntax error at or near ")"
SELECT nullif(now(), 1);
--> ERROR 42883 at 8: operator does not exist: timestamp with time zone = integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT greatest(1, 2.5, NULL), least(1, 2.5, NULL), greatest(NULL, NULL), greatest('a', 'B'), least('2024-01-01', date '2023-01-01'), greatest(1, '5'), least(1::float8, 'NaN');
--> greatest | least | greatest | greatest | least | greatest | least
--> 2.5 | 1 | NULL | a | 2023-01-01 | 5 | 1
SELECT greatest(1, 'x');
--> ERROR 22P02 at 20: invalid input syntax for type integer: "x"
SELECT greatest(1, true);
--> ERROR 42804 at 20: GREATEST types integer and boolean cannot be matched
SELECT greatest(ARRAY[1], ARRAY[2]), least(row(1, 2), row(1, 3)), greatest('{"a":1}'::jsonb, '[]');
--> greatest | least | greatest
--> {2} | (1,2) | {"a": 1}
SELECT greatest('{"a":1}'::json, '[]');
--> ERROR 42883: could not identify a comparison function for type json
SELECT 1 BETWEEN 0 AND 2, 1 NOT BETWEEN 0 AND 2, 1 BETWEEN 2 AND 0, 1 BETWEEN SYMMETRIC 2 AND 0, 1 NOT BETWEEN SYMMETRIC 2 AND 0, NULL BETWEEN 1 AND 2, 3 BETWEEN NULL AND 2, 'b' BETWEEN 'a' AND 'c';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | f | f | t | f | NULL | f | t
SELECT 1 IS DISTINCT FROM NULL, NULL IS DISTINCT FROM NULL, 1 IS NOT DISTINCT FROM 1.0, 'a' IS DISTINCT FROM 'a'::char(3), row(1, NULL) IS DISTINCT FROM row(1, NULL);
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> t | f | t | f | f
SELECT 1 IS DISTINCT FROM 'x';
--> ERROR 22P02 at 27: invalid input syntax for type integer: "x"
SELECT 1 ISNULL, NULL NOTNULL, (1, NULL) IS NULL, (NULL, NULL) IS NULL, (1, 2) IS NOT NULL, ROW() IS NULL, ROW() IS NOT NULL, ROW(ROW(NULL)) IS NULL;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> f | f | f | t | t | t | t | f
SELECT ROW(1, 2) < ROW(1, 3), ROW(1, 2) = ROW(1, 2, 3);
--> ERROR 42601 at 41: unequal number of entries in row expressions
SELECT ROW(1, 2) < ROW(1, 'x');
--> ERROR 22P02 at 27: invalid input syntax for type integer: "x"
SELECT ROW() = ROW();
--> ERROR 0A000 at 14: cannot compare rows of zero length
SELECT (1, 2) < (1, NULL), (1, 2) < (2, NULL), (1, NULL) = (2, NULL), (1, NULL) <> (1, 2), ROW(1, 2) >= ROW(1, 2), ROW(1, 'b') < ROW(1, 'a');
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> NULL | t | f | NULL | t | f
SELECT (1, 2) + (3, 4);
--> ERROR 42804 at 15: row comparison operator must yield type boolean, not type integer
SELECT (1, 2) LIKE (3, 4);
--> ERROR 42883 at 15: operator does not exist: integer ~~ integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT (ROW(1, 2)).f1, (ROW(1, 2)).*, (ROW(1, 'a')::text);
--> f1 | f1 | f2 | row
--> 1 | 1 | 2 | (1,a)
SELECT (ROW(1, 2)).f3;
--> ERROR 42703 at 9: could not identify column "f3" in record data type
SELECT (ROW(1, 2)).nosuch;
--> ERROR 42703 at 9: could not identify column "nosuch" in record data type
SELECT 1::text::int::float8::numeric(4, 2)::text, CAST(1 AS text), 1::text COLLATE "C", ('a' || 'b') COLLATE "POSIX";
--> text | text | text | ?column?
--> 1.00 | 1 | 1 | ab
SELECT 1 COLLATE "C";
--> ERROR 42804 at 10: collations are not supported by type integer
SELECT 'a' COLLATE nosuch;
--> ERROR 42704 at 12: collation "nosuch" for encoding "UTF8" does not exist
SELECT current_schema, current_catalog = current_database(), current_role = user, session_user = current_user, current_schema();
--> current_schema | ?column? | ?column? | ?column? | current_schema
--> public | t | t | t | public
SELECT 1 OPERATOR(pg_catalog.+) 2, 1 OPERATOR(+) 2, OPERATOR(pg_catalog.-) 5;
--> ?column? | ?column? | ?column?
--> 3 | 3 | -5
SELECT 1 === 2;
--> ERROR 42883 at 10: operator does not exist: integer === integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT @@@ 5;
--> ERROR 42883 at 8: operator does not exist: @@@ integer
--> HINT: No operator matches the given name and argument type. You might need to add an explicit type cast.
SELECT 5 !;
--> ERROR 42601 at 11: syntax error at or near ";"
SELECT random() BETWEEN 0 AND 1, setseed(0.5), random() <> random();
--> ?column? | setseed | ?column?
--> t | "" | t
SELECT setseed(2);
--> ERROR 22023: setseed parameter 2 is out of allowed range [-1,1]
SELECT num_nulls(1, NULL, 2), num_nonnulls(1, NULL), num_nulls(VARIADIC ARRAY[1, NULL]), num_nulls(VARIADIC NULL::int[]), num_nonnulls('a');
--> num_nulls | num_nonnulls | num_nulls | num_nulls | num_nonnulls
--> 1 | 1 | 1 | NULL | 1
SELECT num_nulls();
--> ERROR 42883 at 8: function num_nulls() does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT num_nonnulls(VARIADIC 1);
--> ERROR 42804 at 30: VARIADIC argument must be an array
SELECT pg_typeof(NULL), pg_typeof('a'), pg_typeof(row(1)), pg_typeof(1::text::varchar(5)), pg_typeof(pg_typeof(1)), pg_typeof(ARRAY[[1]]), pg_typeof('a'::"char"), pg_typeof(current_user), pg_typeof(count(*));
--> pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof | pg_typeof
--> unknown | unknown | record | character varying | regtype | integer[] | "char" | name | bigint
SELECT 'nosuch'::regclass;
--> ERROR 42P01 at 8: relation "nosuch" does not exist
SELECT 'nosuch'::regtype;
--> ERROR 42704 at 8: type "nosuch" does not exist
SELECT 'abs'::regproc;
--> ERROR 42725 at 8: more than one function named "abs"
SELECT 'nosuch'::regproc;
--> ERROR 42883 at 8: function "nosuch" does not exist
SELECT 'abs(nosuch)'::regprocedure;
--> ERROR 42704 at 8: type "nosuch" does not exist
SELECT 'nosuch(int)'::regprocedure;
--> ERROR 42883 at 8: function "nosuch(int)" does not exist
SELECT '+'::regoper;
--> ERROR 42725 at 8: more than one operator named +
SELECT '+(int4,int4)'::regoperator, 'now'::regproc, 'abs(int)'::regprocedure, '-'::regclass, '0'::regtype, 'int4'::regtype::oid, 1::regclass, 'public'::regnamespace, 'pg_catalog.int4'::regtype, 'integer[]'::regtype, 'character varying'::regtype, 'time with time zone'::regtype;
--> regoperator | regproc | regprocedure | regclass | regtype | oid | regclass | regnamespace | regtype | regtype | regtype | regtype
--> +(integer,integer) | now | abs(integer) | - | - | 23 | 1 | public | integer | integer[] | character varying | time with time zone
SELECT 'nosuch'::regrole;
--> ERROR 42704 at 8: role "nosuch" does not exist
SELECT 'nosuch'::regnamespace;
--> ERROR 3F000 at 8: schema "nosuch" does not exist
SELECT 'a.b.c.d'::regclass;
--> ERROR 42601 at 8: improper relation name (too many dotted names): a.b.c.d
SELECT 'numeric(5,2)'::regtype, 'bit varying(3)'::regtype;
--> regtype | regtype
--> numeric | bit varying
SELECT pg_sleep(0), pg_sleep('0'), version() LIKE 'PostgreSQL 17%', pg_backend_pid() > 0, pg_postmaster_start_time() < now(), current_setting('server_version_num')::int / 10000;
--> pg_sleep | pg_sleep | ?column? | ?column? | ?column? | ?column?
--> "" | "" | t | t | t | 17
SELECT current_setting('nosuch.setting');
--> ERROR 42704: unrecognized configuration parameter "nosuch.setting"
SELECT current_setting('nosuch.setting', true), set_config('my.var', 'x', false), current_setting('my.var'), set_config('my.var', NULL, true);
--> current_setting | set_config | current_setting | set_config
--> NULL | x | x | ""
