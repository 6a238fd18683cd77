\set VERBOSITY terse
-- NOT NULL is a named constraint of a domain.
CREATE DOMAIN d AS int NOT NULL CHECK (VALUE > 0);
--> CREATE DOMAIN
SELECT conname, contype, pg_get_constraintdef(oid) FROM pg_constraint WHERE contypid = 'd'::regtype ORDER BY 1;
--> conname | contype | pg_get_constraintdef
--> d_check | c | CHECK ((VALUE > 0))
--> d_not_null | n | NOT NULL
SELECT check_clause FROM information_schema.check_constraints WHERE constraint_schema = 'public' ORDER BY 1;
--> check_clause
--> (VALUE > 0)
--> VALUE IS NOT NULL
ALTER DOMAIN d DROP CONSTRAINT d_not_null;
--> ALTER DOMAIN
CREATE TABLE t (a d, b text);
--> CREATE TABLE
INSERT INTO t VALUES (NULL);
--> INSERT 0 1
ALTER DOMAIN d ADD CONSTRAINT needed NOT NULL;
--> ERROR 23502: column "a" of table "t" contains null values
DELETE FROM t;
--> DELETE 1
ALTER DOMAIN d ADD CONSTRAINT needed NOT NULL;
--> ALTER DOMAIN
ALTER DOMAIN d VALIDATE CONSTRAINT needed;
--> ERROR 42809: constraint "needed" of domain "d" is not a check constraint
SELECT NULL::d;
--> ERROR 23502: domain d does not allow null values

-- An index can use a function that is immutable once it is inlined.
CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql AS 'SELECT $1 * 2';
--> CREATE FUNCTION
CREATE FUNCTION jitter(int) RETURNS float8 LANGUAGE sql AS 'SELECT $1 + random()';
--> CREATE FUNCTION
CREATE UNIQUE INDEX doubled ON t (twice(a));
--> CREATE INDEX
CREATE INDEX ON t (jitter(a));
--> ERROR 42P17: functions in index expression must be marked IMMUTABLE
INSERT INTO t VALUES (1), (1);
--> ERROR 23505: duplicate key value violates unique constraint "doubled"
CREATE UNIQUE INDEX no_two_nulls ON t (b) NULLS NOT DISTINCT;
--> CREATE INDEX
ALTER TABLE t ADD PRIMARY KEY USING INDEX no_two_nulls;
--> ERROR 42P16: primary keys cannot use NULLS NOT DISTINCT indexes

BEGIN;
--> BEGIN
CREATE TYPE mood AS ENUM ('sad');
--> CREATE TYPE
ALTER TYPE mood ADD VALUE 'glad';
--> ALTER TYPE
SELECT 'glad'::mood;
--> mood
--> glad
COMMIT;
--> COMMIT

CREATE OPERATOR === (LEFTARG = int, RIGHTARG = int, FUNCTION = int4eq);
--> CREATE OPERATOR
CREATE OPERATOR !== (LEFTARG = int, RIGHTARG = int, FUNCTION = int4ne);
--> CREATE OPERATOR
ALTER OPERATOR === (int, int) SET (COMMUTATOR = ===, NEGATOR = !==, HASHES);
--> ALTER OPERATOR
ALTER OPERATOR === (int, int) SET (HASHES = false);
--> ERROR 42P13: operator attribute "hashes" cannot be changed if it has already been set
ALTER OPERATOR !== (int, int) SET (COMMUTATOR = ===);
--> ERROR 42P13: commutator operator === is already the commutator of operator ===
SELECT oprname, oprcom::regoper, oprnegate::regoper, oprcanhash FROM pg_operator WHERE oprname IN ('===', '!==') ORDER BY 1;
--> oprname | oprcom | oprnegate | oprcanhash
--> !== | 0 | === | f
--> === | === | !== | t

CREATE FUNCTION merged() RETURNS TABLE (action text, x int, a d, b text) BEGIN ATOMIC
  MERGE INTO t USING (SELECT 2 AS x) s ON a = x WHEN NOT MATCHED THEN INSERT VALUES (x) RETURNING merge_action(), *;
END;
--> CREATE FUNCTION
SELECT * FROM merged();
--> action | x | a | b
--> INSERT | 2 | 2 | NULL
SELECT pg_get_functiondef('merged'::regproc);
--> pg_get_functiondef
--> CREATE OR REPLACE FUNCTION public.merged()
-->  RETURNS TABLE(action text, x integer, a d, b text)
-->  LANGUAGE sql
--> BEGIN ATOMIC
-->  MERGE INTO t
-->     USING ( SELECT 2 AS x) s
-->     ON ((t.a)::integer = s.x)
-->     WHEN NOT MATCHED
-->      THEN INSERT (a)
-->       VALUES (s.x)
-->    RETURNING MERGE_ACTION() AS "merge_action",
-->      s.x,
-->      t.a,
-->      t.b;
--> END
-->
CREATE VIEW forms AS SELECT SYSTEM_USER, now() AT LOCAL AS here, JSON_OBJECT('k': b), JSON_QUERY(b::jsonb, '$.k') FROM t;
--> CREATE VIEW
SELECT pg_get_viewdef('forms');
--> pg_get_viewdef
-->  SELECT SYSTEM_USER AS "system_user",
-->     (now() AT LOCAL) AS here,
-->     JSON_OBJECT('k' : b RETURNING json) AS "json_object",
-->     JSON_QUERY((b)::jsonb, '$."k"' RETURNING jsonb WITHOUT WRAPPER KEEP QUOTES) AS "json_query"
-->    FROM t;
TABLE forms LIMIT 0;
--> system_user | here | json_object | json_query

CREATE FUNCTION report() RETURNS event_trigger LANGUAGE plpgsql AS $$
DECLARE own regproc;
BEGIN
  GET DIAGNOSTICS own = PG_ROUTINE_OID;
  RAISE NOTICE '%: % %', own, TG_TAG, ARRAY(SELECT object_identity FROM pg_event_trigger_ddl_commands() ORDER BY 1);
END $$;
--> CREATE FUNCTION
CREATE EVENT TRIGGER report ON ddl_command_end WHEN TAG IN ('REINDEX') EXECUTE FUNCTION report();
--> CREATE EVENT TRIGGER
REINDEX INDEX doubled;
--> NOTICE: report: REINDEX {public.doubled}
--> REINDEX
REINDEX INDEX CONCURRENTLY doubled;
--> NOTICE: report: REINDEX {public.doubled}
--> REINDEX

ALTER TABLE t ALTER b SET STATISTICS DEFAULT;
--> ALTER TABLE
SELECT attstattarget FROM pg_attribute WHERE attrelid = 't'::regclass AND attname = 'b';
--> attstattarget
--> NULL
ALTER ROLE CURRENT_USER SET transaction_timeout = '1h';
--> ALTER ROLE

CREATE TYPE pair AS (a int);
--> CREATE TYPE
CREATE TYPE _pair AS (a int);
--> CREATE TYPE
SELECT typname FROM pg_type WHERE typname IN ('__pair', '__pair_1', '___pair') ORDER BY 1;
--> typname
--> __pair
--> __pair_1
