-- Cairn only
SELECT * FROM cairn.greeting;
--> message
SELECT set_config('test.job', cairn.greet('Ada')::text, false) <> '' AS started;
--> started
--> t
SELECT cairn.await_job(current_setting('test.job')::int8);
--> await_job
--> greeted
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
