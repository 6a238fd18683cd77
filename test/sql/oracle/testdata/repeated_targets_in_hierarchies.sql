-- A row that a join yields twice is modified once, also if the member that stores it has a BEFORE trigger.
CREATE TABLE item (id int, n int) PARTITION BY LIST (id);
CREATE TABLE item_1 PARTITION OF item FOR VALUES IN (1);
CREATE TABLE item_2 PARTITION OF item FOR VALUES IN (2);
INSERT INTO item VALUES (1, 0), (2, 0);
CREATE TABLE log (id int);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log VALUES (OLD.id); RETURN NEW; END $$;
CREATE TRIGGER note BEFORE UPDATE ON item_2 FOR EACH ROW EXECUTE FUNCTION note();
UPDATE item SET n = n + 1 FROM generate_series(1, 3);
SELECT * FROM item ORDER BY id;
SELECT * FROM log;

-- A row that moves is deleted from its partition, whatever the size of the next partition's batch.
CREATE TABLE mover (id int) PARTITION BY LIST (id);
CREATE TABLE mover_3 PARTITION OF mover FOR VALUES IN (3);
CREATE TABLE mover_rest PARTITION OF mover DEFAULT;
INSERT INTO mover VALUES (3), (9), (10);
UPDATE mover SET id = id + 100;
SELECT * FROM mover ORDER BY id;
