SELECT true, false, 't'::bool, 'tRu'::bool, 'F'::bool, ' yes '::bool, 'n'::bool, 'off'::bool, 'of'::bool, '0'::bool;
--> ?column? | ?column? | bool | bool | bool | bool | bool | bool | bool | bool
--> t | f | t | t | f | t | f | f | f | f
SELECT 'o'::bool;
--> ERROR 22P02 at 8: invalid input syntax for type boolean: "o"
SELECT ''::bool;
--> ERROR 22P02 at 8: invalid input syntax for type boolean: ""
SELECT bool 'nope';
--> ERROR 22P02 at 13: invalid input syntax for type boolean: "nope"
SELECT true AND NULL, false AND NULL, true OR NULL, false OR NULL, NOT NULL::bool;
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> NULL | f | t | NULL | NULL
SELECT NULL IS TRUE, NULL IS NOT FALSE, NULL IS UNKNOWN, true IS UNKNOWN, false IS NOT TRUE;
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> f | t | t | f | t
SELECT true > false, true = 'yes', bool 'on' <> 'off', false < NULL;
--> ?column? | ?column? | ?column? | ?column?
--> t | t | t | NULL
SELECT 1::bool, 0::bool, (-5)::bool, true::int, false::text;
--> bool | bool | bool | int4 | text
--> t | f | t | 1 | false
SELECT 1::bigint::bool;
--> ERROR 42846 at 17: cannot cast type bigint to boolean
SELECT 1.0::bool;
--> ERROR 42846 at 11: cannot cast type numeric to boolean
SELECT NOT 1;
--> ERROR 42804 at 12: argument of NOT must be type boolean, not type integer
SELECT 1 AND true;
--> ERROR 42804 at 8: argument of AND must be type boolean, not type integer
SELECT true AND 'x';
--> ERROR 22P02 at 17: invalid input syntax for type boolean: "x"
SELECT 'x' IS TRUE;
--> ERROR 22P02 at 8: invalid input syntax for type boolean: "x"
SELECT 5 IS NOT TRUE;
--> ERROR 42804 at 8: argument of IS NOT TRUE must be type boolean, not type integer
CREATE TABLE b (id int PRIMARY KEY, flag bool);
--> CREATE TABLE
INSERT INTO b VALUES (1, true), (2, false), (3, NULL), (4, 'no'), (5, '1');
--> INSERT 0 5
INSERT INTO b VALUES (6, 1);
--> ERROR 42804 at 26: column "flag" is of type boolean but expression is of type integer
--> HINT: You will need to rewrite or cast the expression.
INSERT INTO b VALUES (7, 'maybe');
--> ERROR 22P02 at 26: invalid input syntax for type boolean: "maybe"
SELECT * FROM b WHERE flag ORDER BY id;
--> id | flag
--> 1 | t
--> 5 | t
SELECT * FROM b WHERE NOT flag ORDER BY id;
--> id | flag
--> 2 | f
--> 4 | f
SELECT * FROM b WHERE flag IS NOT TRUE ORDER BY id;
--> id | flag
--> 2 | f
--> 3 | NULL
--> 4 | f
SELECT flag, count(*) FROM b GROUP BY flag ORDER BY flag;
--> flag | count
--> f | 2
--> t | 2
--> NULL | 1
SELECT flag, count(*) FROM b GROUP BY flag ORDER BY flag DESC NULLS LAST;
--> flag | count
--> t | 2
--> f | 2
--> NULL | 1
SELECT bool_and(flag), bool_or(flag), every(flag) FROM b;
--> bool_and | bool_or | every
--> f | t | f
SELECT bool_and(flag) FROM b WHERE false;
--> bool_and
--> NULL
SELECT booleq(true, false), boolne(true, false);
--> booleq | boolne
--> f | t
SELECT max(flag) FROM b;
--> ERROR 42883 at 8: function max(boolean) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT * FROM b WHERE id;
--> ERROR 42804 at 23: argument of WHERE must be type boolean, not type integer
SELECT * FROM b WHERE id::numeric(8,2);
--> ERROR 42804 at 23: argument of WHERE must be type boolean, not type numeric
SELECT * FROM b WHERE 'x';
--> ERROR 22P02 at 23: invalid input syntax for type boolean: "x"
SELECT * FROM b WHERE NULL;
--> id | flag
SELECT count(*) FROM b HAVING 1;
--> ERROR 42804 at 31: argument of HAVING must be type boolean, not type integer
SELECT * FROM b x JOIN b y ON x.id;
--> ERROR 42804 at 31: argument of JOIN/ON must be type boolean, not type integer
SELECT CASE WHEN 1 THEN 2 END;
--> ERROR 42804 at 18: argument of CASE/WHEN must be type boolean, not type integer
SELECT istrue(true), isfalse(NULL), isnotfalse(NULL);
--> ERROR 42883 at 8: function istrue(boolean) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT true::varchar, true::char, 'true'::text::bool, true || 'x';
--> varchar | bpchar | bool | ?column?
--> true | t | t | truex
SELECT num_nulls(1, NULL, NULL), num_nonnulls(1, NULL);
--> num_nulls | num_nonnulls
--> 2 | 1
SELECT true::json;
--> ERROR 42846 at 12: cannot cast type boolean to json
SELECT ARRAY[true, false, NULL], '{t,f,null}'::bool[];
--> array | bool
--> {t,f,NULL} | {t,f,NULL}
