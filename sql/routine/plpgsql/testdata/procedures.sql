-- CALL, and transaction control in procedures and DO blocks.
CREATE TABLE step (n int PRIMARY KEY);
--> CREATE TABLE
CREATE PROCEDURE split(total int, OUT half int, INOUT rest int DEFAULT 0) LANGUAGE plpgsql AS $$
BEGIN half := total / 2; rest := rest + total - half; END$$;
--> CREATE PROCEDURE
CALL split(7, NULL);
--> half | rest
--> 3 | 4
--> CALL
CALL split(rest => 10, total => 5, half => NULL);
--> half | rest
--> 2 | 13
--> CALL
DO $$
DECLARE a int; b text := '1'; r record;
BEGIN
    SELECT 1 AS v INTO r;
    CALL split(9, a, r.v);
    RAISE NOTICE '% %', a, r;
    CALL split(9, a, 1);
END$$;
--> NOTICE: 4 (6)
--> ERROR 42601: procedure parameter "rest" is an output parameter but corresponding argument is not writable
--> CONTEXT: PL/pgSQL function inline_code_block line 7 at CALL

CREATE PROCEDURE batches(last int) LANGUAGE plpgsql AS $$
BEGIN
    FOR i IN 1..last LOOP
        INSERT INTO step VALUES (i);
        IF i % 2 = 0 THEN COMMIT; ELSE ROLLBACK; END IF;
    END LOOP;
    INSERT INTO step VALUES (1 / (last - 5));
END$$;
--> CREATE PROCEDURE
CALL batches(5);
--> ERROR 22012: division by zero
--> CONTEXT: SQL statement "INSERT INTO step VALUES (1 / (last - 5))"
--> PL/pgSQL function batches(integer) line 7 at SQL statement
SELECT * FROM step ORDER BY n;
--> n
--> 2
--> 4
TRUNCATE step;
--> TRUNCATE TABLE

-- Only a chain of CALL and DO statements that begins outside a transaction block can commit.
DO $$BEGIN CALL batches(2); DO 'BEGIN INSERT INTO step VALUES (50); COMMIT; END'; RAISE 'late'; END$$;
--> ERROR P0001: late
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at RAISE
SELECT * FROM step ORDER BY n;
--> n
--> 0
--> 2
--> 50
BEGIN;
--> BEGIN
CALL batches(1);
--> ERROR 2D000: invalid transaction termination
--> CONTEXT: PL/pgSQL function batches(integer) line 5 at ROLLBACK
ROLLBACK;
--> ROLLBACK
SELECT 1 \; CALL batches(1);
--> ERROR 42601 at 10: syntax error at or near "\"
--> ERROR 23505: duplicate key value violates unique constraint "step_pkey"
--> DETAIL: Key (n)=(0) already exists.
--> CONTEXT: SQL statement "INSERT INTO step VALUES (1 / (last - 5))"
--> PL/pgSQL function batches(integer) line 7 at SQL statement
DO $$BEGIN EXECUTE 'CALL batches(1)'; END$$;
--> ERROR 2D000: invalid transaction termination
--> CONTEXT: PL/pgSQL function batches(integer) line 5 at ROLLBACK
--> SQL statement "CALL batches(1)"
--> PL/pgSQL function inline_code_block line 1 at EXECUTE
CREATE FUNCTION wrapper() RETURNS void LANGUAGE plpgsql AS $$BEGIN CALL batches(1); END$$;
--> CREATE FUNCTION
SELECT wrapper();
--> ERROR 2D000: invalid transaction termination
--> CONTEXT: PL/pgSQL function batches(integer) line 5 at ROLLBACK
--> SQL statement "CALL batches(1)"
--> PL/pgSQL function wrapper() line 1 at CALL
DO $$BEGIN COMMIT; EXCEPTION WHEN division_by_zero THEN NULL; END$$;
--> ERROR 2D000: cannot commit while a subtransaction is active
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at COMMIT
DO $$BEGIN RAISE 'first'; EXCEPTION WHEN OTHERS THEN INSERT INTO step VALUES (60); COMMIT; END$$;
--> DO
ALTER PROCEDURE batches SECURITY DEFINER;
--> ALTER PROCEDURE
CALL batches(1);
--> ERROR 2D000: invalid transaction termination
--> CONTEXT: PL/pgSQL function batches(integer) line 5 at ROLLBACK

-- The cursor of a FOR loop survives the end of the transaction.
TRUNCATE step;
--> TRUNCATE TABLE
INSERT INTO step SELECT generate_series(1, 1200);
--> INSERT 0 1200
DO $$
DECLARE r record; total int := 0;
BEGIN
    FOR r IN SELECT n FROM step ORDER BY n LOOP
        DELETE FROM step WHERE n = r.n + 1;
        total := total + r.n;
        IF r.n % 500 = 3 THEN COMMIT; ELSIF r.n = 700 THEN ROLLBACK; END IF;
    END LOOP;
    RAISE NOTICE '%', total;
END$$;
--> NOTICE: 720600
--> DO
SELECT count(*) FROM step;
--> count
--> 198
SELECT count(*) FROM pg_cursors;
--> count
--> 0
DO $$DECLARE r record; BEGIN FOR r IN DELETE FROM step RETURNING n LOOP COMMIT; END LOOP; END$$;
--> ERROR 55000: cannot perform transaction commands inside a cursor loop that is not read-only
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at COMMIT
DO $$DECLARE c CURSOR FOR SELECT 1; n int; BEGIN OPEN c; COMMIT; FETCH c INTO n; END$$;
--> ERROR 34000: cursor "<unnamed portal 3>" does not exist
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at FETCH

-- Each transaction has its own modes, local settings and deferred checks.
DO $$
BEGIN
    COMMIT;
    SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY;
    SET LOCAL app.mark = 'local';
    COMMIT AND CHAIN;
    RAISE NOTICE '% % [%]', current_setting('transaction_isolation'), current_setting('transaction_read_only'),
        current_setting('app.mark');
    COMMIT AND NO CHAIN;
    RAISE NOTICE '%', current_setting('transaction_read_only');
END$$;
--> NOTICE: repeatable read on []
--> NOTICE: off
--> DO
CREATE TABLE later (n int REFERENCES step DEFERRABLE INITIALLY DEFERRED);
--> CREATE TABLE
DO $$BEGIN INSERT INTO later VALUES (-1); COMMIT; RAISE NOTICE 'not reached'; END$$;
--> ERROR 23503: insert or update on table "later" violates foreign key constraint "later_n_fkey"
--> DETAIL: Key (n)=(-1) is not present in table "step".
--> CONTEXT: PL/pgSQL function inline_code_block line 1 at COMMIT
DO $$BEGIN CREATE TABLE made (n int); COMMIT; INSERT INTO made VALUES (1); ROLLBACK; DROP TABLE made; END$$;
--> DO

-- Names are resolved between two transactions.
DO $$
DECLARE t regclass := 'step'; kind regtype := 'step'; text_form text;
BEGIN
    COMMIT; RAISE NOTICE '%', t;
    COMMIT; DO 'DECLARE r public.step%ROWTYPE; BEGIN RAISE NOTICE ''%'', r.n; END';
    ROLLBACK; text_form := kind; RAISE NOTICE '%', text_form;
END$$;
--> NOTICE: step
--> NOTICE: <NULL>
--> NOTICE: step
--> DO
