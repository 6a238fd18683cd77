-- CREATE, ALTER and DROP of functions and procedures, and how the catalogs show them.
CREATE TABLE part (id int PRIMARY KEY, name varchar(20), weight numeric DEFAULT 1);
--> CREATE TABLE
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE SCHEMA depot;
--> CREATE SCHEMA
CREATE FUNCTION plain(a int, INOUT b text DEFAULT 'x', VARIADIC c int[] DEFAULT '{}', OUT d positive) LANGUAGE sql AS 'SELECT b, a';
--> CREATE FUNCTION
CREATE FUNCTION tuned(part.name%TYPE) RETURNS SETOF part LANGUAGE plpgsql STABLE STRICT SECURITY DEFINER LEAKPROOF PARALLEL SAFE COST 5 ROWS 7 SET search_path = depot, "A, b" SET work_mem FROM CURRENT AS $x$BEGIN END$x$;
--> NOTICE: type reference part.name%TYPE converted to character varying
--> CREATE FUNCTION
CREATE FUNCTION listed(x anyelement, y anycompatiblerange) RETURNS TABLE (xs anyarray, "Y" anycompatible) LANGUAGE sql AS 'SELECT ARRAY[x], lower(y)';
--> CREATE FUNCTION
CREATE PROCEDURE depot.move(id int, OUT moved int) LANGUAGE sql AS 'SELECT id';
--> CREATE PROCEDURE
CREATE FUNCTION add_ints(int, int) RETURNS int LANGUAGE internal IMMUTABLE STRICT AS 'int4pl';
--> CREATE FUNCTION
SELECT add_ints(2, 3), add_ints(2, NULL);
--> add_ints | add_ints
--> 5 | NULL
CREATE VIEW own AS SELECT oid, proname FROM pg_proc WHERE pronamespace IN ('public'::regnamespace, 'depot'::regnamespace);
--> CREATE VIEW
SELECT proname, prokind, prosecdef, proleakproof, proisstrict, proretset, provolatile, proparallel, procost, prorows, provariadic::regtype, pronargs, pronargdefaults, prorettype::regtype, proallargtypes::regtype[], proargmodes, proargnames, pg_get_expr(proargdefaults, 0), proconfig, lanname FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid IN (SELECT oid FROM own) ORDER BY 1;
--> proname | prokind | prosecdef | proleakproof | proisstrict | proretset | provolatile | proparallel | procost | prorows | provariadic | pronargs | pronargdefaults | prorettype | proallargtypes | proargmodes | proargnames | pg_get_expr | proconfig | lanname
--> add_ints | f | f | f | t | f | i | u | 1 | 0 | - | 2 | 0 | integer | NULL | NULL | NULL | NULL | NULL | internal
--> listed | f | f | f | f | t | v | u | 100 | 1000 | - | 2 | 0 | record | {anyelement,anycompatiblerange,anyarray,anycompatible} | {i,i,t,t} | {x,y,xs,Y} | NULL | NULL | sql
--> move | p | f | f | f | f | v | u | 100 | 0 | - | 1 | 0 | record | {integer,integer} | {i,o} | {id,moved} | NULL | NULL | sql
--> plain | f | f | f | f | f | v | u | 100 | 0 | integer | 3 | 2 | record | {integer,text,integer[],positive} | {i,b,v,o} | {a,b,c,d} | 'x'::text, '{}'::integer[] | NULL | sql
--> tuned | f | t | t | t | t | s | s | 5 | 7 | - | 1 | 0 | part | NULL | NULL | NULL | NULL | {"search_path=depot, \"A, b\"",work_mem=4MB} | plpgsql
SELECT oid::regproc::text, oid::regprocedure::text, pg_get_function_arguments(oid), pg_get_function_identity_arguments(oid), pg_get_function_result(oid), pg_get_function_arg_default(oid, 2), pg_function_is_visible(oid) FROM own ORDER BY proname;
--> oid | oid | pg_get_function_arguments | pg_get_function_identity_arguments | pg_get_function_result | pg_get_function_arg_default | pg_function_is_visible
--> add_ints | add_ints(integer,integer) | integer, integer | integer, integer | integer | NULL | t
--> listed | listed(anyelement,anycompatiblerange) | x anyelement, y anycompatiblerange | x anyelement, y anycompatiblerange | TABLE(xs anyarray, "Y" anycompatible) | NULL | t
--> depot.move | depot.move(integer) | IN id integer, OUT moved integer | IN id integer, OUT moved integer | NULL | NULL | f
--> plain | plain(integer,text,integer[]) | a integer, INOUT b text DEFAULT 'x'::text, VARIADIC c integer[] DEFAULT '{}'::integer[], OUT d positive | a integer, INOUT b text, VARIADIC c integer[], OUT d positive | record | 'x'::text | t
--> tuned | tuned(character varying) | character varying | character varying | SETOF part | NULL | t
SELECT pg_get_functiondef(oid) FROM own ORDER BY proname;
--> pg_get_functiondef
--> CREATE OR REPLACE FUNCTION public.add_ints(integer, integer)
-->  RETURNS integer
-->  LANGUAGE internal
-->  IMMUTABLE STRICT
--> AS $function$int4pl$function$
-->
--> CREATE OR REPLACE FUNCTION public.listed(x anyelement, y anycompatiblerange)
-->  RETURNS TABLE(xs anyarray, "Y" anycompatible)
-->  LANGUAGE sql
--> AS $function$SELECT ARRAY[x], lower(y)$function$
-->
--> CREATE OR REPLACE PROCEDURE depot.move(IN id integer, OUT moved integer)
-->  LANGUAGE sql
--> AS $procedure$SELECT id$procedure$
-->
--> CREATE OR REPLACE FUNCTION public.plain(a integer, INOUT b text DEFAULT 'x'::text, VARIADIC c integer[] DEFAULT '{}'::integer[], OUT d positive)
-->  RETURNS record
-->  LANGUAGE sql
--> AS $function$SELECT b, a$function$
-->
--> CREATE OR REPLACE FUNCTION public.tuned(character varying)
-->  RETURNS SETOF part
-->  LANGUAGE plpgsql
-->  STABLE PARALLEL SAFE STRICT SECURITY DEFINER LEAKPROOF COST 5 ROWS 7
-->  SET search_path TO 'depot', 'A, b'
-->  SET work_mem TO '4MB'
--> AS $function$BEGIN END$function$
-->
SELECT 'plain'::regproc::text, 'depot.move(int4)'::regprocedure::text, to_regproc('move'), to_regprocedure('tuned(varchar(3))')::text, to_regprocedure('tuned(part)');
--> text | text | to_regproc | to_regprocedure | to_regprocedure
--> plain | depot.move(integer) | NULL | tuned(character varying) | NULL
SELECT routine_name, routine_type, data_type, type_udt_name, routine_body, external_language, is_null_call, security_type FROM information_schema.routines WHERE routine_schema IN ('public', 'depot') ORDER BY 1;
--> routine_name | routine_type | data_type | type_udt_name | routine_body | external_language | is_null_call | security_type
--> add_ints | FUNCTION | integer | int4 | EXTERNAL | INTERNAL | YES | INVOKER
--> listed | FUNCTION | record | record | SQL | SQL | NO | INVOKER
--> move | PROCEDURE | NULL | NULL | SQL | SQL | NULL | INVOKER
--> plain | FUNCTION | record | record | SQL | SQL | NO | INVOKER
--> tuned | FUNCTION | USER-DEFINED | part | EXTERNAL | PLPGSQL | YES | DEFINER
SELECT parameter_name, parameter_mode, data_type, udt_name, parameter_default FROM information_schema.parameters WHERE specific_name LIKE 'plain%' AND specific_schema = 'public' ORDER BY ordinal_position;
--> parameter_name | parameter_mode | data_type | udt_name | parameter_default
--> a | IN | integer | int4 | NULL
--> b | INOUT | text | text | 'x'::text
--> c | IN | ARRAY | _int4 | '{}'::integer[]
--> d | OUT | USER-DEFINED | positive | NULL
SELECT routine_name, grantee = 'PUBLIC', privilege_type, is_grantable FROM information_schema.routine_privileges WHERE routine_schema = 'depot' ORDER BY 2;
--> routine_name | ?column? | privilege_type | is_grantable
--> move | f | EXECUTE | YES
--> move | t | EXECUTE | NO
-- Definitions that are refused.
CREATE FUNCTION bad(VARIADIC int) RETURNS int LANGUAGE sql AS 'SELECT 1';
--> ERROR 42P13: VARIADIC parameter must be an array
CREATE FUNCTION bad(VARIADIC int[], int) RETURNS int LANGUAGE sql AS 'SELECT 1';
--> ERROR 42P13: VARIADIC parameter must be the last input parameter
CREATE FUNCTION bad(a int, a int) RETURNS int LANGUAGE sql AS 'SELECT 1';
--> ERROR 42P13: parameter name "a" used more than once
CREATE FUNCTION bad(nothing) RETURNS int LANGUAGE sql AS 'SELECT 1';
--> ERROR 42704: type nothing does not exist
CREATE FUNCTION bad() RETURNS nothing LANGUAGE sql AS 'SELECT 1';
--> ERROR 42704: type "nothing" does not exist
CREATE FUNCTION bad(int) RETURNS anyelement LANGUAGE sql AS 'SELECT 1';
--> ERROR 42P13: cannot determine result data type
--> DETAIL: A result of type anyelement requires at least one input of type anyelement, anyarray, anynonarray, anyenum, anyrange, or anymultirange.
CREATE FUNCTION bad(anyelement) RETURNS anyrange LANGUAGE sql AS 'SELECT 1';
--> ERROR 42P13: cannot determine result data type
--> DETAIL: A result of type anyrange requires at least one input of type anyrange or anymultirange.
CREATE FUNCTION bad() RETURNS trigger LANGUAGE sql AS 'SELECT 1';
--> ERROR 42P13: SQL functions cannot return type trigger
CREATE FUNCTION bad(record) RETURNS int LANGUAGE sql AS 'SELECT 1';
--> ERROR 42P13: SQL functions cannot have arguments of type record
CREATE FUNCTION bad() RETURNS int LANGUAGE cobol AS 'SELECT 1';
--> ERROR 42704: language "cobol" does not exist
CREATE FUNCTION bad() RETURNS int LANGUAGE internal AS 'no_such_function';
--> ERROR 42883: there is no built-in function named "no_such_function"
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS 'SELECT ''a'' + + FROM';
--> ERROR 42601 at 69: syntax error at or near "FROM"
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS $$SELECT missing FROM part$$;
--> ERROR 42703 at 60: column "missing" does not exist
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS 'SELECT name FROM part';
--> ERROR 42P13: return type mismatch in function declared to return integer
--> DETAIL: Actual return type is character varying.
--> CONTEXT: SQL function "bad"
CREATE FUNCTION bad() RETURNS part LANGUAGE sql AS 'SELECT id FROM part';
--> ERROR 42P13: return type mismatch in function declared to return part
--> DETAIL: Final statement returns too few columns.
--> CONTEXT: SQL function "bad"
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS 'DELETE FROM part';
--> ERROR 42P13: return type mismatch in function declared to return integer
--> DETAIL: Function's final statement must be SELECT or INSERT/UPDATE/DELETE/MERGE RETURNING.
--> CONTEXT: SQL function "bad"
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS '';
--> ERROR 42P13: return type mismatch in function declared to return integer
--> DETAIL: Function's final statement must be SELECT or INSERT/UPDATE/DELETE/MERGE RETURNING.
--> CONTEXT: SQL function "bad"
CREATE PROCEDURE bad() LANGUAGE sql STRICT AS 'SELECT 1';
--> ERROR 42P13 at 37: invalid attribute in procedure definition
CREATE PROCEDURE bad(a int DEFAULT 1, OUT b int) LANGUAGE sql AS 'SELECT 1';
--> ERROR 42P13: procedure OUT parameters cannot appear after one with a default value
CREATE OR REPLACE PROCEDURE add_ints(int, int) LANGUAGE sql AS 'SELECT 1';
--> ERROR 42809: cannot change routine kind
--> DETAIL: "add_ints" is a function.
CREATE OR REPLACE FUNCTION plain(a int, INOUT b text, VARIADIC c int[], OUT d positive) LANGUAGE sql AS 'SELECT b, a';
--> ERROR 42P13: cannot remove parameter defaults from existing function
--> HINT: Use DROP FUNCTION plain(integer,text,integer[]) first.
CREATE OR REPLACE FUNCTION plain(a int, INOUT b text, VARIADIC c int[], OUT e positive) LANGUAGE sql AS 'SELECT b, a';
--> ERROR 42P13: cannot change return type of existing function
--> DETAIL: Row type defined by OUT parameters is different.
--> HINT: Use DROP FUNCTION plain(integer,text,integer[]) first.
SELECT depot.move(1);
--> ERROR 42809 at 8: depot.move(integer) is a procedure
--> HINT: To call a procedure, use CALL.
-- ALTER, COMMENT and DROP.
ALTER FUNCTION tuned VOLATILE CALLED ON NULL INPUT SECURITY INVOKER NOT LEAKPROOF RESET work_mem SET timezone = 'UTC';
--> ALTER FUNCTION
SELECT pg_get_functiondef('tuned'::regproc);
--> pg_get_functiondef
--> CREATE OR REPLACE FUNCTION public.tuned(character varying)
-->  RETURNS SETOF part
-->  LANGUAGE plpgsql
-->  PARALLEL SAFE COST 5 ROWS 7
-->  SET search_path TO 'depot', 'A, b'
-->  SET "TimeZone" TO 'UTC'
--> AS $function$BEGIN END$function$
-->
ALTER FUNCTION plain ROWS 5;
--> ERROR 22023: ROWS is not applicable when function does not return a set
ALTER FUNCTION depot.move(int) RENAME TO shift;
--> ERROR 42809: depot.move(integer) is not a function
ALTER PROCEDURE plain(int, text, int[]) RENAME TO shift;
--> ERROR 42809: plain(integer, text, integer[]) is not a procedure
ALTER PROCEDURE depot.move(int, int) RENAME TO shift;
--> ALTER PROCEDURE
ALTER ROUTINE depot.shift SET SCHEMA public;
--> ALTER ROUTINE
CREATE FUNCTION depot.shift(int) RETURNS int LANGUAGE sql AS 'SELECT 1';
--> CREATE FUNCTION
ALTER ROUTINE shift SET SCHEMA depot;
--> ERROR 42723: function shift(integer) already exists in schema "depot"
COMMENT ON PROCEDURE shift(int) IS 'moves';
--> COMMENT
SELECT obj_description('shift'::regproc, 'pg_proc');
--> obj_description
--> moves
REVOKE EXECUTE ON ALL PROCEDURES IN SCHEMA public FROM PUBLIC;
--> REVOKE
SELECT proname, has_function_privilege('public', oid, 'EXECUTE') FROM own ORDER BY 1, 2;
--> proname | has_function_privilege
--> add_ints | t
--> listed | t
--> plain | t
--> shift | f
--> shift | t
--> tuned | t
DROP FUNCTION shift;
--> ERROR 42883: could not find a function named "shift"
DROP FUNCTION IF EXISTS shift(text, integer), nowhere.shift(), shift(nothing);
--> NOTICE: function shift(text,pg_catalog.int4) does not exist, skipping
--> NOTICE: schema "nowhere" does not exist, skipping
--> NOTICE: type "nothing" does not exist, skipping
--> DROP FUNCTION
DROP PROCEDURE shift;
--> DROP PROCEDURE
DROP DOMAIN positive;
--> ERROR 2BP01: cannot drop type positive because other objects depend on it
--> DETAIL: function plain(integer,text,integer[]) depends on type positive
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
CREATE EXTENSION IF NOT EXISTS plpgsql WITH SCHEMA pg_catalog;
--> NOTICE: extension "plpgsql" already exists, skipping
--> CREATE EXTENSION
COMMENT ON EXTENSION plpgsql IS 'the language';
--> COMMENT
CREATE OR REPLACE PROCEDURAL LANGUAGE plpgsql;
--> NOTICE: extension "plpgsql" already exists, skipping
--> CREATE EXTENSION
SELECT extname, extversion, obj_description(oid, 'pg_extension') FROM pg_extension;
--> extname | extversion | obj_description
--> plpgsql | 1.0 | the language
-- Bodies in the syntax of the standard.
CREATE SEQUENCE numbers;
--> CREATE SEQUENCE
CREATE FUNCTION heavy(w numeric, bound int) RETURNS boolean RETURN w > $2 AND EXISTS (SELECT FROM part WHERE weight = w);
--> CREATE FUNCTION
CREATE FUNCTION restock(n text) RETURNS SETOF int BEGIN ATOMIC INSERT INTO part VALUES (nextval('numbers'), n, DEFAULT); INSERT INTO part AS p (id, name) VALUES (7, 'a'), (8, 'b') ON CONFLICT (id) DO UPDATE SET name = excluded.name WHERE p.weight > 0; INSERT INTO part SELECT 9 ON CONFLICT DO NOTHING; DELETE FROM part USING part o WHERE part.id = o.id + 100; UPDATE part SET weight = weight + 1, name = 'c' WHERE name = n AND heavy(weight, 0) RETURNING id; END;
--> CREATE FUNCTION
CREATE PROCEDURE idle() BEGIN ATOMIC END;
--> CREATE PROCEDURE
SELECT pg_get_function_sqlbody(oid) FROM own WHERE proname IN ('heavy', 'restock', 'idle') ORDER BY proname;
--> pg_get_function_sqlbody
--> RETURN ((w > (bound)::numeric) AND (EXISTS (SELECT FROM part WHERE (part.weight = heavy.w))))
--> BEGIN ATOMIC
--> END
--> BEGIN ATOMIC
-->  INSERT INTO part (id, name, weight)
-->    VALUES (nextval('numbers'::regclass), restock.n, DEFAULT);
-->  INSERT INTO part AS p (id, name) VALUES (7,'a'::character varying), (8,'b'::character varying) ON CONFLICT(id) DO UPDATE SET name = excluded.name
-->    WHERE (p.weight > (0)::numeric);
-->  INSERT INTO part (id)  SELECT 9 ON CONFLICT DO NOTHING;
-->  DELETE FROM part
-->     USING part o
-->    WHERE (part.id = (o.id + 100));
-->  UPDATE part SET weight = (part.weight + (1)::numeric), name = 'c'::character varying
-->    WHERE (((part.name)::text = restock.n) AND heavy(part.weight, 0))
-->    RETURNING part.id;
--> END
SELECT routine_name, table_name, column_name FROM information_schema.routine_column_usage WHERE routine_schema = 'public' ORDER BY 1, 3;
--> routine_name | table_name | column_name
--> heavy | part | weight
--> restock | part | id
--> restock | part | name
--> restock | part | weight
SELECT routine_name, sequence_name FROM information_schema.routine_sequence_usage WHERE routine_schema = 'public';
--> routine_name | sequence_name
--> restock | numbers
ALTER TABLE part RENAME TO piece;
--> ALTER TABLE
ALTER TABLE piece RENAME name TO label;
--> ALTER TABLE
ALTER FUNCTION heavy RENAME TO weighty;
--> ALTER FUNCTION
SELECT pg_get_function_sqlbody('restock'::regproc);
--> pg_get_function_sqlbody
--> BEGIN ATOMIC
-->  INSERT INTO piece (id, label, weight)
-->    VALUES (nextval('numbers'::regclass), restock.n, DEFAULT);
-->  INSERT INTO piece AS p (id, label) VALUES (7,'a'::character varying), (8,'b'::character varying) ON CONFLICT(id) DO UPDATE SET label = excluded.label
-->    WHERE (p.weight > (0)::numeric);
-->  INSERT INTO piece (id)  SELECT 9 ON CONFLICT DO NOTHING;
-->  DELETE FROM piece
-->     USING piece o
-->    WHERE (piece.id = (o.id + 100));
-->  UPDATE piece SET weight = (piece.weight + (1)::numeric), label = 'c'::character varying
-->    WHERE (((piece.label)::text = restock.n) AND weighty(piece.weight, 0))
-->    RETURNING piece.id;
--> END
ALTER TABLE piece ALTER label TYPE text;
--> ERROR 0A000: cannot alter type of a column used by a function or procedure
--> DETAIL: function restock(text) depends on column "label"
ALTER TABLE piece DROP label;
--> ERROR 2BP01: cannot drop column label of table piece because other objects depend on it
--> DETAIL: function restock(text) depends on column label of table piece
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP SEQUENCE numbers;
--> ERROR 2BP01: cannot drop sequence numbers because other objects depend on it
--> DETAIL: function restock(text) depends on sequence numbers
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP FUNCTION weighty;
--> ERROR 2BP01: cannot drop function weighty(numeric,integer) because other objects depend on it
--> DETAIL: function restock(text) depends on function weighty(numeric,integer)
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP FUNCTION tuned;
--> DROP FUNCTION
DROP TABLE piece CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to function weighty(numeric,integer)
--> drop cascades to function restock(text)
--> DROP TABLE
CREATE TABLE stock (id int PRIMARY KEY, n int);
--> CREATE TABLE
CREATE FUNCTION shuffle(k int) RETURNS bigint BEGIN ATOMIC
  WITH v AS (SELECT k AS id UNION SELECT k + 1) INSERT INTO stock SELECT id, 1 FROM v;
  UPDATE stock SET (id, n) = (SELECT id + 10, k) WHERE id = k;
  MERGE INTO stock s USING (VALUES (k + 1), (k + 2)) v (id) ON s.id = v.id WHEN MATCHED AND n > 5 THEN DELETE WHEN MATCHED THEN UPDATE SET n = n + k WHEN NOT MATCHED THEN INSERT VALUES (id, DEFAULT);
  WITH gone AS (DELETE FROM stock WHERE id > 10 RETURNING n + 1 AS m), back AS (INSERT INTO stock SELECT 0, m FROM gone RETURNING *) SELECT sum(n) FROM back;
END;
--> CREATE FUNCTION
ALTER TABLE stock RENAME n TO amount;
--> ALTER TABLE
SELECT pg_get_function_sqlbody('shuffle'::regproc);
--> pg_get_function_sqlbody
--> BEGIN ATOMIC
-->  WITH v AS (
-->           SELECT shuffle.k AS id
-->          UNION
-->           SELECT (shuffle.k + 1)
-->          )
-->   INSERT INTO stock (id, amount)  SELECT v.id,
-->              1
-->             FROM v;
-->  UPDATE stock SET (id, amount) = ( SELECT (stock.id + 10),
-->              shuffle.k AS k)
-->    WHERE (stock.id = shuffle.k);
-->  MERGE INTO stock s
-->     USING ( VALUES ((shuffle.k + 1)), ((shuffle.k + 2))) v(id)
-->     ON (s.id = v.id)
-->     WHEN MATCHED
-->      AND (s.amount > 5)
-->      THEN DELETE
-->     WHEN MATCHED
-->      THEN UPDATE SET amount = (s.amount + shuffle.k)
-->     WHEN NOT MATCHED
-->      THEN INSERT (id, amount)
-->       VALUES (v.id, DEFAULT);
-->  WITH gone AS (
-->           DELETE FROM stock
-->            WHERE (stock.id > 10)
-->            RETURNING (stock.amount + 1) AS m
-->          ), back AS (
-->           INSERT INTO stock (id, amount)  SELECT 0,
-->                      gone.m
-->                     FROM gone
-->            RETURNING stock.id,
-->              stock.amount AS n
-->          )
-->   SELECT sum(back.n) AS sum
-->     FROM back;
--> END
SELECT shuffle(3);
--> shuffle
--> 4
SELECT * FROM stock ORDER BY id;
--> id | amount
--> 0 | 4
--> 4 | 4
--> 5 | NULL
CREATE FUNCTION bad(anyelement) RETURNS int RETURN 1;
--> ERROR 42P13: SQL function with unquoted function body cannot have polymorphic arguments
CREATE FUNCTION bad() RETURNS int BEGIN ATOMIC CREATE TABLE t (); END;
--> ERROR 0A000: CREATE TABLE is not yet supported in unquoted SQL function body
CREATE FUNCTION bad() RETURNS int RETURN now();
--> ERROR 42P13: return type mismatch in function declared to return integer
--> DETAIL: Actual return type is timestamp with time zone.
--> CONTEXT: SQL function "bad"
CREATE FUNCTION bad() RETURNS int LANGUAGE plpgsql RETURN 1;
--> ERROR 42P13: inline SQL function body only valid for language SQL

-- A function can use a row type in the transaction in which another one first did.
CREATE TABLE passed_row (a int);
--> CREATE TABLE
BEGIN;
--> BEGIN
CREATE FUNCTION same_row(r passed_row) RETURNS passed_row LANGUAGE sql AS 'SELECT r';
--> CREATE FUNCTION
SELECT same_row(ROW(1));
--> same_row
--> (1)
COMMIT;
--> COMMIT
