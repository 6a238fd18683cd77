-- Behavior that the test suites of object-relational mappers rely on.

-- A default can use the sequence of a serial or identity column of the same statement.
CREATE TABLE tickets (before int DEFAULT nextval('tickets_n_seq'), n serial, id int GENERATED ALWAYS AS IDENTITY,
    twice bigint DEFAULT 2 * currval('tickets_id_seq'), kind text);
INSERT INTO tickets (kind) VALUES ('a'), ('b'), ('b') RETURNING *;
SELECT column_name, column_default FROM information_schema.columns WHERE table_name = 'tickets' ORDER BY ordinal_position;
CREATE TABLE broken (n serial, m int DEFAULT 'x');
SELECT to_regclass('broken_n_seq');

-- Attribute notation can call an aggregate.
SELECT kind, tickets.count FROM tickets GROUP BY kind ORDER BY public.tickets.count DESC;
SELECT t.json_agg FROM (VALUES (1), (2)) t (x);
SELECT t.count FROM (VALUES (7)) t (count);
SELECT kind FROM tickets t WHERE t.count > 1;
SELECT t.sum FROM tickets t;
CREATE VIEW counted AS SELECT t.count FROM tickets t;
SELECT pg_get_viewdef('counted'), * FROM counted;

SELECT NULL::anyarray \gdesc
SELECT NULL::anyarray;

-- Several statements in one query string that enable or disable triggers.
CREATE TABLE owners (id int PRIMARY KEY);
CREATE TABLE pets (owner int REFERENCES owners);
CREATE VIEW firing AS SELECT tgrelid::regclass::text, tgenabled, count(*) FROM pg_trigger GROUP BY 1, 2 ORDER BY 1, 2;
ALTER TABLE owners DISABLE TRIGGER ALL \; ALTER TABLE tickets DISABLE TRIGGER ALL \; ALTER TABLE pets DISABLE TRIGGER ALL;
INSERT INTO pets VALUES (1);
ALTER TABLE owners ENABLE TRIGGER ALL \; ALTER TABLE pets ENABLE TRIGGER ALL \; ALTER TABLE missing ENABLE TRIGGER ALL;
TABLE firing;
BEGIN;
SAVEPOINT s;
ALTER TABLE owners ENABLE TRIGGER missing \; ALTER TABLE pets ENABLE TRIGGER ALL;
ROLLBACK TO s;
SELECT count(*) FROM pg_locks WHERE mode = 'ShareRowExclusiveLock' AND pid = pg_backend_pid();
ALTER TABLE pets ENABLE TRIGGER ALL \; ALTER TABLE owners ENABLE TRIGGER ALL \; ALTER TABLE pets ENABLE TRIGGER ALL;
SELECT relation::regclass::text FROM pg_locks WHERE mode = 'ShareRowExclusiveLock' AND pid = pg_backend_pid() ORDER BY 1;
COMMIT;
TABLE firing;
INSERT INTO pets VALUES (2);
