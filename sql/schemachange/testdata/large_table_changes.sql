-- A schema change of a table with more than 1,000 rows writes outside its transaction. The checks that follow must see
-- those writes at every isolation level.
CREATE TABLE owner (id int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE seat (id int PRIMARY KEY, pair int, place int UNIQUE DEFERRABLE, owner int REFERENCES owner);
--> CREATE TABLE
INSERT INTO owner VALUES (1);
--> INSERT 0 1
INSERT INTO seat SELECT g, least(g, 1099), g, 1 FROM generate_series(1, 1100) g;
--> INSERT 0 1100
SET statement_timeout = '3min';
--> SET

SET default_transaction_isolation = 'read committed';
--> SET
ALTER TABLE seat ADD UNIQUE (pair) DEFERRABLE;
--> ERROR 23505: could not create unique index "seat_pair_key"
--> DETAIL: Key (pair)=(1099) is duplicated.
ALTER TABLE seat ALTER place TYPE int USING pair;
--> ERROR 23505: could not create unique index "seat_place_key"
--> DETAIL: Key (place)=(1099) is duplicated.
ALTER TABLE seat ALTER owner TYPE int USING owner + id / 1100;
--> ERROR 23503: insert or update on table "seat" violates foreign key constraint "seat_owner_fkey"
--> DETAIL: Key (owner)=(2) is not present in table "owner".
ALTER TABLE seat ALTER owner TYPE bigint;
--> ALTER TABLE
ALTER TABLE seat ADD extra int DEFAULT 1 + 0 * random() CHECK (extra > 1);
--> ERROR 23514: check constraint "seat_extra_check" of relation "seat" is violated by some row
BEGIN;
--> BEGIN
ALTER TABLE seat ADD UNIQUE (pair) DEFERRABLE;
--> ERROR 23505: could not create unique index "seat_pair_key"
--> DETAIL: Key (pair)=(1099) is duplicated.
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
REINDEX TABLE seat;
--> REINDEX
COMMIT;
--> COMMIT

SET default_transaction_isolation = 'repeatable read';
--> SET
ALTER TABLE seat ADD UNIQUE (pair) DEFERRABLE;
--> ERROR 23505: could not create unique index "seat_pair_key"
--> DETAIL: Key (pair)=(1099) is duplicated.
ALTER TABLE seat ALTER place TYPE int USING pair;
--> ERROR 23505: could not create unique index "seat_place_key"
--> DETAIL: Key (place)=(1099) is duplicated.
ALTER TABLE seat ALTER owner TYPE int USING owner + id / 1100;
--> ERROR 23503: insert or update on table "seat" violates foreign key constraint "seat_owner_fkey"
--> DETAIL: Key (owner)=(2) is not present in table "owner".
ALTER TABLE seat ALTER owner TYPE int;
--> ALTER TABLE
REINDEX TABLE seat;
--> REINDEX
SELECT count(DISTINCT place), max(owner) FROM seat;
--> count | max
--> 1100 | 1
