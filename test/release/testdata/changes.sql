-- The changes between the full backup and the incremental one.
\connect shop
ALTER TYPE mood ADD VALUE 'level' BEFORE 'high';
UPDATE ordered SET mood = 'level' WHERE n = 0;
ALTER TABLE customers DROP COLUMN obsolete, ADD COLUMN country text DEFAULT 'NO';
DELETE FROM customers WHERE id = 3;
DELETE FROM searched WHERE n = 30;
DROP TABLE dropped;
