-- A locking cursor or loop returns the rows of all partitions and children, at every isolation level.
CREATE TABLE job (id int PRIMARY KEY, done bool DEFAULT false) PARTITION BY RANGE (id);
--> CREATE TABLE
CREATE TABLE job_low PARTITION OF job FOR VALUES FROM (0) TO (3);
--> CREATE TABLE
CREATE TABLE job_high PARTITION OF job DEFAULT;
--> CREATE TABLE
INSERT INTO job SELECT generate_series(1, 5);
--> INSERT 0 5
CREATE TABLE animal (id int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE dog () INHERITS (animal);
--> CREATE TABLE
INSERT INTO animal VALUES (1), (3);
--> INSERT 0 2
INSERT INTO dog VALUES (2);
--> INSERT 0 1
BEGIN ISOLATION LEVEL READ COMMITTED;
--> BEGIN
DECLARE jobs CURSOR FOR SELECT id FROM job ORDER BY id DESC FOR UPDATE;
--> DECLARE CURSOR
FETCH 2 jobs;
--> id
--> 5
--> 4
--> FETCH 2
FETCH ALL jobs;
--> id
--> 3
--> 2
--> 1
--> FETCH 3
DECLARE animals CURSOR FOR SELECT id FROM animal ORDER BY id FOR SHARE;
--> DECLARE CURSOR
FETCH ALL animals;
--> id
--> 1
--> 2
--> 3
--> FETCH 3
DO $$
DECLARE j record;
BEGIN
  FOR j IN SELECT id FROM job WHERE NOT done AND id > 1 ORDER BY id FOR UPDATE SKIP LOCKED LOOP
    UPDATE job SET done = true WHERE id = j.id;
  END LOOP;
END $$;
--> DO
COMMIT;
--> COMMIT
SELECT * FROM job ORDER BY id;
--> id | done
--> 1 | f
--> 2 | t
--> 3 | t
--> 4 | t
--> 5 | t

-- A cursor uses the partitions that it has not reached yet.
CREATE TABLE unreached (n integer) PARTITION BY LIST (n);
--> CREATE TABLE
CREATE TABLE unreached_1 PARTITION OF unreached FOR VALUES IN (1);
--> CREATE TABLE
CREATE TABLE unreached_2 PARTITION OF unreached FOR VALUES IN (2);
--> CREATE TABLE
BEGIN;
--> BEGIN
DECLARE reader CURSOR FOR SELECT count(*) FROM unreached;
--> DECLARE CURSOR
TRUNCATE unreached_2;
--> ERROR 55006: cannot TRUNCATE "unreached_2" because it is being used by active queries in this session
ROLLBACK;
--> ROLLBACK
