-- Cairn only
SELECT * FROM cairn.greeting;
--> message
SELECT cairn.greet('Ada') > 0 AS started;
--> started
--> t
DO $$BEGIN WHILE NOT EXISTS (SELECT FROM cairn.greeting) LOOP PERFORM pg_sleep(0.01); END LOOP; END$$;
--> DO
SELECT * FROM cairn.greeting;
--> message
--> Hello, Ada

-- These checks need no code in the feature.
SELECT cairn.greet(NULL);
--> ERROR 22004: name must not be null
SET ROLE pg_monitor;
--> SET
SELECT cairn.greet('Eve');
--> ERROR 42501: must be superuser to call cairn.greet()
