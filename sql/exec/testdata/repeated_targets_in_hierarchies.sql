-- A row that a join yields twice is modified once, also if the member that stores it has a BEFORE trigger.
CREATE TABLE item (id int, n int) PARTITION BY LIST (id);
--> CREATE TABLE
CREATE TABLE item_1 PARTITION OF item FOR VALUES IN (1);
--> CREATE TABLE
CREATE TABLE item_2 PARTITION OF item FOR VALUES IN (2);
--> CREATE TABLE
INSERT INTO item VALUES (1, 0), (2, 0);
--> INSERT 0 2
CREATE TABLE log (id int);
--> CREATE TABLE
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log VALUES (OLD.id); RETURN NEW; END $$;
--> CREATE FUNCTION
CREATE TRIGGER note BEFORE UPDATE ON item_2 FOR EACH ROW EXECUTE FUNCTION note();
--> CREATE TRIGGER
UPDATE item SET n = n + 1 FROM generate_series(1, 3);
--> UPDATE 2
SELECT * FROM item ORDER BY id;
--> id | n
--> 1 | 1
--> 2 | 1
SELECT * FROM log;
--> id
--> 2

-- A row that moves is deleted from its partition, whatever the size of the next partition's batch.
CREATE TABLE mover (id int) PARTITION BY LIST (id);
--> CREATE TABLE
CREATE TABLE mover_3 PARTITION OF mover FOR VALUES IN (3);
--> CREATE TABLE
CREATE TABLE mover_rest PARTITION OF mover DEFAULT;
--> CREATE TABLE
INSERT INTO mover VALUES (3), (9), (10);
--> INSERT 0 3
UPDATE mover SET id = id + 100;
--> UPDATE 3
SELECT * FROM mover ORDER BY id;
--> id
--> 103
--> 109
--> 110
