-- A locking cursor or loop returns the rows of all partitions and children, at every isolation level.
CREATE TABLE job (id int PRIMARY KEY, done bool DEFAULT false) PARTITION BY RANGE (id);
CREATE TABLE job_low PARTITION OF job FOR VALUES FROM (0) TO (3);
CREATE TABLE job_high PARTITION OF job DEFAULT;
INSERT INTO job SELECT generate_series(1, 5);
CREATE TABLE animal (id int PRIMARY KEY);
CREATE TABLE dog () INHERITS (animal);
INSERT INTO animal VALUES (1), (3);
INSERT INTO dog VALUES (2);
BEGIN ISOLATION LEVEL READ COMMITTED;
DECLARE jobs CURSOR FOR SELECT id FROM job ORDER BY id DESC FOR UPDATE;
FETCH 2 jobs;
FETCH ALL jobs;
DECLARE animals CURSOR FOR SELECT id FROM animal ORDER BY id FOR SHARE;
FETCH ALL animals;
DO $$
DECLARE j record;
BEGIN
  FOR j IN SELECT id FROM job WHERE NOT done AND id > 1 ORDER BY id FOR UPDATE SKIP LOCKED LOOP
    UPDATE job SET done = true WHERE id = j.id;
  END LOOP;
END $$;
COMMIT;
SELECT * FROM job ORDER BY id;

-- A cursor uses the partitions that it has not reached yet.
CREATE TABLE unreached (n integer) PARTITION BY LIST (n);
CREATE TABLE unreached_1 PARTITION OF unreached FOR VALUES IN (1);
CREATE TABLE unreached_2 PARTITION OF unreached FOR VALUES IN (2);
BEGIN;
DECLARE reader CURSOR FOR SELECT count(*) FROM unreached;
TRUNCATE unreached_2;
ROLLBACK;
