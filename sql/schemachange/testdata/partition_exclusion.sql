CREATE TABLE booking (room int4range, during int4range, EXCLUDE USING gist (room WITH =, during WITH &&)) PARTITION BY LIST (room);
--> CREATE TABLE
CREATE TABLE first PARTITION OF booking FOR VALUES IN ('[1,1]');
--> CREATE TABLE
CREATE TABLE rest (LIKE booking);
--> CREATE TABLE
INSERT INTO rest VALUES ('[2,2]', '[1,5)'), ('[2,2]', '[4,9)');
--> INSERT 0 2
\set VERBOSITY terse
ALTER TABLE booking ATTACH PARTITION rest DEFAULT;
--> ERROR 23P01: could not create exclusion constraint "rest_room_during_excl"
DELETE FROM rest WHERE during @> 8;
--> DELETE 1
ALTER TABLE booking ATTACH PARTITION rest DEFAULT;
--> ALTER TABLE
INSERT INTO booking VALUES ('[1,1]', '[1,5)');
--> INSERT 0 1
INSERT INTO booking VALUES ('[1,1]', '[2,3)');
--> ERROR 23P01: conflicting key value violates exclusion constraint "first_room_during_excl"
INSERT INTO booking VALUES ('[1,1]', '[2,3)') ON CONFLICT DO NOTHING;
--> INSERT 0 0
UPDATE booking SET room = '[2,2]';
--> ERROR 23P01: conflicting key value violates exclusion constraint "rest_room_during_excl"
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'x' ORDER BY 1;
--> conname | pg_get_constraintdef
--> booking_room_during_excl | EXCLUDE USING gist (room WITH =, during WITH &&)
--> first_room_during_excl | EXCLUDE USING gist (room WITH =, during WITH &&)
--> rest_room_during_excl | EXCLUDE USING gist (room WITH =, during WITH &&)
ALTER TABLE booking ADD EXCLUDE USING gist (during WITH &&);
--> ERROR 0A000: unique constraint on partitioned table must include all partitioning columns
ALTER TABLE booking ADD EXCLUDE USING gist (room WITH &&);
--> ERROR 0A000: cannot match partition key to index on column "room" using non-equal operator "&&"
ALTER TABLE booking ADD CONSTRAINT once EXCLUDE (room WITH =);
--> ALTER TABLE
INSERT INTO booking VALUES ('[1,1]', '[20,30)');
--> ERROR 23P01: conflicting key value violates exclusion constraint "first_room_excl"
