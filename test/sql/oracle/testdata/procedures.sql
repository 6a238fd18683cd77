-- CALL, and transaction control in procedures and DO blocks.
CREATE TABLE step (n int PRIMARY KEY);
CREATE PROCEDURE split(total int, OUT half int, INOUT rest int DEFAULT 0) LANGUAGE plpgsql AS $$
BEGIN half := total / 2; rest := rest + total - half; END$$;
CALL split(7, NULL);
CALL split(rest => 10, total => 5, half => NULL);
DO $$
DECLARE a int; b text := '1'; r record;
BEGIN
    SELECT 1 AS v INTO r;
    CALL split(9, a, r.v);
    RAISE NOTICE '% %', a, r;
    CALL split(9, a, 1);
END$$;

CREATE PROCEDURE batches(last int) LANGUAGE plpgsql AS $$
BEGIN
    FOR i IN 1..last LOOP
        INSERT INTO step VALUES (i);
        IF i % 2 = 0 THEN COMMIT; ELSE ROLLBACK; END IF;
    END LOOP;
    INSERT INTO step VALUES (1 / (last - 5));
END$$;
CALL batches(5);
SELECT * FROM step ORDER BY n;
TRUNCATE step;

-- Only a chain of CALL and DO statements that begins outside a transaction block can commit.
DO $$BEGIN CALL batches(2); DO 'BEGIN INSERT INTO step VALUES (50); COMMIT; END'; RAISE 'late'; END$$;
SELECT * FROM step ORDER BY n;
BEGIN;
CALL batches(1);
ROLLBACK;
SELECT 1 \; CALL batches(1);
DO $$BEGIN EXECUTE 'CALL batches(1)'; END$$;
CREATE FUNCTION wrapper() RETURNS void LANGUAGE plpgsql AS $$BEGIN CALL batches(1); END$$;
SELECT wrapper();
DO $$BEGIN COMMIT; EXCEPTION WHEN division_by_zero THEN NULL; END$$;
DO $$BEGIN RAISE 'first'; EXCEPTION WHEN OTHERS THEN INSERT INTO step VALUES (60); COMMIT; END$$;
ALTER PROCEDURE batches SECURITY DEFINER;
CALL batches(1);

-- The cursor of a FOR loop survives the end of the transaction.
TRUNCATE step;
INSERT INTO step SELECT generate_series(1, 1200);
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
SELECT count(*) FROM step;
SELECT count(*) FROM pg_cursors;
DO $$DECLARE r record; BEGIN FOR r IN DELETE FROM step RETURNING n LOOP COMMIT; END LOOP; END$$;
DO $$DECLARE c CURSOR FOR SELECT 1; n int; BEGIN OPEN c; COMMIT; FETCH c INTO n; END$$;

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
CREATE TABLE later (n int REFERENCES step DEFERRABLE INITIALLY DEFERRED);
DO $$BEGIN INSERT INTO later VALUES (-1); COMMIT; RAISE NOTICE 'not reached'; END$$;
DO $$BEGIN CREATE TABLE made (n int); COMMIT; INSERT INTO made VALUES (1); ROLLBACK; DROP TABLE made; END$$;

-- Names are resolved between two transactions.
DO $$
DECLARE t regclass := 'step'; kind regtype := 'step'; text_form text;
BEGIN
    COMMIT; RAISE NOTICE '%', t;
    COMMIT; DO 'DECLARE r public.step%ROWTYPE; BEGIN RAISE NOTICE ''%'', r.n; END';
    ROLLBACK; text_form := kind; RAISE NOTICE '%', text_form;
END$$;
