-- A schema change of a table with more than 1,000 rows writes outside its transaction. The checks that follow must see
-- those writes at every isolation level.
CREATE TABLE owner (id int PRIMARY KEY);
CREATE TABLE seat (id int PRIMARY KEY, pair int, place int UNIQUE DEFERRABLE, owner int REFERENCES owner);
INSERT INTO owner VALUES (1);
INSERT INTO seat SELECT g, least(g, 1099), g, 1 FROM generate_series(1, 1100) g;
SET statement_timeout = '30s';

SET default_transaction_isolation = 'read committed';
ALTER TABLE seat ADD UNIQUE (pair) DEFERRABLE;
ALTER TABLE seat ALTER place TYPE int USING pair;
ALTER TABLE seat ALTER owner TYPE int USING owner + id / 1100;
ALTER TABLE seat ALTER owner TYPE bigint;
ALTER TABLE seat ADD extra int DEFAULT 1 + 0 * random() CHECK (extra > 1);
BEGIN;
ALTER TABLE seat ADD UNIQUE (pair) DEFERRABLE;
ROLLBACK;
BEGIN;
REINDEX TABLE seat;
COMMIT;

SET default_transaction_isolation = 'repeatable read';
ALTER TABLE seat ADD UNIQUE (pair) DEFERRABLE;
ALTER TABLE seat ALTER place TYPE int USING pair;
ALTER TABLE seat ALTER owner TYPE int USING owner + id / 1100;
ALTER TABLE seat ALTER owner TYPE int;
REINDEX TABLE seat;
SELECT count(DISTINCT place), max(owner) FROM seat;
